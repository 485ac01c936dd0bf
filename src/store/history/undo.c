/* SPDX-License-Identifier: MIT */
#include "store/history/undo.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "base/number.h"
#include "change/feed_line.h"
#include "change/restoring.h"
#include "log/lock_mark.h"
#include "store/core/state.h"
#include "store/core/upload.h"
#include "store/feed/feed.h"
#include "store/feed/store_id.h"
#include "store/history/excepted.h"
#include "store/history/history_private.h"
#include "store/history/search.h"
#include "store/history/undo_private.h"
#include "store/history/value.h"
#include "store/placement/placement.h"

enum {
	KEYS_MAX = 1000000,
	/* ary_history_changes_next returns once its output has reached this size. */
	TEXT_BYTES = 256 * 1024,
	/* ary_history_changes_next returns after at most this many steps, so that other queries get
	 * their turn. */
	STEPS_MAX = 4096,
};

/* ---- Pagination ---- */

static bool encode_point(const struct ary_history_point *point, struct ary_buf *out)
{
	return ary_buf_printf(out, "%" PRIu64 ".%" PRIu64 ".", point->seq, point->time_ms);
}

/* Writes the cursor for the next page, if there is one: the resolved points in time, and the first
 * key that was left out. The points are needed because a relative time such as `2h` changes with
 * each request. */
static bool encode_cursor(const struct ary_history_changes *changes, struct ary_buf *out)
{
	const struct ary_buf *key = &changes->keys.to;
	return !changes->options.is_page || key->size == 0 ||
	       (encode_point(&changes->at, out) &&
		(!changes->options.has_until || encode_point(&changes->now, out)) &&
		ary_base64url_encode(ary_buf_view(key), out));
}

/* Takes a point in time off the beginning of *REST. */
static bool parse_point(struct ary_bytes *rest, struct ary_history_point *out)
{
	*out = (struct ary_history_point){.seq = 0};
	return ary_parse_u64(ary_bytes_cut(*rest, '.', rest), &out->seq) &&
	       ary_parse_u64(ary_bytes_cut(*rest, '.', rest), &out->time_ms);
}

static enum ary_status parse_cursor(struct ary_history_changes *changes, struct ary_error *err)
{
	struct ary_bytes rest = changes->options.next;
	if (parse_point(&rest, &changes->at) &&
	    (!changes->options.has_until || parse_point(&rest, &changes->now)) && rest.size > 0 &&
	    ary_base64url_decode(rest, &changes->keys.to) == ARY_OK)
		return ARY_OK;
	return ary_fail(err, ARY_INVALID, "next must be what the previous page gave as its next");
}

/* ---- Opening ---- */

/* Ends the search at the first change. */
static enum ary_status visit_ambiguous(void *context, const struct ary_history_line *line,
				       struct ary_error *err)
{
	(void)context;
	(void)line;
	return ary_fail(err, ARY_CONFLICT, "a change is in doubt");
}

/* Fails with FORGOTTEN if the state at AT is in doubt because the clock was set back: one of KEYS
 * may have a change that could be before or after AT. */
static enum ary_status check_ambiguity(struct ary_history *history,
				       const struct ary_history_keys *keys,
				       const struct ary_history_point *at, struct ary_error *err)
{
	if (at->ambiguous_seq == 0)
		return ARY_OK;
	enum ary_status status = ary_lookup_prefix(history->files, keys, at->ambiguous_seq, at->seq,
						   visit_ambiguous, NULL, err);
	if (status == ARY_CONFLICT ||
	    (status == ARY_OK && at->ambiguous_seq <= ary_history_since(history).seq))
		return ary_history_refuse_ambiguous(history, at, err);
	return status;
}

#define INCOMPLETE "the history of that time is incomplete"
#define MOVED INCOMPLETE ", because keys have moved to this shard since"

/* Refuses a time before the migration at MOVED_SEQ. Names its prefix, unless the client may read
 * none of those keys: the prefix may be the name of another client. */
static enum ary_status refuse_moved(const struct ary_placements *placements,
				    const struct ary_history_keys *keys, uint64_t moved_seq,
				    struct ary_error *err)
{
	struct ary_bytes moved = ary_placements_moved_prefix(placements, keys->prefix, moved_seq);

	if (moved.size == 0 || (keys->only != NULL && !ary_prefixes_overlap(keys->only, moved)))
		return ary_fail(err, ARY_FORGOTTEN, MOVED "; give a prefix that leaves them out");
	return ary_fail(err, ARY_FORGOTTEN, MOVED "; give a prefix that leaves out '%.*s'",
			(int)moved.size, (const char *)moved.data);
}

/* Raises `now` to `at`, unless a change is between them. A time resolves to the last change that is
 * kept, so it may seem to come before a revision whose change is gone. */
static enum ary_status raise_until(struct ary_history_changes *changes, struct ary_error *err)
{
	struct ary_history_stamp change = {.seq = 0};
	enum ary_status status =
		ary_history_search_seq(changes->files, changes->at.seq, &change, err);
	if (status == ARY_OK && change.seq > changes->now.seq)
		return ary_fail(err, ARY_INVALID, "until comes before diff");
	changes->now.seq = changes->at.seq;
	return status;
}

/* Sets `at`, and for `until` also `now`. */
static enum ary_status resolve(struct ary_history *history, struct ary_history_changes *changes,
			       struct ary_error *err)
{
	const struct ary_history_changes_options *options = &changes->options;
	if (options->next.size > 0)
		return parse_cursor(changes, err);
	enum ary_status status = ary_history_resolve(history, &options->when, &changes->at, err);
	if (status != ARY_OK || !options->has_until)
		return status;
	status = ary_history_resolve(history, &options->until, &changes->now, err);
	if (status == ARY_OK && changes->now.seq < changes->at.seq)
		status = raise_until(changes, err);
	return status == ARY_OK ? check_ambiguity(history, &options->keys, &changes->now, err)
				: status;
}

/* Checks that the history of the keys is complete from `at` on, and fills `excepted`. */
static enum ary_status check_known(struct ary_history *history, struct ary_history_changes *changes,
				   struct ary_error *err)
{
	const struct ary_history_keys *keys = &changes->options.keys;
	const struct ary_history_point *at = &changes->at;
	uint64_t kept_seq = ary_history_since(history).seq;
	uint64_t moved_seq = ary_placements_history_since(changes->placements, keys->prefix, false);
	enum ary_status status = ary_history_begin_at(history, moved_seq, err);
	if (status == ARY_OK)
		status = ary_excepted_find(history, keys, at, &changes->excepted, err);
	if (status == ARY_OK && at->seq < ary_history_since(history).seq)
		status = at->seq < kept_seq
				 ? ary_fail(err, ARY_FORGOTTEN, INCOMPLETE)
				 : refuse_moved(changes->placements, keys, moved_seq, err);
	if (status == ARY_OK)
		status = check_ambiguity(history, keys, at, err);
	if (status == ARY_OK && changes->options.next.size == 0 && !at->is_revision)
		status = ary_history_check_restored(history, at, err);
	return status;
}

enum ary_status ary_history_changes_open(struct ary_history *history,
					 const struct ary_history_changes_options *options,
					 struct ary_history_changes **out, struct ary_error *err)
{
	struct ary_history_changes *changes = ary_try_alloc_zeroed(sizeof(*changes));
	if (changes == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for changes");
	changes->store = history->store;
	changes->files = ary_history_files_ref(history->files);
	/* Get the placement map only after the history files were opened. Those files may have the
	 * deletes that clean up after a prefix has migrated to another shard. A map that is read
	 * afterwards shows that migration, so these deletes are not undone. */
	changes->placements = ary_placements_hold(history->store);
	changes->options = *options;
	changes->now = (struct ary_history_point){.seq = history->files->last,
						  .time_ms = ary_clock_now_ms(history->store)};
	changes->keys = (struct ary_changed_keys){
		.wanted = options->keys,
		.except = &changes->excepted,
		.max = options->keys_max > 0 ? options->keys_max : KEYS_MAX,
		.bytes_max = options->bytes_max,
		.bytes_min = options->bytes_min,
		.budget = options->budget,
	};
	enum ary_status status = resolve(history, changes, err);
	if (status == ARY_OK)
		status = check_known(history, changes, err);
	if (status == ARY_OK && options->kind == ARY_HISTORY_EXPORT)
		status = ary_history_export_begin(changes, err);
	if (status == ARY_OK)
		*out = changes;
	else
		ary_history_changes_close(changes);
	return status;
}

const struct ary_prefixes *ary_history_changes_excepted(const struct ary_history_changes *changes)
{
	return &changes->excepted;
}

void ary_history_changes_close(struct ary_history_changes *changes)
{
	if (changes == NULL)
		return;
	if (changes->has_value)
		ary_value_release(&changes->value);
	ary_feed_close(changes->feed);
	ary_changed_keys_release(&changes->keys);
	ary_history_files_unref(changes->later);
	ary_history_files_unref(changes->files);
	ary_placements_release(changes->placements);
	ary_prefixes_release(&changes->excepted);
	ary_buf_release(&changes->key);
	ary_buf_release(&changes->scratch);
	free(changes);
}

void ary_history_changes_set_abandon_check(struct ary_history_changes *changes,
					   bool (*is_abandoned)(void *context), void *context)
{
	changes->files->is_abandoned = is_abandoned;
	changes->files->abandoned_context = context;
}

enum ary_status ary_history_put_line(const struct ary_change *change, struct ary_buf *out,
				     struct ary_error *err)
{
	if (ary_change_encode(change, out))
		return ARY_OK;
	return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
}

static bool is_undo(const struct ary_history_changes *changes)
{
	return changes->options.kind == ARY_HISTORY_UNDO;
}

/* ---- Keys that have changed ---- */

/* Whether the history is still complete: no needed archive file was lost during the search. */
static bool is_all_known(const struct ary_history_changes *changes)
{
	return changes->files->archive.since <= changes->at.seq &&
	       (changes->later == NULL || changes->later->archive.since <= changes->files->last);
}

static enum ary_status collect(struct ary_history_changes *changes, struct ary_error *err)
{
	struct ary_changed_keys *keys = &changes->keys;
	uint64_t seq = changes->at.seq;
	const struct ary_history_changes_options *options = &changes->options;
	enum ary_status status = ary_changed_keys_begin(keys, changes->store->options.env, err);
	if (status == ARY_OK && options->kind == ARY_HISTORY_DIFF && !options->has_until)
		status = ary_changed_keys_add_expired(keys, changes->files, err);
	if (status == ARY_OK && options->kind == ARY_HISTORY_EXPORT)
		status = ary_history_export_add_later(changes, err);
	if (status == ARY_OK)
		status = ary_changed_keys_add(keys, changes->files, seq + 1, changes->now.seq, err);
	if (status == ARY_OK)
		status = ary_changed_keys_find_old(keys, changes->files, seq, err);
	if (status == ARY_OK && !is_all_known(changes))
		status = ary_fail(err, ARY_FORGOTTEN, "a compaction has dropped changes meanwhile");
	changes->has_keys = status == ARY_OK;
	changes->key.size = 0;
	return status;
}

enum ary_status ary_history_read_entry(struct ary_history_files *files,
				       const struct ary_entry *entry, uint64_t time_ms,
				       struct ary_value *out, struct ary_error *err)
{
	if (entry->location.size == 0)
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	enum ary_status status = ary_history_value_read(files, &entry->location, out, err);
	if (status != ARY_OK || ary_history_exists(out->attributes.expires_ms, time_ms))
		return status;
	ary_value_release(out);
	return ary_fail(err, ARY_NOT_FOUND, "the value had expired");
}

/* Reads into `changes->value` the value that `changes->key` had at the queried point in time. For
 * an undo, a value that would have expired by now counts as missing. */
static enum ary_status read_then(struct ary_history_changes *changes, struct ary_error *err)
{
	struct ary_entry then;
	uint64_t time_ms = changes->at.time_ms;
	if (is_undo(changes))
		time_ms = ary_max_u64(time_ms, changes->now.time_ms);
	if (!ary_index_get(changes->keys.then, ary_buf_view(&changes->key), &then))
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	enum ary_status status =
		ary_history_read_entry(changes->files, &then, time_ms, &changes->value, err);
	changes->has_value = status == ARY_OK;
	return status;
}

/* Whether the key of CHANGES holds a lock now, or held one at the queried point in time. NOW is the
 * key's current value, or NULL. */
static bool is_lock(const struct ary_history_changes *changes, const struct ary_value *now)
{
	struct ary_bytes key = ary_buf_view(&changes->key);
	return (now != NULL && ary_lock_mark_is_set(key, now->attributes.meta)) ||
	       (changes->has_value && ary_lock_mark_is_set(key, changes->value.attributes.meta));
}

/* Sets *SAME_OUT to whether the current value of `key`, whose index entry is NOW, equals its value
 * at the queried point in time. Sets *SEQ_OUT to the current revision, or to 0 if the key has no
 * value. A lock always counts as unchanged, because its value must go on naming its current
 * holder. */
static enum ary_status compare_now(struct ary_history_changes *changes, const struct ary_entry *now,
				   uint64_t *seq_out, bool *same_out, struct ary_error *err)
{
	/* Initialized only for clang-tidy, which does not know that ary_fail returns its status. */
	struct ary_value value = {.seq = 0};
	enum ary_status status =
		ary_history_read_entry(changes->files, now, changes->now.time_ms, &value, err);
	*seq_out = 0;
	*same_out = !changes->has_value || is_lock(changes, NULL);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	*seq_out = value.seq;
	*same_out = false;
	if (changes->has_value)
		status = ary_history_value_compare(&value, &changes->value, same_out, err);
	*same_out = *same_out || is_lock(changes, &value);
	ary_value_release(&value);
	return status;
}

/* Whether the undo line for a key with revision SEQ may need more memory than the key has now. */
static bool may_grow(const struct ary_history_changes *changes, uint64_t seq)
{
	return changes->has_value && (seq == 0 || changes->value.attributes.expires_ms != 0 ||
				      ary_value_is_large(&changes->value));
}

/* Begins the output for `changes->key`, whose last change is NOW. An undo writes nothing for a key
 * whose present value equals its old one. */
static enum ary_status begin_key(struct ary_history_changes *changes, const struct ary_entry *now,
				 struct ary_buf *out, struct ary_error *err)
{
	uint64_t seq = 0;
	bool skips = false;
	bool is_first_phase = is_undo(changes) && !changes->is_second_phase;
	if (ary_history_is_foreign(changes->store, changes->placements,
				   ary_buf_view(&changes->key)))
		return ARY_OK;
	if (changes->options.kind == ARY_HISTORY_DIFF)
		return ary_history_diff_key(changes, now, out, err);
	if (is_first_phase && now->location.size == 0)
		return ary_changed_keys_defer(&changes->keys, &changes->key, err);
	enum ary_status status = read_then(changes, err);
	if (status == ARY_NOT_FOUND)
		status = ARY_OK;
	if (status == ARY_OK && is_undo(changes))
		status = compare_now(changes, now, &seq, &skips, err);
	skips = skips || (changes->options.only_deleted && seq != 0);
	if (status == ARY_OK && !skips && is_first_phase && may_grow(changes, seq)) {
		status = ary_changed_keys_defer(&changes->keys, &changes->key, err);
		skips = true;
	}
	skips = skips || (changes->is_second_phase && !may_grow(changes, seq));
	if (status != ARY_OK)
		return status;
	if (changes->has_value &&
	    ary_restoring_is_flag(ary_buf_view(&changes->key), changes->value.value))
		skips = true;
	changes->set = (struct ary_change){
		.op = ARY_CHANGE_RM,
		.key = ary_buf_view(&changes->key),
		.has_if_seq = is_undo(changes),
		.if_seq = seq,
	};
	if (changes->has_value && skips) {
		ary_value_release(&changes->value);
		changes->has_value = false;
	} else if (changes->has_value) {
		changes->set.op = ARY_CHANGE_SET;
		changes->set.value = changes->value.value;
		changes->set.attributes = changes->value.attributes;
		changes->set.large = changes->value.large;
		changes->value_at = 0;
		changes->part = 0;
	} else if (!skips && is_undo(changes)) {
		return ary_history_put_line(&changes->set, out, err);
	}
	return ARY_OK;
}

/* Writes the next line of `value`: a Part, or the Set after the last Part. */
static enum ary_status put_value(struct ary_history_changes *changes, struct ary_buf *out,
				 struct ary_error *err)
{
	struct ary_value *value = &changes->value;
	struct ary_change part = {.op = ARY_CHANGE_PART,
				  .upload = value->large.upload,
				  .part = changes->part};
	if (ary_value_is_large(value) && changes->value_at < value->size) {
		enum ary_status status = ary_value_read(value, changes->value_at, &part.value, err);
		changes->value_at += part.value.size;
		changes->part++;
		return status == ARY_OK ? ary_history_put_line(&part, out, err) : status;
	}
	enum ary_status status = ary_history_put_line(&changes->set, out, err);
	ary_value_release(value);
	changes->has_value = false;
	return status;
}

/* Ends a range of an undo's first phase. That phase has no line for a deleted key, so it skips to
 * the next key with a value. The second phase begins if there is none. */
static enum ary_status end_first_phase_range(struct ary_history_changes *changes, bool *is_end_out,
					     struct ary_error *err)
{
	struct ary_changed_keys *keys = &changes->keys;
	enum ary_status status = ARY_OK;
	bool has_more = false;
	if (!changes->options.is_page)
		status = ary_changed_keys_skip_deleted(keys, &has_more, err);
	if (status != ARY_OK || has_more)
		return status;
	*is_end_out = keys->deferred.size == 0;
	changes->is_second_phase = true;
	changes->key.size = 0;
	changes->has_keys = !*is_end_out && ary_changed_keys_rewind(keys);
	return ARY_OK;
}

static enum ary_status step_keys(struct ary_history_changes *changes, struct ary_buf *out,
				 bool *is_end_out, struct ary_error *err)
{
	struct ary_entry now;
	if (!changes->has_keys)
		return collect(changes, err);
	if (changes->has_value)
		return put_value(changes, out, err);
	enum ary_status status = ary_changed_keys_next(&changes->keys, &changes->key, &now, err);
	if (status == ARY_OK)
		return begin_key(changes, &now, out, err);
	if (status != ARY_NOT_FOUND)
		return status;
	changes->has_keys = false;
	if (is_undo(changes) && !changes->is_second_phase)
		return end_first_phase_range(changes, is_end_out, err);
	*is_end_out = changes->options.is_page || changes->keys.to.size == 0;
	return ARY_OK;
}

/* ---- The end of the output ---- */

/* Writes the final Mark. After an export, the client can continue with the change feed from the seq
 * of this Mark. */
static enum ary_status put_mark(const struct ary_history_changes *changes, struct ary_buf *out,
				struct ary_error *err)
{
	const struct ary_history_changes_options *options = &changes->options;
	struct ary_buf next = {0};
	bool fits = encode_cursor(changes, &next);
	bool is_filtered = ary_history_keys_are_filtered(&options->keys);
	bool is_export = options->kind == ARY_HISTORY_EXPORT;
	const struct ary_history_point *state = is_export ? &changes->at : &changes->now;
	const struct ary_feed_mark mark = {
		.seq = state->seq,
		.time_ms = is_undo(changes) ? ary_clock_now_ms(changes->store) : state->time_ms,
		.store = ary_store_id(changes->store, NULL),
		.is_partial = is_filtered || changes->excepted.count > 0,
		.has_elsewhere = !ary_placements_are_local_within(
			changes->placements, options->keys.prefix, options->keys.only),
		.next = ary_buf_view(&next),
	};
	if (is_export && options->keys.prefix.size == 0 && mark.has_elsewhere && !is_filtered)
		fits = fits && ary_history_export_put_unknown_placement(out);
	fits = fits && ary_feed_line_mark(&mark, out);
	ary_buf_release(&next);
	return fits ? ARY_OK : ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
}

enum ary_status ary_history_changes_next(struct ary_history_changes *changes, struct ary_buf *out,
					 bool *is_end_out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	bool is_end = false;
	for (unsigned i = 0; status == ARY_OK && !is_end && out->size < TEXT_BYTES && i < STEPS_MAX;
	     i++) {
		bool had_keys = changes->has_keys;
		status = changes->feed != NULL ? ary_history_export_step(changes, out, err)
					       : step_keys(changes, out, &is_end, err);
		/* The next range reads all changes again, so other queries come first. */
		if (had_keys && !changes->has_keys)
			break;
	}
	if (status == ARY_OK && is_end)
		status = put_mark(changes, out, err);
	*is_end_out = is_end;
	return status;
}
