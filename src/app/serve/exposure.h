/* SPDX-License-Identifier: MIT */
/* Judges who can reach the server at its --listen address, and how it is protected there.
 *
 * Threads: any. */
#ifndef ARY_APP_SERVE_EXPOSURE_H
#define ARY_APP_SERVE_EXPOSURE_H

#include "app/options/config.h"

/* Fails with INVALID if other hosts could reach the server without authentication, unless
 * --insecure allows that. */
ARY_MUST_CHECK enum ary_status ary_exposure_check(const struct ary_config *config,
						  struct ary_error *err);

/* Logs a warning if the server is open to other hosts, if tokens would cross a network without TLS,
 * or if nothing outside its container can reach it. */
void ary_exposure_warn(const struct ary_config *config);

#endif
