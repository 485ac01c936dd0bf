/* SPDX-License-Identifier: MIT */
#include "store/compaction/purge.h"

#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/compaction/compactor_private.h"
#include "store/core/expiry.h"
#include "store/core/hooks.h"
#include "store/core/rate_limit.h"

enum { POLL_MS = 10 };

struct purge {
	uint64_t seq;
	bool is_periodic;
	uint64_t begun_ms; /* the store's time when the wait began */
	uint64_t expired;  /* the count of Expire records then */
	uint64_t deadline_ms;
	/* the segment that was active when the full compaction began to wait; or NULL */
	const struct ary_segment_entry *active;
	bool is_done;
	enum ary_status status;
	struct ary_error *err;
};

/* Whether the run would drop anything from ACTIVE. */
static bool is_worth_sealing(const struct purge *purge, const struct ary_segment_entry *active)
{
	return (purge->is_periodic ? ary_segment_entry_dead_bytes(active)
				   : ary_segment_entry_stale_bytes(active, UINT64_MAX)) > 0;
}

/* Whether a value that had expired when the wait began lacks its Expire record. A value that a
 * reader has found expired has the time 0. A busy store may always have such a value, so it counts
 * only while no Expire records are written. */
static bool awaits_expire(struct ary_store *store, const struct purge *purge)
{
	uint64_t next_ms = ary_expiry_next(store).ms[ARY_CLOCK_STORE];
	return next_ms > 0 ? next_ms <= purge->begun_ms
			   : atomic_load(&store->counters.expired) == purge->expired;
}

/* Seals the segment that was active when the purge began to wait, so that it can be merged. Fails
 * with BUSY if the segment ends with uncommitted Raft entries. On a busy follower that is nearly
 * always so, except just before it appends the next entries. So this sets `wants_seal`, which asks
 * for a seal at that moment. */
static enum ary_status seal(struct ary_store *store, struct purge *purge, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	if (purge->active == NULL)
		purge->active = committer->active;
	if (!store->is_replicated || purge->active == NULL || purge->active->sealed ||
	    !is_worth_sealing(purge, purge->active))
		return ARY_OK;
	if (ary_raft_log_is_committed(store))
		return ary_append_seal(store, err);
	committer->wants_seal = true;
	return ary_fail(err, ARY_BUSY,
			"deleted values may remain in the active segment, because its last records "
			"are not committed; compact again when the cluster has a leader");
}

/* Commit thread job: checks once whether anything still blocks the purge. */
static void check_blockers(struct ary_store *store, struct ary_job *job)
{
	struct purge *purge = job->context;
	if (atomic_load(&store->read_only))
		purge->status = ary_store_check_writable(store, purge->err);
	else if (ary_pacer_is_stopped(&store->compactor->pacer))
		purge->status = ary_fail(purge->err, ARY_CANCELLED, "the compaction was cancelled");
	else if (ary_parts_has_retired(&store->parts, purge->seq))
		purge->status =
			ary_fail(purge->err, ARY_BUSY,
				 "a large value that was deleted or replaced remains in the log, "
				 "because a client is still reading it; compact again later");
	else if (purge->is_periodic && awaits_expire(store, purge))
		purge->status =
			ary_fail(purge->err, ARY_BUSY,
				 "expired values remain in the log, because their expiry cannot be "
				 "written; check the disk space, and that a cluster has a leader");
	else
		purge->status = seal(store, purge, purge->err);
	purge->is_done = purge->status != ARY_BUSY ||
			 ary_monotonic_ms(store->options.env) >= purge->deadline_ms;
	/* One value that must stay does not keep the others. */
	if (purge->is_done && purge->status == ARY_BUSY && purge->is_periodic)
		(void)seal(store, purge, &(struct ary_error){.status = ARY_OK});
	if (purge->is_done)
		store->committer.wants_seal = false;
}

enum ary_status ary_purge_prepare(struct ary_store *store, uint64_t seq, bool is_periodic,
				  struct ary_error *err)
{
	if (store->options.purge_wait_ms == 0)
		return ARY_OK;
	struct purge purge = {
		.seq = seq,
		.is_periodic = is_periodic,
		.begun_ms = ary_clock_now_ms(store),
		.expired = atomic_load(&store->counters.expired),
		.deadline_ms = ary_monotonic_ms(store->options.env) + store->options.purge_wait_ms,
		.err = err,
	};
	struct ary_job job = {.run = check_blockers, .context = &purge};
	ary_commit_run_job(store, &job);
	while (!purge.is_done) {
		ary_thread_sleep(POLL_MS);
		ary_commit_run_job(store, &job);
	}
	return purge.status;
}
