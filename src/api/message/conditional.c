/* SPDX-License-Identifier: MIT */
#include "api/message/conditional.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/message/date.h"
#include "api/message/problem.h"
#include "base/alloc.h"
#include "base/charclass.h"
#include "base/check.h"
#include "base/etag.h"
#include "base/number.h"

/* ---- Preconditions ---- */

/* The parser of one If-Match or If-None-Match header. `seqs` has room for `seqs_max` ETags, and the
 * header cannot have more than that. */
struct parser {
	struct ary_match_set *set;
	uint64_t *seqs;
	size_t seqs_max;
	size_t tags; /* ETags parsed, including those that are not a seq */
};

static bool is_etag_char(uint8_t byte)
{
	return byte == 0x21 || (byte >= 0x23 && byte <= 0x7e) || byte >= 0x80;
}

/* Takes one `"..."` or `W/"..."` from the front of *TEXT. */
static bool take_tag(struct ary_bytes *text, struct parser *parser)
{
	size_t start = ary_bytes_start_with(*text, ary_bytes_of("W/")) ? 3 : 1;
	size_t end = start;
	uint64_t seq;

	if (text->size < start + 1 || text->data[start - 1] != '"')
		return false;
	while (end < text->size && is_etag_char(text->data[end]))
		end++;
	if (end == text->size || text->data[end] != '"')
		return false;
	parser->tags++;
	if (ary_etag_read((struct ary_bytes){text->data + start, end - start}, &seq)) {
		ARY_CHECK(parser->set->count < parser->seqs_max);
		parser->seqs[parser->set->count++] = seq;
	}
	*text = (struct ary_bytes){text->data + end + 1, text->size - end - 1};
	return true;
}

static void skip_spaces(struct ary_bytes *text)
{
	while (text->size > 0 && ary_byte_is_blank(text->data[0]))
		*text = (struct ary_bytes){text->data + 1, text->size - 1};
}

/* Parses a comma-separated list of ETags. Empty elements are allowed (RFC 9110 section 5.6.1). */
static bool read_list(struct ary_bytes text, struct parser *parser)
{
	for (;;) {
		skip_spaces(&text);
		if (text.size > 0 && text.data[0] != ',' && !take_tag(&text, parser))
			return false;
		skip_spaces(&text);
		if (text.size == 0)
			return true;
		if (text.data[0] != ',')
			return false;
		text = (struct ary_bytes){text.data + 1, text.size - 1};
	}
}

/* Whether TEXT is the wildcard `*`, with or without quotes. No value has the ETag `"*"`. Taken
 * literally, `If-None-Match: "*"` would let a PUT overwrite an existing value. */
static bool is_star(struct ary_bytes text)
{
	text = ary_bytes_trim(text);
	return ary_bytes_equal(text, ary_bytes_of("*")) ||
	       ary_bytes_equal(text, ary_bytes_of("\"*\""));
}

/* Parses the precondition header ID of CALL. If it occurs several times, all occurrences form one
 * list. A `*` must be the only item. */
static enum ary_status read_header(const struct ary_call *call, enum ary_field_id id,
				   struct parser *parser)
{
	size_t fields = ary_call_field_count(call, id);

	if (fields == 0)
		return ARY_OK;
	if (fields == 1 && is_star(*ary_call_field(call, id))) {
		parser->set->kind = ARY_MATCH_ANY;
		return ARY_OK;
	}
	for (size_t i = 0; i < call->request.field_count; i++) {
		const struct ary_field *field = &call->request.fields[i];

		if (field->id == id && !read_list(field->value, parser))
			return ARY_INVALID;
	}
	parser->set->kind = ARY_MATCH_LIST;
	parser->set->seqs = parser->seqs;
	return parser->tags > 0 ? ARY_OK : ARY_INVALID;
}

/* An upper bound for the number of ETags in all headers with ID: each ETag has two quotes. */
static size_t tags_max(const struct ary_call *call, enum ary_field_id id)
{
	size_t quotes = 0;

	for (size_t i = 0; i < call->request.field_count; i++) {
		const struct ary_field *field = &call->request.fields[i];

		if (field->id != id)
			continue;
		for (size_t j = 0; j < field->value.size; j++)
			quotes += field->value.data[j] == '"';
	}
	return quotes / 2;
}

enum ary_status ary_conditional_parse(struct ary_call *call)
{
	size_t match_max = tags_max(call, ARY_FIELD_IF_MATCH);
	size_t none_max = tags_max(call, ARY_FIELD_IF_NONE_MATCH);
	struct parser match = {.set = &call->if_match, .seqs_max = match_max};
	struct parser none = {.set = &call->if_none_match, .seqs_max = none_max};
	enum ary_status status;

	if (match_max + none_max > 0) {
		call->match_seqs = ary_try_alloc((match_max + none_max) * sizeof(uint64_t));
		if (call->match_seqs == NULL)
			return ARY_NO_MEMORY;
		match.seqs = call->match_seqs;
		none.seqs = call->match_seqs + match_max;
	}
	status = read_header(call, ARY_FIELD_IF_MATCH, &match);
	if (status == ARY_OK)
		status = read_header(call, ARY_FIELD_IF_NONE_MATCH, &none);
	return status;
}

enum ary_step ary_conditional_check(struct ary_call *call)
{
	enum ary_status status = ary_conditional_parse(call);

	if (status == ARY_OK)
		return ARY_STEP_GO_ON;
	if (status == ARY_INVALID)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_CONDITION,
					   "an ETag must be quoted, as in \"17\"");
	return ary_problem_respond_status(call, status, NULL);
}

enum ary_step ary_conditional_refuse(struct ary_call *call, const char *reason)
{
	if (!ary_call_has_any(call, ARY_CONDITION_BITS))
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_BAD_CONDITION, "%s", reason);
}

void ary_conditional_explain(uint64_t seq, char out[ARY_CONDITION_TEXT_BYTES])
{
	if (seq > 0)
		(void)snprintf(out, ARY_CONDITION_TEXT_BYTES,
			       "the current value has ETag \"%" PRIu64 "\"", seq);
	else
		(void)snprintf(out, ARY_CONDITION_TEXT_BYTES, "the key has no value");
}

enum ary_step ary_conditional_fail(struct ary_call *call, uint64_t seq)
{
	char detail[ARY_CONDITION_TEXT_BYTES];

	ary_conditional_explain(seq, detail);
	return ary_problem_respond_text(call, ARY_PROBLEM_PRECONDITION_FAILED, detail);
}

/* Reads the date in field ID. False: the field is missing, repeated or not a valid date. */
static bool read_date(const struct ary_call *call, enum ary_field_id id, uint64_t now_ms,
		      uint64_t *out)
{
	if (!ary_call_has_any(call, ARY_FIELD_BIT(id)) || ary_call_field_count(call, id) != 1)
		return false;
	return ary_date_parse(ary_bytes_trim(*ary_call_field(call, id)), now_ms, out);
}

/* The key's current value. `modified_ms` is its Last-Modified; 0: unknown. */
struct current {
	uint64_t seq;
	uint64_t modified_ms;
	uint64_t now_ms;
};

/* Returns 1 if CURRENT was modified after the date in header ID, and -1 if not. Returns 0 if either
 * time is unknown. */
static int compare_time(const struct ary_call *call, enum ary_field_id id,
			const struct current *current)
{
	uint64_t date_ms;

	if (current->modified_ms == 0 || !read_date(call, id, current->now_ms, &date_ms))
		return 0;
	return current->modified_ms > date_ms ? 1 : -1;
}

static enum ary_verdict evaluate(const struct ary_call *call, const struct current *current)
{
	bool is_read = call->method == ARY_GET || call->method == ARY_HEAD;

	if (call->if_match.kind != ARY_MATCH_NONE) {
		if (!ary_match_set_has(&call->if_match, current->seq))
			return ARY_VERDICT_FAILED;
	} else if (compare_time(call, ARY_FIELD_IF_UNMODIFIED_SINCE, current) > 0) {
		return ARY_VERDICT_FAILED;
	}
	if (call->if_none_match.kind != ARY_MATCH_NONE) {
		if (ary_match_set_has(&call->if_none_match, current->seq))
			return is_read ? ARY_VERDICT_NOT_MODIFIED : ARY_VERDICT_FAILED;
	} else if (is_read && compare_time(call, ARY_FIELD_IF_MODIFIED_SINCE, current) < 0) {
		return ARY_VERDICT_NOT_MODIFIED;
	}
	return ARY_VERDICT_GO_ON;
}

enum ary_verdict ary_conditional_evaluate(const struct ary_call *call, uint64_t seq,
					  uint64_t time_ms, uint64_t now_ms)
{
	struct current current = {.seq = seq, .now_ms = now_ms};

	if (!ary_call_has_any(call, ARY_CONDITION_BITS))
		return ARY_VERDICT_GO_ON;
	current.modified_ms = ary_date_modified_ms(time_ms);
	return evaluate(call, &current);
}

bool ary_conditional_needs_time(const struct ary_call *call, uint64_t now_ms)
{
	uint64_t date_ms;

	return call->if_match.kind == ARY_MATCH_NONE &&
	       read_date(call, ARY_FIELD_IF_UNMODIFIED_SINCE, now_ms, &date_ms);
}

/* ---- Ranges ---- */

/* A range as the client wrote it. */
struct spec {
	bool has_first;
	bool has_last;
	uint64_t first;
	/* The last byte of the range. For a suffix range such as `-500`, which has no `first`: the
	 * number of bytes. */
	uint64_t last;
};

/* Parses a byte position. Overflow saturates to UINT64_MAX, which is past the end of every
 * value. */
static bool parse_position(struct ary_bytes digits, uint64_t *out)
{
	uint64_t number = 0;

	for (size_t i = 0; i < digits.size; i++) {
		unsigned digit = digits.data[i] - (unsigned)'0';

		if (digit > 9)
			return false;
		number = number > (UINT64_MAX - digit) / 10 ? UINT64_MAX : number * 10 + digit;
	}
	*out = number;
	return digits.size > 0;
}

/* Parses one range: "a-b", "a-" or "-n". */
static bool parse_spec(struct ary_bytes text, struct spec *spec)
{
	struct ary_bytes last;
	struct ary_bytes first = ary_bytes_cut(text, '-', &last);

	if (first.size == text.size)
		return false;
	*spec = (struct spec){.has_first = first.size > 0, .has_last = last.size > 0};
	if (spec->has_first && !parse_position(first, &spec->first))
		return false;
	if (spec->has_last && !parse_position(last, &spec->last))
		return false;
	if (!spec->has_first)
		return spec->has_last;
	return !spec->has_last || spec->first <= spec->last;
}

/* Parses TEXT, the comma-separated list of a Range header, into SPEC. Skips empty list elements.
 * Returns false unless the list has exactly one range, and that range is well-formed. */
static bool parse_set(struct ary_bytes text, struct spec *spec)
{
	size_t count = 0;

	while (text.size > 0) {
		struct ary_bytes element = ary_bytes_trim(ary_bytes_cut(text, ',', &text));

		if (element.size == 0)
			continue;
		if (count++ > 0 || !parse_spec(element, spec))
			return false;
	}
	return count == 1;
}

/* Selects the last WANTED bytes of a value. An empty value is sent whole, because Content-Range
 * cannot express an empty range. */
static enum ary_range_kind take_suffix(uint64_t wanted, uint64_t value_bytes, struct ary_range *out)
{
	if (wanted == 0)
		return ARY_RANGE_UNSATISFIABLE;
	if (value_bytes == 0)
		return ARY_RANGE_WHOLE;
	out->size = wanted < value_bytes ? wanted : value_bytes;
	out->first = value_bytes - out->size;
	return ARY_RANGE_PART;
}

enum ary_range_kind ary_range_parse(struct ary_bytes text, uint64_t value_bytes,
				    struct ary_range *out)
{
	struct ary_bytes set;
	struct ary_bytes unit = ary_bytes_cut(text, '=', &set);
	struct spec spec;
	uint64_t end;

	if (!ary_bytes_are_caseless(unit, "bytes") || !parse_set(set, &spec))
		return ARY_RANGE_WHOLE;
	if (!spec.has_first)
		return take_suffix(spec.last, value_bytes, out);
	if (spec.first >= value_bytes)
		return ARY_RANGE_UNSATISFIABLE;
	end = spec.has_last && spec.last < value_bytes ? spec.last + 1 : value_bytes;
	*out = (struct ary_range){.first = spec.first, .size = end - spec.first};
	return ARY_RANGE_PART;
}

/* Strong comparison for If-Range: whether TEXT is exactly the ETag of the value with SEQ. An ETag
 * that a proxy has altered must not match. Such a proxy has also changed the body, so a range of
 * our bytes would not fit the client's copy. */
static bool is_tag_of(struct ary_bytes text, uint64_t seq)
{
	uint64_t tag;

	return !ary_bytes_start_with(text, ary_bytes_of("W/")) && ary_etag_unquote(&text) &&
	       ary_parse_u64(text, &tag) && tag == seq;
}

static bool holds_if_range(const struct ary_call *call, uint64_t seq)
{
	if (!ary_call_has_any(call, ARY_FIELD_BIT(ARY_FIELD_IF_RANGE)))
		return true;
	return ary_call_field_count(call, ARY_FIELD_IF_RANGE) == 1 &&
	       is_tag_of(ary_bytes_trim(*ary_call_field(call, ARY_FIELD_IF_RANGE)), seq);
}

enum ary_range_kind ary_range_of(const struct ary_call *call, uint64_t seq, uint64_t value_bytes,
				 struct ary_range *out)
{
	if (call->method != ARY_GET || !ary_call_has_any(call, ARY_FIELD_BIT(ARY_FIELD_RANGE)) ||
	    ary_call_field_count(call, ARY_FIELD_RANGE) != 1 || !holds_if_range(call, seq))
		return ARY_RANGE_WHOLE;
	return ary_range_parse(ary_bytes_trim(*ary_call_field(call, ARY_FIELD_RANGE)), value_bytes,
			       out);
}
