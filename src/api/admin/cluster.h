/* SPDX-License-Identifier: MIT */
/* GET /cluster: the machines that share the store, who leads, and how far each of them is. It also
 * answers while the cluster is being formed, because then somebody wants to know who is missing. */
#ifndef ARY_API_ADMIN_CLUSTER_H
#define ARY_API_ADMIN_CLUSTER_H

#include "api/api.h"

/* The handler; see struct ary_action. */
enum ary_step ary_admin_cluster(struct ary_api *api, struct ary_call *call);

/* Whether this machine can serve requests now, as far as other machines matter. BUSY: ERR says what
 * is in the way. On one machine always OK. */
enum ary_status ary_admin_cluster_ready(struct ary_api *api, struct ary_error *err);

#endif
