/* SPDX-License-Identifier: MIT */
/* The expiry queue of an index: one timer for each entry with a TTL.
 *
 * A tournament tree finds the timer that expires first. Timers lie in blocks of 32 and never move,
 * so an entry refers to its timer by a number. A leaf of the tree has the earliest expiry of one
 * block, by each clock; an inner node has the earlier of its two children. A heap for each clock
 * would cost 16 more bytes a timer, for its slots and for the timer's positions in them.
 *
 * Threads: one writer, that of the index. The functions that say so are for any thread. Reading a
 * timer takes no lock.
 * Limits: a timer takes 20 bytes, and 1 to 2 bytes of the tree. A removed timer is reused; only
 * release frees memory. An expiry is cut down to 2^53 - 1 by the store's time, the largest number
 * in a log, and to 2^43 - 1 by the monotonic clock, which is 278 years. */
#ifndef ARY_INDEX_EXPIRY_QUEUE_H
#define ARY_INDEX_EXPIRY_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "env/thread.h"
#include "index/instant.h"

/* What a timer holds for its entry. */
struct ary_expiry_timer {
	struct ary_instant expiry; /* by the store's time, 0: expired for good */
	uint32_t record_size;	   /* the entry has the timer's number in the place of this */
};

struct ary_expiry_block;

struct ary_expiry_queue {
	struct ary_mutex lock;
	struct ary_expiry_block **chunks; /* NULL until the first reservation; never moves */
	uint32_t chunk_count;
	/* The root is node 1, the children of node N are 2 N and 2 N + 1, and the leaf of block B
	 * is node `leaf_count` + B. A node without queued timers has UINT64_MAX. */
	struct ary_instant *tree;
	uint32_t leaf_count; /* a power of two, or 0 */
	uint32_t count;	     /* of timers in use */
	uint32_t taken;	     /* of these, how many are not in the queue */
	uint32_t used;	     /* the numbers below it are in use or free; the others are untouched */
	uint32_t first_free; /* if `count` is below `used` */
};

void ary_expiry_queue_init(struct ary_expiry_queue *queue);
void ary_expiry_queue_release(struct ary_expiry_queue *queue);

/* Makes sure that MORE timers can be added. False: out of memory. */
ARY_MUST_CHECK bool ary_expiry_queue_ensure(struct ary_expiry_queue *queue, uint64_t more);

/* Adds a timer for the entry HANDLE, and returns its number. Room must have been ensured. */
uint32_t ary_expiry_queue_add(struct ary_expiry_queue *queue, uint32_t handle,
			      const struct ary_expiry_timer *timer);

/* Replaces what timer NUMBER holds, even if it has expired for good. */
void ary_expiry_queue_set(struct ary_expiry_queue *queue, uint32_t number,
			  const struct ary_expiry_timer *timer);

/* Replaces only the record's size. */
void ary_expiry_queue_set_size(struct ary_expiry_queue *queue, uint32_t number,
			       uint32_t record_size);

/* Frees timer NUMBER, whether it is queued or taken. No reader may still see it. */
void ary_expiry_queue_remove(struct ary_expiry_queue *queue, uint32_t number);

/* Returns what timer NUMBER holds. Threads: any that holds the lock of the entry's shard. */
struct ary_expiry_timer ary_expiry_queue_read(const struct ary_expiry_queue *queue,
					      uint32_t number);

/* Returns the handle of the entry of timer NUMBER. */
uint32_t ary_expiry_queue_handle(const struct ary_expiry_queue *queue, uint32_t number);

/* Whether timer NUMBER has expired at NOW. If so, it has expired for good: at any other time too,
 * and it is taken before the timers that nobody has found expired.
 * Threads: as ary_expiry_queue_read. */
bool ary_expiry_queue_expire(struct ary_expiry_queue *queue, uint32_t number,
			     struct ary_instant now);

/* Takes the earliest timer that has expired at NOW out of the queue. It stays readable, and must be
 * removed or put back. False: there is none. */
bool ary_expiry_queue_take(struct ary_expiry_queue *queue, struct ary_instant now,
			   uint32_t *number_out);
void ary_expiry_queue_put_back(struct ary_expiry_queue *queue, uint32_t number);

/* Whether the timer of the entry HANDLE is meant. Runs under the queue's lock. */
typedef bool (*ary_expiry_queue_filter)(void *context, uint32_t handle);

/* Derives the expiry by the monotonic clock anew from the two clocks of NOW, for each queued timer
 * that FILTER accepts. It visits all timers. */
void ary_expiry_queue_rebase(struct ary_expiry_queue *queue, struct ary_instant now,
			     ary_expiry_queue_filter filter, void *context);

/* ---- Figures. Threads: any. ---- */

/* Returns the earliest expiry in the queue, by each clock. By the store's time, 0: a timer has
 * expired for good. UINT64_MAX: the queue is empty. */
struct ary_instant ary_expiry_queue_next(struct ary_expiry_queue *queue);

uint64_t ary_expiry_queue_count(struct ary_expiry_queue *queue);

/* Whether a timer is taken, or has expired at NOW. */
bool ary_expiry_queue_has_expired(struct ary_expiry_queue *queue, struct ary_instant now);

/* Returns how many timers are taken, or have expired at NOW. It visits only their blocks. */
uint64_t ary_expiry_queue_count_expired(struct ary_expiry_queue *queue, struct ary_instant now);

uint64_t ary_expiry_queue_memory_bytes(struct ary_expiry_queue *queue);

#endif
