/* SPDX-License-Identifier: MIT */
/* The endpoints for operators: compaction, statistics, and liveness and readiness probes in the
 * style of Kubernetes. The other files of this folder serve cluster status, membership changes,
 * Prometheus metrics, the built-in pages and the access log.
 *
 * Invariants: no handler in this folder changes a key. Probes and metrics also answer while the
 * store is still being opened. */
#ifndef ARY_API_ADMIN_ADMIN_H
#define ARY_API_ADMIN_ADMIN_H

#include "api/api.h"

/* Handlers; see struct ary_action. */
enum ary_step ary_admin_compact_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_compact(struct ary_api *api, struct ary_call *call);
void ary_admin_compact_launch(struct ary_api *api, struct ary_call *call);
void ary_admin_compact_finish(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_compact_cancel(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_compact_progress(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_stats(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_livez(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_readyz(struct ary_api *api, struct ary_call *call);
void ary_admin_readyz_finish(struct ary_api *api, struct ary_call *call);

#endif
