/* SPDX-License-Identifier: MIT */
/* The command move: live migration of a prefix to another shard. Each shard refuses a step that is
 * out of order (store/placement/migration.c), so an interrupted move can safely be run again.
 *
 * A route repair may run at any moment. It may drop an entry that is not moving, and give the
 * enclosing entry the higher `move` and `since`. So only a moving entry has exact numbers. Those of
 * any other entry are upper bounds.
 *
 * A function that fails describes the failure in `err` and `hint` of the move.
 * Threads: one, and that of monitor.h. */
#ifndef ARY_APP_MOVE_MOVE_PRIVATE_H
#define ARY_APP_MOVE_MOVE_PRIVATE_H

#include "app/client/shard.h"
#include "app/command.h"

/* The most shards that a request passes from --server to the owner. */
enum { ARY_MOVE_PATH_MAX = 8 };

struct ary_move {
	const struct ary_config *config;
	struct ary_bytes prefix;
	struct ary_shard_client server; /* --server */
	struct ary_shard_client target;
	/* The shards from `server` to the prefix's owner. A route to the target leads to `target`.
	 * The others are in `hops`, at the same index. */
	struct ary_shard_client *path[ARY_MOVE_PATH_MAX];
	struct ary_shard_client hops[ARY_MOVE_PATH_MAX];
	size_t count;
	/* the shard of `path` that the last one names as the owner; NULL: the path is not a loop */
	const struct ary_shard_client *named_again;
	struct ary_shard_client *source; /* the shard of `path` that gives the prefix away */
	uint64_t number;
	uint64_t copied;  /* the target has all changes up to this seq of the source */
	uint64_t held_ms; /* when the source began to refuse writes; 0: it has not */
	bool has_cluster; /* a shard is a cluster, which outlives one of its nodes */
	bool is_raced;	  /* a late step, a repair or a rollback may have changed a map */
	/* The target's routes lead to the source's store ID, but at another address. */
	bool may_have_twin;
	/* The addresses of the last copy's source, as text; owned, or NULL. After a lost reply
	 * to the takeover, the path may end at the target without it. */
	char *source_urls;
	unsigned copies;	 /* how often the copy has begun */
	uint64_t retry_until_ms; /* 0: nothing has failed since the last progress */
	struct ary_error err;
	const char *hint; /* what to do about `err`; may be NULL */
};

/* ---- path.c ---- */

/* Reads the maps from `server` along the prefix's routes, and sets `path`. After OK, its last shard
 * owns the prefix. After a failure, `path` has the shards that were read. */
ARY_MUST_CHECK enum ary_status ary_move_follow(struct ary_move *move);

/* Closes the `hops`, and empties `path`. */
void ary_move_release_path(struct ary_move *move);

/* Returns the entry of exactly the prefix in SHARD's map, or NULL. */
const struct ary_placement *ary_move_entry(const struct ary_move *move,
					   const struct ary_shard_client *shard);

/* Returns the entry in which SHARD has given the prefix away but kept its old copy, or NULL. */
const struct ary_placement *ary_move_old_copy(const struct ary_move *move,
					      const struct ary_shard_client *shard);

/* Whether FROM has given the prefix to TO, and TO has yet to take it over. */
bool ary_move_is_handed_over(const struct ary_move *move, const struct ary_shard_client *from,
			     const struct ary_shard_client *to);

/* Follows the target's routes for the prefix, and fails with CONFLICT if they lead to an owner
 * other than `source`. A shard that does not reply ends the search. Sets `may_have_twin`. A copy of
 * a directory has the same store ID, so only a call after step 1, IS_ANNOUNCED, detects it. */
ARY_MUST_CHECK enum ary_status ary_move_check_owner(struct ary_move *move, bool is_announced);

/* ---- steps.c ---- */

/* Prints the prefix, as the subject of a sentence. */
void ary_move_show_prefix(const struct ary_move *move);

/* Sends STEP to SHARD, for the prefix. */
ARY_MUST_CHECK enum ary_status ary_move_send(struct ary_move *move, struct ary_shard_client *shard,
					     struct ary_placement step);

/* Returns the step of this move in which STATE names the shard OTHER, with COPIED. */
struct ary_placement ary_move_step(const struct ary_move *move, enum ary_placement_state state,
				   const struct ary_shard_client *other, uint64_t copied);

/* Steps 1 and 2: sets `number`, and checks that the shards reach each other. A failure withdraws
 * the move. */
ARY_MUST_CHECK enum ary_status ary_move_begin(struct ary_move *move);

/* Cancels the move on both shards, as far as they reply, and keeps `err`. */
void ary_move_withdraw(struct ary_move *move);

/* Step 6: the target takes the prefix over. */
ARY_MUST_CHECK enum ary_status ary_move_take_over(struct ary_move *move);

/* Steps 7 and 8: removes the old copy from SHARD, if it has one. The caller has seen that the keys
 * of move NUMBER have an owner; the old copy of another move stays. May be repeated. */
ARY_MUST_CHECK enum ary_status ary_move_drop_old_copy(struct ary_move *move,
						      struct ary_shard_client *shard,
						      uint64_t number);

/* Makes TARGET abandon and remove its copy for move NUMBER, if it has one. The caller has seen that
 * this move cannot succeed. */
ARY_MUST_CHECK enum ary_status ary_move_abandon(struct ary_move *move,
						struct ary_shard_client *target, uint64_t number);

/* As ary_move_abandon, for the move that BEGUN, an entry of a source, describes. Only warns. */
void ary_move_abandon_target(struct ary_move *move, const struct ary_placement *begun);

/* ---- rounds.c ---- */

/* Steps 3 to 6: copies the prefix in rounds, until the target has taken it over. */
ARY_MUST_CHECK enum ary_status ary_move_run_rounds(struct ary_move *move);

/* ---- abort.c ---- */

/* --cancel: ends a move in which `server` is the source or the target, before the handover. */
ARY_MUST_CHECK enum ary_status ary_move_cancel(struct ary_move *move);

/* --take-back: makes `server` the owner again, while it has its old copy. */
ARY_MUST_CHECK enum ary_status ary_move_take_back(struct ary_move *move);

#endif
