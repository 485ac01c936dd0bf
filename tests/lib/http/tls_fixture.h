/* SPDX-License-Identifier: MIT */
/* A TLS terminator on loopback, and its clients. The test plays the server behind it. */
#ifndef TESTS_LIB_HTTP_TLS_FIXTURE_H
#define TESTS_LIB_HTTP_TLS_FIXTURE_H

#include <stdatomic.h>

#include "lib/http/certificates.h"
#include "net/tls/terminator.h"

enum { TLS_TIMEOUT_MS = 20000 };

struct tls_fixture {
	struct certificate ca;
	struct certificate own;
	struct certificate next;
	struct ary_tls_terminator *front;
	int listen_fd;
	uint16_t port;
	int taken_fds[2]; /* a socket pair: those that the server gets */
	atomic_bool is_full;
	int thread_count;	/* threads that have handed a connection over */
	atomic_int last_thread; /* which of these has handed the last one over, from 0 */
};

struct tls_client {
	gnutls_certificate_credentials_t credentials;
	gnutls_session_t session;
	int fd;
};

struct tls_client_options {
	const char *name;		       /* of the server */
	const struct certificate *certificate; /* to show if asked; NULL: none */
	const char *priority;		       /* what the client speaks; NULL: the usual */
	size_t record_max;		       /* the longest record that it takes; 0: the usual */
	gnutls_datum_t ticket;		       /* a session to resume; empty: none */
	bool wants_key;			       /* it asks for a new key before it reads */
};

/* The server's socket of the next connection. */
int tls_next_taken(struct tls_fixture *fixture);

struct ary_tls_credentials *tls_credentials_of(const struct certificate *certificate,
					       const struct certificate *client_ca);

/* Starts a terminator with the limits of OPTIONS, and stores the fixture in *STATE. */
struct tls_fixture *tls_start(void **state, struct ary_tls_terminator_options options);

int tls_tear_down(void **state);

/* Connects, and returns the result of the handshake. */
int tls_try_client(struct tls_fixture *fixture, struct tls_client_options wanted,
		   struct tls_client *out);

void tls_open_client(struct tls_fixture *fixture, struct tls_client *out);

void tls_close_client(struct tls_client *client);

/* The result of one reading, without the messages of TLS itself. */
ssize_t tls_receive(struct tls_client *client, void *out, size_t size);

void tls_expect_from_server(struct tls_client *client, const char *text);

void tls_expect_from_client(int fd, const char *text);

/* Sends both ways between CLIENT and the server's socket FD. */
void tls_expect_open(struct tls_client *client, int fd);

#endif
