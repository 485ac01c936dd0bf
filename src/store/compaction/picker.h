/* SPDX-License-Identifier: MIT */
/* Chooses the logs that a compaction merges: those that are worth it. Pure functions.
 *
 * A log is worth a merge if enough of it can be dropped. Neighbours that are worth it are merged
 * into one log. A neighbour that is not worth it is included if copying it costs little compared
 * with the space won. Otherwise logs would shrink and never become fewer.
 *
 * A tombstone (Rm or Expire) can be dropped only if no lower log holds a value that it hides. That
 * is so in a merge that begins with Base, and if the key has a later value, whose line hides the
 * older ones. It is also so if every lower log is clean up to the seq of the tombstone: no line up
 * to that seq has replaced or removed one of its values. A merge is clean up to its `cleaned`, any
 * other log if all of its Sets are current values. A merge may also drop a tombstone if it keeps a
 * later one of the same key.
 *
 * So a log is also worth a merge if the tombstones that it keeps from being dropped
 * have more bytes than it has itself. Tombstones that are kept for followers count as live.
 * Otherwise a log full of them would be rewritten again and again.
 *
 * Threads: the functions use only the caller's memory. */
#ifndef ARY_STORE_COMPACTION_PICKER_H
#define ARY_STORE_COMPACTION_PICKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/core/segment_table.h"

/* What a log holds, in bytes. */
struct ary_picker_segment {
	uint64_t bytes;	     /* in all */
	uint64_t live;	     /* of present values */
	uint64_t tombstones; /* of removals, if no lower log needs them any more */
	uint64_t retained;   /* of removals that are kept for followers in any case */
	uint64_t dead;	     /* of values that were replaced or removed */
	uint64_t marks;
	bool active;	 /* it must be sealed first, so it is merged only if it is worth it */
	bool unreadable; /* it is left as it is */
	bool merged;	 /* some of its records are gone */
};

struct ary_picker_limits {
	uint64_t percent;    /* of a log must be won for it to be worth a merge; 0: anything */
	uint64_t bytes_max;  /* of the result of merging several logs */
	uint64_t room_bytes; /* on the disk: a merge that needs more must wait */
};

/* Logs FIRST to FIRST + COUNT - 1 become one. */
struct ary_pick_step {
	size_t first;
	size_t count;
	uint64_t kept_bytes; /* the approximate size of the new log */
};

struct ary_pick {
	struct ary_pick_step *steps; /* rising; owned */
	size_t count;
	size_t too_large; /* logs that are worth a merge, but do not fit on the disk */
};

/* Returns what ENTRY holds. Removals since RETAIN_MS are kept for followers
 * (store/core/segment_table.h). */
struct ary_picker_segment ary_picker_segment_of(const struct ary_segment_entry *entry,
						uint64_t retain_ms);

/* Machines that share the store may need recent records one by one. So this leaves out the newest
 * of COUNT SEGMENTS, oldest first, until they have as many bytes as all live values, but not more
 * than FREE_BYTES, and at least BYTES_MIN. A machine that copies the store can then follow, unless
 * the others write half as fast as it copies, or faster. Returns how many logs are left. */
size_t ary_picker_skip_recent(const struct ary_picker_segment *segments, size_t count,
			      uint64_t free_bytes, uint64_t bytes_min);

/* Makes a plan for COUNT SEGMENTS, oldest first. The caller releases OUT. */
void ary_picker_pick(const struct ary_picker_segment *segments, size_t count,
		     const struct ary_picker_limits *limits, struct ary_pick *out);

void ary_pick_release(struct ary_pick *pick);

#endif
