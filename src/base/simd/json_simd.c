/* SPDX-License-Identifier: MIT */
/* Escapes and unescapes JSON strings, a block at a time. There is no branch for each escape,
 * because a stored JSON document has a quote every few bytes. Comparisons give bit masks of the
 * block. Each 8 bits of a mask then select a shuffle that inserts or drops the backslashes of 8
 * bytes. */
#include "base/simd/lanes.h"

#if ARY_SIMD

enum { GROUP_BYTES = 8, GROUPS = ARY_BLOCK_BYTES / GROUP_BYTES };

/* Shuffle tables, indexed by the bit mask of a group of 8 bytes. `insertions` puts index 8, which
 * stands for a backslash, before each marked byte. `selections` keeps only the marked bytes: [0]
 * for the first group of a 16-byte register, and [1] for the second. */
static _Alignas(16) uint8_t insertions[256][2 * GROUP_BYTES];
static _Alignas(8) uint8_t selections[2][256][GROUP_BYTES];

__attribute__((constructor)) static void fill_shuffles(void)
{
	for (unsigned mask = 0; mask < 256; mask++) {
		uint8_t *insertion = insertions[mask];
		size_t count = 0;

		for (unsigned i = 0; i < GROUP_BYTES; i++) {
			if ((mask >> i & 1) != 0) {
				*insertion++ = GROUP_BYTES;
				selections[0][mask][count] = (uint8_t)i;
				selections[1][mask][count++] = (uint8_t)(GROUP_BYTES + i);
			}
			*insertion++ = (uint8_t)i;
		}
	}
}

ARY_INLINE uint64_t mask_equal(const uint8_t *block, uint8_t byte)
{
	ary_lanes flags[ARY_BLOCK_PARTS] = {0};

	ARY_UNROLLED(i, ARY_BLOCK_PARTS)
		flags[i] = (ary_lanes)(lanes_load(block + i * ARY_LANES) == byte);
	return lanes_mask(flags);
}

/* Returns a bit mask of the bytes in BLOCK that are control characters (below 0x20). */
ARY_INLINE uint64_t mask_controls(const uint8_t *block)
{
	ary_lanes flags[ARY_BLOCK_PARTS] = {0};

	ARY_UNROLLED(i, ARY_BLOCK_PARTS)
		flags[i] = (ary_lanes)(lanes_saturating_sub(lanes_load(block + i * ARY_LANES),
							    0x1f) == 0);
	return lanes_mask(flags);
}

/* Expands the lowest ARY_LANES bits of MASK to lanes of 0xff or 0. */
ARY_INLINE ary_lanes flags_of(uint64_t mask)
{
	typedef uint32_t words __attribute__((vector_size(ARY_LANES)));
	typedef uint64_t groups __attribute__((vector_size(ARY_LANES)));
	static const uint8_t sources[32] = {0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 1,
					    2, 2, 2, 2, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3};
	ary_lanes bits = (ary_lanes)((groups){0} + UINT64_C(0x8040201008040201));
	ary_lanes copies = (ary_lanes)((words){0} + (uint32_t)mask);

	return (ary_lanes)((lanes_look_up(copies, lanes_load(sources)) & bits) == bits);
}

/* Maps bytes through tables indexed by their low nibble: a byte `from[N]` becomes `to[N]`. */
struct translation {
	uint8_t from[16];
	uint8_t to[16];
};

/* Maps control characters to their escape letters. `from[0]` is 1, so that NUL finds no match. */
static const struct translation to_letters = {
	{1, ['\b'] = '\b', ['\t'] = '\t', ['\n'] = '\n', ['\f'] = '\f', ['\r'] = '\r'},
	{['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f', ['\r'] = 'r'},
};

/* Maps escape letters to the bytes that they mean. Lacks 'b', whose low nibble is that of 'r'. */
static const struct translation from_letters = {
	{1, ['r' & 15] = 'r', ['t' & 15] = 't', ['f' & 15] = 'f', ['n' & 15] = 'n',
	 ['/' & 15] = '/'},
	{['r' & 15] = '\r',
	 ['t' & 15] = '\t',
	 ['f' & 15] = '\f',
	 ['n' & 15] = '\n',
	 ['/' & 15] = '/'},
};

/* Copies BLOCK to OUT. Each byte whose bit is set in MASK is replaced according to the table
 * TRANSLATION. Returns false if such a byte is not in the table. */
ARY_INLINE bool translate(const uint8_t *block, uint64_t mask,
			  const struct translation *translation, uint8_t *out)
{
	ary_lanes unknown = {0};

	ARY_UNROLLED(i, ARY_BLOCK_PARTS) {
		ary_lanes lanes = lanes_load(block + i * ARY_LANES);
		ary_lanes flags = flags_of(mask >> i * ARY_LANES);
		ary_lanes from = lanes_look_up(lanes_table(translation->from), lanes & 15);
		ary_lanes to = lanes_look_up(lanes_table(translation->to), lanes & 15);

		unknown |= flags & (from ^ lanes);
		lanes_store(out + i * ARY_LANES, lanes_choose(flags, to, lanes));
	}
	return !lanes_any(unknown);
}

ARY_INLINE uint8_t *copy_block(const uint8_t *block, uint8_t *out)
{
	ARY_UNROLLED(i, ARY_BLOCK_PARTS)
		lanes_store(out + i * ARY_LANES, lanes_load(block + i * ARY_LANES));
	return out + ARY_BLOCK_BYTES;
}

/* Copies the SIZE bytes at DATA to the block OUT, padded with spaces, which need no escape. */
ARY_INLINE void pad(const uint8_t *data, size_t size, uint8_t *out)
{
	ARY_UNROLLED(i, ARY_BLOCK_PARTS)
		lanes_store(out + i * ARY_LANES, (ary_lanes){0} + ' ');
	memcpy(out, data, size);
}

/* Ends PASS after its last input block, which was padded with spaces. OUTPUT to OUTPUT_END is the
 * result for that block. Appends this result, without the padding, to the output of PASS. */
ARY_INLINE void finish(struct ary_simd_pass *pass, const uint8_t *output, const uint8_t *output_end)
{
	size_t size = (size_t)((output_end - output) + (pass->end - pass->at) - ARY_BLOCK_BYTES);

	memcpy(pass->out, output, size);
	pass->out += size;
	pass->at = pass->end;
}

/* Escapes BLOCK to OUT, which needs room for two blocks. Returns the end of the output. NULL: BLOCK
 * needs a `\u` escape. */
ARY_INLINE uint8_t *escape_block(const uint8_t *block, uint8_t *out)
{
	uint8_t translated[ARY_BLOCK_BYTES];
	uint64_t controls = mask_controls(block);
	uint64_t special = controls | mask_equal(block, '"') | mask_equal(block, '\\');

	if (special == 0)
		return copy_block(block, out);
	if (controls != 0) {
		if (!translate(block, controls, &to_letters, translated))
			return NULL;
		block = translated;
	}
	ARY_UNROLLED(i, GROUPS) {
		uint64_t mask = special >> i * GROUP_BYTES & 0xff;

		lanes_insert(block + i * GROUP_BYTES, '\\', insertions[mask], out);
		out += GROUP_BYTES + __builtin_popcountll(mask);
	}
	return out;
}

ARY_KERNEL void ary_simd_escape(struct ary_simd_pass *pass)
{
	uint8_t last[ARY_BLOCK_BYTES], output[2 * ARY_BLOCK_BYTES];
	struct ary_simd_pass own = *pass;
	uint8_t *end;

	for (; own.end - own.at >= ARY_BLOCK_BYTES; own.at += ARY_BLOCK_BYTES) {
		end = escape_block(own.at, own.out);
		if (end == NULL)
			break;
		own.out = end;
	}
	*pass = own;
	if (own.at == own.end || own.end - own.at >= ARY_BLOCK_BYTES)
		return;
	pad(own.at, (size_t)(own.end - own.at), last);
	end = escape_block(last, output);
	if (end != NULL)
		finish(pass, output, end);
}

/* Returns the bits of BACKSLASHES that begin an escape: the first, third, and so on of each run of
 * backslashes. CARRY is 1 if the previous block ended with such a backslash. Adding the lowest bit
 * of a run to the mask clears that run; this separates the runs at even positions from those at odd
 * ones (Langdale and Lemire, Parsing Gigabytes of JSON per Second, 2019). */
static inline uint64_t openers_of(uint64_t backslashes, uint64_t carry)
{
	const uint64_t even = UINT64_C(0x5555555555555555);
	uint64_t runs = backslashes & ~carry;
	uint64_t odd_runs = runs + (runs & ~(runs << 1) & even);

	return runs & (odd_runs ^ even);
}

/* Unescapes BLOCK to OUT, which needs room for one block. *CARRY is 1 if the previous block ended
 * inside an escape, and is updated for the next block. Returns the end of the output. Returns NULL,
 * and leaves *CARRY unchanged, if the non-SIMD code must handle BLOCK. */
ARY_INLINE uint8_t *unescape_block(const uint8_t *block, uint64_t *carry, uint8_t *out)
{
	uint8_t translated[ARY_BLOCK_BYTES];
	uint64_t backslashes = mask_equal(block, '\\');
	uint64_t quotes = mask_equal(block, '"');
	uint64_t openers = openers_of(backslashes, *carry);
	uint64_t escaped = openers << 1 | *carry;
	uint64_t letters = escaped & ~(quotes | backslashes);

	if ((mask_controls(block) | (quotes & ~escaped)) != 0)
		return NULL;
	if (letters != 0) {
		if (!translate(block, letters, &from_letters, translated))
			return NULL;
		block = translated;
	}
	*carry = openers >> 63;
	if (openers == 0)
		return copy_block(block, out);
	ARY_UNROLLED(i, GROUPS / 2) {
		uint64_t keep = ~openers >> i * 2 * GROUP_BYTES;
		uint64_t low = keep & 0xff, high = keep >> GROUP_BYTES & 0xff;
		size_t gap = (size_t)__builtin_popcountll(low);

		lanes_select(block + i * 2 * GROUP_BYTES, selections[0][low], selections[1][high],
			     out, gap);
		out += gap + (size_t)__builtin_popcountll(high);
	}
	return out;
}

ARY_KERNEL void ary_simd_unescape(struct ary_simd_pass *pass)
{
	uint8_t last[ARY_BLOCK_BYTES], output[ARY_BLOCK_BYTES];
	struct ary_simd_pass own = *pass;
	uint64_t carry = 0;
	uint8_t *end;

	for (; own.end - own.at >= ARY_BLOCK_BYTES; own.at += ARY_BLOCK_BYTES) {
		end = unescape_block(own.at, &carry, own.out);
		if (end == NULL)
			break;
		own.out = end;
	}
	*pass = own;
	if (own.at < own.end && own.end - own.at < ARY_BLOCK_BYTES) {
		pad(own.at, (size_t)(own.end - own.at), last);
		end = unescape_block(last, &carry, output);
		if (end != NULL)
			finish(pass, output, end);
	}
	/* If the last consumed byte is a backslash that begins an escape, step back before it, so
	 * that the caller handles the whole escape. */
	pass->at -= carry;
}

/* Returns a bit for each byte of BLOCK that ends a JSON string: a quote or a byte below 0x20, if it
 * is not escaped. *CARRY is 1 if the first byte is escaped, and is updated for the next block. */
ARY_INLINE uint64_t string_ends(const uint8_t *block, uint64_t *carry)
{
	uint64_t openers = openers_of(mask_equal(block, '\\'), *carry);
	uint64_t escaped = openers << 1 | *carry;

	*carry = openers >> 63;
	return (mask_equal(block, '"') | mask_controls(block)) & ~escaped;
}

ARY_KERNEL size_t ary_simd_string_span(struct ary_bytes text)
{
	uint8_t last[ARY_BLOCK_BYTES];
	uint64_t carry = 0, ends;
	size_t done = 0;

	for (; text.size - done >= ARY_BLOCK_BYTES; done += ARY_BLOCK_BYTES) {
		ends = string_ends(text.data + done, &carry);
		if (ends != 0)
			return done + (size_t)__builtin_ctzll(ends);
	}
	size_t whole = done - carry;

	pad(text.data + done, text.size - done, last);
	ends = string_ends(last, &carry);
	return ends != 0 ? done + (size_t)__builtin_ctzll(ends) : whole;
}

#endif
