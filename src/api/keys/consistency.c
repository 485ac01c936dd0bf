/* SPDX-License-Identifier: MIT */
#include "api/keys/consistency.h"

#include <stdatomic.h>
#include <stdio.h>

#include "api/auth/authorize.h"
#include "api/keys/pin.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "base/number.h"
#include "cluster/cluster.h"
#include "cluster/replica.h"
#include "store/core/visibility.h"

/* The reads that this thread has launched since ary_consistency_begin_batch. */
static _Thread_local struct {
	bool is_open;
	struct ary_read *reads;
} batch;

static bool is_replicated(struct ary_api *api)
{
	struct ary_replica *replica = atomic_load(&api->replica);

	return replica != NULL && ary_replica_cluster(replica) != NULL;
}

/* Whether CALL has `?consistency`, and its action uses that parameter. */
static bool has_parameter(const struct ary_call *call)
{
	return ary_query_has(call, "consistency") &&
	       (call->action->reads_first ||
		ary_action_parameter(call->action, ary_bytes_of("consistency")) != NULL);
}

/* Parses `?consistency`. A server without a cluster validates it too, so that a client's mistake
 * shows before the client meets a cluster. */
static enum ary_step read_parameter(struct ary_call *call, bool *is_stale)
{
	struct ary_buf storage = {0};
	struct ary_bytes value;
	enum ary_step step = ary_query_text(call, "consistency", &storage, &value);

	if (step == ARY_STEP_GO_ON) {
		*is_stale = ary_bytes_equal(value, ary_bytes_of("stale"));
		if (!*is_stale && !ary_bytes_equal(value, ary_bytes_of("linearizable")))
			step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
						   "consistency must be linearizable or stale");
	}
	ary_buf_release(&storage);
	return step;
}

/* Whether CALL asks for the changes after a seq that this node has not reached. Such a call waits
 * for a ReadIndex even with `?consistency=stale`. */
static bool is_ahead(struct ary_api *api, const struct ary_call *call)
{
	return call->changes.after > ary_visibility_seq(ary_api_store(api));
}

enum ary_step ary_consistency_check(struct ary_api *api, struct ary_call *call)
{
	/* A full compaction must see every acknowledged delete, so it waits like a read. */
	bool reads_first = call->action->reads_first || call->compaction.full;
	bool is_stale = false;

	if (call->query.size > 0 && has_parameter(call)) {
		enum ary_step step = read_parameter(call, &is_stale);

		if (step != ARY_STEP_GO_ON)
			return step;
	}
	if (!is_replicated(api))
		return ARY_STEP_GO_ON;
	call->changes.cluster = is_stale ? NULL : api->cluster;
	call->read_index.is_pending = reads_first ? !is_stale || is_ahead(api, call)
						  : ary_pin_is_needed(api, call);
	/* `is_brief` tells the http layer to expect a short wait, as for a commit. A ReadIndex
	 * round is usually faster than a commit. */
	call->is_brief = call->read_index.is_pending;
	return call->read_index.is_pending ? ARY_STEP_PARK : ARY_STEP_GO_ON;
}

static void wake_call(struct ary_read *read)
{
	struct ary_call *call = read->context;

	call->wake(call);
}

void ary_consistency_launch(struct ary_api *api, struct ary_call *call)
{
	call->read_index.request.done = wake_call;
	call->read_index.request.context = call;
	call->read_index.request.next = batch.reads;
	batch.reads = &call->read_index.request;
	if (!batch.is_open)
		ary_consistency_end_batch(api);
}

void ary_consistency_begin_batch(void)
{
	batch.is_open = true;
}

void ary_consistency_end_batch(struct ary_api *api)
{
	struct ary_read *reads = batch.reads;

	batch.is_open = false;
	batch.reads = NULL;
	if (reads != NULL)
		ary_replica_read(atomic_load(&api->replica), reads);
}

bool ary_consistency_wait_again(struct ary_api *api, struct ary_call *call)
{
	call->read_index.is_second = is_replicated(api) && !call->read_index.is_second;
	call->read_index.is_pending = call->read_index.is_second;
	return call->read_index.is_second;
}

enum ary_step ary_consistency_finish(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_access_recheck(api, call);
	struct ary_cluster_state state;
	struct ary_error err;

	call->read_index.is_pending = false;
	call->is_brief = call->read_index.is_second;
	if (step != ARY_STEP_GO_ON || call->read_index.request.status == ARY_OK)
		return step;
	ary_cluster_describe(api->cluster, &state);
	const char *resource = ary_cluster_own_full_resource(&state);
	char cause[64] = "";
	if (resource != NULL)
		(void)snprintf(cause, sizeof(cause), ", and its %s" ARY_FULL_FOLLOWER_TEXT,
			       resource);
	(void)ary_fail(&err, call->read_index.request.status,
		       "this node cannot confirm that it has the latest writes%s; "
		       "?consistency=stale %s what it has",
		       cause, call->compaction.full ? "compacts" : "reads");
	return ary_problem_respond_status(call, call->read_index.request.status, &err);
}

void ary_consistency_note_seq(struct ary_api *api, struct ary_call *call)
{
	if (is_replicated(api))
		call->read_index.visible_seq = ary_visibility_seq(ary_api_store(api));
}

/* Whether the response is proxied from another shard and already has that shard's Aryavarth-Seq. */
static bool has_owner_seq(const struct ary_call *call)
{
	const struct ary_response *response = &call->response;

	for (size_t i = 0; call->is_proxied && i < response->field_count; i++) {
		const char *name = ary_response_name(response, ary_response_at(response, i));

		if (ary_bytes_are_caseless(ary_bytes_of(name), "Aryavarth-Seq"))
			return true;
	}
	return false;
}

void ary_consistency_add_seq(struct ary_api *api, struct ary_call *call)
{
	uint8_t digits[ARY_U64_DIGITS_MAX];

	if (!is_replicated(api) || has_owner_seq(call))
		return;
	if (call->read_index.visible_seq == 0)
		ary_consistency_note_seq(api, call);
	/* Send at least the seq of the call's own write. The leader may have committed that write,
	 * although this node has not applied it yet. */
	size_t size =
		ary_format_u64(ary_max_u64(call->read_index.visible_seq, call->write.seq), digits);
	ary_response_plain(&call->response, "Aryavarth-Seq", (struct ary_bytes){digits, size});
	/* A cached head would have an outdated Aryavarth-Seq. */
	call->response.head_variant = 0;
}
