/* SPDX-License-Identifier: MIT */
/* The differential test of the codecs: base64, UTF-8, JSON escapes and CRC-32C. Every version that
 * the processor can run, the portable one too, must give the results of a simple oracle. Inputs and
 * outputs end at guard pages. A difference prints the input and aborts.
 *
 * It needs no library, so that script/check-codecs can build it with a cross compiler alone.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CODEC_CHECK_H
#define ARY_TESTS_LIB_CODEC_CHECK_H

#include "base/bytes.h"

enum {
	CODEC_INPUT_BYTES_MAX = 8192,
	CODEC_ALIGNMENTS = 64,
};

/* Prints, in one line, the codec versions (portable, SIMD) that this processor can run. */
void codec_print_versions(void);

/* Gives INPUT to each text codec, both as bytes to encode and as text to decode. INPUT is tried at
 * each offset from FIRST to LAST after a guard page, and directly before a guard page. */
void codec_check_text(struct ary_bytes input, size_t first, size_t last);

/* Checks CRC-32C of INPUT, at the same addresses as codec_check_text. */
void codec_check_crc(struct ary_bytes input, size_t first, size_t last);

/* Only the UTF-8 validation of codec_check_text, for long series of inputs. */
void codec_check_utf8(struct ary_bytes input);

#endif
