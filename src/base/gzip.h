/* SPDX-License-Identifier: MIT */
/* gzip compression and decompression (RFC 1952). In src/, only base may include <zlib.h>.
 *
 * Threads: any; one thread at a time for each struct ary_gunzip. */
#ifndef ARY_BASE_GZIP_H
#define ARY_BASE_GZIP_H

#include "base/budget.h"
#include "base/bytes.h"
#include "base/status.h"

/* The compression level: FAST if the result is for one client, BEST if it is cached for all. */
enum ary_gzip_effort { ARY_GZIP_FAST = 1, ARY_GZIP_BEST = 9 };

/* Appends BYTES, compressed, to OUT. The same BYTES and EFFORT give the same result. Uses about 270
 * KiB of memory while it runs. Returns false, and leaves OUT unchanged, if memory runs out or BYTES
 * are 4 GiB or more. */
ARY_MUST_CHECK bool ary_gzip(struct ary_bytes bytes, enum ary_gzip_effort effort,
			     struct ary_buf *out);

/* ---- A stream that is compressed in independent frames ----
 *
 * The stream is one gzip member: a header, any number of frames, and a trailer. Each frame ends
 * with a full flush. So a reader decodes a frame as soon as it arrives, several streams can share
 * a frame, and a stream holds no state of zlib between two frames. */

/* A shorter text is stored: it fits into TCP's initial window, so compression saves no round
 * trip. */
enum { ARY_GZIP_FRAME_BYTES_MIN = 8 * 1024 };

/* The CRC-32 and the size (modulo 2^32) of a text: of one frame, or of a stream so far. */
struct ary_gzip_sum {
	uint32_t crc;
	uint32_t size;
};

/* How much of a frame may be compressed. The rest goes into stored blocks. All zero: none. */
struct ary_gzip_limits {
	size_t bytes_max; /* bounds the time */
	/* Charged with 270 KiB and the compressed bytes during the call. Nothing is compressed
	 * unless half of the budget stays free. */
	struct ary_budget *budget;
};

/* These two functions append the first and the last bytes of a stream to OUT. SUM covers all frames
 * of the stream. False: out of memory. */
ARY_MUST_CHECK bool ary_gzip_put_header(struct ary_buf *out);
ARY_MUST_CHECK bool ary_gzip_put_trailer(struct ary_gzip_sum sum, struct ary_buf *out);

/* The most bytes by which a frame is longer than its text of TEXT_BYTES. */
size_t ary_gzip_frame_overhead(size_t text_bytes);

/* Replaces the text in BUF, from offset START on, with its frame. An empty text has an empty frame.
 * Without memory to compress, stores the text. Returns false, and leaves BUF unchanged, only if BUF
 * cannot grow by ary_gzip_frame_overhead. The text must be shorter than 2 GiB. */
ARY_MUST_CHECK bool ary_gzip_frame(struct ary_buf *buf, size_t start, struct ary_gzip_limits limits,
				   struct ary_gzip_sum *sum_out);

/* Returns the sum of STREAM after one more FRAME. */
struct ary_gzip_sum ary_gzip_sum_add(struct ary_gzip_sum stream, struct ary_gzip_sum frame);

/* ---- Decompression ---- */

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
