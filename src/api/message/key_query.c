/* SPDX-License-Identifier: MIT */
#include "api/message/key_query.h"

#include <stdlib.h>

#include "api/message/key_array.h"
#include "api/message/problem.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "store/multiget/multiget.h"

static bool is_base64(struct ary_bytes name)
{
	return ary_bytes_equal(name, ary_bytes_of("key_b64"));
}

bool ary_key_query_is_key(struct ary_bytes name)
{
	return ary_bytes_equal(name, ary_bytes_of("key")) || is_base64(name);
}

static size_t count_keys(struct ary_bytes query)
{
	struct ary_bytes name, value;
	size_t count = 0;

	while (ary_query_next(&query, &name, &value))
		count += ary_key_query_is_key(name);
	return count;
}

/* Adds the key TEXT to QUERY. The key gets only its size, because the storage may still move.
 * IS_ENCODED: TEXT is base64url, as in /keys-b64/, or base64, as in responses. */
static enum ary_step add_key(struct ary_call *call, struct ary_bytes text, bool is_encoded,
			     struct ary_key_query *query)
{
	size_t before = query->storage.size;
	enum ary_status status;

	if (text.size == 0)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "key number %zu is empty", query->count + 1);
	if (is_encoded)
		status = ary_base64url_decode(text, &query->storage);
	else
		status = ary_buf_append(&query->storage, text) ? ARY_OK : ARY_NO_MEMORY;
	if (status == ARY_INVALID)
		status = ary_base64_decode(text, &query->storage);
	if (status == ARY_INVALID)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_KEY_ENCODING,
					   "key number %zu is not valid base64", query->count + 1);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, NULL);
	query->keys[query->count++].size = query->storage.size - before;
	return ARY_STEP_GO_ON;
}

/* Adds the key of the parameter NAME=VALUE to QUERY. The plus of base64 need not be escaped. */
static enum ary_step add_parameter(struct ary_call *call, struct ary_bytes name,
				   struct ary_bytes value, struct ary_key_query *query)
{
	struct ary_buf scratch = {0};
	bool is_encoded = is_base64(name);
	enum ary_status status = is_encoded ? ary_percent_decode(value, &scratch, &value)
					    : ary_form_decode(value, &scratch, &value);
	enum ary_step step;

	if (status == ARY_OK)
		step = add_key(call, value, is_encoded, query);
	else if (status != ARY_INVALID)
		step = ary_problem_respond_status(call, status, NULL);
	else if (is_encoded)
		step = ary_problem_respond(call, ARY_PROBLEM_BAD_KEY_ENCODING,
					   "key number %zu is not valid base64", query->count + 1);
	else
		step = ary_problem_respond(
			call, ARY_PROBLEM_BAD_PERCENT_ENCODING,
			"a %% in key number %zu lacks its two hexadecimal digits",
			query->count + 1);
	ary_buf_release(&scratch);
	return step;
}

static enum ary_step reserve_keys(struct ary_call *call, size_t count, struct ary_key_query *query)
{
	query->keys = ary_try_alloc_zeroed(count * sizeof(*query->keys));
	return query->keys != NULL ? ARY_STEP_GO_ON
				   : ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
}

static enum ary_step read_parameters(struct ary_call *call, struct ary_key_query *out)
{
	struct ary_bytes rest = call->query, name, value;
	size_t count = count_keys(rest);
	enum ary_step step;

	if (count > ARY_MULTIGET_KEYS_MAX)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "there are %zu keys; the limit is %d", count,
					   ARY_MULTIGET_KEYS_MAX);
	step = reserve_keys(call, count, out);
	while (step == ARY_STEP_GO_ON && ary_query_next(&rest, &name, &value))
		if (ary_key_query_is_key(name))
			step = add_parameter(call, name, value, out);
	return step;
}

static enum ary_step read_body(struct ary_call *call, struct ary_key_query *out)
{
	struct ary_key_array array = {.rest = ary_buf_view(&call->body)};
	struct ary_buf text = {0};
	struct ary_error err;
	enum ary_step step = reserve_keys(call, ARY_MULTIGET_KEYS_MAX, out);

	while (step == ARY_STEP_GO_ON) {
		bool is_encoded = false;
		enum ary_status status = ary_key_array_next(&array, &text, &is_encoded, &err);

		if (status == ARY_NOT_FOUND)
			break;
		if (status == ARY_INVALID)
			step = ary_problem_respond(call, ARY_PROBLEM_BAD_REQUEST, "%s", err.text);
		else if (status != ARY_OK)
			step = ary_problem_respond_status(call, status, &err);
		else if (out->count == ARY_MULTIGET_KEYS_MAX)
			step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
						   "there are too many keys; the limit is %d",
						   ARY_MULTIGET_KEYS_MAX);
		else
			step = add_key(call, ary_buf_view(&text), is_encoded, out);
	}
	ary_buf_release(&text);
	return step;
}

enum ary_step ary_key_query_read(struct ary_call *call, struct ary_key_query *out)
{
	size_t offset = 0;

	*out = (struct ary_key_query){.count = 0};
	enum ary_step step = call->body.size > 0 ? read_body(call, out)
						 : read_parameters(call, out);
	for (size_t i = 0; i < out->count; i++) {
		out->keys[i].data = out->storage.data + offset;
		offset += out->keys[i].size;
	}
	return step;
}

void ary_key_query_release(struct ary_key_query *query)
{
	free(query->keys);
	ary_buf_release(&query->storage);
}
