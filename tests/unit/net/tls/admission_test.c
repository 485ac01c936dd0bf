/* SPDX-License-Identifier: MIT */
/* Promise: the threads of a TLS terminator get equal shares of the clients, and act as one: they
 * have the same limits, session tickets and certificate, and all drain at a stop. */
/* Tier: tsan */
#include <unistd.h>

#include "env/thread.h"
#include "lib/http/tls_fixture.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"

enum { THREADS = 4, COUNT = 64, LIMIT = 6 };

struct link {
	struct tls_client client;
	int fd; /* the server's socket */
	int thread;
};

static struct tls_fixture *fixture;
static struct link links[COUNT];

static void start(void **state, unsigned connections_max, uint64_t (*sessions_max)(void *))
{
	const struct ary_tls_terminator_options options = {
		.threads = THREADS,
		.plain_reply = ary_bytes_of("no"),
		.handshakes_max = COUNT,
		.connections_max = connections_max,
		.sessions_max = sessions_max,
	};

	fixture = tls_start(state, options);
}

EACH(NULL, tls_tear_down);

static void open_with(struct link *link, struct tls_client_options options)
{
	assert_int_equal(tls_try_client(fixture, options, &link->client), 0);
	link->fd = tls_next_taken(fixture);
	link->thread = fixture->last_thread;
	tls_expect_open(&link->client, link->fd);
}

static void open_links(struct link *first, int count)
{
	for (int i = 0; i < count; i++)
		open_with(&first[i], (struct tls_client_options){.name = "localhost"});
}

/* Returns when the terminator has freed the connections. */
static void close_links(struct link *first, int count)
{
	char byte;

	for (struct link *link = first; link < first + count; link++) {
		int fd = ary_net_duplicate(link->client.fd);

		tls_close_client(&link->client);
		ary_net_reset(fd);
		assert_int_equal(read(link->fd, &byte, 1), 0);
		ary_net_close(link->fd);
	}
}

static void expect_shares_of_at_most(int max)
{
	int counts[THREADS] = {0};

	for (int i = 0; i < COUNT; i++)
		counts[links[i].thread]++;
	for (int i = 0; i < THREADS; i++)
		assert_in_range(counts[i], 1, max);
}

TEST(long_lived_connections_stay_balanced_over_tls_threads_after_churn)
{
	start(state, 2 * COUNT, NULL);
	open_links(links, COUNT);
	expect_shares_of_at_most(COUNT / THREADS);
	/* Plain round robin would pile the clients up on the thread whose clients stay. */
	for (int i = 0; i < COUNT; i++) {
		if (links[i].thread != 0) {
			close_links(&links[i], 1);
			open_links(&links[i], 1);
		}
	}
	expect_shares_of_at_most(COUNT * 30 / 100);
	close_links(links, COUNT);
}

TEST(short_connections_are_assigned_to_tls_threads_round_robin)
{
	start(state, COUNT, NULL);
	for (int i = 0; i < 2 * THREADS; i++) {
		open_links(links, 1);
		assert_int_equal(links->thread, i % THREADS);
		close_links(links, 1);
	}
}

static void expect_limit(void)
{
	char byte;

	open_links(links, LIMIT);
	int fd = wire_open(fixture->port);
	assert_true(wire_send_on(fd, "GET", 3));
	ary_thread_sleep(100);
	assert_false(ary_net_is_readable(fd));
	/* The room appears on a thread that is not the acceptor. */
	close_links(links, 1);
	assert_int_equal(read(fd, &byte, 1), 1);
	wire_close(fd);
	close_links(links + 1, LIMIT - 1);
}

TEST(all_tls_threads_share_one_connection_limit)
{
	start(state, LIMIT, NULL);
	expect_limit();
}

static uint64_t few_sessions(void *context)
{
	(void)context;
	return LIMIT;
}

TEST(all_tls_threads_share_one_session_memory_limit)
{
	start(state, COUNT, few_sessions);
	expect_limit();
}

static void expect_on_each_thread(struct tls_client_options options, bool is_resumed)
{
	unsigned threads = 0;

	for (int i = 0; i < THREADS; i++) {
		open_with(links, options);
		assert_int_equal(gnutls_session_is_resumed(links->client.session) != 0, is_resumed);
		threads |= 1U << links->thread;
		close_links(links, 1);
	}
	assert_int_equal(threads, (1U << THREADS) - 1);
}

static void get_ticket(struct tls_client_options *options)
{
	open_with(links, *options);
	assert_int_equal(gnutls_session_get_data2(links->client.session, &options->ticket), 0);
	close_links(links, 1);
}

TEST(session_ticket_resumes_on_any_thread_until_the_certificate_is_reloaded)
{
	static const char *const versions[] = {"NORMAL", "NORMAL:-VERS-TLS1.3"};

	start(state, COUNT, NULL);
	for (int i = 0; i < 2; i++) {
		struct tls_client_options options = {.priority = versions[i]};

		get_ticket(&options);
		expect_on_each_thread(options, true);
		ary_tls_terminator_set_credentials(fixture->front,
						   tls_credentials_of(&fixture->next, NULL));
		options.name = "next";
		expect_on_each_thread(options, false);
		gnutls_free(options.ticket.data);
	}
}

static void connect_often(void *context)
{
	const struct tls_client_options *options = context;
	struct tls_client client;

	for (int i = 0; i < COUNT / THREADS; i++) {
		assert_int_equal(tls_try_client(fixture, *options, &client), 0);
		tls_expect_from_server(&client, "hello");
		tls_close_client(&client);
	}
}

TEST(concurrent_handshakes_and_resumptions_survive_reloads)
{
	struct tls_client_options options = {.name = "localhost"};
	struct ary_thread threads[THREADS];

	start(state, COUNT, NULL);
	get_ticket(&options);
	for (int i = 0; i < THREADS; i++)
		assert_int_equal(ary_thread_start(&threads[i], "client", connect_often, &options,
						  NULL),
				 ARY_OK);
	for (int i = 0; i < COUNT; i++) {
		int fd = tls_next_taken(fixture);

		assert_int_equal(write(fd, "hello", 5), 5);
		ary_net_close(fd);
		if (i >= COUNT / 2 && i % THREADS == 0)
			ary_tls_terminator_set_credentials(fixture->front,
							   tls_credentials_of(&fixture->own, NULL));
	}
	for (int i = 0; i < THREADS; i++)
		ary_thread_join(&threads[i]);
	gnutls_free(options.ticket.data);
}

/* With TLS 1.3, a client sends its request before the server has finished the handshake. */
TEST(handshake_outlives_the_listener_until_the_quiesce)
{
	start(state, COUNT, NULL);
	assert_false(ary_tls_terminator_has_handshakes(fixture->front));
	int fd = wire_open(fixture->port);
	for (int ms = 0; !ary_tls_terminator_has_handshakes(fixture->front); ms++) {
		assert_true(ms < TLS_TIMEOUT_MS);
		ary_thread_sleep(1);
	}
	ary_tls_terminator_stop_accepting(fixture->front);
	assert_true(ary_tls_terminator_has_handshakes(fixture->front));
	assert_false(ary_net_is_readable(fd));
	ary_tls_terminator_quiesce(fixture->front);
	assert_true(wire_is_closed_within(fd, TLS_TIMEOUT_MS));
	assert_false(ary_tls_terminator_has_handshakes(fixture->front));
	wire_close(fd);
}

TEST(shutdown_flushes_pending_response_bytes_on_every_tls_thread)
{
	char byte;

	start(state, COUNT, NULL);
	open_links(links, THREADS);
	ary_tls_terminator_quiesce(fixture->front);
	for (int i = 0; i < THREADS; i++) {
		assert_int_equal(write(links[i].fd, "last", 4), 4);
		ary_net_close(links[i].fd);
	}
	ary_tls_terminator_stop(fixture->front, TLS_TIMEOUT_MS);
	fixture->front = NULL;
	for (int i = 0; i < THREADS; i++) {
		tls_expect_from_server(&links[i].client, "last");
		assert_int_equal(tls_receive(&links[i].client, &byte, 1), 0);
		tls_close_client(&links[i].client);
	}
}
