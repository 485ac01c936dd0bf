/* SPDX-License-Identifier: MIT */
/* The transport between the nodes of a cluster: a full mesh of TCP connections that carry
 * length-prefixed frames (wire.h). A node sends on the connections that it has opened, and receives
 * on those that its peers have opened. So each connection is one-way, and has its own thread at
 * both ends. A broken connection is reopened.
 *
 * A node has two connections, or *channels*, to each peer, so that bulk data cannot delay liveness:
 * - The data channel has entries, forwarded writes, and all that must stay in order with them.
 * - The control channel has small frames that may be lost or reordered: pings, acknowledgements,
 *   votes and ReadIndex. Without it, as with an earlier version, they take the data channel.
 * Below, "the connection" is the data channel.
 *
 * Invariants:
 * - Frames on one connection arrive in order. Frames can be lost when a connection breaks, and the
 *   transport never resends them.
 * - A frame is dropped if it arrives, or ends, after the HELLO of the peer's next connection. Only
 *   the result of a forwarded write is kept. A frame that was whole before that HELLO may still be
 *   in its handler.
 * - The first frame of a connection names the address that was dialled. A node with another name
 *   closes the connection before it acts on that frame, so the sender resolves the address again.
 *   A frame without the address, from an earlier version, is accepted.
 * - Sending never waits for the network.
 * - Each node, this one included, has a *peer index*. A node of --peers keeps its index as long as
 *   this process runs. The index of any other node is free for reuse after ary_peers_forget.
 *
 * Threads: any may send. The handler's functions are called on the threads of the connections.
 * Limits: ARY_PEERS_MAX peers at a time. Up to 96 MiB are queued for each peer, or four times the
 * cap ARY_MEMORY_PEERS if that is less. */
#ifndef ARY_CLUSTER_TRANSPORT_PEERS_H
#define ARY_CLUSTER_TRANSPORT_PEERS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "cluster/transport/frame_body.h"
#include "cluster/transport/outbox.h"
#include "cluster/transport/wire.h"
#include "log/members.h"
#include "net/psk_link.h"

struct ary_peers;

enum { ARY_PEERS_MAX = 32 };

struct ary_peers_handler {
	void *context;
	/* Appends the body of HELLO, the first frame of each connection to peer TO. False: no
	 * memory. */
	bool (*put_hello)(void *context, size_t to, struct ary_buf *out);
	/* Returns the address that was dialled, borrowed from BODY; empty if BODY has none. BODY is
	 * that of a HELLO, or with IS_COPY of ARY_FRAME_COPY. */
	struct ary_bytes (*read_dialled)(struct ary_bytes body, bool is_copy);
	/* Called when an unknown node has sent a HELLO frame with BODY. Returns whether to accept
	 * that node as a peer, which gives it a peer index. */
	bool (*admit)(void *context, struct ary_bytes body);
	/* Handles a frame from peer FROM. BODY is borrowed until the return; its unread bytes are
	 * then skipped. False: the frame is invalid or could not be read. That closes the
	 * connection, unless BODY is merely stale. */
	bool (*on_frame)(void *context, size_t from, enum ary_frame_kind kind,
			 struct ary_frame_body *body);
	/* A connection has begun with ARY_FRAME_COPY, whose body is BODY. Sends the segment files
	 * on LINK, and returns. */
	void (*serve_copy)(void *context, struct ary_link *link, struct ary_bytes body);
	/* A connection to or from peer TO has closed, so frames may have been lost. */
	void (*on_lost)(void *context, size_t to);
	/* Called by ary_peers_forget, on its thread: drops all state about PEER. No other function
	 * of the handler runs for PEER meanwhile. */
	void (*on_forget)(void *context, size_t peer);
};

struct ary_peers_options {
	/* The nodes of --peers, in the same order on every node. */
	char names[ARY_MEMBERS_MAX][ARY_MEMBER_ADDRESS_BYTES]; /* HOST:PORT, as they are given */
	struct ary_address addresses[ARY_MEMBERS_MAX];
	size_t count;
	size_t self; /* this node's index */
	struct ary_link_keys keys;
	struct ary_peers_handler handler;
};

/* Starts listening and connecting. Copies OPTIONS. Returns owned. IO if the port cannot be used. */
ARY_MUST_CHECK enum ary_status ary_peers_start(const struct ary_peers_options *options,
					       struct ary_peers **out, struct ary_error *err);

/* Whether PEER has a connection to this node, and has sent its HELLO on it. For the other
 * direction, see ary_peers_is_connected. */
bool ary_peers_has_incoming(struct ary_peers *peers, size_t peer);

/* Breaks the connections on which peers are copying this node's store. */
void ary_peers_abort_copies(struct ary_peers *peers);

/* Takes PEERS (NULL is fine). Ends all connections. */
void ary_peers_stop(struct ary_peers *peers);

/* Queues FRAMES (borrowed), one or more whole frames, for peer TO. False: they are dropped, because
 * there is no connection, or the queue is full. */
bool ary_peers_send(struct ary_peers *peers, size_t to, struct ary_bytes frames);

/* As ary_peers_send, for small FRAMES, on the control channel if that is connected. */
bool ary_peers_send_control(struct ary_peers *peers, size_t to, struct ary_bytes frames);

/* Opens or closes the control channel to PEER, which must not be this node. Threads: the one that
 * adds and pauses peers. */
void ary_peers_use_control(struct ary_peers *peers, size_t peer, bool is_used);

/* Whether the control channel to peer TO is connected. */
bool ary_peers_has_control(struct ary_peers *peers, size_t to);

/* Returns the round-trip time to peer TO, including the queues on the way. 0: not connected. */
uint64_t ary_peers_rtt_ms(struct ary_peers *peers, size_t to);

/* Returns how many bytes PEER has sent on its current data channel, unfinished frames included. */
uint64_t ary_peers_received_bytes(struct ary_peers *peers, size_t peer);

/* As ary_peers_send, but takes a reference to SHARED instead of copying large frames. */
bool ary_peers_send_shared(struct ary_peers *peers, size_t to, struct ary_shared_frames *shared);

/* As ary_peers_send, but takes the buffer of large FRAMES instead of copying it. The caller still
 * releases FRAMES. */
bool ary_peers_send_buffer(struct ary_peers *peers, size_t to, struct ary_buf *frames);

/* Returns a number above all peer indexes that are in use. A lower index may be free: it then
 * behaves as a paused peer with an empty name. */
size_t ary_peers_count(const struct ary_peers *peers);

/* Each returns the address of PEER: parsed, or as the text HOST:PORT. Borrowed until PEER is
 * forgotten. */
const struct ary_address *ary_peers_address(const struct ary_peers *peers, size_t peer);
const char *ary_peers_name(const struct ary_peers *peers, size_t peer);

/* Sets *PEER_OUT to the peer index of the node NAME, and assigns one if it has none yet. INVALID:
 * NAME is not HOST:PORT. BUSY: no index is free. Also the errors of ary_thread_start. */
ARY_MUST_CHECK enum ary_status ary_peers_add(struct ary_peers *peers, const char *name,
					     size_t *peer_out, struct ary_error *err);

/* With IS_PAUSED, closes both channels to PEER and ends their threads. Without it, resumes the data
 * channel. PEER can still connect to this node, and must not be this node. */
void ary_peers_pause(struct ary_peers *peers, size_t peer, bool is_paused);

/* If PEER is paused and all its connections have ended, calls `on_forget` and frees the index.
 * Otherwise does nothing, so call it again later. Threads: the one that adds and pauses peers. */
void ary_peers_forget(struct ary_peers *peers, size_t peer);

/* Call this if a reply to peer TO could not be sent. Reconnects and tells the peer, so that it does
 * not wait for the reply. */
void ary_peers_note_loss(struct ary_peers *peers, size_t to);

/* Whether this node has an outgoing connection to peer TO. */
bool ary_peers_is_connected(struct ary_peers *peers, size_t to);

/* As ary_peers_is_connected, which may miss a close by the peer for ARY_SENDER_POLL_MS. This one
 * asks the kernel, and reconnects after a close. Costs a system call. */
bool ary_peers_is_open(struct ary_peers *peers, size_t to);

/* Returns the number of the outgoing connection to peer TO; 0: there is none. Each reconnect
 * changes the number. Frames sent on an earlier connection may be lost. */
uint64_t ary_peers_connection(struct ary_peers *peers, size_t to);

/* Reconnects to peer TO, so that it gets a new HELLO. */
void ary_peers_resend_hello(struct ary_peers *peers, size_t to);

#endif
