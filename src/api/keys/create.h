/* SPDX-License-Identifier: MIT */
/* POST /keys: stores a value under a key that the server generates. The key is a UUIDv7 (RFC 9562
 * section 5.7): the time, a counter within the millisecond, and 62 random bits. So keys sort in the
 * order of their creation. The write also has the precondition that the key does not exist. */
#ifndef ARY_API_KEYS_CREATE_H
#define ARY_API_KEYS_CREATE_H

#include "api/api.h"

/* The handlers of POST /keys; see struct ary_action. */
enum ary_step ary_keys_create_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_keys_create(struct ary_api *api, struct ary_call *call);
void ary_keys_create_finish(struct ary_api *api, struct ary_call *call);

#endif
