/* SPDX-License-Identifier: MIT */
#include "lib/codec/oracle.h"

#include <ctype.h>
#include <stdio.h>

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/* The escapes of two bytes. Only the last one is never written. */
static const char letters[] = "\"\\bfnrt/";
static const char meanings[] = "\"\\\b\f\n\r\t/";

static void put(struct codec_output *out, unsigned byte)
{
	out->data[out->size++] = (uint8_t)byte;
}

/* The position of BYTE in TEXT, or -1. */
static int find(const char *text, uint8_t byte)
{
	const char *at = byte != 0 ? strchr(text, byte) : NULL;

	return at != NULL ? (int)(at - text) : -1;
}

void oracle_base64(struct ary_bytes bytes, struct codec_output *out)
{
	unsigned bits = 0, count = 0;

	out->size = 0;
	for (size_t i = 0; i < bytes.size; i++) {
		bits = (bits & 0xff) << 8 | bytes.data[i];
		for (count += 8; count >= 6; count -= 6)
			put(out, (uint8_t)alphabet[bits >> (count - 6) & 63]);
	}
	if (count > 0)
		put(out, (uint8_t)alphabet[bits << (6 - count) & 63]);
	while (out->size % 4 != 0)
		put(out, '=');
}

/* Text is canonical if encoding its bytes gives it back. */
void oracle_unbase64(struct ary_bytes text, struct codec_output *out)
{
	static struct codec_output again;
	unsigned bits = 0, count = 0;

	out->size = 0;
	for (size_t i = 0; i < text.size; i++) {
		int value = find(alphabet, text.data[i]);

		if (value < 0)
			break;
		bits = (bits & 0xff) << 6 | (unsigned)value;
		count += 6;
		if (count >= 8) {
			count -= 8;
			put(out, bits >> count);
		}
	}
	oracle_base64((struct ary_bytes){out->data, out->size}, &again);
	out->is_valid = ary_bytes_equal(text, (struct ary_bytes){again.data, again.size});
}

static bool needs_escape(uint32_t code)
{
	return code < 0x20 || code == '"' || code == '\\';
}

void oracle_escape(struct ary_bytes bytes, struct codec_output *out)
{
	out->size = 0;
	for (size_t i = 0; i < bytes.size; i++) {
		uint8_t byte = bytes.data[i];
		int letter = find(meanings, byte);
		char text[8];

		if (!needs_escape(byte)) {
			put(out, byte);
		} else if (letter >= 0) {
			put(out, '\\');
			put(out, (uint8_t)letters[letter]);
		} else {
			snprintf(text, sizeof(text), "\\u%04x", byte);
			memcpy(out->data + out->size, text, 6);
			out->size += 6;
		}
	}
}

size_t oracle_put_utf8(uint32_t code, uint8_t out[4])
{
	static const uint8_t marks[] = {0, 0, 0xc0, 0xe0, 0xf0};
	size_t size = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;

	for (size_t i = size - 1; i > 0; i--, code >>= 6)
		out[i] = (uint8_t)(0x80 | (code & 0x3f));
	out[0] = (uint8_t)(marks[size] | code);
	return size;
}

/* The number of the `\uXXXX` at position AT of TEXT; 0: there is none. */
static uint32_t unit_at(struct ary_bytes text, size_t at)
{
	char digits[5] = "";

	if (at + 6 > text.size || text.data[at] != '\\' || text.data[at + 1] != 'u')
		return 0;
	for (size_t i = 0; i < 4; i++) {
		if (!isxdigit(text.data[at + 2 + i]))
			return 0;
		digits[i] = (char)text.data[at + 2 + i];
	}
	return (uint32_t)strtoul(digits, NULL, 16);
}

static bool is_surrogate(uint32_t code)
{
	return code >> 11 == 0xd800 >> 11;
}

/* Decodes the escape at position AT of TEXT, and returns its size; 0: it is invalid. */
static size_t unescape_at(struct ary_bytes text, size_t at, struct codec_output *out)
{
	int letter = at + 1 < text.size ? find(letters, text.data[at + 1]) : -1;
	uint32_t code = unit_at(text, at);
	size_t size = 6;

	if (letter >= 0) {
		put(out, (uint8_t)meanings[letter]);
		return 2;
	}
	if (code >> 10 == 0xd800 >> 10 && unit_at(text, at + 6) >> 10 == 0xdc00 >> 10) {
		code = 0x10000 + ((code & 0x3ff) << 10 | (unit_at(text, at + 6) & 0x3ff));
		size = 12;
	}
	if (code == 0 || is_surrogate(code))
		return 0;
	out->size += oracle_put_utf8(code, out->data + out->size);
	return size;
}

void oracle_unescape(struct ary_bytes text, struct codec_output *out)
{
	size_t size = 1;

	out->size = 0;
	for (size_t at = 0; at < text.size && size > 0; at += size) {
		size = !needs_escape(text.data[at]);
		if (size > 0)
			put(out, text.data[at]);
		else if (text.data[at] == '\\')
			size = unescape_at(text, at, out);
	}
	out->is_valid = size > 0;
}

size_t oracle_string_span(struct ary_bytes text)
{
	for (size_t at = 0; at < text.size; at++) {
		if (text.data[at] == '\\')
			at++;
		else if (needs_escape(text.data[at]))
			return at;
	}
	return text.size;
}

static bool is_stop(uint32_t code, enum ary_stops stops)
{
	if (stops == ARY_STOPS_BINARY)
		return code < 0x20 && find("\t\n\f\r\033", (uint8_t)code) < 0;
	return stops == ARY_STOPS_JSON ? needs_escape(code) : stops == ARY_STOPS_NUL && code == 0;
}

/* Decodes the character at the front of BYTES, which is not ASCII, and returns its size; 0: it is
 * invalid. A character is valid if encoding its number gives it back. */
static size_t character_size(struct ary_bytes bytes)
{
	size_t size = bytes.data[0] >= 0xf0 ? 4 : bytes.data[0] >= 0xe0 ? 3 : 2;
	uint32_t code = bytes.data[0] & 0x7fU >> size;
	uint8_t again[4];

	if (size > bytes.size)
		return 0;
	for (size_t i = 1; i < size; i++)
		code = code << 6 | (bytes.data[i] & 0x3f);
	if (code > 0x10ffff || is_surrogate(code) || oracle_put_utf8(code, again) != size)
		return 0;
	return memcmp(again, bytes.data, size) == 0 ? size : 0;
}

size_t oracle_utf8_span(struct ary_bytes bytes, enum ary_stops stops)
{
	size_t at = 0;

	for (size_t size = 1; at < bytes.size && size > 0; at += size)
		size = bytes.data[at] < 0x80 ? !is_stop(bytes.data[at], stops)
					     : character_size(ary_bytes_skip(bytes, at));
	return at;
}

uint32_t oracle_crc32c(struct ary_bytes bytes)
{
	uint32_t state = UINT32_MAX;

	for (size_t i = 0; i < bytes.size; i++) {
		state ^= bytes.data[i];
		for (int bit = 0; bit < 8; bit++)
			state = state >> 1 ^ (state & 1) * 0x82f63b78;
	}
	return ~state;
}
