/* SPDX-License-Identifier: MIT */
#include "store/compaction/run.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/compaction/compactor_private.h"
#include "store/compaction/merge.h"
#include "store/compaction/picker.h"
#include "store/compaction/purge.h"
#include "store/core/rate_limit.h"
#include "store/raftlog/raft_log.h"

/* A compaction on request also rewrites logs that pay less: this part of `compact_percent` is
 * enough. */
enum { ASKED_PART = 4 };

/* A compaction leaves this part of the disk's reserve free for deletes, but never more than a part
 * of the free space. */
enum { RESERVE_PART = 4, REST_PART = 2 };

struct round {
	struct ary_store *store;
	enum ary_compaction_effort effort;
	bool spares_unreadable; /* logs that could not be read earlier are left alone */
	uint64_t room_bytes;
	uint64_t kept_ms; /* removals since then are kept for followers */
	/* The logs that the plan chooses from, oldest first. */
	struct ary_log **logs;
	struct ary_plan_log *figures;
	size_t count;
	uint64_t seq; /* of the last record; all writes up to it are in the index */
	struct ary_plan plan;
	enum ary_status status; /* of the job */
	struct ary_error *err;
};

static struct ary_plan_rules rules_of(const struct ary_store *store,
				      enum ary_compaction_effort effort, uint64_t room_bytes)
{
	uint64_t percent = store->options.compact_percent;
	if (effort == ARY_EFFORT_ASKED)
		percent /= ASKED_PART;
	return (struct ary_plan_rules){
		.percent = effort == ARY_EFFORT_FULL ? 0 : percent,
		.bytes_max = store->options.merge_bytes_max,
		.room_bytes = room_bytes,
	};
}

/* Whether an earlier merge could not read LOG. */
static bool was_unreadable(const struct ary_compactor *compactor, const struct ary_log *log)
{
	for (size_t i = 0; i < compactor->unreadable_count; i++) {
		if (compactor->unreadable[i] == ary_segment_slot(log->segment))
			return true;
	}
	return false;
}

/* Remembers that LOG cannot be read. If there are too many such logs, the others are tried again
 * each time, and so are their neighbours. */
static void note_unreadable(struct ary_compactor *compactor, const struct ary_log *log)
{
	if (!was_unreadable(compactor, log) && compactor->unreadable_count < ARY_UNREADABLE_MAX)
		compactor->unreadable[compactor->unreadable_count++] =
			ary_segment_slot(log->segment);
}

/* See ary_plan_spare. */
static const uint64_t SPARED_BYTES_MIN = UINT64_C(256) << 20;

/* Leaves out logs that other machines may need, and one whose end is not committed. */
static void spare_recent(struct round *round)
{
	struct ary_store *store = round->store;
	const struct ary_committer *committer = &store->committer;
	if (round->count > 0 && !ary_tail_is_empty(store))
		round->count--;
	/* A full disk needs the space more, and so does who asks for it. */
	if (round->effort != ARY_EFFORT_AUTOMATIC || committer->full_told)
		return;
	ary_append_look_at_space(store, ary_monotonic_ns(store->options.env));
	round->count = ary_plan_spare(round->figures, round->count, committer->space_free_bytes,
				      SPARED_BYTES_MIN);
}

/* Makes the plan from the present table of logs. Threads: commit. */
static void make_plan(struct round *round)
{
	const struct ary_logs *logs = &round->store->logs;
	const struct ary_plan_rules rules =
		rules_of(round->store, round->effort, round->room_bytes);
	round->logs = ary_alloc((logs->count + 1) * sizeof(struct ary_log *));
	round->figures = ary_alloc((logs->count + 1) * sizeof(*round->figures));
	round->count = logs->count;
	round->kept_ms = ary_compact_kept_ms(round->store, round->effort);
	for (size_t i = 0; i < round->count; i++) {
		round->logs[i] = logs->ordered[i];
		round->figures[i] = ary_plan_log_of(round->logs[i], round->kept_ms);
		round->figures[i].unreadable =
			round->spares_unreadable &&
			was_unreadable(round->store->compactor, round->logs[i]);
	}
	if (round->store->is_shared)
		spare_recent(round);
	if (round->count > 0 && !logs->ordered[round->count - 1]->sealed &&
	    ary_log_stale_bytes(logs->ordered[round->count - 1], round->kept_ms) == 0)
		round->count--;
	ary_plan_make(round->figures, round->count, &rules, &round->plan);
}

static void release(struct round *round)
{
	ary_plan_release(&round->plan);
	free(round->logs);
	free(round->figures);
	round->logs = NULL;
	round->figures = NULL;
	round->count = 0;
}

bool ary_round_pays(struct ary_store *store)
{
	struct round round = {
		.store = store,
		.effort = ARY_EFFORT_AUTOMATIC,
		.room_bytes = UINT64_MAX,
	};
	make_plan(&round);
	bool pays = round.plan.count > 0;
	release(&round);
	return pays;
}

static bool takes_active(const struct round *round)
{
	if (round->plan.count == 0 || !round->figures[round->count - 1].active)
		return false;
	const struct ary_plan_step *last = &round->plan.steps[round->plan.count - 1];
	return last->first + last->count == round->count;
}

/* Job: chooses the logs to merge, and seals the active log if it is one of them. */
static void choose(struct ary_store *store, struct ary_job *job)
{
	struct round *round = job->context;
	round->status = atomic_load(&store->read_only) ? ary_store_ready(store, round->err)
						       : ARY_OK;
	if (round->status != ARY_OK)
		return;
	make_plan(round);
	if (takes_active(round))
		round->status = ary_append_seal(store, round->err);
	/* This is the seq of a record that exists. The store's own seq may be higher. After a crash
	 * later writes could then have a lower one, and the merges would wrongly count as clean up
	 * to it. */
	round->seq = store->committer.seq_stored;
}

/* Returns how many bytes a compaction may take. */
static uint64_t find_room(struct ary_store *store)
{
	uint64_t kept_bytes = store->options.disk_reserve_bytes / RESERVE_PART;
	uint64_t free_bytes;
	uint64_t total_bytes;
	/* If the system cannot tell the free space, the merge goes on until a write fails. */
	if (ary_dir_space_exact(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK)
		return UINT64_MAX;
	if (kept_bytes > free_bytes / REST_PART)
		kept_bytes = free_bytes / REST_PART;
	return free_bytes - kept_bytes;
}

static void tell_selection(const struct round *round)
{
	struct ary_compactor *compactor = round->store->compactor;
	uint64_t logs = 0;
	uint64_t bytes = 0;
	for (size_t i = 0; i < round->plan.count; i++) {
		const struct ary_plan_step *step = &round->plan.steps[i];
		logs += step->count;
		for (size_t j = 0; j < step->count; j++)
			bytes += atomic_load(&round->logs[step->first + j]->bytes);
	}
	ary_mutex_lock(&compactor->lock);
	compactor->report.selected_logs += logs;
	compactor->report.selected_bytes += bytes;
	ary_mutex_unlock(&compactor->lock);
}

/* Returns the seq up to which log I is clean if no merge takes it. */
static uint64_t clean_seq(const struct round *round, size_t i)
{
	return round->figures[i].dead == 0 ? round->seq : round->logs[i]->cleaned;
}

/* Logs FIRST to END - 1 stay as they are: lowers *CLEAN to the seq up to which all of them are
 * clean. */
static void lower_clean(const struct round *round, size_t first, size_t end, uint64_t *clean)
{
	for (size_t i = first; i < end; i++) {
		uint64_t seq = clean_seq(round, i);
		*clean = seq < *clean ? seq : *clean;
	}
}

/* Whether the failure STATUS concerns only one merge, so that the next merges can go on. */
static bool is_its_own(const struct round *round, enum ary_status status)
{
	return !round->store->logs.broken &&
	       (status == ARY_NO_SPACE || status == ARY_CORRUPT || status == ARY_IO);
}

/* Merges the chosen logs, the lowest first: once the lower logs are clean, the merges above them
 * can drop tombstones. If one merge does not fit on the disk, the others are still tried. If a log
 * cannot be read, this ends, because the plan relies on that log for its neighbours and for the
 * tombstones above it. */
static enum ary_status run_plan(struct round *round, struct ary_error *err)
{
	uint64_t clean = round->seq;
	size_t next = 0;
	enum ary_status status = ARY_OK;
	struct ary_error failure = {.status = ARY_OK};
	struct ary_log *unreadable = NULL;
	for (size_t i = 0; i < round->plan.count && status == ARY_OK && unreadable == NULL; i++) {
		const struct ary_plan_step *step = &round->plan.steps[i];
		size_t end = step->first + step->count;
		lower_clean(round, next, step->first, &clean);
		const struct ary_merge merge = {
			.logs = round->logs + step->first,
			.count = step->count,
			.lowest = step->first == 0,
			.clean_seq = clean,
			.seq = round->seq,
			.kept_ms = round->kept_ms,
			.kept_bytes = step->kept_bytes,
			/* A full compaction gets rid of the dropped lines. */
			.wants_history = round->effort != ARY_EFFORT_FULL &&
					 round->store->options.history_ms > 0,
		};
		status = ary_merge_run(round->store, &merge, &unreadable, err);
		if (is_its_own(round, status)) {
			/* Damage is the most important failure to report. */
			if (failure.status != ARY_CORRUPT) {
				failure = *err;
				failure.status = status;
			}
			status = ARY_OK;
			lower_clean(round, step->first, end, &clean);
		}
		next = end;
	}
	if (unreadable != NULL)
		note_unreadable(round->store->compactor, unreadable);
	if (status != ARY_OK || failure.status == ARY_OK)
		return status;
	*err = failure;
	return failure.status;
}

/* Chooses logs once, and merges them. */
static enum ary_status run_pass(struct round *round, struct ary_error *err)
{
	if (ary_pacer_is_stopped(&round->store->compactor->pacer))
		return ary_fail(err, ARY_CANCELLED, "the compaction was cancelled");
	/* This comes before a log is sealed in vain. */
	if (round->store->logs.broken)
		return ary_fail(
			err, ARY_IO,
			"an earlier compaction could not be taken over; restart to compact again");
	round->room_bytes = find_room(round->store);
	struct ary_job job = {.run = choose, .context = round};
	ary_commit_run_job(round->store, &job);
	if (round->status != ARY_OK)
		return round->status;
	tell_selection(round);
	return run_plan(round, err);
}

/* Repeats passes as long as they make progress. */
static enum ary_status run_passes(struct round *round, bool *selected_out, struct ary_error *err)
{
	size_t too_large = SIZE_MAX;
	enum ary_status status;
	bool goes_on;
	do {
		status = run_pass(round, err);
		*selected_out = *selected_out || round->plan.count > 0;
		/* This pass may have made room for a log that was too large for the disk. If the
		 * number of such logs does not fall, this ends. Otherwise it could go on for ever,
		 * because new writes make other logs worth a merge. */
		goes_on = status == ARY_OK && round->plan.count > 0 && round->plan.too_large > 0 &&
			  round->plan.too_large < too_large;
		too_large = round->plan.too_large;
		release(round);
	} while (goes_on);
	if (status == ARY_OK && too_large > 0)
		return ary_fail(err, ARY_NO_SPACE,
				"%zu logs could be smaller, but there is no room for the new ones",
				too_large);
	return status;
}

enum ary_status ary_round_run(struct ary_store *store, enum ary_compaction_effort effort,
			      bool *selected_out, struct ary_error *err)
{
	struct round round = {.store = store, .effort = effort, .err = err};
	size_t *unreadable_count = &store->compactor->unreadable_count;
	struct ary_error obstacle;
	enum ary_status prepared =
		effort == ARY_EFFORT_FULL
			? ary_purge_prepare(store, store->compactor->started_seq, &obstacle)
			: ARY_OK;
	/* The merges that are possible still free space. */
	enum ary_status status = prepared == ARY_BUSY || prepared == ARY_NO_SPACE ? ARY_OK
										  : prepared;
	if (status != ARY_OK) {
		*err = obstacle;
		return status;
	}
	/* First this merges what it can without the unreadable logs. Otherwise they would prevent
	 * all merges of their neighbours for ever. */
	round.spares_unreadable = *unreadable_count > 0;
	if (round.spares_unreadable)
		status = run_passes(&round, selected_out, err);
	round.spares_unreadable = false;
	if (status == ARY_OK)
		status = run_passes(&round, selected_out, err);
	if (status != ARY_OK)
		return status;
	*unreadable_count = 0;
	if (prepared != ARY_OK)
		*err = obstacle;
	return prepared;
}
