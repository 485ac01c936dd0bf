/* SPDX-License-Identifier: MIT */
#include "http/server.h"

#include <microhttpd.h>
#include <stdlib.h>

#include "api/admin/access_log.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "env/env.h"
#include "http/acceptor.h"
#include "http/loop.h"
#include "http/upstream/client.h"
#include "http/watch/watchers.h"
#include "net/buffers.h"
#include "net/tls/terminator.h"

/* What a connection takes beside its header space: a request, and its socket in the kernel. */
enum { CONNECTION_BYTES = 5 * 1024 };

struct ary_server {
	struct ary_wait_group flight;
	struct ary_slots slots; /* one slot for each connection within `connections_max` */
	int listen_fd;		/* -1 after it was closed */
	struct ary_api *api;	/* borrowed */
	struct ary_watchers *watchers;
	struct ary_upstream *upstream;
	struct ary_acceptor *acceptor;
	struct ary_tls_terminator *tls; /* NULL: no TLS */
	uint64_t drained_ms; /* the deadline that ary_server_drain has set; 0: it was not called */
	unsigned loop_count;
	struct ary_loop *loops[];
};

static enum ary_status start_loop(const struct ary_loop_options *options, struct ary_loop **out,
				  struct ary_error *err)
{
	enum ary_status status = ary_loop_create(options, out, err);

	if (status != ARY_OK)
		return status;
	status = ary_loop_start(*out, err);
	if (status != ARY_OK)
		ary_loop_stop(*out);
	return status;
}

static enum ary_status start_loops(struct ary_server *server, struct ary_loop_options *options,
				   struct ary_error *err)
{
	const struct ary_watchers_options watchers = {
		.slots = ary_api_watchers(options->api),
		.flight_bytes = ary_api_flight_bytes(options->api),
		.reply_timeout_ms = options->server->reply_timeout_ms,
		.is_inner = ary_api_is_inner(options->api),
		.is_behind_tls = options->server->credentials != NULL,
	};
	enum ary_status status = ary_watchers_start(&watchers, &server->watchers, err);

	options->watchers = server->watchers;
	for (unsigned i = 0; i < options->server->loops && status == ARY_OK; i++) {
		options->index = i;
		status = start_loop(options, &server->loops[i], err);
		server->loop_count += status == ARY_OK;
	}
	return status;
}

/* ---- TLS ---- */

#define PLAIN_BODY \
	"{\"type\":\"/problems/bad-request\",\"title\":\"Bad request\",\"status\":400," \
	"\"detail\":\"this port speaks HTTPS; write https:// instead of http://\"}\n"

/* The reply to plain HTTP on the TLS port. Such a request never reaches an event loop. */
static const char plain_reply[] =
	"HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\n"
	"X-Content-Type-Options: nosniff\r\nCache-Control: no-store\r\n"
	"Connection: close\r\n\r\n" PLAIN_BODY;

static bool give(void *context, int fd)
{
	struct ary_server *server = context;

	return ary_acceptor_give(server->acceptor, fd);
}

/* A session outlives its HTTP connection until the client has taken the last bytes. */
static uint64_t sessions_max(void *context)
{
	struct ary_server *server = context;
	uint64_t accepted = ary_slots_accepted_max(&server->slots);

	return accepted == UINT64_MAX ? accepted
				      : accepted + ary_budget_used(ary_api_watchers(server->api));
}

static enum ary_status start_tls(struct ary_server *server,
				 const struct ary_server_options *options, struct ary_error *err)
{
	const struct ary_tls_terminator_options tls = {
		.listen_fd = server->listen_fd,
		.credentials = options->credentials,
		.take = give,
		.refused = options->has_access_log ? ary_access_log_refusal : NULL,
		.sessions_max = sessions_max,
		.context = server,
		.plain_reply = ary_bytes_of(plain_reply),
		.backlog_ms = ary_acceptor_given_backlog(server->acceptor),
		.threads = options->loops,
		.handshakes_max = options->handshakes_max,
		.connections_max = options->tls_connections_max,
		.handshake_timeout_ms = options->header_timeout_ms,
		.reply_timeout_ms = options->reply_timeout_ms,
	};

	return options->credentials != NULL ? ary_tls_terminator_start(&tls, &server->tls, err)
					    : ARY_OK;
}

void ary_server_set_credentials(struct ary_server *server, struct ary_tls_credentials *credentials)
{
	ary_tls_terminator_set_credentials(server->tls, credentials);
}

bool ary_server_set_ca(struct ary_server *server, struct ary_bytes pem)
{
	return ary_upstream_set_ca(server->upstream, pem);
}

/* ---- Memory ---- */

static void follow_memory(struct ary_server *server, const struct ary_server_options *options)
{
	const struct ary_slot_costs costs = {
		.connection_bytes = ary_loop_connection_bytes(options, MHD_get_version()) +
				    CONNECTION_BYTES,
		.tls_bytes = options->credentials != NULL ? ARY_TLS_SESSION_BYTES : 0,
	};

	ary_slots_configure(&server->slots, options->surplus_max, costs);
	ary_acceptor_follow(server->acceptor, &server->slots);
	ary_meter_allow_lingering(options->lingering_max);
}

unsigned ary_server_connections_max(const struct ary_server *server)
{
	return (unsigned)ary_slots_max(&server->slots);
}

/* ---- Start and stop ---- */

enum ary_status ary_server_start(const struct ary_server_options *options, struct ary_api *api,
				 struct ary_address *bound_out, struct ary_server **out,
				 struct ary_error *err)
{
	struct ary_server *server;
	struct ary_loop_options loop_options = {.server = options, .api = api};
	unsigned connections_max = options->connections_max + options->surplus_max;
	enum ary_status status;
	int listen_fd = -1;

	ARY_CHECK(options->loops > 0 && options->connections_max > 0);
	if (bound_out != NULL) {
		status = ary_net_listen(&options->listen, &listen_fd, bound_out, err);
		if (status != ARY_OK)
			return status;
		ary_buffers_bound_first_window(listen_fd);
	}
	server = ary_alloc(sizeof(*server) + options->loops * sizeof(server->loops[0]));
	ary_wait_group_init(&server->flight);
	server->api = api;
	server->listen_fd = listen_fd;
	ary_slots_init(&server->slots, options->connections_max);
	server->acceptor = ary_acceptor_create(options->credentials != NULL ? -1 : listen_fd,
					       options->loops, connections_max);
	follow_memory(server, options);
	loop_options.flight = &server->flight;
	loop_options.slots = &server->slots;
	loop_options.acceptor = server->acceptor;
	loop_options.connections_max = connections_max;
	loop_options.library_version = MHD_get_version();
	status = ary_upstream_start(&server->upstream, err);
	ary_api_set_upstream(api, server->upstream);
	if (status == ARY_OK)
		status = start_loops(server, &loop_options, err);
	if (status == ARY_OK)
		status = start_tls(server, options, err);
	if (status != ARY_OK) {
		ary_server_stop(server);
		return status;
	}
	*out = server;
	return ARY_OK;
}

int ary_server_connect(struct ary_server *server)
{
	int ends[2];

	if (ary_net_open_pair(ends, NULL) != ARY_OK)
		return -1;
	if (give(server, ends[1]))
		return ends[0];
	ary_net_close(ends[0]);
	ary_net_close(ends[1]);
	return -1;
}

/* The close of a listener resets the connections in its backlog, whose clients may have sent a
 * write already. The wait is bounded, because a successor may need the port. */
static void drain_backlog(int listen_fd)
{
	enum { HANDSHAKE_MS = 10, WAIT_MS_MAX = 1000 };

	if (!ary_net_refuse(listen_fd))
		return;
	ary_thread_sleep(HANDSHAKE_MS);
	for (int ms = HANDSHAKE_MS; ms < WAIT_MS_MAX && ary_net_is_readable(listen_fd); ms++)
		ary_thread_sleep(1);
}

void ary_server_quiesce(struct ary_server *server)
{
	if (server->listen_fd < 0)
		return;
	drain_backlog(server->listen_fd);
	if (server->tls != NULL)
		ary_tls_terminator_stop_accepting(server->tls);
	for (unsigned i = 0; i < server->loop_count; i++)
		ary_loop_quiesce(server->loops[i]);
	for (unsigned i = 0; i < server->loop_count; i++)
		ary_loop_await_quiesced(server->loops[i]);
	ary_net_close(server->listen_fd);
	server->listen_fd = -1;
}

/* *LAST_MS is the last time that a connection was new, or had a request. */
static bool is_quiet(const struct ary_server *server, uint64_t now_ms, uint64_t *last_ms)
{
	enum { QUIET_MS = 100 };

	if (server->tls != NULL && ary_tls_terminator_has_handshakes(server->tls)) {
		*last_ms = now_ms;
		return false;
	}
	for (unsigned i = 0; i < server->loop_count; i++)
		*last_ms = ary_max_u64(*last_ms, ary_loop_requested_ms(server->loops[i]));
	return now_ms >= *last_ms + QUIET_MS || ary_acceptor_is_empty(server->acceptor);
}

void ary_server_await_quiet(struct ary_server *server, uint64_t timeout_ms)
{
	enum { WAIT_MS_MAX = 500, POLL_MS = 5 };
	uint64_t now_ms = ary_monotonic_ms(ary_env_posix()), last_ms = now_ms;
	uint64_t end_ms = now_ms + ary_min_u64(timeout_ms, WAIT_MS_MAX);

	while (now_ms < end_ms && !is_quiet(server, now_ms, &last_ms)) {
		ary_thread_sleep(POLL_MS);
		now_ms = ary_monotonic_ms(ary_env_posix());
	}
}

void ary_server_await_bodies(struct ary_server *server, uint64_t timeout_ms)
{
	uint64_t begin_ms = ary_monotonic_ms(ary_env_posix());

	for (unsigned i = 0; i < server->loop_count; i++)
		ary_loop_await_bodies(server->loops[i], begin_ms, begin_ms + timeout_ms);
}

void ary_server_check_grants(struct ary_server *server)
{
	ary_watchers_check_grants(server->watchers);
}

enum ary_status ary_server_drain(struct ary_server *server, uint64_t timeout_ms)
{
	uint64_t end_ms = ary_monotonic_ms(ary_env_posix()) + timeout_ms;
	ary_upstream_cancel(server->upstream, false);
	bool is_orderly = ary_watchers_drain(server->watchers, timeout_ms);
	uint64_t now_ms = ary_monotonic_ms(ary_env_posix());

	server->drained_ms = end_ms;
	bool is_empty = ary_wait_group_wait(&server->flight, now_ms < end_ms ? end_ms - now_ms : 0);

	return is_orderly && is_empty ? ARY_OK : ARY_BUSY;
}

void ary_server_stop(struct ary_server *server)
{
	if (server == NULL)
		return;
	ary_server_quiesce(server);
	if (server->tls != NULL)
		ary_tls_terminator_quiesce(server->tls);
	ary_api_cancel_reads(server->api);
	if (server->upstream != NULL)
		ary_upstream_cancel(server->upstream, true);
	if (server->watchers != NULL)
		(void)ary_watchers_drain(server->watchers, 0);
	for (unsigned i = 0; i < server->loop_count; i++)
		ary_loop_stop(server->loops[i]);
	ary_watchers_stop(server->watchers);
	ary_upstream_stop(server->upstream);
	ary_acceptor_destroy(server->acceptor);
	uint64_t now_ms = ary_monotonic_ms(ary_env_posix());
	ary_tls_terminator_stop(server->tls,
				server->drained_ms > now_ms ? server->drained_ms - now_ms : 0);
	ary_meter_allow_lingering(0);
	ary_slots_release(&server->slots);
	ary_wait_group_release(&server->flight);
	free(server);
}
