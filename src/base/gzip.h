/* SPDX-License-Identifier: MIT */
/* gzip compression and decompression (RFC 1952). In src/, only base may include <zlib.h>.
 *
 * Threads: any; one thread at a time for each struct ary_gunzip. */
#ifndef ARY_BASE_GZIP_H
#define ARY_BASE_GZIP_H

#include "base/bytes.h"
#include "base/status.h"

/* The compression level: FAST if the result is for one client, BEST if it is cached for all. */
enum ary_gzip_effort { ARY_GZIP_FAST = 1, ARY_GZIP_BEST = 9 };

/* Appends BYTES, compressed, to OUT. The same BYTES and EFFORT give the same result. Uses about 270
 * KiB of memory while it runs. Returns false, and leaves OUT unchanged, if memory runs out or BYTES
 * are 4 GiB or more. */
ARY_MUST_CHECK bool ary_gzip(struct ary_bytes bytes, enum ary_gzip_effort effort,
			     struct ary_buf *out);

/* A streaming decompressor, whose input may be split anywhere. Uses about 50 KiB of memory. */
struct ary_gunzip;

/* Creates a decompressor. Returns owned, or NULL if out of memory. */
ARY_MUST_CHECK struct ary_gunzip *ary_gunzip_open(void);

/* Frees GUNZIP, which may be NULL. */
void ary_gunzip_close(struct ary_gunzip *gunzip);

/* Decompresses bytes from the front of *PACKED, and advances *PACKED. *OUT is the output, borrowed
 * until the next call. *OUT is empty only if all of *PACKED is consumed and no output is pending.
 * CORRUPT if the input is not valid gzip. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_gunzip_inflate(struct ary_gunzip *gunzip,
						  struct ary_bytes *packed, struct ary_bytes *out,
						  struct ary_error *err);

/* After ary_gunzip_inflate has failed: returns the size of the output that it has dropped. */
size_t ary_gunzip_dropped_bytes(const struct ary_gunzip *gunzip);

/* Whether the input so far ends with a complete gzip stream. */
bool ary_gunzip_is_complete(const struct ary_gunzip *gunzip);

#endif
