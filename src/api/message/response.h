/* SPDX-License-Identifier: MIT */
/* How handlers compose a response: literal headers, literal bodies, JSON bodies.
 *
 * None of these functions can fail. If memory runs out, they mark the response as incomplete, and
 * ary_response_handle_oom replaces it before http gets it. */
#ifndef ARY_API_MESSAGE_RESPONSE_H
#define ARY_API_MESSAGE_RESPONSE_H

#include <jansson.h>

#include "api/api.h"
#include "api/message/call.h"

#define ARY_TYPE_JSON "application/json"
#define ARY_TYPE_TEXT "text/plain; charset=utf-8"
#define ARY_TYPE_BYTES "application/octet-stream"

/* As ary_response_field, for a VALUE that is never freed, and is not copied. */
void ary_response_constant(struct ary_response *response, const char *name, const char *value);

/* As ary_response_field, for a value that needs no formatting. Copies VALUE. */
void ary_response_plain(struct ary_response *response, const char *name, struct ary_bytes value);

/* As ary_response_plain, for a header whose name is PREFIX and then NAME. Copies these, too. */
void ary_response_named(struct ary_response *response, const char *prefix, struct ary_bytes name,
			struct ary_bytes value);

/* Begin and end a header. Between the two calls, the caller appends the value to the response's
 * `text`. WRITTEN: there was memory for the value. */
void ary_response_begin_field(struct ary_response *response, const char *name);
void ary_response_end_field(struct ary_response *response, bool written);

/* Puts PREFIX before the value of header number I of RESPONSE. The name of the header must be a
 * literal. */
void ary_response_prefix(struct ary_response *response, size_t i, const char *prefix);

/* Makes RESPONSE a new one with STATUS, a Content-Type of TYPE, and BODY. Tells browsers not to
 * guess another type. TYPE and BODY must never be freed. */
void ary_respond_literal(struct ary_response *response, unsigned status, const char *type,
			 struct ary_bytes body);

/* As ary_respond_literal, but takes BODY. */
void ary_respond_owned(struct ary_response *response, unsigned status, const char *type,
		       struct ary_buf *body);

/* As ary_respond_literal, with ROOT as one line of JSON. Takes ROOT. NULL: memory ran out. */
void ary_respond_json(struct ary_response *response, unsigned status, const char *type,
		      json_t *root);

/* Sets member NAME of *OBJECT to VALUE. Takes VALUE. NULL: memory ran out. If this fails, *OBJECT
 * is freed and stays NULL, because an incomplete object would be a wrong response. */
void ary_json_set(json_t **object, const char *name, json_t *value);

/* As ary_json_set, for a NUMBER. Above 2^63 - 1, it becomes 2^63 - 1. */
void ary_json_number(json_t **object, const char *name, uint64_t number);

/* As ary_json_set, for the text of an error, which may have file names with any bytes. */
void ary_json_text(json_t **object, const char *name, const char *text);

/* If RESPONSE is incomplete, replaces it with a 503 that needs hardly any memory. */
void ary_response_handle_oom(struct ary_response *response);

/* Adds the ETag of the value with SEQ. */
void ary_response_add_etag(struct ary_response *response, uint64_t seq);

/* Adds the Last-Modified of a value that was written at TIME_MS, unless that time is not known, or
 * its second is not over by the clock. Notes in RESPONSE which of them it is. */
void ary_response_add_last_modified(struct ary_api *api, struct ary_response *response,
				    uint64_t time_ms);

/* Adds the field NAME with the path of CALL's key. AS_ASKED: the path has the form that the client
 * used, which may be base64. Otherwise it is below /keys/. */
void ary_response_add_path(struct ary_call *call, const char *name, bool as_asked);

#endif
