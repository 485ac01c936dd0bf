/* SPDX-License-Identifier: MIT */
#include "api/list/count.h"

#include <stdlib.h>

#include "api/auth/authorize.h"
#include "api/list/list_query.h"
#include "api/list/list_writer.h"
#include "api/list/walk.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/uri.h"
#include "api/rate/shed.h"
#include "base/alloc.h"
#include "store/core/scan_prefixes.h"

/* A count that is in progress. */
struct counting {
	struct ary_list_query query;
	struct ary_counted_prefixes counted;
	struct ary_shed_slices slices;
};

static void free_counting(void *work)
{
	struct counting *counting = work;

	ary_list_query_release(&counting->query);
	ary_buf_release(&counting->counted.part.from);
	free(counting);
}

static void respond_counted(struct ary_call *call, const struct ary_list_query *query,
			    uint64_t keys, uint64_t bytes)
{
	struct ary_list_writer writer = {.format = ary_list_format_of(call)};

	ary_list_writer_count(&writer, keys, query->with_bytes ? &bytes : NULL);
	ary_list_writer_respond(call, &writer);
	ary_list_writer_release(&writer);
}

/* Counts the next portion of the keys. Composes the response once all keys are counted; until then
 * the call gets no response, and this is called again. */
static void count_slice(struct ary_api *api, struct ary_call *call)
{
	struct counting *counting = call->work;
	enum ary_status status =
		ary_store_count_prefixes(ary_api_store(api),
					 ary_access_keys(call, ARY_PERMISSION_READ),
					 &counting->query.range, &counting->counted);

	if (status == ARY_OK && !counting->counted.is_done)
		return;
	/* Some keys may have moved to another shard during the count. */
	if (status == ARY_OK && !ary_list_query_is_current(&counting->query, ary_api_store(api)))
		status = ARY_MOVING;
	if (status != ARY_OK)
		(void)ary_problem_respond_status(call, status, NULL);
	else
		respond_counted(call, &counting->query, counting->counted.keys,
				counting->counted.bytes);
}

void ary_list_launch_count(struct ary_api *api, struct ary_call *call)
{
	struct counting *counting = call->work;

	counting->slices.yielded_ms = ary_monotonic_ms(api->options.env);
	call->wake(call);
}

void ary_list_finish_count(struct ary_api *api, struct ary_call *call)
{
	struct counting *counting = call->work;

	if (!ary_shed_applies(call) ||
	    ary_shed_check_slice(api, call, &counting->slices) == ARY_STEP_GO_ON)
		count_slice(api, call);
}

enum ary_step ary_list_count(struct ary_api *api, struct ary_call *call,
			     struct ary_list_query *query)
{
	struct counting *counting = ary_try_alloc(sizeof(*counting));

	if (counting == NULL) {
		ary_list_query_release(query);
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	}
	*counting = (struct counting){.query = *query, .counted.with_bytes = query->with_bytes};
	call->work = counting;
	call->free_work = free_counting;
	count_slice(api, call);
	return call->response.status != 0 ? ARY_STEP_RESPOND : ARY_STEP_PARK;
}

/* ---- A count over all shards ---- */

static enum ary_status count_range(struct ary_walk *walk, struct ary_error *err)
{
	struct ary_counted_prefixes *counted = walk->local;
	enum ary_status status = ARY_NO_MEMORY;

	if (counted == NULL)
		counted = walk->local = ary_try_alloc_zeroed(sizeof(*counted));
	if (counted != NULL) {
		counted->with_bytes = walk->query.with_bytes;
		status = ary_store_count_prefixes(ary_api_store(walk->api),
						  ary_access_keys(walk->call, ARY_PERMISSION_READ),
						  &walk->query.range, counted);
	}
	if (status != ARY_OK)
		return ary_fail(err, status, "%s", ary_status_text(status));
	return counted->is_done ? ARY_OK : ARY_WOULD_BLOCK;
}

static void yield(struct ary_walk *walk)
{
	ary_call_wake(walk->call);
}

static struct ary_walk_sum end_range(struct ary_walk *walk)
{
	struct ary_counted_prefixes *counted = walk->local;
	const struct ary_walk_sum sum = {.keys = counted->keys, .bytes = counted->bytes};

	ary_buf_release(&counted->part.from);
	free(counted);
	return sum;
}

static void respond_sum(struct ary_walk *walk)
{
	respond_counted(walk->call, &walk->query, walk->keys, walk->bytes);
}

enum ary_step ary_list_check_count_shards(struct ary_api *api, struct ary_call *call)
{
	bool is_count = false;
	enum ary_step step = ary_query_flag(call, "count", &is_count);

	(void)api;
	if (step == ARY_STEP_GO_ON && !is_count)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "shards needs count; a list covers all shards anyway");
	return step == ARY_STEP_GO_ON ? ary_walk_check(call) : step;
}

enum ary_step ary_list_count_shards(struct ary_api *api, struct ary_call *call)
{
	static const struct ary_walk_task task = {count_range, yield, end_range, respond_sum};

	return ary_walk_begin(api, call, &task);
}
