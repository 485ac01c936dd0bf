/* SPDX-License-Identifier: MIT */
/* Walks over the members of a line. The log's decoder reads their values. Each `take` function
 * consumes the front of `rest`, or returns false if the line needs the slow path. */
#include "change/plain_line.h"

#include "base/number.h"
#include "change/field_check.h"
#include "change/fields.h"
#include "log/meta.h"
#include "log/record_private.h"

struct reader {
	struct ary_bytes rest;
	struct ary_buf *scratch;
	/* The fields so far. The `data` of an absent string is NULL. */
	struct ary_bytes cmd;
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

/* A newline is not a space here, because it ends the line. */
static inline void skip_space(struct reader *reader)
{
	while (take(reader, " ") || take(reader, "\t") || take(reader, "\r"))
		continue;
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

static bool take_string(struct reader *reader, enum ary_string_kind kind, struct ary_bytes *out)
{
	return out->data == NULL && take_spaced(reader, ":") &&
	       ary_record_take_string(&reader->rest, kind, reader->scratch, out);
}

static bool take_number(struct reader *reader, uint64_t max, uint64_t *out)
{
	return take_spaced(reader, ":") &&
	       ary_parse_u64(ary_cut_digits(reader->rest, &reader->rest), out) && *out <= max;
}

/* Takes `ttl` or `expires`. A line has at most one of them. */
static bool take_expiry(struct reader *reader, uint64_t max, uint64_t *out)
{
	const struct ary_change *change = &reader->change;
	const struct ary_fields silent = {.err = NULL};

	return change->ttl_s == 0 && change->attributes.expires_ms == 0 &&
	       take_number(reader, max, out) && *out > 0 &&
	       ary_field_check_expires(&silent, change->attributes.expires_ms) == ARY_OK;
}

static bool take_meta(struct reader *reader, struct ary_bytes *out)
{
	if (out->data != NULL || !take_spaced(reader, ":"))
		return false;
	*out = (struct ary_bytes){reader->rest.data, ary_meta_span(reader->rest)};
	reader->rest = ary_bytes_skip(reader->rest, out->size);
	return out->size > 0;
}

#define TAKE_WORD(name, bytes_max) \
	if (take(reader, "\"" #name "\"")) \
		return take_string(reader, ARY_STRING_PLAIN, &attributes->name) && \
		       ary_record_word_valid(attributes->name, bytes_max);

static bool take_member(struct reader *reader)
{
	struct ary_change *change = &reader->change;
	struct ary_attributes *attributes = &change->attributes;

	if (take(reader, "\"cmd\""))
		return take_string(reader, ARY_STRING_PLAIN, &reader->cmd);
	if (take(reader, "\"key\""))
		return take_string(reader, ARY_STRING_PLAIN, &change->key);
	if (take(reader, "\"value\""))
		return take_string(reader, ARY_STRING_PLAIN, &change->value);
	if (take(reader, "\"key_b64\""))
		return take_string(reader, ARY_STRING_BASE64, &change->key);
	if (take(reader, "\"value_b64\""))
		return take_string(reader, ARY_STRING_BASE64, &change->value);
	ARY_ATTRIBUTE_WORDS(TAKE_WORD)
	if (take(reader, "\"ttl\""))
		return take_expiry(reader, ARY_TTL_SECONDS_MAX, &change->ttl_s);
	if (take(reader, "\"expires\""))
		return take_expiry(reader, ARY_SEQ_MAX, &attributes->expires_ms);
	if (take(reader, "\"meta\""))
		return take_meta(reader, &attributes->meta);
	if (take(reader, "\"sha256\""))
		return take_string(reader, ARY_STRING_HEX, &attributes->sha256);
	if (change->has_if_seq || !take(reader, "\"if_seq\""))
		return false;
	change->has_if_seq = true;
	return take_number(reader, ARY_SEQ_MAX, &change->if_seq);
}

bool ary_plain_line_decode(struct ary_bytes line, struct ary_buf *scratch, struct ary_change *out)
{
	struct reader reader = {.rest = line, .scratch = scratch};
	struct ary_change *change = &reader.change;
	unsigned members = 0;

	while (take_spaced(&reader, members == 0 ? "{" : ",")) {
		if (!take_member(&reader))
			return false;
		members++;
	}
	if (!take_spaced(&reader, "}") || !ary_bytes_equal(reader.rest, ary_bytes_of("\n")) ||
	    change->key.size == 0 || !ary_change_find_command(reader.cmd, &change->op))
		return false;
	bool is_set = change->op == ARY_CHANGE_SET && change->value.data != NULL;
	bool is_bare_rm = change->op == ARY_CHANGE_RM && members == 2U + change->has_if_seq;
	if (is_set || is_bare_rm)
		*out = *change;
	return is_set || is_bare_rm;
}
