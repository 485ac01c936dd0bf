/* SPDX-License-Identifier: MIT */
/* The table of the archive's files, for the files of this folder. Threads: any. */
#ifndef ARY_STORE_ARCHIVE_TABLE_PRIVATE_H
#define ARY_STORE_ARCHIVE_TABLE_PRIVATE_H

#include "store/archive/table.h"

/* Where the lines are that compactions have dropped; see table.h. */
struct ary_archive_table {
	/* Constant after open: */
	bool is_never_merged; /* no compaction has dropped anything */
	bool has_seal;	      /* the log with `seal_slot` is the last merge, and its Seal knows
				    * all others. Otherwise an earlier version may have dropped
				    * anything up to `opened_seq` */
	uint32_t seal_slot;
	uint64_t opened_seq;
	uint64_t opened_ms;
	/* Not constant: */
	_Atomic uint64_t early_drops; /* see early_drop.h */
	struct ary_mutex lock;	      /* guards all that follows */
	bool is_loaded;
	bool has_leftovers;		   /* the folder may have files that no entry is about */
	struct ary_dir *dir;		   /* NULL: there is no folder, or it was not needed yet */
	struct ary_archive_entry *entries; /* the oldest first; owned */
	size_t count;
	size_t capacity;
	uint64_t since; /* no entry has a seq that is not above it */
	uint64_t since_ms;
};

/* Locks the table, and loads it if that was not done yet. */
void ary_archive_table_lock(struct ary_store *store) ARY_ACQUIRES(&store->archive->lock);

/* Returns the newest file. Its seq is 0 if there is none. */
struct ary_archive_ref ary_archive_table_newest(struct ary_store *store);

/* Adds the newest file. */
void ary_archive_table_add(struct ary_store *store, const struct ary_archive_entry *entry);

/* From now on, changes up to SEQ may be missing. TIME_MS is the time of that record. Returns
 * whether `since` has risen. */
bool ary_archive_table_raise_since(struct ary_store *store, uint64_t seq, uint64_t time_ms);

#endif
