/* SPDX-License-Identifier: MIT */
/* What a store knows of its disk space, private to this folder. Threads: the commit thread's,
 * except for the atomic fields. */
#ifndef ARY_STORE_SPACE_SPACE_PRIVATE_H
#define ARY_STORE_SPACE_SPACE_PRIVATE_H

#include "store/space/space.h"

struct ary_space {
	/* ---- space.c ---- */
	uint64_t checked_ns; /* time of the last measurement; 0: there was none */
	/* The measured free space, less the bytes appended since. Includes what a running merge has
	 * used of its claim. */
	uint64_t free_bytes;
	uint64_t exact_bytes;		 /* the last exact count, less the bytes appended since */
	_Atomic uint64_t appended_bytes; /* since the store was opened */
	/* the count of ary_space_precount, plus `appended_bytes` before it; 0: none is waiting */
	_Atomic uint64_t precounted_bytes;
	uint64_t total_bytes; /* size of the file system; 0: unknown */
	uint64_t capacity_bytes;
	uint64_t largest_bytes; /* size of the largest segment */
	uint64_t claimed_bytes; /* for the running merge */
	/* The most that this merge frees. At its end, neither the segments nor the free space show
	 * these bytes for a moment. */
	uint64_t gain_bytes;
	_Atomic uint64_t reserve_bytes;
	_Atomic uint64_t reported_bytes;
	/* decaying sums of ary_space_note_omitted */
	uint64_t stale_bytes;
	uint64_t omitted_bytes;

	/* ---- room.c ---- */
	uint64_t wanted_bytes;	/* the free space that a stalled write waits for; or 0 */
	uint64_t refused_bytes; /* of the leader's last entries, if they did not fit; or 0 */
	uint64_t stalled_ns;	/* since when writes stall although no merge has ended; or 0 */
	uint64_t retry_ns;	/* when a stalled group is tried again */
	uint64_t probe_ns;	/* a full disk is not checked again before this time */
	/* what history and compaction could free, as of the last refresh, if `knows_obtainable` */
	uint64_t obtainable_bytes;
	bool knows_obtainable;
	/* History that has yielded to failures which the free space does not explain. It has helped
	 * once `appended_bytes` reaches `trial_end_bytes`. */
	uint64_t trial_bytes;
	uint64_t trial_end_bytes;

	/* ---- headroom.c ---- */
	_Atomic uint64_t debt_bytes;
	_Atomic uint64_t due_goal_bytes; /* the free space to keep; 0: the debt is not due */
};

/* Returns the free space that even a merge leaves, for Seals and the file system's own needs. */
uint64_t ary_space_slack_bytes(const struct ary_store *store);

/* Return the free space that a merge of the largest segment needs, and the whole reserve, once the
 * log has grown by MORE bytes. */
uint64_t ary_space_merge_reserve_after(const struct ary_store *store, uint64_t more);
uint64_t ary_space_reserve_after(const struct ary_store *store, uint64_t more);

/* Estimates, from the latest merges, how many bytes compaction will free at no cost of history. */
uint64_t ary_space_omittable_bytes(const struct ary_store *store);

#endif
