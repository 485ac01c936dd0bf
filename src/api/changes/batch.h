/* SPDX-License-Identifier: MIT */
/* Atomic batch (transaction): POST /changes with a JSON array. All of its changes are applied, or
 * none. import.c calls these functions when the body is an array instead of lines. If another
 * shard owns all keys, that shard gets the array (api/changes/proxied_body.h).
 *
 * Limits: ARY_BATCH_WRITES_MAX changes, and ary_store_batch_bytes_max for the body. The memory for
 * the writes is taken from ary_api_flight_bytes. */
#ifndef ARY_API_CHANGES_BATCH_H
#define ARY_API_CHANGES_BATCH_H

#include "api/api.h"

/* Whether a request body that begins with DATA is a JSON array, and so an atomic batch. */
bool ary_batch_is_array(struct ary_bytes data);

/* Makes the http layer buffer the whole body of CALL, a JSON array, instead of streaming it.
 * Returns GO_ON, or RESPOND if the body is too long. */
enum ary_step ary_batch_collect(struct ary_api *api, struct ary_call *call);

/* The steps of the action (struct ary_action) that applies a batch, once its whole body is in
 * memory. */
enum ary_step ary_batch_begin(struct ary_api *api, struct ary_call *call);
void ary_batch_launch(struct ary_api *api, struct ary_call *call);
void ary_batch_finish(struct ary_api *api, struct ary_call *call);

#endif
