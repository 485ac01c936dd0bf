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
	bool has_joined; /* the store is a replicated store already */
	_Atomic bool is_leader;
	bool may_jump;	     /* false: as if a member could not store a Jump */
	bool loses;	     /* the node's write groups get no quorum: they fail with UNCERTAIN */
	struct ary_buf sent; /* the records sent since the last node_deliver; owned */
	uint64_t sent_last;  /* the seq of the last record sent */
	struct ary_error error; /* of the last call, if it failed */
};

/* Sets up NODE without opening its store. The first node_open makes the store a replicated one. */
void node_begin(struct node *node);
void node_end(struct node *node);

/* Opens the store, or fails the test. If the store is not replicated yet, NODE founds a cluster of
 * two. */
void node_open(struct node *node);
void node_reopen(struct node *node);

/* Copies the closed store of NODE to OTHER, which has no files yet. Opens neither store. */
void node_copy(const struct node *node, struct node *other);

/* Makes NODE the leader of TERM. The record that begins the term is committed at once, and is added
 * to `sent`. */
void node_become_leader(struct node *node, uint64_t term);
void node_become_follower(struct node *node);

/* Appends all records that NODE has sent to the log of OTHER, a follower. They stay uncommitted
 * there. */
void node_deliver(struct node *node, struct node *other);
void node_commit(struct node *node, uint64_t seq);
void node_cut(struct node *node, uint64_t seq);

/* Returns what ary_raft_log_trim_terms does. */
uint64_t node_trim_terms(struct node *node);

/* Fills OUT with the state of the Raft log of NODE. */
void node_describe(struct node *node, struct ary_replicated_log *out);

/* Variants for fault injection: each returns its status and does not fail the test. node_try_append
 * appends LINES, which are a leader's records up to seq LAST. */
enum ary_status node_try_open(struct node *node);
enum ary_status node_try_become_leader(struct node *node, uint64_t term);
enum ary_status node_try_append(struct node *node, struct ary_bytes lines, uint64_t last);
enum ary_status node_try_commit(struct node *node, uint64_t seq);
enum ary_status node_try_cut(struct node *node, uint64_t seq);
/* On the leader: sets KEY to its own name, as a value that had SOURCE_SEQ in another store. */
enum ary_status node_try_restore(struct node *node, const char *key, uint64_t source_seq);
/* Reads all records after SEQ, a few at a time, as a leader does for a lagging follower. */
enum ary_status node_try_read(struct node *node, uint64_t seq);

#endif
