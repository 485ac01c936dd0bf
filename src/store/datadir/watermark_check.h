/* SPDX-License-Identifier: MIT */
/* Reads the file WATERMARK, and checks the logs against it (docs/FORMAT.md). With that file, an
 * open can refuse damage that would otherwise look like a torn tail. */
#ifndef ARY_STORE_DATADIR_WATERMARK_CHECK_H
#define ARY_STORE_DATADIR_WATERMARK_CHECK_H

#include <stdint.h>

#include "base/status.h"
#include "env/env.h"
#include "log/watermark.h"

/* Reads the file in ROOT. *OUT is all zero if there is none, or if it is not intact.
 * IO, NO_MEMORY: the file could not be read, so what it states is unknown. */
ARY_MUST_CHECK enum ary_status ary_watermark_check_read(struct ary_dir *root,
							struct ary_watermark *out,
							struct ary_error *err);

/* Checks MARK against HIGHEST, the number of the last log; NULL: there is no log. CORRUPT: MARK
 * names a higher log, which is missing. The text begins with the name of that log. */
ARY_MUST_CHECK enum ary_status ary_watermark_check_highest(const struct ary_watermark *mark,
							   const uint64_t *highest,
							   struct ary_error *err);

/* Checks MARK against log NUMBER, which does not end in a Seal record. The log ends at END, and its
 * last record has SEQ_LAST. CORRUPT: MARK says that NUMBER had more than END bytes. If MARK is
 * about another log, the result is OK. */
ARY_MUST_CHECK enum ary_status ary_watermark_check_end(const struct ary_watermark *mark,
						       uint64_t number, uint64_t end,
						       uint64_t seq_last, struct ary_error *err);

#endif
