/* SPDX-License-Identifier: MIT */
/* Promise: moments can be named by a time ago, by a time in UTC, and by the number of a change.
 * What is none of these, or is in the future, is refused. */

#include "api/when.h"
#include "lib/test.h"

/* 2026-12-15T14:30:00Z */
#define NOW_MS UINT64_C(1797345000000)
#define DAY_MS UINT64_C(86400000)

TEST(moments_are_understood)
{
	static const struct {
		const char *text;
		struct ary_when when;
	} rows[] = {
		{"0", {true, 0}},
		{"17", {true, 17}},
		{"0s", {false, NOW_MS}},
		{"2h", {false, NOW_MS - 2 * 3600000}},
		{"7d", {false, NOW_MS - 7 * DAY_MS}},
		{"1970-01-01", {false, 0}},
		{"2026-12-15", {false, NOW_MS - NOW_MS % DAY_MS}},
		{"2026-12-15T14:30Z", {false, NOW_MS}},
		{"2026-12-15T14:29:59Z", {false, NOW_MS - 1000}},
		{"2026-12-15T14:29:59.999Z", {false, NOW_MS - 1}},
		{"2024-02-29", {false, NOW_MS - NOW_MS % DAY_MS - 1020 * DAY_MS}},
	};
	struct ary_when when;
	struct ary_error err;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (ary_when_parse(ary_bytes_of(rows[i].text), NOW_MS, &when, &err) != ARY_OK)
			fail_msg("%s %s", rows[i].text, err.text);
		if (when.is_seq != rows[i].when.is_seq || when.number != rows[i].when.number)
			fail_msg("%s: %llu", rows[i].text, (unsigned long long)when.number);
	}
}

TEST(others_are_refused)
{
	static const char *const texts[] = {
		"",
		"now",
		"-1h",
		"2 h",
		"1.5h",
		"017",
		"2026-12",
		"2026-13-01",
		"2026-00-10",
		"2026-02-29",
		"2026-12-15T14:30",
		"2026-12-15T14Z",
		"2026-12-15T24:00Z",
		"2026-12-15T14:30:00.5Z",
		"2026-12-15 14:30Z",
		"2026-12-15T14:30+01:00",
		"2026-12-15T14:31Z",
		"2026-12-16",
		"1969-12-31",
		"99999999999999999999",
		"2999999999w",
	};
	struct ary_when when;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		if (ary_when_parse(ary_bytes_of(texts[i]), NOW_MS, &when, NULL) != ARY_INVALID)
			fail_msg("%s is understood", texts[i]);
}
