/* SPDX-License-Identifier: MIT */
/* Streaming upload: stores a value that comes in chunks. Each chunk is stored as a few Part records
 * as soon as it is complete, so that at most one chunk is in memory. After the last chunk, a final
 * write refers to the parts.
 *
 * A part has 256 KiB. A small write waits for the parts in its own commit group and in the one
 * before. Larger parts would delay it more, and smaller parts would slow uploads. Four parts at
 * a time are as fast as parts of 1 MiB. Under constant small writes with a slow fsync, three
 * parts are stored in every second group.
 *
 * Threads: one at a time for each call. */
#ifndef ARY_API_KEYS_UPLOAD_H
#define ARY_API_KEYS_UPLOAD_H

#include "api/api.h"

/* Both prepare the write of the chunk in call->body. ary_keys_begin_last_chunk is for the last of
 * several chunks, and also verifies the digests of the whole body. Both return PARK if the write is
 * ready to be submitted, or RESPOND if the chunk is refused. */
enum ary_step ary_keys_begin_chunk(struct ary_api *api, struct ary_call *call);
enum ary_step ary_keys_begin_last_chunk(struct ary_call *call);

/* Collects the result of writing one chunk of the request body. If the chunk is stored, removes it
 * from call->body and returns GO_ON. Otherwise returns RESPOND. */
enum ary_step ary_keys_finish_chunk(struct ary_call *call);

/* Whether CALL has a chunk that was begun but not finished. CALL must have begun an upload. */
bool ary_keys_has_pending_chunk(const struct ary_call *call);

/* Submits the writes of the Part records for CALL's pending chunk. CALL is woken when all these
 * writes have a result. */
void ary_keys_launch_chunk(struct ary_replica *replica, struct ary_call *call);

/* The size of CALL's body, including the chunks that are already stored. */
uint64_t ary_keys_body_bytes(const struct ary_call *call);

#endif
