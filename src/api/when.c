/* SPDX-License-Identifier: MIT */
#include "api/when.h"

#include "api/date.h"
#include "base/number.h"

enum ary_status ary_when_parse(struct ary_bytes text, uint64_t now_ms, struct ary_when *out,
			       struct ary_error *err)
{
	uint64_t number;

	if (ary_parse_u64(text, &number)) {
		*out = (struct ary_when){.is_seq = true, .number = number};
		return ARY_OK;
	}
	if (ary_parse_duration(text, 1, &number) && number <= now_ms)
		number = now_ms - number;
	else if (!ary_date_parse_internet(text, &number))
		return ary_fail(err, ARY_INVALID,
				"must be a time ago, such as 2h or 7d, a time in UTC, such as "
				"2026-12-15 or 2026-12-15T14:30Z, or the number of a change");
	if (number > now_ms)
		return ary_fail(err, ARY_INVALID, "is in the future");
	*out = (struct ary_when){.number = number};
	return ARY_OK;
}
