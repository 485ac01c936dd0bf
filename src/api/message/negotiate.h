/* SPDX-License-Identifier: MIT */
/* What a client prefers: Prefer (RFC 7240), Accept and Accept-Encoding (RFC 9110 sections 12.5.1
 * and 12.5.3); and the parameters that such fields have. */
#ifndef ARY_API_MESSAGE_NEGOTIATE_H
#define ARY_API_MESSAGE_NEGOTIATE_H

#include "api/message/call.h"

/* Takes the text before the first SEPARATOR outside of quotes from *TEXT, and the separator.
 * Returns that text without blanks at its ends. */
struct ary_bytes ary_parameter_take(struct ary_bytes *text, char separator);

/* Finds `NAME=value` in TEXT, a list with semicolons, as after a Content-Type. *VALUE_OUT is its
 * value without quotes, and borrows from TEXT. False: there is none. */
ARY_MUST_CHECK bool ary_parameter_find(struct ary_bytes text, const char *name,
				       struct ary_bytes *value_out);

/* Whether CALL prefers TOKEN. */
bool ary_prefer_has(const struct ary_call *call, const char *token);

/* Whether CALL prefers TOKEN to be VALUE, as in `return=representation`. If it has TOKEN more than
 * once, the first one counts. */
bool ary_prefer_is(const struct ary_call *call, const char *token, const char *value);

/* How long CALL prefers to wait for news (`wait=SECONDS`), in milliseconds. At most 50 seconds,
 * because proxies cut a silent connection after 60. 0: not at all, or the number is invalid. */
uint64_t ary_prefer_wait_ms(const struct ary_call *call);

/* Whether CALL's Accept prefers HTML to plain text. A client that accepts anything gets text. */
bool ary_accept_html(const struct ary_call *call);

/* The index of the type in TYPES (NULL at the end, at least one) that CALL's Accept prefers. If it
 * prefers several equally, the first of them. 0 if it accepts none, or if there is no Accept. */
size_t ary_accept_best(const struct ary_call *call, const char *const *types);

/* Whether CALL's Accept-Encoding accepts gzip, and does not prefer the uncompressed bytes. */
bool ary_accept_gzip(const struct ary_call *call);

#endif
