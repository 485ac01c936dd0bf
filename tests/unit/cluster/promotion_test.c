/* SPDX-License-Identifier: MIT */
/* Promise: a new member votes only if it can follow the log. It need not have the last entry. */
/* Tier: tsan */
#include "cluster/promotion.h"

#include "lib/test.h"
#include "log/record.h"

enum { BASE = 10, LATE_MS = ARY_PROMOTION_ROUND_MS + 1 };

static bool can_follow(struct ary_promotion_round *round, uint64_t match_seq, uint64_t last,
		       uint64_t now_ms)
{
	const struct ary_raft_view view = {.term = 2, .last = last};
	const struct ary_promotion_member member = {.id = 7, .match_seq = match_seq, .base = BASE};

	return ary_promotion_can_follow(round, &view, member, now_ms);
}

TEST(member_that_needs_a_snapshot_is_not_promoted_to_voter)
{
	struct ary_promotion_round round = {.id = 7, .term = 2, .seq = BASE - 1};

	assert_false(can_follow(&round, BASE - 1, BASE, 0));
	assert_false(can_follow(&round, 0, BASE, 0));
	assert_true(can_follow(&round, BASE, BASE, 0));
}

TEST(member_is_promoted_only_after_a_catch_up_round_within_the_time_limit)
{
	struct ary_promotion_round round = {0};

	assert_false(can_follow(&round, 10, 20, 0));
	assert_false(can_follow(&round, 19, 25, LATE_MS));
	assert_false(can_follow(&round, 20, 25, LATE_MS));
	assert_false(can_follow(&round, 24, 26, LATE_MS + 1));
	assert_true(can_follow(&round, 25, 26, LATE_MS + 2));
}

TEST(catch_up_round_of_another_member_or_term_does_not_allow_promotion)
{
	assert_false(can_follow(&(struct ary_promotion_round){.id = 8, .term = 2}, 10, 20, 0));
	assert_false(can_follow(&(struct ary_promotion_round){.id = 7, .term = 1}, 10, 20, 0));
}

TEST(member_that_lacks_the_entry_that_skips_revisions_is_not_promoted_to_voter)
{
	struct ary_promotion_round round = {0};

	assert_false(can_follow(&round, 10, 20, 0));
	assert_false(can_follow(&round, 20, 20 + ARY_SEQ_JUMP_MIN, 1));
}
