/* SPDX-License-Identifier: MIT */
#include "api/list/walk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/authorize.h"
#include "api/auth/proxy_access.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/failover.h"
#include "api/proxy/proxy.h"
#include "api/proxy/proxy_headers.h"
#include "api/reply/released.h"
#include "api/reply/reply.h"
#include "base/alloc.h"

static bool is_delete(const struct ary_walk *walk)
{
	return walk->call->method == ARY_DELETE;
}

void ary_walk_note_durability(struct ary_walk *walk, enum ary_durability durability)
{
	if (!walk->has_durability || durability < walk->durability)
		walk->durability = durability;
	walk->has_durability = true;
}

static void end_request(struct ary_walk *walk)
{
	if (walk->outgoing != NULL)
		walk->outgoing->upstream->destroy(walk->outgoing);
	walk->outgoing = NULL;
}

/* Frees the task's state. If IS_VALID, adds what the task has handled to the result. */
static void end_local(struct ary_walk *walk, bool is_valid)
{
	if (walk->local == NULL)
		return;
	const struct ary_walk_sum sum = walk->task->end(walk);

	walk->local = NULL;
	walk->keys += is_valid ? sum.keys : 0;
	walk->bytes += is_valid ? sum.bytes : 0;
}

static void free_walk(void *work)
{
	struct ary_walk *walk = work;

	end_local(walk, false);
	end_request(walk);
	ary_list_query_release(&walk->query);
	ary_buf_release(&walk->from);
	free(walk);
}

/* Appends RANGE as query parameters. */
static bool append_range(const struct ary_key_range *range, struct ary_buf *out)
{
	return ary_buf_append(out, ary_bytes_of(range->after ? "after=" : "start=")) &&
	       ary_percent_encode(range->from, out) && ary_buf_append(out, ary_bytes_of("&end=")) &&
	       ary_percent_encode(range->to, out);
}

/* The keys that the caller may count or delete. NULL: all. */
static const struct ary_prefixes *allowed_keys(const struct ary_walk *walk)
{
	return ary_access_keys(walk->call, walk->call->action->permission);
}

/* The current range, as an error shows it. The range ends at a moved prefix, which may be the name
 * of another client. So the result ends with the caller's own keys. */
static struct ary_key_range shown_range(const struct ary_walk *walk)
{
	const struct ary_prefixes *keys = allowed_keys(walk);
	const struct ary_key_range *whole = &walk->query.range;
	struct ary_key_range range = *whole;

	if (keys != NULL && whole->to.size > 0 &&
	    !ary_prefixes_round_down(keys, whole->to, &range.to))
		range.to = whole->from;
	return range;
}

/* Responds that WALK has failed in its current range. Returns RESPOND. */
static enum ary_step fail(struct ary_walk *walk, enum ary_problem_kind kind, const char *reason)
{
	struct ary_response *response = &walk->call->response;
	const struct ary_key_range range = shown_range(walk);
	struct ary_buf text = {0};
	bool fits = ary_buf_append(&text, ary_bytes_of("in the range ")) &&
		    append_range(&range, &text) &&
		    ary_buf_printf(&text, "%s%s%c", *reason != '\0' ? ": " : "", reason, '\0');

	end_local(walk, true);
	(void)ary_problem_respond_text(walk->call, kind, fits ? (const char *)text.data : reason);
	ary_buf_release(&text);
	if (!is_delete(walk) || response->incomplete)
		return ARY_STEP_RESPOND;
	/* The problem is a JSON object and a newline. `deleted` becomes its last member. */
	response->owned.size -= strlen("}\n");
	response->incomplete =
		!ary_buf_printf(&response->owned, ",\"deleted\":%" PRIu64 "}\n", walk->keys);
	response->body = ary_buf_view(&response->owned);
	return ARY_STEP_RESPOND;
}

static enum ary_step complete(struct ary_walk *walk)
{
	walk->task->respond(walk);
	return ARY_STEP_RESPOND;
}

/* Makes the next range begin at KEY. Returns GO_ON or RESPOND. */
static enum ary_step skip_to(struct ary_walk *walk, struct ary_bytes key)
{
	struct ary_buf from = {0};

	if (!ary_buf_append(&from, key))
		return fail(walk, ARY_PROBLEM_OUT_OF_MEMORY, "");
	ary_buf_release(&walk->from);
	walk->from = from;
	walk->query.range.from = walk->rest.from = ary_buf_view(&from);
	walk->rest.after = false;
	walk->placement = NULL;
	return ARY_STEP_GO_ON;
}

/* Moves WALK behind its current range. Returns GO_ON, or RESPOND if that was the last range. */
static enum ary_step leave_range(struct ary_walk *walk)
{
	return walk->query.boundary.size > 0 ? skip_to(walk, walk->query.boundary) : complete(walk);
}

/* ---- A range of this shard ---- */

static enum ary_step step_local(struct ary_walk *walk)
{
	struct ary_error err = {.status = ARY_OK};
	enum ary_status status = walk->task->step(walk, &err);

	if (status == ARY_WOULD_BLOCK)
		return ARY_STEP_PARK;
	/* Keys may have moved meanwhile. What is deleted stays deleted, but a count is void. */
	if ((status == ARY_OK || status == ARY_MOVING) &&
	    !ary_list_query_is_current(&walk->query, ary_api_store(walk->api))) {
		end_local(walk, is_delete(walk));
		walk->placement = NULL;
		return ARY_STEP_GO_ON;
	}
	if (status != ARY_OK)
		return fail(walk, ary_problem_of(status), err.text);
	end_local(walk, true);
	return leave_range(walk);
}

/* ---- A range of another shard ---- */

/* Appends the client's parameter NAME, if the request has it. */
static bool append_given(const struct ary_call *call, const char *name, struct ary_buf *out)
{
	struct ary_buf storage = {0};
	struct ary_bytes value;
	bool fits = !ary_query_find(call->query, ary_bytes_of(name), &value) ||
		    (ary_form_decode(value, &storage, &value) == ARY_OK &&
		     ary_buf_printf(out, "&%s=", name) && ary_percent_encode(value, out));

	ary_buf_release(&storage);
	return fits;
}

/* Appends the request target for the current range. A plain delete has no `start` and `end`, so its
 * range must be a prefix. */
static bool append_target(const struct ary_walk *walk, struct ary_buf *out)
{
	const struct ary_call *call = walk->call;
	const struct ary_key_range *range = &walk->query.range;
	bool is_prefix = walk->is_plain && is_delete(walk);

	return ary_buf_printf(out, "/keys?%s%s%s&prefix=",
			      ary_proxy_access_is_limited(call) ? ARY_PROXY_LIMITED : "",
			      is_delete(walk) ? "confirm" : "count",
			      walk->is_plain ? "" : "&shards=all") &&
	       ary_percent_encode(is_prefix ? range->from : walk->query.texts[ARY_LIST_PREFIX],
				  out) &&
	       (is_prefix ||
		(ary_buf_append(out, ary_bytes_of("&")) && append_range(range, out))) &&
	       append_given(call, "include", out) && append_given(call, "consistency", out) &&
	       append_given(call, "durability", out);
}

/* Prepares the request to the owner of the current range. Returns PARK or RESPOND. */
static enum ary_step ask_owner(struct ary_walk *walk)
{
	const uint64_t skipped = ARY_FIELD_BIT(ARY_FIELD_ACCEPT) |
				 ARY_FIELD_BIT(ARY_FIELD_ACCEPT_ENCODING);
	struct ary_upstream_request *outgoing;
	struct ary_buf target = {0};
	bool fits;

	if (ary_proxy_headers_hops(walk->call) >= ARY_PROXY_HOPS_MAX) {
		const char *detail;
		enum ary_problem_kind kind =
			ary_proxy_explain_loop(walk->api, walk->placement, &detail);

		return fail(walk, kind, detail);
	}
	outgoing = walk->outgoing = walk->api->upstream->create(walk->api->upstream);
	fits = outgoing != NULL && append_target(walk, &target) &&
	       ary_proxy_address(outgoing, walk->placement, ary_buf_view(&target)) &&
	       ary_proxy_request_fields(walk->call, skipped, &outgoing->fields);
	ary_buf_release(&target);
	if (!fits)
		return fail(walk, ARY_PROBLEM_OUT_OF_MEMORY, "");
	if (is_delete(walk)) {
		outgoing->method = ARY_DELETE;
		outgoing->timeout_ms = ARY_FAILOVER_DELETE_MS;
	}
	return ARY_STEP_PARK;
}

/* Whether RANGE has exactly the keys that begin with its first key. */
static bool is_prefix_range(const struct ary_key_range *range)
{
	struct ary_buf end = {0};
	bool is_prefix = ary_bytes_prefix_end(range->from, &end) &&
			 ary_bytes_equal(ary_buf_view(&end), range->to);

	ary_buf_release(&end);
	return is_prefix;
}

/* Goes on after the owner has refused a parameter, and so has done nothing. */
static enum ary_step ask_older_owner(struct ary_walk *walk)
{
	struct ary_error err;

	if (walk->is_plain || (is_delete(walk) && !is_prefix_range(&walk->query.range))) {
		(void)ary_fail(&err, ARY_IO, "%s lacks shards=all; upgrade it",
			       (const char *)walk->outgoing->url.data);
		return fail(walk, ARY_PROBLEM_SHARD_UNREACHABLE, err.text);
	}
	end_request(walk);
	walk->is_plain = true;
	return ask_owner(walk);
}

/* Handles REPLY, which has no result. */
static enum ary_step take_failure(struct ary_walk *walk, const struct ary_reply *reply)
{
	struct ary_error err;

	if (ary_reply_is(reply, ARY_PROBLEM_UNKNOWN_PARAMETER))
		return ask_older_owner(walk);
	if (walk->query.with_bytes && ary_released_says(reply, ARY_RELEASED_NO_BYTES)) {
		(void)ary_fail(&err, ARY_IO, "%s " ARY_RELEASED_NO_BYTES_TEXT,
			       (const char *)walk->outgoing->url.data);
		return fail(walk, ARY_PROBLEM_INVALID_PARAMETER, err.text);
	}
	if (reply->is_known)
		return fail(walk, reply->problem, ary_reply_text(reply, "detail", ""));
	(void)ary_fail(&err, ARY_IO, "%s: the response has status %u, and no result",
		       (const char *)walk->outgoing->url.data, walk->outgoing->status);
	return fail(walk,
		    is_delete(walk) ? ARY_PROBLEM_OUTCOME_UNKNOWN : ARY_PROBLEM_SHARD_UNREACHABLE,
		    err.text);
}

static void take_durability(struct ary_walk *walk)
{
	struct ary_bytes name = ary_proxy_reply_field(walk->outgoing, "Aryavarth-Durability");

	for (unsigned each = 0; each <= ARY_DURABILITY_ALWAYS; each++)
		if (ary_bytes_are_caseless(name, ary_durability_name((enum ary_durability)each)))
			ary_walk_note_durability(walk, (enum ary_durability)each);
}

/* Adds the owner's reply to WALK. */
static enum ary_step take_reply(struct ary_walk *walk)
{
	const struct ary_upstream_request *outgoing = walk->outgoing;
	const struct ary_error *err = &outgoing->error;
	uint64_t keys = 0, bytes = 0;
	enum ary_step step;

	if (err->status == ARY_CANCELLED)
		return fail(walk, ary_problem_of(is_delete(walk) ? ARY_UNCERTAIN : ARY_BUSY),
			    err->text);
	if (err->status != ARY_OK) {
		const char *detail = err->text;
		enum ary_problem_kind kind = err->status == ARY_IO
						     ? ary_failover_explain(outgoing, &detail)
						     : ary_problem_of(err->status);

		return fail(walk, kind, detail);
	}
	struct ary_reply reply = ary_reply_parse(ary_buf_view(&outgoing->body));
	bool has_keys = ary_reply_number(&reply, is_delete(walk) ? "deleted" : "count", &keys);
	bool has_bytes = ary_reply_number(&reply, "bytes", &bytes);

	walk->keys += keys;
	walk->bytes += bytes;
	if (outgoing->status == 200 && has_keys && (has_bytes || !walk->query.with_bytes)) {
		walk->is_partial = walk->is_partial || ary_reply_has(&reply, "partial");
		take_durability(walk);
		end_request(walk);
		step = leave_range(walk);
	} else {
		step = take_failure(walk, &reply);
	}
	ary_reply_release(&reply);
	return step;
}

/* ---- From range to range ---- */

/* Enters the next range that has room for a key which the caller may access. So a token for a
 * prefix does not depend on the shards of other prefixes. */
static enum ary_step enter_range(struct ary_walk *walk)
{
	const struct ary_prefixes *keys = allowed_keys(walk);
	uint64_t waited_ms = ary_monotonic_ms(walk->api->options.env) - walk->begun_ms;
	const struct ary_key_range *rest = &walk->rest;
	struct ary_bytes first = rest->from;

	if (keys != NULL && !ary_prefixes_round_up(keys, rest->from, &first))
		return complete(walk);
	if (ary_bytes_compare(rest->from, first) < 0 && skip_to(walk, first) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	if (rest->to.size > 0 && ary_bytes_compare(rest->from, rest->to) >= 0)
		return complete(walk);
	walk->query.range = *rest;
	walk->placement = ary_list_query_enter_shard(&walk->query, ary_api_store(walk->api));
	walk->is_plain = false;
	if (ary_call_is_abandoned(walk->call, waited_ms))
		return fail(walk, ary_problem_of(ARY_BUSY), "the client has disconnected");
	if (walk->placement->state == ARY_PLACEMENT_UNKNOWN)
		return fail(walk, ARY_PROBLEM_PLACEMENT_UNKNOWN, "");
	return walk->placement->state == ARY_PLACEMENT_HERE ? ARY_STEP_GO_ON : ask_owner(walk);
}

/* Works until WALK must wait (PARK) or has a response (RESPOND). */
static enum ary_step advance(struct ary_walk *walk)
{
	enum ary_step step = ARY_STEP_GO_ON;

	while (step == ARY_STEP_GO_ON) {
		if (walk->placement == NULL)
			step = enter_range(walk);
		else
			step = walk->outgoing != NULL ? take_reply(walk) : step_local(walk);
	}
	return step;
}

enum ary_step ary_walk_check(struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes value = {NULL, 0};
	enum ary_step step = ary_query_text(call, "shards", &storage, &value);

	if (step == ARY_STEP_GO_ON && !ary_bytes_equal(value, ary_bytes_of("all")))
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "shards must be all");
	ary_buf_release(&storage);
	return step;
}

enum ary_step ary_walk_begin(struct ary_api *api, struct ary_call *call,
			     const struct ary_walk_task *task)
{
	struct ary_walk *walk = ary_try_alloc_zeroed(sizeof(*walk));

	if (walk == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	walk->api = api;
	walk->call = call;
	walk->task = task;
	walk->begun_ms = ary_monotonic_ms(api->options.env);
	call->work = walk;
	call->free_work = free_walk;
	/* A delete takes a prefix of any length: an earlier run may have allowed longer keys. */
	if (ary_list_query_parse(call, is_delete(walk) ? UINT64_MAX : api->options.key_bytes_max,
				 &walk->query) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	walk->rest = walk->query.range;
	return advance(walk);
}

void ary_walk_launch(struct ary_api *api, struct ary_call *call)
{
	struct ary_walk *walk = call->work;

	(void)api;
	if (walk->outgoing == NULL) {
		walk->task->await(walk);
		return;
	}
	walk->outgoing->client_fd = call->client_fd;
	walk->outgoing->wake = ary_call_wake;
	walk->outgoing->wake_context = call;
	walk->outgoing->upstream->submit(walk->outgoing);
}

bool ary_walk_is_proxied(const struct ary_call *call)
{
	const struct ary_walk *walk = call->work;

	return call->action->launch == ary_walk_launch && walk != NULL && walk->outgoing != NULL;
}

void ary_walk_finish(struct ary_api *api, struct ary_call *call)
{
	struct ary_walk *walk = call->work;
	bool is_revoked = ary_grant_is_revoked(call->grant);

	if (ary_access_recheck(api, call) != ARY_STEP_GO_ON)
		return;
	/* A count so far is one of the keys that the caller was allowed to read before. */
	if (is_revoked && !is_delete(walk))
		(void)fail(walk, ary_problem_of(ARY_BUSY),
			   "the permissions of the caller have just changed");
	else
		(void)advance(walk);
}
