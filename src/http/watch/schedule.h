/* SPDX-License-Identifier: MIT */
/* A multilevel feedback queue decides which unsynced watcher reads the next chunk of the log.
 *
 * A watcher's level is the logarithm of the length of its catch-up: as expected, or as seen so far.
 * The lowest level gets every second turn, so a short catch-up does not wait for long ones. All
 * levels share the other turns, so none starves. Within a level, a watcher has many turns in a row.
 * So in a storm of equal catch-ups, the first is done long before the last.
 *
 * Threads: the watchers thread. */
#ifndef ARY_HTTP_WATCH_SCHEDULE_H
#define ARY_HTTP_WATCH_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

#include "http/watch/topics.h"

enum { ARY_SCHEDULE_LEVELS = 16, ARY_SCHEDULE_SLICE_TURNS = 128 };

struct ary_schedule {
	struct ary_watcher_list levels[ARY_SCHEDULE_LEVELS];
	unsigned last;	  /* the level that had the last shared turn */
	bool is_rotating; /* whether the last turn was a shared one */
};

/* What a watcher has had of the schedule. All zero before each catch-up. */
struct ary_schedule_share {
	uint64_t turns;
	unsigned level; /* names its list, so it must not change while the watcher is queued */
};

void ary_schedule_init(struct ary_schedule *schedule);
bool ary_schedule_is_empty(const struct ary_schedule *schedule);

/* Queues WATCHER, which is in no list, and must catch up with LAST_SEQ. */
void ary_schedule_add(struct ary_schedule *schedule, struct ary_watcher *watcher,
		      uint64_t last_seq);

/* Returns the watcher whose turn it is; SCHEDULE must have one. After the turn, the caller removes
 * it from its level, and may add it again. */
struct ary_watcher *ary_schedule_next(struct ary_schedule *schedule);

#endif
