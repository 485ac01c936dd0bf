/* SPDX-License-Identifier: MIT */
/* Lets one thread wait for thousands of sockets that mostly do nothing, for a wake-up from any
 * thread, and for a timeout.
 *
 * ary_sockets_add is for sockets that are only written to. An event is reported once, when it
 * happens (epoll's edge-triggered mode). So a socket that cannot take more, or whose peer has
 * ended, costs nothing until the next event. What the peers send is not waited for.
 * ary_sockets_want says for each socket what to wait for. Every wait reports it, as long as it
 * lasts.
 * Threads: one, except for ary_wake_give. */
#ifndef ARY_NET_POLLER_H
#define ARY_NET_POLLER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/attr.h"
#include "base/status.h"
#include "env/thread.h"

struct ary_sockets {
	int fd;		      /* private */
	struct ary_wake wake; /* ends the current wait, or else the next one */
};

struct ary_socket_event {
	void *context;
	bool has_bytes; /* there is something to read, or the end; only after ary_sockets_want */
	bool has_room;	/* the socket can take more bytes */
	bool is_ended;	/* the peer sends no more; it may still receive */
	bool is_gone;	/* the connection is broken, or both sides have ended it */
};

/* Prepares SOCKETS, which at first waits only for its wake-up. BUSY: no more descriptors. */
ARY_MUST_CHECK enum ary_status ary_sockets_init(struct ary_sockets *sockets, struct ary_error *err);
void ary_sockets_release(struct ary_sockets *sockets);

/* Waits for events of socket FD, too, until FD is closed or removed. CONTEXT (not NULL) comes with
 * each of them. False: the system has no room for it. */
ARY_MUST_CHECK bool ary_sockets_add(struct ary_sockets *sockets, int fd, void *context);
void ary_sockets_remove(struct ary_sockets *sockets, int fd);

/* As ary_sockets_remove, for a socket that may be closed already. */
void ary_sockets_forget(struct ary_sockets *sockets, int fd);

/* What ary_sockets_want waits for, as bits. 0: only until the socket is gone. */
enum {
	ARY_WANT_BYTES = 1 << 0,
	ARY_WANT_ROOM = 1 << 1,
	ARY_WANT_ONE = 1 << 2, /* several threads wait for the socket, and one of them is enough;
				* only for a socket that is not known yet */
};

/* Waits for WANTS of socket FD. IS_KNOWN: FD is among SOCKETS, and WANTS replaces what was waited
 * for. The rest is as for ary_sockets_add. */
ARY_MUST_CHECK bool ary_sockets_want(struct ary_sockets *sockets, int fd, void *context,
				     unsigned wants, bool is_known);

/* Waits until there is an event or a wake-up, or TIMEOUT_MS have passed (negative: no timeout).
 * Takes the wake-ups given so far. Writes at most MAX events to OUT, and returns their number. */
size_t ary_sockets_wait(struct ary_sockets *sockets, int timeout_ms, struct ary_socket_event *out,
			size_t max);

/* As ary_sockets_wait, for a few sockets. Returns whether the one with CONTEXT has an event. */
bool ary_sockets_wait_for(struct ary_sockets *sockets, int timeout_ms, const void *context);

#endif
