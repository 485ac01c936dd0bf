/* SPDX-License-Identifier: MIT */
/* Promise: a plain server behind the thread that ends TLS gets what clients send, and they get what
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
#include "lib/http/certificates.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"
#include "net/tls_terminator.h"

enum {
	HANDSHAKES_MAX = 4,
	CONNECTIONS_MAX = 8,
	TIMEOUT_MS = 20000,
	/* More than the buffers of all sockets on the way. */
	LARGE_BYTES = 16 * 1024 * 1024,
	/* A client of GnuTLS refuses more than 8 new keys a second. */
	KEY_BYTES_MAX = LARGE_BYTES / 3,
};

static const char plain_reply[] = "speak TLS";

struct fixture {
	struct certificate ca;
	struct certificate own;
	struct certificate next;
	struct ary_tls_terminator *front;
	int listen_fd;
	uint16_t port;
	int taken_fds[2]; /* a socket pair: those that the server gets */
	atomic_bool is_full;
};

/* ---- The server ---- */

static bool take(void *context, int fd)
{
	struct fixture *fixture = context;

	if (atomic_load(&fixture->is_full))
		return false;
	ary_net_set_blocking(fd);
	return write(fixture->taken_fds[1], &fd, sizeof(fd)) == (ssize_t)sizeof(fd);
}

/* The server's socket of the next connection. */
static int next_taken(struct fixture *fixture)
{
	int fd = -1;

	assert_int_equal(read(fixture->taken_fds[0], &fd, sizeof(fd)), sizeof(fd));
	return fd;
}

static struct ary_tls_credentials *identity_of(const struct certificate *certificate,
					       const struct certificate *client_ca)
{
	struct ary_tls_files files = {
		.certificate = {"crt", {certificate->crt_text.data, certificate->crt_text.size}},
		.key = {"key", {certificate->key_text.data, certificate->key_text.size}},
	};
	struct ary_tls_credentials *identity;

	if (client_ca != NULL)
		files.client_ca =
			(struct ary_tls_file){"ca",
					      {client_ca->crt_text.data, client_ca->crt_text.size}};
	assert_int_equal(ary_tls_credentials_create(&files, &identity, NULL), ARY_OK);
	return identity;
}

static int set_up(void **state)
{
	static struct fixture fixture;
	const struct ary_address address = {.host = "127.0.0.1"};
	struct ary_address bound;

	memset(&fixture, 0, sizeof(fixture));
	certificate_make("ca", CERTIFICATE_OF_CA, NULL, &fixture.ca);
	certificate_make("localhost", CERTIFICATE_OF_SERVER, &fixture.ca, &fixture.own);
	certificate_make("next", CERTIFICATE_OF_SERVER, &fixture.ca, &fixture.next);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fixture.taken_fds), 0);
	assert_int_equal(ary_net_listen(&address, &fixture.listen_fd, &bound, NULL), ARY_OK);
	fixture.port = bound.port;
	struct ary_tls_credentials *identity = identity_of(&fixture.own, NULL);
	const struct ary_tls_terminator_options options = {
		.listen_fd = fixture.listen_fd,
		.credentials = identity,
		.take = take,
		.context = &fixture,
		.plain_reply = ary_bytes_of(plain_reply),
		.handshakes_max = ary_memory_limit() > 0 ? 1000 : HANDSHAKES_MAX,
		.connections_max = CONNECTIONS_MAX,
		.handshake_timeout_ms = TIMEOUT_MS,
		.reply_timeout_ms = TIMEOUT_MS,
		.key_bytes_max = KEY_BYTES_MAX,
	};
	assert_int_equal(ary_tls_terminator_start(&options, &fixture.front, NULL), ARY_OK);
	ary_tls_credentials_unref(identity);
	*state = &fixture;
	return 0;
}

static void stop(struct fixture *fixture)
{
	if (fixture->front == NULL)
		return;
	ary_tls_terminator_quiesce(fixture->front);
	ary_tls_terminator_stop(fixture->front, TIMEOUT_MS);
	fixture->front = NULL;
}

static int tear_down(void **state)
{
	struct fixture *fixture = *state;

	stop(fixture);
	ary_net_close(fixture->listen_fd);
	ary_net_close(fixture->taken_fds[0]);
	ary_net_close(fixture->taken_fds[1]);
	certificate_release(&fixture->ca);
	certificate_release(&fixture->own);
	certificate_release(&fixture->next);
	return 0;
}

EACH(set_up, tear_down);

/* ---- Clients ---- */

struct client {
	gnutls_certificate_credentials_t credentials;
	gnutls_session_t session;
	int fd;
};

struct client_options {
	const char *name;		       /* of the server */
	const struct certificate *certificate; /* to show if asked; NULL: none */
	const char *priority;		       /* what the client speaks; NULL: the usual */
	size_t record_max;		       /* the longest record that it takes; 0: the usual */
	bool wants_key;			       /* it asks for a new key before it reads */
};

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

/* Connects, and returns the result of the handshake. */
static int try_client(struct fixture *fixture, struct client_options wanted, struct client *out)
{
	const struct certificate *certificate = wanted.certificate;
	int code;

	out->fd = wire_open(fixture->port);
	assert_true(out->fd >= 0);
	assert_int_equal(gnutls_certificate_allocate_credentials(&out->credentials), 0);
	assert_int_equal(gnutls_certificate_set_x509_trust(out->credentials, &fixture->ca.crt, 1),
			 1);
	if (certificate != NULL) {
		gnutls_x509_crt_t crt = certificate->crt;

		assert_int_equal(gnutls_certificate_set_x509_key(out->credentials, &crt, 1,
								 certificate->key),
				 0);
	}
	assert_int_equal(gnutls_init(&out->session, GNUTLS_CLIENT | GNUTLS_NO_SIGNAL), 0);
	assert_int_equal(gnutls_priority_set_direct(
				 out->session, wanted.priority ? wanted.priority : "NORMAL", NULL),
			 0);
	assert_int_equal(
		gnutls_credentials_set(out->session, GNUTLS_CRD_CERTIFICATE, out->credentials), 0);
	if (wanted.record_max > 0)
		assert_int_equal(gnutls_record_set_max_recv_size(out->session, wanted.record_max),
				 0);
	gnutls_handshake_set_hook_function(out->session, GNUTLS_HANDSHAKE_KEY_UPDATE,
					   GNUTLS_HOOK_PRE, count_key);
	gnutls_session_set_verify_cert(out->session, wanted.name, 0);
	gnutls_transport_set_int(out->session, out->fd);
	do
		code = gnutls_handshake(out->session);
	while (code < 0 && !gnutls_error_is_fatal(code));
	return code;
}

static void open_client(struct fixture *fixture, struct client *out)
{
	static const struct client_options usual = {.name = "localhost"};

	assert_int_equal(try_client(fixture, usual, out), 0);
}

static void close_client(struct client *client)
{
	gnutls_deinit(client->session);
	gnutls_certificate_free_credentials(client->credentials);
	wire_close(client->fd);
}

/* The result of one reading, without the messages of TLS itself. */
static ssize_t receive(struct client *client, void *out, size_t size)
{
	ssize_t got;

	do
		got = gnutls_record_recv(client->session, out, size);
	while (got == GNUTLS_E_AGAIN || got == GNUTLS_E_INTERRUPTED);
	return got;
}

static void expect_from_server(struct client *client, const char *text)
{
	char got[64];

	assert_int_equal(receive(client, got, sizeof(got)), strlen(text));
	assert_memory_equal(got, text, strlen(text));
}

static void expect_from_client(int fd, const char *text)
{
	char got[64];

	assert_int_equal(read(fd, got, sizeof(got)), strlen(text));
	assert_memory_equal(got, text, strlen(text));
}

/* Sends both ways between CLIENT and the server's socket FD. */
static void expect_open(struct client *client, int fd)
{
	assert_int_equal(gnutls_record_send(client->session, "ask", 3), 3);
	expect_from_client(fd, "ask");
	assert_int_equal(write(fd, "answer", 6), 6);
	expect_from_server(client, "answer");
}

/* ---- The tests ---- */

TEST(ends_are_relayed_both_ways)
{
	struct fixture *fixture = *state;
	struct client client;
	char byte;
	int fd;

	open_client(fixture, &client);
	fd = next_taken(fixture);
	expect_open(&client, fd);
	/* A client may end its side, in TLS or only in TCP, and still wait for the reply. */
	assert_int_equal(shutdown(client.fd, SHUT_WR), 0);
	assert_int_equal(read(fd, &byte, 1), 0);
	assert_int_equal(write(fd, "late", 4), 4);
	expect_from_server(&client, "late");
	ary_net_close(fd);
	assert_int_equal(receive(&client, &byte, 1), 0);
	close_client(&client);

	open_client(fixture, &client);
	fd = next_taken(fixture);
	assert_int_equal(gnutls_bye(client.session, GNUTLS_SHUT_WR), 0);
	assert_int_equal(read(fd, &byte, 1), 0);
	assert_int_equal(write(fd, "late", 4), 4);
	ary_net_close(fd);
	expect_from_server(&client, "late");
	assert_int_equal(receive(&client, &byte, 1), 0);
	close_client(&client);
}

/* One side of a transfer, on a thread of its own. */
struct sender {
	struct ary_thread thread;
	struct client *client; /* NULL: the server sends, at `fd` */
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
static void expect_all(struct sender *sender, struct client *client, int fd, bool wants_key)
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
		ssize_t some = client != NULL ? receive(client, got + size, LARGE_BYTES - size)
					      : read(fd, got + size, LARGE_BYTES - size);

		assert_true(some > 0);
		size += (size_t)some;
	}
	ary_thread_join(&sender->thread);
	assert_memory_equal(got, sender->bytes, LARGE_BYTES);
	free(got);
}

/* Sends much both ways. */
static void exchange_all(struct fixture *fixture, struct client_options wanted)
{
	unsigned char *bytes = malloc(LARGE_BYTES);
	struct client client;
	char byte;
	int fd;

	assert_non_null(bytes);
	for (size_t i = 0; i < LARGE_BYTES; i++)
		bytes[i] = (unsigned char)(i * 31 + (i >> 12));
	assert_int_equal(try_client(fixture, wanted, &client), 0);
	fd = next_taken(fixture);
	expect_all(&(struct sender){.client = &client, .bytes = bytes}, NULL, fd, false);
	/* The server closes its socket when it has sent the last byte. */
	expect_all(&(struct sender){.fd = fd, .bytes = bytes}, &client, -1, wanted.wants_key);
	assert_int_equal(receive(&client, &byte, 1), 0);
	close_client(&client);
	free(bytes);
}

TEST(slow_readers_get_everything)
{
	exchange_all(*state, (struct client_options){.name = "localhost"});
}

TEST(readers_of_short_records_get_everything)
{
	exchange_all(*state, (struct client_options){.name = "localhost", .record_max = 700});
}

TEST(readers_may_ask_for_a_new_key)
{
	exchange_all(*state, (struct client_options){.name = "localhost", .wants_key = true});
	exchange_all(*state, (struct client_options){.name = "localhost",
						     .wants_key = true,
						     .record_max = 700});
}

TEST(keys_are_renewed_in_time)
{
	new_keys = 0;
	exchange_all(*state, (struct client_options){.name = "localhost"});
	/* After each third, but for the last. */
	assert_int_equal(new_keys, 2);
	/* Earlier versions of TLS cannot do that. */
	exchange_all(*state, (struct client_options){.name = "localhost",
						     .priority = "NORMAL:-VERS-ALL:+VERS-TLS1.2"});
}

static uint64_t processor_ms(void)
{
	struct timespec time;

	assert_int_equal(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time), 0);
	return (uint64_t)time.tv_sec * 1000 + (uint64_t)time.tv_nsec / 1000000;
}

TEST(half_a_handshake_costs_nothing)
{
	struct fixture *fixture = *state;
	struct client client;
	int fds[2 * HANDSHAKES_MAX];

	for (int i = 0; i < 2 * HANDSHAKES_MAX; i++) {
		fds[i] = wire_open(fixture->port);
		assert_true(wire_send(fds[i], "\x16\x03\x01\x02", 4));
	}
	/* The oldest ones had to go. */
	for (int i = 0; i < HANDSHAKES_MAX; i++)
		assert_true(wire_is_closed_within(fds[i], TIMEOUT_MS));
	uint64_t before_ms = processor_ms();
	ary_thread_sleep(300);
	assert_true(processor_ms() - before_ms < 100);
	open_client(fixture, &client);
	int fd = next_taken(fixture);
	expect_open(&client, fd);
	ary_net_close(fd);
	close_client(&client);
	for (int i = 0; i < 2 * HANDSHAKES_MAX; i++)
		wire_close(fds[i]);
}

TEST(http_without_tls_gets_an_answer)
{
	static const char request[] = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
	struct fixture *fixture = *state;
	char got[sizeof(plain_reply)];
	int fd = wire_open(fixture->port);

	assert_true(wire_send_on(fd, request, sizeof(request) - 1));
	assert_int_equal(recv(fd, got, sizeof(got), MSG_WAITALL), sizeof(plain_reply) - 1);
	assert_memory_equal(got, plain_reply, sizeof(plain_reply) - 1);
	assert_true(wire_is_closed_within(fd, TIMEOUT_MS));
	wire_close(fd);
}

TEST(new_identity_is_for_new_connections)
{
	static const struct client_options wanted = {.name = "next"};
	struct fixture *fixture = *state;
	struct client before;
	struct client after;
	int fd;

	open_client(fixture, &before);
	fd = next_taken(fixture);
	ary_tls_terminator_set_credentials(fixture->front, identity_of(&fixture->next, NULL));
	assert_int_equal(try_client(fixture, wanted, &after), 0);
	ary_net_close(next_taken(fixture));
	expect_open(&before, fd);
	ary_net_close(fd);
	close_client(&before);
	close_client(&after);
}

/* In TLS 1.3, a client learns only after the handshake that it was refused. */
static void expect_refused(struct fixture *fixture, const struct certificate *certificate)
{
	const struct client_options wanted = {.name = "localhost", .certificate = certificate};
	struct client client;
	char byte;

	if (try_client(fixture, wanted, &client) == 0)
		assert_int_equal(receive(&client, &byte, 1), GNUTLS_E_FATAL_ALERT_RECEIVED);
	close_client(&client);
}

TEST(clients_need_a_certificate_if_asked)
{
	struct fixture *fixture = *state;
	struct certificate stranger;
	struct certificate known;
	const struct client_options wanted = {.name = "localhost", .certificate = &known};
	struct client client;

	certificate_make("me", CERTIFICATE_OF_CLIENT, NULL, &stranger);
	certificate_make("me", CERTIFICATE_OF_CLIENT, &fixture->ca, &known);
	ary_tls_terminator_set_credentials(fixture->front,
					   identity_of(&fixture->own, &fixture->ca));
	expect_refused(fixture, NULL);
	expect_refused(fixture, &stranger);
	/* That of a server is not for this. */
	expect_refused(fixture, &fixture->next);
	assert_int_equal(try_client(fixture, wanted, &client), 0);
	int fd = next_taken(fixture);
	expect_open(&client, fd);
	ary_net_close(fd);
	close_client(&client);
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
	struct fixture *fixture = *state;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct client_options wanted = {.name = "localhost",
						      .priority = rows[i].priority};
		struct client client;

		assert_int_equal(try_client(fixture, wanted, &client) == 0, rows[i].is_accepted);
		if (rows[i].is_accepted)
			ary_net_close(next_taken(fixture));
		close_client(&client);
	}
}

TEST(client_waits_until_the_server_has_room)
{
	struct fixture *fixture = *state;
	struct client client;

	atomic_store(&fixture->is_full, true);
	open_client(fixture, &client);
	assert_int_equal(gnutls_record_send(client.session, "early", 5), 5);
	ary_thread_sleep(50);
	atomic_store(&fixture->is_full, false);
	int fd = next_taken(fixture);
	expect_from_client(fd, "early");
	ary_net_close(fd);
	close_client(&client);
}

/* What a server sends before it stops reaches clients that read late. */
TEST(stop_waits_for_what_was_sent)
{
	struct fixture *fixture = *state;
	struct client client;
	char byte;

	open_client(fixture, &client);
	int fd = next_taken(fixture);
	ary_tls_terminator_quiesce(fixture->front);
	assert_int_equal(write(fd, "last", 4), 4);
	ary_net_close(fd);
	ary_tls_terminator_stop(fixture->front, TIMEOUT_MS);
	fixture->front = NULL;
	expect_from_server(&client, "last");
	assert_int_equal(receive(&client, &byte, 1), 0);
	close_client(&client);
}

TEST(while_memory_is_short_a_client_waits_until_a_handshake_has_stalled)
{
	enum { AT_ONCE = 24, STALL_MS = 3000 };
	struct client client;
	int fds[AT_ONCE];

	(void)tear_down(state);
	ary_memory_set_limit(64 << 20, 0);
	(void)ary_memory_set_index_bytes(33 << 20);
	(void)set_up(state);
	uint64_t begin_ms = ary_monotonic_ms(ary_env_posix());
	for (int i = 0; i < AT_ONCE; i++)
		fds[i] = wire_open(((struct fixture *)*state)->port);
	open_client(*state, &client);
	assert_true(ary_monotonic_ms(ary_env_posix()) >= begin_ms + STALL_MS);
	assert_true(wire_is_closed_within(fds[0], TIMEOUT_MS / 2));
	assert_false(ary_net_is_readable(fds[1]));
	int fd = next_taken(*state);
	expect_open(&client, fd);
	ary_net_close(fd);
	close_client(&client);
	for (int i = 0; i < AT_ONCE; i++)
		wire_close(fds[i]);
	ary_memory_set_limit(0, 0);
}
