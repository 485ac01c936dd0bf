/* SPDX-License-Identifier: MIT */
/* Builds log lines for tests. Any body gets a valid checksum, so a line is refused only for its
 * contents.
 *
 * A failed allocation ends the test program. Threads: any. */
#ifndef ARY_TESTS_LIB_STORE_LINES_H
#define ARY_TESTS_LIB_STORE_LINES_H

#include <stdint.h>

#include "base/bytes.h"

/* Appends BODY (`{"seq":1,...`, up to where the trailer begins) and its trailer. */
void lines_seal(struct ary_buf *out, struct ary_bytes body);

/* As lines_seal, from a format. */
void lines_sealf(struct ary_buf *out, const char *format, ...) ARY_PRINTF(2, 3);

/* Appends a line that sets KEY to VALUE. If DURABLE is negative, the line has no field
 * `durable`. */
void lines_set(struct ary_buf *out, uint64_t seq, int64_t durable, const char *key,
	       const char *value);

/* Appends BYTE to OUT, COUNT times. */
void lines_fill(struct ary_buf *out, uint8_t byte, size_t count);

#endif
