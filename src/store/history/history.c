/* SPDX-License-Identifier: MIT */
#include "store/history/history.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "change/restoring.h"
#include "store/commit/append.h"
#include "store/core/state.h"
#include "store/history/history_private.h"
#include "store/history/jumps.h"
#include "store/history/lookup.h"
#include "store/history/newest.h"
#include "store/history/search.h"
#include "store/history/value.h"
#include "store/placement/placement.h"

enum ary_status ary_history_open(struct ary_store *store, const atomic_bool *stopped,
				 struct ary_history **out, struct ary_error *err)
{
	struct ary_history *history = ary_try_alloc_zeroed(sizeof(*history));
	if (history == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read the history");
	history->store = store;
	enum ary_status status = ary_history_files_open(store, stopped, &history->files, err);
	if (status != ARY_OK) {
		free(history);
		return status;
	}
	*out = history;
	return ARY_OK;
}

void ary_history_set_abandon_check(struct ary_history *history, bool (*is_abandoned)(void *context),
				   void *context)
{
	history->files->is_abandoned = is_abandoned;
	history->files->abandoned_context = context;
}

void ary_history_close(struct ary_history *history)
{
	if (history == NULL)
		return;
	ary_history_files_unref(history->files);
	free(history);
}

struct ary_history_point ary_history_since(const struct ary_history *history)
{
	const struct ary_archive *archive = &history->files->archive;
	if (archive->since > history->since.seq)
		return (struct ary_history_point){.seq = archive->since,
						  .time_ms = archive->since_ms};
	return history->since;
}

enum ary_status ary_history_begin_at(struct ary_history *history, uint64_t seq,
				     struct ary_error *err)
{
	struct ary_history_stamp change = {0};
	if (seq <= ary_history_since(history).seq)
		return ARY_OK;
	enum ary_status status = ary_history_search_seq(history->files,
							ary_min_u64(seq, history->files->last),
							&change, err);
	if (status == ARY_OK)
		history->since = (struct ary_history_point){.seq = seq, .time_ms = change.time_ms};
	return status;
}

void ary_history_raise_since(struct ary_history *history, struct ary_horizon horizon)
{
	if (horizon.seq > history->since.seq)
		history->since =
			(struct ary_history_point){.seq = horizon.seq, .time_ms = horizon.time_ms};
}

uint64_t ary_history_begin_at_prefix(struct ary_history *history, struct ary_bytes key)
{
	struct ary_horizon horizon = ary_horizons_find(&history->files->archive.horizons, key);
	ary_history_raise_since(history, horizon);
	return horizon.seq;
}

bool ary_history_is_foreign(struct ary_store *store, const struct ary_placements *placements,
			    struct ary_bytes key)
{
	/* The restore flag is not data, in any store. */
	if (ary_restoring_is_key(key))
		return atomic_load(&store->is_restoring);
	return placements != NULL &&
	       (ary_placements_find(placements, key)->state != ARY_PLACEMENT_HERE ||
		ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)));
}

enum ary_status ary_history_refuse_excepted(struct ary_error *err)
{
	return ary_fail(err, ARY_FORGOTTEN,
			"the history of that time was not kept, because of --history-except");
}

/* Checks that this shard owns KEY. If KEY migrated here, raises the history horizon to that
 * migration. Sets *MIGRATED_SEQ_OUT to the seq of the migration, or to 0 if KEY was always here. */
static enum ary_status check_placement(struct ary_history *history, struct ary_bytes key,
				       uint64_t *migrated_seq_out, struct ary_error *err)
{
	enum ary_status status = ary_placements_check(history->store, key);
	if (status != ARY_OK)
		return ary_fail(err, status, "%s", ary_status_text(status));
	struct ary_placements *placements = ary_placements_hold(history->store);
	*migrated_seq_out = ary_placements_history_since(placements, key, true);
	ary_placements_release(placements);
	return ary_history_begin_at(history, *migrated_seq_out, err);
}

/* ---- Points in time ---- */

/* Raises the history horizon `since` to the last restore of a backup. Sets *SEQ_OUT to the seq of
 * the first change of that restore, or to 0 if there was no restore. */
static enum ary_status begin_at_restore(struct ary_history *history, uint64_t *seq_out,
					struct ary_error *err)
{
	struct ary_history_stamp first;
	enum ary_status status = ary_history_jumps_find_restore(history->files, &first, err);
	if (status != ARY_OK)
		return status;
	ary_history_raise_since(history,
				(struct ary_horizon){.seq = first.seq, .time_ms = first.time_ms});
	*seq_out = first.seq;
	return ARY_OK;
}

/* Fails a history query whose point in time is before the last restore of a backup, because a
 * backup has no history. SEQ is the revision that this store had at the queried time; 0:
 * unknown. */
static enum ary_status refuse_before_restore(uint64_t seq, struct ary_error *err)
{
	if (seq == 0)
		return ary_fail(err, ARY_FORGOTTEN,
				"a backup was restored into this store after that time");
	return ary_fail(err, ARY_FORGOTTEN,
			"a backup was restored into this store after that time; for the state "
			"without the backup, ask for revision %" PRIu64,
			seq);
}

/* The tolerated clock skew between nodes: a change may be this far in the future. */
enum { CLOCK_SKEW_MS = 60 * 1000 };

/* Checks whether the clock was set back around the point AT. A change is ambiguous if its seq is at
 * most `at->seq`, but its time is after `at->time_ms`. Sets `at->ambiguous_seq` to the seq of the
 * first such change.
 *
 * A change whose time is in the future does not count as ambiguous: either its time or the current
 * clock is wrong. Fails with FORGOTTEN if such a change directly follows AT. */
static enum ary_status check_clock(struct ary_history *history, struct ary_history_point *at,
				   struct ary_error *err)
{
	struct ary_history_stamp next;
	struct ary_history_disorder disorder = {
		.last = at->seq,
		.after_ms = at->time_ms,
		.until_ms = ary_wall_ms(history->store->options.env) + CLOCK_SKEW_MS,
	};
	enum ary_status status = ary_history_search_after(history->files, at->seq, &next, err);
	if (status == ARY_OK && next.time_ms > disorder.until_ms) {
		history->since =
			(struct ary_history_point){.seq = next.seq, .time_ms = next.time_ms};
		return ary_fail(err, ARY_FORGOTTEN,
				"revision %" PRIu64
				" has a time in the future, so a clock is or was "
				"wrong; ask for a revision instead of a time",
				next.seq);
	}
	if (status == ARY_OK)
		status = ary_history_search_disorder(history->files, &disorder, err);
	at->ambiguous_seq = disorder.first;
	at->unambiguous_ms = disorder.latest_ms;
	return status;
}

enum ary_status ary_history_refuse_ambiguous(struct ary_history *history,
					     const struct ary_history_point *at,
					     struct ary_error *err)
{
	history->since = (struct ary_history_point){.seq = at->seq, .time_ms = at->unambiguous_ms};
	return ary_fail(err, ARY_FORGOTTEN,
			"the clock was set back, so that time may mean any revision from %" PRIu64
			" to %" PRIu64 "; ask for a revision instead of a time",
			at->ambiguous_seq - 1, at->seq);
}

/* Resolves TIME_MS to the state after the last change made at or before that time. */
static enum ary_status find_time(struct ary_history *history, uint64_t time_ms,
				 struct ary_history_point *out, struct ary_error *err)
{
	const struct ary_archive *archive = &history->files->archive;
	struct ary_history_stamp change;
	uint64_t restored = 0;
	enum ary_status status = ary_history_search_time(history->files, time_ms, &change, err);
	if (status == ARY_OK)
		status = begin_at_restore(history, &restored, err);
	if (status != ARY_OK)
		return status;
	uint64_t seq = ary_max_u64(change.seq, change.batch);
	/* The search may have missed the last change before TIME_MS, because changes up to the
	 * history horizon `since` may be gone. So the result is at least the horizon. */
	if (time_ms >= archive->since_ms)
		seq = ary_max_u64(seq, archive->since);
	struct ary_horizon horizon;
	for (size_t i = 0; ary_horizons_next(&archive->horizons, &i, &horizon);) {
		if (time_ms >= horizon.time_ms)
			seq = ary_max_u64(seq, horizon.seq);
	}
	/* The first change of a restore may have been omitted. */
	if (time_ms >= archive->horizons.summary.restored_ms)
		seq = ary_max_u64(seq, archive->horizons.summary.restored_seq);
	if (seq < restored)
		return refuse_before_restore(seq >= archive->since ? seq : 0, err);
	struct ary_history_point at = {.seq = seq, .time_ms = time_ms};
	status = check_clock(history, &at, err);
	if (status == ARY_OK)
		*out = at;
	return status;
}

/* Completes AT, a revision whose change may have been omitted from the archive. BEFORE is the seq
 * of the last known change before AT. A record names only the end of its batch, so it may be
 * unknown whether AT includes the next batch: FORGOTTEN. With IS_BEFORE, AT includes none of it. */
static enum ary_status resolve_omitted(struct ary_history *history, uint64_t before, bool is_before,
				       struct ary_history_point *at, struct ary_error *err)
{
	const struct ary_archive *archive = &history->files->archive;
	struct ary_history_stamp next;
	enum ary_status status = ary_history_search_after(history->files, at->seq, &next, err);
	if (status != ARY_OK)
		return status;
	at->latest_ms = next.seq > 0 ? next.time_ms : atomic_load(&history->store->last_ms);
	/* A batch has no gaps. So if it has AT, it also has the omitted line just before NEXT. */
	if (next.batch == 0 || next.batch - at->seq >= ARY_BATCH_WRITES_MAX ||
	    next.seq - 1 > archive->horizons.summary.batch_seq || at->seq == archive->since)
		return ARY_OK;
	before = ary_max_u64(before, archive->since);
	if (is_before) {
		at->seq = ary_min_u64(at->seq, before);
		return ARY_OK;
	}
	history->since = (struct ary_history_point){.seq = next.seq, .time_ms = next.time_ms};
	return ary_fail(err, ARY_FORGOTTEN,
			"revision %" PRIu64 " was not kept, and may be part of a transaction; "
			"ask for %" PRIu64 " (before it) or %" PRIu64 " (after it)",
			at->seq, before, next.batch);
}

enum ary_status ary_history_revision(struct ary_history *history,
				     const struct ary_point_in_time *when, uint64_t *out,
				     struct ary_error *err)
{
	struct ary_history_stamp change;
	*out = ary_less_u64(when->number, when->is_before ? 1 : 0);
	if (!when->is_before)
		return ARY_OK;
	enum ary_status status = ary_history_search_seq(history->files, *out, &change, err);
	if (status != ARY_OK || change.batch <= *out)
		return status;
	/* A record names only the end of its batch. So the start takes a binary search. */
	const uint64_t batch = change.batch;
	uint64_t inside = *out;
	*out = ary_less_u64(batch, ARY_BATCH_WRITES_MAX);
	while (status == ARY_OK && *out + 1 < inside) {
		uint64_t middle = *out + (inside - *out) / 2;
		status = ary_history_search_seq(history->files, middle, &change, err);
		if (change.batch == batch)
			inside = middle;
		else
			*out = middle;
	}
	return status;
}

enum ary_status ary_history_resolve(struct ary_history *history,
				    const struct ary_point_in_time *when,
				    struct ary_history_point *out, struct ary_error *err)
{
	struct ary_history_files *files = history->files;
	struct ary_history_stamp change = {0};
	if (!when->is_seq)
		return find_time(history, when->number, out, err);
	if (when->number > files->last)
		return ary_fail(err, ARY_INVALID, "the latest revision is %" PRIu64, files->last);
	uint64_t seq;
	enum ary_status status = ary_history_revision(history, when, &seq, err);
	if (status == ARY_OK)
		status = ary_history_search_seq(files, seq, &change, err);
	if (status == ARY_OK)
		status = ary_history_jumps_check(files, seq, change.seq, err);
	struct ary_history_point at = {.seq = ary_max_u64(seq, change.batch),
				       .time_ms = change.time_ms,
				       .is_revision = true};
	if (status == ARY_OK && ary_max_u64(change.seq, change.batch) < at.seq &&
	    change.seq < ary_horizons_latest(&files->archive.horizons).seq)
		status = resolve_omitted(history, change.seq, when->is_before, &at, err);
	if (status == ARY_OK)
		*out = at;
	return status;
}

/* ---- The versions of one key ---- */

/* Finds the newest versions of KEY, up to seq LAST. The caller releases VERSIONS. */
static enum ary_status find_versions(struct ary_history_files *files, struct ary_bytes key,
				     uint64_t last, struct ary_newest *versions,
				     struct ary_error *err)
{
	static const struct ary_hash_secret secret;
	const struct ary_entry wanted = {.seq = 0};

	if (key.size > ARY_INDEX_KEY_BYTES_MAX)
		return ARY_OK;
	struct ary_index *keys = ary_index_create(&secret);
	struct ary_entry old;
	bool had;
	enum ary_status status = ary_index_put(keys, key, &wanted, &had, &old);
	if (status == ARY_OK)
		status = ary_lookup_keys(files, &(struct ary_history_keys){.prefix = key}, keys,
					 last, versions->wanted, ary_newest_add, versions, err);
	else
		(void)ary_fail(err, status, "no memory for the versions of a key");
	ary_index_destroy(keys);
	ary_newest_sort(versions);
	return status;
}

enum ary_status ary_history_versions(struct ary_history *history, struct ary_bytes key,
				     struct ary_history_page *page, ary_history_version_visit visit,
				     void *context, struct ary_error *err)
{
	struct ary_newest versions = {.wanted = page->limit + 1};
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	uint64_t migrated_seq;
	uint64_t restored;
	(void)ary_history_begin_at_prefix(history, key);
	enum ary_status status = check_placement(history, key, &migrated_seq, err);
	if (status == ARY_OK)
		status = begin_at_restore(history, &restored, err);
	if (status == ARY_OK)
		status = find_versions(history->files, key, page->before - 1, &versions, err);
	for (size_t i = 0; status == ARY_OK && i < versions.count && i < page->limit; i++) {
		struct ary_record record;
		status = ary_history_files_read(history->files, &versions.items[i].location, &line,
						&scratch, &record, err);
		/* The key has been at another shard since, so its history begins later. */
		if (status == ARY_OK && ary_archive_is_placeholder(&record))
			versions.count = i;
		else if (status == ARY_OK && !visit(context, &record))
			status = ary_fail(err, ARY_NO_MEMORY, "no memory for a version");
		/* Skip a version whose archive file is gone. The caller can tell that from the
		 * history horizon, which has risen. */
		if (status == ARY_FORGOTTEN)
			status = ARY_OK;
	}
	page->has_more = versions.count > page->limit;
	ary_buf_release(&line);
	ary_buf_release(&scratch);
	ary_newest_release(&versions);
	return status;
}

/* ---- One value ---- */

/* Fast path of a point-in-time read: if KEY has not changed since AT, reads its current value.
 * Otherwise fails with NOT_FOUND. */
static enum ary_status get_current(struct ary_history *history, struct ary_bytes key,
				   const struct ary_history_point *at, struct ary_value *out,
				   struct ary_error *err)
{
	struct ary_value value;
	enum ary_status status = ary_store_get(history->store, key, &value, err);
	if (status != ARY_OK)
		return status;
	if (value.seq <= ary_history_unambiguous_seq(at)) {
		ary_block_copy(out, &value, sizeof(value));
		return ARY_OK;
	}
	ary_value_release(&value);
	return ary_fail(err, ARY_NOT_FOUND, "the key was written since");
}

/* Reads the value of the newest of VERSIONS. NOT_FOUND if there is no version, if it is a
 * tombstone, or if the value had expired at AT. */
static enum ary_status get_version(struct ary_history_files *files,
				   const struct ary_newest *versions,
				   const struct ary_history_point *at, struct ary_value *out,
				   struct ary_error *err)
{
	struct ary_value value;
	if (versions->count == 0)
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	enum ary_status status =
		ary_history_value_read(files, &versions->items[0].location, &value, err);
	if (status != ARY_OK)
		return status;
	uint64_t expires_ms = value.attributes.expires_ms;
	if (expires_ms == 0 || expires_ms > ary_max_u64(at->time_ms, at->latest_ms)) {
		ary_block_copy(out, &value, sizeof(value));
		return ARY_OK;
	}
	ary_value_release(&value);
	if (expires_ms > at->time_ms)
		return ary_fail(err, ARY_FORGOTTEN,
				"the value expired near that revision, whose time was not kept; "
				"ask for a time instead");
	return ary_fail(err, ARY_NOT_FOUND, "the value had expired");
}

enum ary_status ary_history_read(struct ary_history_files *files, struct ary_bytes key,
				 const struct ary_history_point *at, struct ary_value *out,
				 struct ary_error *err)
{
	struct ary_newest versions = {.wanted = 1};
	enum ary_status status = find_versions(files, key, at->seq, &versions, err);
	if (status == ARY_OK && at->seq < files->archive.since)
		status = ary_fail(err, ARY_FORGOTTEN, "a history file was removed meanwhile");
	if (status == ARY_OK)
		status = get_version(files, &versions, at, out, err);
	ary_newest_release(&versions);
	return status;
}

enum ary_status ary_history_check_restored(struct ary_history *history,
					   const struct ary_history_point *at,
					   struct ary_error *err)
{
	const struct ary_bytes key = ary_bytes_of(ARY_RESTORING_KEY);
	struct ary_newest last = {.wanted = 1};
	struct ary_value value = {.seq = 0};
	/* A seq jump precedes the flag, so most stores need no search. */
	if (at->seq < ARY_SEQ_JUMP_MIN)
		return ARY_OK;
	enum ary_status status = ary_history_read(history->files, key, at, &value, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	bool is_flag = ary_restoring_is_flag(key, value.value);
	ary_value_release(&value);
	if (!is_flag)
		return ARY_OK;
	status = find_versions(history->files, key, history->files->last, &last, err);
	if (status == ARY_OK && last.count > 0)
		status = ary_history_begin_at(history, last.items[0].seq, err);
	ary_newest_release(&last);
	if (status != ARY_OK)
		return status;
	return ary_fail(err, ARY_FORGOTTEN,
			"a restore had not finished at that time, so the store lacked keys");
}

/* If the clock was set back, the time of AT has occurred more than once. Fails with FORGOTTEN if
 * KEY may have changed in between, so that its value at that time is ambiguous. */
static enum ary_status check_ambiguity(struct ary_history *history, struct ary_bytes key,
				       const struct ary_history_point *at, struct ary_error *err)
{
	struct ary_newest versions = {.wanted = 1};
	if (at->ambiguous_seq == 0)
		return ARY_OK;
	enum ary_status status = find_versions(history->files, key, at->seq, &versions, err);
	if (status == ARY_OK &&
	    (at->ambiguous_seq <= ary_history_since(history).seq ||
	     (versions.count > 0 && versions.items[0].seq >= at->ambiguous_seq)))
		status = ary_history_refuse_ambiguous(history, at, err);
	ary_newest_release(&versions);
	return status;
}

/* AT is before the horizon of a prefix of KEY, so any version may be missing. Fails with FORGOTTEN
 * unless AT is the very revision of a version that is still there. */
static enum ary_status check_excepted(struct ary_history *history, struct ary_bytes key,
				      const struct ary_history_point *at, struct ary_error *err)
{
	struct ary_newest versions = {.wanted = 1};
	if (!at->is_revision)
		return ary_history_refuse_excepted(err);
	enum ary_status status = find_versions(history->files, key, at->seq, &versions, err);
	if (status == ARY_OK && (versions.count == 0 || versions.items[0].seq != at->seq))
		status = ary_history_refuse_excepted(err);
	ary_newest_release(&versions);
	return status;
}

enum ary_status ary_history_get(struct ary_history *history, struct ary_bytes key,
				const struct ary_history_point *at, struct ary_value *out,
				struct ary_error *err)
{
	uint64_t migrated_seq = 0;
	uint64_t excepted_seq = ary_history_begin_at_prefix(history, key);
	enum ary_status status = check_placement(history, key, &migrated_seq, err);
	if (status == ARY_OK && at->seq < migrated_seq)
		return ary_fail(err, ARY_FORGOTTEN, "another shard owned the key at that time");
	if (status == ARY_OK)
		status = get_current(history, key, at, out, err);
	if (status != ARY_NOT_FOUND)
		return status;
	if (at->seq < history->files->archive.since)
		return ary_fail(err, ARY_FORGOTTEN,
				"the key has changed since that time, or has no value");
	status = at->seq < excepted_seq ? check_excepted(history, key, at, err)
					: check_ambiguity(history, key, at, err);
	return status == ARY_OK ? ary_history_read(history->files, key, at, out, err) : status;
}
