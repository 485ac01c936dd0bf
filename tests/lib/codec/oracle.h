/* SPDX-License-Identifier: MIT */
/* The codecs as their standards define them, a bit or a byte at a time. They share no code and no
 * table with the program. */
#ifndef ARY_TESTS_LIB_CODEC_ORACLE_H
#define ARY_TESTS_LIB_CODEC_ORACLE_H

#include "base/charclass.h"
#include "lib/codec/check.h"

struct codec_output {
	bool is_valid; /* only decoders set it */
	size_t size;
	uint8_t data[6 * CODEC_INPUT_BYTES_MAX];
};

void oracle_base64(struct ary_bytes bytes, struct codec_output *out);
void oracle_unbase64(struct ary_bytes text, struct codec_output *out);
void oracle_escape(struct ary_bytes bytes, struct codec_output *out);
void oracle_unescape(struct ary_bytes text, struct codec_output *out);
size_t oracle_string_span(struct ary_bytes text);
size_t oracle_utf8_span(struct ary_bytes bytes, enum ary_stops stops);
uint32_t oracle_crc32c(struct ary_bytes bytes);

/* Writes CODE in the shortest form of UTF-8, even if UTF-8 forbids CODE. Returns the size. */
size_t oracle_put_utf8(uint32_t code, uint8_t out[4]);

#endif
