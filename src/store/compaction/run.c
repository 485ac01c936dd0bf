/* SPDX-License-Identifier: MIT */
#include "store/compaction/run.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/compaction/audit.h"
#include "store/compaction/catch_up.h"
#include "store/compaction/compactor_private.h"
#include "store/compaction/merge.h"
#include "store/compaction/picker.h"
#include "store/compaction/purge.h"
#include "store/core/hooks.h"
#include "store/core/rate_limit.h"

/* An automatic compaction rewrites a segment if `compact_percent` of it is stale. For a compaction
 * that a client requests, that threshold is divided by this number. */
enum { REQUESTED_DIVISOR = 4 };

/* A compaction leaves some disk space free for deletes: the disk reserve divided by
 * RESERVE_DIVISOR, but at most the free space divided by FREE_DIVISOR. */
enum { RESERVE_DIVISOR = 4, FREE_DIVISOR = 2 };

struct run {
	struct ary_store *store;
	enum ary_compaction_effort effort;
	bool skips_unreadable; /* skip segments that an earlier merge could not read */
	uint64_t room_bytes;
	uint64_t retain_ms; /* tombstones since this time are retained for watchers */
	/* The segments that the picker chooses from, oldest first. */
	struct ary_segment_entry **candidates;
	struct ary_picker_segment *usage;
	size_t count;
	uint64_t seq; /* the store's last seq; all writes up to it are in the index */
	struct ary_pick pick;
	/* result of choose(), which picks the segments on the commit thread */
	enum ary_status status;
	struct ary_error *err;
};

static struct ary_picker_limits limits_of(const struct ary_store *store,
					  enum ary_compaction_effort effort, uint64_t room_bytes)
{
	uint64_t percent = store->options.compact_percent;
	if (effort == ARY_EFFORT_REQUESTED)
		percent /= REQUESTED_DIVISOR;
	return (struct ary_picker_limits){
		.percent = effort == ARY_EFFORT_FULL ? 0 : percent,
		.bytes_max = ary_min_u64(store->options.merge_bytes_max,
					 atomic_load(&store->compactor->merge_bytes_max)),
		.room_bytes = room_bytes,
	};
}

/* Whether an earlier merge could not read the segment ENTRY. */
static bool was_unreadable(const struct ary_compactor *compactor,
			   const struct ary_segment_entry *entry)
{
	for (size_t i = 0; i < compactor->unreadable_count; i++) {
		if (compactor->unreadable[i] == entry->slot)
			return true;
	}
	return false;
}

/* Adds the segment ENTRY to the compactor's list of unreadable segments, which later runs can skip.
 * If the list is full, every run tries to merge that segment and its neighbours again. */
static void note_unreadable(struct ary_compactor *compactor, const struct ary_segment_entry *entry)
{
	if (!was_unreadable(compactor, entry) && compactor->unreadable_count < ARY_UNREADABLE_MAX)
		compactor->unreadable[compactor->unreadable_count++] = entry->slot;
}

/* Runs the picker on the current segment table. Threads: the commit thread's. */
static void pick_segments(struct run *run)
{
	const struct ary_segment_table *table = &run->store->segments;
	const struct ary_picker_limits limits = limits_of(run->store, run->effort, run->room_bytes);
	run->candidates = ary_alloc((table->count + 1) * sizeof(struct ary_segment_entry *));
	run->usage = ary_alloc((table->count + 1) * sizeof(*run->usage));
	run->count = table->count;
	run->retain_ms = ary_compactor_retain_ms(run->store, run->effort);
	for (size_t i = 0; i < run->count; i++) {
		run->candidates[i] = table->ordered[i];
		run->usage[i] = ary_picker_segment_of(run->candidates[i], run->retain_ms);
		run->usage[i].unreadable =
			run->skips_unreadable &&
			was_unreadable(run->store->compactor, run->candidates[i]);
	}
	bool spares_nothing = run->effort == ARY_EFFORT_FULL || run->store->committer.full_logged;
	run->count = ary_catch_up_spare(run->store, spares_nothing);
	if (run->count > 0 && !table->ordered[run->count - 1]->sealed &&
	    ary_segment_entry_stale_bytes(table->ordered[run->count - 1], run->retain_ms) == 0)
		run->count--;
	ary_picker_pick(run->usage, run->count, &limits, &run->pick);
}

static void release(struct run *run)
{
	ary_pick_release(&run->pick);
	free(run->candidates);
	free(run->usage);
	run->candidates = NULL;
	run->usage = NULL;
	run->count = 0;
}

bool ary_compaction_run_is_worthwhile(struct ary_store *store)
{
	struct run run = {
		.store = store,
		.effort = ARY_EFFORT_AUTOMATIC,
		.room_bytes = UINT64_MAX,
	};
	pick_segments(&run);
	bool is_worthwhile = run.pick.count > 0;
	release(&run);
	return is_worthwhile;
}

static bool picks_active(const struct run *run)
{
	if (run->pick.count == 0 || !run->usage[run->count - 1].active)
		return false;
	const struct ary_pick_step *last = &run->pick.steps[run->pick.count - 1];
	return last->first + last->count == run->count;
}

/* Commit thread job: picks the segments to merge, and seals the active segment if it is picked. */
static void choose(struct ary_store *store, struct ary_job *job)
{
	struct run *run = job->context;
	run->status = atomic_load(&store->read_only) ? ary_store_ready(store, run->err) : ARY_OK;
	if (run->status != ARY_OK)
		return;
	ARY_DCHECK(ary_audit_segments(store));
	ARY_DCHECK(ary_audit_live_bytes(store));
	pick_segments(run);
	if (picks_active(run))
		run->status = ary_append_seal(store, run->err);
	/* The merged segments will state that they reflect all writes up to `run->seq`. So use the
	 * seq of the last stored record, not the store's seq counter. The counter may be higher,
	 * and after a crash new writes could get seqs below it. */
	run->seq = store->committer.seq_stored;
}

/* Returns how many bytes of disk space a compaction may use. */
static uint64_t find_room(struct ary_store *store)
{
	uint64_t reserve_bytes = store->options.disk_reserve_bytes / RESERVE_DIVISOR;
	uint64_t free_bytes;
	uint64_t total_bytes;
	/* If the free space is unknown, the merge continues until a write fails. */
	if (ary_dir_space_exact(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK)
		return UINT64_MAX;
	if (reserve_bytes > free_bytes / FREE_DIVISOR)
		reserve_bytes = free_bytes / FREE_DIVISOR;
	return free_bytes - reserve_bytes;
}

static void report_selection(const struct run *run)
{
	struct ary_compactor *compactor = run->store->compactor;
	uint64_t segments = 0;
	uint64_t bytes = 0;
	for (size_t i = 0; i < run->pick.count; i++) {
		const struct ary_pick_step *step = &run->pick.steps[i];
		segments += step->count;
		for (size_t j = 0; j < step->count; j++)
			bytes += atomic_load(&run->candidates[step->first + j]->bytes);
	}
	ary_mutex_lock(&compactor->lock);
	compactor->report.selected_logs += segments;
	compactor->report.selected_bytes += bytes;
	ary_mutex_unlock(&compactor->lock);
}

/* Returns a seq such that segment I has no value that was overwritten or deleted at or before it
 * (see "clean" in picker.h). Only for a segment that is not picked for a merge. */
static uint64_t clean_seq(const struct run *run, size_t i)
{
	return run->usage[i].dead == 0 ? run->seq : run->candidates[i]->cleaned;
}

/* Lowers *CLEAN to the minimum of clean_seq() over the segments FIRST to END - 1. These are
 * segments that the picker has not chosen for a merge. */
static void lower_clean(const struct run *run, size_t first, size_t end, uint64_t *clean)
{
	for (size_t i = first; i < end; i++) {
		uint64_t seq = clean_seq(run, i);
		*clean = seq < *clean ? seq : *clean;
	}
}

/* Whether the failure STATUS affects only one merge, so that the next merges can still run. */
static bool is_local_failure(const struct run *run, enum ary_status status)
{
	return !run->store->segments.broken &&
	       (status == ARY_NO_SPACE || status == ARY_CORRUPT || status == ARY_IO);
}

/* Runs the picked merges, oldest segments first: once the older segments have no dead values, later
 * merges can drop tombstones. If one merge does not fit on the disk, the others are still tried.
 * After an unreadable segment the remaining merges are skipped, because the picker chose them
 * assuming that this segment would be merged. */
static enum ary_status run_merges(struct run *run, struct ary_error *err)
{
	uint64_t clean = run->seq;
	size_t next = 0;
	enum ary_status status = ARY_OK;
	struct ary_error failure = {.status = ARY_OK};
	struct ary_segment_entry *unreadable = NULL;
	for (size_t i = 0; i < run->pick.count && status == ARY_OK && unreadable == NULL; i++) {
		const struct ary_pick_step *step = &run->pick.steps[i];
		size_t end = step->first + step->count;
		/* An earlier merge has freed the candidates before `next`. */
		ARY_CHECK(step->first >= next && step->count > 0 && end <= run->count);
		lower_clean(run, next, step->first, &clean);
		const struct ary_merge merge = {
			.inputs = run->candidates + step->first,
			.count = step->count,
			.is_lowest = step->first == 0,
			.clean_seq = clean,
			.seq = run->seq,
			.retain_ms = run->retain_ms,
			.kept_bytes = step->kept_bytes,
			/* A full compaction must purge the dropped lines, not archive them. */
			.wants_archive = run->effort != ARY_EFFORT_FULL &&
					 run->store->options.history_ms > 0,
		};
		status = ary_merge_run(run->store, &merge, &unreadable, err);
		if (is_local_failure(run, status)) {
			/* Damage is the most important failure to report. */
			if (failure.status != ARY_CORRUPT) {
				failure = *err;
				failure.status = status;
			}
			status = ARY_OK;
			lower_clean(run, step->first, end, &clean);
		}
		next = end;
	}
	if (unreadable != NULL)
		note_unreadable(run->store->compactor, unreadable);
	if (status != ARY_OK || failure.status == ARY_OK)
		return status;
	*err = failure;
	return failure.status;
}

/* Picks the segments that are worth a merge now, and merges them. A run may repeat this. */
static enum ary_status run_pass(struct run *run, struct ary_error *err)
{
	if (ary_pacer_is_stopped(&run->store->compactor->pacer))
		return ary_fail(err, ARY_CANCELLED, "the compaction was cancelled");
	/* If compaction is disabled by an earlier failure, fail now, before the active segment is
	 * sealed in vain. */
	if (run->store->segments.broken)
		return ary_fail(
			err, ARY_IO,
			"an earlier compaction could not be applied; restart to compact again");
	run->room_bytes = find_room(run->store);
	struct ary_job job = {.run = choose, .context = run};
	ary_commit_run_job(run->store, &job);
	if (run->status != ARY_OK)
		return run->status;
	report_selection(run);
	return run_merges(run, err);
}

/* Picks segments and merges them (one pass). Repeats that while the passes make room for segments
 * that were too large for the disk. */
static enum ary_status run_passes(struct run *run, bool *selected_out, struct ary_error *err)
{
	size_t too_large = SIZE_MAX;
	enum ary_status status;
	bool should_continue;
	do {
		status = run_pass(run, err);
		*selected_out = *selected_out || run->pick.count > 0;
		/* This pass may have made room for a segment that was too large for the disk.
		 * Repeat only while the number of such segments falls. Otherwise the loop might
		 * never end, because new writes make other segments worth a merge. */
		should_continue = status == ARY_OK && run->pick.count > 0 &&
				  run->pick.too_large > 0 && run->pick.too_large < too_large;
		too_large = run->pick.too_large;
		release(run);
	} while (should_continue);
	if (status == ARY_OK && too_large > 0)
		return ary_fail(err, ARY_NO_SPACE,
				"%zu segments could be compacted, but the disk has no room for the "
				"new ones",
				too_large);
	return status;
}

enum ary_status ary_compaction_run(struct ary_store *store, enum ary_compaction_effort effort,
				   bool *selected_out, struct ary_error *err)
{
	struct run run = {.store = store, .effort = effort, .err = err};
	size_t *unreadable_count = &store->compactor->unreadable_count;
	struct ary_error purge_error;
	enum ary_status prepared =
		effort == ARY_EFFORT_FULL
			? ary_purge_prepare(store, store->compactor->started_seq, &purge_error)
			: ARY_OK;
	/* Even if some deleted values cannot be dropped yet, merge to free space. The error is
	 * reported at the end. */
	enum ary_status status = prepared == ARY_BUSY || prepared == ARY_NO_SPACE ? ARY_OK
										  : prepared;
	if (status != ARY_OK) {
		*err = purge_error;
		return status;
	}
	if (effort == ARY_EFFORT_REQUESTED)
		ary_catch_up_wait(store, store->compactor->started_seq,
				  store->options.compact_percent / REQUESTED_DIVISOR);
	/* First compact without the segments that earlier merges could not read; then with them.
	 * Otherwise they would block all merges of their neighbours for ever. */
	run.skips_unreadable = *unreadable_count > 0;
	if (run.skips_unreadable)
		status = run_passes(&run, selected_out, err);
	run.skips_unreadable = false;
	if (status == ARY_OK)
		status = run_passes(&run, selected_out, err);
	if (status != ARY_OK)
		return status;
	*unreadable_count = 0;
	if (prepared != ARY_OK)
		*err = purge_error;
	return prepared;
}
