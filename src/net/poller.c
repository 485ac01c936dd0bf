/* SPDX-License-Identifier: MIT */
#include "net/poller.h"

#include <errno.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/check.h"
#include "net/socket.h"

/* ary_poller_wait collects at most EVENTS_MAX events, and ary_poller_wait_for at most FEW_MAX. The
 * next wait reports the remaining events. */
enum { EVENTS_MAX = 256, FEW_MAX = 4 };

static enum ary_status fail_init(struct ary_poller *poller, struct ary_error *err)
{
	enum ary_status status = ary_fail_errno(err, errno, "cannot create an epoll instance");

	ary_poller_release(poller);
	return status;
}

enum ary_status ary_poller_init(struct ary_poller *poller, struct ary_error *err)
{
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = NULL};

	poller->wake.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	poller->fd = poller->wake.fd < 0 ? -1 : epoll_create1(EPOLL_CLOEXEC);
	if (poller->fd >= 0 && epoll_ctl(poller->fd, EPOLL_CTL_ADD, poller->wake.fd, &event) == 0)
		return ARY_OK;
	return fail_init(poller, err);
}

enum ary_status ary_poller_init_nested(struct ary_poller *poller, struct ary_poller *outer,
				       struct ary_error *err)
{
	poller->wake.fd = -1;
	poller->fd = epoll_create1(EPOLL_CLOEXEC);
	if (poller->fd >= 0 && ary_poller_want(outer, poller->fd, poller, ARY_WANT_READ, false))
		return ARY_OK;
	return fail_init(poller, err);
}

void ary_poller_release(struct ary_poller *poller)
{
	ary_net_close(poller->fd);
	ary_net_close(poller->wake.fd);
	poller->fd = -1;
	poller->wake.fd = -1;
}

bool ary_poller_add(struct ary_poller *poller, int fd, void *context)
{
	struct epoll_event event = {
		.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
		.data.ptr = context,
	};

	ARY_CHECK(context);
	return epoll_ctl(poller->fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

void ary_poller_remove(struct ary_poller *poller, int fd)
{
	ARY_CHECK(epoll_ctl(poller->fd, EPOLL_CTL_DEL, fd, NULL) == 0);
}

void ary_poller_forget(struct ary_poller *poller, int fd)
{
	(void)epoll_ctl(poller->fd, EPOLL_CTL_DEL, fd, NULL);
}

bool ary_poller_want(struct ary_poller *poller, int fd, void *context, unsigned wants,
		     bool is_known)
{
	struct epoll_event event = {
		.events = (wants & ARY_WANT_READ ? EPOLLIN : 0U) |
			  (wants & ARY_WANT_WRITE ? EPOLLOUT : 0U) |
			  (wants & ARY_WANT_EXCLUSIVE ? EPOLLEXCLUSIVE : 0U),
		.data.ptr = context,
	};

	ARY_CHECK(context);
	return epoll_ctl(poller->fd, is_known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &event) == 0;
}

static void drain_wake(struct ary_wake *wake)
{
	uint64_t given;
	ssize_t got = read(wake->fd, &given, sizeof(given));

	ARY_CHECK(got == (ssize_t)sizeof(given));
}

size_t ary_poller_wait(struct ary_poller *poller, int timeout_ms, struct ary_poller_event *out,
		       size_t max)
{
	struct epoll_event events[EVENTS_MAX];
	int limit = max < EVENTS_MAX ? (int)max : EVENTS_MAX;
	/* A wait that a signal interrupts returns early: the caller checks and waits again. */
	int count = epoll_wait(poller->fd, events, limit, timeout_ms);
	size_t found = 0;

	for (int i = 0; i < count; i++) {
		uint32_t flags = events[i].events;

		if (events[i].data.ptr == NULL) {
			drain_wake(&poller->wake);
			continue;
		}
		out[found++] = (struct ary_poller_event){
			.context = events[i].data.ptr,
			.is_readable = (flags & EPOLLIN) != 0,
			.is_writable = (flags & EPOLLOUT) != 0,
			.is_half_closed = (flags & EPOLLRDHUP) != 0,
			.is_gone = (flags & (EPOLLERR | EPOLLHUP)) != 0,
		};
	}
	return found;
}

bool ary_poller_wait_for(struct ary_poller *poller, int timeout_ms, const void *context)
{
	struct ary_poller_event events[FEW_MAX];
	size_t count = ary_poller_wait(poller, timeout_ms, events, FEW_MAX);
	bool is_found = false;

	for (size_t i = 0; i < count; i++)
		is_found = is_found || events[i].context == context;
	return is_found;
}
