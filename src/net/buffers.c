/* SPDX-License-Identifier: MIT */
#include "net/buffers.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/memory/memory.h"
#include "base/number.h"
#include "net/socket.h"

#ifndef SO_BUF_LOCK
#define SO_BUF_LOCK (-1) /* an option that no kernel has */
#endif

enum {
	BUFFER_BYTES_MIN = 16 * 1024,
	/* Buffers grow slowly with the cap, because the number of connections grows too. */
	BUFFER_DIVISOR = 2048,
	/* By default, the kernel offers a window of this size before a connection is accepted. */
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

/* Returns false if the kernel lacks the option. The connection works without it. */
static bool set_option(int fd, int level, int name, size_t bytes)
{
	const int value = (int)bytes;

	return setsockopt(fd, level, name, &value, sizeof(value)) == 0;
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

/* SO_RCVBUF also locks the size. With that lock, TCP would negotiate no window scaling, and a
 * distant client could never get a large window. */
void ary_buffers_bound_listener(int listen_fd)
{
	if (cap_bytes() == UINT64_MAX || !set_option(listen_fd, SOL_SOCKET, SO_BUF_LOCK, 0))
		return;
	set_option(listen_fd, SOL_SOCKET, SO_RCVBUF, ary_buffers_fit(FIRST_WINDOW_BYTES / 2));
	set_option(listen_fd, SOL_SOCKET, SO_BUF_LOCK, 0);
}

/* Returns by how much the listener has shrunk the first window of FD. A buffer below the offered
 * window would drop packets. */
static size_t shrunk_bytes(int fd)
{
	int bytes = FIRST_WINDOW_BYTES;
	socklen_t size = sizeof(bytes);

	(void)getsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, &size);
	return (size_t)ary_less_u64(FIRST_WINDOW_BYTES, (uint64_t)bytes);
}

void ary_buffers_bound_tcp(int fd)
{
	if (cap_bytes() == UINT64_MAX)
		return;
	set_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, ary_buffers_fit(INT32_MAX));
	size_t bytes = ary_buffers_receive_bytes(ary_net_tcp_info(fd).tcpi_rtt);
	if (bytes == 0)
		return;
	bytes -= shrunk_bytes(fd);
	/* The kernel doubles SO_RCVBUF and SO_SNDBUF. */
	set_option(fd, SOL_SOCKET, SO_RCVBUF, bytes / 2);
	set_option(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP, bytes);
}

void ary_buffers_bound_pair(int fd)
{
	if (cap_bytes() != UINT64_MAX)
		set_option(fd, SOL_SOCKET, SO_SNDBUF, ary_buffers_fit(INT32_MAX) / 2);
}

bool ary_buffers_widen_pair(int fd)
{
	return cap_bytes() != UINT64_MAX &&
	       set_option(fd, SOL_SOCKET, SO_SNDBUF, ARY_BUFFERS_WIDE_BYTES / 2);
}
