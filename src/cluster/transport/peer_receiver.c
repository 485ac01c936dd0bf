/* SPDX-License-Identifier: MIT */
/* The incoming connections of the transport (peers.h): accepts them, identifies their senders, and
 * passes their frames to the handler. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"
#include "cluster/timeouts.h"
#include "cluster/transport/peers_private.h"
#include "env/env.h"
#include "net/client_address.h"

enum {
	HELLO_BYTES_MAX = ARY_FRAME_BODY_START_BYTES,
	/* The most incoming connections. Each takes a thread, even if its sender is unknown. */
	INCOMING_MAX = (ARY_CHANNELS + 1) * ARY_PEERS_MAX,
};

/* An incoming connection, with its receiving thread. */
struct ary_incoming {
	struct ary_peers *peers;
	int fd; /* the socket, used only by `thread`; `link` takes it over */
	struct ary_thread thread;
	struct ary_incoming *next;
	uint64_t number;	    /* later connections have higher numbers */
	_Atomic bool is_superseded; /* the same peer has a newer connection */
	enum ary_channel channel;   /* set before `from` */
	/* Guarded by the `lock` of `peers`: */
	struct ary_link *link;
	size_t from;	/* the sender's peer index; SIZE_MAX: not known yet */
	bool has_hello; /* the `handler` of `peers` has accepted this connection's HELLO frame */
	bool has_ended;
};

/* Reads the HEAD of the next frame, and the START of its body. False: the connection has ended, or
 * the frame is invalid. */
static bool read_frame(struct ary_link *link, uint32_t bytes_max, struct ary_frame_head *head,
		       struct ary_buf *start)
{
	uint8_t bytes[ARY_FRAME_HEAD_BYTES];
	struct ary_error err;

	if (ary_link_receive(link, bytes, sizeof(bytes), &err) != ARY_OK)
		return false;
	*head = ary_frame_read_head(bytes);
	size_t size = (size_t)ary_min_u64(head->size, ARY_FRAME_BODY_START_BYTES);
	start->size = 0;
	if (head->size > bytes_max || head->group != 0 || !ary_buf_reserve(start, size + 1) ||
	    ary_link_receive(link, start->data, size, &err) != ARY_OK)
		return false;
	start->size = size;
	return true;
}

/* Logs that the unknown node NAME was refused, unless the previous refusal was for the same name.
 * ERR says why the node got no peer index; NULL: the handler did not admit it. */
static void report_stranger(struct ary_peers *peers, const char *name, const struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_mutex_lock(&peers->lock);
	bool is_reported = strcmp(peers->stranger, name) == 0;
	snprintf(peers->stranger, sizeof(peers->stranger), "%s", name);
	ary_mutex_unlock(&peers->lock);
	if (is_reported)
		return;
	if (err != NULL)
		ary_diag_failure(ARY_DIAG_WARN, "peer_refused", err);
	else
		ary_diag(ARY_DIAG_WARN, "stranger",
			 "name=%s hint=\"that node is not a member; see 'aryavarth help cluster'\"",
			 ary_diag_quote(name, quoted));
}

static void report_misdirected(struct ary_incoming *incoming, struct ary_bytes dialled)
{
	struct ary_peers *peers = incoming->peers;
	uint64_t now_ms = ary_monotonic_ms(ary_env_posix());
	char from[ARY_CLIENT_ADDRESS_BYTES];
	char text[ARY_MEMBER_ADDRESS_BYTES];

	ary_mutex_lock(&peers->lock);
	bool is_due = now_ms >= peers->misdirected_due_ms;
	if (is_due)
		peers->misdirected_due_ms = now_ms + ARY_MISDIRECTED_REPORT_MS;
	ary_mutex_unlock(&peers->lock);
	if (!is_due)
		return;
	ary_client_address_get(incoming->fd, (struct ary_bytes){NULL, 0}, from);
	ary_diag(ARY_DIAG_WARN, "peer_misdirected",
		 "from=%s dialled=\"%.*s\" hint=\"that address leads to this node, which is %s; if "
		 "this lasts, check DNS and --peers at that peer\"",
		 from, (int)ary_diag_escape(dialled, text, sizeof(text)), text,
		 peers->options.names[peers->options.self]);
}

/* Whether BODY, of the first frame of a connection, is meant for another node. Members know each
 * other by the exact text of an address, so another spelling counts as another node. */
static bool is_misdirected(struct ary_incoming *incoming, struct ary_bytes body, bool is_copy)
{
	const struct ary_peers_options *options = &incoming->peers->options;
	struct ary_wire wire = {.rest = body};

	if (!is_copy)
		(void)ary_wire_text(&wire); /* the sender's name */
	struct ary_bytes dialled = options->handler.read_dialled(wire.rest, is_copy);
	if (dialled.size == 0 ||
	    ary_bytes_equal(dialled, ary_bytes_of(options->names[options->self])))
		return false;
	report_misdirected(incoming, dialled);
	return true;
}

/* Returns the peer index of the sender of the HELLO in WIRE. An unknown sender gets one if the
 * handler admits it. SIZE_MAX: refused. */
static size_t find_sender(struct ary_peers *peers, struct ary_wire *wire)
{
	const struct ary_peers_handler *handler = &peers->options.handler;
	struct ary_bytes name = ary_wire_text(wire);
	char text[ARY_MEMBER_ADDRESS_BYTES];
	struct ary_error err;

	if (wire->is_bad || name.size == 0 || name.size >= sizeof(text) || name.data[0] == '\0')
		return SIZE_MAX;
	memcpy(text, name.data, name.size);
	text[name.size] = '\0';
	ary_mutex_lock(&peers->lock);
	size_t from = ary_peers_find_locked(peers, text);
	ary_mutex_unlock(&peers->lock);
	bool has_failed = from == SIZE_MAX && handler->admit(handler->context, wire->rest) &&
			  ary_peers_add(peers, text, &from, &err) != ARY_OK;
	if (from != SIZE_MAX && from != peers->options.self)
		return from;
	report_stranger(peers, text, has_failed ? &err : NULL);
	return SIZE_MAX;
}

static bool is_current(struct ary_incoming *incoming)
{
	ary_mutex_lock(&incoming->peers->lock);
	bool is_current = !atomic_load(&incoming->is_superseded) && !incoming->peers->stopping;
	ary_mutex_unlock(&incoming->peers->lock);
	return is_current;
}

/* Handles BODY, the body of a HELLO frame: identifies the peer, and marks the peer's older
 * connections as superseded. Those stay open, because their last replies may still be in flight. */
static bool handle_hello_locked(struct ary_incoming *incoming, struct ary_bytes body)
	ARY_REQUIRES(&incoming->peers->hello_lock)
{
	struct ary_peers *peers = incoming->peers;
	const struct ary_peers_handler *handler = &peers->options.handler;
	struct ary_wire wire = {.rest = body};
	size_t from = find_sender(peers, &wire);

	if (from == SIZE_MAX)
		return false;
	ary_mutex_lock(&peers->lock);
	for (struct ary_incoming *other = peers->incoming; other != NULL; other = other->next) {
		if (other->from != from || other->channel != incoming->channel)
			continue;
		/* Of two connections from one peer, the newer one wins. That may be the other one,
		 * whose thread was faster to handle its HELLO. */
		if (other->number < incoming->number)
			atomic_store(&other->is_superseded, true);
		else
			atomic_store(&incoming->is_superseded, true);
	}
	incoming->from = from;
	ary_mutex_unlock(&peers->lock);
	ary_peer_sender_check(&peers->outgoing[from]);
	ary_peer_sender_check(&peers->controls[from]);
	struct ary_frame_body rest = {.start = wire.rest, .channel = incoming->channel};
	bool is_newest = is_current(incoming);
	bool goes_on = !is_newest ||
		       handler->on_frame(handler->context, from, ARY_FRAME_HELLO, &rest);
	ary_mutex_lock(&peers->lock);
	incoming->has_hello = is_newest && goes_on;
	ary_mutex_unlock(&peers->lock);
	return goes_on;
}

static bool handle_hello(struct ary_incoming *incoming, struct ary_bytes body)
{
	ary_mutex_lock(&incoming->peers->hello_lock);
	bool goes_on = handle_hello_locked(incoming, body);
	ary_mutex_unlock(&incoming->peers->hello_lock);
	return goes_on;
}

/* Passes a frame to the handler. False: close the connection. */
static bool deliver(struct ary_incoming *incoming, enum ary_frame_kind kind,
		    struct ary_frame_body *body)
{
	const struct ary_peers_handler *handler = &incoming->peers->options.handler;
	/* The peer may reconnect right after it has sent the result of a forwarded write. */
	bool is_result = kind == ARY_FRAME_WRITE_DONE;

	body->is_superseded = is_result ? NULL : &incoming->is_superseded;
	if ((!is_result && !is_current(incoming)) ||
	    handler->on_frame(handler->context, incoming->from, kind, body))
		return ary_frame_body_skip(body);
	/* Results may follow a frame that became stale while it arrived. */
	return body->unread_bytes == 0 && ary_frame_body_is_stale(body);
}

static void serve_link(struct ary_incoming *incoming, struct ary_link *link)
{
	const struct ary_peers_handler *handler = &incoming->peers->options.handler;
	struct ary_frame_head head;
	struct ary_buf start = {0};
	bool goes_on = read_frame(link, HELLO_BYTES_MAX, &head, &start);

	ary_link_set_timeout(link, 0);
	if (goes_on && head.kind == ARY_FRAME_COPY &&
	    !is_misdirected(incoming, ary_buf_view(&start), true))
		handler->serve_copy(handler->context, link, ary_buf_view(&start));
	bool is_control = goes_on && head.kind == ARY_FRAME_CONTROL_HELLO;
	incoming->channel = is_control ? ARY_CHANNEL_CONTROL : ARY_CHANNEL_DATA;
	goes_on = goes_on && (is_control || head.kind == ARY_FRAME_HELLO) &&
		  !is_misdirected(incoming, ary_buf_view(&start), false) &&
		  handle_hello(incoming, ary_buf_view(&start));
	while (goes_on && read_frame(link, ARY_FRAME_BYTES_MAX, &head, &start)) {
		struct ary_frame_body body = {ary_buf_view(&start), head.size - start.size, link,
					      NULL, incoming->channel};

		/* The peer sends frames, so it is reachable, and waits for replies. If our outgoing
		 * connection to it is down, reconnect at once. */
		if (!ary_peers_is_connected(incoming->peers, incoming->from))
			ary_peer_sender_check(&incoming->peers->outgoing[incoming->from]);
		goes_on = deliver(incoming, (enum ary_frame_kind)head.kind, &body);
	}
	ary_buf_release(&start);
	/* The connection has ended. Usually the peer has stopped, and will not answer the requests
	 * that it got. */
	if (!is_control && incoming->from != SIZE_MAX && is_current(incoming))
		handler->on_lost(handler->context, incoming->from);
}

static void run_receiver(void *context)
{
	struct ary_incoming *incoming = context;
	struct ary_peers *peers = incoming->peers;
	struct ary_link *link = NULL;
	struct ary_error err;
	char address[ARY_CLIENT_ADDRESS_BYTES];

	ary_client_address_get(incoming->fd, (struct ary_bytes){NULL, 0}, address);
	if (ary_link_accept(incoming->fd, &peers->options.keys, ARY_CONNECT_TIMEOUT_MS, &link,
			    &err) != ARY_OK) {
		(void)ary_error_wrap(&err, err.status, "from %s", address);
		/* Log an I/O error only at debug level. An unreachable node is reported once
		 * elsewhere, and should not cause a warning for each failed connection. */
		ary_diag_failure(err.status == ARY_IO ? ARY_DIAG_DEBUG : ARY_DIAG_WARN,
				 "peer_refused", &err);
		link = NULL;
	}
	ary_mutex_lock(&peers->lock);
	incoming->link = link;
	bool goes_on = link != NULL && !peers->stopping;
	ary_mutex_unlock(&peers->lock);
	if (goes_on)
		serve_link(incoming, link);
	ary_mutex_lock(&peers->lock);
	incoming->link = NULL;
	incoming->has_ended = true;
	ary_mutex_unlock(&peers->lock);
	ary_link_close(link);
	/* The acceptor joins this thread, which frees its stack. */
	ary_wake_signal(&peers->sockets.wake);
}

/* Frees the incoming connections that have ended. With ALL, waits for the others and frees them,
 * too. */
static void reap(struct ary_peers *peers, bool all)
{
	struct ary_incoming *ended = NULL;

	ary_mutex_lock(&peers->lock);
	for (struct ary_incoming **at = &peers->incoming; *at != NULL;) {
		struct ary_incoming *incoming = *at;

		if (!all && !incoming->has_ended) {
			at = &incoming->next;
			continue;
		}
		*at = incoming->next;
		incoming->next = ended;
		ended = incoming;
		peers->incoming_count--;
	}
	ary_mutex_unlock(&peers->lock);
	while (ended != NULL) {
		struct ary_incoming *incoming = ended;

		ended = incoming->next;
		ary_thread_join(&incoming->thread);
		free(incoming);
	}
}

static void start_receiver(struct ary_peers *peers, int fd)
{
	struct ary_incoming *incoming = ARY_NEW(struct ary_incoming);

	incoming->peers = peers;
	incoming->fd = fd;
	incoming->from = SIZE_MAX;
	ary_mutex_lock(&peers->lock);
	incoming->number = ++peers->incoming_number;
	bool takes = peers->incoming_count < INCOMING_MAX &&
		     ary_thread_start(&incoming->thread, "peer-in", run_receiver, incoming, NULL) ==
			     ARY_OK;
	if (takes) {
		incoming->next = peers->incoming;
		peers->incoming = incoming;
		peers->incoming_count++;
	}
	ary_mutex_unlock(&peers->lock);
	if (takes)
		return;
	ary_net_close(fd);
	free(incoming);
}

void ary_peers_run_acceptor(void *context)
{
	struct ary_peers *peers = context;
	bool goes_on = true;

	while (goes_on) {
		enum ary_status status;
		int fd;

		(void)ary_poller_wait_for(&peers->sockets, -1, peers);
		while ((status = ary_net_accept(peers->listen_fd, &fd)) == ARY_OK)
			start_receiver(peers, fd);
		reap(peers, false);
		/* Out of file descriptors. Stop polling the listener briefly, or the pending
		 * connection would wake this thread again at once. */
		if (status == ARY_BUSY) {
			ary_poller_remove(&peers->sockets, peers->listen_fd);
			do
				(void)ary_poller_wait_for(&peers->sockets, ARY_ACCEPT_PAUSE_MS,
							  peers);
			while (!ary_poller_want(&peers->sockets, peers->listen_fd, peers,
						ARY_WANT_READ, false));
		}
		ary_mutex_lock(&peers->lock);
		goes_on = !peers->stopping;
		ary_mutex_unlock(&peers->lock);
	}
}

/* Returns the link of PEER's current data channel, borrowed. NULL: it has none. */
static struct ary_link *data_link_locked(const struct ary_peers *peers, size_t peer)
	ARY_REQUIRES(&peers->lock)
{
	for (const struct ary_incoming *incoming = peers->incoming; incoming != NULL;
	     incoming = incoming->next) {
		if (incoming->from == peer && incoming->channel == ARY_CHANNEL_DATA &&
		    incoming->link != NULL && incoming->has_hello &&
		    !atomic_load(&incoming->is_superseded))
			return incoming->link;
	}
	return NULL;
}

bool ary_peers_has_incoming(struct ary_peers *peers, size_t peer)
{
	ary_mutex_lock(&peers->lock);
	bool has_incoming = data_link_locked(peers, peer) != NULL;
	ary_mutex_unlock(&peers->lock);
	return has_incoming;
}

uint64_t ary_peers_received_bytes(struct ary_peers *peers, size_t peer)
{
	ary_mutex_lock(&peers->lock);
	const struct ary_link *link = data_link_locked(peers, peer);
	uint64_t bytes = link != NULL ? ary_link_received_bytes(link) : 0;
	ary_mutex_unlock(&peers->lock);
	return bytes;
}

bool ary_peers_has_receiver_locked(const struct ary_peers *peers, size_t peer)
{
	const struct ary_incoming *incoming = peers->incoming;

	while (incoming != NULL && (incoming->from != peer || incoming->has_ended))
		incoming = incoming->next;
	return incoming != NULL;
}

void ary_peers_abort_copies(struct ary_peers *peers)
{
	ary_mutex_lock(&peers->lock);
	/* Break each connection whose peer index `from` is unset: a connection that copies the
	 * store sends no HELLO. This also breaks a connection whose HELLO has not arrived yet, but
	 * that peer will reconnect. */
	for (struct ary_incoming *incoming = peers->incoming; incoming != NULL;
	     incoming = incoming->next) {
		if (incoming->link != NULL && incoming->from == SIZE_MAX)
			ary_link_shutdown(incoming->link);
	}
	ary_mutex_unlock(&peers->lock);
}

void ary_peers_stop_receiving(struct ary_peers *peers)
{
	ary_mutex_lock(&peers->lock);
	peers->stopping = true;
	for (struct ary_incoming *incoming = peers->incoming; incoming != NULL;
	     incoming = incoming->next) {
		if (incoming->link != NULL)
			ary_link_shutdown(incoming->link);
	}
	ary_mutex_unlock(&peers->lock);
	if (peers->acceptor.running)
		ary_wake_signal(&peers->sockets.wake);
	ary_thread_join(&peers->acceptor);
	reap(peers, true);
}
