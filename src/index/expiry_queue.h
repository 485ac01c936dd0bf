/* SPDX-License-Identifier: MIT */
/* The expiry queue of an index: a priority queue with one timer for each entry that has a TTL.
 *
 * A tournament tree finds the timer that expires first. Timers are stored in blocks of 32 and never
 * move, so an entry refers to its timer by a number. A leaf of the tree has the earliest expiry of
 * one block, by each of the two clocks (instant.h); an inner node has the earlier of its two
 * children. A heap for each clock would cost 16 more bytes a timer, for its slots and for the
 * timer's positions in them.
 *
 * Threads: one writer, that of the index. Any thread may call the functions that say so. Reading a
 * timer takes no lock.
 * Limits: a timer takes 20 bytes, and 1 to 2 bytes of the tree. A removed timer is reused; only
 * ary_expiry_queue_release frees memory. An expiry is clamped to 2^53 - 1 by the store's time, the
 * largest number in a record, and to 2^43 - 1 by the monotonic clock, which is 278 years. */
#ifndef ARY_INDEX_EXPIRY_QUEUE_H
#define ARY_INDEX_EXPIRY_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "env/thread.h"
#include "index/instant.h"

/* The contents of a timer. */
struct ary_expiry_timer {
	struct ary_instant expiry; /* 0 by ARY_CLOCK_STORE: permanently expired */
	uint32_t record_size; /* kept here because the entry's `size` holds the timer's number */
};

struct ary_expiry_block;

struct ary_expiry_queue {
	struct ary_mutex lock;
	struct ary_expiry_block **chunks; /* NULL until the first reservation; never moves */
	uint32_t chunk_count;
	/* The tournament tree. The root is node 1, the children of node N are 2 N and 2 N + 1, and
	 * the leaf of block B is node `leaf_count` + B. A node without queued timers has
	 * UINT64_MAX. */
	struct ary_instant *tree;
	uint32_t leaf_count; /* a power of two, or 0 */
	uint32_t count;	     /* timers in use: queued or taken */
	uint32_t taken;	     /* timers in use that ary_expiry_queue_take has dequeued */
	uint32_t used; /* timers below this number are in use or free; the rest is untouched */
	uint32_t first_free; /* head of the free list; valid if `count` is below `used` */
};

void ary_expiry_queue_init(struct ary_expiry_queue *queue);
void ary_expiry_queue_release(struct ary_expiry_queue *queue);

/* Reserves room, so that adding MORE timers cannot fail. False: out of memory. */
ARY_MUST_CHECK bool ary_expiry_queue_ensure(struct ary_expiry_queue *queue, uint64_t more);

/* Adds a timer for the entry HANDLE, and returns its number. The caller must have reserved room
 * with ary_expiry_queue_ensure. */
uint32_t ary_expiry_queue_add(struct ary_expiry_queue *queue, uint32_t handle,
			      const struct ary_expiry_timer *timer);

/* Overwrites timer NUMBER, even if it has permanently expired. */
void ary_expiry_queue_set(struct ary_expiry_queue *queue, uint32_t number,
			  const struct ary_expiry_timer *timer);

/* Changes only the `record_size` of timer NUMBER. */
void ary_expiry_queue_set_size(struct ary_expiry_queue *queue, uint32_t number,
			       uint32_t record_size);

/* Frees timer NUMBER, whether it is queued or taken. No reader may still see it. */
void ary_expiry_queue_remove(struct ary_expiry_queue *queue, uint32_t number);

/* Returns the contents of timer NUMBER. Threads: any that holds the lock of the entry's stripe. */
struct ary_expiry_timer ary_expiry_queue_read(const struct ary_expiry_queue *queue,
					      uint32_t number);

/* Returns the handle of the entry of timer NUMBER. */
uint32_t ary_expiry_queue_handle(const struct ary_expiry_queue *queue, uint32_t number);

/* Whether timer NUMBER has expired at NOW. If so, marks it as permanently expired: it then counts
 * as expired at any time, and is dequeued before all timers without that mark.
 * Threads: as ary_expiry_queue_read. */
bool ary_expiry_queue_expire(struct ary_expiry_queue *queue, uint32_t number,
			     struct ary_instant now);

/* Dequeues the earliest timer that has expired at NOW. The timer is then "taken": it stays
 * readable, and the caller must remove it or put it back. False: no timer has expired. */
bool ary_expiry_queue_take(struct ary_expiry_queue *queue, struct ary_instant now,
			   uint32_t *number_out);
void ary_expiry_queue_put_back(struct ary_expiry_queue *queue, uint32_t number);

/* Whether to rebase the timer of the entry HANDLE. Runs under the queue's lock. */
typedef bool (*ary_expiry_queue_filter)(void *context, uint32_t handle);

/* Recomputes the monotonic expiry of each queued timer that FILTER accepts, from its expiry by the
 * store's time and the two clock readings in NOW. Visits all timers. */
void ary_expiry_queue_rebase(struct ary_expiry_queue *queue, struct ary_instant now,
			     ary_expiry_queue_filter filter, void *context);

/* ---- Statistics. Threads: any. ---- */

/* Returns the earliest expiry in the queue, by each clock. 0 by the store's time: a timer has
 * permanently expired. UINT64_MAX: the queue is empty. */
struct ary_instant ary_expiry_queue_next(struct ary_expiry_queue *queue);

uint64_t ary_expiry_queue_count(struct ary_expiry_queue *queue);

/* Whether any timer is taken (see ary_expiry_queue_take), or has expired at NOW. */
bool ary_expiry_queue_has_expired(struct ary_expiry_queue *queue, struct ary_instant now);

/* Counts the timers that are taken, or have expired at NOW. Visits only blocks with expired
 * timers. */
uint64_t ary_expiry_queue_count_expired(struct ary_expiry_queue *queue, struct ary_instant now);

uint64_t ary_expiry_queue_memory_bytes(struct ary_expiry_queue *queue);

#endif
