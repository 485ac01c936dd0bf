/* SPDX-License-Identifier: MIT */
/* One cluster node on a simulated disk, without its peers: the caller decides which node is the
 * leader, and what is committed. A model knows what the node has confirmed, and each open compares
 * the store with the model.
 *
 * All functions that return false have noted a failure in `why`.
 * Threads: one, apart from the store's own. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_NODE_H
#define ARY_TESTS_LIB_CLUSTER_SIM_NODE_H

#include "lib/cluster/model.h"
#include "lib/sim/crash.h"
#include "store/store.h"

/* What becomes of the groups of a leader. */
enum sim_node_fate {
	SIM_NODE_COMMITTED,
	SIM_NODE_UNCERTAIN, /* another machine leads before they are committed */
	SIM_NODE_CANCELLED, /* nobody has got them */
};

/* What the machine is doing, for bugs that concern only that. */
enum sim_node_work {
	SIM_NODE_OTHER_WORK,
	SIM_NODE_APPENDS,
	SIM_NODE_CUTS,
	SIM_NODE_VOTES,
};

struct sim_node;

/* What stands between the store and the simulated disk: a seeded bug. */
typedef enum sim_verdict (*sim_node_bug)(const struct sim_node *node, struct sim_call *call);

struct sim_node {
	struct sim_env sim;
	struct ary_store_options options;
	struct ary_replicator replicator;
	struct ary_members members;
	struct ary_store *store; /* NULL: not open */
	struct model model;
	struct sim_random random;
	sim_node_bug bug; /* or NULL */
	_Atomic(enum sim_node_work) work;
	_Atomic bool is_leader;
	uint64_t led_term; /* in which it has led last; nobody else leads in it */
	enum sim_node_fate fate;
	bool stays;		   /* a cancelled group does not end the lead */
	bool fail_write;	   /* the next records do not fit on the disk */
	uint64_t room;		   /* how much of them does, modulo their size */
	bool fail_sync;		   /* the next sync of a log fails */
	struct ary_upload *upload; /* of a client of this machine; owned */
	uint64_t upload_parts;
	bool upload_ended;
	bool failed;
	char why[MODEL_WHY_BYTES];
};

/* A new machine with an empty disk, which is about to found a cluster. SEED decides its sizes. */
void sim_node_init(struct sim_node *node, uint64_t seed);
/* A machine with the same promises as OTHER on DISK (taken). */
void sim_node_restore(struct sim_node *node, const struct sim_node *other, struct sim_disk *disk,
		      uint64_t seed);
void sim_node_release(struct sim_node *node);

bool sim_node_fail(struct sim_node *node, const char *format, ...) ARY_PRINTF(2, 3);

/* What becomes of CALL, which the model notes. */
enum sim_verdict sim_node_judge(struct sim_node *node, struct sim_call *call);

/* Opens the store, and compares all that it holds, TERM and NODE with the model. */
bool sim_node_open(struct sim_node *node);
bool sim_node_close(struct sim_node *node);
/* Ends the store as a killed process would. CUTS: the power fails, too. */
void sim_node_kill(struct sim_node *node, bool cuts);

/* Waits until the commit thread has nothing to do. */
void sim_node_wait_idle(struct sim_node *node);

/* Compares the keys of the open store with the model. */
bool sim_node_check(struct sim_node *node);

bool sim_node_vote(struct sim_node *node, uint64_t term, uint64_t member);
bool sim_node_write_node_file(struct sim_node *node, uint64_t lost);
/* What the store said of itself before it was shared counts as stored. */
bool sim_node_read_node_file(struct sim_node *node);

/* Appends LINES, records of another machine, and syncs them. After a fault that was ordered, they
 * may be missing. */
bool sim_node_append(struct sim_node *node, struct ary_bytes lines);
bool sim_node_commit(struct sim_node *node, uint64_t seq);
bool sim_node_cut(struct sim_node *node, uint64_t seq);

/* Begins a new term as the leader. */
bool sim_node_become_leader(struct sim_node *node);

#endif
