/* SPDX-License-Identifier: MIT */
#include "store/space/space.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/space/quota.h"
#include "store/space/space_private.h"

/* How long the measured free space is cached. */
static const uint64_t AGE_NS_MAX = 50000000;

/* If the system cannot tell the free space, writes go on until one of them fails. */
static const uint64_t UNKNOWN_BYTES = UINT64_C(1) << 60;

/* A safety margin that is subtracted from the first reading of the free space, because some file
 * systems count written bytes late. */
static const uint64_t UNCOUNTED_BYTES_MAX = UINT64_C(1) << 30;

/* How much free space the estimate may miss on a nearly full disk. */
static const uint64_t MISSED_BYTES_MAX = 64 << 10;

/* A segment may have this fraction of the capacity, and always `segment_bytes_min`. */
enum { SEGMENT_DIVISOR = 64 };

/* A segment may have this fraction of the store, and so of a quota that the store has filled. */
enum { GROWTH_DIVISOR = 16 };

/* A merge leaves this fraction of `disk_reserve_bytes`, and at most MERGE_RESERVE_BYTES_MAX. */
enum { MERGE_RESERVE_DIVISOR = 32, MERGE_RESERVE_BYTES_MAX = 256 << 10 };

struct ary_space *ary_space_create(void)
{
	struct ary_space *space = ARY_NEW(struct ary_space);
	space->capacity_bytes = UNKNOWN_BYTES;
	ary_mutex_init(&space->retired_lock);
	return space;
}

void ary_space_destroy(struct ary_space *space)
{
	(void)ary_file_close(space->quota.ballast, NULL);
	ary_mutex_release(&space->retired_lock);
	free(space);
}

enum ary_space_level ary_space_level(const struct ary_store *store)
{
	return store->space->level;
}

/* ---- Sizes that follow the volume ---- */

uint64_t ary_space_store_bytes(const struct ary_store *store)
{
	return store->segments.bytes + store->archived_bytes + store->space->retired_bytes;
}

static uint64_t capacity_at(const struct ary_store *store, uint64_t free_bytes)
{
	return ary_min_u64(free_bytes, UNKNOWN_BYTES) + ary_space_store_bytes(store);
}

uint64_t ary_space_capacity_bytes(const struct ary_store *store)
{
	return store->space->capacity_bytes;
}

static uint64_t segment_bytes_in(const struct ary_store *store, uint64_t capacity_bytes)
{
	uint64_t bytes = ary_space_has_quota(store) ? capacity_bytes / GROWTH_DIVISOR
						    : capacity_bytes / SEGMENT_DIVISOR;
	return ary_max_u64(bytes, store->options.segment_bytes_min);
}

uint64_t ary_space_segment_bytes(const struct ary_store *store)
{
	return segment_bytes_in(store, store->space->capacity_bytes);
}

uint64_t ary_space_rotate_bytes(const struct ary_store *store)
{
	uint64_t bytes = ary_space_segment_bytes(store);
	uint64_t first_bytes = store->options.segment_bytes_first;
	if (first_bytes == 0 || !ary_space_keeps_ballast(store))
		return bytes;
	return ary_min_u64(bytes,
			   ary_max_u64(first_bytes, ary_space_store_bytes(store) / GROWTH_DIVISOR));
}

/* The group that fills a segment exceeds the segment's size, and grows when it is encoded. */
static uint64_t sealed_bytes_max(const struct ary_store *store, uint64_t capacity_bytes)
{
	return segment_bytes_in(store, capacity_bytes) + 2 * store->options.batch_bytes_max;
}

bool ary_space_is_oversized(const struct ary_store *store, uint64_t kept_bytes)
{
	return kept_bytes > sealed_bytes_max(store, store->space->capacity_bytes);
}

static uint64_t reserve_of(const struct ary_store *store, enum ary_space_user user,
			   uint64_t capacity_bytes, uint64_t largest_bytes)
{
	uint64_t bytes_min = store->options.disk_reserve_bytes;
	uint64_t bytes = ary_min_u64(bytes_min / MERGE_RESERVE_DIVISOR, MERGE_RESERVE_BYTES_MAX);
	if (user == ARY_SPACE_FOR_MERGES)
		return bytes;
	bytes = 2 * bytes + ary_min_u64(largest_bytes, sealed_bytes_max(store, capacity_bytes));
	/* A cache provides for its merges by itself (store/cache/admission.c). */
	if (bytes_min == 0 || store->options.cache_bytes > 0)
		bytes = 0;
	if (user == ARY_SPACE_FOR_DELETES)
		return bytes;
	return ary_max_u64(bytes_min, bytes + ary_max_u64(bytes, bytes_min) / 2);
}

uint64_t ary_space_reserve(const struct ary_store *store, enum ary_space_user user, uint64_t more)
{
	const struct ary_segment_entry *active = store->committer.active;
	uint64_t full_bytes =
		ary_min_u64(ary_space_rotate_bytes(store), store->options.rotate_bytes);
	uint64_t active_bytes = more + (active == NULL ? 0 : atomic_load(&active->bytes));
	return reserve_of(store, user, store->space->capacity_bytes,
			  ary_max_u64(store->space->largest_bytes,
				      ary_min_u64(active_bytes, full_bytes)));
}

uint64_t ary_space_reserve_at(const struct ary_store *store, uint64_t free_bytes)
{
	return reserve_of(store, ARY_SPACE_FOR_VALUES, capacity_at(store, free_bytes),
			  store->space->largest_bytes);
}

uint64_t ary_space_reserve_bytes(const struct ary_store *store)
{
	return reserve_of(store, ARY_SPACE_FOR_VALUES, store->space->capacity_bytes,
			  store->space->largest_bytes);
}

uint64_t ary_space_reported_bytes(const struct ary_store *store)
{
	return store->space->reported_bytes;
}

uint64_t ary_space_free_bytes(const struct ary_store *store, enum ary_space_user user)
{
	uint64_t free_bytes = store->space->free_bytes;
	uint64_t bytes = ary_less_u64(free_bytes, ary_space_reserve(store, user, 0));
	return user == ARY_SPACE_FOR_MERGES ? ary_max_u64(bytes, free_bytes / 2) : bytes;
}

/* ---- Measuring ---- */

bool ary_space_read_volume(const struct ary_store *store, bool is_exact, uint64_t *free_bytes_out,
			   uint64_t *total_bytes_out)
{
	enum ary_status status =
		is_exact ? ary_dir_space_exact(store->dir, free_bytes_out, total_bytes_out, NULL)
			 : ary_dir_space(store->dir, free_bytes_out, total_bytes_out, NULL);
	if (status != ARY_OK)
		return false;
	*free_bytes_out += store->space->quota.ballast_bytes;
	return true;
}

bool ary_space_read(const struct ary_store *store, uint64_t *free_bytes_out)
{
	uint64_t total_bytes;
	if (!ary_space_read_volume(store, false, free_bytes_out, &total_bytes))
		return false;
	*free_bytes_out = ary_space_within_quota(store, *free_bytes_out);
	return true;
}

/* Some file systems (btrfs) count written bytes late, and so report too much free space. Writes
 * would then fill the reserve, and on a completely full disk neither deletes nor compaction work.
 * An exact count is slow, so `exact_bytes` serves as an estimate.
 *
 * Returns whether that estimate is good enough, given the FREE_BYTES that the file system reports.
 * It is not if it leaves less than half as much for values as FREE_BYTES does. Nor if FREE_BYTES
 * is enough for one group, but the estimate is not. From there on the estimate must stay close to
 * FREE_BYTES, because a follower replicates into the reserve, and stops when the estimate says that
 * it is used up. */
static bool is_estimate_good(const struct ary_store *store, uint64_t free_bytes)
{
	uint64_t exact_bytes = store->space->exact_bytes;
	uint64_t more = store->options.batch_bytes_max;
	uint64_t reserve_bytes = ary_space_reserve(store, ARY_SPACE_FOR_VALUES, 0);
	uint64_t estimated = ary_less_u64(exact_bytes, reserve_bytes);
	uint64_t reported = ary_less_u64(free_bytes, reserve_bytes);
	bool is_too_little = estimated < more &&
			     (reported >= more || free_bytes > exact_bytes + MISSED_BYTES_MAX);
	return estimated >= reported / 2 && !is_too_little;
}

enum precision {
	ESTIMATED,
	NOT_TOO_LOW, /* counts exactly if the estimate is below what the file system reports */
	EXACT,
};

/* Returns the real free space, given the FREE_BYTES that the file system reports. */
static uint64_t correct(struct ary_store *store, uint64_t free_bytes, enum precision precision)
{
	struct ary_space *space = store->space;
	uint64_t total_bytes;
	if (space->checked_ns == 0)
		space->exact_bytes = ary_max_u64(space->exact_bytes,
						 ary_less_u64(free_bytes, UNCOUNTED_BYTES_MAX));
	if ((precision == ESTIMATED && is_estimate_good(store, free_bytes)) ||
	    (precision == NOT_TOO_LOW && space->exact_bytes >= free_bytes))
		return ary_min_u64(space->exact_bytes, free_bytes);
	if (ary_space_read_volume(store, true, &free_bytes, &total_bytes))
		space->exact_bytes = free_bytes;
	return free_bytes;
}

static uint64_t find_largest(const struct ary_segment_table *table)
{
	uint64_t bytes = 0;
	for (size_t i = 0; i < table->count; i++)
		bytes = ary_max_u64(bytes, atomic_load(&table->ordered[i]->bytes));
	return bytes;
}

static void measure(struct ary_store *store, enum precision precision)
{
	struct ary_space *space = store->space;
	uint64_t reported_bytes = UNKNOWN_BYTES;
	uint64_t free_bytes = UNKNOWN_BYTES;
	if (ary_space_read_volume(store, false, &reported_bytes, &space->total_bytes)) {
		atomic_store(&space->reported_bytes, reported_bytes);
		free_bytes = ary_min_u64(correct(store, reported_bytes, precision), UNKNOWN_BYTES);
	}
	/* A loss of free space up to the claim is put down to the merge. */
	free_bytes = ary_max_u64(free_bytes,
				 ary_min_u64(space->free_bytes, free_bytes + space->claimed_bytes));
	space->free_bytes = ary_space_within_quota(store, free_bytes);
	if (space->claimed_bytes == 0)
		space->capacity_bytes =
			capacity_at(store, ary_space_within_quota(store, reported_bytes));
	space->largest_bytes = find_largest(&store->segments);
	space->oversized = ary_space_find_oversized(store);
	space->checked_ns = ary_monotonic_ns(store->options.env);
	space->reclaimable.merge_bytes = UINT64_MAX;
}

void ary_space_open(struct ary_store *store)
{
	store->space->largest_bytes = find_largest(&store->segments);
	if (!store->opened_read_only)
		ary_space_start_ballast(store);
	if (store->options.scrub)
		ary_space_check_oversized(store);
	store->space->checked_ns = 0;
}

void ary_space_measure(struct ary_store *store)
{
	measure(store, NOT_TOO_LOW);
}

void ary_space_recount(struct ary_store *store)
{
	measure(store, EXACT);
}

void ary_space_precount(struct ary_store *store)
{
	uint64_t appended_bytes = atomic_load(&store->space->appended_bytes);
	uint64_t free_bytes, total_bytes;
	if (ary_space_read_volume(store, true, &free_bytes, &total_bytes))
		atomic_store(&store->space->precounted_bytes,
			     ary_min_u64(free_bytes, UNKNOWN_BYTES) + appended_bytes);
}

void ary_space_take_precount(struct ary_store *store)
{
	struct ary_space *space = store->space;
	uint64_t bytes = atomic_exchange(&space->precounted_bytes, 0);
	if (bytes > 0)
		space->exact_bytes = ary_less_u64(bytes, atomic_load(&space->appended_bytes));
	measure(store, space->level >= ARY_SPACE_STALLED ? NOT_TOO_LOW : ESTIMATED);
}

void ary_space_refresh(struct ary_store *store, uint64_t now_ns)
{
	struct ary_space *space = store->space;
	space->reclaimable.merge_bytes = UINT64_MAX;
	if (space->checked_ns == 0 || now_ns > space->checked_ns + AGE_NS_MAX)
		measure(store, ESTIMATED);
}

void ary_space_note_appended(struct ary_store *store, uint64_t bytes)
{
	struct ary_space *space = store->space;
	atomic_fetch_add(&space->appended_bytes, bytes);
	space->free_bytes = ary_less_u64(space->free_bytes, bytes);
	space->exact_bytes = ary_less_u64(space->exact_bytes, bytes);
	if (space->quota.trial_bytes > 0)
		space->quota.trial_bytes = 0;
	uint64_t active_bytes = ary_segment_bytes(store->committer.active->segment);
	if (active_bytes > space->largest_bytes)
		space->largest_bytes = active_bytes;
}

uint64_t ary_space_appended_bytes(const struct ary_store *store)
{
	return atomic_load(&store->space->appended_bytes);
}

/* ---- Merges ---- */

void ary_space_claim(struct ary_store *store, uint64_t bytes, uint64_t gain_bytes)
{
	/* What a store takes of its quota is only known roughly. */
	if (ary_space_has_quota(store))
		(void)ary_space_release_ballast(store);
	(void)ary_space_adjust_ballast(store, bytes, false);
	store->space->gain_bytes = gain_bytes;
	store->space->claimed_bytes = bytes;
}

void ary_space_end_claim(struct ary_store *store)
{
	struct ary_space *space = store->space;
	space->claimed_bytes = 0;
	space->gain_bytes = 0;
	space->stalled_ns = 0;
	space->retry_ns = 0;
	ary_space_note_freed(store, 0);
	ary_space_take_precount(store);
}

void ary_space_note_merge(struct ary_store *store, uint64_t stale_bytes, uint64_t history_bytes)
{
	struct ary_space *space = store->space;
	if (space->stale_bytes > space->capacity_bytes / 4) {
		space->stale_bytes /= 2;
		space->omitted_bytes /= 2;
	}
	space->stale_bytes += stale_bytes;
	space->omitted_bytes += ary_less_u64(stale_bytes, history_bytes);
}

uint64_t ary_space_reclaimable_without_history(const struct ary_store *store)
{
	const struct ary_space *space = store->space;
	uint64_t percent = space->omitted_bytes / (space->stale_bytes / 100 + 1);
	uint64_t bytes = ary_less_u64(atomic_load(&store->segments.bytes) +
					      atomic_load(&store->segments.replaced_bytes),
				      atomic_load(&store->segments.live_bytes));
	return bytes / 100 * percent;
}
