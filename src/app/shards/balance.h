/* SPDX-License-Identifier: MIT */
/* Rebalancing plan: chooses prefixes whose moves balance the shards by bytes. It changes nothing.
 *
 * Greedy: the fullest shard gives the emptiest one the subtree of its key trie that closes most of
 * the gap between them. The trie is explored on demand: a subtree that is too large is split by the
 * first character in which its keys differ. No key moves twice.
 *
 * Threads: one. Limits: each split counts the keys of one subtree once. */
#ifndef ARY_APP_SHARDS_BALANCE_H
#define ARY_APP_SHARDS_BALANCE_H

#include "app/shards/topology.h"

/* Shards are balanced if each is within this share of the mean. */
enum { ARY_BALANCE_TOLERANCE_PERCENT = 15 };

struct ary_balance_shard {
	struct ary_shard_client *client; /* borrowed */
	bool is_new;			 /* has no keys, and gets no request */
	uint64_t bytes_before;
	uint64_t bytes; /* after the moves */
	bool is_stuck;	/* private: has nothing left to give */
};

/* Some keys of one shard (sizes.h). Shards are indexes into the plan's `shards`. */
struct ary_balance_subtree {
	struct ary_buf prefix;
	uint64_t bytes;
	size_t source;
	size_t target; /* only of a move */
	/* Private. */
	bool can_move;
	bool can_split;
};

/* The caller sets `client` and `is_new` of each shard, `shard_count` and `moves_max`, and zeroes
 * the rest. */
struct ary_balance {
	struct ary_balance_shard shards[ARY_TOPOLOGY_SHARDS_MAX];
	size_t shard_count;
	size_t moves_max; /* at most ARY_PLACEMENT_COUNT_MAX */
	struct ary_balance_subtree moves[ARY_PLACEMENT_COUNT_MAX];
	size_t move_count;
	uint64_t mean_bytes;
	/* Private. */
	struct ary_balance_subtree *subtrees; /* that have not moved */
	size_t subtree_count;
	size_t subtree_capacity;
	size_t probes;
};

/* Fills PLAN. No shard may take part in a move. Release PLAN in any case. Fails with NO_MEMORY, and
 * like ary_sizes_count. */
ARY_MUST_CHECK enum ary_status ary_balance_plan(struct ary_balance *plan, struct ary_error *err);

/* Whether the shards are balanced after the moves of PLAN. */
bool ary_balance_is_reached(const struct ary_balance *plan);

void ary_balance_release(struct ary_balance *plan);

#endif
