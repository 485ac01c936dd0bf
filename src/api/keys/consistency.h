/* SPDX-License-Identifier: MIT */
/* Reads in a cluster. Another machine may have acknowledged a write that is not in this one's index
 * yet. So a request that reads waits until that is certain, except with `?consistency=stale`. On
 * one machine there is nothing to wait for.
 *
 * The machine that leads decides about writes and their conditions, so they need not wait. Only a
 * write that depends on what a value holds reads first (api/keys/pin.h). */
#ifndef ARY_API_KEYS_CONSISTENCY_H
#define ARY_API_KEYS_CONSISTENCY_H

#include "api/message/call.h"

struct ary_api;

/* PARK: CALL must wait before it reads. RESPOND: the parameter is not valid. */
enum ary_step ary_consistency_check(struct ary_api *api, struct ary_call *call);

/* Begins that wait. CALL is woken when it ends, and has the result in `read`. */
void ary_consistency_launch(struct ary_api *api, struct ary_call *call);

/* That wait is over. GO_ON: CALL may read. RESPOND: it was in vain, or the caller's rights have
 * changed. */
enum ary_step ary_consistency_finish(struct ary_api *api, struct ary_call *call);

/* Call this before an action's `finish` reads the store anew, because the leader knows something
 * newer. True: `finish` must return, and is called again after another wait. */
bool ary_consistency_wait_again(struct ary_api *api, struct ary_call *call);

/* Notes how far this machine is. This comes before CALL reads anything, so that what the reply says
 * is true of all that it has. */
void ary_consistency_note_seq(struct ary_api *api, struct ary_call *call);

/* Says in the reply how far that is, so that a client can compare several machines. The reply to a
 * write has at least the seq of CALL's `write`: a machine that is as far has the write. */
void ary_consistency_add_seq(struct ary_api *api, struct ary_call *call);

#endif
