/* SPDX-License-Identifier: MIT */
/* Drives Raft on the commit thread. The store calls ary_cluster_replicator, whose functions feed
 * messages, ticks and groups of entries to Raft. Raft calls back through struct ary_raft_driver to
 * store and send. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/invariants.h"
#include "cluster/timeouts.h"
#include "store/feed/feed.h"
#include "store/raftlog/raft_log.h"

static struct ary_store *store_of(const struct ary_cluster *cluster)
{
	return atomic_load(&cluster->store);
}

/* ---- Storage callbacks for Raft ---- */

static enum ary_status truncate_log(void *context, uint64_t seq, struct ary_error *err)
{
	struct ary_cluster *cluster = context;

	/* Reset the position of each follower's log reader: other entries may replace the truncated
	 * ones. */
	for (size_t i = 0; i < ARY_PEERS_MAX; i++)
		cluster->by_peer[i].reader.cursor.has_position = false;
	atomic_fetch_add(&cluster->log_generation, 1);
	return ary_raft_log_truncate(store_of(cluster), seq, err);
}

static enum ary_status append_entries(void *context, const struct ary_raft_message *message,
				      uint64_t first, struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_store *store = store_of(cluster);
	struct ary_bytes lines = ary_buf_view(&cluster->inbound->lines);

	ARY_DCHECK(store->committer.seq + 1 == first);
	for (uint64_t seq = message->seq + 1; seq < first; seq++) {
		const uint8_t *end = memchr(lines.data, '\n', lines.size);
		size_t size = (size_t)(end - lines.data) + 1;

		lines = (struct ary_bytes){lines.data + size, lines.size - size};
	}
	enum ary_status status = ary_raft_log_append(store, lines, message->seq + message->count,
						     ary_min_u64(message->committed, first - 1),
						     err);
	if (status == ARY_OK && ary_raft_message_is_jump(message)) {
		ary_raft_log_note_jump(store, message->seq, message->seq + message->count);
		return ARY_OK;
	}
	for (uint64_t i = first - message->seq - 1; status == ARY_OK && i < message->count; i++)
		ary_raft_log_note_term(store, message->seq + 1 + i, message->terms[i]);
	return status;
}

static enum ary_status begin_term(void *context, uint64_t term, uint64_t seq, struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_store *store = store_of(cluster);
	struct ary_replicated_log log;

	ary_raft_log_describe(store, &log);
	ARY_CHECK(log.last + 1 == seq);
	return ary_raft_log_begin_term(store, term, err);
}

static enum ary_status put_members(void *context, const struct ary_members *members, uint64_t seq,
				   struct ary_error *err)
{
	ARY_DCHECK(store_of(context)->committer.seq + 1 == seq);
	return ary_raft_log_put_members(store_of(context), members, err);
}

static enum ary_status sync_log(void *context, struct ary_error *err)
{
	return ary_raft_log_sync(store_of(context), err);
}

static enum ary_status apply(void *context, uint64_t seq, struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_store *store = store_of(cluster);

	/* After a failed sync, the file may lack the entries. */
	if (atomic_load(&store->read_only))
		return ARY_OK;
	enum ary_status status = ary_raft_log_commit(store, seq, err);
	if (status == ARY_OK)
		ary_read_index_applied(&cluster->read_index, ary_visibility_seq(store));
	return status;
}

/* ---- Receiving ---- */

/* Returns the leader's clock reading in MESSAGE, an AppendEntries. Returns 0 if the leader may not
 * have committed an entry of its term yet. Until then a new leader does not use its own clock, so
 * the reading may be stale. */
static uint64_t leader_time_ms(const struct ary_raft_message *message)
{
	bool is_ready_leader = message->seq_term == message->term &&
			       message->committed >= message->seq;

	return is_ready_leader ? message->time_ms : 0;
}

/* Restarts the timeouts of requests for which the leader is at work, according to MESSAGE. The
 * results of forwarded writes wait behind entries. */
static void note_progress(struct ary_cluster *cluster, const struct ary_raft_message *message)
{
	if (message->sends_entries)
		ary_read_index_note_progress(&cluster->read_index);
	if (message->sends_entries || message->holds_writes)
		ary_forwards_note_progress(&cluster->forwards);
}

static enum ary_status receive(struct ary_cluster *cluster, struct ary_inbound_message *inbound,
			       struct ary_error *err)
{
	struct ary_store *store = store_of(cluster);
	struct ary_raft_message *message = &inbound->message;
	struct ary_replicated_log log;

	/* Acknowledge nothing while a snapshot install is pending: the copy would lack those
	 * entries. */
	if (cluster->node.is_copying)
		return ARY_OK;
	message->terms = (const void *)inbound->terms.data;
	ary_raft_log_describe(store, &log);
	if (ary_divergence_is_shown(cluster, &log, inbound->from, message))
		return ary_fail(err, ARY_DIVERGED, ARY_RAFT_DIVERGED_TEXT);
	if (message->kind == ARY_RAFT_INSTALL_SNAPSHOT) {
		if (message->term < cluster->vote.term)
			return ARY_OK;
		/* A copy is also needed if this node has an uncommitted entry at the snapshot's
		 * seq, but with another term than the leader's entry. */
		bool has_conflict = message->seq > log.committed &&
				    ary_replicator_log_term(&log, message->seq) !=
					    message->seq_term;
		if (log.last < message->seq || has_conflict)
			return ary_room_wants_copy(cluster, message->peer_id, true)
				       ? ary_cluster_begin_copy(cluster, message->term, err)
				       : ARY_OK;
		/* This node already has the entries that the InstallSnapshot offers, so it needs no
		 * copy. Treat the message as a heartbeat, whose result tells the leader that the
		 * install is done. */
		message->kind = ARY_RAFT_APPEND_ENTRIES;
	}
	/* A commit hint is a heartbeat that read_index.c made on this node. Drop the hint if the
	 * entries up to its seq have not arrived yet: Raft would reject it, and the leader would
	 * then resend them. */
	if (inbound->is_commit_hint && message->seq > log.last)
		return ARY_OK;
	if (message->kind == ARY_RAFT_APPEND_ENTRIES && message->term == cluster->vote.term &&
	    ary_room_wants_copy(cluster, message->peer_id, false)) {
		enum ary_status status = ary_cluster_begin_copy(cluster, message->term, err);

		if (status != ARY_OK || cluster->node.is_copying)
			return status;
	}
	/* Without room, treat the message as a heartbeat. The node catches up later. */
	if (message->count > 0 && !ary_room_admit_entries(cluster, ary_buf_view(&inbound->lines)))
		message->count = 0;
	if (message->count == 0)
		message->members = NULL;
	if (message->kind == ARY_RAFT_APPEND_ENTRIES && message->term >= cluster->vote.term) {
		ary_raft_log_become_follower(store, leader_time_ms(message));
		if (atomic_load(&cluster->missed_seq) == 0)
			atomic_store(&cluster->missed_seq, message->committed);
	}
	if (message->term == cluster->vote.term)
		note_progress(cluster, message);
	cluster->inbound = inbound;
	if (message->kind == ARY_RAFT_APPEND_ENTRIES_RESULT)
		ary_cluster_note_result(cluster, message);
	enum ary_status status =
		ary_raft_receive(cluster->raft, ary_cluster_now_ms(cluster), message, err);
	/* A node that becomes passive forgets its leader, and has not answered yet. */
	if (status != ARY_OK && cluster->group.last == 0 &&
	    ary_cluster_become_passive(cluster, err) == ARY_OK)
		status = ary_raft_receive(cluster->raft, ary_cluster_now_ms(cluster), message, err);
	cluster->inbound = NULL;
	if (status == ARY_OK && message->kind == ARY_RAFT_APPEND_ENTRIES_RESULT)
		ary_cluster_send_more(cluster, message);
	return status;
}

/* Handles the Raft messages in the inbox, until the time END_MS. IN_GROUP says that a group commit
 * is in progress. In that case the function stops at an AppendEntries of a later term, which could
 * overwrite the group's entries. Sets *HAS_MORE_OUT if messages are left. */
static enum ary_status receive_all(struct ary_cluster *cluster, bool in_group, uint64_t end_ms,
				   bool *has_more_out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	struct ary_inbound_message *inbound;

	*has_more_out = false;
	while (status == ARY_OK && (inbound = ary_inbox_take(&cluster->inbox)) != NULL) {
		bool is_deposed = in_group && inbound->message.kind == ARY_RAFT_APPEND_ENTRIES &&
				  inbound->message.term > cluster->group_term;
		if (is_deposed || ary_cluster_now_ms(cluster) >= end_ms) {
			ary_inbox_put_back(&cluster->inbox, inbound);
			*has_more_out = true;
			return ARY_OK;
		}
		status = receive(cluster, inbound, err);
		ary_inbox_finish(&cluster->inbox, inbound);
	}
	return status;
}

/* ---- The replicator's callbacks ---- */

static void end_group(struct ary_cluster *cluster)
{
	cluster->group.last = 0;
	ary_shared_frames_unref(cluster->group_frames);
	cluster->group_frames = NULL;
}

/* Handles the failure ERR. Returns whether this node stays in Raft, as a passive node. */
static bool fail(struct ary_cluster *cluster, struct ary_error *err)
{
	end_group(cluster);
	if (cluster->raft != NULL && ary_cluster_become_passive(cluster, err) == ARY_OK) {
		ary_cluster_publish(cluster);
		return true;
	}
	ary_replicator_fail(store_of(cluster), err);
	ary_mutex_lock(&cluster->lock);
	cluster->view.is_leader = false;
	cluster->view.leader = 0;
	ary_mutex_unlock(&cluster->lock);
	if (atomic_exchange(&cluster->is_broken, true))
		return false;
	ary_membership_abort_all(&cluster->membership);
	ary_forwards_tick(&cluster->forwards, UINT64_MAX);
	ary_read_index_tick(&cluster->read_index, UINT64_MAX);
	cluster->options.failed(cluster->options.context, err);
	return false;
}

static enum ary_status start_raft(struct ary_cluster *cluster, struct ary_error *err)
{
	const struct ary_raft_driver driver = {
		.context = cluster,
		.store_vote = ary_cluster_store_vote,
		.truncate = truncate_log,
		.append = append_entries,
		.begin_term = begin_term,
		.put_members = put_members,
		.sync = sync_log,
		.apply = apply,
		.send = ary_cluster_send,
	};
	struct ary_raft_options options = {
		.id = cluster->node.id,
		.election_ms = cluster->options.election_ms,
		.heartbeat_ms = cluster->options.heartbeat_ms,
		.now_ms = ary_cluster_now_ms(cluster),
	};
	struct ary_replicated_log log;

	/* Read the term and the vote from disk again. Another process may have run on this
	 * directory and voted before this process got the store's lock. */
	enum ary_status status = ary_vote_read(cluster->root, &cluster->vote, err);
	ary_raft_log_describe(store_of(cluster), &log);
	if (status == ARY_OK)
		status = ary_cluster_check_members(cluster, log.members, err);
	if (status == ARY_OK)
		status = ary_random(cluster->options.env, &options.seed, sizeof(options.seed), err);
	if (status != ARY_OK)
		return status;
	/* After a snapshot install, the log may have a later term than the file TERM. Adopt that
	 * later term, in which this node has not voted. */
	uint64_t term = ary_replicator_log_term(&log, log.last);
	if (cluster->vote.term < term)
		cluster->vote = (struct ary_vote){.term = term};
	atomic_store(&cluster->stored_term, cluster->vote.term);
	ary_vote_reserve(cluster->root);
	cluster->trial_ms = UINT64_MAX;
	status = ary_store_check_writable(store_of(cluster), err);
	if (status == ARY_OK)
		status = ary_raft_start(&options, cluster->vote.term, cluster->vote.voted_for, &log,
					&driver, &cluster->raft, err);
	if (status == ARY_OK || !ary_error_lacks_space(err))
		return status;
	ary_cluster_note_passive(cluster, err);
	ary_raft_log_describe(store_of(cluster), &log);
	options.is_passive = true;
	return ary_raft_start(&options, cluster->vote.term, cluster->vote.voted_for, &log, &driver,
			      &cluster->raft, err);
}

static void start(void *context, struct ary_store *store)
{
	struct ary_cluster *cluster = context;
	struct ary_error err;

	/* Set the cluster's id before peers can use the store: a node that copies the store must
	 * learn that id. */
	enum ary_status status = ary_cluster_bootstrap(cluster, store, &err);
	atomic_store(&cluster->missed_seq, 0);
	cluster->room = (struct ary_room_state){.is_outdated = true};
	atomic_store(&cluster->store, store);
	ary_raft_log_set_replicated_seq(store, 0);
	if (status == ARY_OK)
		status = start_raft(cluster, &err);
	if (status != ARY_OK) {
		fail(cluster, &err);
		return;
	}
	ary_cluster_publish(cluster);
	ary_room_update(cluster);
}

/* Handles the inbox, then ticks Raft and does the other periodic work.
 * With a slow disk the inbox may never get empty, while clients wait for the commit thread. So this
 * returns after one heartbeat interval at the latest, and sets *HAS_MORE_OUT if messages are left.
 * Raft then gets no tick, because the leader's heartbeat may be among those messages. */
static enum ary_status process_events(struct ary_cluster *cluster, bool *has_more_out,
				      struct ary_error *err)
{
	struct ary_raft *raft = cluster->raft;
	uint64_t end_ms = ary_cluster_now_ms(cluster) + cluster->options.heartbeat_ms;
	enum ary_status status = receive_all(cluster, false, end_ms, has_more_out, err);

	if (status != ARY_OK || *has_more_out)
		return status;
	ary_room_update(cluster);
	status = ary_raft_tick(raft, ary_cluster_now_ms(cluster), err);
	uint64_t trim_seq =
		ary_max_u64(cluster->trim_seq, ary_raft_log_trim_terms(store_of(cluster)));
	if (status == ARY_OK)
		status = ary_raft_trim(raft, ary_cluster_now_ms(cluster), trim_seq, err);
	cluster->trim_seq = 0;
	ary_mutex_lock(&cluster->lock);
	bool is_stepping_down = cluster->is_stepping_down;
	ary_mutex_unlock(&cluster->lock);
	if (status == ARY_OK)
		status = ary_membership_run(&cluster->membership, ary_cluster_now_ms(cluster), err);
	if (status == ARY_OK)
		status = ary_cluster_yield_if_unfit(cluster, err);
	return status == ARY_OK && is_stepping_down ? ary_cluster_yield_leadership(cluster, err)
						    : status;
}

/* Does all work that is due. Returns the milliseconds until more is due. */
static uint64_t run_once(struct ary_cluster *cluster)
{
	bool has_more = false;
	struct ary_error err;

	if (ary_cluster_check_store(cluster, &err) != ARY_OK ||
	    process_events(cluster, &has_more, &err) != ARY_OK)
		return fail(cluster, &err) ? 0 : UINT32_MAX;
	ary_cluster_publish(cluster);
	if (ary_raft_may_write(cluster->raft))
		atomic_store(&cluster->uncommitted_ms, 0);
	uint64_t now = ary_cluster_now_ms(cluster);
	ary_read_index_applied(&cluster->read_index, ary_visibility_seq(store_of(cluster)));
	ary_forwards_tick(&cluster->forwards, now);
	ary_read_index_tick(&cluster->read_index, now);
	ary_cluster_broadcast_progress(cluster, now);
	ary_cluster_advance_replicated_seq(cluster);
	ary_cluster_update_awaited_seq(cluster, now);
	ary_cluster_advance_catch_up(cluster);
	ary_peer_health_check(cluster, now);
	ary_clock_skew_tick(cluster, now);
	uint64_t due = ary_min_u64(ary_raft_due_ms(cluster->raft), cluster->clocks.due_ms);
	due = ary_min_u64(due, ary_cluster_announce(cluster, now));
	due = ary_cluster_clamp_due_ms(cluster, now, ary_min_u64(due, cluster->trial_ms));
	return due > now && !has_more ? due - now : 0;
}

static bool may_write(void *context)
{
	const struct ary_cluster *cluster = context;

	return cluster->raft != NULL && ary_raft_may_write(cluster->raft);
}

/* Whether this node leads, and has an entry that is not committed yet. */
static bool is_committing(const struct ary_cluster *cluster)
{
	struct ary_raft_view view;

	ary_raft_view(cluster->raft, &view);
	return view.is_ready_leader && view.committed < view.last &&
	       !atomic_load(&cluster->is_broken);
}

/* A membership change blocks writes for a round trip. The store would refuse them, which breaks off
 * uploads and imports. So this waits for the change, while the writes stay in their queue. */
static uint64_t run(void *context)
{
	struct ary_cluster *cluster = context;
	bool could_write = may_write(cluster);
	uint64_t rest_ms = run_once(cluster);

	if (!could_write || !is_committing(cluster))
		return rest_ms;
	uint64_t end_ms = ary_cluster_now_ms(cluster) + ARY_QUORUM_TIMEOUT_MS;
	do {
		ary_replicator_wait(store_of(cluster), rest_ms);
		rest_ms = run_once(cluster);
	} while (is_committing(cluster) && ary_cluster_now_ms(cluster) < end_ms);
	return rest_ms;
}

static const char *old_member(void *context)
{
	struct ary_cluster *cluster = context;

	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
		if (cluster->view.ids[peer] != 0 &&
		    ary_cluster_lacks(cluster, peer, ARY_PROTOCOL_JUMP))
			return ary_peers_name(cluster->peers, peer);
	}
	return NULL;
}

static enum ary_status submit(void *context, const struct ary_replicator_group *group,
			      struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_raft_view view;

	ary_raft_view(cluster->raft, &view);
	cluster->group = *group;
	cluster->group_term = cluster->vote.term;
	cluster->group_first = view.last + 1;
	atomic_store(&cluster->uncommitted_ms, ary_cluster_now_ms(cluster));
	enum ary_status status =
		ary_raft_open_group(cluster->raft, ary_cluster_now_ms(cluster), group->last, err);
	if (status == ARY_OK) {
		ary_cluster_send_group(cluster);
		return ARY_OK;
	}
	if (status == ARY_CANCELLED) {
		end_group(cluster);
		return status;
	}
	/* The outcome is unknown: the group stays in the log, and followers may have it. */
	fail(cluster, err);
	return ARY_UNCERTAIN;
}

/* Waits until the group is committed, this node loses leadership, or the timeout expires. */
static enum ary_status await_group(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_raft *raft = cluster->raft;
	uint64_t timeout_ms = ARY_QUORUM_TIMEOUT_MS + 2 * cluster->options.election_ms;
	uint64_t synced_ms = ary_cluster_now_ms(cluster);
	bool is_deposed = false;
	enum ary_status status = ary_raft_group_synced(raft, synced_ms, err);

	while (status == ARY_OK && !is_deposed && ary_raft_group_state(raft) == ARY_GROUP_OPEN) {
		uint64_t now = ary_cluster_now_ms(cluster);
		uint64_t due = ary_cluster_clamp_due_ms(cluster, now, ary_raft_due_ms(raft));

		if (!ary_cluster_may_wait(cluster) ||
		    now >= ary_max_u64(synced_ms, atomic_load(&cluster->uncommitted_ms)) +
				    timeout_ms)
			break;
		if (now >= synced_ms + ARY_STALL_MS && ary_room_of_quorum(cluster).entry_bytes == 0)
			break;
		/* On a slow link, a group takes so long that peers come and go meanwhile. */
		if (now >= synced_ms + cluster->options.heartbeat_ms) {
			ary_cluster_publish(cluster);
			ary_room_update(cluster);
			ary_peer_health_check(cluster, now);
			ary_read_index_tick(&cluster->read_index, now);
		}
		ary_replicator_wait(store_of(cluster), due > now ? due - now : 0);
		ary_cluster_broadcast_progress(cluster, now);
		status = receive_all(cluster, true, UINT64_MAX, &is_deposed, err);
		if (status == ARY_OK)
			status = ary_raft_tick(raft, ary_cluster_now_ms(cluster), err);
	}
	return status;
}

static enum ary_status wait_for_quorum(void *context, struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_raft *raft = cluster->raft;
	enum ary_status status = await_group(cluster, err);

	if (status != ARY_OK) {
		fail(cluster, err);
		return ARY_UNCERTAIN;
	}
	end_group(cluster);
	bool is_committed = ary_raft_group_state(raft) == ARY_GROUP_COMMITTED;
	ary_raft_close_group(raft);
	if (is_committed) {
		ARY_DCHECK(ary_invariants_has_quorum(cluster));
		atomic_store(&cluster->uncommitted_ms, 0);
		ary_cluster_plan_announcement(cluster);
		return ARY_OK;
	}
	ary_cluster_publish(cluster);
	ary_replicator_wake(store_of(cluster));
	if (ary_room_of_quorum(cluster).entry_bytes > 0)
		return ary_fail(
			err, ARY_UNCERTAIN,
			"no quorum acknowledged the write in time, or the leader has changed; "
			"the write may or may not be stored");
	(void)ary_fail(err, ARY_UNCERTAIN,
		       "no quorum had room for the write; it may be stored later");
	ary_room_explain_refusal(cluster, (struct ary_room_need){.level = ARY_ROOM_FOR_DELETES},
				 false, err);
	return ARY_UNCERTAIN;
}

static void end_upload(void *context, const struct ary_upload *upload)
{
	struct ary_cluster *cluster = context;

	ary_forwards_end_upload(&cluster->forwards, upload);
}

static void report_damage(void *context, const struct ary_error *err)
{
	const struct ary_cluster *cluster = context;

	cluster->options.damaged(cluster->options.context, err);
}

/* Keeps the timeouts of requests running while the commit thread cannot. */
static void tick_requests(void *context)
{
	struct ary_cluster *cluster = context;

	if (ary_cluster_enter(cluster) == NULL)
		return;
	ary_forwards_tick(&cluster->forwards, ary_cluster_now_ms(cluster));
	ary_read_index_tick(&cluster->read_index, ary_cluster_now_ms(cluster));
	ary_cluster_leave(cluster);
}

static void stop(void *context)
{
	struct ary_cluster *cluster = context;

	if (cluster->raft != NULL && !atomic_load(&cluster->is_broken))
		ary_cluster_broadcast_commit(cluster);
	atomic_store(&cluster->store, NULL);
	atomic_fetch_add(&cluster->log_generation, 1);
	ary_peer_health_report_removal(cluster);
	ary_read_index_abort_all(&cluster->read_index);
	ary_membership_abort_all(&cluster->membership);
	ary_raft_stop(cluster->raft);
	cluster->raft = NULL;
	struct ary_inbound_message *inbound;
	while ((inbound = ary_inbox_take(&cluster->inbox)) != NULL)
		ary_inbox_finish(&cluster->inbox, inbound);
	ary_buf_release(&cluster->frame);
}

const struct ary_replicator ary_cluster_replicator = {
	.start = start,
	.run = run,
	.may_write = may_write,
	.old_member = old_member,
	.quorum_room = ary_room_of_quorum,
	.explain_refusal = ary_room_explain_refusal,
	.submit = submit,
	.wait_for_quorum = wait_for_quorum,
	.upload_closed = end_upload,
	.damaged = report_damage,
	.hung = tick_requests,
	.stop = stop,
};
