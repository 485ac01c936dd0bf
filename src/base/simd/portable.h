/* SPDX-License-Identifier: MIT */
/* Vectors of 16 bytes, with which the portable encoders and decoders skip quickly over plain text.
 * Most processors have registers of this size, and the compiler emulates them for the others. */
#ifndef ARY_BASE_SIMD_PORTABLE_H
#define ARY_BASE_SIMD_PORTABLE_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { ARY_CHUNK_BYTES = 16 };
typedef uint8_t ary_chunk __attribute__((vector_size(ARY_CHUNK_BYTES)));
typedef int8_t ary_signed_chunk __attribute__((vector_size(ARY_CHUNK_BYTES)));

static inline ary_chunk ary_chunk_load(const uint8_t *data)
{
	ary_chunk chunk;

	memcpy(&chunk, data, sizeof(chunk));
	return chunk;
}

/* Whether any bit is set. */
static inline bool ary_chunk_any(ary_chunk chunk)
{
	uint64_t halves[2];

	memcpy(halves, &chunk, sizeof(halves));
	return (halves[0] | halves[1]) != 0;
}

#endif
