/* SPDX-License-Identifier: MIT */
/* What a store knows of its disk space, private to this folder. Threads: the commit thread's. Any
 * thread may read the atomic fields. */
#ifndef ARY_STORE_SPACE_SPACE_PRIVATE_H
#define ARY_STORE_SPACE_SPACE_PRIVATE_H

#include "store/space/space.h"

/* What merges of the oversized segments (oversized.c) would keep; 0: there is no such segment. */
struct ary_space_oversized {
	uint64_t largest_bytes;
	uint64_t fitting_bytes; /* of the largest whose merge fits */
	uint64_t next_bytes;	/* of the smallest whose merge does not */
	uint64_t due_bytes;	/* the whole size of the largest that is worth a merge */
};

/* The size of a short value's record. */
enum { ARY_SPACE_SHORT_BYTES = 4096 };

/* See quota.h. */
struct ary_space_quota {
	_Atomic uint64_t bytes; /* how much the store's own files may take; 0: no quota is known */
	struct ary_file *ballast; /* NULL: there is none */
	_Atomic uint64_t ballast_bytes;
	_Atomic bool cannot_allocate; /* the file system has no cheap way to hold space */
	bool is_logged;
	uint64_t probe_ns; /* when a lack of space may cause the next probe */
	/* history that has yielded to the quota, although nothing could be written since */
	_Atomic uint64_t trial_bytes;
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

	struct ary_space_quota quota;

	/* ---- retired.c ---- */
	struct ary_mutex retired_lock;
	struct ary_buf retired; /* under the lock: struct ary_segment *, with one reference each */
	_Atomic uint64_t retired_bytes;

	/* ---- history_reserve.c ---- */
	_Atomic uint64_t debt_bytes;
	_Atomic uint64_t due_reserve_bytes; /* 0: the debt is not due */
};

/* As ary_dir_space or ary_dir_space_exact, but with the ballast. Threads: any. */
bool ary_space_read_volume(const struct ary_store *store, bool is_exact, uint64_t *free_bytes_out,
			   uint64_t *total_bytes_out);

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

/* Returns the size of the log, the archive and the retired segments. Threads: any. */
uint64_t ary_space_store_bytes(const struct ary_store *store);

/* Returns as much of FREE_BYTES as the quota leaves. Threads: any. */
uint64_t ary_space_within_quota(const struct ary_store *store, uint64_t free_bytes);

/* Whether STORE has a ballast, once it is large enough. Threads: any. */
bool ary_space_keeps_ballast(const struct ary_store *store);

/* Notes that a merge has ended, or that HISTORY_BYTES have yielded. */
void ary_space_note_freed(struct ary_store *store, uint64_t history_bytes);

/* False if other programs exceed the quota by so much that history yields in vain. Threads: any. */
bool ary_space_history_helps(const struct ary_store *store);

/* Returns the reserve that history leaves, if FREE_BYTES are free now. 0: history cannot help. */
uint64_t ary_space_history_reserve(const struct ary_store *store, uint64_t free_bytes);

/* Estimates, from the latest merges, how much is reclaimable at no cost of history. */
uint64_t ary_space_reclaimable_without_history(const struct ary_store *store);

#endif
