/* SPDX-License-Identifier: MIT */
/* The state of the server, which all handlers share.
 *
 * Threads: options are constant. The rest is atomic, so that requests take no lock here. Only
 * `compressor` and `tokens` have locks of their own. */
#ifndef ARY_API_MESSAGE_CONTEXT_H
#define ARY_API_MESSAGE_CONTEXT_H

#include <stdatomic.h>

#include "api/api.h"
#include "api/message/compress.h"
#include "api/message/trace.h"
#include "cluster/cluster.h"
#include "env/thread.h"

/* The size of one chunk of a request body, counted in Part records (store/core/upload.h). A value
 * that fits in one chunk is stored as a single record, without parts. Such a value needs only one
 * write, listings can include it, and the server can compute its digest on request. */
enum { ARY_CHUNK_PARTS = 4 };

struct ary_failover;
struct ary_rate;
struct ary_refusals;
struct ary_route_table;
struct ary_request_stats;
struct ary_shed;
struct ary_traffic;

struct ary_api {
	struct ary_api_options options; /* its strings point to the three copies below */
	char *version;
	char *cors_origin;
	char *host_names;
	const struct ary_route_table *routes;
	_Atomic(struct ary_replica *) replica; /* NULL until the store is open */
	struct ary_cluster *cluster;	       /* NULL: the store is not replicated */
	atomic_bool draining;
	atomic_bool cancels_reads;
	atomic_bool has_data; /* see api/message/await_data.h */
	_Atomic uint64_t replay_done_bytes;
	_Atomic uint64_t replay_total_bytes;
	atomic_bool is_locked_out; /* another process has locked the data directory */
	struct ary_budget flight_bytes;
	struct ary_budget long_body_bytes; /* memory for bodies longer than one chunk */
	struct ary_budget delete_bytes;	   /* see ary_api_delete_bytes */
	_Atomic uint64_t connections;	   /* see ary_api_set_connections */
	_Atomic uint64_t connections_max;
	struct ary_budget watchers;    /* slots for change feed connections */
	struct ary_rate *rate;	       /* owned; see api/rate/rate.h */
	struct ary_shed *shed;	       /* owned; see api/rate/shed.h */
	struct ary_refusals *refusals; /* owned; see api/auth/refusals.h */
	struct ary_failover *failover; /* owned; see api/proxy/failover.h */
	struct ary_upstream *upstream; /* HTTP client for other shards; borrowed from `failover` */
	_Atomic uint64_t
		last_stamp; /* timestamp of the last generated key; see api/keys/create.c */
	struct ary_request_ids request_ids;
	struct ary_compressor compressor;
	/* The request statistics: a list with one item for each http thread. The list grows only at
	 * startup. */
	_Atomic(struct ary_request_stats *) request_stats;
	_Atomic(struct ary_traffic *) traffic; /* likewise; see api/admin/traffic.h */
	uint64_t started_monotonic_ms;
	uint64_t started_ms;	/* the server's start time, by the wall clock */
	atomic_bool has_tokens; /* false: authorization is off */
	atomic_bool has_warned_of_proxy;
	struct ary_mutex tokens_lock;
	struct ary_tokens *tokens;	     /* owned */
	struct ary_hash_secret token_secret; /* for the cache of users; set before `has_tokens` */
};

static inline enum ary_phase ary_api_phase(struct ary_api *api)
{
	if (atomic_load(&api->draining))
		return ARY_PHASE_DRAINING;
	return atomic_load(&api->replica) != NULL ? ARY_PHASE_SERVING : ARY_PHASE_STARTING;
}

/* Returns `flight_bytes` while memory is short, and otherwise NULL. For working memory that needs
 * no budget on a large host, because the number of threads or connections limits it. */
static inline struct ary_budget *ary_api_capped_bytes(struct ary_api *api)
{
	return ary_budget_is_capped(&api->flight_bytes) ? &api->flight_bytes : NULL;
}

/* As ary_api_capped_bytes, for a prefix delete. That is the way out of a full memory, so one at a
 * time has a reserve, which stalled clients cannot use up. */
struct ary_budget *ary_api_delete_bytes(struct ary_api *api);

/* Returns the `loan_budget` for the importer of a prefix delete; NULL unless this is a follower. */
struct ary_budget *ary_api_loan_bytes(struct ary_api *api);

/* Returns the store, borrowed until it is closed. Only the handlers of routes with `needs_store`
 * may call this. */
static inline struct ary_store *ary_api_store(struct ary_api *api)
{
	return ary_replica_store(atomic_load(&api->replica));
}

#endif
