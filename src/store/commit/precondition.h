/* SPDX-License-Identifier: MIT */
/* Decides whether writes may happen, in two steps.
 *
 * 1. Before a write is queued: are its sizes and texts right, and may a batch consist of this?
 * 2. For the writes of a group, in their order: do the preconditions of each hold after the writes
 *    before it, and is there room for it? This also encodes the records of those that may happen.
 *
 * Threads: any for step 1, so that the commit thread has less to do. That thread for step 2. */
#ifndef ARY_STORE_COMMIT_PRECONDITION_H
#define ARY_STORE_COMMIT_PRECONDITION_H

#include "store/commit/append.h"
#include "store/core/state.h"

/* Checks all that does not depend on the state of the keys, and fills in the private fields that
 * the queue and the commit thread use. INVALID, TOO_LARGE, NO_MEMORY: the error of WRITE has the
 * text, and its `batch_failed` is set. */
ARY_MUST_CHECK enum ary_status ary_commit_validate(struct ary_store *store,
						   struct ary_write *write);

/* Decides WRITES, and fills in `status` and `error` of each. The records of those that are OK are
 * in APPEND and in the committer's group. */
void ary_commit_accept_writes(struct ary_store *store, struct ary_append *append,
			      struct ary_write *writes);

/* The write at POSITION has failed. FAILED_POSITION is that of struct ary_write. Threads: any. */
void ary_commit_note_failure(_Atomic uint64_t *failed_position, uint64_t position);

/* Whether STATUS of WRITE only says that its condition does not hold. Threads: any. */
bool ary_precondition_has_failed(const struct ary_write *write, enum ary_status status);

/* ---- The steps of a decision, for tests ----
 * They use no clock and no I/O. So the same writes in the same order are always decided the
 * same. */

/* What a key holds at some point in the order of writes. */
struct ary_key_state {
	bool exists;
	uint64_t seq; /* 0 if it does not exist */
};

/* Returns the state of WRITE's key at NOW_MS, after the group's writes so far. An expired value
 * does not exist, whether or not an Expire record is written for it. */
struct ary_key_state ary_precondition_key_state(struct ary_store *store,
						const struct ary_write *write, uint64_t now_ms);

/* Whether WRITE may happen if its key is in state STATE (RFC 9110 section 13.2.2: If-Match first,
 * then If-None-Match). OK. CONFLICT: a precondition does not hold. NOT_FOUND: an unconditional
 * remove of a missing key. */
enum ary_status ary_precondition_check(const struct ary_write *write, struct ary_key_state state);

/* Returns the write that ends a restore of lines without seqs. It jumps past SOURCE_SEQ, which is
 * not 0. Readers of the past find a jump by the change after it, so this write is stored although
 * it changes no value: it removes ARY_PLACEMENT_KEY on the condition that the key is missing. */
struct ary_write ary_commit_restore_marker(uint64_t source_seq);
bool ary_commit_is_restore_marker(const struct ary_write *write);

#endif
