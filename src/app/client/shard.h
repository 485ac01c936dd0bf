/* SPDX-License-Identifier: MIT */
/* Client of one shard: reads and changes its placement map, for the commands `move` and
 * `places`. */
#ifndef ARY_APP_CLIENT_SHARD_H
#define ARY_APP_CLIENT_SHARD_H

#include "app/client/transfer.h"
#include "base/hash.h"
#include "log/placement_map.h"

/* A connection to a shard. The caller allocates this, and does not move it. */
struct ary_shard_client {
	struct ary_endpoint server;
	struct ary_transfer transfer;
	struct ary_placement_map map; /* the shard's placement map when it was opened */
	struct ary_buf text;	      /* the reply that `map` was parsed from */
	bool is_cluster;
	/* A fingerprint of the shard's access tokens, or "none" if it has no tokens. Empty if our
	 * own token is not an admin's, or if the server is too old to report a fingerprint. Such an
	 * old server also cannot test its routes to other shards (ary_move_check_route). */
	char tokens[2 * ARY_SHA256_BYTES + 1];
};

/* Connects to the server URL, and reads its placement map. If URL has no user or password, they are
 * copied from the shard CREDENTIALS, which may be NULL. Close OUT only after OK. Fails like
 * ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_shard_open(const struct ary_config *config, const char *url,
					      const struct ary_shard_client *credentials,
					      struct ary_shard_client *out, struct ary_error *err);

/* Sends STEP, one step of a prefix migration, to SHARD (PUT /places). Sets *SEQ_OUT to the revision
 * of the step. Fails like ary_transfer_run: with MOVING if the target's copy of the prefix is
 * behind, and with CONFLICT if the step is not allowed now. */
ARY_MUST_CHECK enum ary_status ary_shard_step(struct ary_shard_client *shard,
					      const struct ary_placement *step, uint64_t *seq_out,
					      struct ary_error *err);

/* Returns the placement of KEY in SHARD's map. NULL: no prefix matches, so SHARD owns KEY. */
const struct ary_placement *ary_shard_lookup(const struct ary_shard_client *shard,
					     struct ary_bytes key);

/* Whether SHARD owns the keys that begin with PREFIX. */
bool ary_shard_owns(const struct ary_shard_client *shard, struct ary_bytes prefix);

void ary_shard_close(struct ary_shard_client *shard);

#endif
