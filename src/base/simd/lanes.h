/* SPDX-License-Identifier: MIT */
/* The vector operations from which the kernels are built, once for AVX2 and once for NEON. Private
 * to base/simd. A lane is one byte. A flag is a lane that is 0xff or 0, as comparisons give. */
#ifndef ARY_BASE_SIMD_LANES_H
#define ARY_BASE_SIMD_LANES_H

#include "base/simd/simd.h"

#if defined(__x86_64__)
#include <immintrin.h>
#define ARY_KERNEL __attribute__((target("avx2,bmi,popcnt")))
enum { ARY_LANES = 32 };
#elif ARY_SIMD
#include <arm_neon.h>
#define ARY_KERNEL
enum { ARY_LANES = 16 };
#endif

#if ARY_SIMD

#define ARY_INLINE ARY_KERNEL __attribute__((always_inline)) static inline

typedef uint8_t ary_lanes __attribute__((vector_size(ARY_LANES)));
typedef int8_t ary_signed_lanes __attribute__((vector_size(ARY_LANES)));

ARY_INLINE ary_lanes lanes_load(const uint8_t *data)
{
	ary_lanes lanes;

	memcpy(&lanes, data, sizeof(lanes));
	return lanes;
}

ARY_INLINE void lanes_store(uint8_t *out, ary_lanes lanes)
{
	memcpy(out, &lanes, sizeof(lanes));
}

#if defined(__x86_64__)

/* A table of 16 entries, for lanes_look_up. */
ARY_INLINE ary_lanes lanes_table(const uint8_t entries[16])
{
	return (ary_lanes)_mm256_broadcastsi128_si256(_mm_loadu_si128((const void *)entries));
}

/* The entry of TABLE for each of the INDEXES, which are below 16. */
ARY_INLINE ary_lanes lanes_look_up(ary_lanes table, ary_lanes indexes)
{
	return (ary_lanes)_mm256_shuffle_epi8((__m256i)table, (__m256i)indexes);
}

/* Whether any bit is set. */
ARY_INLINE bool lanes_any(ary_lanes lanes)
{
	return !_mm256_testz_si256((__m256i)lanes, (__m256i)lanes);
}

/* LANES - AMOUNT, but at least 0. */
ARY_INLINE ary_lanes lanes_reduce(ary_lanes lanes, uint8_t amount)
{
	return (ary_lanes)_mm256_subs_epu8((__m256i)lanes, _mm256_set1_epi8((char)amount));
}

#else

ARY_INLINE ary_lanes lanes_table(const uint8_t entries[16])
{
	return lanes_load(entries);
}

ARY_INLINE ary_lanes lanes_look_up(ary_lanes table, ary_lanes indexes)
{
	return (ary_lanes)vqtbl1q_u8((uint8x16_t)table, (uint8x16_t)indexes);
}

ARY_INLINE bool lanes_any(ary_lanes lanes)
{
	return vmaxvq_u32((uint32x4_t)lanes) != 0;
}

ARY_INLINE ary_lanes lanes_reduce(ary_lanes lanes, uint8_t amount)
{
	return (ary_lanes)vqsubq_u8((uint8x16_t)lanes, vdupq_n_u8(amount));
}

#endif

/* Nonzero in the lanes whose byte is in SET. SET is a table of ASCII characters: bit H of entry L
 * stands for the byte 16 * H + L. */
ARY_INLINE ary_lanes lanes_in_set(ary_lanes lanes, ary_lanes set)
{
	static const uint8_t bits[16] = {1, 2, 4, 8, 16, 32, 64, 128};

	return lanes_look_up(set, lanes & 15) & lanes_look_up(lanes_table(bits), lanes >> 4);
}

#endif

#endif
