/* SPDX-License-Identifier: MIT */
/* Base64 by table lookups in registers (Muła and Lemire, Faster Base64 Encoding and Decoding Using
 * AVX2 Instructions, 2018). A sextet is the value of one digit, from 0 to 63. */
#include "base/simd/lanes.h"

#if ARY_SIMD

/* Maps sextets (0 to 63) to base64 digits. The alphabet consists of five ranges. In each range, the
 * digit is the sextet plus a constant. */
ARY_INLINE ary_lanes digits_of(ary_lanes sextets)
{
	/* clang-format off */
	static const uint8_t offsets[16] = {
		'A', 'a' - 26,
		256 + '0' - 52, 256 + '0' - 52, 256 + '0' - 52, 256 + '0' - 52, 256 + '0' - 52,
		256 + '0' - 52, 256 + '0' - 52, 256 + '0' - 52, 256 + '0' - 52, 256 + '0' - 52,
		256 + '+' - 62, 256 + '/' - 63,
	};
	/* clang-format on */
	/* The index into `offsets`: 0 for upper case, 1 for lower case, 2 and up for the other
	 * digits. A true comparison gives -1, so subtracting it adds 1. */
	ary_lanes range = lanes_saturating_sub(sextets, 51) -
			  (ary_lanes)((ary_signed_lanes)sextets > 25);

	return sextets + lanes_look_up(lanes_table(offsets), range);
}

/* Maps digits to sextets. The high nibble of a digit selects its range, except that '/' shares its
 * nibble with '+'. */
ARY_INLINE ary_lanes sextets_of(ary_lanes digits)
{
	static const uint8_t offsets[16] = {
		0,	   63 - '/',  62 - '+',	      52 - '0',
		256 - 'A', 256 - 'A', 256 + 26 - 'a', 256 + 26 - 'a',
	};
	ary_lanes range = (digits >> 4) + (ary_lanes)(digits == '/');

	return digits + lanes_look_up(lanes_table(offsets), range);
}

/* The base64 digits, as a bitmap for lanes_in_set. */
static const uint8_t alphabet[16] = {0xa8, 0xf8, 0xf8, 0xf8, 0xf8, 0xf8, 0xf8, 0xf8,
				     0xf8, 0xf8, 0xf0, 0x54, 0x50, 0x50, 0x50, 0x54};

#if defined(__x86_64__)

/* One step encodes 24 bytes as 32 digits. Each 16-byte half of a register holds only 12 of these
 * bytes, but is loaded and stored whole. So a step touches SLACK_BYTES beyond its end. */
enum { STEP_BYTES = 24, STEP_DIGITS = 32, SLACK_BYTES = 4 };

ARY_INLINE void encode_step(const uint8_t *bytes, uint8_t *out)
{
	/* Bytes a, b, c become the 16-bit words ab and bc. Each word holds the 6 bits of two whole
	 * base64 digits. */
	static const uint8_t order[16] = {1, 0, 2, 1, 4, 3, 5, 4, 7, 6, 8, 7, 10, 9, 11, 10};
	__m256i halves = _mm256_loadu2_m128i((const void *)(bytes + 12), (const void *)bytes);
	__m256i words = (__m256i)lanes_look_up((ary_lanes)halves, lanes_table(order));
	/* Multiplication acts as a shift here: it can shift the two 16-bit words of each pair by
	 * different distances. */
	__m256i even = _mm256_mulhi_epu16(words & _mm256_set1_epi32(0x0fc0fc00),
					  _mm256_set1_epi32(1 << 26 | 1 << 6));
	__m256i odd = _mm256_mullo_epi16(words & _mm256_set1_epi32(0x003f03f0),
					 _mm256_set1_epi32(1 << 24 | 1 << 4));

	lanes_store(out, digits_of((ary_lanes)(even | odd)));
}

/* Returns nonzero in the lanes of TEXT that are not base64 digits. Two instructions shorter than
 * with lanes_in_set: VPSHUFB ignores bits 4 to 6 of an index, and gives 0 if bit 7 is set. */
ARY_INLINE ary_lanes non_digits_in(ary_lanes text)
{
	static const uint8_t bits[16] = {1, 2, 4, 8, 16, 32, 64, 128, 1, 1, 1, 1, 1, 1, 1, 1};
	__m256i row = _mm256_shuffle_epi8((__m256i)lanes_table(alphabet), (__m256i)text);

	return ~(ary_lanes)row & lanes_look_up(lanes_table(bits), text >> 4);
}

/* Decodes 32 digits to 24 bytes. Returns nonzero in the lanes that are not base64 digits. */
ARY_INLINE ary_lanes decode_step(const uint8_t *text, uint8_t *out)
{
	static const uint8_t order[16] = {2, 1, 0, 6, 5, 4, 10, 9, 8, 14, 13, 12};
	ary_lanes digits = lanes_load(text);
	__m256i pairs =
		_mm256_maddubs_epi16((__m256i)sextets_of(digits), _mm256_set1_epi16(1 << 8 | 64));
	__m256i groups = _mm256_madd_epi16(pairs, _mm256_set1_epi32(1 << 16 | 4096));
	__m256i halves = (__m256i)lanes_look_up((ary_lanes)groups, lanes_table(order));

	_mm_storeu_si128((void *)out, _mm256_castsi256_si128(halves));
	_mm_storeu_si128((void *)(out + 12), _mm256_extracti128_si256(halves, 1));
	return non_digits_in(digits);
}

#else

/* NEON's loads and stores deinterleave: register N holds byte N of 16 groups of 3 bytes, or digit N
 * of 16 groups of 4 digits. */
enum { STEP_BYTES = 48, STEP_DIGITS = 64, SLACK_BYTES = 0 };

ARY_INLINE void encode_step(const uint8_t *bytes, uint8_t *out)
{
	uint8x16x3_t in = vld3q_u8(bytes);
	uint8x16x4_t digits = {{
		digits_of(in.val[0] >> 2),
		digits_of((in.val[0] << 4 | in.val[1] >> 4) & 63),
		digits_of((in.val[1] << 2 | in.val[2] >> 6) & 63),
		digits_of(in.val[2] & 63),
	}};

	vst4q_u8(out, digits);
}

ARY_INLINE ary_lanes non_digits_in(ary_lanes text)
{
	return (ary_lanes)(lanes_in_set(text, lanes_table(alphabet)) == 0);
}

ARY_INLINE ary_lanes decode_step(const uint8_t *text, uint8_t *out)
{
	uint8x16x4_t in = vld4q_u8(text);
	ary_lanes second = sextets_of(in.val[1]);
	ary_lanes third = sextets_of(in.val[2]);
	uint8x16x3_t bytes = {{
		sextets_of(in.val[0]) << 2 | second >> 4,
		second << 4 | third >> 2,
		third << 6 | sextets_of(in.val[3]),
	}};

	vst3q_u8(out, bytes);
	return non_digits_in(in.val[0]) | non_digits_in(in.val[1]) | non_digits_in(in.val[2]) |
	       non_digits_in(in.val[3]);
}

#endif

/* The decoder prefetches its output this many steps ahead, once for each run of steps. The buffer
 * for a large value is seldom in the cache, and each store would wait. */
enum { RUN_STEPS = 64 / STEP_BYTES, PREFETCH_STEPS = 2048 / STEP_BYTES };

/* Returns how many SIMD steps of STEP_BYTES each fit into SIZE bytes, with SLACK_BYTES left
 * over. */
static size_t steps_in(size_t size)
{
	return size >= STEP_BYTES + SLACK_BYTES ? (size - SLACK_BYTES) / STEP_BYTES : 0;
}

ARY_KERNEL size_t ary_simd_base64_encode(struct ary_bytes bytes, uint8_t *out)
{
	size_t steps = steps_in(bytes.size);

	for (size_t i = 0; i < steps; i++)
		encode_step(bytes.data + i * STEP_BYTES, out + i * STEP_DIGITS);
	return steps * STEP_BYTES;
}

ARY_KERNEL size_t ary_simd_base64_decode(struct ary_bytes text, uint8_t *out)
{
	size_t steps = steps_in(text.size / 4 * 3);
	ary_lanes non_digits = {0};
	size_t i = 0;

	for (; i + PREFETCH_STEPS < steps; i += RUN_STEPS) {
		__builtin_prefetch(out + (i + PREFETCH_STEPS) * STEP_BYTES, 1);
		ARY_UNROLLED(j, RUN_STEPS)
			non_digits |= decode_step(text.data + (i + j) * STEP_DIGITS,
						  out + (i + j) * STEP_BYTES);
	}
	for (; i < steps; i++)
		non_digits |= decode_step(text.data + i * STEP_DIGITS, out + i * STEP_BYTES);
	return lanes_any(non_digits) ? 0 : steps * STEP_DIGITS;
}

#endif
