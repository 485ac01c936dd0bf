/* SPDX-License-Identifier: MIT */
/* Promise: a stream breaks if its peer acknowledges nothing for the timeout, and only then. */
/* Tier: asan */
#include "net/sender.h"

#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "env/thread.h"
#include "lib/test.h"
#include "net/socket.h"

enum { TIMEOUT_MS = 400, WINDOW_BYTES = 8192 };

static uint8_t buffer[64 * 1024];
static struct ary_sender sender;
static uint64_t now_ms;
static int client, fd;

static int set_up(void **state)
{
	struct sockaddr_in name = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	const struct ary_address address = {.host = "127.0.0.1"};
	const int window = WINDOW_BYTES;
	struct ary_address bound;
	int listen_fd;

	(void)state;
	assert_int_equal(ary_net_listen(&address, &listen_fd, &bound, NULL), ARY_OK);
	name.sin_port = htons(bound.port);
	client = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(setsockopt(client, SOL_SOCKET, SO_RCVBUF, &window, sizeof(window)), 0);
	assert_int_equal(connect(client, (struct sockaddr *)&name, sizeof(name)), 0);
	while (ary_net_accept(listen_fd, &fd) != ARY_OK)
		continue;
	ary_net_close(listen_fd);
	ary_sender_init(&sender, fd, TIMEOUT_MS);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	ary_net_close(client);
	ary_net_close(fd);
	return 0;
}

EACH(set_up, tear_down);

static bool send_after(uint64_t pause_ms, size_t size)
{
	size_t sent;

	now_ms += pause_ms;
	return ary_sender_send(&sender, fd, (struct ary_bytes){buffer, size}, now_ms, &sent);
}

static int queued_bytes(void)
{
	int bytes;

	assert_int_equal(ioctl(fd, TIOCOUTQ, &bytes), 0);
	return bytes;
}

TEST(steady_reader_with_a_small_window_does_not_time_out)
{
	for (int i = 0; i < 6; i++) {
		assert_true(send_after(TIMEOUT_MS, sizeof(buffer)));
		int before = queued_bytes();

		/* Long enough for the kernel to probe the window. */
		ary_thread_sleep(300);
		do
			assert_true(recv(client, buffer, WINDOW_BYTES, 0) > 0);
		while (queued_bytes() == before);
	}
}

TEST(idle_peer_that_acknowledged_everything_does_not_time_out)
{
	for (int i = 0; i < 3; i++) {
		assert_true(send_after(10 * TIMEOUT_MS, 1));
		while (queued_bytes() > 0)
			ary_thread_sleep(1);
	}
}

TEST(send_times_out_if_the_peer_acknowledges_nothing_despite_heartbeats)
{
	int heartbeats = 0;
	ssize_t got;

	assert_true(send_after(0, sizeof(buffer)));
	while (heartbeats < 1000 && send_after(TIMEOUT_MS / 10, 1))
		heartbeats++;
	assert_in_range(heartbeats, 9, 999);
	ary_net_close(fd);
	fd = -1;
	do
		got = recv(client, buffer, sizeof(buffer), 0);
	while (got > 0);
	assert_int_equal(got, -1);
}
