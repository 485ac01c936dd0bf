/* SPDX-License-Identifier: MIT */
/* The interface of the upstream client, which sends HTTP requests to other shards. The api layer
 * composes a request and reads the reply. http/upstream/client.h implements the client for one
 * address, failover.h for all addresses of a shard, and tests have a fake.
 *
 * `submit` passes ownership of a request to the upstream client, and `wake` returns it to the api
 * layer. The client calls `wake`:
 * - if more body chunks follow: when it has consumed the chunk;
 * - after the last chunk: when the reply has begun (a short reply is complete by then);
 * - after each later `submit`: when more of the reply's body has arrived;
 * - in any case: when the request `is_done`.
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

	/* The following fields are the request. The api layer sets them before the first `submit`.
	 * Their strings are NUL-terminated. */
	struct ary_buf route; /* only for failover.h: all addresses of the other shard */
	struct ary_buf url;   /* base URL of the other shard */
	struct ary_buf target;
	struct ary_buf fields; /* all request headers, at least one, each as `Name: value` */
	enum ary_method method;
	bool is_read_post; /* a POST that only reads; its body is one chunk */
	bool has_body;
	uint64_t body_bytes; /* size of the request body, or ARY_LENGTH_UNKNOWN */
	uint64_t timeout_ms; /* how long the other shard may stay silent; a write also pings it */
	bool is_endless;     /* a watch or long poll; it is ended when this server stops */
	bool is_waiter; /* as in its call; it ends with NO_MEMORY if a large reply finds no room */
	bool is_last_attempt; /* set by failover.h: no other address is left, so a read pings too */

	/* The api layer sets the following fields before each `submit`. */
	struct ary_bytes chunk; /* the next bytes of the body; borrowed until `wake` */
	bool is_last;		/* no chunk follows */
	/* called once when the api layer may go on; on any thread, perhaps before `submit`
	 * returns */
	void (*wake)(void *context);
	void *wake_context;
	/* The socket of the downstream client, which stays open until `wake`; 0: none. If that
	 * client stops sending, the request ends with CANCELLED: at once if it `is_endless`, and
	 * else when the other shard has been silent for a second. So a client that has only
	 * half-closed still gets a reply that comes quickly. */
	int client_fd;
	/* The downstream call, borrowed until the first `wake`; or NULL. If its client leaves while
	 * a write is still unsent, failover ends the request with IO. Nor do pings prolong it. */
	const struct ary_call *call;
	/* The downstream client's permissions, borrowed until `wake`; or NULL. If they are revoked,
	 * the request ends with CANCELLED. */
	struct ary_grant *grant;

	/* The following fields are the reply. The api layer may read them after the callback
	 * `wake`, once it has submitted the last chunk of the request (`is_last`) or the request
	 * has ended (`is_done`). */
	unsigned status;     /* HTTP status; 0: no reply */
	struct ary_buf head; /* the reply's header lines, each NUL-terminated */
	struct ary_buf body; /* bytes received; api empties this before the next `submit` */
	bool is_done;	     /* the request has ended, and must not be submitted again */
	/* Why the request has failed. UNCERTAIN: the other shard may have carried it out. IO,
	 * NO_MEMORY, SHUTDOWN: it was not carried out. CANCELLED: see `client_fd` and `grant`. */
	struct ary_error error;
	bool is_unsent; /* the request has failed before it had a connection, so no byte has left */
};

static inline bool ary_upstream_is_read(const struct ary_upstream_request *request)
{
	return request->method == ARY_GET || request->method == ARY_HEAD || request->is_read_post;
}

/* Frees the buffers of REQUEST. For the `destroy` of an upstream client. */
static inline void ary_upstream_request_release(struct ary_upstream_request *request)
{
	ary_buf_release(&request->route);
	ary_buf_release(&request->url);
	ary_buf_release(&request->target);
	ary_buf_release(&request->fields);
	ary_buf_release(&request->head);
	ary_buf_release(&request->body);
}

struct ary_upstream {
	/* Creates an empty request. Returns owned. NULL: out of memory. */
	struct ary_upstream_request *(*create)(struct ary_upstream *upstream);
	void (*submit)(struct ary_upstream_request *outgoing);
	/* Frees OUTGOING, which must not be waiting for its `wake` call. Aborts the request unless
	 * `is_done` is set. The other shard notices the abort, so it never mistakes a truncated
	 * body for a whole one. */
	void (*destroy)(struct ary_upstream_request *outgoing);
};

#endif
