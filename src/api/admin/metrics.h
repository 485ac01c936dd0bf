/* SPDX-License-Identifier: MIT */
/* GET /metrics: the server's metrics in the Prometheus text format.
 *
 * It also answers while the store is being opened. The store's metrics are then missing, and
 * `aryavarth_ready` is 0. */
#ifndef ARY_API_ADMIN_METRICS_H
#define ARY_API_ADMIN_METRICS_H

#include "api/api.h"

/* The handler of GET /metrics; see struct ary_action. */
enum ary_step ary_metrics_get(struct ary_api *api, struct ary_call *call);

#endif
