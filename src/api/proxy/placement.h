/* SPDX-License-Identifier: MIT */
/* GET and PUT /places: where the keys of this store live, and the steps of a move. */
#ifndef ARY_API_PROXY_PLACEMENT_H
#define ARY_API_PROXY_PLACEMENT_H

#include "api/api.h"

/* Handlers; see struct ary_action. */
enum ary_step ary_placement_get(struct ary_api *api, struct ary_call *call);
enum ary_step ary_placement_put(struct ary_api *api, struct ary_call *call);
void ary_placement_launch_put(struct ary_api *api, struct ary_call *call);
void ary_placement_finish_put(struct ary_api *api, struct ary_call *call);

/* The key of CALL was just read. GO_ON: it still lives here. Otherwise another store may have a
 * newer value. Then the response so far is dropped, and CALL is passed on (PARK) or refused. */
enum ary_step ary_placement_route_key(struct ary_api *api, struct ary_call *call);

/* The same for a request about the keys that begin with PREFIX. */
enum ary_step ary_placement_route_prefix(struct ary_api *api, struct ary_call *call,
					 struct ary_bytes prefix);

/* Refuses the parameter `move` if CALL may not write all keys. */
enum ary_step ary_placement_check_move(struct ary_call *call);

/* Reads the parameter `move` of CALL into OUT: the move to which its changes belong. */
enum ary_step ary_placement_read_move(struct ary_api *api, struct ary_call *call, uint64_t *out);

#endif
