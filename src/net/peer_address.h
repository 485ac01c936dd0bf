/* SPDX-License-Identifier: MIT */
/* The address of the client at the other end of a connection.
 *
 * Threads: any. */
#ifndef ARY_NET_PEER_ADDRESS_H
#define ARY_NET_PEER_ADDRESS_H

#include "base/bytes.h"

enum { ARY_PEER_ADDRESS_BYTES = 46 }; /* of the longest numeric address, with its terminator */

/* Writes to OUT the numeric address of the client of socket FD; an empty text: it is unknown.
 * FORWARDED is the client's last X-Forwarded-For field, or empty. Only a proxy on this machine is
 * believed: the last address in the field is that of the proxy's own client. */
void ary_peer_address_get(int fd, struct ary_bytes forwarded, char out[ARY_PEER_ADDRESS_BYTES]);

/* PAIR_FD is one of a pair of sockets, through which this program passes on what the client of
 * socket CLIENT_FD sends. ary_peer_address_get gives the other one of the pair the address of that
 * client. */
void ary_peer_address_attach(int pair_fd, int client_fd);

#endif
