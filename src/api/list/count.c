/* SPDX-License-Identifier: MIT */
#include "api/list/count.h"

#include <stdlib.h>

#include "api/auth/authorize.h"
#include "api/list/list_query.h"
#include "api/list/list_writer.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "base/alloc.h"
#include "store/core/scan_prefixes.h"

/* A count that is in progress. */
struct counting {
	struct ary_list_query query;
	struct ary_counted_prefixes counted;
};

static void free_counting(void *work)
{
	struct counting *counting = work;

	ary_list_query_release(&counting->query);
	ary_buf_release(&counting->counted.part.from);
	free(counting);
}

static void respond_counted(struct ary_call *call)
{
	const struct counting *counting = call->work;
	struct ary_list_writer writer = {.format = ary_list_format_of(call)};

	ary_list_writer_count(&writer, counting->counted.keys);
	ary_list_writer_respond(call, &writer);
	ary_list_writer_release(&writer);
}

/* Counts the next portion of the keys. Composes the response once all keys are counted; until then
 * the call gets no response, and this is called again. */
void ary_list_finish_count(struct ary_api *api, struct ary_call *call)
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
		respond_counted(call);
}

void ary_list_launch_count(struct ary_api *api, struct ary_call *call)
{
	(void)api;
	call->wake(call);
}

enum ary_step ary_list_count(struct ary_api *api, struct ary_call *call,
			     struct ary_list_query *query)
{
	struct counting *counting = ary_try_alloc(sizeof(*counting));

	if (counting == NULL) {
		ary_list_query_release(query);
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	}
	*counting = (struct counting){.query = *query};
	call->work = counting;
	call->free_work = free_counting;
	ary_list_finish_count(api, call);
	return call->response.status != 0 ? ARY_STEP_RESPOND : ARY_STEP_PARK;
}
