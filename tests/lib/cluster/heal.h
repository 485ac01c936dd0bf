/* SPDX-License-Identifier: MIT */
/* Repair without a network: the steps by which src/cluster/repair replaces the damaged segments of
 * a node with a copy of another node's.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CLUSTER_HEAL_H
#define ARY_TESTS_LIB_CLUSTER_HEAL_H

#include "cluster/repair/install_copy.h"
#include "lib/cluster/sim_node.h"

/* The cluster that NODE names before a copy is complete. After that it names the copy's. */
enum { HEAL_DAMAGED = 1 };

/* The logs that another machine sends. */
struct heal_copy {
	struct sim_disk files; /* only logs */
	uint64_t head;	       /* they have all records up to this seq */
	uint64_t cluster;      /* tells the copies apart */
	struct model model;    /* of that machine */
};

/* Takes the committed records of NODE, whose store is open. OUT has only its `cluster`. */
void heal_copy_take(struct sim_node *node, struct heal_copy *out);
void heal_copy_release(struct heal_copy *copy);

/* A start of the machine's program. */
struct heal {
	struct ary_env *env;
	struct ary_node node;
	struct ary_surviving_tail surviving_tail;
};

/* Finds out what is left of the store, or of an interrupted copy. */
enum ary_status heal_start(struct heal *heal, struct ary_env *env, struct ary_error *err);

/* Whether the other machine would send COPY. */
bool heal_accepts(const struct heal *heal, const struct heal_copy *copy);

/* Replaces the logs by COPY. After a failure, it can be called again. */
enum ary_status heal_finish(struct heal *heal, const struct heal_copy *copy, struct ary_error *err);

#endif
