/* SPDX-License-Identifier: MIT */
#include "api/rate/rate.h"

#include <inttypes.h>
#include <stdlib.h>

#include "api/auth/grant.h"
#include "api/message/context.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "base/alloc.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "store/core/upload.h"
#include "store/import/importer.h"
#include "store/update/update.h"

enum {
	REQUESTS_PER_STREAM = 16, /* a user may have so many open requests for each stream */
	FLIGHT_SHARES = 16,	  /* a user gets one such share of --flight-bytes-max */
	USERS_SHARES = 6,	  /* of all users: less than the half that long bodies may take */
	FIELD_BYTES_MAX = 40,	  /* of Aryavarth-Rate */
	SMALL_BYTES = 64 * 1024,
	STREAM_BYTES_MIN = 1024 * 1024,
	REFUSAL_MS = 10,	 /* how long a refusal stays in the bucket of refusals */
	REFUSALS_FULL_MS = 1000, /* the bucket is full; it may be overfilled by as much again */
};

struct ary_rate *ary_rate_create(struct ary_env *env)
{
	struct ary_rate *rate = ARY_NEW(struct ary_rate);

	rate->subjects = ary_subjects_create(env);
	return rate;
}

void ary_rate_destroy(struct ary_rate *rate)
{
	ary_subjects_destroy(rate->subjects);
	free(rate);
}

void ary_rate_end_stream(struct ary_rate_usage *usage)
{
	if (!usage->is_stream)
		return;
	usage->is_stream = false;
	atomic_fetch_sub(&usage->subject->streams, 1);
	atomic_fetch_sub(&usage->api->rate->streams, 1);
}

/* Changes a part of the memory that USAGE counts from BEFORE to BYTES. */
static void resize(struct ary_rate_usage *usage, uint64_t before, uint64_t bytes)
{
	/* If the part shrinks, the unsigned sums wrap around to the right values. */
	atomic_fetch_add(&usage->subject->bytes, bytes - before);
	atomic_fetch_add(&usage->api->rate->bytes, bytes - before);
	usage->bytes += bytes - before;
}

void ary_rate_release(struct ary_rate_usage *usage)
{
	struct ary_subject *subject = usage->subject;

	if (subject == NULL)
		return;
	if (usage->bytes > 0)
		resize(usage, usage->bytes, 0);
	ary_rate_end_stream(usage);
	/* From here on, the table may free the subject. */
	atomic_fetch_sub(&subject->requests, 1);
	*usage = (struct ary_rate_usage){.subject = NULL};
}

/* Threads may lose each other's refusals here, which only delays the tarpit. */
static void note_refusal(const struct ary_rate_usage *usage)
{
	_Atomic uint64_t *until_ms = &usage->subject->refusals_until_ms;
	uint64_t now_ms = ary_monotonic_ms(usage->api->options.env);

	atomic_store(until_ms, ary_min_u64(ary_max_u64(atomic_load(until_ms), now_ms) + REFUSAL_MS,
					   now_ms + UINT64_C(2) * REFUSALS_FULL_MS));
}

bool ary_rate_is_ignored(const struct ary_call *call)
{
	const struct ary_rate_usage *usage = &call->usage;

	return usage->subject != NULL &&
	       atomic_load(&usage->subject->refusals_until_ms) >
		       ary_monotonic_ms(usage->api->options.env) + REFUSALS_FULL_MS;
}

/* Responds that CALL exceeds LIMIT, whose value is MAX, and may be repeated after WAIT_MS. */
static ARY_COLD enum ary_step refuse(struct ary_call *call, enum ary_rate_limit limit, uint64_t max,
				     uint64_t wait_ms)
{
	static const char *const units[ARY_RATE_LIMITS] = {
		[ARY_RATE_WRITES] = "writes a second",
		[ARY_RATE_STREAMS] = "streams, waits and history queries at once",
		[ARY_RATE_REQUESTS] = "open requests",
		[ARY_RATE_BYTES] = "bytes of large bodies and responses at once",
	};
	struct ary_error err;

	note_refusal(&call->usage);
	atomic_fetch_add(&call->usage.api->rate->refusals[limit], 1);
	(void)ary_fail(&err, ARY_BUSY, "the caller's limit is %" PRIu64 " %s", max, units[limit]);
	return ary_problem_respond_later(call, ARY_PROBLEM_TOO_MANY_REQUESTS,
					 ary_max_u64((wait_ms + 999) / 1000, 1), err.text);
}

/* ---- Writes ---- */

/* Returns the rate of CALL; 0: none. A reload of the token file may change it during CALL. */
static uint64_t rate_of(const struct ary_call *call)
{
	const struct ary_grant *grant = ary_grant_root(call->grant);
	uint64_t own = grant != NULL ? grant->writes_per_second : 0;

	if (own == 0 && grant != NULL && grant->is_user)
		own = call->usage.api->options.user_writes;
	return own > 0 ? own : call->usage.proxied_rate;
}

/* Returns as ary_subjects_add_writes. */
static uint64_t add_writes(const struct ary_call *call, uint64_t count, bool are_done)
{
	const struct ary_rate_usage *usage = &call->usage;
	const struct ary_subjects_writes writes = {
		.count = count,
		.per_second = usage->subject != NULL ? rate_of(call) : 0,
		.are_done = are_done,
	};

	if (writes.per_second == 0)
		return 0;
	return ary_subjects_add_writes(usage->api->rate->subjects, usage->subject, writes);
}

enum ary_step ary_rate_take_writes(struct ary_call *call, uint64_t count)
{
	uint64_t wait_ms = add_writes(call, count, false);

	return wait_ms == 0 ? ARY_STEP_GO_ON
			    : refuse(call, ARY_RATE_WRITES, rate_of(call), wait_ms);
}

void ary_rate_charge_write(const struct ary_call *call)
{
	(void)add_writes(call, 1, true);
}

uint64_t ary_rate_wait_ms(const struct ary_call *call)
{
	return add_writes(call, 0, false);
}

/* ---- Streams and memory ---- */

enum ary_step ary_rate_take_stream(struct ary_call *call, bool is_forced)
{
	struct ary_rate_usage *usage = &call->usage;
	uint64_t streams;

	if (usage->streams_max == 0 || usage->is_stream)
		return ARY_STEP_GO_ON;
	streams = atomic_load(&usage->subject->streams);
	do {
		if (streams >= usage->streams_max && !is_forced)
			return refuse(call, ARY_RATE_STREAMS, usage->streams_max, 0);
	} while (!atomic_compare_exchange_weak(&usage->subject->streams, &streams, streams + 1));
	atomic_fetch_add(&usage->api->rate->streams, 1);
	usage->is_stream = true;
	return ARY_STEP_GO_ON;
}

/* Returns the bytes that the user of CALL may hold; 0: there is no such limit. */
static uint64_t share_bytes(const struct ary_call *call)
{
	const struct ary_rate_usage *usage = &call->usage;

	return usage->streams_max > 0
		       ? ary_memory_fit(ARY_MEMORY_USER_BODIES,
					usage->api->options.flight_bytes_max / FLIGHT_SHARES)
		       : 0;
}

static uint64_t users_bytes_max(const struct ary_api *api)
{
	return ary_memory_fit(ARY_MEMORY_USERS_BODIES,
			      api->options.flight_bytes_max / FLIGHT_SHARES * USERS_SHARES);
}

/* This decides a user's longest line, so it does not shrink with the memory. */
uint64_t ary_rate_import_bytes_max(const struct ary_call *call)
{
	uint64_t share = call->usage.api->options.flight_bytes_max / FLIGHT_SHARES;

	return call->usage.streams_max > 0 ? 2 * ary_max_u64(share, ARY_IMPORTER_BASE_BYTES) : 0;
}

uint64_t ary_rate_stream_bytes_max(const struct ary_call *call)
{
	uint64_t share = share_bytes(call);

	return share > 0 ? ary_max_u64(share / call->usage.streams_max, STREAM_BYTES_MIN) : 0;
}

enum ary_step ary_rate_check_bytes(struct ary_call *call)
{
	uint64_t share = share_bytes(call);
	struct ary_rate *rate;

	if (share == 0)
		return ARY_STEP_GO_ON;
	if (atomic_load(&call->usage.subject->bytes) >= share)
		return refuse(call, ARY_RATE_BYTES, share, 0);
	rate = call->usage.api->rate;
	if (atomic_load(&rate->bytes) < users_bytes_max(call->usage.api))
		return ARY_STEP_GO_ON;
	atomic_fetch_add(&rate->refusals[ARY_RATE_BYTES], 1);
	return ary_problem_respond(call, ARY_PROBLEM_TOO_MANY_BYTES,
				   "the %" PRIu64
				   " bytes for large bodies and responses of all users are in use",
				   users_bytes_max(call->usage.api));
}

bool ary_rate_resize_import(struct ary_call *call, uint64_t before, uint64_t bytes)
{
	struct ary_rate_usage *usage = &call->usage;

	if (bytes == before)
		return true;
	resize(usage, before, bytes);
	return bytes < before ||
	       (atomic_load(&usage->subject->bytes) <= ary_rate_import_bytes_max(call) &&
		atomic_load(&usage->api->rate->bytes) - bytes < users_bytes_max(usage->api));
}

enum ary_step ary_rate_take_bytes(struct ary_call *call, uint64_t bytes)
{
	struct ary_rate_usage *usage = &call->usage;

	if (usage->streams_max == 0 || bytes <= SMALL_BYTES)
		return ARY_STEP_GO_ON;
	if (ary_rate_check_bytes(call) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	resize(usage, 0, bytes);
	return ARY_STEP_GO_ON;
}

void ary_rate_take_response(struct ary_call *call)
{
	const struct ary_response *response = &call->response;
	uint64_t bytes = response->owned.capacity;

	if ((call->method != ARY_GET && !call->is_read_post) || response->status >= 300)
		return;
	/* The response replaces the body, which alone may have filled the user's share. */
	if (call->is_read_post)
		resize(&call->usage, call->usage.bytes, 0);
	if (response->has_value)
		bytes += ary_value_memory_bytes(&response->value);
	(void)ary_rate_take_bytes(call, bytes);
}

/* ---- Admission ---- */

/* Whether the read CALL is a change feed, a history query or a long poll. Only history queries need
 * the permission to write. */
static bool is_stream(const struct ary_call *call)
{
	if (call->action->permission == ARY_PERMISSION_WRITE)
		return true;
	if (!call->route->has_key)
		return ary_route_is_changes(call);
	return ary_call_has(call, ARY_FIELD_PREFER) && ary_prefer_wait_ms(call) > 0;
}

/* Returns the largest size that the body of CALL may have. */
static uint64_t body_bytes(const struct ary_call *call)
{
	return call->request.has_length ? call->request.length : call->body_bytes_max;
}

/* Returns the memory that the write CALL may hold while its client is slow: one chunk of its body,
 * and for a PATCH the new value in the response. */
static uint64_t write_bytes(struct ary_api *api, const struct ary_call *call)
{
	struct ary_store *store = ary_api_store(api);
	uint64_t bytes = body_bytes(call);

	if (!call->request.has_body)
		return 0;
	bytes = ary_min_u64(bytes, ARY_CHUNK_PARTS * ary_upload_part_bytes(store));
	return call->method == ARY_PATCH ? bytes + ary_update_expected_bytes(store, call->key)
					 : bytes;
}

/* Returns how many requests a user with STREAMS_MAX may have open. Once three quarters of the
 * connections are in use, one user has no more than a quarter, and leaves the rest to others. */
static uint64_t open_requests_max(const struct ary_api *api, uint64_t streams_max)
{
	uint64_t max = streams_max * REQUESTS_PER_STREAM;
	uint64_t connections_max = api->connections_max;

	if (api->connections <= connections_max - connections_max / 4)
		return max;
	return ary_min_u64(max, ary_max_u64(connections_max / 4, 2 * streams_max));
}

/* Counts CALL as an open request of the subject of GRANT. */
static enum ary_step enter(struct ary_api *api, struct ary_call *call,
			   const struct ary_grant *grant)
{
	struct ary_rate_usage *usage = &call->usage;
	uint64_t requests_max;

	usage->subject =
		ary_subjects_enter(api->rate->subjects, ary_grant_name(grant), grant->is_user);
	if (usage->subject == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	usage->streams_max = grant->is_user ? api->options.user_streams : 0;
	requests_max = open_requests_max(api, usage->streams_max);
	usage->is_excess = requests_max > 0 &&
			   atomic_load(&usage->subject->requests) > requests_max;
	return usage->is_excess ? refuse(call, ARY_RATE_REQUESTS, requests_max, 0) : ARY_STEP_GO_ON;
}

/* Applies the Aryavarth-Rate of CALL. Without a subject, the value of that header becomes its name.
 * The value has a space, which no name of a token has. */
static enum ary_step adopt_rate(struct ary_api *api, struct ary_call *call)
{
	struct ary_bytes value = *ary_call_field(call, ARY_FIELD_ARYAVARTH_RATE), id;
	struct ary_rate_usage *usage = &call->usage;

	if (!ary_parse_u64(ary_bytes_cut(value, ' ', &id), &usage->proxied_rate) ||
	    usage->proxied_rate == 0 || id.size == 0 || value.size > FIELD_BYTES_MAX)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_REQUEST,
					   "Aryavarth-Rate must be a rate, a space and an ID");
	if (usage->subject == NULL)
		usage->subject = ary_subjects_enter(api->rate->subjects, value, false);
	return usage->subject != NULL ? ARY_STEP_GO_ON
				      : ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
}

enum ary_step ary_rate_admit(struct ary_api *api, struct ary_call *call)
{
	const struct ary_grant *grant = ary_grant_root(call->grant);
	enum ary_step step = ARY_STEP_GO_ON;
	bool is_write;

	if (call->action->permission == ARY_PERMISSION_NONE || !call->route->needs_store)
		return step;
	is_write = !ary_call_is_read(call) && call->action->permission == ARY_PERMISSION_WRITE;
	if (grant != NULL && (grant->is_user || (is_write && grant->writes_per_second > 0)))
		step = enter(api, call, grant);
	if (step == ARY_STEP_GO_ON && is_write && ary_call_has(call, ARY_FIELD_ARYAVARTH_RATE))
		step = adopt_rate(api, call);
	if (step != ARY_STEP_GO_ON || call->usage.subject == NULL)
		return step;
	/* The body of a read is held whole. */
	if (call->is_read_post)
		return ary_rate_take_bytes(call, body_bytes(call));
	if (!is_write)
		return is_stream(call) ? ary_rate_take_stream(call, false) : step;
	call->usage.owner_rate = rate_of(call);
	call->usage.subject_id = call->usage.subject->id;
	if (ary_route_is_changes(call))
		return step;
	step = ary_rate_take_bytes(call, write_bytes(api, call));
	return step == ARY_STEP_GO_ON ? ary_rate_take_writes(call, 1) : step;
}
