/* SPDX-License-Identifier: MIT */
/* Detects damage in archive files. A damaged file counts as missing: the history horizon `since`
 * rises past it, and the later history stays readable.
 *
 * A history query verifies each line that it reads, but cannot notice a missing line. The file size
 * reveals a missing line, because the file's last record, the Seal, states its own offset in the
 * field `durable`. A file is read in full only if its size does not match, or after a read of it
 * has failed.
 *
 * Threads: any; one at a time for each struct ary_archive. The functions return SHUTDOWN once their
 * parameter *STOPPED is true; STOPPED may be NULL. */
#ifndef ARY_STORE_ARCHIVE_CHECK_H
#define ARY_STORE_ARCHIVE_CHECK_H

#include <stdatomic.h>

#include "store/archive/archive.h"
#include "store/datadir/log_reader.h"

/* Verifies all lines of the archive file FILE, and adds their counts to REPORT. REPORT must already
 * have the file's name. Fails with CORRUPT if a line is damaged, or if the last line is not a Seal
 * with the right line count. Fails with SHUTDOWN once *STOPPED is true; STOPPED may be NULL. Also
 * fails with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_check_lines(struct ary_file *file,
						       const atomic_bool *stopped,
						       struct ary_segment_report *report,
						       struct ary_error *err);

/* Verifies all of FILE, which is file INDEX of ARCHIVE. If the file is damaged, treats it as
 * missing: raises the history horizon of ARCHIVE and of STORE past it, and fails with NOT_FOUND.
 * May also fail with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_check(struct ary_store *store,
						 struct ary_archive *archive, size_t index,
						 struct ary_file *file, const atomic_bool *stopped,
						 struct ary_error *err);

/* Verifies the archive file FILE as ary_archive_check does, but skips that work if the size of FILE
 * proves that no line is missing. Fails as ary_archive_check, or with IO. */
ARY_MUST_CHECK enum ary_status ary_archive_check_size(struct ary_store *store,
						      struct ary_archive *archive, size_t index,
						      struct ary_file *file,
						      const atomic_bool *stopped,
						      struct ary_error *err);

#endif
