/* SPDX-License-Identifier: MIT */
#include "api/admin/traffic.h"

#include <stdlib.h>

#include "api/message/context.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "base/alloc.h"
#include "base/histogram.h"
#include "base/number.h"

enum {
	STEP_MS = 5000,
	STEPS = 60,
	/* More than STEPS, so that a writer never clears a slot that a reader is adding up. */
	SLOTS = 64,
	BUCKETS = ARY_HISTOGRAM_BOUNDS + 1,
};

enum kind { READS, WRITES, ERRORS, KINDS };

static const char *const kind_names[KINDS] = {"reads", "writes", "errors"};

struct slot {
	_Atomic uint64_t step; /* the number of the step that the slot counts, from the start */
	_Atomic uint64_t requests[KINDS];
	struct ary_histogram durations;
};

struct ary_traffic {
	struct ary_traffic *next;
	uint64_t started_ms;
	struct slot slots[SLOTS];
};

struct ary_traffic *ary_traffic_add_thread(struct ary_api *api)
{
	struct ary_traffic *traffic = ARY_NEW(struct ary_traffic);

	traffic->started_ms = api->started_monotonic_ms;
	traffic->next = atomic_load(&api->traffic);
	atomic_store(&api->traffic, traffic);
	return traffic;
}

void ary_traffic_destroy(struct ary_api *api)
{
	struct ary_traffic *traffic = atomic_load(&api->traffic);

	while (traffic != NULL) {
		struct ary_traffic *next = traffic->next;

		free(traffic);
		traffic = next;
	}
}

/* ---- Counting ---- */

static void begin_step(struct slot *slot, uint64_t step)
{
	for (size_t i = 0; i < KINDS; i++)
		atomic_store(&slot->requests[i], 0);
	for (size_t i = 0; i < BUCKETS; i++)
		atomic_store(&slot->durations.counts[i], 0);
	atomic_store(&slot->step, step);
}

static bool is_for_keys(const struct ary_route *route)
{
	return route != NULL && (route->actions[ARY_GET].scope != ARY_SCOPE_ALL ||
				 route->actions[ARY_POST].scope != ARY_SCOPE_ALL);
}

static enum kind kind_of(const struct ary_call *call, unsigned status)
{
	if (status >= 500)
		return ERRORS;
	return ary_call_is_read(call) || call->method == ARY_PROPFIND ? READS : WRITES;
}

void ary_traffic_count(struct ary_traffic *traffic, const struct ary_call *call, unsigned status,
		       const uint64_t *duration_ns, uint64_t now_ms)
{
	uint64_t step = (now_ms - traffic->started_ms) / STEP_MS;
	struct slot *slot = &traffic->slots[step % SLOTS];

	if (!is_for_keys(call->route) || call->method == ARY_OPTIONS)
		return;
	if (atomic_load_explicit(&slot->step, memory_order_relaxed) != step)
		begin_step(slot, step);
	ary_count_own(&slot->requests[kind_of(call, status)], 1);
	if (duration_ns != NULL)
		ary_histogram_add(&slot->durations, *duration_ns);
}

/* ---- Reporting ---- */

struct sum {
	uint64_t requests[KINDS];
	uint64_t durations[BUCKETS];
};

/* Adds STEP of all rings in the list TRAFFIC to SUM. */
static void add_step(const struct ary_traffic *traffic, uint64_t step, struct sum *sum)
{
	for (; traffic != NULL; traffic = traffic->next) {
		const struct slot *slot = &traffic->slots[step % SLOTS];

		if (atomic_load(&slot->step) != step)
			continue;
		for (size_t i = 0; i < KINDS; i++)
			sum->requests[i] += atomic_load(&slot->requests[i]);
		for (size_t i = 0; i < BUCKETS; i++)
			sum->durations[i] += atomic_load(&slot->durations.counts[i]);
	}
}

/* Returns a quantile of the latency in microseconds, or JSON null if no request was timed. Like
 * histogram_quantile of Prometheus, it interpolates within a bucket, and ends at the last bound. */
static json_t *quantile_us(const struct sum *sum, double quantile)
{
	uint64_t count = 0;
	uint64_t lower_ns = 0;

	for (size_t i = 0; i < BUCKETS; i++)
		count += sum->durations[i];
	if (count == 0)
		return json_null();
	double rank = quantile * (double)count;
	for (size_t i = 0; i < ARY_HISTOGRAM_BOUNDS; i++) {
		double inside = (double)sum->durations[i];
		double width_ns = (double)(ary_histogram_bounds[i].ns - lower_ns);

		if (rank <= inside) {
			lower_ns += (uint64_t)(width_ns * rank / inside);
			break;
		}
		rank -= inside;
		lower_ns = ary_histogram_bounds[i].ns;
	}
	return json_integer((json_int_t)((lower_ns + 500) / 1000));
}

static json_t *describe_sum(const struct sum *sum)
{
	json_t *root = json_object();

	for (size_t i = 0; i < KINDS; i++)
		ary_json_number(&root, kind_names[i], sum->requests[i]);
	ary_json_set(&root, "p50_us", quantile_us(sum, 0.5));
	ary_json_set(&root, "p99_us", quantile_us(sum, 0.99));
	return root;
}

json_t *ary_traffic_describe(struct ary_api *api, uint64_t now_ms)
{
	const struct ary_traffic *first = atomic_load(&api->traffic);
	uint64_t uptime_ms = now_ms - api->started_monotonic_ms;
	uint64_t end = uptime_ms / STEP_MS + 1;
	struct sum total = {0};
	json_t *root = json_object();
	json_t *steps = json_array();

	for (uint64_t step = end - ary_min_u64(end, STEPS); step < end; step++) {
		struct sum sum = {0};

		add_step(first, step, &sum);
		add_step(first, step, &total);
		ary_json_append(&steps, describe_sum(&sum));
	}
	ary_json_number(&root, "uptime_ms", uptime_ms);
	ary_json_number(&root, "step_ms", STEP_MS);
	ary_json_set(&root, "total", describe_sum(&total));
	ary_json_set(&root, "steps", steps);
	return root;
}
