/* SPDX-License-Identifier: MIT */
/* A request to another store, and its reply. api composes the request and reads the reply. In
 * between, a courier sends and receives. http has the real one (http/upstream/client.h), and tests
 * have a stand-in.
 *
 * Both take turns with the request. `submit` begins the courier's turn, and `wake` ends it:
 * - While pieces of the body follow: the courier has taken the piece.
 * - After the last piece: the reply has begun. A short one has ended, too.
 * - After that: more of the reply's body has come.
 * - At any time: the request `is_done`.
 *
 * Threads: any, one at a time. */
#ifndef ARY_API_PROXY_UPSTREAM_H
#define ARY_API_PROXY_UPSTREAM_H

#include "api/message/call.h"
#include "base/status.h"

#define ARY_LENGTH_UNKNOWN UINT64_MAX

struct ary_upstream;

struct ary_upstream_request {
	struct ary_upstream *upstream; /* borrowed */

	/* The request. api sets it before the first turn. The texts end with a zero byte. */
	struct ary_buf url; /* of the store */
	struct ary_buf target;
	struct ary_buf fields; /* `Name: value` of all headers */
	enum ary_method method;
	bool has_body;
	uint64_t body_bytes; /* or ARY_LENGTH_UNKNOWN */
	uint64_t timeout_ms; /* how long to wait for a sign of the other store */
	bool is_endless;     /* a read that may last for ever; it ends when this server stops */

	/* api sets these before each turn. */
	struct ary_bytes chunk;	     /* the next bytes of the body; borrowed during the turn */
	bool is_last;		     /* no piece follows */
	void (*wake)(void *context); /* called once, on any thread, perhaps in `submit` */
	void *wake_context;
	/* A socket that stays open during the turn; 0: none. If its peer stops sending, the request
	 * ends with CANCELLED. */
	int client_fd;
	/* Borrowed during the turn, or NULL. If it is over, the request ends with CANCELLED. */
	const struct ary_grant *grant;

	/* The reply. api reads it after a turn, if `is_last` or `is_done`. */
	unsigned status;     /* 0: there is none */
	struct ary_buf head; /* its header lines; each ends with a zero byte */
	struct ary_buf body; /* what has come. api empties it before the next turn */
	bool is_done;	     /* nothing more comes; no turn may follow */
	/* Why the request has failed. UNCERTAIN: the other store may have carried it out. IO,
	 * NO_MEMORY, SHUTDOWN, CANCELLED: it has not. */
	struct ary_error error;
};

struct ary_upstream {
	/* Returns owned. NULL: out of memory. */
	struct ary_upstream_request *(*create)(struct ary_upstream *upstream);
	void (*submit)(struct ary_upstream_request *outgoing);
	/* Takes OUTGOING, in api's turn. If it is not over, breaks it off. The other store notices,
	 * so it never takes a part of a body for the whole. */
	void (*destroy)(struct ary_upstream_request *outgoing);
};

#endif
