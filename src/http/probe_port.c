/* SPDX-License-Identifier: MIT */
#include "http/probe_port.h"

#include <microhttpd.h>
#include <stdlib.h>

#include "api/message/context.h"
#include "base/alloc.h"
#include "base/check.h"
#include "http/acceptor.h"
#include "http/loop.h"

enum {
	CONNECTIONS_MAX = ARY_PROBE_CONNECTIONS_MAX,
	/* How long a replaced responder waits for the probes on its open connections. */
	DRAIN_MS = 1000,
	POLL_MS = 10,
};

/* An event loop that answers through one API. */
struct responder {
	struct ary_api *api; /* borrowed */
	struct ary_wait_group flight;
	struct ary_slots slots;
	struct ary_acceptor *acceptor;
	struct ary_loop *loop;
};

struct ary_probe_port {
	int listen_fd;
	struct ary_server_options options;
	struct responder *responder; /* NULL: none could be started */
	struct ary_api *stand_in;    /* owned; NULL unless the port is detached */
};

/* Takes RESPONDER (NULL is fine), and closes its connections. */
static void stop_responder(struct responder *responder)
{
	if (responder == NULL)
		return;
	ary_loop_stop(responder->loop);
	ary_acceptor_destroy(responder->acceptor);
	ary_slots_release(&responder->slots);
	ary_wait_group_release(&responder->flight);
	free(responder);
}

static enum ary_status start_responder(struct ary_probe_port *port, struct ary_api *api,
				       struct ary_error *err)
{
	struct responder *responder = ARY_NEW(struct responder);

	responder->api = api;
	ary_wait_group_init(&responder->flight);
	ary_slots_init(&responder->slots, CONNECTIONS_MAX);
	responder->acceptor = ary_acceptor_create(port->listen_fd, 1, CONNECTIONS_MAX);
	const struct ary_loop_options loop = {
		.server = &port->options,
		.api = api,
		.flight = &responder->flight,
		.slots = &responder->slots,
		.acceptor = responder->acceptor,
		.connections_max = CONNECTIONS_MAX,
		.is_for_probes = true,
		.library_version = MHD_get_version(),
	};
	enum ary_status status = ary_loop_create(&loop, &responder->loop, err);

	if (status == ARY_OK)
		status = ary_loop_start(responder->loop, err);
	if (status == ARY_OK)
		port->responder = responder;
	else
		stop_responder(responder);
	return status;
}

/* Takes the responder from PORT, and makes it accept no more. Returns owned, or NULL. */
static struct responder *quiesce(struct ary_probe_port *port)
{
	struct responder *responder = port->responder;

	port->responder = NULL;
	if (responder != NULL) {
		ary_loop_quiesce(responder->loop);
		ary_loop_await_quiesced(responder->loop);
	}
	return responder;
}

static void drain(const struct responder *responder)
{
	for (int ms = 0; ms < DRAIN_MS && !ary_acceptor_is_empty(responder->acceptor);
	     ms += POLL_MS)
		ary_thread_sleep(POLL_MS);
}

enum ary_status ary_probe_port_attach(struct ary_probe_port *port, struct ary_api *api,
				      struct ary_error *err)
{
	struct responder *old = quiesce(port);
	enum ary_status status = start_responder(port, api, err);

	if (old != NULL)
		drain(old);
	stop_responder(old);
	if (api != port->stand_in) {
		ary_api_destroy(port->stand_in);
		port->stand_in = NULL;
	}
	return status;
}

enum ary_status ary_probe_port_detach(struct ary_probe_port *port, struct ary_error *err)
{
	ARY_CHECK(port->responder != NULL && port->stand_in == NULL);
	port->stand_in = ary_api_create(&port->responder->api->options);
	ary_api_set_draining(port->stand_in);
	return ary_probe_port_attach(port, port->stand_in, err);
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
	port->options = *options;
	port->options.loops = 1;
	port->options.connections_max = CONNECTIONS_MAX;
	port->options.credentials = NULL;
	status = start_responder(port, api, err);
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
	stop_responder(quiesce(port));
	ary_net_close(port->listen_fd);
	ary_api_destroy(port->stand_in);
	free(port);
}
