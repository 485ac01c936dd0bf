/* SPDX-License-Identifier: MIT */
/* One of several stores among which keys are spread, for the commands move and places. */
#ifndef ARY_APP_CLIENT_SHARD_H
#define ARY_APP_CLIENT_SHARD_H

#include "app/client/transfer.h"
#include "base/hash.h"
#include "log/placement_map.h"

/* The caller allocates this, and does not move it. */
struct ary_site {
	struct ary_endpoint server;
	struct ary_transfer transfer;
	struct ary_place_list places; /* as it said last */
	struct ary_buf text;	      /* the reply with them */
	bool is_cluster;
	/* The fingerprint of its tokens, or "none". Empty: the server is too old to say it, and to
	 * probe a peer; or the caller is no admin. */
	char tokens[2 * ARY_SHA256_BYTES + 1];
};

/* Connects to the server URL, and reads its places. LIKE: a site whose credentials it gets, too, if
 * URL has none; may be NULL. Close OUT after OK only. Fails as ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_site_open(const struct ary_config *config, const char *url,
					     const struct ary_site *like, struct ary_site *out,
					     struct ary_error *err);

/* Asks for PLACE, a step of a move. *SEQ_OUT is the number of the change. Fails as
 * ary_transfer_run. MOVING: the copy of the prefix lacks changes. CONFLICT: the step is not
 * possible. */
ARY_MUST_CHECK enum ary_status ary_site_step(struct ary_site *site, const struct ary_place *place,
					     uint64_t *seq_out, struct ary_error *err);

/* The place that counts for KEY there; NULL: the site itself. */
const struct ary_place *ary_site_place(const struct ary_site *site, struct ary_bytes key);

/* Whether SITE owns the keys that begin with PREFIX. */
bool ary_site_owns(const struct ary_site *site, struct ary_bytes prefix);

void ary_site_close(struct ary_site *site);

#endif
