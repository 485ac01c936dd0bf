/* SPDX-License-Identifier: MIT */
#include "api/quota/quota.h"

#include <inttypes.h>

#include "api/auth/authorize.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/quota/proxy_limits.h"
#include "base/number.h"
#include "store/commit/quota.h"

/* Room for the boundaries, headers and other fields of a form. */
enum { FORM_FRAME_BYTES = 64 * 1024 };

/* ---- Rules ---- */

/* Whether the rule that OUT ends with repeats one of those from the offset START on. */
static bool is_repeated(const struct ary_buf *out, size_t start)
{
	size_t last = out->size - ARY_QUOTA_RULE_BYTES;

	for (size_t at = start; at < last; at += ARY_QUOTA_RULE_BYTES) {
		if (memcmp(out->data + at, out->data + last, ARY_QUOTA_RULE_BYTES) == 0)
			return true;
	}
	return false;
}

/* Appends the rules of GRANT for KEY to OUT, as set number SET. False: out of memory. */
static bool append_set(const struct ary_grant *grant, uint16_t set, struct ary_bytes key,
		       struct ary_buf *out)
{
	const size_t start = out->size;

	for (size_t i = 0; i < grant->quota_count; i++) {
		const struct ary_quota *line = &grant->quotas[i];
		const struct ary_quota_rule rule = {
			.set = set,
			.prefix_bytes = (uint16_t)line->prefix.size,
			.keys_max = (uint32_t)ary_min_u64(line->limits.keys_max, UINT32_MAX),
			.value_bytes_max = line->limits.value_bytes_max,
		};

		if (!ary_bytes_start_with(key, ary_buf_view(&line->prefix)))
			continue;
		if (!ary_quota_append(out, rule))
			return false;
		if (out->size - start > (size_t)ARY_QUOTA_LINES_MAX * ARY_QUOTA_RULE_BYTES ||
		    is_repeated(out, start))
			out->size -= ARY_QUOTA_RULE_BYTES;
	}
	/* Fail closed: without a line for KEY, the set allows nothing. */
	return out->size > start || ary_quota_append(out, (struct ary_quota_rule){.set = set});
}

bool ary_quota_rules(const struct ary_call *call, struct ary_bytes key, struct ary_buf *out)
{
	bool fits = true;

	out->size = 0;
	for (size_t i = 0; fits && i <= call->proxy_grant_count; i++) {
		const struct ary_grant *grant = ary_proxy_limits_source(call, i);

		if (grant != NULL && ary_proxy_limits_cover(grant, key))
			fits = append_set(grant, (uint16_t)i, key, out);
	}
	return fits;
}

/* ---- Bodies ---- */

static bool takes_value(const struct ary_action *action)
{
	return action->begin_chunk != NULL;
}

/* Limits the body of CALL by RULES. FRAME_BYTES of the body may be no part of the value. */
static enum ary_step limit_body(struct ary_call *call, struct ary_bytes rules, uint64_t frame_bytes)
{
	uint64_t length = call->request.has_length ? call->request.length : 0;
	uint64_t bytes_max = ary_quota_value_bytes_max(rules);
	uint64_t value_bytes = frame_bytes == 0 ? length : 0;
	struct ary_error err;

	if (ary_quota_check_size(rules, value_bytes, ary_buf_view(&call->put.meta), &err) != ARY_OK)
		return ary_problem_respond_status(call, err.status, &err);
	if (bytes_max >= call->body_bytes_max)
		return ARY_STEP_GO_ON;
	if (length > bytes_max + frame_bytes)
		return ary_problem_respond(call, ARY_PROBLEM_VALUE_TOO_LARGE,
					   "the form has %" PRIu64
					   " bytes; the limit of the token is %" PRIu64,
					   length, bytes_max);
	/* A limit of 0 would mean that the request takes no body. */
	call->body_bytes_max =
		ary_min_u64(call->body_bytes_max, ary_max_u64(bytes_max + frame_bytes, 1));
	return ARY_STEP_GO_ON;
}

enum ary_step ary_quota_limit_body(struct ary_call *call, bool (*is_form)(struct ary_bytes type))
{
	if (!takes_value(ary_access_action(call)))
		return ARY_STEP_GO_ON;
	if (!ary_quota_rules(call, call->key, &call->quota))
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	if (call->quota.size == 0)
		return ARY_STEP_GO_ON;
	const struct ary_bytes *type = ary_call_field(call, ARY_FIELD_CONTENT_TYPE);

	return limit_body(call, ary_buf_view(&call->quota),
			  type != NULL && is_form(ary_bytes_trim(*type)) ? FORM_FRAME_BYTES : 0);
}

/* ---- The lines of an import ---- */

/* The most bytes that a value of any key of the caller may have. */
static uint64_t largest_value_bytes(const struct ary_call *call)
{
	uint64_t of_all = UINT64_MAX;

	for (size_t i = 0; i <= call->proxy_grant_count; i++) {
		const struct ary_grant *grant = ary_proxy_limits_source(call, i);
		uint64_t of_grant = 0;

		if (grant == NULL || !grant->has_limits)
			continue;
		for (size_t k = 0; k < grant->quota_count; k++)
			of_grant = ary_max_u64(of_grant, grant->quotas[k].limits.value_bytes_max);
		of_all = ary_min_u64(of_all, of_grant);
	}
	return of_all;
}

enum ary_status ary_quota_check_line(const struct ary_call *call, const struct ary_change *line,
				     uint64_t loose_bytes, struct ary_buf *rules,
				     struct ary_error *err)
{
	rules->size = 0;
	if (line->seq > 0 && ary_proxy_limits_are_of_user(call))
		return ary_fail(err, ARY_DENIED,
				"a change with a seq restores a backup, which a JWT may not do");
	/* A Part has no key, so its value may be for any line of the token. */
	if (line->op == ARY_CHANGE_PART && loose_bytes > largest_value_bytes(call))
		return ary_fail(err, ARY_TOO_LARGE,
				"the parts without a Set have %" PRIu64
				" bytes; the limit of the token is %" PRIu64,
				loose_bytes, largest_value_bytes(call));
	if (line->op != ARY_CHANGE_SET)
		return ARY_OK;
	if (!ary_quota_rules(call, line->key, rules))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a write");
	if (rules->size == 0)
		return ARY_OK;
	return ary_quota_check_size(ary_buf_view(rules),
				    line->large.count > 0 ? line->large.size : line->value.size,
				    line->attributes.meta, err);
}
