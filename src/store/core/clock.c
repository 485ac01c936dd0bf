/* SPDX-License-Identifier: MIT */
#include "store/core/clock.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "store/core/expiry.h"
#include "store/core/state.h"

uint64_t ary_clock_local_ms(struct ary_store *store)
{
	uint64_t offset_ms = atomic_load(&store->offset_ms);
	return offset_ms == 0 ? ary_wall_ms(store->options.env)
			      : ary_monotonic_ms(store->options.env) + offset_ms;
}

bool ary_clock_is_guessed(struct ary_store *store)
{
	return atomic_load(&store->is_follower) && atomic_load(&store->leader_offset_ms) == 0;
}

/* Returns the local time, or on a follower the leader's. Between the leader's messages, and after
 * they stop, its time is extrapolated with the monotonic clock. A message takes time to arrive, so
 * the result is never ahead of the leader. */
static uint64_t clock_ms(struct ary_store *store)
{
	if (!atomic_load(&store->is_follower))
		return ary_clock_local_ms(store);
	uint64_t offset_ms = atomic_load(&store->leader_offset_ms);
	uint64_t steady_ms = ary_monotonic_ms(store->options.env);
	return ary_max_u64(atomic_load(&store->leader_ms),
			   steady_ms + (offset_ms != 0 ? offset_ms : store->opened_offset_ms));
}

uint64_t ary_clock_now_ms(struct ary_store *store)
{
	return ary_max_u64(clock_ms(store), atomic_load(&store->last_ms));
}

struct ary_instant ary_clock_now(struct ary_store *store)
{
	uint64_t steady_ms =
		atomic_load(&store->is_follower) ? 0 : ary_monotonic_ms(store->options.env);
	return (struct ary_instant){{ary_clock_now_ms(store), steady_ms}};
}

struct ary_instant ary_clock_expiry(struct ary_store *store, uint64_t expires_ms, uint64_t now_ms)
{
	if (expires_ms == 0)
		return (struct ary_instant){{0, 0}};
	/* Round up: a fraction of a millisecond may have passed, and must not shorten the TTL. */
	uint64_t steady_ms = ary_monotonic_ms(store->options.env) + 1;
	return (struct ary_instant){
		{expires_ms, steady_ms + (expires_ms > now_ms ? expires_ms - now_ms : 0)}};
}

bool ary_clock_is_held(struct ary_store *store)
{
	uint64_t last_ms = atomic_load(&store->last_ms);
	return ary_clock_local_ms(store) < last_ms &&
	       ary_expiry_next(store).ms[ARY_CLOCK_STORE] <= last_ms;
}

uint64_t ary_clock_next_record_ms(struct ary_store *store)
{
	uint64_t local_ms = ary_clock_local_ms(store);
	uint64_t last_ms = atomic_load(&store->last_ms);
	if (atomic_load(&store->is_follower))
		return last_ms;
	if (local_ms >= last_ms)
		return local_ms;
	if (ary_expiry_next(store).ms[ARY_CLOCK_STORE] <= last_ms)
		return last_ms;
	ary_diag(ARY_DIAG_WARN, "clock_set_back", "by_ms=%" PRIu64, last_ms - local_ms);
	atomic_store(&store->last_ms, local_ms);
	return local_ms;
}

static void raise_to(_Atomic uint64_t *latest_ms, uint64_t time_ms)
{
	uint64_t before_ms = atomic_load(latest_ms);
	while (time_ms > before_ms && !atomic_compare_exchange_weak(latest_ms, &before_ms, time_ms))
		;
}

void ary_clock_note_last(struct ary_store *store, uint64_t time_ms)
{
	atomic_store(&store->last_ms, time_ms);
	ary_clock_note_record(store, time_ms);
}

void ary_clock_note_record(struct ary_store *store, uint64_t time_ms)
{
	raise_to(&store->latest_ms, time_ms);
	store->committer.max_record_ms = ary_max_u64(store->committer.max_record_ms, time_ms);
}

uint64_t ary_store_latest_ms(struct ary_store *store, uint64_t at_least_ms)
{
	raise_to(&store->latest_ms, at_least_ms);
	return atomic_load(&store->latest_ms);
}
