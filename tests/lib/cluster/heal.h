/* SPDX-License-Identifier: MIT */
/* Repair without a network: the steps by which src/cluster/repair replaces the damaged segments of
 * a node with a copy of another node's.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CLUSTER_HEAL_H
#define ARY_TESTS_LIB_CLUSTER_HEAL_H

#include "cluster/repair/install_copy.h"
#include "lib/cluster/sim_node.h"

/* The cluster id in the file NODE until the copy is complete. After that, NODE has the copy's
 * `cluster`. */
enum { HEAL_DAMAGED = 1 };

/* A copy of the store, as a healthy node sends it. */
struct heal_copy {
	struct sim_disk files; /* only segments */
	uint64_t head;	       /* `files` have all records up to this seq */
	uint64_t cluster;      /* a cluster id; tells the copies apart */
	struct model model;    /* of the sending node */
};

/* Copies the segments and the model of NODE, whose store is open, to OUT. OUT must be all zero
 * except for its `cluster`. */
void heal_copy_take(struct sim_node *node, struct heal_copy *out);
void heal_copy_release(struct heal_copy *copy);

/* The state of the repair during one run of the damaged node's process. */
struct heal {
	struct ary_env *env;
	struct ary_node node;
	struct ary_surviving_tail surviving_tail;
};

/* Begins the repair: finds the surviving tail in the damaged segments, or in the file KEPT if a
 * copy was interrupted. */
enum ary_status heal_start(struct heal *heal, struct ary_env *env, struct ary_error *err);

/* Whether the healthy node would send COPY: it must leave no gap before the surviving tail. */
bool heal_accepts(const struct heal *heal, const struct heal_copy *copy);

/* Replaces the damaged segments by COPY. May be called again after a failure. */
enum ary_status heal_finish(struct heal *heal, const struct heal_copy *copy, struct ary_error *err);

#endif
