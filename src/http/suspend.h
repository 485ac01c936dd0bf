/* SPDX-License-Identifier: MIT */
/* The requests of a loop that wait while other threads prepare their replies.
 *
 * A waiting request is usually suspended: the library ignores its connection until it is resumed.
 * This costs two system calls, which is a large part of the time of a small PUT. A request
 * whose reply will be ready soon is held instead: its connection stays active, and the library asks
 * for the reply at each run. This costs less if there are only a few runs until the reply is ready.
 * So a request that was held for TURNS_MAX turns of the loop is suspended after all. It then costs
 * at most about twice what a suspension at once would have cost.
 *
 * While a request is held, the library always wants to run again at once, because it cannot know
 * that the reply is not ready yet. Code that gives the library something to do calls
 * ary_waiters_note_work. Otherwise the loop may wait.
 *
 * A suspended connection does not end when its peer leaves. A held one may end. Its spot is then
 * left (ARY_WAITER_ORPHANED), and must live until the reply is ready. The same is true for a
 * request that was held first and suspended later.
 * Threads: the loop's, except for ary_waiters_wake. */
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
	ARY_WAITER_READY, /* of either kind: its reply is ready, and the library will ask for it */
	ARY_WAITER_ORPHANED, /* its connection ended before its reply was ready */
};

/* The place of one waiting request, contained in the object that it belongs to. All zero: free. */
struct ary_waiter {
	struct MHD_Connection *connection;
	STAILQ_ENTRY(ary_waiter) link; /* guarded by the lock of struct ary_waiters */
	uint64_t turn;		       /* turn of the loop in which it was held */
	enum ary_waiter_state state;
	bool has_timeout; /* in the library, since it was suspended */
};

struct ary_waiters {
	struct ary_wake *wake; /* wakes the loop; the library cannot, as it has no thread */
	void (*on_orphan)(struct ary_waiter *waiter);
	size_t count;	       /* of spots that are not free */
	size_t held;	       /* of these: the library asks for their replies at each run */
	uint64_t turns;	       /* of the loop */
	unsigned runs_due;     /* runs in which the library may still have work */
	bool must_reap;	       /* the next run frees a connection, and must not wait for an event */
	struct ary_mutex lock; /* guards what follows */
	/* in the order in which replies got ready */
	STAILQ_HEAD(ary_waiter_list, ary_waiter) ready;
	bool is_waiting; /* the loop waits, and no thread has woken it yet */
	/* A thread that wakes the loop locks this before it unlocks `lock`, and holds it until the
	 * loop is woken. It cannot hold `lock` so long, because the loop needs that at once. When
	 * no spot is in use, a thread that locks both knows that no other thread will touch the
	 * loop any more. */
	struct ary_mutex wake_lock;
};

/* Initializes WAITERS, without requests, for a loop that waits for WAKE (borrowed). ON_ORPHAN is
 * called when the reply for a spot that was left is ready; the spot is free then. */
void ary_waiters_init(struct ary_waiters *waiters, struct ary_wake *wake,
		      void (*on_orphan)(struct ary_waiter *waiter));
void ary_waiters_release(struct ary_waiters *waiters);

/* Makes the request of CONNECTION wait at WAITER. Called in the library's callback for the request.
 * BRIEFLY: the reply will be ready soon, and WAITER can outlive the connection, so the request is
 * held. */
void ary_waiters_add(struct ary_waiters *waiters, struct ary_waiter *waiter,
		     struct MHD_Connection *connection, bool briefly);

/* Called first in the library's callback for a request. True: the request does not wait, or its
 * reply is ready; WAITER is free. False: it still waits, and the callback must do nothing. */
bool ary_waiters_poll(struct ary_waiters *waiters, struct ary_waiter *waiter);

/* Called when the request at WAITER has ended, whether or not it waits. False: WAITER is free.
 * True: the reply is not ready yet, and WAITER must live until on_orphan. */
bool ary_waiters_abandon(struct ary_waiters *waiters, struct ary_waiter *waiter);

/* Reports that the reply for WAITER is ready, and wakes the loop if it waits. Of several replies
 * that the loop will find together, only the first one wakes it, because a wake-up costs a system
 * call on both sides. WAITER may be gone when this returns. Threads: any. */
void ary_waiters_wake(struct ary_waiters *waiters, struct ary_waiter *waiter);

/* How many runs the library may need until it waits for an event or calls one of our callbacks. For
 * example, it sends head and body of a reply in one run, and ends the request in the next. */
enum { ARY_WAITERS_RUNS = 3 };

/* Notes that the library may have work in its next runs. */
void ary_waiters_note_work(struct ary_waiters *waiters);

/* Makes the library free CONNECTION in its next run. Called in a body reader whose result closes
 * CONNECTION. */
void ary_waiters_reap(struct ary_waiters *waiters, struct MHD_Connection *connection);

/* How many milliseconds the loop may wait if the library allows LIBRARY_MS. */
uint64_t ary_waiters_wait_ms(const struct ary_waiters *waiters, uint64_t library_ms);

/* Whether the loop may wait for events. True: it is woken when the reply for a waiting request is
 * ready. False: such a reply is ready already, or a connection must be freed. */
bool ary_waiters_may_wait(struct ary_waiters *waiters);

/* Resumes the requests whose replies are ready. The loop calls this before it runs the library. */
void ary_waiters_resume(struct ary_waiters *waiters);

/* Waits until the thread that gave the last wake-up has finished with WAITERS. No spot may be in
 * use, now or later. */
void ary_waiters_quiesce(struct ary_waiters *waiters);

#endif
