/* SPDX-License-Identifier: MIT */
/* Stores a value that comes in pieces. Each piece is stored as some parts as soon as it is
 * complete, so that no more than one piece is in memory. The write that names the parts follows the
 * last piece.
 *
 * Threads: those of the call. */
#ifndef ARY_API_KEYS_UPLOAD_H
#define ARY_API_KEYS_UPLOAD_H

#include "api/api.h"

/* The body of CALL is a piece. ary_keys_begin_chunk: more pieces follow. ary_keys_begin_last_chunk:
 * it is the last one, after others. PARK: launch the piece. RESPOND: it is refused, by
 * ary_keys_begin_last_chunk also with digest-mismatch. */
enum ary_step ary_keys_begin_chunk(struct ary_api *api, struct ary_call *call);
enum ary_step ary_keys_begin_last_chunk(struct ary_call *call);

/* The result of a piece that was launched. GO_ON: it is stored, and the body is empty. RESPOND: it
 * is not stored. */
enum ary_step ary_keys_finish_chunk(struct ary_call *call);

/* Whether CALL, which has passed on a piece, must still launch one or read the result of one. */
bool ary_keys_has_pending_chunk(const struct ary_call *call);

/* Launches that piece. */
void ary_keys_launch_chunk(struct ary_replica *replica, struct ary_call *call);

/* The size of CALL's body, including the pieces that were passed on before. */
uint64_t ary_keys_body_bytes(const struct ary_call *call);

#endif
