/* SPDX-License-Identifier: MIT */
/* POST /cluster: membership changes (add, remove or replace a node) and leadership transfer. Any
 * node accepts the request, and the leader decides it. */
#ifndef ARY_API_ADMIN_MEMBERSHIP_H
#define ARY_API_ADMIN_MEMBERSHIP_H

#include "api/api.h"

/* Handlers; see struct ary_action. */
enum ary_step ary_admin_membership(struct ary_api *api, struct ary_call *call);
void ary_admin_membership_launch(struct ary_api *api, struct ary_call *call);
void ary_admin_membership_finish(struct ary_api *api, struct ary_call *call);

#endif
