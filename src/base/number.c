/* SPDX-License-Identifier: MIT */
#include "base/number.h"

#include <string.h>

#include "base/charclass.h"
#include "base/check.h"

bool ary_parse_u64(struct ary_bytes text, uint64_t *out)
{
	uint64_t value = 0;

	if (text.size == 0 || (text.size > 1 && text.data[0] == '0'))
		return false;
	for (size_t i = 0; i < text.size; i++) {
		uint8_t c = text.data[i];

		if (c < '0' || c > '9')
			return false;
		if (__builtin_mul_overflow(value, UINT64_C(10), &value) ||
		    __builtin_add_overflow(value, (uint64_t)(c - '0'), &value))
			return false;
	}
	*out = value;
	return true;
}

struct ary_bytes ary_cut_digits(struct ary_bytes text, struct ary_bytes *rest_out)
{
	size_t size = 0;

	while (size < text.size && ary_byte_is_digit(text.data[size]))
		size++;
	*rest_out = ary_bytes_skip(text, size);
	return (struct ary_bytes){text.data, size};
}

/* The digits of a number such as 1.5, before and after its point. */
struct decimal {
	struct ary_bytes whole;
	struct ary_bytes fraction;
};

/* Takes a decimal number from the front of TEXT. A point without a digit after it stays in TEXT. */
static struct decimal take_decimal(struct ary_bytes *text)
{
	struct decimal number = {.whole = ary_cut_digits(*text, text)};

	if (text->size > 1 && text->data[0] == '.' && ary_byte_is_digit(text->data[1]))
		number.fraction = ary_cut_digits(ary_bytes_skip(*text, 1), text);
	return number;
}

/* Sets *OUT to NUMBER times FACTOR, rounded up. Long multiplication: unlike a double, it is exact
 * for any number of digits. FACTOR is below 2^60. False: NUMBER is invalid, or *OUT overflows. */
static bool scale(struct decimal number, uint64_t factor, uint64_t *out)
{
	uint64_t value;
	uint64_t carry = 0;
	bool is_inexact = false;

	for (size_t i = number.fraction.size; i > 0; i--) {
		carry += (uint64_t)(number.fraction.data[i - 1] - '0') * factor;
		is_inexact = is_inexact || carry % 10 > 0;
		carry /= 10;
	}
	if (!ary_parse_u64(number.whole, &value) || __builtin_mul_overflow(value, factor, &value) ||
	    __builtin_add_overflow(value, carry + is_inexact, &value))
		return false;
	*out = value;
	return true;
}

/* Turns an ASCII letter into lower case, whatever the locale is. */
static uint8_t lower(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? (uint8_t)(c | 0x20) : c;
}

/* Takes the letter of a unit such as "k" from the front of TEXT. Returns its bytes; 1: none. */
static uint64_t take_size_unit(struct ary_bytes *text)
{
	static const char letters[] = "kmgtp";
	const char *found = text->size > 0 ? memchr(letters, lower(text->data[0]), strlen(letters))
					   : NULL;

	if (found == NULL)
		return 1;
	*text = ary_bytes_skip(*text, 1);
	return UINT64_C(1) << 10 * (found - letters + 1);
}

static bool is_whole(struct decimal number)
{
	for (size_t i = 0; i < number.fraction.size; i++)
		if (number.fraction.data[i] != '0')
			return false;
	return true;
}

bool ary_parse_size(struct ary_bytes text, uint64_t *out)
{
	struct decimal number = take_decimal(&text);
	uint64_t unit = take_size_unit(&text);

	/* A fraction of a byte is a mistake: the unit is missing. */
	if (unit == 1)
		return (text.size == 0 || ary_bytes_are_caseless(text, "b")) && is_whole(number) &&
		       scale(number, 1, out);
	return (text.size == 0 || ary_bytes_are_caseless(text, "i") ||
		ary_bytes_are_caseless(text, "ib")) &&
	       scale(number, unit, out);
}

bool ary_number_is_ambiguous_size(struct ary_bytes text)
{
	uint64_t bytes;
	struct decimal number = take_decimal(&text);
	uint64_t unit = take_size_unit(&text);

	return unit > 1 && ary_bytes_are_caseless(text, "b") && scale(number, unit, &bytes);
}

/* The units of time. The first match counts, so ms precedes m. */
static const struct {
	const char *name;
	uint64_t ms;
} time_units[] = {
	{"ms", 1},
	{"s", 1000},
	{"m", UINT64_C(60) * 1000},
	{"h", UINT64_C(3600) * 1000},
	{"d", ARY_DAY_MS},
	{"w", 7 * ARY_DAY_MS},
};

/* Takes a unit of time from the front of TEXT. Returns its milliseconds; 0: there is none. */
static uint64_t take_time_unit(struct ary_bytes *text)
{
	for (size_t i = 0; i < sizeof(time_units) / sizeof(time_units[0]); i++) {
		struct ary_bytes name = ary_bytes_of(time_units[i].name);

		if (ary_bytes_start_with(*text, name)) {
			*text = ary_bytes_skip(*text, name.size);
			return time_units[i].ms;
		}
	}
	return 0;
}

/* Takes a number and its unit from the front of TEXT. Leading zeros are allowed, as in 1h05m. */
static bool take_term(struct ary_bytes *text, uint64_t *ms_out)
{
	while (text->size > 1 && text->data[0] == '0' && ary_byte_is_digit(text->data[1]))
		*text = ary_bytes_skip(*text, 1);
	struct decimal number = take_decimal(text);
	uint64_t unit_ms = take_time_unit(text);

	return unit_ms > 0 && scale(number, unit_ms, ms_out);
}

bool ary_parse_duration(struct ary_bytes text, uint64_t unit_ms, uint64_t *out)
{
	struct ary_bytes rest = text;
	struct decimal number = take_decimal(&rest);
	uint64_t sum_ms = 0;

	ARY_CHECK(unit_ms > 0);
	if (rest.size == 0)
		return scale(number, 1, out);
	while (text.size > 0) {
		uint64_t ms;

		if (!take_term(&text, &ms) || __builtin_add_overflow(sum_ms, ms, &sum_ms))
			return false;
	}
	*out = sum_ms / unit_ms + (sum_ms % unit_ms > 0);
	return true;
}

bool ary_parse_bool(struct ary_bytes text, bool *out)
{
	bool is_true = ary_bytes_are_caseless(text, "true") || ary_bytes_are_caseless(text, "1");

	if (!is_true && !ary_bytes_are_caseless(text, "false") &&
	    !ary_bytes_are_caseless(text, "0"))
		return false;
	*out = is_true;
	return true;
}

/* The digit pairs 00 to 99. Formatting two digits at a time halves the divisions, which matters
 * because each record has two long numbers (seq and time). */
static const char two_digits[] =
	"00010203040506070809101112131415161718192021222324252627282930313233343536373839"
	"40414243444546474849505152535455565758596061626364656667686970717273747576777879"
	"8081828384858687888990919293949596979899";

size_t ary_format_u64(uint64_t value, uint8_t out[ARY_U64_DIGITS_MAX])
{
	uint8_t digits[ARY_U64_DIGITS_MAX];
	size_t first = sizeof(digits);

	while (value >= 10) {
		first -= 2;
		memcpy(digits + first, &two_digits[value % 100 * 2], 2);
		value /= 100;
	}
	if (value > 0 || first == sizeof(digits))
		digits[--first] = (uint8_t)('0' + value);
	memcpy(out, digits + first, sizeof(digits) - first);
	return sizeof(digits) - first;
}

/* The value of each digit, plus one; 0: the byte is not a digit. */
static const uint8_t hex_digits[256] = {
	['0'] = 1,  ['1'] = 2,	['2'] = 3,  ['3'] = 4,	['4'] = 5,  ['5'] = 6,
	['6'] = 7,  ['7'] = 8,	['8'] = 9,  ['9'] = 10, ['a'] = 11, ['b'] = 12,
	['c'] = 13, ['d'] = 14, ['e'] = 15, ['f'] = 16,
};

/* Branchless: the digits of a checksum are random, so a branch for each digit could not be
 * predicted. */
bool ary_parse_hex32(const uint8_t digits[8], uint32_t *out)
{
	uint32_t value = 0;
	unsigned all = 0;

	for (int i = 0; i < 8; i++) {
		unsigned digit = hex_digits[digits[i]] - 1U;

		all |= digit;
		value = value << 4 | (digit & 0xf);
	}
	if (all > 0xf)
		return false;
	*out = value;
	return true;
}

/* Stores VALUE as big-endian. Not a loop, because gcc would not turn that into a single store. */
static void store_big(uint64_t value, uint8_t out[8])
{
	out[0] = (uint8_t)(value >> 56);
	out[1] = (uint8_t)(value >> 48);
	out[2] = (uint8_t)(value >> 40);
	out[3] = (uint8_t)(value >> 32);
	out[4] = (uint8_t)(value >> 24);
	out[5] = (uint8_t)(value >> 16);
	out[6] = (uint8_t)(value >> 8);
	out[7] = (uint8_t)value;
}

/* SWAR: spreads the nibbles to one byte each, and turns all of them into digits at once. Nibbles
 * over 9 become letters. */
void ary_format_hex32(uint32_t value, uint8_t out[8])
{
	uint64_t digits = value;

	digits = (digits | digits << 16) & UINT64_C(0x0000ffff0000ffff);
	digits = (digits | digits << 8) & UINT64_C(0x00ff00ff00ff00ff);
	digits = (digits | digits << 4) & UINT64_C(0x0f0f0f0f0f0f0f0f);
	uint64_t letters = (digits + UINT64_C(0x0606060606060606)) >> 4 &
			   UINT64_C(0x0101010101010101);

	digits += UINT64_C(0x3030303030303030) + letters * ('a' - '0' - 10);
	store_big(digits, out);
}

void ary_format_hex(struct ary_bytes bytes, uint8_t *out)
{
	static const uint8_t digits[] = "0123456789abcdef";

	for (size_t i = 0; i < bytes.size; i++) {
		out[2 * i] = digits[bytes.data[i] >> 4];
		out[2 * i + 1] = digits[bytes.data[i] & 15];
	}
}
