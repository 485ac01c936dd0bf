/* SPDX-License-Identifier: MIT */
/* The REST API, without sockets: routing, authorization and the handlers. openapi/aryavarth.yaml is
 * the contract.
 *
 * Each request is a state machine (struct ary_call) that the http layer drives with the functions
 * below. Each step returns what http must do next. A step does not wait for a commit, the disk or
 * the network: it parks the call, and a callback wakes the call later.
 *
 * Threads: any number of calls may run at once, each on one thread at a time. */
#ifndef ARY_API_API_H
#define ARY_API_API_H

#include <stdbool.h>
#include <stdint.h>

#include "api/message/call.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "base/status.h"
#include "cluster/replica.h"
#include "env/env.h"

struct ary_api_options {
	struct ary_env *env;
	uint64_t key_bytes_max;
	uint64_t value_bytes_max;
	uint64_t target_bytes_max;  /* longer request targets get 414 */
	uint64_t header_bytes_max;  /* more bytes of request headers get 431 */
	uint64_t header_fields_max; /* a request with more headers gets status 431 */
	uint64_t flight_bytes_max;  /* memory budget of all requests in flight */
	uint64_t watchers_max;	    /* limit on concurrent clients of GET /changes */
	uint64_t user_writes;	    /* writes a second of each JWT subject; 0: no limit */
	uint64_t user_streams;	    /* open streams of each JWT subject; 0: no limit */
	uint64_t gzip_bytes_min;    /* smallest body to gzip; 0: gzip is off */
	const char *cors_origin;    /* CORS origins: comma-separated, or "*"; NULL: none */
	const char *host_names;	    /* allowed Host names; see api/message/host.h */
	const char *version;
	uint64_t default_ttl_ms; /* of a new value whose request names no TTL; 0: none */
	uint64_t cache_bytes;	 /* the store is a cache of this size; 0: it evicts nothing */
	bool awaits_data;	 /* see api/message/await_data.h */
	bool is_encrypted;	 /* clients use https:// */
	/* For app/client/inner_server.h. The store answers as it is, also during a restore: nothing
	 * is proxied, and a value is stored as it comes, whatever its type or its key. */
	bool is_inner;
};

/* The server's lifecycle phase. */
enum ary_phase { ARY_PHASE_STARTING, ARY_PHASE_SERVING, ARY_PHASE_DRAINING };

/* Copies OPTIONS. Returns owned. The server starts in ARY_PHASE_STARTING: it answers probes, and
 * requests that need the store get 503. */
struct ary_api *ary_api_create(const struct ary_api_options *options);

/* Takes API (NULL is fine). No call may be in progress. */
void ary_api_destroy(struct ary_api *api);

bool ary_api_is_inner(const struct ary_api *api);

/* Sets the progress of log replay, for /readyz. */
void ary_api_set_progress(struct ary_api *api, uint64_t done_bytes, uint64_t total_bytes);

/* Sets whether the store is waiting for another process to unlock the data directory, for
 * /readyz. */
void ary_api_set_locked_out(struct ary_api *api, bool is_locked_out);

/* Serves requests from REPLICA from now on. Borrows REPLICA. */
void ary_api_set_serving(struct ary_api *api, struct ary_replica *replica);

/* Sets the CLUSTER (borrowed) that this node belongs to, or waits to join. Call before the first
 * request. */
void ary_api_set_cluster(struct ary_api *api, struct ary_cluster *cluster);

struct ary_upstream;

/* Sets the client UPSTREAM (borrowed) that proxies requests to other shards. Call before the first
 * request. */
void ary_api_set_upstream(struct ary_api *api, struct ary_upstream *upstream);

struct ary_tokens;

/* Replaces the token table with TOKENS (taken). If a caller's permissions have changed, its
 * streaming responses end, and its requests are authorized again at their next step. For a long
 * poll or an upload, that step comes when the request stops waiting.
 * Threads: one at a time. */
void ary_api_set_tokens(struct ary_api *api, struct ary_tokens *tokens);

/* Adapts the JWT cache and the table of callers to their memory caps. Threads: any. */
void ary_api_fit_memory(struct ary_api *api);

/* Notes that COUNT connections are served, and that MAX would fit. Threads: any. */
void ary_api_set_connections(struct ary_api *api, uint64_t count, uint64_t max);

/* Begins a graceful shutdown: readiness probes fail from now on. Requests are still answered, with
 * `Connection: close`. */
void ary_api_set_draining(struct ary_api *api);

/* Makes the requests that wait for a reader thread fail with 503 from now on, so that shutdown need
 * not wait for their disk reads. */
void ary_api_cancel_reads(struct ary_api *api);
bool ary_api_are_reads_cancelled(struct ary_api *api);

/* Admission: checks the head of CALL (target, method, headers and limits). Returns RESPOND if the
 * request is refused; call->response then has the error. If it returns PARK, park
 * CALL before its body is read, call ary_api_launch, and call ary_api_finish_admit after `wake`. */
enum ary_step ary_api_admit(struct ary_api *api, struct ary_call *call);

/* Completes the admission of the parked CALL. Returns as ary_api_admit does. */
enum ary_step ary_api_finish_admit(struct ary_api *api, struct ary_call *call);

/* The memory budget of requests in flight, limited to flight_bytes_max. It counts received bodies
 * and unsent responses. The http layer holds these bytes, so it acquires and releases them. Returns
 * borrowed until API is destroyed. */
struct ary_budget *ary_api_flight_bytes(struct ary_api *api);

/* The memory budget for long request bodies, whose Content-Length exceeds one chunk. It is limited
 * to half of flight_bytes_max, so that clients that announce a long body but never send it cannot
 * starve other clients. The http layer acquires and releases these bytes. Returns borrowed until
 * API is destroyed. */
struct ary_budget *ary_api_long_body_bytes(struct ary_api *api);

/* Returns the budget that limits the number of change feed clients; each client takes one slot.
 * When a handler returns HIJACK, it has taken the slot for its client. The result is borrowed until
 * API is destroyed. */
struct ary_budget *ary_api_watchers(struct ary_api *api);

/* Replaces the response to CALL with a 503. Call this if hijacking the socket for a change feed
 * fails for lack of a file descriptor or memory. */
ARY_COLD void ary_api_refuse_watcher(struct ary_api *api, struct ary_call *call);

/* Answers CALL with a 503, in place of parking it: it `is_waiter`, and there is no room for one. */
ARY_COLD void ary_api_refuse_waiter(struct ary_api *api, struct ary_call *call);

/* Fills call->response for a body that is not accepted, or a value that cannot be sent. STATUS is
 * the reason:
 * - TOO_LARGE: the body is longer than its limit (413), or the request may not have a body (400).
 * - BUSY: the budget `flight_bytes` or `chunk_bytes` is used up (503).
 * - NO_MEMORY: there is no memory for the bytes (503). */
ARY_COLD void ary_api_refuse_body(struct ary_api *api, struct ary_call *call,
				  enum ary_status status);

/* Fills call->response for a streamed body that is aborted, by the idle timeout (400) or by
 * shutdown (503). */
ARY_COLD void ary_api_abort_body(struct ary_api *api, struct ary_call *call);

/* Begins to store one chunk of a long body; not for the last chunk. call->body holds the chunk,
 * which has `chunk_bytes` bytes. Only one chunk of a body is in memory at a time. Returns:
 * - PARK: the caller must park CALL, call ary_api_launch, and call ary_api_finish_chunk after
 *   `wake`.
 * - RESPOND: the chunk is refused, and so is the rest of the body. One reason is that the caller
 *   has lost its permission. */
enum ary_step ary_api_begin_chunk(struct ary_api *api, struct ary_call *call);

/* Finishes storing a chunk of the body; call this after `wake`. Returns GO_ON if the chunk is
 * stored: call->body is empty and may be filled again. Returns RESPOND if the chunk and the rest of
 * the body are refused. */
enum ary_step ary_api_finish_chunk(struct ary_api *api, struct ary_call *call);

/* Consumes the next body bytes of a call that `is_streamed`, from the front of DATA. Returns:
 * - GO_ON: keep reading. If DATA is not empty, the call is no longer streamed: buffer the rest of
 *   the body, including DATA.
 * - PARK: at least one byte is left in DATA. Park, call ary_api_launch, and call
 *   ary_api_finish_chunk after `wake`. Then call this function with the rest.
 * - RESPOND: the rest of the body is refused. */
enum ary_step ary_api_take(struct ary_api *api, struct ary_call *call, struct ary_bytes *data);

/* Runs the handler of CALL. Call when the body is complete. Returns RESPOND, PARK or HIJACK. */
enum ary_step ary_api_begin(struct ary_api *api, struct ary_call *call);

/* Starts the asynchronous work of the parked CALL. call->wake is called exactly once for this
 * launch, possibly before this returns. */
void ary_api_launch(struct ary_api *api, struct ary_call *call);

/* Whether the connection of CALL may end during the wait that the next launch begins, although that
 * wait is not brief. CALL is then aborted: it is released after `wake`, without its further steps.
 * Not for a wait of the admission. */
bool ary_api_may_abort(const struct ary_call *call);

/* Whether the store is open, and its disk hangs. */
bool ary_api_is_disk_hung(struct ary_api *api);

/* Continues the parked CALL after `wake`. For a chunk of the body, use ary_api_finish_chunk
 * instead. Returns:
 * - RESPOND: call->response is complete.
 * - PARK: CALL needs another step, for example because the value has changed meanwhile. Park and
 *   launch CALL again.
 * - HIJACK: see ARY_STEP_HIJACK. */
ARY_MUST_CHECK enum ary_step ary_api_finish(struct ary_api *api, struct ary_call *call);

/* Fills call->response for a request that the http layer itself refuses. SLUG names the problem
 * (api/message/problem.h), STATUS is its HTTP status, and DETAIL explains it. The connection is
 * closed after the response. */
ARY_COLD void ary_api_refuse(struct ary_api *api, struct ary_call *call, unsigned status,
			     const char *slug, const char *detail);

/* Frees all that CALL holds, including the state that handlers have attached to it. */
void ary_api_release_call(struct ary_call *call);

#endif
