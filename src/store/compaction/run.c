/* SPDX-License-Identifier: MIT */
#include "store/compaction/run.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "store/archive/retention.h"
#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/compaction/audit.h"
#include "store/compaction/catch_up.h"
#include "store/compaction/claim.h"
#include "store/compaction/compactor_private.h"
#include "store/compaction/merge.h"
#include "store/compaction/periodic.h"
#include "store/compaction/picker.h"
#include "store/compaction/purge.h"
#include "store/core/hooks.h"
#include "store/core/rate_limit.h"
#include "store/space/admission.h"
#include "store/space/quota.h"

/* An automatic compaction rewrites a segment if `compact_percent` of it is stale. For a compaction
 * that a client requests, that threshold is divided by this number. */
enum { REQUESTED_DIVISOR = 4 };

/* The inputs of a merge of several segments take at most this fraction of the free space, so that
 * writes go on meanwhile. */
enum { INPUT_DIVISOR = 2 };

/* No write stalls for a gain below this fraction of `disk_reserve_bytes`, within these bounds. */
enum { GAIN_DIVISOR = 8, GAIN_BYTES_MIN = 4 << 10, GAIN_BYTES_MAX = 1 << 20 };

/* The control records of a merge that drops nothing may still shrink by this much. */
enum { NOISE_BYTES = 32 };

/* An urgent merge waits this long until no reader has a reference to its inputs. */
enum { READERS_MS_MAX = 100 };

struct run {
	struct ary_store *store;
	enum ary_compaction_effort effort;
	bool skips_unreadable; /* skip segments that an earlier merge could not read */
	bool is_urgent;	       /* writes lack space, and the picked merges free it */
	uint64_t free_bytes;   /* the most that one merge may claim */
	struct ary_compaction_outcome *outcome; /* borrowed */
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

static bool wants_archive(const struct run *run)
{
	const struct ary_store_options *options = &run->store->options;
	/* A full compaction must purge the dropped lines, not archive them. */
	if (run->effort == ARY_EFFORT_FULL || options->history_ms == 0)
		return false;
	/* A backdated file may be expired at once. */
	uint64_t created_ms = ary_periodic_archive_ms_max(run->store);
	return created_ms == UINT64_MAX ||
	       created_ms + options->history_ms > ary_wall_ms(options->env);
}

/* Whether RUN must drop all values that were dead when it began. */
static bool is_purging(const struct run *run)
{
	return run->effort == ARY_EFFORT_FULL || run->effort == ARY_EFFORT_PERIODIC;
}

static struct ary_picker_limits limits_of(const struct run *run)
{
	const struct ary_store *store = run->store;
	uint64_t divisor = run->effort == ARY_EFFORT_REQUESTED ? REQUESTED_DIVISOR : 1;
	return (struct ary_picker_limits){
		.percent = run->effort == ARY_EFFORT_FULL
				   ? 0
				   : store->options.compact_percent / divisor,
		.takes_dead = run->effort == ARY_EFFORT_PERIODIC,
		.bytes_max = ary_min_u64(store->options.merge_bytes_max,
					 atomic_load(&store->compactor->merge_bytes_max)),
		.free_bytes = run->free_bytes,
		.output_bytes_max = run->effort == ARY_EFFORT_FULL ? ary_space_segment_bytes(store)
								   : ary_space_rotate_bytes(store),
	};
}

/* Describes the segments of the current table to the picker. Threads: any. */
static void list_segments(struct run *run)
{
	struct ary_segment_table *table = &run->store->segments;
	ary_rwlock_read(&table->lock);
	run->count = table->count;
	run->candidates = ary_alloc((run->count + 1) * sizeof(struct ary_segment_entry *));
	run->usage = ary_alloc((run->count + 1) * sizeof(*run->usage));
	for (size_t i = 0; i < run->count; i++) {
		struct ary_segment_entry *entry = run->candidates[i] = table->ordered[i];
		run->usage[i] = ary_picker_segment_of(entry, run->retain_ms);
		if (entry->is_held && !ary_segment_has_other_refs(entry->segment))
			entry->is_held = false;
		/* A follower's last entries may be uncommitted. */
		run->usage[i].unreadable =
			(entry->is_held && !is_purging(run)) ||
			(run->skips_unreadable && entry->was_unreadable) ||
			(run->store->is_follower && run->usage[i].active &&
			 run->usage[i].bytes < ary_segment_bytes(entry->segment));
	}
	ary_rwlock_unlock(&table->lock);
}

/* Picks among the oldest COUNT segments. Lowers the threshold until WANTED_BYTES are freed. */
static void pick_among(struct run *run, size_t count, struct ary_picker_limits limits,
		       uint64_t wanted_bytes)
{
	run->count = count;
	if (count > 0 && run->usage[count - 1].active &&
	    ary_segment_entry_stale_bytes(run->candidates[count - 1], run->retain_ms) == 0)
		run->count--;
	ary_picker_pick(run->usage, run->count, &limits, &run->pick);
	while (run->pick.gain_bytes < wanted_bytes && limits.percent > 0) {
		ary_pick_release(&run->pick);
		limits.percent /= 2;
		ary_picker_pick(run->usage, run->count, &limits, &run->pick);
	}
}

/* Returns how many of the oldest segments RUN may merge. A periodic run also takes the spared ones
 * with dead values. It leaves out those that are newer than the run, or healthy members that lack
 * their last entries would need a snapshot install. */
static size_t count_candidates(const struct run *run, bool spares_nothing)
{
	size_t count = ary_catch_up_spare(run->store, spares_nothing);
	for (size_t i = count; run->effort == ARY_EFFORT_PERIODIC && i < run->count; i++) {
		if (run->usage[i].dead > 0 && !run->usage[i].active &&
		    run->candidates[i]->seq_first <= run->store->compactor->started_seq)
			count = i + 1;
	}
	return count;
}

/* Picks the merges of a pass, which must free WANTED_BYTES, because writes lack them. Threads: the
 * commit thread's. */
static void pick_segments(struct run *run, uint64_t wanted_bytes)
{
	struct ary_store *store = run->store;
	struct ary_picker_limits limits = limits_of(run);
	uint64_t free_bytes = ary_space_free_bytes(store, ARY_SPACE_FOR_MERGES);
	enum ary_space_level level = ary_space_level(store);
	run->is_urgent = wanted_bytes > 0;
	bool spares_nothing = run->effort == ARY_EFFORT_FULL ||
			      ary_space_yields(level, ARY_SPACE_SPARED_LOG, false);
	limits.input_bytes_max = wants_archive(run) ? free_bytes / INPUT_DIVISOR + 1 : 0;
	run->retain_ms = ary_space_yields(level, ARY_SPACE_TOMBSTONES, run->is_urgent)
				 ? UINT64_MAX
				 : ary_compactor_retain_ms(store, run->effort);
	list_segments(run);
	pick_among(run, count_candidates(run, spares_nothing), limits, wanted_bytes);
	if (run->pick.gain_bytes >= wanted_bytes || spares_nothing ||
	    !ary_space_yields(level, ARY_SPACE_SPARED_LOG, true))
		return;
	ary_pick_release(&run->pick);
	pick_among(run, ary_catch_up_spare(store, true), limits, wanted_bytes);
}

static void release(struct run *run)
{
	ary_pick_release(&run->pick);
	free(run->candidates);
	free(run->usage);
	run->candidates = NULL;
	run->usage = NULL;
}

bool ary_compaction_run_is_worthwhile(struct ary_store *store, enum ary_compaction_effort effort)
{
	struct run run = {.store = store, .effort = effort, .free_bytes = UINT64_MAX};
	pick_segments(&run, 0);
	bool is_worthwhile = run.pick.count > 0;
	release(&run);
	return is_worthwhile;
}

static uint64_t gain_bytes_min(const struct ary_store *store)
{
	uint64_t bytes = store->options.disk_reserve_bytes / GAIN_DIVISOR;
	return ary_min_u64(ary_max_u64(bytes, GAIN_BYTES_MIN), GAIN_BYTES_MAX);
}

uint64_t ary_compaction_run_count_gain(struct ary_store *store, uint64_t free_bytes)
{
	struct run run = {.store = store, .free_bytes = free_bytes, .retain_ms = UINT64_MAX};
	struct ary_picker_limits limits = limits_of(&run);
	limits.percent = 0;
	list_segments(&run);
	ary_picker_pick(run.usage, run.count, &limits, &run.pick);
	uint64_t bytes = run.pick.gain_bytes;
	release(&run);
	return bytes >= gain_bytes_min(store) ? bytes : 0;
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
	run->status = atomic_load(&store->read_only) ? ary_store_check_writable(store, run->err)
						     : ARY_OK;
	if (run->status != ARY_OK)
		return;
	ARY_DCHECK(ary_audit_segments(store));
	ARY_DCHECK(ary_audit_live_bytes(store));
	ary_space_take_precount(store);
	ary_space_probe_for_merges(store);
	uint64_t bytes = ary_space_lacking_bytes(store);
	run->free_bytes = ary_claim_bytes_max(store);
	bool helps = bytes > 0 && ary_compaction_run_count_gain(store, run->free_bytes) >= bytes;
	pick_segments(run, helps ? ary_max_u64(bytes, gain_bytes_min(store)) : 0);
	if (run->is_urgent)
		run->outcome->level = ARY_SPACE_STALLED;
	if (picks_active(run))
		run->status = ary_append_seal(store, run->err);
	for (int i = 0; i < ARY_SPACE_RETRIES_MAX && run->status == ARY_NO_SPACE &&
			run->is_urgent && ary_space_reclaim_after_failure(store, true);
	     i++)
		run->status = ary_append_seal(store, run->err);
	/* The merged segments will state that they reflect all writes up to `run->seq`. So use the
	 * seq of the last stored record, not the store's seq counter. The counter may be higher,
	 * and after a crash new writes could get seqs below it. */
	run->seq = store->committer.seq_stored;
}

static uint64_t count_input_bytes(const struct run *run, const struct ary_pick_step *step)
{
	uint64_t bytes = 0;
	for (size_t i = step->first; i < step->first + step->count; i++)
		bytes += atomic_load(&run->candidates[i]->bytes);
	return bytes;
}

static void report_selection(const struct run *run)
{
	struct ary_compactor *compactor = run->store->compactor;
	ary_mutex_lock(&compactor->lock);
	for (size_t i = 0; i < run->pick.count; i++) {
		compactor->report.selected_logs += run->pick.steps[i].count;
		compactor->report.selected_bytes += count_input_bytes(run, &run->pick.steps[i]);
	}
	ary_mutex_unlock(&compactor->lock);
}

/* Lowers *CLEAN to a seq up to which the segments FIRST to END - 1 are clean (picker.h). Only for
 * segments that were not merged. */
static void lower_clean(const struct run *run, size_t first, size_t end, uint64_t *clean)
{
	for (size_t i = first; i < end; i++) {
		if (run->usage[i].dead > 0)
			*clean = ary_min_u64(*clean, run->candidates[i]->cleaned);
	}
}

/* Whether the failure STATUS affects only one merge, so that the next merges can still run. */
static bool is_local_failure(const struct run *run, enum ary_status status)
{
	return !run->store->segments.broken &&
	       (status == ARY_NO_SPACE || status == ARY_CORRUPT || status == ARY_IO);
}

/* Whether a reader keeps an input of MERGE open, which would then take space and free none. Later
 * picks leave that input out, until the reader has ended. */
static bool stays_held(const struct ary_merge *merge)
{
	unsigned waited_ms = 0;
	for (size_t i = 0; i < merge->count; i++) {
		while (ary_segment_has_other_refs(merge->inputs[i]->segment)) {
			if (waited_ms++ == READERS_MS_MAX) {
				merge->inputs[i]->is_held = true;
				return true;
			}
			ary_thread_sleep(1);
		}
	}
	return false;
}

/* As ary_merge_run. Adds the result to the outcome of RUN. */
static enum ary_status run_merge(struct run *run, const struct ary_merge *merge,
				 struct ary_segment_entry **unreadable_out, struct ary_error *err)
{
	struct ary_compactor *compactor = run->store->compactor;
	uint64_t scanned_bytes = atomic_load(&compactor->scanned_bytes);
	uint64_t written_bytes = atomic_load(&compactor->written_bytes);
	enum ary_status status = run->is_urgent && run->effort != ARY_EFFORT_FULL &&
						 stays_held(merge)
					 ? ARY_WOULD_BLOCK
					 : ary_merge_run(run->store, merge, unreadable_out, err);
	if (status == ARY_WOULD_BLOCK)
		run->outcome->postponed_segments += merge->count;
	else
		run->outcome->has_tried = true;
	if (status == ARY_OK &&
	    atomic_load(&compactor->scanned_bytes) - scanned_bytes >
		    atomic_load(&compactor->written_bytes) - written_bytes + NOISE_BYTES)
		run->outcome->has_shrunk = true;
	return status;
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
			.stale_bytes = ary_less_u64(count_input_bytes(run, step), step->kept_bytes),
			.wants_archive = wants_archive(run),
			.created_ms_max = ary_periodic_archive_ms_max(run->store),
			.is_urgent = run->is_urgent,
		};
		status = run_merge(run, &merge, &unreadable, err);
		/* Damage is the most important failure to report. */
		if (is_local_failure(run, status) && failure.status != ARY_CORRUPT) {
			failure = *err;
			failure.status = status;
		}
		if (is_local_failure(run, status) || status == ARY_WOULD_BLOCK) {
			status = ARY_OK;
			lower_clean(run, step->first, end, &clean);
		}
		next = end;
	}
	if (unreadable != NULL)
		unreadable->was_unreadable = run->store->compactor->has_unreadable = true;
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
	struct ary_job job = {.run = choose, .context = run};
	ary_space_precount(run->store);
	ary_commit_run_job(run->store, &job);
	if (run->status != ARY_OK)
		return run->status;
	report_selection(run);
	return run_merges(run, err);
}

/* Picks segments and merges them (one pass). Repeats that while the passes make room for segments
 * that were too large for the disk. */
static enum ary_status run_passes(struct run *run, struct ary_error *err)
{
	size_t too_large = SIZE_MAX;
	uint64_t lacking_bytes, history_bytes;
	enum ary_status status;
	bool should_continue;
	do {
		status = run_pass(run, err);
		/* The failure has measured the quota, so the next pick fits. */
		if (status == ARY_NO_SPACE && ary_space_has_quota(run->store)) {
			release(run);
			status = run_pass(run, err);
		}
		/* This pass may have made room for a segment that was too large for the disk.
		 * Repeat only while the number of such segments falls. Otherwise the loop might
		 * never end, because new writes make other segments worth a merge. */
		should_continue = status == ARY_OK && run->pick.count > 0 &&
				  run->pick.too_large > 0 && run->pick.too_large < too_large;
		too_large = run->pick.too_large;
		lacking_bytes = run->pick.lacking_bytes;
		history_bytes = wants_archive(run) ? run->pick.dead_bytes : 0;
		release(run);
	} while (should_continue);
	return status == ARY_OK && too_large > 0
		       ? ary_claim_refuse(lacking_bytes, history_bytes, err)
		       : status;
}

enum ary_status ary_compaction_run(struct ary_store *store, enum ary_compaction_effort effort,
				   struct ary_compaction_outcome *out, struct ary_error *err)
{
	struct run run = {.store = store, .effort = effort, .outcome = out, .err = err};
	struct ary_error purge_error;
	if (effort == ARY_EFFORT_HASTENED || effort == ARY_EFFORT_PURGING)
		out->level = ARY_SPACE_TIGHT;
	enum ary_status prepared =
		is_purging(&run) ? ary_purge_prepare(store, store->compactor->started_seq,
						     effort == ARY_EFFORT_PERIODIC, &purge_error)
				 : ARY_OK;
	/* Even if some deleted values cannot be dropped yet, merge to free space. The error is
	 * reported at the end. */
	if (prepared != ARY_OK && prepared != ARY_BUSY && prepared != ARY_NO_SPACE) {
		*err = purge_error;
		return prepared;
	}
	if (effort == ARY_EFFORT_REQUESTED || effort == ARY_EFFORT_PERIODIC)
		ary_catch_up_wait(store, store->compactor->started_seq,
				  store->options.compact_percent / REQUESTED_DIVISOR);
	/* First compact without the segments that earlier merges could not read; then with them.
	 * Otherwise they would block all merges of their neighbours for ever. */
	run.skips_unreadable = store->compactor->has_unreadable;
	enum ary_status status = run.skips_unreadable ? run_passes(&run, err) : ARY_OK;
	run.skips_unreadable = false;
	if (status == ARY_OK)
		status = run_passes(&run, err);
	if (status != ARY_OK)
		return status;
	store->compactor->has_unreadable = false;
	if (prepared != ARY_OK)
		*err = purge_error;
	return prepared;
}
