/* SPDX-License-Identifier: MIT */
/* A node with a replicated store, but without Raft: the test decides which node is the leader, and
 * what is committed.
 *
 * Threads: one, apart from the store's own. */
#ifndef ARY_TESTS_LIB_CLUSTER_NODE_H
#define ARY_TESTS_LIB_CLUSTER_NODE_H

#include "lib/store/fixture.h"
#include "store/core/replicator.h"

struct node {
	struct store_test test;
	struct ary_replicator replicator;
	struct ary_members members;
	bool has_joined; /* its store is a shared one already */
	_Atomic bool is_leader;
	bool loses;		/* the groups that it writes are not committed */
	struct ary_buf sent;	/* what it has sent since the last machine_forget; owned */
	uint64_t sent_last;	/* the seq of the last of them */
	struct ary_error error; /* of the last call that could not be done */
};

/* Makes a store on one machine only, as setup; machine_found makes it a shared one. */
void node_begin(struct node *node);
void node_end(struct node *node);

/* Opens the store; if it is not shared yet, this machine founds a cluster of two. It must work. */
void node_open(struct node *node);
void node_reopen(struct node *node);

/* Makes OTHER, which has no files yet, a copy of the closed store of NODE, and opens neither. */
void node_copy(const struct node *node, struct node *other);

/* Lets NODE lead in TERM. The record that begins it is committed at once, and sent. */
void node_become_leader(struct node *node, uint64_t term);
void node_become_follower(struct node *node);

/* Gives OTHER, which follows, all records that NODE has sent. They are not committed there. */
void node_deliver(struct node *node, struct node *other);
void node_commit(struct node *node, uint64_t seq);
void node_cut(struct node *node, uint64_t seq);

/* What the log has. */
void node_describe(struct node *node, struct ary_replicated_log *out);

/* As the functions above, while calls may fail: each returns how it ended. `take` is given what
 * another machine has sent, up to LAST. */
enum ary_status node_try_open(struct node *node);
enum ary_status node_try_become_leader(struct node *node, uint64_t term);
enum ary_status node_try_append(struct node *node, struct ary_bytes lines, uint64_t last);
enum ary_status node_try_commit(struct node *node, uint64_t seq);
enum ary_status node_try_cut(struct node *node, uint64_t seq);
/* Reads all records after SEQ, a few at a time, as for a machine that lacks them. */
enum ary_status node_try_read(struct node *node, uint64_t seq);

#endif
