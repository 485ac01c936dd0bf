/* SPDX-License-Identifier: MIT */
/* Reads the fields of a line that the JSON library has parsed. Private to src/log.
 *
 * Threads: everything here works on the caller's own memory. Limits: what is copied from a line is
 * never longer than the line. */
#ifndef ARY_LOG_DECODE_JSON_H
#define ARY_LOG_DECODE_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/record.h"

/* A line that is being read. The functions below are steps; the caller stops at the first one that
 * fails. A step that fails fills `err` and returns NO_MEMORY or CORRUPT. If a field is wrong, `err`
 * names it.
 * Decoded text is copied to `scratch`. The caller reserves as many bytes there as the line has, so
 * the buffer never moves and views into it stay valid. */
struct ary_fields {
	const json_t *object;
	struct ary_buf *scratch;
	struct ary_error *err;
	bool allow_nul; /* accept U+0000 in keys and values written as text */
};

/* The two field names of a key or a value: one for text, one for base64. */
struct ary_field_names {
	const char *text;
	const char *base64;
};

extern const struct ary_field_names ary_field_key;
extern const struct ary_field_names ary_field_value;

/* Parses TEXT as the JSON library's json_loadb does. Returns owned, or NULL. Use this instead:
 * if the library gets no memory for a part of a string, but some after that, it reads beyond what
 * it has. */
json_t *ary_fields_load(struct ary_bytes text, size_t flags, json_error_t *error);

/* Parses LINE and makes it the object of FIELDS. *OUT is the same object; returns owned
 * (json_decref). CORRUPT: not JSON, a newline inside the line, or the same field twice.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_fields_parse(struct ary_bytes line, struct ary_fields *fields,
						json_t **out);

/* As ary_fields_parse, for the object or array at the beginning of TEXT. More may follow it, and
 * newlines are space. *SIZE_OUT: how many bytes it has. */
ARY_MUST_CHECK enum ary_status ary_fields_parse_first(struct ary_bytes text,
						      struct ary_fields *fields, json_t **out,
						      size_t *size_out);

/* Fills `err` with the field NAME and the reason WHY, and returns CORRUPT. */
enum ary_status ary_fields_refuse(const struct ary_fields *fields, const char *name,
				  const char *why);

bool ary_fields_has(const struct ary_fields *fields, const char *name);

/* Reads the number NAME, which must be at least MIN and at most ARY_SEQ_MAX. */
ARY_MUST_CHECK enum ary_status ary_fields_number(const struct ary_fields *fields, const char *name,
						 uint64_t min, uint64_t *out);

/* Reads the string NAME; returns borrowed until the object is released. */
ARY_MUST_CHECK enum ary_status ary_fields_string(const struct ary_fields *fields, const char *name,
						 struct ary_bytes *out);

/* Reads a key or a value, decodes it and copies it to `scratch`. The line must have exactly one of
 * the two fields in NAMES. */
ARY_MUST_CHECK enum ary_status ary_fields_bytes(const struct ary_fields *fields,
						struct ary_field_names names,
						struct ary_bytes *out);

/* Reads the fields of a Set other than its key: `type`, `encoding`, `expires`, `meta` and `sha256`,
 * each of which may be missing, and then the value, or `parts` instead of it. Without WITH_VALUE it
 * only checks that there is a value. It does not check that the upload in `parts` began before the
 * Set. */
ARY_MUST_CHECK enum ary_status ary_fields_content(const struct ary_fields *fields, bool with_value,
						  struct ary_record *out);

#endif
