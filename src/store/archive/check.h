/* SPDX-License-Identifier: MIT */
/* Finds damage in the files of the folder `archive`. A damaged file counts as missing: `since`
 * rises past it, and the later history stays readable.
 *
 * A reader verifies each line that it reads, but cannot see a line that is gone. The size of the
 * file shows that, because the Seal states its own offset in `durable`. A file is read whole only
 * if its size is in doubt, or after a reader has failed in it.
 *
 * Threads: any; one at a time for each struct ary_archive. Once *STOPPED is true, the functions
 * return SHUTDOWN; STOPPED may be NULL. */
#ifndef ARY_STORE_ARCHIVE_CHECK_H
#define ARY_STORE_ARCHIVE_CHECK_H

#include <stdatomic.h>

#include "store/archive/archive.h"
#include "store/datadir/log_reader.h"

/* Reads the lines of FILE, whose name is in REPORT, and adds their figures to REPORT. CORRUPT: one
 * is not intact, or the last one is not a Seal that counts the others. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_check_lines(struct ary_file *file,
						       const atomic_bool *stopped,
						       struct ary_segment_report *report,
						       struct ary_error *err);

/* Verifies all of FILE, which is file INDEX of ARCHIVE. NOT_FOUND: it is damaged, and `since` of
 * ARCHIVE and of STORE has risen. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_check(struct ary_store *store,
						 struct ary_archive *archive, size_t index,
						 struct ary_file *file, const atomic_bool *stopped,
						 struct ary_error *err);

/* The same, unless the size of FILE proves that no line is gone. Also IO. */
ARY_MUST_CHECK enum ary_status ary_archive_check_size(struct ary_store *store,
						      struct ary_archive *archive, size_t index,
						      struct ary_file *file,
						      const atomic_bool *stopped,
						      struct ary_error *err);

#endif
