/* SPDX-License-Identifier: MIT */
/* Promise: connections are spread evenly over the loops, none is lost on the way, and there are
 * never more than there is room for. */
/* Tier: asan */
#include <poll.h>
#include <unistd.h>

#include "base/alloc.h"
#include "env/thread.h"
#include "http/acceptor.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"

enum { LOOPS = 4, ROOM = 40, TIMEOUT_MS = 20000 };

struct fixture {
	struct ary_acceptor *acceptor;
	int listen_fd;
	uint16_t port;
	int clients[2 * ROOM + 1];
	int client_count;
};

static int set_up(void **state)
{
	static struct fixture fixture;
	struct ary_address address = {.host = "127.0.0.1"};
	struct ary_address bound;

	assert_int_equal(ary_net_listen(&address, &fixture.listen_fd, &bound, NULL), ARY_OK);
	fixture.port = bound.port;
	fixture.client_count = 0;
	fixture.acceptor = ary_acceptor_create(fixture.listen_fd, LOOPS, ROOM);
	*state = &fixture;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *fixture = *state;

	ary_acceptor_destroy(fixture->acceptor);
	for (int i = 0; i < fixture->client_count; i++)
		ary_net_close(fixture->clients[i]);
	ary_net_close(fixture->listen_fd);
	return 0;
}

EACH(set_up, tear_down);

static void connect_client(struct fixture *fixture)
{
	int fd = wire_open(fixture->port);

	assert_true(fd >= 0);
	fixture->clients[fixture->client_count++] = fd;
}

static bool is_readable(int fd, int timeout_ms)
{
	struct pollfd waiting = {.fd = fd, .events = POLLIN};

	return poll(&waiting, 1, timeout_ms) == 1;
}

/* COUNT clients come, one by one, and LOOP accepts them. */
static void let_in(struct fixture *fixture, unsigned loop, int count)
{
	for (int i = 0; i < count; i++) {
		connect_client(fixture);
		assert_true(is_readable(fixture->listen_fd, TIMEOUT_MS));
		assert_int_equal(ary_acceptor_accept(fixture->acceptor, loop, NULL), ARY_OK);
	}
	assert_false(is_readable(fixture->listen_fd, 0));
}

/* How many connections LOOP is given; it closes them, which the acceptor does not know yet. */
static unsigned take_all(struct fixture *fixture, unsigned loop)
{
	unsigned count = 0;

	for (int fd = ary_acceptor_take(fixture->acceptor, loop); fd >= 0;
	     fd = ary_acceptor_take(fixture->acceptor, loop)) {
		ary_net_close(fd);
		count++;
	}
	return count;
}

TEST(listener_reports_the_accept_queue_delay_until_the_queue_is_empty)
{
	struct fixture *fixture = *state;
	struct ary_listener listener;
	struct ary_poller poller;

	assert_int_equal(ary_poller_init(&poller, NULL), ARY_OK);
	ary_listener_init(&listener, fixture->acceptor, 0, &poller);
	for (int i = 0; i < 30; i++)
		connect_client(fixture);
	ary_thread_sleep(100);
	ary_listener_wait(&listener, TIMEOUT_MS, 1);
	assert_in_range(listener.backlog_ms, 50, 10 * TIMEOUT_MS);
	ary_listener_wait(&listener, TIMEOUT_MS, 2);
	assert_int_equal(listener.backlog_ms, 0);
	ary_listener_close(&listener);
	/* A loop that does not listen, as with TLS, goes by the backlog that it is told. */
	*ary_acceptor_given_backlog(fixture->acceptor) = 7;
	ary_listener_wait(&listener, 0, 3);
	assert_int_equal(listener.backlog_ms, 7);
	ary_listener_release(&listener);
	ary_poller_release(&poller);
}

TEST(accepted_connections_are_spread_evenly_over_the_event_loops)
{
	struct fixture *fixture = *state;

	let_in(fixture, 1, ROOM);
	for (unsigned loop = 0; loop < LOOPS; loop++)
		assert_int_equal(take_all(fixture, loop), ROOM / LOOPS);
}

TEST(new_connections_go_to_the_least_loaded_event_loop)
{
	struct fixture *fixture = *state;

	let_in(fixture, 0, ROOM);
	for (unsigned loop = 0; loop < LOOPS; loop++)
		take_all(fixture, loop);
	ary_acceptor_leave(fixture->acceptor, 2, 5);
	let_in(fixture, 0, 5);
	assert_int_equal(take_all(fixture, 2), 5);
	for (unsigned loop = 0; loop < LOOPS; loop++)
		assert_int_equal(take_all(fixture, loop), 0);
}

/* As with a script that calls curl again and again: nobody else need wake up for it. */
TEST(single_connection_stays_on_the_event_loop_that_accepted_it)
{
	struct fixture *fixture = *state;

	for (int i = 0; i < 10; i++) {
		let_in(fixture, 3, 1);
		assert_int_equal(take_all(fixture, 3), 1);
		ary_acceptor_leave(fixture->acceptor, 3, 1);
	}
}

TEST(accepting_stops_at_the_connection_limit)
{
	struct fixture *fixture = *state;

	let_in(fixture, 0, ROOM);
	assert_false(ary_acceptor_has_room(fixture->acceptor));
	connect_client(fixture);
	assert_true(is_readable(fixture->listen_fd, TIMEOUT_MS));
	assert_int_equal(ary_acceptor_accept(fixture->acceptor, 0, NULL), ARY_OK);
	assert_true(is_readable(fixture->listen_fd, 0));
	ary_acceptor_leave(fixture->acceptor, 1, 1);
	assert_true(ary_acceptor_has_room(fixture->acceptor));
	assert_int_equal(ary_acceptor_accept(fixture->acceptor, 0, NULL), ARY_OK);
	assert_false(is_readable(fixture->listen_fd, 0));
	assert_false(ary_acceptor_has_room(fixture->acceptor));
}

TEST(loop_is_woken_for_a_connection_that_another_loop_accepted)
{
	struct fixture *fixture = *state;
	struct ary_poller sockets[2];

	for (unsigned loop = 0; loop < 2; loop++) {
		assert_int_equal(ary_poller_init(&sockets[loop], NULL), ARY_OK);
		ary_acceptor_set_wake(fixture->acceptor, loop, &sockets[loop].wake);
	}
	let_in(fixture, 0, 1);
	assert_false(is_readable(sockets[0].wake.fd, 0));
	assert_false(is_readable(sockets[1].wake.fd, 0));
	let_in(fixture, 0, 1);
	assert_false(is_readable(sockets[0].wake.fd, 0));
	assert_true(is_readable(sockets[1].wake.fd, 0));
	for (unsigned loop = 0; loop < 2; loop++) {
		ary_acceptor_set_wake(fixture->acceptor, loop, NULL);
		ary_poller_release(&sockets[loop]);
	}
}

/* The first loops run before the last ones. */
TEST(loop_is_woken_for_connections_queued_before_its_start)
{
	struct fixture *fixture = *state;
	struct ary_poller sockets;

	assert_int_equal(ary_poller_init(&sockets, NULL), ARY_OK);
	ary_acceptor_set_wake(fixture->acceptor, 1, &sockets.wake);
	assert_false(is_readable(sockets.wake.fd, 0));
	ary_acceptor_set_wake(fixture->acceptor, 1, NULL);
	let_in(fixture, 0, 2);
	ary_acceptor_set_wake(fixture->acceptor, 1, &sockets.wake);
	assert_true(is_readable(sockets.wake.fd, 0));
	ary_acceptor_set_wake(fixture->acceptor, 1, NULL);
	ary_poller_release(&sockets);
}

TEST(destroying_the_acceptor_closes_its_queued_connections)
{
	struct fixture *fixture = *state;
	char byte;

	let_in(fixture, 0, LOOPS);
	ary_acceptor_destroy(fixture->acceptor);
	fixture->acceptor = NULL;
	for (int i = 0; i < LOOPS; i++) {
		assert_true(is_readable(fixture->clients[i], TIMEOUT_MS));
		assert_int_equal(read(fixture->clients[i], &byte, 1), 0);
	}
}

TEST(failed_allocation_leaks_no_connection_slot)
{
	struct fixture *fixture = *state;

	for (int i = 0; i < ROOM; i++) {
		connect_client(fixture);
		assert_true(is_readable(fixture->listen_fd, TIMEOUT_MS));
		ary_alloc_fail_at(1, 1);
		assert_int_equal(ary_acceptor_accept(fixture->acceptor, 0, NULL), ARY_BUSY);
		ary_alloc_fail_at(0, 0);
	}
	let_in(fixture, 0, ROOM);
}

/* With TLS, connections come from the thread in front, and the loops do not listen. */
TEST_WITH(connections_from_the_tls_thread_are_spread_over_loops_up_to_the_connection_limit, NULL,
	  NULL)
{
	struct ary_acceptor *acceptor = ary_acceptor_create(-1, 2, 4);
	struct ary_poller sockets;
	struct ary_listener listener;
	int fd;

	assert_int_equal(ary_poller_init(&sockets, NULL), ARY_OK);
	ary_listener_init(&listener, acceptor, 0, &sockets);
	for (int i = 0; i < 4; i++) {
		assert_int_equal(ary_net_open_dead(&fd, NULL), ARY_OK);
		assert_true(ary_acceptor_give(acceptor, fd));
	}
	assert_int_equal(ary_net_open_dead(&fd, NULL), ARY_OK);
	assert_false(ary_acceptor_give(acceptor, fd));
	ary_listener_wait(&listener, TIMEOUT_MS, 0);
	for (int i = 0; i < 2; i++)
		ary_net_close(ary_listener_take(&listener));
	assert_int_equal(ary_listener_take(&listener), -1);
	ary_listener_count(&listener, 1);
	assert_true(ary_acceptor_give(acceptor, fd));
	assert_int_equal(ary_listener_take(&listener), fd);
	ary_net_close(fd);
	ary_listener_release(&listener);
	ary_poller_release(&sockets);
	ary_acceptor_destroy(acceptor);
}
