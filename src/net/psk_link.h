/* SPDX-License-Identifier: MIT */
/* A connection between two machines that share a store. With a key that both have, it is encrypted
 * (TLS 1.3 with a pre-shared key), and each side knows that the other one has the key.
 *
 * Threads: one may send and one may receive at the same time, and any may break the link. */
#ifndef ARY_NET_PSK_LINK_H
#define ARY_NET_PSK_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "net/socket.h"

enum { ARY_LINK_KEY_BYTES = 32 };

struct ary_link_key {
	uint8_t bytes[ARY_LINK_KEY_BYTES];
};

struct ary_link;

/* Connects to ADDRESS. KEY NULL: the link is not encrypted. Returns owned.
 * IO: the text names the address and the reason. DENIED: the other side has another key, or none.
 * UNSUPPORTED: this program was built without GnuTLS. Takes TIMEOUT_MS at most. */
ARY_MUST_CHECK enum ary_status ary_link_connect(const struct ary_address *address,
						const struct ary_link_key *key, uint64_t timeout_ms,
						struct ary_link **out, struct ary_error *err);

/* Makes a link of FD (taken, also after a failure), which ary_net_accept returned. Receiving takes
 * TIMEOUT_MS at most, until ary_link_clear_timeout. */
ARY_MUST_CHECK enum ary_status ary_link_accept(int fd, const struct ary_link_key *key,
					       uint64_t timeout_ms, struct ary_link **out,
					       struct ary_error *err);

/* Sends all SIZE bytes. If the other side takes none of them for a while, the link is broken. */
ARY_MUST_CHECK enum ary_status ary_link_send(struct ary_link *link, const void *data, size_t size,
					     struct ary_error *err);

/* Receives exactly SIZE bytes, however long that takes. IO: also if the other side has ended. */
ARY_MUST_CHECK enum ary_status ary_link_receive(struct ary_link *link, void *data, size_t size,
						struct ary_error *err);

/* Lets ary_link_receive wait as long as it takes. */
void ary_link_clear_timeout(struct ary_link *link);

/* The other side may take nothing, and the network may fail, for half a minute. Both sides must
 * allow it. */
void ary_link_allow_pauses(struct ary_link *link);

/* Whether the other side has ended LINK, as far as the system knows. */
bool ary_link_is_closed(const struct ary_link *link);

/* Ends all calls that wait for LINK, now and later, with IO. */
void ary_link_shutdown(struct ary_link *link);

/* Takes LINK (NULL is fine). No thread may use it any more. */
void ary_link_close(struct ary_link *link);

#endif
