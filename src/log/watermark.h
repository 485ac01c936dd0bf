/* SPDX-License-Identifier: MIT */
/* The codec of the file WATERMARK, which says how far the log was known to be durable.
 * FORMAT.md, "The file WATERMARK", defines the format. Pure functions.
 *
 * Threads: any. Limits: the file is always ARY_WATERMARK_BYTES long, one sector. So one write
 * stores it, and it is never torn on disks that write whole sectors. */
#ifndef ARY_LOG_WATERMARK_H
#define ARY_LOG_WATERMARK_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum { ARY_WATERMARK_BYTES = 512 };

/* The first `durable_bytes` (at least 1) of segment `log` are on disk, and the last record in them
 * has `seq`. All zero: nothing is known. */
struct ary_watermark {
	uint64_t seq;
	uint64_t time_ms; /* when the watermark was written; informational only */
	uint64_t log;
	uint64_t durable_bytes;
};

/* Writes the whole file for MARK, whose numbers are at most ARY_SEQ_MAX. Only `time_ms` may be
 * larger; it is then written as ARY_SEQ_MAX. */
void ary_watermark_encode(const struct ary_watermark *mark, uint8_t out[ARY_WATERMARK_BYTES]);

/* Parses BYTES, the contents of the file. Only the first line is used, and unknown fields in it are
 * ignored. CORRUPT if that line is not a watermark. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_watermark_decode(struct ary_bytes bytes,
						    struct ary_watermark *out,
						    struct ary_error *err);

#endif
