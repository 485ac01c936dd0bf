/* SPDX-License-Identifier: MIT */
#include "net/poller.h"

#include <errno.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/check.h"
#include "net/socket.h"

/* How many events one wait reports at most. The next wait reports the others. */
enum { EVENTS_MAX = 256, FEW_MAX = 4 };

enum ary_status ary_sockets_init(struct ary_sockets *sockets, struct ary_error *err)
{
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = NULL};
	enum ary_status status;

	sockets->wake.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	sockets->fd = sockets->wake.fd < 0 ? -1 : epoll_create1(EPOLL_CLOEXEC);
	if (sockets->fd >= 0 &&
	    epoll_ctl(sockets->fd, EPOLL_CTL_ADD, sockets->wake.fd, &event) == 0)
		return ARY_OK;
	status = ary_fail_errno(err, errno, "cannot make a list of sockets to wait for");
	ary_sockets_release(sockets);
	return status;
}

void ary_sockets_release(struct ary_sockets *sockets)
{
	ary_net_close(sockets->fd);
	ary_net_close(sockets->wake.fd);
	sockets->fd = -1;
	sockets->wake.fd = -1;
}

bool ary_sockets_add(struct ary_sockets *sockets, int fd, void *context)
{
	struct epoll_event event = {
		.events = EPOLLOUT | EPOLLRDHUP | EPOLLET,
		.data.ptr = context,
	};

	ARY_CHECK(context);
	return epoll_ctl(sockets->fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

void ary_sockets_remove(struct ary_sockets *sockets, int fd)
{
	ARY_CHECK(epoll_ctl(sockets->fd, EPOLL_CTL_DEL, fd, NULL) == 0);
}

void ary_sockets_forget(struct ary_sockets *sockets, int fd)
{
	(void)epoll_ctl(sockets->fd, EPOLL_CTL_DEL, fd, NULL);
}

bool ary_sockets_want(struct ary_sockets *sockets, int fd, void *context, unsigned wants,
		      bool is_known)
{
	struct epoll_event event = {
		.events = (wants & ARY_WANT_BYTES ? EPOLLIN : 0U) |
			  (wants & ARY_WANT_ROOM ? EPOLLOUT : 0U) |
			  (wants & ARY_WANT_ONE ? EPOLLEXCLUSIVE : 0U),
		.data.ptr = context,
	};

	ARY_CHECK(context);
	return epoll_ctl(sockets->fd, is_known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &event) == 0;
}

static void take_wakes(struct ary_wake *wake)
{
	uint64_t given;
	ssize_t got = read(wake->fd, &given, sizeof(given));

	ARY_CHECK(got == (ssize_t)sizeof(given));
}

size_t ary_sockets_wait(struct ary_sockets *sockets, int timeout_ms, struct ary_socket_event *out,
			size_t max)
{
	struct epoll_event events[EVENTS_MAX];
	int limit = max < EVENTS_MAX ? (int)max : EVENTS_MAX;
	/* A wait that a signal interrupts returns early: the caller checks and waits again. */
	int count = epoll_wait(sockets->fd, events, limit, timeout_ms);
	size_t found = 0;

	for (int i = 0; i < count; i++) {
		uint32_t flags = events[i].events;

		if (events[i].data.ptr == NULL) {
			take_wakes(&sockets->wake);
			continue;
		}
		out[found++] = (struct ary_socket_event){
			.context = events[i].data.ptr,
			.has_bytes = (flags & EPOLLIN) != 0,
			.has_room = (flags & EPOLLOUT) != 0,
			.is_ended = (flags & EPOLLRDHUP) != 0,
			.is_gone = (flags & (EPOLLERR | EPOLLHUP)) != 0,
		};
	}
	return found;
}

bool ary_sockets_wait_for(struct ary_sockets *sockets, int timeout_ms, const void *context)
{
	struct ary_socket_event events[FEW_MAX];
	size_t count = ary_sockets_wait(sockets, timeout_ms, events, FEW_MAX);
	bool is_found = false;

	for (size_t i = 0; i < count; i++)
		is_found = is_found || events[i].context == context;
	return is_found;
}
