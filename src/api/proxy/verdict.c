/* SPDX-License-Identifier: MIT */
#include "api/proxy/verdict.h"

#include "api/proxy/identity.h"
#include "api/proxy/proxy_headers.h"
#include "api/reply/reply.h"

/* Whether KIND is a refusal by one node, which the other nodes of its shard need not share. */
static bool is_of_one_node(const struct ary_upstream_request *attempt, enum ary_problem_kind kind)
{
	switch (kind) {
	case ARY_PROBLEM_STARTING:
	case ARY_PROBLEM_SHUTTING_DOWN:
	case ARY_PROBLEM_NO_LEADER:
	case ARY_PROBLEM_PLACEMENT_UNKNOWN:
	case ARY_PROBLEM_AWAITING_DATA:
	case ARY_PROBLEM_READ_ONLY:
	case ARY_PROBLEM_TOO_MANY_CONNECTIONS:
	case ARY_PROBLEM_TOO_MANY_WATCHERS:
		return true;
	/* These two can also replace the reply to a write that is stored. */
	case ARY_PROBLEM_TOO_MANY_BYTES:
	case ARY_PROBLEM_OUT_OF_MEMORY:
		return ary_upstream_is_read(attempt);
	default:
		return false;
	}
}

/* Judges a 503 that has a problem in its body. */
static void judge_problem(const struct ary_upstream_request *attempt, struct ary_verdict *out)
{
	struct ary_reply reply = ary_reply_parse(ary_buf_view(&attempt->body));

	if (reply.is_known)
		out->problem = reply.problem;
	out->has_failed = reply.is_known && is_of_one_node(attempt, reply.problem);
	out->may_repeat = ary_reply_is_refusal(&reply);
	if (out->has_failed)
		(void)ary_fail(&out->error, ARY_IO, "%s: %s", (const char *)attempt->url.data,
			       ary_problem(out->problem)->slug);
	ary_reply_release(&reply);
}

static bool is_problem(const struct ary_upstream_request *attempt)
{
	return ary_bytes_start_with(ary_proxy_headers_find(&attempt->head, "Content-Type"),
				    ary_bytes_of("application/problem+json"));
}

static bool is_first_hop(const struct ary_upstream_request *attempt)
{
	return ary_bytes_equal(ary_proxy_headers_find(&attempt->fields, "Aryavarth-Passes"),
			       ary_bytes_of("1"));
}

static void judge_reply(const struct ary_upstream_request *attempt, struct ary_verdict *out)
{
	const char *url = (const char *)attempt->url.data;

	if (ary_proxy_headers_find(&attempt->head, ARY_IDENTITY_MISMATCH).size > 0) {
		out->has_failed = true;
		out->may_repeat = true;
		out->problem = ARY_PROBLEM_PLACEMENT_UNKNOWN;
		(void)ary_fail(&out->error, ARY_IO, "%s: another store answers", url);
	} else if (attempt->status == 503 && is_problem(attempt) && attempt->method != ARY_HEAD) {
		judge_problem(attempt, out);
	} else if (attempt->status == 410) {
		/* `past-not-kept` is the only problem with this status, and a HEAD has no body. */
		out->lacks_history = is_problem(attempt) && ary_upstream_is_read(attempt);
	} else if (attempt->status >= 502 && attempt->status <= 504) {
		/* This is a gateway's reply, or a problem without its body. Only the first proxy
		 * repeats such a HEAD, or the attempts would multiply with each hop of a loop. */
		out->has_failed = !is_problem(attempt) || is_first_hop(attempt);
		out->may_repeat = ary_upstream_is_read(attempt);
		(void)ary_fail(&out->error, ARY_IO, "%s: status %u", url, attempt->status);
	}
}

void ary_verdict_judge(const struct ary_upstream_request *attempt, struct ary_verdict *out)
{
	enum ary_status status = attempt->error.status;

	*out = (struct ary_verdict){.problem = ARY_PROBLEM_SHARD_UNREACHABLE};
	if (status == ARY_IO || status == ARY_UNCERTAIN) {
		out->has_failed = true;
		out->may_repeat = ary_upstream_is_read(attempt) || attempt->is_unsent;
		out->error = attempt->error;
	} else if (status == ARY_OK && attempt->status >= 400) {
		judge_reply(attempt, out);
	}
}

bool ary_verdict_is_shed(const struct ary_upstream_request *attempt)
{
	struct ary_verdict verdict;

	ary_verdict_judge(attempt, &verdict);
	return verdict.problem == ARY_PROBLEM_OVERLOADED;
}
