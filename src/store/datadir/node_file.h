/* SPDX-License-Identifier: MIT */
/* The persistent identity and Raft state of a node, in two small files. NODE has the id of the
 * store, and in a cluster also that of the node. TERM has Raft's currentTerm and votedFor, and
 * exists only in a cluster. Each file is replaced atomically and durably. See FORMAT.md.
 *
 * Threads: one at a time for each file. */
#ifndef ARY_STORE_DATADIR_NODE_FILE_H
#define ARY_STORE_DATADIR_NODE_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"

/* The contents of NODE. All zero: the file does not exist. */
struct ary_node {
	/* The node's id. A node that starts with an empty data directory gets a new id. Equals
	 * `store_id` if the node was never started in a cluster. */
	uint64_t id;
	uint64_t cluster; /* the cluster's id; 0: the node has not joined one yet */
	bool is_copying;  /* the node must copy the store of another node */
	/* with `is_copying`: the copy has not yet replaced the node's own segments */
	bool has_own_log;
	/* the node's previous id, if it lost acknowledged records and took a new id; else 0 */
	uint64_t lost_id;
	uint64_t store_id;  /* the store's id while it belongs to no cluster; 0: none */
	uint64_t source_id; /* the node with which an unfinished copy can resume; 0: none */
};

/* Returns the id of the store that NODE belongs to, or 0 if it has none. All nodes of a cluster
 * have the same store id. */
static inline uint64_t ary_node_store_id(const struct ary_node *node)
{
	return node->cluster != 0 ? node->cluster : node->store_id;
}

struct ary_vote {
	uint64_t term;
	uint64_t voted_for; /* id of the member that got the vote in `term`; 0: none yet */
};

/* These two functions read the files NODE and TERM. *OUT is all zero if the file does not exist.
 * CORRUPT if the file is damaged, because the node could then vote twice; the error text says what
 * to do. IO, NO_MEMORY. ary_vote_read syncs the directory first, so the vote that it returns is
 * durable. */
ARY_MUST_CHECK enum ary_status ary_node_read(struct ary_dir *root, struct ary_node *out,
					     struct ary_error *err);
ARY_MUST_CHECK enum ary_status ary_vote_read(struct ary_dir *root, struct ary_vote *out,
					     struct ary_error *err);

/* Fails with INVALID if NODE, that of the directory PATH, says that a copy from another node was
 * interrupted. PATH then has only some of the segments, but may look like a whole store. */
ARY_MUST_CHECK enum ary_status ary_node_check_whole(const struct ary_node *node, const char *path,
						    struct ary_error *err);

/* Generates a random id for a node or a cluster. IO. */
ARY_MUST_CHECK enum ary_status ary_node_random_id(struct ary_env *env, uint64_t *out,
						  struct ary_error *err);

/* These two functions replace the files NODE (the node's identity) and TERM (the Raft term and
 * vote). After a failure, the file may have the old or the new contents. */
ARY_MUST_CHECK enum ary_status ary_node_write(struct ary_dir *root, const struct ary_node *node,
					      struct ary_error *err);
ARY_MUST_CHECK enum ary_status ary_vote_write(struct ary_dir *root, const struct ary_vote *vote,
					      struct ary_error *err);

/* Reserves the disk space for all later votes, if there is some. ary_vote_write does so too. */
void ary_vote_reserve(struct ary_dir *root);

#endif
