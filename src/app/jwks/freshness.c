/* SPDX-License-Identifier: MIT */
#include "app/jwks/freshness.h"

#include "api/message/negotiate.h"
#include "base/number.h"

uint64_t ary_freshness_ms(struct ary_bytes cache_control, struct ary_bytes age)
{
	uint64_t seconds = UINT64_MAX, number;

	while (cache_control.size > 0) {
		struct ary_bytes directive = ary_parameter_take(&cache_control, ','), value;

		if (ary_bytes_are_caseless(directive, "no-cache") ||
		    ary_bytes_are_caseless(directive, "no-store"))
			return ARY_FRESHNESS_MS_DEFAULT;
		if (ary_parameter_find(directive, "max-age", &value) &&
		    ary_parse_u64(value, &number))
			seconds = ary_min_u64(seconds, number);
	}
	if (seconds == UINT64_MAX)
		return ARY_FRESHNESS_MS_DEFAULT;
	if (ary_parse_u64(ary_bytes_trim(age), &number))
		seconds -= ary_min_u64(seconds, number);
	return ary_max_u64(ary_min_u64(seconds, ARY_FRESHNESS_MS_MAX / 1000) * 1000,
			   ARY_FRESHNESS_MS_MIN);
}
