/* SPDX-License-Identifier: MIT */
/* `aryavarth verify`: reads every record of the segments in use, with its value, through the log
 * reader (store/datadir/log_reader.h). Then it reads the archive files in the folder `history`. It
 * reports what it finds, and after damage continues with the next file. It changes nothing on disk,
 * and creates no file.
 *
 * Threads: one for each verification; several may read the same directory. */
#ifndef ARY_STORE_SALVAGE_VERIFY_H
#define ARY_STORE_SALVAGE_VERIFY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"
#include "store/datadir/log_reader.h"
#include "store/store.h"

/* The totals over all segments. */
struct ary_verify_report {
	uint64_t segments;
	uint64_t bytes;
	uint64_t lines;
	uint64_t sets;
	uint64_t removes;
	uint64_t torn_bytes;
	/* how often a segment was reported as damaged or missing; the store opens only if this is
	 * 0 */
	uint64_t bad_segments;
	uint64_t leftover_files;    /* left by a compaction; an open removes them */
	uint64_t foreign_files;	    /* files with unknown names among the segments */
	uint64_t archive_files;	    /* archive files read; the totals above exclude them */
	uint64_t bad_archive_files; /* damaged archive files; the store still opens */
	bool is_restoring;	    /* the store has the restore flag */
	struct ary_error first;	    /* the error of the first segment that is not OK, if any */
};

/* Called in log order for each segment, present or missing. Damage that is found only after all
 * segments are read gets further calls, with the name of the segment concerned. The archive files
 * come last. */
typedef void (*ary_verify_found)(void *context, const struct ary_segment_report *segment);

struct ary_verify_options {
	struct ary_env *env;
	const char *path;	     /* the store's directory */
	ary_verify_found found;	     /* may be NULL */
	ary_store_progress progress; /* may be NULL */
	void *context;		     /* passed to `found` and `progress` */
};

/* Verifies the store. OK: all of it was read; OUT says whether it is damaged.
 * NOT_FOUND if the directory is missing, or holds no store.
 * LOCKED if a process has the store open, or opened it meanwhile.
 * INVALID if it has an unfinished copy of another node's store.
 * IO if the files could not be listed. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_verify_store(const struct ary_verify_options *options,
						struct ary_verify_report *out,
						struct ary_error *err);

#endif
