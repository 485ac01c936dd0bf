/* SPDX-License-Identifier: MIT */
/* Preflight checks of the command move, made before a prefix changes its owner. No check changes a
 * store. Each can also fail like ary_transfer_run. */
#ifndef ARY_APP_MOVE_MOVE_CHECK_H
#define ARY_APP_MOVE_MOVE_CHECK_H

#include "app/client/shard.h"

/* Checks that SOURCE owns all keys with PREFIX, and that TARGET has no copy of a part of them.
 * Fails with CONFLICT if not. */
ARY_MUST_CHECK enum ary_status ary_move_check_parts(const struct ary_shard_client *source,
						    const struct ary_shard_client *target,
						    struct ary_bytes prefix, struct ary_error *err);

/* Refuses, with CONFLICT, a move that would overwrite the last copy of some keys. That happens if
 * they once moved from TARGET to SOURCE, and SOURCE has since lost its data (an empty map). */
ARY_MUST_CHECK enum ary_status ary_move_check_last_copy(const struct ary_shard_client *source,
							const struct ary_shard_client *target,
							struct ary_bytes prefix,
							struct ary_error *err);

/* Checks that TARGET is ready and can accept PREFIX. Fails with CONFLICT if it would refuse. */
ARY_MUST_CHECK enum ary_status ary_move_check_target(struct ary_shard_client *target,
						     struct ary_bytes prefix,
						     struct ary_error *err);

/* If TARGET is a cache, warns of that. Unless FORCE, then reads the keys with PREFIX from SOURCE,
 * and fails with TOO_LARGE if they would nearly fill the cache. A cache cannot evict incoming keys,
 * so it would evict all its own keys, and then refuse every write. */
ARY_MUST_CHECK enum ary_status ary_move_check_cache(const struct ary_shard_client *source,
						    struct ary_shard_client *target,
						    struct ary_bytes prefix, bool force,
						    struct ary_error *err);

/* Returns what to do after the copy to TARGET has failed with STATUS. */
const char *ary_move_check_advise(struct ary_shard_client *target, enum ary_status status);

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

#endif
