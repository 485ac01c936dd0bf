/* SPDX-License-Identifier: MIT */
/* Promise: the poller reports once that a socket is writable again, half-closed or closed, and
 * reports a wake-up. Wanted events are level-triggered. A socket can be hijacked without an EOF for
 * its peer. */
/* Tier: asan */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/test.h"
#include "net/poller.h"
#include "net/socket.h"

enum { TIMEOUT_MS = 20000 };

static void connect_pair(int ends[2])
{
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
}

static struct ary_poller_event next(struct ary_poller *sockets)
{
	struct ary_poller_event event;

	assert_int_equal(ary_poller_wait(sockets, TIMEOUT_MS, &event, 1), 1);
	return event;
}

static void expect_nothing(struct ary_poller *sockets)
{
	struct ary_poller_event event;

	assert_int_equal(ary_poller_wait(sockets, 0, &event, 1), 0);
}

static void fill(int fd)
{
	static const char bytes[4096];
	size_t sent;

	do
		assert_true(ary_net_send_some(fd, bytes, sizeof(bytes), &sent));
	while (sent == sizeof(bytes));
}

TEST(added_socket_reports_edge_triggered_events_once)
{
	struct ary_poller sockets;
	struct ary_poller_event event;
	int ends[2];

	connect_pair(ends);
	assert_int_equal(ary_poller_init(&sockets, NULL), ARY_OK);
	expect_nothing(&sockets);
	assert_true(ary_poller_add(&sockets, ends[0], ends));
	event = next(&sockets);
	assert_ptr_equal(event.context, ends);
	assert_true(event.is_writable && !event.is_half_closed && !event.is_gone);
	expect_nothing(&sockets);
	fill(ends[0]);
	expect_nothing(&sockets);
	ary_net_discard(ends[1]);
	assert_true(next(&sockets).is_writable);
	expect_nothing(&sockets);
	ary_net_shutdown_write(ends[1]);
	event = next(&sockets);
	assert_true(event.is_half_closed && !event.is_gone);
	ary_wake_signal(&sockets.wake);
	assert_int_equal(ary_poller_wait(&sockets, TIMEOUT_MS, &event, 1), 0);
	ary_net_close(ends[1]);
	assert_true(next(&sockets).is_gone);
	ary_poller_remove(&sockets, ends[0]);
	ary_net_close(ends[0]);
	ary_poller_release(&sockets);
}

TEST(wanted_events_are_level_triggered)
{
	struct ary_poller sockets;
	struct ary_poller_event event;
	int ends[2];

	connect_pair(ends);
	assert_int_equal(ary_poller_init(&sockets, NULL), ARY_OK);
	assert_true(ary_poller_want(&sockets, ends[0], ends, ARY_WANT_READ, false));
	expect_nothing(&sockets);
	assert_int_equal(write(ends[1], "x", 1), 1);
	for (int i = 0; i < 2; i++) {
		event = next(&sockets);
		assert_ptr_equal(event.context, ends);
		assert_true(event.is_readable && !event.is_writable && !event.is_gone);
	}
	assert_true(ary_poller_want(&sockets, ends[0], ends, ARY_WANT_WRITE, true));
	event = next(&sockets);
	assert_true(event.is_writable && !event.is_readable);
	assert_true(ary_poller_want(&sockets, ends[0], ends, 0, true));
	expect_nothing(&sockets);
	ary_net_close(ends[1]);
	assert_true(next(&sockets).is_gone);
	ary_poller_remove(&sockets, ends[0]);
	expect_nothing(&sockets);
	ary_net_close(ends[0]);
	ary_poller_release(&sockets);
}

/* As http/hijack.c does it. */
TEST(replacing_a_duplicated_descriptor_keeps_the_connection_open)
{
	int ends[2];
	int dead, own;
	size_t sent;
	char byte;

	connect_pair(ends);
	assert_int_equal(ary_net_open_dead(&dead, NULL), ARY_OK);
	own = ary_net_duplicate(ends[0]);
	assert_true(own >= 0);
	assert_true(ary_net_replace(ends[0], dead));
	assert_true(ary_net_is_at_eof(ends[0]));
	ary_net_shutdown(ends[0]);
	ary_net_close(ends[0]);
	assert_false(ary_net_is_at_eof(ends[1]));
	assert_true(ary_net_send_some(own, "x", 1, &sent));
	assert_int_equal(recv(ends[1], &byte, 1, 0), 1);
	ary_net_close(ends[1]);
	assert_false(ary_net_send_some(own, "x", 1, &sent));
	assert_int_equal(sent, 0);
	ary_net_close(own);
	ary_net_close(dead);
}
