/* SPDX-License-Identifier: MIT */
#include "store/core/rate_limit.h"

#include "store/core/state.h"

/* The burst allowance of the rate limiter. Idle time earns at most this much credit. A thread
 * sleeps only when it is more than this far ahead of its rate. */
static const uint64_t SLACK_NS = 20000000;

void ary_pacer_init(struct ary_pacer *pacer)
{
	ary_mutex_init(&pacer->lock);
	ary_cond_init(&pacer->changed);
}

void ary_pacer_release(struct ary_pacer *pacer)
{
	ary_cond_release(&pacer->changed);
	ary_mutex_release(&pacer->lock);
}

void ary_pacer_start(struct ary_pacer *pacer)
{
	pacer->due_ns = 0;
	atomic_store(&pacer->stopped, false);
}

void ary_pacer_stop(struct ary_pacer *pacer)
{
	ary_mutex_lock(&pacer->lock);
	atomic_store(&pacer->stopped, true);
	ary_cond_signal(&pacer->changed);
	ary_mutex_unlock(&pacer->lock);
}

static void wait_until_due(struct ary_store *store, struct ary_pacer *pacer)
{
	uint64_t now_ns = ary_monotonic_ns(store->options.env);

	ary_mutex_lock(&pacer->lock);
	while (now_ns < pacer->due_ns && !ary_pacer_is_stopped(pacer)) {
		(void)ary_cond_wait_ms(&pacer->changed, &pacer->lock,
				       (pacer->due_ns - now_ns) / 1000000 + 1);
		now_ns = ary_monotonic_ns(store->options.env);
	}
	ary_mutex_unlock(&pacer->lock);
}

void ary_pacer_throttle(struct ary_store *store, struct ary_pacer *pacer, uint64_t bytes)
{
	uint64_t rate = store->options.compact_bytes_per_second;

	if (rate == 0)
		return;
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	uint64_t seconds = bytes / rate;
	if (pacer->due_ns + SLACK_NS < now_ns)
		pacer->due_ns = now_ns - SLACK_NS;
	pacer->due_ns += seconds * 1000000000 + (bytes % rate) * 1000000000 / rate;
	if (pacer->due_ns > now_ns + SLACK_NS)
		wait_until_due(store, pacer);
}
