/* SPDX-License-Identifier: MIT */
#include "store/compaction/trigger.h"

#include "base/number.h"
#include "store/compaction/catch_up.h"
#include "store/compaction/claim.h"
#include "store/compaction/compactor_private.h"
#include "store/datadir/except_list.h"
#include "store/history/key_index_builder.h"
#include "store/multiread/mapping.h"
#include "store/space/admission.h"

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
	if (ary_space_level(store) == ARY_SPACE_FULL && stale_bytes >= FULL_STALE_BYTES_MIN)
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
	if (ary_space_level(store) == ARY_SPACE_FULL && more > FULL_STALE_BYTES_MIN)
		more = FULL_STALE_BYTES_MIN;
	return quiet_bytes > 0 && stale_bytes <= quiet_bytes + more;
}

static bool is_enabled(struct ary_store *store)
{
	return store->options.compact_stale_bytes > 0 && !atomic_load(&store->read_only) &&
	       !atomic_load(&store->compactor->stopping);
}

/* Whether the last run has failed lately. After a lack of space or a cancel, an urgent run waits
 * only if the last one was urgent too, and in vain. None waits once another program has freed the
 * space that it lacked. */
static bool backs_off(struct ary_store *store, bool is_urgent)
{
	struct ary_compactor *compactor = store->compactor;
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	ary_mutex_lock(&compactor->lock);
	enum ary_status status = compactor->report.status;
	bool is_recent = now_ns < compactor->ended_ns + RETRY_NS;
	bool has_grown = ary_space_capacity_bytes(store) >
			 compactor->ended_capacity_bytes + ary_space_reserve_bytes(store) / 2;
	ary_mutex_unlock(&compactor->lock);
	if (status == ARY_NO_SPACE && has_grown)
		return false;
	if (is_urgent && (status == ARY_OK || status == ARY_NO_SPACE || status == ARY_CANCELLED))
		return is_recent && compactor->futile_level == ARY_SPACE_STALLED;
	return is_recent && status != ARY_OK;
}

uint64_t ary_trigger_count_reclaimable(struct ary_store *store, uint64_t free_bytes)
{
	if (!is_enabled(store) || backs_off(store, true))
		return 0;
	return ary_compaction_run_count_gain(store, free_bytes);
}

static bool is_due(struct ary_store *store)
{
	uint64_t lacking_bytes = ary_space_lacking_bytes(store);
	if (lacking_bytes > 0 && !ary_compactor_is_running(store) &&
	    ary_trigger_count_reclaimable(store, ary_claim_bytes_max(store)) >= lacking_bytes)
		return true;
	uint64_t stale_bytes = count_stale_bytes(store);
	if (!is_stale_enough(store, stale_bytes) || is_quiet(store, stale_bytes) ||
	    ary_compactor_is_running(store) || backs_off(store, false))
		return false;
	if (ary_compaction_run_is_worthwhile(store, ARY_EFFORT_AUTOMATIC))
		return true;
	store->committer.quiet_stale_bytes = stale_bytes;
	ary_catch_up_defer(store);
	return false;
}

/* Whether the active segment has grown by a block, which its key index lacks. */
static bool take_new_block(struct ary_store *store)
{
	const struct ary_segment_entry *active = store->committer.active;
	uint64_t before = store->compactor->active_block;
	if (active != NULL)
		store->compactor->active_block = ary_segment_number(active->segment) << 32 |
						 active->bytes /
							 store->options.key_index_block_bytes;
	return store->compactor->active_block != before && ary_key_index_builder_is_needed(store);
}

void ary_trigger_consider(struct ary_store *store)
{
	if (take_new_block(store) || ary_mapping_needs_trim(store))
		ary_compactor_wake(store);
	if (is_enabled(store) && is_due(store))
		(void)ary_compactor_request(store, ARY_EFFORT_AUTOMATIC);
}

bool ary_trigger_hasten(struct ary_store *store)
{
	if (!is_enabled(store) || ary_compactor_is_running(store) || backs_off(store, false) ||
	    store->compactor->futile_level == ARY_SPACE_TIGHT)
		return ary_compactor_is_running(store);
	if (ary_compaction_run_is_worthwhile(store, ARY_EFFORT_HASTENED))
		(void)ary_compactor_request(store, ARY_EFFORT_HASTENED);
	else if (ary_except_list_text(store->options.history_except).size > 0 &&
		 ary_compaction_run_is_worthwhile(store, ARY_EFFORT_PURGING))
		(void)ary_compactor_request(store, ARY_EFFORT_PURGING);
	return ary_compactor_is_running(store);
}

void ary_trigger_note_outcome(struct ary_store *store, const struct ary_compaction_outcome *outcome)
{
	/* A postponed merge is not in vain, because it runs once a write needs it. */
	bool may_help = outcome->has_shrunk ||
			(outcome->level == ARY_SPACE_STALLED && outcome->postponed_segments > 0);
	store->compactor->futile_level = may_help ? ARY_SPACE_AMPLE : outcome->level;
	/* Otherwise the next run would start at once, and again free nothing. A postponed merge
	 * also keeps later ones from dropping their tombstones. */
	bool is_empty = !outcome->has_tried ||
			(outcome->postponed_segments > 0 && !outcome->has_shrunk);
	store->committer.quiet_stale_bytes = is_empty ? count_stale_bytes(store) : 0;
	if (is_empty)
		ary_catch_up_note_empty_run(store);
}
