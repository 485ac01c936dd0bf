/* SPDX-License-Identifier: MIT */
#include "store/compaction/compactor.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "store/archive/retention.h"
#include "store/commit/commit.h"
#include "store/compaction/compactor_private.h"
#include "store/compaction/periodic.h"
#include "store/compaction/run.h"
#include "store/compaction/trigger.h"
#include "store/core/rate_limit.h"
#include "store/history/key_index_builder.h"
#include "store/multiread/mapping.h"
#include "store/recovery/snapshot.h"
#include "store/space/admission.h"
#include "store/space/retired.h"

/* The wall clock may jump, so the archive is checked for expired files at least this often. */
static const uint64_t ARCHIVE_CHECK_MS = 3600000;
/* While readers use replaced segments, these are checked this often. */
static const uint64_t RETIRED_CHECK_MS = 500;
/* This many requests may wait for a compaction at the same time. */
enum { WAITING_MAX = 64 };

uint64_t ary_compactor_retain_ms(struct ary_store *store, enum ary_compaction_effort effort)
{
	uint64_t retention_ms = store->options.tombstone_ms;
	enum ary_space_level level = ary_space_level(store);
	if (retention_ms == 0 || effort == ARY_EFFORT_FULL ||
	    ary_space_yields(level, ARY_SPACE_TOMBSTONES, effort == ARY_EFFORT_PURGING) ||
	    ary_space_yields(store->compactor->directory_level, ARY_SPACE_TOMBSTONES, false))
		return UINT64_MAX;
	return ary_less_u64(ary_wall_ms(store->options.env), retention_ms);
}

void ary_compactor_constrain(struct ary_store *store, uint64_t merge_bytes_max,
			     enum ary_space_level level)
{
	atomic_store(&store->compactor->merge_bytes_max, merge_bytes_max);
	atomic_store(&store->compactor->directory_level, level);
}

static enum ary_compaction_effort effort_of(bool full)
{
	return full ? ARY_EFFORT_FULL : ARY_EFFORT_REQUESTED;
}

/* Begins a run: sets the report to RUNNING, and wakes the compaction thread. */
static void begin_run_locked(struct ary_store *store, enum ary_compaction_effort effort,
			     const struct ary_segment_table_sum *sum)
	ARY_REQUIRES(&store->compactor->lock)
{
	struct ary_compactor *compactor = store->compactor;
	const struct ary_compaction_report *last = &compactor->report;
	if (compactor->old_reports == NULL && last->run > 0)
		compactor->old_reports =
			ary_try_alloc_zeroed(ARY_COMPACTION_REPORTS_MAX * sizeof(*last));
	if (compactor->old_reports != NULL)
		compactor->old_reports[last->run % ARY_COMPACTION_REPORTS_MAX] = *last;
	compactor->effort = effort;
	compactor->next_effort = ARY_EFFORT_NONE;
	compactor->cancelled = false;
	if (!compactor->stopping)
		ary_pacer_start(&compactor->pacer);
	atomic_store(&compactor->scanned_bytes, 0);
	atomic_store(&compactor->written_bytes, 0);
	atomic_store(&compactor->records_kept, 0);
	atomic_store(&compactor->records_dropped, 0);
	compactor->report = (struct ary_compaction_report){
		.state = ARY_COMPACTION_RUNNING,
		.run = last->run + 1,
		.runs = last->runs,
		.full = effort == ARY_EFFORT_FULL,
		.status = last->status,
		.logs_before = sum->segments,
		.bytes_before = sum->bytes,
	};
	compactor->started_seq = atomic_load(&store->counters.seq);
	compactor->started_ns = ary_monotonic_ns(store->options.env);
	ary_cond_signal(&compactor->work);
}

/* Begins a run if none is running. If the current run does not satisfy EFFORT, schedules another
 * one after it. Returns the number of the run that satisfies EFFORT. */
static uint64_t request_run_locked(struct ary_store *store, enum ary_compaction_effort effort,
				   const struct ary_segment_table_sum *sum)
	ARY_REQUIRES(&store->compactor->lock)
{
	struct ary_compactor *compactor = store->compactor;
	uint64_t seq = atomic_load(&store->counters.seq);
	if (compactor->report.state != ARY_COMPACTION_RUNNING)
		begin_run_locked(store, effort, sum);
	/* A full compaction must drop every value that was deleted before the request. If there
	 * were writes since the current run began, that run may have kept such a value. */
	bool is_outdated = effort == ARY_EFFORT_FULL && compactor->started_seq < seq;
	if (!compactor->cancelled && compactor->effort >= effort && !is_outdated)
		return compactor->report.run;
	if (compactor->next_effort < effort)
		compactor->next_effort = effort;
	return compactor->report.run + 1;
}

uint64_t ary_compactor_request(struct ary_store *store, enum ary_compaction_effort effort)
{
	const struct ary_segment_table_sum sum = ary_segment_table_sum(&store->segments);
	ary_mutex_lock(&store->compactor->lock);
	uint64_t number = request_run_locked(store, effort, &sum);
	ary_mutex_unlock(&store->compactor->lock);
	return number;
}

static void answer(struct ary_compaction_request *request, enum ary_status status, const char *why)
{
	request->report = (struct ary_compaction_report){.state = ARY_COMPACTION_IDLE};
	request->report.status = ary_fail(&request->report.error, status, "%s", why);
	request->done(request);
}

void ary_store_compact(struct ary_store *store, struct ary_compaction_request *request)
{
	struct ary_compactor *compactor = store->compactor;
	const struct ary_segment_table_sum sum = ary_segment_table_sum(&store->segments);
	ary_mutex_lock(&store->compactor->lock);
	bool stopping = compactor->stopping;
	bool has_too_many = compactor->waiting_count >= WAITING_MAX;
	if (!stopping && !has_too_many) {
		request->next = compactor->waiting;
		compactor->waiting = request;
		compactor->waiting_count++;
		request->run = request_run_locked(store, effort_of(request->full), &sum);
	}
	ary_mutex_unlock(&store->compactor->lock);
	if (stopping)
		answer(request, ARY_SHUTDOWN, "the store is closing");
	else if (has_too_many)
		answer(request, ARY_BUSY, "too many requests wait for a compaction");
}

bool ary_compactor_is_running(struct ary_store *store)
{
	struct ary_compactor *compactor = store->compactor;
	ary_mutex_lock(&compactor->lock);
	bool is_running = compactor->report.state == ARY_COMPACTION_RUNNING && !compactor->stopping;
	ary_mutex_unlock(&compactor->lock);
	return is_running;
}

uint64_t ary_store_compact_start(struct ary_store *store, bool full)
{
	return ary_compactor_request(store, effort_of(full));
}

/* Moves all requests of LIST to the front of *TO. */
static void move(struct ary_compaction_request **list, struct ary_compaction_request **to)
{
	while (*list != NULL) {
		struct ary_compaction_request *request = *list;
		*list = request->next;
		request->next = *to;
		*to = request;
	}
}

void ary_store_compact_refuse(struct ary_store *store)
{
	struct ary_compactor *compactor = store->compactor;
	struct ary_compaction_request *requests = NULL;
	ary_mutex_lock(&compactor->lock);
	move(&compactor->waiting, &requests);
	move(&compactor->cancelled_waiting, &requests);
	compactor->waiting_count = 0;
	ary_mutex_unlock(&compactor->lock);
	while (requests != NULL) {
		struct ary_compaction_request *request = requests;
		requests = request->next;
		answer(request, ARY_SHUTDOWN, "the store is closing");
	}
}

/* The compaction requests that are waiting now get their answer when the cancelled run ends.
 * Requests that arrive later wait for the next run. */
bool ary_store_compact_cancel(struct ary_store *store)
{
	struct ary_compactor *compactor = store->compactor;
	ary_mutex_lock(&compactor->lock);
	bool running = compactor->report.state == ARY_COMPACTION_RUNNING;
	if (running) {
		compactor->cancelled = true;
		compactor->next_effort = ARY_EFFORT_NONE;
		ary_pacer_stop(&compactor->pacer);
		move(&compactor->waiting, &compactor->cancelled_waiting);
	}
	ary_mutex_unlock(&compactor->lock);
	return running;
}

static void copy_report_locked(struct ary_store *store, struct ary_compaction_report *out)
	ARY_REQUIRES(&store->compactor->lock)
{
	struct ary_compactor *compactor = store->compactor;
	*out = compactor->report;
	if (out->state == ARY_COMPACTION_RUNNING) {
		out->scanned_bytes = atomic_load(&compactor->scanned_bytes);
		out->written_bytes = atomic_load(&compactor->written_bytes);
		out->records_kept = atomic_load(&compactor->records_kept);
		out->records_dropped = atomic_load(&compactor->records_dropped);
		out->duration_ms = (ary_monotonic_ns(store->options.env) - compactor->started_ns) /
				   1000000;
	}
}

void ary_store_compaction_report(struct ary_store *store, struct ary_compaction_report *out)
{
	ary_mutex_lock(&store->compactor->lock);
	copy_report_locked(store, out);
	ary_mutex_unlock(&store->compactor->lock);
}

bool ary_store_compaction_find(struct ary_store *store, uint64_t run,
			       struct ary_compaction_report *out)
{
	const struct ary_compactor *compactor = store->compactor;
	ary_mutex_lock(&store->compactor->lock);
	uint64_t last = compactor->report.run;
	bool is_old = compactor->old_reports != NULL && run > 0 && run < last &&
		      compactor->old_reports[run % ARY_COMPACTION_REPORTS_MAX].run == run;
	bool is_next = run == last + 1 && compactor->next_effort != ARY_EFFORT_NONE;
	if (is_old)
		*out = compactor->old_reports[run % ARY_COMPACTION_REPORTS_MAX];
	else if (is_next)
		*out = (struct ary_compaction_report){
			.state = ARY_COMPACTION_RUNNING,
			.run = run,
			.runs = compactor->report.runs,
			.full = compactor->next_effort == ARY_EFFORT_FULL,
		};
	else if (run == last)
		copy_report_locked(store, out);
	ary_mutex_unlock(&store->compactor->lock);
	return is_old || is_next || run == last;
}

static void report_result(struct ary_store *store, const struct ary_compaction_report *report)
{
	if (report->status == ARY_OK)
		store->counters.compactions_done++;
	else if (report->status == ARY_CANCELLED)
		store->counters.compactions_cancelled++;
	else
		store->counters.compactions_failed++;
	if (report->status == ARY_OK)
		ary_diag(ARY_DIAG_INFO, "compacted",
			 "logs_before=%" PRIu64 " logs_after=%" PRIu64 " bytes_before=%" PRIu64
			 " bytes_after=%" PRIu64 " ms=%" PRIu64 " history_bytes=%" PRIu64,
			 report->logs_before, report->logs_after, report->bytes_before,
			 report->bytes_after, report->duration_ms,
			 atomic_load(&store->archived_bytes));
	else if (report->status != ARY_CANCELLED)
		ary_diag_failure(ARY_DIAG_ERROR, "compaction_failed", &report->error);
}

static void finish_report_locked(struct ary_store *store, const struct ary_segment_table_sum *sum,
				 const struct ary_error *err) ARY_REQUIRES(&store->compactor->lock)
{
	struct ary_compactor *compactor = store->compactor;
	struct ary_compaction_report *report = &compactor->report;
	copy_report_locked(store, report);
	report->state = ARY_COMPACTION_IDLE;
	report->runs++;
	report->status = err->status;
	report->error = *err;
	report->logs_after = sum->segments;
	report->bytes_after = sum->bytes;
	compactor->ended_ns = ary_monotonic_ns(store->options.env);
	compactor->ended_capacity_bytes = ary_space_capacity_bytes(store);
}

/* Removes and returns the requests that the finished run answers. After a cancel, these are the
 * requests that were waiting at the cancel. Otherwise they are all requests that do not wait for a
 * later run. */
static struct ary_compaction_request *take_answered_locked(struct ary_store *store)
	ARY_REQUIRES(&store->compactor->lock)
{
	struct ary_compactor *compactor = store->compactor;
	struct ary_compaction_request *answered = NULL;
	struct ary_compaction_request **at = &compactor->waiting;
	while (*at != NULL && !compactor->cancelled) {
		struct ary_compaction_request *request = *at;
		if (request->run > compactor->report.run) {
			at = &request->next;
			continue;
		}
		*at = request->next;
		request->next = answered;
		answered = request;
	}
	move(&compactor->cancelled_waiting, &answered);
	for (const struct ary_compaction_request *request = answered; request != NULL;
	     request = request->next)
		compactor->waiting_count--;
	return answered;
}

/* Completes each request in the list ANSWERED with REPORT. */
static void answer_all(struct ary_compaction_request *answered,
		       const struct ary_compaction_report *report)
{
	while (answered != NULL) {
		struct ary_compaction_request *request = answered;
		answered = request->next;
		request->report = *report;
		if (report->status == ARY_OK && request->run > report->run)
			request->report.status =
				ary_fail(&request->report.error, ARY_CANCELLED,
					 "the compaction was cancelled before it began");
		request->done(request);
	}
}

/* Ends the run, answers its requests, and begins the next run if one is scheduled. */
static void finish_run(struct ary_store *store, const struct ary_error *err)
{
	struct ary_compactor *compactor = store->compactor;
	const struct ary_segment_table_sum sum = ary_segment_table_sum(&store->segments);
	ary_mutex_lock(&store->compactor->lock);
	finish_report_locked(store, &sum, err);
	struct ary_compaction_report copy = compactor->report;
	struct ary_compaction_request *answered = take_answered_locked(store);
	bool stopping = compactor->stopping;
	if (compactor->next_effort != ARY_EFFORT_NONE && !stopping)
		begin_run_locked(store, compactor->next_effort, &sum);
	ary_mutex_unlock(&store->compactor->lock);
	report_result(store, &copy);
	if (copy.status == ARY_CANCELLED && stopping)
		copy.status = ary_fail(&copy.error, ARY_SHUTDOWN, "the store is closing");
	answer_all(answered, &copy);
}

/* Returns how long the compaction thread may sleep before it must trim the archive; UINT64_MAX: no
 * deadline. The deadline makes a long-running process remove expired archive files even if there
 * are no writes. */
static uint64_t archive_wait_ms(struct ary_store *store)
{
	if (!store->options.scrub || atomic_load(&store->read_only))
		return UINT64_MAX;
	uint64_t expires_ms = ary_archive_expiry_ms(store);
	if (expires_ms == UINT64_MAX)
		return UINT64_MAX;
	uint64_t wait_ms = ary_less_u64(expires_ms, ary_wall_ms(store->options.env));
	return ary_min_u64(wait_ms + 1, ARCHIVE_CHECK_MS);
}

/* Waits until a compaction run begins, a segment is sealed, or the thread must end. Returns false
 * if WAIT_MS have passed first. */
static bool await_wake(struct ary_store *store, uint64_t wait_ms)
{
	struct ary_compactor *compactor = store->compactor;
	bool has_timed_out = false;
	ary_mutex_lock(&compactor->lock);
	while (compactor->report.state != ARY_COMPACTION_RUNNING && !compactor->stopping &&
	       !atomic_load(&store->snapshot_due) && !has_timed_out) {
		if (wait_ms == UINT64_MAX)
			ary_cond_wait(&compactor->work, &compactor->lock);
		else
			has_timed_out =
				!ary_cond_wait_ms(&compactor->work, &compactor->lock, wait_ms);
	}
	ary_mutex_unlock(&compactor->lock);
	return !has_timed_out;
}

/* Closes retired segments, and checks whether a periodic run is due. Returns the milliseconds until
 * the next call; UINT64_MAX: none is needed. */
static uint64_t poll_chores(struct ary_store *store)
{
	uint64_t poll_ms = ary_periodic_check(store);
	return ary_retired_close_unused(store) ? ary_min_u64(poll_ms, RETIRED_CHECK_MS) : poll_ms;
}

/* Waits for a wake-up, or until an archive file expires. Polls meanwhile. Sets *IS_RUN_OUT to
 * whether a run has begun. Returns false if the compaction thread must end. */
static bool wait_for_work(struct ary_store *store, bool *is_run_out)
{
	struct ary_compactor *compactor = store->compactor;
	uint64_t wait_ms, poll_ms;
	do {
		wait_ms = archive_wait_ms(store);
		poll_ms = poll_chores(store);
	} while (!await_wake(store, ary_min_u64(wait_ms, poll_ms)) && poll_ms < wait_ms);
	ary_mutex_lock(&compactor->lock);
	bool should_continue = !compactor->stopping;
	*is_run_out = compactor->report.state == ARY_COMPACTION_RUNNING;
	/* Start the rate limiter (`pacer`), which writing SNAPSHOT needs. If a compaction is
	 * running, the rate limiter is started already. */
	if (should_continue && !*is_run_out)
		ary_pacer_start(&compactor->pacer);
	ary_mutex_unlock(&compactor->lock);
	return should_continue;
}

void ary_compactor_wake(struct ary_store *store)
{
	ary_mutex_lock(&store->compactor->lock);
	atomic_store(&store->snapshot_due, true);
	ary_cond_signal(&store->compactor->work);
	ary_mutex_unlock(&store->compactor->lock);
}

/* Commit thread job: runs before the end of a run is reported, so that nothing starts the next run
 * without knowing the outcome. */
static void note_outcome(struct ary_store *store, struct ary_job *job)
{
	ary_trigger_note_outcome(store, job->context);
}

/* Commit thread job: checks whether the bytes that became stale during a run justify another
 * one. Stalled writes ask for their own. */
static void consider_again(struct ary_store *store, struct ary_job *job)
{
	(void)job;
	ary_space_note_compacted(store);
	ary_trigger_consider(store);
}

/* A full compaction first clears the archive, because no old value may survive it. */
static void run_compaction(struct ary_store *store)
{
	struct ary_error err = {.status = ARY_OK};
	struct ary_compaction_outcome outcome = {.has_shrunk = false};
	bool is_periodic = store->compactor->effort == ARY_EFFORT_PERIODIC;
	if (is_periodic)
		ary_periodic_begin_run(store);
	if (!atomic_load(&store->read_only) && store->compactor->effort == ARY_EFFORT_FULL)
		err.status = ary_archive_clear(store, &err);
	else if (!atomic_load(&store->read_only))
		ary_archive_trim(store);
	if (err.status == ARY_OK)
		err.status = ary_compaction_run(store, store->compactor->effort, &outcome, &err);
	if (!atomic_load(&store->read_only))
		ary_archive_trim(store);
	if (is_periodic)
		ary_periodic_end_run(store,
				     err.status == ARY_OK && outcome.postponed_segments == 0);
	/* After a full compaction, remove the caches that may have the names of deleted keys. */
	if (err.status == ARY_OK && store->compactor->effort == ARY_EFFORT_FULL)
		err.status = ary_snapshot_remove(store, &err);
	if (err.status == ARY_OK && store->compactor->effort == ARY_EFFORT_FULL)
		err.status = ary_key_index_builder_erase(store, &err);
	if (outcome.postponed_segments > 0)
		ary_diag(ARY_DIAG_INFO, "compaction_postponed",
			 "logs=%zu hint=\"the disk has no room to archive their old values, which "
			 "stay in the log until writes need the space\"",
			 outcome.postponed_segments);
	struct ary_job job = {.run = note_outcome, .context = &outcome};
	ary_commit_run_job(store, &job);
	finish_run(store, &err);
	job.run = consider_again;
	ary_commit_run_job(store, &job);
}

/* Whether the compaction thread has more urgent work than key indexes. */
static bool has_other_work(struct ary_store *store)
{
	return ary_compactor_is_running(store) || store->compactor->stopping || store->snapshot_due;
}

static void run(void *context)
{
	struct ary_store *store = context;
	struct ary_compactor *compactor = store->compactor;
	struct ary_key_index_builder builder = {.count = 0};
	bool is_run;
	ary_pressure_guard_thread(ARY_CLAIM_JOB_MS);
	(void)ary_key_index_builder_run(&builder, store, &compactor->pacer, has_other_work);
	while (wait_for_work(store, &is_run)) {
		(void)ary_retired_close_unused(store);
		if (is_run)
			run_compaction(store);
		atomic_store(&store->snapshot_due, false);
		ary_mapping_trim(store);
		/* Trim the archive even right after a compaction, because its debt may have become
		 * due at the end. */
		if (archive_wait_ms(store) != UINT64_MAX)
			ary_archive_trim(store);
		if (ary_space_level(store) != ARY_SPACE_FULL)
			ary_snapshot_write_if_due(store, &compactor->pacer, &compactor->stopping);
		(void)ary_key_index_builder_run(&builder, store, &compactor->pacer, has_other_work);
	}
	ary_key_index_builder_release(&builder);
	ary_retired_release(store);
	ary_store_compact_refuse(store);
}

struct ary_compactor *ary_compactor_create(void)
{
	struct ary_compactor *compactor = ARY_NEW(struct ary_compactor);
	ary_mutex_init(&compactor->lock);
	ary_cond_init(&compactor->work);
	ary_pacer_init(&compactor->pacer);
	compactor->merge_bytes_max = UINT64_MAX;
	/* No compaction may begin until the compaction thread runs. */
	compactor->stopping = true;
	return compactor;
}

void ary_compactor_destroy(struct ary_compactor *compactor)
{
	free(compactor->old_reports);
	ary_mutex_release(&compactor->lock);
	ary_cond_release(&compactor->work);
	ary_pacer_release(&compactor->pacer);
	free(compactor);
}

enum ary_status ary_compactor_start(struct ary_store *store, struct ary_error *err)
{
	store->compactor->stopping = false;
	return ary_thread_start(&store->compactor->thread, "compaction", run, store, err);
}

void ary_compactor_stop(struct ary_store *store)
{
	struct ary_compactor *compactor = store->compactor;
	ary_mutex_lock(&compactor->lock);
	compactor->stopping = true;
	ary_pacer_stop(&compactor->pacer);
	ary_cond_signal(&compactor->work);
	ary_mutex_unlock(&compactor->lock);
	ary_thread_join(&compactor->thread);
}
