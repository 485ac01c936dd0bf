/* SPDX-License-Identifier: MIT */
/* A connection that this machine has opened to another one, and on which it sends. It is opened
 * again whenever it breaks.
 *
 * Threads: any, after the start and before the stop. */
#ifndef ARY_CLUSTER_TRANSPORT_PEER_SENDER_H
#define ARY_CLUSTER_TRANSPORT_PEER_SENDER_H

#include "cluster/transport/outbox.h"
#include "cluster/transport/peers.h"
#include "env/thread.h"

struct ary_peer_sender {
	const struct ary_peers_options *options;
	size_t to; /* the place of the other machine */
	char name[ARY_MEMBER_ADDRESS_BYTES];
	struct ary_address address;
	struct ary_thread thread;
	struct ary_mutex lock; /* guards the rest */
	struct ary_cond changed;
	struct ary_outbox pending;
	struct ary_link *link; /* NULL: not connected */
	uint64_t connection;   /* the number of `link` */
	uint64_t retry_ms;     /* the next pause after a failure; 0: the shortest */
	bool must_reconnect;   /* it must be opened anew */
	bool is_reconnecting;  /* it is being opened anew, and `pending` waits for that */
	bool has_lost_frames;  /* frames; the other machine does not know it yet */
	bool is_paused;	       /* nothing is to be sent for now */
	bool stopping;
	bool has_ended; /* the thread */
};

/* Begins to connect to machine TO, unless that is this one. SENDER must be all zero. Borrows
 * OPTIONS. After a failure ary_peer_sender_stop must be called, too. */
ARY_MUST_CHECK enum ary_status ary_peer_sender_start(struct ary_peer_sender *sender,
						     const struct ary_peers_options *options,
						     size_t to, const char *name,
						     const struct ary_address *address,
						     struct ary_error *err);
void ary_peer_sender_stop(struct ary_peer_sender *sender);

/* Sends SHARED, or FRAMES if that is NULL; see ary_peers_send. */
bool ary_peer_sender_send(struct ary_peer_sender *sender, struct ary_bytes frames,
			  struct ary_shared_frames *shared);

/* See ary_peers_connection and its neighbours. */
void ary_peer_sender_note_loss(struct ary_peer_sender *sender);
uint64_t ary_peer_sender_connection(struct ary_peer_sender *sender);
void ary_peer_sender_resend_hello(struct ary_peer_sender *sender);
void ary_peer_sender_pause(struct ary_peer_sender *sender, bool is_paused);

/* The other machine is there. Tries at once to connect to it, also if it has ended the connection:
 * it has begun anew, or has refused this one as a stranger. Otherwise that is noticed only when
 * something is lost. */
void ary_peer_sender_check(struct ary_peer_sender *sender);

#endif
