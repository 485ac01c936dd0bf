/* SPDX-License-Identifier: MIT */
#include "log/lock_mark.h"

#include <jansson.h>

#include "log/decode_json.h"
#include "log/meta.h"

bool ary_lock_mark_has_suffix(struct ary_bytes key)
{
	const struct ary_bytes suffix = ary_bytes_of(ARY_LOCK_SUFFIX);

	return key.size >= suffix.size &&
	       ary_bytes_equal(ary_bytes_skip(key, key.size - suffix.size), suffix);
}

static bool has_mark(struct ary_bytes meta)
{
	struct ary_meta_cursor cursor;
	struct ary_bytes name, value;

	if (meta.size == 0)
		return false;
	ary_meta_begin(&cursor, meta);
	while (ary_meta_next(&cursor, &name, &value))
		if (ary_bytes_equal(name, ary_bytes_of(ARY_LOCK_MARK_NAME)))
			return true;
	return false;
}

bool ary_lock_mark_is_set(struct ary_bytes key, struct ary_bytes meta)
{
	return ary_lock_mark_has_suffix(key) && has_mark(meta);
}

enum ary_status ary_lock_mark_add(struct ary_bytes meta, struct ary_buf *out, struct ary_error *err)
{
	out->size = 0;
	if (!ary_buf_append(out, meta))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for metadata");
	if (has_mark(meta))
		return ARY_OK;
	return ary_meta_add(out, 0, ary_bytes_of(ARY_LOCK_MARK_NAME), ary_bytes_of("1"), err);
}

struct ary_buf ary_lock_mark_read_id(struct ary_bytes text)
{
	json_t *object = text.size > 0 ? ary_fields_load(text, 0, NULL) : NULL;
	const json_t *member = json_object_get(object, "ID");
	const struct ary_bytes found = {(const uint8_t *)json_string_value(member),
					json_string_length(member)};
	struct ary_buf id = {0};

	if (!ary_buf_append(&id, found))
		ary_buf_release(&id);
	json_decref(object);
	return id;
}
