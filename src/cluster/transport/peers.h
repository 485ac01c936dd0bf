/* SPDX-License-Identifier: MIT */
/* The connections to the other machines that share a store. This machine sends on connections that
 * it has opened, and receives on those that the others have opened. So each connection goes one
 * way, and has a thread of its own at both ends. A connection that breaks is opened again.
 *
 * Each machine has a place, a number. It keeps its place as long as this program runs, also after
 * it has left the cluster.
 *
 * Threads: any may send. The functions of the handler are called on the threads of connections.
 * Limits: ARY_PEERS_MAX. 96 MiB wait for each machine. */
#ifndef ARY_CLUSTER_TRANSPORT_PEERS_H
#define ARY_CLUSTER_TRANSPORT_PEERS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "cluster/transport/outbox.h"
#include "cluster/transport/wire.h"
#include "log/members.h"
#include "net/psk_link.h"

struct ary_peers;

enum { ARY_PEERS_MAX = 32 };

struct ary_peers_handler {
	void *context;
	/* Appends the body of the frame HELLO, with which each connection to machine TO begins.
	 * False: no memory. */
	bool (*put_hello)(void *context, size_t to, struct ary_buf *out);
	/* A machine that has no place has sent the HELLO with BODY. True: it gets one. */
	bool (*admit)(void *context, struct ary_bytes body);
	/* A frame has come from machine FROM. BODY borrows until the return. False: it is not
	 * valid, and the connection ends. */
	bool (*on_frame)(void *context, size_t from, enum ary_frame_kind kind,
			 struct ary_bytes body);
	/* A connection has begun with the frame SERVE_COPY, whose body is BODY: sends the files,
	 * and returns. */
	void (*serve_copy)(void *context, struct ary_link *link, struct ary_bytes body);
	/* The connection to machine TO has broken, or what was to be sent is lost. */
	void (*on_lost)(void *context, size_t to);
};

struct ary_peers_options {
	/* All machines, in the same order everywhere. */
	char names[ARY_MEMBERS_MAX][ARY_MEMBER_ADDRESS_BYTES]; /* HOST:PORT, as they are given */
	struct ary_address addresses[ARY_MEMBERS_MAX];
	size_t count;
	size_t self; /* this one */
	bool has_key;
	struct ary_link_key key;
	struct ary_peers_handler handler;
};

/* Begins to listen and to connect. Copies OPTIONS. Returns owned. IO: the port cannot be used. */
ARY_MUST_CHECK enum ary_status ary_peers_start(const struct ary_peers_options *options,
					       struct ary_peers **out, struct ary_error *err);

/* Whether the machine at PEER has a connection to this one, and has greeted on it. The other
 * direction is that of ary_peers_is_connected. */
bool ary_peers_has_incoming(struct ary_peers *peers, size_t peer);

/* Ends the connections over which this machine sends its store. */
void ary_peers_abort_copies(struct ary_peers *peers);

/* Takes PEERS (NULL is fine). Ends all connections. */
void ary_peers_stop(struct ary_peers *peers);

/* Sends FRAMES (borrowed), one or more whole frames, to machine TO. False: they are lost, because
 * there is no connection, or too much waits for it. */
bool ary_peers_send(struct ary_peers *peers, size_t to, struct ary_bytes frames);

/* As ary_peers_send, with a copy of the frames that all machines share. */
bool ary_peers_send_shared(struct ary_peers *peers, size_t to, struct ary_shared_frames *shared);

/* How many places are taken. */
size_t ary_peers_count(const struct ary_peers *peers);

/* The address of the machine at PEER, and the same as HOST:PORT. Borrowed as long as PEERS. */
const struct ary_address *ary_peers_address(const struct ary_peers *peers, size_t peer);
const char *ary_peers_name(const struct ary_peers *peers, size_t peer);

/* Returns the place of the machine NAME, which gets one if it has none yet. SIZE_MAX: NAME is not
 * HOST:PORT, or there are too many. */
size_t ary_peers_add(struct ary_peers *peers, const char *name);

/* Stops to connect to the machine at PEER, or begins again. It can still connect to this one. */
void ary_peers_pause(struct ary_peers *peers, size_t peer, bool is_paused);

/* A reply to machine TO could not be sent. Lets it know that, so that nobody waits for it. */
void ary_peers_note_loss(struct ary_peers *peers, size_t to);

/* Whether there is a connection to machine TO. */
bool ary_peers_is_connected(struct ary_peers *peers, size_t to);

/* Returns the number of that connection, which no other one has; 0: there is none. What was sent
 * over an earlier one may be lost. */
uint64_t ary_peers_connection(struct ary_peers *peers, size_t to);

/* Opens the connection to machine TO anew, so that it gets a new HELLO. */
void ary_peers_resend_hello(struct ary_peers *peers, size_t to);

#endif
