/* SPDX-License-Identifier: MIT */
/* Typed access to the fields of a JSON object that jansson has parsed: a record, a change, or
 * another small document.
 *
 * Threads: all functions here work on the caller's own memory. Limits: the text that is copied from
 * a line is never longer than that line. */
#ifndef ARY_LOG_DECODE_JSON_H
#define ARY_LOG_DECODE_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/record.h"

/* The state of decoding one line. The caller calls the ary_fields_ functions in turn, and stops at
 * the first failure. A function that fails fills `err` and returns NO_MEMORY or CORRUPT. If a field
 * is wrong, `err` names it.
 * Decoded text is copied to `scratch`. The caller reserves as many bytes there as the line has, so
 * the buffer never moves and views into it stay valid. */
struct ary_fields {
	const json_t *object;
	struct ary_buf *scratch;
	struct ary_error *err;
	bool is_change; /* limit the parser as ary_json_guard_limit_change does */
	bool allow_nul; /* accept U+0000 in keys and values written as text */
};

/* The two field names of a key or a value: one for text, one for base64. */
struct ary_field_names {
	const char *text;
	const char *base64;
};

extern const struct ary_field_names ary_field_key;
extern const struct ary_field_names ary_field_value;

/* Parses TEXT as jansson's json_loadb does. Returns the value, which the caller owns, or NULL on
 * failure. Use this instead of json_loadb, which reads out of bounds if one allocation fails while
 * it parses a string, and a later allocation succeeds. */
json_t *ary_fields_load(struct ary_bytes text, size_t flags, json_error_t *error);

/* Parses LINE and makes it the `object` of FIELDS. *OUT is the same object; returns owned
 * (json_decref). CORRUPT if LINE is not JSON, has a newline inside, or has a field twice.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_fields_parse(struct ary_bytes line, struct ary_fields *fields,
						json_t **out);

/* As ary_fields_parse, for the object or array at the beginning of TEXT. More text may follow it,
 * and newlines count as white space. *SIZE_OUT: the length of that object or array. */
ARY_MUST_CHECK enum ary_status ary_fields_parse_first(struct ary_bytes text,
						      struct ary_fields *fields, json_t **out,
						      size_t *size_out);

/* Reports that the field NAME is invalid for the reason WHY: fills `fields->err`, and returns
 * CORRUPT. */
static inline enum ary_status ary_fields_refuse(const struct ary_fields *fields, const char *name,
						const char *why)
{
	(void)ary_fail(fields->err, ARY_CORRUPT, "field \"%s\" %s", name, why);
	return ARY_CORRUPT;
}

static inline bool ary_fields_has(const struct ary_fields *fields, const char *name)
{
	return json_object_get(fields->object, name) != NULL;
}

/* Reads the numeric field NAME, which must be at least MIN and at most ARY_SEQ_MAX. */
ARY_MUST_CHECK enum ary_status ary_fields_number(const struct ary_fields *fields, const char *name,
						 uint64_t min, uint64_t *out);

/* Reads the string field NAME into *OUT, which is valid until the JSON object is released. */
ARY_MUST_CHECK enum ary_status ary_fields_string(const struct ary_fields *fields, const char *name,
						 struct ary_bytes *out);

/* Reads a key or a value from the JSON line, and decodes it into the buffer `scratch` of FIELDS.
 * NAMES has the names of its text field and of its base64 field. The line must have exactly one of
 * the two. */
ARY_MUST_CHECK enum ary_status ary_fields_bytes(const struct ary_fields *fields,
						struct ary_field_names names,
						struct ary_bytes *out);

/* Reads the attributes of a Set (`type`, `encoding`, `expires`, `meta` and `sha256`, all optional).
 * Then reads its value, or for a large value the field `parts`. If WITH_VALUE is false, only checks
 * that there is a value. Does not check that the upload in `parts` began before the Set. */
ARY_MUST_CHECK enum ary_status ary_fields_content(const struct ary_fields *fields, bool with_value,
						  struct ary_record *out);

#endif
