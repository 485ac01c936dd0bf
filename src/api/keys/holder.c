/* SPDX-License-Identifier: MIT */
#include "api/keys/holder.h"

#include <jansson.h>

#include "log/decode_json.h"
#include "log/lock_mark.h"

/* Returns the "ID" member of the JSON object TEXT, owned. NULL if it is missing or empty. */
static json_t *id_of(struct ary_bytes text)
{
	if (text.size == 0 || text.size > ARY_HOLDER_TEXT_BYTES_MAX)
		return NULL;
	json_t *object = ary_fields_load(text, 0, NULL);
	json_t *id = json_object_get(object, "ID");

	id = json_string_length(id) > 0 ? json_incref(id) : NULL;
	json_decref(object);
	return id;
}

static bool has_text(const struct ary_value *value, struct ary_bytes text)
{
	return value->size == text.size && ary_bytes_equal(value->value, text);
}

bool ary_holder_exists(struct ary_bytes key, const struct ary_value *value)
{
	if (ary_lock_mark_is_set(key, value->attributes.meta) || value->attributes.expires_ms != 0)
		return true;
	json_t *id = id_of(value->value);
	bool has_id = id != NULL;

	json_decref(id);
	return has_id;
}

bool ary_holder_has_same_id(const struct ary_value *value, struct ary_bytes text)
{
	json_t *held = id_of(value->value);
	json_t *sent = id_of(text);
	bool is_same = held != NULL && json_equal(held, sent);

	json_decref(held);
	json_decref(sent);
	return is_same;
}

bool ary_holder_is(const struct ary_value *value, struct ary_bytes text)
{
	return has_text(value, text) || ary_holder_has_same_id(value, text);
}

bool ary_holder_is_named(const struct ary_value *value, struct ary_bytes id)
{
	json_t *held = id_of(value->value);
	struct ary_bytes text = {(const uint8_t *)json_string_value(held),
				 json_string_length(held)};
	bool is_named = (held != NULL && ary_bytes_equal(text, id)) || has_text(value, id);

	json_decref(held);
	return is_named;
}
