/* SPDX-License-Identifier: MIT */
/* For readers of the past: the folder `archive` has the lines that compactions have dropped. With
 * the logs it has every change after the seq `since`, and so the state at that seq and at each
 * later one.
 *
 * Lines move only from the logs to the folder, and after a crash some are in both. See
 * store/archive/table.h for how that works.
 *
 * Threads: any. */
#ifndef ARY_STORE_ARCHIVE_ARCHIVE_H
#define ARY_STORE_ARCHIVE_ARCHIVE_H

#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"
#include "log/filename.h"
#include "store/archive/early_drop.h"
#include "store/store.h"

/* A complete file. It has Set, Part, Rm and Expire lines with rising seqs from
 * offset 0 to `end`. After that comes its Seal. */
struct ary_archive_file {
	/* a file that is made from this one may have the same name, with something else than `log`
	 * after the dot. Both are removed together */
	char name[ARY_FILENAME_BYTES];
	uint64_t seq;	  /* a state at this seq or later needs none of its lines */
	uint64_t time_ms; /* of the record with that seq */
	uint64_t end;
	uint64_t bytes;
	uint32_t id;
	bool has_all_lines; /* as in struct ary_archive_entry */
};

/* What is known of the past. */
struct ary_archive {
	struct ary_archive_file *files; /* the oldest first; their lines overlap in seq; owned */
	size_t count;
	uint64_t since;	   /* 0: everything since the store began is known */
	uint64_t since_ms; /* the time of that record, or a later one; 0 if `since` is 0 */
};

/* Lists the files with lines that were replaced after seq AFTER, and opens none. Take references to
 * the logs before this call, or lines may be missed that move meanwhile.
 * IO, BUSY, NO_MEMORY: *OUT is untouched. */
ARY_MUST_CHECK enum ary_status ary_archive_open(struct ary_store *store, uint64_t after,
						struct ary_archive *out, struct ary_error *err);

/* Opens file INDEX of ARCHIVE for reading. Returns owned. NOT_FOUND: it was removed after it was
 * listed, and `since` of ARCHIVE has risen. IO, BUSY, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_open_file(struct ary_store *store,
						     struct ary_archive *archive, size_t index,
						     struct ary_file **out, struct ary_error *err);

/* From now on, file INDEX of ARCHIVE and the files before it count as missing. */
void ary_archive_mark_missing(struct ary_store *store, struct ary_archive *archive, size_t index,
			      enum ary_early_drop_reason reason);

void ary_archive_close(struct ary_archive *archive);

/* Fills in the figures about the folder. */
void ary_archive_stats(struct ary_store *store, struct ary_stats *out);

#endif
