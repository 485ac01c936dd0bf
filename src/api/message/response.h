/* SPDX-License-Identifier: MIT */
/* Helpers with which handlers compose a response: headers, literal bodies, JSON bodies.
 *
 * None of these functions can fail. If memory runs out, they mark the response as incomplete, and
 * ary_response_handle_oom replaces it before the http layer gets it. */
#ifndef ARY_API_MESSAGE_RESPONSE_H
#define ARY_API_MESSAGE_RESPONSE_H

#include <jansson.h>

#include "api/api.h"
#include "api/message/call.h"

#define ARY_TYPE_JSON "application/json"
#define ARY_TYPE_MERGE_PATCH "application/merge-patch+json"
#define ARY_TYPE_FORM "application/x-www-form-urlencoded"
#define ARY_TYPE_TEXT "text/plain; charset=utf-8"
#define ARY_TYPE_BYTES "application/octet-stream"

/* Adds a response header without copying VALUE. So VALUE must live forever, like a string
 * literal. */
void ary_response_constant(struct ary_response *response, const char *name, const char *value);

/* Adds a response header whose value needs no formatting. Copies VALUE. */
void ary_response_plain(struct ary_response *response, const char *name, struct ary_bytes value);

/* Adds a response header whose name is PREFIX followed by NAME. Copies the name and VALUE. */
void ary_response_named(struct ary_response *response, const char *prefix, struct ary_bytes name,
			struct ary_bytes value);

/* These two functions add a header whose value is built in place. Between the two calls, the caller
 * appends the value to the response's `text`. It passes false for WRITTEN if appending ran out of
 * memory. */
void ary_response_begin_field(struct ary_response *response, const char *name);
void ary_response_end_field(struct ary_response *response, bool written);

/* Puts PREFIX before the value of header number I of RESPONSE. The name of the header must be a
 * literal. */
void ary_response_prefix(struct ary_response *response, size_t i, const char *prefix);

/* Resets RESPONSE to STATUS, the Content-Type TYPE, and BODY. Adds `X-Content-Type-Options:
 * nosniff`. TYPE and BODY must never be freed. */
void ary_respond_literal(struct ary_response *response, unsigned status, const char *type,
			 struct ary_bytes body);

/* As ary_respond_literal, but takes ownership of the bytes in BODY. */
void ary_respond_owned(struct ary_response *response, unsigned status, const char *type,
		       struct ary_buf *body);

/* Responds with ROOT as one line of JSON; STATUS and TYPE are as in ary_respond_literal. Takes
 * ownership of ROOT. A NULL ROOT means that memory ran out while it was built. */
void ary_respond_json(struct ary_response *response, unsigned status, const char *type,
		      json_t *root);

/* Sets member NAME of *OBJECT to VALUE. Takes VALUE; NULL means that memory ran out. On failure,
 * *OBJECT is freed and stays NULL, because an incomplete object would be a wrong response. */
void ary_json_set(json_t **object, const char *name, json_t *value);

/* As ary_json_set, but appends VALUE to *ARRAY. */
void ary_json_append(json_t **array, json_t *value);

/* As ary_json_set, for a NUMBER, which is clamped to 2^63 - 1. */
void ary_json_number(json_t **object, const char *name, uint64_t number);

/* As ary_json_set, for an error TEXT, which may contain file names with any bytes. If TEXT is not
 * UTF-8, its non-ASCII bytes become `?`. */
void ary_json_text(json_t **object, const char *name, const char *text);

/* If memory ran out while RESPONSE was composed, replaces it with a 503 that needs hardly any
 * memory. */
void ary_response_handle_oom(struct ary_response *response);

/* Adds the ETag of the value with SEQ. */
void ary_response_add_etag(struct ary_response *response, uint64_t seq);

/* Adds Last-Modified for a value written at TIME_MS. Omits it if the time is unknown, or lies in a
 * second that has not ended yet, in which the value could change again. Records that decision
 * in RESPONSE, for the reply cache. */
void ary_response_add_last_modified(struct ary_api *api, struct ary_response *response,
				    uint64_t time_ms);

/* Adds the header NAME with the path of CALL's key. If AS_ASKED, the path has the form that the
 * client used, which may be base64. Otherwise the path is below /keys/. */
void ary_response_add_path(struct ary_call *call, const char *name, bool as_asked);

#endif
