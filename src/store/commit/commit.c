/* SPDX-License-Identifier: MIT */
/* The path of one write through the group commit:
 *
 * 1. Any thread calls ary_store_submit, which validates the write and queues it. Admission
 *    control may hold the write back first (`admit` in struct ary_store_callbacks).
 * 2. The commit thread takes the waiting writes as one group, so that they share one fsync. It may
 *    first wait briefly for more writes.
 * 3. It accepts or refuses each write, in queue order: do the preconditions hold, and is there disk
 *    space? It encodes the records of the accepted writes (precondition.c).
 * 4. It appends the group's records to the active segment with one write, and syncs them if the
 *    durability asks for it (append.c).
 * 5. It applies the group to the index. Only now can readers see the group (group.c).
 * 6. It calls `done` of each write. The client gets its reply.
 *
 * A batch is several writes that are atomic. It takes this path as one write: it has one queue
 * entry, all its records are in one group, and it has one reply. Each of its records has the seq of
 * the last one, so that a crash cannot leave a partial batch (log/scan.h). Readers wait while a
 * batch is applied to the index, so they never see a partial batch either.
 *
 * How a write can fail:
 *
 * INVALID, TOO_LARGE   in step 1 (precondition.c).
 * BUSY, SHUTDOWN       in step 1: the queue is full, or the store is closing.
 * CONFLICT, NOT_FOUND  in step 3: a precondition does not hold, or there is no key to remove.
 * NO_SPACE             in step 3 for this write alone: the disk has only its reserve left, which is
 *                      kept for removes, or no quorum has room. Or in step 4 for the whole group:
 *                      the disk is full.
 * NO_MEMORY            in step 3, or in step 1 for a batch. Step 3 reserves the index memory for
 *                      step 5, so a write that is on disk always gets into the index.
 * BUSY, EXISTS         before step 3 for the whole group, if a segment file must be created.
 * BUSY                 before step 4 for the whole group, after a long stall (space/admission.h).
 * IO                   in step 4 for the whole group: it could not be written.
 * UNCERTAIN            in step 4 for the whole group: the fsync failed, so the records may or may
 *                      not be on disk. The next open finds out.
 * READ_ONLY            an earlier write or fsync failed, and not for lack of space. The store
 *                      accepts no more writes until it is reopened, because a failed fsync must not
 *                      be retried: the kernel may have dropped the data, and would report success.
 *                      Or before step 2: the disk hangs (store/watchdog/watchdog.h).
 *
 * A write that fails changes nothing, except that an UNCERTAIN write may turn out to be stored. If
 * one write of a batch fails, the whole batch fails, and the rest of its group goes on. If a whole
 * group fails, all its writes get the same result, because the outcome of one may have depended on
 * another.
 *
 * If the host crashes before the end of step 4, the write may or may not be stored, and was not
 * acknowledged. After step 4 it is as durable as was promised. */
#include "store/commit/commit.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "env/latch.h"
#include "store/commit/append.h"
#include "store/commit/expire.h"
#include "store/commit/group.h"
#include "store/commit/overtake.h"
#include "store/commit/precondition.h"
#include "store/commit/watermark_file.h"
#include "store/commit/write_list.h"
#include "store/core/expiry.h"
#include "store/core/visibility.h"
#include "store/space/admission.h"

/* ---- Submitting a write ---- */

static bool is_part(const struct ary_write *write)
{
	return write->op == ARY_WRITE_PART;
}

static bool is_empty_locked(const struct ary_store *store) ARY_REQUIRES(&store->queue.lock)
{
	return store->queue.writes.count + store->queue.parts.count == 0;
}

/* The size of a full group. Its lines are longer, by base64 and escapes. */
static uint64_t group_bytes_max(const struct ary_store *store)
{
	return ary_memory_fit(ARY_MEMORY_GROUP, store->options.batch_bytes_max);
}

/* Whether enough is queued to wake the commit thread. Normally one write is enough. While the
 * thread delays a commit to get a larger group, it needs `queue->wanted` writes, or the bytes of a
 * full group. */
static bool is_enough_locked(const struct ary_store *store) ARY_REQUIRES(&store->queue.lock)
{
	const struct ary_queue *queue = &store->queue;
	/* While the commit thread waits for upload parts, any other write ends the wait: that write
	 * will not share a group with the parts. */
	if (queue->wants_parts)
		return queue->writes.count > 0 || queue->parts.count >= queue->wanted ||
		       queue->part_bytes >= group_bytes_max(store);
	return queue->writes.count >= queue->wanted || queue->bytes >= group_bytes_max(store);
}

static void add_locked(struct ary_store *store, struct ary_write *write)
	ARY_REQUIRES(&store->queue.lock)
{
	struct ary_queue *queue = &store->queue;
	*(is_part(write) ? &queue->part_bytes : &queue->bytes) += write->queue_bytes;
	ary_write_list_push(is_part(write) ? &queue->parts : &queue->writes, write);
	if (is_enough_locked(store))
		ary_cond_signal(&queue->work);
}

void ary_commit_enqueue(struct ary_store *store, struct ary_write *write)
{
	ary_mutex_lock(&store->queue.lock);
	add_locked(store, write);
	ary_mutex_unlock(&store->queue.lock);
}

/* Whether the queue lacks room for BYTES. It needs no cap, because a queued write borrows the
 * memory of its request. */
static bool is_full_locked(const struct ary_store *store, uint64_t bytes)
	ARY_REQUIRES(&store->queue.lock)
{
	return store->queue.bytes + bytes > store->options.queue_bytes_max;
}

/* Adds WRITE to the queue. SHUTDOWN if the store is closing. BUSY if the queue is full
 * (backpressure). The writes of an upload never get BUSY, because their client may already have
 * sent a GiB. Nor do writes with `is_bounded`. For both kinds the caller limits the memory. */
static enum ary_status enqueue_locked(struct ary_store *store, struct ary_write *write)
	ARY_REQUIRES(&store->queue.lock)
{
	const struct ary_queue *queue = &store->queue;
	uint64_t bytes = write->queue_bytes;
	if (queue->stopping)
		return ARY_SHUTDOWN;
	if (write->upload == NULL && !write->is_bounded && queue->bytes > 0 &&
	    is_full_locked(store, bytes))
		return ARY_BUSY;
	add_locked(store, write);
	return ARY_OK;
}

void ary_store_submit(struct ary_store *store, struct ary_write *write)
{
	/* Clear the error field by field: its text buffer is large, and one zero byte is enough. */
	write->error.status = ARY_OK;
	write->error.os_errno = 0;
	write->error.text[0] = '\0';
	enum ary_status status = ary_commit_validate(store, write);
	if (status == ARY_OK) {
		if (write->timing != NULL)
			*write->timing = (struct ary_write_timing){
				.queued_at_ns = ary_monotonic_ns(store->options.env)};
		if (store->callbacks.admit != NULL && store->callbacks.admit(store, write))
			return;
		ary_mutex_lock(&store->queue.lock);
		status = enqueue_locked(store, write);
		ary_mutex_unlock(&store->queue.lock);
		/* Format the error outside the lock, which the commit thread needs too. */
		if (status != ARY_OK)
			ary_fail(&write->error, status,
				 status == ARY_BUSY ? "too many writes are waiting"
						    : "the store is closing");
	}
	/* Touch WRITE only if it was refused: a queued write may already be answered and freed. */
	if (status != ARY_OK) {
		write->status = status;
		write->done(write);
	}
}

static void open_latch(struct ary_write *write)
{
	ary_latch_open(write->context);
}

enum ary_status ary_store_write(struct ary_store *store, struct ary_write *write)
{
	struct ary_latch latch;
	ary_latch_init(&latch);
	write->done = open_latch;
	/* cppcheck-suppress autoVariables ; nobody looks at it after open_latch, awaited below */
	write->context = &latch;
	ary_store_submit(store, write);
	ary_latch_wait_and_release(&latch);
	return write->status;
}

/* ---- Choosing the writes of a group ---- */

/* The writes that were taken off the queue for one group. */
struct taken {
	struct ary_write_list writes; /* a whole batch is one entry of this list */
	size_t all;		      /* number of writes, counting each write of a batch */
	size_t parts;
	size_t small_writes; /* number of writes that belong to no upload */
	uint64_t bytes; /* sum of the writes' `queue_bytes`, except for parts of large values */
	uint64_t part_bytes; /* bytes of the writes that are parts of large values */
	/* A migration step must be the group's first change. In a cluster its Jump comes before the
	 * whole group, and history queries expect the step right after it
	 * (store/history/jumps.h). */
	bool is_step_first;
	size_t overtaking; /* how many writes overtake; if any do, the group has no others */
};

/* Returns TO_NS less FROM_NS; 0 if either time is unset (0), or TO_NS is not later. */
static uint64_t between_ns(uint64_t from_ns, uint64_t to_ns)
{
	return from_ns != 0 && to_ns > from_ns ? to_ns - from_ns : 0;
}

/* Moves writes from LIST to TAKEN, as many as BYTES_MAX and ARY_GROUP_WRITES_MAX allow, but at
 * least one if TAKEN is empty. So an oversized batch gets a group of its own. *BYTES is the running
 * total that BYTES_MAX limits, a field of TAKEN. */
static void take_from(struct ary_write_list *list, struct taken *taken, uint64_t *bytes,
		      uint64_t bytes_max)
{
	while (list->count > 0 &&
	       (taken->overtaking == 0 || taken->writes.count < taken->overtaking)) {
		uint64_t more = list->first->queue_bytes;
		size_t all = taken->all + list->first->batch_count;
		if ((*bytes > 0 && *bytes + more > bytes_max) ||
		    (taken->all > 0 && all > ARY_GROUP_WRITES_MAX) ||
		    (list->first->step != NULL && taken->is_step_first &&
		     taken->all > taken->parts))
			break;
		*bytes += more;
		taken->all = all;
		taken->parts += is_part(list->first);
		taken->small_writes += list->first->upload == NULL;
		ary_write_list_push(&taken->writes, ary_write_list_pop(list));
	}
}

/* Whether small writes, which are not part of a large value's upload, are rare now. That is so if
 * none is queued, and none came in the QUIET_NS_MIN before the last group began. */
static bool is_quiet_locked(const struct ary_store *store) ARY_REQUIRES(&store->queue.lock)
{
	static const uint64_t QUIET_NS_MIN = 100000000;
	const struct ary_committer *committer = &store->committer;
	uint64_t since_ns = between_ns(committer->small_write_ns, committer->times.begun_ns);
	return store->queue.writes.count == 0 &&
	       (committer->small_write_ns == 0 || since_ns > QUIET_NS_MIN);
}

/* Returns how many bytes of upload parts the next group may have; one part is always allowed.
 *
 * Parts delay the small writes (those outside uploads) in their own group and in the next. So while
 * small writes keep arriving, the parts may take only about as long as an fsync without parts
 * takes. The limit assumes a disk that writes 100 MB/s. */
static uint64_t part_bytes_max_locked(const struct ary_store *store)
	ARY_REQUIRES(&store->queue.lock)
{
	static const uint64_t NS_PER_BYTE = 10;
	uint64_t bytes_max = group_bytes_max(store);
	if (is_quiet_locked(store))
		return bytes_max;
	return ary_min_u64(store->committer.plain_sync_ns / NS_PER_BYTE, bytes_max);
}

/* Takes the writes of the next group off the queue. While ordinary writes are queued, at most every
 * second group has parts of large values. So an ordinary write waits for the parts of only one
 * group: the running group, or its own. Uploads of large values still make progress.
 * If LAST, the group before, was slow to replicate, small writes get every second group. */
static struct taken take_locked(struct ary_store *store, const struct taken *last)
	ARY_REQUIRES(&store->queue.lock)
{
	static const uint64_t SLOW_NS = 100000000;
	struct ary_queue *queue = &store->queue;
	struct ary_committer *committer = &store->committer;
	struct taken taken = {.is_step_first = store->is_replicated};
	if (store->is_replicated && last->overtaking == 0 &&
	    between_ns(committer->times.begun_ns, committer->times.synced_ns) >= SLOW_NS)
		taken.overtaking = ary_overtake_reorder(&queue->writes);
	if (taken.overtaking == 0 && (queue->writes.count == 0 || committer->group_parts == 0))
		take_from(&queue->parts, &taken, &taken.part_bytes, part_bytes_max_locked(store));
	take_from(&queue->writes, &taken, &taken.bytes, group_bytes_max(store));
	if (taken.writes.count > 0) {
		committer->group_parts = taken.parts;
		committer->small_writes = taken.small_writes;
	}
	return taken;
}

/* After a group commit, updates the two values from which part_bytes_max_locked limits the upload
 * parts of a group: the time of the last write outside an upload, and the estimated fsync
 * duration. */
static void update_estimates(struct ary_committer *committer)
{
	enum { SMOOTHING = 16 };
	const struct ary_group_times *times = &committer->times;
	uint64_t before_ns = committer->plain_sync_ns;
	uint64_t sync_ns = between_ns(times->written_ns, times->synced_ns);
	if (committer->small_writes > 0)
		committer->small_write_ns = times->begun_ns;
	/* Update the estimate of the fsync duration only after a group that reached the file and
	 * had no parts of large values. */
	if (committer->group_parts > 0 || times->written_ns == 0)
		return;
	/* The estimated fsync time falls at once but rises slowly. A slow sample may be an outlier:
	 * upload parts in one group also slow down the fsync of the next group. */
	if (sync_ns > before_ns)
		sync_ns = before_ns + (sync_ns - before_ns) / SMOOTHING;
	committer->plain_sync_ns = sync_ns;
}

/* A group of at least LARGE_GROUP_WRITES writes counts as large. After a large group, the commit
 * thread may wait for more writes for as long as LARGE_GROUP_SYNCS fsyncs take. */
enum { LARGE_GROUP_WRITES = 16, LARGE_GROUP_SYNCS = 5 };

/* The commit delay of the group commit: waits until as many writes are queued as the last group
 * had. The clients that were just answered may write again soon. If the group began with the first
 * few of their writes, the rest would wait for two fsyncs.
 *
 * - The expected writes may not come, so the delay is at most the duration of one fsync.
 * - After a large group the delay is longer: the CPUs are still busy with that group's requests,
 *   and each late write would cost all other writes an fsync.
 * - Upload parts count only if the last group had nothing else, because not every group has parts.
 * - A single client never waits here: the last group had one write, and one is queued. */
static void gather_locked(struct ary_store *store) ARY_REQUIRES(&store->queue.lock)
{
	const struct ary_committer *committer = &store->committer;
	const struct ary_group_times *times = &committer->times;
	struct ary_queue *queue = &store->queue;
	uint64_t sync_ns = between_ns(times->written_ns, times->synced_ns);
	uint64_t due_ns = times->synced_ns +
			  (committer->small_writes >= LARGE_GROUP_WRITES ? LARGE_GROUP_SYNCS : 1) *
				  sync_ns;
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	uint64_t wait_us =
		ary_min_u64(between_ns(now_ns, due_ns) / 1000, store->options.gather_us_max);
	if (wait_us == 0 || is_empty_locked(store))
		return;
	queue->wants_parts = committer->small_writes == 0;
	queue->wanted = queue->wants_parts ? committer->group_parts : committer->small_writes;
	bool in_time = true;
	while (in_time && !is_enough_locked(store) && queue->jobs == NULL && !queue->parts_due &&
	       !queue->replicator_due && !queue->stopping)
		in_time = ary_cond_wait_us(&queue->work, &store->queue.lock, wait_us);
	queue->wanted = 0;
}

/* ---- The commit thread ---- */

/* Returns how long the commit thread may sleep until its next deadline. UINT64_MAX if it has
 * none. IS_STALLED: a group waits for disk space. */
static uint64_t wait_ms(struct ary_store *store, bool is_stalled)
{
	const struct ary_committer *committer = &store->committer;
	uint64_t due_ns = committer->sync_promised ? committer->sync_due_ns : UINT64_MAX;
	if (ary_watermark_file_pending(store))
		due_ns = ary_min_u64(due_ns, committer->watermark.due_ns);
	if (is_stalled)
		due_ns = ary_min_u64(due_ns, ary_space_retry_ns(store));
	uint64_t ms = is_stalled ? UINT64_MAX : ary_expire_wait_ms(store);
	if (ary_space_needs_review(store))
		ms = ary_min_u64(ms, ARY_SPACE_FULL_MS);
	if (store->options.replicator != NULL)
		due_ns = ary_min_u64(due_ns, committer->replicator_due_ns);
	if (due_ns == UINT64_MAX)
		return ms;
	uint64_t now = ary_monotonic_ns(store->options.env);
	return ary_min_u64(ms, now >= due_ns ? 1 : 1 + (due_ns - now) / 1000000);
}

static void wait_for_work_locked(struct ary_store *store, bool is_stalled)
	ARY_REQUIRES(&store->queue.lock)
{
	struct ary_queue *queue = &store->queue;
	while ((is_stalled || is_empty_locked(store)) && queue->jobs == NULL && !queue->parts_due &&
	       !queue->replicator_due && !queue->stopping) {
		uint64_t timeout_ms = wait_ms(store, is_stalled);
		if (timeout_ms == UINT64_MAX)
			ary_cond_wait(&queue->work, &store->queue.lock);
		else if (timeout_ms == 0 ||
			 !ary_cond_wait_ms(&queue->work, &store->queue.lock, timeout_ms))
			break;
	}
}

static void run_jobs(struct ary_store *store, struct ary_job *jobs)
{
	while (jobs != NULL) {
		struct ary_job *job = jobs;
		jobs = job->next;
		job->run(store, job);
		ary_mutex_lock(&store->queue.lock);
		job->finished = true;
		ary_cond_broadcast(&store->queue.job_done);
		ary_mutex_unlock(&store->queue.lock);
	}
}

/* Fills in the timing of the WRITES that ask for it, and calls `done` of each. */
static void answer(const struct ary_group_times *times, struct ary_write *writes)
{
	while (writes != NULL) {
		/* After `done`, the write belongs to its submitter again, and may be freed. */
		struct ary_write *write = writes;
		struct ary_write_timing *timing = write->timing;
		writes = write->next;
		if (timing != NULL) {
			timing->queue_ns = between_ns(timing->queued_at_ns, times->begun_ns);
			timing->append_ns = between_ns(times->begun_ns, times->written_ns);
			timing->sync_ns = between_ns(times->written_ns, times->synced_ns);
		}
		write->done(write);
	}
}

/* Commits the writes in TAKEN as one group, and reports each result to its submitter. TAKEN may be
 * empty; the group then has only Expire records. Returns false if the writes stall for disk
 * space. */
static bool commit_group(struct ary_store *store, const struct taken *taken)
{
	struct ary_committer *committer = &store->committer;
	committer->times =
		(struct ary_group_times){.begun_ns = ary_monotonic_ns(store->options.env)};
	if (!ary_group_commit(store, taken->writes.first) && taken->writes.count > 0)
		return false;
	if (taken->writes.count > 0)
		update_estimates(committer);
	ary_mutex_lock(&store->queue.lock);
	store->queue.bytes -= taken->bytes;
	store->queue.part_bytes -= taken->part_bytes;
	ary_mutex_unlock(&store->queue.lock);
	ary_append_trim(store);
	answer(&committer->times, taken->writes.first);
	store->callbacks.consider_compaction(store);
	return true;
}

/* Drop records wait for the next group, and until then the followers keep the parts of an abandoned
 * upload. With `history_max_ms`, they must not wait for a write that may never come. */
static bool hastens_drops(struct ary_store *store)
{
	return store->is_replicated && store->options.history_max_ms > 0 &&
	       !atomic_load(&store->read_only) && ary_replicator_may_write(store);
}

/* HAS_DROPPED: uploads were dropped in this turn of the commit thread. */
static bool is_group_due(struct ary_store *store, const struct taken *taken, bool is_stalled,
			 bool has_dropped)
{
	if (is_stalled)
		return ary_monotonic_ns(store->options.env) >= ary_space_retry_ns(store);
	return taken->writes.count > 0 || (has_dropped && hastens_drops(store)) ||
	       ary_expire_wait_ms(store) == 0;
}

/* Runs the deferred fsync if its deadline has come. A read-only store does so too, because it
 * promised the fsync before it became read-only. */
static void sync_if_due(struct ary_store *store)
{
	const struct ary_committer *committer = &store->committer;
	if (!committer->sync_promised ||
	    ary_monotonic_ns(store->options.env) < committer->sync_due_ns)
		return;
	struct ary_error err;
	/* A failed fsync makes the store read-only, which logs the error. If the store is read-only
	 * already, the error must be logged here. */
	bool was_read_only = atomic_load(&store->read_only);
	if (ary_append_sync(store, &err) == ARY_OK)
		ary_visibility_publish(store);
	else if (was_read_only)
		ary_diag_failure(ARY_DIAG_ERROR, "sync_failed", &err);
}

/* At shutdown, writes the Expire records of values that readers have already seen as expired.
 * Without these records, such a value could come back after a restart with an earlier clock. */
static void flush_expired(struct ary_store *store)
{
	static const struct taken none;
	store->committer.expire_due_ns = 1;
	while (ary_expiry_next(store).ms[ARY_CLOCK_STORE] == 0 && ary_expire_wait_ms(store) == 0)
		(void)commit_group(store, &none);
}

/* ---- Driving Raft ---- */

/* Calls `run` of the replicator if IS_WOKEN, or if the replicator's deadline has come. In this call
 * the replicator also notices that the store has become read-only, for any reason. */
static void run_replicator(struct ary_store *store, bool is_woken)
{
	const struct ary_replicator *replicator = store->options.replicator;
	struct ary_committer *committer = &store->committer;
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	if (replicator == NULL || (!is_woken && now_ns < committer->replicator_due_ns))
		return;
	uint64_t rest_ms = replicator->run(replicator->context);
	ary_append_trim(store);
	committer->replicator_due_ns = now_ns + rest_ms * UINT64_C(1000000);
}

static void run(void *context)
{
	struct ary_store *store = context;
	struct ary_queue *queue = &store->queue;
	const struct ary_replicator *replicator = store->options.replicator;
	struct taken taken = {.all = 0};
	bool is_stalled = false; /* `taken` waits for disk space, and all later writes behind it */
	bool more = true;
	ary_disk_calls_publish(&store->disk_calls);
	if (replicator != NULL)
		replicator->start(replicator->context, store);
	while (more) {
		ary_mutex_lock(&store->queue.lock);
		wait_for_work_locked(store, is_stalled);
		gather_locked(store);
		struct ary_job *jobs = queue->jobs;
		queue->jobs = NULL;
		bool parts_due = queue->parts_due;
		bool replicator_due = queue->replicator_due;
		queue->parts_due = false;
		queue->replicator_due = false;
		if (!is_stalled)
			taken = take_locked(store, &taken);
		more = !queue->stopping || jobs != NULL || taken.writes.count > 0;
		ary_mutex_unlock(&store->queue.lock);
		bool has_dropped = parts_due && ary_parts_drop_due(store);
		if (has_dropped)
			store->callbacks.consider_compaction(store);
		run_jobs(store, jobs);
		run_replicator(store, replicator_due);
		if (is_group_due(store, &taken, is_stalled, has_dropped))
			is_stalled = !commit_group(store, &taken);
		if (store->callbacks.log_changed != NULL)
			store->callbacks.log_changed(store);
		if (store->is_replicated)
			ary_append_seal_if_full(store);
		sync_if_due(store);
		ary_watermark_file_write_if_due(store);
		if (ary_space_needs_review(store)) {
			ary_space_review(store);
			/* On a full disk there may be no commit to trigger a compaction. */
			store->callbacks.consider_compaction(store);
		}
	}
	flush_expired(store);
	if (replicator != NULL)
		replicator->stop(replicator->context);
	ary_disk_calls_publish(NULL);
}

enum ary_status ary_commit_start(struct ary_store *store, struct ary_error *err)
{
	/* Values that expired before the open get their Expire records without a delay. */
	store->committer.expire_due_ns = 1;
	return ary_thread_start(&store->committer.thread, "commit", run, store, err);
}

void ary_commit_stop(struct ary_store *store)
{
	ary_mutex_lock(&store->queue.lock);
	store->queue.stopping = true;
	ary_cond_signal(&store->queue.work);
	ary_mutex_unlock(&store->queue.lock);
	ary_thread_join(&store->committer.thread);
}

/* ---- For other threads ---- */

void ary_commit_run_job(struct ary_store *store, struct ary_job *job)
{
	struct ary_queue *queue = &store->queue;
	job->finished = false;
	ary_mutex_lock(&queue->lock);
	job->next = queue->jobs;
	queue->jobs = job;
	ary_cond_signal(&queue->work);
	while (!job->finished)
		ary_cond_wait(&queue->job_done, &queue->lock);
	ary_mutex_unlock(&queue->lock);
}

void ary_commit_refuse_queued(struct ary_store *store, const struct ary_error *err)
{
	static const struct ary_group_times no_times;
	struct ary_queue *queue = &store->queue;
	struct ary_write_list refused = {.count = 0};
	ary_mutex_lock(&store->queue.lock);
	while (!is_empty_locked(store)) {
		struct ary_write *write =
			ary_write_list_pop(queue->parts.count > 0 ? &queue->parts : &queue->writes);
		*(is_part(write) ? &queue->part_bytes : &queue->bytes) -= write->queue_bytes;
		/* Under the lock, or the next write of the pipeline could be committed first. */
		if (write->failed_position != NULL)
			ary_commit_note_failure(write->failed_position, write->position);
		write->status = err->status;
		write->error = *err;
		ary_write_list_push(&refused, write);
	}
	ary_mutex_unlock(&store->queue.lock);
	answer(&no_times, refused.first);
}

uint64_t ary_commit_queue_bytes(struct ary_store *store)
{
	ary_mutex_lock(&store->queue.lock);
	uint64_t bytes = store->queue.bytes + store->queue.part_bytes;
	ary_mutex_unlock(&store->queue.lock);
	return bytes;
}
