/* SPDX-License-Identifier: MIT */
/* libraft's *trail*: the terms of the entries that it knows, with one record for each term. It
 * begins after libraft's snapshot index, whose own term is known too. A follower that lacks the
 * entry at that index gets InstallSnapshot.
 *
 * libraft counts the trail's entries in 32 bits, so raft.c trims it. And libraft can only fill it
 * from an array of all entries, with 40 bytes for each. So this file writes the records itself.
 *
 * Threads: one. */
#ifndef ARY_CLUSTER_RAFT_TRAIL_H
#define ARY_CLUSTER_RAFT_TRAIL_H

#ifdef ARY_HAS_CLUSTER

#include <raft.h>
#include <stdint.h>

#include "cluster/raft/indexes.h"
#include "store/core/replicator.h"

/* Replaces TRAIL by the terms of the entries of LOG. Of the committed entries after the base of
 * LOG, it gets at most the last ENTRIES_MAX. INDEXES has the Jump entries of LOG. */
void ary_trail_fill(struct raft_trail *trail, const struct ary_replicated_log *log,
		    const struct ary_indexes *indexes, uint64_t entries_max);

#endif

#endif
