/* SPDX-License-Identifier: MIT */
/* Judges one attempt to send a request to another shard: whether the address has failed, and
 * whether the request may be sent again. Threads: any. */
#ifndef ARY_API_PROXY_VERDICT_H
#define ARY_API_PROXY_VERDICT_H

#include "api/message/problem.h"
#include "api/proxy/upstream.h"

struct ary_verdict {
	bool lacks_history; /* the address works, but another node may have what it has dropped */
	bool has_failed;    /* another address of the shard may do better */
	/* The following fields are set only if `has_failed`. */
	bool may_repeat;	       /* the request is a read, or has certainly had no effect */
	enum ary_problem_kind problem; /* the node's refusal, or else SHARD_UNREACHABLE */
	struct ary_error error;	       /* names the address and the cause */
};

/* Judges ATTEMPT, whose reply has begun or which `is_done`. */
void ary_verdict_judge(const struct ary_upstream_request *attempt, struct ary_verdict *out);

/* Whether the other shard has refused ATTEMPT as `overloaded`. */
bool ary_verdict_is_shed(const struct ary_upstream_request *attempt);

#endif
