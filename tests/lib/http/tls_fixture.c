/* SPDX-License-Identifier: MIT */
#include "lib/http/tls_fixture.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"

/* ---- The server ---- */

static bool take(void *context, int fd)
{
	static _Thread_local int thread = -1;
	struct tls_fixture *fixture = context;

	if (atomic_load(&fixture->is_full))
		return false;
	if (thread < 0)
		thread = fixture->thread_count++;
	fixture->last_thread = thread;
	ary_net_set_blocking(fd);
	return write(fixture->taken_fds[1], &fd, sizeof(fd)) == (ssize_t)sizeof(fd);
}

int tls_next_taken(struct tls_fixture *fixture)
{
	int fd = -1;

	assert_int_equal(read(fixture->taken_fds[0], &fd, sizeof(fd)), sizeof(fd));
	return fd;
}

struct ary_tls_credentials *tls_credentials_of(const struct certificate *certificate,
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

struct tls_fixture *tls_start(void **state, struct ary_tls_terminator_options options)
{
	static struct tls_fixture fixture;
	const struct ary_address address = {.host = "127.0.0.1"};
	struct ary_address bound;

	memset(&fixture, 0, sizeof(fixture));
	certificate_make("ca", CERTIFICATE_OF_CA, NULL, &fixture.ca);
	certificate_make("localhost", CERTIFICATE_OF_SERVER, &fixture.ca, &fixture.own);
	certificate_make("next", CERTIFICATE_OF_SERVER, &fixture.ca, &fixture.next);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fixture.taken_fds), 0);
	assert_int_equal(ary_net_listen(&address, &fixture.listen_fd, &bound, NULL), ARY_OK);
	fixture.port = bound.port;
	options.listen_fd = fixture.listen_fd;
	options.credentials = tls_credentials_of(&fixture.own, NULL);
	options.take = take;
	options.context = &fixture;
	options.handshake_timeout_ms = TLS_TIMEOUT_MS;
	if (options.reply_timeout_ms == 0)
		options.reply_timeout_ms = TLS_TIMEOUT_MS;
	assert_int_equal(ary_tls_terminator_start(&options, &fixture.front, NULL), ARY_OK);
	ary_tls_credentials_unref(options.credentials);
	*state = &fixture;
	return &fixture;
}

static void stop(struct tls_fixture *fixture)
{
	if (fixture->front == NULL)
		return;
	ary_tls_terminator_quiesce(fixture->front);
	ary_tls_terminator_stop(fixture->front, TLS_TIMEOUT_MS);
	fixture->front = NULL;
}

int tls_tear_down(void **state)
{
	struct tls_fixture *fixture = *state;

	stop(fixture);
	ary_net_close(fixture->listen_fd);
	ary_net_close(fixture->taken_fds[0]);
	ary_net_close(fixture->taken_fds[1]);
	certificate_release(&fixture->ca);
	certificate_release(&fixture->own);
	certificate_release(&fixture->next);
	return 0;
}

/* ---- Clients ---- */

int tls_try_client(struct tls_fixture *fixture, struct tls_client_options wanted,
		   struct tls_client *out)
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
	if (wanted.ticket.size > 0)
		assert_int_equal(gnutls_session_set_data(out->session, wanted.ticket.data,
							 wanted.ticket.size),
				 0);
	gnutls_session_set_verify_cert(out->session, wanted.name, 0);
	gnutls_transport_set_int(out->session, out->fd);
	do
		code = gnutls_handshake(out->session);
	while (code < 0 && !gnutls_error_is_fatal(code));
	return code;
}

void tls_open_client(struct tls_fixture *fixture, struct tls_client *out)
{
	static const struct tls_client_options usual = {.name = "localhost"};

	assert_int_equal(tls_try_client(fixture, usual, out), 0);
}

void tls_close_client(struct tls_client *client)
{
	gnutls_deinit(client->session);
	gnutls_certificate_free_credentials(client->credentials);
	wire_close(client->fd);
}

ssize_t tls_receive(struct tls_client *client, void *out, size_t size)
{
	ssize_t got;

	do
		got = gnutls_record_recv(client->session, out, size);
	while (got == GNUTLS_E_AGAIN || got == GNUTLS_E_INTERRUPTED);
	return got;
}

void tls_expect_from_server(struct tls_client *client, const char *text)
{
	char got[64];

	assert_int_equal(tls_receive(client, got, sizeof(got)), strlen(text));
	assert_memory_equal(got, text, strlen(text));
}

void tls_expect_from_client(int fd, const char *text)
{
	char got[64];

	assert_int_equal(read(fd, got, sizeof(got)), strlen(text));
	assert_memory_equal(got, text, strlen(text));
}

void tls_expect_open(struct tls_client *client, int fd)
{
	assert_int_equal(gnutls_record_send(client->session, "ask", 3), 3);
	tls_expect_from_client(fd, "ask");
	assert_int_equal(write(fd, "answer", 6), 6);
	tls_expect_from_server(client, "answer");
}
