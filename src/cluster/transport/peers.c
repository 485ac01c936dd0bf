/* SPDX-License-Identifier: MIT */
#include "cluster/transport/peers.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "cluster/transport/peers_private.h"

size_t ary_peers_find_locked(const struct ary_peers *peers, const char *name)
{
	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
		if (strcmp(peers->outgoing[peer].name, name) == 0)
			return peer;
	}
	return SIZE_MAX;
}

/* ---- The table of peers ---- */

size_t ary_peers_count(const struct ary_peers *peers)
{
	return atomic_load(&peers->count);
}

bool ary_peers_send(struct ary_peers *peers, size_t to, struct ary_bytes frames)
{
	return ary_peer_sender_send(&peers->outgoing[to], frames, NULL);
}

static struct ary_peer_sender *control_sender(struct ary_peers *peers, size_t to)
{
	return ary_peers_has_control(peers, to) ? &peers->controls[to] : &peers->outgoing[to];
}

bool ary_peers_send_control(struct ary_peers *peers, size_t to, struct ary_bytes frames)
{
	return ary_peer_sender_send_now(control_sender(peers, to), frames);
}

uint64_t ary_peers_rtt_ms(struct ary_peers *peers, size_t to)
{
	return ary_peer_sender_rtt_ms(control_sender(peers, to));
}

void ary_peers_use_control(struct ary_peers *peers, size_t peer, bool is_used)
{
	ary_peer_sender_pause(&peers->controls[peer], !is_used);
}

bool ary_peers_has_control(struct ary_peers *peers, size_t to)
{
	return ary_peer_sender_connection(&peers->controls[to]) != 0;
}

bool ary_peers_send_shared(struct ary_peers *peers, size_t to, struct ary_shared_frames *shared)
{
	return ary_peer_sender_send(&peers->outgoing[to], (struct ary_bytes){NULL, 0}, shared);
}

bool ary_peers_send_buffer(struct ary_peers *peers, size_t to, struct ary_buf *frames)
{
	if (frames->size < ARY_SHARED_FRAMES_BYTES_MIN)
		return ary_peers_send(peers, to, ary_buf_view(frames));
	struct ary_shared_frames *shared = ary_shared_frames_create(frames);
	bool is_sent = ary_peers_send_shared(peers, to, shared);
	ary_shared_frames_unref(shared);
	return is_sent;
}

void ary_peers_note_loss(struct ary_peers *peers, size_t to)
{
	ary_peer_sender_note_loss(&peers->outgoing[to]);
}

uint64_t ary_peers_connection(struct ary_peers *peers, size_t to)
{
	return ary_peer_sender_connection(&peers->outgoing[to]);
}

bool ary_peers_is_connected(struct ary_peers *peers, size_t to)
{
	return ary_peers_connection(peers, to) != 0;
}

bool ary_peers_is_open(struct ary_peers *peers, size_t to)
{
	return ary_peer_sender_is_open(&peers->outgoing[to]);
}

void ary_peers_resend_hello(struct ary_peers *peers, size_t to)
{
	ary_peer_sender_resend_hello(&peers->outgoing[to]);
	ary_peer_sender_resend_hello(&peers->controls[to]);
}

void ary_peers_pause(struct ary_peers *peers, size_t peer, bool is_paused)
{
	ary_peer_sender_pause(&peers->outgoing[peer], is_paused);
	if (is_paused)
		ary_peers_use_control(peers, peer, false);
}

const struct ary_address *ary_peers_address(const struct ary_peers *peers, size_t peer)
{
	return &peers->outgoing[peer].address;
}

const char *ary_peers_name(const struct ary_peers *peers, size_t peer)
{
	return peers->outgoing[peer].name;
}

/* Gives the free index PEER to the node NAME, and starts its sender. */
static enum ary_status start_peer(struct ary_peers *peers, size_t peer, const char *name,
				  const struct ary_address *address, struct ary_error *err)
{
	enum ary_status status = ary_peer_sender_start(&peers->controls[peer], name, address, err);

	if (status == ARY_OK)
		status = ary_peer_sender_start(&peers->outgoing[peer], name, address, err);
	if (status == ARY_OK && peer >= ary_peers_count(peers))
		atomic_store(&peers->count, peer + 1);
	return status;
}

/* Gives the lowest free index to the node NAME, which has none. */
static enum ary_status add_locked(struct ary_peers *peers, const char *name, size_t *peer_out,
				  struct ary_error *err) ARY_REQUIRES(&peers->lock)
{
	size_t peer = ary_peers_find_locked(peers, "");
	struct ary_address address;

	if (strlen(name) >= ARY_MEMBER_ADDRESS_BYTES ||
	    ary_address_parse(name, &address, NULL) != ARY_OK || address.port == 0)
		return ary_fail(err, ARY_INVALID, "%s is not HOST:PORT", name);
	if (peer == SIZE_MAX)
		return ary_fail(err, ARY_BUSY,
				"no room for %s: a node has at most %d peers, including removed "
				"nodes that still run; stop those",
				name, ARY_PEERS_MAX - 1);
	*peer_out = peer;
	return start_peer(peers, peer, name, &address, err);
}

enum ary_status ary_peers_add(struct ary_peers *peers, const char *name, size_t *peer_out,
			      struct ary_error *err)
{
	ary_mutex_lock(&peers->lock);
	size_t peer = *name != '\0' ? ary_peers_find_locked(peers, name) : SIZE_MAX;
	enum ary_status status = peer != SIZE_MAX ? ARY_OK : add_locked(peers, name, &peer, err);
	ary_mutex_unlock(&peers->lock);
	if (status == ARY_OK)
		*peer_out = peer;
	return status;
}

/* Whether PEER is a node for which no thread sends or receives. */
static bool has_left(struct ary_peers *peers, size_t peer)
{
	ary_mutex_lock(&peers->lock);
	bool has_left = peers->outgoing[peer].name[0] != '\0' &&
			ary_peer_sender_is_idle(&peers->outgoing[peer]) &&
			ary_peer_sender_is_idle(&peers->controls[peer]) &&
			!ary_peers_has_receiver_locked(peers, peer);
	ary_mutex_unlock(&peers->lock);
	return has_left;
}

void ary_peers_forget(struct ary_peers *peers, size_t peer)
{
	const struct ary_peers_handler *handler = &peers->options.handler;

	ary_mutex_lock(&peers->hello_lock);
	if (has_left(peers, peer)) {
		handler->on_forget(handler->context, peer);
		ary_mutex_lock(&peers->lock);
		if (peer >= peers->options.count)
			peers->outgoing[peer].name[0] = '\0';
		ary_mutex_unlock(&peers->lock);
	}
	ary_mutex_unlock(&peers->hello_lock);
}

/* ---- Start and stop ---- */

/* Listens at this node's port on all interfaces. Binding the node's own host name would not do,
 * because on the node itself that name often resolves to 127.0.1.1, or to another address in a
 * container. Only a loopback address is bound as given. */
static enum ary_status listen_to_all(struct ary_peers *peers, struct ary_error *err)
{
	const struct ary_address *self = &peers->options.addresses[peers->options.self];
	struct ary_address bound;

	return ary_address_is_loopback(self)
		       ? ary_net_listen(self, &peers->listen_fd, &bound, err)
		       : ary_net_listen_wildcard(self->port, &peers->listen_fd, err);
}

static enum ary_status start_threads(struct ary_peers *peers, struct ary_error *err)
{
	const struct ary_peers_options *options = &peers->options;
	enum ary_status status = ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < options->count; i++)
		status = start_peer(peers, i, options->names[i], &options->addresses[i], err);
	return status == ARY_OK ? ary_thread_start(&peers->acceptor, "peers",
						   ary_peers_run_acceptor, peers, err)
				: status;
}

enum ary_status ary_peers_start(const struct ary_peers_options *options, struct ary_peers **out,
				struct ary_error *err)
{
	struct ary_peers *peers = ARY_NEW(struct ary_peers);

	peers->options = *options;
	ary_mutex_init(&peers->lock);
	ary_mutex_init(&peers->hello_lock);
	for (size_t i = 0; i < ARY_PEERS_MAX; i++) {
		ary_peer_sender_init(&peers->outgoing[i], &peers->options, i, ARY_CHANNEL_DATA);
		ary_peer_sender_init(&peers->controls[i], &peers->options, i, ARY_CHANNEL_CONTROL);
	}
	enum ary_status status = listen_to_all(peers, err);
	if (status != ARY_OK) {
		peers->listen_fd = -1;
		peers->sockets.fd = -1;
	} else {
		status = ary_poller_init(&peers->sockets, err);
	}
	if (status == ARY_OK &&
	    !ary_poller_want(&peers->sockets, peers->listen_fd, peers, ARY_WANT_READ, false))
		status = ary_fail(err, ARY_BUSY, "cannot poll the socket for other nodes");
	/* Set *OUT before the threads start: their handlers may use it at once. */
	*out = peers;
	if (status == ARY_OK)
		status = start_threads(peers, err);
	if (status != ARY_OK) {
		*out = NULL;
		ary_peers_stop(peers);
	}
	return status;
}

void ary_peers_stop(struct ary_peers *peers)
{
	if (peers == NULL)
		return;
	/* The receiving threads queue replies, so stop them before the senders. */
	ary_peers_stop_receiving(peers);
	for (size_t i = 0; i < ARY_PEERS_MAX; i++) {
		ary_peer_sender_release(&peers->controls[i]);
		ary_peer_sender_release(&peers->outgoing[i]);
	}
	if (peers->sockets.fd >= 0)
		ary_poller_release(&peers->sockets);
	ary_net_close(peers->listen_fd);
	ary_mutex_release(&peers->hello_lock);
	ary_mutex_release(&peers->lock);
	free(peers);
}
