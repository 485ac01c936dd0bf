/* SPDX-License-Identifier: MIT */
#include "store/compaction/trigger.h"

#include "base/number.h"
#include "store/compaction/catch_up.h"
#include "store/compaction/compactor_private.h"
#include "store/datadir/except_list.h"
#include "store/space/room.h"

/* A compaction starts when half of the log or 1/CAPACITY_DIVISOR of the capacity is stale, but only
 * with STALE_BYTES_MIN. The history of one run yields as a whole, so a run must be a small part of
 * the volume. */
enum { CAPACITY_DIVISOR = 32 };
static const uint64_t STALE_BYTES_MIN = 4 << 20;
/* On a full disk, this many stale bytes start a compaction. */
static const uint64_t FULL_STALE_BYTES_MIN = 1 << 20;
/* After a failure, no automatic compaction starts for this long. */
static const uint64_t RETRY_NS = UINT64_C(30000000000);
/* If no segment was worth a compaction, the next check waits until the stale bytes have grown by a
 * fraction of 1/QUIET_DIVISOR. */
enum { QUIET_DIVISOR = 8 };

static uint64_t count_stale_bytes(struct ary_store *store)
{
	uint64_t retain_ms = ary_compactor_retain_ms(store, ARY_EFFORT_AUTOMATIC);
	return ary_segment_table_cached_stale_bytes(&store->segments, retain_ms);
}

/* Whether there are enough stale bytes for a compaction. */
static bool is_stale_enough(struct ary_store *store, uint64_t stale_bytes)
{
	if (stale_bytes >= store->options.compact_stale_bytes)
		return true;
	if (atomic_load(&store->disk_full) && stale_bytes >= FULL_STALE_BYTES_MIN)
		return true;
	return stale_bytes >= STALE_BYTES_MIN &&
	       stale_bytes >= ary_min_u64(atomic_load(&store->segments.bytes) / 2,
					  ary_space_capacity_bytes(store) / CAPACITY_DIVISOR);
}

/* Whether to skip the search for segments to compact: the last search found none, and STALE_BYTES
 * have hardly grown since. On a full disk a smaller growth triggers the next search. */
static bool is_quiet(struct ary_store *store, uint64_t stale_bytes)
{
	uint64_t quiet_bytes = store->committer.quiet_stale_bytes;
	uint64_t more = quiet_bytes / QUIET_DIVISOR;
	if (atomic_load(&store->disk_full) && more > FULL_STALE_BYTES_MIN)
		more = FULL_STALE_BYTES_MIN;
	return quiet_bytes > 0 && stale_bytes <= quiet_bytes + more;
}

static bool is_enabled(struct ary_store *store)
{
	return store->options.compact_stale_bytes > 0 && !atomic_load(&store->read_only) &&
	       !atomic_load(&store->compactor->stopping);
}

bool ary_trigger_is_running(struct ary_store *store)
{
	struct ary_compactor *compactor = store->compactor;
	ary_mutex_lock(&compactor->lock);
	bool is_running = compactor->report.state == ARY_COMPACTION_RUNNING && !compactor->stopping;
	ary_mutex_unlock(&compactor->lock);
	return is_running;
}

/* Whether the last run has failed lately. An urgent run does not wait after a lack of space or a
 * cancel, because `futile_until_ns` keeps it from repeating itself. */
static bool backs_off(struct ary_store *store, bool is_urgent)
{
	struct ary_compactor *compactor = store->compactor;
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	ary_mutex_lock(&compactor->lock);
	enum ary_status status = compactor->report.status;
	bool has_failed = status != ARY_OK && now_ns < compactor->ended_ns + RETRY_NS;
	ary_mutex_unlock(&compactor->lock);
	if (!is_urgent)
		return has_failed;
	return now_ns < compactor->futile_until_ns ||
	       (has_failed && status != ARY_NO_SPACE && status != ARY_CANCELLED);
}

uint64_t ary_trigger_count_reclaimable(struct ary_store *store)
{
	return is_enabled(store) && !backs_off(store, true) ? ary_compaction_run_count_gain(store)
							    : 0;
}

bool ary_trigger_is_due(struct ary_store *store)
{
	if (!is_enabled(store))
		return false;
	uint64_t lacking_bytes = ary_room_lacking_bytes(store);
	if (lacking_bytes > 0 && !ary_trigger_is_running(store) &&
	    ary_trigger_count_reclaimable(store) >= lacking_bytes)
		return true;
	uint64_t stale_bytes = count_stale_bytes(store);
	if (!is_stale_enough(store, stale_bytes) || is_quiet(store, stale_bytes) ||
	    ary_trigger_is_running(store) || backs_off(store, false))
		return false;
	if (ary_compaction_run_is_worthwhile(store))
		return true;
	store->committer.quiet_stale_bytes = stale_bytes;
	ary_catch_up_defer(store);
	return false;
}

bool ary_trigger_hasten(struct ary_store *store)
{
	struct ary_compactor *compactor = store->compactor;
	if (!is_enabled(store) || ary_trigger_is_running(store) || backs_off(store, false) ||
	    compactor->was_hastened_in_vain)
		return false;
	compactor->is_hastened = ary_compaction_run_is_worthwhile(store);
	if (compactor->is_hastened || ary_except_list_text(store->options.history_except).size == 0)
		return compactor->is_hastened;
	atomic_store(&compactor->purges_tombstones, true);
	compactor->is_hastened = ary_compaction_run_is_worthwhile(store);
	atomic_store(&compactor->purges_tombstones, compactor->is_hastened);
	return compactor->is_hastened;
}

void ary_trigger_note_outcome(struct ary_store *store, const struct ary_compaction_outcome *outcome)
{
	struct ary_compactor *compactor = store->compactor;
	compactor->was_hastened_in_vain = compactor->is_hastened && !outcome->has_shrunk;
	compactor->is_hastened = false;
	atomic_store(&compactor->purges_tombstones, false);
	bool is_futile = outcome->was_urgent && !outcome->has_shrunk &&
			 outcome->postponed_segments == 0;
	compactor->futile_until_ns = is_futile ? ary_monotonic_ns(store->options.env) + RETRY_NS
					       : 0;
	/* Otherwise the next run would start at once, and again merge nothing. */
	store->committer.quiet_stale_bytes = outcome->has_tried ? 0 : count_stale_bytes(store);
	if (!outcome->has_tried)
		ary_catch_up_note_empty_run(store);
}
