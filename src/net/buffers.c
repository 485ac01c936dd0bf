/* SPDX-License-Identifier: MIT */
#include "net/buffers.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/memory/memory.h"
#include "base/number.h"

enum {
	BUFFER_BYTES_MIN = 16 * 1024,
	/* Buffers grow slowly with the cap, because the number of connections grows too. */
	BUFFER_DIVISOR = 2048,
	/* The kernel has offered a window of this size before the connection is accepted. */
	FIRST_WINDOW_BYTES = 64 * 1024,
	/* One receive buffer takes at most this fraction of the cap. */
	RECEIVE_DIVISOR = 16,
	/* Many hosts grant a process no more than 416 KiB (net.core.rmem_max). A link that may have
	 * much more is left to the kernel. */
	RECEIVE_BYTES_MAX = 1024 * 1024,
};

static uint64_t cap_bytes(void)
{
	return ary_memory_default_cap(ARY_MEMORY_CONNECTIONS);
}

/* Ignores errors, because the connection works without the option. */
static void set_option(int fd, int level, int name, size_t bytes)
{
	const int value = (int)bytes;

	(void)setsockopt(fd, level, name, &value, sizeof(value));
}

size_t ary_buffers_fit(size_t wanted_bytes)
{
	uint64_t units = ary_max_u64(cap_bytes() / BUFFER_DIVISOR / BUFFER_BYTES_MIN, 1);

	return (size_t)ary_min_u64(wanted_bytes, units * BUFFER_BYTES_MIN);
}

/* The bandwidth is the cap a second. */
size_t ary_buffers_receive_bytes(uint32_t rtt_us)
{
	uint64_t cap = cap_bytes();

	if (cap == UINT64_MAX)
		return 0;
	uint64_t bytes = FIRST_WINDOW_BYTES +
			 ary_min_u64(cap / 1000000 * rtt_us, cap / RECEIVE_DIVISOR);
	return bytes <= RECEIVE_BYTES_MAX ? (size_t)bytes : 0;
}

void ary_buffers_bound_tcp(int fd)
{
	struct tcp_info info;
	socklen_t size = sizeof(info);

	if (cap_bytes() == UINT64_MAX || getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
		return;
	set_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, ary_buffers_fit(INT32_MAX));
	size_t bytes = ary_buffers_receive_bytes(info.tcpi_rtt);
	if (bytes == 0)
		return;
	/* The kernel doubles SO_RCVBUF and SO_SNDBUF. */
	set_option(fd, SOL_SOCKET, SO_RCVBUF, bytes / 2);
	set_option(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP, bytes);
}

void ary_buffers_bound_pair(const int ends[2])
{
	for (int i = 0; i < 2 && cap_bytes() != UINT64_MAX; i++)
		set_option(ends[i], SOL_SOCKET, SO_SNDBUF, ary_buffers_fit(INT32_MAX) / 2);
}
