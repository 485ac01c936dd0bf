/* SPDX-License-Identifier: MIT */
/* Collects the keys that have changed after a point in time, and finds the version that each had at
 * that point.
 *
 * The keys are collected in ranges, in byte order. A range ends at `max` keys, at `bytes_max`, or
 * where more keys would leave less than half of the memory `budget` free, but not before
 * `bytes_min`. The caller then collects the next range.
 *
 * Threads: one at a time. Memory: about 85 bytes for each key, plus twice its length. */
#ifndef ARY_STORE_HISTORY_CHANGED_KEYS_H
#define ARY_STORE_HISTORY_CHANGED_KEYS_H

#include "base/budget.h"
#include "base/prefix_set.h"
#include "index/index.h"
#include "store/history/lookup.h"

struct ary_changed_keys {
	/* Set by the caller. */
	struct ary_history_keys wanted;
	const struct ary_prefixes *except; /* the keys to skip; borrowed; NULL: none */
	uint64_t max;
	uint64_t bytes_max;	   /* of `bytes`; must have room for a key; 0: no limit */
	struct ary_budget *budget; /* memory budget; borrowed; NULL: no limit */
	uint64_t bytes_min;	   /* allowed without `budget`; room for a key, or 0 */
	/* `bytes`: the memory that the keys need. `taken_bytes`: the amount taken from `budget`,
	 * until ary_changed_keys_release returns it. */
	uint64_t bytes;
	uint64_t taken_bytes;
	/* The last change of each key, with its location. A tombstone has a location of size 0. */
	struct ary_index *now;
	/* The last change of each key up to the queried point in time. A key that is missing here
	 * had no change until then. */
	struct ary_index *then;
	struct ary_buf from; /* first key of the range, inclusive; empty: no lower bound */
	/* the first key that did not fit, which ends the range; empty: no upper bound */
	struct ary_buf to;
	struct ary_buf next_set; /* the first key from `to` on that may have a value; empty: none */
	struct ary_buf deferred; /* the first key that must be visited again; empty: none */
};

/* Empties KEYS, to collect the next range of changed keys. That range begins at `to`, where the
 * previous range ended. Fails only if ary_random fails. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_begin(struct ary_changed_keys *keys,
						      struct ary_env *env, struct ary_error *err);

/* Adds the keys of all changes in FILES with seqs from FIRST to LAST. BUSY if other requests use up
 * the memory budget, and `bytes_min` is 0. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_add(struct ary_changed_keys *keys,
						    struct ary_history_files *files, uint64_t first,
						    uint64_t last, struct ary_error *err);

/* Adds the keys whose value in FILES has expired, but has no Expire record in FILES. A read-only
 * store writes none. Fails as ary_changed_keys_add. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_add_expired(struct ary_changed_keys *keys,
							    struct ary_history_files *files,
							    struct ary_error *err);

/* Finds the version that each key in KEYS had at revision SEQ, and stores it in `keys->then`. Fails
 * with CORRUPT, IO, NO_MEMORY or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_find_old(struct ary_changed_keys *keys,
							 struct ary_history_files *files,
							 uint64_t seq, struct ary_error *err);

/* Replaces KEY by the next key in KEYS, or by the first key if KEY is empty. Sets *NOW_OUT to that
 * key's last change. Returns NOT_FOUND after the last key. May fail with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_next(struct ary_changed_keys *keys,
						     struct ary_buf *key, struct ary_entry *now_out,
						     struct ary_error *err);

/* Notes that KEY must be visited again, after ary_changed_keys_rewind. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_defer(struct ary_changed_keys *keys,
						      const struct ary_buf *key,
						      struct ary_error *err);

/* Defers the deleted keys that follow this range. Sets *HAS_MORE_OUT to whether any later key may
 * have a value. If so, the next range begins at that key. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_changed_keys_skip_deleted(struct ary_changed_keys *keys,
							     bool *has_more_out,
							     struct ary_error *err);

/* Goes back to `deferred`, which must not be empty. True: that key is not before this range, so
 * visit this range again. False: the next range begins at that key. */
bool ary_changed_keys_rewind(struct ary_changed_keys *keys);

void ary_changed_keys_release(struct ary_changed_keys *keys);

#endif
