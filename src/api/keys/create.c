/* SPDX-License-Identifier: MIT */
#include "api/keys/create.h"

#include "api/keys/kv.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/uri.h"
#include "api/proxy/proxy.h"

enum {
	COUNTER_BITS = 12, /* bits of the counter that orders the UUIDs of one millisecond */
	RANDOM_BYTES = 8,
	TRIES_MAX = 4,
};

/* Returns the UUID timestamp (milliseconds and counter) that follows LAST. LAST is 0 for the first
 * UUID since the server started. If the clock is then behind the time of the store's latest record,
 * the result lies after that time: an earlier process may have used timestamps up to it. */
static uint64_t next_stamp(struct ary_api *api, uint64_t last)
{
	uint64_t latest_ms = last == 0 ? ary_store_latest_ms(ary_api_store(api), 0) : 0;
	uint64_t now_ms = ary_wall_ms(api->options.env);

	if (latest_ms > now_ms)
		last = (latest_ms + 1) << COUNTER_BITS;
	return now_ms << COUNTER_BITS > last ? now_ms << COUNTER_BITS : last + 1;
}

/* Returns the UUID timestamp for a new key: milliseconds and a counter in one integer. Timestamps
 * always increase, even if the clock was set back. The store records the time, so that this also
 * holds across a restart. */
static uint64_t take_stamp(struct ary_api *api)
{
	uint64_t last = atomic_load(&api->last_stamp);
	uint64_t stamp;

	do
		stamp = next_stamp(api, last);
	while (!atomic_compare_exchange_weak(&api->last_stamp, &last, stamp));
	(void)ary_store_latest_ms(ary_api_store(api), stamp >> COUNTER_BITS);
	return stamp;
}

static enum ary_status append_uuid(struct ary_api *api, struct ary_buf *out, struct ary_error *err)
{
	uint64_t stamp = take_stamp(api);
	uint64_t time_ms = stamp >> COUNTER_BITS;
	uint64_t entropy;
	enum ary_status status = ary_random(api->options.env, &entropy, RANDOM_BYTES, err);

	if (status != ARY_OK)
		return status;
	if (!ary_buf_printf(out, "%08llx-%04llx-7%03llx-%04llx-%012llx",
			    (unsigned long long)(time_ms >> 16 & 0xffffffff),
			    (unsigned long long)(time_ms & 0xffff),
			    (unsigned long long)(stamp & ((1 << COUNTER_BITS) - 1)),
			    (unsigned long long)(0x8000 | (entropy >> 48 & 0x3fff)),
			    (unsigned long long)(entropy & UINT64_C(0xffffffffffff))))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a key");
	return ARY_OK;
}

/* Generates the key of CALL: the value of the query parameter `prefix`, followed by a UUID. Returns
 * GO_ON or RESPOND. */
static enum ary_step choose_key(struct ary_api *api, struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes prefix = {NULL, 0};
	enum ary_step step = ary_query_text(call, "prefix", &storage, &prefix);
	enum ary_status status = ARY_OK;
	struct ary_error err;

	call->key_storage.size = 0;
	if (step == ARY_STEP_GO_ON && !ary_buf_append(&call->key_storage, prefix))
		status = ary_fail(&err, ARY_NO_MEMORY, "no memory for a key");
	if (step == ARY_STEP_GO_ON && status == ARY_OK)
		status = append_uuid(api, &call->key_storage, &err);
	ary_buf_release(&storage);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	call->key = ary_buf_view(&call->key_storage);
	return step;
}

/* Checks the request head as for a PUT, with a provisional key. ary_keys_create generates the final
 * key. */
enum ary_step ary_keys_create_check(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step =
		ary_conditional_refuse(call, "a POST that creates a key takes no precondition");

	if (step == ARY_STEP_GO_ON)
		step = choose_key(api, call);
	if (step == ARY_STEP_GO_ON)
		step = ary_proxy_key(api, call);
	if (step == ARY_STEP_GO_ON && !ary_proxy_is_active(call))
		step = ary_kv_check_put(api, call);
	return step;
}

/* Generates the key, and stores the value. A provisional key was made when the request arrived, but
 * is not used: after a slow body, its timestamp would be too old. A client that consumes the keys
 * in order, as a queue, may already be past it. */
enum ary_step ary_keys_create(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = choose_key(api, call);

	if (step != ARY_STEP_GO_ON)
		return step;
	call->if_none_match.kind = ARY_MATCH_ANY;
	return ary_kv_put(api, call);
}

void ary_keys_create_finish(struct ary_api *api, struct ary_call *call)
{
	/* If the generated key exists already, retry with a new one. Such a collision is very
	 * unlikely, but possible if the clock was set back. */
	if (call->write.status == ARY_CONFLICT && call->retry.tries++ < TRIES_MAX) {
		if (choose_key(api, call) == ARY_STEP_GO_ON)
			call->write.key = call->key;
		return;
	}
	ary_kv_finish_put(api, call);
}
