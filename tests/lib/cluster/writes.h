/* SPDX-License-Identifier: MIT */
/* Random records: as the leader of a cluster sends them to a follower, and as clients write them to
 * the leader.
 *
 * Threads: one, apart from the store's own. */
#ifndef ARY_TESTS_LIB_CLUSTER_WRITES_H
#define ARY_TESTS_LIB_CLUSTER_WRITES_H

#include "lib/cluster/sim_node.h"

/* Appends to OUT some random records that can follow the log of NODE: values, removals, batches,
 * parts of large values, and Jumps. Unless TERM is 0, the first record begins that term. */
void cluster_writes_make(struct sim_node *node, uint64_t term, struct ary_buf *out);

/* Submits random client writes to NODE, the leader. Some are restored from another store, and so
 * cause a Jump. The node's `fate` decides their outcome. False: a write got a wrong result. */
bool cluster_writes_send(struct sim_node *node);

#endif
