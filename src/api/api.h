/* SPDX-License-Identifier: MIT */
/* Handles REST requests without sockets. openapi/aryavarth.yaml is the contract.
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
	uint64_t header_fields_max; /* more request header fields get 431 */
	uint64_t flight_bytes_max;  /* limit for all requests in progress, see below */
	uint64_t watchers_max;	    /* clients that read GET /changes at once */
	uint64_t gzip_bytes_min;    /* smaller bodies of ours stay uncompressed; 0: all do */
	const char *cors_origin;    /* NULL: none; "*"; or a comma-separated list of origins */
	const char
		*host_names; /* names that clients may use for the server, see api/message/host.h */
	const char *version;
	bool is_encrypted; /* clients use https:// */
};

/* The phase of its life that the server is in. */
enum ary_phase { ARY_PHASE_STARTING, ARY_PHASE_SERVING, ARY_PHASE_DRAINING };

/* Copies OPTIONS. Returns owned. The server starts in ARY_PHASE_STARTING: it answers probes, and
 * requests that need the store get 503. */
struct ary_api *ary_api_create(const struct ary_api_options *options);

/* Takes API (NULL is fine). No call may be in progress. */
void ary_api_destroy(struct ary_api *api);

/* Sets how far replay is, for /readyz. */
void ary_api_set_progress(struct ary_api *api, uint64_t done_bytes, uint64_t total_bytes);

/* Sets whether the store is waiting for another process that has its directory open, for
 * /readyz. */
void ary_api_set_locked_out(struct ary_api *api, bool is_locked_out);

/* Serves requests from REPLICA from now on. Borrows REPLICA. */
void ary_api_set_serving(struct ary_api *api, struct ary_replica *replica);

/* This machine belongs to CLUSTER (borrowed), or waits until it does. Call this before there are
 * any requests. */
void ary_api_set_cluster(struct ary_api *api, struct ary_cluster *cluster);

struct ary_upstream;

/* Requests for keys that live in other stores go there with UPSTREAM (borrowed). Call this before
 * there are any requests. */
void ary_api_set_upstream(struct ary_api *api, struct ary_upstream *upstream);

struct ary_tokens;

/* From now on, callers may do only what TOKENS (taken) say. If a caller may do something else now,
 * its streams end, and its requests are decided anew at their next step. A request that waits for a
 * key or for more of its body takes that step when the wait ends. Threads: one at a time. */
void ary_api_set_tokens(struct ary_api *api, struct ary_tokens *tokens);

/* From now on readiness probes fail. Requests are still answered, with `Connection: close`. */
void ary_api_set_draining(struct ary_api *api);

/* From now on, requests that wait for a reader thread get 503, so that a stop does not take as long
 * as all their reads. */
void ary_api_cancel_reads(struct ary_api *api);
bool ary_api_are_reads_cancelled(struct ary_api *api);

/* Checks the head of CALL: its target, method, headers and limits. RESPOND: the request is refused,
 * and call->response says why. */
enum ary_step ary_api_admit(struct ary_api *api, struct ary_call *call);

/* The part of flight_bytes_max that requests in progress hold: bodies that have arrived, and
 * responses that clients have not taken yet. http holds these bytes, so it takes them from the
 * budget and gives them back. Returns borrowed until API is destroyed. */
struct ary_budget *ary_api_flight_bytes(struct ary_api *api);

/* The part of flight_bytes_max that is reserved for bodies announced as longer than one piece. At
 * most half of flight_bytes_max can be reserved, so that clients that only announce long bodies
 * leave the rest to others. http takes and gives back these bytes, too. Returns borrowed until API
 * is destroyed. */
struct ary_budget *ary_api_chunk_bytes(struct ary_api *api);

/* The places for clients that read changes. Each HAND_OVER has taken one. Returns borrowed until
 * API is destroyed. */
struct ary_budget *ary_api_watchers(struct ary_api *api);

/* Replaces the response to CALL, after a HAND_OVER that the system has no descriptor or memory for
 * (503). */
ARY_COLD void ary_api_refuse_watcher(struct ary_api *api, struct ary_call *call);

/* Fills call->response for a body that is not accepted, or a value that cannot be sent.
 * - TOO_LARGE: the body is longer than its limit (413), or the request may not have one (400).
 * - BUSY: the bytes do not fit in the budgets above now (503).
 * - NO_MEMORY: there is no memory for the bytes (503). */
ARY_COLD void ary_api_refuse_body(struct ary_api *api, struct ary_call *call,
				  enum ary_status status);

/* Fills call->response for a body that is streamed and breaks off, because nothing has come for too
 * long (400), or because the server stops (503). */
ARY_COLD void ary_api_abort_body(struct ary_api *api, struct ary_call *call);

/* Stores a piece of a body that has more to come. call->body holds the piece, which has chunk_bytes
 * bytes. Pieces are stored one by one, so that no more of the body has to be in memory. PARK: park,
 * call ary_api_launch, and call ary_api_finish_chunk after `wake`. RESPOND: the piece is refused,
 * and so is the rest of the body. */
enum ary_step ary_api_begin_chunk(struct ary_api *api, struct ary_call *call);

/* Call this after the wake for a piece. GO_ON: the piece is stored, and call->body is empty and may
 * be filled again. RESPOND: as for ary_api_begin_chunk. */
enum ary_step ary_api_finish_chunk(struct ary_api *api, struct ary_call *call);

/* Takes the next bytes of the body of a call that `is_streamed`, from the front of DATA.
 * GO_ON: go on reading. If DATA is not empty, the call is not streamed any more. Collect the rest,
 * including DATA.
 * PARK: at least one byte is left in DATA. Park, call ary_api_launch, and call ary_api_finish_chunk
 * after `wake`. Then take the rest.
 * RESPOND: the rest of the body is refused. */
enum ary_step ary_api_take(struct ary_api *api, struct ary_call *call, struct ary_bytes *data);

/* Call this when the body is complete. Returns RESPOND, PARK or HAND_OVER. */
enum ary_step ary_api_begin(struct ary_api *api, struct ary_call *call);

/* Starts the work of CALL, which is parked. call->wake is called exactly once for it, possibly
 * before this returns. */
void ary_api_launch(struct ary_api *api, struct ary_call *call);

/* Call this after `wake`, unless ary_api_begin_chunk parked CALL. RESPOND: call->response is
 * complete. PARK: CALL needs another step, for example because the value has changed in the
 * meantime. Park and launch it once more. HAND_OVER: as from ary_api_begin. */
ARY_MUST_CHECK enum ary_step ary_api_finish(struct ary_api *api, struct ary_call *call);

/* Fills call->response for a request that http itself refuses, with problem SLUG of
 * api/message/problem.h, its STATUS, and a DETAIL. The connection is closed after the response. */
ARY_COLD void ary_api_refuse(struct ary_api *api, struct ary_call *call, unsigned status,
			     const char *slug, const char *detail);

/* Frees all that CALL holds, including the state that handlers have attached to it. */
void ary_api_release_call(struct ary_call *call);

#endif
