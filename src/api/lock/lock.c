/* SPDX-License-Identifier: MIT */
#include "api/lock/lock.h"

#include <stdlib.h>

#include "api/auth/authorize.h"
#include "api/keys/cold_read.h"
#include "api/keys/consistency.h"
#include "api/keys/kv.h"
#include "api/keys/pin.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "base/check.h"
#include "log/lock_mark.h"
#include "store/update/holder.h"
#include "store/update/update.h"

/* The maximum number of retries while other clients keep acquiring and releasing the lock. */
enum { TRIES_MAX = 16 };

/* ---- All requests for a lock ---- */

static enum ary_step refuse_conditions(struct ary_call *call)
{
	return ary_conditional_refuse(
		call,
		"a lock request takes no precondition; the holder's ID is its only condition");
}

/* Responds with 423 Locked. VALUE is the lock's stored value, which names the holder, and becomes
 * the body. Takes ownership of VALUE. */
static enum ary_step respond_locked(struct ary_call *call, const struct ary_value *value)
{
	call->response.status = 423;
	ary_response_add_etag(&call->response, value->seq);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	ary_response_add_path(call, "Content-Location", false);
	ary_kv_set_body(&call->response, value);
	return ARY_STEP_RESPOND;
}

/* Makes the write of CALL conditional on the lock having revision SEQ (0: the lock is free). */
static void pin(struct ary_call *call, uint64_t seq)
{
	call->retry.pinned_seq = seq;
	ary_write_pin(&call->write, &call->retry.pinned_seq);
}

/* Counts a retry after a lost race. Returns GO_ON, or RESPOND after TRIES_MAX retries. */
static enum ary_step count_try(struct ary_call *call)
{
	struct ary_error err;

	if (call->retry.tries++ < TRIES_MAX)
		return ARY_STEP_GO_ON;
	(void)ary_fail(&err, ARY_BUSY,
		       "other clients keep acquiring and releasing the lock; try again");
	return ary_problem_respond_status(call, ARY_BUSY, &err);
}

/* ---- Acquiring a lock ---- */

enum ary_step ary_lock_check_acquire(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = refuse_conditions(call);

	return step == ARY_STEP_GO_ON ? ary_kv_check_put(api, call) : step;
}

enum ary_step ary_lock_acquire(struct ary_api *api, struct ary_call *call)
{
	call->if_none_match.kind = ARY_MATCH_ANY;
	return ary_kv_put(api, call);
}

/* Whether CALL is a retry by the client that already holds the lock VALUE, but missed the response.
 * That is so only if the request body and VALUE are JSON objects with the same "ID". Equal plain
 * texts prove nothing, because two clients may send the same text. */
static bool is_repeated(const struct ary_call *call, const struct ary_value *value)
{
	return call->write.upload == NULL && ary_holder_has_same_id(value, call->write.value);
}

/* Handles a request to acquire a lock that turned out to be held. Retries if the lock has been
 * released since, or if the client itself holds it. Otherwise responds with 423. For the holder,
 * the retry rewrites the lock, so that the lock gets the full TTL and the requested durability. */
static enum ary_step retry_or_refuse(struct ary_api *api, struct ary_call *call)
{
	struct ary_value value;
	struct ary_error err;
	enum ary_status status = ary_pin_read(api, call, call->key, &value, &err);

	if (status == ARY_WOULD_BLOCK)
		return ary_cold_read_defer(call, ARY_READ_RECORD, retry_or_refuse);
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return ary_problem_respond_status(call, status, &err);
	if (status == ARY_OK && !is_repeated(call, &value))
		return respond_locked(call, &value);
	pin(call, status == ARY_OK ? value.seq : 0);
	if (status == ARY_OK)
		ary_value_release(&value);
	return count_try(call) == ARY_STEP_GO_ON ? ARY_STEP_PARK : ARY_STEP_RESPOND;
}

void ary_lock_finish_acquire(struct ary_api *api, struct ary_call *call)
{
	if (call->write.status != ARY_CONFLICT)
		ary_kv_finish_put(api, call);
	else if (!ary_consistency_wait_again(api, call))
		(void)retry_or_refuse(api, call);
}

/* ---- A renewal or release that the leader decides ---- */

static void free_update(void *work)
{
	struct ary_update *update = work;

	ary_buf_release(&update->result);
	free(update);
}

/* Turns the prepared write of CALL into an update of KIND. Returns PARK or RESPOND. */
static enum ary_step begin_update(struct ary_call *call, enum ary_update_kind kind)
{
	struct ary_update *update = ary_try_alloc_zeroed(sizeof(*update));

	if (update == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	update->kind = kind;
	call->work = update;
	call->free_work = free_update;
	call->write.op = ARY_WRITE_UPDATE;
	call->write.update = update;
	call->write.value = ary_buf_view(&call->body);
	call->write.attributes = (struct ary_attributes){.expires_ms = 0};
	return ARY_STEP_PARK;
}

void ary_lock_launch(struct ary_api *api, struct ary_call *call)
{
	ary_access_propose(api, call, &call->write);
}

/* Turns the finished update of CALL back into a write with OP. If this node may still succeed, or
 * can explain the failure better, the status becomes CONFLICT, which makes it read the lock. */
static void end_update(struct ary_call *call, enum ary_write_op op)
{
	struct ary_write *write = &call->write;
	struct ary_update *update = write->update;
	uint64_t expires_ms = write->status == ARY_OK ? write->attributes.expires_ms : 0;

	write->op = op;
	write->update = NULL;
	/* The response describes a renewed lock without its bytes. */
	write->value = (struct ary_bytes){NULL, (size_t)update->lock_bytes};
	write->attributes = update->lock_attributes;
	write->attributes.expires_ms = expires_ms;
	ary_buf_release(&call->put.copies);
	call->put.copies = update->result;
	free(update);
	call->work = NULL;
	if (write->status != ARY_OK && write->status != ARY_UNCERTAIN &&
	    write->status != ARY_NOT_LEADER)
		write->status = ARY_CONFLICT;
}

/* ---- Renewing a lock ---- */

enum ary_step ary_lock_check_renew(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_lock_check_acquire(api, call);

	/* Do not store the body in chunks: it is compared with the lock as a whole. */
	call->chunk_bytes = 0;
	if (step == ARY_STEP_GO_ON && call->write.ttl_ms == 0)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "renew needs ttl, the new TTL of the lock, which cannot "
					   "be none");
	return step;
}

/* Appends TEXT to COPIES, which must have room for it. Returns the copy. */
static struct ary_bytes append_copy(struct ary_buf *copies, struct ary_bytes text)
{
	struct ary_bytes copy = {copies->data + copies->size, text.size};

	ARY_CHECK(ary_buf_append(copies, text));
	return copy;
}

/* Makes CALL write VALUE again, so that only its expiry changes. Returns PARK or RESPOND. */
static enum ary_step rewrite(struct ary_call *call, const struct ary_value *value)
{
	const struct ary_attributes *attributes = &value->attributes;
	struct ary_write *write = &call->write;

	call->put.copies.size = 0;
	if (!ary_buf_reserve(&call->put.copies,
			     value->value.size + ary_attributes_size(attributes) + 1))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	write->value = append_copy(&call->put.copies, value->value);
	write->attributes =
		(struct ary_attributes){.type = append_copy(&call->put.copies, attributes->type)};
	write->attributes.encoding = append_copy(&call->put.copies, attributes->encoding);
	write->attributes.sha256 = append_copy(&call->put.copies, attributes->sha256);
	pin(call, value->seq);
	return ary_pin_mark(call, attributes->meta);
}

/* Makes the renewal conditional on the lock's current revision, if the caller holds the lock.
 * Returns PARK or RESPOND. */
static enum ary_step pin_renewal(struct ary_api *api, struct ary_call *call)
{
	struct ary_value value;
	struct ary_error err;
	enum ary_status status = ary_pin_read(api, call, call->key, &value, &err);

	if (status == ARY_WOULD_BLOCK)
		return ary_cold_read_defer(call, ARY_READ_RECORD, pin_renewal);
	if (status == ARY_NOT_FOUND)
		return ary_problem_respond(call, ARY_PROBLEM_LOCK_LOST,
					   "the lock has expired, or was released");
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	if (!ary_holder_is(&value, ary_buf_view(&call->body)))
		return respond_locked(call, &value);
	enum ary_step step = rewrite(call, &value);
	ary_value_release(&value);
	return step;
}

enum ary_step ary_lock_renew(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_kv_put(api, call);

	if (step != ARY_STEP_PARK)
		return step;
	return api->cluster != NULL ? begin_update(call, ARY_UPDATE_RENEW_LOCK)
				    : pin_renewal(api, call);
}

/* Whether the update of CALL is sent once more, because the leader was lost before it answered.
 * A second renewal does no harm. If that one fails too, the outcome stays unknown. */
static bool renews_again(struct ary_call *call)
{
	struct ary_write *write = &call->write;

	if (call->retry.tries == 0 && write->status == ARY_UNCERTAIN) {
		call->retry.tries++;
		return true;
	}
	if (call->retry.tries > 0 && write->status != ARY_OK)
		write->status = ary_fail(&write->error, ARY_UNCERTAIN,
					 "the leader was lost; the lock may or may not be renewed");
	return false;
}

void ary_lock_finish_renew(struct ary_api *api, struct ary_call *call)
{
	if (call->write.op == ARY_WRITE_UPDATE) {
		if (renews_again(call))
			return;
		end_update(call, ARY_WRITE_SET);
	}
	if (call->write.status != ARY_CONFLICT)
		ary_kv_finish_put(api, call);
	else if (!ary_consistency_wait_again(api, call) && count_try(call) == ARY_STEP_GO_ON)
		(void)pin_renewal(api, call);
}

/* ---- Releasing a lock ---- */

enum ary_step ary_lock_check_release(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = refuse_conditions(call);

	return step == ARY_STEP_GO_ON ? ary_kv_check_delete(api, call) : step;
}

/* Responds with 200 and BODY. Allocates no memory, so that it cannot fail: the lock's removal may
 * be committed already. */
static enum ary_step respond_released(struct ary_call *call, const char *body)
{
	struct ary_response *response = &call->response;

	response->status = 200;
	response->body = ary_bytes_of(body);
	ary_response_constant(response, "Content-Type", ARY_TYPE_JSON);
	ary_response_constant(response, "X-Content-Type-Options", "nosniff");
	ary_response_constant(response, "Cache-Control", "no-store");
	return ARY_STEP_RESPOND;
}

/* Makes the removal conditional on the lock's current revision, if the caller holds the lock. A
 * lock that has expired, or was already released, is not an error. An empty body releases the lock
 * of any holder, as `terraform force-unlock` expects. Returns PARK or RESPOND. */
static enum ary_step pin_release(struct ary_api *api, struct ary_call *call)
{
	struct ary_bytes text = ary_buf_view(&call->body);
	struct ary_value value;
	struct ary_error err;
	enum ary_status status = ary_pin_read(api, call, call->key, &value, &err);

	if (status == ARY_WOULD_BLOCK)
		return ary_cold_read_defer(call, ARY_READ_RECORD, pin_release);
	if (status == ARY_NOT_FOUND)
		return respond_released(call, "{\"deleted\":0}\n");
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	bool is_holder = ary_holder_is(&value, text);
	if (!is_holder && !ary_holder_exists(call->key, &value)) {
		ary_value_release(&value);
		return ary_problem_respond(call, ARY_PROBLEM_NOT_A_LOCK,
					   "this is an ordinary value; to delete it, send a plain "
					   "DELETE of its key, without lock");
	}
	if (!is_holder && text.size > 0)
		return respond_locked(call, &value);
	pin(call, value.seq);
	ary_value_release(&value);
	return ARY_STEP_PARK;
}

enum ary_step ary_lock_release(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_kv_delete(api, call);

	if (step != ARY_STEP_PARK)
		return step;
	return api->cluster != NULL ? begin_update(call, ARY_UPDATE_RELEASE_LOCK)
				    : pin_release(api, call);
}

void ary_lock_finish_release(struct ary_api *api, struct ary_call *call)
{
	if (call->write.op == ARY_WRITE_UPDATE)
		end_update(call, ARY_WRITE_REMOVE);
	if (call->write.status == ARY_CONFLICT) {
		if (!ary_consistency_wait_again(api, call) && count_try(call) == ARY_STEP_GO_ON)
			(void)pin_release(api, call);
		return;
	}
	ary_kv_finish_delete(api, call);
	if (call->response.status == 204)
		(void)respond_released(call, "{\"deleted\":1}\n");
}

/* ---- Query parameters ---- */

/* Makes KEY.lock the key of CALL, unless the key ends with `.lock` already. Returns false if out of
 * memory. */
static bool use_lock_key(struct ary_call *call)
{
	const struct ary_bytes suffix = ary_bytes_of(ARY_LOCK_SUFFIX);
	struct ary_bytes key = call->key;

	if (ary_lock_mark_has_suffix(key))
		return true;
	/* A key that was sent in base64 is already decoded in the call's buffer. */
	if ((call->key_storage.size == 0 && !ary_buf_append(&call->key_storage, key)) ||
	    !ary_buf_append(&call->key_storage, suffix))
		return false;
	call->key = ary_buf_view(&call->key_storage);
	call->is_canonical = false;
	return true;
}

enum ary_step ary_lock_check_selectors(struct ary_call *call)
{
	bool is_put = call->method == ARY_PUT;
	bool is_renewal = false;
	bool is_fenced = false;
	enum ary_step step;

	/* Only a write with `ID` uses `fence` (api/keys/pin.h), but every request validates it.
	 * Terraform uses the same URL for all methods, so a typo then shows at its first GET. */
	step = ary_query_flag(call, "fence", &is_fenced);
	if (step != ARY_STEP_GO_ON || (!is_put && call->method != ARY_DELETE))
		return step;
	step = ary_query_flag(call, "lock", &call->is_lock);
	if (step == ARY_STEP_GO_ON && is_put)
		step = ary_query_flag(call, "renew", &is_renewal);
	if (step == ARY_STEP_GO_ON && is_renewal && !call->is_lock)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "renew is only for a lock; add the parameter lock");
	if (step != ARY_STEP_GO_ON || !call->is_lock)
		return step;
	return use_lock_key(call) ? step : ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
}
