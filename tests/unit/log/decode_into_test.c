/* SPDX-License-Identifier: MIT */
/* Promise: a value that is decoded into the caller's memory is the same value, and no byte outside
 * that memory is written. */
/* Tier: asan */
#include <string.h>

#include "lib/test.h"
#include "log/record.h"

enum { VALUE_BYTES_MAX = 300, GUARD_BYTES = 64, GUARD = 0x5a };

/* Encodes a Set of VALUE, and decodes it with a target of TARGET_BYTES. Returns whether the value
 * is in the target. */
static bool lands_in_target(struct ary_bytes value, size_t target_bytes)
{
	const struct ary_record record = {.seq = 1,
					  .op = ARY_OP_SET,
					  .key = ary_bytes_of("a \"key\""),
					  .value = value};
	uint8_t memory[VALUE_BYTES_MAX + GUARD_BYTES];
	struct ary_buf line = {0}, scratch = {0};
	struct ary_record got;

	memset(memory, GUARD, sizeof(memory));
	assert_int_equal(ary_record_encode(&record, &line, NULL), ARY_OK);
	assert_int_equal(ary_record_decode_into(ary_buf_view(&line),
						(struct ary_span){memory, target_bytes}, &scratch,
						&got, NULL),
			 ARY_OK);
	assert_true(ary_bytes_equal(got.key, record.key));
	assert_true(ary_bytes_equal(got.value, value));
	for (size_t i = target_bytes; i < sizeof(memory); i++)
		assert_int_equal(memory[i], GUARD);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
	return got.value.data == memory;
}

TEST(binary_value_uses_the_callers_buffer_only_if_sizes_match)
{
	uint8_t bytes[VALUE_BYTES_MAX];

	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)(0xff + i * 167);
	for (size_t size = 1; size < sizeof(bytes); size++) {
		const struct ary_bytes value = {bytes, size};

		assert_true(lands_in_target(value, size));
		assert_false(lands_in_target(value, size - 1));
		assert_false(lands_in_target(value, size + 1));
	}
}

TEST(text_value_does_not_use_the_callers_buffer)
{
	assert_false(lands_in_target(ary_bytes_of("Zm9v"), 3));
	assert_false(lands_in_target(ary_bytes_of("{\"a\":1}"), 7));
}
