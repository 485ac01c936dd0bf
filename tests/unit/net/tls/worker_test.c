/* SPDX-License-Identifier: MIT */
/* Promise: new clients do not stall the open connections of a TLS thread, and busy connections do
 * not starve new clients.
 *
 * The new clients speak plain HTTP. So each one takes one handshake step, in which the thread
 * reports a refusal. The test holds the thread there. */
/* Tier: tsan */
#include <linux/sockios.h>
#include <semaphore.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "lib/http/tls_fixture.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"

enum { COUNT = 24 };

static sem_t is_held, may_go;
static struct tls_fixture *fixture;
static int new_fds[COUNT];

static void hold(const char *client, const char *reason)
{
	(void)client;
	(void)reason;
	sem_post(&is_held);
	sem_wait(&may_go);
}

static void run_to_next_step(void)
{
	sem_post(&may_go);
	sem_wait(&is_held);
}

static int set_up(void **state)
{
	const struct ary_tls_terminator_options options = {
		.threads = 1,
		.refused = hold,
		.plain_reply = ary_bytes_of("no"),
		.handshakes_max = 2 * COUNT,
		.connections_max = 2 * COUNT,
	};

	sem_init(&is_held, 0, 0);
	sem_init(&may_go, 0, 0);
	for (int i = 0; i < COUNT; i++)
		new_fds[i] = -1;
	fixture = tls_start(state, options);
	return 0;
}

static int tear_down(void **state)
{
	for (int i = 0; i < COUNT; i++) {
		sem_post(&may_go);
		wire_close(new_fds[i]);
	}
	return tls_tear_down(state);
}

EACH(set_up, tear_down);

/* Holds the thread in the step of the first new client, while the others send. */
static void send_hellos(void)
{
	for (int i = 0; i < COUNT; i++) {
		if (new_fds[i] < 0)
			new_fds[i] = wire_open(fixture->port);
		assert_true(wire_send_on(new_fds[i], "GET", 3));
		if (i == 0)
			sem_wait(&is_held);
	}
}

/* Whether the thread has read all that the server has sent on FD. */
static bool is_relayed(int fd)
{
	int bytes;

	assert_int_equal(ioctl(fd, SIOCOUTQ, &bytes), 0);
	return bytes == 0;
}

static void expect_a_reply_between_any_two_steps(void)
{
	struct tls_client client;

	tls_open_client(fixture, &client);
	int fd = tls_next_taken(fixture);
	send_hellos();
	for (int i = 1; i < COUNT; i++) {
		assert_int_equal(send(fd, "x", 1, 0), 1);
		run_to_next_step();
		assert_true(is_relayed(fd));
	}
	ary_net_close(fd);
	tls_close_client(&client);
}

TEST(responses_are_relayed_between_the_handshakes_of_a_connection_burst)
{
	expect_a_reply_between_any_two_steps();
}

TEST(responses_are_relayed_between_handshakes_of_already_accepted_clients)
{
	for (int i = 0; i < COUNT; i++)
		new_fds[i] = wire_open(fixture->port);
	expect_a_reply_between_any_two_steps();
}

TEST(new_handshakes_are_not_starved_by_large_responses)
{
	static const char reply[64 * 1024];
	struct tls_client clients[COUNT];
	int fds[COUNT], relayed = 0;

	for (int i = 0; i < COUNT; i++) {
		tls_open_client(fixture, &clients[i]);
		fds[i] = tls_next_taken(fixture);
	}
	send_hellos();
	for (int i = 0; i < COUNT; i++)
		assert_int_equal(send(fds[i], reply, sizeof(reply), MSG_DONTWAIT), sizeof(reply));
	run_to_next_step();
	run_to_next_step();
	for (int i = 0; i < COUNT; i++) {
		relayed += is_relayed(fds[i]);
		ary_net_close(fds[i]);
		tls_close_client(&clients[i]);
	}
	assert_in_range(relayed, 1, COUNT - 1);
}
