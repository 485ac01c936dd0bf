/* SPDX-License-Identifier: MIT */
/* GET /whoami: the caller's name and permissions, so that a web page can hide actions that the
 * server would refuse. */
#ifndef ARY_API_AUTH_WHOAMI_H
#define ARY_API_AUTH_WHOAMI_H

#include "api/api.h"

/* The handler of GET /whoami; see struct ary_action. */
enum ary_step ary_whoami_get(struct ary_api *api, struct ary_call *call);

/* Whether CALL is GET /whoami?required, which a page sends to make the browser ask for a
 * password. */
bool ary_whoami_signs_in(const struct ary_call *call);

#endif
