/* SPDX-License-Identifier: MIT */
/* Parses the options that make this server a node of a cluster.
 *
 * Threads: any. */
#ifndef ARY_APP_SERVE_CLUSTER_OPTIONS_H
#define ARY_APP_SERVE_CLUSTER_OPTIONS_H

#include "app/options/config.h"
#include "cluster/cluster.h"

/* Logs a warning if a peer address or key is given without --peers, or more than once. */
void ary_cluster_options_warn(const struct ary_config *config);

/* Fills OUT from --peers and the --peer-* options. The caller still has to set `env`, `version` and
 * the callbacks. Fails with INVALID; the text of ERR names the option and says what is wrong. */
ARY_MUST_CHECK enum ary_status ary_cluster_options_read(const struct ary_config *config,
							struct ary_cluster_options *out,
							struct ary_error *err);

#endif
