/* SPDX-License-Identifier: MIT */
#include "index/expiry_queue.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "env/pages.h"
#include "index/arena.h"

enum {
	BLOCK_TIMERS = 32,
	/* Up to this many free timers wait for reuse, so that steady turnover moves no timer. */
	FREE_TIMERS_MAX = 4096,
};

/* A timer is stored as two 64-bit words, one for each clock, and the handle of its index entry. The
 * high bits of each word hold the expiry by that clock. The 32-bit size of the entry's record is
 * split over the low bits of the two words. These constants are the number of size bits in each
 * word. */
enum { STORE_SIZE_BITS = 11, STEADY_SIZE_BITS = 32 - STORE_SIZE_BITS };

struct ary_expiry_block {
	_Atomic uint64_t words[BLOCK_TIMERS][ARY_CLOCKS]; /* changed under the queue's lock */
	uint32_t handles[BLOCK_TIMERS]; /* in a free timer: the link of the free list */
	uint32_t queued;		/* bit mask of the timers that are in the queue */
	/* Nodes of the tournament tree: the block's leaf, and the node whose right subtree begins
	 * with this block. */
	struct ary_instant leaf;
	struct ary_instant fork;
};

enum {
	CHUNK_BLOCKS = ARY_ARENA_CHUNK_BYTES / sizeof(struct ary_expiry_block),
	CHUNK_TIMERS = CHUNK_BLOCKS * BLOCK_TIMERS,
	/* The limit of the index's arena is enough for the queue too, because a timer is smaller
	 * than its index entry. */
	CHUNKS_MAX = ARY_ARENA_CHUNKS_MAX,
};

_Static_assert(CHUNKS_MAX <= INT32_MAX / CHUNK_TIMERS, "numbers of timers fit");

static const struct ary_instant NEVER = {{UINT64_MAX, UINT64_MAX}};

void ary_expiry_queue_init(struct ary_expiry_queue *queue)
{
	*queue = (struct ary_expiry_queue){.chunks = NULL};
	ary_mutex_init(&queue->lock);
}

void ary_expiry_queue_release(struct ary_expiry_queue *queue)
{
	for (uint32_t i = 0; i < queue->chunk_count; i++)
		ary_arena_free_chunk(i, queue->chunks[i]);
	free(queue->chunks);
	ary_mutex_release(&queue->lock);
}

/* ---- Blocks ---- */

static struct ary_expiry_block *block_at(const struct ary_expiry_queue *queue, uint32_t block)
{
	return &queue->chunks[block / CHUNK_BLOCKS][block % CHUNK_BLOCKS];
}

static uint32_t *handle_at(const struct ary_expiry_queue *queue, uint32_t number)
{
	return &block_at(queue, number / BLOCK_TIMERS)->handles[number % BLOCK_TIMERS];
}

static uint32_t bit_of(uint32_t number)
{
	return UINT32_C(1) << (number % BLOCK_TIMERS);
}

static bool is_queued(const struct ary_expiry_queue *queue, uint32_t number)
{
	return (block_at(queue, number / BLOCK_TIMERS)->queued & bit_of(number)) != 0;
}

/* Packs TIME_MS, clamped to fit, and the low BITS of SIZE into one word. */
static uint64_t pack(uint64_t time_ms, uint32_t size, unsigned bits)
{
	return ary_min_u64(time_ms, UINT64_MAX >> bits) << bits | (size & ((1U << bits) - 1));
}

static void write_timer(struct ary_expiry_queue *queue, uint32_t number,
			const struct ary_expiry_timer *timer)
{
	_Atomic uint64_t *words =
		block_at(queue, number / BLOCK_TIMERS)->words[number % BLOCK_TIMERS];
	const uint64_t *ms = timer->expiry.ms;
	uint64_t store = pack(ms[ARY_CLOCK_STORE], timer->record_size, STORE_SIZE_BITS);
	uint64_t steady =
		pack(ms[ARY_CLOCK_STEADY], timer->record_size >> STORE_SIZE_BITS, STEADY_SIZE_BITS);

	atomic_store_explicit(&words[ARY_CLOCK_STORE], store, memory_order_relaxed);
	atomic_store_explicit(&words[ARY_CLOCK_STEADY], steady, memory_order_relaxed);
}

static inline struct ary_expiry_timer read_timer(const struct ary_expiry_block *block,
						 uint32_t index)
{
	const _Atomic uint64_t *words = block->words[index];
	uint64_t store = atomic_load_explicit(&words[ARY_CLOCK_STORE], memory_order_relaxed);
	uint64_t steady = atomic_load_explicit(&words[ARY_CLOCK_STEADY], memory_order_relaxed);

	return (struct ary_expiry_timer){
		.expiry = {{store >> STORE_SIZE_BITS, steady >> STEADY_SIZE_BITS}},
		.record_size = (uint32_t)(steady << STORE_SIZE_BITS |
					  (store & ((1U << STORE_SIZE_BITS) - 1))),
	};
}

struct ary_expiry_timer ary_expiry_queue_read(const struct ary_expiry_queue *queue, uint32_t number)
{
	return read_timer(block_at(queue, number / BLOCK_TIMERS), number % BLOCK_TIMERS);
}

uint32_t ary_expiry_queue_handle(const struct ary_expiry_queue *queue, uint32_t number)
{
	return *handle_at(queue, number);
}

static struct ary_instant expiry_of(const struct ary_expiry_queue *queue, uint32_t number)
{
	return ary_expiry_queue_read(queue, number).expiry;
}

/* Returns the minimum of A and B, taken separately for each of the two clocks. */
static struct ary_instant earlier(struct ary_instant a, struct ary_instant b)
{
	return (struct ary_instant){{ary_min_u64(a.ms[ARY_CLOCK_STORE], b.ms[ARY_CLOCK_STORE]),
				     ary_min_u64(a.ms[ARY_CLOCK_STEADY], b.ms[ARY_CLOCK_STEADY])}};
}

static struct ary_instant earliest_of(const struct ary_expiry_block *block)
{
	struct ary_instant earliest = NEVER;

	for (uint32_t bits = block->queued; bits != 0; bits &= bits - 1)
		earliest =
			earlier(earliest, read_timer(block, (uint32_t)__builtin_ctz(bits)).expiry);
	return earliest;
}

/* Returns a bit for each queued timer of BLOCK that has expired at NOW. */
static uint32_t expired_of(const struct ary_expiry_block *block, struct ary_instant now)
{
	uint32_t expired = 0;

	for (uint32_t i = 0; i < BLOCK_TIMERS; i++) {
		if ((block->queued & bit_of(i)) != 0 &&
		    ary_instant_is_reached(read_timer(block, i).expiry, now))
			expired |= bit_of(i);
	}
	return expired;
}

/* ---- The tournament tree. The caller of each function holds the lock. ----
 *
 * The nodes are stored in the blocks, so the tree grows and shrinks without being copied. A subtree
 * spans `size` blocks from `first` on; `size` is a power of two that divides `first`. It has a node
 * of its own only if its right half has a block. Otherwise it is the same as its left half. */

struct span {
	uint32_t first;
	uint32_t size;
};

static uint32_t block_count(const struct ary_expiry_queue *queue)
{
	return (queue->used + BLOCK_TIMERS - 1) / BLOCK_TIMERS;
}

/* Returns the node of SPAN, which must have a block. */
static struct ary_instant *node_of(const struct ary_expiry_queue *queue, struct span span)
{
	uint32_t count = block_count(queue);

	while (span.size > 1 && span.first + span.size / 2 >= count)
		span.size /= 2;
	return span.size == 1 ? &block_at(queue, span.first)->leaf
			      : &block_at(queue, span.first + span.size / 2)->fork;
}

/* Returns the earliest expiry of the timers in SPAN. */
static struct ary_instant earliest_in(const struct ary_expiry_queue *queue, struct span span)
{
	return span.first < block_count(queue) ? *node_of(queue, span) : NEVER;
}

static struct span span_of_root(const struct ary_expiry_queue *queue)
{
	uint32_t count = block_count(queue);

	return (struct span){0, count <= 1 ? 1 : UINT32_C(2) << (31 - __builtin_clz(count - 1))};
}

/* Returns whether NODE has changed. */
static bool set_node(struct ary_instant *node, struct ary_instant earliest)
{
	bool is_same = node->ms[ARY_CLOCK_STORE] == earliest.ms[ARY_CLOCK_STORE] &&
		       node->ms[ARY_CLOCK_STEADY] == earliest.ms[ARY_CLOCK_STEADY];

	*node = earliest;
	return !is_same;
}

/* Sets the leaf of BLOCK to EARLIEST, and updates the nodes above it as far as they change. */
static void set_leaf(struct ary_expiry_queue *queue, uint32_t block, struct ary_instant earliest)
{
	uint32_t count = block_count(queue);
	bool has_changed = set_node(&block_at(queue, block)->leaf, earliest);

	for (uint32_t size = 1; has_changed && size < count; size *= 2) {
		const struct span sibling = {(block & ~(size - 1)) ^ size, size};

		if (sibling.first >= count)
			continue;
		earliest = earlier(earliest, *node_of(queue, sibling));
		has_changed = set_node(&block_at(queue, sibling.first | size)->fork, earliest);
	}
}

/* Prepares the block after the last one, which has no timers yet. */
static void begin_block(struct ary_expiry_queue *queue)
{
	uint32_t number = block_count(queue), size = number & (~number + 1);
	struct ary_expiry_block *block = block_at(queue, number);

	block->queued = 0;
	block->leaf = NEVER;
	block->fork = earliest_in(queue, (struct span){number - size, size});
}

/* Updates the tree leaf of BLOCK, which holds the earliest expiry of the block's timers. Call after
 * the expiry of one timer has changed from BEFORE to AFTER. The expiry of a timer that is not
 * queued is NEVER. Rescans the block only if that timer was its earliest. */
static void update_leaf(struct ary_expiry_queue *queue, uint32_t block, struct ary_instant before,
			struct ary_instant after)
{
	struct ary_instant leaf = block_at(queue, block)->leaf;

	set_leaf(queue, block,
		 ary_instant_is_reached(before, leaf) ? earliest_of(block_at(queue, block))
						      : earlier(leaf, after));
}

static void enqueue(struct ary_expiry_queue *queue, uint32_t number)
{
	block_at(queue, number / BLOCK_TIMERS)->queued |= bit_of(number);
	update_leaf(queue, number / BLOCK_TIMERS, NEVER, expiry_of(queue, number));
}

static void dequeue(struct ary_expiry_queue *queue, uint32_t number)
{
	block_at(queue, number / BLOCK_TIMERS)->queued &= ~bit_of(number);
	update_leaf(queue, number / BLOCK_TIMERS, expiry_of(queue, number), NEVER);
}

static void change(struct ary_expiry_queue *queue, uint32_t number,
		   const struct ary_expiry_timer *timer)
{
	struct ary_instant before = expiry_of(queue, number);

	write_timer(queue, number, timer);
	if (is_queued(queue, number))
		update_leaf(queue, number / BLOCK_TIMERS, before, expiry_of(queue, number));
}

static struct ary_instant root_of(const struct ary_expiry_queue *queue)
{
	return earliest_in(queue, span_of_root(queue));
}

/* Returns the queued timer that expires first by CLOCK. The queue must not be empty. */
static uint32_t find_earliest(const struct ary_expiry_queue *queue, enum ary_clock clock)
{
	uint64_t earliest_ms = root_of(queue).ms[clock];
	struct span span = span_of_root(queue);

	while (span.size > 1) {
		span.size /= 2;
		if (node_of(queue, span)->ms[clock] != earliest_ms)
			span.first += span.size;
	}
	uint32_t number = span.first * BLOCK_TIMERS;

	while (!is_queued(queue, number) || expiry_of(queue, number).ms[clock] != earliest_ms)
		number++;
	return number;
}

/* ---- Allocation ---- */

static bool add_chunk(struct ary_expiry_queue *queue)
{
	if (queue->chunks == NULL)
		queue->chunks = ary_try_alloc(CHUNKS_MAX * sizeof(*queue->chunks));
	if (queue->chunks == NULL || queue->chunk_count == CHUNKS_MAX)
		return false;
	queue->chunks[queue->chunk_count] = ary_arena_try_alloc_chunk(queue->chunk_count);
	if (queue->chunks[queue->chunk_count] == NULL)
		return false;
	ary_mutex_lock(&queue->lock);
	queue->chunk_count++;
	ary_mutex_unlock(&queue->lock);
	return true;
}

bool ary_expiry_queue_ensure(struct ary_expiry_queue *queue, uint64_t more)
{
	uint64_t wanted = queue->count + more;

	while ((uint64_t)queue->chunk_count * CHUNK_TIMERS < wanted) {
		if (!add_chunk(queue))
			return false;
	}
	return true;
}

/* Allocates a timer: from the free list, or else the next untouched one. Returns its number. */
static uint32_t allocate_locked(struct ary_expiry_queue *queue) ARY_REQUIRES(&queue->lock)
{
	uint32_t number = queue->first_free;

	if (queue->count < queue->used) {
		queue->first_free = *handle_at(queue, number);
		return number;
	}
	ARY_CHECK(queue->used / CHUNK_TIMERS < queue->chunk_count);
	if (queue->used % BLOCK_TIMERS == 0)
		begin_block(queue);
	return queue->used++;
}

/* ---- Shrinking ---- */

void ary_expiry_queue_move(struct ary_expiry_queue *queue, uint32_t from, uint32_t to)
{
	ary_mutex_lock(&queue->lock);
	const struct ary_expiry_timer timer = ary_expiry_queue_read(queue, from);

	dequeue(queue, from);
	*handle_at(queue, to) = *handle_at(queue, from);
	write_timer(queue, to, &timer);
	enqueue(queue, to);
	ary_mutex_unlock(&queue->lock);
}

/* Makes the timers in use the first `count`: each free timer among these gets a later one. */
static void fill_gaps(struct ary_expiry_queue *queue, ary_expiry_queue_mover mover, void *context)
{
	uint32_t gap = queue->first_free;
	uint32_t last = queue->used - 1;

	for (uint32_t left = queue->used - queue->count; left > 0; left--) {
		uint32_t next = *handle_at(queue, gap);

		if (gap < queue->count) {
			while (!is_queued(queue, last))
				last--;
			mover(context, *handle_at(queue, last), gap);
		}
		gap = next;
	}
	ary_mutex_lock(&queue->lock);
	queue->used = queue->count;
	ary_mutex_unlock(&queue->lock);
}

/* Frees the chunks that are unused, but for some room to grow again. While memory is short, that
 * room gives up its pages. */
static void free_unused(struct ary_expiry_queue *queue)
{
	while (queue->chunk_count > (queue->used + CHUNK_TIMERS / 2) / CHUNK_TIMERS + 1) {
		ary_mutex_lock(&queue->lock);
		uint32_t number = --queue->chunk_count;

		ary_mutex_unlock(&queue->lock);
		ary_arena_free_chunk(number, queue->chunks[number]);
	}
	if (!ary_memory_is_short())
		return;
	for (uint32_t block = block_count(queue); block / CHUNK_BLOCKS < queue->chunk_count;) {
		uint32_t count = CHUNK_BLOCKS - block % CHUNK_BLOCKS;

		ary_pages_discard(block_at(queue, block), count * sizeof(struct ary_expiry_block));
		block += count;
	}
}

void ary_expiry_queue_shrink(struct ary_expiry_queue *queue, ary_expiry_queue_mover mover,
			     void *context)
{
	if (queue->used - queue->count <= FREE_TIMERS_MAX)
		return;
	fill_gaps(queue, mover, context);
	free_unused(queue);
}

/* ---- Timers ---- */

uint32_t ary_expiry_queue_add(struct ary_expiry_queue *queue, uint32_t handle,
			      const struct ary_expiry_timer *timer)
{
	ary_mutex_lock(&queue->lock);
	uint32_t number = allocate_locked(queue);

	*handle_at(queue, number) = handle;
	write_timer(queue, number, timer);
	enqueue(queue, number);
	queue->count++;
	ary_mutex_unlock(&queue->lock);
	return number;
}

void ary_expiry_queue_set(struct ary_expiry_queue *queue, uint32_t number,
			  const struct ary_expiry_timer *timer)
{
	ary_mutex_lock(&queue->lock);
	change(queue, number, timer);
	ary_mutex_unlock(&queue->lock);
}

void ary_expiry_queue_set_size(struct ary_expiry_queue *queue, uint32_t number,
			       uint32_t record_size)
{
	ary_mutex_lock(&queue->lock);
	const struct ary_expiry_timer timer = {expiry_of(queue, number), record_size};

	write_timer(queue, number, &timer);
	ary_mutex_unlock(&queue->lock);
}

void ary_expiry_queue_set_handle(struct ary_expiry_queue *queue, uint32_t number, uint32_t handle)
{
	*handle_at(queue, number) = handle;
}

void ary_expiry_queue_remove(struct ary_expiry_queue *queue, uint32_t number)
{
	ary_mutex_lock(&queue->lock);
	if (is_queued(queue, number))
		dequeue(queue, number);
	else
		queue->taken--;
	*handle_at(queue, number) = queue->first_free;
	queue->first_free = number;
	queue->count--;
	ary_mutex_unlock(&queue->lock);
}

bool ary_expiry_queue_expire(struct ary_expiry_queue *queue, uint32_t number,
			     struct ary_instant now)
{
	ary_mutex_lock(&queue->lock);
	struct ary_expiry_timer timer = ary_expiry_queue_read(queue, number);
	bool has_expired = ary_instant_is_reached(timer.expiry, now);

	timer.expiry.ms[ARY_CLOCK_STORE] = 0;
	if (has_expired)
		change(queue, number, &timer);
	ary_mutex_unlock(&queue->lock);
	return has_expired;
}

bool ary_expiry_queue_take(struct ary_expiry_queue *queue, struct ary_instant now,
			   uint32_t *number_out)
{
	bool found = false;

	ary_mutex_lock(&queue->lock);
	struct ary_instant next = root_of(queue);

	for (enum ary_clock clock = 0; !found && clock < ARY_CLOCKS; clock++) {
		found = next.ms[clock] <= now.ms[clock] && next.ms[clock] != UINT64_MAX;
		if (found)
			*number_out = find_earliest(queue, clock);
	}
	if (found) {
		dequeue(queue, *number_out);
		queue->taken++;
	}
	ary_mutex_unlock(&queue->lock);
	return found;
}

void ary_expiry_queue_put_back(struct ary_expiry_queue *queue, uint32_t number)
{
	ary_mutex_lock(&queue->lock);
	ARY_CHECK(!is_queued(queue, number));
	enqueue(queue, number);
	queue->taken--;
	ary_mutex_unlock(&queue->lock);
}

/* Updates the tree once for all timers of BLOCK. */
static void rebase_block(struct ary_expiry_queue *queue, uint32_t block, struct ary_instant now,
			 ary_expiry_queue_filter filter, void *context)
{
	const uint64_t now_ms = now.ms[ARY_CLOCK_STORE];
	const struct ary_expiry_block *timers = block_at(queue, block);

	ary_mutex_lock(&queue->lock);
	for (uint32_t bits = timers->queued; bits != 0; bits &= bits - 1) {
		uint32_t index = (uint32_t)__builtin_ctz(bits);

		if (!filter(context, timers->handles[index]))
			continue;
		struct ary_expiry_timer timer = read_timer(timers, index);
		uint64_t *ms = timer.expiry.ms;
		uint64_t left_ms = ary_max_u64(ms[ARY_CLOCK_STORE], now_ms) - now_ms;

		ms[ARY_CLOCK_STEADY] = now.ms[ARY_CLOCK_STEADY] + left_ms;
		write_timer(queue, block * BLOCK_TIMERS + index, &timer);
	}
	set_leaf(queue, block, earliest_of(timers));
	ary_mutex_unlock(&queue->lock);
}

void ary_expiry_queue_rebase(struct ary_expiry_queue *queue, struct ary_instant now,
			     ary_expiry_queue_filter filter, void *context)
{
	for (uint32_t block = 0; block < block_count(queue); block++)
		rebase_block(queue, block, now, filter, context);
}

/* ---- Statistics ---- */

struct ary_instant ary_expiry_queue_next(struct ary_expiry_queue *queue)
{
	ary_mutex_lock(&queue->lock);
	struct ary_instant next = root_of(queue);

	ary_mutex_unlock(&queue->lock);
	return next;
}

uint64_t ary_expiry_queue_count(struct ary_expiry_queue *queue)
{
	ary_mutex_lock(&queue->lock);
	uint64_t count = queue->count;

	ary_mutex_unlock(&queue->lock);
	return count;
}

bool ary_expiry_queue_has_expired(struct ary_expiry_queue *queue, struct ary_instant now)
{
	ary_mutex_lock(&queue->lock);
	bool has_expired = queue->taken > 0 || ary_instant_is_reached(root_of(queue), now);

	ary_mutex_unlock(&queue->lock);
	return has_expired;
}

uint64_t ary_expiry_queue_count_expired(struct ary_expiry_queue *queue, struct ary_instant now)
{
	ary_mutex_lock(&queue->lock);
	uint64_t count = queue->taken;
	struct span span = span_of_root(queue);

	while (span.first < block_count(queue)) {
		bool has_expired = ary_instant_is_reached(*node_of(queue, span), now);

		if (has_expired && span.size > 1) {
			span.size /= 2;
			continue;
		}
		if (has_expired)
			count += (uint64_t)__builtin_popcount(
				expired_of(block_at(queue, span.first), now));
		/* The largest subtree that begins after this one. */
		span.first += span.size;
		span.size = span.first & (~span.first + 1);
	}
	ary_mutex_unlock(&queue->lock);
	return count;
}

uint64_t ary_expiry_queue_memory_bytes(struct ary_expiry_queue *queue)
{
	ary_mutex_lock(&queue->lock);
	uint64_t bytes = (uint64_t)queue->chunk_count * ARY_ARENA_CHUNK_BYTES;

	if (queue->chunk_count > 0)
		bytes += CHUNKS_MAX * sizeof(*queue->chunks);
	ary_mutex_unlock(&queue->lock);
	return bytes;
}
