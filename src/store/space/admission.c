/* SPDX-License-Identifier: MIT */
#include "store/space/admission.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "store/space/quota.h"
#include "store/space/retired.h"
#include "store/space/space_private.h"

/* A stalled group tries again when a merge ends, or after this time. */
static const uint64_t RETRY_NS = 100000000;

/* Writes wait this many times as long for the merge of an oversized segment. It takes longer, and
 * may never fit again if a write takes its space. */
enum { OVERSIZED_STALL_FACTOR = 6 };

/* A follower's entries leave this much for its own control records, and for a new segment. */
static const uint64_t FOLLOWER_RESERVE_BYTES = 1 << 20;

static uint64_t now_ns(const struct ary_store *store)
{
	return ary_monotonic_ns(store->options.env);
}

/* Returns how much must be free for BYTES of values. */
static uint64_t wanted_for(const struct ary_store *store, uint64_t bytes)
{
	return bytes + ary_space_reserve(store, ARY_SPACE_FOR_VALUES, bytes);
}

static uint64_t lack_of(const struct ary_store *store, uint64_t wanted_bytes)
{
	return ary_less_u64(wanted_bytes, store->space->free_bytes);
}

/* ---- The level ---- */

static bool is_overdue(const struct ary_store *store)
{
	uint64_t stalled_ns = store->space->stalled_ns;
	uint64_t ms = store->options.stall_ms;
	if (stalled_ns != 0 && ary_space_is_oversized(store, store->space->claimed_bytes))
		ms *= OVERSIZED_STALL_FACTOR;
	return stalled_ns != 0 && now_ns(store) - stalled_ns >= ms * 1000000;
}

/* An overdue stall shows that merges do not free their share in time. */
static bool refuses(const struct ary_store *store, enum ary_space_level level)
{
	return level == ARY_SPACE_FULL || (level == ARY_SPACE_STALLED && is_overdue(store));
}

/* Whether it is unknown how much a quota leaves for WANTED_BYTES, until the running merge ends. */
static bool awaits_merge(const struct ary_store *store, uint64_t wanted_bytes)
{
	return ary_space_has_quota(store) && store->space->claimed_bytes > 0 &&
	       lack_of(store, wanted_bytes) > 0 && !is_overdue(store);
}

uint64_t ary_space_count_history(struct ary_store *store)
{
	return ary_space_history_helps(store) ? store->callbacks.count_archive(store) : 0;
}

/* Adds to RECLAIMABLE, which has the sizes of files, what merges free if they have FREE_BYTES. */
static struct ary_space_reclaimable add_merges(struct ary_store *store,
					       struct ary_space_reclaimable reclaimable,
					       uint64_t free_bytes)
{
	free_bytes += reclaimable.at_once_bytes + reclaimable.merge_bytes;
	reclaimable.merge_bytes += store->space->gain_bytes +
				   store->callbacks.count_reclaimable(store, free_bytes);
	return reclaimable;
}

/* Returns the level for a write that needs WANTED_BYTES to be free, whatever was refused before. */
static enum ary_space_level judge(struct ary_store *store, uint64_t wanted_bytes)
{
	struct ary_space *space = store->space;
	ary_space_probe_for(store, wanted_bytes);
	if (lack_of(store, wanted_bytes) > 0 && space->reclaimable.merge_bytes == UINT64_MAX) {
		/* This order misses no file that is being removed. */
		const struct ary_space_reclaimable files = {ary_space_count_history(store),
							    ary_retired_bytes(store)};
		ary_space_measure(store);
		space->reclaimable =
			add_merges(store, files, ary_space_free_bytes(store, ARY_SPACE_FOR_MERGES));
	}
	uint64_t lacking_bytes = lack_of(store, wanted_bytes);
	return ary_space_level_of(lacking_bytes, space->reclaimable, ARY_SPACE_AMPLE, 0);
}

/* Returns what is reclaimable without a new merge. Threads: any. */
static struct ary_space_reclaimable count_files(struct ary_store *store)
{
	uint64_t history_bytes = ary_space_history_helps(store) ? store->archived_bytes : 0;
	return (struct ary_space_reclaimable){history_bytes + store->key_index_bytes,
					      ary_retired_bytes(store)};
}

/* Returns the level if WANTED_BYTES had to be free, FREE_BYTES were, and the last refusal was
 * REFUSED_MS ago. Changes nothing. Threads: any. */
static enum ary_space_level ask(struct ary_store *store, uint64_t wanted_bytes, uint64_t free_bytes,
				uint64_t refused_ms)
{
	struct ary_space_reclaimable reclaimable = count_files(store);
	if (wanted_bytes > free_bytes)
		reclaimable = add_merges(store, reclaimable, free_bytes);
	enum ary_space_level level = ary_space_level_of(ary_less_u64(wanted_bytes, free_bytes),
							reclaimable, store->space->level,
							refused_ms);
	return refuses(store, level) ? ARY_SPACE_FULL : level;
}

enum ary_space_level ary_space_ask(struct ary_store *store)
{
	uint64_t free_bytes;
	if (!ary_space_read(store, &free_bytes))
		return store->space->level;
	free_bytes += store->space->claimed_bytes;
	return ask(store, ARY_SPACE_SHORT_BYTES + ary_space_reserve_at(store, free_bytes),
		   free_bytes, 0);
}

enum ary_space_level ary_space_ask_cached(struct ary_store *store)
{
	const struct ary_space *space = store->space;
	ary_space_refresh(store, now_ns(store));
	if (!atomic_load(&store->is_follower))
		return ask(store, wanted_for(store, ARY_SPACE_SHORT_BYTES), space->free_bytes, 0);
	return ask(store, space->refused_bytes + FOLLOWER_RESERVE_BYTES, space->free_bytes,
		   UINT64_MAX);
}

void ary_space_measure_room(struct ary_store *store, struct ary_room *room)
{
	const struct ary_space *space = store->space;
	if (ary_space_ask_cached(store) == ARY_SPACE_FULL && atomic_load(&store->is_follower))
		room->stop = ARY_ROOM_STOP_DISK;
	const struct ary_space_reclaimable reclaimable =
		add_merges(store, count_files(store), space->free_bytes);
	uint64_t bytes = space->free_bytes + reclaimable.at_once_bytes +
			 (is_overdue(store) ? 0 : reclaimable.merge_bytes);
	room->entry_bytes = ary_less_u64(bytes, FOLLOWER_RESERVE_BYTES + ARY_SPACE_SHORT_BYTES);
	room->value_bytes =
		ary_min_u64(ary_less_u64(bytes, wanted_for(store, 0)), room->entry_bytes);
	room->free_bytes = space->free_bytes;
	room->capacity_bytes = space->capacity_bytes;
	room->reserve_bytes = wanted_for(store, 0);
	room->live_bytes = atomic_load(&store->segments.live_bytes);
}

/* A stall sets the level until its compaction has ended, and a refusal until a value fits. */
static void set_level(struct ary_space *space, enum ary_space_level level)
{
	if (space->wanted_bytes > 0)
		level = ARY_SPACE_STALLED;
	if (space->level != ARY_SPACE_FULL && space->level != level)
		space->level = level;
}

/* ---- Freeing space ---- */

/* Key indexes are only caches, so they yield before history does. A full disk has none. */
static void drop_key_indexes(struct ary_store *store, enum ary_space_level level)
{
	if (ary_space_yields(level, ARY_SPACE_KEY_INDEXES, true) &&
	    store->space->level != ARY_SPACE_FULL && store->callbacks.drop_key_indexes(store))
		ary_space_recount(store);
}

/* Removes the oldest archive files that have BYTES together. Returns whether there were such. */
static bool yield_archive(struct ary_store *store, uint64_t bytes)
{
	if (!ary_space_yields(ARY_SPACE_TIGHT, ARY_SPACE_HISTORY, ary_space_history_helps(store)) ||
	    !store->callbacks.yield_archive(store, bytes))
		return false;
	ary_space_note_freed(store, bytes);
	ary_space_recount(store);
	return true;
}

void ary_space_revoke_pins(struct ary_store *store, enum ary_space_level level)
{
	if (ary_retired_bytes(store) == 0 || !ary_space_yields(level, ARY_SPACE_PINNED_LOG, true))
		return;
	ary_retired_revoke(store);
	ary_space_recount(store);
}

static enum ary_status stall(struct ary_store *store, struct ary_error *err)
{
	struct ary_space *space = store->space;
	if (is_overdue(store))
		return ary_fail(err, ARY_BUSY,
				"the disk is full, and a compaction is still making room");
	if (space->stalled_ns == 0)
		space->stalled_ns = now_ns(store);
	space->retry_ns = now_ns(store) + RETRY_NS;
	return ARY_WOULD_BLOCK;
}

/* Brings the free space to WANTED_BYTES, at the level TIGHT. Fails as admit does. */
static enum ary_status reclaim(struct ary_store *store, uint64_t wanted_bytes,
			       struct ary_error *err)
{
	if (lack_of(store, wanted_bytes) == 0)
		return ARY_OK;
	set_level(store->space, ARY_SPACE_TIGHT);
	/* Compaction may only lag behind the writes of keys without history. */
	if (lack_of(store, wanted_bytes) <= ary_space_reclaimable_without_history(store) &&
	    !is_overdue(store) && store->callbacks.hasten_compaction(store))
		return stall(store, err);
	drop_key_indexes(store, ARY_SPACE_TIGHT);
	uint64_t bytes = lack_of(store, wanted_bytes);
	return bytes == 0 || yield_archive(store, bytes) ? ARY_OK : ARY_NO_SPACE;
}

/* Returns how much must be free, or in the archive, for BYTES that leave RESERVE_BYTES. An
 * oversized segment counts only as long as merges can free its space, so no write is refused for
 * it. */
static uint64_t find_wanted(struct ary_store *store, uint64_t bytes, uint64_t reserve_bytes)
{
	uint64_t merge_bytes = ary_space_reserve(store, ARY_SPACE_FOR_DELETES, bytes);
	uint64_t wanted_bytes = bytes + ary_max_u64(reserve_bytes, merge_bytes);
	const struct ary_space_oversized *oversized = &store->space->oversized;
	/* Deletes only make later merges easier, and must not cost their own history. */
	bool is_delete = reserve_bytes == ary_space_reserve(store, ARY_SPACE_FOR_MERGES, 0);
	if (oversized->largest_bytes == 0 || is_delete || is_overdue(store))
		return wanted_bytes;
	/* Merges of other segments may make the next one fit. */
	const uint64_t kept[] = {oversized->largest_bytes, oversized->next_bytes,
				 oversized->fitting_bytes};
	for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++) {
		uint64_t more_bytes = bytes + kept[i] +
				      2 * ary_space_reserve(store, ARY_SPACE_FOR_MERGES, 0);
		if (more_bytes > wanted_bytes && judge(store, more_bytes) == ARY_SPACE_STALLED)
			return more_bytes;
	}
	return wanted_bytes;
}

/* Frees the space for BYTES, which leave RESERVE_BYTES. The space for a merge need not be free, as
 * long as the archive can yield it. Fails as ary_space_admit does, or with NO_SPACE. */
static enum ary_status admit(struct ary_store *store, uint64_t bytes, uint64_t reserve_bytes,
			     struct ary_error *err)
{
	struct ary_space *space = store->space;
	uint64_t wanted_bytes = find_wanted(store, bytes, reserve_bytes);
	if (awaits_merge(store, wanted_bytes))
		return stall(store, err);
	if (judge(store, wanted_bytes) == ARY_SPACE_STALLED)
		ary_space_revoke_pins(store, ARY_SPACE_STALLED);
	if (judge(store, wanted_bytes) == ARY_SPACE_STALLED) {
		space->wanted_bytes = wanted_bytes;
		set_level(space, ARY_SPACE_STALLED);
		store->callbacks.consider_compaction(store);
		return stall(store, err);
	}
	enum ary_status status = reclaim(store, bytes + reserve_bytes, err);
	if (status != ARY_WOULD_BLOCK)
		set_level(space, ARY_SPACE_AMPLE);
	if (status != ARY_OK)
		return status;
	if (space->claimed_bytes == 0 && space->stalled_ns != 0)
		space->stalled_ns = 0;
	/* An overdue write wins over the merge, which then fails. */
	if (space->claimed_bytes > 0 && !is_overdue(store) &&
	    bytes + space->claimed_bytes > ary_space_free_bytes(store, ARY_SPACE_FOR_MERGES))
		return stall(store, err);
	return ARY_OK;
}

enum ary_status ary_space_admit(struct ary_store *store, uint64_t bytes, bool has_values,
				struct ary_error *err)
{
	enum ary_space_user user = has_values ? ARY_SPACE_FOR_VALUES : ARY_SPACE_FOR_MERGES;
	enum ary_status status = admit(store, bytes, ary_space_reserve(store, user, bytes), err);
	if (status != ARY_OK && status != ARY_NO_SPACE)
		return status;
	if (ary_space_adjust_ballast(store, bytes, has_values || !ary_space_has_quota(store)))
		return ARY_OK;
	if (has_values)
		return ary_fail(err, ARY_NO_SPACE,
				"the disk quota leaves only the reserve for deletes");
	status = admit(store, bytes, ary_space_reserve(store, user, bytes), err);
	return status == ARY_NO_SPACE ? ARY_OK : status;
}

uint64_t ary_space_retry_ns(const struct ary_store *store)
{
	return store->space->retry_ns;
}

bool ary_space_admit_entries(struct ary_store *store, uint64_t bytes)
{
	ary_space_refresh(store, now_ns(store));
	enum ary_status status = admit(store, bytes, FOLLOWER_RESERVE_BYTES, NULL);
	if (status == ARY_OK && !ary_space_adjust_ballast(store, bytes, true))
		status = admit(store, bytes, FOLLOWER_RESERVE_BYTES, NULL);
	store->space->refused_bytes = status == ARY_NO_SPACE ? bytes : 0;
	if (status == ARY_NO_SPACE)
		ary_space_note_refusal(store);
	return status == ARY_OK;
}

/* For a failure that neither the free space nor a probe explains, one file yields at a time. If
 * appends still fail, history is not what they lack. */
static bool yield_on_trial(struct ary_store *store)
{
	struct ary_space_quota *quota = &store->space->quota;
	uint64_t bytes = ary_space_count_history(store);
	if (quota->trial_bytes >
		    ARY_SPACE_SHORT_BYTES + ary_space_reserve(store, ARY_SPACE_FOR_MERGES, 0) ||
	    !yield_archive(store, 1))
		return false;
	quota->trial_bytes += ary_less_u64(bytes, store->archived_bytes);
	return true;
}

bool ary_space_reclaim_after_failure(struct ary_store *store, bool may_use_reserve)
{
	uint64_t released_bytes = ary_space_release_ballast(store);
	if (!ary_space_has_quota(store) || released_bytes > 0)
		ary_space_note_failure(store, 0, released_bytes);
	bool has_quota = ary_space_has_quota(store);
	/* The next attempt is judged by the quota. */
	if (has_quota && (!may_use_reserve || store->space->claimed_bytes > 0))
		return true;
	uint64_t bytes = lack_of(store, may_use_reserve ? ARY_SPACE_SHORT_BYTES
							: wanted_for(store, ARY_SPACE_SHORT_BYTES));
	if (bytes > 0)
		return yield_archive(store, bytes);
	return has_quota || released_bytes > 0 || yield_on_trial(store);
}

static uint64_t lack_beyond_archive(struct ary_store *store, uint64_t wanted_bytes)
{
	uint64_t bytes = lack_of(store, wanted_bytes);
	return bytes == 0 ? 0 : ary_less_u64(bytes, ary_space_count_history(store));
}

/* A stalled write comes first: merges may free enough for a delete, but not for a value. */
uint64_t ary_space_lacking_bytes(struct ary_store *store)
{
	uint64_t bytes = lack_beyond_archive(store, store->space->wanted_bytes);
	if (bytes > 0 || store->space->level != ARY_SPACE_FULL)
		return bytes;
	return lack_beyond_archive(store, wanted_for(store, ARY_SPACE_SHORT_BYTES));
}

void ary_space_note_compacted(struct ary_store *store)
{
	store->space->wanted_bytes = 0;
	set_level(store->space, ARY_SPACE_AMPLE);
	ary_space_end_claim(store);
}

/* ---- Refusing writes ---- */

enum ary_status ary_space_check(struct ary_store *store, uint64_t bytes, struct ary_error *err)
{
	uint64_t wanted_bytes = wanted_for(store, bytes);
	if (awaits_merge(store, wanted_bytes) || !refuses(store, judge(store, wanted_bytes)))
		return ARY_OK;
	drop_key_indexes(store, ARY_SPACE_FULL);
	if (!refuses(store, judge(store, wanted_for(store, bytes))))
		return ARY_OK;
	ary_space_note_refusal(store);
	return ary_fail(err, ARY_NO_SPACE,
			"less than %" PRIu64 " bytes are free, which are kept for deletes",
			wanted_for(store, bytes));
}

enum ary_status ary_space_check_upload(struct ary_store *store, uint64_t bytes,
				       struct ary_error *err)
{
	const struct ary_space_reclaimable *reclaimable = &store->space->reclaimable;
	uint64_t wanted_bytes = wanted_for(store, bytes);
	if (awaits_merge(store, wanted_bytes) || judge(store, wanted_bytes) != ARY_SPACE_FULL)
		return ARY_OK;
	return ary_fail(err, ARY_NO_SPACE,
			"the value needs at least %" PRIu64
			" more bytes than the disk has room for",
			lack_of(store, wanted_bytes) - reclaimable->at_once_bytes -
				reclaimable->merge_bytes);
}

void ary_space_note_refusal(struct ary_store *store)
{
	struct ary_space *space = store->space;
	bool is_first = space->refused_ns == 0;
	drop_key_indexes(store, ARY_SPACE_FULL);
	space->level = ARY_SPACE_FULL;
	space->refused_ns = ary_max_u64(now_ns(store), 1);
	if (!is_first)
		return;
	/* On a full disk, segments that the compactor skipped before are worth a merge. */
	store->committer.quiet_stale_bytes = 0;
	ary_diag(ARY_DIAG_ERROR, "disk_full",
		 "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64
		 " hint=\"writes are refused, deletes are accepted; free some space, or delete "
		 "keys and compact\"",
		 space->free_bytes, ary_space_reserve_bytes(store));
}

void ary_space_note_stored(struct ary_store *store)
{
	struct ary_space *space = store->space;
	if (space->level == ARY_SPACE_FULL)
		space->level = space->wanted_bytes > 0 ? ARY_SPACE_STALLED : ARY_SPACE_AMPLE;
}

bool ary_space_needs_review(const struct ary_store *store)
{
	return store->space->refused_ns != 0 ||
	       (ary_space_has_quota(store) &&
		lack_of(store, wanted_for(store, ARY_SPACE_SHORT_BYTES)) > 0);
}

/* A nearly full disk accepts short values and refuses long ones. So that the level does not flap,
 * a whole group must fit. `disk_has_room` is logged only when nothing was refused for a while. */
void ary_space_review(struct ary_store *store)
{
	struct ary_space *space = store->space;
	uint64_t refused_ms = ary_less_u64(now_ns(store), space->refused_ns) / 1000000;
	ary_space_refresh(store, now_ns(store));
	uint64_t wanted_bytes = wanted_for(store, store->options.batch_bytes_max);
	ary_space_probe_for(store, wanted_bytes);
	if (space->refused_ns == 0)
		return;
	if (ask(store, wanted_bytes, space->free_bytes, refused_ms) != ARY_SPACE_FULL)
		ary_space_note_stored(store);
	if (space->level == ARY_SPACE_FULL || refused_ms < ARY_SPACE_FULL_MS)
		return;
	space->refused_ns = 0;
	ary_diag(ARY_DIAG_INFO, "disk_has_room",
		 "free_bytes=%" PRIu64 " hint=\"writes are accepted again\"", space->free_bytes);
}
