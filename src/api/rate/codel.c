/* SPDX-License-Identifier: MIT */
#include "api/rate/codel.h"

#include <stdbool.h>

#include "base/number.h"

enum {
	PAUSE_MS = 1000,
	/* One item adds at most this to the bucket, because a short pause looks like work. */
	STEP_MS_MAX = 250,
	DRAIN_DIVISOR = 4,
	/* Levels of the bucket. */
	ABANDONED_LEVEL_MS = 500,
	DROP_LEVEL_MS = 1500,
	FULL_LEVEL_MS = 4500,
};

static uint64_t level_ms(const struct ary_codel *codel, uint64_t now_ms)
{
	return (ary_max_u64(codel->drained_ms, now_ms) - now_ms) / DRAIN_DIVISOR;
}

/* Adds the last STEP_MS to the bucket, which has not drained during them. */
static void fill(struct ary_codel *codel, uint64_t now_ms, uint64_t step_ms)
{
	codel->drained_ms = ary_max_u64(codel->drained_ms + step_ms, now_ms) +
			    ary_min_u64(step_ms, STEP_MS_MAX) * DRAIN_DIVISOR;
	if (level_ms(codel, now_ms) < DROP_LEVEL_MS)
		return;
	codel->drained_ms = now_ms + (uint64_t)FULL_LEVEL_MS * DRAIN_DIVISOR;
	codel->drops_until_ms = now_ms + ARY_CODEL_DROPPING_MS;
}

/* Judges an item that has waited for longer than the target. */
static enum ary_codel_verdict judge_delayed(struct ary_codel *codel, uint64_t now_ms,
					    uint64_t waited_ms)
{
	uint64_t step_ms = now_ms - codel->dequeued_ms;
	bool are_leaving = codel->abandoned_ms > 0 &&
			   now_ms - codel->abandoned_ms <= ARY_CODEL_TARGET_MS;

	if (codel->abandoned_ms != codel->dequeued_ms)
		codel->cost_ms = ary_min_u64(step_ms, STEP_MS_MAX);
	codel->dequeued_ms = now_ms;
	/* If the item has waited through the last pause too, the queue is slow, and not paused. */
	if (step_ms >= PAUSE_MS && waited_ms <= now_ms - codel->resumed_ms)
		codel->resumed_ms = now_ms;
	waited_ms = ary_min_u64(waited_ms, now_ms - codel->resumed_ms);
	if (waited_ms <= ARY_CODEL_TARGET_MS)
		return ARY_CODEL_SERVE;
	if (waited_ms >= ARY_CODEL_LATE_MS || are_leaving)
		fill(codel, now_ms, step_ms);
	if (now_ms < codel->drops_until_ms)
		return ARY_CODEL_DROP;
	return level_ms(codel, now_ms) >= ABANDONED_LEVEL_MS ? ARY_CODEL_DROP_ABANDONED
							     : ARY_CODEL_SERVE;
}

enum ary_codel_verdict ary_codel_judge(struct ary_codel *codel, uint64_t now_ms, uint64_t waited_ms)
{
	if (waited_ms > ARY_CODEL_TARGET_MS)
		return judge_delayed(codel, now_ms, waited_ms);
	codel->dequeued_ms = now_ms;
	return ARY_CODEL_SERVE;
}

void ary_codel_note_abandoned(struct ary_codel *codel)
{
	codel->abandoned_ms = codel->dequeued_ms;
	if (level_ms(codel, codel->dequeued_ms) < DROP_LEVEL_MS)
		codel->drained_ms += ary_max_u64(codel->cost_ms, 1) * DRAIN_DIVISOR;
}
