/* SPDX-License-Identifier: MIT */
/* The upstream client of the reverse proxy: sends requests to other shards, and receives their
 * replies. It is an event loop on libcurl's multi interface.
 *
 * One thread drives all transfers. It starts with the first request, so an unsharded store has no
 * such thread. A reply of at most 64 KiB is buffered whole. Longer replies and request bodies are
 * streamed, with at most 256 KiB in memory.
 *
 * By itself, libcurl retries a request if a reused keep-alive connection turns out to be dead. This
 * client prevents that for writes, because the other shard may have received the first attempt.
 * If the connection is closed before a byte is sent, any request takes another one (pool.h).
 *
 * libcurl and its system calls take half of the proxy's time.
 *
 * Threads: any may submit requests; the functions below belong to one thread. */
#ifndef ARY_HTTP_UPSTREAM_CLIENT_H
#define ARY_HTTP_UPSTREAM_CLIENT_H

#include "api/proxy/upstream.h"

/* The memory of a transfer with its handle and its socket, which counts as its client's. */
enum {
	ARY_UPSTREAM_TRANSFER_BYTES = 88 * 1024, /* with full buffers */
	/* A wait or watch, without the bytes of its reply. A large change comes to all at once, and
	 * ends those that find no room for it. */
	ARY_UPSTREAM_WAITER_BYTES = 28 * 1024,
};

/* Creates the upstream client. It trusts the system's CAs. Returns owned. BUSY if out of
 * descriptors. */
ARY_MUST_CHECK enum ary_status ary_upstream_start(struct ary_upstream **out, struct ary_error *err);

/* Later requests trust only the CAs in PEM (copied), which may have none. They use no connection
 * and no TLS session that other CAs have verified. Watches over such a connection are cancelled,
 * unless PEM has only added text at its beginning or end. False: out of memory. Threads: any. */
ARY_MUST_CHECK bool ary_upstream_set_ca(struct ary_upstream *upstream, struct ary_bytes pem);

/* Cancels all endless requests (watches and long polls), including those submitted later. With
 * EVERYTHING, cancels all other requests too. */
void ary_upstream_cancel(struct ary_upstream *upstream, bool everything);

/* Takes UPSTREAM (NULL is fine). All requests must be over or cancelled. */
void ary_upstream_stop(struct ary_upstream *upstream);

#endif
