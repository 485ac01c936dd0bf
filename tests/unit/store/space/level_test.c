/* SPDX-License-Identifier: MIT */
/* Promise: the level follows from the figures and the last refusal, and what yields at each level
 * is what the table in LIMITS.md says. */
/* Tier: asan */
#include "lib/test.h"
#include "store/space/level.h"

static const struct ary_space_reclaimable some = {.at_once_bytes = 100, .merge_bytes = 50};

static enum ary_space_level level_for(uint64_t lacking_bytes)
{
	return ary_space_level_of(lacking_bytes, some, ARY_SPACE_AMPLE, 0);
}

TEST(level_rises_with_the_lack_at_the_edges_of_what_is_reclaimable)
{
	assert_int_equal(level_for(0), ARY_SPACE_AMPLE);
	assert_int_equal(level_for(1), ARY_SPACE_TIGHT);
	assert_int_equal(level_for(100), ARY_SPACE_TIGHT);
	assert_int_equal(level_for(101), ARY_SPACE_STALLED);
	assert_int_equal(level_for(150), ARY_SPACE_STALLED);
	assert_int_equal(level_for(151), ARY_SPACE_FULL);
	assert_int_equal(level_for(UINT64_MAX), ARY_SPACE_FULL);
}

TEST(full_disk_stays_full_for_a_second_after_a_refusal)
{
	assert_int_equal(ary_space_level_of(0, some, ARY_SPACE_FULL, 999), ARY_SPACE_FULL);
	assert_int_equal(ary_space_level_of(0, some, ARY_SPACE_FULL, 1000), ARY_SPACE_AMPLE);
	assert_int_equal(ary_space_level_of(101, some, ARY_SPACE_FULL, 1000), ARY_SPACE_STALLED);
	assert_int_equal(ary_space_level_of(151, some, ARY_SPACE_FULL, 1000), ARY_SPACE_FULL);
}

TEST(other_previous_levels_do_not_last)
{
	assert_int_equal(ary_space_level_of(0, some, ARY_SPACE_TIGHT, 0), ARY_SPACE_AMPLE);
	assert_int_equal(ary_space_level_of(0, some, ARY_SPACE_STALLED, 0), ARY_SPACE_AMPLE);
}

static const char *cell(enum ary_space_level level, enum ary_space_extra extra)
{
	if (!ary_space_yields(level, extra, true))
		return ary_space_yields(level, extra, false) ? "only in vain" : "kept";
	return ary_space_yields(level, extra, false) ? "at once" : "if needed";
}

TEST(each_level_lets_exactly_these_yield)
{
	/* clang-format off */
	static const char *const table[][ARY_SPACE_EXTRAS] = {
		/* key indexes, tombstones, spared log, pinned log, history */
		{"kept",      "kept",      "kept",      "kept",      "kept"},      /* ample */
		{"if needed", "if needed", "kept",      "kept",      "if needed"}, /* tight */
		{"if needed", "if needed", "if needed", "if needed", "if needed"}, /* stalled */
		{"at once",   "at once",   "at once",   "if needed", "if needed"}, /* full */
	};
	/* clang-format on */

	for (enum ary_space_level level = ARY_SPACE_AMPLE; level <= ARY_SPACE_FULL; level++) {
		for (enum ary_space_extra extra = 0; extra < ARY_SPACE_EXTRAS; extra++)
			assert_string_equal(cell(level, extra), table[level][extra]);
	}
}
