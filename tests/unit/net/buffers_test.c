/* SPDX-License-Identifier: MIT */
/* Promise: while memory is short, the kernel holds little for a peer that does not read, also with
 * --connections-max. A distant client gets a larger window. Ample memory changes nothing. */
/* Tier: asan */
#include "net/buffers.h"

#include <sys/socket.h>

#include "base/memory/memory.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/socket.h"

enum { KIB = 1024 };

static int make_short(void **state)
{
	(void)state;
	ary_memory_set_limit(64 << 20, 1U << ARY_MEMORY_CONNECTIONS);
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

TEST(sizes_follow_the_distance_and_the_cap)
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

TEST(a_pair_holds_one_record)
{
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	ary_buffers_bound_pair(ends);
	for (int i = 0; i < 2; i++)
		assert_in_range(fill(ends[i]), 1, 20 * KIB);
	ary_net_close(ends[0]);
	ary_net_close(ends[1]);
}

TEST(a_connection_holds_little)
{
	const struct ary_address address = {.host = "127.0.0.1"};
	struct ary_address bound;
	int listen_fd, fd;

	assert_int_equal(ary_net_listen(&address, &listen_fd, &bound, NULL), ARY_OK);
	int client = wire_open(bound.port);
	while (ary_net_accept(listen_fd, &fd) != ARY_OK)
		continue;
	ary_buffers_bound_tcp(client);
	ary_buffers_bound_tcp(fd);
	assert_in_range(fill(fd), 1, 600 * KIB);
	wire_close(client);
	ary_net_close(fd);
	ary_net_close(listen_fd);
}
