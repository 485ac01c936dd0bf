/* SPDX-License-Identifier: MIT */
/* One thread of the TLS terminator: an event loop that makes handshakes, and relays bytes.
 *
 * Fair queuing: a handshake costs as much as dozens of requests, so handshakes wait in a poller of
 * their own. The worker takes one event from that poller, a step, and then serves the open
 * connections again. Under heavy traffic, it also takes a step after each STEP_BYTES. */
#include <limits.h>
#include <sys/socket.h>

#include "base/memory/memory.h"
#include "base/number.h"
#include "env/env.h"
#include "net/buffers.h"
#include "net/client_address.h"
#include "net/socket.h"
#include "net/tls/terminator_private.h"

enum {
	EVENTS_MAX = 64,
	/* Relaying this many bytes costs about as much as a handshake with ECDSA. */
	STEP_BYTES = 512 * 1024,
	/* The system calls of an event cost about as much as relaying this many bytes. */
	EVENT_BYTES = 8 * 1024,
	/* How long a client may take to close its connection after the end of the reply. */
	CLOSE_MS = 5000,
};

/* ---- Lists ---- */

static void unlink_from(struct ary_tls_list *list, struct ary_tls_connection *connection)
{
	TAILQ_REMOVE(&list->connections, connection, link);
	list->count--;
}

static void append_to(struct ary_tls_list *list, struct ary_tls_connection *connection)
{
	TAILQ_INSERT_TAIL(&list->connections, connection, link);
	list->count++;
}

static void publish_oldest(struct ary_tls_worker *worker)
{
	const struct ary_tls_connection *oldest =
		ary_tls_list_first(&worker->lists[ARY_TLS_HANDSHAKE]);

	worker->oldest_handshake = oldest != NULL ? oldest->serial : UINT64_MAX;
}

/* Registers the socket SIDE with its poller, for the events in WANTS and for a hang-up. If
 * IS_WATCHED is false, unregisters SIDE instead. Returns false if out of memory. */
static bool watch(struct ary_tls_worker *worker, struct ary_tls_side *side, unsigned wants,
		  bool is_watched)
{
	struct ary_poller *poller = side->connection->state == ARY_TLS_HANDSHAKE
					    ? &worker->handshake_poller
					    : &worker->poller;
	bool was_watched = side->is_watched;

	if (side->fd < 0 || (was_watched == is_watched && side->wants == wants))
		return true;
	if (!is_watched)
		ary_poller_remove(poller, side->fd);
	else if (!ary_poller_want(poller, side->fd, side, wants, was_watched))
		return false;
	side->is_watched = is_watched;
	side->wants = wants;
	return true;
}

/* Moves CONNECTION to the list of STATE, and starts that state's timeout. */
static void move(struct ary_tls_worker *worker, struct ary_tls_connection *connection,
		 enum ary_tls_state state)
{
	struct ary_tls_list *list = &worker->lists[state];

	unlink_from(&worker->lists[connection->state], connection);
	if (connection->state == ARY_TLS_HANDSHAKE) {
		publish_oldest(worker);
		(void)watch(worker, &connection->client, 0, false);
	}
	connection->state = state;
	connection->deadline_ms = worker->now_ms + list->timeout_ms;
	append_to(list, connection);
}

/* Puts CONNECTION into STATE and updates its event masks. IS_FRESH: restarts the timeout even if
 * the state stays the same. */
static void set_state(struct ary_tls_worker *worker, struct ary_tls_connection *connection,
		      enum ary_tls_state state, bool is_fresh)
{
	if (state != connection->state || is_fresh)
		move(worker, connection, state);
	if (state == ARY_TLS_GONE)
		return;
	if (state == ARY_TLS_CLOSING)
		ary_tls_connection_end_session(connection);
	ary_tls_connection_charge(connection);
	unsigned wants = ary_tls_connection_server_wants(connection);
	if (!watch(worker, &connection->client, ary_tls_connection_client_wants(connection),
		   true) ||
	    !watch(worker, &connection->server, wants, wants != 0 || connection->has_server_ended))
		move(worker, connection, ARY_TLS_GONE);
}

static void drop_all(struct ary_tls_worker *worker, enum ary_tls_state state)
{
	while (worker->lists[state].count > 0)
		move(worker, ary_tls_list_first(&worker->lists[state]), ARY_TLS_GONE);
}

/* Frees the connections in state GONE. This is deferred until a batch of events is handled, because
 * the events may still point to them. */
static void free_gone(struct ary_tls_worker *worker)
{
	struct ary_tls_list *gone = &worker->lists[ARY_TLS_GONE];

	while (gone->count > 0) {
		struct ary_tls_connection *connection = ary_tls_list_first(gone);

		unlink_from(gone, connection);
		/* A socket that lingers would stay in the poller. */
		(void)watch(worker, &connection->client, 0, false);
		ary_tls_connection_destroy(connection);
	}
}

/* ---- Handshakes ---- */

/* Gives the HTTP server one end of a socket pair, for the decrypted traffic of CONNECTION. Returns
 * false if no pair can be created, or the server has no room for it. */
static bool open_connection(struct ary_tls_worker *worker, struct ary_tls_connection *connection)
{
	struct ary_tls_terminator *tls = worker->tls;
	int ends[2];

	if (ary_net_open_pair(ends, NULL) != ARY_OK)
		return false;
	ary_buffers_bound_pair(ends[0]);
	ary_buffers_bound_pair(ends[1]);
	ary_mutex_lock(&tls->mutex);
	bool is_taken = tls->options.take(tls->options.context, ends[1]);
	ary_mutex_unlock(&tls->mutex);
	if (!is_taken) {
		ary_net_close(ends[0]);
		ary_net_close(ends[1]);
		return false;
	}
	ary_client_address_attach(ends[0], connection->client.fd);
	connection->server.fd = ends[0];
	set_state(worker, connection, ARY_TLS_OPEN, false);
	return true;
}

static void open_ready(struct ary_tls_worker *worker)
{
	struct ary_tls_list *ready = &worker->lists[ARY_TLS_READY];

	while (ready->count > 0 && open_connection(worker, ary_tls_list_first(ready)))
		continue;
}

static void report_refusal(const struct ary_tls_terminator *tls,
			   const struct ary_tls_connection *connection)
{
	char reason[ARY_TLS_REASON_BYTES];

	ary_tls_connection_reason(connection, reason);
	tls->options.refused(connection->address, reason);
}

static void handshake(struct ary_tls_worker *worker, struct ary_tls_connection *connection)
{
	struct ary_tls_terminator *tls = worker->tls;

	ary_mutex_lock(&tls->mutex);
	struct ary_tls_credentials *credentials = ary_tls_credentials_ref(tls->credentials);
	ary_mutex_unlock(&tls->mutex);
	enum ary_tls_state state =
		ary_tls_connection_handshake(connection, credentials, tls->options.plain_reply);

	ary_tls_credentials_unref(credentials);
	if (state == ARY_TLS_READY && open_connection(worker, connection))
		return;
	if (state == ARY_TLS_CLOSING && tls->options.refused != NULL)
		report_refusal(tls, connection);
	set_state(worker, connection, state, false);
}

static void accept_client(struct ary_tls_worker *worker)
{
	struct ary_tls_list *handshakes = &worker->lists[ARY_TLS_HANDSHAKE];
	bool evicts;
	struct ary_tls_connection *connection = ary_tls_worker_accept(worker, &evicts);

	if (connection == NULL)
		return;
	if (evicts)
		move(worker, ary_tls_list_first(handshakes), ARY_TLS_GONE);
	connection->serial = worker->tls->accepted_count++;
	connection->deadline_ms = worker->now_ms + handshakes->timeout_ms;
	append_to(handshakes, connection);
	publish_oldest(worker);
	ary_tls_worker_rotate(worker);
	handshake(worker, connection);
}

/* Advances one handshake, or begins one. epoll reports its ready sockets round robin. */
static void step(struct ary_tls_worker *worker)
{
	struct ary_poller_event event;

	worker->relayed_bytes = 0;
	ary_tls_worker_update_listening(worker);
	if (ary_poller_wait(&worker->handshake_poller, 0, &event, 1) == 0)
		return;
	if (event.context == worker)
		accept_client(worker);
	else
		handshake(worker, ((struct ary_tls_side *)event.context)->connection);
}

/* ---- The event loop ---- */

static void relay(struct ary_tls_worker *worker, const struct ary_poller_event *event)
{
	struct ary_tls_connection *connection = ((struct ary_tls_side *)event->context)->connection;
	uint64_t before_bytes = connection->relayed_bytes;
	enum ary_tls_state state = ARY_TLS_GONE;

	/* The only event of a READY connection is a hang-up. */
	if (connection->state != ARY_TLS_READY && connection->state != ARY_TLS_GONE)
		state = ary_tls_connection_relay(connection, event);
	worker->relayed_bytes += EVENT_BYTES + connection->relayed_bytes - before_bytes;
	/* A blocked client that has taken some bytes gets a new timeout. */
	set_state(worker, connection, state, state == ARY_TLS_BLOCKED && event->is_writable);
}

static void handle_events(struct ary_tls_worker *worker, const struct ary_poller_event *events,
			  size_t count)
{
	bool wants_step = false, has_stepped = false;

	for (size_t i = 0; i < count; i++) {
		if (events[i].context == &worker->handshake_poller)
			wants_step = true;
		else
			relay(worker, &events[i]);
		if (worker->relayed_bytes >= STEP_BYTES) {
			step(worker);
			has_stepped = true;
		}
	}
	if (wants_step && !has_stepped)
		step(worker);
}

static void expire(struct ary_tls_worker *worker)
{
	const struct ary_tls_list *closing = &worker->lists[ARY_TLS_CLOSING];

	while (closing->count > 0 && closing->count > ary_memory_cap(ARY_MEMORY_CLOSING) /
							      ARY_TLS_CLOSING_BYTES /
							      worker->tls->worker_count)
		move(worker, ary_tls_list_first(closing), ARY_TLS_GONE);
	for (int state = 0; state < ARY_TLS_GONE; state++) {
		struct ary_tls_list *list = &worker->lists[state];

		while (list->timeout_ms > 0 && list->count > 0 &&
		       ary_tls_list_first(list)->deadline_ms <= worker->now_ms)
			move(worker, ary_tls_list_first(list), ARY_TLS_GONE);
	}
}

static void follow_phase(struct ary_tls_worker *worker)
{
	struct ary_tls_terminator *tls = worker->tls;

	worker->phase = tls->phase;
	ary_tls_worker_update_listening(worker);
	if (worker->phase == ARY_TLS_QUIESCED) {
		drop_all(worker, ARY_TLS_HANDSHAKE);
		drop_all(worker, ARY_TLS_READY);
	}
	ary_mutex_lock(&tls->mutex);
	tls->followed_count++;
	ary_cond_signal(&tls->followed);
	ary_mutex_unlock(&tls->mutex);
}

static bool is_done(const struct ary_tls_worker *worker)
{
	uint64_t stop_ms = worker->tls->stop_ms;
	unsigned sessions = worker->lists[ARY_TLS_OPEN].count +
			    worker->lists[ARY_TLS_BLOCKED].count;

	return stop_ms != UINT64_MAX && (sessions == 0 || worker->now_ms >= stop_ms);
}

static int wait_ms(const struct ary_tls_worker *worker)
{
	uint64_t until_ms = worker->tls->stop_ms;

	for (int state = 0; state < ARY_TLS_GONE; state++) {
		const struct ary_tls_list *list = &worker->lists[state];

		if (list->timeout_ms > 0 && list->count > 0 &&
		    ary_tls_list_first(list)->deadline_ms < until_ms)
			until_ms = ary_tls_list_first(list)->deadline_ms;
	}
	if (worker->lists[ARY_TLS_READY].count > 0 || worker->now_ms < worker->listens_from_ms)
		until_ms = ary_min_u64(until_ms, worker->now_ms + ARY_TLS_PAUSE_MS);
	if (until_ms == UINT64_MAX)
		return -1;
	until_ms = until_ms > worker->now_ms ? until_ms - worker->now_ms : 0;
	return until_ms < INT_MAX ? (int)until_ms : INT_MAX;
}

void ary_tls_worker_run(void *context)
{
	struct ary_tls_worker *worker = context;
	struct ary_poller_event events[EVENTS_MAX];

	while (!is_done(worker)) {
		ary_tls_worker_update_listening(worker);
		size_t count =
			ary_poller_wait(&worker->poller, wait_ms(worker), events, EVENTS_MAX);
		worker->now_ms = ary_monotonic_ms(ary_env_posix());
		if (worker->phase != worker->tls->phase)
			follow_phase(worker);
		handle_events(worker, events, count);
		open_ready(worker);
		expire(worker);
		free_gone(worker);
	}
}

enum ary_status ary_tls_worker_init(struct ary_tls_worker *worker, struct ary_tls_terminator *tls,
				    struct ary_error *err)
{
	worker->tls = tls;
	worker->oldest_handshake = UINT64_MAX;
	for (int state = 0; state < ARY_TLS_STATES; state++)
		TAILQ_INIT(&worker->lists[state].connections);
	worker->lists[ARY_TLS_HANDSHAKE].timeout_ms = tls->options.handshake_timeout_ms;
	worker->lists[ARY_TLS_READY].timeout_ms = tls->options.handshake_timeout_ms;
	worker->lists[ARY_TLS_BLOCKED].timeout_ms = tls->options.reply_timeout_ms;
	worker->lists[ARY_TLS_CLOSING].timeout_ms = CLOSE_MS;
	enum ary_status status = ary_poller_init(&worker->poller, err);
	if (status != ARY_OK)
		return status;
	status = ary_poller_init_nested(&worker->handshake_poller, &worker->poller, err);
	if (status != ARY_OK)
		ary_poller_release(&worker->poller);
	return status;
}

void ary_tls_worker_release(struct ary_tls_worker *worker)
{
	for (enum ary_tls_state state = ARY_TLS_HANDSHAKE; state < ARY_TLS_GONE; state++)
		drop_all(worker, state);
	free_gone(worker);
	ary_poller_release(&worker->handshake_poller);
	ary_poller_release(&worker->poller);
}
