/* SPDX-License-Identifier: MIT */
/* Promise: a move pauses writes only after a short round, or after two rounds that have not shrunk
 * the backlog. It gives up when the pause has lasted for longer than --pause-max. */
/* Tier: asan */
#include "app/move/pace.h"

#include "lib/test.h"

enum { PAUSE_MS_MAX = 10000, BYTES_PER_MS = 1000 };

/* Copies over a link of constant speed, without a pause. ROUNDS_MS ends with 0. Checks that only
 * the last round is not followed by another one, and returns the choice after it. */
static enum ary_pace_choice choose_after(const uint64_t *rounds_ms)
{
	enum ary_pace_choice choice = ARY_PACE_COPY;
	struct ary_pace pace = {.pause_ms_max = PAUSE_MS_MAX};

	for (; *rounds_ms > 0; rounds_ms++) {
		assert_int_equal(choice, ARY_PACE_COPY);
		choice = ary_pace_choose(&pace, *rounds_ms * BYTES_PER_MS, *rounds_ms, 0);
	}
	return choice;
}

TEST(shard_move_keeps_copying_a_shrinking_backlog_and_cuts_over_once_short)
{
	assert_int_equal(choose_after((uint64_t[]){1000, 0}), ARY_PACE_GIVE_AWAY);
	assert_int_equal(choose_after((uint64_t[]){60000, 20000, 6000, 1001, 300, 0}),
			 ARY_PACE_GIVE_AWAY);
}

TEST(shard_move_cuts_over_after_two_copy_rounds_without_progress)
{
	assert_int_equal(choose_after((uint64_t[]){4000, 3001, 0}), ARY_PACE_GIVE_AWAY);
	assert_int_equal(choose_after((uint64_t[]){4000, 3000, 30000, 0}), ARY_PACE_GIVE_AWAY);
}

TEST(shard_move_gives_up_if_its_write_pause_exceeds_the_time_limit)
{
	struct ary_pace pace = {.pause_ms_max = PAUSE_MS_MAX};

	assert_int_equal(ary_pace_choose(&pace, 1, 5000, PAUSE_MS_MAX), ARY_PACE_GIVE_AWAY);
	assert_int_equal(ary_pace_choose(&pace, 1, 1, PAUSE_MS_MAX + 1), ARY_PACE_GIVE_UP);
}
