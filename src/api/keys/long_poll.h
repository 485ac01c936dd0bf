/* SPDX-License-Identifier: MIT */
/* Long polling: a GET of a key with `Prefer: wait=SECONDS` waits for the key to change. With
 * If-None-Match, it waits instead of responding with 304. Without If-None-Match, it waits instead
 * of responding with 404, so that a client can wait for a key to be created. */
#ifndef ARY_API_KEYS_LONG_POLL_H
#define ARY_API_KEYS_LONG_POLL_H

#include "api/api.h"

/* The handlers of a GET of a key; see struct ary_action. ary_long_poll_get is ary_kv_get with long
 * polling. */
enum ary_step ary_long_poll_get(struct ary_api *api, struct ary_call *call);
void ary_long_poll_launch(struct ary_api *api, struct ary_call *call);
void ary_long_poll_finish(struct ary_api *api, struct ary_call *call);

#endif
