/* SPDX-License-Identifier: MIT */
#include "app/serve/fd_limits.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "http/probe_port.h"
#include "net/socket.h"

enum {
	CONNECTIONS_MIN = 16,
	SURPLUS_MAX = 64,
	HANDSHAKES_MAX = 1000,
	LINGERING_MAX = 1000 * 1000,
	/* Reserved for segments, and for files that the libraries open. */
	FILES_RESERVED = 256,
	/* A TLS connection needs the client's socket, and both ends of an internal socket pair. */
	FILES_PER_TLS_CONNECTION = 3,
	/* Two pollers and a wake-up. FILES_RESERVED covers the first thread. */
	FILES_PER_TLS_THREAD = 3,
};

/* Allows fewer clients if descriptors are short, because a server without free descriptors could
 * not even start a new segment. Watchers (change feed clients) get the descriptors that ordinary
 * connections leave over, but at least a quarter. */
struct ary_fd_limits ary_fd_limits_compute(const struct ary_config *config)
{
	bool has_tls = *config->tls_cert != '\0';
	uint64_t files = ary_net_raise_fd_limit();
	uint64_t handshakes = has_tls ? ary_min_u64(HANDSHAKES_MAX, files / 8) : 0;
	uint64_t probes = *config->probe_listen.host != '\0' ? ARY_PROBE_CONNECTIONS_MAX : 0;
	uint64_t pollers = has_tls ? ary_less_u64(config->threads, 1) * FILES_PER_TLS_THREAD : 0;
	uint64_t others = FILES_RESERVED + pollers + handshakes + probes;
	uint64_t slots = (files - ary_min_u64(files, others)) /
			 (has_tls ? FILES_PER_TLS_CONNECTION : 1);
	bool has_surplus = slots >= SURPLUS_MAX + CONNECTIONS_MIN;
	uint64_t usable = ary_max_u64(slots - (has_surplus ? SURPLUS_MAX : 0), CONNECTIONS_MIN);
	uint64_t left = usable - ary_min_u64(usable, config->connections_max);
	struct ary_fd_limits limits = {
		.surplus = has_surplus ? SURPLUS_MAX : 0,
		.handshakes = (unsigned)handshakes,
	};

	limits.watchers = ary_min_u64(config->watchers_max, ary_max_u64(left, usable / 4));
	limits.connections = ary_min_u64(config->connections_max, usable - limits.watchers);
	limits.lingering =
		(unsigned)ary_min_u64(usable - limits.watchers - limits.connections, LINGERING_MAX);
	if (limits.connections < config->connections_max)
		ary_diag(ARY_DIAG_WARN, "connections_limited",
			 "wanted=%" PRIu64 " connections=%" PRIu64 " files=%" PRIu64,
			 config->connections_max, limits.connections, files);
	if (limits.watchers < config->watchers_max)
		ary_diag(ARY_DIAG_INFO, "watchers_limited",
			 "wanted=%" PRIu64 " watchers=%" PRIu64 " files=%" PRIu64,
			 config->watchers_max, limits.watchers, files);
	return limits;
}
