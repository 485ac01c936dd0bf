/* SPDX-License-Identifier: MIT */
/* The state of the transport, which peers.c and peer_receiver.c share. */
#ifndef ARY_CLUSTER_TRANSPORT_PEERS_PRIVATE_H
#define ARY_CLUSTER_TRANSPORT_PEERS_PRIVATE_H

#include "cluster/transport/peer_sender.h"
#include "net/poller.h"

struct ary_peers {
	struct ary_peers_options options;
	struct ary_peer_sender outgoing[ARY_PEERS_MAX]; /* the data channels */
	struct ary_peer_sender controls[ARY_PEERS_MAX];
	_Atomic size_t count; /* above the highest peer index that was ever in use */
	int listen_fd;
	struct ary_poller sockets;
	struct ary_thread acceptor;
	/* Serializes the handling of HELLO frames, so that the HELLO of a peer's newest connection
	 * wins. Also keeps a peer from connecting while it is being forgotten. */
	struct ary_mutex hello_lock;
	struct ary_mutex lock; /* guards the rest, and changes of the names in `outgoing` */
	struct ary_incoming *incoming;
	size_t incoming_count;
	uint64_t incoming_number;
	char stranger[ARY_MEMBER_ADDRESS_BYTES]; /* the name of the last node that was refused */
	uint64_t misdirected_due_ms; /* when a misdirected connection may be logged again */
	bool stopping;
};

/* Returns the peer index of the node NAME; SIZE_MAX if it has none. The empty NAME finds a free
 * index. */
size_t ary_peers_find_locked(const struct ary_peers *peers, const char *name)
	ARY_REQUIRES(&peers->lock);

/* Whether a thread still receives from PEER. */
bool ary_peers_has_receiver_locked(const struct ary_peers *peers, size_t peer)
	ARY_REQUIRES(&peers->lock);

/* The thread `acceptor` of the struct ary_peers at CONTEXT. */
void ary_peers_run_acceptor(void *context);

/* Ends the acceptor and all incoming connections, and waits for their threads. */
void ary_peers_stop_receiving(struct ary_peers *peers);

#endif
