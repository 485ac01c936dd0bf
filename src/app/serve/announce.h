/* SPDX-License-Identifier: MIT */
/* Tells the log and systemd that a server has started.
 *
 * Threads: any. */
#ifndef ARY_APP_SERVE_ANNOUNCE_H
#define ARY_APP_SERVE_ANNOUNCE_H

#include "api/api.h"
#include "app/options/config.h"

/* Lets systemd start the services that need this one. */
void ary_announce_to_systemd(void);

/* Logs that API serves STORE, and tells systemd. */
void ary_announce_serving(const struct ary_config *config, struct ary_api *api,
			  struct ary_store *store);

#endif
