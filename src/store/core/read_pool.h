/* SPDX-License-Identifier: MIT */
/* The reader threads: a thread pool for cold reads, so that no event loop waits for the disk. An
 * event loop reads only from the page cache (read.h), and submits a job if it gets WOULD_BLOCK.
 *
 * While memory is short, there are fewer slots. A long record then counts as cold, so that it is
 * charged before it is read (listed.h).
 *
 * A job holds a slot from the start of its run until its owner has taken the result. So the slots
 * also limit the memory of results. Threads start when they are first needed.
 *
 * Lists and feeds may each take 8 of the 32 slots. Short reads turn readahead off for their
 * file, and scans turn it on.
 *
 * Threads: any. */
#ifndef ARY_STORE_CORE_READ_POOL_H
#define ARY_STORE_CORE_READ_POOL_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "env/thread.h"

struct ary_store;

/* The kinds of read jobs; each has its own queue. Jobs for listings and feeds may use only a few of
 * the pool's slots, so they cannot starve reads of one record. Within that limit they have
 * priority, so that they do not starve either. */
enum ary_read_class {
	ARY_READ_PAGE,	 /* reads the records of a page of a listing */
	ARY_READ_FEED,	 /* reads the log for a watcher that is behind */
	ARY_READ_RECORD, /* reads a value or a part, or the latest changes */
	ARY_READ_CLASSES,
};

enum {
	ARY_READ_SLOTS = 32, /* the most read jobs at once, and so the most reader threads */
	/* the most jobs at once of class PAGE, and as many of class FEED */
	ARY_READ_BULK_SLOTS = 8,
};

/* How many watchers' feeds may have read buffers at once, by the memory cap. May be 0. */
uint64_t ary_read_pool_feeds_max(void);

/* One cold read. The caller allocates it, and the pool borrows it until ary_read_job_finish. */
struct ary_read_job {
	void (*run)(void *context); /* called once, on a reader thread */
	void *context;
	enum ary_read_class class;
	struct ary_store *store;	 /* private */
	STAILQ_ENTRY(ary_read_job) link; /* private */
};

/* Private to read_pool.c. */
struct ary_read_queue {
	STAILQ_HEAD(ary_read_job_list, ary_read_job) jobs;
	size_t waiting;
	size_t slots; /* jobs of this queue that are started and not finished */
};

/* The pool, embedded in struct ary_store. */
struct ary_read_pool {
	struct ary_mutex lock; /* guards all that follows */
	struct ary_cond work;
	struct ary_read_queue queues[ARY_READ_CLASSES];
	size_t slots; /* number of jobs that are started and not finished */
	uint64_t submitted;
	bool is_stopping;
	size_t thread_count;
	struct ary_thread threads[ARY_READ_SLOTS];
};

void ary_read_pool_init(struct ary_read_pool *pool);

/* Ends the threads. All jobs must be finished. */
void ary_read_pool_release(struct ary_read_pool *pool);

/* How many jobs were submitted so far. */
uint64_t ary_read_pool_submitted(struct ary_read_pool *pool);

/* Queues JOB. If the system cannot start even one thread, JOB runs before this returns. */
void ary_read_job_submit(struct ary_store *store, struct ary_read_job *job);

/* Ends JOB, so that it no longer counts against the pool's limit of concurrent jobs
 * (ARY_READ_SLOTS). Call this once: during the job's `run` or after it. */
void ary_read_job_finish(struct ary_read_job *job);

#endif
