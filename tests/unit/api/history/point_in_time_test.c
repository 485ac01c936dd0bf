/* SPDX-License-Identifier: MIT */
/* Promise: a point in time is a duration ago, an RFC 3339 time or a revision. Other text, and a
 * time in the future, is refused. ARYAVARTH_SEED repeats a run. */
/* Tier: asan */

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "api/history/point_in_time.h"
#include "lib/settings.h"
#include "lib/test.h"

/* 2026-12-15T14:30:00Z */
#define NOW_MS UINT64_C(1797345000000)
#define DAY_MS UINT64_C(86400000)

TEST(revisions_durations_and_timestamps_parse_as_points_in_time)
{
	static const struct {
		const char *text;
		struct ary_point_in_time when;
	} rows[] = {
		{"0", {.is_seq = true, .number = 0}},
		{"17", {.is_seq = true, .number = 17}},
		{"\"17\"", {.is_seq = true, .number = 17}},
		{"W/\"17\"", {.is_seq = true, .number = 17}},
		{"17~", {.is_seq = true, .number = 17, .is_before = true}},
		{"\"17\"~", {.is_seq = true, .number = 17, .is_before = true}},
		{"1h30m", {.number = NOW_MS - 90 * 60000}},
		{"1h05m0s", {.number = NOW_MS - 65 * 60000}},
		{"1.5h", {.number = NOW_MS - 90 * 60000}},
		{"1m1ms", {.number = NOW_MS - 60001}},
		{"2026-12-15 14:30Z", {.number = NOW_MS}},
		{"2026-12-15T15:30+01:00", {.number = NOW_MS}},
		{"2026-12-15T15:30:00 01:00", {.number = NOW_MS}},
		{"2026-12-15 09:00:00 -0530", {.number = NOW_MS}},
		{"2026-12-15 14:30:00+00", {.number = NOW_MS}},
		{"2026-12-15t14:29:59.5z", {.number = NOW_MS - 500}},
		{"2026-12-15T14:29:59,999999999-00:00", {.number = NOW_MS - 1}},
		{"2026-12-15T14:29:60Z", {.number = NOW_MS}},
		{"2026-12-16T00:30+10:00", {.number = NOW_MS}},
		{"1969-12-31T23:00:00-01:00", {.number = 0}},
		{"0s", {.number = NOW_MS}},
		{"2h", {.number = NOW_MS - 2 * 3600000}},
		{"7d", {.number = NOW_MS - 7 * DAY_MS}},
		{"1970-01-01", {.number = 0}},
		{"2026-12-15", {.number = NOW_MS - NOW_MS % DAY_MS}},
		{"2026-12-15T14:30Z", {.number = NOW_MS}},
		{"2026-12-15T14:29:59Z", {.number = NOW_MS - 1000}},
		{"2026-12-15T14:29:59.999Z", {.number = NOW_MS - 1}},
		{"2024-02-29", {.number = NOW_MS - NOW_MS % DAY_MS - 1020 * DAY_MS}},
	};
	struct ary_point_in_time when;
	struct ary_error err;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (ary_point_in_time_parse(ary_bytes_of(rows[i].text), NOW_MS, &when, &err) !=
		    ARY_OK)
			fail_msg("%s %s", rows[i].text, err.text);
		if (when.is_seq != rows[i].when.is_seq || when.number != rows[i].when.number ||
		    when.is_before != rows[i].when.is_before)
			fail_msg("%s: %llu", rows[i].text, (unsigned long long)when.number);
	}
}

TEST(malformed_or_future_points_in_time_are_refused)
{
	static const char *const texts[] = {
		"",
		"now",
		"-1h",
		"2 h",
		"1800.0",
		"1.h",
		"017",
		"~",
		"17~~",
		"17~1",
		"2h~",
		"2026-12",
		"2026-13-01",
		"2026-00-10",
		"2026-02-29",
		"2026-12-15T14:30",
		"2026-12-15T14Z",
		"2026-12-15T24:00Z",
		"2026-12-15T14:30:00.5Z",
		"2026-12-15 14:30",
		"2026-12-15 14:00:00.123456",
		"2026-12-15T14:30-00:01",
		"2026-12-15T14:30+24:00",
		"2026-12-15T14:30+01:60",
		"2026-12-15T14:30+01:",
		"2026-12-15T14:30+1",
		"2026-12-15T14:00:00.Z",
		"2026-12-15T14:00Z ",
		"2026-12-15T",
		"1970-01-01T00:00+00:01",
		"0001-01-01T00:00:00Z",
		"1h30",
		"1h 30m",
		"h",
		"18446744073709551615ms1ms",
		"\"\"",
		"\"17",
		"\"2h\"",
		"W/17",
		"2026-12-15T14:31Z",
		"2026-12-16",
		"1969-12-31",
		"99999999999999999999",
		"2999999999w",
	};
	struct ary_point_in_time when;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		if (ary_point_in_time_parse(ary_bytes_of(texts[i]), NOW_MS, &when, NULL) !=
		    ARY_INVALID)
			fail_msg("%s is understood", texts[i]);
}

/* ---- Random texts ---- */

enum { CASES = 20000, TEXT_BYTES = 96 };

static unsigned seed;

static unsigned pick(unsigned below)
{
	return (unsigned)rand_r(&seed) % below;
}

/* Writes a random time before NOW_MS in a random form, by the calendar of the C library. */
static uint64_t write_time(char text[TEXT_BYTES])
{
	static const char *const pluses[] = {"+", " ", " +", "  "};
	time_t second = (time_t)pick(NOW_MS / 1000);
	int minutes = pick(4) == 0 ? 0 : (int)pick(2 * 1439 + 1) - 1439;
	time_t local = second + (time_t)minutes * 60;
	unsigned digits = pick(13);
	uint64_t ms = 0;
	struct tm parts;

	assert_non_null(gmtime_r(&local, &parts));
	size_t size = strftime(text, TEXT_BYTES, "%Y-%m-%dT%H:%M:%S.", &parts) - (digits == 0);
	text[10] = "Tt "[pick(3)];
	for (unsigned i = 0; i < (digits > 3 ? digits : 3); i++) {
		unsigned digit = i < digits ? pick(10) : 0;

		if (i < digits)
			text[size++] = (char)('0' + digit);
		if (i < 3)
			ms = ms * 10 + digit;
	}
	if (minutes == 0 && pick(2) == 0)
		snprintf(text + size, TEXT_BYTES - size, "%c", "Zz"[pick(2)]);
	else
		snprintf(text + size, TEXT_BYTES - size, "%s%02d%s%02d",
			 minutes < 0 ? "-" : pluses[pick(4)], abs(minutes) / 60,
			 pick(3) > 0 ? ":" : "", abs(minutes) % 60);
	return (uint64_t)second * 1000 + ms;
}

/* Writes a random time ago. */
static uint64_t write_span(char text[TEXT_BYTES])
{
	static const char *const names[] = {"w", "d", "h", "m", "s", "ms"};
	static const uint64_t units_ms[] = {7 * DAY_MS, DAY_MS, 3600000, 60000, 1000, 1};
	unsigned units = 1 + pick(63);
	uint64_t time_ms = NOW_MS;
	size_t size = 0;

	for (unsigned i = 0; i < 6; i++) {
		unsigned count = pick(1000);

		if ((units >> i & 1) == 0)
			continue;
		size += (size_t)snprintf(text + size, TEXT_BYTES - size, "%u%s", count, names[i]);
		time_ms -= count * units_ms[i];
	}
	return time_ms;
}

TEST(random_timestamps_and_durations_parse_exactly)
{
	seed = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	print_message("ARYAVARTH_SEED=%u\n", seed);
	for (int i = 0; i < CASES; i++) {
		char text[TEXT_BYTES];
		uint64_t time_ms = i % 4 == 0 ? write_span(text) : write_time(text);
		struct ary_bytes bytes = ary_bytes_of(text);
		struct ary_point_in_time when;

		if (ary_point_in_time_parse(bytes, NOW_MS, &when, NULL) != ARY_OK || when.is_seq ||
		    when.number != time_ms)
			fail_msg("%s is not %llu", text, (unsigned long long)time_ms);
		/* No valid form has one of these bytes, at any position. */
		text[pick((unsigned)bytes.size)] = "\0\nx_\xff"[pick(5)];
		if (ary_point_in_time_parse(bytes, NOW_MS, &when, NULL) != ARY_INVALID)
			fail_msg("%s is understood", text);
	}
}
