/* SPDX-License-Identifier: MIT */
/* The queues of updates, one for each key, and the threads that turn them into rounds.
 *
 * A key's queue is in one of three states:
 * - READY: it waits for a thread.
 * - RUNNING: a thread computes its round, or the commit thread has the round.
 * - GATHERING: its last round has answered several clients, and it waits briefly for their next
 *   updates. Otherwise the clients would split into two halves, which take turns at the fsync.
 *   store/commit/commit.c delays a group commit for the same reason. */
#include "store/update/update.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "store/core/state.h"
#include "store/update/round.h"

enum {
	/* More than the processors need, because a thread may wait for the disk. */
	THREADS_MAX = 4,
	BUCKETS = 1024,
	/* A queue gathers for at most as long as this many of its last commits took. */
	GATHER_COMMITS = 2,
};

enum state { READY, RUNNING, GATHERING };

STAILQ_HEAD(update_list, ary_update);

/* The updates of one key. It exists while the key has any, or is GATHERING. */
struct queue {
	LIST_ENTRY(queue) bucket_link;
	TAILQ_ENTRY(queue) state_link; /* unless RUNNING */
	struct ary_store *store;
	enum state state;
	struct update_list waiting;
	size_t count;	 /* of `waiting` */
	size_t wanted;	 /* GATHERING ends at this `count` */
	uint64_t due_ns; /* or at this time */
	bool is_filling; /* a thread is about to take `waiting`, which must not become empty */
	/* The next three belong to the thread that has the RUNNING queue. */
	struct update_list applied; /* the updates of `round` */
	struct ary_update_round round;
	uint64_t sealed_ns;
	size_t key_size;
	uint8_t key[];
};

TAILQ_HEAD(queue_list, queue);
LIST_HEAD(bucket, queue);

struct ary_updater {
	_Atomic(struct ary_budget *) budget; /* NULL: no limit */
	struct ary_mutex lock;		     /* guards all that follows, and the queues */
	struct ary_cond work;
	struct queue_list ready;
	struct queue_list gathering; /* in the order in which they began to */
	bool is_stopping;
	size_t idle_count; /* threads that wait for `work` */
	size_t thread_count;
	struct ary_thread threads[THREADS_MAX];
	struct bucket buckets[BUCKETS];
};

static struct ary_bytes key_of(const struct queue *queue)
{
	return (struct ary_bytes){queue->key, queue->key_size};
}

static uint64_t now_ns(const struct ary_store *store)
{
	return ary_monotonic_ns(store->options.env);
}

/* Calls `done` of each update in LIST. */
static void answer(struct update_list *list)
{
	struct ary_update *next;

	for (struct ary_update *update = STAILQ_FIRST(list); update != NULL; update = next) {
		next = STAILQ_NEXT(update, link);
		update->write->done(update->write);
	}
}

static void fail(struct ary_write *write, enum ary_status status, const char *text)
{
	write->update->refusal = ARY_UPDATE_NOT_REFUSED;
	write->seq = 0;
	write->status = ary_fail(&write->error, status, "%s", text);
}

/* ---- The states of a queue ---- */

static void run(void *context);

/* Has a thread look for work: an idle one, or else a new one, or else one that is busy now. Returns
 * false if there is no thread at all. */
static bool wake_locked(struct ary_store *store) ARY_REQUIRES(&store->updater->lock)
{
	struct ary_updater *updater = store->updater;

	if (updater->idle_count > 0)
		ary_cond_signal(&updater->work);
	else if (updater->thread_count < THREADS_MAX &&
		 ary_thread_start(&updater->threads[updater->thread_count], "update", run, store,
				  NULL) == ARY_OK)
		updater->thread_count++;
	return updater->thread_count > 0;
}

static void remove_queue(struct queue *queue)
{
	LIST_REMOVE(queue, bucket_link);
	free(queue);
}

/* Moves the waiting updates of QUEUE to FAILED, and frees QUEUE, because the store closes. */
static void abandon(struct queue *queue, struct update_list *failed)
{
	struct ary_update *update;

	STAILQ_FOREACH(update, &queue->waiting, link)
		fail(update->write, ARY_SHUTDOWN, "the store is closing");
	STAILQ_CONCAT(failed, &queue->waiting);
	remove_queue(queue);
}

/* Ends the state RUNNING. QUEUE gathers until DUE_NS for the next updates of ANSWERED clients. If
 * the store closes, the waiting updates move to FAILED instead. */
static void yield_locked(struct ary_store *store, struct queue *queue, size_t answered,
			 uint64_t due_ns, struct update_list *failed)
	ARY_REQUIRES(&store->updater->lock)
{
	struct ary_updater *updater = store->updater;

	queue->wanted = queue->count + answered;
	queue->due_ns = due_ns;
	/* A client that is alone does not wait. */
	if (updater->is_stopping || (queue->count == 0 && answered <= 1)) {
		abandon(queue, failed);
		return;
	}
	queue->state = answered > 0 ? GATHERING : READY;
	TAILQ_INSERT_TAIL(answered > 0 ? &updater->gathering : &updater->ready, queue, state_link);
	(void)wake_locked(store);
}

/* ---- The end of a round ---- */

/* After another write came between, puts the updates of the round back at the head of QUEUE. Moves
 * those that have waited too long to FAILED. */
static void put_back_locked(struct ary_store *store, struct queue *queue,
			    struct update_list *failed) ARY_REQUIRES(&store->updater->lock)
{
	uint64_t now_ms = ary_monotonic_ms(store->options.env);
	struct ary_update *update;

	STAILQ_CONCAT(&queue->applied, &queue->waiting);
	queue->count = 0;
	while ((update = STAILQ_FIRST(&queue->applied)) != NULL) {
		STAILQ_REMOVE_HEAD(&queue->applied, link);
		if (now_ms - update->submitted_ms < ARY_UPDATE_CONFLICT_MS) {
			STAILQ_INSERT_TAIL(&queue->waiting, update, link);
			queue->count++;
			continue;
		}
		fail(update->write, ARY_BUSY,
		     "other writes kept replacing the value; nothing was stored");
		STAILQ_INSERT_TAIL(failed, update, link);
	}
}

/* The `done` of a round's write. */
static void end_round(struct ary_write *write)
{
	struct queue *queue = write->context;
	struct ary_store *store = queue->store;
	struct update_list done = STAILQ_HEAD_INITIALIZER(done);
	struct ary_update *update;
	bool is_lost = ary_update_round_is_lost(&queue->round);
	size_t answered = 0;

	if (!is_lost)
		STAILQ_CONCAT(&done, &queue->applied);
	STAILQ_FOREACH(update, &done, link) {
		ary_update_round_report(&queue->round, update->write);
		answered++;
	}
	ary_update_round_release(&queue->round);
	uint64_t ended_ns = now_ns(store);
	uint64_t gather_ns = ary_min_u64(GATHER_COMMITS * (ended_ns - queue->sealed_ns),
					 store->options.gather_us_max * 1000);
	ary_mutex_lock(&store->updater->lock);
	if (is_lost)
		put_back_locked(store, queue, &done);
	yield_locked(store, queue, answered, ended_ns + gather_ns, &done);
	ary_mutex_unlock(&store->updater->lock);
	answer(&done);
}

/* ---- The beginning of a round ---- */

static bool has_precondition(const struct ary_write *write)
{
	return write->if_match.kind != ARY_MATCH_NONE ||
	       write->if_none_match.kind != ARY_MATCH_NONE || write->batch_next != NULL ||
	       ary_update_is_of_lock(write->update);
}

/* Whether WRITE may join the round that FIRST has begun. */
static bool may_join(const struct ary_write *first, const struct ary_write *write)
{
	return !has_precondition(write) && ary_bytes_equal(write->by, first->by) &&
	       ary_bytes_equal(write->quota, first->quota);
}

/* Moves the first update of TAKEN to the round of QUEUE, and then those that may join it. With
 * IS_READ, also applies them. Returns how many were moved. */
static size_t fill_round(struct queue *queue, struct update_list *taken, bool is_read)
{
	struct update_list passed = STAILQ_HEAD_INITIALIZER(passed);
	size_t count = 0;

	ARY_CHECK(!STAILQ_EMPTY(taken));
	const struct ary_write *first = STAILQ_FIRST(taken)->write;
	do {
		struct ary_update *update = STAILQ_FIRST(taken);

		STAILQ_REMOVE_HEAD(taken, link);
		if (count > 0 && !may_join(first, update->write)) {
			STAILQ_INSERT_TAIL(&passed, update, link);
			continue;
		}
		if (is_read)
			ary_update_round_apply(&queue->round, queue->store, update->write);
		STAILQ_INSERT_TAIL(&queue->applied, update, link);
		count++;
	} while (!STAILQ_EMPTY(taken) && !has_precondition(first) &&
		 !ary_update_round_is_full(&queue->round));
	STAILQ_CONCAT(&passed, taken);
	STAILQ_CONCAT(taken, &passed);
	return count;
}

/* Makes the next round of the RUNNING QUEUE, and submits it. */
static void begin_round(struct queue *queue)
{
	struct ary_store *store = queue->store;
	struct ary_update_round *round = &queue->round;
	struct update_list taken = STAILQ_HEAD_INITIALIZER(taken);
	struct ary_error err;
	enum ary_status status = ary_update_round_init(round, store, key_of(queue),
						       atomic_load(&store->updater->budget), &err);

	ary_mutex_lock(&store->updater->lock);
	STAILQ_CONCAT(&taken, &queue->waiting);
	ary_mutex_unlock(&store->updater->lock);
	size_t count = fill_round(queue, &taken, status == ARY_OK);
	ary_mutex_lock(&store->updater->lock);
	STAILQ_CONCAT(&taken, &queue->waiting);
	STAILQ_CONCAT(&queue->waiting, &taken);
	queue->count -= count;
	queue->is_filling = false;
	ary_mutex_unlock(&store->updater->lock);
	ary_update_round_seal(round);
	round->write.done = end_round;
	round->write.context = queue;
	queue->sealed_ns = now_ns(store);
	if (status == ARY_OK) {
		ary_store_submit(store, &round->write);
		return;
	}
	round->write.status = status;
	round->write.error = err;
	end_round(&round->write);
}

/* Takes the queue whose turn it is off its list. Returns NULL if there is none yet, and sets
 * *WAIT_US_OUT to how long that is so; 0: until something happens. */
static struct queue *take_locked(struct ary_store *store, uint64_t *wait_us_out)
	ARY_REQUIRES(&store->updater->lock)
{
	struct ary_updater *updater = store->updater;
	struct queue *queue = TAILQ_FIRST(&updater->gathering);
	uint64_t at_ns = queue != NULL ? now_ns(store) : 0;

	/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a queue is off its list before it is freed */
	if (queue != NULL && queue->due_ns <= at_ns) {
		TAILQ_REMOVE(&updater->gathering, queue, state_link);
		return queue;
	}
	*wait_us_out = queue != NULL ? 1 + (queue->due_ns - at_ns) / 1000 : 0;
	queue = TAILQ_FIRST(&updater->ready);
	if (queue != NULL)
		TAILQ_REMOVE(&updater->ready, queue, state_link);
	return queue;
}

static void wait_locked(struct ary_updater *updater, uint64_t wait_us) ARY_REQUIRES(&updater->lock)
{
	struct queue *oldest = TAILQ_FIRST(&updater->gathering);
	uint64_t due_ns = oldest != NULL ? oldest->due_ns : 0;
	bool is_woken = true;

	updater->idle_count++;
	if (wait_us == 0)
		ary_cond_wait(&updater->work, &updater->lock);
	else
		is_woken = ary_cond_wait_us(&updater->work, &updater->lock, wait_us);
	updater->idle_count--;
	/* The time has passed even if the clock of the store's environment stands still. */
	oldest = TAILQ_FIRST(&updater->gathering);
	if (!is_woken && oldest != NULL && oldest->due_ns <= due_ns)
		oldest->due_ns = 0;
}

static void run(void *context)
{
	struct ary_store *store = context;
	struct ary_updater *updater = store->updater;

	ary_pressure_guard_thread(ARY_CLAIM_AT_ONCE);
	ary_mutex_lock(&store->updater->lock);
	while (!updater->is_stopping) {
		uint64_t wait_us = 0;
		struct queue *queue = take_locked(store, &wait_us);

		if (queue == NULL) {
			wait_locked(store->updater, wait_us);
			continue;
		}
		if (queue->count == 0) {
			remove_queue(queue);
			continue;
		}
		queue->state = RUNNING;
		queue->is_filling = true;
		/* This thread may wait for the disk, so another must look after the other keys. */
		if (!TAILQ_EMPTY(&updater->ready) || !TAILQ_EMPTY(&updater->gathering))
			(void)wake_locked(store);
		ary_mutex_unlock(&store->updater->lock);
		begin_round(queue);
		ary_mutex_lock(&store->updater->lock);
	}
	ary_mutex_unlock(&store->updater->lock);
}

/* ---- Submitting an update ---- */

static struct queue *find_queue(const struct bucket *bucket, struct ary_bytes key)
{
	struct queue *queue = LIST_FIRST(bucket);

	while (queue != NULL && !ary_bytes_equal(key_of(queue), key))
		queue = LIST_NEXT(queue, bucket_link);
	return queue;
}

/* Adds a READY queue for KEY to BUCKET. Returns NULL if out of memory. */
static struct queue *add_queue_locked(struct ary_store *store, struct bucket *bucket,
				      struct ary_bytes key) ARY_REQUIRES(&store->updater->lock)
{
	struct queue *queue = ary_try_alloc_zeroed(sizeof(*queue) + key.size);

	if (queue == NULL)
		return NULL;
	queue->store = store;
	queue->state = READY;
	STAILQ_INIT(&queue->waiting);
	STAILQ_INIT(&queue->applied);
	queue->key_size = key.size;
	if (key.size > 0)
		memcpy(queue->key, key.data, key.size);
	LIST_INSERT_HEAD(bucket, queue, bucket_link);
	TAILQ_INSERT_TAIL(&store->updater->ready, queue, state_link);
	return queue;
}

/* Adds the update WRITE to the queue of its key, whose hash is HASH. */
static enum ary_status enqueue_locked(struct ary_store *store, struct ary_write *write,
				      uint64_t hash) ARY_REQUIRES(&store->updater->lock)
{
	struct ary_updater *updater = store->updater;
	struct bucket *bucket = &updater->buckets[hash % BUCKETS];
	struct queue *queue = find_queue(bucket, write->key);

	if (updater->is_stopping)
		return ARY_SHUTDOWN;
	if (queue == NULL && !wake_locked(store))
		return ARY_BUSY;
	if (queue == NULL)
		queue = add_queue_locked(store, bucket, write->key);
	if (queue == NULL)
		return ARY_NO_MEMORY;
	STAILQ_INSERT_TAIL(&queue->waiting, write->update, link);
	if (++queue->count >= queue->wanted && queue->state == GATHERING) {
		TAILQ_REMOVE(&updater->gathering, queue, state_link);
		TAILQ_INSERT_TAIL(&updater->ready, queue, state_link);
		queue->state = READY;
		(void)wake_locked(store);
	}
	return ARY_OK;
}

uint64_t ary_update_expected_bytes(struct ary_store *store, struct ary_bytes key)
{
	struct ary_entry entry;

	return ary_index_get(store->index, key, &entry)
		       ? ary_min_u64(entry.location.size, ARY_UPDATE_BYTES_MAX)
		       : 0;
}

void ary_update_set_budget(struct ary_store *store, struct ary_budget *budget)
{
	atomic_store(&store->updater->budget, budget);
}

void ary_update_submit(struct ary_store *store, struct ary_write *write)
{
	uint64_t hash = ary_index_hash(store->index, write->key);

	write->error = (struct ary_error){.status = ARY_OK};
	write->batch_failed = NULL;
	write->update->write = write;
	write->update->submitted_ms = ary_monotonic_ms(store->options.env);
	ary_mutex_lock(&store->updater->lock);
	enum ary_status status = enqueue_locked(store, write, hash);
	ary_mutex_unlock(&store->updater->lock);
	if (status == ARY_OK)
		return;
	fail(write, status, ary_status_text(status));
	write->done(write);
}

void ary_update_refuse_queued(struct ary_store *store, const struct ary_error *err)
{
	struct ary_updater *updater = store->updater;
	struct update_list failed = STAILQ_HEAD_INITIALIZER(failed);
	struct ary_update *update;
	struct queue *queue;

	ary_mutex_lock(&updater->lock);
	for (size_t i = 0; i < BUCKETS; i++) {
		LIST_FOREACH(queue, &updater->buckets[i], bucket_link)
		{
			if (queue->is_filling)
				continue;
			STAILQ_CONCAT(&failed, &queue->waiting);
			queue->count = 0;
		}
	}
	ary_mutex_unlock(&updater->lock);
	STAILQ_FOREACH(update, &failed, link)
		fail(update->write, err->status, err->text);
	answer(&failed);
}

/* ---- Start and stop ---- */

struct ary_updater *ary_updater_create(void)
{
	struct ary_updater *updater = ARY_NEW(struct ary_updater);

	ary_mutex_init(&updater->lock);
	ary_cond_init(&updater->work);
	TAILQ_INIT(&updater->ready);
	TAILQ_INIT(&updater->gathering);
	return updater;
}

void ary_updater_stop(struct ary_store *store)
{
	struct ary_updater *updater = store->updater;
	struct update_list failed = STAILQ_HEAD_INITIALIZER(failed);
	struct queue *next;

	ary_mutex_lock(&updater->lock);
	updater->is_stopping = true;
	TAILQ_CONCAT(&updater->ready, &updater->gathering, state_link);
	for (struct queue *queue = TAILQ_FIRST(&updater->ready); queue != NULL; queue = next) {
		next = TAILQ_NEXT(queue, state_link);
		abandon(queue, &failed);
	}
	TAILQ_INIT(&updater->ready);
	ary_cond_broadcast(&updater->work);
	ary_mutex_unlock(&updater->lock);
	answer(&failed);
	for (size_t i = 0; i < updater->thread_count; i++)
		ary_thread_join(&updater->threads[i]);
}

void ary_updater_destroy(struct ary_updater *updater)
{
	ary_cond_release(&updater->work);
	ary_mutex_release(&updater->lock);
	free(updater);
}
