/* SPDX-License-Identifier: MIT */
/* Only this folder uses libraft, in exactly the tested version: Debian's libraft-dev 0.22.1. Other
 * versions change who frees what, even later sources that still call themselves 0.22.1. The core of
 * libraft is one function: raft_step takes an event, and says what to store and what to send. Its
 * release build has no assertions, so the preconditions of each event are checked here. */
#include "cluster/raft/raft.h"

#ifdef ARY_HAS_CLUSTER

#include <inttypes.h>
#include <raft.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "cluster/raft/raft_memory.h"
#include "cluster/raft/raft_message.h"
#include "cluster/raft/raft_private.h"
#include "cluster/raft/standby_vote.h"
#include "cluster/raft/trail.h"

#if RAFT_VERSION_NUMBER != 2201
#error "this file was written for libraft 0.22.1"
#endif

static uint64_t index_of(const struct ary_raft *raft, uint64_t seq)
{
	return ary_indexes_index(&raft->indexes, seq);
}

static uint64_t seq_of(const struct ary_raft *raft, uint64_t index)
{
	return ary_indexes_seq(&raft->indexes, index);
}

/* Notes that entry SEQ has the configuration MEMBERS. As usual in Raft, it takes effect once it is
 * in the log, because other nodes may already know it as committed. */
static void note_change(struct ary_raft *raft, uint64_t seq, const struct ary_members *members)
{
	raft->members = *members;
	raft->change_seq = seq;
}

/* ---- One step ---- */

/* Translates RESULT, which is libraft's reply to RECEIVED, to seqs, and corrects its `seq`. */
static void translate_result(const struct ary_raft *raft, struct ary_raft_message *result,
			     const struct ary_raft_message *received)
{
	bool is_leader_stale = received->term < result->term;

	/* libraft leaves the last log index uninitialized in its reply to a stale leader. */
	if (is_leader_stale)
		result->seq = 0;
	ary_indexes_from_lib(&raft->indexes, result, received);
	if (is_leader_stale)
		result->seq = raft->last;
	/* After a conflict, libraft has the leader go back by one entry. Each such step costs a
	 * round trip and a full pipeline, and a new leader begins again. So name the commit index,
	 * up to which the logs are known to match. */
	else if (result->rejected > 0 && received->seq <= raft->last)
		result->seq = ary_min_u64(result->seq, raft->committed);
	if (result->rejected == 0 && ary_raft_is_passive(raft))
		result->seq = ary_min_u64(result->seq, raft->committed);
}

/* Sends the messages of UPDATE. RECEIVED is the message that caused them, or NULL. */
static void send_all(struct ary_raft *raft, const struct raft_update *update,
		     const struct ary_raft_message *received)
{
	for (unsigned i = 0; i < update->messages.n; i++) {
		struct ary_raft_message message;

		ary_raft_message_from_lib(&update->messages.batch[i], &message);
		if (message.kind == ARY_RAFT_APPEND_ENTRIES_RESULT && received != NULL)
			translate_result(raft, &message, received);
		else
			ary_indexes_from_lib(&raft->indexes, &message, received);
		/* libraft answers a pre-vote with the candidate's term, even if it refuses because
		 * that term is stale. A candidate with the longest log could then never win. */
		if (message.kind == ARY_RAFT_REQUEST_VOTE_RESULT && !message.is_granted)
			message.term = ary_max_u64(message.term, raft_current_term(&raft->lib));
		/* libraft's results have no commit index. During a group commit, send only the
		 * applied seq. Otherwise a client could read a new value on a follower, and then
		 * the old value on this leader. */
		message.committed = ary_max_u64(message.committed, raft->committed);
		if (raft->has_group)
			message.committed = raft->applied;
		raft->driver->send(raft->driver->context, &message);
	}
}

static bool is_leader(const struct ary_raft *raft)
{
	/* The cast is safe: raft_state does not change its argument. */
	return raft_state((struct raft *)&raft->lib) == RAFT_LEADER;
}

/* Removes the entries from SEQ on, which conflict with the leader's log. */
static enum ary_status truncate_log(struct ary_raft *raft, uint64_t seq, struct ary_error *err)
{
	const struct ary_raft_driver *driver = raft->driver;

	if (raft->change_seq >= seq) {
		raft->members = raft->committed_members;
		raft->change_seq = 0;
	}
	ary_indexes_truncate(&raft->indexes, seq);
	return driver->truncate(driver->context, seq, err);
}

/* Stores the entries of UPDATE. Sets *SYNC_OUT if the caller must sync them. */
static enum ary_status store_entries(struct ary_raft *raft, const struct ary_raft_step *step,
				     const struct raft_update *update, bool *sync_out,
				     struct ary_error *err)
{
	const struct ary_raft_driver *driver = raft->driver;
	uint64_t first = seq_of(raft, update->entries.index - 1) + 1;
	enum ary_status status = ARY_OK;

	*sync_out = !step->is_group;
	if (step->received != NULL && step->received->kind == ARY_RAFT_APPEND_ENTRIES) {
		if (first <= raft->last)
			status = truncate_log(raft, first, err);
		if (status == ARY_OK)
			status = driver->append(driver->context, step->received, first, err);
		if (ary_raft_message_is_jump(step->received))
			ary_indexes_add(&raft->indexes, first - 1,
					step->received->seq + step->received->count);
		if (status == ARY_OK && step->received->members != NULL)
			note_change(raft, first, step->received->members);
	} else if (step->change != NULL) {
		status = driver->put_members(driver->context, step->change, first, err);
		if (status == ARY_OK)
			note_change(raft, first, step->change);
	} else if (!step->is_group) {
		/* A new leader begins its term with a no-op entry. */
		raft->leader_term = raft_current_term(&raft->lib);
		raft->barrier_seq = first;
		status = driver->begin_term(driver->context, raft->leader_term, first, err);
	}
	raft->last = seq_of(raft, update->entries.index + update->entries.n - 1);
	return status;
}

/* Stores the term and the vote, which must be durable before any message of that term is sent. A
 * passive node cannot know whether they are, so it stores them for each request for its vote. If it
 * has no space, it leaves that request unanswered. */
static enum ary_status store_vote(struct ary_raft *raft, const struct ary_raft_message *received,
				  struct raft_update *update, struct ary_error *err)
{
	const struct ary_raft_driver *driver = raft->driver;
	bool is_promise = ary_raft_is_passive(raft) && received != NULL &&
			  received->kind == ARY_RAFT_REQUEST_VOTE && !received->is_pre_vote;

	if (!is_promise &&
	    (update->flags & ((RAFT_UPDATE_CURRENT_TERM) | (RAFT_UPDATE_VOTED_FOR))) == 0)
		return ARY_OK;
	enum ary_status status = driver->store_vote(driver->context, raft_current_term(&raft->lib),
						    raft_voted_for(&raft->lib), err);
	if (status != ARY_NO_SPACE || !ary_raft_is_passive(raft))
		return status;
	if (is_promise)
		update->messages.n = 0;
	return ARY_OK;
}

/* Passes the event in STEP to libraft, then stores and sends whatever libraft asks for. Sets
 * *SYNCED_OUT if entries were synced; the caller must report that to libraft. */
static enum ary_status do_step(struct ary_raft *raft, struct ary_raft_step *step, bool *synced_out,
			       struct ary_error *err)
{
	const struct ary_raft_driver *driver = raft->driver;
	struct raft_update update = {.flags = 0};

	step->event.time = raft->now_ms;
	int code = ary_standby_vote_step(&raft->lib, &step->event, &update);
	if (code == RAFT_SHUTDOWN)
		return ary_fail(err, ARY_DIVERGED, ARY_RAFT_DIVERGED_TEXT);
	if (code != 0)
		return ary_fail(err, code == RAFT_NOMEM ? ARY_NO_MEMORY : ARY_CORRUPT,
				"libraft has failed: %s", raft_strerror(code));
	if (step->log != NULL)
		ary_trail_fill(&raft->lib.trail, step->log, &raft->indexes, raft->trail_max);
	enum ary_status status = store_vote(raft, step->received, &update, err);
	if ((update.flags & (RAFT_UPDATE_ENTRIES)) != 0) {
		if (status == ARY_OK)
			status = store_entries(raft, step, &update, synced_out, err);
		raft_free(update.entries.batch[0].batch);
	}
	/* A leader sends entries before it syncs them, so that all nodes sync in parallel. A
	 * follower acknowledges them only after its own sync. */
	if (status == ARY_OK && (update.flags & (RAFT_UPDATE_MESSAGES)) != 0)
		send_all(raft, &update, step->received);
	return status == ARY_OK && *synced_out ? driver->sync(driver->context, err) : status;
}

/* Tells libraft that the latest configuration is committed. */
static enum ary_status commit_members(struct ary_raft *raft, struct ary_error *err)
{
	struct ary_raft_step step = {.event = {.type = RAFT_CONFIGURATION}};

	step.event.configuration.index = index_of(raft, raft->change_seq);
	if (!ary_raft_fill_members(&raft->members, &step.event.configuration.conf))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the members");
	raft->committed_members = raft->members;
	raft->change_seq = 0;
	bool is_synced = false;
	return do_step(raft, &step, &is_synced, err);
}

/* Makes libraft forget the entries up to INDEX, which are committed. */
static enum ary_status trim(struct ary_raft *raft, uint64_t index, struct ary_error *err)
{
	/* The snapshot needs no members, as libraft has the committed ones. */
	struct ary_raft_step step = {
		.event = {.type = RAFT_SNAPSHOT, .snapshot.metadata.index = index}};
	bool is_synced = false;

	if (index <= raft->lib.trail.offset)
		return ARY_OK;
	ary_indexes_trim(&raft->indexes, index);
	return do_step(raft, &step, &is_synced, err);
}

/* Advances the commit index, and keeps the trail short. Has the driver apply the committed entries,
 * unless a group commit is in progress. */
static enum ary_status apply_committed(struct ary_raft *raft, struct ary_error *err)
{
	const struct ary_raft_driver *driver = raft->driver;
	uint64_t seq = ary_min_u64(seq_of(raft, raft_commit_index(&raft->lib)), raft->last);
	enum ary_status status = ARY_OK;

	raft->committed = ary_max_u64(raft->committed, seq);
	uint64_t index = index_of(raft, raft->committed);
	if (raft->change_seq != 0 && raft->committed >= raft->change_seq)
		status = commit_members(raft, err);
	if (status == ARY_OK && index - raft->lib.trail.offset > raft->trail_max)
		status = trim(raft, index - raft->trail_max / 2, err);
	if (status != ARY_OK || raft->has_group || raft->committed <= raft->applied)
		return status;
	raft->applied = raft->committed;
	return driver->apply(driver->context, raft->committed, err);
}

enum ary_status ary_raft_run_steps(struct ary_raft *raft, const struct ary_raft_step *first,
				   struct ary_error *err)
{
	struct raft_entry barrier = {.type = RAFT_BARRIER, .batch = &ary_raft_batch};
	struct ary_raft_step step = *first;
	enum ary_status status = ARY_OK;
	bool goes_on = true;

	while (status == ARY_OK && goes_on) {
		bool is_synced = false;

		status = do_step(raft, &step, &is_synced, err);
		/* libraft appends no no-op entry (barrier) for a leader whose whole log is
		 * committed, so submit one here. */
		barrier.term = raft_current_term(&raft->lib);
		goes_on = is_synced || (is_leader(raft) && raft->leader_term != barrier.term);
		step = (struct ary_raft_step){.event = {.type = RAFT_PERSISTED_ENTRIES}};
		step.event.persisted_entries.index = index_of(raft, raft->last);
		if (is_synced)
			continue;
		step.event.type = RAFT_SUBMIT;
		step.event.submit.entries = &barrier;
		step.event.submit.n = 1;
	}
	return status == ARY_OK ? apply_committed(raft, err) : status;
}

/* ---- Events ---- */

uint64_t ary_raft_due_ms(const struct ary_raft *raft)
{
	return ary_leader_timeout_due_ms(&raft->lib, &raft->timeout);
}

enum ary_status ary_raft_tick(struct ary_raft *raft, uint64_t now_ms, struct ary_error *err)
{
	struct ary_raft_step step = {.event = {.type = RAFT_TIMEOUT}};

	raft->now_ms = ary_max_u64(raft->now_ms, now_ms);
	ary_leader_timeout_check(&raft->lib, &raft->timeout, raft->now_ms);
	if (raft->now_ms < ary_raft_due_ms(raft))
		return apply_committed(raft, err);
	return ary_raft_run_steps(raft, &step, err);
}

/* Returns the received MESSAGE in the form that libraft needs. */
static struct ary_raft_message adapt(const struct ary_raft *raft,
				     const struct ary_raft_message *message)
{
	const struct raft_trail *trail = &raft->lib.trail;
	struct ary_raft_message out = *message;

	if (message->kind != ARY_RAFT_APPEND_ENTRIES)
		return out;
	/* The entries before the trail are committed, so they match the leader's. But libraft does
	 * not know their terms. It would reject the message, and the leader would try ever lower
	 * seqs. So turn the message into a heartbeat at the trail's beginning. */
	if (message->seq < seq_of(raft, trail->offset)) {
		out.seq = seq_of(raft, trail->offset);
		out.seq_term = trail->snapshot.term;
	}
	if (out.seq != message->seq || ary_raft_is_passive(raft)) {
		out.count = 0;
		out.members = NULL;
	}
	/* Entries after this message may be from an earlier leader, so it cannot commit them.
	 * libraft sees to that too, but may then lower its commit index. */
	out.committed = ary_min_u64(out.committed, out.seq + out.count);
	return out;
}

/* Keeps MESSAGE, which has libraft's indexes, from rejecting entries that its sender has
 * acknowledged. Such a rejection is stale, or the sender's disk was rolled back. libraft would
 * lower its next index to the match index or below, and then never send entries again. False:
 * MESSAGE must be dropped. */
static bool limit_rejection(const struct ary_raft *raft, struct ary_raft_message *message)
{
	raft_index match = 0;

	if (message->kind != ARY_RAFT_APPEND_ENTRIES_RESULT || message->rejected == 0 ||
	    !is_leader(raft) || message->term != raft_current_term(&raft->lib) ||
	    raft_match_index(&raft->lib, message->peer_id, &match) != 0)
		return true;
	message->seq = ary_max_u64(message->seq, match);
	return message->rejected > match;
}

static enum ary_status receive(struct ary_raft *raft, const struct ary_raft_message *received,
			       struct ary_error *err)
{
	const struct ary_raft_message adapted = adapt(raft, received);
	const struct ary_raft_message *message = &adapted;
	const struct ary_member *sender = ary_members_find(&raft->members, message->peer_id);
	struct raft_message given = {.type = (enum raft_message_type)message->kind,
				     .server_id = message->peer_id};
	struct ary_raft_step step = {.event = {.type = RAFT_RECEIVE}, .received = message};

	if (message->peer_id == raft->id || message->kind == ARY_RAFT_INSTALL_SNAPSHOT ||
	    (message->kind == ARY_RAFT_TIMEOUT_NOW && ary_raft_is_passive(raft)))
		return ARY_OK;
	/* Only a candidate takes vote results: libraft reads its candidate fields in any state, so
	 * a late result could raise a follower's term, and depose a healthy leader. */
	if (message->kind == ARY_RAFT_REQUEST_VOTE_RESULT &&
	    raft_state(&raft->lib) != RAFT_CANDIDATE)
		return ARY_OK;
	/* An unknown sender may be a leader that joined while this node was behind. This node will
	 * learn of that member from the log. */
	given.server_address = sender != NULL ? sender->address : "?";
	struct ary_raft_message indexed = ary_indexes_to_lib(&raft->indexes, message);
	if (!limit_rejection(raft, &indexed))
		return ARY_OK;
	if (message->kind != ARY_RAFT_APPEND_ENTRIES)
		ary_raft_message_to_lib(&indexed, &given);
	else if (!ary_raft_entries_to_lib(&indexed, &ary_raft_batch, &given.append_entries))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a message");
	struct raft_entry *change = message->members != NULL ? given.append_entries.entries : NULL;
	if (change != NULL && !ary_raft_fill_change(message->members, change)) {
		free(change);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the members");
	}
	step.event.receive.message = &given;
	enum ary_status status = ary_raft_run_steps(raft, &step, err);
	if (message->kind == ARY_RAFT_APPEND_ENTRIES &&
	    message->term == raft_current_term(&raft->lib))
		raft->timeout.heard_ms = raft->now_ms;
	if (change != NULL)
		raft_free(change->buf.base);
	if (message->kind == ARY_RAFT_APPEND_ENTRIES)
		free(given.append_entries.entries);
	return status;
}

enum ary_status ary_raft_receive(struct ary_raft *raft, uint64_t now_ms,
				 const struct ary_raft_message *message, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	raft->now_ms = ary_max_u64(raft->now_ms, now_ms);
	/* If MESSAGE has a configuration entry, first deliver it without entries, so that libraft
	 * learns its commit index. libraft must know that the previous change is committed, because
	 * a truncation falls back to the last committed configuration. */
	if (message->members != NULL) {
		struct ary_raft_message empty = *message;
		empty.members = NULL;
		empty.count = 0;
		status = receive(raft, &empty, err);
	}
	return status == ARY_OK ? receive(raft, message, err) : status;
}

/* ---- Group commit ---- */

bool ary_raft_may_write(const struct ary_raft *raft)
{
	return is_leader(raft) && !raft->has_group &&
	       raft->leader_term == raft_current_term(&raft->lib) && raft->applied == raft->last &&
	       raft->applied >= raft->barrier_seq && raft_transferee(&raft->lib) == 0;
}

enum ary_status ary_raft_open_group(struct ary_raft *raft, uint64_t now_ms, uint64_t last,
				    struct ary_error *err)
{
	bool is_jump = last - raft->last >= ARY_SEQ_JUMP_MIN;
	size_t count = is_jump ? 1 : (size_t)(last - raft->last);
	struct ary_raft_step step = {.event = {.type = RAFT_SUBMIT}, .is_group = true};

	ARY_CHECK(last > raft->last);
	if (!ary_raft_may_write(raft))
		return ary_fail(err, ARY_CANCELLED, "this node is not the leader any more");
	raft->now_ms = ary_max_u64(raft->now_ms, now_ms);
	struct raft_entry *entries = ary_try_alloc_zeroed(count * sizeof(*entries));
	if (entries == NULL)
		return ary_fail(err, ARY_CANCELLED, "no memory to send a group");
	if (is_jump)
		ary_indexes_add(&raft->indexes, raft->last, last);
	raft->has_group = true;
	raft->group_term = raft_current_term(&raft->lib);
	for (size_t i = 0; i < count; i++)
		entries[i] = (struct raft_entry){.term = raft->group_term,
						 .type = RAFT_COMMAND,
						 .batch = &ary_raft_batch};
	step.event.submit.entries = entries;
	step.event.submit.n = (unsigned)count;
	enum ary_status status = ary_raft_run_steps(raft, &step, err);
	free(entries);
	return status;
}

enum ary_status ary_raft_group_synced(struct ary_raft *raft, uint64_t now_ms, struct ary_error *err)
{
	raft->now_ms = ary_max_u64(raft->now_ms, now_ms);
	struct ary_raft_step step = {.event = {.type = RAFT_PERSISTED_ENTRIES}};

	step.event.persisted_entries.index = index_of(raft, raft->last);
	return ary_raft_run_steps(raft, &step, err);
}

enum ary_group_state ary_raft_group_state(const struct ary_raft *raft)
{
	ARY_CHECK(raft->has_group);
	if (raft->committed >= raft->last)
		return ARY_GROUP_COMMITTED;
	return is_leader(raft) && raft_current_term(&raft->lib) == raft->group_term
		       ? ARY_GROUP_OPEN
		       : ARY_GROUP_LOST;
}

void ary_raft_close_group(struct ary_raft *raft)
{
	/* The driver applies a committed group itself, so `apply` must not be called for it. */
	if (ary_raft_group_state(raft) == ARY_GROUP_COMMITTED)
		raft->applied = raft->committed;
	raft->has_group = false;
}

/* ---- Membership changes ---- */

const struct ary_members *ary_raft_members(const struct ary_raft *raft)
{
	return &raft->members;
}

enum ary_status ary_raft_change_members(struct ary_raft *raft, uint64_t now_ms,
					const struct ary_members *members, struct ary_error *err)
{
	struct raft_entry entry = {.term = raft_current_term(&raft->lib), .batch = &ary_raft_batch};
	struct ary_raft_step step = {.event = {.type = RAFT_SUBMIT}, .change = members};

	/* The leader must have committed an entry of its term. Otherwise a membership change could
	 * lose a write that an earlier leader has acknowledged. */
	ARY_CHECK(ary_raft_may_write(raft) && raft->change_seq == 0);
	raft->now_ms = ary_max_u64(raft->now_ms, now_ms);
	if (!ary_raft_fill_change(members, &entry))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the members");
	step.event.submit.entries = &entry;
	step.event.submit.n = 1;
	enum ary_status status = ary_raft_run_steps(raft, &step, err);
	raft_free(entry.buf.base);
	return status;
}

/* ---- Leadership, log trimming and state ---- */

enum ary_status ary_raft_transfer_leadership(struct ary_raft *raft, uint64_t now_ms, uint64_t to,
					     struct ary_error *err)
{
	struct ary_raft_step step = {.event = {.type = RAFT_TRANSFER}};
	const struct ary_member *member = ary_members_find(&raft->members, to);

	raft->now_ms = ary_max_u64(raft->now_ms, now_ms);
	if (!is_leader(raft) || raft->has_group || to == raft->id || member == NULL ||
	    member->role != ARY_MEMBER_VOTER || raft_transferee(&raft->lib) != 0)
		return ARY_OK;
	/* A target that lacks entries would refuse to lead, and block writes in the meantime. */
	if (ary_raft_match_seq(raft, to) < raft->last)
		return ARY_OK;
	step.event.transfer.server_id = to;
	return ary_raft_run_steps(raft, &step, err);
}

void ary_raft_set_election_ms(struct ary_raft *raft, uint64_t election_ms)
{
	/* Each call of libraft draws a new random timeout, which favours the short ones. */
	if (raft->lib.election_timeout != election_ms)
		raft_set_election_timeout(&raft->lib, (unsigned)election_ms);
}

bool ary_raft_is_passive(const struct ary_raft *raft)
{
	return raft->timeout.is_passive;
}

void ary_raft_defer_election(struct ary_raft *raft, bool defers)
{
	raft->timeout.defers = defers;
}

enum ary_status ary_raft_trim(struct ary_raft *raft, uint64_t now_ms, uint64_t seq,
			      struct ary_error *err)
{
	raft->now_ms = ary_max_u64(raft->now_ms, now_ms);
	return trim(raft, index_of(raft, ary_min_u64(seq, raft->committed)), err);
}

void ary_raft_view(const struct ary_raft *raft, struct ary_raft_view *out)
{
	raft_id leader = 0;
	const char *address;

	raft_leader((struct raft *)&raft->lib, &leader, &address);
	*out = (struct ary_raft_view){
		.term = raft_current_term(&raft->lib),
		.leader = leader,
		.committed = raft->committed,
		.last = raft->last,
		.is_ready_leader = is_leader(raft) &&
				   raft->leader_term == raft_current_term(&raft->lib) &&
				   raft->committed >= raft->barrier_seq,
	};
}

uint64_t ary_raft_match_seq(const struct ary_raft *raft, uint64_t id)
{
	raft_index index = 0;

	if (id == raft->id)
		return raft->last;
	if (!is_leader(raft) || raft_match_index(&raft->lib, id, &index) != 0)
		return 0;
	return seq_of(raft, index);
}

uint64_t ary_raft_skipped_seqs(const struct ary_raft *raft, uint64_t seq)
{
	return (raft->last - index_of(raft, raft->last)) - (seq - index_of(raft, seq));
}

#endif
