/* SPDX-License-Identifier: MIT */
/* GET, PUT and DELETE of one key, with ETags and conditional requests (compare-and-swap). The other
 * files of this folder add uploads, digests, long polling and linearizable reads.
 *
 * Invariants:
 * - The event loop never waits for the disk. A GET is answered at once if its value is in the page
 *   cache, and otherwise by a reader thread (cold_read.h). A write is parked until its commit is
 *   done.
 * - Lack of memory cannot turn a committed write into an error: the memory for its response is
 *   reserved before the commit. */
#ifndef ARY_API_KEYS_KV_H
#define ARY_API_KEYS_KV_H

#include "api/api.h"

/* Handlers; see struct ary_action. */
enum ary_step ary_kv_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_check_put(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_check_delete(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_get(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_put(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_delete(struct ary_api *api, struct ary_call *call);
void ary_kv_launch(struct ary_api *api, struct ary_call *call);
void ary_kv_finish_put(struct ary_api *api, struct ary_call *call);
void ary_kv_finish_delete(struct ary_api *api, struct ary_call *call);

/* Makes VALUE (taken) the body of RESPONSE, and adds its Content-Type and other attribute
 * headers. */
void ary_kv_set_body(struct ary_response *response, const struct ary_value *value);

/* Responds with VALUE (taken), honouring the preconditions and the Range of CALL. */
void ary_kv_respond(struct ary_api *api, struct ary_call *call, struct ary_value *value);

/* Reserves memory for the response headers of a successful write. Call this before the commit,
 * because a committed write must not be reported as failed for lack of memory. */
ARY_MUST_CHECK bool ary_kv_reserve_headers(struct ary_call *call);

/* Fills `call->write` from the request, with operation OP, and pins the stored values that it
 * depends on (pin.h). Returns PARK if the write is ready to be submitted, or else RESPOND. */
enum ary_step ary_kv_prepare(struct ary_api *api, struct ary_call *call, enum ary_write_op op);

/* Responds with the error if the write of CALL failed. Returns false if the write succeeded. */
bool ary_kv_respond_failed(struct ary_call *call);

/* Parses the durability that CALL asks for (`?durability=` or Aryavarth-Durability) into its write.
 * Returns GO_ON, or RESPOND if it is not always, interval or never, or is given twice with
 * different values. */
enum ary_step ary_kv_check_durability(struct ary_call *call);

/* If the request of CALL named a durability, adds the header Aryavarth-Durability to the response.
 * Call this only after the write has succeeded. Allocates no memory. */
void ary_kv_add_durability(struct ary_call *call);

#endif
