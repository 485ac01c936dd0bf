/* SPDX-License-Identifier: MIT */
#include "store/recovery/loader.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "store/core/apply.h"

/* The replaying thread fills chunks with changes, and the loader thread applies them to the index.
 * Waking a thread takes as long as applying a hundred changes. So each thread wakes the other only
 * if that one has WAKE_CHUNKS chunks to work on. */
enum { CHANGES_MAX = 1024, CHUNKS = 16, WAKE_CHUNKS = CHUNKS / 4 };

/* A chunk of queued index changes is full at CHANGES_MAX changes, or once its keys have this many
 * bytes. So all chunks together take a few MiB, and at most 1/256 of the memory limit. */
enum { KEY_BYTES = 256 * 1024, LIMIT_DIVISOR = 256 * CHUNKS };

/* One queued change of the index. The struct is kept smaller than an index entry, because another
 * thread applies it, so it must move between CPU caches. */
struct change {
	uint64_t seq;
	struct ary_location location;
	uint64_t expires_ms; /* 0: no TTL */
	/* where the key is in `keys` of its ary_load_chunk; no pointer, because that buffer may be
	 * reallocated */
	uint32_t key_offset;
	uint16_t key_size;
	bool remove;
};

_Static_assert((uint64_t)CHANGES_MAX *ARY_INDEX_KEY_BYTES_MAX <= UINT32_MAX,
	       "a chunk's keys are all within reach");
_Static_assert(ARY_INDEX_KEY_BYTES_MAX <= UINT16_MAX, "a key's size fits");

struct ary_load_chunk {
	struct ary_buf keys;
	size_t count;
	struct change changes[CHANGES_MAX];
};

static struct ary_bytes key_of(const struct ary_load_chunk *chunk, const struct change *change)
{
	return (struct ary_bytes){chunk->keys.data + change->key_offset, change->key_size};
}

/* Applies the puts of CHUNK from index FIRST up to the next removal, but at most
 * ARY_INDEX_PUTS_MAX. Sets *DONE_OUT to their number. */
static enum ary_status put_batch(struct ary_store *store, const struct ary_load_chunk *chunk,
				 size_t first, size_t *done_out)
{
	struct ary_index_put puts[ARY_INDEX_PUTS_MAX];
	size_t count = 0;
	for (size_t i = first; i < chunk->count && count < ARY_INDEX_PUTS_MAX; i++) {
		const struct change *change = &chunk->changes[i];
		if (change->remove)
			break;
		puts[count].key = key_of(chunk, change);
		puts[count].hash = ary_index_hash(store->index, puts[count].key);
		puts[count].entry = (struct ary_entry){.seq = change->seq,
						       .location = change->location,
						       .has_ttl = change->expires_ms != 0};
		if (change->expires_ms != 0)
			puts[count].entry.expiry = ary_clock_expiry(store, change->expires_ms,
								    ary_clock_local_ms(store));
		count++;
	}
	*done_out = count;
	return ary_apply_put_keys(store, puts, count);
}

/* Applies the changes of CHUNK to the index, and empties CHUNK. */
static enum ary_status apply(struct ary_loader *loader, struct ary_load_chunk *chunk)
{
	struct ary_store *store = loader->store;
	enum ary_status status = ARY_OK;
	size_t done = 1;
	for (size_t i = 0; status == ARY_OK && i < chunk->count; i += done) {
		status = put_batch(store, chunk, i, &done);
		if (done > 0)
			continue;
		ary_apply_remove_key(store, key_of(chunk, &chunk->changes[i]));
		done = 1;
	}
	ary_index_bulk_fit(store->index);
	ary_index_reclaim(store->index);
	atomic_store(&loader->index_bytes, ary_index_usage(store->index).held_bytes);
	chunk->count = 0;
	chunk->keys.size = 0;
	return status;
}

static void run(void *context)
{
	struct ary_loader *loader = context;
	ary_mutex_lock(&loader->lock);
	for (;;) {
		while (loader->applied == loader->published && !loader->stopping)
			ary_cond_wait(&loader->changed, &loader->lock);
		if (loader->stopping)
			break;
		struct ary_load_chunk *chunk = &loader->chunks[loader->applied % CHUNKS];
		enum ary_status status = loader->status;
		ary_mutex_unlock(&loader->lock);
		if (status == ARY_OK)
			status = apply(loader, chunk);
		ary_mutex_lock(&loader->lock);
		loader->status = status;
		loader->applied++;
		if (loader->published - loader->applied == loader->awaited)
			ary_cond_signal(&loader->changed);
	}
	ary_mutex_unlock(&loader->lock);
}

void ary_loader_start(struct ary_loader *loader, struct ary_store *store, bool threaded)
{
	*loader = (struct ary_loader){.store = store, .key_bytes = KEY_BYTES};
	if (ary_memory_limit() > 0)
		loader->key_bytes = ary_min_u64(KEY_BYTES, ary_memory_limit() / LIMIT_DIVISOR);
	if (!threaded)
		return;
	loader->chunks = ary_alloc(CHUNKS * sizeof(*loader->chunks));
	ary_mutex_init(&loader->lock);
	ary_cond_init(&loader->changed);
	loader->threaded = ary_thread_start(&loader->thread, "loader", run, loader, NULL) == ARY_OK;
	if (loader->threaded)
		return;
	/* If the thread cannot be started, the caller applies the changes, which takes longer. */
	ary_cond_release(&loader->changed);
	ary_mutex_release(&loader->lock);
}

/* Hands the filled chunks to the loader thread. Backpressure: if that thread then has more than
 * LEFT_MAX chunks to apply, waits until it has only LEFT. */
static enum ary_status publish(struct ary_loader *loader, uint64_t left_max, uint64_t left)
{
	ary_mutex_lock(&loader->lock);
	loader->published = loader->filled;
	ary_cond_signal(&loader->changed);
	loader->awaited = left;
	if (loader->published - loader->applied > left_max) {
		while (loader->published - loader->applied > left)
			ary_cond_wait(&loader->changed, &loader->lock);
	}
	enum ary_status status = loader->status;
	ary_mutex_unlock(&loader->lock);
	return status;
}

/* Applies CHUNK, which is full, or hands it to the loader thread. */
static enum ary_status submit_chunk(struct ary_loader *loader, struct ary_load_chunk *chunk)
{
	if (!loader->threaded)
		return apply(loader, chunk);
	loader->filled++;
	if (loader->filled % WAKE_CHUNKS != 0)
		return ARY_OK;
	/* Hand the filled chunks to the loader thread. The call waits until at least WAKE_CHUNKS
	 * chunks are free, so that many can be filled without another check. */
	return publish(loader, CHUNKS - WAKE_CHUNKS, CHUNKS / 2);
}

static struct ary_load_chunk *filling(const struct ary_loader *loader)
{
	return &loader->chunks[loader->filled % CHUNKS];
}

enum ary_status ary_loader_add(struct ary_loader *loader, struct ary_bytes key,
			       const struct ary_entry *entry)
{
	if (loader->chunks == NULL)
		loader->chunks = ary_alloc(sizeof(*loader->chunks));
	struct ary_load_chunk *chunk = filling(loader);
	struct change *change = &chunk->changes[chunk->count];
	change->key_offset = (uint32_t)chunk->keys.size;
	change->key_size = (uint16_t)key.size;
	change->remove = entry == NULL;
	if (entry != NULL) {
		change->seq = entry->seq;
		change->location = entry->location;
		change->expires_ms = entry->expiry.ms[ARY_CLOCK_STORE];
	}
	if (!ary_buf_append(&chunk->keys, key))
		return ARY_NO_MEMORY;
	chunk->count++;
	if (chunk->count < CHANGES_MAX && chunk->keys.size < loader->key_bytes)
		return ARY_OK;
	return submit_chunk(loader, chunk);
}

enum ary_status ary_loader_drain(struct ary_loader *loader)
{
	if (loader->chunks == NULL)
		return ARY_OK;
	if (!loader->threaded)
		return apply(loader, filling(loader));
	loader->filled++;
	return publish(loader, 0, 0);
}

void ary_loader_stop(struct ary_loader *loader)
{
	if (loader->threaded) {
		ary_mutex_lock(&loader->lock);
		loader->stopping = true;
		ary_cond_signal(&loader->changed);
		ary_mutex_unlock(&loader->lock);
		ary_thread_join(&loader->thread);
		ary_cond_release(&loader->changed);
		ary_mutex_release(&loader->lock);
	}
	for (size_t i = 0; loader->chunks != NULL && i < (loader->threaded ? CHUNKS : 1); i++)
		ary_buf_release(&loader->chunks[i].keys);
	free(loader->chunks);
}
