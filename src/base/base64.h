/* SPDX-License-Identifier: MIT */
/* Base64 of RFC 4648: section 4 (padded, the standard alphabet), and section 5 for URLs. */
#ifndef ARY_BASE_BASE64_H
#define ARY_BASE_BASE64_H

#include "base/bytes.h"
#include "base/status.h"

/* The number of characters that encode SIZE bytes. */
size_t ary_base64_size(size_t size);

/* Writes ary_base64_size(BYTES.size) characters to OUT, without a terminator. */
void ary_base64_encode(struct ary_bytes bytes, uint8_t *out);

/* Decodes TEXT, which must be canonical: no white space, full padding. Appends to OUT.
 * INVALID: not base64. NO_MEMORY. OUT is untouched on failure. */
ARY_MUST_CHECK enum ary_status ary_base64_decode(struct ary_bytes text, struct ary_buf *out);

/* Decodes TEXT to OUT. False: TEXT is not canonical, or does not encode exactly OUT.size bytes; the
 * bytes of OUT are then undefined. */
ARY_MUST_CHECK bool ary_base64_decode_exactly(struct ary_bytes text, struct ary_span out);

/* Appends BYTES in the alphabet for URLs, without padding. False: out of memory. */
ARY_MUST_CHECK bool ary_base64url_encode(struct ary_bytes bytes, struct ary_buf *out);

/* As ary_base64_decode, in the alphabet for URLs. TEXT has all of its padding or none. */
ARY_MUST_CHECK enum ary_status ary_base64url_decode(struct ary_bytes text, struct ary_buf *out);

#endif
