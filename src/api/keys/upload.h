/* SPDX-License-Identifier: MIT */
/* Streaming upload: stores a value that comes in chunks. Each chunk is stored as a few Part records
 * as soon as it is complete, so that at most one chunk is in memory. After the last chunk, a final
 * write refers to the parts.
 *
 * Threads: one at a time for each call. */
#ifndef ARY_API_KEYS_UPLOAD_H
#define ARY_API_KEYS_UPLOAD_H

#include "api/api.h"

/* These prepare the chunk in call->body for storing. ary_keys_begin_last_chunk is for the last of
 * several chunks, and also verifies the digests of the whole body. Both return PARK if the chunk is
 * ready to launch, or RESPOND if it is refused. */
enum ary_step ary_keys_begin_chunk(struct ary_api *api, struct ary_call *call);
enum ary_step ary_keys_begin_last_chunk(struct ary_call *call);

/* Collects the result of a launched chunk. Returns GO_ON if the chunk is stored, and removes it
 * from `body`. Returns RESPOND if it is not stored. */
enum ary_step ary_keys_finish_chunk(struct ary_call *call);

/* Whether CALL has a chunk that was begun but not finished. CALL must have begun an upload. */
bool ary_keys_has_pending_chunk(const struct ary_call *call);

/* Proposes the Part records of the pending chunk. CALL is woken when all have a result. */
void ary_keys_launch_chunk(struct ary_replica *replica, struct ary_call *call);

/* The size of CALL's body, including the chunks that are already stored. */
uint64_t ary_keys_body_bytes(const struct ary_call *call);

#endif
