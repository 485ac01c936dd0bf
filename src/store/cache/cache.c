/* SPDX-License-Identifier: MIT */
#include "store/cache/cache.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "store/cache/cache_private.h"

void ary_cache_note_read(struct ary_store *store, struct ary_bytes key)
{
	if (store->cache != NULL)
		(void)ary_index_swap_referenced(store->index, key, true);
}

void ary_cache_create(struct ary_store *store)
{
	struct ary_store_options *options = &store->options;
	if (options->cache_bytes == 0)
		return;
	ARY_CHECK(options->replicator == NULL);
	struct ary_cache *cache = ARY_NEW(struct ary_cache);
	ary_mutex_init(&cache->lock);
	ary_cond_init(&cache->work);
	cache->capacity_bytes = UINT64_MAX;
	cache->waiting_end = &cache->waiting;
	options->snapshot_index_bytes_max = options->cache_bytes / ARY_CACHE_SNAPSHOT_DIVISOR;
	store->callbacks.admit = ary_cache_admit;
	store->callbacks.log_changed = ary_cache_log_changed;
	store->callbacks.upload_closed = ary_cache_upload_closed;
	store->cache = cache;
}

void ary_cache_destroy(struct ary_cache *cache)
{
	if (cache == NULL)
		return;
	ary_mutex_release(&cache->lock);
	ary_cond_release(&cache->work);
	free(cache);
}

enum ary_status ary_cache_start(struct ary_store *store, struct ary_error *err)
{
	struct ary_cache *cache = store->cache;
	if (cache == NULL)
		return ARY_OK;
	ary_cache_measure_disk(store);
	ary_mutex_lock(&store->cache->lock);
	ary_cache_measure_locked(store);
	uint64_t size_bytes = cache->usage.size_bytes;
	ary_mutex_unlock(&store->cache->lock);
	if (size_bytes < store->options.cache_bytes)
		ary_diag(ARY_DIAG_WARN, "cache_exceeds_disk",
			 "usable_bytes=%" PRIu64
			 " hint=\"the disk has no room for 1.5 times --cache-bytes, so values are "
			 "evicted sooner; free some space, or lower --cache-bytes\"",
			 size_bytes);
	return ary_thread_start(&cache->thread, "evictor", ary_cache_run_evictor, store, err);
}

void ary_cache_stop(struct ary_store *store)
{
	struct ary_cache *cache = store->cache;
	struct ary_error err;
	if (cache == NULL)
		return;
	ary_mutex_lock(&cache->lock);
	atomic_store(&cache->is_stopped, true);
	ary_cond_signal(&cache->work);
	ary_mutex_unlock(&cache->lock);
	ary_thread_join(&cache->thread);
	(void)ary_fail(&err, ARY_SHUTDOWN, "the store is closing");
	ary_cache_flush(store, &err);
}

void ary_cache_stats(struct ary_store *store, struct ary_stats *out)
{
	if (store->cache == NULL)
		return;
	out->cache_bytes = store->options.cache_bytes;
	out->evicted = atomic_load(&store->cache->evicted);
	out->cache_waits = atomic_load(&store->cache->waits);
}
