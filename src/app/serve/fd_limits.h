/* SPDX-License-Identifier: MIT */
/* How many clients `serve` can have at once, given how many files the system lets it open. */
#ifndef ARY_APP_SERVE_FD_LIMITS_H
#define ARY_APP_SERVE_FD_LIMITS_H

#include <stdint.h>

#include "app/options/config.h"

struct ary_fd_limits {
	unsigned surplus;    /* connections beyond `connections`, on which only probes are
			      * answered */
	unsigned handshakes; /* clients that do not speak HTTP yet; 0 without TLS */
	uint64_t connections;
	uint64_t watchers;
};

/* Raises the limit of open files as far as the system allows, and shares them out. Reports what is
 * less than CONFIG wants. */
struct ary_fd_limits ary_fd_limits_compute(const struct ary_config *config);

#endif
