/* SPDX-License-Identifier: MIT */
#include "http/acceptor.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "env/thread.h"
#include "net/buffers.h"
#include "net/socket.h"

/* ---- All loops ---- */

/* Most connections to accept in one iteration of an event loop, so that it also serves its open
 * connections. */
enum { ACCEPTS_MAX = 16 };

/* The connections that were accepted for one loop. */
struct inbox {
	/* how many connections the loop has, including those still in `fds` */
	_Atomic unsigned connections;
	_Atomic bool is_filled; /* `fds` is not empty; can be read without the lock */
	struct ary_mutex lock;	/* guards `fds` and `wake` */
	struct ary_buf fds;	/* the sockets queued for the loop, as an array of int */
	struct ary_wake *wake;	/* NULL: the loop is not running */
};

struct ary_acceptor {
	int listen_fd;
	_Atomic uint64_t given_backlog_ms;
	struct ary_budget room;	       /* follows no cap */
	const struct ary_slots *slots; /* NULL: only `room` limits the connections */
	unsigned count;
	struct inbox inboxes[];
};

struct ary_acceptor *ary_acceptor_create(int listen_fd, unsigned loops, unsigned connections_max)
{
	struct ary_acceptor *acceptor =
		ary_alloc(sizeof(*acceptor) + loops * sizeof(acceptor->inboxes[0]));

	acceptor->listen_fd = listen_fd;
	acceptor->count = loops;
	ary_budget_init(&acceptor->room, connections_max);
	for (unsigned i = 0; i < loops; i++)
		ary_mutex_init(&acceptor->inboxes[i].lock);
	return acceptor;
}

void ary_acceptor_follow(struct ary_acceptor *acceptor, const struct ary_slots *slots)
{
	acceptor->slots = slots;
}

void ary_acceptor_destroy(struct ary_acceptor *acceptor)
{
	if (acceptor == NULL)
		return;
	for (unsigned i = 0; i < acceptor->count; i++) {
		struct inbox *inbox = &acceptor->inboxes[i];

		for (int fd = ary_acceptor_take(acceptor, i); fd >= 0;
		     fd = ary_acceptor_take(acceptor, i))
			ary_net_close(fd);
		ary_buf_release(&inbox->fds);
		ary_mutex_release(&inbox->lock);
	}
	free(acceptor);
}

static int fd_of(const struct ary_acceptor *acceptor)
{
	return acceptor->listen_fd;
}

void ary_acceptor_set_wake(struct ary_acceptor *acceptor, unsigned loop, struct ary_wake *wake)
{
	struct inbox *inbox = &acceptor->inboxes[loop];

	ary_mutex_lock(&inbox->lock);
	inbox->wake = wake;
	if (wake != NULL && inbox->fds.size > 0)
		ary_wake_signal(wake);
	ary_mutex_unlock(&inbox->lock);
}

bool ary_acceptor_has_room(const struct ary_acceptor *acceptor)
{
	return ary_budget_used(&acceptor->room) < acceptor->room.max;
}

bool ary_acceptor_is_empty(const struct ary_acceptor *acceptor)
{
	return ary_budget_used(&acceptor->room) == 0;
}

static bool has_memory(const struct ary_acceptor *acceptor)
{
	return acceptor->slots == NULL ||
	       ary_budget_used(&acceptor->room) < ary_slots_accepted_max(acceptor->slots);
}

/* The loop with the fewest connections. If several have as few, prefers LOOP itself, because that
 * needs no wake-up. */
static struct inbox *choose(struct ary_acceptor *acceptor, unsigned loop)
{
	struct inbox *best = &acceptor->inboxes[loop];
	unsigned fewest = atomic_load(&best->connections);

	for (unsigned i = 0; i < acceptor->count; i++) {
		unsigned connections = atomic_load(&acceptor->inboxes[i].connections);

		if (connections < fewest) {
			best = &acceptor->inboxes[i];
			fewest = connections;
		}
	}
	return best;
}

/* Queues FD in INBOX, and wakes the event loop of INBOX. With IS_OWN, the caller is that loop,
 * which then needs no wake-up. Returns false if out of memory. */
static bool put(struct inbox *inbox, int fd, bool is_own)
{
	const struct ary_bytes bytes = {(const uint8_t *)&fd, sizeof(fd)};
	bool done;

	ary_mutex_lock(&inbox->lock);
	done = ary_buf_append(&inbox->fds, bytes);
	if (done) {
		atomic_fetch_add(&inbox->connections, 1);
		atomic_store(&inbox->is_filled, true);
		if (!is_own && inbox->wake != NULL)
			ary_wake_signal(inbox->wake);
	}
	ary_mutex_unlock(&inbox->lock);
	return done;
}

/* BACKLOG_MS_OUT may be NULL. */
static enum ary_status accept_one(struct ary_acceptor *acceptor, unsigned loop,
				  uint64_t *backlog_ms_out)
{
	struct inbox *inbox;
	enum ary_status status;
	int fd;

	if (!has_memory(acceptor))
		return ARY_BUSY;
	if (!ary_budget_take(&acceptor->room, 1))
		return ARY_NOT_FOUND;
	status = ary_net_accept(acceptor->listen_fd, &fd);
	if (status != ARY_OK) {
		ary_budget_give(&acceptor->room, 1);
		return status;
	}
	if (backlog_ms_out != NULL)
		*backlog_ms_out = ary_net_backlog_ms(acceptor->listen_fd, fd);
	ary_buffers_bound_tcp(fd);
	inbox = choose(acceptor, loop);
	if (put(inbox, fd, inbox == &acceptor->inboxes[loop]))
		return ARY_OK;
	ary_net_close(fd);
	ary_budget_give(&acceptor->room, 1);
	return ARY_BUSY;
}

bool ary_acceptor_give(struct ary_acceptor *acceptor, int fd)
{
	if (!has_memory(acceptor) || !ary_budget_take(&acceptor->room, 1))
		return false;
	if (put(choose(acceptor, 0), fd, false))
		return true;
	ary_budget_give(&acceptor->room, 1);
	return false;
}

_Atomic uint64_t *ary_acceptor_given_backlog(struct ary_acceptor *acceptor)
{
	return &acceptor->given_backlog_ms;
}

enum ary_status ary_acceptor_accept(struct ary_acceptor *acceptor, unsigned loop,
				    uint64_t *backlog_ms_out)
{
	enum ary_status status = ARY_OK;

	for (int i = 0; i < ACCEPTS_MAX && status == ARY_OK; i++)
		status = accept_one(acceptor, loop, i == ACCEPTS_MAX - 1 ? backlog_ms_out : NULL);
	return status == ARY_BUSY ? ARY_BUSY : ARY_OK;
}

int ary_acceptor_take(struct ary_acceptor *acceptor, unsigned loop)
{
	struct inbox *inbox = &acceptor->inboxes[loop];
	int fd = -1;

	if (!atomic_load(&inbox->is_filled))
		return -1;
	ary_mutex_lock(&inbox->lock);
	if (inbox->fds.size > 0) {
		inbox->fds.size -= sizeof(fd);
		memcpy(&fd, inbox->fds.data + inbox->fds.size, sizeof(fd));
	}
	atomic_store(&inbox->is_filled, inbox->fds.size > 0);
	ary_mutex_unlock(&inbox->lock);
	return fd;
}

void ary_acceptor_leave(struct ary_acceptor *acceptor, unsigned loop, unsigned count)
{
	atomic_fetch_sub(&acceptor->inboxes[loop].connections, count);
	ary_budget_give(&acceptor->room, count);
}

/* ---- The listener of one event loop ---- */

/* Pause in listening after the system has run out of descriptors or memory. */
enum { PAUSE_MS = 100 };

void ary_listener_init(struct ary_listener *listener, struct ary_acceptor *acceptor, unsigned loop,
		       struct ary_poller *poller)
{
	*listener = (struct ary_listener){.acceptor = acceptor, .loop = loop, .poller = poller};
	if (acceptor != NULL)
		ary_acceptor_set_wake(acceptor, loop, &poller->wake);
}

void ary_listener_release(struct ary_listener *listener)
{
	if (listener->acceptor != NULL)
		ary_acceptor_set_wake(listener->acceptor, listener->loop, NULL);
}

static void stop_listening(struct ary_listener *listener)
{
	if (listener->is_listening)
		ary_poller_remove(listener->poller, fd_of(listener->acceptor));
	listener->is_listening = false;
}

void ary_listener_close(struct ary_listener *listener)
{
	listener->is_closed = true;
	stop_listening(listener);
}

static void pause_listening(struct ary_listener *listener, uint64_t now_ms)
{
	stop_listening(listener);
	listener->listens_from_ms = now_ms + PAUSE_MS;
}

/* Stops polling the listening socket while the server is at its connection limit. Otherwise a
 * connection in the backlog would wake the event loop again and again. */
static void update_listening(struct ary_listener *listener, uint64_t now_ms)
{
	if (listener->acceptor == NULL || fd_of(listener->acceptor) < 0)
		return;
	if (!ary_acceptor_has_room(listener->acceptor)) {
		stop_listening(listener);
		return;
	}
	if (listener->is_listening || listener->is_closed || now_ms < listener->listens_from_ms)
		return;
	listener->is_listening = ary_poller_want(listener->poller, fd_of(listener->acceptor),
						 listener, ARY_WANT_READ | ARY_WANT_EXCLUSIVE,
						 false);
	if (!listener->is_listening)
		pause_listening(listener, now_ms);
}

int64_t ary_listener_wait_ms(const struct ary_listener *listener, uint64_t now_ms)
{
	return now_ms < listener->listens_from_ms ? (int64_t)(listener->listens_from_ms - now_ms)
						  : -1;
}

static void wait_and_accept(struct ary_listener *listener, int timeout_ms, uint64_t now_ms)
{
	update_listening(listener, now_ms);
	if (timeout_ms == 0 && (!listener->is_listening || listener->checked_ms == now_ms))
		return;
	listener->checked_ms = now_ms;
	listener->backlog_ms = 0;
	if (ary_poller_wait_for(listener->poller, timeout_ms, listener) &&
	    ary_acceptor_accept(listener->acceptor, listener->loop, &listener->backlog_ms) ==
		    ARY_BUSY)
		pause_listening(listener, now_ms);
}

void ary_listener_wait(struct ary_listener *listener, int timeout_ms, uint64_t now_ms)
{
	wait_and_accept(listener, timeout_ms, now_ms);
	if (!listener->is_listening)
		listener->backlog_ms = listener->acceptor != NULL
					       ? atomic_load(&listener->acceptor->given_backlog_ms)
					       : 0;
}

int ary_listener_take(struct ary_listener *listener)
{
	int fd = listener->acceptor != NULL ? ary_acceptor_take(listener->acceptor, listener->loop)
					    : -1;

	if (fd >= 0)
		listener->connections++;
	return fd;
}

void ary_listener_count(struct ary_listener *listener, unsigned connections)
{
	if (listener->acceptor == NULL || connections >= listener->connections)
		return;
	ary_acceptor_leave(listener->acceptor, listener->loop, listener->connections - connections);
	listener->connections = connections;
	/* Descriptors and memory have become free. */
	listener->listens_from_ms = 0;
}
