/* SPDX-License-Identifier: MIT */
#include "api/kv_pin.h"

#include "api/api_private.h"
#include "api/condition.h"
#include "api/consistency.h"
#include "api/pass_on.h"
#include "api/problem.h"
#include "api/route.h"
#include "log/lock_mark.h"
#include "store/places.h"

/* How often a write is pinned while other writes change the value. */
enum { PINS_MAX = 16 };

enum ary_status ary_pin_read(struct ary_api *api, struct ary_bytes key, struct ary_value *out,
			     struct ary_error *err)
{
	struct ary_store *store = ary_api_store(api);
	enum ary_status status = ary_store_get(store, key, out, err);
	enum ary_status owned = ary_places_check(store, key);

	if (owned == ARY_OK)
		return status;
	if (status == ARY_OK)
		ary_value_release(out);
	return ary_fail(err, owned, "%s", ary_status_text(owned));
}

void ary_pin_to(struct ary_write *write, const uint64_t *seq)
{
	const struct ary_match_set none = {.kind = ARY_MATCH_NONE};

	write->if_match = none;
	write->if_none_match = none;
	if (*seq == 0)
		write->if_none_match.kind = ARY_MATCH_ANY;
	else
		write->if_match = (struct ary_match_set){ARY_MATCH_LIST, seq, 1};
}

enum ary_step ary_pin_mark(struct ary_call *call, struct ary_bytes meta)
{
	struct ary_error err;
	enum ary_status status = ary_lock_mark_add(meta, &call->marked, &err);

	if (status == ARY_TOO_LARGE)
		return ary_problem_respond(call, ARY_PROBLEM_METADATA_TOO_LARGE,
					   "with the mark of a lock, %s", err.text);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	call->write.about.meta = ary_buf_view(&call->marked);
	return ARY_STEP_PARK;
}

/* ---- The key that is written ---- */

static bool compares_date(struct ary_api *api, const struct ary_call *call)
{
	return ary_call_has(call, ARY_FIELD_IF_UNMODIFIED_SINCE) &&
	       ary_conditions_need_time(call, ary_wall_ms(api->options.env));
}

static bool may_replace_lock(const struct ary_call *call)
{
	return call->method == ARY_PUT && !call->is_lock && call->route->has_key &&
	       ary_lock_mark_fits(call->tail);
}

/* Judges the write of CALL by VALUE, the present one of its key (NULL: none). A date does not count
 * if there is no value. */
static enum ary_step judge_key(struct ary_api *api, struct ary_call *call,
			       const struct ary_value *value)
{
	uint64_t now_ms = ary_wall_ms(api->options.env);

	if (value == NULL)
		return call->if_match.kind == ARY_MATCH_NONE ? ARY_STEP_PARK
							     : ary_conditions_fail(call, 0);
	if (ary_conditions_judge(call, value->seq, value->time_ms, now_ms) != ARY_VERDICT_GO_ON)
		return ary_conditions_fail(call, value->seq);
	if (may_replace_lock(call) && ary_lock_mark_is_on(call->tail, value->about.meta))
		return ary_pin_mark(call, ary_buf_view(&call->meta));
	return ARY_STEP_PARK;
}

/* Leaves the write of CALL with the conditions that its client has sent. */
static void unpin_key(struct ary_call *call)
{
	call->write.if_match = call->if_match;
	call->write.if_none_match = call->if_none_match;
	call->pins = PINS_MAX;
}

/* The mark alone is no reason to refuse a write. So a damaged value can be replaced, and many
 * clients can write one Gemfile.lock at once: the last try is not pinned. */
static enum ary_step pin_key(struct ary_api *api, struct ary_call *call)
{
	bool is_for_mark = !compares_date(api, call);
	struct ary_value value;
	struct ary_error err;
	enum ary_status status = ary_pin_read(api, call->tail, &value, &err);
	enum ary_step step;

	call->write.about.meta = ary_buf_view(&call->meta);
	if (status == ARY_CORRUPT && is_for_mark) {
		unpin_key(call);
		return ARY_STEP_PARK;
	}
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return ary_problem_respond_status(call, status, &err);
	step = judge_key(api, call, status == ARY_OK ? &value : NULL);
	call->pinned_seq = status == ARY_OK ? value.seq : 0;
	if (status == ARY_OK)
		ary_value_release(&value);
	ary_pin_to(&call->write, &call->pinned_seq);
	if (++call->pins == PINS_MAX && is_for_mark)
		unpin_key(call);
	return step;
}

/* ---- The steps ---- */

bool ary_pin_is_needed(struct ary_api *api, const struct ary_call *call)
{
	return (may_replace_lock(call) || compares_date(api, call)) && !ary_pass_on_has(call);
}

enum ary_step ary_pin_begin(struct ary_api *api, struct ary_call *call)
{
	return ary_pin_is_needed(api, call) ? pin_key(api, call) : ARY_STEP_PARK;
}

bool ary_pin_again(struct ary_api *api, struct ary_call *call)
{
	if (call->pins == 0 || call->pins >= PINS_MAX || call->write.status != ARY_CONFLICT)
		return false;
	if (!ary_consistency_renew(api, call))
		(void)pin_key(api, call);
	return true;
}
