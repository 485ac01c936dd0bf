/* SPDX-License-Identifier: MIT */
/* The upcalls of the store: the only functions that a lower layer (folder) calls in a higher one.
 * They all run on the write path, between steps whose order matters for durability. They are plain
 * calls, not function pointers, because each has one implementation. A feature that only needs a
 * notification belongs in struct ary_store_callbacks instead.
 *
 * Threads: the commit thread. While it does not run: the thread that opens or closes the store. */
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

/* Whether the active segment has no uncommitted records. */
bool ary_raft_log_is_committed(const struct ary_store *store);

/* Adds RECORD, the first record of a segment, to APPEND, and sets its Raft term. Fails as
 * ary_append_line does. */
ARY_MUST_CHECK enum ary_status ary_raft_log_put_first_line(struct ary_store *store,
							   struct ary_append *append,
							   struct ary_record *record,
							   struct ary_error *err);

/* Adds a Mark record with the Raft commit index to APPEND. Such a Mark precedes the data records of
 * each group. Fails as ary_append_line does. */
ARY_MUST_CHECK enum ary_status ary_raft_log_put_mark(struct ary_store *store,
						     struct ary_append *append,
						     struct ary_error *err);

/* Persists the Raft commit index in a Mark record. The next open then treats all records that are
 * now applied to the in-memory index as committed. A full disk is not an error: the node may then
 * have to learn the commit index again. */
ARY_MUST_CHECK enum ary_status ary_raft_log_persist_commit(struct ary_store *store,
							   struct ary_error *err);

/* Replaces ary_append_commit in a replicated store: stores a group that this node has built as the
 * leader, and waits until Raft has committed it. Fails with UNCERTAIN if leadership was lost, so
 * that the outcome is unknown. */
ARY_MUST_CHECK enum ary_status ary_raft_log_commit_group(struct ary_store *store,
							 struct ary_append *append,
							 struct ary_error *err);

/* Call this if a group with records of UPLOAD has an unknown outcome. Keeps the parts of UPLOAD
 * until these records are committed, or a new term begins. UPLOAD takes no more writes. */
void ary_raft_log_keep_upload(struct ary_store *store, struct ary_upload *upload);

/* Queues a Drop record for this node's abandoned upload, whose first part has SEQ. The other nodes
 * get the record with the next group. */
void ary_raft_log_queue_drop(struct ary_store *store, uint64_t seq);

/* Adds at most COUNT_MAX queued Drop records to APPEND. They stay queued until the group is stored,
 * and ary_raft_log_clear_drops is called. */
void ary_raft_log_put_drops(struct ary_store *store, struct ary_append *append, size_t count_max);
void ary_raft_log_clear_drops(struct ary_store *store);

/* ---- Defined in store/placement ----
 * Whether this shard owns a key is a precondition of a write, and an earlier write of the same
 * group may change the answer. A new placement table must become visible with its group. */

/* If sharding is off and WRITES contain a migration step, turns sharding on, provided that the
 * first such step is valid for an unsharded store. Fails with NOT_LEADER if this node may no longer
 * write. */
ARY_MUST_CHECK enum ary_status ary_placements_bootstrap_for(struct ary_store *store,
							    const struct ary_write *writes,
							    struct ary_error *err);

/* Checks that this shard may accept WRITE, given the earlier writes of the group. Fails with:
 * - MOVING if another shard owns the key or is about to, or if WRITE belongs to an earlier
 *   migration.
 * - UNPLACED if the owner of the key is unknown.
 * - DENIED if WRITE would change the placement map, but is not a migration step.
 * - CONFLICT if WRITE is a migration step that is not possible now. If `write->seq` is not 0 then,
 *   the target shard's copy still lacks changes up to that seq; or WRITE is a repair, and the map
 *   has that seq and not the one in `if_match`. */
ARY_MUST_CHECK enum ary_status ary_placements_check_write(struct ary_store *store,
							  struct ary_write *write,
							  struct ary_error *err);

/* Sets the value of WRITE, an accepted migration step, to the new placement map. The value is
 * borrowed until the next step. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_fill_step(struct ary_store *store,
							struct ary_write *write,
							struct ary_error *err);

/* Tells the sharding state that WRITE was just added to the group. WRITE must have the last seq
 * that the store has assigned. */
void ary_placements_note_write(struct ary_store *store, const struct ary_write *write);

/* Call this when a group begins. Discards the placement tables left from a failed group. */
void ary_placements_begin_group(struct ary_store *store);

/* Publishes the group's new placement table, if any. Call this after the group is stored, and
 * before readers can see it. */
void ary_placements_apply(struct ary_store *store);

/* ---- Defined in store/feed ---- */

/* Call this before the Set with SEQ loses UPLOAD. Pins the parts for each feed that needs them. */
void ary_part_pins_offer(struct ary_upload *upload, uint64_t seq);

#endif
