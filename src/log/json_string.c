/* SPDX-License-Identifier: MIT */
#include "log/json_string.h"

#include <string.h>

#include "base/base64.h"
#include "base/charclass.h"
#include "base/simd/portable.h"
#include "base/simd/simd.h"

/* A SIMD kernel does not pay off for fewer bytes. */
enum { KERNEL_BYTES_MIN = 24 };

static bool is_plain_chunk(const uint8_t *data)
{
	ary_chunk chunk = ary_chunk_load(data);

	return !ary_chunk_any((ary_chunk)((chunk < 0x20) | (chunk == '"') | (chunk == '\\')));
}

static bool is_plain(uint8_t byte)
{
	return byte >= 0x20 && byte != '"' && byte != '\\';
}

size_t ary_json_string_plain_span(const uint8_t *data, size_t size)
{
	size_t i = 0;

	while (size - i >= ARY_CHUNK_BYTES && is_plain_chunk(data + i))
		i += ARY_CHUNK_BYTES;
	while (i < size && is_plain(data[i]))
		i++;
	return i;
}

size_t ary_json_string_span(struct ary_bytes text)
{
	size_t i = 0;

	if (text.size >= KERNEL_BYTES_MIN && ARY_CPU_HAS(ARY_CPU_VECTORS))
		i = ary_simd_string_span(text);
	while (i < text.size) {
		i += ary_json_string_plain_span(text.data + i, text.size - i);
		if (i == text.size || text.data[i] != '\\')
			return i;
		i += 2;
	}
	return text.size;
}

bool ary_json_string_valid(struct ary_bytes bytes)
{
	return ary_utf8_span(bytes, ARY_STOPS_NUL) == bytes.size;
}

/* Copies input of PASS to its output in 16-byte chunks, as long as they have no quote, backslash or
 * control character. Returns the end of the input range that the caller must then process byte by
 * byte. */
static inline const uint8_t *copy_plain(struct ary_simd_pass *pass)
{
	struct ary_simd_pass own = *pass;

	while (own.end - own.at >= ARY_CHUNK_BYTES && is_plain_chunk(own.at)) {
		memcpy(own.out, own.at, ARY_CHUNK_BYTES);
		own.at += ARY_CHUNK_BYTES;
		own.out += ARY_CHUNK_BYTES;
	}
	pass->at = own.at;
	pass->out = own.out;
	/* With SIMD, the caller's byte-by-byte range is a whole SIMD block. Otherwise the SIMD
	 * kernel would try again on the bytes that it has just failed to handle. */
	size_t size = ARY_CPU_HAS(ARY_CPU_VECTORS) ? ARY_SIMD_BLOCK_BYTES : ARY_CHUNK_BYTES;

	return (size_t)(pass->end - pass->at) > size ? pass->at + size : pass->end;
}

/* The letter of the two-byte escape of BYTE, or 0 if there is none. */
static char short_escape(uint8_t byte)
{
	switch (byte) {
	case '"':
		return '"';
	case '\\':
		return '\\';
	case '\b':
		return 'b';
	case '\f':
		return 'f';
	case '\n':
		return 'n';
	case '\r':
		return 'r';
	case '\t':
		return 't';
	default:
		return 0;
	}
}

static uint8_t *escape_byte(uint8_t byte, uint8_t *out)
{
	static const char digits[] = "0123456789abcdef";
	char letter = short_escape(byte);

	*out++ = '\\';
	if (letter) {
		*out++ = (uint8_t)letter;
		return out;
	}
	memcpy(out, "u00", 3);
	out[3] = (uint8_t)digits[byte >> 4];
	out[4] = (uint8_t)digits[byte & 15];
	return out + 5;
}

static void escape_some(struct ary_simd_pass *pass)
{
	const uint8_t *end = copy_plain(pass);
	uint8_t *out = pass->out;

	for (const uint8_t *at = pass->at; at < end; at++) {
		if (is_plain(*at))
			*out++ = *at;
		else
			out = escape_byte(*at, out);
	}
	pass->at = end;
	pass->out = out;
}

uint8_t *ary_json_string_escape(struct ary_bytes bytes, uint8_t *out)
{
	if (bytes.size == 0)
		return out;
	struct ary_simd_pass pass = {bytes.data, bytes.data + bytes.size, out};

	while (pass.at < pass.end) {
		if (pass.end - pass.at >= KERNEL_BYTES_MIN && ARY_CPU_HAS(ARY_CPU_VECTORS))
			ary_simd_escape(&pass);
		escape_some(&pass);
	}
	return pass.out;
}

uint8_t *ary_json_string_try_escape(struct ary_bytes bytes, uint8_t *out)
{
	if (bytes.size == 0)
		return out;
	/* One pass validates the text up to the first byte that needs an escape. That prefix is
	 * copied as it is. */
	size_t plain = ary_utf8_span(bytes, ARY_STOPS_JSON);
	struct ary_bytes rest = ary_bytes_skip(bytes, plain);

	if (rest.size > 0 && !ary_json_string_valid(rest))
		return NULL;
	memcpy(out, bytes.data, plain);
	return ary_json_string_escape(rest, out + plain);
}

/* Reads the four hexadecimal digits of a \u escape into *OUT. */
static bool read_unit(struct ary_simd_pass *reader, uint32_t *out)
{
	uint32_t unit = 0;

	if (reader->end - reader->at < 4)
		return false;
	for (int i = 0; i < 4; i++) {
		int digit = ary_byte_hex_value(reader->at[i]);
		if (digit < 0)
			return false;
		unit = unit << 4 | (uint32_t)digit;
	}
	reader->at += 4;
	*out = unit;
	return true;
}

/* Writes the code point CODE as UTF-8 at OUT, and returns the position after it. The UTF-8 is never
 * longer than the JSON escape that it replaces. */
static uint8_t *put_utf8(uint32_t code, uint8_t *out)
{
	if (code < 0x80) {
		*out++ = (uint8_t)code;
		return out;
	}
	if (code < 0x800) {
		*out++ = (uint8_t)(0xc0 | code >> 6);
	} else if (code < 0x10000) {
		*out++ = (uint8_t)(0xe0 | code >> 12);
		*out++ = (uint8_t)(0x80 | (code >> 6 & 0x3f));
	} else {
		*out++ = (uint8_t)(0xf0 | code >> 18);
		*out++ = (uint8_t)(0x80 | (code >> 12 & 0x3f));
		*out++ = (uint8_t)(0x80 | (code >> 6 & 0x3f));
	}
	*out++ = (uint8_t)(0x80 | (code & 0x3f));
	return out;
}

/* Decodes the rest of an escape after `\u`: one UTF-16 code unit, or a surrogate pair. */
static bool unescape_unicode(struct ary_simd_pass *reader)
{
	uint32_t code;
	uint32_t low;

	if (!read_unit(reader, &code) || code == 0 || (code >= 0xdc00 && code <= 0xdfff))
		return false;
	if (code >= 0xd800 && code <= 0xdbff) {
		if (reader->end - reader->at < 2 || memcmp(reader->at, "\\u", 2) != 0)
			return false;
		reader->at += 2;
		if (!read_unit(reader, &low) || low < 0xdc00 || low > 0xdfff)
			return false;
		code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
	}
	reader->out = put_utf8(code, reader->out);
	return true;
}

/* The byte that LETTER after a backslash stands for, or 0 if that is not an escape. */
static char short_meaning(uint8_t letter)
{
	switch (letter) {
	case '"':
	case '\\':
	case '/':
		return (char)letter;
	case 'b':
		return '\b';
	case 'f':
		return '\f';
	case 'n':
		return '\n';
	case 'r':
		return '\r';
	case 't':
		return '\t';
	default:
		return 0;
	}
}

/* Decodes the rest of an escape after the backslash. */
static bool unescape_one(struct ary_simd_pass *reader)
{
	if (reader->at == reader->end)
		return false;
	uint8_t letter = *reader->at++;
	if (letter == 'u')
		return unescape_unicode(reader);
	char meaning = short_meaning(letter);
	if (!meaning)
		return false;
	*reader->out++ = (uint8_t)meaning;
	return true;
}

/* Unescapes the next bytes of PASS without SIMD. False: the text is invalid. Works on a copy of
 * *PASS, which the compiler can keep in registers. */
static bool unescape_some(struct ary_simd_pass *pass)
{
	const uint8_t *end = copy_plain(pass);
	struct ary_simd_pass reader = *pass;

	while (reader.at < end) {
		uint8_t byte = *reader.at++;

		if (is_plain(byte))
			*reader.out++ = byte;
		else if (byte != '\\' || !unescape_one(&reader))
			return false;
	}
	*pass = reader;
	return true;
}

bool ary_json_string_unescape(struct ary_bytes text, uint8_t *out, size_t *size_out)
{
	struct ary_simd_pass pass = {text.data, text.data + text.size, out};

	while (pass.at < pass.end) {
		if (pass.end - pass.at >= KERNEL_BYTES_MIN && ARY_CPU_HAS(ARY_CPU_VECTORS))
			ary_simd_unescape(&pass);
		if (!unescape_some(&pass))
			return false;
	}
	*size_out = (size_t)(pass.out - out);
	return true;
}

uint64_t ary_json_string_escaped_bytes(struct ary_bytes bytes)
{
	enum { STEP_BYTES = 512 };
	uint8_t out[STEP_BYTES * ARY_JSON_ESCAPE_BYTES_MAX];
	uint64_t size = 0;

	while (bytes.size > 0) {
		struct ary_bytes front = {bytes.data,
					  bytes.size < STEP_BYTES ? bytes.size : STEP_BYTES};

		size += (uint64_t)(ary_json_string_escape(front, out) - out);
		bytes = ary_bytes_skip(bytes, front.size);
	}
	return size;
}

bool ary_json_string_append(struct ary_buf *out, struct ary_bytes text)
{
	if (!ary_buf_reserve(out, text.size * ARY_JSON_ESCAPE_BYTES_MAX + 2))
		return false;
	uint8_t *at = out->data + out->size;
	*at++ = '"';
	at = ary_json_string_escape(text, at);
	*at++ = '"';
	out->size = (size_t)(at - out->data);
	return true;
}

/* Copies TEXT, without its NUL, to OUT. Returns the end of the copy. */
static uint8_t *put_text(const char *text, uint8_t *out)
{
	while (*text != '\0')
		*out++ = (uint8_t)*text++;
	return out;
}

bool ary_json_string_append_member(struct ary_buf *out, const char *name, struct ary_bytes bytes)
{
	size_t plain = ary_utf8_span(bytes, ARY_STOPS_JSON);
	bool is_text = plain == bytes.size || ary_json_string_valid(ary_bytes_skip(bytes, plain));
	size_t size_max = is_text ? plain + (bytes.size - plain) * ARY_JSON_ESCAPE_BYTES_MAX
				  : ary_base64_size(bytes.size);

	if (!ary_buf_reserve(out, strlen(name) + strlen("\"_b64\":\"\"") + size_max))
		return false;
	uint8_t *at = out->data + out->size;
	*at++ = '"';
	at = put_text(is_text ? "\":\"" : "_b64\":\"", put_text(name, at));
	if (!is_text) {
		ary_base64_encode(bytes, at);
		at += size_max;
	} else if (bytes.size > 0) {
		memcpy(at, bytes.data, plain);
		at = ary_json_string_escape(ary_bytes_skip(bytes, plain), at + plain);
	}
	*at++ = '"';
	out->size = (size_t)(at - out->data);
	return true;
}
