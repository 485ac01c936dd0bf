/* SPDX-License-Identifier: MIT */
/* Validation and preconditions (compare-and-swap): accepts or refuses writes, in two steps.
 *
 * 1. Before a write is queued: are its sizes and attributes valid, and is a batch well-formed?
 * 2. For each write of a group, in order: do its preconditions hold after the writes before it, and
 *    is there disk space? This step also encodes the records of the accepted writes.
 *
 * Threads: any for step 1, so that the commit thread has less to do. The commit thread for step
 * 2. */
#ifndef ARY_STORE_COMMIT_PRECONDITION_H
#define ARY_STORE_COMMIT_PRECONDITION_H

#include "change/restoring.h"
#include "store/commit/append.h"
#include "store/core/state.h"

/* Runs the checks of WRITE that do not depend on the stored keys. Fills in the private fields that
 * the queue and the commit thread use. Fails with INVALID, TOO_LARGE or NO_MEMORY, and then sets
 * `error` and `batch_failed` of WRITE. */
ARY_MUST_CHECK enum ary_status ary_commit_validate(struct ary_store *store,
						   struct ary_write *write);

/* Accepts or refuses each of WRITES, and fills in its `status` and `error`. An accepted write is
 * encoded into APPEND, and added to the committer's pending writes. */
void ary_commit_accept_writes(struct ary_store *store, struct ary_append *append,
			      struct ary_write *writes);

/* Notes that the write at POSITION of a pipeline of ordered writes has failed. Lowers
 * *FAILED_POSITION (see struct ary_write) to POSITION, so that later writes are cancelled. Threads:
 * any. */
void ary_commit_note_failure(_Atomic uint64_t *failed_position, uint64_t position);

/* Whether STATUS, the result of WRITE, only means that its precondition did not hold. Threads:
 * any. */
bool ary_precondition_has_failed(const struct ary_write *write, enum ary_status status);

/* ---- Evaluating preconditions; exported for tests ----
 * These functions do no I/O, and do not read the wall clock. So the same writes in the same order
 * have the same results, unless a TTL elapses on the monotonic clock. */

/* The state of a key, as a precondition sees it. */
struct ary_key_state {
	bool exists;
	uint64_t seq; /* of its value; 0 if the key does not exist */
};

/* Returns the state of WRITE's key at NOW_MS, after the group's writes so far. An expired value
 * does not exist, whether or not an Expire record is written for it. */
struct ary_key_state ary_precondition_key_state(struct ary_store *store,
						const struct ary_write *write, uint64_t now_ms);

/* Evaluates the preconditions of WRITE against STATE, the state of its key (RFC 9110 section
 * 13.2.2: If-Match first, then If-None-Match). CONFLICT if a precondition does not hold. NOT_FOUND
 * if they hold, but WRITE removes a missing key. */
enum ary_status ary_precondition_check(const struct ary_write *write, struct ary_key_state state);

/* Returns the marker write, which ends the restore of a backup whose lines have no seqs. The marker
 * makes the store's seq jump beyond SOURCE_SEQ, which must not be 0. It changes no value: it is a
 * removal of ARY_PLACEMENT_KEY, with the precondition that this key is missing. Its record is
 * stored all the same, because history queries find a seq jump only by the change that follows
 * it. */
struct ary_write ary_commit_restore_marker(uint64_t source_seq);
bool ary_commit_is_restore_marker(const struct ary_write *write);

/* Whether WRITE may use the disk reserve. Removals may, and so may the steps of a migration: a
 * shard with a full disk must be able to give a prefix away. So may the restore flag, which
 * precedes the placement map of a restored shard. */
static inline bool ary_commit_uses_reserve(const struct ary_store *store,
					   const struct ary_write *write)
{
	return write->op == ARY_WRITE_REMOVE || write->step != NULL ||
	       ary_restoring_is_flag(write->key, write->value) ||
	       store->committer.is_enabling_sharding;
}

#endif
