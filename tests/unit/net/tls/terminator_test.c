/* SPDX-License-Identifier: MIT */
/* Promise: a plain server behind the TLS terminator gets what clients send, and they get what
 * it sends, all of it and with its end, however slowly each side reads. Clients that stop in the
 * middle of the handshake cost nothing, and keep nobody out. */
/* Tier: tsan */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/memory/memory.h"
#include "env/env.h"
#include "env/thread.h"
#include "lib/http/tls_fixture.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"
#include "net/tls/terminator.h"

enum {
	HANDSHAKES_MAX = 4,
	CONNECTIONS_MAX = 8,
	/* More than the buffers of all sockets on the way. */
	LARGE_BYTES = 16 * 1024 * 1024,
	/* A client of GnuTLS refuses more than 8 new keys a second. */
	KEY_BYTES_MAX = LARGE_BYTES / 3,
};

static const char plain_reply[] = "speak TLS";

static int set_up(void **state)
{
	const struct ary_tls_terminator_options options = {
		.threads = 3,
		.plain_reply = ary_bytes_of(plain_reply),
		.handshakes_max = ary_memory_limit() > 0 ? 1000 : HANDSHAKES_MAX,
		.connections_max = CONNECTIONS_MAX,
		.key_bytes_max = KEY_BYTES_MAX,
	};

	(void)tls_start(state, options);
	return 0;
}

EACH(set_up, tls_tear_down);

/* That the server has told a client. */
static int new_keys;

static int count_key(gnutls_session_t session, unsigned type, unsigned when, unsigned is_incoming,
		     const gnutls_datum_t *message)
{
	(void)session;
	(void)type;
	(void)when;
	(void)message;
	new_keys += is_incoming != 0;
	return 0;
}

/* ---- The tests ---- */

TEST(eof_is_relayed_in_both_directions)
{
	struct tls_fixture *fixture = *state;
	struct tls_client client;
	char byte;
	int fd;

	tls_open_client(fixture, &client);
	fd = tls_next_taken(fixture);
	tls_expect_open(&client, fd);
	/* A client may end its side, in TLS or only in TCP, and still wait for the reply. */
	assert_int_equal(shutdown(client.fd, SHUT_WR), 0);
	assert_int_equal(read(fd, &byte, 1), 0);
	assert_int_equal(write(fd, "late", 4), 4);
	tls_expect_from_server(&client, "late");
	ary_net_close(fd);
	assert_int_equal(tls_receive(&client, &byte, 1), 0);
	tls_close_client(&client);

	tls_open_client(fixture, &client);
	fd = tls_next_taken(fixture);
	assert_int_equal(gnutls_bye(client.session, GNUTLS_SHUT_WR), 0);
	assert_int_equal(read(fd, &byte, 1), 0);
	assert_int_equal(write(fd, "late", 4), 4);
	ary_net_close(fd);
	tls_expect_from_server(&client, "late");
	assert_int_equal(tls_receive(&client, &byte, 1), 0);
	tls_close_client(&client);
}

/* One side of a transfer, on a thread of its own. */
struct sender {
	struct ary_thread thread;
	struct tls_client *client; /* NULL: the server sends, at `fd` */
	int fd;
	const unsigned char *bytes;
};

static void send_all(void *context)
{
	struct sender *sender = context;
	size_t sent = 0;

	while (sent < LARGE_BYTES) {
		const unsigned char *rest = sender->bytes + sent;
		size_t size = LARGE_BYTES - sent;
		ssize_t some = sender->client != NULL
				       ? gnutls_record_send(sender->client->session, rest, size)
				       : write(sender->fd, rest, size);

		if (some <= 0)
			break;
		sent += (size_t)some;
	}
	if (sender->client == NULL)
		ary_net_close(sender->fd);
}

/* Reads all that SENDER sends, after it had time to fill all buffers. WANTS_KEY: the client asks
 * for a new key first. */
static void expect_all(struct sender *sender, struct tls_client *client, int fd, bool wants_key)
{
	unsigned char *got = malloc(LARGE_BYTES);
	size_t size = 0;

	assert_non_null(got);
	assert_int_equal(ary_thread_start(&sender->thread, "sender", send_all, sender, NULL),
			 ARY_OK);
	ary_thread_sleep(100);
	if (wants_key)
		assert_int_equal(gnutls_session_key_update(client->session, GNUTLS_KU_PEER), 0);
	while (size < LARGE_BYTES) {
		ssize_t some = client != NULL ? tls_receive(client, got + size, LARGE_BYTES - size)
					      : read(fd, got + size, LARGE_BYTES - size);

		assert_true(some > 0);
		size += (size_t)some;
	}
	ary_thread_join(&sender->thread);
	assert_memory_equal(got, sender->bytes, LARGE_BYTES);
	free(got);
}

/* Sends much both ways. */
static void exchange_all(struct tls_fixture *fixture, struct tls_client_options wanted)
{
	unsigned char *bytes = malloc(LARGE_BYTES);
	struct tls_client client;
	char byte;
	int fd;

	assert_non_null(bytes);
	for (size_t i = 0; i < LARGE_BYTES; i++)
		bytes[i] = (unsigned char)(i * 31 + (i >> 12));
	assert_int_equal(tls_try_client(fixture, wanted, &client), 0);
	fd = tls_next_taken(fixture);
	gnutls_handshake_set_hook_function(client.session, GNUTLS_HANDSHAKE_KEY_UPDATE,
					   GNUTLS_HOOK_PRE, count_key);
	expect_all(&(struct sender){.client = &client, .bytes = bytes}, NULL, fd, false);
	/* The server closes its socket when it has sent the last byte. */
	expect_all(&(struct sender){.fd = fd, .bytes = bytes}, &client, -1, wanted.wants_key);
	assert_int_equal(tls_receive(&client, &byte, 1), 0);
	tls_close_client(&client);
	free(bytes);
}

TEST(slow_tls_reader_receives_all_bytes)
{
	exchange_all(*state, (struct tls_client_options){.name = "localhost"});
}

TEST(client_with_a_small_tls_record_limit_receives_all_bytes)
{
	exchange_all(*state, (struct tls_client_options){.name = "localhost", .record_max = 700});
}

TEST(client_receives_all_bytes_across_its_tls_key_update_requests)
{
	exchange_all(*state, (struct tls_client_options){.name = "localhost", .wants_key = true});
	exchange_all(*state, (struct tls_client_options){.name = "localhost",
							 .wants_key = true,
							 .record_max = 700});
}

TEST(server_sends_tls_1_3_key_updates_during_a_long_transfer)
{
	new_keys = 0;
	exchange_all(*state, (struct tls_client_options){.name = "localhost"});
	/* After each third, but for the last. */
	assert_int_equal(new_keys, 2);
	/* Earlier versions of TLS cannot do that. */
	exchange_all(*state,
		     (struct tls_client_options){.name = "localhost",
						 .priority = "NORMAL:-VERS-ALL:+VERS-TLS1.2"});
}

TEST_WITH(a_client_that_reads_nothing_is_reset, NULL, tls_tear_down)
{
	const struct ary_tls_terminator_options options = {
		.threads = 1,
		.handshakes_max = 1,
		.connections_max = 1,
		.reply_timeout_ms = 500,
	};
	struct tls_fixture *fixture = tls_start(state, options);
	static char bytes[64 * 1024];
	struct tls_client client;
	ssize_t got;

	tls_open_client(fixture, &client);
	int fd = tls_next_taken(fixture);
	while (send(fd, bytes, sizeof(bytes), MSG_NOSIGNAL) > 0)
		continue;
	do
		got = recv(client.fd, bytes, sizeof(bytes), 0);
	while (got > 0);
	assert_int_equal(got, -1);
	ary_net_close(fd);
	tls_close_client(&client);
}

static uint64_t processor_ms(void)
{
	struct timespec time;

	assert_int_equal(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time), 0);
	return (uint64_t)time.tv_sec * 1000 + (uint64_t)time.tv_nsec / 1000000;
}

TEST(stalled_handshakes_use_no_cpu_and_block_no_client)
{
	struct tls_fixture *fixture = *state;
	struct tls_client client;
	int fds[2 * HANDSHAKES_MAX];

	for (int i = 0; i < 2 * HANDSHAKES_MAX; i++) {
		fds[i] = wire_open(fixture->port);
		assert_true(wire_send(fds[i], "\x16\x03\x01\x02", 4));
	}
	/* The oldest ones had to go. */
	for (int i = 0; i < HANDSHAKES_MAX; i++)
		assert_true(wire_is_closed_within(fds[i], TLS_TIMEOUT_MS));
	uint64_t before_ms = processor_ms();
	ary_thread_sleep(300);
	assert_true(processor_ms() - before_ms < 100);
	tls_open_client(fixture, &client);
	int fd = tls_next_taken(fixture);
	tls_expect_open(&client, fd);
	ary_net_close(fd);
	tls_close_client(&client);
	for (int i = 0; i < 2 * HANDSHAKES_MAX; i++)
		wire_close(fds[i]);
}

TEST(plain_http_on_the_tls_port_gets_a_plaintext_reply_and_is_closed)
{
	static const char request[] = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
	struct tls_fixture *fixture = *state;
	char got[sizeof(plain_reply)];
	int fd = wire_open(fixture->port);

	assert_true(wire_send_on(fd, request, sizeof(request) - 1));
	assert_int_equal(recv(fd, got, sizeof(got), MSG_WAITALL), sizeof(plain_reply) - 1);
	assert_memory_equal(got, plain_reply, sizeof(plain_reply) - 1);
	assert_true(wire_is_closed_within(fd, TLS_TIMEOUT_MS));
	wire_close(fd);
}

TEST(reloaded_certificate_applies_only_to_new_connections)
{
	static const struct tls_client_options wanted = {.name = "next"};
	struct tls_fixture *fixture = *state;
	struct tls_client before;
	struct tls_client after;
	int fd;

	tls_open_client(fixture, &before);
	fd = tls_next_taken(fixture);
	ary_tls_terminator_set_credentials(fixture->front,
					   tls_credentials_of(&fixture->next, NULL));
	assert_int_equal(tls_try_client(fixture, wanted, &after), 0);
	ary_net_close(tls_next_taken(fixture));
	tls_expect_open(&before, fd);
	ary_net_close(fd);
	tls_close_client(&before);
	tls_close_client(&after);
}

/* In TLS 1.3, a client learns only after the handshake that it was refused. */
static void expect_refused(struct tls_fixture *fixture, const struct certificate *certificate)
{
	const struct tls_client_options wanted = {.name = "localhost", .certificate = certificate};
	struct tls_client client;
	char byte;

	if (tls_try_client(fixture, wanted, &client) == 0)
		assert_int_equal(tls_receive(&client, &byte, 1), GNUTLS_E_FATAL_ALERT_RECEIVED);
	tls_close_client(&client);
}

TEST(mutual_tls_accepts_only_client_certificates_signed_by_the_ca)
{
	struct tls_fixture *fixture = *state;
	struct certificate stranger;
	struct certificate known;
	const struct tls_client_options wanted = {.name = "localhost", .certificate = &known};
	struct tls_client client;

	certificate_make("me", CERTIFICATE_OF_CLIENT, NULL, &stranger);
	certificate_make("me", CERTIFICATE_OF_CLIENT, &fixture->ca, &known);
	ary_tls_terminator_set_credentials(fixture->front,
					   tls_credentials_of(&fixture->own, &fixture->ca));
	expect_refused(fixture, NULL);
	expect_refused(fixture, &stranger);
	/* That of a server is not for this. */
	expect_refused(fixture, &fixture->next);
	assert_int_equal(tls_try_client(fixture, wanted, &client), 0);
	int fd = tls_next_taken(fixture);
	tls_expect_open(&client, fd);
	ary_net_close(fd);
	tls_close_client(&client);
	certificate_release(&stranger);
	certificate_release(&known);
}

TEST(old_versions_and_ciphers_are_refused)
{
	static const struct row {
		const char *priority;
		bool is_accepted;
	} rows[] = {
		{"NORMAL:-VERS-ALL:+VERS-TLS1.0", false},
		{"NORMAL:-VERS-ALL:+VERS-TLS1.1", false},
		{"NORMAL:-VERS-ALL:+VERS-TLS1.2", true},
		{"NORMAL:-VERS-ALL:+VERS-TLS1.2:-CIPHER-ALL:+AES-128-CBC", false},
		{"NORMAL:-VERS-ALL:+VERS-TLS1.2:-KX-ALL:+RSA", false},
		{"NORMAL:-VERS-ALL:+VERS-TLS1.3", true},
	};
	struct tls_fixture *fixture = *state;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct tls_client_options wanted = {.name = "localhost",
							  .priority = rows[i].priority};
		struct tls_client client;

		assert_int_equal(tls_try_client(fixture, wanted, &client) == 0,
				 rows[i].is_accepted);
		if (rows[i].is_accepted)
			ary_net_close(tls_next_taken(fixture));
		tls_close_client(&client);
	}
}

TEST(tls_client_is_queued_while_the_server_is_full_and_then_served)
{
	struct tls_fixture *fixture = *state;
	struct tls_client client;

	atomic_store(&fixture->is_full, true);
	tls_open_client(fixture, &client);
	assert_int_equal(gnutls_record_send(client.session, "early", 5), 5);
	ary_thread_sleep(50);
	atomic_store(&fixture->is_full, false);
	int fd = tls_next_taken(fixture);
	tls_expect_from_client(fd, "early");
	ary_net_close(fd);
	tls_close_client(&client);
}

TEST(on_low_memory_a_new_client_waits_until_a_stalled_handshake_is_evicted)
{
	enum { AT_ONCE = 24, STALL_MS = 3000 };
	struct tls_client client;
	int fds[AT_ONCE];

	(void)tls_tear_down(state);
	ary_memory_set_limit(64 << 20, 0);
	(void)ary_memory_set_index_bytes(33 << 20);
	(void)set_up(state);
	uint64_t begin_ms = ary_monotonic_ms(ary_env_posix());
	for (int i = 0; i < AT_ONCE; i++)
		fds[i] = wire_open(((struct tls_fixture *)*state)->port);
	tls_open_client(*state, &client);
	assert_true(ary_monotonic_ms(ary_env_posix()) >= begin_ms + STALL_MS);
	assert_true(wire_is_closed_within(fds[0], TLS_TIMEOUT_MS / 2));
	assert_false(ary_net_is_readable(fds[1]));
	int fd = tls_next_taken(*state);
	tls_expect_open(&client, fd);
	ary_net_close(fd);
	tls_close_client(&client);
	for (int i = 0; i < AT_ONCE; i++)
		wire_close(fds[i]);
	ary_memory_set_limit(0, 0);
}
