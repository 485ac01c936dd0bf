/* SPDX-License-Identifier: MIT */
#include "http/watch/timer_wheel.h"

#include <string.h>

void ary_timer_wheel_init(struct ary_timer_wheel *timers, uint64_t now_ms)
{
	memset(timers, 0, sizeof(*timers));
	timers->slot = now_ms / ARY_TIMER_SLOT_MS;
}

/* The slot for AT_MS. Rounds up, so that the timer is due by the time its slot is checked. */
static uint64_t slot_of(uint64_t at_ms)
{
	return (at_ms + ARY_TIMER_SLOT_MS - 1) / ARY_TIMER_SLOT_MS;
}

void ary_timer_clear(struct ary_timer_wheel *timers, struct ary_timer *timer)
{
	if (!timer->is_set)
		return;
	LIST_REMOVE(timer, link);
	timer->is_set = false;
	timers->count--;
}

void ary_timer_set(struct ary_timer_wheel *timers, struct ary_timer *timer, uint64_t at_ms)
{
	uint64_t slot = slot_of(at_ms);

	ary_timer_clear(timers, timer);
	if (slot < timers->slot)
		slot = timers->slot;
	timer->at_ms = at_ms;
	timer->is_set = true;
	LIST_INSERT_HEAD(&timers->slots[slot % ARY_TIMER_SLOTS], timer, link);
	timers->count++;
}

int64_t ary_timer_wheel_wait_ms(const struct ary_timer_wheel *timers, uint64_t now_ms)
{
	uint64_t slot = timers->slot;

	if (timers->count == 0)
		return -1;
	while (LIST_EMPTY(&timers->slots[slot % ARY_TIMER_SLOTS]))
		slot++;
	return slot * ARY_TIMER_SLOT_MS > now_ms ? (int64_t)(slot * ARY_TIMER_SLOT_MS - now_ms) : 0;
}

struct ary_timer *ary_timer_wheel_pop_due(struct ary_timer_wheel *timers, uint64_t now_ms)
{
	/* After a long pause, skip ahead: one full turn of the wheel visits every timer. */
	if (timers->slot + ARY_TIMER_SLOTS < now_ms / ARY_TIMER_SLOT_MS)
		timers->slot = now_ms / ARY_TIMER_SLOT_MS - ARY_TIMER_SLOTS;
	for (; timers->slot * ARY_TIMER_SLOT_MS <= now_ms; timers->slot++) {
		struct ary_timer *timer =
			LIST_FIRST(&timers->slots[timers->slot % ARY_TIMER_SLOTS]);

		while (timer != NULL && timer->at_ms > now_ms)
			timer = LIST_NEXT(timer, link);
		if (timer != NULL) {
			ary_timer_clear(timers, timer);
			return timer;
		}
	}
	return NULL;
}
