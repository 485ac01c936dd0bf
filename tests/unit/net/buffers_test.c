/* SPDX-License-Identifier: MIT */
/* Promise: while memory is short, the kernel holds little for a peer that does not read, also with
 * --connections-max. A distant client gets a larger window. Ample memory changes nothing. */
/* Tier: asan */
#include "net/buffers.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/memory/memory.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"

enum { KIB = 1024 };

static int make_short(void **state)
{
	(void)state;
	ary_memory_set_limit(64 << 20, ARY_MEMORY_OPTION_CONNECTIONS);
	(void)ary_memory_set_index_bytes(33 << 20);
	return 0;
}

EACH(make_short, NULL);

/* Returns how many bytes FD takes without waiting. */
static size_t fill(int fd)
{
	static const char bytes[4 * KIB];
	size_t total = 0, sent;

	while (ary_net_send_some(fd, bytes, sizeof(bytes), &sent) && sent > 0)
		total += sent;
	return total;
}

TEST(buffer_sizes_depend_on_round_trip_time_and_memory_limit)
{
	assert_int_equal(ary_buffers_fit(64 * KIB), 16 * KIB);
	assert_in_range(ary_buffers_receive_bytes(100), 64 * KIB, 130 * KIB);
	assert_in_range(ary_buffers_receive_bytes(100000), 400 * KIB, 512 * KIB);
	ary_memory_set_limit(256 << 20, 0);
	assert_int_equal(ary_buffers_receive_bytes(100000), 0);
	ary_memory_set_limit(1 << 30, 0);
	assert_int_equal(ary_buffers_receive_bytes(100), 0);
	assert_int_equal(ary_buffers_fit(256 * KIB), 256 * KIB);
}

TEST(bounded_socket_pair_buffers_about_one_tls_record)
{
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	ary_buffers_bound_pair(ends[0]);
	assert_in_range(fill(ends[0]), 1, 20 * KIB);
	ary_net_close(ends[0]);
	ary_net_close(ends[1]);
}

struct link {
	int client;
	int fd;
};

static void open_link(struct link *link)
{
	const struct ary_address address = {.host = "127.0.0.1"};
	struct ary_address bound;
	int listen_fd;

	assert_int_equal(ary_net_listen(&address, &listen_fd, &bound, NULL), ARY_OK);
	ary_buffers_bound_first_window(listen_fd);
	link->client = wire_open(bound.port);
	while (ary_net_accept(listen_fd, &link->fd) != ARY_OK)
		continue;
	ary_net_close(listen_fd);
	ary_buffers_bound_tcp(link->client);
	ary_buffers_bound_tcp(link->fd);
}

static void close_link(struct link *link)
{
	wire_close(link->client);
	ary_net_close(link->fd);
}

TEST(tcp_connection_buffers_at_most_600_kib_and_keeps_window_scaling)
{
	struct link link;

	open_link(&link);
	assert_in_range(fill(link.fd), 1, 600 * KIB);
	assert_int_not_equal(ary_net_tcp_info(link.fd).tcpi_rcv_wscale, 0);
	close_link(&link);
}
