/* SPDX-License-Identifier: MIT */
#include "api/keys/upload.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "api/keys/digest.h"
#include "api/keys/form.h"
#include "api/keys/value_headers.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "base/alloc.h"
#include "base/check.h"
#include "store/core/upload.h"

struct pieces {
	struct ary_upload *upload;		 /* owned */
	struct ary_digests digests;		 /* of the pieces that were passed on */
	uint64_t passed_bytes;			 /* in the pieces before this one */
	struct ary_write parts[ARY_PIECE_PARTS]; /* of this piece */
	unsigned part_count; /* 0: this piece of a form has nothing to store yet */
	bool is_passing;     /* the result of the piece was not read yet */
	atomic_uint pending; /* parts that have no result yet */
};

static struct pieces *pieces_of(const struct ary_call *call)
{
	return call->work;
}

static void end_pieces(void *work)
{
	struct pieces *pieces = work;

	ary_upload_close(pieces->upload);
	ary_digests_release(&pieces->digests);
	free(pieces);
}

static enum ary_step begin(struct ary_api *api, struct ary_call *call)
{
	struct pieces *pieces = ary_try_alloc(sizeof(*pieces));
	struct ary_error err;
	enum ary_status status;

	if (pieces == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	memset(pieces, 0, sizeof(*pieces));
	call->work = pieces;
	call->end_work = end_pieces;
	status = ary_upload_begin(ary_api_store(api), &pieces->upload, &err);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	return ary_digests_begin(call, &pieces->digests);
}

/* After the last part, the pieces may be gone. */
static void part_done(struct ary_write *write)
{
	struct ary_call *call = write->context;

	if (atomic_fetch_sub(&pieces_of(call)->pending, 1) == 1)
		call->wake(call);
}

/* Makes the parts of the piece. They are as durable as the store's mode says. The write that names
 * them has the durability that the client asks for, and it makes everything before it in the log
 * equally durable. */
static enum ary_step pass(struct ary_call *call)
{
	struct pieces *pieces = call->work;
	struct ary_bytes rest = ary_buf_view(&call->body);

	while (rest.size > 0) {
		struct ary_write *part = &pieces->parts[pieces->part_count++];

		ARY_CHECK(pieces->part_count <= ARY_PIECE_PARTS);
		*part = ary_upload_next(pieces->upload, &rest);
		part->done = part_done;
		part->context = call;
	}
	pieces->is_passing = true;
	atomic_store(&pieces->pending, pieces->part_count);
	return ARY_STEP_PARK;
}

enum ary_step ary_kv_pass(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_form_take(api, call, ary_upload_part_bytes(ary_api_store(api)));

	if (step == ARY_STEP_GO_ON && call->work == NULL)
		step = begin(api, call);
	if (step != ARY_STEP_GO_ON)
		return step;
	ary_digests_add(&pieces_of(call)->digests, ary_buf_view(&call->body));
	ary_value_headers_see(call);
	return pass(call);
}

enum ary_step ary_kv_pass_last(struct ary_call *call)
{
	enum ary_step step;

	ary_digests_add(&pieces_of(call)->digests, ary_buf_view(&call->body));
	step = ary_digest_compare(call, &pieces_of(call)->digests);
	return step == ARY_STEP_GO_ON ? pass(call) : step;
}

/* If a part has failed, it may be unknown whether it is on disk. But the value was certainly not
 * stored. */
static enum ary_step refuse(struct ary_call *call, const struct ary_write *part)
{
	enum ary_status status = part->status == ARY_UNCERTAIN ? ARY_READ_ONLY : part->status;

	return ary_problem_respond_status(call, status, &part->error);
}

enum ary_step ary_kv_passed(struct ary_call *call)
{
	struct pieces *pieces = call->work;
	unsigned count = pieces->part_count;

	pieces->part_count = 0;
	pieces->is_passing = false;
	/* The first failure has the reason. The parts after it only report that it is missing. */
	for (unsigned i = 0; i < count; i++) {
		if (pieces->parts[i].status != ARY_OK)
			return refuse(call, &pieces->parts[i]);
	}
	pieces->passed_bytes += call->body.size;
	if (pieces->passed_bytes > 0)
		call->write.upload = pieces->upload;
	ary_form_go_on(call);
	return ARY_STEP_GO_ON;
}

bool ary_kv_is_passing(const struct ary_call *call)
{
	return pieces_of(call)->is_passing;
}

void ary_kv_propose_parts(struct ary_replica *replica, struct ary_call *call)
{
	struct ary_write *parts = pieces_of(call)->parts;
	unsigned count = pieces_of(call)->part_count;

	/* Does not touch a part after it was proposed: after the last one, the call may have gone
	 * on already. */
	for (unsigned i = 0; i < count; i++)
		ary_replica_propose(replica, &parts[i]);
	if (count == 0)
		call->wake(call);
}

uint64_t ary_kv_body_bytes(const struct ary_call *call)
{
	return call->body.size + (call->work != NULL ? pieces_of(call)->passed_bytes : 0);
}
