/* SPDX-License-Identifier: MIT */
/* Thin wrappers of BSD sockets. src/net is the transport layer below HTTP and Raft: sockets, an
 * epoll poller, TLS termination, and the links between nodes. Higher layers use this header instead
 * of <sys/socket.h> and <netdb.h>. Listening and accepted sockets begin as non-blocking and
 * close-on-exec, and no send raises SIGPIPE. */
#ifndef ARY_NET_SOCKET_H
#define ARY_NET_SOCKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

enum { ARY_ADDRESS_BYTES = 64 };

/* An address to listen on or connect to, from HOST:PORT, [HOST]:PORT or PORT. */
struct ary_address {
	char host[ARY_ADDRESS_BYTES]; /* numeric or a name, without brackets; never empty */
	uint16_t port;		      /* 0: the system chooses */
};

/* Parses TEXT as an address. For PORT or :PORT alone, the host is 127.0.0.1. Fails with INVALID;
 * ERR then says what is wrong. */
ARY_MUST_CHECK enum ary_status ary_address_parse(const char *text, struct ary_address *out,
						 struct ary_error *err);

/* Whether ADDRESS is a loopback address (127.0.0.0/8, ::1, localhost). */
bool ary_address_is_loopback(const struct ary_address *address);

/* Opens a non-blocking, close-on-exec TCP socket that listens on ADDRESS, with SO_REUSEADDR and a
 * backlog of 1024. *FD_OUT is its descriptor; returns owned. *BOUND_OUT is the address that it is
 * bound to (numeric, with the real port). IO: the text names the address and the reason. BUSY: no
 * more descriptors. */
ARY_MUST_CHECK enum ary_status ary_net_listen(const struct ary_address *address, int *fd_out,
					      struct ary_address *bound_out, struct ary_error *err);

/* As ary_net_listen, on PORT of the wildcard address, for both IPv4 and IPv6. */
ARY_MUST_CHECK enum ary_status ary_net_listen_wildcard(uint16_t port, int *fd_out,
						       struct ary_error *err);

/* Accepts the next waiting connection of LISTEN_FD, as a non-blocking, close-on-exec socket.
 * Returns owned. NOT_FOUND: no connection is waiting. BUSY: the system cannot accept one now, for
 * example because descriptors or memory are used up. */
ARY_MUST_CHECK enum ary_status ary_net_accept(int listen_fd, int *fd_out);

/* Makes LISTEN_FD refuse new connections, but keep its backlog and the handshakes in progress. A
 * close would reset these. False: the kernel cannot do that, as Linux before 5.7. */
ARY_MUST_CHECK bool ary_net_refuse(int listen_fd);

void ary_net_close(int fd);

/* Switches the accepted socket FD to blocking mode. */
void ary_net_set_blocking(int fd);

/* Shuts down both directions of socket FD without closing it. Reads then return EOF. */
void ary_net_shutdown(int fd);

/* Shuts down the receiving direction of socket FD (SHUT_RD). */
void ary_net_shutdown_read(int fd);

/* Half-closes socket FD (SHUT_WR). Its peer sees EOF, and may go on sending. */
void ary_net_shutdown_write(int fd);

/* Sends as many of the SIZE bytes at DATA as socket FD takes without waiting. *SENT_OUT is their
 * number, which may be 0. False: the connection is broken. */
ARY_MUST_CHECK bool ary_net_send_some(int fd, const void *data, size_t size, size_t *sent_out);

/* Reads and discards what has arrived on socket FD, up to some MiB. If bytes are left unread when a
 * socket is closed, the peer can lose the last bytes that were sent to it. */
void ary_net_discard(int fd);

/* Closes socket FD with a TCP reset, which drops unsent data. The peer sees a broken connection. */
void ary_net_reset(int fd);

/* Makes a later close of socket FD act as ary_net_reset. */
void ary_net_reset_on_close(int fd);

/* Returns a duplicate of the socket descriptor FD, which the caller owns. Returns -1 if the process
 * is out of descriptors. */
int ary_net_duplicate(int fd);

/* Makes descriptor FD refer to the socket of WITH_FD instead of its own (dup3). False on
 * failure. */
ARY_MUST_CHECK bool ary_net_replace(int fd, int with_fd);

/* Opens two non-blocking sockets that are connected to each other. The caller owns both ENDS. Fails
 * with BUSY if the process is out of descriptors. */
ARY_MUST_CHECK enum ary_status ary_net_open_pair(int ends[2], struct ary_error *err);

struct sockaddr;

/* Returns a socket, owned, that can connect to *ADDRESS_OUT without a network or a listener: the
 * address is its own. -1: the process is out of descriptors. */
int ary_net_open_stand_in(struct sockaddr *address_out, unsigned *size_out);

/* Opens a dead socket: reads return EOF, and writes fail. The caller owns the descriptor *FD_OUT.
 * Fails with BUSY if the process is out of descriptors. */
ARY_MUST_CHECK enum ary_status ary_net_open_dead(int *fd_out, struct ary_error *err);

/* Whether socket FD is at EOF: its peer has closed its sending direction and all data was read, or
 * the connection is broken. Does not block. */
bool ary_net_is_at_eof(int fd);

/* Whether the peer of socket FD has closed its sending direction, even if data is still unread, or
 * the connection is broken. Does not block. */
bool ary_net_has_peer_closed(int fd);

struct tcp_info;

/* Returns the kernel's statistics of FD. All zero if FD is not a TCP socket. */
struct tcp_info ary_net_tcp_info(int fd);

/* Returns how long connections wait in the backlog of LISTEN_FD, from which FD was just accepted.
 * 0: the backlog is empty now. A full backlog counts as a second at least, because a client then
 * has to repeat its SYN. A partly full backlog counts in proportion. */
uint64_t ary_net_backlog_ms(int listen_fd, int fd);

/* Whether a read of socket FD would return at once: with data, EOF or an error. */
bool ary_net_is_readable(int fd);

/* Returns the local port of socket FD; 0: it has none. */
uint16_t ary_net_local_port(int fd);

/* Raises the limit of file descriptors of this process to the hard limit, and returns the limit
 * that it then has. */
uint64_t ary_net_raise_fd_limit(void);

#endif
