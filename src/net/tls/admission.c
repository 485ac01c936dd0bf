/* SPDX-License-Identifier: MIT */
/* Admission control and load balancing: whether a new client is accepted, and by which worker.
 *
 * Token passing: one worker at a time is the acceptor. It accepts one client, keeps that client,
 * and names the next acceptor. So the limits of all workers together need no lock, and no socket
 * changes its thread. While the workers are busy, clients wait in the listen backlog. */
#include "base/memory/memory.h"
#include "base/number.h"
#include "net/buffers.h"
#include "net/socket.h"
#include "net/tls/terminator_private.h"

enum {
	/* While memory is short, a handshake of this age yields to a new client. */
	STALL_MS = 3000,
	HANDSHAKE_BYTES = 20 * 1024,
	/* A worker gets no client while it has more than this share of the mean. With 100, one
	 * worker that is slightly behind would make the handshakes of all short connections. */
	LOAD_PERCENT_MAX = 110,
};

/* Counts the connections of WORKER in the states FIRST to LAST. */
static uint64_t count_of(const struct ary_tls_worker *worker, enum ary_tls_state first,
			 enum ary_tls_state last)
{
	uint64_t count = 0;

	for (enum ary_tls_state state = first; state <= last; state++)
		count += worker->lists[state].count;
	return count;
}

static uint64_t total_of(const struct ary_tls_terminator *tls, enum ary_tls_state first,
			 enum ary_tls_state last)
{
	uint64_t total = 0;

	for (unsigned i = 0; i < tls->worker_count; i++)
		total += count_of(&tls->workers[i], first, last);
	return total;
}

/* ---- The acceptor ---- */

void ary_tls_worker_update_listening(struct ary_tls_worker *worker)
{
	int fd = worker->tls->options.listen_fd;
	bool listens = worker->tls->acceptor == worker && worker->phase == ARY_TLS_ACCEPTING &&
		       worker->now_ms >= worker->listens_from_ms;

	if (listens == worker->is_listening)
		return;
	worker->is_listening = listens && ary_poller_want(&worker->handshake_poller, fd, worker,
							  ARY_WANT_READ, false);
	if (!listens)
		ary_poller_remove(&worker->handshake_poller, fd);
	else if (!worker->is_listening)
		worker->listens_from_ms = worker->now_ms + ARY_TLS_PAUSE_MS;
}

static void set_acceptor(struct ary_tls_worker *next)
{
	if (atomic_exchange(&next->tls->acceptor, next) != next)
		ary_wake_signal(&next->poller.wake);
}

/* Round robin with bounded loads. */
void ary_tls_worker_rotate(struct ary_tls_worker *worker)
{
	struct ary_tls_terminator *tls = worker->tls;
	uint64_t total = total_of(tls, ARY_TLS_HANDSHAKE, ARY_TLS_BLOCKED);
	uint64_t max = total * LOAD_PERCENT_MAX / 100 / tls->worker_count;
	struct ary_tls_worker *next = worker;

	do
		next = next + 1 < tls->workers + tls->worker_count ? next + 1 : tls->workers;
	while (next != worker && count_of(next, ARY_TLS_HANDSHAKE, ARY_TLS_BLOCKED) > max);
	set_acceptor(next);
}

/* ---- Limits ---- */

static bool has_room(const struct ary_tls_terminator *tls)
{
	const struct ary_tls_terminator_options *options = &tls->options;

	if (total_of(tls, ARY_TLS_READY, ARY_TLS_READY) > 0 ||
	    total_of(tls, ARY_TLS_OPEN, ARY_TLS_CLOSING) >= options->connections_max)
		return false;
	return options->sessions_max == NULL || total_of(tls, ARY_TLS_OPEN, ARY_TLS_BLOCKED) <
							options->sessions_max(options->context);
}

static uint64_t handshakes_max(const struct ary_tls_terminator *tls)
{
	return ary_min_u64(tls->options.handshakes_max,
			   ary_memory_cap(ARY_MEMORY_HANDSHAKES) / HANDSHAKE_BYTES);
}

/* Returns the worker that has the oldest handshake. NULL: another handshake fits. */
static struct ary_tls_worker *find_evictor(struct ary_tls_terminator *tls)
{
	struct ary_tls_worker *evictor = NULL;
	uint64_t oldest = UINT64_MAX;

	if (total_of(tls, ARY_TLS_HANDSHAKE, ARY_TLS_HANDSHAKE) < handshakes_max(tls))
		return NULL;
	for (unsigned i = 0; i < tls->worker_count; i++) {
		uint64_t serial = tls->workers[i].oldest_handshake;

		if (serial < oldest) {
			oldest = serial;
			evictor = &tls->workers[i];
		}
	}
	return evictor;
}

/* Whether the oldest handshake of WORKER yields to a new client. While memory is short, its client
 * must have stalled. Unread bytes mean that WORKER is the late one. */
static bool may_evict(const struct ary_tls_worker *worker)
{
	const struct ary_tls_list *handshakes = &worker->lists[ARY_TLS_HANDSHAKE];
	const struct ary_tls_connection *oldest = ary_tls_list_first(handshakes);
	uint64_t begin_ms = oldest->deadline_ms - handshakes->timeout_ms;

	return handshakes_max(worker->tls) == worker->tls->options.handshakes_max ||
	       (worker->now_ms >= begin_ms + STALL_MS && !ary_net_is_readable(oldest->client.fd));
}

struct ary_tls_connection *ary_tls_worker_accept(struct ary_tls_worker *worker, bool *evicts_out)
{
	struct ary_tls_terminator *tls = worker->tls;
	const struct ary_tls_terminator_options *options = &tls->options;
	struct ary_tls_worker *evictor = find_evictor(tls);
	enum ary_status status = ARY_BUSY;
	int fd = -1;

	*evicts_out = evictor != NULL;
	if (evictor != NULL && evictor != worker) {
		set_acceptor(evictor);
		return NULL;
	}
	if (has_room(tls) && (evictor == NULL || may_evict(worker)))
		status = ary_net_accept(options->listen_fd, &fd);
	if (status == ARY_BUSY)
		worker->listens_from_ms = worker->now_ms + ARY_TLS_PAUSE_MS;
	if (options->backlog_ms != NULL)
		*options->backlog_ms = status == ARY_OK ? ary_net_backlog_ms(options->listen_fd, fd)
							: 0;
	if (status != ARY_OK)
		return NULL;
	struct ary_tls_connection *connection =
		ary_tls_connection_create(fd, options->key_bytes_max);
	if (connection == NULL)
		return NULL;
	ary_sender_init(&connection->sender, fd, options->reply_timeout_ms);
	ary_buffers_bound_tcp(fd);
	return connection;
}
