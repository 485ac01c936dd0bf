/* SPDX-License-Identifier: MIT */
#include "api/multiget/multiget.h"

#include "api/auth/authorize.h"
#include "api/keys/cold_read.h"
#include "api/list/list_query.h"
#include "api/list/list_writer.h"
#include "api/message/context.h"
#include "api/message/key_query.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/proxy.h"
#include "store/multiget/multiget.h"

static const char *const of_lists[] = {"prefix", "start",   "after", "end",	  "limit",
				       "next",	 "reverse", "count", "delimiter", "contains"};

enum { OF_LISTS_COUNT = sizeof(of_lists) / sizeof(of_lists[0]) };

/* One pass over the query, which may have a thousand keys. */
enum ary_step ary_multiget_check_selectors(struct ary_call *call)
{
	struct ary_bytes rest = call->query, name, value;
	size_t first = OF_LISTS_COUNT; /* the first of `of_lists` that the query has */
	bool has_key = false;

	while (ary_query_next(&rest, &name, &value)) {
		bool is_key = ary_key_query_is_key(name);

		has_key = has_key || is_key;
		for (size_t i = 0; !is_key && i < first; i++)
			if (ary_bytes_equal(name, ary_bytes_of(of_lists[i])))
				first = i;
	}
	if (!has_key || first == OF_LISTS_COUNT)
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
				   "%s is for lists, and cannot be combined with key",
				   of_lists[first]);
}

static enum ary_step check_sizes(struct ary_api *api, struct ary_call *call,
				 const struct ary_key_query *named)
{
	for (size_t i = 0; i < named->count; i++)
		if (named->keys[i].size > api->options.key_bytes_max)
			return ary_problem_respond(
				call, ARY_PROBLEM_KEY_TOO_LONG,
				"key number %zu has %zu bytes; the limit is %llu", i + 1,
				named->keys[i].size,
				(unsigned long long)api->options.key_bytes_max);
	return ARY_STEP_GO_ON;
}

/* ---- Shards ---- */

static const char *owner_of(const struct ary_placement *placement)
{
	return placement->at.size > 0 ? (const char *)placement->at.data : "this shard";
}

/* Returns GO_ON if this shard owns all keys of NAMED, according to TABLE, and refuses CALL if it
 * owns only some. Otherwise CALL follows its first key, even if TABLE names several shards: those
 * may have moved the keys on, all to the same owner. */
static enum ary_step route(struct ary_api *api, struct ary_call *call,
			   const struct ary_key_query *named, const struct ary_placements *table)
{
	const struct ary_placement *first = ary_placements_find(table, named->keys[0]);
	enum ary_step step;

	for (size_t i = 1; i < named->count && first->state != ARY_PLACEMENT_UNKNOWN; i++) {
		const struct ary_placement *other = ary_placements_find(table, named->keys[i]);

		if (other->state == ARY_PLACEMENT_UNKNOWN)
			first = other;
		else if ((first->at.size == 0) != (other->at.size == 0))
			return ary_problem_respond(
				call, ARY_PROBLEM_CROSS_SHARD,
				"the first key is owned by %s, but key number %zu by %s",
				owner_of(first), i + 1, owner_of(other));
	}
	step = ary_proxy_to(api, call, first);
	return ary_proxy_is_active(call) ? call->action->begin(api, call) : step;
}

static bool is_current(struct ary_store *store, const struct ary_placements *table)
{
	struct ary_placements *current = ary_placements_hold(store);
	bool is_same = current == table;

	ary_placements_release(current);
	return is_same;
}

/* ---- The response ---- */

/* Responds with PAGE, or with the failure STATUS of the read GET. */
static enum ary_step respond(struct ary_call *call, const struct ary_multiget *get,
			     struct ary_list_writer *page, enum ary_status status,
			     const struct ary_error *err)
{
	if (status == ARY_WOULD_BLOCK)
		return ary_cold_read_defer(call, ARY_READ_PAGE, ary_multiget_get);
	if (status == ARY_CANCELLED)
		return ary_problem_respond(
			call, ARY_PROBLEM_RESPONSE_TOO_LARGE,
			"a page ends at %d bytes of text or %d bytes of records, and holds "
			"only %zu of these keys",
			ARY_LIST_TEXT_BYTES, ARY_LIST_READ_BYTES, page->offered_keys);
	if (status != ARY_OK)
		return ary_problem_respond_key(call, status, get->failed_key, err);
	ary_list_writer_end(page, (struct ary_bytes){NULL, 0});
	ary_list_writer_respond(call, page);
	return ARY_STEP_RESPOND;
}

/* Reads the keys of NAMED, which this shard owns according to TABLE, and responds. Returns GO_ON,
 * without a response, if keys may have moved to another shard meanwhile. */
static enum ary_step read_keys(struct ary_store *store, struct ary_call *call,
			       const struct ary_key_query *named,
			       const struct ary_list_query *query,
			       const struct ary_placements *table)
{
	struct ary_list_writer page = {.format = ary_list_format_of(call),
				       .with_meta = query->with_meta,
				       .with_value = query->with_value};
	struct ary_multiget get = {.keys = named->keys,
				   .count = named->count,
				   .omits_values = page.format == ARY_LIST_PLAIN,
				   .is_nonblocking = !call->cold.has_slot,
				   .charge = &call->cold.charge,
				   .visit = ary_list_writer_offer_key,
				   .context = &page};
	struct ary_error err;
	enum ary_status status = ary_multiget_read(store, &get, &err);
	enum ary_step step = is_current(store, table) ? respond(call, &get, &page, status, &err)
						      : ARY_STEP_GO_ON;

	ary_list_writer_release(&page);
	return step;
}

enum ary_step ary_multiget_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_store *store = ary_api_store(api);
	struct ary_list_query query;
	struct ary_key_query named = {.count = 0};
	enum ary_step step = ary_list_query_parse_include(call, &query);

	if (step == ARY_STEP_GO_ON)
		step = ary_key_query_read(call, &named);
	if (step == ARY_STEP_GO_ON)
		step = check_sizes(api, call, &named);
	while (step == ARY_STEP_GO_ON) {
		struct ary_placements *table = ary_placements_hold(store);

		if (named.count > 0)
			step = route(api, call, &named, table);
		if (step == ARY_STEP_GO_ON)
			step = read_keys(store, call, &named, &query, table);
		ary_placements_release(table);
	}
	ary_key_query_release(&named);
	ary_list_query_release(&query);
	return step;
}

enum ary_step ary_multiget_post(struct ary_api *api, struct ary_call *call)
{
	if (call->body.size == 0)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_REQUEST,
					   "send a JSON array of keys as the body");
	/* The admission came before the body, and so has checked no key. */
	return ary_access_check(call) == ARY_STEP_GO_ON ? ary_multiget_get(api, call)
							: ARY_STEP_RESPOND;
}
