/* SPDX-License-Identifier: MIT */
#include "api/history/log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/tokens.h"
#include "api/history/query.h"
#include "api/history/version_json.h"
#include "api/list/list_query.h"
#include "api/list/list_writer.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "base/memory/charge.h"
#include "base/number.h"
#include "log/json_string.h"
#include "store/history/prefix_log.h"

/* The memory for making a page with values: its text, and a record with its decoded value. */
enum { VALUES_BYTES = 8 * 1024 * 1024 };

/* A bound of the range, from a parameter. */
struct bound {
	bool is_given;
	struct ary_point_in_time when;
};

struct log {
	struct ary_history_request request; /* must be first */
	struct ary_prefix_log_page page;
	struct bound since;
	struct bound until;
	bool has_range; /* from the parameter `next`, which replaces the bounds */
	bool with_values;
	struct ary_grant *grant;  /* a reference; NULL: the client may write all keys */
	struct ary_charge charge; /* until the response is charged instead */
	struct ary_buf prefix;
	struct ary_buf by;
	/* The elements of two JSON arrays: */
	struct ary_buf changes;
	struct ary_buf gaps;
};

static void free_log(void *work)
{
	struct log *log = work;

	ary_charge_lower(&log->charge, 0);
	ary_grant_unref(log->grant);
	ary_buf_release(&log->prefix);
	ary_buf_release(&log->by);
	ary_buf_release(&log->changes);
	ary_buf_release(&log->gaps);
	free(log);
}

static bool append(struct ary_buf *out, const char *text)
{
	return ary_buf_append(out, ary_bytes_of(text));
}

static bool begin_object(struct ary_buf *array)
{
	return append(array, array->size > 0 ? ",{" : "{");
}

/* ---- On the history thread ---- */

static bool add_change(void *context, const struct ary_record *record, bool *is_full_out)
{
	struct log *log = context;
	struct ary_buf *out = &log->changes;
	bool fits = begin_object(out) && ary_json_string_append_member(out, "key", record->key) &&
		    append(out, ",") && ary_version_json_members(record, log->with_values, out) &&
		    append(out, "}");

	*is_full_out = out->size >= ARY_LIST_TEXT_BYTES;
	return fits;
}

static bool add_gap(void *context, const struct ary_log_gap *gap)
{
	static const char *const reasons[ARY_LOG_GAP_REASONS] = {
		[ARY_LOG_GAP_RETENTION] = "retention", [ARY_LOG_GAP_EXCEPTED] = "excepted",
		[ARY_LOG_GAP_RESTORED] = "restored",   [ARY_LOG_GAP_MOVED] = "moved",
		[ARY_LOG_GAP_ELSEWHERE] = "elsewhere", [ARY_LOG_GAP_PERMISSION] = "permission",
	};
	const struct ary_horizon *end = &gap->end;
	struct log *log = context;
	struct ary_buf *out = &log->gaps;

	return begin_object(out) &&
	       ary_buf_printf(out, "\"reason\":\"%s\"", reasons[gap->reason]) &&
	       (end->prefix.size == 0 ||
		(append(out, ",") && ary_json_string_append_member(out, "prefix", end->prefix))) &&
	       (end->seq == 0 ||
		(append(out, ",") && ary_version_json_since(end->seq, end->time_ms, out))) &&
	       append(out, "}");
}

static const struct ary_point_in_time *when_of(const struct bound *bound)
{
	return bound->is_given ? &bound->when : NULL;
}

static enum ary_status find_changes(struct ary_history_request *request,
				    struct ary_history *history, struct ary_error *err)
{
	struct log *log = (struct log *)(void *)request;
	enum ary_status status =
		ary_charge_raise(&log->charge, log->with_values ? VALUES_BYTES : 0, err);

	if (status == ARY_OK && !log->has_range)
		status = ary_prefix_log_resolve(history, when_of(&log->since), when_of(&log->until),
						&log->page.range, err);
	if (status == ARY_OK)
		status = ary_prefix_log_read(history, &log->page, err);
	ary_charge_lower(&log->charge, log->changes.size);
	return status;
}

/* ---- The cursor: the rest of the range, so that an age such as `2h` does not drift ---- */

static bool append_next(struct ary_buf *out, const struct ary_prefix_log_page *page)
{
	const struct ary_prefix_log_range *range = &page->range;

	if (!page->has_more)
		return append(out, "null");
	return ary_buf_printf(out, "\"%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".%" PRIu64 "\"",
			      range->last_seq, range->after_seq,
			      ary_min_u64(range->last_ms, ARY_SEQ_MAX), range->after_ms);
}

static bool parse_next(struct ary_bytes text, struct ary_prefix_log_range *out)
{
	return ary_parse_u64(ary_bytes_cut(text, '.', &text), &out->last_seq) &&
	       ary_parse_u64(ary_bytes_cut(text, '.', &text), &out->after_seq) &&
	       ary_parse_u64(ary_bytes_cut(text, '.', &text), &out->last_ms) &&
	       ary_parse_u64(text, &out->after_ms);
}

/* ---- The request ---- */

static enum ary_step read_bound(struct ary_api *api, struct ary_call *call, const char *name,
				struct bound *out)
{
	out->is_given = ary_query_has(call, name);
	return out->is_given ? ary_history_request_read_time(api, call, name, &out->when)
			     : ARY_STEP_GO_ON;
}

/* Whether the parameters alone show that `until` comes before `since`. They do not for `42~`,
 * which may mean a revision that is a whole batch earlier. */
static bool is_reversed(const struct log *log)
{
	const struct ary_point_in_time *since = &log->since.when;
	const struct ary_point_in_time *until = &log->until.when;

	return log->since.is_given && log->until.is_given && since->is_seq == until->is_seq &&
	       !since->is_before && until->number < since->number;
}

static enum ary_step read_range(struct ary_api *api, struct ary_call *call, struct log *log)
{
	struct ary_buf storage = {0};
	struct ary_bytes next = {NULL, 0};
	enum ary_step step = read_bound(api, call, "since", &log->since);

	if (step == ARY_STEP_GO_ON)
		step = read_bound(api, call, "until", &log->until);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "next", &storage, &next);
	log->has_range = next.size > 0;
	if (step == ARY_STEP_GO_ON && log->has_range && !parse_next(next, &log->page.range))
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "next must be what the previous page gave as its next");
	if (step == ARY_STEP_GO_ON && !log->has_range && is_reversed(log))
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "until comes before since");
	ary_buf_release(&storage);
	return step;
}

static enum ary_step read_options(struct ary_api *api, struct ary_call *call, struct log *log)
{
	uint64_t limit = ARY_LIST_LIMIT_DEFAULT;
	enum ary_step step = ary_query_text(call, "prefix", &log->prefix, &log->page.keys.prefix);

	if (step == ARY_STEP_GO_ON)
		step = ary_query_text(call, "by", &log->by, &log->page.by);
	if (step == ARY_STEP_GO_ON && ary_query_has(call, "by") && log->page.by.size == 0)
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "by must be the name of a writer");
	if (step == ARY_STEP_GO_ON)
		step = ary_query_number(call, "limit", 1, ARY_LIST_LIMIT_MAX, &limit);
	if (step == ARY_STEP_GO_ON)
		step = ary_history_request_read_include(call, &log->with_values);
	log->page.limit = (size_t)limit;
	return step == ARY_STEP_GO_ON ? read_range(api, call, log) : step;
}

enum ary_step ary_history_log_begin(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_history_request_route(api, call);

	if (step != ARY_STEP_GO_ON)
		return step;
	struct log *log = ary_try_alloc_zeroed(sizeof(*log));
	if (log == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->work = log;
	call->free_work = free_log;
	log->charge.budget = ary_api_flight_bytes(api);
	log->request.find = find_changes;
	log->request.query.length = ARY_HISTORY_LENGTH_PAGE;
	log->page = (struct ary_prefix_log_page){.add_change = add_change,
						 .add_gap = add_gap,
						 .context = log};
	if (call->grant != NULL) {
		log->grant = ary_grant_ref(call->grant);
		log->page.keys.only = &log->grant->keys[ARY_PERMISSION_WRITE];
	}
	step = read_options(api, call, log);
	return step == ARY_STEP_GO_ON ? ARY_STEP_PARK : step;
}

/* Turns `changes` into the whole page, without a second copy of its text. */
static bool complete_page(struct log *log)
{
	const struct ary_history_point *since = &log->request.since;
	struct ary_buf *text = &log->changes;
	struct ary_buf head = {0};
	bool fits = append(&head, "{") &&
		    ary_version_json_since(since->seq, since->time_ms, &head) &&
		    append(&head, ",\"partial\":[") &&
		    ary_buf_append(&head, ary_buf_view(&log->gaps)) &&
		    append(&head, "],\"changes\":[") && append(text, "],\"next\":") &&
		    append_next(text, &log->page) && append(text, "}\n") &&
		    ary_buf_reserve(text, head.size);

	if (fits) {
		memmove(text->data + head.size, text->data, text->size);
		memcpy(text->data, head.data, head.size);
		text->size += head.size;
	}
	ary_buf_release(&head);
	return fits;
}

void ary_history_log_finish(struct ary_api *api, struct ary_call *call)
{
	struct log *log = call->work;

	ary_charge_lower(&log->charge, 0);
	if (!ary_history_request_succeeded(api, call) ||
	    !ary_history_request_keeps_grant(call, log->grant))
		return;
	bool fits = complete_page(log);

	ary_respond_owned(&call->response, 200, ARY_TYPE_JSON, &log->changes);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	call->response.incomplete = call->response.incomplete || !fits;
}
