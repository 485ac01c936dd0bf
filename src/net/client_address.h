/* SPDX-License-Identifier: MIT */
/* The address of the client at the other end of a connection.
 *
 * Threads: any. */
#ifndef ARY_NET_CLIENT_ADDRESS_H
#define ARY_NET_CLIENT_ADDRESS_H

#include "base/bytes.h"

enum { ARY_CLIENT_ADDRESS_BYTES = 46 }; /* the longest numeric address, with its terminator */

/* Writes the numeric address of the client of socket FD to OUT; an empty text if it is unknown.
 * FORWARDED is the request's last X-Forwarded-For field, or empty. It is trusted only from a proxy
 * on the loopback interface. Its last address is then the proxy's own client. */
void ary_client_address_get(int fd, struct ary_bytes forwarded, char out[ARY_CLIENT_ADDRESS_BYTES]);

/* Labels PAIR_FD with the address of the client of CLIENT_FD. PAIR_FD is one end of a socketpair
 * that relays this client's bytes. ary_client_address_get on the other end then gives that
 * address. */
void ary_client_address_attach(int pair_fd, int client_fd);

#endif
