/* SPDX-License-Identifier: MIT */
/* Reads the file WATERMARK, which says how far the log is known to be synced, and checks the
 * segments against it (FORMAT.md). So recovery can refuse damage that would otherwise look
 * like a torn tail. */
#ifndef ARY_STORE_DATADIR_WATERMARK_CHECK_H
#define ARY_STORE_DATADIR_WATERMARK_CHECK_H

#include <stdint.h>

#include "base/status.h"
#include "env/env.h"
#include "log/watermark.h"

/* Reads WATERMARK in ROOT. *OUT is all zero if the file is missing or not intact.
 * IO, NO_MEMORY: the file could not be read, so its contents are unknown. */
ARY_MUST_CHECK enum ary_status ary_watermark_check_read(struct ary_dir *root,
							struct ary_watermark *out,
							struct ary_error *err);

/* Checks the watermark MARK against *HIGHEST, the number of the last segment; HIGHEST is NULL if
 * there is none. CORRUPT if MARK names a higher segment, which is then missing. The error text
 * begins with the name of that file. */
ARY_MUST_CHECK enum ary_status ary_watermark_check_highest(const struct ary_watermark *mark,
							   const uint64_t *highest,
							   struct ary_error *err);

/* Checks the watermark MARK against the unsealed segment NUMBER. The segment ends at offset END,
 * and its last record has SEQ_LAST. CORRUPT if MARK says that more than END bytes of the segment
 * were synced. OK if MARK is about another segment. */
ARY_MUST_CHECK enum ary_status ary_watermark_check_end(const struct ary_watermark *mark,
						       uint64_t number, uint64_t end,
						       uint64_t seq_last, struct ary_error *err);

#endif
