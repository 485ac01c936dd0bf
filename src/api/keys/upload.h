/* SPDX-License-Identifier: MIT */
/* Stores a value that comes in pieces. Each piece is stored as some parts as soon as it is
 * complete, so that no more than one piece is in memory. The write that names the parts follows the
 * last piece.
 *
 * Threads: those of the call. */
#ifndef ARY_API_KEYS_UPLOAD_H
#define ARY_API_KEYS_UPLOAD_H

#include "api/api.h"

/* The body of CALL is a piece. ary_kv_pass: more pieces follow. ary_kv_pass_last: it is the last
 * one, after others. PARK: launch the piece. RESPOND: it is refused, by ary_kv_pass_last also with
 * digest-mismatch. */
enum ary_step ary_kv_pass(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_pass_last(struct ary_call *call);

/* The result of a piece that was launched. GO_ON: it is stored, and the body is empty. RESPOND: it
 * is not stored. */
enum ary_step ary_kv_passed(struct ary_call *call);

/* Whether CALL, which has passed on a piece, must still launch one or read the result of one. */
bool ary_kv_is_passing(const struct ary_call *call);

/* Launches that piece. */
void ary_kv_propose_parts(struct ary_replica *replica, struct ary_call *call);

/* The size of CALL's body, including the pieces that were passed on before. */
uint64_t ary_kv_body_bytes(const struct ary_call *call);

#endif
