/* SPDX-License-Identifier: MIT */
/* The table of a store's logs: which there are, in order, and how many bytes of each are live.
 *
 * Threads: only the commit thread changes the table (or recovery, before that thread starts), so it
 * reads the table without the lock. Any thread may get a segment by its slot, or the sums. Both
 * hold the lock for a moment, several threads at a time, and do no I/O.
 * The counters are atomic. On the commit thread they are exact: the plan of a compaction, and which
 * tombstones it may drop, depend on that. On other threads, feeds use them to find out whether a
 * log has dead bytes (ary_segment_entry_dead_bytes). A log must never seem to have none while it
 * has some, so the order of the updates matters:
 * 1. `bytes` grows before the counters of what these bytes are (store/commit/append.c).
 * 2. A Set counts as live before it is in the index (store/commit/group.c).
 * 3. The Set that it replaces stops counting as live before readers can see the seq of the new one.
 * All other figures may be off for a moment. */
#ifndef ARY_STORE_CORE_SEGMENT_TABLE_H
#define ARY_STORE_CORE_SEGMENT_TABLE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "env/thread.h"
#include "log/segment.h"

/* One log. All bytes of its file are stale, except those that are live or overhead, and those of
 * removals that are kept for followers. */
struct ary_segment_entry {
	struct ary_segment *segment; /* one reference */
	bool sealed;
	bool merged;		    /* made by a compaction: begins with a Base or Merge record */
	bool is_replicated;	    /* of format version 2, for several machines */
	bool in_snapshot;	    /* SNAPSHOT has its keys, so a start need not read it */
	_Atomic uint64_t seq_first; /* of its first record; 0 while it has none */
	uint64_t base;		    /* the lowest number it replaces; its own if not merged */
	uint64_t cleaned;	    /* as stated by the first record, if it is merged */
	uint64_t crc_digits;	    /* ary_record_crc_digits of that record; 0: it is not merged */
	uint64_t lines;
	_Atomic uint64_t live_bytes;	  /* of records that hold a present value, or a live part */
	_Atomic uint64_t tombstone_bytes; /* of Rm and Expire records */
	_Atomic uint64_t removed_ms;	  /* the latest time of these records; 0: there are none */
	_Atomic uint64_t mark_bytes;	  /* of Mark records */
	_Atomic uint64_t overhead_bytes;  /* of first records and Seals: no compaction drops them */
	_Atomic uint64_t bytes;		  /* of the file, as far as committed */
};

struct ary_segment_table {
	struct ary_rwlock lock;
	struct ary_segment_entry **ordered; /* by number; the last one may be active */
	size_t count;
	size_t ordered_capacity;
	struct ary_segment_entry **by_slot; /* NULL if the log is gone; slots are never reused */
	size_t slot_count;
	size_t slot_capacity;
	_Atomic uint32_t slot_next;
	/* a merged log that has no place in the order yet; or NULL. Records that have moved to it
	 * still count as live in the logs that it replaces */
	const struct ary_segment_entry *announced;
	/* Only the open and the compaction thread change these, without the lock: */
	uint64_t merges; /* how many this store has made */
	bool broken; /* the index could not be moved to a merged log: no further merge may run */
};

/* The sums over all logs. */
struct ary_segment_table_sum {
	uint64_t segments;
	uint64_t bytes;
	uint64_t live_bytes;
	uint64_t stale_bytes;
};

void ary_segment_table_init(struct ary_segment_table *table);
/* Releases the reference to every segment. */
void ary_segment_table_release(struct ary_segment_table *table);

/* Returns a slot that no segment has had. Threads: any. */
uint32_t ary_segment_table_new_slot(struct ary_segment_table *table);

/* Adds SEGMENT (takes the reference) after the others. Returns borrowed until it is replaced. */
struct ary_segment_entry *ary_segment_table_append(struct ary_segment_table *table,
						   struct ary_segment *segment);

/* Returns the log whose segment has SLOT, borrowed, or NULL. Only for the thread that changes the
 * table. */
struct ary_segment_entry *ary_segment_table_find(struct ary_segment_table *table, uint32_t slot);

/* Counts SIZE live bytes as stale in the log with SLOT, which must exist. Only for the thread that
 * changes the table. */
void ary_segment_table_count_stale(struct ary_segment_table *table, uint32_t slot, uint32_t size);

/* Returns the last log, borrowed, or NULL. Only for the thread that changes the table. */
struct ary_segment_entry *ary_segment_table_last(struct ary_segment_table *table);

/* Returns a reference to the segment with SLOT, owned. NULL: it is gone, and the index has newer
 * locations for its records. Threads: any. */
struct ary_segment *ary_segment_table_ref(struct ary_segment_table *table, uint32_t slot);

/* Makes ENTRY (taken) available by its slot, without a place in the order. For a merged log, while
 * the index is moved to it. */
void ary_segment_table_announce(struct ary_segment_table *table, struct ary_segment_entry *entry);

/* Puts ENTRY, announced before, in the place of COUNT logs from FIRST on, and releases those. */
void ary_segment_table_replace(struct ary_segment_table *table,
			       const struct ary_segment_entry *first, size_t count,
			       struct ary_segment_entry *entry);

/* In these functions RETAIN_MS is the time since which removals are kept for followers. UINT64_MAX:
 * none are. Threads: any. */
void ary_segment_table_sum(struct ary_segment_table *table, uint64_t retain_ms,
			   struct ary_segment_table_sum *out);

uint64_t ary_segment_entry_stale_bytes(const struct ary_segment_entry *entry, uint64_t retain_ms);

/* Bytes of Rm and Expire records that are kept for followers: all of ENTRY as long as one of them
 * is, because their times are not known one by one. */
uint64_t ary_segment_entry_retained_bytes(const struct ary_segment_entry *entry,
					  uint64_t retain_ms);

/* Bytes of Set records whose key has another value or none, and of parts that are not live. If it
 * is 0, the log is clean (store/compaction/picker.h). */
uint64_t ary_segment_entry_dead_bytes(const struct ary_segment_entry *entry);

#endif
