/* SPDX-License-Identifier: MIT */
/* Watches the free disk space, and keeps writes from using the disk reserve (append.h). */
#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "store/commit/append.h"

/* How long the measured free space is cached. */
static const uint64_t SPACE_AGE_NS_MAX = 50000000;

/* A safety margin that is subtracted from the first reading of the free space, because some file
 * systems count written bytes late. */
static const uint64_t UNCOUNTED_BYTES_MAX = UINT64_C(1) << 30;

/* How much free space the estimate may miss on a nearly full disk. */
static const uint64_t MISSED_BYTES_MAX = 64 << 10;

/* Returns how much of FREE_BYTES writes may use. The rest is reserved for deletes and
 * compaction. */
static uint64_t usable(const struct ary_store *store, uint64_t free_bytes)
{
	return free_bytes - ary_min_u64(free_bytes, store->options.disk_reserve_bytes);
}

/* Returns the real free disk space, given the FREE_BYTES that the file system reports. Some file
 * systems (btrfs) count written bytes late, and so report too much. Writes would then fill the disk
 * reserve, and on a completely full disk neither deletes nor compaction work.
 *
 * An exact count (ary_dir_space_exact) is slow. So the space is estimated: the last exact count,
 * less the bytes appended since. A new exact count is taken if the estimate leaves less than half
 * as much usable space as FREE_BYTES does. It is also taken if FREE_BYTES has room for one group,
 * but the estimate has not. From there on the estimate must stay close to FREE_BYTES, because a
 * follower replicates into the reserve, and stops when the estimate says that it is used up. */
static uint64_t correct_space(struct ary_store *store, uint64_t free_bytes)
{
	struct ary_committer *committer = &store->committer;
	uint64_t appended = atomic_load(&store->counters.appended_bytes);
	uint64_t more = store->options.batch_bytes_max;
	uint64_t total_bytes;
	if (committer->space_checked_ns == 0)
		committer->space_exact_bytes = free_bytes -
					       ary_min_u64(free_bytes, UNCOUNTED_BYTES_MAX);
	uint64_t left = committer->space_exact_bytes;
	left -= ary_min_u64(left, appended - committer->space_exact_at);
	uint64_t usable_bytes = usable(store, free_bytes);
	bool is_too_little = usable(store, left) < more &&
			     (usable_bytes >= more || free_bytes > left + MISSED_BYTES_MAX);
	if (usable(store, left) >= usable_bytes / 2 && !is_too_little)
		return ary_min_u64(left, free_bytes);
	if (ary_dir_space_exact(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK)
		return free_bytes;
	committer->space_exact_bytes = free_bytes;
	committer->space_exact_at = appended;
	return free_bytes;
}

static void measure_space(struct ary_store *store, uint64_t now_ns)
{
	struct ary_committer *committer = &store->committer;
	uint64_t free_bytes = UINT64_MAX;
	uint64_t total_bytes;
	/* If the system cannot tell the free space, writes go on until one of them fails. */
	if (ary_dir_space(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK)
		free_bytes = UINT64_MAX;
	else
		free_bytes = correct_space(store, free_bytes);
	committer->space_free_bytes = free_bytes;
	committer->space_checked_ns = now_ns;
}

void ary_append_refresh_space(struct ary_store *store, uint64_t now_ns)
{
	uint64_t checked_ns = store->committer.space_checked_ns;
	if (checked_ns == 0 || now_ns - checked_ns > SPACE_AGE_NS_MAX)
		measure_space(store, now_ns);
}

uint64_t ary_append_usable_bytes(const struct ary_store *store)
{
	return usable(store, store->committer.space_free_bytes);
}

static bool is_space_low(const struct ary_store *store, uint64_t more)
{
	return ary_append_usable_bytes(store) < more;
}

enum ary_status ary_append_check_space(struct ary_store *store, uint64_t more,
				       struct ary_error *err)
{
	uint64_t bytes = store->committer.lines.size + more;
	/* The cached figure lacks what a compaction has freed since, so it is no reason to begin
	 * refusing writes. */
	if (is_space_low(store, bytes) && !atomic_load(&store->disk_full))
		measure_space(store, ary_monotonic_ns(store->options.env));
	if (!is_space_low(store, bytes))
		return ARY_OK;
	ary_append_set_disk_full(store);
	return ary_fail(err, ARY_NO_SPACE,
			"less than %" PRIu64 " bytes are free, which are kept for deletes",
			store->options.disk_reserve_bytes + more);
}

void ary_append_set_disk_full(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	/* Delay the next check of the free space. If the cause is an exhausted disk quota, the free
	 * space does not show it, and a check would declare the disk usable at once. */
	committer->space_probe_ns = ary_monotonic_ns(store->options.env) +
				    ARY_SPACE_PROBE_MS * UINT64_C(1000000);
	/* Wake the compactor, which deletes the archive to free space. Do so whenever `disk_full`
	 * changes to true, even if the full disk has been logged before. */
	if (!atomic_exchange(&store->disk_full, true))
		store->callbacks.wake_compactor(store);
	if (committer->full_logged)
		return;
	committer->full_logged = true;
	/* Make the compactor check again: on a full disk, segments that it skipped before are worth
	 * compacting. */
	store->committer.quiet_stale_bytes = 0;
	ary_diag(ARY_DIAG_ERROR, "disk_full",
		 "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64
		 " hint=\"writes are refused, deletes are accepted; free some space, or delete "
		 "keys and compact\"",
		 committer->space_free_bytes, store->options.disk_reserve_bytes);
}

bool ary_append_has_room(struct ary_store *store)
{
	static const uint64_t SHORT_BYTES = 4096;
	ary_append_refresh_space(store, ary_monotonic_ns(store->options.env));
	if (is_space_low(store, SHORT_BYTES))
		ary_append_set_disk_full(store);
	return !atomic_load(&store->disk_full);
}

/* A nearly full disk accepts short values and refuses long ones, so the state "disk full" could
 * flap. Therefore the log message `disk_has_room` is written only when no write has been refused
 * for a while. */
void ary_append_probe_space(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	if (now_ns < committer->space_probe_ns)
		return;
	ary_append_refresh_space(store, now_ns);
	if (!is_space_low(store, store->options.batch_bytes_max))
		atomic_store(&store->disk_full, false);
	if (atomic_load(&store->disk_full))
		return;
	committer->full_logged = false;
	ary_diag(ARY_DIAG_INFO, "disk_has_room",
		 "free_bytes=%" PRIu64 " hint=\"writes are accepted again\"",
		 committer->space_free_bytes);
}
