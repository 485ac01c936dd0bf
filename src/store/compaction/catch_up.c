/* SPDX-License-Identifier: MIT */
#include "store/compaction/catch_up.h"

#include "base/number.h"
#include "store/commit/commit.h"
#include "store/compaction/compactor_private.h"
#include "store/raftlog/raft_log.h"
#include "store/space/space.h"

enum {
	/* Of the space that the live data leaves, an absent member gets 1/ABSENT_DIVISOR. */
	ABSENT_DIVISOR = 4,
	/* An awaited member gets all but this many segments, so merges begin before a stall. */
	MARGIN_SEGMENTS = 2,
	/* A snapshot install is cheaper than a replay of more stale bytes than the live data has.
	 * But the node loses its history, so a small store counts as having this size. */
	LIVE_BYTES_MIN = 256 << 20,
	/* Fewer stale bytes in spared segments are not worth a compaction of their own. */
	DEFERRED_BYTES_MIN = 1 << 20,
	/* How long a requested compaction waits: for several of the leader's progress reports. */
	WAIT_MS_MAX = 2000,
	POLL_MS = 10,
};

/* Returns how many stale bytes may be spared for a member. */
static uint64_t spared_bytes_max(const struct ary_store *store, bool is_awaited)
{
	uint64_t live_bytes = atomic_load(&store->segments.live_bytes);
	uint64_t free_bytes = ary_less_u64(ary_space_capacity_bytes(store),
					   live_bytes + ary_space_reserve_bytes(store));
	uint64_t margin_bytes = MARGIN_SEGMENTS * ary_min_u64(ary_space_rotate_bytes(store),
							      store->options.rotate_bytes);
	uint64_t bytes = ary_max_u64(free_bytes / ABSENT_DIVISOR,
				     is_awaited ? ary_less_u64(free_bytes, margin_bytes) : 0);
	return ary_min_u64(bytes, ary_max_u64(live_bytes, LIVE_BYTES_MIN));
}

/* Returns the seq of the last entry, committed or not, in the segments up to I. */
static uint64_t last_seq(const struct ary_store *store, size_t i)
{
	const struct ary_segment_table *table = &store->segments;
	if (i + 1 == table->count)
		return store->committer.seq;
	uint64_t next = table->ordered[i + 1]->seq_first;
	return next > 0 ? next - 1 : store->committer.seq_stored;
}

/* Whether a member lacks entries of segment I, and could catch up from that segment. */
static bool is_needed(const struct ary_store *store, size_t i)
{
	const struct ary_segment_entry *entry = store->segments.ordered[i];
	bool has_gaps = entry->merged || (entry->sealed && !entry->is_replicated);
	return !has_gaps && last_seq(store, i) > ary_raft_log_replicated_seq(store);
}

size_t ary_catch_up_spare(const struct ary_store *store, bool spares_nothing)
{
	const struct ary_segment_table *table = &store->segments;
	size_t count = table->count;
	if (!store->is_replicated)
		return count;
	uint64_t bytes = 0;
	while (!spares_nothing && count > 0 && is_needed(store, count - 1)) {
		bool is_awaited = last_seq(store, count - 1) > ary_raft_log_awaited_seq(store);
		if (bytes >= spared_bytes_max(store, is_awaited))
			break;
		bytes += ary_segment_entry_stale_bytes(table->ordered[--count], UINT64_MAX);
	}
	return count == table->count && !ary_raft_log_is_committed(store) ? count - 1 : count;
}

/* Returns the stale bytes of the segments from FIRST on of which at least PERCENT is stale. */
static uint64_t gain_bytes(struct ary_store *store, size_t first, uint64_t percent)
{
	uint64_t retain_ms = ary_compactor_retain_ms(store, ARY_EFFORT_AUTOMATIC);
	uint64_t bytes = 0;
	for (size_t i = first; i < store->segments.count; i++) {
		const struct ary_segment_entry *entry = store->segments.ordered[i];
		uint64_t stale_bytes = ary_segment_entry_stale_bytes(entry, retain_ms);
		if (stale_bytes >= atomic_load(&entry->bytes) / 100 * percent)
			bytes += stale_bytes;
	}
	return bytes;
}

void ary_catch_up_defer(struct ary_store *store)
{
	uint64_t bytes_min = ary_min_u64(store->options.compact_stale_bytes, DEFERRED_BYTES_MIN);
	size_t first = ary_catch_up_spare(store, false);
	if (bytes_min == 0 || gain_bytes(store, first, store->options.compact_percent) < bytes_min)
		return;
	/* Only the oldest spared segment is sealed, so an absent member causes no small ones. */
	if (!store->segments.ordered[first]->sealed)
		store->committer.wants_seal = true;
	ary_raft_log_compact_at(store, last_seq(store, first));
}

void ary_catch_up_note_empty_run(struct ary_store *store)
{
	uint64_t seq = ary_raft_log_replicated_seq(store);
	if (store->is_replicated && seq != store->compactor->replicated_seq)
		store->committer.quiet_stale_bytes = 0;
	else
		ary_catch_up_defer(store);
	store->compactor->replicated_seq = seq;
}

struct wait {
	uint64_t seq;
	uint64_t percent;
	bool is_done;
};

/* Commit thread job: checks once whether a requested compaction gains by waiting. */
static void check_members(struct ary_store *store, struct ary_job *job)
{
	struct wait *wait = job->context;
	size_t first = ary_catch_up_spare(store, false);
	wait->is_done = first == store->segments.count ||
			(first > 0 && last_seq(store, first - 1) >= wait->seq) ||
			ary_space_yields(ary_space_level(store), ARY_SPACE_SPARED_LOG, false) ||
			atomic_load(&store->read_only);
	if (wait->is_done || store->segments.ordered[first]->sealed)
		return;
	if (gain_bytes(store, first, wait->percent) > 0)
		store->committer.wants_seal = true;
	else
		wait->is_done = ary_raft_log_replicated_seq(store) >= wait->seq;
}

void ary_catch_up_wait(struct ary_store *store, uint64_t seq, uint64_t percent)
{
	uint64_t wait_ms = ary_min_u64(store->options.purge_wait_ms, WAIT_MS_MAX);
	if (store->options.replicator == NULL || wait_ms == 0)
		return;
	uint64_t deadline_ms = ary_monotonic_ms(store->options.env) + wait_ms;
	struct wait wait = {.seq = seq, .percent = percent};
	struct ary_job job = {.run = check_members, .context = &wait};
	ary_commit_run_job(store, &job);
	while (!wait.is_done && !ary_pacer_is_stopped(&store->compactor->pacer) &&
	       ary_monotonic_ms(store->options.env) < deadline_ms) {
		ary_replicator_wake(store);
		ary_thread_sleep(POLL_MS);
		ary_commit_run_job(store, &job);
	}
}
