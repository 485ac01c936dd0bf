/* SPDX-License-Identifier: MIT */
#include "http/watch/schedule.h"

#include "base/number.h"
#include "http/watch/watchers_private.h"

/* About how many short lines a turn scans. */
enum { TURN_CHANGES = 2000 };

void ary_schedule_init(struct ary_schedule *schedule)
{
	for (size_t i = 0; i < ARY_SCHEDULE_LEVELS; i++)
		TAILQ_INIT(&schedule->levels[i]);
	schedule->last = 0;
	schedule->is_rotating = false;
}

bool ary_schedule_is_empty(const struct ary_schedule *schedule)
{
	for (size_t i = 0; i < ARY_SCHEDULE_LEVELS; i++) {
		if (!TAILQ_EMPTY(&schedule->levels[i]))
			return false;
	}
	return true;
}

/* How many more turns WATCHER will probably need. */
static uint64_t expected_turns(const struct ary_watcher *watcher, uint64_t last_seq)
{
	if (watcher->fetch != NULL)
		return 0; /* a reader thread has the feed */
	if (watcher->feed != NULL)
		return ary_feed_seqs_to_scan(watcher->feed) / TURN_CHANGES;
	uint64_t turns = ary_less_u64(last_seq, watcher->seq) / TURN_CHANGES;
	/* Only its first turn shows whether it reads through the index. */
	return watcher->may_reset ? ary_min_u64(turns, 1) : turns;
}

void ary_schedule_add(struct ary_schedule *schedule, struct ary_watcher *watcher, uint64_t last_seq)
{
	struct ary_schedule_share *share = &watcher->share;
	uint64_t turns = ary_max_u64(share->turns, expected_turns(watcher, last_seq));
	/* A watcher also continues its slice after it has waited for its socket. */
	bool continues = share->turns % ARY_SCHEDULE_SLICE_TURNS != 0;

	while (share->level < ARY_SCHEDULE_LEVELS - 1 && turns >> share->level > 0) {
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
	schedule->is_rotating = !schedule->is_rotating;
	unsigned level = schedule->is_rotating ? schedule->last : ARY_SCHEDULE_LEVELS - 1;
	struct ary_watcher *watcher = NULL;

	while (watcher == NULL) {
		level = (level + 1) % ARY_SCHEDULE_LEVELS;
		watcher = TAILQ_FIRST(&schedule->levels[level]);
	}
	if (schedule->is_rotating)
		schedule->last = level;
	watcher->share.turns++;
	return watcher;
}
