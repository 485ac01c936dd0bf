/* SPDX-License-Identifier: MIT */
#include "store/recovery/forecast.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/memory/memory.h"

enum {
	STEP_BYTES = 16 << 20,
	/* A full index is no reason to act. Halfway from there to the limit is early enough. */
	ALARM_EIGHTHS = 4,
	/* If a look-ahead leaves more, the next ones would follow ever sooner. */
	FUTILE_EIGHTHS = 3,
};

/* Returns a memory limit in which an index of INDEX_BYTES is not full. */
static uint64_t limit_for(uint64_t index_bytes)
{
	uint64_t limit_bytes = (index_bytes / STEP_BYTES + 1) * STEP_BYTES;
	while (ary_budgets_keys_bytes(limit_bytes) <= index_bytes)
		limit_bytes += STEP_BYTES;
	return limit_bytes;
}

static uint64_t measure(const struct ary_forecast *forecast)
{
	struct ary_loader *loader = forecast->ahead.loader;
	return atomic_load(&loader->index_bytes) + atomic_load(&loader->store->parts.memory_bytes);
}

/* Whether INDEX_BYTES are more than EIGHTHS of the way from a full index to the limit. */
static bool exceeds(uint64_t index_bytes, uint64_t eighths)
{
	uint64_t limit_bytes = ary_memory_limit();
	uint64_t full_bytes = ary_budgets_keys_bytes(limit_bytes);
	return limit_bytes > 0 &&
	       index_bytes > full_bytes + (limit_bytes - full_bytes) / 8 * eighths;
}

static void look_ahead(struct ary_forecast *forecast)
{
	ary_diag(ARY_DIAG_INFO, "replay_looks_ahead", "index_bytes=%" PRIu64, measure(forecast));
	ary_lookahead_run(&forecast->ahead);
	forecast->is_futile = exceeds(measure(forecast), FUTILE_EIGHTHS);
}

void ary_forecast_check(struct ary_forecast *forecast, uint64_t done_bytes, uint64_t total_bytes)
{
	uint64_t index_bytes = measure(forecast);
	if (forecast->has_warned || !exceeds(index_bytes, ALARM_EIGHTHS))
		return;
	double share = done_bytes < total_bytes ? (double)done_bytes / (double)total_bytes : 1;
	forecast->has_warned = true;
	ary_diag(ARY_DIAG_WARN, "store_exceeds_memory",
		 "limit_bytes=%" PRIu64 " index_bytes=%" PRIu64
		 " percent_read=%.0f estimated_need_bytes=%" PRIu64
		 " hint=\"the keys may not fit, and the kernel may kill this process; raise the "
		 "memory limit; before you lower it again, delete keys and compact\"",
		 ary_memory_limit(), index_bytes, 100 * share,
		 limit_for((uint64_t)((double)index_bytes / share)));
}

void ary_forecast_progress(void *context, uint64_t done_bytes, uint64_t total_bytes)
{
	struct ary_forecast *forecast = context;
	const struct ary_store_options *options = &forecast->ahead.loader->store->options;
	if (!forecast->is_futile && exceeds(measure(forecast), ALARM_EIGHTHS))
		look_ahead(forecast);
	if (forecast->is_futile)
		ary_forecast_check(forecast, done_bytes, total_bytes);
	if (options->progress != NULL)
		options->progress(options->progress_context, done_bytes, total_bytes);
}
