/* SPDX-License-Identifier: MIT */
/* Two small files beside the logs. NODE says which store this is, and in a cluster also which
 * machine. TERM says for whom the machine has voted, and exists only in a cluster. See
 * docs/FORMAT.md. Each is replaced as a whole, durably.
 *
 * Threads: one at a time for each file. */
#ifndef ARY_STORE_DATADIR_NODE_FILE_H
#define ARY_STORE_DATADIR_NODE_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/env.h"

/* All zero: there is no such file. */
struct ary_node {
	uint64_t id;	   /* of this copy of the store; an empty disk gets another one. The same
			   * as `store_id` if the machine was never started as one of several */
	uint64_t cluster;  /* 0: it has not joined one yet */
	bool is_copying;   /* the store of another machine is to be copied */
	bool has_own_log;  /* that has not begun, so the logs are still the machine's own */
	uint64_t lost_id;  /* its id before it lost records that it had confirmed; 0: none */
	uint64_t store_id; /* of the store while it belongs to no cluster. 0: none */
};

/* The number of the store whose machine has NODE; 0: it has none. All machines of a cluster have
 * the same one. */
static inline uint64_t ary_node_store_id(const struct ary_node *node)
{
	return node->cluster != 0 ? node->cluster : node->store_id;
}

struct ary_vote {
	uint64_t term;
	uint64_t voted_for; /* 0: none yet */
};

/* *OUT is all zero if there is no file. CORRUPT: it is damaged. Without its contents this machine
 * could vote twice, so the text says what to do. IO, NO_MEMORY. A vote that was read is durable. */
ARY_MUST_CHECK enum ary_status ary_node_read(struct ary_dir *root, struct ary_node *out,
					     struct ary_error *err);
ARY_MUST_CHECK enum ary_status ary_vote_read(struct ary_dir *root, struct ary_vote *out,
					     struct ary_error *err);

/* Draws an id for a machine or a cluster, at random. IO. */
ARY_MUST_CHECK enum ary_status ary_node_random_id(struct ary_env *env, uint64_t *out,
						  struct ary_error *err);

/* After a failure, it is unknown what the file says. */
ARY_MUST_CHECK enum ary_status ary_node_write(struct ary_dir *root, const struct ary_node *node,
					      struct ary_error *err);
ARY_MUST_CHECK enum ary_status ary_vote_write(struct ary_dir *root, const struct ary_vote *vote,
					      struct ary_error *err);

#endif
