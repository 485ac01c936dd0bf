/* SPDX-License-Identifier: MIT */
/* What the readers of JSON share: finds the fields of a loaded value, decodes them, and yields the
 * Set. A parameter JSON is one compact, valid JSON value, or empty for a missing field. A function
 * that returns false has set the error of the stream, unless its comment says otherwise. */
#ifndef ARY_APP_FORMATS_JSON_ENTRY_H
#define ARY_APP_FORMATS_JSON_ENTRY_H

#include "app/formats/json_stream.h"
#include "change/json_outline.h"

/* The state of a reader, or the first member of that state. */
struct ary_json_entry {
	struct ary_json_stream stream;
	struct ary_buf key;
	struct ary_buf value;
	struct ary_buf meta;
	/* Private. */
	struct ary_json_outline outline;
	struct ary_buf field_name;
};

/* An iterator over the fields of an object. All zero before the first field. */
struct ary_json_field {
	struct ary_bytes name; /* decoded; borrowed until the next field */
	struct ary_bytes json;
	uint32_t index;
};

/* A format's `step`: calls ADVANCE with the state of READER, and returns the stream's error. */
ARY_MUST_CHECK enum ary_status ary_json_entry_step(struct ary_reader *reader,
						   void (*advance)(struct ary_json_entry *entry),
						   struct ary_error *err);

/* A format's `release`. */
void ary_json_entry_release(void *state);

/* Loads the next record: an item of an outermost array, or another outermost value. False also if
 * only a bracket was read, or the text has ended. */
bool ary_json_entry_load_record(struct ary_json_entry *entry);

/* Advances FIELD in JSON, which must be an object. False also after the last field. ENTRY has one
 * iteration at a time. */
bool ary_json_entry_next_field(struct ary_json_entry *entry, struct ary_bytes json,
			       struct ary_json_field *field);

/* Sets OUT[I] to the JSON of the loaded object's field NAMES[I], ignoring case. OUT has COUNT empty
 * elements. Reports other fields as unknown, and refuses a repeated one. */
bool ary_json_entry_pick(struct ary_json_entry *entry, const char *const *names, size_t count,
			 struct ary_bytes *out);

/* Replaces OUT with the text of JSON, which must be a string. WHAT names JSON in an error. */
bool ary_json_entry_text(struct ary_json_entry *entry, const char *what, struct ary_bytes json,
			 struct ary_buf *out);

/* Likewise, for a string in base64. */
bool ary_json_entry_base64(struct ary_json_entry *entry, const char *what, struct ary_bytes json,
			   struct ary_buf *out);

/* Reports `key` as one of WHAT, which are not carried over. */
void ary_json_entry_omit(const struct ary_json_entry *entry, const char *what);

/* Yields SET with `key` and `meta`. A SET without a type gets one by its value: JSON for an object
 * or array, else text or binary. */
void ary_json_entry_yield(struct ary_json_entry *entry, struct ary_change *set);

/* Whether JSON is spelled as TEXT. */
static inline bool ary_json_entry_is(struct ary_bytes json, const char *text)
{
	return ary_bytes_equal(json, ary_bytes_of(text));
}

/* Whether JSON is neither missing nor null. */
static inline bool ary_json_entry_has(struct ary_bytes json)
{
	return json.size > 0 && json.data[0] != 'n';
}

#endif
