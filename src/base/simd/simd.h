/* SPDX-License-Identifier: MIT */
/* The SIMD kernels of the codecs, for AVX2 and NEON. They need ARY_CPU_VECTORS.
 *
 * A kernel handles a prefix of its input, which may be empty, and says how far it came. The
 * portable code goes on from there. So only the portable code refuses input. No kernel reads
 * outside its input.
 *
 * Threads: any. */
#ifndef ARY_BASE_SIMD_SIMD_H
#define ARY_BASE_SIMD_SIMD_H

#include "base/bytes.h"
#include "base/simd/cpu.h"

/* Encodes a prefix of BYTES to OUT. Returns its size, a multiple of 3. */
size_t ary_simd_base64_encode(struct ary_bytes bytes, uint8_t *out);

/* Decodes a prefix of TEXT that has only digits of the standard alphabet. Returns its size, a
 * multiple of 4. May write all of the TEXT.size / 4 * 3 bytes at OUT. */
size_t ary_simd_base64_decode(struct ary_bytes text, uint8_t *out);

/* The kernels for text take blocks of this size. */
enum { ARY_SIMD_BLOCK_BYTES = 64 };

/* Returns the size of a prefix of BYTES that is valid UTF-8 and has no byte of STOPS. STOPS is a
 * set of ASCII characters: bit H of entry L stands for the byte 16 * H + L. */
size_t ary_simd_utf8_span(struct ary_bytes bytes, const uint8_t stops[16]);

/* Returns the size of a prefix of TEXT in which each quote and each byte below 0x20 is escaped by a
 * backslash. The prefix does not end between a backslash and the byte that it escapes. */
size_t ary_simd_string_span(struct ary_bytes text);

/* The input that is left, and where the next output goes. */
struct ary_simd_pass {
	const uint8_t *at;
	const uint8_t *end;
	uint8_t *out;
};

/* Escapes for a JSON string, up to the first block that needs a `\u`. May write six times as many
 * bytes as are left. */
void ary_simd_escape(struct ary_simd_pass *pass);

/* Decodes the inside of a JSON string, up to the first block that is invalid or has a `\u` or a
 * `\b`. May write as many bytes as are left. */
void ary_simd_unescape(struct ary_simd_pass *pass);

/* Continues the CRC-32C with the register STATE over all SIZE BYTES. Unlike the others, this kernel
 * needs ARY_CPU_CRC. */
uint32_t ary_simd_crc32c(uint32_t state, const uint8_t *bytes, size_t size);

#endif
