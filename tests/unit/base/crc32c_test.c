/* SPDX-License-Identifier: MIT */
/* Promise: the checksum is CRC-32C, the same by table, by instruction and in chunks. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/simd/cpu.h"
#include "lib/test.h"

enum { SIZE_MAX_TESTED = 300, LONG_BYTES = 7000, ROUNDS = 3000 };

/* The definition, a bit at a time. */
static uint32_t reference(const uint8_t *data, size_t size)
{
	uint32_t state = UINT32_MAX;

	for (size_t i = 0; i < size; i++) {
		state ^= data[i];
		for (int bit = 0; bit < 8; bit++)
			state = state >> 1 ^ ((state & 1) != 0 ? 0x82f63b78 : 0);
	}
	return ~state;
}

static uint32_t next_random(uint32_t *state)
{
	*state = *state * 1664525 + 1013904223;
	return *state >> 8;
}

static uint32_t by_tables(uint32_t crc, const void *data, size_t size)
{
	unsigned features = ary_cpu_features;

	ary_cpu_features = 0;
	crc = ary_crc32c_more(crc, data, size);
	ary_cpu_features = features;
	return crc;
}

static void assert_both(const void *data, size_t size, uint32_t expected)
{
	assert_int_equal(ary_crc32c(data, size), expected);
	assert_int_equal(by_tables(0, data, size), expected);
}

TEST(checksums_match_the_rfc3720_vectors)
{
	uint8_t data[32];

	memset(data, 0, sizeof(data));
	assert_both(data, sizeof(data), 0x8a9136aa);
	memset(data, 0xff, sizeof(data));
	assert_both(data, sizeof(data), 0x62a8ab43);
	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)i;
	assert_both(data, sizeof(data), 0x46dd794e);
	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)(31 - i);
	assert_both(data, sizeof(data), 0x113fdb5c);
	assert_both("123456789", 9, 0xe3069283);
}

TEST(empty_input_has_checksum_zero)
{
	assert_both(NULL, 0, 0);
	assert_int_equal(ary_crc32c_more(0xe3069283, NULL, 0), 0xe3069283);
	assert_int_equal(by_tables(0xe3069283, NULL, 0), 0xe3069283);
}

TEST(checksum_matches_a_reference_at_random_sizes_and_alignments)
{
	uint8_t data[SIZE_MAX_TESTED + 8];
	uint32_t random = 1;

	for (int round = 0; round < ROUNDS; round++) {
		size_t start = next_random(&random) % 8;
		size_t size = next_random(&random) % (SIZE_MAX_TESTED + 1);

		for (size_t i = 0; i < size; i++)
			data[start + i] = (uint8_t)next_random(&random);
		assert_both(data + start, size, reference(data + start, size));
	}
}

TEST(chunks_give_the_checksum_of_the_whole)
{
	uint8_t data[SIZE_MAX_TESTED];
	uint32_t random = 2;
	uint32_t whole;

	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)next_random(&random);
	whole = reference(data, sizeof(data));
	for (size_t cut = 0; cut <= sizeof(data); cut++) {
		uint32_t front = ary_crc32c(data, cut);

		assert_int_equal(ary_crc32c_more(front, data + cut, sizeof(data) - cut), whole);
		assert_int_equal(by_tables(front, data + cut, sizeof(data) - cut), whole);
	}
}

/* Long inputs take another code path than short ones. Each path also has a remainder to handle. */
TEST(checksum_of_long_inputs_matches_a_reference)
{
	static uint8_t data[LONG_BYTES];
	uint32_t random = 3;

	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)next_random(&random);
	for (size_t size = SIZE_MAX_TESTED; size <= sizeof(data); size += 41)
		assert_both(data + sizeof(data) - size, size,
			    reference(data + sizeof(data) - size, size));
}

TEST(each_flipped_bit_changes_the_checksum)
{
	uint8_t line[] = "{\"seq\":17,\"time\":1763796000123,\"cmd\":\"Set\",\"key\":\"a\"";
	uint32_t before = ary_crc32c(line, sizeof(line));

	for (size_t bit = 0; bit < sizeof(line) * 8; bit++) {
		line[bit / 8] ^= (uint8_t)(1 << bit % 8);
		assert_int_not_equal(ary_crc32c(line, sizeof(line)), before);
		line[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
}
