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

#endif
