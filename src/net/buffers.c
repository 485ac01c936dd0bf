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
	/* By default, the kernel offers a window of this size before a connection is accepted. */
	FIRST_WINDOW_BYTES = 64 * 1024,
	/* A distant client gets a receive buffer for a bandwidth of so many caps a second. */
	CAPS_PER_SECOND = 16,
	/* Many hosts grant a process no more than 416 KiB (net.core.rmem_max). A link that may have
	 * much more is left to the kernel. */
	RECEIVE_BYTES_MAX = 1024 * 1024,
};

/* Returns false if the kernel lacks the option. The connection works without it. */
static bool set_option(int fd, int level, int name, size_t bytes)
{
	const int value = (int)bytes;

	return setsockopt(fd, level, name, &value, sizeof(value)) == 0;
}

size_t ary_buffers_fit(size_t wanted_bytes)
{
	uint64_t units = ary_memory_cap(ARY_MEMORY_SOCKET_SEND) / BUFFER_BYTES_MIN;

	return (size_t)ary_min_u64(wanted_bytes, units * BUFFER_BYTES_MIN);
}

size_t ary_buffers_receive_bytes(uint32_t rtt_us)
{
	uint64_t cap = ary_memory_cap(ARY_MEMORY_SOCKET_RECEIVE);

	if (cap == UINT64_MAX)
		return 0;
	uint64_t bytes = FIRST_WINDOW_BYTES +
			 ary_min_u64(cap * CAPS_PER_SECOND / 1000000 * rtt_us, cap);
	return bytes <= RECEIVE_BYTES_MAX ? (size_t)bytes : 0;
}

/* SO_RCVBUF also locks the size. With that lock, TCP would negotiate no window scaling, and a
 * distant client could never get a large window. */
void ary_buffers_bound_first_window(int fd)
{
	if (!ary_memory_is_short() || !set_option(fd, SOL_SOCKET, SO_BUF_LOCK, 0))
		return;
	set_option(fd, SOL_SOCKET, SO_RCVBUF, ary_buffers_fit(FIRST_WINDOW_BYTES / 2));
	set_option(fd, SOL_SOCKET, SO_BUF_LOCK, 0);
}

/* Returns by how much the first window of FD was shrunk. A buffer below the offered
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
	if (!ary_memory_is_short())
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

/* A small receive buffer is left alone, because it would no longer grow for a distant client. */
void ary_buffers_restrain(int fd)
{
	int received = 0;
	socklen_t size = sizeof(received);

	if (!set_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, ARY_BUFFERS_RESTRAINED_BYTES)) {
		set_option(fd, SOL_SOCKET, SO_SNDBUF, ARY_BUFFERS_RESTRAINED_BYTES / 2);
		return;
	}
	(void)getsockopt(fd, SOL_SOCKET, SO_RCVBUF, &received, &size);
	if (received > 2 * ARY_BUFFERS_RESTRAINED_BYTES)
		set_option(fd, SOL_SOCKET, SO_RCVBUF, ARY_BUFFERS_RESTRAINED_BYTES);
}

void ary_buffers_bound_pair(int fd)
{
	if (ary_memory_is_short())
		set_option(fd, SOL_SOCKET, SO_SNDBUF, ary_buffers_fit(INT32_MAX) / 2);
}

bool ary_buffers_widen_pair(int fd)
{
	return ary_memory_is_short() &&
	       set_option(fd, SOL_SOCKET, SO_SNDBUF, ARY_BUFFERS_WIDE_BYTES / 2);
}
