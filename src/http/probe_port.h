/* SPDX-License-Identifier: MIT */
/* A port of its own for health probes, without TLS. Only probes are answered there.
 *
 * It has its own loop and its own connections, so it also answers if the server's port is full.
 * The port outlives an in-process restart: a new loop takes over the listening socket, while the
 * old loop drains its connections.
 * Threads: all functions belong to one thread. */
#ifndef ARY_HTTP_PROBE_PORT_H
#define ARY_HTTP_PROBE_PORT_H

#include "api/api.h"
#include "base/status.h"
#include "http/server.h"
#include "net/socket.h"

enum { ARY_PROBE_CONNECTIONS_MAX = 64 };

struct ary_probe_port;

/* Starts a listener that answers only health probes, through API (borrowed until stop or detach).
 * OPTIONS has its address and request limits; its loops, connection limit and TLS are ignored. Sets
 * *BOUND_OUT to the address in use. The caller owns *OUT. Fails with IO, BUSY or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_probe_port_start(const struct ary_server_options *options,
						    struct ary_api *api,
						    struct ary_address *bound_out,
						    struct ary_probe_port **out,
						    struct ary_error *err);

/* Makes the attached PORT independent of its API: /livez passes from now on, and /readyz fails.
 * After a failure (IO, BUSY or NO_MEMORY), PORT is detached too, but probes wait in its backlog. */
ARY_MUST_CHECK enum ary_status ary_probe_port_detach(struct ary_probe_port *port,
						     struct ary_error *err);

/* Makes PORT answer through API. Borrows API and fails as ary_probe_port_start does. */
ARY_MUST_CHECK enum ary_status ary_probe_port_attach(struct ary_probe_port *port,
						     struct ary_api *api, struct ary_error *err);

/* Takes PORT (NULL is fine), and closes its connections. */
void ary_probe_port_stop(struct ary_probe_port *port);

#endif
