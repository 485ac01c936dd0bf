/* SPDX-License-Identifier: MIT */
/* Pre-copy, then stop-and-copy: decides after each round of a move's copy whether writes must
 * pause. A round copies the changes made during the last one, its backlog. A handover that finds
 * the copy behind pauses writes, so it is tried only after a short round, or as the last resort.
 *
 * Only a pause shows how long it must be. While clients write, a round also has each change made
 * during that round. In a pause, it has only the last value of each key. */
#ifndef ARY_APP_MOVE_PACE_H
#define ARY_APP_MOVE_PACE_H

#include <stdint.h>

enum ary_pace_choice {
	ARY_PACE_COPY, /* another round, while clients write */
	ARY_PACE_GIVE_AWAY,
	ARY_PACE_GIVE_UP, /* the round has outlasted the pause */
};

/* The caller sets `pause_ms_max`, and zeroes the rest. */
struct ary_pace {
	uint64_t pause_ms_max;
	uint64_t last_bytes; /* private: of the last round */
};

/* Decides what follows a round that has copied BYTES in ROUND_MS. The pause of writes has begun
 * PAUSED_MS ago; 0: there is none. */
enum ary_pace_choice ary_pace_choose(struct ary_pace *pace, uint64_t bytes, uint64_t round_ms,
				     uint64_t paused_ms);

#endif
