/* SPDX-License-Identifier: MIT */
#include "net/tls_terminator.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/alloc.h"
#include "base/number.h"
#include "env/env.h"
#include "env/thread.h"
#include "net/peer_address.h"
#include "net/poller.h"
#include "net/socket.h"
#include "net/tls_private.h"

enum {
	EVENTS_MAX = 64,
	ACCEPTS_MAX = 16,
	/* How long to wait if the server or the system has no room for a connection. */
	PAUSE_MS = 10,
	/* How long a client may take to close its connection after the end of the reply. */
	CLOSE_MS = 5000,
};

/* The connections in one state. All have the same time, so the first one is the first to expire. */
struct list {
	TAILQ_HEAD(ary_tls_connection_list, ary_tls_connection) connections;
	unsigned count;
	uint64_t timeout_ms; /* 0: none */
};

/* A client should never need to ask for a new key. */
static const uint64_t KEY_BYTES_MAX = UINT64_C(1) << 36;

struct ary_tls_front {
	struct ary_tls_front_options options;
	struct ary_sockets sockets;
	struct ary_thread thread;
	struct list lists[ARY_TLS_STATES];
	struct ary_tls_identity *identity; /* for new handshakes */
	bool is_listening;
	uint64_t listens_from_ms;
	uint64_t now_ms;
	uint64_t ends_ms; /* 0: nobody wants the end yet */

	struct ary_mutex mutex; /* protects what follows */
	struct ary_cond changed;
	struct ary_tls_identity *next_identity; /* NULL: `identity` is the latest */
	bool wants_quiesce;
	bool is_quiesced;
	bool wants_stop;
	uint64_t stop_ms; /* when to drop what is left */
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

/* Waits for WANTS of END, and always for its end, unless IS_WATCHED is false. False: there is no
 * memory for it. */
static bool watch(struct ary_tls_front *front, struct ary_tls_end *end, unsigned wants,
		  bool is_watched)
{
	bool was_watched = end->is_watched;

	if (end->fd < 0 || (was_watched == is_watched && end->wants == wants))
		return true;
	end->is_watched = is_watched;
	end->wants = wants;
	if (is_watched)
		return ary_sockets_want(&front->sockets, end->fd, end, wants, was_watched);
	ary_sockets_remove(&front->sockets, end->fd);
	return true;
}

/* Moves CONNECTION to the list of STATE, and begins the time for it. */
static void move(struct ary_tls_front *front, struct ary_tls_connection *connection,
		 enum ary_tls_state state)
{
	struct list *list = &front->lists[state];

	unlink_from(&front->lists[connection->state], connection);
	connection->state = state;
	connection->deadline_ms = front->now_ms + list->timeout_ms;
	append_to(list, connection);
}

/* Goes on with CONNECTION in STATE. IS_FRESH: its time begins anew. */
static void go_on(struct ary_tls_front *front, struct ary_tls_connection *connection,
		  enum ary_tls_state state, bool is_fresh)
{
	if (state != connection->state || is_fresh)
		move(front, connection, state);
	if (state == ARY_TLS_GONE)
		return;
	unsigned wants = ary_tls_connection_server_wants(connection);
	if (!watch(front, &connection->client, ary_tls_connection_client_wants(connection), true) ||
	    !watch(front, &connection->server, wants, wants != 0 || connection->has_server_ended))
		move(front, connection, ARY_TLS_GONE);
}

static void drop_all(struct ary_tls_front *front, enum ary_tls_state state)
{
	while (front->lists[state].count > 0)
		move(front, first_of(&front->lists[state]), ARY_TLS_GONE);
}

/* Events that were reported together may still point to these connections, until the thread has
 * looked at all of them. */
static void free_gone(struct ary_tls_front *front)
{
	struct list *gone = &front->lists[ARY_TLS_GONE];

	while (gone->count > 0) {
		struct ary_tls_connection *connection = first_of(gone);

		unlink_from(gone, connection);
		ary_tls_connection_destroy(connection);
	}
}

/* ---- Arrivals ---- */

static void welcome(struct ary_tls_front *front, int fd)
{
	struct list *greeting = &front->lists[ARY_TLS_GREETING];
	struct ary_tls_connection *connection =
		ary_tls_connection_create(fd, front->options.key_bytes_max);

	if (connection == NULL)
		return;
	if (greeting->count >= front->options.handshakes_max)
		move(front, first_of(greeting), ARY_TLS_GONE);
	ary_net_prepare_stream(fd, front->options.reply_timeout_ms);
	append_to(greeting, connection);
	go_on(front, connection, ARY_TLS_GREETING, true);
}

static void accept_some(struct ary_tls_front *front)
{
	for (int i = 0; i < ACCEPTS_MAX; i++) {
		int fd;
		enum ary_status status = ary_net_accept(front->options.listen_fd, &fd);

		if (status == ARY_BUSY)
			front->listens_from_ms = front->now_ms + PAUSE_MS;
		if (status != ARY_OK)
			return;
		welcome(front, fd);
	}
}

/* While there is no room, clients wait in the system's queue, as they do for a server without
 * TLS. */
static bool has_room(const struct ary_tls_front *front)
{
	unsigned count = 0;

	for (int state = ARY_TLS_READY; state < ARY_TLS_GONE; state++)
		count += front->lists[state].count;
	return front->now_ms >= front->listens_from_ms && front->lists[ARY_TLS_READY].count == 0 &&
	       count < front->options.connections_max;
}

static void listen_or_not(struct ary_tls_front *front)
{
	int fd = front->options.listen_fd;
	bool listens = fd >= 0 && has_room(front);

	if (listens == front->is_listening)
		return;
	front->is_listening = listens && ary_sockets_want(&front->sockets, fd, &front->options,
							  ARY_WANT_BYTES, false);
	if (!listens)
		ary_sockets_remove(&front->sockets, fd);
	else if (!front->is_listening)
		front->listens_from_ms = front->now_ms + PAUSE_MS;
}

/* Gives the server a socket for CONNECTION. False: there is no room. */
static bool open_connection(struct ary_tls_front *front, struct ary_tls_connection *connection)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
		return false;
	if (!front->options.take(front->options.context, ends[1])) {
		ary_net_close(ends[0]);
		ary_net_close(ends[1]);
		return false;
	}
	ary_client_introduce(ends[0], connection->client.fd);
	connection->server.fd = ends[0];
	go_on(front, connection, ARY_TLS_OPEN, false);
	return true;
}

static void open_ready(struct ary_tls_front *front)
{
	struct list *ready = &front->lists[ARY_TLS_READY];

	while (ready->count > 0 && open_connection(front, first_of(ready)))
		continue;
}

/* ---- The thread ---- */

static void tell_refused(const struct ary_tls_front *front,
			 const struct ary_tls_connection *connection)
{
	char reason[ARY_TLS_REASON_BYTES];

	ary_tls_connection_reason(connection, reason);
	front->options.refused(connection->address, reason);
}

static void take_event(struct ary_tls_front *front, const struct ary_socket_event *event)
{
	struct ary_tls_connection *connection;
	enum ary_tls_state state;

	if (event->context == &front->options) {
		if (front->is_listening)
			accept_some(front);
		return;
	}
	connection = ((struct ary_tls_end *)event->context)->connection;
	switch (connection->state) {
	case ARY_TLS_GONE:
		return;
	case ARY_TLS_GREETING:
		state = ary_tls_connection_greet(connection, front->identity,
						 front->options.plain_reply);
		if (state == ARY_TLS_READY && open_connection(front, connection))
			return;
		if (state == ARY_TLS_CLOSING && front->options.refused != NULL)
			tell_refused(front, connection);
		break;
	case ARY_TLS_READY:
		state = ARY_TLS_GONE;
		break;
	default:
		state = ary_tls_connection_pass(connection, event);
	}
	/* The client has taken something. */
	go_on(front, connection, state, state == ARY_TLS_BLOCKED && event->has_room);
}

static void expire(struct ary_tls_front *front)
{
	for (int state = 0; state < ARY_TLS_GONE; state++) {
		struct list *list = &front->lists[state];

		while (list->timeout_ms > 0 && list->count > 0 &&
		       first_of(list)->deadline_ms <= front->now_ms)
			move(front, first_of(list), ARY_TLS_GONE);
	}
}

static void quiesce(struct ary_tls_front *front)
{
	if (front->is_listening)
		ary_sockets_remove(&front->sockets, front->options.listen_fd);
	front->is_listening = false;
	front->options.listen_fd = -1;
	drop_all(front, ARY_TLS_GREETING);
	drop_all(front, ARY_TLS_READY);
}

/* Does what other threads have requested. False: the thread must end. */
static bool heed(struct ary_tls_front *front)
{
	struct ary_tls_identity *before = NULL;
	bool goes_on = true;

	ary_mutex_lock(&front->mutex);
	if (front->next_identity != NULL) {
		before = front->identity;
		front->identity = front->next_identity;
		front->next_identity = NULL;
	}
	if (front->wants_quiesce && !front->is_quiesced) {
		quiesce(front);
		front->is_quiesced = true;
		ary_cond_broadcast(&front->changed);
	}
	if (front->wants_stop) {
		drop_all(front, ARY_TLS_CLOSING);
		front->ends_ms = front->stop_ms;
		goes_on = front->now_ms < front->ends_ms &&
			  (front->lists[ARY_TLS_OPEN].count > 0 ||
			   front->lists[ARY_TLS_BLOCKED].count > 0);
	}
	ary_mutex_unlock(&front->mutex);
	ary_tls_identity_unref(before);
	return goes_on;
}

static int wait_ms(const struct ary_tls_front *front)
{
	uint64_t until_ms = UINT64_MAX;

	for (int state = 0; state < ARY_TLS_GONE; state++) {
		const struct list *list = &front->lists[state];

		if (list->timeout_ms > 0 && list->count > 0 &&
		    first_of(list)->deadline_ms < until_ms)
			until_ms = first_of(list)->deadline_ms;
	}
	if (front->lists[ARY_TLS_READY].count > 0 || front->now_ms < front->listens_from_ms)
		until_ms = ary_min_u64(until_ms, front->now_ms + PAUSE_MS);
	if (front->ends_ms > 0)
		until_ms = ary_min_u64(until_ms, front->ends_ms);
	if (until_ms == UINT64_MAX)
		return -1;
	until_ms = until_ms > front->now_ms ? until_ms - front->now_ms : 0;
	return until_ms < INT_MAX ? (int)until_ms : INT_MAX;
}

static void run(void *context)
{
	struct ary_tls_front *front = context;
	struct ary_socket_event events[EVENTS_MAX];

	while (true) {
		free_gone(front);
		listen_or_not(front);
		size_t count =
			ary_sockets_wait(&front->sockets, wait_ms(front), events, EVENTS_MAX);
		front->now_ms = ary_monotonic_ms(ary_env_posix());
		if (!heed(front))
			return;
		for (size_t i = 0; i < count; i++)
			take_event(front, &events[i]);
		open_ready(front);
		expire(front);
	}
}

/* ---- From outside ---- */

static void release(struct ary_tls_front *front)
{
	for (enum ary_tls_state state = ARY_TLS_GREETING; state < ARY_TLS_GONE; state++)
		drop_all(front, state);
	free_gone(front);
	ary_tls_identity_unref(front->identity);
	ary_tls_identity_unref(front->next_identity);
	ary_cond_release(&front->changed);
	ary_mutex_release(&front->mutex);
	ary_sockets_release(&front->sockets);
	free(front);
}

enum ary_status ary_tls_front_start(const struct ary_tls_front_options *options,
				    struct ary_tls_front **out, struct ary_error *err)
{
	struct ary_tls_front *front = ARY_NEW(struct ary_tls_front);
	enum ary_status status = ary_sockets_init(&front->sockets, err);

	if (status != ARY_OK) {
		free(front);
		return status;
	}
	front->options = *options;
	front->identity = ary_tls_identity_ref(options->identity);
	for (int state = 0; state < ARY_TLS_STATES; state++)
		TAILQ_INIT(&front->lists[state].connections);
	front->lists[ARY_TLS_GREETING].timeout_ms = options->handshake_timeout_ms;
	front->lists[ARY_TLS_READY].timeout_ms = options->handshake_timeout_ms;
	front->lists[ARY_TLS_BLOCKED].timeout_ms = options->reply_timeout_ms;
	if (options->key_bytes_max == 0)
		front->options.key_bytes_max = KEY_BYTES_MAX;
	front->lists[ARY_TLS_CLOSING].timeout_ms = CLOSE_MS;
	front->now_ms = ary_monotonic_ms(ary_env_posix());
	ary_mutex_init(&front->mutex);
	ary_cond_init(&front->changed);
	status = ary_thread_start(&front->thread, "tls", run, front, err);
	if (status != ARY_OK) {
		release(front);
		return status;
	}
	*out = front;
	return ARY_OK;
}

void ary_tls_front_set_identity(struct ary_tls_front *front, struct ary_tls_identity *identity)
{
	ary_mutex_lock(&front->mutex);
	ary_tls_identity_unref(front->next_identity);
	front->next_identity = identity;
	ary_mutex_unlock(&front->mutex);
	ary_wake_give(&front->sockets.wake);
}

void ary_tls_front_quiesce(struct ary_tls_front *front)
{
	ary_mutex_lock(&front->mutex);
	front->wants_quiesce = true;
	ary_wake_give(&front->sockets.wake);
	while (!front->is_quiesced)
		ary_cond_wait(&front->changed, &front->mutex);
	ary_mutex_unlock(&front->mutex);
}

void ary_tls_front_stop(struct ary_tls_front *front, uint64_t timeout_ms)
{
	if (front == NULL)
		return;
	ary_mutex_lock(&front->mutex);
	front->wants_stop = true;
	front->stop_ms = ary_monotonic_ms(ary_env_posix()) + timeout_ms;
	ary_mutex_unlock(&front->mutex);
	ary_wake_give(&front->sockets.wake);
	ary_thread_join(&front->thread);
	release(front);
}
