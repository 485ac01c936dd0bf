/* SPDX-License-Identifier: MIT */
/* Bounds the kernel's socket buffers while memory is short. A cgroup is charged for the buffers of
 * socket pairs, and with cgroup v2 also for those of TCP. Left alone, the kernel gives a stalled
 * client several MiB. While memory is ample, only ary_buffers_restrain changes anything.
 *
 * Measured KiB for each client on loopback, as heap + kernel + TCP buffers, without the bodies.
 * The sources are RssAnon, a cgroup's memory.kmem.usage_in_bytes, and `ss -m`.
 *
 *   client                                 plain            TLS
 *   in the handshake                                        18 + 1 + 0
 *   idle                                   32 + 1 + 0       44 + 6 + 0
 *   idle watcher                           1 + 1 + 0        13 + 8 + 0
 *   stalled download                       21 + 2 + 3,877   97 + 200 + 269
 *   ... while memory is short              29 + 2 + 36      58 + 24 + 35
 *   sends while the server does not read   14 + 2 + 128     43 + 227 + 467
 *   ... while memory is short              17 + 2 + 24      61 + 20 + 32
 *
 * Threads: any.
 * Limits: a socket keeps its bounds when the cap changes. Bytes that are sent but unacknowledged
 * have no bound, so that a download fills a distant link. meter.h bounds the sum of all
 * sockets. */
#ifndef ARY_NET_BUFFERS_H
#define ARY_NET_BUFFERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ARY_BUFFERS_WIDE_BYTES = 256 * 1024, ARY_BUFFERS_RESTRAINED_BYTES = 128 * 1024 };

/* Returns the size for one buffer of one connection: WANTED_BYTES, or less while memory is short.
 * It is never lowered below 16 KiB, which is one TLS record. */
size_t ary_buffers_fit(size_t wanted_bytes);

/* Returns the receive buffer for a link with a round trip of RTT_US. It is a bandwidth-delay
 * product, so only distant clients get a large buffer. 0: the kernel tunes the buffer. */
size_t ary_buffers_receive_bytes(uint32_t rtt_us);

/* Shrinks the window that the kernel offers in the handshake. FD is a listener, or a TCP socket
 * that is about to connect. Needs Linux 5.14. */
void ary_buffers_bound_first_window(int fd);

/* Bounds the unsent and the unread bytes of FD, a connected TCP socket. */
void ary_buffers_bound_tcp(int fd);

/* Bounds FD, a TCP socket or one end of a pair that was opened while memory was ample, to about
 * ARY_BUFFERS_RESTRAINED_BYTES. */
void ary_buffers_restrain(int fd);

/* Bounds the bytes that FD, one end of a socket pair, has sent and the other end has not read. If
 * there are more already, FD takes nothing until they fit. */
void ary_buffers_bound_pair(int fd);

/* Raises that bound to ARY_BUFFERS_WIDE_BYTES. The caller limits the number of such sockets. False:
 * nothing has changed, because memory is ample. */
bool ary_buffers_widen_pair(int fd);

#endif
