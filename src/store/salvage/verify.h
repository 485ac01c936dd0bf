/* SPDX-License-Identifier: MIT */
/* `aryavarth verify`: reads every record of the logs in use, with its value, as the reader of logs
 * does (store/datadir/log_reader.h), and then those of the folder `history`. It reports what it
 * found. After damage it goes on with the next file. Changes nothing on disk, and creates no file.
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

/* The sums over all logs. */
struct ary_verify_report {
	uint64_t segments;
	uint64_t bytes;
	uint64_t lines;
	uint64_t sets;
	uint64_t removes;
	uint64_t torn_bytes;
	uint64_t bad_segments; /* calls of `found` with a log that is not OK; if there are any, the
				 * store does not open */
	uint64_t leftover_files; /* of a compaction; an open removes them */
	uint64_t foreign_files;	 /* in the logs' folder, and not the store's */
	uint64_t archive_files;	 /* in the folder `history`; the figures above are without them */
	uint64_t bad_archive_files; /* the store opens, but cannot read all of its past */
	struct ary_error first;	    /* of the first log that is not OK, if there is one */
};

/* Called for each log, in order, and for each missing one in its place. Damage that is found only
 * after all logs are read gets further calls, with the name of the log concerned. Then come the
 * files of the folder `history`. */
typedef void (*ary_verify_found)(void *context, const struct ary_segment_report *segment);

struct ary_verify_options {
	struct ary_env *env;
	const char *path;	     /* the store's directory */
	ary_verify_found found;	     /* may be NULL */
	ary_store_progress progress; /* may be NULL */
	void *context;		     /* for both functions */
};

/* Verifies the store. OK: all of it was read; OUT says whether it is damaged.
 * NOT_FOUND: the directory is missing, or holds no store.
 * LOCKED: a process has the store open, or opened it meanwhile.
 * IO: the files could not be listed. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_verify_store(const struct ary_verify_options *options,
						struct ary_verify_report *out,
						struct ary_error *err);

#endif
