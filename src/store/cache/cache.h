/* SPDX-License-Identifier: MIT */
/* A store that is a cache (`cache_bytes` in struct ary_store_options): CLOCK eviction, and
 * admission control that bounds the size of the directory.
 *
 * The thread `evictor` (evictor.c) removes the values that the hand chooses (hand.h) while the live
 * bytes exceed the size. Compaction then frees their space. A write waits while the log has no room
 * for it (admission.c). The file CACHE marks the store (marker.h).
 *
 * Invariants:
 * - An eviction is an ordinary removal, conditional on the seq that the hand saw.
 * - Writes never take the directory, without its history, beyond 1.5 times the size plus 64 MiB.
 * - A waiting write gets NO_SPACE only if nothing could be freed for `stall_ms`.
 *
 * All functions do nothing in a store that is not a cache.
 * Threads: any for ary_cache_note_read and ary_cache_stats. The thread that opens or closes the
 * store calls the others. */
#ifndef ARY_STORE_CACHE_CACHE_H
#define ARY_STORE_CACHE_CACHE_H

#include "store/store.h"

struct ary_cache;

/* Notes that a client has read KEY, which protects the value from eviction for a while. Does no
 * I/O, and takes the lock of one stripe of the index. */
void ary_cache_note_read(struct ary_store *store, struct ary_bytes key);

/* Sets `cache` and the callbacks for admission control in STORE, which is not open yet. */
void ary_cache_create(struct ary_store *store);

/* Takes CACHE (NULL is fine). Its thread must have ended. */
void ary_cache_destroy(struct ary_cache *cache);

/* Begins to evict. The commit thread must be running. */
ARY_MUST_CHECK enum ary_status ary_cache_start(struct ary_store *store, struct ary_error *err);

/* Ends eviction and admission control, and answers the waiting writes with SHUTDOWN. A server calls
 * this before it waits for its last writes. May be called again. */
void ary_cache_stop(struct ary_store *store);

/* Admits the waiting writes that store no value, whatever the room. Answers the other waiting
 * writes with ERR; they go on waiting if ERR is NULL. STORE must be a cache. */
void ary_cache_flush(struct ary_store *store, const struct ary_error *err);

/* Fills the fields of OUT that describe a cache. */
void ary_cache_stats(struct ary_store *store, struct ary_stats *out);

#endif
