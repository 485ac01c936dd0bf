/* SPDX-License-Identifier: MIT */
/* The state of a cache, and the calls between the files of this folder. */
#ifndef ARY_STORE_CACHE_CACHE_PRIVATE_H
#define ARY_STORE_CACHE_CACHE_PRIVATE_H

#include "store/cache/cache.h"
#include "store/core/state.h"

/* SNAPSHOT is written only while the index has at most this fraction of the cache's size. */
enum { ARY_CACHE_SNAPSHOT_DIVISOR = 16 };

/* How full the cache is. */
struct ary_cache_usage {
	uint64_t size_bytes; /* `cache_bytes`, or less if the disk is too small for that */
	uint64_t live_bytes;
	uint64_t excess_bytes; /* how many of `live_bytes` must be evicted */
	uint64_t room_bytes;   /* by how much the log may grow */
};

struct ary_cache {
	struct ary_thread thread;
	_Atomic uint64_t evicted;
	_Atomic uint64_t waits;
	_Atomic bool is_stopped; /* set under `lock` */
	/* Guards the fields below, and `admitted_bytes` of each upload. Comes before the locks of
	 * the write queue and of the segment table. */
	struct ary_mutex lock;
	struct ary_cond work;	 /* the evictor has something to do */
	uint64_t capacity_bytes; /* how much of the disk the log has or can get */
	struct ary_cache_usage usage;
	uint64_t queued_bytes; /* `queue_bytes` of the admitted writes that `usage` may lack */
	/* The writes that are not admitted yet, oldest first, linked by `next`. */
	struct ary_write *waiting;
	struct ary_write **waiting_end;
	uint64_t uploading_bytes; /* the sum of `admitted_bytes` of all uploads */
	/* the one upload that goes on although `uploading_bytes` is at its limit, or NULL */
	const struct ary_upload *favoured;
};

/* ---- admission.c ---- */

/* The callbacks of the store; see struct ary_store_callbacks. */
bool ary_cache_admit(struct ary_store *store, struct ary_write *write);
void ary_cache_log_changed(struct ary_store *store);
void ary_cache_upload_closed(struct ary_upload *upload);

/* Measures `usage`, and admits the waiting writes that fit. */
void ary_cache_measure_locked(struct ary_store *store) ARY_REQUIRES(&store->cache->lock);

/* Whether a write waits for eviction or compaction. */
bool ary_cache_lacks_room_locked(const struct ary_store *store) ARY_REQUIRES(&store->cache->lock);

/* ---- evictor.c ---- */

/* The function of the thread `evictor`. CONTEXT is the store. */
void ary_cache_run_evictor(void *context);

/* Measures `capacity_bytes`. Called by the evictor, and before it starts. */
void ary_cache_measure_disk(struct ary_store *store);

#endif
