/* SPDX-License-Identifier: MIT */
/* The keys that have changed after a moment, and what they had at that moment.
 *
 * Threads: one at a time. Memory: about 85 bytes for each key, and twice its own bytes. If there
 * are more than `max` keys, or than half of `budget` covers, only the first of them in their order
 * are collected. The caller then goes on from the others. */
#ifndef ARY_STORE_HISTORY_CHANGED_KEYS_H
#define ARY_STORE_HISTORY_CHANGED_KEYS_H

#include "base/budget.h"
#include "base/prefix_set.h"
#include "index/index.h"
#include "store/history/sources.h"

struct ary_changed_keys {
	/* Set by the caller. */
	struct ary_bytes prefix;	 /* borrowed */
	const struct ary_prefixes *only; /* borrowed; NULL: all keys */
	uint64_t max;
	struct ary_budget *budget; /* borrowed; NULL: no limit */
	/* What the keys need of the budget, and what is taken until the release. */
	uint64_t bytes;
	uint64_t taken_bytes;
	/* The last change of each key, with its place. A removal has a place of size 0. */
	struct ary_index *now;
	/* The last change of each of them up to the moment. A key that is missing had none. */
	struct ary_index *then;
	struct ary_buf from; /* only keys from here on; empty: from the first */
	struct ary_buf to;   /* and before this one, the first that was left out; empty:
					  * all */
};

/* Empties KEYS, and lets the next collection begin at `to`. Fails as ary_random. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_begin(struct ary_changed_keys *keys,
						      struct ary_env *env, struct ary_error *err);

/* Adds the keys of changes in FILES from seq FIRST to LAST. BUSY: others use the budget.
 * CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_add(struct ary_changed_keys *keys,
						    struct ary_history_files *files, uint64_t first,
						    uint64_t last, struct ary_error *err);

/* Finds what the keys had after the change SEQ. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_find_old(struct ary_changed_keys *keys,
							 struct ary_history_files *files,
							 uint64_t seq, struct ary_error *err);

/* Replaces KEY (empty: before the first) by the next one. NOT_FOUND: there is none. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_next(struct ary_changed_keys *keys,
						     struct ary_buf *key, struct ary_entry *now_out,
						     struct ary_error *err);

void ary_changed_keys_release(struct ary_changed_keys *keys);

#endif
