/* SPDX-License-Identifier: MIT */
/* UTF-8 validation by table lookups (Keiser and Lemire, Validating UTF-8 In Less Than One
 * Instruction Per Byte, 2021). For two adjacent bytes, three of their nibbles each look up a set of
 * possible errors. An error that is in all three sets is real. */
#include "base/simd/lanes.h"

#if ARY_SIMD

/* A byte is checked against this many bytes before it. */
enum { BEHIND_BYTES = 3 };

/* Error bits for a pair of adjacent bytes. */
enum {
	CUT = 1,	  /* a lead byte, then no continuation byte */
	STRAY = 2,	  /* ASCII, then a continuation byte */
	OVERLONG_2 = 4,	  /* C0 or C1, then anything */
	OVERLONG_3 = 8,	  /* E0, then 80 to 9F */
	SURROGATE = 16,	  /* ED, then A0 to BF */
	BAD_4_LOW = 32,	  /* F0 (overlong) or F5 to FF (too large), then 80 to 8F */
	BAD_4_HIGH = 64,  /* F4 to FF (too large), then 90 to BF */
	CONTINUED = 0x80, /* two continuation bytes: valid only in a character of 3 or 4 bytes */

	ANY_LOW = CUT | STRAY | CONTINUED,
	BAD_4 = BAD_4_LOW | BAD_4_HIGH,
	NOT_CONT = CUT | OVERLONG_2,
	CONT = STRAY | OVERLONG_2 | CONTINUED,
};

/* clang-format off */
static const uint8_t by_first_high[16] = {
	STRAY, STRAY, STRAY, STRAY, STRAY, STRAY, STRAY, STRAY,
	CONTINUED, CONTINUED, CONTINUED, CONTINUED,
	CUT | OVERLONG_2, CUT, CUT | OVERLONG_3 | SURROGATE, CUT | BAD_4,
};
static const uint8_t by_first_low[16] = {
	ANY_LOW | OVERLONG_2 | OVERLONG_3 | BAD_4_LOW, ANY_LOW | OVERLONG_2, ANY_LOW, ANY_LOW,
	ANY_LOW | BAD_4_HIGH, ANY_LOW | BAD_4, ANY_LOW | BAD_4, ANY_LOW | BAD_4,
	ANY_LOW | BAD_4, ANY_LOW | BAD_4, ANY_LOW | BAD_4, ANY_LOW | BAD_4,
	ANY_LOW | BAD_4, ANY_LOW | BAD_4 | SURROGATE, ANY_LOW | BAD_4, ANY_LOW | BAD_4,
};
static const uint8_t by_second_high[16] = {
	NOT_CONT, NOT_CONT, NOT_CONT, NOT_CONT, NOT_CONT, NOT_CONT, NOT_CONT, NOT_CONT,
	CONT | OVERLONG_3 | BAD_4_LOW, CONT | OVERLONG_3 | BAD_4_HIGH,
	CONT | SURROGATE | BAD_4_HIGH, CONT | SURROGATE | BAD_4_HIGH,
	NOT_CONT, NOT_CONT, NOT_CONT, NOT_CONT,
};
/* clang-format on */

/* Checks one vector of bytes at AT. A lane of the result is nonzero if its byte is invalid in UTF-8
 * after the BEHIND_BYTES bytes that precede it. */
ARY_INLINE ary_lanes errors_at(const uint8_t *at)
{
	ary_lanes first = lanes_load(at - 1);
	ary_lanes errors = lanes_look_up(lanes_table(by_first_high), first >> 4) &
			   lanes_look_up(lanes_table(by_first_low), first & 15) &
			   lanes_look_up(lanes_table(by_second_high), lanes_load(at) >> 4);
	/* `late` has its highest bit set for each byte that must be the third or fourth byte of a
	 * character. */
	ary_lanes late = lanes_saturating_sub(lanes_load(at - 2), 0xe0 - CONTINUED) |
			 lanes_saturating_sub(lanes_load(at - 3), 0xf0 - CONTINUED);

	return errors ^ (late & CONTINUED);
}

ARY_INLINE bool has_errors(const uint8_t *block)
{
	ary_lanes errors = {0};

	ARY_UNROLLED(i, ARY_BLOCK_PARTS)
		errors |= errors_at(block + i * ARY_LANES);
	return lanes_any(errors);
}

/* Whether the block at OFFSET of DATA has UTF-8 errors. Near the beginning of DATA, zeros stand in
 * for the bytes before the block. At OFFSET 1 or 2 this can report a false error. It cannot hide an
 * error, because the block at offset 0 was checked before. */
ARY_INLINE bool has_errors_from(const uint8_t *data, size_t offset)
{
	if (offset >= BEHIND_BYTES)
		return has_errors(data + offset);
	uint8_t padded[BEHIND_BYTES + ARY_BLOCK_BYTES] = {0};

	memcpy(padded + BEHIND_BYTES, data + offset, ARY_BLOCK_BYTES);
	return has_errors(padded + BEHIND_BYTES);
}

/* Rounds SIZE down to a character boundary of DATA. The first SIZE bytes have no errors, but their
 * last character may be incomplete, so it is dropped unless it is ASCII. */
static size_t whole_characters(const uint8_t *data, size_t size)
{
	while (size > 0 && (data[size - 1] & 0xc0) == 0x80)
		size--;
	return size > 0 && data[size - 1] >= 0xc0 ? size - 1 : size;
}

/* Bit masks of a block, with one bit for each byte. */
struct marks {
	uint64_t stops;
	uint64_t high; /* bytes that are not ASCII */
};

ARY_INLINE struct marks marks_of(const uint8_t *block, ary_lanes set)
{
	ary_lanes others[ARY_BLOCK_PARTS] = {0}, high[ARY_BLOCK_PARTS] = {0};

	ARY_UNROLLED(i, ARY_BLOCK_PARTS) {
		ary_lanes lanes = lanes_load(block + i * ARY_LANES);

		others[i] = (ary_lanes)(lanes_in_set(lanes, set) == 0);
		high[i] = (ary_lanes)((ary_signed_lanes)lanes < 0);
	}
	return (struct marks){~lanes_mask(others), lanes_mask(high)};
}

/* Inner loop: from OFFSET on, skips blocks that are ASCII and have no byte of SET. The block before
 * OFFSET must have no errors. Returns the offset of the first block that was not skipped. */

ARY_INLINE size_t skip_ascii(struct ary_bytes bytes, size_t offset, ary_lanes set)
{
	for (; bytes.size - offset >= ARY_BLOCK_BYTES; offset += ARY_BLOCK_BYTES) {
		ary_lanes found = {0}, all = {0};

		ARY_UNROLLED(i, ARY_BLOCK_PARTS) {
			ary_lanes lanes = lanes_load(bytes.data + offset + i * ARY_LANES);

			found |= lanes_in_set(lanes, set);
			all |= lanes;
		}
		if (lanes_any(found | (all & 0x80)))
			break;
	}
	return offset;
}

/* Inner loop: skips blocks that are valid UTF-8 and have no byte of SET, and returns the offset
 * after them. Also returns after a block of pure ASCII, because skip_ascii is faster for such
 * text. */
ARY_INLINE size_t skip_utf8(struct ary_bytes bytes, size_t offset, ary_lanes set)
{
	for (; bytes.size - offset >= ARY_BLOCK_BYTES; offset += ARY_BLOCK_BYTES) {
		ary_lanes found = {0}, all = {0};

		ARY_UNROLLED(i, ARY_BLOCK_PARTS) {
			const uint8_t *at = bytes.data + offset + i * ARY_LANES;

			found |= lanes_in_set(lanes_load(at), set) | errors_at(at);
			all |= lanes_load(at);
		}
		if (lanes_any(found))
			break;
		if (!lanes_any(all & 0x80))
			return offset + ARY_BLOCK_BYTES;
	}
	return offset;
}

ARY_KERNEL size_t ary_simd_utf8_span(struct ary_bytes bytes, const uint8_t stops[16])
{
	const ary_lanes set = lanes_table(stops);
	size_t done = 0;

	if (bytes.size < ARY_BLOCK_BYTES)
		return 0;
	while (done < bytes.size) {
		/* The last block may overlap the one before it. */
		size_t offset = bytes.size - done >= ARY_BLOCK_BYTES ? done
								     : bytes.size - ARY_BLOCK_BYTES;
		struct marks marks = marks_of(bytes.data + offset, set);
		uint64_t up_to_stop = marks.stops ^ (marks.stops - 1);
		bool is_ascii = (marks.high & up_to_stop) == 0 &&
				(offset == 0 || bytes.data[offset - 1] < 0x80);

		if (!is_ascii && has_errors_from(bytes.data, offset))
			break;
		if (marks.stops != 0)
			return offset + (size_t)__builtin_ctzll(marks.stops);
		done = offset + ARY_BLOCK_BYTES;
		if (!is_ascii)
			done = skip_utf8(bytes, done, set);
		if (bytes.data[done - 1] < 0x80)
			done = skip_ascii(bytes, done, set);
	}
	return whole_characters(bytes.data, done);
}

#endif
