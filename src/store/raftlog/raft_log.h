/* SPDX-License-Identifier: MIT */
/* The log of a store that several machines share (store/core/replicator.h).
 *
 * The active log can end with records that are not committed: its *tail*. They are durable here,
 * but other machines may lack them. So they are not in the index, and nobody sees them. When the
 * owner of the order hears that they are committed, they go into the index. If another machine
 * leads that does not have them, they are cut off. A log is sealed only while it has no tail.
 *
 * All machines write the same records of data. Each group of them follows a Mark of the machine's
 * own, which says how much of the file is durable and what is committed.
 *
 * Threads: the commit thread's; also open before that thread runs, and close after it. */
#ifndef ARY_STORE_RAFTLOG_RAFT_LOG_H
#define ARY_STORE_RAFTLOG_RAFT_LOG_H

#include "store/core/hooks.h"
#include "store/core/replicator.h"
#include "store/core/state.h"

/* Makes the state of an empty Raft log. Returns owned. */
struct ary_raft_log *ary_raft_log_create(void);
void ary_raft_log_destroy(struct ary_raft_log *raft_log);

/* ---- For the owner of the order ----
 * If one of these functions fails, the store is read-only, except after NO_SPACE. ERR must not be
 * NULL. */

/* Describes the log. OUT borrows until the log changes. */
void ary_raft_log_describe(const struct ary_store *store, struct ary_replicated_log *out);

/* Appends LINES, records of data that another machine has sent. They are intact, and follow the
 * last record of the log. LAST is the seq of the last one, and no batch among them is
 * incomplete. They are not synced yet. The records up to COMMITTED, which are in the log already,
 * are committed. NO_SPACE: nothing has changed. */
ARY_MUST_CHECK enum ary_status ary_raft_log_append(struct ary_store *store, struct ary_bytes lines,
						   uint64_t last, uint64_t committed,
						   struct ary_error *err);

/* Appends the Term record that begins TERM. It is not synced yet. */
ARY_MUST_CHECK enum ary_status ary_raft_log_begin_term(struct ary_store *store, uint64_t term,
						       struct ary_error *err);

/* Appends the record that names MEMBERS. It is not synced yet. */
ARY_MUST_CHECK enum ary_status ary_raft_log_put_members(struct ary_store *store,
							const struct ary_members *members,
							struct ary_error *err);

/* Notes that the records from SEQ on belong to TERM. For records that were taken. */
void ary_raft_log_note_term(struct ary_store *store, uint64_t seq, uint64_t term);

/* Makes everything appended durable. */
ARY_MUST_CHECK enum ary_status ary_raft_log_sync(struct ary_store *store, struct ary_error *err);

/* Cuts off all records from SEQ on, durably. They are part of the tail. */
ARY_MUST_CHECK enum ary_status ary_raft_log_truncate(struct ary_store *store, uint64_t seq,
						     struct ary_error *err);

/* The records up to SEQ are committed: puts those of the tail into the index. */
ARY_MUST_CHECK enum ary_status ary_raft_log_commit(struct ary_store *store, uint64_t seq,
						   struct ary_error *err);

/* The leader's time is TIME_MS, or was. Threads: any. */
void ary_raft_log_note_time(struct ary_store *store, uint64_t time_ms);

/* Another machine leads, and its time is TIME_MS. Values expire by that time from now on. 0: the
 * time is not known. Threads: any. */
void ary_raft_log_become_follower(struct ary_store *store, uint64_t time_ms);

/* The store's time, by which values expire, for other nodes: never a guess. Threads: any. */
uint64_t ary_raft_log_now_ms(struct ary_store *store);

/* Whether the disk has room for BYTES of another machine's records. A full disk takes removals, so
 * this does not look at the reserve. */
bool ary_raft_log_has_room(struct ary_store *store, uint64_t bytes);

/* While this machine leads, its time is that of the monotonic clock plus OFFSET_MS. So nothing
 * expires if somebody sets its wall clock wrong. Threads: any. */
void ary_raft_log_set_clock(struct ary_store *store, uint64_t offset_ms);

/* Whether the disk has room for a short record. Nothing needs to be written for this machine to
 * notice that its disk is full. */
bool ary_raft_log_can_write(struct ary_store *store);

/* This machine leads. Values expire by its own clock from now on, but not earlier than they already
 * have. */
void ary_raft_log_become_leader(struct ary_store *store);

/* ---- For opening a store ---- */

/* Finds the highest seq that a Mark of SEGMENT says is committed. A log that ends with a Seal
 * has no tail: *OUT is UINT64_MAX then. If no Mark says it, *OUT is the seq before the first
 * data. */
ARY_MUST_CHECK enum ary_status ary_raft_log_find_committed(struct ary_segment *segment,
							   uint64_t *out, struct ary_error *err);

/* Notes the Members RECORD that the replay has found. CORRUPT, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_raft_log_load_members(struct ary_store *store,
							 const struct ary_record *record,
							 bool is_committed, struct ary_error *err);

/* Notes the committed MEMBERS (copied) that SNAPSHOT names. */
void ary_raft_log_set_members(struct ary_store *store, const struct ary_members *members);

/* Ends the replay: the tail begins after the records that the active log counts. Takes the list of
 * UPLOADS, which records to come may name. */
void ary_raft_log_resume(struct ary_store *store, struct ary_upload *uploads);

/* Makes the store a follower in its cluster. If the options name other members than the log does,
 * this founds a new cluster first. INVALID: neither names any. */
ARY_MUST_CHECK enum ary_status ary_raft_log_join(struct ary_store *store, struct ary_error *err);

#endif
