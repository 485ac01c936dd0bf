/* SPDX-License-Identifier: MIT */
/* GET /whoami: the name of the caller, and what it may do, so that a page can leave out what the
 * server would refuse. */
#ifndef ARY_API_AUTH_WHOAMI_H
#define ARY_API_AUTH_WHOAMI_H

#include "api/api.h"

/* The handler; see struct ary_action. */
enum ary_step ary_whoami_get(struct ary_api *api, struct ary_call *call);

/* Whether a page sends CALL so that the browser asks its user for a password. */
bool ary_whoami_signs_in(const struct ary_call *call);

#endif
