/* SPDX-License-Identifier: MIT */
/* An epoll wrapper: one thread waits for thousands of mostly idle sockets, for a wake-up from any
 * thread, and for a timeout.
 *
 * ary_poller_add is edge-triggered, for sockets that are only written to. A socket that is full or
 * half-closed costs nothing until its next event. Incoming data is reported as it arrives.
 * ary_poller_want is level-triggered, with the events chosen for each socket.
 * Threads: one, except for ary_wake_signal. */
#ifndef ARY_NET_POLLER_H
#define ARY_NET_POLLER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/attr.h"
#include "base/status.h"
#include "env/thread.h"

struct ary_poller {
	int fd; /* the epoll descriptor; private */
	/* signalling this ends the poller's current wait, or its next wait if it is not waiting */
	struct ary_wake wake;
};

struct ary_poller_event {
	void *context;
	bool is_readable;    /* data or EOF can be read; needs ARY_WANT_READ */
	bool is_writable;    /* the socket can take more bytes */
	bool is_half_closed; /* the peer sends no more; it may still receive */
	bool is_gone;	     /* the connection is broken, or both sides have ended it */
};

/* Initializes POLLER, which at first waits only for its wake-up. BUSY if out of descriptors. */
ARY_MUST_CHECK enum ary_status ary_poller_init(struct ary_poller *poller, struct ary_error *err);
void ary_poller_release(struct ary_poller *poller);

/* Initializes POLLER without a wake-up. While POLLER has events, OUTER reports one event, whose
 * context is POLLER. */
ARY_MUST_CHECK enum ary_status ary_poller_init_nested(struct ary_poller *poller,
						      struct ary_poller *outer,
						      struct ary_error *err);

/* Adds socket FD, edge-triggered, until FD is closed or removed. CONTEXT (not NULL) comes with each
 * of its events. False: epoll cannot add the socket. */
ARY_MUST_CHECK bool ary_poller_add(struct ary_poller *poller, int fd, void *context);
void ary_poller_remove(struct ary_poller *poller, int fd);

/* As ary_poller_remove, for a socket that may be closed already. */
void ary_poller_forget(struct ary_poller *poller, int fd);

/* The event mask for ary_poller_want. With 0, only errors and hang-ups are reported. */
enum {
	ARY_WANT_READ = 1 << 0,
	ARY_WANT_WRITE = 1 << 1,
	/* EPOLLEXCLUSIVE: wakes only one of the threads that wait for the socket. Only for a socket
	 * that is not in the poller yet. */
	ARY_WANT_EXCLUSIVE = 1 << 2,
};

/* Waits for the events WANTS of socket FD, level-triggered. IS_KNOWN: FD is in POLLER already, and
 * WANTS replaces its mask. CONTEXT and the result are as for ary_poller_add. */
ARY_MUST_CHECK bool ary_poller_want(struct ary_poller *poller, int fd, void *context,
				    unsigned wants, bool is_known);

/* Waits until there is an event or a wake-up, or TIMEOUT_MS have passed (negative: no timeout).
 * Consumes the pending wake-ups. Writes at most MAX events to OUT, and returns their number. */
size_t ary_poller_wait(struct ary_poller *poller, int timeout_ms, struct ary_poller_event *out,
		       size_t max);

/* As ary_poller_wait, for a few sockets. Returns whether the socket with CONTEXT has an event. */
bool ary_poller_wait_for(struct ary_poller *poller, int timeout_ms, const void *context);

#endif
