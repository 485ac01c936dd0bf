/* SPDX-License-Identifier: MIT */
/* Updates the index with the records that are read during log replay, in chunks. For a large log
 * this is a producer-consumer pipeline: the caller keeps reading records while a loader thread
 * applies them. The two overlap well, so together they take little more time than either alone.
 *
 * Threads: the thread that opens the store calls the functions. Between ary_loader_start and
 * ary_loader_drain, only the loader may use the index and the counters of stale bytes, and the
 * segment table must not change.
 * Limits: 16 chunks. A chunk has up to 1024 changes, or fewer if their keys are long. */
#ifndef ARY_STORE_RECOVERY_LOADER_H
#define ARY_STORE_RECOVERY_LOADER_H

#include "store/core/state.h"

struct ary_load_chunk;

struct ary_loader {
	struct ary_store *store;
	bool threaded;
	uint64_t key_bytes;	       /* a chunk is full once its keys have this many bytes */
	struct ary_load_chunk *chunks; /* a ring buffer; may be NULL until the first change */
	/* how many chunks have been filled so far; also the number of the chunk being filled */
	uint64_t filled;
	_Atomic uint64_t index_bytes; /* what the index held after the last applied chunk */
	struct ary_thread thread;
	/* Used only if `threaded`: */
	struct ary_mutex lock;
	struct ary_cond changed; /* signals a change of the fields below, which `lock` guards */
	uint64_t published;	 /* number of `chunks` handed to the loader thread so far */
	uint64_t applied;
	/* The loader thread wakes the thread that fills the chunks when only this many chunks are
	 * left to apply. */
	uint64_t awaited;
	bool stopping;
	enum ary_status status; /* the first failure; nothing is applied after it */
};

/* Begins loading into the index of STORE, which must be between ary_index_bulk_begin and
 * ary_index_bulk_end. THREADED: apply the changes on a separate thread, if one can be started. */
void ary_loader_start(struct ary_loader *loader, struct ary_store *store, bool threaded);

/* Puts ENTRY under KEY (copied), or removes KEY if ENTRY is NULL. The expiry time is taken from
 * `expiry.ms[ARY_CLOCK_STORE]` of ENTRY; 0: no TTL. The change is applied at some time before
 * ary_loader_drain returns. NO_MEMORY if this change or an earlier one could not be applied. */
ARY_MUST_CHECK enum ary_status ary_loader_add(struct ary_loader *loader, struct ary_bytes key,
					      const struct ary_entry *entry);

/* Waits until all changes are applied. NO_MEMORY if some could not be applied. */
ARY_MUST_CHECK enum ary_status ary_loader_drain(struct ary_loader *loader);

/* Stops the thread and frees all memory. Changes since the last ary_loader_drain may be lost. */
void ary_loader_stop(struct ary_loader *loader);

#endif
