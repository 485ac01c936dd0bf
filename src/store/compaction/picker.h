/* SPDX-License-Identifier: MIT */
/* The compaction picker: chooses the segments that are worth a merge. Pure functions.
 *
 * A segment is worth a merge if enough of it can be dropped. Adjacent segments that are worth it
 * are merged into one. A neighbour that is not worth it is included if copying it costs little
 * compared with the space won. Otherwise segments would shrink, but never become fewer.
 *
 * A segment is "clean" up to a seq if no write up to that seq has overwritten or deleted one of its
 * values. A merged segment is clean up to the seq `cleaned` in its first record. Any segment is
 * clean up to the last seq if all of its Sets are current values.
 *
 * A tombstone (Rm or Expire) can be dropped only if no lower (older) segment holds a value that it
 * hides. That is so in these cases:
 * - The merge includes the lowest segment, and so begins with a Base record.
 * - The key has a later value, whose line hides the older ones.
 * - Every lower segment is clean up to the seq of the tombstone.
 * A merge may also drop a tombstone if it keeps a later one of the same key.
 *
 * So a segment with dead values blocks the tombstones in newer segments. It is also worth a merge
 * if those tombstones have more bytes than the segment itself. Tombstones that are retained for
 * change feeds count as live. Otherwise a segment full of them would be rewritten again and again.
 *
 * Threads: the functions use only the caller's memory. */
#ifndef ARY_STORE_COMPACTION_PICKER_H
#define ARY_STORE_COMPACTION_PICKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/core/segment_table.h"

/* The space usage of one segment, in bytes. */
struct ary_picker_segment {
	uint64_t bytes; /* total size */
	uint64_t live;	/* current values */
	/* tombstones that can be dropped once no older segment has the deleted values */
	uint64_t tombstones;
	uint64_t retained; /* bytes of the tombstones that are retained for change feeds */
	uint64_t dead;	   /* bytes of overwritten or deleted values */
	uint64_t marks;
	/* the active segment: merged only for its own stale bytes, never as a cheap neighbour */
	bool active;
	bool unreadable; /* a merge could not read the segment; never picked */
};

struct ary_picker_limits {
	/* A segment is worth a merge if at least this percentage of its bytes can be dropped. 0:
	 * any gain is enough. */
	uint64_t percent;
	bool takes_dead;     /* a segment with any dead value is worth a merge too */
	uint64_t bytes_max;  /* size limit for the output of merging several segments */
	uint64_t free_bytes; /* disk space; a merge that needs more must wait */
	/* Size limits that the volume sets for merging several segments: of the output, and of the
	 * inputs, since those bytes go to the output or to the archive. 0: no limit. */
	uint64_t output_bytes_max;
	uint64_t input_bytes_max;
};

/* One merge: the segments `first` to `first + count - 1` become one. */
struct ary_pick_step {
	size_t first;
	size_t count;
	uint64_t kept_bytes; /* the approximate size of the new segment */
};

struct ary_pick {
	struct ary_pick_step *steps; /* oldest segments first; owned */
	size_t count;
	size_t too_large;	/* segments that are worth a merge, but do not fit on the disk */
	uint64_t lacking_bytes; /* the further space that the largest of those segments needs */
	uint64_t dead_bytes;	/* the most that one of those segments would archive */
	uint64_t gain_bytes;	/* what all steps drop */
};

/* Returns the space usage of the segment ENTRY. Tombstones written at or after the time RETAIN_MS
 * count as retained for change feeds (store/core/segment_table.h). */
struct ary_picker_segment ary_picker_segment_of(const struct ary_segment_entry *entry,
						uint64_t retain_ms);

/* Picks the merges for COUNT SEGMENTS, which are ordered oldest first. The caller releases OUT. */
void ary_picker_pick(const struct ary_picker_segment *segments, size_t count,
		     const struct ary_picker_limits *limits, struct ary_pick *out);

void ary_pick_release(struct ary_pick *pick);

#endif
