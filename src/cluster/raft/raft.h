/* SPDX-License-Identifier: MIT */
/* Lets several machines agree on one log. The agreement itself (Raft) is libraft's. This module
 * wraps it: it has no file, no socket and no clock of its own. Its owner stores what it asks for,
 * sends its messages, and tells it the time.
 *
 * Each record of the log has a seq, and belongs to a *term*: the time for which one machine leads.
 * Only the leader adds records, and sends them to the others. A record is *committed* as soon as
 * most machines have stored it. It then stays, whichever machine leads next. Records that are not
 * committed may be replaced by those of another leader.
 *
 * Threads: one. Memory: 40 bytes for each record that the start names, until it returns. */
#ifndef ARY_CLUSTER_RAFT_RAFT_H
#define ARY_CLUSTER_RAFT_RAFT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "log/members.h"
#include "store/core/replicator.h"

struct ary_raft;

enum ary_raft_message_kind {
	ARY_RAFT_APPEND_ENTRIES = 1, /* records, or only a sign that the leader is there */
	ARY_RAFT_APPEND_ENTRIES_RESULT,
	ARY_RAFT_REQUEST_VOTE,
	ARY_RAFT_REQUEST_VOTE_RESULT,
	ARY_RAFT_INSTALL_SNAPSHOT, /* the leader no longer has what the receiver lacks */
	ARY_RAFT_TIMEOUT_NOW,	   /* the receiver is to lead */
	ARY_RAFT_MESSAGE_KINDS,
};

/* A message between two machines. Its owner sends all fields, except `peer_id` and `terms`. */
struct ary_raft_message {
	enum ary_raft_message_kind kind;
	uint64_t peer_id;   /* the receiver; of a message that was received: the sender */
	uint64_t term;	    /* of the sender */
	uint64_t seq;	    /* APPEND: of the record before the first one; VOTE, TOO_FAR and
			      * TAKE_OVER: of the last one; APPEND_RESULT: of the last stored one */
	uint64_t seq_term;  /* of that record; not of an APPEND_RESULT */
	uint64_t committed; /* APPEND: records up to this seq are committed */
	uint64_t count;	    /* APPEND: how many records follow `seq` */
	uint64_t rejected;  /* APPEND_RESULT: 0, or the seq that did not match */
	uint64_t features;  /* of the results; libraft's own, as are the next two */
	uint64_t capacity;
	uint64_t version;
	uint64_t time_ms; /* APPEND: the leader's clock; this module does not look at it */
	bool is_granted;  /* VOTE_RESULT */
	bool is_pre_vote; /* VOTE and its result: the vote would not count yet */
	bool is_transfer; /* VOTE: the leader wants to be replaced */
	bool is_full;	  /* APPEND_RESULT: the disk of the sender takes no records; this module
			      * does not look at it */
	const uint64_t *terms; /* received APPEND: the term of each record; borrowed */
	/* Received APPEND: the members that its only record names; borrowed. NULL: it names none.
	 * libraft would note a change at a wrong place if other records came with it. */
	const struct ary_members *members;
};

/* What the owner does for this module. CONTEXT is its own. A function that returns a status must
 * succeed. If it fails, this module is broken, and must not be used any more. */
struct ary_raft_driver {
	void *context;
	/* Stores TERM, and for which member this one votes in it (0: none yet), durably. */
	enum ary_status (*store_vote)(void *context, uint64_t term, uint64_t vote,
				      struct ary_error *err);
	/* Removes all records from SEQ on, durably. */
	enum ary_status (*truncate)(void *context, uint64_t seq, struct ary_error *err);
	/* Appends the records of MESSAGE, which is being received, from FIRST on. */
	enum ary_status (*append)(void *context, const struct ary_raft_message *message,
				  uint64_t first, struct ary_error *err);
	/* This member leads: appends the record that begins TERM, with SEQ. */
	enum ary_status (*begin_term)(void *context, uint64_t term, uint64_t seq,
				      struct ary_error *err);
	/* This member leads: appends the record that names MEMBERS, with SEQ. */
	enum ary_status (*put_members)(void *context, const struct ary_members *members,
				       uint64_t seq, struct ary_error *err);
	/* Makes what was appended durable. */
	enum ary_status (*sync)(void *context, struct ary_error *err);
	/* All records up to SEQ are committed. Not called while a group is open. */
	enum ary_status (*apply)(void *context, uint64_t seq, struct ary_error *err);
	/* Sends MESSAGE, or loses it. */
	void (*send)(void *context, const struct ary_raft_message *message);
};

struct ary_raft_options {
	uint64_t id;	      /* of this member */
	uint64_t election_ms; /* without a leader for so long, another one is elected */
	uint64_t heartbeat_ms;
	uint32_t seed; /* members with the same one may compete for long */
	uint64_t now_ms;
};

/* Begins with the state that is stored: TERM, the VOTE in it, and LOG. NO_MEMORY. UNSUPPORTED: this
 * program was built without libraft. Returns owned; *OUT is NULL after a failure. */
ARY_MUST_CHECK enum ary_status ary_raft_start(const struct ary_raft_options *options, uint64_t term,
					      uint64_t vote, const struct ary_replicated_log *log,
					      const struct ary_raft_driver *driver,
					      struct ary_raft **out, struct ary_error *err);

/* Takes RAFT (NULL is fine). */
void ary_raft_stop(struct ary_raft *raft);

/* NOW_MS in the functions below is by any clock that does not run backwards.
 * They fail if a function of the owner does, or if memory runs out. */

/* When ary_raft_tick must be called next. */
uint64_t ary_raft_due_ms(const struct ary_raft *raft);
ARY_MUST_CHECK enum ary_status ary_raft_tick(struct ary_raft *raft, uint64_t now_ms,
					     struct ary_error *err);

/* Takes MESSAGE (borrowed), which has arrived. */
ARY_MUST_CHECK enum ary_status ary_raft_receive(struct ary_raft *raft, uint64_t now_ms,
						const struct ary_raft_message *message,
						struct ary_error *err);

/* ---- Adding records ----
 * The leader adds one group at a time. It appends the records to the log, calls open_group, makes
 * them durable, and calls close_group as often as it takes. */

/* Whether this member may add records: it leads, and all records in its log are committed. */
bool ary_raft_may_write(const struct ary_raft *raft);

/* The owner has appended records up to LAST. They are sent now. CANCELLED: they are not, and
 * must be cut off. */
ARY_MUST_CHECK enum ary_status ary_raft_open_group(struct ary_raft *raft, uint64_t now_ms,
						   uint64_t last, struct ary_error *err);

/* The records are durable here. */
ARY_MUST_CHECK enum ary_status ary_raft_group_synced(struct ary_raft *raft, uint64_t now_ms,
						     struct ary_error *err);

enum ary_group_state {
	ARY_GROUP_OPEN,
	ARY_GROUP_COMMITTED,
	ARY_GROUP_LOST, /* this member does not lead any more; nobody knows what will become of the
			 * records */
};

enum ary_group_state ary_raft_group_state(const struct ary_raft *raft);

/* Ends the group, whatever its state is. If it is not committed, its records are like any others
 * from now on, and the next tick says what is committed. */
void ary_raft_close_group(struct ary_raft *raft);

/* ---- Members ---- */

/* The members that count now. They may not be committed yet. Borrowed until the next call. */
const struct ary_members *ary_raft_members(const struct ary_raft *raft);

/* The leader changes the members: one of them comes, goes, or gets another role. Only if
 * ary_raft_may_write. The change is done when its record is committed. */
ARY_MUST_CHECK enum ary_status ary_raft_change_members(struct ary_raft *raft, uint64_t now_ms,
						       const struct ary_members *members,
						       struct ary_error *err);

/* ---- Who leads ---- */

/* Lets the voter TO lead. Nothing happens if it lacks records, if this member does not lead, or if
 * it lets another one lead already. */
ARY_MUST_CHECK enum ary_status ary_raft_transfer_leadership(struct ary_raft *raft, uint64_t now_ms,
							    uint64_t to, struct ary_error *err);

/* DEFERS: if the leader is lost, this member lets the others try to lead first. */
void ary_raft_defer_election(struct ary_raft *raft, bool defers);

/* The records up to SEQ cannot be sent any more, because the log does not have them line by line.
 * A member that needs them gets TOO_FAR. */
ARY_MUST_CHECK enum ary_status ary_raft_trim(struct ary_raft *raft, uint64_t now_ms, uint64_t seq,
					     struct ary_error *err);

struct ary_raft_view {
	uint64_t term;
	uint64_t leader;    /* 0: not known */
	uint64_t committed; /* the highest seq that was ever known to be committed */
	uint64_t last;	    /* of the last record in the log */
	/* this member leads, and the record that begins its term is committed. Before that it
	 * cannot know all that earlier leaders committed */
	bool is_ready_leader;
};

void ary_raft_view(const struct ary_raft *raft, struct ary_raft_view *out);

/* How far member ID is, as the leader knows. 0: not known. */
uint64_t ary_raft_match_seq(const struct ary_raft *raft, uint64_t id);

#endif
