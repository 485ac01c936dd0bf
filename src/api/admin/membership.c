/* SPDX-License-Identifier: MIT */
#include "api/admin/membership.h"

#include <stdlib.h>

#include "api/admin/cluster.h"
#include "api/admin/report.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "cluster/membership.h"

/* The parameters of a request for a membership change or a leadership transfer. */
struct change {
	struct ary_membership_request request;
	struct ary_buf address;
	struct ary_buf successor;
};

static const char *const names[ARY_MEMBER_ADD_LEARNER] = {
	[ARY_MEMBER_ADD] = "add",
	[ARY_MEMBER_REMOVE] = "remove",
	[ARY_MEMBER_REPLACE] = "replace",
	[ARY_MEMBER_TRANSFER_LEADER] = "lead",
};

static void free_change(void *work)
{
	struct change *change = work;

	ary_buf_release(&change->address);
	ary_buf_release(&change->successor);
	free(change);
}

/* Returns the membership change that the query asks for. Returns ARY_MEMBER_OPS (invalid) unless it
 * asks for exactly one, with the parameters that belong to it. */
static enum ary_member_op find_kind(struct ary_call *call)
{
	enum ary_member_op found = ARY_MEMBER_OPS;
	unsigned count = 0;

	for (unsigned kind = 0; kind < ARY_MEMBER_ADD_LEARNER; kind++) {
		if (!ary_query_has(call, names[kind]))
			continue;
		found = (enum ary_member_op)kind;
		count++;
	}
	return count == 1 && ary_query_has(call, "by") == (found == ARY_MEMBER_REPLACE) &&
			       (found == ARY_MEMBER_ADD || !ary_query_has(call, "copy"))
		       ? found
		       : ARY_MEMBER_OPS;
}

enum ary_step ary_admin_membership(struct ary_api *api, struct ary_call *call)
{
	enum ary_member_op kind = find_kind(call);
	struct ary_write *write = &call->write;
	bool is_learner = false;

	if (api->cluster == NULL)
		return ary_admin_cluster(api, call);
	if (atomic_load(&api->replica) == NULL)
		return ary_problem_respond(
			call, ARY_PROBLEM_NO_LEADER,
			"this node is starting, or has not joined a cluster yet");
	if (kind == ARY_MEMBER_OPS)
		return ary_problem_respond(
			call, ARY_PROBLEM_INVALID_PARAMETER,
			"the request needs one of ?add=HOST:PORT[&copy], ?remove=HOST:PORT, "
			"?replace=HOST:PORT&by=HOST:PORT and ?lead=HOST:PORT");
	enum ary_step step = ary_query_flag(call, "copy", &is_learner);
	if (step != ARY_STEP_GO_ON)
		return step;
	struct change *change = ary_try_alloc_zeroed(sizeof(*change));
	if (change == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->work = change;
	call->free_work = free_change;
	change->request.op = is_learner ? ARY_MEMBER_ADD_LEARNER : kind;
	*write = (struct ary_write){
		.op = ARY_WRITE_MEMBERS,
		.membership = &change->request,
		.done = ary_call_wake_on_write,
		.context = call,
	};
	step = ary_query_text(call, names[kind], &change->address, &change->request.address);
	if (step == ARY_STEP_GO_ON && kind == ARY_MEMBER_REPLACE)
		step = ary_query_text(call, "by", &change->successor, &change->request.successor);
	return step == ARY_STEP_GO_ON ? ARY_STEP_PARK : step;
}

void ary_admin_membership_launch(struct ary_api *api, struct ary_call *call)
{
	ary_replica_propose(atomic_load(&api->replica), &call->write);
}

void ary_admin_membership_finish(struct ary_api *api, struct ary_call *call)
{
	const struct ary_write *write = &call->write;
	const struct change *change = call->work;
	struct ary_bytes removed = change->request.op == ARY_MEMBER_REMOVE ? change->request.address
									   : ary_bytes_of("");
	struct ary_cluster_state state;

	switch (write->status) {
	case ARY_OK:
		ary_cluster_describe(api->cluster, &state);
		ary_report_write_cluster(&call->response, &state, removed, 0);
		call->response.status = 202;
		return;
	case ARY_CONFLICT:
	case ARY_NOT_FOUND:
	case ARY_BUSY:
		(void)ary_problem_respond(call, ARY_PROBLEM_MEMBERS_UNCHANGED, "%s",
					  write->error.text);
		return;
	default:
		(void)ary_problem_respond_status(call, write->status, &write->error);
	}
}
