/* SPDX-License-Identifier: MIT */
/* Random records: as the leader of a cluster sends them to a follower, and as clients write them to
 * the leader.
 *
 * Threads: one, apart from the store's own. */
#ifndef ARY_TESTS_LIB_CLUSTER_WRITES_H
#define ARY_TESTS_LIB_CLUSTER_WRITES_H

#include "lib/cluster/sim_node.h"

/* Appends to OUT some records that may follow the log of NODE: values, removals, batches, and
 * parts of large values. TERM: the first of them begins this term; 0: none does. */
void cluster_writes_make(struct sim_node *node, uint64_t term, struct ary_buf *out);

/* Lets clients write something to NODE, which leads. What becomes of it is `fate`. False: a
 * write was answered wrongly. */
bool cluster_writes_send(struct sim_node *node);

#endif
