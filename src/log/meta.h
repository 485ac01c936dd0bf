/* SPDX-License-Identifier: MIT */
/* User metadata: the name-value pairs that a client stores with a value, in addition to its content
 * type. In memory and in the log, it is the text of a canonical JSON object of strings. So the same
 * metadata always has the same bytes:
 *
 *     {"author":"John","title":"a \"b\""}
 *
 * A name is a token of RFC 9110 in lower case. Names are unique and sorted by their bytes. A value
 * is printable ASCII (0x20 to 0x7e) without a space at either end, and may be empty. Only `"` and
 * `\` are escaped. A value without metadata has the empty text, never `{}`.
 *
 * Threads: any. Limits: ARY_META_BYTES_MAX for the text of the object, and ARY_META_NAMES_MAX
 * names, because each one becomes a response header. */
#ifndef ARY_LOG_META_H
#define ARY_LOG_META_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum { ARY_META_BYTES_MAX = 4096, ARY_META_NAMES_MAX = 64 };

/* Adds NAME, in lower case, and VALUE to the object that BUF holds from START on. That object must
 * be empty, or built by this function.
 * INVALID if NAME or VALUE is not allowed, or the object has NAME already. TOO_LARGE if the object
 * would exceed a limit. NO_MEMORY. On failure BUF is unchanged. */
ARY_MUST_CHECK enum ary_status ary_meta_add(struct ary_buf *buf, size_t start,
					    struct ary_bytes name, struct ary_bytes value,
					    struct ary_error *err);

/* The length of the canonical metadata object at the beginning of TEXT; 0: there is none. */
size_t ary_meta_span(struct ary_bytes text);

/* Whether TEXT is valid metadata: either empty, or exactly one JSON object in canonical form. */
bool ary_meta_valid(struct ary_bytes text);

/* An iterator over the name-value pairs of a metadata object. Its fields are private. It must not
 * move in memory during the iteration, because a returned value may point into it. */
struct ary_meta_cursor {
	const uint8_t *at;
	const uint8_t *end;
	uint8_t unescaped[ARY_META_BYTES_MAX];
};

/* Begins to iterate over TEXT, which must be ary_meta_valid. Borrows TEXT until the iteration
 * ends. */
void ary_meta_begin(struct ary_meta_cursor *cursor, struct ary_bytes text);

/* Reads the next name and its value, which are valid until the next call. Returns false if there
 * are no more. */
bool ary_meta_next(struct ary_meta_cursor *cursor, struct ary_bytes *name_out,
		   struct ary_bytes *value_out);

#endif
