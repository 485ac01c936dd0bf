/* SPDX-License-Identifier: MIT */
/* Sends a stream that may last for hours, and detects a dead or stalled peer by its ACKs.
 *
 * TCP_USER_TIMEOUT is no substitute. Linux keeps that timer running while the peer's window is
 * smaller than the next queued buffer, and so aborts a steady reader with a small SO_RCVBUF.
 * Threads: one.
 * Limits: only a send notices the timeout. So the caller sends heartbeats, and has its own timeout
 * while it waits for a full socket. */
#ifndef ARY_NET_SENDER_H
#define ARY_NET_SENDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* The fields are private. All zero: there is no timeout. */
struct ary_sender {
	uint64_t timeout_ms;
	uint64_t progress_ms;  /* when progress was last seen */
	uint64_t queued_bytes; /* unacknowledged at that time, or sent since */
};

/* Prepares socket FD: turns off Nagle's algorithm, and limits the unsent bytes in the kernel.
 * TIMEOUT_MS applies only to TCP. */
void ary_sender_init(struct ary_sender *sender, int fd, uint64_t timeout_ms);

/* As ary_net_send_some. Also fails if the peer has acknowledged none of the sent bytes for the
 * timeout. Closing FD then resets the connection. */
ARY_MUST_CHECK bool ary_sender_send(struct ary_sender *sender, int fd, struct ary_bytes bytes,
				    uint64_t now_ms, size_t *sent_out);

#endif
