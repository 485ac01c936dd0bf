/* SPDX-License-Identifier: MIT */
#include "store/history/changed_keys.h"

#include "store/core/expiry.h"
#include "store/core/state.h"
#include "store/store.h"

static void empty(struct ary_changed_keys *keys)
{
	ary_index_destroy(keys->now);
	ary_index_destroy(keys->then);
	keys->now = NULL;
	keys->then = NULL;
}

enum ary_status ary_changed_keys_begin(struct ary_changed_keys *keys, struct ary_env *env,
				       struct ary_error *err)
{
	struct ary_hash_secret secret;
	enum ary_status status = ary_random(env, secret.bytes, sizeof(secret.bytes), err);
	if (status != ARY_OK)
		return status;
	empty(keys);
	ary_buf_release(&keys->from);
	keys->from = keys->to;
	keys->to = (struct ary_buf){0};
	keys->next_set.size = 0;
	keys->bytes = 0;
	keys->now = ary_index_create(&secret);
	keys->then = ary_index_create(&secret);
	return ARY_OK;
}

void ary_changed_keys_release(struct ary_changed_keys *keys)
{
	empty(keys);
	ary_buf_release(&keys->from);
	ary_buf_release(&keys->to);
	ary_buf_release(&keys->next_set);
	ary_buf_release(&keys->deferred);
	if (keys->budget != NULL)
		ary_budget_give(keys->budget, keys->taken_bytes);
}

/* ---- Collecting ---- */

static bool is_wanted(const struct ary_changed_keys *keys, struct ary_bytes key)
{
	return (keys->except == NULL || !ary_prefixes_contain(keys->except, key)) &&
	       ary_bytes_compare(key, ary_buf_view(&keys->from)) >= 0;
}

static bool is_set(const struct ary_record *record)
{
	return record->op == ARY_OP_SET || ary_archive_is_placeholder(record);
}

/* Replaces LOWEST by KEY, if LOWEST is empty or sorts after KEY. */
static enum ary_status keep_lowest(struct ary_buf *lowest, struct ary_bytes key,
				   struct ary_error *err)
{
	if (lowest->size > 0 && ary_bytes_compare(key, ary_buf_view(lowest)) >= 0)
		return ARY_OK;
	lowest->size = 0;
	return ary_buf_append(lowest, key) ? ARY_OK
					   : ary_fail(err, ARY_NO_MEMORY, "no memory for a key");
}

/* Receives the first key that an index scan visits. */
struct first {
	struct ary_buf *key;
	struct ary_entry entry;
	bool has_found;
	bool has_failed;
};

static bool copy_first(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct first *first = context;
	first->key->size = 0;
	first->has_failed = !ary_buf_append(first->key, key);
	first->entry = *entry;
	first->has_found = true;
	return false;
}

/* One collected key needs KEY_BYTES of memory, plus twice its length. Memory is taken from the
 * budget in steps of STEP_BYTES. */
enum { KEY_BYTES = 85, STEP_BYTES = 256 * 1024 };

/* Charges the memory that KEYS uses to the memory budget, in steps of STEP_BYTES. Returns false if
 * that would leave less than half of the budget for other requests. */
static bool reserve_budget(struct ary_changed_keys *keys)
{
	struct ary_budget *budget = keys->budget;
	while (budget != NULL && keys->taken_bytes < keys->bytes) {
		if (!ary_budget_fits(budget, ary_budget_max(budget) / 2 + STEP_BYTES) ||
		    !ary_budget_take(budget, STEP_BYTES))
			return false;
		keys->taken_bytes += STEP_BYTES;
	}
	return true;
}

/* Removes the highest key from KEYS, which has too many. That key becomes `to`, the exclusive end
 * of the key range that KEYS covers. */
static bool drop_last(struct ary_changed_keys *keys)
{
	const struct ary_key_range all = {.reverse = true};
	struct first last = {.key = &keys->to};
	struct ary_entry old;
	ary_index_scan(keys->now, &all, copy_first, &last);
	keys->bytes -= KEY_BYTES + 2 * keys->to.size;
	return !last.has_failed && ary_index_remove(keys->now, ary_buf_view(&keys->to), &old) &&
	       (old.location.size == 0 ||
		keep_lowest(&keys->next_set, ary_buf_view(&keys->to), NULL) == ARY_OK);
}

/* Puts the change of LINE into INDEX, unless INDEX has a later change of the same key. */
static enum ary_status put(struct ary_index *index, const struct ary_history_line *line,
			   struct ary_error *err)
{
	const struct ary_record *record = line->record;
	const struct ary_entry entry = {
		.seq = record->seq,
		.location = is_set(record) ? line->location : (struct ary_location){.size = 0},
	};
	struct ary_entry old;
	bool had;
	if (ary_index_get(index, record->key, &old) && old.seq >= record->seq)
		return ARY_OK;
	if (ary_index_put(index, record->key, &entry, &had, &old) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the keys that have changed");
	return ARY_OK;
}

static bool is_overfull(const struct ary_changed_keys *keys)
{
	return ary_index_count(keys->now) > keys->max ||
	       (keys->bytes_max > 0 && keys->bytes > keys->bytes_max);
}

static enum ary_status visit_now(void *context, const struct ary_history_line *line,
				 struct ary_error *err)
{
	struct ary_changed_keys *keys = context;
	if (!is_wanted(keys, line->record->key))
		return ARY_OK;
	if (keys->to.size > 0 && ary_bytes_compare(line->record->key, ary_buf_view(&keys->to)) >= 0)
		return is_set(line->record) ? keep_lowest(&keys->next_set, line->record->key, err)
					    : ARY_OK;
	uint64_t count = ary_index_count(keys->now);
	enum ary_status status = put(keys->now, line, err);
	if (status != ARY_OK || ary_index_count(keys->now) == count)
		return status;
	keys->bytes += KEY_BYTES + 2 * line->record->key.size;
	while (is_overfull(keys) || (!reserve_budget(keys) && keys->bytes > keys->bytes_min)) {
		/* With no minimum and less than an eighth of the memory budget, fail. The query
		 * would have to collect the keys in too many ranges, and would read all changes
		 * again for each range. */
		if (!is_overfull(keys) && keys->bytes_min == 0 &&
		    keys->taken_bytes < ary_budget_max(keys->budget) / 8)
			return ary_fail(err, ARY_BUSY,
					"other requests use the memory for the changed keys");
		if (!drop_last(keys))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a key");
	}
	return ARY_OK;
}

enum ary_status ary_changed_keys_add(struct ary_changed_keys *keys, struct ary_history_files *files,
				     uint64_t first, uint64_t last, struct ary_error *err)
{
	return ary_lookup_prefix(files, &keys->wanted, first, last, visit_now, keys, err);
}

struct expired {
	struct ary_changed_keys *keys;
	uint64_t last;
	struct ary_error *err;
	enum ary_status status;
};

/* Treats the value as a tombstone with its own seq, so that it hides no later change. */
static bool visit_expired(void *context, struct ary_bytes key, uint64_t seq)
{
	struct expired *expired = context;
	const struct ary_record record = {.op = ARY_OP_EXPIRE, .seq = seq, .key = key};
	if (seq <= expired->last && ary_history_keys_contain(&expired->keys->wanted, key))
		expired->status = visit_now(expired->keys,
					    &(struct ary_history_line){.record = &record},
					    expired->err);
	return expired->status == ARY_OK;
}

/* Adds the expired keys that begin with PREFIX. */
static enum ary_status scan_expired(struct expired *expired, struct ary_history_files *files,
				    struct ary_bytes prefix)
{
	struct ary_scanned scanned = {.is_cut = true, .wants_expired = true};
	struct ary_buf from = {0};
	struct ary_buf to = {0};
	bool fits = ary_bytes_prefix_end(prefix, &to);
	struct ary_key_range range = {.from = prefix, .to = ary_buf_view(&to)};
	while (fits && scanned.is_cut && expired->status == ARY_OK) {
		scanned.keys = 0;
		fits = ary_store_scan(files->store, &range, visit_expired, expired, &scanned) ==
		       ARY_OK;
		from.size = 0;
		fits = fits && ary_buf_append(&from, ary_buf_view(&scanned.last));
		range.from = ary_buf_view(&from);
		range.after = true;
		if (expired->status == ARY_OK)
			expired->status = ary_history_files_note_read(files,
								      scanned.keys * KEY_BYTES,
								      expired->err);
	}
	ary_buf_release(&scanned.last);
	ary_buf_release(&from);
	ary_buf_release(&to);
	return fits ? expired->status
		    : ary_fail(expired->err, ARY_NO_MEMORY, "no memory for a key");
}

static enum ary_status visit_later(void *context, const struct ary_history_line *line,
				   struct ary_error *err)
{
	struct expired *expired = context;
	(void)err;
	if (line->record->op == ARY_OP_EXPIRE)
		(void)visit_expired(expired, line->record->key, line->record->prev);
	return expired->status;
}

/* Adds the keys whose Expire record was written after FILES were opened. */
static enum ary_status add_expired_later(struct expired *expired, struct ary_history_files *files)
{
	struct ary_history_files *later;
	enum ary_status status =
		ary_history_files_open(files->store, files->stopped, &later, expired->err);
	if (status != ARY_OK)
		return status;
	later->is_abandoned = files->is_abandoned;
	later->abandoned_context = files->abandoned_context;
	status = ary_lookup_prefix(later, &expired->keys->wanted, files->last + 1, later->last,
				   visit_later, expired, expired->err);
	ary_history_files_unref(later);
	return status;
}

enum ary_status ary_changed_keys_add_expired(struct ary_changed_keys *keys,
					     struct ary_history_files *files, struct ary_error *err)
{
	struct expired expired = {.keys = keys, .last = files->last, .err = err};
	struct ary_bytes prefix;
	enum ary_status status = ARY_OK;
	const bool has_expired = ary_expiry_has_expired(files->store);
	for (size_t at = 0;
	     has_expired && status == ARY_OK && ary_history_keys_next(&keys->wanted, &at, &prefix);)
		status = scan_expired(&expired, files, prefix);
	/* After the scan, because an Expire record takes its key out of the index. */
	if (status == ARY_OK && atomic_load(&files->store->visibility.announced_seq) > files->last)
		status = add_expired_later(&expired, files);
	return status;
}

static enum ary_status visit_then(void *context, const struct ary_history_line *line,
				  struct ary_error *err)
{
	struct ary_changed_keys *keys = context;
	return put(keys->then, line, err);
}

enum ary_status ary_changed_keys_find_old(struct ary_changed_keys *keys,
					  struct ary_history_files *files, uint64_t seq,
					  struct ary_error *err)
{
	if (ary_index_count(keys->now) == 0)
		return ARY_OK;
	return ary_lookup_keys(files, &keys->wanted, keys->now, seq, 1, visit_then, keys, err);
}

enum ary_status ary_changed_keys_next(struct ary_changed_keys *keys, struct ary_buf *key,
				      struct ary_entry *now_out, struct ary_error *err)
{
	struct ary_buf before = *key;
	const struct ary_key_range rest = {.from = ary_buf_view(&before), .after = before.size > 0};
	struct first next = {.key = key};
	*key = (struct ary_buf){0};
	ary_index_scan(keys->now, &rest, copy_first, &next);
	ary_buf_release(&before);
	if (next.has_failed)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a key");
	if (!next.has_found)
		return ary_fail(err, ARY_NOT_FOUND, "no key follows");
	*now_out = next.entry;
	return ARY_OK;
}

/* ---- Visiting keys again ---- */

/* Lets the next range begin at KEY, and empties KEY. */
static void continue_at(struct ary_changed_keys *keys, struct ary_buf *key)
{
	ary_buf_release(&keys->to);
	keys->to = *key;
	*key = (struct ary_buf){0};
}

enum ary_status ary_changed_keys_defer(struct ary_changed_keys *keys, const struct ary_buf *key,
				       struct ary_error *err)
{
	return keep_lowest(&keys->deferred, ary_buf_view(key), err);
}

enum ary_status ary_changed_keys_skip_deleted(struct ary_changed_keys *keys, bool *has_more_out,
					      struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	if (!ary_bytes_equal(ary_buf_view(&keys->to), ary_buf_view(&keys->next_set)))
		status = ary_changed_keys_defer(keys, &keys->to, err);
	*has_more_out = keys->next_set.size > 0;
	if (*has_more_out)
		continue_at(keys, &keys->next_set);
	return status;
}

bool ary_changed_keys_rewind(struct ary_changed_keys *keys)
{
	if (ary_bytes_compare(ary_buf_view(&keys->deferred), ary_buf_view(&keys->from)) >= 0)
		return true;
	continue_at(keys, &keys->deferred);
	return false;
}
