/* SPDX-License-Identifier: MIT */
/* POST /keys/KEY?incr, and PATCH /keys/KEY for a new TTL or a JSON merge patch. The handlers only
 * describe the update and its result. The leader's store computes it (store/update/update.h).
 *
 * Invariant, as in api/keys/kv.h: lack of memory cannot turn a stored update into an error. */
#ifndef ARY_API_UPDATE_UPDATE_H
#define ARY_API_UPDATE_UPDATE_H

#include "api/api.h"

/* Handlers; see struct ary_action. */
enum ary_step ary_update_check_increment(struct ary_api *api, struct ary_call *call);
enum ary_step ary_update_check_patch(struct ary_api *api, struct ary_call *call);
enum ary_step ary_update_increment(struct ary_api *api, struct ary_call *call);
enum ary_step ary_update_patch(struct ary_api *api, struct ary_call *call);
void ary_update_launch(struct ary_api *api, struct ary_call *call);
void ary_update_finish(struct ary_api *api, struct ary_call *call);

#endif
