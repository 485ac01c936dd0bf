/* SPDX-License-Identifier: MIT */
/* What a store knows of its disk space, private to this folder. Threads: the commit thread's. Any
 * thread may read the atomic fields. */
#ifndef ARY_STORE_SPACE_SPACE_PRIVATE_H
#define ARY_STORE_SPACE_SPACE_PRIVATE_H

#include "store/space/space.h"

/* The largest of the oversized segments (oversized.c); 0: there is none. */
struct ary_space_oversized {
	uint64_t fitting_bytes; /* that a merge keeps, of those whose merge fits */
	uint64_t unfit_bytes;	/* the same of the others */
	uint64_t due_bytes;	/* the whole size, of those that are worth a merge */
};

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
	_Atomic uint64_t capacity_bytes;
	_Atomic uint64_t largest_bytes; /* size of the largest segment */
	struct ary_space_oversized oversized;
	_Atomic uint64_t claimed_bytes; /* for the running merge */
	/* The most that this merge frees. At its end, neither the segments nor the free space show
	 * these bytes for a moment. */
	_Atomic uint64_t gain_bytes;
	_Atomic uint64_t reported_bytes;
	/* decaying sums of what merges have dropped: all of it, and what was not history */
	uint64_t stale_bytes;
	uint64_t omitted_bytes;

	/* ---- admission.c ---- */
	_Atomic enum ary_space_level level;
	/* as of the last measurement; a `merge_bytes` of UINT64_MAX: not counted yet */
	struct ary_space_reclaimable reclaimable;
	uint64_t wanted_bytes;	     /* the free space that a stalled write waits for; or 0 */
	_Atomic uint64_t stalled_ns; /* since when writes stall although no merge has ended; or 0 */
	uint64_t retry_ns;	     /* when a stalled group is tried again */
	uint64_t refused_ns;	     /* the last refusal; 0: none since `disk_has_room` */
	uint64_t refused_bytes;	     /* of the leader's last entries, if they did not fit; or 0 */
	/* History that has yielded to failures which the free space does not explain. It has helped
	 * once `appended_bytes` reaches `trial_end_bytes`. */
	uint64_t trial_bytes;
	uint64_t trial_end_bytes;

	/* ---- retired.c ---- */
	struct ary_mutex retired_lock;
	struct ary_buf retired; /* under the lock: struct ary_segment *, with one reference each */
	_Atomic uint64_t retired_bytes;

	/* ---- history_reserve.c ---- */
	_Atomic uint64_t debt_bytes;
	_Atomic uint64_t due_reserve_bytes; /* 0: the debt is not due */
};

/* Refreshes the cached figures. Misses no free space that the file system reports. */
void ary_space_measure(struct ary_store *store);

/* Returns the reserve that USER leaves, once the log has grown by MORE bytes. */
uint64_t ary_space_reserve(const struct ary_store *store, enum ary_space_user user, uint64_t more);

/* Returns the reserve that values would leave if FREE_BYTES were free. Threads: any. */
uint64_t ary_space_reserve_at(const struct ary_store *store, uint64_t free_bytes);

/* Whether the reserve does not provide for a merge that copies KEPT_BYTES. Threads: any. */
bool ary_space_is_oversized(const struct ary_store *store, uint64_t kept_bytes);

struct ary_space_oversized ary_space_find_oversized(const struct ary_store *store);

/* Warns if an oversized segment cannot be merged, and says how much to free. */
void ary_space_check_oversized(struct ary_store *store);

/* Estimates, from the latest merges, how much is reclaimable at no cost of history. */
uint64_t ary_space_reclaimable_without_history(const struct ary_store *store);

#endif
