/* SPDX-License-Identifier: MIT */
/* Escapes and unescapes the contents of JSON strings. Pure functions.
 *
 * Threads: any. Limits: none; the time is linear in the length of the text. */
#ifndef ARY_LOG_JSON_STRING_H
#define ARY_LOG_JSON_STRING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* The longest escape: `\u00xx`. */
enum { ARY_JSON_ESCAPE_BYTES_MAX = 6 };

/* The number of bytes at DATA, at most SIZE, before the first quote, backslash or byte below
 * 0x20. */
size_t ary_json_string_plain_span(const uint8_t *data, size_t size);

/* The number of bytes of TEXT before the first quote or byte below 0x20 that no backslash escapes.
 * So it finds the closing quote of a string. It does not check that the escapes are valid. */
size_t ary_json_string_span(struct ary_bytes text);

/* Whether BYTES can be written as text: UTF-8 throughout, without U+0000. */
bool ary_json_string_valid(struct ary_bytes bytes);

/* Returns the size of BYTES once they are escaped. */
uint64_t ary_json_string_escaped_bytes(struct ary_bytes bytes);

/* Writes BYTES, escaped, to OUT, which must have room for 6 * BYTES.size. Returns the end of the
 * output. The rest of that room may be overwritten. */
uint8_t *ary_json_string_escape(struct ary_bytes bytes, uint8_t *out);

/* As ary_json_string_escape if BYTES are UTF-8 without U+0000. Otherwise writes nothing and returns
 * NULL. */
uint8_t *ary_json_string_try_escape(struct ary_bytes bytes, uint8_t *out);

/* Appends TEXT to OUT, escaped and in quotes. False: out of memory. */
ARY_MUST_CHECK bool ary_json_string_append(struct ary_buf *out, struct ary_bytes text);

/* Appends the member `"NAME":"..."` with BYTES escaped. If BYTES are not UTF-8 or contain U+0000,
 * appends `"NAME_b64":"..."` with BYTES in base64. False: out of memory; OUT is as it was. */
ARY_MUST_CHECK bool ary_json_string_append_member(struct ary_buf *out, const char *name,
						  struct ary_bytes bytes);

/* Decodes the escapes in TEXT (without its quotes) to OUT, which has room for TEXT.size bytes.
 * False: a bad escape, a lone surrogate, U+0000, or a byte that must be escaped and is not; the
 * bytes at OUT are then undefined. Does not check that TEXT is UTF-8. */
ARY_MUST_CHECK bool ary_json_string_unescape(struct ary_bytes text, uint8_t *out, size_t *size_out);

#endif
