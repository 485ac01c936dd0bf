/* SPDX-License-Identifier: MIT */
#include "http/watch/schedule.h"

#include "base/number.h"
#include "http/watch/watchers_private.h"

/* About how many short lines a turn scans. */
enum { TURN_CHANGES = 2000 };

/* A catch-up of this many turns is too long for the level. */
static const uint64_t LEVEL_TURNS[ARY_SCHEDULE_LEVELS - 1] = {4, 32, 256};

void ary_schedule_init(struct ary_schedule *schedule)
{
	for (size_t i = 0; i < ARY_SCHEDULE_LEVELS; i++)
		TAILQ_INIT(&schedule->levels[i]);
	schedule->last = 0;
}

bool ary_schedule_is_empty(const struct ary_schedule *schedule)
{
	for (size_t i = 0; i < ARY_SCHEDULE_LEVELS; i++) {
		if (!TAILQ_EMPTY(&schedule->levels[i]))
			return false;
	}
	return true;
}

/* The length of WATCHER's catch-up, as far as it is known. The seq tells nothing about a watcher
 * that may read through the index. */
static uint64_t length_turns(const struct ary_watcher *watcher, uint64_t last_seq)
{
	if (watcher->share.turns > 0 || watcher->may_reset)
		return watcher->share.turns;
	return ary_less_u64(last_seq, watcher->seq) / TURN_CHANGES;
}

void ary_schedule_add(struct ary_schedule *schedule, struct ary_watcher *watcher, uint64_t last_seq)
{
	struct ary_schedule_share *share = &watcher->share;
	uint64_t turns = length_turns(watcher, last_seq);
	/* A watcher also continues its slice after it has waited for its socket. */
	bool continues = share->turns % ARY_SCHEDULE_SLICE_TURNS != 0;

	while (share->level < ARY_SCHEDULE_LEVELS - 1 && turns >= LEVEL_TURNS[share->level]) {
		share->level++;
		continues = false;
	}
	if (continues)
		TAILQ_INSERT_HEAD(&schedule->levels[share->level], watcher, link);
	else
		TAILQ_INSERT_TAIL(&schedule->levels[share->level], watcher, link);
}

struct ary_watcher *ary_schedule_next(struct ary_schedule *schedule)
{
	struct ary_watcher *watcher = NULL;

	while (watcher == NULL) {
		schedule->last = (schedule->last + 1) % ARY_SCHEDULE_LEVELS;
		watcher = TAILQ_FIRST(&schedule->levels[schedule->last]);
	}
	watcher->share.turns++;
	return watcher;
}
