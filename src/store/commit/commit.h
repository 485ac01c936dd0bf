/* SPDX-License-Identifier: MIT */
/* The queue of writes, and the commit thread: it takes all waiting writes as one group, commits
 * them and answers them. Between groups it runs the jobs that only it may do, and the syncs of
 * `interval`. The file commit.c begins with the way of one write.
 *
 * Threads: open and close call start and stop. Any thread may call the others, except that the
 * commit thread must not call ary_commit_run_job: it would wait for itself. */
#ifndef ARY_STORE_COMMIT_COMMIT_H
#define ARY_STORE_COMMIT_COMMIT_H

#include "store/core/state.h"

ARY_MUST_CHECK enum ary_status ary_commit_start(struct ary_store *store, struct ary_error *err);

/* Commits and answers the queued writes, then ends the thread. Does nothing if it does not run. */
void ary_commit_stop(struct ary_store *store);

/* Runs JOB on the commit thread, and waits until it has finished. */
void ary_commit_run_job(struct ary_store *store, struct ary_job *job);

/* Bytes of the writes that wait or are being committed. */
uint64_t ary_commit_queue_bytes(struct ary_store *store);

#endif
