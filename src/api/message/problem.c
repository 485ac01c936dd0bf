/* SPDX-License-Identifier: MIT */
#include "api/message/problem.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/message/date.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/trace.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "base/charclass.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/memory/shortage.h"
#include "base/number.h"

/* Adds KEY to the problem *ROOT. Uses base64 (`key_b64`) if KEY is not UTF-8, which JSON requires,
 * or contains U+0000, at which many JSON parsers truncate a string. */
static void add_key(json_t **root, struct ary_bytes key)
{
	size_t size = ary_base64_size(key.size);
	uint8_t *encoded;

	if (memchr(key.data, 0, key.size) == NULL && ary_utf8_valid(key)) {
		ary_json_set(root, "key", json_stringn((const char *)key.data, key.size));
		return;
	}
	encoded = ary_try_alloc(size);
	if (encoded != NULL)
		ary_base64_encode(key, encoded);
	ary_json_set(root, "key_b64",
		     encoded != NULL ? json_stringn((const char *)encoded, size) : NULL);
	free(encoded);
}

/* Returns the key of CALL for the body of PROBLEM. Empty if CALL has no key, or if PROBLEM is that
 * the key is too long. */
static struct ary_bytes key_of(const struct ary_call *call, const struct ary_problem *problem)
{
	if (call->route != NULL && call->route->has_key && !call->is_inner &&
	    problem != ary_problem(ARY_PROBLEM_KEY_TOO_LONG))
		return call->key;
	return (struct ary_bytes){NULL, 0};
}

/* Logs a 500 with its request ID, so that an operator can find the request that a client reports.
 * Client errors and temporary errors are not logged. */
static void log_failure(const struct ary_problem *problem, struct ary_bytes id, const char *detail)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	if (problem->status == 500)
		ary_diag(ARY_DIAG_WARN, "request_failed", "request_id=%.*s problem=%s detail=%s",
			 (int)id.size, (const char *)id.data, problem->slug,
			 ary_diag_quote(detail, quoted));
}

static json_t *make(struct ary_call *call, const struct ary_problem *problem, const char *detail)
{
	struct ary_bytes id = ary_request_id(call);
	json_t *root = json_pack("{s:s+, s:s, s:i}", "type", "/problems/", problem->slug, "title",
				 problem->title, "status", (int)problem->status);

	if (!call->is_inner)
		log_failure(problem, id, detail);
	if (detail[0] != '\0')
		ary_json_text(&root, "detail", detail);
	if (id.size > 0)
		ary_json_set(&root, "instance",
			     json_sprintf("urn:request:%.*s", (int)id.size, (const char *)id.data));
	return root;
}

/* Responds to CALL with PROBLEM. ROOT is the JSON body; this takes ownership of it. */
static void respond(struct ary_call *call, const struct ary_problem *problem, json_t *root)
{
	if (problem == ary_problem(ARY_PROBLEM_TOO_MANY_BYTES) ||
	    problem == ary_problem(ARY_PROBLEM_OUT_OF_MEMORY))
		ary_shortage_note(ARY_SHORTAGE_REQUEST);
	ary_respond_json(&call->response, problem->status, "application/problem+json", root);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	if (problem->retry_after_seconds > 0)
		ary_response_field(&call->response, "Retry-After", "%u",
				   problem->retry_after_seconds);
}

static void respond_with_key(struct ary_call *call, const struct ary_problem *problem,
			     struct ary_bytes key, const char *detail)
{
	json_t *root = make(call, problem, detail);

	if (key.size > 0)
		add_key(&root, key);
	respond(call, problem, root);
}

enum ary_step ary_problem_respond(struct ary_call *call, enum ary_problem_kind kind,
				  const char *format, ...)
{
	char detail[ARY_ERROR_TEXT_BYTES];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(detail, sizeof(detail), format, values);
	va_end(values);
	return ary_problem_respond_text(call, kind, detail);
}

enum ary_step ary_problem_respond_text(struct ary_call *call, enum ary_problem_kind kind,
				       const char *detail)
{
	const struct ary_problem *problem = ary_problem(kind);

	respond_with_key(call, problem, key_of(call, problem), detail);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_problem_respond_later(struct ary_call *call, enum ary_problem_kind kind,
					uint64_t seconds, const char *detail)
{
	struct ary_problem problem = *ary_problem(kind);

	problem.retry_after_seconds = (unsigned)ary_min_u64(seconds, INT32_MAX);
	respond_with_key(call, &problem, key_of(call, ary_problem(kind)), detail);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_problem_respond_status(struct ary_call *call, enum ary_status status,
					 const struct ary_error *err)
{
	const struct ary_problem *problem = ary_problem(ary_problem_of(status));

	return ary_problem_respond_key(call, status, key_of(call, problem), err);
}

enum ary_step ary_problem_respond_key(struct ary_call *call, enum ary_status status,
				      struct ary_bytes key, const struct ary_error *err)
{
	respond_with_key(call, ary_problem(ary_problem_of(status)), key,
			 err != NULL ? err->text : "");
	return ARY_STEP_RESPOND;
}

enum ary_step ary_problem_respond_history(struct ary_call *call, uint64_t since_ms,
					  const char *detail)
{
	const struct ary_problem *problem = ary_problem(ARY_PROBLEM_HISTORY_NOT_RETAINED);
	json_t *root = make(call, problem, detail);
	struct ary_bytes key = key_of(call, problem);
	char date[ARY_DATE_RFC3339_BYTES];

	if (key.size > 0)
		add_key(&root, key);
	ary_date_format_rfc3339(ary_min_u64(since_ms, ARY_DATE_MS_MAX), date);
	ary_json_text(&root, "since", date);
	respond(call, problem, root);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_problem_respond_diverged(struct ary_call *call, uint64_t timeline,
					   const char *detail)
{
	const struct ary_problem *problem = ary_problem(ary_problem_of(ARY_DIVERGED));
	json_t *root = make(call, problem, detail);

	ary_json_number(&root, "timeline", timeline);
	respond(call, problem, root);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_problem_respond_deleted(struct ary_call *call, enum ary_status status,
					  uint64_t deleted, const struct ary_error *err)
{
	const struct ary_problem *problem = ary_problem(ary_problem_of(status));
	json_t *root = make(call, problem, err != NULL ? err->text : "");

	if (status == ARY_BUSY)
		ary_shortage_note(ARY_SHORTAGE_REQUEST);
	ary_json_number(&root, "deleted", deleted);
	respond(call, problem, root);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_problem_respond_change(struct ary_call *call, enum ary_problem_kind kind,
					 const struct ary_problem_change *change,
					 const char *detail)
{
	const struct ary_problem *problem = ary_problem(kind);
	json_t *root = make(call, problem, detail);

	if (change->line > 0)
		ary_json_number(&root, "line", change->line);
	else
		ary_json_number(&root, "index", change->index);
	if (change->key.size > 0)
		add_key(&root, change->key);
	if (change->has_seq)
		ary_json_number(&root, "seq", change->seq);
	respond(call, problem, root);
	return ARY_STEP_RESPOND;
}
