/* SPDX-License-Identifier: MIT */
/* Group commit: this folder is the store's write path. Any thread queues a write. The commit thread
 * takes all waiting writes as one group, so that they share one append and one fsync. Between
 * groups it runs jobs for other threads, and the fsyncs of durability `interval`. commit.c begins
 * with the path of one write, and how it can fail.
 *
 * Invariants:
 * - Only the commit thread appends to the log and changes the index.
 * - A write is visible and acknowledged only after it is as durable as promised.
 * - A failed write changes nothing. Only after UNCERTAIN is the outcome unknown.
 *
 * Threads: the thread that opens or closes the store starts or stops the commit thread. Any thread
 * may call the other functions, except that the commit thread must not call ary_commit_run_job: it
 * would deadlock. */
#ifndef ARY_STORE_COMMIT_COMMIT_H
#define ARY_STORE_COMMIT_COMMIT_H

#include "store/core/state.h"

ARY_MUST_CHECK enum ary_status ary_commit_start(struct ary_store *store, struct ary_error *err);

/* Commits and answers the queued writes, then joins the commit thread. Does nothing if the thread
 * is not running. */
void ary_commit_stop(struct ary_store *store);

/* For admission control: queues WRITE, which is validated, even if the queue is full. Call this
 * only before ary_commit_stop. */
void ary_commit_enqueue(struct ary_store *store, struct ary_write *write);

/* Runs JOB on the commit thread, and waits until it has finished. */
void ary_commit_run_job(struct ary_store *store, struct ary_job *job);

/* Fails the queued writes with ERR, on this thread. The group that is being committed goes on. */
void ary_commit_refuse_queued(struct ary_store *store, const struct ary_error *err);

/* Returns the bytes of the writes that are queued or being committed. */
uint64_t ary_commit_queue_bytes(struct ary_store *store);

#endif
