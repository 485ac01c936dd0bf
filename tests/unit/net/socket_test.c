/* SPDX-License-Identifier: MIT */
/* Promise: addresses are parsed unambiguously, and a listener reports the address that it has
 * bound. */
/* Tier: asan */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/test.h"
#include "net/socket.h"

TEST(port_host_port_and_bracketed_ipv6_addresses_are_parsed)
{
	static const struct {
		const char *text;
		const char *host;
		uint16_t port;
	} rows[] = {
		{"4000", "127.0.0.1", 4000},
		{"0", "127.0.0.1", 0},
		{":8080", "127.0.0.1", 8080},
		{"65535", "127.0.0.1", 65535},
		{"0.0.0.0:80", "0.0.0.0", 80},
		{"localhost:8080", "localhost", 8080},
		{"my-host.example.org:1", "my-host.example.org", 1},
		{"[::1]:4000", "::1", 4000},
		{"[::]:0", "::", 0},
		{"[fe80::1%lo]:1", "fe80::1%lo", 1},
		{"[localhost]:1", "localhost", 1},
		{"a23456789012345678901234567890123456789012345678901234567890123:1",
		 "a23456789012345678901234567890123456789012345678901234567890123", 1},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_address address = {0};
		struct ary_error err;

		if (ary_address_parse(rows[i].text, &address, &err) != ARY_OK)
			fail_msg("%s: %s", rows[i].text, err.text);
		assert_string_equal(address.host, rows[i].host);
		assert_int_equal(address.port, rows[i].port);
	}
}

TEST(malformed_address_is_refused)
{
	static const char *const texts[] = {
		"",
		":",
		"::80",
		":x",
		"[]:80",
		"host",
		"host:",
		"host:http",
		"host:-1",
		"host:+1",
		"host:65536",
		"65536",
		"-1",
		"host:080",
		"host: 80",
		"ho st:80",
		" host:80",
		"::1",
		"::1:80",
		"[::1]",
		"[::1]80",
		"[::1]:",
		"[::1",
		"[::1]:80x",
		"http://host:80",
		"host/x:80",
		"a:b:80",
		"h\nost:1",
		"h\xc3\xb6st:1",
		"h\x7f:1",
		"18446744073709551617",
		"a234567890123456789012345678901234567890123456789012345678901234:1",
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		struct ary_address address = {.host = "untouched", .port = 7};
		struct ary_error err = {0};

		if (ary_address_parse(texts[i], &address, &err) != ARY_INVALID)
			fail_msg("'%s' is not refused", texts[i]);
		assert_int_equal(err.status, ARY_INVALID);
		assert_true(strlen(err.text) > 0);
		assert_string_equal(address.host, "untouched");
		assert_int_equal(address.port, 7);
	}
}

TEST(loopback_addresses_are_recognized)
{
	static const char *const near[] = {
		"127.0.0.1", "127.255.255.254", "::1", "0:0:0:0:0:0:0:1", "localhost", "LocalHost",
	};
	static const char *const far[] = {
		"0.0.0.0",     "::",  "128.0.0.1", "126.255.255.255",
		"10.0.0.1",    "::2", "fe80::1",   "localhost.example.org",
		"example.org",
	};
	struct ary_address address = {0};

	for (size_t i = 0; i < sizeof(near) / sizeof(near[0]); i++) {
		snprintf(address.host, sizeof(address.host), "%s", near[i]);
		assert_true(ary_address_is_loopback(&address));
	}
	for (size_t i = 0; i < sizeof(far) / sizeof(far[0]); i++) {
		snprintf(address.host, sizeof(address.host), "%s", far[i]);
		assert_false(ary_address_is_loopback(&address));
	}
}

/* Listens on HOST:PORT; answers the descriptor, and where in BOUND. */
static int listen_on(const char *host, uint16_t port, struct ary_address *bound)
{
	struct ary_address address = {.port = port};
	struct ary_error err;
	int fd = -1;

	snprintf(address.host, sizeof(address.host), "%s", host);
	if (ary_net_listen(&address, &fd, bound, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return fd;
}

static int connect_to(uint16_t port)
{
	struct sockaddr_in peer = {
		.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr = {htonl(INADDR_LOOPBACK)},
	};
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_true(fd >= 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&peer, sizeof(peer)), 0);
	return fd;
}

static int accept_from(int fd)
{
	struct pollfd waiting = {.fd = fd, .events = POLLIN};
	int accepted;

	assert_int_equal(poll(&waiting, 1, 10000), 1);
	accepted = accept(fd, NULL, NULL);
	assert_true(accepted >= 0);
	return accepted;
}

TEST(listen_on_port_0_returns_a_working_port)
{
	struct ary_address bound = {0};
	int fd = listen_on("127.0.0.1", 0, &bound);
	int client;

	assert_string_equal(bound.host, "127.0.0.1");
	assert_int_not_equal(bound.port, 0);
	assert_true(ary_address_is_loopback(&bound));
	client = connect_to(bound.port);
	ary_net_close(accept_from(fd));
	ary_net_close(client);
	ary_net_close(fd);
}

TEST(refusing_listener_keeps_its_backlog)
{
	struct ary_address bound = {0};
	int fd = listen_on("127.0.0.1", 0, &bound);
	int early = connect_to(bound.port);
	int late = socket(AF_INET, SOCK_STREAM, 0);
	const struct sockaddr_in to = {.sin_family = AF_INET,
				       .sin_port = htons(bound.port),
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};

	if (!ary_net_refuse(fd))
		test_skip_case("this kernel lacks SO_BINDTOIFINDEX");
	assert_int_equal(connect(late, (const struct sockaddr *)&to, sizeof(to)), -1);
	assert_int_equal(errno, ECONNREFUSED);
	ary_net_close(accept_from(fd));
	ary_net_close(late);
	ary_net_close(early);
	ary_net_close(fd);
}

TEST(listening_socket_is_nonblocking_and_close_on_exec)
{
	struct ary_address bound;
	int fd = listen_on("127.0.0.1", 0, &bound);

	assert_int_equal(accept(fd, NULL, NULL), -1);
	assert_true(errno == EAGAIN || errno == EWOULDBLOCK);
	assert_true((fcntl(fd, F_GETFD) & FD_CLOEXEC) != 0);
	ary_net_close(fd);
}

TEST(listen_on_localhost_reports_a_numeric_loopback_address)
{
	struct ary_address bound = {0};
	int fd = listen_on("localhost", 0, &bound);

	assert_true(ary_address_is_loopback(&bound));
	assert_string_not_equal(bound.host, "localhost");
	ary_net_close(fd);
}

static bool has_ipv6(void)
{
	struct sockaddr_in6 self = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
	int fd = socket(AF_INET6, SOCK_STREAM, 0);
	bool has = fd >= 0 && bind(fd, (struct sockaddr *)&self, sizeof(self)) == 0;

	ary_net_close(fd);
	return has;
}

TEST(ipv6_listener_does_not_claim_the_ipv4_port)
{
	struct ary_address bound = {0};
	struct ary_address other;
	int v4;
	int v6;

	if (!has_ipv6())
		test_skip_case("this host has no IPv6");
	v4 = listen_on("0.0.0.0", 0, &other);
	v6 = listen_on("::", other.port, &bound);
	assert_string_equal(bound.host, "::");
	assert_int_equal(bound.port, other.port);
	ary_net_close(v6);
	ary_net_close(v4);
}

TEST(wildcard_listener_accepts_ipv4_and_ipv6)
{
	struct sockaddr_in6 self = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
	struct ary_address bound = {0};
	struct ary_error err;
	int fd = listen_on("0.0.0.0", 0, &bound);
	int client;

	ary_net_close(fd);
	assert_int_equal(ary_net_listen_wildcard(bound.port, &fd, &err), ARY_OK);
	client = connect_to(bound.port);
	ary_net_close(accept_from(fd));
	ary_net_close(client);
	if (has_ipv6()) {
		client = socket(AF_INET6, SOCK_STREAM, 0);
		self.sin6_port = htons(bound.port);
		assert_int_equal(connect(client, (struct sockaddr *)&self, sizeof(self)), 0);
		ary_net_close(accept_from(fd));
		ary_net_close(client);
	}
	ary_net_close(fd);
}

TEST(listen_on_a_port_in_use_fails_with_the_address_in_the_error)
{
	struct ary_address bound;
	struct ary_address unused = {.host = "untouched"};
	int fd = listen_on("127.0.0.1", 0, &bound);
	int second = -1;
	char port[8];
	struct ary_error err = {0};

	assert_int_equal(ary_net_listen(&bound, &second, &unused, &err), ARY_IO);
	assert_int_equal(err.os_errno, EADDRINUSE);
	snprintf(port, sizeof(port), ":%u", (unsigned)bound.port);
	assert_non_null(strstr(err.text, "127.0.0.1"));
	assert_non_null(strstr(err.text, port));
	assert_int_equal(second, -1);
	assert_string_equal(unused.host, "untouched");
	ary_net_close(fd);
}

TEST(port_in_time_wait_can_be_bound_again)
{
	struct ary_address bound;
	int fd = listen_on("127.0.0.1", 0, &bound);
	int client = connect_to(bound.port);
	int accepted = accept_from(fd);

	/* The listening side closes first, so that its port lingers in TIME_WAIT. */
	ary_net_close(accepted);
	ary_net_close(fd);
	ary_net_close(client);
	fd = listen_on("127.0.0.1", bound.port, &bound);
	ary_net_close(fd);
}

TEST(listen_on_a_non_local_address_fails)
{
	/* From the range for documentation (RFC 5737), and on an interface that no host has. */
	static const char *const hosts[] = {"192.0.2.1", "fe80::1%no/interface"};

	for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
		struct ary_address address = {0};
		struct ary_address bound;
		struct ary_error err = {0};
		int fd = -1;

		snprintf(address.host, sizeof(address.host), "%s", hosts[i]);
		assert_int_equal(ary_net_listen(&address, &fd, &bound, &err), ARY_IO);
		assert_non_null(strstr(err.text, hosts[i]));
		assert_int_equal(fd, -1);
	}
}

TEST(shutdown_ends_both_directions)
{
	int ends[2];
	char byte;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	ary_net_shutdown(ends[0]);
	assert_int_equal(read(ends[0], &byte, 1), 0);
	assert_int_equal(read(ends[1], &byte, 1), 0);
	ary_net_shutdown(ends[0]);
	ary_net_close(ends[0]);
	ary_net_close(ends[1]);
	ary_net_close(-1);
}

TEST(write_shutdown_still_allows_reading)
{
	int ends[2];
	size_t sent;
	char got[3];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	assert_true(ary_net_send_some(ends[0], "abc", 3, &sent));
	assert_int_equal(sent, 3);
	ary_net_shutdown_write(ends[0]);
	assert_int_equal(read(ends[1], got, 3), 3);
	assert_memory_equal(got, "abc", 3);
	assert_int_equal(read(ends[1], got, 3), 0);
	assert_false(ary_net_send_some(ends[0], "abc", 3, &sent));
	assert_int_equal(write(ends[1], "x", 1), 1);
	assert_int_equal(read(ends[0], got, 3), 1);
	ary_net_close(ends[0]);
	ary_net_close(ends[1]);
}

/* What was sent is there to be read before the end is. */
TEST(eof_is_reported_after_pending_data_is_read)
{
	int ends[2];
	char byte;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	assert_false(ary_net_is_at_eof(ends[0]));
	assert_int_equal(write(ends[1], "x", 1), 1);
	assert_int_equal(shutdown(ends[1], SHUT_WR), 0);
	assert_false(ary_net_is_at_eof(ends[0]));
	assert_int_equal(read(ends[0], &byte, 1), 1);
	assert_true(ary_net_is_at_eof(ends[0]));
	assert_false(ary_net_is_at_eof(ends[1]));
	ary_net_close(ends[0]);
	assert_true(ary_net_is_at_eof(ends[1]));
	ary_net_close(ends[1]);
}

/* The second client comes because valgrind, which keeps such limits by itself, closes the first. */
TEST(accept_returns_a_pending_connection_as_a_nonblocking_socket)
{
	struct ary_address bound;
	int fd = listen_on("127.0.0.1", 0, &bound);
	struct pollfd waiting = {.fd = fd, .events = POLLIN};
	struct rlimit limit;
	struct rlimit none = {0};
	int accepted = -1;
	int clients[2];

	assert_int_equal(ary_net_accept(fd, &accepted), ARY_NOT_FOUND);
	clients[0] = connect_to(bound.port);
	assert_int_equal(poll(&waiting, 1, 10000), 1);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	none.rlim_max = limit.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
	assert_int_equal(ary_net_accept(fd, &accepted), ARY_BUSY);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	clients[1] = connect_to(bound.port);
	assert_int_equal(poll(&waiting, 1, 10000), 1);
	assert_int_equal(ary_net_accept(fd, &accepted), ARY_OK);
	assert_true(fcntl(accepted, F_GETFL) & O_NONBLOCK);
	assert_true(fcntl(accepted, F_GETFD) & FD_CLOEXEC);
	ary_net_close(accepted);
	ary_net_close(clients[0]);
	ary_net_close(clients[1]);
	ary_net_close(fd);
}

TEST(descriptor_limit_is_raised_to_the_hard_one)
{
	struct rlimit before;
	struct rlimit limit;

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	limit = (struct rlimit){.rlim_cur = 20, .rlim_max = before.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_true(ary_net_raise_fd_limit() == before.rlim_max);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_true(limit.rlim_cur == before.rlim_max);
	assert_true(ary_net_raise_fd_limit() == before.rlim_max);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
}
