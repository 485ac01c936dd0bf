/* SPDX-License-Identifier: MIT */
/* Promise: an event loop accepts connections even if it is never idle. A full loop leaves new
 * connections waiting until it has a free slot. */
/* Tier: asan */
#include <poll.h>
#include <sys/resource.h>

#include "http/acceptor.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"

enum { LOOPS = 1, ROOM = 2, TIMEOUT_MS = 20000, NOW_MS = 5000 };

struct fixture {
	struct ary_acceptor *acceptor;
	struct ary_poller sockets;
	struct ary_listener listener;
	int listen_fd;
	uint16_t port;
};

static int set_up(void **state)
{
	static struct fixture fixture;
	struct ary_address address = {.host = "127.0.0.1"};
	struct ary_address bound;

	assert_int_equal(ary_net_listen(&address, &fixture.listen_fd, &bound, NULL), ARY_OK);
	fixture.port = bound.port;
	fixture.acceptor = ary_acceptor_create(fixture.listen_fd, LOOPS, ROOM);
	assert_int_equal(ary_poller_init(&fixture.sockets, NULL), ARY_OK);
	ary_listener_init(&fixture.listener, fixture.acceptor, 0, &fixture.sockets);
	*state = &fixture;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *fixture = *state;

	ary_listener_close(&fixture->listener);
	ary_listener_release(&fixture->listener);
	ary_poller_release(&fixture->sockets);
	ary_acceptor_destroy(fixture->acceptor);
	ary_net_close(fixture->listen_fd);
	return 0;
}

EACH(set_up, tear_down);

/* A client that waits at the listening socket. Owned. */
static int come(struct fixture *fixture)
{
	struct pollfd waiting = {.fd = fixture->listen_fd, .events = POLLIN};
	int fd = wire_open(fixture->port);

	assert_true(fd >= 0);
	assert_int_equal(poll(&waiting, 1, TIMEOUT_MS), 1);
	return fd;
}

/* Whether the loop is given a connection, which it closes. */
static bool takes(struct fixture *fixture)
{
	int fd = ary_listener_take(&fixture->listener);

	ary_net_close(fd);
	return fd >= 0;
}

TEST(busy_loop_still_accepts_connections)
{
	struct fixture *fixture = *state;
	int client;

	ary_listener_wait(&fixture->listener, 0, NOW_MS);
	client = come(fixture);
	ary_listener_wait(&fixture->listener, 0, NOW_MS);
	assert_false(takes(fixture));
	ary_listener_wait(&fixture->listener, 0, NOW_MS + 1);
	assert_true(takes(fixture));
	assert_false(takes(fixture));
	ary_net_close(client);
}

TEST(full_listener_accepts_again_after_a_connection_closes)
{
	struct fixture *fixture = *state;
	int clients[ROOM + 1];

	for (int i = 0; i < ROOM; i++) {
		clients[i] = come(fixture);
		ary_listener_wait(&fixture->listener, TIMEOUT_MS, NOW_MS);
		assert_true(takes(fixture));
	}
	clients[ROOM] = come(fixture);
	ary_wake_signal(&fixture->sockets.wake);
	ary_listener_wait(&fixture->listener, TIMEOUT_MS, NOW_MS);
	assert_false(fixture->listener.is_listening);
	assert_false(takes(fixture));
	ary_listener_count(&fixture->listener, ROOM - 1);
	ary_listener_wait(&fixture->listener, TIMEOUT_MS, NOW_MS);
	assert_true(takes(fixture));
	for (int i = 0; i <= ROOM; i++)
		ary_net_close(clients[i]);
}

/* The second client comes because valgrind, which keeps such limits by itself, closes the first. */
TEST(accept_is_retried_after_descriptors_run_out)
{
	struct fixture *fixture = *state;
	struct rlimit limit;
	struct rlimit none = {0};
	int clients[2];
	int64_t wait_ms;

	assert_int_equal(ary_listener_wait_ms(&fixture->listener, NOW_MS), -1);
	clients[0] = come(fixture);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	none.rlim_max = limit.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
	ary_listener_wait(&fixture->listener, TIMEOUT_MS, NOW_MS);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	clients[1] = come(fixture);
	assert_false(takes(fixture));
	wait_ms = ary_listener_wait_ms(&fixture->listener, NOW_MS);
	assert_in_range(wait_ms, 1, 1000);
	ary_listener_wait(&fixture->listener, 0, NOW_MS + (uint64_t)wait_ms - 1);
	assert_false(takes(fixture));
	ary_listener_wait(&fixture->listener, 0, NOW_MS + (uint64_t)wait_ms);
	assert_true(takes(fixture));
	ary_net_close(clients[0]);
	ary_net_close(clients[1]);
}

TEST(closed_listener_accepts_nothing)
{
	struct fixture *fixture = *state;
	int client = come(fixture);

	ary_listener_close(&fixture->listener);
	ary_listener_wait(&fixture->listener, 0, NOW_MS);
	ary_listener_wait(&fixture->listener, 1, NOW_MS + 1);
	assert_false(takes(fixture));
	ary_net_close(client);
}
