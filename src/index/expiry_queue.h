/* SPDX-License-Identifier: MIT */
/* The expiry queue of an index: a priority queue with one timer for each entry that has a TTL.
 *
 * A timer has its expiry by two clocks, the store's time and the monotonic clock (instant.h). It
 * expires when either is reached. Timers are stored in blocks of 32, and an entry
 * refers to its timer by a number. A tournament tree finds the timer that expires first. A leaf has
 * the earliest expiry of one block, by each clock; an inner node has the earlier of its two
 * children. A binary heap for each clock would cost 16 more bytes a timer.
 *
 * Threads: one writer, that of the index. Any thread may call the functions that say so. Reading a
 * timer takes no lock.
 * Limits: a timer takes 20 bytes, and 1 byte of the tree. A removed timer is reused, or freed
 * by ary_expiry_queue_shrink. An expiry by the store's time is clamped to 2^53 - 1, the largest
 * number in a record. One by the monotonic clock is clamped to 2^43 - 1, which is 278 years. */
#ifndef ARY_INDEX_EXPIRY_QUEUE_H
#define ARY_INDEX_EXPIRY_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "env/thread.h"
#include "index/instant.h"

/* The contents of a timer, which tracks the TTL of one index entry. */
struct ary_expiry_timer {
	/* When the value expires. If ms[ARY_CLOCK_STORE] is 0, it has expired for good. */
	struct ary_instant expiry;
	/* The size of the entry's log record. It is stored here because the index entry's own
	 * `size` field holds the number of its timer. */
	uint32_t record_size;
};

enum { ARY_EXPIRY_TIMER_BYTES = 22 }; /* with its share of the tree */

struct ary_expiry_block;

struct ary_expiry_queue {
	struct ary_mutex lock;
	struct ary_expiry_block **chunks; /* NULL until the first reservation; never moves */
	uint32_t chunk_count;
	uint32_t count; /* timers in use: queued, or dequeued but not yet removed */
	uint32_t taken; /* timers in use that ary_expiry_queue_take has dequeued */
	uint32_t used;	/* timers from this number on are neither in use nor in the free list */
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

/* Overwrites timer NUMBER with TIMER. If ary_expiry_queue_expire had marked the timer as
 * permanently expired, that mark is cleared. */
void ary_expiry_queue_set(struct ary_expiry_queue *queue, uint32_t number,
			  const struct ary_expiry_timer *timer);

/* Changes only the `record_size` of timer NUMBER. */
void ary_expiry_queue_set_size(struct ary_expiry_queue *queue, uint32_t number,
			       uint32_t record_size);

/* Frees timer NUMBER, whether it is still queued or already dequeued. No reader may still see
 * it. */
void ary_expiry_queue_remove(struct ary_expiry_queue *queue, uint32_t number);

/* Returns the contents of timer NUMBER. Threads: any, but the caller must hold the index's stripe
 * lock for the key that the timer belongs to. */
struct ary_expiry_timer ary_expiry_queue_read(const struct ary_expiry_queue *queue,
					      uint32_t number);

/* Returns the handle of the entry of timer NUMBER. */
uint32_t ary_expiry_queue_handle(const struct ary_expiry_queue *queue, uint32_t number);

/* Whether timer NUMBER has expired at NOW. If so, marks it as permanently expired, so that a clock
 * that is set back cannot revive the value. Marked timers are dequeued before all others.
 * Threads: as ary_expiry_queue_read. */
bool ary_expiry_queue_expire(struct ary_expiry_queue *queue, uint32_t number,
			     struct ary_instant now);

/* Dequeues the earliest timer that has expired at NOW. The timer is then "taken": it stays
 * readable, and the caller must remove it or put it back. False: no timer has expired. */
bool ary_expiry_queue_take(struct ary_expiry_queue *queue, struct ary_instant now,
			   uint32_t *number_out);
void ary_expiry_queue_put_back(struct ary_expiry_queue *queue, uint32_t number);

/* Moves the timer of the entry HANDLE to the free timer NUMBER, by ary_expiry_queue_move. */
typedef void (*ary_expiry_queue_mover)(void *context, uint32_t handle, uint32_t number);

/* If some thousand timers are free, lets MOVER fill the gaps with the last timers, and frees the
 * memory behind the rest. No timer may be reserved or taken. */
void ary_expiry_queue_shrink(struct ary_expiry_queue *queue, ary_expiry_queue_mover mover,
			     void *context);

/* For an ary_expiry_queue_mover: moves timer FROM to TO. No reader may see FROM. */
void ary_expiry_queue_move(struct ary_expiry_queue *queue, uint32_t from, uint32_t to);

/* Notes that the entry of timer NUMBER has moved to HANDLE. */
void ary_expiry_queue_set_handle(struct ary_expiry_queue *queue, uint32_t number, uint32_t handle);

/* Whether ary_expiry_queue_rebase should recompute the timer of the entry HANDLE. Runs under the
 * queue's lock. */
typedef bool (*ary_expiry_queue_filter)(void *context, uint32_t handle);

/* Recomputes when each queued timer that FILTER accepts expires by the monotonic clock. The new
 * expiry is NOW's monotonic time, plus the timer's remaining TTL by the store's clock. Visits all
 * timers, but holds the lock only for one block at a time. */
void ary_expiry_queue_rebase(struct ary_expiry_queue *queue, struct ary_instant now,
			     ary_expiry_queue_filter filter, void *context);

/* ---- Statistics. Threads: any. ---- */

/* Returns the earliest expiry in the queue, separately for each of the two clocks. The time by
 * ARY_CLOCK_STORE is 0 if a timer is marked as permanently expired. The times are UINT64_MAX if the
 * queue is empty. */
struct ary_instant ary_expiry_queue_next(struct ary_expiry_queue *queue);

uint64_t ary_expiry_queue_count(struct ary_expiry_queue *queue);

/* Whether any timer has expired at NOW, or is dequeued but not yet removed. */
bool ary_expiry_queue_has_expired(struct ary_expiry_queue *queue, struct ary_instant now);

/* Counts the timers that have expired at NOW, or are dequeued but not yet removed. Timers are
 * stored in blocks, and this reads only the blocks that have an expired one. */
uint64_t ary_expiry_queue_count_expired(struct ary_expiry_queue *queue, struct ary_instant now);

uint64_t ary_expiry_queue_memory_bytes(struct ary_expiry_queue *queue);

#endif
