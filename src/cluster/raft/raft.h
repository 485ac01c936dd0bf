/* SPDX-License-Identifier: MIT */
/* Raft, as a wrapper around the core of libraft (raft_step). It is a pure state machine, without
 * files, sockets, threads or a clock. Its *driver* (cluster/raft_driver.c) stores what it asks for,
 * sends its messages, and tells it the time.
 *
 * libraft does elections with pre-vote, terms, the consistency check of AppendEntries, match
 * indexes, the commit index, and leadership transfer. It also decides when a follower needs a
 * snapshot. It sees only the term and type of each entry, and the members in a configuration entry.
 *
 * We do the log and its contents, the transport, pipelining (cluster/replication.c), ReadIndex
 * (cluster/read_index.h), the snapshot install (cluster/state_transfer.c), and the steps of a
 * membership change (cluster/membership.h).
 *
 * An entry is one record of the store's log, and is named by the record's *seq*. Seqs have a gap
 * before each Jump entry, which libraft does not see (indexes.h). A *group* is the entries of one
 * group commit. The log's *base* is like Raft's last snapshot index: only the entries after it can
 * be read one by one.
 *
 * Invariants:
 * - The term and the vote are durable before any message of that term is sent. The exception is a
 *   passive node's message that promises nothing.
 * - A follower acknowledges entries only after it has synced them.
 * - A leader begins its term with a no-op entry, the Term record.
 * - A leader appends a new group or configuration only when its whole log is committed.
 *
 * Threads: one. Memory: up to 32 bytes for each term and each Jump, until ary_raft_trim passes it.
 * During ary_raft_start, 40 bytes for each uncommitted entry.
 *
 * ---- Corrections of libraft 0.22.1 ----
 * Each item says what libraft does, then [where we correct it; the test]. To judge another version,
 * remove a correction and run its test. A function without a file is in raft.c. The tests are under
 * tests/unit/cluster/, and the scripts in tests/cluster/cli/.
 *
 * In elections, libraft
 * - refuses a stale pre-vote without telling the higher term. [send_all; term_test]
 * - lets a late vote result raise a follower's term. [receive; term_test]
 * - lets no standby vote, although it may have been promoted. [standby_vote.h; term_test]
 * - forgets a silent leader only on becoming a candidate. [leader_timeout.h; term_test]
 * - still reports a leader on a removed node. [cluster/view.c; driver_test]
 * - draws a new random timeout even if the same election timeout is set again.
 *   [ary_raft_set_election_ms; corrections_test]
 * - lets a restarted sole voter lead in its old term. [raft_start.c; corrections_test]
 * - appends no no-op entry if the new leader is the sole voter, or its whole log is committed.
 *   [ary_raft_run_steps; term_test]
 * - may send a heartbeat before the no-op entry exists. [cluster/divergence.c; driver_test]
 * - may send TimeoutNow to a voter that still lacks entries.
 *   [ary_raft_transfer_leadership; corrections_test]
 *
 * On a leader, libraft
 * - resends all entries in flight if a follower has not answered within a heartbeat.
 *   [cluster/transport/pipeline.h; pipeline_test]
 * - holds back new entries for such a follower until the next heartbeat.
 *   [ary_cluster_send_group in cluster/replication.c; no_waits.sh, in most runs]
 * - sends a new commit index only with the next entries or heartbeat.
 *   [ary_cluster_announce in cluster/replication.c; no_waits.sh]
 * - stops sending entries if a follower rejects acknowledged ones. [limit_rejection; term_test]
 * - never lowers a match index, even if the follower's disk was rolled back.
 *   [restore_lost_entries in cluster/replication.c; rollback_follower.sh]
 * - ignores a follower's rejections if a trim has outdated its InstallSnapshot, until that message
 *   times out. [raft_start.c; corrections_test]
 *
 * On a follower, libraft
 * - answers a stale leader with an uninitialized last index. [translate_result; term_test]
 * - sends the leader back by only one entry after a conflict. [translate_result; term_test]
 * - rejects an AppendEntries that begins among trimmed entries. [adapt; trail_test]
 * - may lower the commit index to the end of an AppendEntries. [adapt; corrections_test]
 * - reports no commit index in its results. [send_all; corrections_test]
 *
 * In membership changes, libraft
 * - gives a configuration entry the index of the first new entry of its message.
 *   [store/raftlog/read.c; driver_test] [cluster/transport/inbox.c; inbox_test]
 * - rolls back two changes if the second is truncated, and its message had committed the first.
 *   [ary_raft_receive; corrections_test]
 * - tracks progress by position in the member list, so one change cannot replace a member.
 *   [cluster/membership.c; replace.sh]
 *
 * In memory, libraft
 * - counts entries in 32 bits. [apply_committed; trail_test]
 * - needs an array of all entries at its start. [trail.h; trail_test]
 * - frees some blocks twice if an allocation fails. [raft_memory.h; raft_memory_test]
 * - frees an entry's batch only after some events. [raft_memory.h; raft_memory_test] */
#ifndef ARY_CLUSTER_RAFT_RAFT_H
#define ARY_CLUSTER_RAFT_RAFT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "log/members.h"
#include "log/record.h"
#include "store/core/replicator.h"

struct ary_raft;

enum ary_raft_message_kind {
	ARY_RAFT_APPEND_ENTRIES = 1, /* without entries, it is a heartbeat */
	ARY_RAFT_APPEND_ENTRIES_RESULT,
	ARY_RAFT_REQUEST_VOTE,
	ARY_RAFT_REQUEST_VOTE_RESULT,
	ARY_RAFT_INSTALL_SNAPSHOT, /* has no data: the receiver must copy the store */
	ARY_RAFT_TIMEOUT_NOW,	   /* leadership transfer: start an election now */
	ARY_RAFT_MESSAGE_KINDS,
};

/* A Raft RPC or its result. The driver sends all fields, except `peer_id` and `terms`. */
struct ary_raft_message {
	enum ary_raft_message_kind kind;
	uint64_t peer_id; /* the receiver's id; in a received message: the sender's */
	uint64_t term;	  /* the sender's current term */
	/* A seq, whose meaning depends on `kind`:
	 * - AppendEntries: prevLogIndex.
	 * - AppendEntries result: the last stored entry; after a conflict, the commit index.
	 * - RequestVote and TimeoutNow: lastLogIndex.
	 * - InstallSnapshot: lastIncludedIndex. */
	uint64_t seq;
	uint64_t seq_term;  /* the term of entry `seq`; not in an AppendEntries result */
	uint64_t committed; /* AppendEntries and its result: the sender's commit index */
	uint64_t count;	    /* AppendEntries: its last entry has the seq `seq` + `count` */
	uint64_t rejected;  /* AppendEntries result: the seq that did not match, or 0 */
	/* `features`, `capacity` and `version` belong to libraft, and are passed through
	 * unchanged. */
	uint64_t features;
	uint64_t capacity;
	uint64_t version;
	uint64_t time_ms; /* AppendEntries: the leader's clock; not used by this module */
	bool is_granted;  /* RequestVote result: the vote is granted */
	bool is_pre_vote; /* RequestVote and its result: a pre-vote, which changes no term */
	bool is_transfer; /* RequestVote: for a leadership transfer, so it may depose the leader */
	bool is_full; /* AppendEntries result: the sender's disk is full; not used by this module */
	/* For pings (cluster/replication.c); not used by this module: */
	bool is_ping;	       /* a heartbeat that may overtake entries, or its result */
	bool sends_entries;    /* entries are on their way to the receiver */
	bool holds_writes;     /* the leader is receiving or committing writes of the receiver */
	const uint64_t *terms; /* received AppendEntries: the term of each entry; borrowed */
	/* In a received AppendEntries with a configuration entry: the members in that entry;
	 * borrowed. Otherwise NULL. A configuration entry must be the only entry of its message, or
	 * libraft would record the membership change at a wrong index. */
	const struct ary_members *members;
};

/* Whether MESSAGE, which was received, has a Jump. A Jump is the only entry of its message, so
 * `count` is the number of entries in every other message. */
static inline bool ary_raft_message_is_jump(const struct ary_raft_message *message)
{
	return message->count >= ARY_SEQ_JUMP_MIN;
}

/* Whether MESSAGE is one by which a leader replicates its log. */
static inline bool ary_raft_message_replicates(const struct ary_raft_message *message)
{
	return message->kind == ARY_RAFT_APPEND_ENTRIES ||
	       message->kind == ARY_RAFT_INSTALL_SNAPSHOT;
}

/* The text of the error DIVERGED. */
#define ARY_RAFT_DIVERGED_TEXT \
	"this node has committed other entries than the leader; was a disk rolled back?"

/* The callbacks through which Raft stores and sends. Each gets `context`. If a callback fails, the
 * Raft instance is broken, and must be stopped or made passive. */
struct ary_raft_driver {
	void *context;
	/* Durably stores the current TERM, and VOTE, the member voted for in it (0: none yet). */
	enum ary_status (*store_vote)(void *context, uint64_t term, uint64_t vote,
				      struct ary_error *err);
	/* Durably removes all entries from SEQ on. */
	enum ary_status (*truncate)(void *context, uint64_t seq, struct ary_error *err);
	/* On a follower: appends the entries of the received MESSAGE, from seq FIRST on. */
	enum ary_status (*append)(void *context, const struct ary_raft_message *message,
				  uint64_t first, struct ary_error *err);
	/* On the leader: appends the no-op entry that begins TERM. The entry gets the seq SEQ. */
	enum ary_status (*begin_term)(void *context, uint64_t term, uint64_t seq,
				      struct ary_error *err);
	/* On the leader: appends a configuration entry with MEMBERS. The entry gets the seq SEQ. */
	enum ary_status (*put_members)(void *context, const struct ary_members *members,
				       uint64_t seq, struct ary_error *err);
	/* Makes the appended entries durable. */
	enum ary_status (*sync)(void *context, struct ary_error *err);
	/* Applies the entries up to SEQ, the new commit index. Not called between
	 * ary_raft_open_group and ary_raft_close_group. */
	enum ary_status (*apply)(void *context, uint64_t seq, struct ary_error *err);
	/* Sends MESSAGE. It may be lost. */
	void (*send)(void *context, const struct ary_raft_message *message);
};

struct ary_raft_options {
	uint64_t id;	      /* this node's member id */
	uint64_t election_ms; /* the election timeout */
	uint64_t heartbeat_ms;
	/* randomizes the election timeout; equal seeds can cause repeated split votes */
	uint32_t seed;
	uint64_t now_ms;
	/* The most committed entries that libraft remembers (trail.h). Beyond that it forgets the
	 * older half, as by ary_raft_trim. 0: 2^31. Only tests set it. */
	uint64_t trail_max;
	bool is_passive; /* start as a passive node */
};

/* Starts Raft from the persistent state: TERM, the VOTE in it, and LOG. Fails with CORRUPT or
 * NO_MEMORY, or with UNSUPPORTED if this program was built without libraft. Returns owned; *OUT is
 * NULL after a failure. *OUT is set before the first callback, because a sole voter already sends
 * here. */
ARY_MUST_CHECK enum ary_status ary_raft_start(const struct ary_raft_options *options, uint64_t term,
					      uint64_t vote, const struct ary_replicated_log *log,
					      const struct ary_raft_driver *driver,
					      struct ary_raft **out, struct ary_error *err);

/* Stops and frees RAFT (NULL is fine). */
void ary_raft_stop(struct ary_raft *raft);

/* In the functions below, NOW_MS comes from any monotonic clock. They fail if a callback of the
 * driver fails, or if memory runs out. */

/* Returns when ary_raft_tick must be called next. */
uint64_t ary_raft_due_ms(const struct ary_raft *raft);
ARY_MUST_CHECK enum ary_status ary_raft_tick(struct ary_raft *raft, uint64_t now_ms,
					     struct ary_error *err);

/* Handles MESSAGE (borrowed), which has arrived from a peer. */
ARY_MUST_CHECK enum ary_status ary_raft_receive(struct ary_raft *raft, uint64_t now_ms,
						const struct ary_raft_message *message,
						struct ary_error *err);

/* ---- Appending entries ----
 * Group commit: the leader replicates one group of entries at a time. The driver appends them to
 * the log, calls ary_raft_open_group, syncs them, and calls ary_raft_group_synced. It delivers
 * messages and ticks while the group's state is OPEN, and then calls ary_raft_close_group. */

/* Whether this node may append entries: it is the leader, its whole log is committed, and no group
 * commit or leadership transfer is in progress. */
bool ary_raft_may_write(const struct ary_raft *raft);

/* Replicates the entries up to seq LAST, which the caller has appended to the log. A Jump must be
 * the only entry of its group. Fails with CANCELLED if they were not sent; the caller must then
 * truncate them. */
ARY_MUST_CHECK enum ary_status ary_raft_open_group(struct ary_raft *raft, uint64_t now_ms,
						   uint64_t last, struct ary_error *err);

/* Reports that the entries of the open group are durable on this node. */
ARY_MUST_CHECK enum ary_status ary_raft_group_synced(struct ary_raft *raft, uint64_t now_ms,
						     struct ary_error *err);

enum ary_group_state {
	ARY_GROUP_OPEN,
	ARY_GROUP_COMMITTED,
	ARY_GROUP_LOST, /* this node is no longer the leader; the outcome is unknown */
};

enum ary_group_state ary_raft_group_state(const struct ary_raft *raft);

/* Ends the group commit that ary_raft_open_group began, whatever its state is. If the group is not
 * committed, its entries stay in the log as uncommitted entries. A later tick applies them if they
 * get committed. */
void ary_raft_close_group(struct ary_raft *raft);

/* ---- Passive nodes ----
 * A node that lacks disk space stays in the cluster as a *passive* follower. It takes no entries,
 * and does not stand for election. It acknowledges only committed entries, so neither its term nor
 * the end of its log need be durable. It grants a vote if `store_vote` succeeds, and goes on
 * without if that fails with NO_SPACE. */

/* Restarts RAFT, which may be broken, as a passive node with LOG. Ignores `next` of LOG. An open
 * group is lost. After a failure, RAFT is broken. */
ARY_MUST_CHECK enum ary_status ary_raft_become_passive(struct ary_raft *raft,
						       const struct ary_replicated_log *log,
						       struct ary_error *err);

/* Syncs the log, and stores the vote. RAFT stays passive if that fails. */
ARY_MUST_CHECK enum ary_status ary_raft_become_active(struct ary_raft *raft, struct ary_error *err);

bool ary_raft_is_passive(const struct ary_raft *raft);

/* ---- Members ---- */

/* Returns the latest cluster configuration, which is in effect even before it is committed. The
 * result is borrowed until the next call on RAFT. */
const struct ary_members *ary_raft_members(const struct ary_raft *raft);

/* Starts a single-server membership change. MEMBERS is the new configuration: it adds or removes
 * one member, or changes one role. Call this only if ary_raft_may_write returns true. The change is
 * done when its entry is committed. */
ARY_MUST_CHECK enum ary_status ary_raft_change_members(struct ary_raft *raft, uint64_t now_ms,
						       const struct ary_members *members,
						       struct ary_error *err);

/* ---- Leadership, log trimming and state ---- */

/* Transfers leadership to the voter with the id TO. Does nothing if that voter lacks entries, if
 * this node is not the leader, or if a group commit or another transfer is in progress. */
ARY_MUST_CHECK enum ary_status ary_raft_transfer_leadership(struct ary_raft *raft, uint64_t now_ms,
							    uint64_t to, struct ary_error *err);

/* Replaces the election timeout of the options. */
void ary_raft_set_election_ms(struct ary_raft *raft, uint64_t election_ms);

/* If DEFERS is true, this node lengthens its election timeout, so that other nodes stand for
 * election first. */
void ary_raft_defer_election(struct ary_raft *raft, bool defers);

/* Raft's log compaction, in any role: makes libraft forget the committed entries up to SEQ. A
 * follower that needs them gets InstallSnapshot. Does nothing if they are forgotten already. */
ARY_MUST_CHECK enum ary_status ary_raft_trim(struct ary_raft *raft, uint64_t now_ms, uint64_t seq,
					     struct ary_error *err);

struct ary_raft_view {
	uint64_t term;
	uint64_t leader;    /* the leader's id; 0: not known */
	uint64_t committed; /* the commit index; it never falls */
	uint64_t last;	    /* the seq of the last entry in the log */
	/* This node is the leader, and has committed the no-op entry of its term. Before that, it
	 * cannot know all that earlier leaders committed. */
	bool is_ready_leader;
};

void ary_raft_view(const struct ary_raft *raft, struct ary_raft_view *out);

/* Returns the match index of member ID. 0: unknown, as it is on a follower for all other members.
 * It may be too low for a member that lacks trimmed entries. */
uint64_t ary_raft_match_seq(const struct ary_raft *raft, uint64_t id);

/* Returns how many seqs after the entry SEQ belong to no entry, because a Jump has skipped them. */
uint64_t ary_raft_skipped_seqs(const struct ary_raft *raft, uint64_t seq);

#endif
