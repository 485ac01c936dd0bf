/* SPDX-License-Identifier: MIT */
/* The identity check of sharding. An address may lead to another store than a route means: a disk
 * was emptied, or a port was reused. So a request names its shard, and any other store refuses it
 * before the body is read:
 *
 *     Aryavarth-Store: 85            the shard ID or the store ID
 *     Aryavarth-Store-Passes: 1      the Aryavarth-Passes with which the sender sent the request
 *
 * A proxy that does not know these headers forwards them to a third shard, but increments
 * Aryavarth-Passes. So Aryavarth-Store is ignored if the two counts differ.
 *
 * The refusal is 503 `place-unknown`. Its header ARY_IDENTITY_MISMATCH repeats the requested ID,
 * and tells it from the same problem of a restored shard.
 * Threads: any. */
#ifndef ARY_API_PROXY_IDENTITY_H
#define ARY_API_PROXY_IDENTITY_H

#include "api/api.h"

#define ARY_IDENTITY_MISMATCH "Aryavarth-Store-Mismatch"
#define ARY_IDENTITY_FIELDS \
	(ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_STORE) | ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_STORE_PASSES))

/* Checks the Aryavarth-Store of CALL, which must have that header. STEP is the result of the checks
 * so far, which include authorization. Returns RESPOND if STEP is RESPOND, if the header is
 * malformed, or if it names another store.
 *
 * A caller without permission keeps its 401 or 403, and does not learn the ID of this store. That
 * response also gets ARY_IDENTITY_MISMATCH, because another store usually has other tokens. */
enum ary_step ary_identity_check(struct ary_api *api, struct ary_call *call, enum ary_step step);

#endif
