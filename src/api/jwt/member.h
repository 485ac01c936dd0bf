/* SPDX-License-Identifier: MIT */
/* Reads the JSON objects of JWTs and JWK sets. A string may contain U+0000, so strings are always
 * compared with their lengths. Threads: any. */
#ifndef ARY_API_JWT_MEMBER_H
#define ARY_API_JWT_MEMBER_H

#include <jansson.h>

#include "base/bytes.h"
#include "log/decode_json.h"
#include "log/json_guard.h"

/* Parses TEXT, which must not be empty. Returns owned. NULL: *ERROR says why, unless *HAS_MEMORY
 * is false. A repeated member could be read in two ways, and is refused. Numbers of any size are
 * read as doubles. */
static inline json_t *ary_member_load(struct ary_bytes text, json_error_t *error, bool *has_memory)
{
	json_t *root = ary_fields_load(
		text, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, error);

	*has_memory = !ary_json_guard_has_failed();
	if (*has_memory)
		return root;
	json_decref(root);
	return NULL;
}

/* The bytes of VALUE, borrowed. Empty if VALUE is NULL or no string. */
static inline struct ary_bytes ary_member_text(const json_t *value)
{
	return (struct ary_bytes){(const uint8_t *)json_string_value(value),
				  json_string_length(value)};
}

/* Whether VALUE (NULL is fine) is the string TEXT. */
static inline bool ary_member_is(const json_t *value, struct ary_bytes text)
{
	return json_is_string(value) && ary_bytes_equal(ary_member_text(value), text);
}

/* Whether VALUE (NULL is fine) is the string TEXT, or an array that contains it. */
static inline bool ary_member_has(const json_t *value, struct ary_bytes text)
{
	for (size_t i = 0; i < json_array_size(value); i++) {
		if (ary_member_is(json_array_get(value, i), text))
			return true;
	}
	return ary_member_is(value, text);
}

#endif
