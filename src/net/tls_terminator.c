/* SPDX-License-Identifier: MIT */
#include "net/tls_terminator.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/alloc.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "env/env.h"
#include "env/thread.h"
#include "net/buffers.h"
#include "net/client_address.h"
#include "net/poller.h"
#include "net/socket.h"
#include "net/tls_private.h"

enum {
	EVENTS_MAX = 64,
	ACCEPTS_MAX = 16,
	/* If the handshakes of one iteration take longer, fewer clients are accepted at once. */
	HANDSHAKES_MS_MAX = 30,
	/* How long to wait if the server or the system has no room for a connection. */
	PAUSE_MS = 10,
	/* How long a client may take to close its connection after the end of the reply. */
	CLOSE_MS = 5000,
	/* While memory is short, a handshake of this age yields to a new client. */
	STALL_MS = 3000,
	/* The cap of connections allows one handshake (20 KiB) for each of so many bytes. */
	CAP_BYTES_PER_HANDSHAKE = 256 * 1024,
	/* Likewise for a connection in the state CLOSING (2 KiB). */
	CAP_BYTES_PER_CLOSING = 32 * 1024,
};

/* The connections that are in one state, oldest first. All have the same timeout, so the first one
 * expires first. */
struct list {
	TAILQ_HEAD(ary_tls_connection_list, ary_tls_connection) connections;
	unsigned count;
	uint64_t timeout_ms; /* how long a connection may stay in this list; 0: no limit */
};

/* The default for how many bytes one session key encrypts. It is low enough that a client should
 * never need to ask for a key update. */
static const uint64_t KEY_BYTES_MAX = UINT64_C(1) << 36;

struct ary_tls_terminator {
	struct ary_tls_terminator_options options;
	struct ary_poller poller;
	struct ary_thread thread;
	struct list lists[ARY_TLS_STATES];
	struct ary_tls_credentials *credentials; /* for new handshakes */
	bool is_listening;
	uint64_t listens_from_ms;
	unsigned accepts;	/* the size of the last batch of new clients */
	uint64_t handshakes_ms; /* time spent in handshakes since that batch */
	uint64_t now_ms;
	uint64_t ends_ms; /* the thread's copy of `stop_ms`; 0: no stop was requested */

	struct ary_mutex mutex; /* protects what follows */
	struct ary_cond changed;
	/* new credentials that the thread has not adopted yet; or NULL */
	struct ary_tls_credentials *next_credentials;
	bool wants_quiesce;
	bool is_quiesced;
	bool wants_stop;
	uint64_t stop_ms; /* when to drop the remaining connections */
};

/* ---- Lists ---- */

static struct ary_tls_connection *first_of(const struct list *list)
{
	return TAILQ_FIRST(&list->connections);
}

static void unlink_from(struct list *list, struct ary_tls_connection *connection)
{
	TAILQ_REMOVE(&list->connections, connection, link);
	list->count--;
}

static void append_to(struct list *list, struct ary_tls_connection *connection)
{
	TAILQ_INSERT_TAIL(&list->connections, connection, link);
	list->count++;
}

/* Registers the socket SIDE with the poller, for the events in WANTS and for a hang-up. If
 * IS_WATCHED is false, unregisters SIDE instead. Returns false if out of memory. */
static bool watch(struct ary_tls_terminator *tls, struct ary_tls_side *side, unsigned wants,
		  bool is_watched)
{
	bool was_watched = side->is_watched;

	if (side->fd < 0 || (was_watched == is_watched && side->wants == wants))
		return true;
	side->is_watched = is_watched;
	side->wants = wants;
	if (is_watched)
		return ary_poller_want(&tls->poller, side->fd, side, wants, was_watched);
	ary_poller_remove(&tls->poller, side->fd);
	return true;
}

/* Moves CONNECTION to the list of STATE, and starts that state's timeout. */
static void move(struct ary_tls_terminator *tls, struct ary_tls_connection *connection,
		 enum ary_tls_state state)
{
	struct list *list = &tls->lists[state];

	unlink_from(&tls->lists[connection->state], connection);
	connection->state = state;
	connection->deadline_ms = tls->now_ms + list->timeout_ms;
	append_to(list, connection);
}

/* Puts CONNECTION into STATE and updates its event masks. IS_FRESH: restarts the timeout even if
 * the state stays the same. */
static void set_state(struct ary_tls_terminator *tls, struct ary_tls_connection *connection,
		      enum ary_tls_state state, bool is_fresh)
{
	if (state != connection->state || is_fresh)
		move(tls, connection, state);
	if (state == ARY_TLS_GONE)
		return;
	if (state == ARY_TLS_CLOSING)
		ary_tls_connection_end_session(connection);
	unsigned wants = ary_tls_connection_server_wants(connection);
	if (!watch(tls, &connection->client, ary_tls_connection_client_wants(connection), true) ||
	    !watch(tls, &connection->server, wants, wants != 0 || connection->has_server_ended))
		move(tls, connection, ARY_TLS_GONE);
}

static void drop_all(struct ary_tls_terminator *tls, enum ary_tls_state state)
{
	while (tls->lists[state].count > 0)
		move(tls, first_of(&tls->lists[state]), ARY_TLS_GONE);
}

/* Frees the connections in state GONE. This is deferred until a batch of events is handled, because
 * the events may still point to them. */
static void free_gone(struct ary_tls_terminator *tls)
{
	struct list *gone = &tls->lists[ARY_TLS_GONE];

	while (gone->count > 0) {
		struct ary_tls_connection *connection = first_of(gone);

		unlink_from(gone, connection);
		ary_tls_connection_destroy(connection);
	}
}

/* ---- Accepting ---- */

static uint64_t handshakes_max(const struct ary_tls_terminator *tls)
{
	return ary_min_u64(tls->options.handshakes_max,
			   ary_memory_default_cap(ARY_MEMORY_CONNECTIONS) /
				   CAP_BYTES_PER_HANDSHAKE);
}

/* Whether the client stalls the handshake of CONNECTION. Unread bytes mean that this thread is the
 * late one. */
static bool has_stalled(const struct ary_tls_terminator *tls,
			const struct ary_tls_connection *connection)
{
	uint64_t begin_ms = connection->deadline_ms - tls->options.handshake_timeout_ms;

	return tls->now_ms >= begin_ms + STALL_MS && !ary_net_is_readable(connection->client.fd);
}

/* Whether memory allows another client, if need be in place of the oldest handshake. */
static bool has_memory(const struct ary_tls_terminator *tls)
{
	const struct list *handshakes = &tls->lists[ARY_TLS_HANDSHAKE];
	uint64_t sessions = tls->lists[ARY_TLS_OPEN].count + tls->lists[ARY_TLS_BLOCKED].count;
	uint64_t max = handshakes_max(tls);

	if (tls->options.sessions_max != NULL &&
	    sessions >= tls->options.sessions_max(tls->options.context))
		return false;
	return handshakes->count < max || max == tls->options.handshakes_max ||
	       has_stalled(tls, first_of(handshakes));
}

static void add_connection(struct ary_tls_terminator *tls, int fd)
{
	struct list *handshakes = &tls->lists[ARY_TLS_HANDSHAKE];
	struct ary_tls_connection *connection =
		ary_tls_connection_create(fd, tls->options.key_bytes_max);

	if (connection == NULL)
		return;
	if (handshakes->count >= handshakes_max(tls))
		move(tls, first_of(handshakes), ARY_TLS_GONE);
	ary_net_prepare_stream(fd, tls->options.reply_timeout_ms);
	ary_buffers_bound_tcp(fd);
	append_to(handshakes, connection);
	set_state(tls, connection, ARY_TLS_HANDSHAKE, true);
}

static void report_backlog(const struct ary_tls_terminator *tls, uint64_t backlog_ms)
{
	if (tls->options.backlog_ms != NULL)
		*tls->options.backlog_ms = backlog_ms;
}

/* Each step of an open connection waits for one batch of handshakes. So if the CPU is short,
 * batches are small, and new clients wait in the backlog instead. */
static void accept_some(struct ary_tls_terminator *tls)
{
	uint64_t backlog_ms = 0;

	if (tls->handshakes_ms > HANDSHAKES_MS_MAX)
		tls->accepts = 1;
	else if (tls->accepts < ACCEPTS_MAX)
		tls->accepts++;
	tls->handshakes_ms = 0;
	for (unsigned i = 1; i <= tls->accepts; i++) {
		int fd;
		enum ary_status status =
			has_memory(tls) ? ary_net_accept(tls->options.listen_fd, &fd) : ARY_BUSY;

		if (status == ARY_BUSY)
			tls->listens_from_ms = tls->now_ms + PAUSE_MS;
		if (status != ARY_OK)
			break;
		if (i == tls->accepts)
			backlog_ms = ary_net_backlog_ms(tls->options.listen_fd, fd);
		add_connection(tls, fd);
	}
	report_backlog(tls, backlog_ms);
}

/* Whether to accept more clients. While there is no room, they wait in the listen backlog, as they
 * do for a server without TLS. */
static bool has_room(const struct ary_tls_terminator *tls)
{
	unsigned count = 0;

	for (int state = ARY_TLS_READY; state < ARY_TLS_GONE; state++)
		count += tls->lists[state].count;
	return tls->now_ms >= tls->listens_from_ms && tls->lists[ARY_TLS_READY].count == 0 &&
	       count < tls->options.connections_max;
}

static void update_listening(struct ary_tls_terminator *tls)
{
	int fd = tls->options.listen_fd;
	bool listens = fd >= 0 && has_room(tls);

	if (listens == tls->is_listening)
		return;
	report_backlog(tls, 0);
	tls->is_listening = listens &&
			    ary_poller_want(&tls->poller, fd, &tls->options, ARY_WANT_READ, false);
	if (!listens)
		ary_poller_remove(&tls->poller, fd);
	else if (!tls->is_listening)
		tls->listens_from_ms = tls->now_ms + PAUSE_MS;
}

/* Gives the HTTP server one end of a socket pair, for the decrypted traffic of CONNECTION. Returns
 * false if no pair can be created, or the server has no room for it. */
static bool open_connection(struct ary_tls_terminator *tls, struct ary_tls_connection *connection)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
		return false;
	ary_buffers_bound_pair(ends[0]);
	ary_buffers_bound_pair(ends[1]);
	if (!tls->options.take(tls->options.context, ends[1])) {
		ary_net_close(ends[0]);
		ary_net_close(ends[1]);
		return false;
	}
	ary_client_address_attach(ends[0], connection->client.fd);
	connection->server.fd = ends[0];
	set_state(tls, connection, ARY_TLS_OPEN, false);
	return true;
}

static void open_ready(struct ary_tls_terminator *tls)
{
	struct list *ready = &tls->lists[ARY_TLS_READY];

	while (ready->count > 0 && open_connection(tls, first_of(ready)))
		continue;
}

/* ---- The thread ---- */

static void report_refusal(const struct ary_tls_terminator *tls,
			   const struct ary_tls_connection *connection)
{
	char reason[ARY_TLS_REASON_BYTES];

	ary_tls_connection_reason(connection, reason);
	tls->options.refused(connection->address, reason);
}

static enum ary_tls_state handshake(struct ary_tls_terminator *tls,
				    struct ary_tls_connection *connection)
{
	uint64_t begin_ms = ary_monotonic_ms(ary_env_posix());
	enum ary_tls_state state = ary_tls_connection_handshake(connection, tls->credentials,
								tls->options.plain_reply);

	tls->handshakes_ms += ary_monotonic_ms(ary_env_posix()) - begin_ms;
	return state;
}

static void handle_event(struct ary_tls_terminator *tls, const struct ary_poller_event *event)
{
	struct ary_tls_connection *connection;
	enum ary_tls_state state;

	if (event->context == &tls->options) {
		if (tls->is_listening)
			accept_some(tls);
		return;
	}
	connection = ((struct ary_tls_side *)event->context)->connection;
	switch (connection->state) {
	case ARY_TLS_GONE:
		return;
	case ARY_TLS_HANDSHAKE:
		state = handshake(tls, connection);
		if (state == ARY_TLS_READY && open_connection(tls, connection))
			return;
		if (state == ARY_TLS_CLOSING && tls->options.refused != NULL)
			report_refusal(tls, connection);
		break;
	case ARY_TLS_READY:
		state = ARY_TLS_GONE;
		break;
	default:
		state = ary_tls_connection_relay(connection, event);
	}
	/* A blocked client that has taken some bytes gets a new timeout. */
	set_state(tls, connection, state, state == ARY_TLS_BLOCKED && event->is_writable);
}

static void expire(struct ary_tls_terminator *tls)
{
	const struct list *closing = &tls->lists[ARY_TLS_CLOSING];

	while (closing->count > 0 &&
	       closing->count >
		       ary_memory_default_cap(ARY_MEMORY_CONNECTIONS) / CAP_BYTES_PER_CLOSING)
		move(tls, first_of(closing), ARY_TLS_GONE);
	for (int state = 0; state < ARY_TLS_GONE; state++) {
		struct list *list = &tls->lists[state];

		while (list->timeout_ms > 0 && list->count > 0 &&
		       first_of(list)->deadline_ms <= tls->now_ms)
			move(tls, first_of(list), ARY_TLS_GONE);
	}
}

static void quiesce(struct ary_tls_terminator *tls)
{
	if (tls->is_listening)
		ary_poller_remove(&tls->poller, tls->options.listen_fd);
	tls->is_listening = false;
	tls->options.listen_fd = -1;
	report_backlog(tls, 0);
	drop_all(tls, ARY_TLS_HANDSHAKE);
	drop_all(tls, ARY_TLS_READY);
}

/* Handles the requests of other threads: to use new credentials, to stop accepting connections, or
 * to stop. Returns false if the TLS thread must end. */
static bool handle_commands(struct ary_tls_terminator *tls)
{
	struct ary_tls_credentials *before = NULL;
	bool goes_on = true;

	ary_mutex_lock(&tls->mutex);
	if (tls->next_credentials != NULL) {
		before = tls->credentials;
		tls->credentials = tls->next_credentials;
		tls->next_credentials = NULL;
	}
	if (tls->wants_quiesce && !tls->is_quiesced) {
		quiesce(tls);
		tls->is_quiesced = true;
		ary_cond_broadcast(&tls->changed);
	}
	if (tls->wants_stop) {
		drop_all(tls, ARY_TLS_CLOSING);
		tls->ends_ms = tls->stop_ms;
		goes_on = tls->now_ms < tls->ends_ms && (tls->lists[ARY_TLS_OPEN].count > 0 ||
							 tls->lists[ARY_TLS_BLOCKED].count > 0);
	}
	ary_mutex_unlock(&tls->mutex);
	ary_tls_credentials_unref(before);
	return goes_on;
}

static int wait_ms(const struct ary_tls_terminator *tls)
{
	uint64_t until_ms = UINT64_MAX;

	for (int state = 0; state < ARY_TLS_GONE; state++) {
		const struct list *list = &tls->lists[state];

		if (list->timeout_ms > 0 && list->count > 0 &&
		    first_of(list)->deadline_ms < until_ms)
			until_ms = first_of(list)->deadline_ms;
	}
	if (tls->lists[ARY_TLS_READY].count > 0 || tls->now_ms < tls->listens_from_ms)
		until_ms = ary_min_u64(until_ms, tls->now_ms + PAUSE_MS);
	if (tls->ends_ms > 0)
		until_ms = ary_min_u64(until_ms, tls->ends_ms);
	if (until_ms == UINT64_MAX)
		return -1;
	until_ms = until_ms > tls->now_ms ? until_ms - tls->now_ms : 0;
	return until_ms < INT_MAX ? (int)until_ms : INT_MAX;
}

static void run(void *context)
{
	struct ary_tls_terminator *tls = context;
	struct ary_poller_event events[EVENTS_MAX];

	while (true) {
		free_gone(tls);
		update_listening(tls);
		size_t count = ary_poller_wait(&tls->poller, wait_ms(tls), events, EVENTS_MAX);
		tls->now_ms = ary_monotonic_ms(ary_env_posix());
		if (!handle_commands(tls))
			return;
		for (size_t i = 0; i < count; i++)
			handle_event(tls, &events[i]);
		open_ready(tls);
		expire(tls);
	}
}

/* ---- Called by other threads ---- */

static void release(struct ary_tls_terminator *tls)
{
	for (enum ary_tls_state state = ARY_TLS_HANDSHAKE; state < ARY_TLS_GONE; state++)
		drop_all(tls, state);
	free_gone(tls);
	ary_tls_credentials_unref(tls->credentials);
	ary_tls_credentials_unref(tls->next_credentials);
	ary_cond_release(&tls->changed);
	ary_mutex_release(&tls->mutex);
	ary_poller_release(&tls->poller);
	free(tls);
}

enum ary_status ary_tls_terminator_start(const struct ary_tls_terminator_options *options,
					 struct ary_tls_terminator **out, struct ary_error *err)
{
	struct ary_tls_terminator *tls = ARY_NEW(struct ary_tls_terminator);
	enum ary_status status = ary_poller_init(&tls->poller, err);

	if (status != ARY_OK) {
		free(tls);
		return status;
	}
	tls->options = *options;
	tls->credentials = ary_tls_credentials_ref(options->credentials);
	for (int state = 0; state < ARY_TLS_STATES; state++)
		TAILQ_INIT(&tls->lists[state].connections);
	tls->lists[ARY_TLS_HANDSHAKE].timeout_ms = options->handshake_timeout_ms;
	tls->lists[ARY_TLS_READY].timeout_ms = options->handshake_timeout_ms;
	tls->lists[ARY_TLS_BLOCKED].timeout_ms = options->reply_timeout_ms;
	if (options->key_bytes_max == 0)
		tls->options.key_bytes_max = KEY_BYTES_MAX;
	tls->lists[ARY_TLS_CLOSING].timeout_ms = CLOSE_MS;
	tls->now_ms = ary_monotonic_ms(ary_env_posix());
	ary_mutex_init(&tls->mutex);
	ary_cond_init(&tls->changed);
	status = ary_thread_start(&tls->thread, "tls", run, tls, err);
	if (status != ARY_OK) {
		release(tls);
		return status;
	}
	*out = tls;
	return ARY_OK;
}

void ary_tls_terminator_set_credentials(struct ary_tls_terminator *tls,
					struct ary_tls_credentials *credentials)
{
	ary_mutex_lock(&tls->mutex);
	ary_tls_credentials_unref(tls->next_credentials);
	tls->next_credentials = credentials;
	ary_mutex_unlock(&tls->mutex);
	ary_wake_signal(&tls->poller.wake);
}

void ary_tls_terminator_quiesce(struct ary_tls_terminator *tls)
{
	ary_mutex_lock(&tls->mutex);
	tls->wants_quiesce = true;
	ary_wake_signal(&tls->poller.wake);
	while (!tls->is_quiesced)
		ary_cond_wait(&tls->changed, &tls->mutex);
	ary_mutex_unlock(&tls->mutex);
}

void ary_tls_terminator_stop(struct ary_tls_terminator *tls, uint64_t timeout_ms)
{
	if (tls == NULL)
		return;
	ary_mutex_lock(&tls->mutex);
	tls->wants_stop = true;
	tls->stop_ms = ary_monotonic_ms(ary_env_posix()) + timeout_ms;
	ary_mutex_unlock(&tls->mutex);
	ary_wake_signal(&tls->poller.wake);
	ary_thread_join(&tls->thread);
	release(tls);
}
