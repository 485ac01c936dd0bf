/* SPDX-License-Identifier: MIT */
/* Client eviction: keeps the TCP buffers of all stalled clients within a share of the cap of
 * connections. buffers.h bounds each socket, but full buffers for every client would not fit.
 *
 * A socket is stalled if no data has moved in either direction for ARY_STALLED_MS. The sockets are
 * global, as the cap is.
 *
 * If all clients of a full 64 MiB stall at once and in both directions, their TCP buffers reach
 * 6 MiB until they count as stalled.
 *
 * Threads: any.
 * Limits: the sockets are sampled, so a burst of clients exceeds the share until the next check. A
 * closed socket is not counted, although the kernel may still try to send its last bytes. */
#ifndef ARY_NET_STALLED_H
#define ARY_NET_STALLED_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

enum { ARY_STALLED_MS = 1000 };

/* A client's socket, embedded in its owner. All zero: not tracked. */
struct ary_tracked_socket {
	TAILQ_ENTRY(ary_tracked_socket) link;
	int fd;
	bool is_tracked;
};

/* Borrows TRACKED and FD until ary_stalled_untrack. A socket other than TCP never stalls. */
void ary_stalled_track(struct ary_tracked_socket *tracked, int fd);

/* Does nothing if TRACKED is not tracked. */
void ary_stalled_untrack(struct ary_tracked_socket *tracked);

/* If a check is due at NOW_MS, resets the youngest stalled connections until the others fit. Their
 * descriptors stay open, and their owners see a broken connection. Returns their number. */
unsigned ary_stalled_evict(uint64_t now_ms);

#endif
