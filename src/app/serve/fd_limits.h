/* SPDX-License-Identifier: MIT */
/* How many clients `serve` can have at once, given the process's limit of file descriptors. */
#ifndef ARY_APP_SERVE_FD_LIMITS_H
#define ARY_APP_SERVE_FD_LIMITS_H

#include <stdint.h>

#include "app/options/config.h"

struct ary_fd_limits {
	/* Extra connections beyond `connections`, for probes and for the reserve (http/slots.h). */
	unsigned surplus;
	unsigned lingering;  /* closed sockets (net/meter.h); they get what all others leave */
	unsigned handshakes; /* concurrent TLS handshakes; 0 without TLS */
	uint64_t connections;
	uint64_t watchers;
};

/* Raises the file descriptor limit as far as the system allows, and divides the descriptors among
 * connections, watchers, TLS handshakes and health probes. Logs each limit that ends up lower than
 * CONFIG asks for. */
struct ary_fd_limits ary_fd_limits_compute(const struct ary_config *config);

#endif
