/* SPDX-License-Identifier: MIT */
/* The vector operations from which the kernels are built, once for AVX2 and once for NEON. Private
 * to base/simd. A lane is one byte. A flag is a lane that is 0xff or 0, as comparisons give. */
#ifndef ARY_BASE_SIMD_LANES_H
#define ARY_BASE_SIMD_LANES_H

#include "base/simd/simd.h"

#if defined(__x86_64__)
#include <immintrin.h>
#define ARY_KERNEL ARY_NO_RACE_CHECK __attribute__((target("avx2,bmi,popcnt")))
enum { ARY_LANES = 32 };
#elif ARY_SIMD
#include <arm_neon.h>
#define ARY_KERNEL ARY_NO_RACE_CHECK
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

/* The SIMD code works on blocks of 64 bytes, each held in ARY_BLOCK_PARTS registers. A 64-bit mask
 * has one bit for each byte of a block; the first byte has the lowest bit. */
enum { ARY_BLOCK_BYTES = ARY_SIMD_BLOCK_BYTES, ARY_BLOCK_PARTS = ARY_BLOCK_BYTES / ARY_LANES };

/* A loop that is unrolled, so that its arrays stay in registers. */
#define ARY_UNROLLED(i, count) _Pragma("GCC unroll 8") for (size_t i = 0; (i) < (count); (i)++)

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

/* Saturating subtraction: LANES - AMOUNT, but at least 0. */
ARY_INLINE ary_lanes lanes_saturating_sub(ary_lanes lanes, uint8_t amount)
{
	return (ary_lanes)_mm256_subs_epu8((__m256i)lanes, _mm256_set1_epi8((char)amount));
}

/* Packs a block of FLAGS into a mask with one bit for each byte. */
ARY_INLINE uint64_t lanes_mask(const ary_lanes flags[ARY_BLOCK_PARTS])
{
	return (uint32_t)_mm256_movemask_epi8((__m256i)flags[0]) |
	       (uint64_t)(uint32_t)_mm256_movemask_epi8((__m256i)flags[1]) << 32;
}

/* Shuffles the 16 bytes at DATA twice. The 8 indexes in LOW select the bytes for OUT. Then the 8
 * indexes in HIGH select the bytes for OUT + GAP. */
ARY_INLINE void lanes_select(const uint8_t *data, const uint8_t *low, const uint8_t *high,
			     uint8_t *out, size_t gap)
{
	__m128i order = _mm_unpacklo_epi64(_mm_loadl_epi64((const void *)low),
					   _mm_loadl_epi64((const void *)high));
	__m128i both = _mm_shuffle_epi8(_mm_loadu_si128((const void *)data), order);

	_mm_storel_epi64((void *)out, both);
	memcpy(out + gap, (const uint8_t *)&both + 8, 8);
}

/* Writes 16 bytes to OUT. Byte I is DATA[ORDER[I]] if ORDER[I] is below 8, and FILLER if it is
 * 8. */
ARY_INLINE void lanes_insert(const uint8_t *data, uint8_t filler, const uint8_t *order,
			     uint8_t *out)
{
	__m128i both = _mm_loadl_epi64((const void *)data) | _mm_set_epi64x(filler, 0);

	_mm_storeu_si128((void *)out, _mm_shuffle_epi8(both, _mm_loadu_si128((const void *)order)));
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

ARY_INLINE ary_lanes lanes_saturating_sub(ary_lanes lanes, uint8_t amount)
{
	return (ary_lanes)vqsubq_u8((uint8x16_t)lanes, vdupq_n_u8(amount));
}

/* NEON has no movemask: each flag is reduced to its own bit, and three rounds of pairwise additions
 * pack eight flags into a byte. */
ARY_INLINE uint64_t lanes_mask(const ary_lanes flags[ARY_BLOCK_PARTS])
{
	const ary_lanes bits = {1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128};
	uint8x16_t sums = vpaddq_u8(vpaddq_u8(flags[0] & bits, flags[1] & bits),
				    vpaddq_u8(flags[2] & bits, flags[3] & bits));

	return vgetq_lane_u64((uint64x2_t)vpaddq_u8(sums, sums), 0);
}

ARY_INLINE void lanes_select(const uint8_t *data, const uint8_t *low, const uint8_t *high,
			     uint8_t *out, size_t gap)
{
	uint8x16_t both = vld1q_u8(data);

	vst1_u8(out, vqtbl1_u8(both, vld1_u8(low)));
	vst1_u8(out + gap, vqtbl1_u8(both, vld1_u8(high)));
}

ARY_INLINE void lanes_insert(const uint8_t *data, uint8_t filler, const uint8_t *order,
			     uint8_t *out)
{
	vst1q_u8(out, vqtbl1q_u8(vcombine_u8(vld1_u8(data), vdup_n_u8(filler)), vld1q_u8(order)));
}

#endif

/* Returns the bytes of YES in the lanes where FLAGS is set, and those of NO in the other lanes. */
ARY_INLINE ary_lanes lanes_choose(ary_lanes flags, ary_lanes yes, ary_lanes no)
{
	return (flags & yes) | (~flags & no);
}

/* Returns nonzero in each lane whose byte is in SET. SET is a bitmap: for the byte 16 * H + L, it
 * has bit H of its lane L. */
ARY_INLINE ary_lanes lanes_in_set(ary_lanes lanes, ary_lanes set)
{
	static const uint8_t bits[16] = {1, 2, 4, 8, 16, 32, 64, 128};

	return lanes_look_up(set, lanes & 15) & lanes_look_up(lanes_table(bits), lanes >> 4);
}

#endif

#endif
