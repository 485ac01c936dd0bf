/* SPDX-License-Identifier: MIT */
/* POST /keys: stores a value under a key that the server chooses. The key is a UUID of version 7
 * (RFC 9562 section 5.7). It begins with the time, and then a number within the millisecond, so
 * keys are in the order in which they were made. 62 random bits follow. In addition, the write has
 * the condition that the key does not exist. */
#ifndef ARY_API_KEYS_CREATE_H
#define ARY_API_KEYS_CREATE_H

#include "api/api.h"

/* Handlers; see struct ary_action. */
enum ary_step ary_keys_create_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_keys_create(struct ary_api *api, struct ary_call *call);
void ary_keys_create_finish(struct ary_api *api, struct ary_call *call);

#endif
