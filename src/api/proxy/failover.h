/* SPDX-License-Identifier: MIT */
/* Failover among the addresses of a shard. This is a decorator of the upstream client (upstream.h):
 * each of its requests makes one attempt for each address, until one works. So all code that
 * proxies gets failover, the identity check (identity.h) and metrics.
 *
 * The first attempt goes to the address that worked last (addresses.h). A request goes on to the
 * next address only if verdict.h allows it, and only before its first `wake`: until then, nothing
 * of its body is gone, and nothing of its reply is relayed. So a write that may have arrived is
 * never sent again.
 *
 * Each node has its own history, so a read also goes on after 410 `past-not-kept`. If no other
 * address answers the read, the first 410 is its reply.
 *
 * A frozen node still accepts connections, so a write to it would have an unknown outcome. If the
 * shard has several addresses, a silent one must therefore reply to a ping (GET /livez) before it
 * gets a write. Any status will do, because a gateway may not forward that path. A write whose
 * client has left meanwhile is not sent, because it could overwrite that client's later writes.
 *
 * The `target` of a request lacks the path of the address. After a `wake`, its `url` is the address
 * that has replied, or else that of the last attempt.
 *
 * An address counts as silent after a second, so a write can still have an unknown outcome in
 * the second after a node freezes.
 *
 * Threads: any. An attempt may start on the thread that has ended the one before. */
#ifndef ARY_API_PROXY_FAILOVER_H
#define ARY_API_PROXY_FAILOVER_H

#include "api/message/problem.h"
#include "api/proxy/upstream.h"
#include "base/histogram.h"
#include "env/env.h"
#include "log/placement_map.h"

enum {
	ARY_FAILOVER_TIMEOUT_MS = 5000, /* how long a shard may be silent */
	/* That time for the delete of a prefix, during which the shard sends nothing. */
	ARY_FAILOVER_DELETE_MS = 60000,
	/* That time for a ping, unless the address is the last to try. It is shorter, so that the
	 * write still succeeds in time for a shard that has proxied it to this one. */
	ARY_FAILOVER_PING_MS = 3000,
	/* How long pings can prolong a silent request. They prove no progress: behind a gateway,
	 * another node may answer them. */
	ARY_FAILOVER_BUSY_MS = 120000,
};

enum ary_failover_outcome {
	ARY_FAILOVER_REPLIED,	/* the shard's reply has begun, with whatever status */
	ARY_FAILOVER_FAILED,	/* the last address that was tried has failed or refused */
	ARY_FAILOVER_UNCERTAIN, /* a write has lost its reply */
	ARY_FAILOVER_CANCELLED, /* the client has left, or this server has given up */
	ARY_FAILOVER_OUTCOME_COUNT,
};

struct ary_failover_stats {
	_Atomic uint64_t requests[ARY_FAILOVER_OUTCOME_COUNT];
	_Atomic uint64_t failovers; /* attempts after a request's first */
	_Atomic uint64_t in_flight;
	/* from the last chunk of a request until its outcome; without watches and long polls */
	struct ary_histogram durations;
};

struct ary_failover;

/* Borrows ENV and TRANSPORT, the client that makes the attempts. Returns owned. */
struct ary_failover *ary_failover_create(struct ary_env *env, struct ary_upstream *transport);

/* Takes FAILOVER (NULL is fine). All its requests must be destroyed. */
void ary_failover_destroy(struct ary_failover *failover);

/* These two return borrowed until FAILOVER is destroyed. */
struct ary_upstream *ary_failover_upstream(struct ary_failover *failover);
const struct ary_failover_stats *ary_failover_stats(const struct ary_failover *failover);

/* In the functions below, each request must come from ary_failover_upstream. */

/* Directs OUTGOING to the shard that PLACEMENT names. Copies. False: out of memory. */
ARY_MUST_CHECK bool ary_failover_set_route(struct ary_upstream_request *outgoing,
					   const struct ary_placement *placement);

/* Directs OUTGOING to the same shard as OTHER. False: out of memory. */
ARY_MUST_CHECK bool ary_failover_copy_route(struct ary_upstream_request *outgoing,
					    const struct ary_upstream_request *other);

/* Explains why OUTGOING has failed with IO. Returns the problem with which all addresses have
 * refused it, or else SHARD_UNREACHABLE. *DETAIL_OUT, borrowed from OUTGOING, names each address
 * and its failure; the text of `error` may have room for only the first. */
enum ary_problem_kind ary_failover_explain(const struct ary_upstream_request *outgoing,
					   const char **detail_out);

#endif
