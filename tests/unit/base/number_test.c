/* SPDX-License-Identifier: MIT */
/* Promise: numbers, sizes and durations are parsed only if they are well-formed and in range. */
/* Tier: asan */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/number.h"
#include "lib/settings.h"
#include "lib/test.h"

enum { UNTOUCHED = 12345 };

static void assert_u64(const char *text, uint64_t expected)
{
	uint64_t value = UNTOUCHED;

	assert_true(ary_parse_u64(ary_bytes_of(text), &value));
	assert_true(value == expected);
}

static void assert_size(const char *text, uint64_t expected)
{
	uint64_t value = UNTOUCHED;

	assert_true(ary_parse_size(ary_bytes_of(text), &value));
	assert_true(value == expected);
}

TEST(numbers_up_to_64_bits_are_parsed)
{
	assert_u64("0", 0);
	assert_u64("9", 9);
	assert_u64("10", 10);
	assert_u64("18446744073709551615", UINT64_MAX);
	assert_size("0", 0);
	assert_size("18446744073709551615", UINT64_MAX);
}

TEST(durations_are_parsed_with_an_optional_unit)
{
	static const struct {
		const char *text;
		uint64_t unit_ms;
		uint64_t number; /* 0: it is refused */
	} rows[] = {
		{"90", 1000, 90},
		{"90s", 1000, 90},
		{"30m", 1000, 1800},
		{"1h", 1000, 3600},
		{"7d", 1000, 604800},
		{"2w", 1000, 1209600},
		{"5000ms", 1000, 5},
		{"1500ms", 1000, 2},
		{"1ms", 1000, 1},
		{"1800.0", 1000, 1800},
		{"0.001", 1000, 1},
		{"1.5", 1, 2},
		{"1.1s", 1, 1100},
		{"1.000000000000000000000000000001", 1000, 2},
		{"1.000000000000000000000000000000s", 1000, 1},
		{"5m0s", 1000, 300},
		{"29m59.999876543s", 1000, 1800},
		{"1m1ms", 1, 60001},
		{"500ms500ms", 1000, 1},
		{"18446744073709551615", 1000, UINT64_MAX},
		{"18446744073709551614.1", 1000, UINT64_MAX},
		{"18446744073709551615.1", 1000, 0},
		{"18446744073709551615ms", 1000, UINT64_MAX / 1000 + 1},
		{"18446744073709551.615s", 1, UINT64_MAX},
		{"18446744073709551.6151s", 1, 0},
		{"18446744073709551615ms1ms", 1, 0},
		{"1.", 1000, 0},
		{"1.s", 1000, 0},
		{".5", 1000, 0},
		{".5s", 1000, 0},
		{"1,5", 1000, 0},
		{"1.5.5s", 1000, 0},
		{"1e3", 1000, 0},
		{"1h30", 1000, 0},
		{"1hm", 1000, 0},
		{"1min", 1000, 0},
		{"010", 1000, 0},
		{"1500ms", 1, 1500},
		{"5s", 1, 5000},
		{"250", 1, 250},
		{"1M", 1000, 0},
		{"1.5h", 1000, 5400},
		{"-1s", 1000, 0},
		{"h", 1000, 0},
		{"", 1000, 0},
		{"1h30m", 1000, 5400},
		{"1 h", 1000, 0},
		{"01h05m", 1000, 3900},
		{"99999999999999999999s", 1000, 0},
		{"18446744073709551615w", 1000, 0},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		uint64_t number = 0;
		bool read =
			ary_parse_duration(ary_bytes_of(rows[i].text), rows[i].unit_ms, &number);

		if (read != (rows[i].number > 0) || number != rows[i].number)
			fail_msg("'%s' is %" PRIu64, rows[i].text, number);
	}
}

static unsigned printed_seed(void)
{
	unsigned seed = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));

	print_message("ARYAVARTH_SEED=%u\n", seed);
	return seed;
}

/* Writes random nanoseconds as Go does, and as Python does for seconds. */
TEST(parsing_random_fractional_durations_rounds_up_to_the_unit)
{
	const uint64_t second_ns = 1000000000;
	unsigned seed = printed_seed();

	for (int i = 0; i < 20000; i++) {
		unsigned s = (unsigned)rand_r(&seed) >> rand_r(&seed) % 31;
		unsigned ns = i % 3 == 0 ? 0 : (unsigned)rand_r(&seed) % 1000000000 >> i % 30;
		uint64_t all_ns = s * second_ns + ns;
		uint64_t number = 0;
		char text[64];

		snprintf(text, sizeof(text), "%uh%um%u.%09us", s / 3600, s / 60 % 60, s % 60, ns);
		if (!ary_parse_duration(ary_bytes_of(text), 1, &number) ||
		    number != (all_ns + 999999) / 1000000 ||
		    !ary_parse_duration(ary_bytes_of(text), 1000, &number) ||
		    number != s + (ns > 0))
			fail_msg("'%s' is %" PRIu64, text, number);
		snprintf(text, sizeof(text), "%u.%09u", s, ns);
		if (!ary_parse_duration(ary_bytes_of(text), 1000, &number) ||
		    number != s + (ns > 0))
			fail_msg("'%s' is %" PRIu64, text, number);
	}
}

TEST(malformed_numbers_are_refused)
{
	static const char *const texts[] = {
		"",
		"-1",
		"+1",
		" 1",
		"1 ",
		"1\n",
		"01",
		"00",
		"0x10",
		"1e3",
		"1.5",
		"1.",
		"a",
		"1a",
		"18446744073709551616",
		"18446744073709551620",
		"28446744073709551615",
		"99999999999999999999",
		"100000000000000000000000000000000000000000",
		"\xd9\xa3",
		"/",
		":",
	};
	uint64_t value = UNTOUCHED;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		assert_false(ary_parse_u64(ary_bytes_of(texts[i]), &value));
		assert_false(ary_parse_size(ary_bytes_of(texts[i]), &value));
	}
	assert_false(ary_parse_u64(ary_bytes_of("1.0"), &value));
	assert_false(ary_parse_u64((struct ary_bytes){(const uint8_t *)"1\0", 2}, &value));
	assert_int_equal(value, UNTOUCHED);
}

TEST(number_parser_reads_no_digit_beyond_the_given_length)
{
	uint64_t value = 0;

	assert_true(ary_parse_u64((struct ary_bytes){(const uint8_t *)"1234", 2}, &value));
	assert_int_equal(value, 12);
}

TEST(size_suffixes_are_powers_of_1024)
{
	assert_size("1k", 1024);
	assert_size("1K", 1024);
	assert_size("1kiB", 1024);
	assert_size("2MiB", 2097152);
	assert_size("2m", 2097152);
	assert_size("3G", UINT64_C(3221225472));
	assert_size("3GiB", UINT64_C(3221225472));
	assert_size("4t", UINT64_C(4) << 40);
	assert_size("4TiB", UINT64_C(4) << 40);
	assert_size("5P", UINT64_C(5) << 50);
	assert_size("16383PiB", UINT64_C(16383) << 50);
	assert_size("0G", 0);
	assert_size("512B", 512);
	assert_size("512.0", 512);
	assert_size("10Mi", 10485760);
	assert_size("1.5GiB", 1610612736);
	assert_size("1.1k", 1127);
	assert_size("16383.999999999999999P", UINT64_MAX);
	assert_size("17179869183G", UINT64_C(17179869183) << 30);
	assert_size("18014398509481983k", UINT64_C(18014398509481983) << 10);
}

TEST(malformed_or_overflowing_sizes_are_refused)
{
	static const char *const texts[] = {
		"k",
		"kiB",
		"iB",
		"1iB",
		"1.5B",
		"1i",
		"1BB",
		".5k",
		"1.k",
		"16383.9999999999999999P",
		"1kB",
		"1kk",
		"1kMiB",
		"1 k",
		"k1",
		"1E",
		"01k",
		"-1k",
		"1k ",
		"17179869184G",
		"18014398509481984k",
		"18446744073709551615k",
		"18446744073709551616k",
		"16384P",
	};
	uint64_t value = UNTOUCHED;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		if (ary_parse_size(ary_bytes_of(texts[i]), &value))
			fail_msg("'%s' is not refused", texts[i]);
	assert_int_equal(value, UNTOUCHED);
}

TEST(fractional_sizes_round_up_and_ambiguous_units_are_refused)
{
	unsigned seed = printed_seed();

	for (int i = 0; i < 20000; i++) {
		unsigned thousandths = (unsigned)rand_r(&seed) % 10000000;
		int unit = i % 4;
		uint64_t bytes = (((uint64_t)thousandths << 10 * (unit + 1)) + 999) / 1000;
		char text[32];
		int size = snprintf(text, sizeof(text), "%u.%03u%cB", thousandths / 1000,
				    thousandths % 1000, "kMGT"[unit]);

		assert_false(ary_parse_size(ary_bytes_of(text), &bytes));
		assert_true(ary_number_is_ambiguous_size(ary_bytes_of(text)));
		text[size - 1] = '\0';
		assert_false(ary_number_is_ambiguous_size(ary_bytes_of(text)));
		assert_size(text, bytes);
	}
}

TEST(hex32_round_trips)
{
	static const uint32_t values[] = {0, 1, 0x9f1c03aa, 0x01234567, 0x89abcdef, UINT32_MAX};
	uint8_t digits[8];

	ary_format_hex32(0x09abcdef, digits);
	assert_memory_equal(digits, "09abcdef", 8);
	for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
		uint32_t value = 0;

		ary_format_hex32(values[i], digits);
		assert_true(ary_parse_hex32(digits, &value));
		assert_int_equal(value, values[i]);
	}
}

TEST(bytes_become_two_hex_digits_each)
{
	uint8_t digits[] = "...........";

	ary_format_hex((struct ary_bytes){(const uint8_t *)"\x00\x09\xa0\x7f\xff", 5}, digits);
	assert_memory_equal(digits, "0009a07fff.", sizeof(digits));
}

TEST(hex32_accepts_only_lowercase_hex_digits)
{
	static const char bad[] = {'A', 'F', 'g', 'G', '/', ':', '`', '@', ' ', '-', 'x', '\0'};
	uint32_t value = UNTOUCHED;

	for (size_t at = 0; at < 8; at++) {
		for (size_t i = 0; i < sizeof(bad); i++) {
			uint8_t digits[] = "01234567";

			digits[at] = (uint8_t)bad[i];
			assert_false(ary_parse_hex32(digits, &value));
		}
	}
	assert_int_equal(value, UNTOUCHED);
}

static void check_written(uint64_t number)
{
	uint8_t digits[ARY_U64_DIGITS_MAX];
	char expected[ARY_U64_DIGITS_MAX + 1];
	size_t size = ary_format_u64(number, digits);
	uint64_t value = UNTOUCHED;

	assert_int_equal(size, snprintf(expected, sizeof(expected), "%" PRIu64, number));
	assert_memory_equal(digits, expected, size);
	assert_true(ary_parse_u64((struct ary_bytes){digits, size}, &value));
	assert_true(value == number);
}

TEST(formatted_numbers_round_trip)
{
	for (uint64_t number = 0; number < 20000; number++)
		check_written(number);
	/* A number of each length, and those around the next length. */
	for (uint64_t ten = 10; ten <= UINT64_MAX / 10; ten *= 10) {
		check_written(ten * 10 - 1);
		check_written(ten * 10);
		check_written(ten / 10 * 37);
	}
	check_written(12345678901);
	check_written(UINT64_MAX);
}
