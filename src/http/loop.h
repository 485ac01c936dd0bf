/* SPDX-License-Identifier: MIT */
/* One event loop: a libmicrohttpd daemon, and our own thread that drives it.
 *
 * libmicrohttpd's own epoll thread is not used because of a bug: if the number of ready connections
 * is a multiple of 128, that thread blocks although there is work. Our thread waits on the daemon's
 * epoll descriptor instead, and calls MHD_run, which never waits.
 *
 * Most of a small request's time goes to HTTP and the kernel: one recvfrom and one sendto. By
 * default there is one loop fewer than processors, because the commit thread and the kernel need
 * one too. On two processors, one loop stores more durable values than two.
 *
 * Threads: create, start, quiesce and stop belong to one thread. That thread may call ary_loop_take
 * and ary_loop_turn only if the loop has no thread of its own. */
#ifndef ARY_HTTP_LOOP_H
#define ARY_HTTP_LOOP_H

#include "http/acceptor.h"
#include "http/exchange.h"
#include "http/server.h"

struct ary_loop;

struct ary_loop_options {
	const struct ary_server_options *server;
	struct ary_api *api;	       /* borrowed until stop */
	struct ary_wait_group *flight; /* counts the requests in flight; borrowed until stop */
	struct ary_slots *slots;       /* connection limit; borrowed until stop */
	struct ary_watchers *watchers; /* borrowed until stop; NULL: watches are not served */
	struct ary_acceptor *acceptor; /* borrowed until stop; NULL: the loop does not listen */
	unsigned index;		       /* this loop's number in the acceptor */
	unsigned connections_max;      /* of all loops together */
	bool is_for_probes;	       /* this loop answers only health probes */
	/* the version of libmicrohttpd; borrowed until ary_loop_create returns */
	const char *library_version;
};

/* Returns which behaviours the server may rely on in VERSION of libmicrohttpd, such as "0.9.75". */
struct ary_library ary_loop_library_of(const char *version);

/* The memory that VERSION of libmicrohttpd gets for each connection. */
size_t ary_loop_connection_bytes(const struct ary_server_options *options, const char *version);

/* Creates a loop, which gets its connections from the acceptor. Returns owned. Fails with BUSY, IO
 * or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_loop_create(const struct ary_loop_options *options,
					       struct ary_loop **out, struct ary_error *err);

/* Starts a thread that runs LOOP. Fails with BUSY or NO_MEMORY. LOOP then has no thread, but
 * ary_loop_stop still works. */
ARY_MUST_CHECK enum ary_status ary_loop_start(struct ary_loop *loop, struct ary_error *err);

/* Gives LOOP the connection FD, a non-blocking socket, as if LOOP had accepted it. On failure,
 * closes FD and returns false. */
bool ary_loop_take(struct ary_loop *loop, int fd);

/* For tests, with a loop that has no thread: waits at most WAIT_MS_MAX for work, and does it. */
void ary_loop_turn(struct ary_loop *loop, int wait_ms_max);

/* Asks LOOP to accept no more connections. ary_loop_await_quiesced waits until LOOP no longer uses
 * the listening socket. */
void ary_loop_quiesce(struct ary_loop *loop);
void ary_loop_await_quiesced(struct ary_loop *loop);

/* When the last request began at LOOP, by the monotonic clock. */
uint64_t ary_loop_requested_ms(const struct ary_loop *loop);

/* For a shutdown: waits until the request bodies that are arriving at LOOP are complete, and their
 * requests have replies. Gives up at END_MS (monotonic clock). Also gives up after two seconds in
 * which no body has made progress or waited for the store; these count from BEGIN_MS at the
 * earliest. */
void ary_loop_await_bodies(struct ary_loop *loop, uint64_t begin_ms, uint64_t end_ms);

/* Takes LOOP (NULL is fine): closes its connections and ends its thread. If LOOP has a thread and
 * listens for connections, it must have been quiesced first. Blocks until every parked request has
 * its reply. A loop without a thread must have no parked request. */
void ary_loop_stop(struct ary_loop *loop);

#endif
