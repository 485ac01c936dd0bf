/* SPDX-License-Identifier: MIT */
/* The state of the archive table, private to this folder. Threads: any. */
#ifndef ARY_STORE_ARCHIVE_TABLE_PRIVATE_H
#define ARY_STORE_ARCHIVE_TABLE_PRIVATE_H

#include "store/archive/early_drop.h"
#include "store/archive/horizons.h"
#include "store/archive/table.h"

/* The list of archive files, and the history horizon; see table.h. */
struct ary_archive_table {
	/* Constant after open: */
	bool is_never_merged; /* no compaction has ever dropped a line of this store */
	/* Whether the Seal of the last merge can be trusted to describe the archive. `seal_slot`
	 * then identifies the segment that this merge wrote, whose checksum of all other merged
	 * segments matches. If false, an earlier version of the program may have dropped any line
	 * up to `opened_seq`. */
	bool has_seal;
	uint32_t seal_slot;
	uint64_t opened_seq;
	uint64_t opened_ms;
	/* The following fields change while the store runs. */
	/* how often history was dropped before its retention time was over */
	_Atomic uint64_t early_drops;
	/* for each reason of an early drop, the monotonic time from which it is logged again */
	_Atomic uint64_t next_warning_ms[ARY_EARLY_DROP_REASONS];
	_Atomic uint64_t warned_reach_seconds; /* how far back history went at the last warning */
	/* Held from raising the horizon until the files are removed, because meanwhile their bytes
	 * count neither as history nor as free. Taken before `lock`. */
	struct ary_mutex removal_lock;
	struct ary_mutex lock; /* guards all fields below */
	bool is_loaded;
	bool was_swept;	     /* the files that an earlier process has left over are removed */
	bool has_leftovers;  /* the folder may have files that are not in `entries` */
	struct ary_dir *dir; /* NULL: the folder is missing, or not opened yet */
	struct ary_archive_entry *entries; /* oldest first; owned */
	size_t count;
	size_t capacity;
	uint64_t since; /* the history horizon; every entry has a higher seq */
	uint64_t since_ms;
	struct ary_horizons horizons; /* of excepted prefixes */
};

/* Locks the table, and loads it on first use. */
void ary_archive_table_lock(struct ary_store *store) ARY_ACQUIRES(&store->archive->lock);

/* Returns the entry of the file with SEQ and ID, borrowed until the table is unlocked; or NULL. */
struct ary_archive_entry *ary_archive_table_find_locked(struct ary_store *store, uint64_t seq,
							uint32_t id)
	ARY_REQUIRES(&store->archive->lock);

/* Returns the newest archive file. Its seq is 0 if there is none. */
struct ary_archive_ref ary_archive_table_newest(struct ary_store *store);

/* Appends ENTRY as the newest archive file. */
void ary_archive_table_add(struct ary_store *store, const struct ary_archive_entry *entry);

/* Raises the history horizon `since` to SEQ: changes up to SEQ may now be missing. TIME_MS is the
 * time of record SEQ. Returns whether the horizon has risen. */
bool ary_archive_table_raise_since(struct ary_store *store, uint64_t seq, uint64_t time_ms);

/* As ary_horizons_seal, with the horizons and options of STORE. */
void ary_archive_table_seal_horizons(struct ary_store *store, struct ary_horizons_update *update,
				     struct ary_horizon to, struct ary_record_archive *seal);

/* Publishes the results of UPDATE to readers. */
void ary_archive_table_set_horizons(struct ary_store *store,
				    const struct ary_horizons_update *update);

#endif
