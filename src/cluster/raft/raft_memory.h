/* SPDX-License-Identifier: MIT */
/* The allocator for libraft. When an allocation fails, libraft frees some blocks twice, depending
 * on where that happens. So this allocator never fails: it ends the program instead. libraft needs
 * little: a few bytes for each entry that followers may lack.
 *
 * Each entry given to libraft must point to a block of memory, its batch. Whether libraft frees the
 * batch depends on the event. Our entries have no payload, so they all share one dummy batch, which
 * the allocator never frees.
 *
 * Threads: any. */
#ifndef ARY_CLUSTER_RAFT_RAFT_MEMORY_H
#define ARY_CLUSTER_RAFT_RAFT_MEMORY_H

#ifdef ARY_HAS_CLUSTER

/* libraft requires the `batch` field of each entry to point to the memory block that holds the
 * entry. All our entries point to this dummy, which is never freed. */
extern char ary_raft_batch;

/* Installs the allocator. Call this before libraft is used. */
void ary_raft_memory_init(void);

#endif

#endif
