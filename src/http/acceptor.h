/* SPDX-License-Identifier: MIT */
/* Accepts connections and balances them over the event loops (least connections).
 *
 * The loop that notices a new connection accepts it, and queues it for the loop with the fewest
 * connections. The connection stays with that loop until it ends. So a burst of connections does
 * not land on one or two threads while the other processors are idle. libmicrohttpd cannot ensure
 * this: if several of its loops listen on one socket, a new connection wakes all of them, and the
 * first loop accepts the whole backlog.
 * Threads: any; LOOP is the number of the caller's own loop. */
#ifndef ARY_HTTP_ACCEPTOR_H
#define ARY_HTTP_ACCEPTOR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/status.h"
#include "http/slots.h"
#include "net/poller.h"

struct ary_acceptor;

/* Creates an acceptor for loops 0 to LOOPS - 1, which have at most CONNECTIONS_MAX connections
 * together. Borrows LISTEN_FD until no loop accepts any more. If LISTEN_FD is -1, all connections
 * come from ary_acceptor_give. Returns owned. */
struct ary_acceptor *ary_acceptor_create(int listen_fd, unsigned loops, unsigned connections_max);

/* Also limits the connections to ary_slots_accepted_max of SLOTS (borrowed). Call it before the
 * loops start. */
void ary_acceptor_follow(struct ary_acceptor *acceptor, const struct ary_slots *slots);

/* Frees ACCEPTOR (NULL is fine), and closes the connections that no event loop has taken. */
void ary_acceptor_destroy(struct ary_acceptor *acceptor);

/* Sets WAKE as the way to wake the event loop with the number LOOP. WAKE may be NULL, and is
 * borrowed until it is replaced. It is signalled when another loop has accepted a connection for
 * LOOP, and at once if such a connection is queued already. */
void ary_acceptor_set_wake(struct ary_acceptor *acceptor, unsigned loop, struct ary_wake *wake);

/* Whether there is room for one more connection. */
bool ary_acceptor_has_room(const struct ary_acceptor *acceptor);

/* Whether all accepted connections have ended. */
bool ary_acceptor_is_empty(const struct ary_acceptor *acceptor);

/* Accepts some connections from the backlog, on LOOP's thread. BUSY if descriptors or memory have
 * run out. If it accepts as many as one call may, it sets the optional *BACKLOG_MS_OUT as by
 * ary_net_backlog_ms. */
ARY_MUST_CHECK enum ary_status ary_acceptor_accept(struct ary_acceptor *acceptor, unsigned loop,
						   uint64_t *backlog_ms_out);

/* Gives connection FD, a non-blocking socket, to the loop with the fewest connections, as if it had
 * been accepted. False: there is no room, and FD stays the caller's. */
ARY_MUST_CHECK bool ary_acceptor_give(struct ary_acceptor *acceptor, int fd);

/* Returns where the caller of ary_acceptor_give stores the wait in its own listen backlog, in
 * milliseconds. Returns borrowed. */
_Atomic uint64_t *ary_acceptor_given_backlog(struct ary_acceptor *acceptor);

/* Returns a connection that was accepted for the event loop with the number LOOP, or -1 if there is
 * none. The socket is non-blocking, and the caller owns it. */
int ary_acceptor_take(struct ary_acceptor *acceptor, unsigned loop);

/* Reports that COUNT of LOOP's connections have ended. */
void ary_acceptor_leave(struct ary_acceptor *acceptor, unsigned loop, unsigned count);

/* One event loop's side of the acceptor: decides when the loop listens, and counts the loop's
 * connections. Threads: the loop's. */
struct ary_listener {
	struct ary_acceptor *acceptor; /* NULL: the loop does not listen, and gets no connections */
	unsigned loop;		       /* the loop's number in the acceptor */
	struct ary_poller *poller;
	unsigned connections; /* number of the loop's connections not known to have ended */
	bool is_closed;
	bool is_listening;
	/* Accepting is paused until this time, after descriptors or memory ran out. */
	uint64_t listens_from_ms;
	uint64_t checked_ms;
	/* How long connections wait in the listen backlog. 0 if they wait for room. */
	uint64_t backlog_ms;
};

/* Initializes LISTENER for the event loop with the number LOOP. The first ary_listener_wait adds
 * the listening socket to POLLER. Borrows ACCEPTOR and POLLER. */
void ary_listener_init(struct ary_listener *listener, struct ary_acceptor *acceptor, unsigned loop,
		       struct ary_poller *poller);

/* Unregisters LISTENER, so that the acceptor no longer wakes its event loop. If ary_listener_wait
 * was ever called for LISTENER, call ary_listener_close first. */
void ary_listener_release(struct ary_listener *listener);

/* Stops using the listening socket for good. */
void ary_listener_close(struct ary_listener *listener);

/* Milliseconds from NOW_MS until the listener resumes after a pause; -1: it is not paused. */
int64_t ary_listener_wait_ms(const struct ary_listener *listener, uint64_t now_ms);

/* Waits for events for at most TIMEOUT_MS (negative: for ever), and accepts waiting connections.
 * With a timeout of 0 (the event loop has work), polls for connections at most once a
 * millisecond. */
void ary_listener_wait(struct ary_listener *listener, int timeout_ms, uint64_t now_ms);

/* Returns a new connection for the event loop, or -1 if there is none. The socket is non-blocking,
 * and the caller owns it. */
int ary_listener_take(struct ary_listener *listener);

/* Reports that the loop has CONNECTIONS connections now. All of them came from
 * ary_listener_take. */
void ary_listener_count(struct ary_listener *listener, unsigned connections);

#endif
