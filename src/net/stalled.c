/* SPDX-License-Identifier: MIT */
#include "net/stalled.h"

#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/memory/memory.h"
#include "env/thread.h"
#include "net/socket.h"

enum {
	/* Stalled sockets get this fraction of the cap. The rest is for the connections' heap. */
	SHARE_DIVISOR = 6,
	CHECK_MS = 200,
	/* Checks are rarer with many sockets, so that they take less than 1 % of one CPU. */
	SOCKETS_PER_MS = 4,
};

static struct ary_mutex lock = ARY_MUTEX_INIT; /* guards `sockets` and `check_due_ms` */
static TAILQ_HEAD(socket_list, ary_tracked_socket) sockets = TAILQ_HEAD_INITIALIZER(sockets);
static uint64_t check_due_ms;

void ary_stalled_track(struct ary_tracked_socket *tracked, int fd)
{
	tracked->fd = fd;
	tracked->is_tracked = true;
	ary_mutex_lock(&lock);
	TAILQ_INSERT_TAIL(&sockets, tracked, link);
	ary_mutex_unlock(&lock);
}

void ary_stalled_untrack(struct ary_tracked_socket *tracked)
{
	if (!tracked->is_tracked)
		return;
	ary_mutex_lock(&lock);
	TAILQ_REMOVE(&sockets, tracked, link);
	ary_mutex_unlock(&lock);
	tracked->is_tracked = false;
}

/* Returns what a cgroup is charged for the queues of FD. 0: they are empty, or FD is not
 * stalled. */
static uint64_t stalled_bytes(int fd)
{
	uint32_t memory[SK_MEMINFO_VARS] = {0};
	socklen_t size = sizeof(memory);

	(void)getsockopt(fd, SOL_SOCKET, SO_MEMINFO, memory, &size);
	uint64_t bytes = (uint64_t)memory[SK_MEMINFO_RMEM_ALLOC] + memory[SK_MEMINFO_WMEM_QUEUED];
	if (bytes == 0)
		return 0;
	const struct tcp_info info = ary_net_tcp_info(fd);
	if (info.tcpi_last_data_sent < ARY_STALLED_MS || info.tcpi_last_data_recv < ARY_STALLED_MS)
		return 0;
	return bytes + memory[SK_MEMINFO_FWD_ALLOC];
}

/* Unlike a shutdown, a connect to AF_UNSPEC frees both queues at once. */
static bool disconnect(int fd)
{
	const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};

	return connect(fd, &nowhere, sizeof(nowhere)) == 0;
}

static unsigned evict_locked(uint64_t room_bytes, uint64_t now_ms) ARY_REQUIRES(&lock)
{
	const struct ary_tracked_socket *tracked = TAILQ_FIRST(&sockets);
	unsigned count = 0, evicted = 0;

	for (; tracked != NULL; tracked = TAILQ_NEXT(tracked, link), count++) {
		uint64_t bytes = stalled_bytes(tracked->fd);

		if (bytes <= room_bytes)
			room_bytes -= bytes;
		else
			evicted += disconnect(tracked->fd);
	}
	check_due_ms = now_ms + CHECK_MS + count / SOCKETS_PER_MS;
	return evicted;
}

unsigned ary_stalled_evict(uint64_t now_ms)
{
	uint64_t cap = ary_memory_cap(ARY_MEMORY_CONNECTIONS);

	if (cap == UINT64_MAX)
		return 0;
	ary_mutex_lock(&lock);
	unsigned evicted = now_ms >= check_due_ms ? evict_locked(cap / SHARE_DIVISOR, now_ms) : 0;
	ary_mutex_unlock(&lock);
	return evicted;
}
