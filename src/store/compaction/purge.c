/* SPDX-License-Identifier: MIT */
#include "store/compaction/purge.h"

#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/compaction/compactor_private.h"
#include "store/core/hooks.h"
#include "store/core/rate_limit.h"

enum { POLL_MS = 10 };

struct purge {
	uint64_t seq;
	uint64_t deadline_ms;
	/* the segment that was active when the full compaction began to wait; or NULL */
	const struct ary_segment_entry *active;
	bool is_done;
	enum ary_status status;
	struct ary_error *err;
};

/* Seals the segment that was active when the purge began to wait, so that it can be merged. Fails
 * with BUSY if the segment ends with uncommitted Raft entries. On a busy follower that is nearly
 * always so, except just before it appends the next entries. So this sets `wants_seal`, which asks
 * for a seal at that moment. */
static enum ary_status seal(struct ary_store *store, struct purge *purge)
{
	struct ary_committer *committer = &store->committer;
	if (purge->active == NULL)
		purge->active = committer->active;
	if (!store->is_replicated || purge->active == NULL || purge->active->sealed ||
	    ary_segment_entry_stale_bytes(purge->active, UINT64_MAX) == 0)
		return ARY_OK;
	if (ary_raft_log_is_committed(store))
		return ary_append_seal(store, purge->err);
	committer->wants_seal = true;
	return ary_fail(purge->err, ARY_BUSY,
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
	else
		purge->status = seal(store, purge);
	purge->is_done = purge->status != ARY_BUSY ||
			 ary_monotonic_ms(store->options.env) >= purge->deadline_ms;
	if (purge->is_done)
		store->committer.wants_seal = false;
}

enum ary_status ary_purge_prepare(struct ary_store *store, uint64_t seq, struct ary_error *err)
{
	if (store->options.purge_wait_ms == 0)
		return ARY_OK;
	struct purge purge = {
		.seq = seq,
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
