/* SPDX-License-Identifier: MIT */
/* Promise: a held request gets its response like a suspended one, and is suspended if that takes
 * long. If its connection ends, it lives until its result arrives. The loop sleeps as long as it
 * may, but no longer. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/suspend.h"
#include "lib/test.h"
#include "net/poller.h"

static const char request[] = "GET / HTTP/1.1\r\nHost: h\r\n\r\n";

enum { TURNS = 200, FEW = 20, ROOM = 4096 };

/* A daemon of the library whose requests are all parked, and one connection to it. */
struct fixture {
	struct MHD_Daemon *daemon;
	struct ary_poller sockets;
	struct ary_waiters waiting;
	struct ary_waiter waiter;
	bool briefly;
	bool has_taken;
	bool waits; /* of a request that has ended: its answer has still to come */
	unsigned completed;
	int fd;
};

static unsigned orphans;

static void on_orphan(struct ary_waiter *waiter)
{
	assert_int_equal(waiter->state, ARY_WAITER_FREE);
	orphans++;
}

static enum MHD_Result on_request(void *context, struct MHD_Connection *connection, const char *url,
				  const char *method, const char *version, const char *data,
				  size_t *data_size, void **own)
{
	static char text[] = "answered";
	struct fixture *fixture = context;
	struct MHD_Response *response;
	enum MHD_Result result;

	(void)url;
	(void)method;
	(void)version;
	(void)data;
	*data_size = 0;
	if (*own == NULL) {
		*own = fixture;
		return MHD_YES;
	}
	if (!fixture->has_taken) {
		fixture->has_taken = true;
		ary_waiters_add(&fixture->waiting, &fixture->waiter, connection, fixture->briefly);
		return MHD_YES;
	}
	if (!ary_waiters_poll(&fixture->waiting, &fixture->waiter))
		return MHD_YES;
	ary_waiters_note_work(&fixture->waiting);
	response = MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_PERSISTENT);
	result = MHD_queue_response(connection, 200, response);
	MHD_destroy_response(response);
	return result;
}

static void on_completed(void *context, struct MHD_Connection *connection, void **own,
			 enum MHD_RequestTerminationCode code)
{
	struct fixture *fixture = context;

	(void)connection;
	(void)code;
	*own = NULL;
	fixture->has_taken = false;
	fixture->completed++;
	fixture->waits = ary_waiters_abandon(&fixture->waiting, &fixture->waiter);
}

static void run(struct fixture *fixture)
{
	ary_waiters_resume(&fixture->waiting);
	assert_int_equal(MHD_run(fixture->daemon), MHD_YES);
}

/* The request comes in, and is parked. */
static void begin(struct fixture *fixture, bool briefly)
{
	fixture->briefly = briefly;
	assert_int_equal(write(fixture->fd, request, sizeof(request) - 1), sizeof(request) - 1);
	for (unsigned i = 0; i < TURNS && !fixture->has_taken; i++)
		run(fixture);
	assert_true(fixture->has_taken);
	assert_int_equal(fixture->waiting.count, 1);
}

/* Its answer comes out. */
static void expect_answer(struct fixture *fixture)
{
	char text[ROOM] = "";
	ssize_t got = -1;

	for (unsigned i = 0; i < TURNS && got < 0; i++) {
		run(fixture);
		got = recv(fixture->fd, text, sizeof(text) - 1, MSG_DONTWAIT);
	}
	assert_true(got > 0);
	assert_non_null(strstr(text, "\r\n\r\nanswered"));
	run(fixture);
	assert_int_equal(fixture->completed, 1);
	assert_int_equal(fixture->waiting.count, 0);
	assert_int_equal(fixture->waiting.held, 0);
	assert_int_equal(fixture->waiter.state, ARY_WAITER_FREE);
}

static void answer(struct fixture *fixture)
{
	ary_waiters_wake(&fixture->waiting, &fixture->waiter);
	expect_answer(fixture);
}

static int setup(void **state)
{
	static struct fixture fixture;
	static const struct sockaddr nowhere;
	int ends[2];

	memset(&fixture, 0, sizeof(fixture));
	orphans = 0;
	assert_int_equal(ary_poller_init(&fixture.sockets, NULL), ARY_OK);
	ary_waiters_init(&fixture.waiting, &fixture.sockets.wake, on_orphan);
	fixture.daemon = MHD_start_daemon(MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME |
						  MHD_USE_NO_LISTEN_SOCKET,
					  0, NULL, NULL, on_request, &fixture,
					  MHD_OPTION_NOTIFY_COMPLETED, on_completed, &fixture,
					  MHD_OPTION_END);
	assert_non_null(fixture.daemon);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	assert_int_equal(MHD_add_connection(fixture.daemon, ends[0], &nowhere, sizeof(nowhere)),
			 MHD_YES);
	fixture.fd = ends[1];
	*state = &fixture;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *fixture = *state;

	ary_waiters_quiesce(&fixture->waiting);
	MHD_stop_daemon(fixture->daemon);
	if (fixture->fd >= 0)
		close(fixture->fd);
	ary_waiters_release(&fixture->waiting);
	ary_poller_release(&fixture->sockets);
	return 0;
}

EACH(setup, teardown);

TEST(suspended_request_gets_its_response)
{
	struct fixture *fixture = *state;

	begin(fixture, false);
	assert_int_equal(fixture->waiter.state, ARY_WAITER_SUSPENDED);
	run(fixture);
	assert_int_equal(fixture->waiter.state, ARY_WAITER_SUSPENDED);
	answer(fixture);
}

TEST(briefly_waiting_request_gets_its_response_without_being_suspended)
{
	struct fixture *fixture = *state;

	begin(fixture, true);
	for (unsigned i = 0; i < FEW; i++)
		run(fixture);
	assert_int_equal(fixture->waiter.state, ARY_WAITER_HELD);
	answer(fixture);
}

TEST(request_that_waits_for_many_event_loop_iterations_is_suspended)
{
	struct fixture *fixture = *state;
	unsigned turns = 0;

	begin(fixture, true);
	/* Whether or not the loop waits in between. */
	while (fixture->waiter.state == ARY_WAITER_HELD && turns < TURNS) {
		run(fixture);
		turns++;
	}
	assert_in_range(turns, FEW, TURNS - 1);
	assert_int_equal(fixture->waiter.state, ARY_WAITER_SUSPENDED);
	assert_int_equal(fixture->waiting.held, 0);
	answer(fixture);
}

/* The last turn and the answer come together. */
TEST(wake_that_races_with_suspension_is_not_lost)
{
	struct fixture *fixture = *state;

	begin(fixture, true);
	for (unsigned i = 0; i < TURNS; i++)
		ary_waiters_resume(&fixture->waiting);
	ary_waiters_wake(&fixture->waiting, &fixture->waiter);
	assert_int_equal(MHD_run(fixture->daemon), MHD_YES);
	assert_int_equal(fixture->waiter.state, ARY_WAITER_SUSPENDED);
	expect_answer(fixture);
}

static void end_connection(struct fixture *fixture)
{
	close(fixture->fd);
	fixture->fd = -1;
	for (unsigned i = 0; i < TURNS && fixture->completed == 0; i++)
		run(fixture);
	assert_int_equal(fixture->completed, 1);
}

TEST(waiting_request_outlives_its_closed_connection_until_it_is_woken)
{
	struct fixture *fixture = *state;

	begin(fixture, true);
	end_connection(fixture);
	assert_true(fixture->waits);
	assert_int_equal(fixture->waiter.state, ARY_WAITER_ORPHANED);
	assert_int_equal(fixture->waiting.held, 0);
	assert_int_equal(fixture->waiting.count, 1);
	assert_int_equal(orphans, 0);
	ary_waiters_wake(&fixture->waiting, &fixture->waiter);
	run(fixture);
	assert_int_equal(orphans, 1);
	assert_int_equal(fixture->waiting.count, 0);
}

/* Its answer was there, but not sent. */
TEST(request_with_a_ready_but_unsent_response_is_freed_when_its_connection_closes)
{
	struct fixture *fixture = *state;

	begin(fixture, true);
	ary_waiters_wake(&fixture->waiting, &fixture->waiter);
	ary_waiters_resume(&fixture->waiting);
	assert_int_equal(fixture->waiter.state, ARY_WAITER_READY);
	close(fixture->fd);
	fixture->fd = -1;
	assert_int_equal(MHD_run(fixture->daemon), MHD_YES);
	assert_int_equal(fixture->completed, 1);
	assert_false(fixture->waits);
	assert_int_equal(fixture->waiting.count, 0);
	run(fixture);
	assert_int_equal(orphans, 0);
}

/* From when the answer is set until the request has ended the library can go on, and would be let
 * wait if another request were held. */
static void answer_is_sent_without_a_wait(struct fixture *fixture)
{
	unsigned runs = 0;

	run(fixture);
	fixture->waiting.held++;
	while (fixture->completed == 0 && runs < TURNS) {
		assert_int_equal(ary_waiters_wait_ms(&fixture->waiting, 0), 0);
		run(fixture);
		runs++;
	}
	fixture->waiting.held--;
	assert_int_equal(fixture->completed, 1);
	assert_in_range(runs, 1, ARY_WAITERS_RUNS);
}

TEST(event_loop_sleeps_instead_of_spinning_while_all_requests_wait_for_other_threads)
{
	struct fixture *fixture = *state;
	MHD_UNSIGNED_LONG_LONG library_ms = 1;

	assert_int_equal(ary_waiters_wait_ms(&fixture->waiting, 0), 0);
	begin(fixture, true);
	run(fixture);
	/* What the library says of itself: without this, the loop would never rest. */
	assert_int_equal(MHD_get_timeout(fixture->daemon, &library_ms), MHD_YES);
	assert_int_equal(library_ms, 0);
	assert_int_equal(ary_waiters_wait_ms(&fixture->waiting, library_ms), 1);
	assert_int_equal(ary_waiters_wait_ms(&fixture->waiting, 700), 700);
	ary_waiters_note_work(&fixture->waiting);
	assert_int_equal(ary_waiters_wait_ms(&fixture->waiting, library_ms), 0);
	for (unsigned i = 0; i < ARY_WAITERS_RUNS; i++)
		run(fixture);
	assert_int_equal(ary_waiters_wait_ms(&fixture->waiting, library_ms), 1);
	assert_true(ary_waiters_may_wait(&fixture->waiting));
	ary_waiters_wake(&fixture->waiting, &fixture->waiter);
	assert_false(ary_waiters_may_wait(&fixture->waiting));
	answer_is_sent_without_a_wait(fixture);
}

TEST(paced_requests_are_resumed_16_in_a_turn_and_delay_no_others)
{
	struct ary_waiter all[41];
	struct ary_waiters waiters;

	ary_waiters_init(&waiters, NULL, on_orphan);
	orphans = 0;
	for (size_t i = 0; i < 41; i++) {
		all[i] = (struct ary_waiter){.is_paced = i < 40};
		ary_waiters_add(&waiters, &all[i], NULL, true);
		assert_true(ary_waiters_abandon(&waiters, &all[i]));
		ary_waiters_wake(&waiters, &all[i]);
	}
	for (unsigned expected = 17; expected < 41; expected += 16) {
		ary_waiters_resume(&waiters);
		assert_int_equal(orphans, expected);
		assert_int_equal(all[40].state, ARY_WAITER_FREE);
		assert_false(ary_waiters_may_wait(&waiters));
	}
	ary_waiters_resume(&waiters);
	assert_int_equal(orphans, 41);
	assert_true(ary_waiters_may_wait(&waiters));
	ary_waiters_release(&waiters);
}
