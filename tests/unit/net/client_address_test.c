/* SPDX-License-Identifier: MIT */
/* Promise: each client's address is known, also behind the TLS terminator or a proxy on this host.
 * No other client can spoof its address. */
/* Tier: asan */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/test.h"
#include "net/client_address.h"
#include "net/socket.h"

/* A connection from LOCAL, an address of this host, to a socket that listens at HOST. */
struct line {
	int listener;
	int client;
	int server;
};

static struct line connect_from(const char *host, const char *local)
{
	struct ary_address address = {.port = 0};
	struct sockaddr_in from = {.sin_family = AF_INET};
	struct sockaddr_in to = {.sin_family = AF_INET};
	struct line line;

	for (size_t i = 0; host[i] != '\0'; i++)
		address.host[i] = host[i];
	assert_int_equal(ary_net_listen(&address, &line.listener, &address, NULL), ARY_OK);
	line.client = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(inet_pton(AF_INET, local, &from.sin_addr), 1);
	assert_int_equal(bind(line.client, (struct sockaddr *)&from, sizeof(from)), 0);
	to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	to.sin_port = htons(address.port);
	assert_int_equal(connect(line.client, (struct sockaddr *)&to, sizeof(to)), 0);
	assert_int_equal(ary_net_accept(line.listener, &line.server), ARY_OK);
	return line;
}

static void hang_up(const struct line *line)
{
	close(line->client);
	close(line->server);
	close(line->listener);
}

/* The client of FD, which sends FORWARDED, must be WANTED. */
static void expect(int fd, const char *forwarded, const char *wanted)
{
	char client[ARY_CLIENT_ADDRESS_BYTES];

	ary_client_address_get(fd, ary_bytes_of(forwarded), client);
	assert_string_equal(client, wanted);
}

TEST(client_address_defaults_to_the_socket_peer)
{
	struct line line = connect_from("127.0.0.1", "127.0.0.9");

	expect(line.server, "", "127.0.0.9");
	hang_up(&line);
	expect(-1, "", "");
}

TEST(forwarded_address_from_a_loopback_proxy_is_trusted)
{
	struct line line = connect_from("127.0.0.1", "127.0.0.1");

	expect(line.server, "192.0.2.7", "192.0.2.7");
	/* What stands before its own word may be the client's. */
	expect(line.server, "198.51.100.1, 192.0.2.7", "192.0.2.7");
	expect(line.server, "198.51.100.1,192.0.2.7 ", "192.0.2.7");
	expect(line.server, "2001:DB8:0::1", "2001:db8::1");
	expect(line.server, "::ffff:192.0.2.7", "192.0.2.7");
	expect(line.server, "unknown", "127.0.0.1");
	expect(line.server, "192.0.2.7, ", "127.0.0.1");
	expect(line.server, "192.0.2.7 status=200", "127.0.0.1");
	expect(line.server, "1111:2222:3333:4444:5555:6666:7777:8888:9999:aaaa:bbbb", "127.0.0.1");
	hang_up(&line);
}

TEST(socket_pair_reports_the_attached_client_address)
{
	struct line line = connect_from("127.0.0.1", "127.0.0.9");
	int first[2], second[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, first), 0);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, second), 0);
	expect(first[1], "192.0.2.7", "");
	ary_client_address_attach(first[0], line.server);
	ary_client_address_attach(second[0], line.server);
	expect(first[1], "", "127.0.0.9");
	expect(second[1], "", "127.0.0.9");
	expect(second[1], "192.0.2.7", "192.0.2.7");
	for (int i = 0; i < 2; i++) {
		close(first[i]);
		close(second[i]);
	}
	hang_up(&line);
}

/* Only the host itself has loopback addresses, so a stranger is made from a pair. */
TEST(forwarded_address_from_a_remote_peer_is_ignored)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX,
				   .sun_path = "\0"
					       "203.0.113.9#test"};
	int pair[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	assert_int_equal(bind(pair[0], (struct sockaddr *)&name, sizeof(name)), 0);
	expect(pair[1], "", "203.0.113.9");
	expect(pair[1], "127.0.0.1", "203.0.113.9");
	close(pair[0]);
	close(pair[1]);
}
