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

/* The outcome of a leader's write groups, as the test chooses it. */
enum sim_node_fate {
	SIM_NODE_COMMITTED,
	SIM_NODE_UNCERTAIN, /* the node loses its leadership before the commit */
	SIM_NODE_CANCELLED, /* the group was sent to no follower */
};

/* What the node is doing, so that a seeded bug can hit only one kind of work. */
enum sim_node_work {
	SIM_NODE_OTHER_WORK,
	SIM_NODE_APPENDS,
	SIM_NODE_CUTS,
	SIM_NODE_VOTES,
};

struct sim_node;

/* A seeded bug: a hook between the store and the simulated disk, which may skip or change CALL. */
typedef enum sim_verdict (*sim_node_bug)(const struct sim_node *node, struct sim_call *call);

struct sim_node {
	struct sim_env sim;
	struct ary_store_options options;
	struct ary_replicator replicator;
	struct ary_members members;
	struct ary_store *store; /* NULL: the store is closed */
	struct model model;
	struct sim_random random;
	sim_node_bug bug; /* NULL: no seeded bug */
	_Atomic(enum sim_node_work) work;
	_Atomic bool is_leader;
	uint64_t led_term; /* the last term in which this node was the leader */
	enum sim_node_fate fate;
	bool commits_jumps;	   /* `fate` does not apply to a Jump, which is committed */
	bool stays;		   /* the node stays the leader after a cancelled group */
	bool fail_write;	   /* the next write to a segment fails: the disk is full */
	uint64_t room;		   /* bytes that the failing write still stores, modulo its size */
	bool fail_sync;		   /* the next sync of a segment fails */
	struct ary_upload *upload; /* a client's upload in progress; owned */
	uint64_t upload_parts;
	bool upload_ended;
	bool failed;
	char why[MODEL_WHY_BYTES];
};

/* Initializes a node with an empty disk, which is about to found a cluster. SEED decides its
 * options, such as the segment size. */
void sim_node_init(struct sim_node *node, uint64_t seed);
/* Initializes NODE as OTHER after a crash: it has the options and the model of OTHER, and runs on
 * DISK (taken). */
void sim_node_restore(struct sim_node *node, const struct sim_node *other, struct sim_disk *disk,
		      uint64_t seed);
void sim_node_release(struct sim_node *node);

bool sim_node_fail(struct sim_node *node, const char *format, ...) ARY_PRINTF(2, 3);

/* Notes CALL in the model, and returns its verdict: an injected fault, the effect of `bug`, or
 * SIM_DO. */
enum sim_verdict sim_node_judge(struct sim_node *node, struct sim_call *call);

/* Opens the store, and compares its log, its keys and the files TERM and NODE with the model. */
bool sim_node_open(struct sim_node *node);
bool sim_node_close(struct sim_node *node);
/* Ends the store as a killed process would. If CUTS, the power fails, too. */
void sim_node_kill(struct sim_node *node, bool cuts);

/* Waits until the commit thread has nothing to do. */
void sim_node_wait_idle(struct sim_node *node);

/* Compares the keys of the open store with the model. */
bool sim_node_check(struct sim_node *node);

/* Checks that TERM and NODE say what was stored last, or what was being stored. */
bool sim_node_check_files(struct sim_node *node);

bool sim_node_vote(struct sim_node *node, uint64_t term, uint64_t member);
bool sim_node_write_node_file(struct sim_node *node, uint64_t lost);
/* Reads the file NODE, as the store wrote it before it was replicated, into the model. */
bool sim_node_read_node_file(struct sim_node *node);

/* Appends LINES, which are a leader's records, and syncs them. After an injected fault the records
 * may be missing. */
bool sim_node_append(struct sim_node *node, struct ary_bytes lines);
bool sim_node_commit(struct sim_node *node, uint64_t seq);
bool sim_node_cut(struct sim_node *node, uint64_t seq);

/* Begins a new term as the leader. */
bool sim_node_become_leader(struct sim_node *node);

#endif
