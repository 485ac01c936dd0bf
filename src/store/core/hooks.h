/* SPDX-License-Identifier: MIT */
/* The only functions that a lower folder of the store calls in a higher one. They all run inside
 * the group commit, between steps whose order matters for durability. They are plain calls, because
 * each has one implementation. A feature that only needs a notification belongs in struct
 * ary_store_callbacks instead.
 *
 * Threads: the commit thread's; also open before that thread runs, and close after it. */
#ifndef ARY_STORE_CORE_HOOKS_H
#define ARY_STORE_CORE_HOOKS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "log/record.h"

struct ary_append;
struct ary_store;
struct ary_upload;
struct ary_write;

/* ---- Defined in store/raftlog ----
 * In a replicated store, the log is also the Raft log. So each group gets Raft's own records, and
 * must reach a quorum after it is written and before it goes into the index. */

/* Whether the active log has no uncommitted records. */
bool ary_raft_log_is_committed(const struct ary_store *store);

/* Adds RECORD, the first one of a log, with the present term. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_raft_log_put_first_line(struct ary_store *store,
							   struct ary_append *append,
							   struct ary_record *record);

/* Adds the Mark that comes before the data of a group. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_raft_log_put_mark(struct ary_store *store,
						     struct ary_append *append);

/* Makes the next start count the records as committed that are in the index now. On a full disk it
 * may do so only when it hears it again. */
ARY_MUST_CHECK enum ary_status ary_raft_log_persist_commit(struct ary_store *store,
							   struct ary_error *err);

/* Does what ary_append_commit does: stores a group of this machine, and waits until it is
 * committed. UNCERTAIN: another machine leads, and nobody knows what will become of the group. */
ARY_MUST_CHECK enum ary_status ary_raft_log_commit_group(struct ary_store *store,
							 struct ary_append *append,
							 struct ary_error *err);

/* Nobody knows what will become of a group with records of UPLOAD. Keeps its parts until these
 * records are committed, or a new term begins. */
void ary_raft_log_keep_upload(struct ary_store *store, struct ary_upload *upload);

/* An upload of this machine, whose first part has SEQ, will never be named. The others hear it with
 * the next group. */
void ary_raft_log_queue_drop(struct ary_store *store, uint64_t seq);

/* Adds the Drop records that are due. They stay due until the group is stored. */
void ary_raft_log_put_drops(struct ary_store *store, struct ary_append *append);
void ary_raft_log_clear_drops(struct ary_store *store);

/* ---- Defined in store/placement ----
 * Whether this shard owns a key is a precondition of a write, and an earlier write of the same
 * group may change the answer. A new placement table must become visible with its group. */

/* Turns on sharding, if the first migration step among WRITES allows that. WRITES may have no step.
 * NOT_LEADER: this node may no longer write. */
ARY_MUST_CHECK enum ary_status ary_placements_bootstrap_for(struct ary_store *store,
							    const struct ary_write *writes,
							    struct ary_error *err);

/* Whether WRITE may happen after the writes of the group so far.
 * MOVING: its key lives elsewhere, or is about to, or the write belongs to an earlier move.
 * UNPLACED. DENIED: it would change the places, and is no step.
 * CONFLICT: this step is not possible now. If `seq` of WRITE is not 0, the copy lacks changes up to
 * that one. */
ARY_MUST_CHECK enum ary_status ary_placements_check_write(struct ary_store *store,
							  struct ary_write *write,
							  struct ary_error *err);

/* Gives WRITE, a step that is allowed, its value. It borrows until the next step. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_fill_step(struct ary_store *store,
							struct ary_write *write,
							struct ary_error *err);

/* WRITE is in the group, with the last seq of the store. */
void ary_placements_note_write(struct ary_store *store, const struct ary_write *write);

/* A group begins. The steps of the one before it have counted, or have failed. */
void ary_placements_begin_group(struct ary_store *store);

/* The group is stored, and readers are about to see it. */
void ary_placements_apply(struct ary_store *store);

#endif
