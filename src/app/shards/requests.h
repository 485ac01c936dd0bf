/* SPDX-License-Identifier: MIT */
/* Requests that several commands send to a shard. Each can also fail like
 * ary_transfer_run.
 *
 * Threads: one for each shard client. */
#ifndef ARY_APP_SHARDS_REQUESTS_H
#define ARY_APP_SHARDS_REQUESTS_H

#include "app/client/shard.h"

/* Checks that SHARD can reach the other shard that its placement of the prefix in EXPECTED names,
 * by making SHARD proxy a request. That shard must have the `store` of EXPECTED. If EXPECTED or the
 * reply has no ID, it must have the state and the migration number of EXPECTED. Returns:
 * - OK if it has.
 * - CONFLICT if it has not.
 * - DENIED if it refuses the token.
 * - BUSY if SHARD cannot reach it.
 * - UNSUPPORTED if SHARD runs a version that is too old for this check. */
ARY_MUST_CHECK enum ary_status ary_shards_check_route(struct ary_shard_client *shard,
						      const struct ary_placement *expected,
						      struct ary_error *err);

/* As ary_shards_check_route: checks that SHARD reaches OTHER by ROUTE, its route for PREFIX.
 * Returns OK without a check if SHARD is too old for it, or if one of several nodes of ROUTE is
 * frozen. */
ARY_MUST_CHECK enum ary_status ary_shards_probe(struct ary_shard_client *shard,
						struct ary_bytes prefix,
						const struct ary_placement *route,
						const struct ary_shard_client *other,
						struct ary_error *err);

/* Deletes the keys with PREFIX from SHARD, which does not own them, by a Reset line. SHARD refuses
 * unless they are left over from migration number MOVE. */
ARY_MUST_CHECK enum ary_status ary_shards_remove_copy(struct ary_shard_client *shard,
						      struct ary_bytes prefix, uint64_t move,
						      struct ary_error *err);

#endif
