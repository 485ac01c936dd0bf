/* SPDX-License-Identifier: MIT */
/* What the command move checks before it lets a prefix change its owner. No check changes a store.
 * All of them also fail as ary_transfer_run. */
#ifndef ARY_APP_COMMANDS_MOVE_CHECK_H
#define ARY_APP_COMMANDS_MOVE_CHECK_H

#include "app/client/shard.h"

/* Whether TARGET is ready, and can take PREFIX. CONFLICT: it would refuse. */
ARY_MUST_CHECK enum ary_status ary_move_check_target(struct ary_shard_client *target,
						     struct ary_bytes prefix,
						     struct ary_error *err);

/* Whether TARGET can believe that SOURCE owns PREFIX. A store without places takes all keys for its
 * own, also if it has only lost its disk. CONFLICT. */
ARY_MUST_CHECK enum ary_status ary_move_check_source(const struct ary_shard_client *source,
						     const struct ary_shard_client *target,
						     struct ary_bytes prefix,
						     struct ary_error *err);

/* Whether SOURCE and TARGET have the same tokens. Warns if one of them is too old to say so; only
 * the caller's own token is compared then. CONFLICT. */
ARY_MUST_CHECK enum ary_status ary_move_check_tokens(struct ary_shard_client *source,
						     struct ary_shard_client *target,
						     struct ary_error *err);

/* Lets SHARD proxy a request to the other store in its place for the prefix of EXPECTED. OK: that
 * store replies, and has the state and the move of EXPECTED. CONFLICT: a store replies that has
 * not. DENIED: it refuses the token. BUSY: SHARD cannot reach it. UNSUPPORTED: SHARD is too old to
 * probe. */
ARY_MUST_CHECK enum ary_status ary_move_check_route(struct ary_shard_client *shard,
						    const struct ary_placement *expected,
						    struct ary_error *err);

#endif
