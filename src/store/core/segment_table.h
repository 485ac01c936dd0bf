/* SPDX-License-Identifier: MIT */
/* The segment table: the store's segments in order, and how many bytes of each are live. A
 * segment's slot is its ID in memory, by which index entries refer to it.
 *
 * Slots are handed out like process IDs: in ascending order, modulo 2^32, and never one that is in
 * the table. So the slot of a replaced segment finds nothing during the next four billion rotations
 * and merges, and a reader may keep a slot without a reference. A hash table maps slots to
 * segments, so memory follows the segments that exist.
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

/* One segment in the segment table. A byte of its file counts as stale unless it is in
 * `live_bytes`, in `overhead_bytes`, or in a tombstone that is retained for change feeds. */
struct ary_segment_entry {
	struct ary_segment *segment;	       /* holds one reference */
	uint32_t slot;			       /* of `segment`; set by the table */
	struct ary_segment_entry *bucket_next; /* the next entry in its chain of `buckets` */
	_Atomic bool sealed;
	/* the segment is the output of a merge, and begins with a Base or Merge record */
	bool merged;
	bool is_replicated; /* has a format version for replicated stores */
	/* The hint file SNAPSHOT has the keys of this segment, so opening the store need not read
	 * the segment. */
	bool in_snapshot;
	/* An urgent merge has waited in vain for a reference that cannot be revoked. */
	_Atomic bool is_held;
	bool was_unreadable;	    /* for a merge; set by the compaction thread */
	_Atomic uint64_t seq_first; /* the seq of the segment's first record; 0 while it has none */
	/* For a merged segment: the lowest number among the segments that it replaces. For any
	 * other segment: its own number. */
	uint64_t base;
	/* If merged: the merge dropped every Set that writes up to this seq had superseded. */
	uint64_t cleaned;
	/* fingerprint of a merged segment: the checksum digits of its first record; 0 if not
	 * merged */
	uint64_t crc_digits;
	uint64_t lines;
	/* size of the records that hold a current value, or a live part of a large one */
	_Atomic uint64_t live_bytes;
	_Atomic uint64_t tombstone_bytes; /* bytes of the Rm and Expire records */
	_Atomic uint64_t removed_ms;	  /* time of the latest tombstone; 0: there is none */
	_Atomic uint64_t mark_bytes;	  /* bytes of the Mark records */
	/* Bytes of the segment's first record and its Seal, which no compaction can save. */
	_Atomic uint64_t overhead_bytes;
	_Atomic uint64_t bytes; /* size of the committed part of the file */
};

/* The cached stale bytes of all segments but the last. Only the last one grows, so the sum lasts
 * until the list of segments changes, or until the tombstones of a segment begin or cease to be
 * retained. */
struct ary_segment_table_older {
	uint64_t generation; /* of the table */
	/* The sum holds for each RETAIN_MS within these bounds. */
	uint64_t retain_ms_min;
	uint64_t retain_ms_max;
	uint64_t stale_bytes;
};

struct ary_segment_table {
	struct ary_rwlock lock;
	struct ary_segment_entry **ordered; /* by segment number; the last may be active */
	size_t count;
	/* A hash table with chaining, by slot. It has the entries of `ordered`, and `staged`. */
	struct ary_segment_entry **buckets;
	size_t capacity; /* of `ordered` and of `buckets` */
	_Atomic uint32_t slot_next;
	uint64_t generation;	/* counts the changes of `ordered`, for caches of what it has */
	_Atomic uint64_t bytes; /* of the segments in `ordered` */
	/* Of all segments. A record that a merge has copied counts once. */
	_Atomic uint64_t live_bytes;
	/* A new merged segment that is not in `ordered` yet, or NULL. Records that have moved to it
	 * still count as live in the merge's input segments. */
	struct ary_segment_entry *staged;
	/* Bytes that became stale in `staged`. They, too, count as live in the input segments. */
	_Atomic uint64_t staged_stale_bytes;
	/* The size of the segments that the last merge has replaced, until the compaction thread
	 * has removed their files. */
	_Atomic uint64_t replaced_bytes;
	struct ary_segment_table_older older; /* only for the thread that changes the table */
	/* The next two fields are changed without the lock, and only while the store opens or by
	 * the compaction thread. */
	uint64_t merges; /* how many merges this store has made */
	bool broken;	 /* relocating the index to a merged segment failed: no more merges */
};

/* Totals over all segments. */
struct ary_segment_table_sum {
	uint64_t segments;
	uint64_t bytes;
	uint64_t live_bytes;
	uint64_t replaced_bytes; /* still on the disk, but not in `bytes` */
};

void ary_segment_table_init(struct ary_segment_table *table);
/* Releases the reference to every segment. */
void ary_segment_table_release(struct ary_segment_table *table);

/* Returns the slot for a new segment. Threads: any. */
uint32_t ary_segment_table_new_slot(struct ary_segment_table *table);

/* Adds SEGMENT (takes the reference) at the end. Returns its entry, borrowed until it is
 * replaced. */
struct ary_segment_entry *ary_segment_table_append(struct ary_segment_table *table,
						   struct ary_segment *segment);

/* Returns the entry of the segment with SLOT, borrowed, or NULL. Only for the thread that changes
 * the table. */
struct ary_segment_entry *ary_segment_table_find(struct ary_segment_table *table, uint32_t slot);

/* Adds BYTES to the size of ENTRY, and to the total. Only for the thread that changes the table. */
static inline void ary_segment_table_count_written(struct ary_segment_table *table,
						   struct ary_segment_entry *entry, uint64_t bytes)
{
	atomic_fetch_add(&entry->bytes, bytes);
	atomic_fetch_add(&table->bytes, bytes);
}

/* As ary_segment_table_count_written, for the live bytes. */
static inline void ary_segment_table_count_live(struct ary_segment_table *table,
						struct ary_segment_entry *entry, uint64_t bytes)
{
	atomic_fetch_add(&entry->live_bytes, bytes);
	atomic_fetch_add(&table->live_bytes, bytes);
}

/* Computes the totals from the entries. For recovery, which sets their counters directly. */
void ary_segment_table_recount(struct ary_segment_table *table);

/* Moves SIZE bytes from the live to the stale bytes of the segment with the id SLOT, which must
 * exist. Only for the thread that changes the table. */
void ary_segment_table_count_stale(struct ary_segment_table *table, uint32_t slot, uint32_t size);

/* Returns the last entry, borrowed, or NULL. Only for the thread that changes the table. */
struct ary_segment_entry *ary_segment_table_last(struct ary_segment_table *table);

/* Returns an owned reference to the segment in SLOT. Returns NULL if a compaction has replaced the
 * segment; the index then has newer locations for its records. Threads: any. */
struct ary_segment *ary_segment_table_ref(struct ary_segment_table *table, uint32_t slot);

/* Takes ENTRY, a newly merged segment, and lets readers find it by its slot (its ID in memory).
 * They need that while the index entries are being pointed at the new segment. ENTRY enters the
 * list `ordered` only later, with ary_segment_table_replace. */
void ary_segment_table_stage(struct ary_segment_table *table, struct ary_segment_entry *entry);

/* Replaces COUNT entries from FIRST on with ENTRY, and releases the replaced entries. ENTRY must
 * have been passed to ary_segment_table_stage. */
void ary_segment_table_replace(struct ary_segment_table *table,
			       const struct ary_segment_entry *first, size_t count,
			       struct ary_segment_entry *entry);

/* Returns the totals, in constant time. Threads: any. */
struct ary_segment_table_sum ary_segment_table_sum(struct ary_segment_table *table);

/* Returns the stale bytes of all segments, in linear time. Sets *SUM_OUT, unless that is NULL, to
 * the totals of the same segments. Threads: any.
 * RETAIN_MS, here and in the next functions, is a time. Tombstones written at that time or later
 * are retained for change feeds, and so do not count as stale. If it is UINT64_MAX, none are
 * retained. */
uint64_t ary_segment_table_stale_bytes(struct ary_segment_table *table, uint64_t retain_ms,
				       struct ary_segment_table_sum *sum_out);

/* As ary_segment_table_stale_bytes, in amortized constant time. Only for the thread that changes
 * the table. */
uint64_t ary_segment_table_cached_stale_bytes(struct ary_segment_table *table, uint64_t retain_ms);

uint64_t ary_segment_entry_stale_bytes(const struct ary_segment_entry *entry, uint64_t retain_ms);

/* Returns the bytes of the tombstones in ENTRY that must stay for change feeds: those written at
 * the time RETAIN_MS or later. Only the time of the latest tombstone is known, so the result counts
 * all tombstones of ENTRY or none. */
uint64_t ary_segment_entry_retained_bytes(const struct ary_segment_entry *entry,
					  uint64_t retain_ms);

/* Returns the dead bytes of ENTRY: overwritten or removed Set records, and parts that are not live.
 * Unlike stale bytes, they exclude tombstones and Marks. A segment without dead bytes is clean
 * (store/compaction/picker.h). */
uint64_t ary_segment_entry_dead_bytes(const struct ary_segment_entry *entry);

#endif
