/* SPDX-License-Identifier: MIT */
#include "http/slots.h"

#include <string.h>

#include "base/number.h"
#include "net/socket.h"

void ary_slots_init(struct ary_slots *slots, uint64_t max)
{
	ary_budget_init(&slots->used, max);
	atomic_init(&slots->crowded_above, UINT64_MAX);
	atomic_init(&slots->orphans, 0);
	ary_mutex_init(&slots->lock);
	TAILQ_INIT(&slots->evictable);
}

void ary_slots_release(struct ary_slots *slots)
{
	ary_mutex_release(&slots->lock);
}

bool ary_slots_are_half_used(const struct ary_slots *slots)
{
	return ary_budget_used(&slots->used) > ary_budget_max(&slots->used) / 2;
}

void ary_loop_slots_init(struct ary_loop_slots *slots, struct ary_slots *all)
{
	slots->all = all;
	TAILQ_INIT(&slots->idle);
}

int64_t ary_loop_slots_wait_ms(const struct ary_loop_slots *slots, uint64_t now_ms)
{
	const struct ary_slot *first = TAILQ_FIRST(&slots->idle);
	uint64_t at_ms;

	if (first == NULL)
		return -1;
	at_ms = first->idle_since_ms + ARY_SLOT_IDLE_MS;
	return at_ms > now_ms ? (int64_t)(at_ms - now_ms) : 0;
}

void ary_loop_slots_age(struct ary_loop_slots *slots, uint64_t now_ms)
{
	while (ary_loop_slots_wait_ms(slots, now_ms) == 0) {
		struct ary_slot *slot = TAILQ_FIRST(&slots->idle);

		TAILQ_REMOVE(&slots->idle, slot, link);
		slot->state = ARY_SLOT_EVICTABLE;
		ary_mutex_lock(&slots->all->lock);
		TAILQ_INSERT_TAIL(&slots->all->evictable, slot, link);
		ary_mutex_unlock(&slots->all->lock);
	}
}

/* Takes SLOT out of its queue, if it is idle. Afterwards its state is BUSY or NONE. */
static void dequeue(struct ary_loop_slots *slots, struct ary_slot *slot)
{
	if (slot->state == ARY_SLOT_IDLE) {
		TAILQ_REMOVE(&slots->idle, slot, link);
		slot->state = ARY_SLOT_BUSY;
	} else if (slot->state == ARY_SLOT_EVICTABLE) {
		ary_mutex_lock(&slots->all->lock);
		if (!slot->is_evicted)
			TAILQ_REMOVE(&slots->all->evictable, slot, link);
		slot->state = slot->is_evicted ? ARY_SLOT_NONE : ARY_SLOT_BUSY;
		ary_mutex_unlock(&slots->all->lock);
	}
}

/* Shuts down the connection that has been idle for longest. Its slot passes to the caller. Its
 * loop closes the socket, which it cannot do while the lock is held. False: there is none. */
static bool evict(struct ary_slots *all)
{
	struct ary_slot *oldest;

	ary_mutex_lock(&all->lock);
	oldest = TAILQ_FIRST(&all->evictable);
	if (oldest != NULL) {
		TAILQ_REMOVE(&all->evictable, oldest, link);
		oldest->is_evicted = true;
		ary_net_shutdown(oldest->fd);
	}
	ary_mutex_unlock(&all->lock);
	return oldest != NULL;
}

void ary_slots_fit_memory(struct ary_slots *slots)
{
	uint64_t max = ary_budget_max(&slots->used);

	slots->crowded_above = max < slots->used.max ? max - max / 4 : UINT64_MAX;
	while (ary_slots_are_crowded(slots) && evict(slots))
		ary_budget_give(&slots->used, 1);
}

/* Probes need their surplus also while more slots are in use than a shrunken limit allows. */
uint64_t ary_slots_accepted_max(const struct ary_slots *slots)
{
	uint64_t max = ary_budget_max(&slots->used);

	if (max == slots->used.max)
		return UINT64_MAX;
	return ary_max_u64(max, ary_budget_used(&slots->used)) + max / 4;
}

void ary_slot_open(struct ary_loop_slots *slots, struct ary_slot *slot, uint64_t now_ms)
{
	ary_stalled_track(&slot->tracked, slot->fd);
	if (ary_budget_take(&slots->all->used, 1))
		slot->state = ARY_SLOT_BUSY;
	ary_slot_idle(slots, slot, now_ms);
}

bool ary_slot_resume(struct ary_loop_slots *slots, struct ary_slot *slot)
{
	dequeue(slots, slot);
	return !slot->is_evicted;
}

bool ary_slot_use(struct ary_loop_slots *slots, struct ary_slot *slot)
{
	if (!ary_slot_resume(slots, slot))
		return false;
	if (slot->state == ARY_SLOT_NONE &&
	    (ary_budget_take(&slots->all->used, 1) || evict(slots->all)))
		slot->state = ARY_SLOT_BUSY;
	return true;
}

void ary_slot_idle(struct ary_loop_slots *slots, struct ary_slot *slot, uint64_t now_ms)
{
	if (slot->state != ARY_SLOT_BUSY)
		return;
	slot->state = ARY_SLOT_IDLE;
	slot->idle_since_ms = now_ms;
	TAILQ_INSERT_TAIL(&slots->idle, slot, link);
}

bool ary_slot_admits(const struct ary_slots *all, const struct ary_slot *slot, const char *method)
{
	uint64_t orphans = atomic_load(&all->orphans);

	if (slot->state == ARY_SLOT_NONE)
		return false;
	return orphans == 0 || orphans < ary_budget_max(&all->used) || strcmp(method, "GET") == 0 ||
	       strcmp(method, "HEAD") == 0;
}

void ary_slot_orphan(struct ary_slots *all, struct ary_slot *slot)
{
	ary_stalled_untrack(&slot->tracked);
	if (slot->state != ARY_SLOT_BUSY ||
	    atomic_load(&all->orphans) / 2 >= ary_budget_max(&all->used))
		return;
	atomic_fetch_add(&all->orphans, 1);
	ary_budget_give(&all->used, 1);
	slot->state = ARY_SLOT_ORPHAN;
}

void ary_slot_release(struct ary_loop_slots *slots, struct ary_slot *slot)
{
	ary_stalled_untrack(&slot->tracked);
	dequeue(slots, slot);
	if (slot->state == ARY_SLOT_BUSY)
		ary_budget_give(&slots->all->used, 1);
	if (slot->state == ARY_SLOT_ORPHAN)
		atomic_fetch_sub(&slots->all->orphans, 1);
	slot->state = ARY_SLOT_NONE;
}
