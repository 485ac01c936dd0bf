/* SPDX-License-Identifier: MIT */
#include "api/message/key_query.h"

#include <stdlib.h>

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

/* Appends the key of `key=VALUE` to OUT. INVALID or NO_MEMORY. */
static enum ary_status decode_text(struct ary_bytes value, struct ary_buf *scratch,
				   struct ary_buf *out)
{
	enum ary_status status = ary_form_decode(value, scratch, &value);

	return status == ARY_OK && !ary_buf_append(out, value) ? ARY_NO_MEMORY : status;
}

/* As decode_text, for `key_b64=VALUE`. Accepts base64url, as in /keys-b64/, and the standard
 * alphabet, in which responses write `key_b64`. The plus of that alphabet need not be escaped. */
static enum ary_status decode_base64(struct ary_bytes value, struct ary_buf *scratch,
				     struct ary_buf *out)
{
	enum ary_status status = ary_percent_decode(value, scratch, &value);

	if (status != ARY_OK)
		return status;
	status = ary_base64url_decode(value, out);
	return status == ARY_INVALID ? ary_base64_decode(value, out) : status;
}

/* Adds the key of the parameter NAME=VALUE to QUERY. The key gets only its size, because the
 * storage may still move. */
static enum ary_step add_key(struct ary_call *call, struct ary_bytes name, struct ary_bytes value,
			     struct ary_key_query *query)
{
	struct ary_buf scratch = {0};
	size_t before = query->storage.size;
	enum ary_status status;

	if (value.size == 0)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "key number %zu is empty", query->count + 1);
	status = is_base64(name) ? decode_base64(value, &scratch, &query->storage)
				 : decode_text(value, &scratch, &query->storage);
	ary_buf_release(&scratch);
	if (status == ARY_INVALID && is_base64(name))
		return ary_problem_respond(call, ARY_PROBLEM_BAD_KEY_ENCODING,
					   "key number %zu is not valid base64", query->count + 1);
	if (status == ARY_INVALID)
		return ary_problem_respond(
			call, ARY_PROBLEM_BAD_PERCENT_ENCODING,
			"a %% in key number %zu lacks its two hexadecimal digits",
			query->count + 1);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, NULL);
	query->keys[query->count++].size = query->storage.size - before;
	return ARY_STEP_GO_ON;
}

enum ary_step ary_key_query_read(struct ary_call *call, struct ary_key_query *out)
{
	struct ary_bytes rest = call->query, name, value;
	size_t count = count_keys(rest), offset = 0;
	enum ary_step step = ARY_STEP_GO_ON;

	*out = (struct ary_key_query){.count = 0};
	if (count > ARY_MULTIGET_KEYS_MAX)
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "there are %zu keys; the limit is %d", count,
					   ARY_MULTIGET_KEYS_MAX);
	out->keys = ary_try_alloc_zeroed(count * sizeof(*out->keys));
	if (out->keys == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	while (step == ARY_STEP_GO_ON && ary_query_next(&rest, &name, &value))
		if (ary_key_query_is_key(name))
			step = add_key(call, name, value, out);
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
