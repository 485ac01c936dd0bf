/* SPDX-License-Identifier: MIT */
/* One outgoing connection to one peer, and the thread that sends on it. The thread reconnects
 * whenever the connection breaks. A paused sender gives back its thread, socket and buffers, and
 * can then be started for another peer.
 *
 * Threads: any, between the init and the release. */
#ifndef ARY_CLUSTER_TRANSPORT_PEER_SENDER_H
#define ARY_CLUSTER_TRANSPORT_PEER_SENDER_H

#include "cluster/transport/outbox.h"
#include "cluster/transport/peers.h"
#include "env/thread.h"

/* What a sender's thread does. Only in the last two states is there a link. */
enum ary_peer_sender_state {
	ARY_SENDER_ENDED,      /* it has finished or never run, so joining it does not wait */
	ARY_SENDER_CONNECTING, /* it connects or backs off, and frames are dropped */
	ARY_SENDER_RENEWING,   /* it connects after a planned close, and frames are kept */
	ARY_SENDER_SENDING,
	ARY_SENDER_WAITING, /* it waits for frames, so the holder of the lock may use the link */
};

struct ary_peer_sender {
	const struct ary_peers_options *options;
	size_t to; /* the peer's index */
	enum ary_channel channel;
	char name[ARY_MEMBER_ADDRESS_BYTES]; /* empty: no peer has this index */
	struct ary_address address;
	struct ary_mutex lock; /* guards the fields below */
	struct ary_thread thread;
	enum ary_peer_sender_state state;
	struct ary_cond changed;
	struct ary_outbox pending;
	struct ary_link *link; /* NULL: not connected */
	uint64_t connection;   /* counts the attempts to connect, and so identifies `link` */
	/* How long to pause after the next failed connect; 0: the shortest pause. */
	uint64_t retry_ms;
	/* Requests to the thread, which may come in any state: */
	bool is_paused;	      /* close `link`, and end */
	bool must_reconnect;  /* close `link`, and connect again */
	bool has_lost_frames; /* tell the peer on the next connection that frames were lost */
};

/* Makes SENDER the idle sender on CHANNEL to the peer index TO. Borrows OPTIONS. */
void ary_peer_sender_init(struct ary_peer_sender *sender, const struct ary_peers_options *options,
			  size_t to, enum ary_channel channel);
/* Waits for the thread, which may first send its last frames. */
void ary_peer_sender_release(struct ary_peer_sender *sender);

/* Gives the idle SENDER to the node NAME, and starts to connect, unless that is this node. A
 * control channel stays paused. After a failure, SENDER is still idle. */
ARY_MUST_CHECK enum ary_status ary_peer_sender_start(struct ary_peer_sender *sender,
						     const char *name,
						     const struct ary_address *address,
						     struct ary_error *err);

/* Whether SENDER is paused, and its thread has ended. Does not wait for the network. */
bool ary_peer_sender_is_idle(struct ary_peer_sender *sender);

/* Queues frames for the peer: SHARED, or the bytes FRAMES if SHARED is NULL. See ary_peers_send. */
bool ary_peer_sender_send(struct ary_peer_sender *sender, struct ary_bytes frames,
			  struct ary_shared_frames *shared);

/* As ary_peer_sender_send, for small FRAMES. If the connection is idle, the caller writes them to
 * the socket itself, without blocking. That saves the wake-up of the connection's thread. */
bool ary_peer_sender_send_now(struct ary_peer_sender *sender, struct ary_bytes frames);

/* These six implement the ary_peers functions of the same names; see peers.h. */
void ary_peer_sender_note_loss(struct ary_peer_sender *sender);
uint64_t ary_peer_sender_connection(struct ary_peer_sender *sender);
bool ary_peer_sender_is_open(struct ary_peer_sender *sender);
uint64_t ary_peer_sender_rtt_ms(struct ary_peer_sender *sender);
void ary_peer_sender_resend_hello(struct ary_peer_sender *sender);
void ary_peer_sender_pause(struct ary_peer_sender *sender, bool is_paused);

/* Call this when the peer has shown that it is up. If there is no connection, connects at once,
 * without backoff. If the peer has closed the connection (it restarted, or refused this node as
 * unknown), reconnects. Without this check, the close would be noticed only when frames are
 * lost. */
void ary_peer_sender_check(struct ary_peer_sender *sender);

#endif
