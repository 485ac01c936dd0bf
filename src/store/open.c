/* SPDX-License-Identifier: MIT */
#include "store/store.h"
#include "store/update/update.h"

#include <errno.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "change/restoring.h"
#include "index/expiry_queue.h"
#include "store/archive/archive.h"
#include "store/archive/retention.h"
#include "store/archive/table.h"
#include "store/cache/cache.h"
#include "store/cache/marker.h"
#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/commit/group.h"
#include "store/commit/key_memory.h"
#include "store/commit/pending.h"
#include "store/commit/watermark_file.h"
#include "store/compaction/audit.h"
#include "store/compaction/compactor.h"
#include "store/compaction/periodic.h"
#include "store/compaction/trigger.h"
#include "store/core/state.h"
#include "store/datadir/except_list.h"
#include "store/feed/store_id.h"
#include "store/history/key_index_builder.h"
#include "store/history/worker.h"
#include "store/placement/write_guard.h"
#include "store/raftlog/raft_log.h"
#include "store/recovery/recover.h"
#include "store/recovery/scrub.h"
#include "store/recovery/snapshot.h"
#include "store/space/admission.h"
#include "store/timeline/timeline.h"
#include "store/watchdog/watchdog.h"

void ary_store_options_default(struct ary_store_options *out)
{
	*out = (struct ary_store_options){
		.env = ary_env_posix(),
		.durability = ARY_DURABILITY_ALWAYS,
		.scrub = true,
		.sync_interval_ms = 100,
		.key_bytes_max = 1024,
		.value_bytes_max = UINT64_C(64) << 20,
		.part_bytes = UINT64_C(256) << 10,
		.queue_bytes_max = UINT64_C(64) << 20,
		.disk_reserve_bytes = UINT64_C(8) << 20,
		.stall_ms = 10000,
		.rotate_bytes = UINT64_C(1) << 30,
		.segment_bytes_first = UINT64_C(4) << 20,
		.segment_bytes_min = UINT64_C(1) << 20,
		.compact_stale_bytes = UINT64_C(256) << 20,
		.compact_percent = 25,
		.tombstone_ms = UINT64_C(86400000),
		.merge_bytes_max = UINT64_C(1) << 30,
		.history_ms = UINT64_C(7) * 86400000,
		.history_bytes_min = UINT64_C(256) << 20,
		.key_index_block_bytes = UINT64_C(16) << 20,
		.batch_bytes_max = UINT64_C(4) << 20,
		.gather_us_max = 1000,
		.preallocate_bytes = UINT64_C(256) << 10,
		.map_bytes_max = UINT64_C(64) << 30,
		.checkpoint_bytes_min = UINT64_C(64) << 20,
		.snapshot_ratio = 8,
		.snapshot_index_bytes_max = UINT64_MAX,
		.watermark_interval_ms = 10,
	};
}

static enum ary_status init_index(struct ary_store *store, struct ary_error *err)
{
	struct ary_hash_secret secret;
	enum ary_status status =
		ary_random(store->options.env, secret.bytes, sizeof(secret.bytes), err);
	if (status != ARY_OK)
		return status;
	store->index = ary_index_create(&secret);
	ary_key_memory_init(store);
	store->committer.group = ary_group_create(ARY_GROUP_WRITES_MAX);
	if (store->committer.group == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a group of writes");
	return ARY_OK;
}

static struct ary_store *new_store(const struct ary_store_options *options)
{
	struct ary_store *store = ARY_NEW(struct ary_store);
	store->options = *options;
	store->callbacks = (struct ary_store_callbacks){
		.consider_compaction = ary_trigger_consider,
		.wake_compactor = ary_compactor_wake,
		.give_up_snapshot = ary_snapshot_disable,
		.drop_key_indexes = ary_key_index_builder_drop_all,
		.count_archive = ary_archive_count_bytes,
		.yield_archive = ary_archive_yield,
		.count_reclaimable = ary_trigger_count_reclaimable,
		.hasten_compaction = ary_trigger_hasten,
	};
	ary_rwlock_init(&store->batch_lock);
	ary_segment_table_init(&store->segments);
	ary_parts_init(&store->parts);
	ary_mutex_init(&store->queue.lock);
	ary_cond_init(&store->queue.work);
	ary_cond_init(&store->queue.job_done);
	ary_read_pool_init(&store->read_pool);
	ary_mutex_init(&store->fault_lock);
	ary_mutex_init(&store->timelines.lock);
	ary_mutex_init(&store->visibility.lock);
	store->committer.raft_log = ary_raft_log_create();
	store->placements = ary_placements_state_create();
	store->space = ary_space_create();
	store->archive = ary_archive_table_create();
	store->history = ary_history_worker_create();
	store->scrubber = ary_scrubber_create();
	store->compactor = ary_compactor_create();
	ary_cache_create(store);
	store->updater = ary_updater_create();
	store->watchdog = ary_watchdog_create();
	return store;
}

/* Frees everything that open created. All threads but the watchdog's must have ended. */
static void free_store(struct ary_store *store)
{
	ary_watchdog_destroy(store->watchdog);
	ary_updater_destroy(store->updater);
	ary_history_worker_destroy(store->history);
	ary_read_pool_release(&store->read_pool);
	ary_placements_state_destroy(store->placements);
	ary_index_destroy(store->index);
	ary_rwlock_release(&store->batch_lock);
	ary_group_destroy(store->committer.group);
	ary_segment_unref(store->committer.next);
	ary_buf_release(&store->committer.lines);
	ary_raft_log_destroy(store->committer.raft_log);
	ary_segment_table_release(&store->segments);
	ary_parts_release(&store->parts);
	ary_file_close(store->committer.watermark.file, NULL);
	ary_dir_close(store->dir);
	ary_file_close(store->lock_file, NULL);
	ary_dir_close(store->root);
	ary_mutex_release(&store->queue.lock);
	ary_cond_release(&store->queue.work);
	ary_cond_release(&store->queue.job_done);
	ary_cache_destroy(store->cache);
	ary_compactor_destroy(store->compactor);
	ary_archive_table_destroy(store->archive);
	ary_space_destroy(store->space);
	ary_scrubber_destroy(store->scrubber);
	ary_mutex_release(&store->fault_lock);
	ary_mutex_release(&store->timelines.lock);
	ary_mutex_release(&store->visibility.lock);
	free(store);
}

/* A value that cannot be read counts as the flag. */
static bool has_restore_flag(struct ary_store *store)
{
	const struct ary_bytes key = ary_bytes_of(ARY_RESTORING_KEY);
	struct ary_value value;
	if (ary_store_seq_of(store, key) == 0)
		return false;
	enum ary_status status = ary_store_get(store, key, &value, NULL);
	if (status != ARY_OK)
		return status != ARY_NOT_FOUND;
	bool is_flag = ary_restoring_names_backup(value.value);
	ary_value_release(&value);
	return is_flag;
}

/* As ary_store_open. With a FAULT, the store refuses writes for that reason, and changes no file. A
 * replicator asks for the reason as soon as the commit thread runs, so it cannot be set later. */
static enum ary_status open_store(const struct ary_store_options *options,
				  const struct ary_error *fault, struct ary_store **out,
				  struct ary_error *err)
{
	struct ary_store *store = new_store(options);
	struct ary_node node;
	if (fault != NULL) {
		store->opened_read_only = true;
		store->read_only = true;
		store->fault = *fault;
	}
	uint64_t start_ns = ary_monotonic_ns(options->env);
	enum ary_status status = ary_except_list_check(options->history_except, err);
	if (status == ARY_OK)
		status = ary_store_open_dirs(store, err);
	if (status == ARY_OK)
		status = ary_store_id_read(store, &node, err);
	if (status == ARY_OK)
		status = init_index(store, err);
	if (status == ARY_OK)
		status = ary_recover(store, err);
	if (status == ARY_OK)
		status = ary_placements_open(store, err);
	if (status == ARY_OK)
		status = ary_marker_update(store, err);
	if (status == ARY_OK) {
		atomic_store(&store->is_restoring, has_restore_flag(store));
		ary_store_id_ensure(store, &node);
		status = ary_timeline_open(store, err);
	}
	if (status == ARY_OK && options->replicator != NULL)
		status = ary_raft_log_join(store, err);
	store->recovery_ms = (ary_monotonic_ns(options->env) - start_ns) / 1000000;
	if (status == ARY_OK) {
		ary_key_memory_update(store);
		ary_periodic_open(store);
		ary_scrub_start(store);
		status = ary_compactor_start(store, err);
	}
	if (status == ARY_OK) {
		ary_space_open(store);
		status = ary_watchdog_start(store, err);
	}
	/* Starting the commit thread must be the last step that can fail in a cluster: once it
	 * runs, other nodes may use the store. */
	if (status == ARY_OK)
		status = ary_commit_start(store, err);
	if (status == ARY_OK)
		status = ary_cache_start(store, err);
	if (status != ARY_OK) {
		ary_scrub_stop(store);
		ary_compactor_stop(store);
		ary_commit_stop(store);
		free_store(store);
		return status;
	}
	ary_periodic_start(store);
	*out = store;
	return ARY_OK;
}

/* Whether ERR is a permission error, or reports a read-only file system. */
static bool is_denied(const struct ary_error *err)
{
	return err->os_errno == EROFS || err->os_errno == EACCES || err->os_errno == EPERM;
}

/* Opens a store read-only, if CAUSE shows that not even its recovery has space. Returns whether it
 * has. A store without data has nothing to serve. */
static bool open_despite_full_disk(const struct ary_store_options *options,
				   const struct ary_error *cause, struct ary_store **out)
{
	struct ary_store *store;
	struct ary_error ignored;
	if ((cause->os_errno != ENOSPC && cause->os_errno != EDQUOT) ||
	    open_store(options, cause, &store, &ignored) != ARY_OK)
		return false;
	if (ary_segment_table_sum(&store->segments).bytes == 0) {
		(void)ary_store_close(store, NULL);
		return false;
	}
	if (options->scrub)
		ary_store_log_read_only(store, cause);
	*out = store;
	return true;
}

enum ary_status ary_store_open(const struct ary_store_options *options, struct ary_store **out,
			       struct ary_error *err)
{
	static const struct ary_error UNWRITABLE = {
		.status = ARY_READ_ONLY,
		.text = "nothing can be written in its directory",
	};
	struct ary_error own = {.os_errno = 0};
	enum ary_status status = open_store(options, NULL, out, err != NULL ? err : &own);
	/* A command that only reads (it sets `no_expiry_writes`) falls back to a read-only open. It
	 * does so if the files cannot be written, or if the store belongs to a cluster. */
	if (options->no_expiry_writes &&
	    (status == ARY_READ_ONLY || (status != ARY_OK && is_denied(err != NULL ? err : &own))))
		return open_store(options, &UNWRITABLE, out, err);
	/* A node that bootstraps a cluster has no log yet with which it could be a member. */
	bool may_only_read = options->members == NULL &&
			     (options->scrub || options->no_expiry_writes);
	if (status != ARY_OK && may_only_read &&
	    open_despite_full_disk(options, err != NULL ? err : &own, out))
		return ARY_OK;
	return status;
}

enum ary_status ary_store_close(struct ary_store *store, struct ary_error *err)
{
	if (store == NULL)
		return ARY_OK;
	struct ary_error own;
	ary_cache_stop(store);
	ary_updater_stop(store);
	ary_history_worker_stop(store);
	ary_scrub_stop(store);
	ary_compactor_stop(store);
	ary_commit_stop(store);
	if (store->opened_read_only) {
		free_store(store);
		return ARY_OK;
	}
	ARY_DCHECK(ary_audit_segments(store));
	ARY_DCHECK(ary_audit_live_bytes(store));
	ary_timeline_close(store);
	ary_snapshot_seal_active(store);
	/* The log already ends with the Mark of a clean close if the last close was clean and
	 * nothing was written since. */
	bool marked = !store->committer.wrote && store->recovered_clean;
	/* ary_append_close copies its error to the store's `fault`, so it must get a non-NULL
	 * error. */
	enum ary_status status = ary_append_close(store, &marked, err != NULL ? err : &own);
	if (status == ARY_OK)
		ary_watermark_file_flush(store);
	if (status == ARY_OK && marked)
		ary_snapshot_write_at_close(store);
	free_store(store);
	return status;
}

static enum ary_status check_ready(struct ary_store *store, bool measures, struct ary_error *err)
{
	enum ary_status status = ary_store_check_writable(store, err);
	/* A follower forwards writes to the leader, so its own full disk does not refuse them. */
	if (status != ARY_OK || atomic_load(&store->is_follower))
		return status;
	if ((measures ? ary_space_ask(store) : ary_space_level(store)) != ARY_SPACE_FULL)
		return ARY_OK;
	return ary_fail(err, ARY_NO_SPACE, "the disk is full; deletes are still accepted");
}

enum ary_status ary_store_ready(struct ary_store *store, struct ary_error *err)
{
	return check_ready(store, false, err);
}

/* On a network file system, statfs hangs together with the writes. */
enum ary_status ary_store_probe(struct ary_store *store, struct ary_error *err)
{
	return check_ready(store, !ary_watchdog_suspects(store), err);
}

/* Returns the free disk space; 0: unknown. */
static uint64_t find_free_bytes(struct ary_store *store)
{
	uint64_t free_bytes;
	if (ary_watchdog_suspects(store))
		return ary_space_reported_bytes(store);
	return ary_space_read(store, &free_bytes) ? free_bytes : 0;
}

void ary_store_stats(struct ary_store *store, struct ary_stats *out)
{
	struct ary_segment_table_sum sum;
	uint64_t retain_ms = ary_compactor_retain_ms(store, ARY_EFFORT_AUTOMATIC);
	uint64_t stale_bytes = ary_segment_table_stale_bytes(&store->segments, retain_ms, &sum);
	uint64_t keys = ary_index_count(store->index);
	struct ary_expiry_queue *queue = ary_index_expiry_queue(store->index);
	uint64_t keys_with_expiry = ary_expiry_queue_count(queue);
	/* Clamp the count: values may expire, and get their Expire records, between these calls. */
	uint64_t expired = ary_min_u64(keys_with_expiry,
				       ary_expiry_queue_count_expired(queue, ary_clock_now(store)));
	*out = (struct ary_stats){
		.store = ary_store_id(store, NULL),
		.keys = keys - ary_min_u64(expired, keys),
		.logs = sum.segments,
		.log_bytes = sum.bytes,
		.live_bytes = sum.live_bytes,
		.stale_bytes = stale_bytes,
		.seq = atomic_load(&store->counters.seq),
		.keys_with_expiry = keys_with_expiry - expired,
		.index_bytes = ary_index_memory_bytes(store->index) +
			       ary_expiry_queue_memory_bytes(queue),
		.memory_limit_bytes = ary_memory_limit(),
		.memory_keys_bytes = atomic_load(&store->key_memory.bytes),
		.memory_keys_bytes_max = ary_key_memory_max(store),
		.reads = atomic_load(&store->counters.reads),
		.cold_reads = ary_read_pool_submitted(&store->read_pool),
		.sets = atomic_load(&store->counters.sets),
		.removes = atomic_load(&store->counters.removes),
		.expired = atomic_load(&store->counters.expired),
		.groups = atomic_load(&store->counters.groups),
		.syncs = atomic_load(&store->counters.syncs),
		.appended_bytes = atomic_load(&store->counters.appended_bytes),
		.compactions_done = atomic_load(&store->counters.compactions_done),
		.compactions_failed = atomic_load(&store->counters.compactions_failed),
		.compactions_cancelled = atomic_load(&store->counters.compactions_cancelled),
		.queue_bytes = ary_commit_queue_bytes(store),
		.disk_free_bytes = find_free_bytes(store),
		.disk_reserve_bytes = ary_space_reserve_bytes(store),
		.recovered_records = store->recovered_records,
		.recovered_torn_bytes = store->recovered_torn_bytes,
		.recovered_uncommitted = store->recovered_uncommitted,
		.recovery_ms = store->recovery_ms,
		.durability = store->options.durability,
		.read_only = atomic_load(&store->read_only),
		.is_history_overdue = ary_periodic_is_overdue(store),
		.disk_full = ary_space_level(store) == ARY_SPACE_FULL,
	};
	ary_archive_stats(store, out);
	ary_cache_stats(store, out);
	ary_mutex_lock(&store->fault_lock);
	out->fault = store->fault;
	ary_mutex_unlock(&store->fault_lock);
}

const struct ary_histogram *ary_store_sync_durations(const struct ary_store *store)
{
	return &store->counters.sync_durations;
}
