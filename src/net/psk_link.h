/* SPDX-License-Identifier: MIT */
/* A blocking TCP connection between two nodes of a cluster. With a pre-shared key (PSK), it is
 * encrypted and mutually authenticated by TLS 1.3.
 *
 * Threads: one may send and one may receive at the same time, and any may shut the link down. */
#ifndef ARY_NET_PSK_LINK_H
#define ARY_NET_PSK_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "net/socket.h"

enum { ARY_LINK_KEY_BYTES = 32 };

/* TCP_USER_TIMEOUT: a node that acknowledges nothing for this long counts as gone. Otherwise TCP's
 * retransmission backoff would notice late that the network works again. */
enum { ARY_LINK_ACK_TIMEOUT_MS = 3000 };

struct ary_link_key {
	uint8_t bytes[ARY_LINK_KEY_BYTES];
};

/* The keys of a node. Two nodes connect if they have a key in common. Without `key`, a node also
 * makes unencrypted links. */
struct ary_link_keys {
	bool has_key;
	bool has_also;
	struct ary_link_key key;
	struct ary_link_key also; /* a second key, for a key rotation */
};

struct ary_link;

/* Connects to ADDRESS. Tries `key` of KEYS, and `also` if the other side refuses that. Without
 * `key`, tries `also`, and then no encryption. TIMEOUT_MS limits each attempt to connect, and each
 * handshake. The caller owns *OUT.
 * After IO, the error text names the address and the reason. Fails with DENIED if the other side
 * has another key, or none. Fails with UNSUPPORTED if this program was built without GnuTLS. */
ARY_MUST_CHECK enum ary_status ary_link_connect(const struct ary_address *address,
						const struct ary_link_keys *keys,
						uint64_t timeout_ms, struct ary_link **out,
						struct ary_error *err);

/* Makes a link of FD (taken, also after a failure), which ary_net_accept returned. Receives time
 * out after TIMEOUT_MS, until ary_link_set_timeout. */
ARY_MUST_CHECK enum ary_status ary_link_accept(int fd, const struct ary_link_keys *keys,
					       uint64_t timeout_ms, struct ary_link **out,
					       struct ary_error *err);

/* Sends all SIZE bytes. Fails if the other node takes none of them within the send timeout. */
ARY_MUST_CHECK enum ary_status ary_link_send(struct ary_link *link, const void *data, size_t size,
					     struct ary_error *err);

/* Sends a few bytes without blocking. The bytes that the socket does not take become the backlog of
 * LINK, which must be flushed before the next send. After a failure, the next flush or send
 * fails. */
void ary_link_send_now(struct ary_link *link, const void *data, size_t size);
bool ary_link_has_backlog(const struct ary_link *link);

/* Sends the backlog of LINK, if there is one. Blocks and fails as ary_link_send. */
ARY_MUST_CHECK enum ary_status ary_link_flush(struct ary_link *link, struct ary_error *err);

/* Receives exactly SIZE bytes. Has no timeout, except the one that ary_link_accept sets. Fails with
 * IO, also at EOF. */
ARY_MUST_CHECK enum ary_status ary_link_receive(struct ary_link *link, void *data, size_t size,
						struct ary_error *err);

/* Returns how many bytes LINK has received. The number grows during a receive. Threads: any. */
uint64_t ary_link_received_bytes(const struct ary_link *link);

/* Returns TCP's smoothed round-trip time of LINK. Threads: any. */
uint64_t ary_link_rtt_ms(const struct ary_link *link);

/* Sets how long ary_link_receive waits for the next bytes. 0: no limit. */
void ary_link_set_timeout(struct ary_link *link, uint64_t timeout_ms);

/* Raises the send and TCP user timeouts to 30 seconds, so that LINK survives a stalled node or
 * network for that long. Both sides must call this. */
void ary_link_allow_pauses(struct ary_link *link);

/* Whether the other node has closed LINK, as far as the kernel knows. */
bool ary_link_is_closed(const struct ary_link *link);

/* Makes all blocked and future calls on LINK fail with IO. */
void ary_link_shutdown(struct ary_link *link);

/* Takes LINK (NULL is fine). No thread may use it any more. */
void ary_link_close(struct ary_link *link);

#endif
