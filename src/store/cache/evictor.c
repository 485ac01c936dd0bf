/* SPDX-License-Identifier: MIT */
/* The thread `evictor`. It evicts while the live bytes exceed the cache's size, or the keys their
 * memory. While writes wait for room, it also keeps a compaction running, whatever the thresholds
 * of automatic compaction say. If neither frees anything, the cache is stalled, and the waiting
 * writes are refused. */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"
#include "env/latch.h"
#include "store/cache/cache_private.h"
#include "store/cache/hand.h"
#include "store/commit/commit.h"
#include "store/space/space.h"

enum {
	REMOVALS_MAX = 256, /* evictions that are queued together */
	/* Eviction goes this fraction below the size, so that evictions share their groups. */
	HYSTERESIS_DIVISOR = 256,
	/* If a compaction frees nothing, this fraction of the live bytes is evicted in addition. */
	EXTRA_DIVISOR = 32,
	POLL_MS = 10,	   /* how often the end of a compaction is looked for */
	RETRY_MS = 100,	   /* the pause after an attempt that has freed nothing */
	FAILURE_MS = 1000, /* the pause after a compaction that has failed */
	DISK_MS = 100,	   /* how often the free disk space is measured at most */
	IDLE_MS = 1000,	   /* and at least, because other programs may fill the disk */
};

struct removal {
	struct ary_write write;
	struct ary_buf key;
	uint64_t seq;
};

struct evictor {
	struct ary_store *store;
	struct ary_hand *hand;
	struct removal removals[REMOVALS_MAX];
	_Atomic size_t pending; /* how many removals have no result yet */
	struct ary_latch latch; /* opens when `pending` falls to 0 */
	uint64_t disk_due_ms;
	uint64_t evict_due_ms; /* no eviction is tried before this time */
	uint64_t run;	       /* the compaction that the evictor has requested; 0: none */
	uint64_t run_due_ms;   /* no compaction is requested before this time */
	uint64_t stalled_ms;   /* since when nothing could be freed; 0: the cache is not stalled */
	bool has_logged;       /* the stall has been logged */
};

static uint64_t now_ms(const struct evictor *evictor)
{
	return ary_monotonic_ms(evictor->store->options.env);
}

/* ---- The disk ---- */

/* A running merge holds space that it gives back, so then the capacity falls only on a full disk.
 * If the free space is unknown, the capacity stays. */
void ary_cache_measure_disk(struct ary_store *store)
{
	struct ary_cache *cache = store->cache;
	struct ary_compaction_report before, after;
	uint64_t free_bytes, total_bytes;
	ary_store_compaction_report(store, &before);
	if (ary_dir_space(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK)
		return;
	const struct ary_segment_table_sum sum = ary_segment_table_sum(&store->segments);
	ary_store_compaction_report(store, &after);
	bool may_fall = (before.state == ARY_COMPACTION_IDLE && before.run == after.run) ||
			ary_space_level(store) == ARY_SPACE_FULL;
	uint64_t bytes = sum.bytes + ary_min_u64(free_bytes, UINT64_MAX - sum.bytes);
	bytes -= ary_min_u64(bytes, store->options.disk_reserve_bytes);
	ary_mutex_lock(&cache->lock);
	if (may_fall || bytes > cache->capacity_bytes || cache->capacity_bytes == UINT64_MAX)
		cache->capacity_bytes = bytes;
	ary_mutex_unlock(&cache->lock);
}

/* ---- Evicting ---- */

/* Runs on the commit thread, or on the watchdog's. */
static void removal_done(struct ary_write *write)
{
	struct evictor *evictor = write->context;
	if (--evictor->pending == 0)
		ary_latch_open(&evictor->latch);
}

/* Chooses victims of at least BYTES, as far as there are any and `removals` has room. Returns their
 * number. A key that is chosen twice fails its second precondition. */
static size_t choose_victims(struct evictor *evictor, uint64_t bytes)
{
	enum ary_hand_result result = ARY_HAND_SEARCHING;
	size_t count = 0;
	while (bytes > 0 && count < REMOVALS_MAX && result != ARY_HAND_EXHAUSTED &&
	       !atomic_load(&evictor->store->cache->is_stopped)) {
		struct removal *removal = &evictor->removals[count];
		struct ary_victim victim;
		result = ary_hand_advance(evictor->hand, &victim);
		if (result != ARY_HAND_FOUND)
			continue;
		removal->key.size = 0;
		if (!ary_buf_append(&removal->key, victim.key))
			break;
		removal->seq = victim.seq;
		bytes -= ary_min_u64(bytes, victim.bytes);
		count++;
	}
	return count;
}

/* Queues REMOVAL past admission control. It is not validated either: its key may be longer than
 * today's limit. */
static void submit(struct evictor *evictor, struct removal *removal)
{
	const struct ary_bytes key = ary_buf_view(&removal->key);
	removal->write = (struct ary_write){
		.op = ARY_WRITE_REMOVE,
		.key = key,
		.if_match = {ARY_MATCH_LIST, &removal->seq, 1},
		.done = removal_done,
		.context = evictor,
		.key_hash = ary_index_hash(evictor->store->index, key),
		.queue_bytes = key.size + ARY_QUEUE_OVERHEAD_BYTES,
		.batch_count = 1,
	};
	ary_commit_enqueue(evictor->store, &removal->write);
}

/* Evicts about BYTES, or one set of `removals`. Returns whether any value has gone. */
static bool evict(struct evictor *evictor, uint64_t bytes)
{
	size_t count = choose_victims(evictor, bytes);
	bool has_gone = false;
	if (count > 0) {
		evictor->pending = count;
		ary_latch_init(&evictor->latch);
		for (size_t i = 0; i < count; i++)
			submit(evictor, &evictor->removals[i]);
		ary_latch_wait_and_release(&evictor->latch);
	}
	for (size_t i = 0; i < count; i++) {
		enum ary_status status = evictor->removals[i].write.status;
		atomic_fetch_add(&evictor->store->cache->evicted, status == ARY_OK);
		has_gone = has_gone || status == ARY_OK || status == ARY_CONFLICT;
	}
	if (has_gone)
		evictor->stalled_ms = 0;
	evictor->evict_due_ms = has_gone ? 0 : now_ms(evictor) + RETRY_MS;
	return has_gone;
}

/* ---- Making room for waiting writes ---- */

/* Handles an attempt that has freed nothing. Downloads and moves may end soon, so writes that store
 * a value wait for `stall_ms` first. FAILURE is the error of the compaction, or NULL. */
static void stall(struct evictor *evictor, const struct ary_error *failure)
{
	struct ary_store *store = evictor->store;
	struct ary_error err;
	uint64_t now = now_ms(evictor);
	if (evictor->stalled_ms == 0)
		evictor->stalled_ms = now;
	evictor->run_due_ms = now + (failure != NULL ? FAILURE_MS : RETRY_MS);
	if (now - evictor->stalled_ms < store->options.stall_ms) {
		ary_cache_flush(store, NULL);
		return;
	}
	(void)ary_fail(&err, ARY_NO_SPACE, "the cache cannot make room: %s",
		       failure != NULL ? failure->text
				       : "locks, transfers or the keys of a move fill it; release "
					 "some, or give the cache more space or memory");
	if (!evictor->has_logged)
		ary_diag_failure(ARY_DIAG_ERROR, "cache_stalled", &err);
	evictor->has_logged = true;
	ary_cache_flush(store, &err);
}

/* Judges the compaction that the evictor has requested, which has ended with REPORT. */
static void judge(struct evictor *evictor, const struct ary_cache_usage *usage,
		  const struct ary_compaction_report *report)
{
	bool has_freed = report->status == ARY_OK ? report->records_dropped > 0
						  : report->bytes_after < report->bytes_before;
	if (report->status == ARY_CANCELLED)
		return;
	if (has_freed)
		evictor->stalled_ms = 0;
	else if (report->status != ARY_OK && report->status != ARY_NO_SPACE)
		stall(evictor, &report->error);
	else if (!evict(evictor, usage->live_bytes / EXTRA_DIVISOR + 1))
		stall(evictor, NULL);
}

static void make_room(struct evictor *evictor, const struct ary_cache_usage *usage)
{
	struct ary_store *store = evictor->store;
	struct ary_compaction_report report;
	struct ary_error err;
	if (ary_store_check_writable(store, &err) == ARY_READ_ONLY) {
		ary_cache_flush(store, &err);
		return;
	}
	ary_store_compaction_report(store, &report);
	if (report.state == ARY_COMPACTION_RUNNING)
		return;
	if (evictor->run != 0) {
		if (ary_store_compaction_find(store, evictor->run, &report))
			judge(evictor, usage, &report);
		evictor->run = 0;
	} else if (now_ms(evictor) >= evictor->run_due_ms) {
		evictor->run = ary_store_compact_start(store, false);
	}
}

/* ---- The thread ---- */

static bool must_evict(const struct evictor *evictor, const struct ary_cache_usage *usage)
{
	return usage->excess_bytes > 0 && now_ms(evictor) >= evictor->evict_due_ms;
}

/* Waits unless there is something to evict, and measures the cache. Returns whether a write waits
 * for room. */
static bool await_work(struct evictor *evictor, struct ary_cache_usage *out)
{
	struct ary_store *store = evictor->store;
	struct ary_cache *cache = store->cache;
	ary_mutex_lock(&store->cache->lock);
	ary_cache_measure_locked(store);
	if (!must_evict(evictor, &cache->usage) && !atomic_load(&cache->is_stopped)) {
		(void)ary_cond_wait_ms(&cache->work, &store->cache->lock,
				       ary_cache_lacks_room_locked(store) ? POLL_MS : IDLE_MS);
		ary_cache_measure_locked(store);
	}
	bool lacks_room = ary_cache_lacks_room_locked(store);
	*out = cache->usage;
	ary_mutex_unlock(&store->cache->lock);
	return lacks_room;
}

static void take_turn(struct evictor *evictor)
{
	struct ary_cache_usage usage;
	if (now_ms(evictor) >= evictor->disk_due_ms) {
		ary_cache_measure_disk(evictor->store);
		evictor->disk_due_ms = now_ms(evictor) + DISK_MS;
	}
	bool lacks_room = await_work(evictor, &usage);
	if (usage.room_bytes > 0) {
		evictor->run = evictor->stalled_ms = 0;
		evictor->has_logged = false;
	}
	bool has_evicted = must_evict(evictor, &usage) &&
			   evict(evictor, usage.excess_bytes + ary_less_u64(usage.live_bytes,
									    usage.excess_bytes) /
								       HYSTERESIS_DIVISOR);
	if (lacks_room && !has_evicted)
		make_room(evictor, &usage);
}

void ary_cache_run_evictor(void *context)
{
	struct evictor *evictor = ARY_NEW(struct evictor);
	evictor->store = context;
	evictor->hand = ary_hand_create(evictor->store);
	while (!atomic_load(&evictor->store->cache->is_stopped))
		take_turn(evictor);
	for (size_t i = 0; i < REMOVALS_MAX; i++)
		ary_buf_release(&evictor->removals[i].key);
	ary_hand_destroy(evictor->hand);
	free(evictor);
}
