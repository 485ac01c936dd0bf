/* SPDX-License-Identifier: MIT */
#include "api/keys/pin.h"

#include <string.h>

#include "api/keys/cold_read.h"
#include "api/keys/consistency.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/proxy.h"
#include "base/alloc.h"
#include "log/lock_mark.h"
#include "store/placement/placement.h"
#include "store/update/holder.h"

/* The maximum number of compare-and-swap tries, when concurrent writes keep changing the value. */
enum { PINS_MAX = 16 };

struct ary_fence {
	/* the write that checks the lock's revision; the lock's key is stored in `texts` */
	struct ary_write check;
	uint64_t seq; /* the lock's revision when it was read; 0: it was free */
	unsigned pins;
	bool needs_lock;     /* the client's write also fails if nobody holds the lock */
	struct ary_bytes id; /* the lock holder's ID that the client sent; points into `texts` */
	uint8_t texts[];
};

enum ary_status ary_pin_read(struct ary_api *api, struct ary_call *call, struct ary_bytes key,
			     struct ary_value *out, struct ary_error *err)
{
	struct ary_store *store = ary_api_store(api);
	enum ary_status status = ary_cold_read_get(store, call, key, out, err);
	enum ary_status owned = ary_placements_check(store, key);

	if (owned == ARY_OK)
		return status;
	if (status == ARY_OK)
		ary_value_release(out);
	return ary_fail(err, owned, "%s", ary_status_text(owned));
}

enum ary_step ary_pin_mark(struct ary_call *call, struct ary_bytes meta)
{
	struct ary_error err;
	enum ary_status status = ary_lock_mark_add(meta, &call->put.marked_meta, &err);

	if (status == ARY_TOO_LARGE)
		return ary_problem_respond(call, ARY_PROBLEM_METADATA_TOO_LARGE,
					   "with the mark of a lock, %s", err.text);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	call->write.attributes.meta = ary_buf_view(&call->put.marked_meta);
	return ARY_STEP_PARK;
}

/* ---- Fencing ---- */

/* Allocates the fencing state for a write to KEY by the lock holder ID. Returns owned. NULL: no
 * memory. */
static struct ary_fence *make_fence(struct ary_bytes key, struct ary_bytes id)
{
	struct ary_bytes suffix =
		ary_bytes_of(ary_lock_mark_has_suffix(key) ? "" : ARY_LOCK_SUFFIX);
	size_t lock_bytes = key.size + suffix.size;
	struct ary_fence *fence = ary_try_alloc_zeroed(sizeof(*fence) + lock_bytes + id.size);

	if (fence == NULL)
		return NULL;
	memcpy(fence->texts, key.data, key.size);
	memcpy(fence->texts + key.size, suffix.data, suffix.size);
	if (id.size > 0)
		memcpy(fence->texts + lock_bytes, id.data, id.size);
	fence->check.op = ARY_WRITE_CHECK;
	fence->check.key = (struct ary_bytes){fence->texts, lock_bytes};
	fence->id = (struct ary_bytes){fence->texts + lock_bytes, id.size};
	return fence;
}

enum ary_step ary_pin_check(struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes id = {NULL, 0};
	bool needs_lock = false;

	if (call->is_lock || call->query.size == 0)
		return ARY_STEP_GO_ON;
	enum ary_step step = ary_query_flag(call, "fence", &needs_lock);
	if (step != ARY_STEP_GO_ON || !ary_query_has(call, "ID"))
		return step;
	step = ary_query_text(call, "ID", &storage, &id);
	if (step == ARY_STEP_GO_ON)
		call->retry.fence = make_fence(call->key, id);
	ary_buf_release(&storage);
	if (step != ARY_STEP_GO_ON)
		return step;
	if (call->retry.fence == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->retry.fence->needs_lock = needs_lock;
	return ARY_STEP_GO_ON;
}

/* Fencing: decides whether the write of CALL may proceed, given LOCK, the current value of the lock
 * that guards the key. LOCK is NULL if the lock does not exist. Returns PARK if the write may
 * proceed, otherwise RESPOND. */
static enum ary_step evaluate_fence(struct ary_call *call, const struct ary_value *lock)
{
	const struct ary_fence *fence = call->retry.fence;

	if (lock != NULL && ary_holder_is_named(lock, fence->id))
		return ARY_STEP_PARK;
	if (lock != NULL && ary_holder_exists(fence->check.key, lock))
		return ary_problem_respond(call, ARY_PROBLEM_LOCK_LOST,
					   "somebody with another ID holds the lock");
	if (fence->needs_lock)
		return ary_problem_respond(call, ARY_PROBLEM_LOCK_LOST, "nobody holds the lock");
	return ARY_STEP_PARK;
}

/* Fencing: reads the lock, and checks that its holder allows the write of CALL. Then adds a
 * precondition (a Check) to that write: the lock must still have the revision that was read. */
static enum ary_step pin_lock(struct ary_api *api, struct ary_call *call)
{
	struct ary_fence *fence = call->retry.fence;
	struct ary_value lock;
	struct ary_error err;

	/* The lock's key exceeds the key size limit, so the lock cannot be held. */
	if (fence->check.key.size > api->options.key_bytes_max)
		return evaluate_fence(call, NULL);
	if (fence->pins == PINS_MAX) {
		(void)ary_fail(&err, ARY_BUSY, "the lock keeps changing; try again");
		return ary_problem_respond_status(call, ARY_BUSY, &err);
	}
	enum ary_status status = ary_pin_read(api, call, fence->check.key, &lock, &err);
	if (status == ARY_WOULD_BLOCK)
		return ary_cold_read_defer(call, ARY_READ_RECORD, pin_lock);
	fence->pins++;
	if (status == ARY_MOVING && ary_placements_check(ary_api_store(api), call->key) == ARY_OK)
		return ary_problem_respond(
			call, ARY_PROBLEM_CROSS_SHARD,
			"another shard owns the lock of the key, so ID cannot be "
			"checked; move both to one shard");
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return ary_problem_respond_status(call, status, &err);
	enum ary_step step = evaluate_fence(call, status == ARY_OK ? &lock : NULL);
	fence->seq = status == ARY_OK ? lock.seq : 0;
	if (status == ARY_OK)
		ary_value_release(&lock);
	ary_write_pin(&fence->check, &fence->seq);
	call->write.is_batch = true;
	call->write.batch_next = &fence->check;
	return step;
}

/* ---- Pinning the revision of the key that is written ---- */

static bool compares_date(struct ary_api *api, const struct ary_call *call)
{
	return ary_call_has(call, ARY_FIELD_IF_UNMODIFIED_SINCE) &&
	       ary_conditional_needs_time(call, ary_wall_ms(api->options.env));
}

uint64_t ary_pin_find_modified(struct ary_api *api, struct ary_call *call)
{
	struct ary_value value;

	if (!compares_date(api, call) || ary_pin_read(api, call, call->key, &value, NULL) != ARY_OK)
		return 0;
	bool holds = ary_conditional_evaluate(call, value.seq, value.time_ms,
					      ary_wall_ms(api->options.env)) == ARY_VERDICT_GO_ON;
	uint64_t seq = holds ? 0 : value.seq;

	ary_value_release(&value);
	return seq;
}

static bool may_replace_lock(const struct ary_call *call)
{
	return call->method == ARY_PUT && !call->is_lock && call->route->has_key &&
	       ary_lock_mark_has_suffix(call->key);
}

/* Whether CALL is a fenced write to a key that ends with `.lock`, and so is its own lock. The lock
 * then gets no separate Check, because a batch cannot have a key twice. */
static bool fences_itself(const struct ary_call *call)
{
	return call->retry.fence != NULL && ary_lock_mark_has_suffix(call->key);
}

/* Evaluates the preconditions of CALL against VALUE, the key's current value (NULL: none).
 * If-Unmodified-Since is ignored if there is no value. */
static enum ary_step evaluate_key(struct ary_api *api, struct ary_call *call,
				  const struct ary_value *value)
{
	uint64_t now_ms = ary_wall_ms(api->options.env);

	if (fences_itself(call) && evaluate_fence(call, value) != ARY_STEP_PARK)
		return ARY_STEP_RESPOND;
	if (value == NULL)
		return call->if_match.kind == ARY_MATCH_NONE ? ARY_STEP_PARK
							     : ary_conditional_fail(call, 0);
	if (ary_conditional_evaluate(call, value->seq, value->time_ms, now_ms) != ARY_VERDICT_GO_ON)
		return ary_conditional_fail(call, value->seq);
	if (may_replace_lock(call) && ary_lock_mark_is_set(call->key, value->attributes.meta))
		return ary_pin_mark(call, ary_buf_view(&call->put.meta));
	return ARY_STEP_PARK;
}

/* Gives up the internal compare-and-swap, and restores the preconditions that the client sent. */
static void unpin_key(struct ary_call *call)
{
	call->write.if_match = call->if_match;
	call->write.if_none_match = call->if_none_match;
	call->retry.pins = PINS_MAX;
}

/* Reads the key's value, evaluates the preconditions, and makes the write conditional on the
 * value's revision (a pin).
 *
 * A pin may serve only to preserve the metadata that marks a value as a lock. Such a pin must not
 * make the write fail, because the key may be an ordinary one, such as Gemfile.lock, that many
 * clients write at once. So that pin is left out on the last try, and if the value is corrupt. */
static enum ary_step pin_key(struct ary_api *api, struct ary_call *call)
{
	bool is_for_mark = !compares_date(api, call) && !fences_itself(call);
	struct ary_value value;
	struct ary_error err;
	enum ary_status status = ary_pin_read(api, call, call->key, &value, &err);
	enum ary_step step;

	if (status == ARY_WOULD_BLOCK)
		return ary_cold_read_defer(call, ARY_READ_RECORD, pin_key);
	call->write.attributes.meta = ary_buf_view(&call->put.meta);
	if (status == ARY_CORRUPT && is_for_mark) {
		unpin_key(call);
		return ARY_STEP_PARK;
	}
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return ary_problem_respond_status(call, status, &err);
	step = evaluate_key(api, call, status == ARY_OK ? &value : NULL);
	call->retry.pinned_seq = status == ARY_OK ? value.seq : 0;
	if (status == ARY_OK)
		ary_value_release(&value);
	ary_write_pin(&call->write, &call->retry.pinned_seq);
	if (++call->retry.pins == PINS_MAX && is_for_mark)
		unpin_key(call);
	return step;
}

/* ---- Beginning and retrying a pinned write ---- */

static bool depends_on_key(struct ary_api *api, const struct ary_call *call)
{
	return may_replace_lock(call) || fences_itself(call) || compares_date(api, call);
}

bool ary_pin_is_needed(struct ary_api *api, const struct ary_call *call)
{
	return (call->retry.fence != NULL || depends_on_key(api, call)) &&
	       !ary_proxy_is_active(call);
}

enum ary_step ary_pin_begin(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ARY_STEP_PARK;

	if (call->retry.fence != NULL && !fences_itself(call))
		step = pin_lock(api, call);
	/* If pin_lock has missed the page cache, it has deferred itself to a reader thread. Defer
	 * this whole function instead, so that the key is checked there as well. */
	if (call->cold.resume == pin_lock)
		return ary_cold_read_defer(call, ARY_READ_RECORD, ary_pin_begin);
	return step == ARY_STEP_PARK && depends_on_key(api, call) ? pin_key(api, call) : step;
}

bool ary_pin_retry(struct ary_api *api, struct ary_call *call)
{
	if (call->write.status != ARY_CONFLICT)
		return false;
	bool is_of_lock = call->retry.fence != NULL &&
			  call->write.batch_failed == &call->retry.fence->check;
	if (!is_of_lock && (call->retry.pins == 0 || call->retry.pins >= PINS_MAX))
		return false;
	if (!ary_consistency_wait_again(api, call))
		(void)(is_of_lock ? pin_lock(api, call) : pin_key(api, call));
	return true;
}
