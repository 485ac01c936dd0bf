/* SPDX-License-Identifier: MIT */
#include "app/move/pace.h"

#include <stdbool.h>

enum {
	/* After a round of at most this length, the next one is likely to fit into any pause. */
	SHORT_ROUND_MS = 1000,
	STALLS_MAX = 2,
};

enum ary_pace_choice ary_pace_choose(struct ary_pace *pace, uint64_t bytes, uint64_t round_ms,
				     uint64_t paused_ms)
{
	if (paused_ms > 0) {
		pace->needed_ms = paused_ms;
		return paused_ms > pace->pause_ms_max ? ARY_PACE_GIVE_UP : ARY_PACE_HAND_OVER;
	}
	if (round_ms <= SHORT_ROUND_MS)
		return ARY_PACE_HAND_OVER;
	/* A backlog that shrinks by less than a quarter would take too many rounds. */
	bool has_stalled = pace->last_ms > 0 && bytes > pace->last_bytes / 4 * 3;
	double growth = has_stalled ? (double)round_ms / (double)pace->last_ms : 0;

	pace->stalls += has_stalled;
	pace->last_bytes = bytes;
	pace->last_ms = round_ms;
	pace->needed_ms = (uint64_t)((double)round_ms * growth);
	if (!has_stalled)
		return ARY_PACE_COPY;
	if (pace->needed_ms > pace->pause_ms_max)
		return pace->stalls >= STALLS_MAX ? ARY_PACE_GIVE_UP : ARY_PACE_COPY;
	/* A growing backlog may fit into the pause now, but not after one more round. */
	bool is_last_chance = (double)pace->needed_ms * growth > (double)pace->pause_ms_max;
	return pace->stalls >= STALLS_MAX || is_last_chance ? ARY_PACE_HAND_OVER : ARY_PACE_COPY;
}
