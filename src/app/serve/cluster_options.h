/* SPDX-License-Identifier: MIT */
/* Reads the options that make this machine one of several which share a store.
 *
 * Threads: any. */
#ifndef ARY_APP_SERVE_CLUSTER_OPTIONS_H
#define ARY_APP_SERVE_CLUSTER_OPTIONS_H

#include "app/options/config.h"
#include "cluster/cluster.h"

/* Fills OUT from --peers, --peer-address, --peer-key and what belongs to them. It has no `env`
 * and no `must_copy` then. INVALID: the text names the option and says what is wrong. */
ARY_MUST_CHECK enum ary_status ary_cluster_options_read(const struct ary_config *config,
							struct ary_cluster_options *out,
							struct ary_error *err);

#endif
