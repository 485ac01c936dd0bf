/* SPDX-License-Identifier: MIT */
#include "store/update/holder.h"

#include "log/lock_mark.h"

/* Returns the ID in TEXT, owned. Empty: there is none. */
static struct ary_buf id_of(struct ary_bytes text)
{
	return text.size <= ARY_HOLDER_TEXT_BYTES_MAX ? ary_lock_mark_read_id(text)
						      : (struct ary_buf){0};
}

/* Whether TEXT is a JSON object whose "ID" is ID. */
static bool has_id(struct ary_bytes text, struct ary_bytes id)
{
	struct ary_buf found = id_of(text);
	bool has = found.size > 0 && ary_bytes_equal(ary_buf_view(&found), id);

	ary_buf_release(&found);
	return has;
}

static bool has_text(const struct ary_value *value, struct ary_bytes text)
{
	return value->size == text.size && ary_bytes_equal(value->value, text);
}

bool ary_holder_exists(struct ary_bytes key, const struct ary_value *value)
{
	if (ary_lock_mark_is_set(key, value->attributes.meta) || value->attributes.expires_ms != 0)
		return true;
	struct ary_buf id = id_of(value->value);
	bool exists = id.size > 0;

	ary_buf_release(&id);
	return exists;
}

bool ary_holder_has_same_id(const struct ary_value *value, struct ary_bytes text)
{
	struct ary_buf sent = id_of(text);
	bool is_same = has_id(value->value, ary_buf_view(&sent));

	ary_buf_release(&sent);
	return is_same;
}

bool ary_holder_is(const struct ary_value *value, struct ary_bytes text)
{
	return has_text(value, text) || ary_holder_has_same_id(value, text);
}

bool ary_holder_is_named(const struct ary_value *value, struct ary_bytes id)
{
	return has_text(value, id) || has_id(value->value, id);
}
