/* SPDX-License-Identifier: MIT */
#include "base/charclass.h"

#include <string.h>

#include "base/simd/portable.h"
#include "base/simd/simd.h"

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

/* Every x86-64 and arm64 processor has such vectors, so they need no run-time dispatch. */
enum { SHORT_VECTOR_BYTES = 16 };
typedef uint8_t short_vector __attribute__((vector_size(SHORT_VECTOR_BYTES)));

/* As ary_bytes_are_above, for BYTES that fill a vector. */
static bool are_vectors_above(struct ary_bytes bytes, uint8_t least)
{
	const size_t last = bytes.size - sizeof(short_vector);
	short_vector vector, is_above;
	uint64_t words[2];

	/* The last vector may overlap the one before it. */
	memcpy(&vector, bytes.data + last, sizeof(vector));
	is_above = (short_vector)((vector >= least) & (vector != 0x7f));
	for (size_t i = 0; i < last; i += sizeof(vector)) {
		memcpy(&vector, bytes.data + i, sizeof(vector));
		is_above &= (short_vector)((vector >= least) & (vector != 0x7f));
	}
	memcpy(words, &is_above, sizeof(words));
	return (words[0] & words[1]) == UINT64_MAX;
}

bool ary_bytes_are_above(struct ary_bytes bytes, uint8_t least)
{
	if (bytes.size >= SHORT_VECTOR_BYTES)
		return are_vectors_above(bytes, least);
	if (bytes.size >= WORD_BYTES)
		return is_word_above(bytes.data, least) &&
		       is_word_above(bytes.data + bytes.size - WORD_BYTES, least);
	for (size_t i = 0; i < bytes.size; i++) {
		if (bytes.data[i] < least || bytes.data[i] == 0x7f)
			return false;
	}
	return true;
}

/* The number of continuation bytes after the lead byte FIRST, and the valid range of the first one.
 * The narrow ranges exclude overlong forms (E0, F0), surrogates (ED) and everything above U+10FFFF
 * (F4). */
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
	return (struct ary_utf8){1, 1, 0}; /* FIRST is invalid: no next byte is from 1 to 0 */
}

/* Returns the size of the UTF-8 character at AT, or 0 if it is invalid. SIZE, at least 1, is how
 * many bytes may be read. */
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

struct stops {
	/* The bytes at which a scan stops, as a bit set: bit H of entry L is the byte 16 * H +
	 * L. */
	uint8_t set[16];
	/* A coarser test that needs no table: each byte in `set` is below `least`, or is one of
	 * `others`. */
	int8_t least;
	uint8_t others[2];
};

static const struct stops all_stops[] = {
	[ARY_STOPS_NONE] = {{0}, 0, {0x80, 0x80}},
	[ARY_STOPS_NUL] = {{1}, 1, {0, 0}},
	[ARY_STOPS_BINARY] = {{3, 3, 3, 3, 3, 3, 3, 3, 3, 2, 2, 1, 2, 2, 3, 3}, 0x20, {0, 0}},
	[ARY_STOPS_JSON] = {{3, 3, 7, 3, 3, 3, 3, 3, 3, 3, 3, 3, 35, 3, 3, 3}, 0x20, {'"', '\\'}},
};

static bool is_stop(const struct stops *stops, uint8_t byte)
{
	return (stops->set[byte & 15] >> (byte >> 4) & 1) != 0;
}

/* Whether the ARY_CHUNK_BYTES bytes at AT are certainly ASCII, and none of them is in the set
 * STOPS. The comparison with `least` is signed, so it also catches non-ASCII bytes, which are
 * negative. */
static inline bool is_ascii_chunk(const struct stops *stops, const uint8_t *at)
{
	ary_chunk chunk = ary_chunk_load(at);

	return !ary_chunk_any(
		(ary_chunk)((ary_signed_chunk)chunk < stops->least) |
		(ary_chunk)((chunk == stops->others[0]) | (chunk == stops->others[1])));
}

/* The portable part of ary_utf8_span. Starts at offset DONE, which is a character boundary. */
static size_t span_from(struct ary_bytes bytes, size_t done, const struct stops *stops)
{
	while (done < bytes.size) {
		while (bytes.size - done > ARY_CHUNK_BYTES &&
		       is_ascii_chunk(stops, bytes.data + done))
			done += ARY_CHUNK_BYTES;
		bool is_last = bytes.size - done <= ARY_CHUNK_BYTES;
		size_t end = is_last ? bytes.size : done + ARY_CHUNK_BYTES;

		/* The last chunk may overlap the one before it. */
		if (is_last && bytes.size >= ARY_CHUNK_BYTES &&
		    is_ascii_chunk(stops, bytes.data + end - ARY_CHUNK_BYTES))
			return end;
		while (done < end) {
			const uint8_t *at = bytes.data + done;
			size_t size = *at < 0x80 ? !is_stop(stops, *at)
						 : character_size(at, bytes.size - done);

			if (size == 0)
				return done;
			done += size;
		}
	}
	return done;
}

size_t ary_utf8_span(struct ary_bytes bytes, enum ary_stops stops)
{
	const struct stops *own = &all_stops[stops];
	size_t done = 0;

	if (bytes.size >= ARY_SIMD_BLOCK_BYTES && ARY_CPU_HAS(ARY_CPU_VECTORS)) {
		done = ary_simd_utf8_span(bytes, own->set);
		if (done == bytes.size || is_stop(own, bytes.data[done]))
			return done;
	}
	return span_from(bytes, done, own);
}

bool ary_utf8_valid(struct ary_bytes bytes)
{
	return ary_utf8_span(bytes, ARY_STOPS_NONE) == bytes.size;
}

/* Consumes bytes from the front of *BYTES until the current character is complete. False: one of
 * them is not a valid continuation byte. */
static bool continue_character(struct ary_utf8 *utf8, struct ary_bytes *bytes)
{
	for (; utf8->more > 0 && bytes->size > 0; *bytes = ary_bytes_skip(*bytes, 1)) {
		if (bytes->data[0] < utf8->low || bytes->data[0] > utf8->high)
			return false;
		*utf8 = (struct ary_utf8){(uint8_t)(utf8->more - 1), 0x80, 0xbf};
	}
	return true;
}

bool ary_utf8_update(struct ary_utf8 *utf8, struct ary_bytes bytes, enum ary_stops stops)
{
	if (!continue_character(utf8, &bytes))
		return false;
	size_t span = ary_utf8_span(bytes, stops);

	if (span == bytes.size)
		return true;
	/* The remaining bytes are valid only if they begin a multi-byte character that the next
	 * chunk completes. */
	*utf8 = lead_of(bytes.data[span]);
	bytes = ary_bytes_skip(bytes, span + 1);
	return utf8->low <= utf8->high && bytes.size < utf8->more &&
	       continue_character(utf8, &bytes);
}
