/* SPDX-License-Identifier: MIT */
#include "http/probe_port.h"

#include <microhttpd.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "http/accept/acceptor.h"
#include "http/loop.h"

enum { CONNECTIONS_MAX = ARY_PROBE_CONNECTIONS_MAX };

struct ary_probe_port {
	int listen_fd;
	struct ary_wait_group flight;
	struct ary_slots slots;
	struct ary_acceptor *acceptor;
	struct ary_loop *loop;
};

static enum ary_status start_loop(struct ary_probe_port *port,
				  const struct ary_server_options *options, struct ary_api *api,
				  struct ary_error *err)
{
	struct ary_server_options own = *options;

	own.loops = 1;
	own.connections_max = CONNECTIONS_MAX;
	const struct ary_loop_options loop = {
		.server = &own,
		.api = api,
		.flight = &port->flight,
		.slots = &port->slots,
		.acceptor = port->acceptor,
		.connections_max = CONNECTIONS_MAX,
		.is_for_probes = true,
		.library_version = MHD_get_version(),
	};
	enum ary_status status = ary_loop_create(&loop, &port->loop, err);

	if (status != ARY_OK)
		return status;
	status = ary_loop_start(port->loop, err);
	if (status != ARY_OK) {
		ary_loop_stop(port->loop);
		port->loop = NULL;
	}
	return status;
}

enum ary_status ary_probe_port_start(const struct ary_server_options *options, struct ary_api *api,
				     struct ary_address *bound_out, struct ary_probe_port **out,
				     struct ary_error *err)
{
	struct ary_probe_port *port;
	enum ary_status status;
	int listen_fd;

	status = ary_net_listen(&options->listen, &listen_fd, bound_out, err);
	if (status != ARY_OK)
		return status;
	port = ARY_NEW(struct ary_probe_port);
	port->listen_fd = listen_fd;
	ary_wait_group_init(&port->flight);
	ary_slots_init(&port->slots, CONNECTIONS_MAX);
	port->acceptor = ary_acceptor_create(listen_fd, 1, CONNECTIONS_MAX);
	status = start_loop(port, options, api, err);
	if (status != ARY_OK) {
		ary_probe_port_stop(port);
		return status;
	}
	*out = port;
	return ARY_OK;
}

void ary_probe_port_stop(struct ary_probe_port *port)
{
	if (port == NULL)
		return;
	if (port->loop != NULL) {
		ary_loop_quiesce(port->loop);
		ary_loop_await_quiesced(port->loop);
	}
	ary_loop_stop(port->loop);
	ary_net_close(port->listen_fd);
	ary_acceptor_destroy(port->acceptor);
	ary_slots_release(&port->slots);
	ary_wait_group_release(&port->flight);
	free(port);
}
