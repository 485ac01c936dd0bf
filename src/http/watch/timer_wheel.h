/* SPDX-License-Identifier: MIT */
/* A hashed timer wheel, for many timers with arbitrary timeouts.
 *
 * Time is cut into slots of 64 ms, and a timer is in the list of its slot. So setting and clearing
 * one costs O(1), and timers that are due at about the same time wake the thread once. A timer may
 * fire up to one slot late. The wheel wraps around after 65 seconds; a timer for a later revolution
 * is skipped until it is due.
 * Threads: one. */
#ifndef ARY_HTTP_WATCH_TIMER_WHEEL_H
#define ARY_HTTP_WATCH_TIMER_WHEEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

enum { ARY_TIMER_SLOT_MS = 64, ARY_TIMER_SLOTS = 1024 };

/* A timer, embedded in its owner. All zero: not set. */
struct ary_timer {
	LIST_ENTRY(ary_timer) link; /* in its slot, while `is_set` */
	uint64_t at_ms;
	bool is_set;
};

struct ary_timer_wheel {
	LIST_HEAD(ary_timer_list, ary_timer) slots[ARY_TIMER_SLOTS];
	size_t count;
	uint64_t slot; /* the next slot to check, as time / ARY_TIMER_SLOT_MS */
};

void ary_timer_wheel_init(struct ary_timer_wheel *timers, uint64_t now_ms);

/* Makes TIMER (borrowed until it fires or is cleared) fire at AT_MS. Replaces its earlier
 * setting. */
void ary_timer_set(struct ary_timer_wheel *timers, struct ary_timer *timer, uint64_t at_ms);

void ary_timer_clear(struct ary_timer_wheel *timers, struct ary_timer *timer);

/* Milliseconds from NOW_MS until a timer may be due; -1: none is set. */
int64_t ary_timer_wheel_wait_ms(const struct ary_timer_wheel *timers, uint64_t now_ms);

/* Clears and returns a timer that is due at NOW_MS; NULL: none is due. */
struct ary_timer *ary_timer_wheel_pop_due(struct ary_timer_wheel *timers, uint64_t now_ms);

#endif
