/* SPDX-License-Identifier: MIT */
/* Admission control: a write enters the commit queue only if the log has room for it. Other writes
 * wait here, in their order.
 *
 * The directory may have 1.5 times the cache's size, plus 64 MiB. The log gets what is left of the
 * first term after the output of a merge, SNAPSHOT and the next SNAPSHOT, and SLACK_BYTES of the
 * second term. The rest is for the one write that is admitted into the last bytes of room, and for
 * the copy that a merge makes of it.
 *
 * Eviction also keeps the memory of the keys within its limit. Writes may use the margin meanwhile.
 *
 * The parts of an unfinished upload cannot be evicted. If uploads filled the cache together, none
 * could finish. So beyond half of the size, only one upload goes on at a time. */
#include "base/memory/memory.h"
#include "base/number.h"
#include "log/json_string.h"
#include "store/cache/cache_private.h"
#include "store/commit/commit.h"
#include "store/commit/precondition.h"
#include "store/compaction/compactor.h"

static const uint64_t SLACK_BYTES = UINT64_C(8) << 20;

/* A merge of several segments may write this fraction of the cache's size. */
enum { MERGE_DIVISOR = 4 };

/* Returns how large the log may be in a cache of SIZE_BYTES. */
static uint64_t log_bytes_max_locked(struct ary_store *store, uint64_t size_bytes)
	ARY_REQUIRES(&store->cache->lock)
{
	const struct ary_store_options *options = &store->options;
	uint64_t merge_bytes =
		ary_min_u64(ary_max_u64(options->merge_bytes_max, options->rotate_bytes),
			    size_bytes / MERGE_DIVISOR);
	uint64_t snapshot_bytes = ary_min_u64(ary_index_memory_bytes(store->index),
					      size_bytes / ARY_CACHE_SNAPSHOT_DIVISOR);
	uint64_t all_bytes = ary_min_u64(size_bytes + size_bytes / 2 + SLACK_BYTES,
					 store->cache->capacity_bytes);
	return ary_less_u64(all_bytes, merge_bytes + 2 * snapshot_bytes);
}

/* Whether the commit queue and the log have room for WRITE. The size of its record is not known
 * yet, so each byte counts as a JSON escape. A write that is alone needs only one byte of room. */
static bool fits_locked(const struct ary_store *store, const struct ary_write *write)
	ARY_REQUIRES(&store->cache->lock)
{
	const struct ary_cache *cache = store->cache;
	uint64_t bytes = cache->queued_bytes + write->queue_bytes;
	if (cache->queued_bytes == 0)
		return cache->usage.room_bytes > 0;
	return bytes <= ary_memory_fit(ARY_MEMORY_CACHE_QUEUE, store->options.queue_bytes_max) &&
	       bytes * ARY_JSON_ESCAPE_BYTES_MAX <= cache->usage.room_bytes;
}

static bool are_uploads_full(const struct ary_cache *cache)
{
	return cache->uploading_bytes >= cache->usage.size_bytes / 2;
}

/* Whether WRITE is a part that must wait until another upload has ended. */
static bool must_yield(const struct ary_cache *cache, const struct ary_write *write)
{
	return write->op == ARY_WRITE_PART && cache->favoured != NULL &&
	       cache->favoured != write->upload && are_uploads_full(cache);
}

static void end_upload(struct ary_cache *cache, struct ary_upload *upload)
{
	cache->uploading_bytes -= upload->admitted_bytes;
	upload->admitted_bytes = 0;
	if (cache->favoured == upload)
		cache->favoured = NULL;
}

/* Takes the write at *AT off the waiting list, and returns it. */
static struct ary_write *take(struct ary_cache *cache, struct ary_write **at)
{
	struct ary_write *write = *at;
	*at = write->next;
	if (*at == NULL)
		cache->waiting_end = at;
	return write;
}

static void enqueue_locked(struct ary_store *store, struct ary_write *write)
	ARY_REQUIRES(&store->cache->lock)
{
	struct ary_cache *cache = store->cache;
	if (write->op == ARY_WRITE_PART) {
		if (are_uploads_full(cache))
			cache->favoured = write->upload;
		write->upload->admitted_bytes += write->value.size;
		cache->uploading_bytes += write->value.size;
	} else if (write->upload != NULL) {
		end_upload(cache, write->upload);
	}
	cache->queued_bytes += write->queue_bytes;
	ary_commit_enqueue(store, write);
}

/* Each search begins at the oldest write, because the end of an upload releases earlier parts, and
 * the parts of one upload must keep their order. */
static void admit_waiting_locked(struct ary_store *store) ARY_REQUIRES(&store->cache->lock)
{
	struct ary_cache *cache = store->cache;
	for (;;) {
		struct ary_write **at = &cache->waiting;
		while (*at != NULL && must_yield(cache, *at))
			at = &(*at)->next;
		if (*at == NULL || !fits_locked(store, *at))
			return;
		enqueue_locked(store, take(cache, at));
	}
}

bool ary_cache_lacks_room_locked(const struct ary_store *store)
{
	return store->cache->waiting != NULL && store->cache->usage.room_bytes == 0;
}

/* Adds the limit of the keys' MEMORY to USAGE. */
static void fit_memory(const struct ary_key_memory *memory, struct ary_cache_usage *usage)
{
	uint64_t bytes = atomic_load(&memory->bytes);
	uint64_t limit_bytes = ary_memory_limit();
	uint64_t bytes_max = ary_budgets_keys_bytes(limit_bytes);
	uint64_t room = ary_less_u64(bytes_max + ary_budgets_margin_bytes(limit_bytes), bytes);
	/* A key takes less memory than its write's `queue_bytes`; see fits_locked. */
	if (room < usage->room_bytes / ARY_JSON_ESCAPE_BYTES_MAX)
		usage->room_bytes = room * ARY_JSON_ESCAPE_BYTES_MAX;
	if (bytes > bytes_max)
		usage->excess_bytes = ary_max_u64(usage->excess_bytes, (usage->live_bytes / bytes +
									1) * (bytes - bytes_max));
}

void ary_cache_measure_locked(struct ary_store *store)
{
	struct ary_cache *cache = store->cache;
	/* The queue comes first: a write leaves it only after the log has grown. */
	cache->queued_bytes = ary_commit_queue_bytes(store);
	const struct ary_segment_table_sum sum = ary_segment_table_sum(&store->segments);
	uint64_t size_bytes =
		ary_min_u64(store->options.cache_bytes, cache->capacity_bytes / 3 * 2);
	/* Evicting a short value appends a tombstone of about its size. */
	uint64_t excess_bytes = ary_less_u64(sum.live_bytes, size_bytes);
	cache->usage = (struct ary_cache_usage){
		.size_bytes = size_bytes,
		.live_bytes = sum.live_bytes,
		.excess_bytes = excess_bytes,
		.room_bytes = ary_less_u64(log_bytes_max_locked(store, size_bytes),
					   sum.bytes + sum.replaced_bytes + excess_bytes),
	};
	ary_compactor_constrain(store, size_bytes / MERGE_DIVISOR,
				cache->usage.room_bytes == 0 ? ARY_SPACE_FULL : ARY_SPACE_AMPLE);
	fit_memory(&store->key_memory, &cache->usage);
	admit_waiting_locked(store);
}

bool ary_cache_admit(struct ary_store *store, struct ary_write *write)
{
	struct ary_cache *cache = store->cache;
	ary_mutex_lock(&store->cache->lock);
	bool is_taken = !atomic_load(&cache->is_stopped);
	if (is_taken) {
		write->next = NULL;
		*cache->waiting_end = write;
		cache->waiting_end = &write->next;
		admit_waiting_locked(store);
		if (cache->waiting_end == &write->next)
			atomic_fetch_add(&cache->waits, 1);
		if (ary_cache_lacks_room_locked(store))
			ary_cond_signal(&cache->work);
	}
	ary_mutex_unlock(&store->cache->lock);
	return is_taken;
}

void ary_cache_log_changed(struct ary_store *store)
{
	struct ary_cache *cache = store->cache;
	ary_mutex_lock(&store->cache->lock);
	ary_cache_measure_locked(store);
	if (cache->usage.excess_bytes > 0 || ary_cache_lacks_room_locked(store))
		ary_cond_signal(&cache->work);
	ary_mutex_unlock(&store->cache->lock);
}

void ary_cache_upload_closed(struct ary_upload *upload)
{
	struct ary_store *store = upload->store;
	ary_mutex_lock(&store->cache->lock);
	end_upload(store->cache, upload);
	admit_waiting_locked(store);
	ary_mutex_unlock(&store->cache->lock);
}

static bool stores_value(const struct ary_write *write)
{
	while (write != NULL && write->op != ARY_WRITE_SET && write->op != ARY_WRITE_PART)
		write = write->batch_next;
	return write != NULL;
}

void ary_cache_flush(struct ary_store *store, const struct ary_error *err)
{
	struct ary_cache *cache = store->cache;
	struct ary_write *refused = NULL;
	struct ary_write **refused_end = &refused;
	bool keeps_pipelines = false; /* a write of a pipeline may not overtake an earlier one */
	ary_mutex_lock(&store->cache->lock);
	for (struct ary_write **at = &cache->waiting; *at != NULL;) {
		struct ary_write *write = *at;
		bool is_in_pipeline = write->failed_position != NULL;
		if (!stores_value(write) && !(is_in_pipeline && keeps_pipelines)) {
			enqueue_locked(store, take(cache, at));
		} else if (err == NULL) {
			keeps_pipelines = keeps_pipelines || is_in_pipeline;
			at = &write->next;
		} else {
			if (is_in_pipeline)
				ary_commit_note_failure(write->failed_position, write->position);
			*refused_end = take(cache, at);
			refused_end = &write->next;
		}
	}
	*refused_end = NULL;
	ary_mutex_unlock(&store->cache->lock);
	while (refused != NULL) {
		struct ary_write *write = refused;
		refused = write->next;
		write->status = err->status;
		write->error = *err;
		write->done(write);
	}
}
