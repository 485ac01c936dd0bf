/* SPDX-License-Identifier: MIT */
/* Character classes and UTF-8 validation. The classes come from a table, because the server
 * classifies every byte of the request line and headers. */
#ifndef ARY_BASE_CHARCLASS_H
#define ARY_BASE_CHARCLASS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

enum {
	ARY_BYTE_TOKEN = 1, /* RFC 9110 section 5.6.2: a method or a header name */
	ARY_BYTE_HOST = 2,  /* RFC 3986 section 3.2.2: a host name or address, without brackets */
	ARY_BYTE_PATH = 4,  /* needs no percent-encoding in a path that we write */
};

extern const uint8_t ary_byte_classes[256];

/* Whether BYTE is of CLASS. */
static inline bool ary_byte_is(uint8_t byte, unsigned class)
{
	return (ary_byte_classes[byte] & class) != 0;
}

/* An ASCII digit. */
static inline bool ary_byte_is_digit(uint8_t byte)
{
	return byte >= '0' && byte <= '9';
}

/* Whether BYTE is a space or a tab: optional white space in HTTP (RFC 9110 section 5.6.3). */
static inline bool ary_byte_is_blank(uint8_t byte)
{
	return byte == ' ' || byte == '\t';
}

/* The value of a hexadecimal digit, or -1. */
static inline int ary_byte_hex_value(uint8_t byte)
{
	if (ary_byte_is_digit(byte))
		return byte - '0';
	byte |= 0x20; /* lower case */
	return byte >= 'a' && byte <= 'f' ? byte - 'a' + 10 : -1;
}

/* Whether all BYTES are of CLASS. */
bool ary_bytes_are_all(struct ary_bytes bytes, unsigned class);

/* Whether all BYTES are at least LEAST, and none is DEL (0x7f). LEAST must be at most 0x80. */
bool ary_bytes_are_above(struct ary_bytes bytes, uint8_t least);

/* Whether BYTES are valid UTF-8 (RFC 3629: no surrogates, no overlong forms, at most U+10FFFF).
 * U+0000 counts as valid here. */
bool ary_utf8_valid(struct ary_bytes bytes);

/* Sets of ASCII characters at which a scan of text stops. */
enum ary_stops {
	ARY_STOPS_NONE,
	ARY_STOPS_NUL,
	/* The bytes below 0x20, except tab, line feed, form feed, carriage return and escape: the
	 * "binary data bytes" of the MIME Sniffing standard. */
	ARY_STOPS_BINARY,
	ARY_STOPS_JSON, /* the bytes that a JSON string escapes: below 0x20, quote, backslash */
};

/* Returns how many leading bytes of BYTES are valid UTF-8 and contain no byte of the set STOPS. */
size_t ary_utf8_span(struct ary_bytes bytes, enum ary_stops stops);

/* The state of a streaming UTF-8 validator, whose input comes in chunks. All zero at the start. */
struct ary_utf8 {
	uint8_t more; /* bytes that the current character still needs; 0: it is complete */
	uint8_t low;  /* the next continuation byte must be from `low` to `high` */
	uint8_t high;
};

/* Validates BYTES, the next chunk of a text, and updates the state UTF8. Returns false if the text
 * is not valid UTF-8, or if the chunk has a character of the set STOPS. After that, UTF8 must not
 * be used any more. */
bool ary_utf8_update(struct ary_utf8 *utf8, struct ary_bytes bytes, enum ary_stops stops);

#endif
