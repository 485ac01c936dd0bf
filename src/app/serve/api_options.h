/* SPDX-License-Identifier: MIT */
/* Creates the API layer from the options of `serve`. */
#ifndef ARY_APP_SERVE_API_OPTIONS_H
#define ARY_APP_SERVE_API_OPTIONS_H

#include "api/api.h"
#include "app/options/config.h"
#include "app/serve/fd_limits.h"

/* Creates the API with the settings of CONFIG and LIMITS. Returns owned. */
struct ary_api *ary_serve_create_api(const struct ary_config *config,
				     const struct ary_fd_limits *limits);

#endif
