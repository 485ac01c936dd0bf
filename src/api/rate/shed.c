/* SPDX-License-Identifier: MIT */
#include "api/rate/shed.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "api/message/context.h"
#include "api/message/problem.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"

enum {
	/* About what a request costs that gets a 503. Shedding cheaper reads would gain nothing. */
	REFUSAL_NS = 100 * 1000,
	/* A read leaves a debt of one read for each DEBT_NS that it takes. */
	DEBT_NS = 1000 * 1000,
	DEBT_MAX = 8,
	WARNING_INTERVAL_MS = 60 * 1000,
};

struct ary_shed {
	_Atomic uint64_t count;
	_Atomic uint64_t warns_from_ms;
	struct ary_mutex lock;			 /* guards `cold` */
	struct ary_codel cold[ARY_READ_CLASSES]; /* the queues of the read pool */
};

struct ary_shed *ary_shed_create(void)
{
	struct ary_shed *shed = ARY_NEW(struct ary_shed);

	ary_mutex_init(&shed->lock);
	return shed;
}

void ary_shed_destroy(struct ary_shed *shed)
{
	ary_mutex_release(&shed->lock);
	free(shed);
}

uint64_t ary_shed_count(const struct ary_shed *shed)
{
	return atomic_load(&shed->count);
}

void ary_shed_note(struct ary_api *api, const char *resource)
{
	struct ary_shed *shed = api->shed;
	uint64_t count = atomic_fetch_add(&shed->count, 1) + 1;
	uint64_t from_ms = atomic_load(&shed->warns_from_ms);
	uint64_t now_ms = ary_monotonic_ms(api->options.env);

	if (now_ms >= from_ms && atomic_compare_exchange_strong(&shed->warns_from_ms, &from_ms,
								now_ms + WARNING_INTERVAL_MS))
		ary_diag(ARY_DIAG_WARN, "reads_shed",
			 "resource=%s total=%" PRIu64 " hint=\"the server is overloaded, and some "
			 "reads get 503; send fewer or smaller reads, or add capacity\"",
			 resource, count);
}

/* Sheds CALL, which has waited for RESOURCE. */
static enum ary_step refuse(struct ary_api *api, struct ary_call *call, const char *resource)
{
	ary_shed_note(api, resource);
	return ary_problem_respond(call, ARY_PROBLEM_OVERLOADED, "too many reads wait for the %s",
				   resource);
}

/* Whether CALL is shed, after CODEL has given VERDICT for its wait. */
static bool is_shed(struct ary_codel *codel, enum ary_codel_verdict verdict,
		    const struct ary_call *call, uint64_t waited_ms)
{
	if (verdict != ARY_CODEL_DROP_ABANDONED)
		return verdict == ARY_CODEL_DROP;
	if (!ary_call_is_abandoned(call, waited_ms))
		return false;
	ary_codel_note_abandoned(codel);
	return true;
}

enum ary_step ary_shed_check(struct ary_api *api, struct ary_call *call)
{
	struct ary_shed_queue *queue = call->queue;

	/* A read with nothing ahead of it is not timed, which saves a reading of the clock. */
	if (queue->reads++ == 0 && queue->backlog_ms == 0)
		return ARY_STEP_GO_ON;
	uint64_t now_ns = ary_monotonic_ns(api->options.env);

	if (queue->first_ns == 0)
		queue->first_ns = now_ns;
	uint64_t worked_ns = now_ns - queue->first_ns;
	uint64_t waited_ms = queue->backlog_ms + worked_ns / 1000000;
	enum ary_codel_verdict verdict =
		ary_codel_judge(&queue->codel, now_ns / 1000000, waited_ms);

	if (queue->debt > 0)
		queue->debt--;
	else if (verdict == ARY_CODEL_DROP && worked_ns < queue->reads * REFUSAL_NS)
		verdict = ARY_CODEL_DROP_ABANDONED;
	if (is_shed(&queue->codel, verdict, call, waited_ms))
		return refuse(api, call, "CPU");
	queue->has_served = true;
	return ARY_STEP_GO_ON;
}

/* The TLS threads hand the backlog over one by one. Each read is then the first of its iteration,
 * and would pass for cheap. So an expensive read leaves a debt to the next iterations. */
void ary_shed_end_iteration(struct ary_api *api, struct ary_shed_queue *queue)
{
	if (queue->has_served && queue->backlog_ms > 0) {
		uint64_t worked_ns = ary_monotonic_ns(api->options.env) - queue->first_ns;
		uint64_t debt = ary_min_u64(worked_ns / DEBT_NS, DEBT_MAX);

		queue->debt = debt - ary_min_u64(debt, queue->reads);
	}
	queue->has_served = false;
	queue->first_ns = 0;
}

enum ary_step ary_shed_check_cold(struct ary_api *api, struct ary_call *call)
{
	struct ary_codel *codel = &api->shed->cold[call->cold.job.class];

	ary_mutex_lock(&api->shed->lock);
	uint64_t now_ms = ary_monotonic_ms(api->options.env);
	uint64_t waited_ms = now_ms - call->cold.launched_ms;
	bool sheds = is_shed(codel, ary_codel_judge(codel, now_ms, waited_ms), call, waited_ms);

	ary_mutex_unlock(&api->shed->lock);
	return sheds ? refuse(api, call, "disk") : ARY_STEP_GO_ON;
}

enum ary_step ary_shed_check_slice(struct ary_api *api, struct ary_call *call,
				   struct ary_shed_slices *slices)
{
	/* The cap keeps a pause of the process from making the read late. */
	slices->waited_ms += ary_min_u64(ary_monotonic_ms(api->options.env) - slices->yielded_ms,
					 ARY_CODEL_LATE_MS / 2);
	if (slices->waited_ms >= ARY_CODEL_LATE_MS &&
	    ary_call_is_abandoned(call, slices->waited_ms))
		return refuse(api, call, "CPU");
	return ary_shed_check(api, call);
}
