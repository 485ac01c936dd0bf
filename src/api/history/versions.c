/* SPDX-License-Identifier: MIT */
#include "api/history/versions.h"

#include <inttypes.h>
#include <stdlib.h>

#include "api/history/query.h"
#include "api/history/version_json.h"
#include "api/keys/kv.h"
#include "api/list/list_query.h"
#include "api/lock/lock.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "base/number.h"
#include "log/json_string.h"

/* ---- The versions of a key ---- */

struct version_list {
	struct ary_history_request request; /* must be first */
	struct ary_history_page page;
	struct ary_buf text; /* the versions, as elements of a JSON array */
	uint64_t last;	     /* seq of the last version in `text` */
};

static void free_version_list(void *work)
{
	struct version_list *list = work;

	ary_buf_release(&list->text);
	free(list);
}

static bool add_version(void *context, const struct ary_record *record)
{
	struct version_list *list = context;
	struct ary_buf *text = &list->text;

	list->last = record->seq;
	return ary_buf_append(text, ary_bytes_of(text->size == 0 ? "{" : ",{")) &&
	       ary_version_json_members(record, false, text) &&
	       ary_buf_append(text, ary_bytes_of("}"));
}

static enum ary_status find_versions(struct ary_history_request *request,
				     struct ary_history *history, struct ary_error *err)
{
	struct version_list *list = (struct version_list *)(void *)request;

	return ary_history_versions(history, request->call->key, &list->page, add_version, list,
				    err);
}

/* Parses the parameter next, the continuation token from the previous page. */
static enum ary_step read_next(struct ary_call *call, uint64_t *out)
{
	struct ary_buf storage = {0};
	struct ary_bytes text = {NULL, 0};
	enum ary_step step = ary_query_text(call, "next", &storage, &text);

	if (step == ARY_STEP_GO_ON && text.size > 0 && (!ary_parse_u64(text, out) || *out == 0))
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "next must be what the previous page gave as its next");
	ary_buf_release(&storage);
	return step;
}

enum ary_step ary_versions_list(struct ary_api *api, struct ary_call *call)
{
	struct version_list *list;
	uint64_t limit = ARY_LIST_LIMIT_DEFAULT;
	uint64_t before = UINT64_MAX;
	enum ary_step step =
		ary_query_has(call, "limit")
			? ary_query_number(call, "limit", 1, ARY_LIST_LIMIT_MAX, &limit)
			: ARY_STEP_GO_ON;

	(void)api;
	if (step == ARY_STEP_GO_ON)
		step = read_next(call, &before);
	if (step != ARY_STEP_GO_ON)
		return step;
	list = ary_try_alloc_zeroed(sizeof(*list));
	if (list == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	list->request.find = find_versions;
	list->page = (struct ary_history_page){.before = before, .limit = (size_t)limit};
	call->work = list;
	call->free_work = free_version_list;
	return ARY_STEP_PARK;
}

void ary_versions_finish_list(struct ary_api *api, struct ary_call *call)
{
	const struct version_list *list = call->work;
	struct ary_buf text = {0};
	bool fits;

	if (!ary_history_request_succeeded(api, call))
		return;
	fits = ary_buf_append(&text, ary_bytes_of("{")) &&
	       ary_json_string_append_member(&text, "key", call->key) &&
	       ary_buf_append(&text, ary_bytes_of(",")) &&
	       ary_version_json_since(list->request.since.seq, list->request.since.time_ms,
				      &text) &&
	       ary_buf_append(&text, ary_bytes_of(",\"versions\":[")) &&
	       ary_buf_append(&text, ary_buf_view(&list->text)) &&
	       ary_buf_append(&text, ary_bytes_of("],\"next\":"));
	if (list->page.has_more)
		fits = fits && ary_buf_printf(&text, "\"%" PRIu64 "\"}\n", list->last);
	else
		fits = fits && ary_buf_append(&text, ary_bytes_of("null}\n"));
	ary_respond_owned(&call->response, 200, ARY_TYPE_JSON, &text);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	call->response.incomplete = call->response.incomplete || !fits;
}

/* ---- Point-in-time read ---- */

struct version_lookup {
	struct ary_history_request request; /* must be first */
	struct ary_point_in_time when;
	struct ary_value value;
	bool has_value;
};

static void free_version_lookup(void *work)
{
	struct version_lookup *lookup = work;

	if (lookup->has_value)
		ary_value_release(&lookup->value);
	free(lookup);
}

static enum ary_status find_value(struct ary_history_request *request, struct ary_history *history,
				  struct ary_error *err)
{
	struct version_lookup *lookup = (struct version_lookup *)(void *)request;
	struct ary_history_point at;
	enum ary_status status = ary_history_resolve(history, &lookup->when, &at, err);

	if (status == ARY_OK)
		status = ary_history_get(history, request->call->key, &at, &lookup->value, err);
	lookup->has_value = status == ARY_OK;
	return status;
}

enum ary_step ary_versions_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_point_in_time when;
	struct version_lookup *lookup;

	if (ary_history_request_read_time(api, call, "at", &when) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	lookup = ary_try_alloc_zeroed(sizeof(*lookup));
	if (lookup == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	lookup->request.find = find_value;
	lookup->when = when;
	call->work = lookup;
	call->free_work = free_version_lookup;
	return ARY_STEP_PARK;
}

void ary_versions_finish_get(struct ary_api *api, struct ary_call *call)
{
	struct version_lookup *lookup = call->work;

	if (!ary_history_request_succeeded(api, call))
		return;
	lookup->has_value = false;
	/* Setting `is_canonical` suppresses the Content-Location header. That header would name the
	 * key's path, which serves the current value and not this old version. */
	call->is_canonical = true;
	ary_kv_respond(api, call, &lookup->value);
}

/* ---- Query parameters ---- */

enum ary_step ary_versions_check_selectors(struct ary_call *call)
{
	bool wants_history = false;
	enum ary_step step = ary_query_flag(call, "history", &wants_history);

	if (step != ARY_STEP_GO_ON)
		return step;
	if (!wants_history && !ary_query_has(call, "at") &&
	    (ary_query_has(call, "limit") || ary_query_has(call, "next")))
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "limit and next need history");
	return ary_lock_check_selectors(call);
}
