/* SPDX-License-Identifier: MIT */
#include "http/slots.h"

#include <string.h>

#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/memory/shortage.h"
#include "base/number.h"
#include "net/socket.h"

enum {
	/* A first request that waits, without its head and its socket. It has touched little of its
	 * connection's memory. An orphan has as much. */
	WAITER_BYTES = 8704,
	/* So many connections are served, however large each is. */
	SERVED_MIN = 8,
	/* So many waiters are admitted, whatever other clients take. */
	WAITERS_MIN = 32,
	/* Without room, so many are accepted for probes, and to be refused. */
	SURPLUS_MAX = 16,
};

void ary_slots_init(struct ary_slots *slots, uint64_t max)
{
	ary_budget_init(&slots->used, max);
	ary_budget_init(&slots->waiters, max);
	slots->reserve = 0;
	slots->costs = (struct ary_slot_costs){0};
	atomic_init(&slots->orphans, 0);
	ary_mutex_init(&slots->lock);
	TAILQ_INIT(&slots->evictable);
}

void ary_slots_configure(struct ary_slots *slots, uint64_t surplus_max, struct ary_slot_costs costs)
{
	slots->reserve = ary_min_u64(ARY_SLOTS_RESERVE, surplus_max / 2);
	if (slots->reserve == 0)
		slots->waiters.max -= slots->waiters.max / 8;
	slots->costs = costs;
}

void ary_slots_release(struct ary_slots *slots)
{
	ary_mutex_release(&slots->lock);
}

/* ---- Memory ---- */

bool ary_slots_follow_memory(const struct ary_slots *slots)
{
	return slots->costs.connection_bytes > 0 &&
	       !ary_memory_has_option(ARY_MEMORY_OPTION_CONNECTIONS);
}

static uint64_t bytes_of_each(const struct ary_slots *slots)
{
	return slots->costs.connection_bytes + slots->costs.tls_bytes;
}

/* Returns how many slots there are even without room: the waiters', and some for others. */
static uint64_t served_min(const struct ary_slots *slots)
{
	return ary_budget_used(&slots->waiters) +
	       ary_max_u64(ARY_BUDGETS_RESERVE_BYTES / bytes_of_each(slots), SERVED_MIN);
}

static bool lack_memory(const struct ary_slots *slots)
{
	return ary_clients_room() == 0 && ary_slots_follow_memory(slots) &&
	       ary_budget_used(&slots->used) >= served_min(slots);
}

uint64_t ary_slots_max(const struct ary_slots *slots)
{
	if (!ary_slots_follow_memory(slots))
		return slots->used.max;
	uint64_t fitting = ary_budget_used(&slots->used) +
			   ary_clients_room() / bytes_of_each(slots);

	return ary_min_u64(ary_max_u64(fitting, served_min(slots)), slots->used.max);
}

uint64_t ary_slots_count_excess(const struct ary_slots *slots, uint64_t bytes)
{
	return ary_min_u64(bytes / bytes_of_each(slots),
			   ary_less_u64(ary_budget_used(&slots->used), served_min(slots)));
}

uint64_t ary_slots_accepted_max(const struct ary_slots *slots)
{
	return lack_memory(slots) ? ary_budget_used(&slots->used) + SURPLUS_MAX : UINT64_MAX;
}

bool ary_slots_are_crowded(const struct ary_slots *slots)
{
	return slots->used.used > slots->used.max ||
	       (ary_clients_room() < ARY_CLIENTS_CROWDED_BYTES && ary_slots_follow_memory(slots));
}

bool ary_slots_are_half_used(const struct ary_slots *slots)
{
	return ary_budget_used(&slots->used) > ary_slots_max(slots) / 2;
}

/* ---- Idle connections ---- */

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

/* An evicted connection is charged until its loop has closed it. */
void ary_slots_fit_memory(struct ary_slots *slots)
{
	if (ary_clients_level() < ARY_CLIENTS_SHORT || !ary_slots_follow_memory(slots))
		return;
	uint64_t lacking_bytes = ary_clients_excess() + UINT64_C(2) * ARY_BUDGETS_RESERVE_BYTES;

	for (uint64_t count = lacking_bytes / bytes_of_each(slots); count > 0 && evict(slots);
	     count--)
		ary_budget_give(&slots->used, 1);
}

/* ---- One connection ---- */

static bool take(struct ary_slots *all)
{
	uint64_t reserve = ary_min_u64(ary_budget_used(&all->waiters), all->reserve);

	return !lack_memory(all) && ary_budget_take_within(&all->used, 1, all->used.max + reserve);
}

/* Takes a slot for a request on a connection that has none. */
static bool take_late(struct ary_slots *all)
{
	if (lack_memory(all))
		ary_meter_check_soon();
	if (take(all) || evict(all))
		return true;
	if (lack_memory(all))
		ary_shortage_note(ARY_SHORTAGE_CONNECTION);
	return false;
}

void ary_slot_open(struct ary_loop_slots *slots, struct ary_slot *slot, uint64_t now_ms)
{
	ary_meter_open(&slot->meter, slot->fd, true);
	ary_clients_charge(&slot->charged_bytes, slots->all->costs.connection_bytes);
	if (take(slots->all))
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
	if (slot->state == ARY_SLOT_NONE && take_late(slots->all))
		slot->state = ARY_SLOT_BUSY;
	return true;
}

bool ary_slot_wait(struct ary_slots *all, struct ary_slot *slot, uint64_t head_bytes,
		   uint64_t proxy_bytes)
{
	bool follows = ary_slots_follow_memory(all);

	if (!slot->has_replied && proxy_bytes == 0)
		ary_clients_charge(&slot->charged_bytes,
				   ary_min_u64(slot->charged_bytes,
					       WAITER_BYTES + head_bytes +
						       ary_clients_socket_bytes()));
	if (follows && ary_budget_used(&all->waiters) >= WAITERS_MIN &&
	    !ary_meter_admits_waiter(slot->charged_bytes)) {
		ary_shortage_note(ARY_SHORTAGE_WAITER);
		return false;
	}
	slot->is_waiter = ary_budget_take(&all->waiters, 1);
	if (slot->is_waiter && follows)
		ary_meter_set_waiting(&slot->meter,
				      slot->charged_bytes + all->costs.tls_bytes + proxy_bytes);
	return slot->is_waiter;
}

/* The response touches all of the connection's memory. If many waiters wake at once, the
 * measurement gives that of the closed ones back to the system. */
bool ary_slot_wake(struct ary_slots *all, struct ary_slot *slot)
{
	uint64_t more = ary_less_u64(all->costs.connection_bytes, slot->charged_bytes);

	if (more > 0 && ary_slots_follow_memory(all) &&
	    (!ary_pressure_admits(more) || ary_clients_level() != ARY_CLIENTS_ROOMY))
		return false;
	ary_clients_charge(&slot->charged_bytes, all->costs.connection_bytes);
	return true;
}

static void end_wait(struct ary_slots *all, struct ary_slot *slot)
{
	if (!slot->is_waiter)
		return;
	slot->is_waiter = false;
	ary_meter_set_waiting(&slot->meter, 0);
	ary_budget_give(&all->waiters, 1);
}

void ary_slot_idle(struct ary_loop_slots *slots, struct ary_slot *slot, uint64_t now_ms)
{
	end_wait(slots->all, slot);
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
	return orphans == 0 || orphans < ary_slots_max(all) || strcmp(method, "GET") == 0 ||
	       strcmp(method, "HEAD") == 0;
}

void ary_slot_orphan(struct ary_slots *all, struct ary_slot *slot)
{
	ary_meter_close(&slot->meter);
	ary_clients_charge(&slot->charged_bytes, ary_min_u64(slot->charged_bytes, WAITER_BYTES));
	end_wait(all, slot);
	if (slot->state != ARY_SLOT_BUSY || atomic_load(&all->orphans) / 2 >= ary_slots_max(all))
		return;
	atomic_fetch_add(&all->orphans, 1);
	ary_budget_give(&all->used, 1);
	slot->state = ARY_SLOT_ORPHAN;
}

void ary_slot_release(struct ary_loop_slots *slots, struct ary_slot *slot)
{
	ary_meter_close(&slot->meter);
	ary_clients_charge(&slot->charged_bytes, 0);
	end_wait(slots->all, slot);
	dequeue(slots, slot);
	if (slot->state == ARY_SLOT_BUSY)
		ary_budget_give(&slots->all->used, 1);
	if (slot->state == ARY_SLOT_ORPHAN)
		atomic_fetch_sub(&slots->all->orphans, 1);
	slot->state = ARY_SLOT_NONE;
}
