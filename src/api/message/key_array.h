/* SPDX-License-Identifier: MIT */
/* Parses the body of POST /multiget, a JSON array of keys, one key at a time:
 *
 *     ["a", {"key":"b"}, {"key_b64":"/w=="}]
 *
 * jansson would take many times the body's size and time, on an event loop.
 *
 * Threads: any. Limits: time and memory are linear in the length of the text. */
#ifndef ARY_API_MESSAGE_KEY_ARRAY_H
#define ARY_API_MESSAGE_KEY_ARRAY_H

#include "base/attr.h"
#include "base/bytes.h"
#include "base/status.h"

struct ary_key_array {
	struct ary_bytes rest; /* set by the caller to the whole text; borrowed */
	size_t count;	       /* the keys so far */
};

/* Replaces the contents of TEXT by the next key, without its escapes. With *IS_BASE64_OUT, that is
 * still in base64. NOT_FOUND: the array has ended properly. INVALID: ERR says why. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_key_array_next(struct ary_key_array *array, struct ary_buf *text,
						  bool *is_base64_out, struct ary_error *err);

#endif
