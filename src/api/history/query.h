/* SPDX-License-Identifier: MIT */
/* History requests: the versions of a key and point-in-time reads (versions.h), the log of a prefix
 * (log.h), and undo and diff (undo.h). This header has what they share.
 *
 * Invariants:
 * - A query may read many segments, so it runs on the history thread (store/history/worker.h) while
 *   its call is parked. A long undo or export goes on after its response has begun.
 * - A query needs write permission, which is checked again when the query has finished. */
#ifndef ARY_API_HISTORY_QUERY_H
#define ARY_API_HISTORY_QUERY_H

#include "api/api.h"
#include "store/history/history.h"
#include "store/history/worker.h"

/* The history query of one HTTP request. It must be the first member of the call's `work`. */
struct ary_history_request {
	struct ary_history_query query; /* private, but for its `length` */
	struct ary_call *call;
	struct ary_store *store;
	struct ary_env *env;
	uint64_t launched_ms; /* when the query was submitted, by the monotonic clock */
	/* Runs the query, on the history thread. */
	enum ary_status (*find)(struct ary_history_request *request, struct ary_history *history,
				struct ary_error *err);
	/* Optional. Is called when the query has ended, instead of waking the call. `find` may then
	 * wake the call early, once it has replaced the abandon check, which uses the call. */
	void (*on_end)(struct ary_history_request *request);
	struct ary_history_point since; /* result: where the retained history begins */
	struct ary_error err;		/* the result of `find`; its status may be OK */
};

/* Submits CALL's query to the history thread. call->work must be a struct ary_history_request. */
void ary_history_request_launch(struct ary_api *api, struct ary_call *call);

/* Whether the client of REQUEST has disconnected. Its call must still be parked. */
bool ary_history_request_is_abandoned(const struct ary_history_request *request);

/* Whether the history query of CALL has succeeded, and the client is still authorized. If not, CALL
 * has an error response. */
ARY_MUST_CHECK bool ary_history_request_succeeded(struct ary_api *api, struct ary_call *call);

/* Whether GRANT, by which the query of CALL has filtered its keys, still holds. If not, CALL has an
 * error response. */
ARY_MUST_CHECK bool ary_history_request_keeps_grant(struct ary_call *call, struct ary_grant *grant);

/* Proxies CALL if another shard owns all keys with its parameter `prefix`. Otherwise returns GO_ON,
 * or RESPOND after an error. */
enum ary_step ary_history_request_route(struct ary_api *api, struct ary_call *call);

/* Parses the query parameter `include` of CALL, which can only ask for values. */
enum ary_step ary_history_request_read_include(struct ary_call *call, bool *with_values_out);

/* Parses the query parameter NAME of CALL as a point in time. */
enum ary_step ary_history_request_read_time(struct ary_api *api, struct ary_call *call,
					    const char *name, struct ary_point_in_time *out);

#endif
