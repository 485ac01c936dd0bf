/* SPDX-License-Identifier: MIT */
/* The memory of libraft. If it gets none, it frees some blocks twice, depending on where that
 * happens. So it always gets what it wants, or the program ends. It wants little: a few bytes for
 * each record that others may lack.
 *
 * Each entry that libraft gets must have a block of memory, its batch. Whether libraft frees it
 * depends on the event. Our entries have no contents, so all have the same batch, which nobody
 * frees.
 *
 * Threads: any. */
#ifndef ARY_CLUSTER_RAFT_RAFT_MEMORY_H
#define ARY_CLUSTER_RAFT_RAFT_MEMORY_H

#ifdef ARY_HAS_CLUSTER

/* The batch of all entries. */
extern char ary_raft_batch;

/* Call this before libraft is used. */
void ary_raft_memory_init(void);

#endif

#endif
