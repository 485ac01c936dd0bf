/* SPDX-License-Identifier: MIT */
/* Applies the records that a replay reads to the index, in chunks. If there is much to read, a
 * thread of its own does that while the caller reads on. Reading and applying wait for memory in
 * different ways, so that both together take little more time than one of them.
 *
 * Threads: open's thread calls the functions. Between ary_loader_start and ary_loader_drain, only
 * the loader may use the index and the counters of stale bytes, and the table of logs must not
 * change.
 * Limits: 16 chunks. A chunk has up to 1024 changes, or fewer if their keys reach 256 KiB. */
#ifndef ARY_STORE_RECOVERY_LOADER_H
#define ARY_STORE_RECOVERY_LOADER_H

#include "store/core/state.h"

struct ary_load_chunk;

struct ary_loader {
	struct ary_store *store;
	bool threaded;
	struct ary_load_chunk *chunks; /* a ring; may be NULL until there is a change */
	uint64_t filled;	       /* chunks so far; the next one is being filled */
	struct ary_thread thread;
	/* Used only if `threaded`: */
	struct ary_mutex lock;
	struct ary_cond changed; /* for the fields below, which `lock` guards */
	uint64_t published;	 /* chunks that the thread may apply */
	uint64_t applied;
	uint64_t awaited; /* the caller is woken when this many are left to apply */
	bool stopping;
	enum ary_status status; /* of the first failure; nothing is applied after it */
};

/* Begins loading into STORE's index, which must be between ary_index_bulk_begin and its end.
 * THREADED: apply the changes on a separate thread, if one can be
 * started. */
void ary_loader_start(struct ary_loader *loader, struct ary_store *store, bool threaded);

/* Puts ENTRY under KEY (copied), or removes KEY if ENTRY is NULL. Of a TTL only the expiry by
 * the store's time counts; 0: none. The change is made at some time before ary_loader_drain
 * returns. NO_MEMORY: this change or an earlier one could not be made. */
ARY_MUST_CHECK enum ary_status ary_loader_add(struct ary_loader *loader, struct ary_bytes key,
					      const struct ary_entry *entry);

/* Waits until all changes are made. NO_MEMORY: not all of them could be made. */
ARY_MUST_CHECK enum ary_status ary_loader_drain(struct ary_loader *loader);

/* Ends the thread and frees all memory. Changes since the last ary_loader_drain may be lost. */
void ary_loader_stop(struct ary_loader *loader);

#endif
