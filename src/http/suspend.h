/* SPDX-License-Identifier: MIT */
/* Parked requests: the requests of an event loop that wait while other threads prepare their
 * replies. Each has a waiter. A turn is one iteration of the loop, and has one run of libmicrohttpd
 * (MHD_run).
 *
 * A parked request is usually suspended: libmicrohttpd ignores its connection until it is resumed.
 * This costs two system calls, which is a large part of the time of a small PUT. A request whose
 * reply will be ready soon is held instead: its connection stays active, and libmicrohttpd polls
 * for the reply at each run. As in a spin-then-block lock, a request that was held for TURNS_MAX
 * turns is suspended after all. It then costs at most about twice as much as an immediate
 * suspension.
 *
 * While a request is held, libmicrohttpd always asks for a timeout of 0, because it cannot know
 * that the reply is not ready yet. The loop sleeps anyway, unless code that gives libmicrohttpd
 * real work has called ary_waiters_note_work.
 *
 * A suspended connection does not end when its client disconnects. A held connection may end. Its
 * waiter is then orphaned (ARY_WAITER_ORPHANED), and must live until the reply is ready. This also
 * applies to a request that was held first and suspended later. If the reply is long overdue, as
 * on a hung disk, ary_waiters_drop_gone ends the connections whose clients have left.
 * Threads: the loop's, except for ary_waiters_wake.
 * Limits: in each turn that resumes a connection, libmicrohttpd walks over all suspended
 * connections of the loop, such as long polls. */
#ifndef ARY_HTTP_SUSPEND_H
#define ARY_HTTP_SUSPEND_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "env/thread.h"

enum ary_waiter_state {
	ARY_WAITER_FREE,
	ARY_WAITER_SUSPENDED,
	ARY_WAITER_HELD,
	ARY_WAITER_READY,    /* the reply is ready, and libmicrohttpd will ask for it */
	ARY_WAITER_ORPHANED, /* the connection ended before the reply was ready */
};

/* What a request waits for. The kind decides when ary_waiters_drop_gone ends the connection. */
enum ary_wait_kind {
	ARY_WAIT_PINNED, /* work that uses the connection, which therefore never ends meanwhile */
	ARY_WAIT_BRIEF,	 /* one commit or the like, which goes on without the connection */
	ARY_WAIT_STEP,	 /* one of several steps; the others are lost with the connection */
	ARY_WAIT_CHUNK,	 /* as STEP, with a part of the body still unread */
};

/* The state of one parked request, embedded in its owner. All zero: free. */
struct ary_waiter {
	struct MHD_Connection *connection;
	STAILQ_ENTRY(ary_waiter) link; /* in `ready` (under its lock) or `paced` of ary_waiters */
	uint64_t turn; /* the event loop iteration in which the waiter entered the state HELD */
	enum ary_waiter_state state;
	bool has_timeout; /* a libmicrohttpd timeout was set when the connection was suspended */
	enum ary_wait_kind kind;	     /* set by the owner before each wait, unless PINNED */
	LIST_ENTRY(ary_waiter) overdue_link; /* while SUSPENDED, unless PINNED */
	uint64_t checks; /* how many checks have found the waiter in `overdue` */
	bool is_dropped; /* the owner must close the connection instead of waiting on */
	/* Set by the owner before a wait that may end with many others. Only a few such requests
	 * are resumed in one turn. */
	bool is_paced;
};

struct ary_waiters {
	struct ary_wake *wake; /* wakes the loop; libmicrohttpd has no thread to do so */
	void (*on_orphan)(struct ary_waiter *waiter);
	size_t count;	   /* waiters in any state but ARY_WAITER_FREE */
	size_t held;	   /* waiters in state HELD */
	uint64_t turns;	   /* iterations of the event loop so far */
	unsigned runs_due; /* how many more calls of MHD_run may have work to do */
	/* The loop must not sleep, because the next MHD_run has a connection to free. */
	bool must_reap;
	LIST_HEAD(ary_overdue_list, ary_waiter) overdue;
	uint64_t check_due_ms; /* when `overdue` is next checked for clients that have left */
	bool was_hung;	       /* the disk hung at the last check */
	STAILQ_HEAD(ary_waiter_list, ary_waiter) paced; /* ready, and not yet resumed */
	struct ary_mutex lock;				/* guards `ready` and `is_waiting` */
	/* FIFO of waiters whose replies are ready */
	struct ary_waiter_list ready;
	bool is_waiting; /* the loop sleeps, and no thread has woken it yet */
	/* Keeps the event loop from being destroyed while another thread wakes it. That thread
	 * takes `wake_lock` before it unlocks `lock`, and holds it during the wake-up. It cannot
	 * keep `lock` instead, which would block the woken loop. ary_waiters_quiesce takes both
	 * locks to wait for the last such thread. */
	struct ary_mutex wake_lock;
};

/* Initializes WAITERS, without requests, for a loop that sleeps on WAKE (borrowed). ON_ORPHAN is
 * called if a reply becomes ready after its connection has closed; the waiter is free then. */
void ary_waiters_init(struct ary_waiters *waiters, struct ary_wake *wake,
		      void (*on_orphan)(struct ary_waiter *waiter));
void ary_waiters_release(struct ary_waiters *waiters);

/* Parks the request of CONNECTION in WAITER. Call this in libmicrohttpd's callback for the request.
 *
 * If BRIEFLY, the connection is not suspended; instead, each MHD_run polls the request. Set BRIEFLY
 * only if the reply will be ready soon, and WAITER can outlive the connection. */
void ary_waiters_add(struct ary_waiters *waiters, struct ary_waiter *waiter,
		     struct MHD_Connection *connection, bool briefly);

/* Call this first in libmicrohttpd's callback for a request. Returns false if the request still
 * waits; the callback must then do nothing. Returns true if the request does not wait, or its reply
 * is ready; WAITER is then free. */
bool ary_waiters_poll(struct ary_waiters *waiters, struct ary_waiter *waiter);

/* Called when the request of WAITER has ended, whether it was waiting or not. Returns true if its
 * reply is still being prepared: WAITER must then live until the callback `on_orphan`. Returns
 * false if WAITER is free. */
bool ary_waiters_abandon(struct ary_waiters *waiters, struct ary_waiter *waiter);

/* Reports that the reply for WAITER is ready, and wakes the loop if it sleeps. Wake-ups are
 * coalesced: only the first of several replies wakes the loop, because a wake-up costs a system
 * call on both sides. WAITER may be freed when this returns. Threads: any. */
void ary_waiters_wake(struct ary_waiters *waiters, struct ary_waiter *waiter);

/* The most calls of MHD_run that libmicrohttpd needs before it either waits for an event or calls
 * one of our callbacks. For example, it sends head and body of a reply in one call, and ends the
 * request in the next. */
enum { ARY_WAITERS_RUNS = 3 };

/* Notes that libmicrohttpd may have work in its next runs, so that the loop does not sleep before
 * them. */
void ary_waiters_note_work(struct ary_waiters *waiters);

/* Makes libmicrohttpd free CONNECTION in its next run. Call this from a response's body callback
 * whose result closes CONNECTION. */
void ary_waiters_reap(struct ary_waiters *waiters, struct MHD_Connection *connection);

/* How many milliseconds the loop may sleep, given libmicrohttpd's own timeout LIBRARY_MS. */
uint64_t ary_waiters_wait_ms(const struct ary_waiters *waiters, uint64_t library_ms);

/* Whether the loop may sleep. True: the loop will be woken when the reply to a parked request is
 * ready. False: such a reply is ready already, or a connection must be freed. */
bool ary_waiters_may_wait(struct ary_waiters *waiters);

/* Resumes the requests whose replies are ready. The loop calls this before it runs
 * libmicrohttpd. */
void ary_waiters_resume(struct ary_waiters *waiters);

/* Milliseconds from NOW_MS until ary_waiters_drop_gone is due; -1: it has nothing to check. */
int64_t ary_waiters_check_ms(const struct ary_waiters *waiters, uint64_t now_ms);

/* Sets `is_dropped` in the overdue waiters whose clients have left, and lets libmicrohttpd poll
 * them. A client that has only half-closed looks the same, so connections are dropped only if the
 * server NEEDS_SLOTS, or its disk IS_HUNG. In the second case all waiters for a CHUNK are dropped,
 * because TCP cannot deliver a close that is queued behind unread bytes. */
void ary_waiters_drop_gone(struct ary_waiters *waiters, bool needs_slots, bool is_hung,
			   uint64_t now_ms);

/* Waits until no other thread is still inside ary_waiters_wake, so that WAITERS can be freed. No
 * waiter may be in use, now or later. */
void ary_waiters_quiesce(struct ary_waiters *waiters);

#endif
