/* SPDX-License-Identifier: MIT */
/* GET /keys with `count`: the number of keys, and with `include=bytes` their size in the log.
 *
 * Counting is done in steps, because counting ten million keys at once would block the event loop.
 * After each step the call yields: it is parked and woken at once, so that the loop can serve other
 * requests. */
#ifndef ARY_API_LIST_COUNT_H
#define ARY_API_LIST_COUNT_H

#include "api/api.h"
#include "api/list/list_query.h"

/* Responds with the number of keys that QUERY selects. Takes ownership of QUERY. Returns PARK if
 * there are too many keys to count at once; the count then goes on later. */
enum ary_step ary_list_count(struct ary_api *api, struct ary_call *call,
			     struct ary_list_query *query);
void ary_list_launch_count(struct ary_api *api, struct ary_call *call);
void ary_list_finish_count(struct ary_api *api, struct ary_call *call);

/* The handlers of a count with `shards=all` (api/list/walk.h); see struct ary_action. */
enum ary_step ary_list_check_count_shards(struct ary_api *api, struct ary_call *call);
enum ary_step ary_list_count_shards(struct ary_api *api, struct ary_call *call);

#endif
