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

/* Turns an ASCII letter into lower case, whatever the locale is. */
static uint8_t lower(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? (uint8_t)(c | 0x20) : c;
}

/* Removes a size suffix such as "k" or "MiB" from TEXT. Returns the base-2 logarithm of its factor
 * (10 for "k"), or 0 if there is no suffix. */
static unsigned take_suffix(struct ary_bytes *text)
{
	static const char letters[] = "kmgtp";
	size_t size = text->size;
	const char *found;

	if (size > 2 && lower(text->data[size - 1]) == 'b' && lower(text->data[size - 2]) == 'i')
		size -= 2;
	if (size == 0)
		return 0;
	found = memchr(letters, lower(text->data[size - 1]), strlen(letters));
	if (found == NULL)
		return 0;
	text->size = size - 1;
	return 10 * (unsigned)(found - letters + 1);
}

bool ary_parse_size(struct ary_bytes text, uint64_t *out)
{
	unsigned shift = take_suffix(&text);
	uint64_t value;

	if (!ary_parse_u64(text, &value) || value > UINT64_MAX >> shift)
		return false;
	*out = value << shift;
	return true;
}

/* The units of time. */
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

bool ary_parse_duration(struct ary_bytes text, uint64_t unit_ms, uint64_t *out)
{
	struct ary_bytes unit;
	struct ary_bytes digits = ary_cut_digits(text, &unit);
	uint64_t number;
	uint64_t ms = unit.size == 0 ? unit_ms : 0;
	ARY_CHECK(unit_ms > 0);
	for (size_t i = 0; i < sizeof(time_units) / sizeof(time_units[0]) && ms == 0; i++)
		if (ary_bytes_equal(unit, ary_bytes_of(time_units[i].name)))
			ms = time_units[i].ms;
	if (ms == 0 || !ary_parse_u64(digits, &number))
		return false;
	if (ms != unit_ms && (__builtin_mul_overflow(number, ms, &number) || number % unit_ms != 0))
		return false;
	*out = ms == unit_ms ? number : number / unit_ms;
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
