/* SPDX-License-Identifier: MIT */
#include "base/characters.h"

#include <string.h>

enum { WORD_BYTES = sizeof(uint64_t) };

enum {
	TOKEN = ARY_BYTE_TOKEN,
	HOST = ARY_BYTE_HOST,
	PATH = ARY_BYTE_PATH,
	ANY = TOKEN | HOST | PATH,
};

/* clang-format off */
const uint8_t ary_byte_classes[256] = {
	['0'] = ANY, ['1'] = ANY, ['2'] = ANY, ['3'] = ANY, ['4'] = ANY, ['5'] = ANY, ['6'] = ANY,
	['7'] = ANY, ['8'] = ANY, ['9'] = ANY, ['A'] = ANY, ['B'] = ANY, ['C'] = ANY, ['D'] = ANY,
	['E'] = ANY, ['F'] = ANY, ['G'] = ANY, ['H'] = ANY, ['I'] = ANY, ['J'] = ANY, ['K'] = ANY,
	['L'] = ANY, ['M'] = ANY, ['N'] = ANY, ['O'] = ANY, ['P'] = ANY, ['Q'] = ANY, ['R'] = ANY,
	['S'] = ANY, ['T'] = ANY, ['U'] = ANY, ['V'] = ANY, ['W'] = ANY, ['X'] = ANY, ['Y'] = ANY,
	['Z'] = ANY, ['a'] = ANY, ['b'] = ANY, ['c'] = ANY, ['d'] = ANY, ['e'] = ANY, ['f'] = ANY,
	['g'] = ANY, ['h'] = ANY, ['i'] = ANY, ['j'] = ANY, ['k'] = ANY, ['l'] = ANY, ['m'] = ANY,
	['n'] = ANY, ['o'] = ANY, ['p'] = ANY, ['q'] = ANY, ['r'] = ANY, ['s'] = ANY, ['t'] = ANY,
	['u'] = ANY, ['v'] = ANY, ['w'] = ANY, ['x'] = ANY, ['y'] = ANY, ['z'] = ANY,
	['!'] = TOKEN | HOST, ['#'] = TOKEN, ['$'] = TOKEN | HOST, ['%'] = TOKEN | HOST,
	['&'] = TOKEN | HOST, ['\''] = TOKEN | HOST, ['('] = HOST, [')'] = HOST,
	['*'] = TOKEN | HOST, ['+'] = TOKEN | HOST, [','] = HOST, ['-'] = TOKEN | HOST | PATH,
	['.'] = TOKEN | HOST | PATH, ['/'] = PATH, [';'] = HOST, ['='] = HOST, ['^'] = TOKEN,
	['_'] = TOKEN | HOST | PATH, ['`'] = TOKEN, ['|'] = TOKEN, ['~'] = TOKEN | HOST | PATH,
};
/* clang-format on */

bool ary_bytes_are_all(struct ary_bytes bytes, unsigned class)
{
	for (size_t i = 0; i < bytes.size; i++) {
		if (!ary_byte_is(bytes.data[i], class))
			return false;
	}
	return true;
}

/* Eight bytes with the value BYTE. */
static uint64_t eight_of(uint8_t byte)
{
	return UINT64_C(0x0101010101010101) * byte;
}

/* Whether one of the eight bytes in WORD is less than LEAST, which is at most 0x80. Subtracting
 * LEAST then sets the highest bit of the first such byte. */
static bool has_less(uint64_t word, uint8_t least)
{
	return ((word - eight_of(least)) & ~word & eight_of(0x80)) != 0;
}

static bool is_word_above(const uint8_t *bytes, uint8_t least)
{
	uint64_t word;

	memcpy(&word, bytes, sizeof(word));
	return !has_less(word, least) && !has_less(word ^ eight_of(0x7f), 1);
}

bool ary_bytes_are_above(struct ary_bytes bytes, uint8_t least)
{
	size_t i = 0;

	if (bytes.size >= WORD_BYTES) {
		for (; bytes.size - i > WORD_BYTES; i += WORD_BYTES) {
			if (!is_word_above(bytes.data + i, least))
				return false;
		}
		/* The last word may overlap the one before it. */
		return is_word_above(bytes.data + bytes.size - WORD_BYTES, least);
	}
	for (; i < bytes.size; i++) {
		if (bytes.data[i] < least || bytes.data[i] == 0x7f)
			return false;
	}
	return true;
}

/* Which bytes may follow a first byte. The narrow ranges exclude overlong forms (E0, F0),
 * surrogates (ED) and everything above U+10FFFF (F4). */
static struct ary_utf8 lead_of(uint8_t first)
{
	if (first < 0x80)
		return (struct ary_utf8){0, 0, 0};
	if (first >= 0xc2 && first <= 0xdf)
		return (struct ary_utf8){1, 0x80, 0xbf};
	if (first == 0xe0)
		return (struct ary_utf8){2, 0xa0, 0xbf};
	if (first == 0xed)
		return (struct ary_utf8){2, 0x80, 0x9f};
	if (first >= 0xe1 && first <= 0xef)
		return (struct ary_utf8){2, 0x80, 0xbf};
	if (first == 0xf0)
		return (struct ary_utf8){3, 0x90, 0xbf};
	if (first >= 0xf1 && first <= 0xf3)
		return (struct ary_utf8){3, 0x80, 0xbf};
	if (first == 0xf4)
		return (struct ary_utf8){3, 0x80, 0x8f};
	return (struct ary_utf8){1, 1, 0}; /* no byte is in this range */
}

/* The size of the character at AT, where there are SIZE bytes (at least 1); 0: it is not valid. */
static size_t character_size(const uint8_t *at, size_t size)
{
	struct ary_utf8 lead = lead_of(at[0]);

	if (lead.more == 0)
		return 1;
	if (size <= lead.more || at[1] < lead.low || at[1] > lead.high)
		return 0;
	for (size_t i = 2; i <= lead.more; i++)
		if ((at[i] & 0xc0) != 0x80)
			return 0;
	return (size_t)lead.more + 1;
}

/* How many bytes at AT are ASCII for certain, in steps of eight. Most text is ASCII, and this is
 * quicker than looking at each byte. */
static size_t skip_ascii(const uint8_t *at, size_t size)
{
	size_t done = 0;

	for (; size - done >= 8; done += 8) {
		uint64_t word;

		memcpy(&word, at + done, sizeof(word));
		if ((word & UINT64_C(0x8080808080808080)) != 0)
			break;
	}
	return done;
}

bool ary_utf8_valid(struct ary_bytes bytes)
{
	size_t done = 0;

	while (done < bytes.size) {
		size_t taken = skip_ascii(bytes.data + done, bytes.size - done);

		if (taken == 0)
			taken = character_size(bytes.data + done, bytes.size - done);
		if (taken == 0)
			return false;
		done += taken;
	}
	return true;
}

bool ary_utf8_take(struct ary_utf8 *utf8, uint8_t byte)
{
	if (utf8->more == 0) {
		*utf8 = lead_of(byte);
		return utf8->low <= utf8->high;
	}
	if (byte < utf8->low || byte > utf8->high)
		return false;
	*utf8 = (struct ary_utf8){(uint8_t)(utf8->more - 1), 0x80, 0xbf};
	return true;
}
