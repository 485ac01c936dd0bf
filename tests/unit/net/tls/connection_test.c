/* SPDX-License-Identifier: MIT */
/* Promise: short memory makes the bursts of a reply smaller, but not its turn in the TLS thread. */
/* Tier: asan */
#include <sys/socket.h>

#include "base/memory/memory.h"
#include "lib/http/tls_fixture.h"
#include "lib/test.h"
#include "net/buffers.h"
#include "net/socket.h"
#include "net/tls/tls_private.h"

/* Completes the handshake of CONNECTION, whose client has the socket FD. */
static void shake_hands(struct ary_tls_connection *connection, int fd)
{
	enum ary_tls_state state = ARY_TLS_HANDSHAKE;
	gnutls_certificate_credentials_t none;
	gnutls_session_t client;
	struct certificate own;

	certificate_make("localhost", CERTIFICATE_OF_SERVER, NULL, &own);
	struct ary_tls_credentials *credentials = tls_credentials_of(&own, NULL);
	certificate_release(&own);
	assert_int_equal(gnutls_certificate_allocate_credentials(&none), 0);
	assert_int_equal(gnutls_init(&client, GNUTLS_CLIENT | GNUTLS_NONBLOCK), 0);
	assert_int_equal(gnutls_set_default_priority(client), 0);
	assert_int_equal(gnutls_credentials_set(client, GNUTLS_CRD_CERTIFICATE, none), 0);
	gnutls_transport_set_int(client, fd);
	while (state == ARY_TLS_HANDSHAKE) {
		assert_false(gnutls_error_is_fatal(gnutls_handshake(client)));
		state = ary_tls_connection_handshake(connection, credentials, ary_bytes_of(""));
	}
	assert_int_equal(state, ARY_TLS_READY);
	gnutls_deinit(client);
	gnutls_certificate_free_credentials(none);
	ary_tls_credentials_unref(credentials);
}

/* Opens a socket pair that is wide from ENDS[0] to ENDS[1]. */
static void open_wide(int ends[2])
{
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	assert_true(ary_buffers_widen_pair(ends[0]));
}

TEST(one_tls_relay_call_drains_a_large_socket_buffer_even_on_low_memory)
{
	/* The kernel's own overhead counts against the bound, too. */
	static const char reply[ARY_BUFFERS_WIDE_BYTES / 2];
	int plain[2], encrypted[2];

	ary_memory_set_limit(64 << 20, 0);
	open_wide(plain);
	open_wide(encrypted);
	struct ary_tls_connection *connection = ary_tls_connection_create(encrypted[0], UINT64_MAX);
	const struct ary_poller_event event = {.context = &connection->server, .is_readable = true};

	shake_hands(connection, encrypted[1]);
	connection->server.fd = plain[1];
	connection->state = ARY_TLS_OPEN;
	assert_int_equal(send(plain[0], reply, sizeof(reply), 0), sizeof(reply));
	assert_int_equal(ary_tls_connection_relay(connection, &event), ARY_TLS_OPEN);
	assert_false(ary_net_is_readable(plain[1]));
	ary_tls_connection_destroy(connection);
	ary_net_close(plain[0]);
	ary_net_close(encrypted[1]);
}
