/* SPDX-License-Identifier: MIT */
#include "api/changes/feed.h"

#include "api/auth/grant.h"
#include "api/message/context.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/placement.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/shortage.h"
#include "base/number.h"
#include "env/env.h"
#include "net/meter.h"
#include "net/tls/terminator.h"
#include "store/core/visibility.h"
#include "store/feed/store_id.h"
#include "store/placement/placement.h"
#include "store/timeline/timeline.h"

#define TYPE_LINES "application/x-ndjson"
#define TYPE_EVENTS "text/event-stream"

enum {
	/* A watcher that is synced or blocked, without its socket. */
	WATCHER_BYTES = 384,
	/* So many watchers are admitted, whatever other clients take. */
	WATCHERS_MIN = 32,
};

static bool wants_events(const struct ary_call *call)
{
	static const char *const types[] = {TYPE_LINES, TYPE_EVENTS, NULL};

	return ary_call_has(call, ARY_FIELD_ACCEPT) && ary_accept_best(call, types) == 1;
}

static const char *type_of(const struct ary_changes *changes)
{
	return changes->is_sse ? TYPE_EVENTS : TYPE_LINES;
}

/* Parses the parameter `after`, which is a seq or `now`. */
static enum ary_step read_after(struct ary_call *call)
{
	struct ary_changes *changes = &call->changes;
	struct ary_buf storage = {0};
	struct ary_bytes text;
	enum ary_step step = ary_query_text(call, "after", &storage, &text);

	if (step == ARY_STEP_GO_ON) {
		changes->begins_now = ary_bytes_equal(text, ary_bytes_of("now"));
		if (!changes->begins_now &&
		    (!ary_parse_u64(text, &changes->after) || changes->after > ARY_SEQ_MAX))
			step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
						   "after must be a revision, or now");
	}
	ary_buf_release(&storage);
	return step;
}

/* Resumes after ID, the Last-Event-ID of a browser. An ID that is not a seq did not come from this
 * store. It counts as ARY_SEQ_MAX, which no store has reached, so that the client gets a full
 * resync. */
static void begin_after_id(struct ary_changes *changes, struct ary_bytes id)
{
	if (id.size == 0)
		return;
	changes->begins_now = false;
	/* The timeline in the URL belongs to the revision in the URL. */
	changes->timeline = 0;
	if (!ary_parse_u64(id, &changes->after) || changes->after > ARY_SEQ_MAX)
		changes->after = ARY_SEQ_MAX;
}

/* Reads Last-Event-ID. EventSource polyfills cannot always send that header, so they send the
 * parameter lastEventId. */
static enum ary_step read_last_id(struct ary_call *call)
{
	const struct ary_bytes *field = ary_call_field(call, ARY_FIELD_LAST_EVENT_ID);
	struct ary_buf storage = {0};
	struct ary_bytes id = {NULL, 0};
	enum ary_step step = ARY_STEP_GO_ON;

	if (field != NULL && field->size > 0)
		id = *field;
	else if (ary_query_has(call, "lastEventId"))
		step = ary_query_text(call, "lastEventId", &storage, &id);
	if (step == ARY_STEP_GO_ON)
		begin_after_id(&call->changes, id);
	ary_buf_release(&storage);
	return step;
}

enum ary_step ary_changes_check(struct ary_api *api, struct ary_call *call)
{
	struct ary_changes *changes = &call->changes;
	enum ary_step step = ARY_STEP_GO_ON;

	if (ary_query_has(call, "after"))
		step = read_after(call);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "prefix", &call->key_storage, &changes->prefix);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_flag(call, "follow", &changes->follows);
	if (step != ARY_STEP_GO_ON)
		return step;
	if (changes->prefix.size > api->options.key_bytes_max)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "prefix has %zu bytes; the limit is %llu",
					   changes->prefix.size,
					   (unsigned long long)api->options.key_bytes_max);
	if (ary_query_has(call, "store")) {
		step = ary_query_number(call, "store", 1, ARY_SEQ_MAX, &changes->store_id);
		if (step != ARY_STEP_GO_ON)
			return step;
	}
	if (ary_query_has(call, "timeline"))
		step = ary_query_number(call, "timeline", 1, ARY_SEQ_MAX, &changes->timeline);
	if (step == ARY_STEP_GO_ON)
		step = read_last_id(call);
	if (step != ARY_STEP_GO_ON)
		return step;
	changes->wants_all = changes->after == 0 || changes->after == ARY_SEQ_MAX;
	changes->is_sse = wants_events(call);
	changes->follows = changes->follows || changes->is_sse;
	/* In Accept, it needs no CORS preflight, and older nodes ignore it. */
	changes->allows_resync = changes->is_sse &&
				 ary_accept_is(call, TYPE_EVENTS, "resync", "allowed");
	changes->is_gzip = ary_compressor_takes_feed(&api->compressor, call, type_of(changes));
	return ARY_STEP_GO_ON;
}

static void add_headers(struct ary_response *response)
{
	ary_response_constant(response, "Cache-Control", "no-store");
	/* Otherwise nginx buffers the stream. */
	ary_response_constant(response, "X-Accel-Buffering", "no");
}

static void compose_head(struct ary_call *call)
{
	ary_respond_literal(&call->response, 200, type_of(&call->changes),
			    (struct ary_bytes){NULL, ARY_BODY_SIZE_UNKNOWN});
	add_headers(&call->response);
	if (call->changes.is_gzip)
		ary_compressor_label_feed(&call->response);
}

struct ary_feed_mark ary_changes_mark(struct ary_store *store, struct ary_bytes prefix,
				      const struct ary_grant *grant, uint64_t seq)
{
	const struct ary_prefixes *keys = grant != NULL ? &grant->keys[ARY_PERMISSION_READ] : NULL;
	struct ary_placements *placements = ary_placements_hold(store);
	bool are_here = ary_placements_are_local_within(placements, prefix, keys);

	ary_placements_release(placements);
	return (struct ary_feed_mark){
		.seq = seq,
		.time_ms = ary_wall_ms(ary_env_posix()),
		.timeline = ary_timeline_of(store, seq),
		.store = ary_store_id(store, NULL),
		.is_partial = keys != NULL && !ary_prefixes_contain(keys, prefix),
		.has_elsewhere = !are_here,
	};
}

/* Answers a client that only asks for the current revision. Its connection stays open. */
static enum ary_step respond_mark(struct ary_call *call)
{
	const struct ary_changes *changes = &call->changes;
	const struct ary_feed_mark mark =
		ary_changes_mark(changes->store, changes->prefix, call->grant, changes->after);
	struct ary_buf body = {0};

	if (!ary_feed_line_mark(&mark, &body)) {
		ary_buf_release(&body);
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	}
	ary_respond_owned(&call->response, 200, TYPE_LINES, &body);
	add_headers(&call->response);
	return ARY_STEP_RESPOND;
}

/* Checks the query parameter `store`, the store ID of the changes that the client has so far.
 * Returns RESPOND if the client cannot resume its feed: this store has another ID, or no longer has
 * all changes after the client's seq, or has that seq in another timeline. A client without
 * `store` gets a full resync instead. */
static enum ary_step check_store(struct ary_call *call)
{
	struct ary_changes *changes = &call->changes;
	const struct ary_resume_point point = {
		.after = changes->after,
		.store = changes->store_id,
		.timeline = changes->begins_now ? 0 : changes->timeline,
		.prefix = changes->prefix,
	};
	struct ary_error err;
	enum ary_status status = ary_store_check_resume(changes->store, &point, &err);

	if (status == ARY_OK)
		return ARY_STEP_GO_ON;
	if (changes->store_id == 0) {
		changes->after = ARY_SEQ_MAX;
		changes->begins_now = false;
		return ARY_STEP_GO_ON;
	}
	if (status == ARY_DIVERGED)
		return ary_problem_respond_diverged(call,
						    ary_timeline_of(changes->store, changes->after),
						    err.text);
	return ary_problem_respond(call,
				   status == ARY_CONFLICT ? ARY_PROBLEM_OTHER_STORE
							  : ARY_PROBLEM_CHANGES_PURGED,
				   "%s", err.text);
}

uint64_t ary_changes_watcher_bytes(const struct ary_changes *changes)
{
	const struct ary_grant *grant = changes->grant;

	return WATCHER_BYTES + ary_clients_socket_bytes() + changes->prefix.size +
	       (grant != NULL && grant->is_user ? ary_grant_bytes(grant) : 0);
}

uint64_t ary_changes_watchers_max(const struct ary_api *api)
{
	uint64_t each = WATCHER_BYTES + ary_clients_socket_bytes() +
			(api->options.is_encrypted ? ARY_TLS_SESSION_BYTES : 0);
	uint64_t room = ary_less_u64(ary_clients_room(), ARY_BUDGETS_RESERVE_BYTES);

	if (ary_memory_has_option(ARY_MEMORY_OPTION_WATCHERS))
		return api->watchers.max;
	return ary_min_u64(ary_max_u64(ary_budget_used(&api->watchers) + room / each, WATCHERS_MIN),
			   api->watchers.max);
}

/* Whether there is memory for the watcher of CALL. Other clients must not lock out a backup. So a
 * request that does not wait may use the reserve, and as much again. */
static bool has_memory(const struct ary_api *api, const struct ary_call *call)
{
	if (ary_budget_used(&api->watchers) < WATCHERS_MIN ||
	    ary_memory_has_option(ARY_MEMORY_OPTION_WATCHERS))
		return true;
	if (!call->changes.follows && call->changes.wait_ms == 0)
		return ary_clients_excess() <= ARY_BUDGETS_RESERVE_BYTES;
	return ary_meter_admits_waiter(ary_changes_watcher_bytes(&call->changes));
}

static enum ary_step take_slot(struct ary_api *api, struct ary_call *call)
{
	if (!has_memory(api, call)) {
		ary_shortage_note(ARY_SHORTAGE_WATCHER);
		return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_WATCHERS,
					   "%llu clients read the change feed, and memory is short",
					   (unsigned long long)ary_budget_used(&api->watchers));
	}
	if (ary_budget_take(&api->watchers, 1))
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_WATCHERS,
				   "%llu clients read the change feed, which is the limit",
				   (unsigned long long)api->watchers.max);
}

enum ary_step ary_changes_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_changes *changes = &call->changes;
	/* Read first, so that it precedes the deletes of a prefix that moves away. */
	uint64_t now_seq = ary_visibility_seq(ary_api_store(api));
	/* The placement is checked only now, after the ReadIndex wait: this node may only just have
	 * learned that the prefix moved to another shard. */
	enum ary_step step = ary_placement_route_prefix(api, call, changes->prefix);

	if (step != ARY_STEP_GO_ON)
		return step;
	changes->store = ary_api_store(api);
	if (changes->begins_now)
		changes->after = now_seq;
	if (check_store(call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	changes->wait_ms = changes->follows ? 0 : ary_prefer_wait_ms(call);
	if (changes->begins_now && !changes->follows && changes->wait_ms == 0)
		return respond_mark(call);
	if (call->method == ARY_HEAD) {
		compose_head(call);
		/* Close the connection: the HTTP library sends a final chunk even for HEAD. */
		call->response.close = true;
		return ARY_STEP_RESPOND;
	}
	if (changes->follows && ary_api_phase(api) == ARY_PHASE_DRAINING)
		return ary_problem_respond(call, ARY_PROBLEM_SHUTTING_DOWN,
					   "the server accepts no new watchers");
	changes->grant = call->grant;
	if (take_slot(api, call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	compose_head(call);
	return ARY_STEP_HIJACK;
}

void ary_changes_replace_refusal(struct ary_call *call)
{
	if (call->method != ARY_GET || !ary_route_is_changes(call) || !wants_events(call))
		return;
	ary_respond_literal(&call->response, 200, TYPE_EVENTS, ary_bytes_of(ARY_CHANGES_RETRY));
	add_headers(&call->response);
}
