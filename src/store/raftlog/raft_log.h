/* SPDX-License-Identifier: MIT */
/* Raft's log storage. In a replicated store (store/core/replicator.h), the store's log is also the
 * Raft log: a data record is an entry, its seq is its position in that log, and the in-memory index
 * of keys is the state machine. This folder appends, truncates, applies and reads the entries.
 *
 * Invariants:
 * - Uncommitted entries are only at the end of the active segment. A segment is sealed only while
 *   it has none.
 * - Uncommitted entries are not in the index of keys, so no reader sees them. They are applied when
 *   the replicator learns that they are committed, or truncated if a new leader lacks them.
 * - All nodes write the same data records. Each group of them follows a node-local Mark record,
 *   which stores the durable size of the file and the commit index.
 *
 * Threads: the commit thread's; also open before that thread runs, and close after it. */
#ifndef ARY_STORE_RAFTLOG_RAFT_LOG_H
#define ARY_STORE_RAFTLOG_RAFT_LOG_H

#include "store/core/hooks.h"
#include "store/core/replicator.h"
#include "store/core/state.h"

/* Creates the state of an empty Raft log. Returns owned. */
struct ary_raft_log *ary_raft_log_create(void);
void ary_raft_log_destroy(struct ary_raft_log *raft_log);

/* ---- For the replicator ----
 * If one of these functions fails, except with NO_SPACE, the store must accept no more writes. An
 * I/O error has made it read-only already; after other errors call ary_replicator_fail. ERR must
 * not be NULL. */

/* Fills OUT with the bounds, commit index, terms and members of the Raft log. OUT borrows until the
 * log changes. */
void ary_raft_log_describe(const struct ary_store *store, struct ary_replicated_log *out);

/* AppendEntries on a follower: appends LINES, the data records from the leader, without an fsync.
 * LINES must be intact, follow the last record of the log, and have only whole batches. LAST is the
 * seq of their last record. COMMITTED is the commit index; all records up to COMMITTED must already
 * be in the log. After NO_SPACE nothing has changed. */
ARY_MUST_CHECK enum ary_status ary_raft_log_append(struct ary_store *store, struct ary_bytes lines,
						   uint64_t last, uint64_t committed,
						   struct ary_error *err);

/* Appends the Term record with which a new leader begins TERM. Does not sync. */
ARY_MUST_CHECK enum ary_status ary_raft_log_begin_term(struct ary_store *store, uint64_t term,
						       struct ary_error *err);

/* Appends a Members record, the Raft configuration entry, for MEMBERS. Does not sync. */
ARY_MUST_CHECK enum ary_status ary_raft_log_put_members(struct ary_store *store,
							const struct ary_members *members,
							struct ary_error *err);

/* Notes that the entries from SEQ on belong to TERM. Call this for entries that were received from
 * a leader, or found by recovery. */
void ary_raft_log_note_term(struct ary_store *store, uint64_t seq, uint64_t term);

/* Notes that the Jump with SEQ follows the entry PREV, which was the last one. Call this instead of
 * ary_raft_log_note_term for such an entry. */
void ary_raft_log_note_jump(struct ary_store *store, uint64_t prev, uint64_t seq);

/* Forgets all but the last few terms and Jump entries before the log's base. Returns the first seq
 * whose term is still known. The entries up to that seq cannot be read any more. */
uint64_t ary_raft_log_trim_terms(struct ary_store *store);

/* Makes everything appended durable. */
ARY_MUST_CHECK enum ary_status ary_raft_log_sync(struct ary_store *store, struct ary_error *err);

/* Durably truncates the log: removes all records from SEQ on. Fails with CORRUPT, and makes the
 * store read-only, unless SEQ is an uncommitted entry. */
ARY_MUST_CHECK enum ary_status ary_raft_log_truncate(struct ary_store *store, uint64_t seq,
						     struct ary_error *err);

/* Advances the Raft commit index to SEQ, and applies the newly committed entries to the index of
 * keys. */
ARY_MUST_CHECK enum ary_status ary_raft_log_commit(struct ary_store *store, uint64_t seq,
						   struct ary_error *err);

/* Notes TIME_MS, a recent reading of the leader's clock. Threads: any. */
void ary_raft_log_note_time(struct ary_store *store, uint64_t time_ms);

/* Makes this node a follower. From now on values expire by the leader's clock, which shows TIME_MS;
 * 0 if that time is unknown. Threads: any. */
void ary_raft_log_become_follower(struct ary_store *store, uint64_t time_ms);

/* Returns the store's time, by which values expire, to be sent to other nodes. If that time is only
 * a guess (ary_clock_is_guessed), returns the time of the last record. Threads: any. */
uint64_t ary_raft_log_now_ms(struct ary_store *store);

/* Sets the clock that this node uses as the leader: the monotonic clock plus OFFSET_MS, instead of
 * the wall clock. So a wrongly set wall clock expires no values. Threads: any. */
void ary_raft_log_set_clock(struct ary_store *store, uint64_t offset_ms);

/* Makes this node the leader. From now on values expire by its own clock, but values that have
 * already expired stay expired. */
void ary_raft_log_become_leader(struct ary_store *store);

/* ---- Log retention ----
 * All members are known to have the entries up to the *replicated seq*. Compaction spares the later
 * ones (store/compaction/catch_up.h). The seq is UINT64_MAX until a replicator sets it. */

uint64_t ary_raft_log_replicated_seq(const struct ary_store *store);
void ary_raft_log_set_replicated_seq(struct ary_store *store, uint64_t seq);

/* The members that are catching up or copying have the entries up to the *awaited seq*. Compaction
 * spares more for them than for an absent member. UINT64_MAX: there is no such member. */
uint64_t ary_raft_log_awaited_seq(const struct ary_store *store);
void ary_raft_log_set_awaited_seq(struct ary_store *store, uint64_t seq);

/* Makes the compactor check for work when the replicated seq reaches SEQ. Replaces the SEQ of an
 * earlier call. */
void ary_raft_log_compact_at(struct ary_store *store, uint64_t seq);

/* ---- For opening a store ---- */

/* Sets *OUT to the highest Raft commit index that a Mark record in SEGMENT states. If no Mark
 * states one, *OUT is the seq before the first data record. *OUT is UINT64_MAX if all of SEGMENT is
 * committed, because it is sealed or was written before the store was replicated. */
ARY_MUST_CHECK enum ary_status ary_raft_log_find_committed(struct ary_segment *segment,
							   uint64_t *out, struct ary_error *err);

/* Loads the membership from RECORD, a Members record that the log replay has found. If
 * IS_COMMITTED, it becomes the current membership, otherwise the pending one. Fails with CORRUPT or
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_raft_log_load_members(struct ary_store *store,
							 const struct ary_record *record,
							 bool is_committed, struct ary_error *err);

/* Sets the committed membership to MEMBERS (copied), as read from SNAPSHOT. */
void ary_raft_log_set_members(struct ary_store *store, const struct ary_members *members);

/* Call this when recovery has replayed the committed records. The records after offset `bytes` of
 * the active segment then count as uncommitted. Takes ownership of UPLOADS, the list of unfinished
 * uploads, because later records may refer to them. */
void ary_raft_log_resume(struct ary_store *store, struct ary_upload *uploads);

/* Starts the store as a follower in its cluster. If the store's options have `members` that differ
 * from the members in the log, bootstraps a new cluster first. Fails with INVALID if neither the
 * options nor the log have members. */
ARY_MUST_CHECK enum ary_status ary_raft_log_join(struct ary_store *store, struct ary_error *err);

#endif
