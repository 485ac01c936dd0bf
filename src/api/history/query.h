/* SPDX-License-Identifier: MIT */
/* What all requests about the past share: they are answered on a thread of their own
 * (store/history/worker.h), and need the right to write, because a client that may only read must
 * not find what somebody has taken back. */
#ifndef ARY_API_HISTORY_QUERY_H
#define ARY_API_HISTORY_QUERY_H

#include "api/api.h"
#include "store/history/history.h"
#include "store/history/worker.h"

/* A question of CALL, in memory that is the `work` of CALL. */
struct ary_history_request {
	struct ary_history_query query; /* private */
	struct ary_call *call;
	struct ary_store *store;
	struct ary_env *env;
	uint64_t launched_ms; /* by the monotonic clock */
	/* Finds out what CALL wants, on the thread of the past. */
	enum ary_status (*find)(struct ary_history_request *request, struct ary_history *history,
				struct ary_error *err);
	struct ary_history_point since; /* the result: since when everything is known */
	struct ary_error err;		/* the result of `find`; its status may be OK */
};

/* Begins to find out what the `work` of CALL, a struct ary_history_request, asks for. */
void ary_history_request_launch(struct ary_api *api, struct ary_call *call);

/* Whether `find` has succeeded, and the caller may still know the result. If not, CALL has a
 * response. */
ARY_MUST_CHECK bool ary_history_request_succeeded(struct ary_api *api, struct ary_call *call);

/* Reads the parameter NAME of CALL, which names a moment. */
enum ary_step ary_history_request_read_time(struct ary_api *api, struct ary_call *call,
					    const char *name, struct ary_point_in_time *out);

#endif
