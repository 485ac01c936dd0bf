/* SPDX-License-Identifier: MIT */
/* GET of a key with `Prefer: wait=SECONDS`: a reply that would say "nothing new" waits for a change
 * of the key. With If-None-Match, that is a 304. Without it, it is a 404, so that a client can wait
 * for a key that does not exist yet. */
#ifndef ARY_API_KEYS_LONG_POLL_H
#define ARY_API_KEYS_LONG_POLL_H

#include "api/api.h"

/* Handlers; see struct ary_action. ary_long_poll_get is ary_kv_get for clients that may want to
 * wait. */
enum ary_step ary_long_poll_get(struct ary_api *api, struct ary_call *call);
void ary_long_poll_launch(struct ary_api *api, struct ary_call *call);
void ary_long_poll_finish(struct ary_api *api, struct ary_call *call);

#endif
