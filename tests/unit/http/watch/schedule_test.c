/* SPDX-License-Identifier: MIT */
/* Promise: a short catch-up does not wait for long ones, equal ones end one after the other, and
 * none starves. */
/* Tier: asan */
#include "http/watch/watchers_private.h"
#include "lib/test.h"

enum { STORM = 100, LONG_TURNS = 50, LAST_SEQ = 1000000, FAR_SEQ = LAST_SEQ - 100000 };

static struct ary_schedule schedule;
static struct ary_watcher watchers[STORM + 1];
static unsigned turns_left[STORM + 1];

static int setup(void **state)
{
	(void)state;
	ary_schedule_init(&schedule);
	return 0;
}

EACH(setup, NULL);

/* Watcher I needs TURNS to catch up from SEQ. */
static void arrive(size_t i, uint64_t seq, unsigned turns)
{
	watchers[i] = (struct ary_watcher){.seq = seq, .may_reset = seq == 0};
	turns_left[i] = turns;
	ary_schedule_add(&schedule, &watchers[i], LAST_SEQ);
}

/* Returns the turns of all watchers until watcher I has caught up. */
static unsigned turns_until_done(size_t i)
{
	unsigned turns = 0;

	for (; turns_left[i] > 0; turns++) {
		struct ary_watcher *watcher = ary_schedule_next(&schedule);

		TAILQ_REMOVE(&schedule.levels[watcher->share.level], watcher, link);
		if (--turns_left[watcher - watchers] > 0)
			ary_schedule_add(&schedule, watcher, LAST_SEQ);
	}
	return turns;
}

TEST(equally_lagging_watchers_catch_up_one_after_the_other)
{
	for (size_t i = 0; i < STORM; i++)
		arrive(i, FAR_SEQ, LONG_TURNS);
	for (size_t i = 0; i < STORM; i++)
		assert_int_equal(turns_until_done(i), LONG_TURNS);
	assert_true(ary_schedule_is_empty(&schedule));
}

TEST(watcher_with_a_smaller_backlog_catches_up_before_many_far_behind)
{
	for (size_t i = 0; i < STORM; i++)
		arrive(i, FAR_SEQ, LONG_TURNS);
	arrive(STORM, LAST_SEQ - 10, 1);
	assert_in_range(turns_until_done(STORM), 1, 2);
	arrive(STORM, 0, LONG_TURNS / 2);
	assert_in_range(turns_until_done(STORM), 1, LONG_TURNS);
	arrive(STORM, LAST_SEQ - 50000, LONG_TURNS / 2);
	assert_in_range(turns_until_done(STORM), 1, LONG_TURNS);
}

TEST(nearly_current_watcher_is_scheduled_before_full_syncs)
{
	for (size_t i = 0; i < STORM; i++)
		arrive(i, 0, LONG_TURNS);
	arrive(STORM, LAST_SEQ - 10, 1);
	assert_in_range(turns_until_done(STORM), 1, 2);
}

TEST(new_short_initial_sync_is_scheduled_before_long_running_ones)
{
	for (size_t i = 0; i < STORM; i++)
		arrive(i, 0, 1000);
	(void)turns_until_done(0);
	arrive(STORM, 0, 1);
	assert_in_range(turns_until_done(STORM), 1, 2);
}

TEST(backup_is_not_starved_by_short_catch_ups_or_an_endless_one)
{
	arrive(0, 0, 1000000);
	arrive(1, 0, 1000);
	for (unsigned i = 0; i < 8000; i++) {
		arrive(2, 0, 1);
		(void)turns_until_done(2);
	}
	assert_int_equal(turns_left[1], 0);
}
