/* SPDX-License-Identifier: MIT */
/* Promise: other programs lower the ceiling of the keys only if memory stays nearly nil, and this
 * process holds a quarter of it. Keys resume at a higher mark. */
/* Tier: plain */
#include "base/memory/neighbors.h"

#include "lib/test.h"

#define MIB (UINT64_C(1) << 20)

enum { WHOLE = 256, LOW = 20, HIGH = 30, BESIDE_INDEX = 4 };

static struct ary_neighbors neighbors;

static int setup(void **state)
{
	(void)state;
	neighbors = (struct ary_neighbors){0};
	return 0;
}

EACH(setup, NULL);

/* Takes COUNT samples. Returns the last ceiling. All sizes are in MiB. */
static uint64_t judge(unsigned count, uint64_t index, uint64_t available)
{
	const struct ary_neighbors_sample sample = {WHOLE * MIB, available * MIB,
						    (index + BESIDE_INDEX) * MIB, index * MIB};
	uint64_t ceiling = 0;

	while (count-- > 0)
		ceiling = ary_neighbors_judge(&neighbors, &sample);
	return ceiling / MIB;
}

TEST(low_mark_is_a_sixth_of_a_small_box_and_at_most_256_mib)
{
	assert_int_equal(ary_neighbors_low_bytes(60 * MIB), 10 * MIB);
	assert_int_equal(ary_neighbors_low_bytes(WHOLE * MIB), LOW * MIB);
	assert_int_equal(ary_neighbors_low_bytes(65536 * MIB), 256 * MIB);
}

TEST(first_sample_lets_the_index_grow_until_the_low_mark)
{
	assert_int_equal(judge(1, 10, 120), 10 + 120 - LOW);
}

TEST(brief_shortage_lowers_no_ceiling_and_a_lasting_one_does)
{
	assert_int_equal(judge(1, 100, 50), 130);
	assert_int_equal(judge(ARY_NEIGHBORS_SAMPLES - 1, 100, 5), 130);
	assert_int_equal(judge(1, 100, 5), 85);
}

TEST(keys_resume_only_above_the_high_mark)
{
	assert_true(judge(ARY_NEIGHBORS_SAMPLES, 100, LOW - 1) < 100);
	assert_true(judge(ARY_NEIGHBORS_SAMPLES, 100, HIGH - 1) < 100);
	assert_int_equal(judge(1, 100, HIGH + 2), 102);
	assert_int_equal(judge(1, 100, HIGH + 2), 100 + HIGH + 2 - LOW);
}

TEST(small_server_may_grow_to_a_quarter_of_the_whole)
{
	assert_int_equal(judge(ARY_NEIGHBORS_SAMPLES, 10, 0), WHOLE / 4 - BESIDE_INDEX);
}

TEST(server_that_is_alone_has_no_ceiling)
{
	assert_int_equal(judge(ARY_NEIGHBORS_SAMPLES, 240, 6), UINT64_MAX / MIB);
}

TEST(small_process_may_grow_by_an_eighth_even_if_one_sample_finds_nothing_available)
{
	struct ary_neighbors_sample sample = {WHOLE * MIB, 0, WHOLE * MIB / 8, 10 * MIB};

	assert_false(ary_neighbors_is_small(&sample));
	sample.own_bytes--;
	assert_true(ary_neighbors_is_small(&sample));
	assert_int_equal(ary_neighbors_judge(&neighbors, &sample) / MIB, 10 + WHOLE / 8);
}
