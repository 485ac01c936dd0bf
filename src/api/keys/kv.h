/* SPDX-License-Identifier: MIT */
/* GET, PUT and DELETE of one key. A GET is answered at once if its value is in the page cache. A
 * write is parked until its commit is done. */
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

/* Makes VALUE (taken) the body of RESPONSE, with the headers that say what the bytes are. */
void ary_kv_set_body(struct ary_response *response, const struct ary_value *value);

/* Responds with VALUE (taken), as the conditions and the range of CALL want. */
void ary_kv_respond(struct ary_api *api, struct ary_call *call, struct ary_value *value);

/* Reserves the memory for the headers of the response to a successful write. After the commit it
 * would be too late: the response must not say that the write has failed. */
ARY_MUST_CHECK bool ary_kv_reserve_headers(struct ary_call *call);

/* Reads the durability that CALL asks for (`?durability=` or Aryavarth-Durability) into its write.
 * GO_ON. RESPOND: it is not one of the three, or it is given twice with different values. */
enum ary_step ary_kv_check_durability(struct ary_call *call);

/* Adds the durability of CALL's write to the response, if CALL asked for one. The write must have
 * succeeded. Allocates no memory. */
void ary_kv_add_durability(struct ary_call *call);

#endif
