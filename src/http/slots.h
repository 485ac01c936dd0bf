/* SPDX-License-Identifier: MIT */
/* The connection limit, with LRU eviction of idle connections.
 *
 * A connection is served while it has a slot. If none is free, a newcomer takes the slot of the
 * connection that has been idle for longest, if that is ARY_SLOT_IDLE_MS or more. So clients that
 * only keep their connections open cannot lock others out.
 *
 * A waiter is a long poll, or a watch that is proxied. Waiters may have all slots of the limit. For
 * each of the first ARY_SLOTS_RESERVE there is one more slot, so the write that they wait for gets
 * in.
 *
 * Each connection is charged its memory (base/memory/clients.h). Without room, only the first few
 * connections that do not wait get slots. The slots are *crowded* if little room is left, or the
 * reserve is in use. Then each response closes its connection, so that clients take turns.
 *
 * An orphan is a request that still waits, perhaps for a hung disk, after its connection has ended.
 * It has no slot, but takes memory. So with as many orphans as slots, new writes are refused. With
 * twice as many, further orphans keep their slots.
 *
 * Each loop queues its idle connections without a lock. Only those that stay idle move on to the
 * queue that all loops share, so a busy connection takes no lock. Every step costs O(1).
 * Threads: a slot and its `struct ary_loop_slots` belong to one loop. */
#ifndef ARY_HTTP_SLOTS_H
#define ARY_HTTP_SLOTS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/budget.h"
#include "env/thread.h"
#include "net/meter.h"

enum { ARY_SLOT_IDLE_MS = 5000, ARY_SLOTS_RESERVE = 32 };

enum ary_slot_state {
	ARY_SLOT_NONE,	    /* the connection is over the limit */
	ARY_SLOT_BUSY,	    /* it has a request */
	ARY_SLOT_IDLE,	    /* it is in its loop's queue */
	ARY_SLOT_EVICTABLE, /* it is in the shared queue, unless `is_evicted` */
	ARY_SLOT_ORPHAN,    /* it has ended, and its request counts in `orphans` instead */
};

/* One connection's slot, embedded in the connection's own struct. Starts all zero, but for `fd`. */
struct ary_slot {
	TAILQ_ENTRY(ary_slot) link;
	enum ary_slot_state state;
	bool is_evicted; /* guarded by the shared lock while `state` is EVICTABLE */
	int fd;		 /* must stay open until ary_slot_orphan or ary_slot_release */
	uint64_t idle_since_ms;
	struct ary_meter meter;
	uint32_t charged_bytes;
	bool is_waiter;
	bool has_replied; /* libmicrohttpd has touched all of the connection's memory */
};

TAILQ_HEAD(ary_slot_queue, ary_slot);

/* What connections take, beside their socket buffers. All zero: memory limits nothing. */
struct ary_slot_costs {
	uint64_t connection_bytes;
	uint64_t tls_bytes; /* more for each connection; the TLS terminator charges them */
};

/* The slots of all loops. */
struct ary_slots {
	struct ary_budget used;
	struct ary_budget waiters;
	uint64_t reserve;
	struct ary_slot_costs costs;
	_Atomic uint64_t orphans;
	struct ary_mutex lock; /* guards `evictable` */
	struct ary_slot_queue evictable;
};

/* One loop's side of the slots. */
struct ary_loop_slots {
	struct ary_slots *all;
	struct ary_slot_queue idle;
};

/* MAX slots, without a reserve and without costs. */
void ary_slots_init(struct ary_slots *slots, uint64_t max);

/* Takes the reserve from the SURPLUS_MAX connections that are accepted beyond the limit. Without
 * any, waiters leave an eighth of the slots. Call it before the loops start. */
void ary_slots_configure(struct ary_slots *slots, uint64_t surplus_max,
			 struct ary_slot_costs costs);

/* Frees what SLOTS holds. No connection may have a slot. */
void ary_slots_release(struct ary_slots *slots);

/* Whether memory limits the connections, and not only their option. */
bool ary_slots_follow_memory(const struct ary_slots *slots);

/* Returns how many connections must go to free BYTES. The first few never have to. */
uint64_t ary_slots_count_excess(const struct ary_slots *slots, uint64_t bytes);

/* Evicts idle connections while memory is short. Threads: any. */
void ary_slots_fit_memory(struct ary_slots *slots);

bool ary_slots_are_crowded(const struct ary_slots *slots);

/* Returns the limit, or how many connections fit into memory now. Threads: any. */
uint64_t ary_slots_max(const struct ary_slots *slots);

/* Returns how many connections fit into memory now, with surplus ones. UINT64_MAX: only the options
 * limit them. Threads: any. */
uint64_t ary_slots_accepted_max(const struct ary_slots *slots);

/* Whether more than half of the slots are in use. */
bool ary_slots_are_half_used(const struct ary_slots *slots);

/* Borrows ALL. */
void ary_loop_slots_init(struct ary_loop_slots *slots, struct ary_slots *all);

/* Makes the connections evictable that have been idle for long enough at NOW_MS. */
void ary_loop_slots_age(struct ary_loop_slots *slots, uint64_t now_ms);

/* Milliseconds from NOW_MS until ary_loop_slots_age has work; -1: no connection is idle. */
int64_t ary_loop_slots_wait_ms(const struct ary_loop_slots *slots, uint64_t now_ms);

/* Gives a new connection a SLOT if one is free. The connection is idle from NOW_MS. */
void ary_slot_open(struct ary_loop_slots *slots, struct ary_slot *slot, uint64_t now_ms);

/* Call when a request begins. A connection over the limit takes a free slot, or else evicts an
 * idle connection, whose socket is shut down. If neither works, `state` stays NONE. Returns false
 * if SLOT's own connection was evicted: no reply could be sent, so drop the request. */
ARY_MUST_CHECK bool ary_slot_use(struct ary_loop_slots *slots, struct ary_slot *slot);

/* Makes the request on SLOT a waiter, until it ends. HEAD_BYTES is the size of its head, and
 * PROXY_BYTES what the proxy holds for it. False: there are too many waiters, or no memory. */
ARY_MUST_CHECK bool ary_slot_wait(struct ary_slots *all, struct ary_slot *slot, uint64_t head_bytes,
				  uint64_t proxy_bytes);

/* Call before the response to a waiter. Returns whether its connection may stay open. */
bool ary_slot_wake(struct ary_slots *all, struct ary_slot *slot);

/* Call when the refused body of a request has ended. Returns as ary_slot_use. */
ARY_MUST_CHECK bool ary_slot_resume(struct ary_loop_slots *slots, struct ary_slot *slot);

/* Call when a request has ended, or only waits for the rest of a refused body. The connection is
 * idle from NOW_MS. */
void ary_slot_idle(struct ary_loop_slots *slots, struct ary_slot *slot, uint64_t now_ms);

/* Whether a request with METHOD is within the limits on the connection of SLOT. */
bool ary_slot_admits(const struct ary_slots *all, const struct ary_slot *slot, const char *method);

/* Call when the connection has ended, but its request still waits. ary_slot_release must follow. */
void ary_slot_orphan(struct ary_slots *all, struct ary_slot *slot);

/* Frees SLOT, if its connection has one. */
void ary_slot_release(struct ary_loop_slots *slots, struct ary_slot *slot);

#endif
