/* SPDX-License-Identifier: MIT */
/* Promise: a JWK set is fetched again as Cache-Control says, but never outside the bounds. */
/* Tier: asan */
#include "app/jwks/freshness.h"

#include "lib/settings.h"
#include "lib/test.h"

TEST(jwks_cache_time_follows_max_age_clamped_between_10_s_and_1_hour)
{
	static const struct {
		const char *cache_control, *age;
		uint64_t seconds;
	} rows[] = {
		{"", "", 60},
		{"public", "5", 60},
		{"max-age=15, stale-while-revalidate=15, stale-if-error=86400", "", 15},
		{"public, MAX-AGE=\"300\"", "", 300},
		{"s-maxage=900,max-age=300", " 100 ", 200},
		{"max-age=300", "301", 10},
		{"max-age=300", "soon", 300},
		{"max-age=300,max-age=200", "", 200},
		{"max-age=0", "", 10},
		{"max-age=9", "", 10},
		{"max-age=11", "", 11},
		{"max-age=3599", "", 3599},
		{"max-age=3601", "", 3600},
		{"max-age=18446744073709552", "", 3600},
		{"max-age=-1", "", 60},
		{"max-age", "", 60},
		{"max-age=3000, no-cache", "", 60},
		{"No-Store, max-age=0", "", 60},
		{"private=\"a, max-age=11\", max-age=30", "", 30},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (ary_freshness_ms(ary_bytes_of(rows[i].cache_control),
				     ary_bytes_of(rows[i].age)) != rows[i].seconds * 1000)
			fail_msg("%s, with the age %s", rows[i].cache_control, rows[i].age);
	}
}

TEST(jwks_cache_time_stays_within_its_bounds_for_random_cache_control)
{
	static const char *const words[] = {"max-age", "=", ",", "\"",		" ",	   ";",
					    "\\",      "0", "7", "99999999999", "no-cache"};
	unsigned seed = (unsigned)number_from("ARYAVARTH_SEED", 1);

	for (unsigned round = 0; round < 2000; round++) {
		struct ary_buf text = {0};
		uint64_t ms;

		assert_true(ary_buf_append(&text, ary_bytes_of("max-age=")));
		for (unsigned i = 0; i < round % 12; i++)
			assert_true(ary_buf_append(
				&text, ary_bytes_of(words[(unsigned)rand_r(&seed) %
							  (sizeof(words) / sizeof(words[0]))])));
		ms = ary_freshness_ms(ary_buf_view(&text), ary_bytes_of(words[round % 10]));
		assert_true(ms >= ARY_FRESHNESS_MS_MIN && ms <= ARY_FRESHNESS_MS_MAX);
		ary_buf_release(&text);
	}
}
