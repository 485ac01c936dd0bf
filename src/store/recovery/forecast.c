/* SPDX-License-Identifier: MIT */
#include "store/recovery/forecast.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/memory/memory.h"

enum { STEP_BYTES = 16 << 20 };

/* Returns a memory limit in which an index of INDEX_BYTES is not full. */
static uint64_t limit_for(uint64_t index_bytes)
{
	uint64_t limit_bytes = (index_bytes / STEP_BYTES + 1) * STEP_BYTES;
	while (ary_budgets_keys_bytes(limit_bytes) <= index_bytes)
		limit_bytes += STEP_BYTES;
	return limit_bytes;
}

void ary_forecast_check(struct ary_forecast *forecast, uint64_t done_bytes, uint64_t total_bytes)
{
	uint64_t limit_bytes = ary_memory_limit();
	uint64_t index_bytes = atomic_load(&forecast->loader->index_bytes) +
			       atomic_load(&forecast->loader->store->parts.memory_bytes);
	/* A full index is no reason to warn. Halfway from there to the limit is early enough. */
	if (limit_bytes == 0 || forecast->has_warned ||
	    index_bytes <= ary_budgets_keys_bytes(limit_bytes) / 2 + limit_bytes / 2)
		return;
	double share = done_bytes < total_bytes ? (double)done_bytes / (double)total_bytes : 1;
	forecast->has_warned = true;
	ary_diag(ARY_DIAG_WARN, "store_exceeds_memory",
		 "limit_bytes=%" PRIu64 " index_bytes=%" PRIu64
		 " percent_read=%.0f estimated_need_bytes=%" PRIu64
		 " hint=\"the keys may not fit, and the kernel may kill this process; raise the "
		 "memory limit; before you lower it again, delete keys and compact\"",
		 limit_bytes, index_bytes, 100 * share,
		 limit_for((uint64_t)((double)index_bytes / share)));
}

void ary_forecast_progress(void *context, uint64_t done_bytes, uint64_t total_bytes)
{
	struct ary_forecast *forecast = context;
	const struct ary_store_options *options = &forecast->loader->store->options;
	ary_forecast_check(forecast, done_bytes, total_bytes);
	if (options->progress != NULL)
		options->progress(options->progress_context, done_bytes, total_bytes);
}
