/* SPDX-License-Identifier: MIT */
#include "store/core/read_pool.h"

#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "store/core/state.h"

void ary_read_pool_init(struct ary_read_pool *pool)
{
	ary_mutex_init(&pool->lock);
	ary_cond_init(&pool->work);
	for (size_t i = 0; i < ARY_READ_CLASSES; i++)
		STAILQ_INIT(&pool->queues[i].jobs);
}

void ary_read_pool_release(struct ary_read_pool *pool)
{
	ary_mutex_lock(&pool->lock);
	pool->is_stopping = true;
	size_t count = pool->thread_count;
	ary_cond_broadcast(&pool->work);
	ary_mutex_unlock(&pool->lock);
	for (size_t i = 0; i < count; i++)
		ary_thread_join(&pool->threads[i]);
	ary_cond_release(&pool->work);
	ary_mutex_release(&pool->lock);
}

uint64_t ary_read_pool_submitted(struct ary_read_pool *pool)
{
	ary_mutex_lock(&pool->lock);
	uint64_t submitted = pool->submitted;
	ary_mutex_unlock(&pool->lock);
	return submitted;
}

uint64_t ary_read_pool_feeds_max(void)
{
	/* What the buffers grow to for a value of 1 MiB. */
	enum { FEED_BYTES = 4 * 1024 * 1024 };

	return ary_memory_cap(ARY_MEMORY_FEED_READS) / FEED_BYTES;
}

/* Each slot needs a thread, and a page also has a MiB or two of text. */
static size_t slots_max(size_t class)
{
	if (class == ARY_READ_RECORD)
		return (size_t)ary_min_u64(ary_memory_cap(ARY_MEMORY_RECORD_READS) >> 20,
					   ARY_READ_SLOTS);
	uint64_t slots = class == ARY_READ_FEED ? ary_read_pool_feeds_max()
						: ary_memory_cap(ARY_MEMORY_PAGE_READS) >> 20;
	return (size_t)ary_min_u64(ary_max_u64(slots, 1), ARY_READ_BULK_SLOTS);
}

/* Returns a queue whose first job may start now, within the limits on running jobs. Returns NULL if
 * there is none. */
static struct ary_read_queue *find_ready_locked(struct ary_read_pool *pool)
	ARY_REQUIRES(&pool->lock)
{
	for (size_t i = 0; i < ARY_READ_CLASSES && pool->slots < ARY_READ_SLOTS; i++)
		if (!STAILQ_EMPTY(&pool->queues[i].jobs) && pool->queues[i].slots < slots_max(i))
			return &pool->queues[i];
	return NULL;
}

/* Removes the first job from QUEUE, and returns it. The job now occupies one of the pool's slots,
 * which limit the number of jobs in progress. */
static struct ary_read_job *take_locked(struct ary_read_pool *pool, struct ary_read_queue *queue)
	ARY_REQUIRES(&pool->lock)
{
	struct ary_read_job *job = STAILQ_FIRST(&queue->jobs);
	STAILQ_REMOVE_HEAD(&queue->jobs, link);
	queue->waiting--;
	queue->slots++;
	pool->slots++;
	return job;
}

/* Waits for a job that may start, and returns it. Returns NULL if the pool is stopping; the calling
 * thread must then end. */
static struct ary_read_job *next_job(struct ary_read_pool *pool)
{
	struct ary_read_queue *queue;
	ary_mutex_lock(&pool->lock);
	while ((queue = find_ready_locked(pool)) == NULL && !pool->is_stopping)
		ary_cond_wait(&pool->work, &pool->lock);
	struct ary_read_job *job = queue != NULL ? take_locked(pool, queue) : NULL;
	ary_mutex_unlock(&pool->lock);
	return job;
}

static void run(void *context)
{
	ary_pressure_guard_thread(ARY_CLAIM_READ_MS);
	for (struct ary_read_job *job = next_job(context); job != NULL; job = next_job(context))
		job->run(job->context);
}

/* Starts another thread if more jobs could run at once than there are threads. */
static void grow_locked(struct ary_read_pool *pool) ARY_REQUIRES(&pool->lock)
{
	uint64_t wanted = 0;
	for (size_t i = 0; i < ARY_READ_CLASSES; i++)
		wanted +=
			ary_min_u64(pool->queues[i].waiting + pool->queues[i].slots, slots_max(i));
	if (pool->thread_count < ary_min_u64(wanted, ARY_READ_SLOTS) &&
	    ary_thread_start(&pool->threads[pool->thread_count], "reader", run, pool, NULL) ==
		    ARY_OK)
		pool->thread_count++;
}

void ary_read_job_submit(struct ary_store *store, struct ary_read_job *job)
{
	struct ary_read_pool *pool = &store->read_pool;
	struct ary_read_queue *queue = &pool->queues[job->class];
	job->store = store;
	ary_mutex_lock(&pool->lock);
	STAILQ_INSERT_TAIL(&queue->jobs, job, link);
	queue->waiting++;
	pool->submitted++;
	grow_locked(pool);
	struct ary_read_job *own = pool->thread_count == 0 ? take_locked(pool, queue) : NULL;
	ary_mutex_unlock(&pool->lock);
	if (own != NULL)
		own->run(own->context);
	else
		ary_cond_signal(&pool->work);
}

void ary_read_job_finish(struct ary_read_job *job)
{
	struct ary_read_pool *pool = &job->store->read_pool;
	ary_mutex_lock(&pool->lock);
	pool->queues[job->class].slots--;
	pool->slots--;
	if (find_ready_locked(pool) != NULL)
		ary_cond_signal(&pool->work);
	ary_mutex_unlock(&pool->lock);
}
