/* SPDX-License-Identifier: MIT */
/* The segment table: the store's segments in order, and how many bytes of each are live. A
 * segment's slot is its ID in memory, by which index entries refer to it.
 *
 * Threads: only the commit thread changes the table (or recovery, before that thread starts), so it
 * reads the table without the lock. Any thread may get a segment by its slot, or the sums. Both
 * hold the read lock briefly, and do no I/O.
 * The counters are atomic. On the commit thread they are exact, which compaction needs to pick
 * segments and to drop tombstones. On other threads, change feeds use them to find out whether a
 * segment has dead bytes (ary_segment_entry_dead_bytes). A segment must never seem to have none
 * while it has some, so the order of the updates matters:
 * 1. `bytes` grows before the counters that classify these bytes (store/commit/append.c).
 * 2. A Set counts as live before it is in the index (store/commit/group.c).
 * 3. The Set that it replaces stops counting as live before the new Set's seq is visible.
 * All other statistics may be briefly inaccurate. */
#ifndef ARY_STORE_CORE_SEGMENT_TABLE_H
#define ARY_STORE_CORE_SEGMENT_TABLE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "env/thread.h"
#include "log/segment.h"

/* One segment in the table. All bytes of its file are stale, except live bytes, overhead, and
 * tombstones that are retained for change feeds. */
struct ary_segment_entry {
	struct ary_segment *segment; /* holds one reference */
	bool sealed;
	bool merged;		    /* made by a compaction: begins with a Base or Merge record */
	bool is_replicated;	    /* has a format version for replicated stores */
	bool in_snapshot;	    /* SNAPSHOT has its keys, so the open need not read it */
	_Atomic uint64_t seq_first; /* of its first record; 0 while it has none */
	uint64_t base;	     /* the lowest segment number it replaces; its own if not merged */
	uint64_t cleaned;    /* if merged: has no Set that was superseded by this seq or before */
	uint64_t crc_digits; /* ary_record_crc_digits of its first record; 0 if not merged */
	uint64_t lines;
	_Atomic uint64_t live_bytes;	  /* of records that hold a current value, or a live part */
	_Atomic uint64_t tombstone_bytes; /* of Rm and Expire records */
	_Atomic uint64_t removed_ms;	  /* time of the latest tombstone; 0: there is none */
	_Atomic uint64_t mark_bytes;	  /* of Mark records */
	_Atomic uint64_t overhead_bytes;  /* of first records and Seals: no compaction drops them */
	_Atomic uint64_t bytes;		  /* size of the committed part of the file */
};

struct ary_segment_table {
	struct ary_rwlock lock;
	struct ary_segment_entry **ordered; /* by segment number; the last may be active */
	size_t count;
	size_t ordered_capacity;
	/* indexed by slot; NULL if the segment is gone. Slots are never reused */
	struct ary_segment_entry **by_slot;
	size_t slot_count;
	size_t slot_capacity;
	_Atomic uint32_t slot_next;
	/* A merged segment that is not in `ordered` yet, or NULL. Records that have moved to it
	 * still count as live in the segments that it replaces. */
	const struct ary_segment_entry *staged;
	/* Only the open and the compaction thread change the next two fields, without the lock. */
	uint64_t merges; /* how many merges this store has made */
	bool broken;	 /* relocating the index to a merged segment failed: no more merges */
};

/* Totals over all segments. */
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

/* Adds SEGMENT (takes the reference) at the end. Returns its entry, borrowed until it is
 * replaced. */
struct ary_segment_entry *ary_segment_table_append(struct ary_segment_table *table,
						   struct ary_segment *segment);

/* Returns the entry of the segment with SLOT, borrowed, or NULL. Only for the thread that changes
 * the table. */
struct ary_segment_entry *ary_segment_table_find(struct ary_segment_table *table, uint32_t slot);

/* Counts SIZE live bytes as stale in the segment with SLOT, which must exist. Only for the thread
 * that changes the table. */
void ary_segment_table_count_stale(struct ary_segment_table *table, uint32_t slot, uint32_t size);

/* Returns the last entry, borrowed, or NULL. Only for the thread that changes the table. */
struct ary_segment_entry *ary_segment_table_last(struct ary_segment_table *table);

/* Returns a reference to the segment with SLOT, owned. NULL: a compaction has replaced the segment,
 * and the index has newer locations for its records. Threads: any. */
struct ary_segment *ary_segment_table_ref(struct ary_segment_table *table, uint32_t slot);

/* Makes ENTRY (taken), a merged segment, available by its slot while index entries are relocated to
 * it. ENTRY enters `ordered` only with ary_segment_table_replace. */
void ary_segment_table_stage(struct ary_segment_table *table, struct ary_segment_entry *entry);

/* Replaces COUNT entries from FIRST on with ENTRY, and releases the replaced entries. ENTRY must
 * have been passed to ary_segment_table_stage. */
void ary_segment_table_replace(struct ary_segment_table *table,
			       const struct ary_segment_entry *first, size_t count,
			       struct ary_segment_entry *entry);

/* Sums up the counters of all segments into OUT. Here and below, tombstones written at RETAIN_MS or
 * later are retained for change feeds, and so are not stale. UINT64_MAX: none are retained.
 * Threads: any. */
void ary_segment_table_sum(struct ary_segment_table *table, uint64_t retain_ms,
			   struct ary_segment_table_sum *out);

uint64_t ary_segment_entry_stale_bytes(const struct ary_segment_entry *entry, uint64_t retain_ms);

/* Returns the bytes of retained tombstones (Rm and Expire records). All tombstones of ENTRY count
 * as long as the latest one is retained, because their individual times are not tracked. */
uint64_t ary_segment_entry_retained_bytes(const struct ary_segment_entry *entry,
					  uint64_t retain_ms);

/* Returns the dead bytes of ENTRY: overwritten or removed Set records, and parts that are not live.
 * Unlike stale bytes, they exclude tombstones and Marks. A segment without dead bytes is clean
 * (store/compaction/picker.h). */
uint64_t ary_segment_entry_dead_bytes(const struct ary_segment_entry *entry);

#endif
