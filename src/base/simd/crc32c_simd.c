/* SPDX-License-Identifier: MIT */
/* CRC-32C with the processor's instructions (Gopal et al., Fast CRC Computation for iSCSI
 * Polynomial Using CRC32 Instruction, Intel 2011; and Fast CRC Computation for Generic Polynomials
 * Using PCLMULQDQ Instruction, Intel 2009).
 *
 * The CRC instruction has a latency of up to three cycles, but a new one can start in each cycle.
 * So three consecutive ranges of the input (streams) are checksummed in parallel, and their
 * checksums are then combined.
 *
 * The "shift" for n bytes is x^(8n - 33) modulo the polynomial, bits reversed. It advances a
 * checksum over n zero bytes: take the carry-less product of checksum and shift, and reduce it with
 * the CRC instruction. The 33 makes up for the instruction, which multiplies by x^32, and for
 * reversed products being one bit short. */
#include "base/simd/simd.h"

#if defined(__x86_64__)

#include <immintrin.h>

#define WITH_CRC ARY_NO_RACE_CHECK __attribute__((target("sse4.2")))
#define WITH_CLMUL ARY_NO_RACE_CHECK __attribute__((target("sse4.2,pclmul")))
#define WITH_VCLMUL ARY_NO_RACE_CHECK __attribute__((target("sse4.2,pclmul,avx2,vpclmulqdq")))

WITH_CRC static inline uint64_t add_8(uint64_t state, uint64_t word)
{
	return _mm_crc32_u64(state, word);
}

WITH_CRC static inline uint32_t add_4(uint32_t state, uint32_t word)
{
	return _mm_crc32_u32(state, word);
}

WITH_CRC static inline uint32_t add_1(uint32_t state, uint8_t byte)
{
	return _mm_crc32_u8(state, byte);
}

WITH_CLMUL static inline uint64_t multiply(uint64_t state, uint32_t shift)
{
	return (uint64_t)_mm_cvtsi128_si64(_mm_clmulepi64_si128(_mm_cvtsi64_si128((int64_t)state),
								_mm_cvtsi64_si128(shift), 0));
}

#elif ARY_SIMD

#define WITH_CRC
#define WITH_CLMUL

/* Inline assembly, because some compilers offer the intrinsics of <arm_acle.h> only if every target
 * processor has the CRC extension. */
static inline uint64_t add_8(uint64_t state, uint64_t word)
{
	__asm__(".arch_extension crc\n\tcrc32cx %w0, %w0, %x1" : "+r"(state) : "r"(word));
	return state;
}

static inline uint32_t add_4(uint32_t state, uint32_t word)
{
	__asm__(".arch_extension crc\n\tcrc32cw %w0, %w0, %w1" : "+r"(state) : "r"(word));
	return state;
}

static inline uint32_t add_1(uint32_t state, uint8_t byte)
{
	__asm__(".arch_extension crc\n\tcrc32cb %w0, %w0, %w1" : "+r"(state) : "r"((uint32_t)byte));
	return state;
}

/* Carry-less multiplication in software, because a Raspberry Pi lacks the PMULL instruction. The
 * cost is small: two multiplications for each 3 KiB of input. */
static inline uint64_t multiply(uint64_t state, uint32_t shift)
{
	uint64_t product = 0;

	for (; shift != 0; shift &= shift - 1)
		product ^= state << __builtin_ctz(shift);
	return product;
}

#endif

#if ARY_SIMD

WITH_CRC static inline uint64_t add_word(uint64_t state, const uint8_t *bytes)
{
	uint64_t word;

	memcpy(&word, bytes, sizeof(word));
	return add_8(state, word);
}

WITH_CRC static uint32_t in_one_stream(uint32_t state, const uint8_t *bytes, size_t size)
{
	uint64_t wide = state;
	uint32_t word;

	for (; size >= 8; size -= 8, bytes += 8)
		wide = add_word(wide, bytes);
	state = (uint32_t)wide;
	if (size >= sizeof(word)) {
		memcpy(&word, bytes, sizeof(word));
		state = add_4(state, word);
		size -= sizeof(word);
		bytes += sizeof(word);
	}
	for (; size > 0; size--, bytes++)
		state = add_1(state, *bytes);
	return state;
}

/* Describes three consecutive ranges of the input (streams) of `bytes` each, which are checksummed
 * in parallel. */
struct streams {
	size_t bytes;
	uint32_t shift;	    /* multiplier that advances a CRC over `bytes` bytes */
	uint32_t shift_two; /* multiplier that advances a CRC over 2 * `bytes` bytes */
};

struct sums {
	uint64_t first;
	uint64_t second;
	uint64_t third;
};

/* The data is split into three streams, each with its own checksum in SUMS. Adds the next word of
 * each stream to its checksum. AT points to the word of the first stream. */
WITH_CRC static inline void add_words(struct sums *sums, const uint8_t *at, struct streams streams)
{
	sums->first = add_word(sums->first, at);
	sums->second = add_word(sums->second, at + streams.bytes);
	sums->third = add_word(sums->third, at + 2 * streams.bytes);
}

WITH_CLMUL static inline uint32_t join(struct sums sums, struct streams streams)
{
	uint64_t both = multiply(sums.first, streams.shift_two) ^
			multiply(sums.second, streams.shift);

	return (uint32_t)(add_8(0, both) ^ sums.third);
}

WITH_CLMUL static inline uint32_t add_streams(uint32_t state, const uint8_t *bytes,
					      struct streams streams)
{
	struct sums sums = {state, 0, 0};

	for (size_t at = 0; at < streams.bytes; at += 8)
		add_words(&sums, bytes + at, streams);
	return join(sums, streams);
}

/* Checksums the input in blocks of three parallel streams of 1 KiB. If ALSO_SHORT, streams of 56
 * bytes follow, for records with a small value. Short streams pay off only with an instruction for
 * carry-less multiplication. */
WITH_CLMUL static inline uint32_t in_three_streams(uint32_t state, const uint8_t *bytes,
						   size_t size, bool also_short)
{
	const struct streams longs = {1024, 0x170076fa, 0xa51b6135};
	const struct streams shorts = {56, 0x1c291d04, 0x47db8317};

	for (; size >= 3 * longs.bytes; size -= 3 * longs.bytes, bytes += 3 * longs.bytes)
		state = add_streams(state, bytes, longs);
	for (; also_short && size >= 3 * shorts.bytes;
	     size -= 3 * shorts.bytes, bytes += 3 * shorts.bytes)
		state = add_streams(state, bytes, shorts);
	return in_one_stream(state, bytes, size);
}

#endif

#if defined(__x86_64__)

/* Folding by VPCLMULQDQ and the CRC instruction use different units of the processor, so both run
 * at once. The input is processed in "stretches". The first FOLDED_BYTES of a stretch are folded in
 * four registers. The rest is three parallel streams for the CRC instruction. */
enum {
	ROUNDS = 7,
	ROUND_FOLDED_BYTES = 4 * 32,
	ROUND_STREAM_BYTES = 5 * 8,
	FOLDED_BYTES = (1 + ROUNDS) * ROUND_FOLDED_BYTES,
	STREAM_BYTES = ROUNDS * ROUND_STREAM_BYTES,
	STRETCH_BYTES = FOLDED_BYTES + 3 * STREAM_BYTES,
};

/* One folding step: advances each 16-byte half of SUM over n zero bytes, and XORs NEXT into the
 * result. The caller chooses n by the two multipliers: SHIFT_HIGH advances over n bytes, and
 * SHIFT_LOW over n + 8. The top of this file defines these "shifts". */
WITH_VCLMUL static inline __m256i fold(__m256i sum, uint32_t shift_low, uint32_t shift_high,
				       __m256i next)
{
	__m256i shifts = _mm256_setr_epi64x(shift_low, shift_high, shift_low, shift_high);

	return _mm256_clmulepi64_epi128(sum, shifts, 0x00) ^
	       (_mm256_clmulepi64_epi128(sum, shifts, 0x11) ^ next);
}

/* Reduces the four registers of FOLDED to the checksum of the bytes that were folded into them. */
WITH_VCLMUL static inline uint64_t reduce(const __m256i folded[4])
{
	__m256i front = fold(folded[0], 0x740eef02, 0x9e4addf8, folded[2]);
	__m256i back = fold(folded[1], 0x740eef02, 0x9e4addf8, folded[3]);
	__m256i last = fold(front, 0x3da6d0cb, 0xba4fc28e, back);
	__m128i half = _mm256_castsi256_si128(
		fold(last, 0xf20c0dfe, 0x493c7d27, _mm256_permute2x128_si256(last, last, 1)));

	return add_8(add_8(0, (uint64_t)_mm_cvtsi128_si64(half)),
		     (uint64_t)_mm_extract_epi64(half, 1));
}

/* Extends the checksum STATE by the STRETCH_BYTES bytes at BYTES. STATE is needed only at the end
 * of the calculation, so the processor can overlap consecutive calls. */
WITH_VCLMUL static inline uint32_t add_stretch(uint32_t state, const uint8_t *bytes)
{
	const struct streams streams = {STREAM_BYTES, 0xf37c5aee, 0xc7a68855};
	const uint32_t shift_streams = 0xd8d26619, shift_stretch = 0x38edfaf3;
	const __m256i_u *next = (const void *)bytes;
	__m256i folded[4] = {next[0], next[1], next[2], next[3]};
	struct sums sums = {0, 0, 0};

	for (size_t at = FOLDED_BYTES; at < FOLDED_BYTES + STREAM_BYTES; at += ROUND_STREAM_BYTES) {
		next += 4;
#pragma GCC unroll 4
		for (size_t i = 0; i < 4; i++)
			folded[i] = fold(folded[i], 0x6992cea2, 0x0d3b6092, next[i]);
#pragma GCC unroll 8
		for (size_t i = 0; i < ROUND_STREAM_BYTES; i += 8)
			add_words(&sums, bytes + at + i, streams);
	}
	uint64_t before = multiply(state, shift_stretch) ^ multiply(reduce(folded), shift_streams);

	return (uint32_t)add_8(0, before) ^ join(sums, streams);
}

WITH_CLMUL static uint32_t with_clmul(uint32_t state, const uint8_t *bytes, size_t size)
{
	return in_three_streams(state, bytes, size, true);
}

WITH_VCLMUL static uint32_t with_vclmul(uint32_t state, const uint8_t *bytes, size_t size)
{
	for (; size >= STRETCH_BYTES; size -= STRETCH_BYTES, bytes += STRETCH_BYTES)
		state = add_stretch(state, bytes);
	/* Compilers may omit VZEROUPPER before a tail call, which would slow down SSE code. */
	_mm256_zeroupper();
	return with_clmul(state, bytes, size);
}

uint32_t ary_simd_crc32c(uint32_t state, const uint8_t *bytes, size_t size)
{
	if (size >= STRETCH_BYTES && ARY_CPU_HAS(ARY_CPU_VCLMUL))
		return with_vclmul(state, bytes, size);
	if (ARY_CPU_HAS(ARY_CPU_CLMUL))
		return with_clmul(state, bytes, size);
	return in_one_stream(state, bytes, size);
}

#elif ARY_SIMD

uint32_t ary_simd_crc32c(uint32_t state, const uint8_t *bytes, size_t size)
{
	return in_three_streams(state, bytes, size, false);
}

#endif
