/* SPDX-License-Identifier: MIT */
#include "api/keys/upload.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "api/keys/digest.h"
#include "api/keys/form.h"
#include "api/keys/pin.h"
#include "api/keys/value_headers.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/quota/quota.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "store/core/upload.h"

struct chunks {
	struct ary_upload *upload;		 /* owned */
	struct ary_digests digests;		 /* running hashes of the chunks so far */
	uint64_t stored_bytes;			 /* size of the chunks that are already stored */
	struct ary_write parts[ARY_CHUNK_PARTS]; /* the Part writes of the current chunk */
	/* entries of `parts` in use; a chunk of a multipart form may have none */
	unsigned part_count;
	bool is_in_flight;   /* the current chunk's result is not collected yet */
	atomic_uint pending; /* parts that have no result yet */
	/* a revision of the key that fails If-Unmodified-Since; 0: none is known */
	uint64_t modified_seq;
};

static struct chunks *chunks_of(const struct ary_call *call)
{
	return call->work;
}

static void free_chunks(void *work)
{
	struct chunks *chunks = work;

	ary_upload_close(chunks->upload);
	ary_digests_release(&chunks->digests);
	free(chunks);
}

static enum ary_step begin(struct ary_api *api, struct ary_call *call)
{
	struct chunks *chunks = ary_try_alloc(sizeof(*chunks));
	struct ary_error err;
	enum ary_status status;

	if (chunks == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	memset(chunks, 0, sizeof(*chunks));
	call->work = chunks;
	call->free_work = free_chunks;
	chunks->modified_seq = ary_pin_find_modified(api, call);
	if (!ary_quota_rules(call, call->key, &call->quota))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	status = ary_upload_begin(ary_api_store(api), &chunks->upload, &err);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	return ary_digests_begin(call, &chunks->digests);
}

/* Wakes the call when the last part has its result. The call's `work` may then be freed at once. */
static void part_done(struct ary_write *write)
{
	struct ary_call *call = write->context;

	if (atomic_fetch_sub(&chunks_of(call)->pending, 1) == 1)
		call->wake(call);
}

/* Returns how much of the value follows the current chunk, by Content-Length. 0: unknown. */
static uint64_t count_unread(const struct ary_call *call)
{
	uint64_t read_bytes = chunks_of(call)->stored_bytes + call->body.size;

	return call->request.has_length ? ary_less_u64(call->request.length, read_bytes) : 0;
}

/* Gives the first PART the key and the conditions of the final write. The leader evaluates them,
 * because this node's state may be stale. */
static void add_conditions(const struct ary_call *call, struct ary_write *part)
{
	const uint64_t *modified_seq = &chunks_of(call)->modified_seq;

	part->key = call->key;
	part->quota = ary_buf_view(&call->quota);
	part->if_match = call->if_match;
	part->if_none_match = call->if_none_match;
	if (*modified_seq != 0)
		part->if_none_match = (struct ary_match_set){ARY_MATCH_LIST, modified_seq, 1};
}

/* Splits the chunk into Part writes, which get the store's default durability. Only the final write
 * has the durability that the client asks for. That is enough, because syncing it also syncs
 * everything before it in the log. */
static enum ary_step make_parts(struct ary_call *call)
{
	struct chunks *chunks = call->work;
	struct ary_bytes rest = ary_buf_view(&call->body);
	uint64_t unread_bytes = count_unread(call);

	while (rest.size > 0) {
		struct ary_write *part = &chunks->parts[chunks->part_count++];

		ARY_CHECK(chunks->part_count <= ARY_CHUNK_PARTS);
		*part = ary_upload_next(chunks->upload, &rest);
		part->following_bytes += unread_bytes;
		/* The refusal of a lock names its holder, which only the final write finds out. */
		if (part->part == 0 && !call->is_lock)
			add_conditions(call, part);
		part->done = part_done;
		part->context = call;
	}
	chunks->is_in_flight = true;
	atomic_store(&chunks->pending, chunks->part_count);
	return ARY_STEP_PARK;
}

enum ary_step ary_keys_begin_chunk(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_form_take(api, call, ary_upload_part_bytes(ary_api_store(api)));

	if (step == ARY_STEP_GO_ON && call->work == NULL)
		step = begin(api, call);
	if (step != ARY_STEP_GO_ON)
		return step;
	ary_digests_add(&chunks_of(call)->digests, ary_buf_view(&call->body));
	ary_value_headers_sniff(call);
	return make_parts(call);
}

enum ary_step ary_keys_begin_last_chunk(struct ary_call *call)
{
	enum ary_step step;

	ary_digests_add(&chunks_of(call)->digests, ary_buf_view(&call->body));
	step = ary_digest_compare(call, &chunks_of(call)->digests);
	return step == ARY_STEP_GO_ON ? make_parts(call) : step;
}

/* Responds with the error of PART, a failed write of one part. Even if PART's outcome is unknown,
 * the value was certainly not stored, because its Set never follows. So the client gets READ_ONLY
 * instead of UNCERTAIN. */
static enum ary_step refuse(struct ary_call *call, const struct ary_write *part)
{
	enum ary_status status = part->status == ARY_UNCERTAIN ? ARY_READ_ONLY : part->status;

	if (status == ARY_CONFLICT)
		return ary_conditional_fail(call, part->seq);
	return ary_problem_respond_status(call, status, &part->error);
}

enum ary_step ary_keys_finish_chunk(struct ary_call *call)
{
	struct chunks *chunks = call->work;
	unsigned count = chunks->part_count;

	chunks->part_count = 0;
	chunks->is_in_flight = false;
	/* Report the first failure. Later parts fail only because an earlier part is missing. */
	for (unsigned i = 0; i < count; i++) {
		if (chunks->parts[i].status != ARY_OK)
			return refuse(call, &chunks->parts[i]);
	}
	chunks->stored_bytes += call->body.size;
	if (chunks->stored_bytes > 0)
		call->write.upload = chunks->upload;
	ary_form_next_chunk(call);
	return ARY_STEP_GO_ON;
}

bool ary_keys_has_pending_chunk(const struct ary_call *call)
{
	return chunks_of(call)->is_in_flight;
}

void ary_keys_launch_chunk(struct ary_replica *replica, struct ary_call *call)
{
	struct ary_write *parts = chunks_of(call)->parts;
	unsigned count = chunks_of(call)->part_count;

	/* Do not touch a part after proposing it: after the last part, the call may already have
	 * resumed on another thread. */
	for (unsigned i = 0; i < count; i++)
		ary_replica_propose(replica, &parts[i]);
	if (count == 0)
		call->wake(call);
}

uint64_t ary_keys_body_bytes(const struct ary_call *call)
{
	return call->body.size + (call->work != NULL ? chunks_of(call)->stored_bytes : 0);
}
