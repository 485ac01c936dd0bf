/* SPDX-License-Identifier: MIT */
#include "store/history/undo.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "base/number.h"
#include "change/change.h"
#include "change/feed_line.h"
#include "change/restoring.h"
#include "log/lock_mark.h"
#include "store/core/scan_prefixes.h"
#include "store/core/state.h"
#include "store/core/upload.h"
#include "store/feed/feed.h"
#include "store/feed/store_id.h"
#include "store/history/changed_keys.h"
#include "store/history/excepted.h"
#include "store/history/history_private.h"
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

struct ary_history_changes {
	struct ary_store *store;
	/* the segments and archive files that existed when this query began; holds a reference */
	struct ary_history_files *files;
	/* a reference to the placement map as it was when the query began; or NULL */
	struct ary_placements *placements;
	struct ary_history_changes_options options;
	struct ary_history_point at;
	struct ary_prefixes excepted; /* the prefixes that are left out, for lack of history */
	/* For an export: reads the values that have not changed since the point in time. NULL once
	 * all are read, and for an undo. */
	struct ary_feed *feed;
	/* the log and archive files with the changes made since this undo or export began; one
	 * reference, or NULL */
	struct ary_history_files *later;
	struct ary_changed_keys keys; /* the keys that have changed since `at` */
	bool has_keys;		      /* `keys` is filled */
	struct ary_buf key;	      /* the key that was output last */
	uint64_t now_ms; /* when the query began; both phases of an undo judge expiry by it */
	bool is_second_phase;
	/* A large value whose parts are being written to the output. */
	struct ary_value value;
	bool has_value;
	uint64_t value_at; /* how many bytes of `value` are written so far */
	uint64_t part;
	struct ary_change set; /* the Set that follows the parts; borrows from `value` and `key` */
	struct ary_buf scratch;
};

/* ---- Pagination of an undo ---- */

/* Writes the cursor for the next page, if there is one: the resolved point in time, and the first
 * key that was left out. The point is needed because a relative time such as `2h` changes with each
 * request. */
static bool encode_cursor(const struct ary_history_changes *changes, struct ary_buf *out)
{
	const struct ary_buf *key = &changes->keys.to;
	return !changes->options.is_page || key->size == 0 ||
	       (ary_buf_printf(out, "%" PRIu64 ".%" PRIu64 ".", changes->at.seq,
			       changes->at.time_ms) &&
		ary_base64url_encode(ary_buf_view(key), out));
}

static enum ary_status parse_cursor(struct ary_bytes next, struct ary_history_point *at_out,
				    struct ary_buf *key_out, struct ary_error *err)
{
	struct ary_bytes rest;
	struct ary_bytes key;
	struct ary_history_point at = {.seq = 0};
	if (ary_parse_u64(ary_bytes_cut(next, '.', &rest), &at.seq) &&
	    ary_parse_u64(ary_bytes_cut(rest, '.', &key), &at.time_ms) && key.size > 0 &&
	    ary_base64url_decode(key, key_out) == ARY_OK) {
		*at_out = at;
		return ARY_OK;
	}
	return ary_fail(err, ARY_INVALID, "next must be what the previous page gave as its next");
}

/* ---- Shared by undo and export ---- */

/* Visits LINE, a change that may be before or after the point in time, because the clock was set
 * back. Ends the scan with CONFLICT if the undo or export in CONTEXT covers the key of LINE. */
static enum ary_status visit_ambiguous(void *context, const struct ary_history_line *line,
				       struct ary_error *err)
{
	const struct ary_history_changes_options *options = context;
	const struct ary_record *record = line->record;
	if (record->op == ARY_OP_PART || !ary_bytes_start_with(record->key, options->prefix) ||
	    !ary_store_key_in_prefixes(options->only, record->key))
		return ARY_OK;
	return ary_fail(err, ARY_CONFLICT, "a change is in doubt");
}

/* Fails with FORGOTTEN if the state at AT is in doubt because the clock was set back: a key that
 * OPTIONS select may have a change that could be before or after AT. */
static enum ary_status check_ambiguity(struct ary_history *history,
				       struct ary_history_changes_options options,
				       const struct ary_history_point *at, struct ary_error *err)
{
	if (at->ambiguous_seq == 0)
		return ARY_OK;
	enum ary_status status = ary_history_files_scan_seqs(history->files, at->ambiguous_seq,
							     at->seq, visit_ambiguous, &options,
							     err);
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
				    const struct ary_history_changes_options *options,
				    uint64_t moved_seq, struct ary_error *err)
{
	struct ary_bytes moved =
		ary_placements_moved_prefix(placements, options->prefix, moved_seq);

	if (moved.size == 0 ||
	    (options->only != NULL && !ary_prefixes_overlap(options->only, moved)))
		return ary_fail(err, ARY_FORGOTTEN, MOVED "; give a prefix that leaves them out");
	return ary_fail(err, ARY_FORGOTTEN, MOVED "; give a prefix that leaves out '%.*s'",
			(int)moved.size, (const char *)moved.data);
}

enum ary_status ary_history_changes_open(struct ary_history *history,
					 const struct ary_history_changes_options *options,
					 struct ary_history_changes **out, struct ary_error *err)
{
	struct ary_history_point at = {.seq = 0};
	struct ary_buf first = {0};
	struct ary_prefixes excepted = {.count = 0};
	enum ary_status status = options->next.size > 0
					 ? parse_cursor(options->next, &at, &first, err)
					 : ary_history_resolve(history, &options->when, &at, err);
	/* Get the placement map only after the history files were opened. Those files may have the
	 * deletes that clean up after a prefix has migrated to another shard. A map that is read
	 * afterwards shows that migration, so these deletes are not undone. */
	struct ary_placements *placements = ary_placements_hold(history->store);
	uint64_t kept_seq = ary_history_since(history).seq;
	uint64_t moved_seq = ary_placements_history_since(placements, options->prefix, false);
	if (status == ARY_OK)
		status = ary_history_begin_at(history, moved_seq, err);
	if (status == ARY_OK)
		status = ary_excepted_find(history, options, &at, &excepted, err);
	if (status == ARY_OK && at.seq < ary_history_since(history).seq)
		status = at.seq < kept_seq ? ary_fail(err, ARY_FORGOTTEN, INCOMPLETE)
					   : refuse_moved(placements, options, moved_seq, err);
	if (status == ARY_OK)
		status = check_ambiguity(history, *options, &at, err);
	if (status == ARY_OK && options->next.size == 0 && !at.is_revision)
		status = ary_history_check_restored(history, &at, err);
	struct ary_history_changes *changes = NULL;
	if (status == ARY_OK)
		changes = ary_try_alloc_zeroed(sizeof(*changes));
	if (changes == NULL) {
		ary_placements_release(placements);
		ary_buf_release(&first);
		ary_prefixes_release(&excepted);
		return status != ARY_OK ? status
					: ary_fail(err, ARY_NO_MEMORY, "no memory for changes");
	}
	changes->store = history->store;
	changes->files = ary_history_files_ref(history->files);
	changes->placements = placements;
	changes->options = *options;
	changes->at = at;
	changes->now_ms = ary_clock_now_ms(history->store);
	changes->excepted = excepted;
	changes->keys.except = &changes->excepted;
	changes->keys.prefix = options->prefix;
	changes->keys.only = options->only;
	changes->keys.max = options->keys_max > 0 ? options->keys_max : KEYS_MAX;
	changes->keys.bytes_max = options->bytes_max;
	changes->keys.bytes_min = options->bytes_min;
	changes->keys.budget = options->budget;
	changes->keys.to = first;
	if (!options->is_undo) {
		changes->feed = ary_feed_open(history->store, 0, options->prefix, true);
		if (changes->feed == NULL) {
			ary_history_changes_close(changes);
			return ary_fail(err, ARY_NO_MEMORY, "no memory for changes");
		}
		ary_feed_set_filter(changes->feed, options->only);
		ary_feed_set_limit(changes->feed, at.seq);
	}
	*out = changes;
	return ARY_OK;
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

static enum ary_status put_line(const struct ary_change *change, struct ary_buf *out,
				struct ary_error *err)
{
	if (ary_change_encode(change, out))
		return ARY_OK;
	return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
}

/* Whether a value that expires at EXPIRES_MS exists at TIME_MS. */
static bool exists(uint64_t expires_ms, uint64_t time_ms)
{
	return expires_ms == 0 || expires_ms > time_ms;
}

/* Whether an undo or export leaves KEY out: another shard owns KEY, or KEY holds the placement map.
 * An undo does not reverse a migration, nor the changes that the migration made to the migrated
 * keys. */
static bool is_foreign(const struct ary_history_changes *changes, struct ary_bytes key)
{
	/* The restore flag is not data, in any store. */
	if (ary_restoring_is_key(key))
		return atomic_load(&changes->store->is_restoring);
	return changes->placements != NULL &&
	       (ary_placements_find(changes->placements, key)->state != ARY_PLACEMENT_HERE ||
		ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)));
}

/* ---- Exporting the values that have not changed since the point in time ---- */

/* Appends LINE, a Set or Part from the log, to OUT without its seq and time. Skips the line if its
 * key is left out, or if its value had expired at the requested point in time. */
static enum ary_status put_unchanged(struct ary_history_changes *changes, struct ary_bytes line,
				     struct ary_buf *out, struct ary_error *err)
{
	struct ary_change change;
	enum ary_status status = ary_change_decode(line, &changes->scratch, &change, err);
	if (status != ARY_OK || (change.op != ARY_CHANGE_PART && change.op != ARY_CHANGE_SET) ||
	    (change.op == ARY_CHANGE_SET &&
	     (is_foreign(changes, change.key) ||
	      ary_prefixes_contain(&changes->excepted, change.key))) ||
	    !exists(change.attributes.expires_ms, changes->at.time_ms))
		return status;
	return put_line(&change, out, err);
}

/* Processes the next item of the change feed that yields an export's unchanged values. The feed may
 * start over, and then repeats values. */
static enum ary_status step_feed(struct ary_history_changes *changes, struct ary_buf *out,
				 struct ary_error *err)
{
	struct ary_feed_item item;
	enum ary_status status = ary_feed_next(changes->feed, &item, err);
	if (status == ARY_OK && item.kind == ARY_FEED_LINE)
		return put_unchanged(changes, item.line, out, err);
	if (status != ARY_OK || item.kind != ARY_FEED_END)
		return status;
	ary_feed_close(changes->feed);
	changes->feed = NULL;
	return ARY_OK;
}

/* ---- Keys that have changed ---- */

/* For a point-in-time export, opens `later`: the files that have the changes made since this query
 * began. Does nothing for an undo, or if they are open already. */
static enum ary_status open_later(struct ary_history_changes *changes, struct ary_error *err)
{
	if (changes->options.is_undo || changes->later != NULL)
		return ARY_OK;
	uint64_t last = changes->files->last;
	enum ary_status status = ary_history_files_open(changes->store, changes->files->stopped,
							&changes->later, err);
	/* One change of each key is enough, and only a purge of tombstones drops the last one. */
	if (status == ARY_OK && atomic_load(&changes->store->purged_seq) > last &&
	    ary_excepted_has_more(&changes->later->archive.horizons, &changes->options,
				  &changes->excepted, last))
		return ary_history_refuse_excepted(err);
	return status;
}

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
	uint64_t last = changes->files->last;
	enum ary_status status = open_later(changes, err);
	if (status == ARY_OK)
		status = ary_changed_keys_begin(keys, changes->store->options.env, err);
	if (status == ARY_OK)
		status = ary_changed_keys_add(keys, changes->files, seq + 1, last, err);
	if (status == ARY_OK && changes->later != NULL) {
		changes->later->is_abandoned = changes->files->is_abandoned;
		changes->later->abandoned_context = changes->files->abandoned_context;
		status = ary_changed_keys_add(keys, changes->later, last + 1, UINT64_MAX, err);
	}
	if (status == ARY_OK)
		status = ary_changed_keys_find_old(keys, changes->files, seq, err);
	if (status == ARY_OK && !is_all_known(changes))
		status = ary_fail(err, ARY_FORGOTTEN, "a compaction has dropped changes meanwhile");
	changes->has_keys = status == ARY_OK;
	changes->key.size = 0;
	return status;
}

/* Reads from FILES the value that ENTRY points to. NOT_FOUND if ENTRY is a tombstone, or if the
 * value has expired by TIME_MS. */
static enum ary_status read_value(struct ary_history_files *files, const struct ary_entry *entry,
				  uint64_t time_ms, struct ary_value *out, struct ary_error *err)
{
	if (entry->location.size == 0)
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	enum ary_status status = ary_history_value_read(files, &entry->location, out, err);
	if (status != ARY_OK || exists(out->attributes.expires_ms, time_ms))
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
	if (changes->options.is_undo)
		time_ms = ary_max_u64(time_ms, changes->now_ms);
	if (!ary_index_get(changes->keys.then, ary_buf_view(&changes->key), &then))
		return ary_fail(err, ARY_NOT_FOUND, "Key not found");
	enum ary_status status = read_value(changes->files, &then, time_ms, &changes->value, err);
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
	enum ary_status status = read_value(changes->files, now, changes->now_ms, &value, err);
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
	bool is_first_phase = changes->options.is_undo && !changes->is_second_phase;
	if (is_foreign(changes, ary_buf_view(&changes->key)))
		return ARY_OK;
	if (is_first_phase && now->location.size == 0)
		return ary_changed_keys_defer(&changes->keys, &changes->key, err);
	enum ary_status status = read_then(changes, err);
	if (status == ARY_NOT_FOUND)
		status = ARY_OK;
	if (status == ARY_OK && changes->options.is_undo)
		status = compare_now(changes, now, &seq, &skips, err);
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
		.has_if_seq = changes->options.is_undo,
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
	} else if (!skips && changes->options.is_undo) {
		return put_line(&changes->set, out, err);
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
		return status == ARY_OK ? put_line(&part, out, err) : status;
	}
	enum ary_status status = put_line(&changes->set, out, err);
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
	if (changes->options.is_undo && !changes->is_second_phase)
		return end_first_phase_range(changes, is_end_out, err);
	*is_end_out = changes->options.is_page || changes->keys.to.size == 0;
	return ARY_OK;
}

/* ---- The end of the output ---- */

/* Appends a line that sets the placement map to "unknown", to end the export of a shard. A store
 * that is restored from this export must not claim to own all keys. */
static bool put_unknown_placement(struct ary_buf *out)
{
	const struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.value = ary_bytes_of(ARY_PLACEMENT_MAP_UNKNOWN),
		.attributes = {.type = ary_bytes_of("application/json")},
	};

	return ary_change_encode(&set, out);
}

/* Writes the final Mark. After an export, the client can continue with the change feed from the seq
 * of this Mark. */
static enum ary_status put_mark(const struct ary_history_changes *changes, struct ary_buf *out,
				struct ary_error *err)
{
	const struct ary_history_changes_options *options = &changes->options;
	struct ary_buf next = {0};
	bool fits = encode_cursor(changes, &next);
	bool is_filtered = options->only != NULL &&
			   !ary_prefixes_contain(options->only, options->prefix);
	const struct ary_feed_mark mark = {
		.seq = options->is_undo ? changes->files->last : changes->at.seq,
		.time_ms = options->is_undo ? ary_clock_now_ms(changes->store)
					    : changes->at.time_ms,
		.store = ary_store_id(changes->store, NULL),
		.is_partial = is_filtered || changes->excepted.count > 0,
		.has_elsewhere = !ary_placements_are_local_within(changes->placements,
								  options->prefix, options->only),
		.next = ary_buf_view(&next),
	};
	if (!options->is_undo && options->prefix.size == 0 && mark.has_elsewhere && !is_filtered)
		fits = fits && put_unknown_placement(out);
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
		status = changes->feed != NULL ? step_feed(changes, out, err)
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
