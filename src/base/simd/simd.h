/* SPDX-License-Identifier: MIT */
/* The SIMD kernels of the codecs (base64, UTF-8 validation, JSON escaping, CRC-32C), for AVX2 and
 * NEON. They are fast paths, chosen by run-time dispatch: the caller first checks
 * ARY_CPU_HAS(ARY_CPU_VECTORS) of cpu.h.
 *
 * Invariants:
 * - A kernel handles a prefix of its input, which may be empty, and reports how far it came. The
 *   portable code continues from there.
 * - Only the portable code refuses input, so all processors agree on what is valid.
 * - No kernel reads outside its input.
 *
 * Every byte of a value passes CRC-32C. It also passes either base64, or UTF-8 validation and
 * JSON escaping. Text without escapes is not decoded: the value points into its record.
 *
 * Threads: any. */
#ifndef ARY_BASE_SIMD_SIMD_H
#define ARY_BASE_SIMD_SIMD_H

#include "base/bytes.h"
#include "base/simd/cpu.h"

/* Encodes the leading bytes of BYTES as base64 to OUT. Returns how many bytes it has encoded, a
 * multiple of 3. */
size_t ary_simd_base64_encode(struct ary_bytes bytes, uint8_t *out);

/* Decodes a prefix of TEXT that has only digits of the standard alphabet. Returns the size of that
 * prefix, a multiple of 4. May write all of the TEXT.size / 4 * 3 bytes at OUT. */
size_t ary_simd_base64_decode(struct ary_bytes text, uint8_t *out);

/* The kernels for text take blocks of this size. */
enum { ARY_SIMD_BLOCK_BYTES = 64 };

/* Returns the size of a prefix of BYTES that is valid UTF-8 and has no byte of STOPS. STOPS is a
 * set of ASCII characters: bit H of entry L stands for the byte 16 * H + L. */
size_t ary_simd_utf8_span(struct ary_bytes bytes, const uint8_t stops[16]);

/* Returns the size of a prefix of TEXT in which each quote and each byte below 0x20 is escaped by a
 * backslash. The prefix does not end between a backslash and the byte that it escapes. */
size_t ary_simd_string_span(struct ary_bytes text);

/* The cursor of an escape or unescape: the remaining input, and the next output position. */
struct ary_simd_pass {
	const uint8_t *at;
	const uint8_t *end;
	uint8_t *out;
};

/* Escapes the input of PASS for a JSON string, one vector-sized block at a time. Stops before the
 * first block with a character that needs a `\u` escape. The output needs room for six times the
 * remaining input. */
void ary_simd_escape(struct ary_simd_pass *pass);

/* Unescapes the input of PASS, the inside of a JSON string, up to the first block that is invalid
 * or has a `\u` or a `\b`. The output needs as much room as the remaining input. */
void ary_simd_unescape(struct ary_simd_pass *pass);

/* Continues the CRC-32C in the register STATE over all SIZE BYTES. This kernel needs ARY_CPU_CRC
 * instead of ARY_CPU_VECTORS. */
uint32_t ary_simd_crc32c(uint32_t state, const uint8_t *bytes, size_t size);

#endif
