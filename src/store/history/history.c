/* SPDX-License-Identifier: MIT */
#include "store/history/history.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/core/state.h"
#include "store/history/history_private.h"
#include "store/history/jumps.h"
#include "store/history/search.h"
#include "store/history/value.h"
#include "store/placement/placement.h"

enum ary_status ary_past_open(struct ary_store *store, const atomic_bool *stopped,
			      struct ary_past **out, struct ary_error *err)
{
	struct ary_past *past = ary_try_alloc_zeroed(sizeof(*past));
	if (past == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read the past");
	past->store = store;
	enum ary_status status = ary_past_files_open(store, stopped, &past->files, err);
	if (status != ARY_OK) {
		free(past);
		return status;
	}
	*out = past;
	return ARY_OK;
}

void ary_past_watch(struct ary_past *past, bool (*is_abandoned)(void *context), void *context)
{
	past->files->is_abandoned = is_abandoned;
	past->files->abandoned_context = context;
}

void ary_past_close(struct ary_past *past)
{
	if (past == NULL)
		return;
	ary_past_files_unref(past->files);
	free(past);
}

struct ary_past_moment ary_past_since(const struct ary_past *past)
{
	const struct ary_history *history = &past->files->history;
	if (history->since > past->since.seq)
		return (struct ary_past_moment){.seq = history->since,
						.time_ms = history->since_ms};
	return past->since;
}

enum ary_status ary_past_begin_at(struct ary_past *past, uint64_t seq, struct ary_error *err)
{
	struct ary_past_change change = {0};
	if (seq <= ary_past_since(past).seq)
		return ARY_OK;
	enum ary_status status =
		ary_past_search_seq(past->files, ary_min_u64(seq, past->files->last), &change, err);
	if (status == ARY_OK)
		past->since = (struct ary_past_moment){.seq = seq, .time_ms = change.time_ms};
	return status;
}

/* Finds out whether KEY lives here. *ARRIVED_OUT: the seq with which it came; 0: it always did. */
static enum ary_status find_place(struct ary_past *past, struct ary_bytes key,
				  uint64_t *arrived_out, struct ary_error *err)
{
	enum ary_status status = ary_places_check(past->store, key);
	if (status != ARY_OK)
		return ary_fail(err, status, "%s", ary_status_text(status));
	struct ary_places *places = ary_places_hold(past->store);
	*arrived_out = ary_places_find(places, key)->since;
	ary_places_release(places);
	return ary_past_begin_at(past, *arrived_out, err);
}

/* ---- Moments ---- */

/* Lets `since` be no earlier than the last restore. *SEQ_OUT is its first change, or 0. */
static enum ary_status begin_at_restore(struct ary_past *past, uint64_t *seq_out,
					struct ary_error *err)
{
	struct ary_past_change first;
	enum ary_status status = ary_past_jumps_find_restore(past->files, &first, err);
	if (status != ARY_OK)
		return status;
	if (first.seq > past->since.seq)
		past->since = (struct ary_past_moment){.seq = first.seq, .time_ms = first.time_ms};
	*seq_out = first.seq;
	return ARY_OK;
}

/* A backup does not say what its keys had earlier. SEQ is the revision that this store had. */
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

/* The clocks of nodes may differ by so much without a refusal. */
enum { CLOCK_SKEW_MS = 60 * 1000 };

/* Notes in AT which changes before it have a later time. A change from the future is not in doubt:
 * its time is wrong, or the present clock is. But then it cannot be where the past ends. */
static enum ary_status check_clock(struct ary_past *past, struct ary_past_moment *at,
				   struct ary_error *err)
{
	struct ary_past_change next;
	struct ary_past_disorder disorder = {
		.last = at->seq,
		.after_ms = at->time_ms,
		.until_ms = ary_wall_ms(past->store->options.env) + CLOCK_SKEW_MS,
	};
	enum ary_status status = ary_past_search_after(past->files, at->seq, &next, err);
	if (status == ARY_OK && next.time_ms > disorder.until_ms) {
		past->since = (struct ary_past_moment){.seq = next.seq, .time_ms = next.time_ms};
		return ary_fail(err, ARY_FORGOTTEN,
				"revision %" PRIu64
				" has a time in the future, so a clock is or was "
				"wrong; ask for a revision instead of a time",
				next.seq);
	}
	if (status == ARY_OK)
		status = ary_past_search_disorder(past->files, &disorder, err);
	at->doubtful = disorder.first;
	at->clear_ms = disorder.latest_ms;
	return status;
}

enum ary_status ary_past_refuse_doubtful(struct ary_past *past, const struct ary_past_moment *at,
					 struct ary_error *err)
{
	past->since = (struct ary_past_moment){.seq = at->seq, .time_ms = at->clear_ms};
	return ary_fail(err, ARY_FORGOTTEN,
			"the clock was set back, so that time may mean any revision from %" PRIu64
			" to %" PRIu64 "; ask for a revision instead of a time",
			at->doubtful - 1, at->seq);
}

/* The state at TIME_MS is that after the last change which is not later. */
static enum ary_status find_time(struct ary_past *past, uint64_t time_ms,
				 struct ary_past_moment *out, struct ary_error *err)
{
	const struct ary_history *history = &past->files->history;
	struct ary_past_change change;
	uint64_t restored = 0;
	enum ary_status status = ary_past_search_time(past->files, time_ms, &change, err);
	if (status == ARY_OK)
		status = begin_at_restore(past, &restored, err);
	if (status != ARY_OK)
		return status;
	uint64_t seq = ary_max_u64(change.seq, change.batch);
	/* The last one may be no longer there. */
	if (time_ms >= history->since_ms)
		seq = ary_max_u64(seq, history->since);
	if (seq < restored)
		return refuse_before_restore(seq >= history->since ? seq : 0, err);
	struct ary_past_moment at = {.seq = seq, .time_ms = time_ms};
	status = check_clock(past, &at, err);
	if (status == ARY_OK)
		*out = at;
	return status;
}

enum ary_status ary_past_find(struct ary_past *past, const struct ary_when *when,
			      struct ary_past_moment *out, struct ary_error *err)
{
	struct ary_past_files *files = past->files;
	struct ary_past_change change = {0};
	if (!when->is_seq)
		return find_time(past, when->number, out, err);
	if (when->number > files->last)
		return ary_fail(err, ARY_INVALID, "the last change has the number %" PRIu64,
				files->last);
	enum ary_status status = ary_past_search_seq(files, when->number, &change, err);
	if (status == ARY_OK)
		status = ary_past_jumps_check(files, when->number, change.seq, err);
	if (status == ARY_OK)
		*out = (struct ary_past_moment){.seq = ary_max_u64(when->number, change.batch),
						.time_ms = change.time_ms};
	return status;
}

/* ---- The lines of one key ---- */

struct version {
	uint64_t seq;
	struct ary_location place;
};

/* The newest lines of a key. There is room for twice as many as are wanted, and the older half is
 * dropped when it is full. */
struct versions {
	struct version *items; /* owned */
	size_t count;
	size_t wanted;
};

static int compare(const void *a, const void *b)
{
	const struct version *one = a;
	const struct version *other = b;
	return one->seq > other->seq ? -1 : one->seq < other->seq;
}

/* Keeps only the newest versions, in order. A line that is in two files counts once. */
static void settle(struct versions *versions)
{
	size_t kept = 0;
	if (versions->count > 0)
		qsort(versions->items, versions->count, sizeof(*versions->items), compare);
	for (size_t i = 0; i < versions->count && kept < versions->wanted; i++) {
		if (kept == 0 || versions->items[kept - 1].seq != versions->items[i].seq)
			versions->items[kept++] = versions->items[i];
	}
	versions->count = kept;
}

static enum ary_status take_version(void *context, const struct ary_past_line *line,
				    struct ary_error *err)
{
	struct versions *versions = context;
	(void)err;
	if (versions->count == 2 * versions->wanted)
		settle(versions);
	versions->items[versions->count++] =
		(struct version){.seq = line->record->seq, .place = line->place};
	return ARY_OK;
}

/* Finds the newest lines of KEY, up to seq LAST. The caller frees `items`. */
static enum ary_status find_versions(struct ary_past_files *files, struct ary_bytes key,
				     uint64_t last, struct versions *versions,
				     struct ary_error *err)
{
	static const struct ary_hash_secret secret;
	const struct ary_entry wanted = {.seq = 0};
	struct ary_index *keys = ary_index_create(&secret);
	struct ary_entry old;
	bool had;
	versions->items = ary_try_alloc(2 * versions->wanted * sizeof(*versions->items));
	enum ary_status status = versions->items != NULL
					 ? ary_index_put(keys, key, &wanted, &had, &old)
					 : ARY_NO_MEMORY;
	if (status == ARY_OK)
		status = ary_past_search(files, keys, last, versions->wanted, take_version,
					 versions, err);
	else
		(void)ary_fail(err, status, "no memory for the versions of a key");
	ary_index_destroy(keys);
	settle(versions);
	return status;
}

enum ary_status ary_past_versions(struct ary_past *past, struct ary_bytes key,
				  struct ary_past_page *page, ary_past_version visit, void *context,
				  struct ary_error *err)
{
	struct versions versions = {.wanted = page->limit + 1};
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	uint64_t arrived;
	uint64_t restored;
	enum ary_status status = find_place(past, key, &arrived, err);
	if (status == ARY_OK)
		status = begin_at_restore(past, &restored, err);
	if (status == ARY_OK)
		status = find_versions(past->files, key, page->before - 1, &versions, err);
	for (size_t i = 0; status == ARY_OK && i < versions.count && i < page->limit; i++) {
		struct ary_record record;
		status = ary_past_files_read(past->files, &versions.items[i].place, &line, &scratch,
					     &record, err);
		if (status == ARY_OK && !visit(context, &record))
			status = ary_fail(err, ARY_NO_MEMORY, "no memory for a version");
		/* Its file is gone, and `since` says so. */
		if (status == ARY_FORGOTTEN)
			status = ARY_OK;
	}
	page->has_more = versions.count > page->limit;
	ary_buf_release(&line);
	ary_buf_release(&scratch);
	free(versions.items);
	return status;
}

/* ---- One value ---- */

/* Reads the present value of KEY, if it is the one of that moment. */
static enum ary_status get_present(struct ary_past *past, struct ary_bytes key,
				   const struct ary_past_moment *at, struct ary_value *out,
				   struct ary_error *err)
{
	struct ary_value value;
	enum ary_status status = ary_store_get(past->store, key, &value, err);
	if (status != ARY_OK)
		return status;
	if (value.seq <= ary_past_sure_seq(at)) {
		ary_block_copy(out, &value, sizeof(value));
		return ARY_OK;
	}
	ary_value_release(&value);
	return ary_fail(err, ARY_NOT_FOUND, "the key was written since");
}

/* Reads the value that the newest of VERSIONS has set. NOT_FOUND: it has set none, or that had
 * expired. */
static enum ary_status get_version(struct ary_past_files *files, const struct versions *versions,
				   const struct ary_past_moment *at, struct ary_value *out,
				   struct ary_error *err)
{
	struct ary_value value;
	if (versions->count == 0)
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	enum ary_status status = ary_past_value_read(files, &versions->items[0].place, &value, err);
	if (status != ARY_OK)
		return status;
	if (value.about.expires_ms == 0 || value.about.expires_ms > at->time_ms) {
		ary_block_copy(out, &value, sizeof(value));
		return ARY_OK;
	}
	ary_value_release(&value);
	return ary_fail(err, ARY_NOT_FOUND, "the value had expired");
}

enum ary_status ary_past_read(struct ary_past_files *files, struct ary_bytes key,
			      const struct ary_past_moment *at, struct ary_value *out,
			      struct ary_error *err)
{
	struct versions versions = {.wanted = 1};
	enum ary_status status = find_versions(files, key, at->seq, &versions, err);
	if (status == ARY_OK && at->seq < files->history.since)
		status = ary_fail(err, ARY_FORGOTTEN, "a history file was removed meanwhile");
	if (status == ARY_OK)
		status = get_version(files, &versions, at, out, err);
	free(versions.items);
	return status;
}

/* FORGOTTEN: KEY may have a change that is in doubt AT a moment. */
static enum ary_status check_doubt(struct ary_past *past, struct ary_bytes key,
				   const struct ary_past_moment *at, struct ary_error *err)
{
	struct versions versions = {.wanted = 1};
	if (at->doubtful == 0)
		return ARY_OK;
	enum ary_status status = find_versions(past->files, key, at->seq, &versions, err);
	if (status == ARY_OK && (at->doubtful <= ary_past_since(past).seq ||
				 (versions.count > 0 && versions.items[0].seq >= at->doubtful)))
		status = ary_past_refuse_doubtful(past, at, err);
	free(versions.items);
	return status;
}

enum ary_status ary_past_get(struct ary_past *past, struct ary_bytes key,
			     const struct ary_past_moment *at, struct ary_value *out,
			     struct ary_error *err)
{
	uint64_t arrived = 0;
	enum ary_status status = find_place(past, key, &arrived, err);
	if (status == ARY_OK && at->seq < arrived)
		return ary_fail(err, ARY_FORGOTTEN, "the key lived in another store at that time");
	if (status == ARY_OK)
		status = get_present(past, key, at, out, err);
	if (status != ARY_NOT_FOUND)
		return status;
	if (at->seq < past->files->history.since)
		return ary_fail(err, ARY_FORGOTTEN,
				"the key has changed since that time, or has no value");
	status = check_doubt(past, key, at, err);
	return status == ARY_OK ? ary_past_read(past->files, key, at, out, err) : status;
}
