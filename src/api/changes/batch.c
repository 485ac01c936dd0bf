/* SPDX-License-Identifier: MIT */
#include "api/changes/batch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/authorize.h"
#include "api/changes/proxied_body.h"
#include "api/keys/kv.h"
#include "api/keys/value_headers.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "api/proxy/proxy.h"
#include "api/quota/quota.h"
#include "api/rate/rate.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "base/charclass.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/memory/charge.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "change/array.h"
#include "env/pages.h"
#include "log/json_string.h"

enum {
	/* Bytes to parse per step. Between steps, the event loop serves other requests. */
	STEP_BYTES = 128 * 1024,
	/* Writes are allocated in blocks of this many. */
	BLOCK_WRITES = 16,
	/* Room in the response for one seq and its comma, or for null. */
	SEQ_BYTES = 17,
	FRAME_BYTES = 16,
	/* What the commit of a change takes besides its texts: the rest of its line, its pending
	 * write, and its seq in the response. */
	COMMIT_BYTES = 224,
};

struct member {
	struct ary_write write;
	/* the seq that the key must have; the precondition in `write` points here */
	uint64_t if_seq;
	struct ary_buf quota; /* holds the `quota` of `write` */
};

struct block {
	struct block *next;
	struct member members[BLOCK_WRITES];
};

/* The state of a batch request: the `work` of its call. */
struct batch {
	struct ary_api *api;
	uint64_t key_bytes_max;
	struct ary_charge charge;
	uint64_t member_bytes; /* the memory of `blocks` and their quotas */
	uint64_t commit_bytes; /* the memory that the commit will take */
	struct ary_change_array text;
	struct ary_buf scratch; /* holds the decoded strings of all changes */
	struct block *blocks;	/* owned; newest first */
	struct ary_write *first;
	struct ary_write *last;
	size_t count;
	bool is_parsed;	      /* the whole JSON array in the request body is parsed */
	struct ary_buf reply; /* reserved for the response body */
};

/* Frees all memory of BATCH that the response does not need. Its client may be slow to read. */
static void release_writes(struct batch *batch)
{
	while (batch->blocks != NULL) {
		struct block *block = batch->blocks;

		batch->blocks = block->next;
		for (size_t i = 0; i < BLOCK_WRITES; i++)
			ary_buf_release(&block->members[i].quota);
		free(block);
	}
	ary_buf_release(&batch->scratch);
	ary_charge_lower(&batch->charge, 0);
}

static void free_batch(void *work)
{
	struct batch *batch = work;

	release_writes(batch);
	ary_buf_release(&batch->reply);
	free(batch);
}

/* ---- Parsing the array ---- */

bool ary_batch_is_array(struct ary_bytes data)
{
	data = ary_bytes_skip_space(ary_bytes_skip_bom(data));
	return data.size > 0 && data.data[0] == '[';
}

enum ary_step ary_batch_collect(struct ary_api *api, struct ary_call *call)
{
	const struct ary_request *request = &call->request;
	uint64_t bytes_max = ary_store_batch_bytes_max(ary_api_store(api));

	call->is_streamed = false;
	call->body_bytes_max = bytes_max;
	if (ary_rate_take_writes(call, 0) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	if (!request->has_length || request->length <= bytes_max)
		return ary_rate_take_bytes(call, request->has_length ? request->length : bytes_max);
	return ary_problem_respond(call, ARY_PROBLEM_BATCH_TOO_LARGE,
				   "the array has %" PRIu64 " bytes; the limit is %" PRIu64,
				   request->length, bytes_max);
}

/* Responds with an error about the change at INDEX. KEY may be empty. A KEY that is too long is
 * left out of the response. */
static enum ary_step refuse(struct ary_call *call, enum ary_problem_kind kind, size_t index,
			    struct ary_bytes key, const char *detail)
{
	const struct batch *batch = call->work;
	struct ary_problem_change change = {.index = index};

	if (key.size <= batch->key_bytes_max)
		change.key = key;
	return ary_problem_respond_change(call, kind, &change, detail);
}

/* Charges the changes that are parsed so far, and WORK_BYTES for the next stage. Returns GO_ON or
 * RESPOND. */
static enum ary_step recharge(struct ary_call *call, uint64_t work_bytes)
{
	struct batch *batch = call->work;
	uint64_t bytes = batch->member_bytes + batch->scratch.size + work_bytes;
	struct ary_error err;

	batch->charge.other_bytes = call->body.capacity;
	ary_charge_lower(&batch->charge, bytes);
	return ary_charge_raise(&batch->charge, bytes, &err) == ARY_OK
		       ? ARY_STEP_GO_ON
		       : ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES, "%s", err.text);
}

/* Charges the parsing of the next changes. One string may be all that is left, and jansson may hold
 * it twice. */
static enum ary_step charge_parsing(struct ary_call *call)
{
	const struct batch *batch = call->work;

	return recharge(call, 2 * (uint64_t)batch->text.rest.size);
}

/* Returns the size of the key or value BYTES in a line of the log. */
static uint64_t logged_bytes(struct ary_bytes bytes)
{
	if (bytes.size > ARY_RECORD_TEXT_VALUE_BYTES_MAX)
		return ary_base64_size(bytes.size);
	/* Most texts need no escape, and so only this one pass. */
	const size_t plain = ary_utf8_span(bytes, ARY_STOPS_JSON);

	if (plain == bytes.size)
		return plain;
	const struct ary_bytes rest = ary_bytes_skip(bytes, plain);

	return ary_json_string_valid(rest) ? plain + ary_json_string_escaped_bytes(rest)
					   : ary_base64_size(bytes.size);
}

/* Adds a zeroed write (struct member) to the batch, and sets *OUT to it. Returns GO_ON or
 * RESPOND. */
static enum ary_step add_member(struct ary_call *call, struct member **out)
{
	struct batch *batch = call->work;
	size_t i = batch->count % BLOCK_WRITES;
	enum ary_step step;
	struct block *block;

	if (batch->count == ARY_BATCH_WRITES_MAX)
		return ary_problem_respond(call, ARY_PROBLEM_BATCH_TOO_LARGE,
					   "there are more than %d changes", ARY_BATCH_WRITES_MAX);
	if (i == 0) {
		batch->member_bytes += sizeof(*block);
		step = charge_parsing(call);
		if (step != ARY_STEP_GO_ON)
			return step;
		block = ary_try_alloc_zeroed(sizeof(*block));
		if (block == NULL)
			return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
		block->next = batch->blocks;
		batch->blocks = block;
	}
	*out = &batch->blocks->members[i];
	batch->count++;
	return ARY_STEP_GO_ON;
}

/* Verifies the sha256 of CHANGE, if it has one; the store does not verify it. Returns an error
 * text, or NULL if the change is fine. */
static const char *check_digest(const struct ary_change *change)
{
	uint8_t sha256[ARY_SHA256_BYTES];

	if (change->attributes.sha256.size == 0)
		return NULL;
	ary_sha256(change->value, sha256);
	return memcmp(sha256, change->attributes.sha256.data, sizeof(sha256)) == 0
		       ? NULL
		       : "the value does not match its sha256";
}

/* Whether the caller has permission for CHANGE. A Check (a precondition without a write) needs read
 * permission, because it reveals whether the key has a certain value. */
static bool is_allowed(const struct ary_call *call, const struct ary_change *change)
{
	enum ary_permission permission = change->op == ARY_CHANGE_CHECK ? ARY_PERMISSION_READ
									: ARY_PERMISSION_WRITE;

	return ary_access_has(call, permission, change->key);
}

/* Builds the write for CHANGE in the storage MEMBER, and appends that write to BATCH. */
static void add_write(struct batch *batch, struct member *member, const struct ary_change *change)
{
	struct ary_write *write = &member->write;

	*write = ary_write_of(change);
	batch->commit_bytes += COMMIT_BYTES + logged_bytes(write->key) +
			       logged_bytes(write->value) + ary_attributes_size(&write->attributes);
	member->if_seq = change->if_seq;
	if (write->if_match.kind == ARY_MATCH_LIST)
		write->if_match.seqs = &member->if_seq;
	if (batch->last != NULL)
		batch->last->batch_next = write;
	else
		batch->first = write;
	batch->last = write;
}

/* Gives the Set in MEMBER the caller's quota. Returns GO_ON or RESPOND. */
static enum ary_step add_quota(struct ary_call *call, struct member *member)
{
	struct batch *batch = call->work;

	if (!ary_quota_rules(call, member->write.key, &member->quota))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	member->write.quota = ary_buf_view(&member->quota);
	batch->member_bytes += member->quota.capacity;
	return ARY_STEP_GO_ON;
}

/* Parses the next change, or the end of the array. Returns GO_ON or RESPOND. */
static enum ary_step parse_change(struct ary_call *call)
{
	struct batch *batch = call->work;
	size_t index = batch->count;
	struct ary_change change;
	struct member *member = NULL;
	struct ary_error err;
	enum ary_status status =
		ary_change_array_next(&batch->text, &change, &batch->is_parsed, &err);
	const char *fault;
	enum ary_step step;

	if (status == ARY_CORRUPT)
		return refuse(call, ARY_PROBLEM_BAD_CHANGE, index, (struct ary_bytes){NULL, 0},
			      err.text);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	if (batch->is_parsed)
		return ARY_STEP_GO_ON;
	fault = check_digest(&change);
	if (fault != NULL)
		return refuse(call, ARY_PROBLEM_BAD_CHANGE, index, change.key, fault);
	if (!is_allowed(call, &change))
		return refuse(call, ary_access_problem(call), index, change.key,
			      "the caller has no permission for this key");
	step = add_member(call, &member);
	if (member == NULL)
		return step;
	add_write(batch, member, &change);
	return change.op == ARY_CHANGE_SET ? add_quota(call, member) : step;
}

/* Returns GO_ON if this shard owns all keys of the parsed batch, and refuses CALL if it owns only
 * some. Otherwise CALL follows its first key (PARK), even if the placement map names several
 * shards: those may have moved the keys on, all to the same owner. Unless the result is GO_ON, the
 * batch may have been freed. */
static enum ary_step route(struct ary_call *call)
{
	const struct batch *batch = call->work;
	struct ary_placements *table = ary_placements_hold(ary_api_store(batch->api));
	const struct ary_write *foreign = NULL;
	size_t index = 0, foreign_count = 0;
	enum ary_step step = ARY_STEP_GO_ON;
	struct ary_error err;

	if (table == NULL)
		return step;
	for (const struct ary_write *write = batch->first; write != NULL;
	     write = write->batch_next) {
		bool is_foreign = ary_placements_find(table, write->key)->at.size > 0;

		foreign_count += is_foreign;
		if (is_foreign && foreign == NULL)
			foreign = write;
		index += foreign == NULL;
	}
	if (foreign != NULL && !ary_proxy_is_local(batch->api, call, foreign->key, &err))
		step = foreign_count < batch->count
			       ? refuse(call, ARY_PROBLEM_CROSS_SHARD, index, foreign->key,
					err.text)
			       : ary_proxied_body_send_batch(batch->api, call,
							     ary_placements_find(table,
										 foreign->key));
	ary_placements_release(table);
	return step;
}

/* Prepares the parsed batch for its commit, and reserves the memory for the response. Returns PARK
 * or RESPOND. */
static enum ary_step prepare(struct ary_call *call)
{
	struct batch *batch = call->work;
	struct ary_write *first = batch->first;

	/* The commit thread makes no claim for its lines (base/memory/pressure.h). Only control
	 * characters make them that long. */
	if (batch->commit_bytes > ary_memory_cap(ARY_MEMORY_TRANSACTION))
		return ary_problem_respond(
			call, ARY_PROBLEM_TOO_MANY_BYTES,
			"the changes take %" PRIu64
			" bytes in the log; send less at once, or give the server more memory",
			batch->commit_bytes);
	/* The body was kept only for a proxy: the writes borrow from `scratch`. */
	ary_proxied_body_forget(batch->api, call);
	if (recharge(call, batch->commit_bytes + batch->count * ary_grant_name(call->grant).size) !=
	    ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	if (!ary_kv_reserve_headers(call) ||
	    !ary_buf_reserve(&batch->reply, FRAME_BYTES + batch->count * SEQ_BYTES))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	first->is_batch = true;
	first->durability = call->write.durability;
	first->timing = call->begun_ns > 0 ? &call->write_timing : NULL;
	first->done = ary_call_wake_on_write;
	first->context = call;
	call->is_brief = true;
	return ARY_STEP_PARK;
}

/* ---- The response ---- */

/* Appends the seqs of the batch that begins with FIRST (NULL: an empty batch). Returns false if out
 * of memory. */
static bool append_seqs(const struct ary_write *first, struct ary_buf *out)
{
	bool done = ary_buf_append(out, ary_bytes_of("{\"seqs\":["));

	for (const struct ary_write *write = first; write != NULL && done;
	     write = write->batch_next) {
		uint8_t text[ARY_U64_DIGITS_MAX + 1] = "null";
		size_t size = write->seq > 0 ? ary_format_u64(write->seq, text) : strlen("null");

		if (write->batch_next != NULL)
			text[size++] = ',';
		done = ary_buf_append(out, (struct ary_bytes){text, size});
	}
	return done && ary_buf_append(out, ary_bytes_of("]}\n"));
}

static void respond_done(struct ary_call *call)
{
	struct batch *batch = call->work;
	struct ary_response *response = &call->response;

	/* This cannot fail: the memory for `reply` was reserved before the commit. */
	ARY_CHECK(append_seqs(batch->first, &batch->reply));
	response->status = 200;
	response->body = ary_buf_view(&batch->reply);
	response->owned = batch->reply;
	batch->reply = (struct ary_buf){0};
	ary_response_constant(response, "Content-Type", ARY_TYPE_JSON);
	ary_response_constant(response, "X-Content-Type-Options", "nosniff");
	ary_response_constant(response, "Cache-Control", "no-store");
}

/* Parses about STEP_BYTES more of the batch's JSON array. Sets no response (its status stays 0) if
 * more text remains, or if the batch is parsed and must now be committed or proxied. */
static void parse_step(struct ary_call *call)
{
	struct batch *batch = call->work;
	size_t rest = batch->text.rest.size;
	enum ary_step step = ARY_STEP_GO_ON;

	while (step == ARY_STEP_GO_ON && !batch->is_parsed &&
	       rest - batch->text.rest.size < STEP_BYTES)
		step = parse_change(call);
	if (step != ARY_STEP_GO_ON || !batch->is_parsed)
		return;
	if (batch->count > 0) {
		if (ary_rate_take_writes(call, batch->count) == ARY_STEP_GO_ON &&
		    route(call) == ARY_STEP_GO_ON)
			(void)prepare(call);
		return;
	}
	if (ary_buf_reserve(&batch->reply, FRAME_BYTES))
		respond_done(call);
	else
		(void)ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
}

static void discard_unused(struct ary_buf *scratch)
{
	ary_pages_discard(scratch->data + scratch->size, scratch->capacity - scratch->size);
}

enum ary_step ary_batch_begin(struct ary_api *api, struct ary_call *call)
{
	struct batch *batch = ary_try_alloc_zeroed(sizeof(*batch));
	enum ary_step step;

	if (batch == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	batch->api = api;
	batch->key_bytes_max = api->options.key_bytes_max;
	batch->charge.budget = ary_api_flight_bytes(api);
	batch->text.rest = ary_bytes_skip_bom(ary_buf_view(&call->body));
	batch->text.scratch = &batch->scratch;
	call->work = batch;
	call->free_work = free_batch;
	step = charge_parsing(call);
	if (step != ARY_STEP_GO_ON)
		return step;
	if (!ary_buf_reserve(&batch->scratch, call->body.size))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	/* `scratch` fills in charged steps. Until then, jansson may need the room. */
	if (call->body.size > ARY_PRESSURE_BLOCK_BYTES && ary_pressure_applies()) {
		discard_unused(&batch->scratch);
		batch->text.discard_unused = discard_unused;
	}
	parse_step(call);
	return call->response.status != 0 ? ARY_STEP_RESPOND : ARY_STEP_PARK;
}

/* Proposes the batch if it is fully parsed. Otherwise wakes the call at once, which yields the
 * event loop to other requests before the next parsing step. */
void ary_batch_launch(struct ary_api *api, struct ary_call *call)
{
	struct batch *batch = call->work;

	if (batch->is_parsed)
		ary_access_propose(api, call, batch->first);
	else
		call->wake(call);
}

/* Returns the index of WRITE in BATCH. */
static size_t index_of(const struct batch *batch, const struct ary_write *write)
{
	size_t index = 0;

	for (const struct ary_write *at = batch->first; at != write; at = at->batch_next)
		index++;
	return index;
}

/* Responds that a precondition of the write FAILED does not hold. */
static void respond_conflict(struct ary_call *call, const struct ary_write *failed)
{
	const struct ary_problem_change change = {
		.index = index_of(call->work, failed),
		.key = failed->key,
		.has_seq = true,
		.seq = failed->seq,
	};
	char detail[ARY_CONDITION_TEXT_BYTES];

	ary_conditional_explain(failed->seq, detail);
	(void)ary_problem_respond_change(call, ARY_PROBLEM_PRECONDITION_FAILED, &change, detail);
}

/* Responds that the store rejected the write FAILED as invalid or too large. */
static void respond_refused(struct ary_call *call, const struct ary_write *failed)
{
	const struct batch *batch = call->work;
	const struct ary_error *err = &batch->first->error;
	bool is_long = err->status == ARY_TOO_LARGE && failed->key.size <= batch->key_bytes_max;

	(void)refuse(call, is_long ? ARY_PROBLEM_VALUE_TOO_LARGE : ARY_PROBLEM_BAD_CHANGE,
		     index_of(batch, failed), failed->key, err->text);
}

static void respond_failed(struct ary_call *call)
{
	const struct batch *batch = call->work;
	const struct ary_write *first = batch->first;
	const struct ary_write *failed = first->batch_failed;
	bool is_bad = first->status == ARY_INVALID || first->status == ARY_TOO_LARGE;

	if (failed != NULL && first->status == ARY_CONFLICT)
		respond_conflict(call, failed);
	else if (failed != NULL && is_bad)
		respond_refused(call, failed);
	else if (failed != NULL && first->status == ARY_OVER_QUOTA)
		(void)refuse(call, ARY_PROBLEM_QUOTA_EXCEEDED, index_of(batch, failed), failed->key,
			     first->error.text);
	else
		(void)ary_problem_respond_status(call, first->status, &first->error);
}

void ary_batch_finish(struct ary_api *api, struct ary_call *call)
{
	struct batch *batch = call->work;

	(void)api;
	if (!batch->is_parsed) {
		parse_step(call);
		return;
	}
	if (batch->first->status != ARY_OK) {
		respond_failed(call);
		return;
	}
	respond_done(call);
	call->write.durability = batch->first->durability;
	for (const struct ary_write *write = batch->first; write != NULL; write = write->batch_next)
		call->write.seq = ary_max_u64(call->write.seq, write->seq);
	ary_kv_add_durability(call);
	release_writes(batch);
}
