/* SPDX-License-Identifier: MIT */
/* What only a diff does (undo.h): it compares the two values of each changed key. */
#include "change/restoring.h"
#include "store/history/undo_private.h"
#include "store/history/value.h"

/* The value of a key in one of the two states. */
struct side {
	struct ary_value storage;
	struct ary_value *value; /* NULL: the key has none */
};

static enum ary_status read_side(struct ary_history_changes *changes, const struct ary_entry *entry,
				 uint64_t time_ms, struct side *out, struct ary_error *err)
{
	enum ary_status status =
		ary_history_read_entry(changes->files, entry, time_ms, &out->storage, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	/* The restore flag is not data. */
	if (ary_restoring_is_flag(ary_buf_view(&changes->key), out->storage.value))
		ary_value_release(&out->storage);
	else
		out->value = &out->storage;
	return ARY_OK;
}

static void release_side(const struct side *side)
{
	if (side->value != NULL)
		ary_value_release(side->value);
}

enum ary_status ary_history_diff_key(struct ary_history_changes *changes,
				     const struct ary_entry *now, struct ary_buf *out,
				     struct ary_error *err)
{
	const struct ary_history_changes_options *options = &changes->options;
	const struct ary_bytes key = ary_buf_view(&changes->key);
	struct side before = {.value = NULL};
	struct side after = {.value = NULL};
	struct ary_entry then;
	enum ary_status status = read_side(changes, now, changes->now.time_ms, &after, err);
	if (status == ARY_OK && ary_index_get(changes->keys.then, key, &then))
		status = read_side(changes, &then, changes->at.time_ms, &before, err);
	bool is_same = before.value == NULL && after.value == NULL;
	if (status == ARY_OK && before.value != NULL && after.value != NULL)
		status = ary_history_value_compare(before.value, after.value, &is_same, err);
	if (status == ARY_OK && !is_same &&
	    !options->put_diff(key, before.value, after.value, options->with_values, out))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	release_side(&before);
	release_side(&after);
	return status;
}
