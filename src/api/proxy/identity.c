/* SPDX-License-Identifier: MIT */
#include "api/proxy/identity.h"

#include <inttypes.h>

#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "base/number.h"
#include "store/feed/store_id.h"
#include "store/placement/placement.h"

/* Reads the header ID of CALL into *OUT, if CALL has it. False: it is not one number. */
static bool read_number(const struct ary_call *call, enum ary_field_id id, uint64_t *out)
{
	return !ary_call_has(call, id) || (ary_call_field_count(call, id) == 1 &&
					   ary_parse_u64(*ary_call_field(call, id), out));
}

/* Sets *OUT to the ID of the store that CALL is meant for; 0: any. False: a header is malformed. */
static bool read_wanted(const struct ary_call *call, uint64_t *out)
{
	uint64_t hops = 0, sent_hops;

	if (!read_number(call, ARY_FIELD_ARYAVARTH_PASSES, &hops))
		return false;
	sent_hops = hops;
	if (!read_number(call, ARY_FIELD_ARYAVARTH_STORE_PASSES, &sent_hops) ||
	    !read_number(call, ARY_FIELD_ARYAVARTH_STORE, out) || *out == 0)
		return false;
	if (sent_hops != hops)
		*out = 0;
	return true;
}

static bool answers_to(struct ary_store *store, uint64_t id)
{
	return id == ary_store_id(store, NULL) || id == ary_placements_shard_id(store);
}

static void refuse(struct ary_call *call, uint64_t own, uint64_t wanted)
{
	if (own == 0)
		(void)ary_problem_respond(call, ARY_PROBLEM_PLACEMENT_UNKNOWN,
					  "this store has no store ID yet, so it may not be shard "
					  "%" PRIu64,
					  wanted);
	else
		(void)ary_problem_respond(call, ARY_PROBLEM_PLACEMENT_UNKNOWN,
					  "this is shard %" PRIu64 ", and not shard %" PRIu64
					  "; is the address wrong, or was the disk lost?",
					  own, wanted);
}

enum ary_step ary_identity_check(struct ary_api *api, struct ary_call *call, enum ary_step step)
{
	bool is_denied = call->response.status == 401 || call->response.status == 403;
	uint64_t wanted = 0;

	if ((step != ARY_STEP_GO_ON && !is_denied) || call->route == NULL ||
	    !call->route->needs_store || call->method == ARY_OPTIONS ||
	    atomic_load(&api->replica) == NULL)
		return step;
	if (!read_wanted(call, &wanted))
		return is_denied ? step
				 : ary_problem_respond(call, ARY_PROBLEM_BAD_REQUEST,
						       "Aryavarth-Store must be one shard ID, and "
						       "Aryavarth-Store-Passes one number");
	if (wanted == 0 || answers_to(ary_api_store(api), wanted))
		return step;
	if (!is_denied)
		refuse(call, ary_placements_shard_id(ary_api_store(api)), wanted);
	ary_response_field(&call->response, ARY_IDENTITY_MISMATCH, "%" PRIu64, wanted);
	return ARY_STEP_RESPOND;
}
