/* SPDX-License-Identifier: MIT */
#include "api/history/point_in_time.h"

#include "api/message/date.h"
#include "base/etag.h"
#include "base/number.h"

/* Parses a revision: 17, or the ETag "17". Also accepts W/"17", because a compressing proxy makes
 * ETags weak. */
static bool parse_revision(struct ary_bytes text, uint64_t *out)
{
	(void)ary_etag_unquote(&text);
	return ary_parse_u64(text, out);
}

static bool is_digit(uint8_t byte)
{
	return byte >= '0' && byte <= '9';
}

/* Takes a number and its unit from the front of TEXT. Skips leading zeros. */
static struct ary_bytes take_term(struct ary_bytes *text)
{
	struct ary_bytes rest;

	while (text->size > 1 && text->data[0] == '0' && is_digit(text->data[1]))
		*text = ary_bytes_skip(*text, 1);
	struct ary_bytes term = ary_cut_digits(*text, &rest);
	while (term.size < text->size && !is_digit(text->data[term.size]))
		term.size++;
	*text = ary_bytes_skip(*text, term.size);
	return term;
}

/* Parses "2h" or "1h30m": a sum of durations, each with a unit. */
static bool parse_span(struct ary_bytes text, uint64_t *ms_out)
{
	uint64_t sum = 0;

	if (text.size == 0 || is_digit(text.data[text.size - 1]))
		return false;
	while (text.size > 0) {
		uint64_t ms;

		if (!ary_parse_duration(take_term(&text), 1, &ms) ||
		    __builtin_add_overflow(sum, ms, &sum))
			return false;
	}
	*ms_out = sum;
	return true;
}

enum ary_status ary_point_in_time_parse(struct ary_bytes text, uint64_t now_ms,
					struct ary_point_in_time *out, struct ary_error *err)
{
	uint64_t number;

	if (parse_revision(text, &number)) {
		*out = (struct ary_point_in_time){.is_seq = true, .number = number};
		return ARY_OK;
	}
	if (parse_span(text, &number) && number <= now_ms)
		number = now_ms - number;
	else if (!ary_date_parse_rfc3339(text, &number))
		return ary_fail(
			err, ARY_INVALID,
			"must be a time ago, such as 1h30m or 7d, a date, a time with Z or its "
			"offset, such as 2026-12-15T14:30+01:00, or a revision");
	if (number > now_ms)
		return ary_fail(err, ARY_INVALID, "is in the future");
	*out = (struct ary_point_in_time){.number = number};
	return ARY_OK;
}
