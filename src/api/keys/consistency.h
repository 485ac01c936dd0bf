/* SPDX-License-Identifier: MIT */
/* Linearizable reads in a cluster (ReadIndex). Another node may have acknowledged a write that this
 * node has not applied yet. So a read first waits until this node has applied all acknowledged
 * writes. `?consistency=stale` skips the wait. A single node never waits.
 *
 * Writes need no wait, because the leader evaluates their preconditions. The exception is a write
 * that depends on the content of a value, which reads first (api/keys/pin.h). */
#ifndef ARY_API_KEYS_CONSISTENCY_H
#define ARY_API_KEYS_CONSISTENCY_H

#include "api/message/call.h"

struct ary_api;

/* Checks `?consistency`. Returns PARK if CALL must wait for a ReadIndex before it reads, or RESPOND
 * if the parameter is invalid. */
enum ary_step ary_consistency_check(struct ary_api *api, struct ary_call *call);

/* Starts the ReadIndex wait. CALL is woken when the wait ends, with the result in
 * call->read_index.request. */
void ary_consistency_launch(struct ary_api *api, struct ary_call *call);

/* The waits that a thread launches between these two calls start together at the second one, and
 * share one ReadIndex round. An event loop makes one batch of each iteration, because it could not
 * reply before its next iteration anyway. */
void ary_consistency_begin_batch(void);
void ary_consistency_end_batch(struct ary_api *api);

/* Call this after the ReadIndex wait. Returns GO_ON if CALL may read, or RESPOND if the wait failed
 * or the caller is no longer authorized. */
enum ary_step ary_consistency_finish(struct ary_api *api, struct ary_call *call);

/* Lets this node catch up before a retry. If a compare-and-swap has failed at the leader, this node
 * may still lack the newer value. So an action's `finish` calls this before it reads the value
 * again. If this returns true, `finish` must return; it is called again after a ReadIndex round. */
bool ary_consistency_wait_again(struct ary_api *api, struct ary_call *call);

/* Records the last seq that this node has applied, for the Aryavarth-Seq header. Call this before
 * CALL reads, so that all data in the response is at least as new as that seq. */
void ary_consistency_note_seq(struct ary_api *api, struct ary_call *call);

/* Adds the header Aryavarth-Seq, so that a client can compare the progress of nodes. For a write,
 * it is at least the seq of CALL's `write`: a node that has reached that seq has the write. */
void ary_consistency_add_seq(struct ary_api *api, struct ary_call *call);

#endif
