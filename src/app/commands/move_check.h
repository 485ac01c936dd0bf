/* SPDX-License-Identifier: MIT */
/* Preflight checks of the command move, made before a prefix changes its owner. No check changes a
 * store. Each can also fail like ary_transfer_run. */
#ifndef ARY_APP_COMMANDS_MOVE_CHECK_H
#define ARY_APP_COMMANDS_MOVE_CHECK_H

#include "app/client/shard.h"

/* Checks that TARGET is ready and can accept PREFIX. Fails with CONFLICT if it would refuse. */
ARY_MUST_CHECK enum ary_status ary_move_check_target(struct ary_shard_client *target,
						     struct ary_bytes prefix,
						     struct ary_error *err);

/* Checks that SOURCE really owns PREFIX. A store without a placement map claims all keys, even if
 * it has merely lost its disk. Fails with CONFLICT if SOURCE has no map, and TARGET's map names an
 * owner of PREFIX. */
ARY_MUST_CHECK enum ary_status ary_move_check_source(const struct ary_shard_client *source,
						     const struct ary_shard_client *target,
						     struct ary_bytes prefix,
						     struct ary_error *err);

/* Checks that SOURCE and TARGET have the same tokens; fails with CONFLICT if not. If one of them is
 * too old to report its tokens, compares only the caller's own token, and warns. */
ARY_MUST_CHECK enum ary_status ary_move_check_tokens(struct ary_shard_client *source,
						     struct ary_shard_client *target,
						     struct ary_error *err);

/* Probes a route: makes SHARD proxy a request to the shard that SHARD's map names for EXPECTED's
 * prefix. Returns:
 * - OK if that shard replies with the state and move number of EXPECTED.
 * - CONFLICT if it replies with another state or move number.
 * - DENIED if it refuses the token.
 * - BUSY if SHARD cannot reach it.
 * - UNSUPPORTED if SHARD is too old to probe. */
ARY_MUST_CHECK enum ary_status ary_move_check_route(struct ary_shard_client *shard,
						    const struct ary_placement *expected,
						    struct ary_error *err);

#endif
