/* SPDX-License-Identifier: MIT */
/* Lets one thread wait for thousands of sockets that mostly do nothing, for a wake-up from any
 * thread, and for a timeout.
 *
 * ary_poller_add is for sockets that are only written to. An event is reported once, when it
 * happens (epoll's edge-triggered mode). So a socket that cannot take more, or whose peer has
 * ended, costs nothing until the next event. What the peers send is not waited for.
 * ary_poller_want says for each socket what to wait for. Every wait reports it, as long as it
 * lasts.
 * Threads: one, except for ary_wake_signal. */
#ifndef ARY_NET_POLLER_H
#define ARY_NET_POLLER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/attr.h"
#include "base/status.h"
#include "env/thread.h"

struct ary_poller {
	int fd;		      /* private */
	struct ary_wake wake; /* ends the current wait, or else the next one */
};

struct ary_poller_event {
	void *context;
	bool is_readable; /* there is something to read, or the end; only after ary_poller_want */
	bool is_writable; /* the socket can take more bytes */
	bool is_half_closed; /* the peer sends no more; it may still receive */
	bool is_gone;	     /* the connection is broken, or both sides have ended it */
};

/* Prepares POLLER, which at first waits only for its wake-up. BUSY: no more descriptors. */
ARY_MUST_CHECK enum ary_status ary_poller_init(struct ary_poller *poller, struct ary_error *err);
void ary_poller_release(struct ary_poller *poller);

/* Waits for events of socket FD, too, until FD is closed or removed. CONTEXT (not NULL) comes with
 * each of them. False: the system has no room for it. */
ARY_MUST_CHECK bool ary_poller_add(struct ary_poller *poller, int fd, void *context);
void ary_poller_remove(struct ary_poller *poller, int fd);

/* As ary_poller_remove, for a socket that may be closed already. */
void ary_poller_forget(struct ary_poller *poller, int fd);

/* What ary_poller_want waits for, as bits. 0: only until the socket is gone. */
enum {
	ARY_WANT_READ = 1 << 0,
	ARY_WANT_WRITE = 1 << 1,
	/* several threads wait for the socket, and one of them is enough; only for a socket that is
	 * not known yet */
	ARY_WANT_EXCLUSIVE = 1 << 2,
};

/* Waits for WANTS of socket FD. IS_KNOWN: FD is among POLLER, and WANTS replaces what was waited
 * for. The rest is as for ary_poller_add. */
ARY_MUST_CHECK bool ary_poller_want(struct ary_poller *poller, int fd, void *context,
				    unsigned wants, bool is_known);

/* Waits until there is an event or a wake-up, or TIMEOUT_MS have passed (negative: no timeout).
 * Takes the wake-ups given so far. Writes at most MAX events to OUT, and returns their number. */
size_t ary_poller_wait(struct ary_poller *poller, int timeout_ms, struct ary_poller_event *out,
		       size_t max);

/* As ary_poller_wait, for a few sockets. Returns whether the one with CONTEXT has an event. */
bool ary_poller_wait_for(struct ary_poller *poller, int timeout_ms, const void *context);

#endif
