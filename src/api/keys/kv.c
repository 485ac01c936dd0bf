/* SPDX-License-Identifier: MIT */
#include "api/keys/kv.h"

#include "api/auth/authorize.h"
#include "api/auth/cors.h"
#include "api/keys/cold_read.h"
#include "api/keys/content_policy.h"
#include "api/keys/digest.h"
#include "api/keys/form.h"
#include "api/keys/long_poll.h"
#include "api/keys/pin.h"
#include "api/keys/upload.h"
#include "api/keys/value_headers.h"
#include "api/message/conditional.h"
#include "api/message/context.h"
#include "api/message/date.h"
#include "api/message/host.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/placement.h"
#include "api/quota/quota.h"
#include "log/json_string.h"
#include "store/cache/cache.h"
#include "store/core/upload.h"
#include "store/placement/placement.h"

/* ---- Every request for a key ---- */

enum ary_step ary_kv_check(struct ary_api *api, struct ary_call *call)
{
	uint64_t key_bytes_max = api->options.key_bytes_max;

	if (call->key.size > key_bytes_max)
		return ary_problem_respond(call, ARY_PROBLEM_KEY_TOO_LONG,
					   "the key has %zu bytes; the limit is %llu",
					   call->key.size, (unsigned long long)key_bytes_max);
	/* Clients and proxies remove dot segments from paths, but not from a key in base64url. */
	if (!call->route->is_base64 && ary_path_has_dot_segment(call->key))
		return ary_problem_respond(call, ARY_PROBLEM_DOT_SEGMENT,
					   "the key has a part that is '.' or '..'");
	if (!ary_call_has_any(call, ARY_CONDITION_BITS))
		return ARY_STEP_GO_ON;
	return ary_conditional_check(call);
}

/* ---- Durability ---- */

static enum ary_step refuse(struct ary_call *call, const char *detail)
{
	return ary_problem_respond(call, ARY_PROBLEM_BAD_DURABILITY, "%s", detail);
}

/* Sets the write's durability to NAME. If a request gives it twice, both must be the same. */
static enum ary_step set_durability(struct ary_call *call, struct ary_bytes name)
{
	for (int i = ARY_DURABILITY_NEVER; i <= ARY_DURABILITY_ALWAYS; i++) {
		enum ary_durability durability = (enum ary_durability)i;

		if (!ary_bytes_equal(name, ary_bytes_of(ary_durability_name(durability))))
			continue;
		if (call->asks_durability && call->write.durability != durability)
			return refuse(call, "durability is given twice with different values");
		call->write.durability = durability;
		call->asks_durability = true;
		return ARY_STEP_GO_ON;
	}
	return refuse(call, "durability must be always, interval or never");
}

static enum ary_step read_durability_parameter(struct ary_call *call)
{
	struct ary_buf storage = {0};
	struct ary_bytes value;
	enum ary_step step;

	if (!ary_query_has(call, "durability"))
		return ARY_STEP_GO_ON;
	step = ary_query_text(call, "durability", &storage, &value);
	if (step == ARY_STEP_GO_ON)
		step = set_durability(call, value);
	ary_buf_release(&storage);
	return step;
}

enum ary_step ary_kv_check_durability(struct ary_call *call)
{
	enum ary_step step = read_durability_parameter(call);

	if (!ary_call_has(call, ARY_FIELD_ARYAVARTH_DURABILITY))
		return step;
	for (size_t i = 0; i < call->request.field_count && step == ARY_STEP_GO_ON; i++) {
		const struct ary_field *field = &call->request.fields[i];

		if (field->id == ARY_FIELD_ARYAVARTH_DURABILITY)
			step = set_durability(call, field->value);
	}
	return step;
}

void ary_kv_add_durability(struct ary_call *call)
{
	if (call->asks_durability)
		ary_response_constant(&call->response, "Aryavarth-Durability",
				      ary_durability_name(call->write.durability));
}

/* ---- Reading ---- */

/* Whether CALL is a plain GET, whose headers depend only on the value and on head_variant. */
static bool is_plain_get(struct ary_api *api, const struct ary_call *call)
{
	/* A response that echoes X-Request-Id cannot be cached. But for a proxied request, the
	 * proxying shard echoes the id, not this one. */
	bool has_id = ary_call_has(call, ARY_FIELD_X_REQUEST_ID) &&
		      !ary_call_has(call, ARY_FIELD_ARYAVARTH_PASSES);
	const uint64_t variants = ARY_CONDITION_BITS | ARY_FIELD_BIT(ARY_FIELD_PREFER) |
				  ARY_FIELD_BIT(ARY_FIELD_RANGE) | ARY_DIGEST_WANT_BITS;

	return call->method == ARY_GET && call->is_canonical && !has_id &&
	       !ary_call_has_any(call, variants) && !call->is_over_limit &&
	       ary_api_phase(api) == ARY_PHASE_SERVING;
}

/* Returns the `head_variant` of the response to CALL, a plain GET. A very recent value has no
 * Last-Modified yet. The origin is in the low bits, so that the cache keeps the heads of several
 * origins side by side. */
static uint32_t head_variant(const struct ary_api *api, const struct ary_call *call,
			     bool has_last_modified)
{
	return (has_last_modified ? 2U : 1U) << 30 |
	       ary_cors_variant(api->options.cors_origin, call);
}

/* Adds Content-Location with the key's canonical path if the client used another encoding of it
 * (RFC 9110 section 8.7), so that caches find the same response under both paths. */
static void add_canonical_path(struct ary_call *call)
{
	if (!call->is_canonical)
		ary_response_add_path(call, "Content-Location", false);
}

/* Moves VALUE into RESPONSE as its body. The http layer reads a large value only while sending
 * it. */
static void hold_value(struct ary_response *response, const struct ary_value *value)
{
	response->body = (struct ary_bytes){value->value.data, (size_t)value->size};
	response->value = *value;
	response->has_value = true;
}

/* A stored value may be an HTML page with scripts. The headers `nosniff` and `sandbox` (in the
 * Content-Security-Policy) keep those scripts from acting with this server's origin. */
void ary_kv_set_body(struct ary_response *response, const struct ary_value *value)
{
	struct ary_bytes type = value->attributes.type;

	if (type.size == 0 || !ary_bytes_printable(type))
		type = ary_bytes_of(ARY_TYPE_BYTES);
	ary_response_plain(response, "Content-Type", type);
	ary_response_constant(response, "X-Content-Type-Options", "nosniff");
	ary_response_constant(response, "Content-Security-Policy", ary_content_policy_of(type));
	ary_value_headers_add(response, value);
	hold_value(response, value);
}

static void respond_value(struct ary_api *api, struct ary_call *call, struct ary_value *value)
{
	struct ary_response *response = &call->response;

	ary_response_release(response);
	ary_call_use_spare_text(call);
	response->status = 200;
	ary_response_add_etag(response, value->seq);
	ary_response_add_last_modified(api, response, value->time_ms);
	ary_response_constant(response, "Cache-Control", "no-cache");
	ary_response_constant(response, "Accept-Ranges", "bytes");
	add_canonical_path(call);
	ary_kv_set_body(response, value);
}

/* Responds with 206 and RANGE of VALUE. A small value was read whole, so its checksum is verified.
 * For a large value, the http layer reads only the Part records that the range needs. */
static void respond_range(struct ary_api *api, struct ary_call *call, struct ary_value *value,
			  const struct ary_range *range)
{
	struct ary_response *response = &call->response;
	uint64_t value_bytes = value->size;

	respond_value(api, call, value);
	response->status = 206;
	if (ary_value_is_large(&response->value))
		response->body_offset = range->first;
	else
		response->body.data += range->first;
	response->body.size = (size_t)range->size;
	ary_response_field(response, "Content-Range", "bytes %llu-%llu/%llu",
			   (unsigned long long)range->first,
			   (unsigned long long)(range->first + range->size - 1),
			   (unsigned long long)value_bytes);
}

static void refuse_range(struct ary_call *call, struct ary_value *value)
{
	unsigned long long value_bytes = value->size;

	ary_value_release(value);
	(void)ary_problem_respond(call, ARY_PROBLEM_RANGE_NOT_SATISFIABLE,
				  "the value has %llu bytes", value_bytes);
	ary_response_field(&call->response, "Content-Range", "bytes */%llu", value_bytes);
	ary_response_constant(&call->response, "Accept-Ranges", "bytes");
}

/* Responds with VALUE (taken), or with the byte range that CALL asks for. */
static void respond_found(struct ary_api *api, struct ary_call *call, struct ary_value *value)
{
	struct ary_range range;

	switch (ary_range_of(call, value->seq, value->size, &range)) {
	case ARY_RANGE_WHOLE:
		respond_value(api, call, value);
		break;
	case ARY_RANGE_PART:
		respond_range(api, call, value, &range);
		break;
	case ARY_RANGE_UNSATISFIABLE:
		refuse_range(call, value);
		return;
	}
	ary_digest_add(call, &call->response.value);
}

/* Responds with 304. The response keeps VALUE although it is not sent: the Content-Length of a 304
 * must be that of the 200 (RFC 9110 section 8.6), and the HTTP library always sends one. */
static void respond_not_modified(struct ary_api *api, struct ary_call *call,
				 struct ary_value *value)
{
	struct ary_response *response = &call->response;

	ary_response_release(response);
	ary_call_use_spare_text(call);
	response->status = 304;
	ary_response_add_etag(response, value->seq);
	ary_response_add_last_modified(api, response, value->time_ms);
	ary_response_constant(response, "Cache-Control", "no-cache");
	add_canonical_path(call);
	ary_value_headers_add_expires(response, value->attributes.expires_ms);
	hold_value(response, value);
}

static enum ary_verdict evaluate_preconditions(struct ary_api *api, const struct ary_call *call,
					       const struct ary_value *value)
{
	if (!ary_call_has_any(call, ARY_CONDITION_BITS))
		return ARY_VERDICT_GO_ON;
	return ary_conditional_evaluate(call, value->seq, value->time_ms,
					ary_wall_ms(api->options.env));
}

/* Reads the value for CALL, or borrows it from the reply cache of http. */
static enum ary_status read_value(struct ary_api *api, struct ary_call *call,
				  struct ary_value *value, struct ary_error *err)
{
	struct ary_store *store = ary_api_store(api);
	struct ary_read_reuse reuse = {.context = call->http_context};

	if (ary_cold_read_is_deferred(call))
		return ary_cold_read_get(store, call, call->key, value, err);
	if (call->spares != NULL)
		reuse.buffers = &call->spares->value;
	if (call->cache != NULL)
		reuse.find = call->cache->find;
	return ary_read_reuse_get(store, call->key, &reuse, value, err);
}

void ary_kv_respond(struct ary_api *api, struct ary_call *call, struct ary_value *value)
{
	switch (evaluate_preconditions(api, call, value)) {
	case ARY_VERDICT_FAILED:
		(void)ary_conditional_fail(call, value->seq);
		ary_value_release(value);
		break;
	case ARY_VERDICT_NOT_MODIFIED:
		respond_not_modified(api, call, value);
		break;
	case ARY_VERDICT_GO_ON:
		respond_found(api, call, value);
		break;
	}
}

/* Responds to CALL, a plain GET, with VALUE, which is borrowed from the reply cache. Builds the
 * head only if that cache lacks it. */
static void respond_cached(struct ary_api *api, struct ary_call *call, struct ary_value *value)
{
	struct ary_response *response = &call->response;
	bool has_last_modified = ary_date_may_send(ary_date_modified_ms(value->time_ms),
						   ary_wall_ms(api->options.env));

	response->head_variant = head_variant(api, call, has_last_modified);
	if (call->cache->has_head(call->http_context, value->seq, response->head_variant)) {
		response->status = 200;
		response->body.size = (size_t)value->size;
		response->is_cached = true;
		return;
	}
	ary_kv_respond(api, call, value);
	response->head_variant = head_variant(api, call, response->has_last_modified);
}

/* Preconditions are evaluated only if the key exists (RFC 9110 section 13.2.1). */
enum ary_step ary_kv_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_value value;
	struct ary_error err;
	enum ary_status status;

	status = read_value(api, call, &value, &err);
	if (status == ARY_WOULD_BLOCK)
		return ary_cold_read_defer(call, ARY_READ_RECORD, ary_long_poll_get);
	enum ary_step step = ary_placements_exist(ary_api_store(api))
				     ? ary_placement_route_key(api, call)
				     : ARY_STEP_GO_ON;
	if (step != ARY_STEP_GO_ON) {
		if (status == ARY_OK)
			ary_value_release(&value);
		return step;
	}
	if (status == ARY_OK && api->options.cache_bytes > 0)
		ary_cache_note_read(ary_api_store(api), call->key);
	if (status == ARY_NOT_FOUND)
		return ary_problem_respond_status(call, status, NULL);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	if (ary_read_reuse_is_borrowed(&value) && is_plain_get(api, call))
		respond_cached(api, call, &value);
	else
		ary_kv_respond(api, call, &value);
	return ARY_STEP_RESPOND;
}

/* ---- Writing ---- */

/* An upper bound for the bytes of ETag, Aryavarth-Expires, X-Request-Id, Server-Timing and the CORS
 * headers, not counting the origin. */
enum { FIXED_HEADER_BYTES = 512 };

/* Sets `chunk_bytes`, so that a long body is stored chunk by chunk. If Content-Length exceeds one
 * chunk, also checks that the store accepts writes now, to refuse the request before its body is
 * read. */
static enum ary_step check_chunks(struct ary_api *api, struct ary_call *call)
{
	struct ary_store *store = ary_api_store(api);
	struct ary_error err;
	enum ary_status status;

	call->chunk_bytes = ARY_CHUNK_PARTS * ary_upload_part_bytes(store);
	if (!call->request.has_length || call->request.length <= call->chunk_bytes)
		return ARY_STEP_GO_ON;
	status = ary_store_ready(store, &err);
	return status == ARY_OK ? ARY_STEP_GO_ON : ary_problem_respond_status(call, status, &err);
}

enum ary_step ary_kv_check_put(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_kv_check(api, call);

	if (step == ARY_STEP_GO_ON && ary_call_field(call, ARY_FIELD_CONTENT_RANGE) != NULL)
		step = ary_problem_respond(call, ARY_PROBLEM_CONTENT_RANGE,
					   "a value can only be replaced as a whole");
	if (step == ARY_STEP_GO_ON)
		step = ary_value_headers_check(api, call);
	if (step == ARY_STEP_GO_ON)
		step = ary_form_check(api, call);
	if (step == ARY_STEP_GO_ON && ary_call_has_any(call, ARY_DIGEST_BITS))
		step = ary_digest_check(call);
	if (step == ARY_STEP_GO_ON)
		step = ary_kv_check_durability(call);
	if (step == ARY_STEP_GO_ON)
		step = ary_pin_check(call);
	if (step == ARY_STEP_GO_ON)
		step = check_chunks(api, call);
	return step;
}

enum ary_step ary_kv_check_delete(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_kv_check(api, call);

	return step == ARY_STEP_GO_ON ? ary_kv_check_durability(call) : step;
}

bool ary_kv_reserve_headers(struct ary_call *call)
{
	const struct ary_bytes *origin = ary_call_field(call, ARY_FIELD_ORIGIN);
	size_t location_bytes = ary_forwarded_prefix(call).size + sizeof(ARY_KEYS_BASE64_PATH) +
				3 * call->key.size;
	size_t origin_bytes = origin != NULL ? 2 * origin->size : 0;

	ary_call_use_spare_text(call);
	return ary_buf_reserve(&call->response.text,
			       FIXED_HEADER_BYTES + location_bytes + origin_bytes);
}

enum ary_step ary_kv_prepare(struct ary_api *api, struct ary_call *call, enum ary_write_op op)
{
	if (!ary_kv_reserve_headers(call) ||
	    (op != ARY_WRITE_REMOVE && !ary_quota_rules(call, call->key, &call->quota)))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->write.op = op;
	call->write.key = call->key;
	call->write.quota = ary_buf_view(&call->quota);
	call->write.if_match = call->if_match;
	call->write.if_none_match = call->if_none_match;
	call->write.timing = call->begun_ns > 0 ? &call->write_timing : NULL;
	call->write.done = ary_call_wake_on_write;
	call->write.context = call;
	call->is_brief = true;
	if (call->is_lock && op == ARY_WRITE_SET)
		return ary_pin_mark(call, ary_buf_view(&call->put.meta));
	return call->is_inner ? ARY_STEP_PARK : ary_pin_begin(api, call);
}

static enum ary_step put(struct ary_api *api, struct ary_call *call)
{
	if (!ary_value_headers_fill(call))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	return ary_kv_prepare(api, call, ARY_WRITE_SET);
}

enum ary_step ary_kv_put(struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = ary_form_take(api, call, 0);

	if (step != ARY_STEP_GO_ON)
		return step;
	ary_value_headers_sniff(call);
	if (call->work != NULL)
		return ary_keys_begin_last_chunk(call);
	if (ary_call_has_any(call, ARY_DIGEST_BITS))
		step = ary_digest_compare(call, NULL);
	if (step != ARY_STEP_GO_ON)
		return step;
	call->write.value = ary_buf_view(&call->body);
	return put(api, call);
}

enum ary_step ary_kv_delete(struct ary_api *api, struct ary_call *call)
{
	return ary_kv_prepare(api, call, ARY_WRITE_REMOVE);
}

void ary_kv_launch(struct ary_api *api, struct ary_call *call)
{
	if (call->work != NULL && ary_keys_has_pending_chunk(call))
		ary_keys_launch_chunk(atomic_load(&api->replica), call);
	else
		ary_access_propose(api, call, &call->write);
}

bool ary_kv_respond_failed(struct ary_call *call)
{
	const struct ary_write *write = &call->write;

	if (write->status == ARY_OK)
		return false;
	if (write->status == ARY_CONFLICT)
		(void)ary_conditional_fail(call, write->seq);
	else
		(void)ary_problem_respond_status(call, write->status,
						 write->status == ARY_NOT_FOUND ? NULL
										: &write->error);
	return true;
}

/* Appends the key, seq, size and attributes of the new value as JSON. Returns false if out of
 * memory. */
static bool describe(const struct ary_call *call, struct ary_buf *out)
{
	const struct ary_write *write = &call->write;
	struct ary_value value = {
		.attributes = write->attributes,
		.time_ms = write->time_ms,
	};
	uint64_t size = write->upload != NULL ? ary_keys_body_bytes(call) : write->value.size;

	return ary_buf_append(out, ary_bytes_of("{")) &&
	       ary_json_string_append_member(out, "key", write->key) &&
	       ary_buf_printf(out, ",\"seq\":%llu,\"size\":%llu", (unsigned long long)write->seq,
			      (unsigned long long)size) &&
	       ary_value_headers_append(out, &value) && ary_buf_append(out, ary_bytes_of("}\n"));
}

/* Adds a JSON description of the new value to the response, for `Prefer: return=representation`
 * (RFC 7240) and for locks. Omits it if memory runs out, because the write is committed already. */
static void add_description(struct ary_call *call)
{
	struct ary_response *response = &call->response;
	bool is_preferred = ary_call_has(call, ARY_FIELD_PREFER) &&
			    ary_prefer_is(call, "return", "representation");
	struct ary_buf body = {0};

	if (!is_preferred && !call->is_lock)
		return;
	if (!describe(call, &body)) {
		ary_buf_release(&body);
		return;
	}
	if (response->status == 204)
		response->status = 200;
	response->body = ary_buf_view(&body);
	response->owned = body;
	ary_response_constant(response, "Content-Type", ARY_TYPE_JSON);
	ary_response_constant(response, "X-Content-Type-Options", "nosniff");
	if (is_preferred)
		ary_response_constant(response, "Preference-Applied", "return=representation");
}

/* Checks that the last chunk of an upload was stored. Then prepares the final write, which refers
 * to the Part records of all chunks. */
static void finish_last_chunk(struct ary_api *api, struct ary_call *call)
{
	if (ary_keys_finish_chunk(call) != ARY_STEP_GO_ON)
		return;
	(void)put(api, call);
}

void ary_kv_finish_put(struct ary_api *api, struct ary_call *call)
{
	if (call->work != NULL && ary_keys_has_pending_chunk(call)) {
		finish_last_chunk(api, call);
		return;
	}
	if (ary_pin_retry(api, call) || ary_kv_respond_failed(call))
		return;
	call->response.status = call->is_lock ? 200 : call->write.replaced ? 204 : 201;
	ary_response_add_etag(&call->response, call->write.seq);
	if (call->response.status == 201)
		ary_response_add_path(call, "Location", true);
	ary_value_headers_add_expires(&call->response, call->write.attributes.expires_ms);
	add_description(call);
	ary_kv_add_durability(call);
}

void ary_kv_finish_delete(struct ary_api *api, struct ary_call *call)
{
	if (ary_pin_retry(api, call) || ary_kv_respond_failed(call))
		return;
	call->response.status = 204;
	ary_kv_add_durability(call);
}
