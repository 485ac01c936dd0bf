/* SPDX-License-Identifier: MIT */
#include "app/move/pace.h"

#include <stdbool.h>

/* After a round of at most this length, the next one is likely to fit into any pause. */
enum { SHORT_ROUND_MS = 1000 };

enum ary_pace_choice ary_pace_choose(struct ary_pace *pace, uint64_t bytes, uint64_t round_ms,
				     uint64_t paused_ms)
{
	if (paused_ms > 0)
		return paused_ms > pace->pause_ms_max ? ARY_PACE_GIVE_UP : ARY_PACE_GIVE_AWAY;
	/* A backlog that shrinks by less than a quarter would take too many rounds. */
	bool has_stalled = pace->last_bytes > 0 && bytes > pace->last_bytes / 4 * 3;

	pace->last_bytes = bytes;
	return round_ms <= SHORT_ROUND_MS || has_stalled ? ARY_PACE_GIVE_AWAY : ARY_PACE_COPY;
}
