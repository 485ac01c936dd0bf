/* SPDX-License-Identifier: MIT */
#include "base/base64.h"

#include <string.h>

#include "base/simd/simd.h"

/* A base64 alphabet, with tables for both directions. In this file, a "group" is 3 bytes, or the 4
 * digits that encode them. */

struct alphabet {
	char digits[65];
	uint8_t values[256]; /* indexed by character: its digit value plus 1; 0: not a digit */
};

/* clang-format off */
#define TWO(digit, value) [digit] = (value) + 1, [(digit) + 1] = (value) + 2
#define TEN(digit, value) \
	TWO(digit, value), TWO((digit) + 2, (value) + 2), TWO((digit) + 4, (value) + 4), \
	TWO((digit) + 6, (value) + 6), TWO((digit) + 8, (value) + 8)
#define LETTERS(digit, value) \
	TEN(digit, value), TEN((digit) + 10, (value) + 10), TWO((digit) + 20, (value) + 20), \
	TWO((digit) + 22, (value) + 22), TWO((digit) + 24, (value) + 24)
#define COMMON_VALUES LETTERS('A', 0), LETTERS('a', 26), TEN('0', 52)
#define COMMON_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

static const struct alphabet standard = {COMMON_DIGITS "+/",
					 {COMMON_VALUES, ['+'] = 63, ['/'] = 64}};
static const struct alphabet url = {COMMON_DIGITS "-_", {COMMON_VALUES, ['-'] = 63, ['_'] = 64}};
/* clang-format on */

size_t ary_base64_size(size_t size)
{
	return size / 3 * 4 + (size % 3 != 0 ? 4 : 0);
}

static inline void encode_group(const struct alphabet *alphabet, const uint8_t *bytes, uint8_t *out)
{
	uint32_t group = (uint32_t)bytes[0] << 16 | (uint32_t)bytes[1] << 8 | bytes[2];

	out[0] = (uint8_t)alphabet->digits[group >> 18];
	out[1] = (uint8_t)alphabet->digits[group >> 12 & 63];
	out[2] = (uint8_t)alphabet->digits[group >> 6 & 63];
	out[3] = (uint8_t)alphabet->digits[group & 63];
}

/* Writes ary_base64_size(BYTES.size) characters, padding included. */
static void encode(const struct alphabet *alphabet, struct ary_bytes bytes, uint8_t *out)
{
	size_t done = 0;

	if (ARY_CPU_HAS(ARY_CPU_VECTORS) && alphabet == &standard)
		done = ary_simd_base64_encode(bytes, out);
	for (out += done / 3 * 4; bytes.size - done >= 3; done += 3, out += 4)
		encode_group(alphabet, bytes.data + done, out);
	if (done == bytes.size)
		return;
	bool has_two = bytes.size - done == 2;
	const uint8_t last[3] = {bytes.data[done], has_two ? bytes.data[done + 1] : 0, 0};

	encode_group(alphabet, last, out);
	if (!has_two)
		out[2] = '=';
	out[3] = '=';
}

void ary_base64_encode(struct ary_bytes bytes, uint8_t *out)
{
	if (bytes.size > 0)
		encode(&standard, bytes, out);
}

bool ary_base64url_encode(struct ary_bytes bytes, struct ary_buf *out)
{
	if (bytes.size == 0)
		return true;
	if (!ary_buf_reserve(out, ary_base64_size(bytes.size)))
		return false;
	encode(&url, bytes, out->data + out->size);
	out->size += (bytes.size * 8 + 5) / 6;
	return true;
}

/* Decodes four base64 digits to three bytes. Returns false if a character is not a base64 digit.
 * Such a character decodes to -1, which sets the high bits of `group`. */
static inline bool decode_group(const struct alphabet *alphabet, const uint8_t *text, uint8_t *out)
{
	const uint8_t *values = alphabet->values;
	uint32_t group = (values[text[0]] - 1U) << 18 | (values[text[1]] - 1U) << 12 |
			 (values[text[2]] - 1U) << 6 | (values[text[3]] - 1U);

	out[0] = (uint8_t)(group >> 16);
	out[1] = (uint8_t)(group >> 8);
	out[2] = (uint8_t)group;
	return group >> 24 == 0;
}

/* Decodes the last 2 or 3 digits. In canonical text, the unused trailing bits are zero. */
static bool decode_last(const struct alphabet *alphabet, struct ary_bytes text, uint8_t *out)
{
	const uint8_t group[4] = {text.data[0], text.data[1], text.size == 3 ? text.data[2] : 'A',
				  'A'};
	uint8_t bytes[3];

	if (!decode_group(alphabet, group, bytes) || bytes[text.size - 1] != 0)
		return false;
	out[0] = bytes[0];
	if (text.size == 3)
		out[1] = bytes[1];
	return true;
}

/* The number of bytes that the unpadded TEXT encodes. */
static size_t decoded_size(struct ary_bytes text)
{
	return text.size / 4 * 3 + text.size % 4 * 3 / 4;
}

/* Decodes TEXT, which has no padding, to exactly decoded_size(TEXT) bytes at OUT. */
static bool decode_to(const struct alphabet *alphabet, struct ary_bytes text, uint8_t *out)
{
	size_t done = 0;

	if (text.size % 4 == 1)
		return false;
	if (ARY_CPU_HAS(ARY_CPU_VECTORS) && alphabet == &standard)
		done = ary_simd_base64_decode((struct ary_bytes){text.data, text.size / 4 * 4},
					      out);
	for (out += done / 4 * 3; text.size - done >= 4; done += 4, out += 3) {
		if (!decode_group(alphabet, text.data + done, out))
			return false;
	}
	return done == text.size || decode_last(alphabet, ary_bytes_skip(text, done), out);
}

/* Decodes TEXT, which has no padding, and appends the bytes to OUT. */
static enum ary_status decode(const struct alphabet *alphabet, struct ary_bytes text,
			      struct ary_buf *out)
{
	if (text.size % 4 == 1)
		return ARY_INVALID;
	if (text.size == 0)
		return ARY_OK;
	if (!ary_buf_reserve(out, decoded_size(text)))
		return ARY_NO_MEMORY;
	if (!decode_to(alphabet, text, out->data + out->size))
		return ARY_INVALID;
	out->size += decoded_size(text);
	return ARY_OK;
}

/* Returns TEXT without its padding. Wrong padding leaves a '=', which the decoder refuses. */
static struct ary_bytes without_padding(struct ary_bytes text)
{
	if (text.size > 0 && text.size % 4 == 0)
		for (unsigned i = 0; i < 2 && text.data[text.size - 1] == '='; i++)
			text.size--;
	return text;
}

enum ary_status ary_base64_decode(struct ary_bytes text, struct ary_buf *out)
{
	return text.size % 4 == 0 ? decode(&standard, without_padding(text), out) : ARY_INVALID;
}

bool ary_base64_decode_exactly(struct ary_bytes text, struct ary_span out)
{
	const struct ary_bytes digits = without_padding(text);

	return text.size % 4 == 0 && decoded_size(digits) == out.size &&
	       (text.size == 0 || decode_to(&standard, digits, out.data));
}

enum ary_status ary_base64url_decode(struct ary_bytes text, struct ary_buf *out)
{
	return decode(&url, without_padding(text), out);
}
