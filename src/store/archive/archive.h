/* SPDX-License-Identifier: MIT */
/* The archive keeps the log lines that compactions have dropped, like a WAL archive. Its files are
 * in the folder `history` of the data directory. Point-in-time reads and undo
 * (store/history/history.h) read the archive together with the segments.
 *
 * Invariants:
 * - The archive and the segments together have every change after the seq `since`, the history
 *   horizon. So they have the state at that seq and at each later one. The exceptions are the
 *   values of keys that have migrated to another shard (store/compaction/omitted.h), and the
 *   prefixes that have a later horizon (horizons.h).
 * - Lines move only from the segments to the archive. After a crash some lines are in both. See
 *   store/archive/table.h.
 *
 * Threads: any. */
#ifndef ARY_STORE_ARCHIVE_ARCHIVE_H
#define ARY_STORE_ARCHIVE_ARCHIVE_H

#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"
#include "log/filename.h"
#include "log/record.h"
#include "store/archive/early_drop.h"
#include "store/archive/horizons.h"
#include "store/store.h"

/* A complete archive file. It has Set, Part, Rm and Expire lines with rising seqs from offset 0 to
 * `end`, followed by its Seal. */
struct ary_archive_file {
	/* The file's name. If the file has a key index, that has the same name with a different
	 * extension, and is removed together with the file. */
	char name[ARY_FILENAME_BYTES];
	/* a point-in-time read at this seq or later needs no line of this archive file */
	uint64_t seq;
	uint64_t time_ms; /* time of the record with `seq` */
	uint64_t end;
	uint64_t bytes;
	uint32_t id;
	bool has_all_lines; /* verified: no line is missing; see check.h */
};

/* Returns the *placeholder* that the archive has instead of SET if it leaves the value out: an Rm
 * whose `prev` is its own seq. It keeps the seq, time and batch, by which a query for any key finds
 * its point in time. Borrows from SET. */
static inline struct ary_record ary_archive_placeholder(const struct ary_record *set)
{
	return (struct ary_record){
		.seq = set->seq,
		.time_ms = set->time_ms,
		.op = ARY_OP_RM,
		.key = set->key,
		.prev = set->seq,
		.batch = set->batch,
	};
}

static inline bool ary_archive_is_placeholder(const struct ary_record *record)
{
	return record->op == ARY_OP_RM && record->prev == record->seq;
}

/* A listing of the archive files. `since` is the history horizon. */
struct ary_archive {
	struct ary_archive_file *files; /* oldest first; their seq ranges overlap; owned */
	size_t count;
	uint64_t since;	   /* all changes after this seq are known; 0: nothing is lost */
	uint64_t since_ms; /* the time of record `since`, or a later time; 0 if `since` is 0 */
	struct ary_horizons horizons; /* of excepted prefixes */
};

/* Lists the archive files that a read at revision AFTER may need: those whose `seq` is above AFTER.
 * Opens no file. Take references to the segments before this call. Otherwise the listing may miss
 * lines that a compaction archives meanwhile.
 * Fails with IO, BUSY or NO_MEMORY; *OUT is then untouched. */
ARY_MUST_CHECK enum ary_status ary_archive_open(struct ary_store *store, uint64_t after,
						struct ary_archive *out, struct ary_error *err);

/* Opens file INDEX of ARCHIVE for reading. Returns owned. NOT_FOUND if the file was removed after
 * the listing; the history horizon of ARCHIVE has then risen past the file. IO, BUSY, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_open_file(struct ary_store *store,
						     struct ary_archive *archive, size_t index,
						     struct ary_file **out, struct ary_error *err);

/* Treats file INDEX of ARCHIVE and all older files as missing: raises the history horizon past
 * them. */
void ary_archive_mark_missing(struct ary_store *store, struct ary_archive *archive, size_t index,
			      enum ary_early_drop_reason reason);

void ary_archive_close(struct ary_archive *archive);

/* Fills in the `history_*` statistics of OUT. */
void ary_archive_stats(struct ary_store *store, struct ary_stats *out);

#endif
