/* SPDX-License-Identifier: MIT */
/* CRC-32C (declared in hash.h): the portable version (slicing-by-8), and run-time dispatch to the
 * hardware version. */
#include "base/hash.h"

#include "base/simd/simd.h"

/* CRC is linear: the table entry of a byte is the XOR of the entries of its bits. So the compiler
 * can expand eight numbers to a table of 256, and no code has to fill it at startup. BITS_N lists
 * the entries for all values of the N lowest bits. SUM is the entry of the higher bits. */
#define BITS_1(sum, bit) (sum), (sum) ^ (bit)
#define BITS_2(sum, bit, ...) BITS_1(sum, __VA_ARGS__), BITS_1((sum) ^ (bit), __VA_ARGS__)
#define BITS_3(sum, bit, ...) BITS_2(sum, __VA_ARGS__), BITS_2((sum) ^ (bit), __VA_ARGS__)
#define BITS_4(sum, bit, ...) BITS_3(sum, __VA_ARGS__), BITS_3((sum) ^ (bit), __VA_ARGS__)
#define BITS_5(sum, bit, ...) BITS_4(sum, __VA_ARGS__), BITS_4((sum) ^ (bit), __VA_ARGS__)
#define BITS_6(sum, bit, ...) BITS_5(sum, __VA_ARGS__), BITS_5((sum) ^ (bit), __VA_ARGS__)
#define BITS_7(sum, bit, ...) BITS_6(sum, __VA_ARGS__), BITS_6((sum) ^ (bit), __VA_ARGS__)
#define BITS_8(sum, bit, ...) BITS_7(sum, __VA_ARGS__), BITS_7((sum) ^ (bit), __VA_ARGS__)
#define SLICE(...) BITS_8(0u, __VA_ARGS__)

/* The tables for slicing-by-8: slices[k][byte] is the effect of BYTE on the checksum if k more
 * bytes follow it. Each table is built from eight constants, one for each bit of BYTE. The very
 * first constant is the polynomial (0x1edc6f41, bits reversed). Each further one is the constant
 * before it, advanced by one CRC bit step. */
static const uint32_t slices[8][256] = {
	{SLICE(0x82f63b78, 0x417b1dbc, 0x20bd8ede, 0x105ec76f, 0x8ad958cf, 0xc79a971f, 0xe13b70f7,
	       0xf26b8303)},
	{SLICE(0xfbc3faf9, 0xff17c604, 0x7f8be302, 0x3fc5f181, 0x9d14c3b8, 0x4e8a61dc, 0x274530ee,
	       0x13a29877)},
	{SLICE(0x8b277743, 0xc76580d9, 0xe144fb14, 0x70a27d8a, 0x38513ec5, 0x9edea41a, 0x4f6f520d,
	       0xa541927e)},
	{SLICE(0x52a0c93f, 0xaba65fe7, 0xd725148b, 0xe964b13d, 0xf64463e6, 0x7b2231f3, 0xbf672381,
	       0xdd45aab8)},
	{SLICE(0x6ea2d55c, 0x37516aae, 0x1ba8b557, 0x8f2261d3, 0xc5670b91, 0xe045beb0, 0x7022df58,
	       0x38116fac)},
	{SLICE(0x1c08b7d6, 0x0e045beb, 0x85f4168d, 0xc00c303e, 0x6006181f, 0xb2f53777, 0xdb8ca0c3,
	       0xef306b19)},
	{SLICE(0xf56e0ef4, 0x7ab7077a, 0x3d5b83bd, 0x9c5bfaa6, 0x4e2dfd53, 0xa5e0c5d1, 0xd0065990,
	       0x68032cc8)},
	{SLICE(0x34019664, 0x1a00cb32, 0x0d006599, 0x847609b4, 0x423b04da, 0x211d826d, 0x9278fa4e,
	       0x493c7d27)},
};

/* Loads four bytes as little-endian, whatever the byte order of the host. */
static uint32_t load_little(const uint8_t *bytes)
{
	return (uint32_t)bytes[0] | (uint32_t)bytes[1] << 8 | (uint32_t)bytes[2] << 16 |
	       (uint32_t)bytes[3] << 24;
}

/* Adds eight bytes to STATE. Unrolled by hand: gcc makes a loop here four times slower. */
static uint32_t step_eight(uint32_t state, const uint8_t *bytes)
{
	uint32_t low = load_little(bytes) ^ state;
	uint32_t high = load_little(bytes + 4);

	return slices[7][low & 0xff] ^ slices[6][low >> 8 & 0xff] ^ slices[5][low >> 16 & 0xff] ^
	       slices[4][low >> 24] ^ slices[3][high & 0xff] ^ slices[2][high >> 8 & 0xff] ^
	       slices[1][high >> 16 & 0xff] ^ slices[0][high >> 24];
}

static uint32_t by_tables(uint32_t state, const uint8_t *bytes, size_t size)
{
	for (; size >= 8; size -= 8, bytes += 8)
		state = step_eight(state, bytes);
	for (; size > 0; size--, bytes++)
		state = state >> 8 ^ slices[0][(state ^ *bytes) & 0xff];
	return state;
}

uint32_t ary_crc32c_more(uint32_t crc, const void *data, size_t size)
{
	if (ARY_CPU_HAS(ARY_CPU_CRC))
		return ~ary_simd_crc32c(~crc, data, size);
	return ~by_tables(~crc, data, size);
}

uint32_t ary_crc32c(const void *data, size_t size)
{
	return ary_crc32c_more(0, data, size);
}
