/* SPDX-License-Identifier: MIT */
/* Promise: a link between two nodes brings all that is sent, also after TLS has changed its keys.
 * One lost packet does not end it. An error blames the key only if that is wrong. */
/* Tier: tsan */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "env/thread.h"
#include "lib/test.h"
#include "net/psk_link.h"
#include "net/socket.h"

#ifdef ARY_HAS_CLUSTER

#include <gnutls/gnutls.h>

enum { TIMEOUT_MS = 20000 };

static const struct ary_link_keys keys = {true, true, {{4, 5, 6}}, {{1, 2, 3}}};

/* The peer, which uses GnuTLS directly. */
struct other {
	int fd;
	gnutls_session_t session;
	gnutls_psk_client_credentials_t credentials;
	int code; /* 0: it has sent everything */
};

static void open_session(struct other *other, const struct ary_link_key *its_key)
{
	const gnutls_datum_t secret = {(unsigned char *)its_key->bytes, sizeof(its_key->bytes)};

	assert_int_equal(gnutls_init(&other->session, GNUTLS_CLIENT), 0);
	assert_int_equal(gnutls_priority_set_direct(
				 other->session, "NORMAL:-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK",
				 NULL),
			 0);
	assert_int_equal(gnutls_psk_allocate_client_credentials(&other->credentials), 0);
	assert_int_equal(gnutls_psk_set_client_credentials(other->credentials, "aryavarth", &secret,
							   GNUTLS_PSK_KEY_RAW),
			 0);
	assert_int_equal(gnutls_credentials_set(other->session, GNUTLS_CRD_PSK, other->credentials),
			 0);
	gnutls_transport_set_int(other->session, other->fd);
}

/* Sends two words, and changes the keys in between. */
static void run_other(void *context)
{
	struct other *other = context;

	do
		other->code = gnutls_handshake(other->session);
	while (other->code < 0 && gnutls_error_is_fatal(other->code) == 0);
	if (other->code == 0 && gnutls_record_send(other->session, "old ", 4) != 4)
		other->code = GNUTLS_E_PUSH_ERROR;
	if (other->code == 0)
		other->code = gnutls_session_key_update(other->session, 0);
	if (other->code == 0 && gnutls_record_send(other->session, "keys", 4) != 4)
		other->code = GNUTLS_E_PUSH_ERROR;
}

TEST(link_survives_a_tls_key_update)
{
	struct other other = {.fd = -1};
	struct ary_thread thread = {0};
	struct ary_link *link;
	char words[9] = "";
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	other.fd = fds[0];
	open_session(&other, &keys.also);
	assert_int_equal(ary_thread_start(&thread, "other", run_other, &other, NULL), ARY_OK);
	assert_int_equal(ary_link_accept(fds[1], &keys, TIMEOUT_MS, &link, NULL), ARY_OK);
	assert_int_equal(ary_link_receive(link, words, 8, NULL), ARY_OK);
	assert_string_equal(words, "old keys");
	ary_thread_join(&thread);
	assert_int_equal(other.code, 0);
	ary_link_close(link);
	gnutls_deinit(other.session);
	gnutls_psk_free_client_credentials(other.credentials);
	ary_net_close(other.fd);
}

enum { NUMBERS_MAX = 1000000 };

struct counter {
	struct other *other;
	uint32_t count; /* how many numbers have arrived in order */
};

static void receive_numbers(void *context)
{
	struct counter *counter = context;
	const struct other *other = counter->other;
	uint32_t number;

	while ((other->session != NULL ? gnutls_record_recv(other->session, &number, sizeof(number))
				       : recv(other->fd, &number, sizeof(number), MSG_WAITALL)) ==
		       sizeof(number) &&
	       number == counter->count)
		counter->count++;
}

/* Takes LINK. OTHER reads nothing until the socket is full. */
static void expect_backlog_in_order(struct ary_link *link, struct other *other)
{
	struct counter counter = {.other = other};
	struct ary_thread thread = {0};
	uint32_t number = 0;

	for (; !ary_link_has_backlog(link); number++) {
		assert_true(number < NUMBERS_MAX);
		ary_link_send_now(link, &number, sizeof(number));
	}
	assert_true(number > 1);
	assert_int_equal(ary_thread_start(&thread, "other", receive_numbers, &counter, NULL),
			 ARY_OK);
	assert_int_equal(ary_link_flush(link, NULL), ARY_OK);
	assert_int_equal(ary_link_send(link, &number, sizeof(number), NULL), ARY_OK);
	ary_link_shutdown(link);
	ary_thread_join(&thread);
	assert_int_equal(counter.count, number + 1);
	ary_link_send_now(link, &number, sizeof(number));
	assert_int_equal(ary_link_flush(link, NULL), ARY_IO);
	ary_link_close(link);
	ary_net_close(other->fd);
}

TEST(unencrypted_backlog_of_a_full_socket_is_sent_in_order)
{
	struct ary_link *link;
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	assert_int_equal(ary_link_accept(fds[1], &(struct ary_link_keys){.has_key = false},
					 TIMEOUT_MS, &link, NULL),
			 ARY_OK);
	expect_backlog_in_order(link, &(struct other){.fd = fds[0]});
}

TEST(encrypted_backlog_of_a_full_socket_is_sent_in_order)
{
	struct other other = {.fd = -1};
	struct ary_thread thread = {0};
	struct ary_link *link;
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	other.fd = fds[0];
	open_session(&other, &keys.also);
	assert_int_equal(ary_thread_start(&thread, "other", run_other, &other, NULL), ARY_OK);
	assert_int_equal(ary_link_accept(fds[1], &keys, TIMEOUT_MS, &link, NULL), ARY_OK);
	ary_thread_join(&thread);
	assert_int_equal(ary_link_receive(link, (char[8]){0}, 8, NULL), ARY_OK);
	expect_backlog_in_order(link, &other);
	gnutls_deinit(other.session);
	gnutls_psk_free_client_credentials(other.credentials);
}

TEST(handshake_with_a_wrong_pre_shared_key_is_refused)
{
	static const struct ary_link_key other_key = {{3, 2, 1}};
	struct other other = {.fd = -1};
	struct ary_thread thread = {0};
	struct ary_link *link;
	struct ary_error err;
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	other.fd = fds[0];
	open_session(&other, &other_key);
	assert_int_equal(ary_thread_start(&thread, "other", run_other, &other, NULL), ARY_OK);
	assert_int_equal(ary_link_accept(fds[1], &keys, TIMEOUT_MS, &link, &err), ARY_DENIED);
	assert_non_null(strstr(err.text, "--peer-key"));
	ary_thread_join(&thread);
	assert_int_not_equal(other.code, 0);
	gnutls_deinit(other.session);
	gnutls_psk_free_client_credentials(other.credentials);
	ary_net_close(other.fd);
}

/* The other side ends the connection after the first SIZE bytes of its TLS record. */
static void expect_broken(const char *begin, size_t size)
{
	struct ary_link *link;
	struct ary_error err;
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	assert_int_equal(write(fds[0], begin, size), size);
	ary_net_close(fds[0]);
	assert_int_equal(ary_link_accept(fds[1], &keys, TIMEOUT_MS, &link, &err), ARY_IO);
	assert_non_null(strstr(err.text, "broke off"));
	assert_null(strstr(err.text, "--peer-key"));
}

TEST(broken_connection_is_not_reported_as_a_wrong_key)
{
	/* A handshake record of 256 bytes. */
	static const char begin[] = {0x16, 3, 1, 1, 0, 1, 0, 0, (char)0xfc, 3, 3};

	for (size_t size = 0; size <= sizeof(begin); size++)
		expect_broken(begin, size);
}

static int option_of(int fd, int option)
{
	int value = 0;
	socklen_t size = sizeof(value);

	assert_int_equal(getsockopt(fd, IPPROTO_TCP, option, &value, &size), 0);
	return value;
}

/* TCP keep-alive: if the reply to one probe is late or lost, there must be time for another
 * probe. */
static void expect_second_keepalive(int fd)
{
	int until_second_s = option_of(fd, TCP_KEEPIDLE) + option_of(fd, TCP_KEEPINTVL);

	assert_in_range(until_second_s * 1000, 1, option_of(fd, TCP_USER_TIMEOUT) - 1);
}

TEST(tcp_keepalive_of_a_link_allows_a_second_probe_before_the_timeout)
{
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	int same_fd = dup(fd);
	struct ary_link *link;

	assert_int_equal(ary_link_accept(fd, &(struct ary_link_keys){.has_key = false}, TIMEOUT_MS,
					 &link, NULL),
			 ARY_OK);
	expect_second_keepalive(same_fd);
	ary_link_allow_pauses(link);
	expect_second_keepalive(same_fd);
	ary_link_close(link);
	ary_net_close(same_fd);
}

#else

SKIP_FILE("built without libraft");

#endif
