/* SPDX-License-Identifier: MIT */
#include "api/history/point_in_time.h"

#include "api/message/date.h"
#include "base/charclass.h"
#include "base/etag.h"
#include "base/number.h"

/* Parses a revision: 17, or the ETag "17". Also accepts W/"17", because a compressing proxy makes
 * ETags weak. */
static bool parse_revision(struct ary_bytes text, uint64_t *out)
{
	(void)ary_etag_unquote(&text);
	return ary_parse_u64(text, out);
}

enum ary_status ary_point_in_time_parse(struct ary_bytes text, uint64_t now_ms,
					struct ary_point_in_time *out, struct ary_error *err)
{
	uint64_t number;

	if (parse_revision(text, &number)) {
		*out = (struct ary_point_in_time){.is_seq = true, .number = number};
		return ARY_OK;
	}
	if (text.size > 0 && text.data[text.size - 1] == '~' &&
	    parse_revision((struct ary_bytes){text.data, text.size - 1}, &number)) {
		*out = (struct ary_point_in_time){.is_seq = true,
						  .number = number,
						  .is_before = true};
		return ARY_OK;
	}
	bool is_duration = ary_parse_duration(text, 1, &number);
	/* A bare number such as 1800.0 could be a revision, or seconds. */
	if (is_duration && ary_byte_is_digit(text.data[text.size - 1]))
		return ary_fail(err, ARY_INVALID,
				"is ambiguous: a revision is a whole number, and a time ago needs "
				"a unit, such as 90s or 1.5h");
	if (is_duration && number <= now_ms)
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
