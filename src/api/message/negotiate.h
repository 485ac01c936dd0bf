/* SPDX-License-Identifier: MIT */
/* Content negotiation: parses Prefer (RFC 7240), Accept and Accept-Encoding (RFC 9110 sections
 * 12.5.1 and 12.5.3), and the parameters of such headers. */
#ifndef ARY_API_MESSAGE_NEGOTIATE_H
#define ARY_API_MESSAGE_NEGOTIATE_H

#include "api/message/call.h"

/* Splits *TEXT at the first SEPARATOR outside quotes. Returns the trimmed text before the
 * separator, and leaves the rest in *TEXT. */
struct ary_bytes ary_parameter_take(struct ary_bytes *text, char separator);

/* Finds `NAME=value` in TEXT, a semicolon-separated list such as the parameters of a Content-Type.
 * *VALUE_OUT is the value without quotes, and borrows from TEXT. False: NAME is missing. */
ARY_MUST_CHECK bool ary_parameter_find(struct ary_bytes text, const char *name,
				       struct ary_bytes *value_out);

/* Whether a Prefer header of CALL has TOKEN. */
bool ary_prefer_has(const struct ary_call *call, const char *token);

/* Whether a Prefer header of CALL sets TOKEN to VALUE, as in `return=representation`. If TOKEN is
 * repeated, the first one counts. */
bool ary_prefer_is(const struct ary_call *call, const char *token, const char *value);

/* The long-poll time of CALL (`Prefer: wait=SECONDS`), in milliseconds. Capped at 50 seconds,
 * because proxies close an idle connection after 60. 0: no wait, or the number is invalid. */
uint64_t ary_prefer_wait_ms(const struct ary_call *call);

/* Whether CALL's Accept prefers HTML to plain text. A client that accepts anything gets text. */
bool ary_accept_html(const struct ary_call *call);

/* The index of the type in TYPES (NULL-terminated, not empty) that CALL's Accept prefers. The first
 * type wins a tie. Returns 0 if no type is acceptable, or if there is no Accept. */
size_t ary_accept_best(const struct ary_call *call, const char *const *types);

/* Whether CALL's Accept has TYPE with the parameter NAME=VALUE. */
bool ary_accept_is(const struct ary_call *call, const char *type, const char *name,
		   const char *value);

/* Whether CALL's Accept-Encoding accepts gzip, and does not prefer the uncompressed bytes. */
bool ary_accept_gzip(const struct ary_call *call);

#endif
