/* SPDX-License-Identifier: MIT */
#include "http/reclaim.h"

#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/memory/shortage.h"
#include "base/number.h"
#include "net/meter.h"

/* Admission alone may cause this excess, with surplus connections and TLS handshakes. */
enum { EXCESS_BYTES_MAX = 2 * 1024 * 1024 };

void ary_reclaim_init(struct ary_reclaim *reclaim, unsigned loops)
{
	*reclaim = (struct ary_reclaim){loops, ary_shortage_refused_clients()};
}

static uint64_t evict(struct ary_exchanges *exchanges, struct ary_deadline_choice choice)
{
	uint64_t count = ary_deadlines_hasten(&exchanges->deadlines, choice, exchanges->now_ms);

	for (uint64_t i = 0; i < count; i++)
		ary_shortage_note(ARY_SHORTAGE_EVICTION);
	return count;
}

/* Closes up to COUNT connections, those first whose clients lose least. */
static void evict_slow(struct ary_exchanges *exchanges, uint64_t count)
{
	static const struct ary_deadline_choice order[] = {
		{.kind = ARY_DEADLINE_IDLE},
		{.kind = ARY_DEADLINE_HEADER, .age_ms = ARY_METER_STALLED_MS},
		{.kind = ARY_DEADLINE_BODY, .stalled_ms = ARY_METER_STALLED_MS},
		{.kind = ARY_DEADLINE_BODY, .age_ms = ARY_METER_STALLED_MS},
		{.kind = ARY_DEADLINE_REPLY, .age_ms = ARY_METER_STALLED_MS},
	};

	for (size_t i = 0; i < sizeof(order) / sizeof(order[0]); i++) {
		struct ary_deadline_choice choice = order[i];

		choice.count_max = count;
		count -= evict(exchanges, choice);
	}
}

void ary_reclaim_run(struct ary_reclaim *reclaim, struct ary_exchanges *exchanges)
{
	const struct ary_deadline_choice abandoned = {.kind = ARY_DEADLINE_BODY,
						      .stalled_ms = ARY_METER_ABANDONED_MS,
						      .count_max = UINT64_MAX};
	struct ary_slots *slots = exchanges->slots.all;
	uint64_t refused = ary_shortage_refused_clients();

	ary_pressure_limit_clients(exchanges->now_ms);
	ary_meter_check();
	if (!ary_slots_follow_memory(slots))
		return;
	if (refused != reclaim->refused_count && ary_memory_cap(ARY_MEMORY_BODIES) != UINT64_MAX)
		(void)evict(exchanges, abandoned);
	reclaim->refused_count = refused;
	uint64_t excess = ary_less_u64(ary_clients_excess(), ary_clients_queued_bytes());

	if (excess > EXCESS_BYTES_MAX)
		evict_slow(exchanges, ary_slots_count_excess(slots, excess) / reclaim->loops);
	else
		ary_slots_fit_memory(slots);
}
