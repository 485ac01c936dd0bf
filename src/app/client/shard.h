/* SPDX-License-Identifier: MIT */
/* One of several stores among which keys are spread, for the commands move and places. */
#ifndef ARY_APP_CLIENT_SHARD_H
#define ARY_APP_CLIENT_SHARD_H

#include "app/client/transfer.h"
#include "base/hash.h"
#include "log/placement_map.h"

/* The caller allocates this, and does not move it. */
struct ary_shard_client {
	struct ary_endpoint server;
	struct ary_transfer transfer;
	struct ary_placement_map map; /* as it said last */
	struct ary_buf text;	      /* the reply with them */
	bool is_cluster;
	/* The fingerprint of its tokens, or "none". Empty: the server is too old to say it, and to
	 * probe a peer; or the caller is no admin. */
	char tokens[2 * ARY_SHA256_BYTES + 1];
};

/* Connects to the server URL, and reads its places. CREDENTIALS: a site whose credentials it gets,
 * too, if URL has none; may be NULL. Close OUT after OK only. Fails as ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_shard_open(const struct ary_config *config, const char *url,
					      const struct ary_shard_client *credentials,
					      struct ary_shard_client *out, struct ary_error *err);

/* Asks for STEP, a step of a move. *SEQ_OUT is the number of the change. Fails as
 * ary_transfer_run. MOVING: the copy of the prefix lacks changes. CONFLICT: the step is not
 * possible. */
ARY_MUST_CHECK enum ary_status ary_shard_step(struct ary_shard_client *shard,
					      const struct ary_placement *step, uint64_t *seq_out,
					      struct ary_error *err);

/* The place that counts for KEY there; NULL: the site itself. */
const struct ary_placement *ary_shard_lookup(const struct ary_shard_client *shard,
					     struct ary_bytes key);

/* Whether SHARD owns the keys that begin with PREFIX. */
bool ary_shard_owns(const struct ary_shard_client *shard, struct ary_bytes prefix);

void ary_shard_close(struct ary_shard_client *shard);

#endif
