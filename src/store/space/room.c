/* SPDX-License-Identifier: MIT */
#include "store/space/room.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "store/space/space_private.h"

/* A stalled group tries again when a merge ends, or after this time. */
static const uint64_t RETRY_NS = 100000000;

/* The size of a short value's record. */
static const uint64_t SHORT_BYTES = 4096;

/* Room for the control records that a follower writes for itself (Mark, Seal), and for a new
 * segment if one is needed. */
static const uint64_t FOLLOWER_MARGIN_BYTES = 1 << 20;

static uint64_t now_ns(const struct ary_store *store)
{
	return ary_monotonic_ns(store->options.env);
}

/* Returns by how much the free space is below WANTED_BYTES. */
static uint64_t lack_of(const struct ary_store *store, uint64_t wanted_bytes)
{
	return ary_less_u64(wanted_bytes, store->space->free_bytes);
}

static bool is_overdue(const struct ary_store *store)
{
	uint64_t stalled_ns = store->space->stalled_ns;
	return stalled_ns != 0 && now_ns(store) - stalled_ns >= store->options.stall_ms * 1000000;
}

/* Whether history and compaction can bring the free space to WANTED_BYTES. */
static bool is_obtainable(struct ary_store *store, uint64_t wanted_bytes)
{
	struct ary_space *space = store->space;
	if (lack_of(store, wanted_bytes) == 0)
		return true;
	if (!space->knows_obtainable) {
		/* This order misses no file that is being removed. */
		uint64_t archive_bytes = store->callbacks.count_archive(store);
		ary_space_measure(store);
		space->obtainable_bytes = archive_bytes + space->gain_bytes +
					  store->callbacks.count_reclaimable(store);
		space->knows_obtainable = true;
	}
	return lack_of(store, wanted_bytes) <= space->obtainable_bytes;
}

/* Whether BYTES of values are worth an attempt. An overdue stall shows that compaction does not
 * free its share in time. */
static bool admits(struct ary_store *store, uint64_t bytes)
{
	uint64_t wanted_bytes = bytes + ary_space_reserve_after(store, bytes);
	return is_obtainable(store, wanted_bytes) &&
	       (!is_overdue(store) ||
		lack_of(store, wanted_bytes) <= store->callbacks.count_archive(store));
}

/* ---- Making room ---- */

/* Key indexes are only caches, so they yield before history does. A full disk has none. */
static void drop_key_indexes(struct ary_store *store)
{
	if (!atomic_load(&store->disk_full) && store->callbacks.drop_key_indexes(store))
		ary_space_recount(store);
}

/* Removes the oldest archive files, if that brings the free space to WANTED_BYTES. Returns whether
 * that much is free now, or will be once readers have closed those files. */
static bool yield_archive(struct ary_store *store, uint64_t wanted_bytes)
{
	if (lack_of(store, wanted_bytes) > 0)
		drop_key_indexes(store);
	uint64_t lacking_bytes = lack_of(store, wanted_bytes);
	if (lacking_bytes == 0)
		return true;
	if (!store->callbacks.yield_archive(store, lacking_bytes))
		return false;
	ary_space_recount(store);
	return true;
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

/* Whether less than WANTED_BYTES is free only because compaction lags behind the writes of keys
 * without history. */
static bool comes_free(struct ary_store *store, uint64_t wanted_bytes)
{
	uint64_t lacking_bytes = lack_of(store, wanted_bytes);
	if (lacking_bytes == 0 || is_overdue(store) ||
	    lacking_bytes > ary_space_omittable_bytes(store))
		return false;
	return store->callbacks.hasten_compaction(store);
}

/* Makes room for BYTES, after which FLOOR_BYTES must be free. The room for a merge need not be
 * free, as long as the archive can yield it. Fails as ary_room_make does, or with NO_SPACE. */
static enum ary_status make(struct ary_store *store, uint64_t bytes, uint64_t floor_bytes,
			    struct ary_error *err)
{
	struct ary_space *space = store->space;
	uint64_t wanted_bytes =
		bytes + ary_max_u64(floor_bytes, ary_space_merge_reserve_after(store, bytes));
	if (lack_of(store, wanted_bytes) > 0) {
		uint64_t archive_bytes = store->callbacks.count_archive(store);
		ary_space_measure(store);
		if (lack_of(store, wanted_bytes) > archive_bytes &&
		    is_obtainable(store, wanted_bytes)) {
			space->wanted_bytes = wanted_bytes;
			store->callbacks.consider_compaction(store);
			return stall(store, err);
		}
		if (comes_free(store, bytes + floor_bytes))
			return stall(store, err);
		if (!yield_archive(store, bytes + floor_bytes))
			return ARY_NO_SPACE;
	}
	if (space->claimed_bytes == 0)
		space->stalled_ns = 0;
	/* An overdue write wins over the merge, which then fails. */
	if (space->claimed_bytes > 0 && !is_overdue(store) &&
	    lack_of(store, bytes + space->claimed_bytes + ary_space_slack_bytes(store)) > 0)
		return stall(store, err);
	return ARY_OK;
}

enum ary_status ary_room_make(struct ary_store *store, uint64_t bytes, bool has_values,
			      struct ary_error *err)
{
	uint64_t floor_bytes = has_values ? ary_space_reserve_after(store, bytes)
					  : ary_space_slack_bytes(store);
	enum ary_status status = make(store, bytes, floor_bytes, err);
	return status == ARY_NO_SPACE ? ARY_OK : status;
}

uint64_t ary_room_retry_ns(const struct ary_store *store)
{
	return store->space->retry_ns;
}

bool ary_room_make_for_entries(struct ary_store *store, uint64_t bytes)
{
	ary_space_refresh(store, now_ns(store));
	enum ary_status status = make(store, bytes, FOLLOWER_MARGIN_BYTES, NULL);
	store->space->refused_bytes = status == ARY_NO_SPACE ? bytes : 0;
	if (status == ARY_NO_SPACE)
		ary_room_set_disk_full(store);
	return status == ARY_OK;
}

/* The free space does not show an exhausted disk quota. So one file yields at a time, until twice
 * the failed append would fit. If appends still fail, history is not what they lack. */
static bool yield_on_trial(struct ary_store *store)
{
	struct ary_space *space = store->space;
	uint64_t bytes = ary_max_u64(store->committer.lines.size, 1);
	uint64_t appended_bytes = atomic_load(&space->appended_bytes);
	uint64_t archive_bytes = store->callbacks.count_archive(store);
	if (appended_bytes >= space->trial_end_bytes)
		space->trial_bytes = 0;
	if (space->trial_bytes > 2 * bytes + SHORT_BYTES + ary_space_slack_bytes(store) ||
	    !store->callbacks.yield_archive(store, 1))
		return false;
	space->trial_bytes += ary_less_u64(archive_bytes, atomic_load(&store->archived_bytes));
	space->trial_end_bytes = appended_bytes + bytes;
	return true;
}

bool ary_room_make_after_failure(struct ary_store *store, bool may_use_reserve)
{
	ary_space_recount(store);
	uint64_t floor_bytes = may_use_reserve ? 0 : ary_space_reserve_after(store, 0);
	uint64_t lacking_bytes = lack_of(store, SHORT_BYTES + floor_bytes);
	bool has_yielded = lacking_bytes > 0 ? store->callbacks.yield_archive(store, lacking_bytes)
					     : yield_on_trial(store);
	if (has_yielded)
		ary_space_recount(store);
	return has_yielded;
}

static uint64_t lack_beyond_archive(struct ary_store *store, uint64_t wanted_bytes)
{
	uint64_t bytes = lack_of(store, wanted_bytes);
	return bytes == 0 ? 0 : ary_less_u64(bytes, store->callbacks.count_archive(store));
}

/* A stalled write comes first: merges may free enough for a delete, but not for a value. */
uint64_t ary_room_lacking_bytes(struct ary_store *store)
{
	uint64_t bytes = lack_beyond_archive(store, store->space->wanted_bytes);
	if (bytes > 0 || !atomic_load(&store->disk_full))
		return bytes;
	return lack_beyond_archive(store, SHORT_BYTES + ary_space_reserve_after(store, 0));
}

void ary_room_note_compacted(struct ary_store *store)
{
	store->space->wanted_bytes = 0;
	ary_space_end_claim(store);
}

/* ---- Refusing writes ---- */

enum ary_status ary_room_check(struct ary_store *store, uint64_t bytes, struct ary_error *err)
{
	if (admits(store, bytes))
		return ARY_OK;
	drop_key_indexes(store);
	if (admits(store, bytes))
		return ARY_OK;
	ary_room_set_disk_full(store);
	return ary_fail(err, ARY_NO_SPACE,
			"less than %" PRIu64 " bytes are free, which are kept for deletes",
			bytes + ary_space_reserve_after(store, bytes));
}

enum ary_status ary_room_check_upload(struct ary_store *store, uint64_t bytes,
				      struct ary_error *err)
{
	uint64_t reserve_bytes = ary_space_reserve_after(store, bytes);
	if (is_obtainable(store, bytes + reserve_bytes))
		return ARY_OK;
	return ary_fail(err, ARY_NO_SPACE,
			"the value needs at least %" PRIu64
			" more bytes than the disk has room for",
			lack_of(store, bytes + reserve_bytes) - store->space->obtainable_bytes);
}

void ary_room_set_disk_full(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	/* Delay the next check of the free space. If the cause is an exhausted disk quota, the free
	 * space does not show it, and a check would declare the disk usable at once. */
	store->space->probe_ns = now_ns(store) + ARY_ROOM_PROBE_MS * UINT64_C(1000000);
	drop_key_indexes(store);
	atomic_store(&store->disk_full, true);
	if (committer->full_logged)
		return;
	committer->full_logged = true;
	/* Make the compactor check again: on a full disk, segments that it skipped before are worth
	 * compacting. */
	committer->quiet_stale_bytes = 0;
	ary_diag(ARY_DIAG_ERROR, "disk_full",
		 "free_bytes=%" PRIu64 " reserve_bytes=%" PRIu64
		 " hint=\"writes are refused, deletes are accepted; free some space, or delete "
		 "keys and compact\"",
		 store->space->free_bytes, ary_space_reserve_after(store, 0));
}

bool ary_room_is_left(struct ary_store *store)
{
	bool is_follower = atomic_load(&store->is_follower);
	ary_space_refresh(store, now_ns(store));
	if (is_follower ? is_obtainable(store, store->space->refused_bytes + FOLLOWER_MARGIN_BYTES)
			: admits(store, SHORT_BYTES))
		return is_follower || !atomic_load(&store->disk_full);
	ary_room_set_disk_full(store);
	return false;
}

/* A nearly full disk accepts short values and refuses long ones, so the state "disk full" could
 * flap. Therefore the log message `disk_has_room` is written only when no write has been refused
 * for a while. */
void ary_room_probe(struct ary_store *store)
{
	if (now_ns(store) < store->space->probe_ns)
		return;
	ary_space_refresh(store, now_ns(store));
	if (admits(store, store->options.batch_bytes_max))
		atomic_store(&store->disk_full, false);
	if (atomic_load(&store->disk_full))
		return;
	store->committer.full_logged = false;
	ary_diag(ARY_DIAG_INFO, "disk_has_room",
		 "free_bytes=%" PRIu64 " hint=\"writes are accepted again\"",
		 store->space->free_bytes);
}
