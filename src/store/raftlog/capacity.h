/* SPDX-License-Identifier: MIT */
/* How many more entries a node can hold (store/core/room.h).
 *
 * Threads: the commit thread, except where a function says otherwise. */
#ifndef ARY_STORE_RAFTLOG_CAPACITY_H
#define ARY_STORE_RAFTLOG_CAPACITY_H

#include "store/core/state.h"

/* Returns the room of this node. Takes time for each segment. */
struct ary_room ary_capacity_measure(struct ary_store *store);

/* Whether a follower may append LINES, the leader's entries, now. Frees disk space for them. */
bool ary_capacity_admit(struct ary_store *store, struct ary_bytes lines);

/* Estimates the size of the committed entries after SEQ, which is not below the log's base. */
uint64_t ary_capacity_bytes_after(const struct ary_store *store, uint64_t seq);

/* Returns the size of all Rm and Expire records in the log. Threads: any. */
uint64_t ary_capacity_tombstone_bytes(struct ary_store *store);

#endif
