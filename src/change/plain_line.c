/* SPDX-License-Identifier: MIT */
/* Walks over the members of a line or an element. The log's decoder reads their values. Each `take`
 * function consumes the front of `rest`, or returns false if the text needs the slow path. */
#include "change/plain_line.h"

#include "base/base64.h"
#include "base/number.h"
#include "change/field_check.h"
#include "change/fields.h"
#include "log/meta.h"
#include "log/record_private.h"

struct reader {
	struct ary_bytes rest;
	struct ary_buf *scratch;
	bool is_element; /* of a batch's array, and not a line */
	/* The fields so far. The `data` of an absent string is NULL. */
	unsigned members;
	bool has_cmd;
	struct ary_change change;
};

static inline bool take(struct reader *reader, const char *literal)
{
	const size_t size = strlen(literal);

	if (reader->rest.size < size || memcmp(reader->rest.data, literal, size) != 0)
		return false;
	reader->rest = ary_bytes_skip(reader->rest, size);
	return true;
}

static inline bool is_string_next(const struct reader *reader)
{
	return reader->rest.size > 0 && reader->rest.data[0] == '"';
}

/* A newline is not a space in a line, because it ends the line. */
static inline void skip_space(struct reader *reader)
{
	struct ary_bytes rest = reader->rest;

	while (rest.size > 0 && rest.data[0] <= ' ' &&
	       (rest.data[0] == ' ' || rest.data[0] == '\t' || rest.data[0] == '\r' ||
		(rest.data[0] == '\n' && reader->is_element)))
		rest = ary_bytes_skip(rest, 1);
	reader->rest = rest;
}

/* Takes PUNCTUATION, and the space around it. */
static inline bool take_spaced(struct reader *reader, const char *punctuation)
{
	skip_space(reader);
	if (!take(reader, punctuation))
		return false;
	skip_space(reader);
	return true;
}

static bool take_colon(struct reader *reader)
{
	return take_spaced(reader, ":");
}

static bool take_string(struct reader *reader, enum ary_string_kind kind, struct ary_bytes *out)
{
	return out->data == NULL &&
	       ary_record_take_string(&reader->rest, kind, reader->scratch, out);
}

/* Takes a string that the change does not keep. *OUT is valid until `scratch` is written again. */
static bool take_transient(struct reader *reader, struct ary_bytes *out)
{
	const size_t used = reader->scratch->size;
	bool is_taken =
		ary_record_take_string(&reader->rest, ARY_STRING_PLAIN, reader->scratch, out);

	reader->scratch->size = used;
	return is_taken;
}

/* Base64 may have escapes: PHP writes `\/`, and .NET `\u002B`. */
static bool take_base64(struct reader *reader, struct ary_bytes *out)
{
	struct ary_buf *scratch = reader->scratch;
	const size_t start = scratch->size;
	struct ary_buf copy = {0};
	struct ary_bytes digits;

	if (out->data != NULL || !take_transient(reader, &digits))
		return false;
	/* The decoder does not work in place. */
	if (digits.data == scratch->data + start) {
		if (!ary_buf_append(&copy, digits))
			return false;
		digits = ary_buf_view(&copy);
	}
	bool is_valid = ary_base64_decode(digits, scratch) == ARY_OK;

	ary_buf_release(&copy);
	*out = (struct ary_bytes){scratch->data + start, scratch->size - start};
	return is_valid;
}

static bool take_number(struct reader *reader, uint64_t *out)
{
	return ary_parse_u64(ary_cut_digits(reader->rest, &reader->rest), out) &&
	       *out <= ARY_SEQ_MAX;
}

static bool take_cmd(struct reader *reader)
{
	enum ary_change_op *op = &reader->change.op;
	struct ary_bytes name;

	if (reader->has_cmd)
		return false;
	reader->has_cmd = true;
	*op = ARY_CHANGE_SET;
	if (take(reader, "\"Set\""))
		return true;
	return take_transient(reader, &name) &&
	       (reader->is_element ? ary_change_find_batch_command(name, op)
				   : ary_change_find_command(name, op));
}

static bool take_if_seq(struct reader *reader)
{
	struct ary_change *change = &reader->change;
	struct ary_bytes tag;

	if (change->has_if_seq)
		return false;
	change->has_if_seq = true;
	return is_string_next(reader)
		       ? take_transient(reader, &tag) && ary_change_parse_etag(tag, &change->if_seq)
		       : take_number(reader, &change->if_seq);
}

/* A change has at most one of `ttl` and `expires`. */
static bool has_expiry(const struct reader *reader)
{
	return reader->change.ttl_s > 0 || reader->change.attributes.expires_ms > 0;
}

static bool take_ttl(struct reader *reader)
{
	uint64_t *out = &reader->change.ttl_s;
	struct ary_bytes text;

	if (has_expiry(reader))
		return false;
	bool is_taken = is_string_next(reader) ? take_transient(reader, &text) &&
							 ary_parse_duration(text, 1000, out)
					       : take_number(reader, out);

	return is_taken && *out > 0 && *out <= ARY_TTL_SECONDS_MAX;
}

static bool take_expires(struct reader *reader)
{
	uint64_t *out = &reader->change.attributes.expires_ms;
	const struct ary_fields silent = {.err = NULL};

	return !has_expiry(reader) && take_number(reader, out) && *out > 0 &&
	       ary_field_check_expires(&silent, *out) == ARY_OK;
}

/* Takes a name and its value, and adds them to the metadata at offset START of `scratch`. */
static bool take_meta_pair(struct reader *reader, size_t start)
{
	/* The two strings are unescaped here, because the metadata grows in `scratch`. */
	uint8_t room[ARY_META_BYTES_MAX];
	struct ary_buf texts = {.data = room, .capacity = sizeof(room)};
	const size_t size = (size_t)ary_min_u64(reader->rest.size, sizeof(room));
	const size_t beyond = reader->rest.size - size;
	struct ary_bytes name, value;

	reader->rest.size = size;
	bool is_taken = ary_record_take_string(&reader->rest, ARY_STRING_PLAIN, &texts, &name) &&
			take_colon(reader) &&
			ary_record_take_string(&reader->rest, ARY_STRING_PLAIN, &texts, &value);

	reader->rest.size += beyond;
	return is_taken && ary_meta_add(reader->scratch, start, name, value, NULL) == ARY_OK;
}

static bool take_meta(struct reader *reader, struct ary_bytes *out)
{
	struct ary_buf *scratch = reader->scratch;
	const size_t start = scratch->size;

	if (out->data != NULL)
		return false;
	/* Metadata in its canonical form needs no rewriting. */
	*out = (struct ary_bytes){reader->rest.data, ary_meta_span(reader->rest)};
	reader->rest = ary_bytes_skip(reader->rest, out->size);
	if (out->size > 0)
		return true;
	if (!take_spaced(reader, "{"))
		return false;
	while (!take_spaced(reader, "}")) {
		if ((scratch->size > start && !take_spaced(reader, ",")) ||
		    !take_meta_pair(reader, start))
			return false;
	}
	*out = (struct ary_bytes){scratch->data + start, scratch->size - start};
	return true;
}

#define TAKE_WORD(name, bytes_max) \
	if (take(reader, "\"" #name "\"")) \
		return take_colon(reader) && \
		       take_string(reader, ARY_STRING_PLAIN, &attributes->name) && \
		       ary_record_word_valid(attributes->name, bytes_max);

static bool take_member(struct reader *reader)
{
	struct ary_change *change = &reader->change;
	struct ary_attributes *attributes = &change->attributes;

	if (take(reader, "\"cmd\""))
		return take_colon(reader) && take_cmd(reader);
	if (take(reader, "\"key\""))
		return take_colon(reader) && take_string(reader, ARY_STRING_PLAIN, &change->key);
	if (take(reader, "\"value\""))
		return take_colon(reader) && take_string(reader, ARY_STRING_PLAIN, &change->value);
	if (take(reader, "\"key_b64\""))
		return take_colon(reader) && take_base64(reader, &change->key);
	if (take(reader, "\"value_b64\""))
		return take_colon(reader) && take_base64(reader, &change->value);
	ARY_ATTRIBUTE_WORDS(TAKE_WORD)
	if (take(reader, "\"ttl\""))
		return take_colon(reader) && take_ttl(reader);
	if (take(reader, "\"expires\""))
		return take_colon(reader) && take_expires(reader);
	if (take(reader, "\"meta\""))
		return take_colon(reader) && take_meta(reader, &attributes->meta);
	if (take(reader, "\"sha256\""))
		return take_colon(reader) &&
		       take_string(reader, ARY_STRING_HEX, &attributes->sha256);
	return take(reader, "\"if_seq\"") && take_colon(reader) && take_if_seq(reader);
}

/* Whether the members that READER has taken make a valid Set, Rm or Check. */
static bool is_complete(const struct reader *reader)
{
	const struct ary_change *change = &reader->change;
	const bool is_bare = reader->members == 2U + change->has_if_seq;

	if (!reader->has_cmd || change->key.size == 0)
		return false;
	if (change->op == ARY_CHANGE_SET)
		return change->value.data != NULL;
	if (change->op == ARY_CHANGE_CHECK)
		return is_bare && change->has_if_seq;
	return change->op == ARY_CHANGE_RM && is_bare;
}

/* Takes one object, up to its closing brace. */
static bool take_change(struct reader *reader)
{
	if (!take_spaced(reader, "{"))
		return false;
	do {
		if (!take_member(reader))
			return false;
		reader->members++;
	} while (take_spaced(reader, ","));
	return take(reader, "}") && is_complete(reader);
}

bool ary_plain_line_decode(struct ary_bytes line, struct ary_buf *scratch, struct ary_change *out)
{
	struct reader reader = {.rest = line, .scratch = scratch};

	if (!take_change(&reader))
		return false;
	skip_space(&reader);
	if (!take(&reader, "\n") || reader.rest.size > 0)
		return false;
	*out = reader.change;
	return true;
}

/* Copies *TEXT to SCRATCH if it borrows from INPUT. */
static inline void detach(struct ary_bytes *text, struct ary_bytes input, struct ary_buf *scratch)
{
	if ((uintptr_t)text->data - (uintptr_t)input.data >= input.size)
		return;
	text->data = memcpy(scratch->data + scratch->size, text->data, text->size);
	scratch->size += text->size;
}

#define DETACH_WORD(name, bytes_max) detach(&change->attributes.name, *rest, scratch);

bool ary_plain_line_take(struct ary_bytes *rest, struct ary_buf *scratch, struct ary_change *out)
{
	struct reader reader = {.rest = *rest, .scratch = scratch, .is_element = true};
	struct ary_change *change = &reader.change;
	const size_t used = scratch->size;

	if (!take_change(&reader)) {
		scratch->size = used;
		return false;
	}
	detach(&change->key, *rest, scratch);
	detach(&change->value, *rest, scratch);
	detach(&change->attributes.meta, *rest, scratch);
	ARY_ATTRIBUTE_WORDS(DETACH_WORD)
	*rest = reader.rest;
	*out = *change;
	return true;
}
