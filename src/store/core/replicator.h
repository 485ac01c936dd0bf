/* SPDX-License-Identifier: MIT */
/* The interface to replication: the cluster layer implements struct ary_replicator with Raft, and
 * so decides which records of the log are committed. A single-node store has no replicator: there a
 * record is committed as soon as it is as durable as promised.
 *
 * All nodes have the same data records (Set, Rm, Expire, Part, Term, Members, Drop, Places, Jump),
 * with the same seqs and bytes. The other records (Log, Mark, Seal, Base, Merge) are local to each
 * node.
 *
 * Only the leader accepts writes. It sends the records of each group to the followers, and waits
 * until a quorum has stored them. Only then does it apply the group to its index, and answer the
 * writes. Followers append the records that they receive (store/raftlog/raft_log.h), and apply them
 * when they learn that they are committed.
 *
 * Threads: all functions are called on the commit thread, except for `damaged`, `hung` and
 * ary_replicator_wake. */
#ifndef ARY_STORE_CORE_REPLICATOR_H
#define ARY_STORE_CORE_REPLICATOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/members.h"
#include "store/core/room.h"

struct ary_store;
struct ary_upload;

/* A run of consecutive records of one Raft term: from seq `first` up to the next run. A run with
 * term 0 is a gap: it has no records, and the next run begins with a Jump. */
struct ary_term_run {
	uint64_t first;
	uint64_t term;
};

/* The state of a replicated store's log, as Raft needs it. */
struct ary_replicated_log {
	/* a committed seq, after which the log has every record: compaction has dropped none */
	uint64_t base;
	uint64_t committed; /* the commit index: the highest seq known to be committed */
	uint64_t last;
	/* the cluster's members as of the seq `committed`; borrowed */
	const struct ary_members *members;
	/* The members of a configuration change that was not yet committed when the store was
	 * opened. `next_seq` is the seq of its Members record, or 0 if there is no such change.
	 * Both fields are valid only right after the store was opened. */
	const struct ary_members *next;
	uint64_t next_seq;
	/* The seqs at which Raft terms begin, in order; borrowed. The first is at most `base`. */
	const struct ary_term_run *terms;
	size_t term_count;
};

/* Returns the term of the record with SEQ; 0: not known. */
uint64_t ary_replicator_term_of(const struct ary_term_run *terms, size_t count, uint64_t seq);

/* The same, for the terms of LOG. */
uint64_t ary_replicator_log_term(const struct ary_replicated_log *log, uint64_t seq);

/* A group of records that this node appends as the leader. */
struct ary_replicator_group {
	uint64_t last;		/* the seq of the group's last record */
	struct ary_bytes lines; /* borrowed until `wait_for_quorum` returns */
	bool is_discarded;	/* only the size of `lines` is valid: read them from the log */
	bool has_batch; /* `lines` has an atomic batch, which must not be split across messages */
};

struct ary_replicator {
	void *context;
	/* Called once, after the store is open and before any other callback. */
	void (*start)(void *context, struct ary_store *store);
	/* Processes messages and timers. Returns the milliseconds until it must be called again;
	 * ary_replicator_wake causes an earlier call. If the store has become read-only, this node
	 * can store no entries until it has reopened the store. */
	uint64_t (*run)(void *context);
	/* Whether this node may write a group now. If so, every record in the log is committed and
	 * applied to the index. */
	bool (*may_write)(void *context);
	/* Returns the address of a member whose program is known to lack the Jump record, borrowed
	 * until `stop`. NULL: there is none, so the leader may commit a Jump. */
	const char *(*old_member)(void *context);
	/* Returns what the followers of a quorum can hold now. NULL: they hold anything. */
	struct ary_quorum_room (*quorum_room)(void *context);
	/* Called when a write with NEED is refused with ERR, for a lack of room on this node
	 * (IS_OWN) or on its quorum. Adds the names of the nodes to ERR. Changes ERR to NOT_LEADER
	 * if a node with room is about to become the leader. May be NULL. */
	void (*explain_refusal)(void *context, struct ary_room_need need, bool is_own,
				struct ary_error *err);
	/* Starts to replicate GROUP, whose records are appended and about to be synced. Fails with
	 * CANCELLED if this node is no longer the leader. No peer has received the records then,
	 * and the caller must truncate them from the log. */
	enum ary_status (*submit)(void *context, const struct ary_replicator_group *group,
				  struct ary_error *err);
	/* Waits until the submitted group, which is now synced locally, is committed. UNCERTAIN:
	 * leadership was lost, and the outcome is unknown. */
	enum ary_status (*wait_for_quorum)(void *context, struct ary_error *err);
	/* Called when UPLOAD is dropped, if its parts were forwarded to a leader (it then has a
	 * tag, see ary_upload_set_tag). That node may still hold the parts. This callback may be
	 * NULL if uploads are never forwarded. */
	void (*upload_closed)(void *context, const struct ary_upload *upload);
	/* Called when the store finds a damaged record; ERR describes it. May be NULL. Threads:
	 * any. */
	void (*damaged)(void *context, const struct ary_error *err);
	/* Called periodically while the disk hangs, when `run` cannot be called. May be NULL.
	 * Threads: the watchdog's, so the call may overlap with any other, even with `stop`. */
	void (*hung)(void *context);
	/* Called once, after all other callbacks. */
	void (*stop)(void *context);
};

/* Whether this node may write: the store is not replicated, or this node is the leader. */
bool ary_replicator_may_write(const struct ary_store *store);

/* Returns the name of a member because of which STORE may not jump to higher seqs; borrowed. NULL:
 * STORE may jump. */
const char *ary_replicator_old_member(const struct ary_store *store);

/* Fails with NOT_LEADER if the store is replicated and this node is not the leader. */
ARY_MUST_CHECK enum ary_status ary_replicator_check_leader(const struct ary_store *store,
							   struct ary_error *err);

/* Return the results of the callbacks of these names. Both also work without a replicator. The
 * second returns the status of ERR. */
struct ary_quorum_room ary_replicator_quorum_room(const struct ary_store *store);
ARY_MUST_CHECK enum ary_status ary_replicator_explain_refusal(const struct ary_store *store,
							      struct ary_room_need need,
							      bool is_own, struct ary_error *err);

/* Makes the commit thread call the replicator's `run` callback soon. Threads: any. */
void ary_replicator_wake(struct ary_store *store);

/* Makes the commit thread call `run` at the monotonic time DUE_MS, or earlier. For use inside
 * `wait_for_quorum`. */
void ary_replicator_run_by(struct ary_store *store, uint64_t due_ms);

/* Reports that a damaged line was read; ERR (may be NULL) describes it. Tells the replicator,
 * because another node may have an intact copy. Disables the file SNAPSHOT, so that the next open
 * reads all segments and finds the damage too.
 * Threads: any. */
void ary_replicator_report_damage(struct ary_store *store, const struct ary_error *err);

/* Makes the store read-only because of ERR, so that this node stops participating in the
 * cluster. */
void ary_replicator_fail(struct ary_store *store, const struct ary_error *err);

/* Blocks until ary_replicator_wake is called, for at most TIMEOUT_MS. For use inside the
 * replicator's callbacks `run` and `wait_for_quorum`. */
void ary_replicator_wait(struct ary_store *store, uint64_t timeout_ms);

#endif
