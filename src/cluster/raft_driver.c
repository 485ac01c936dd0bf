/* SPDX-License-Identifier: MIT */
/* The commit thread's side of a cluster. The store calls ary_cluster_order, which lets the
 * agreement decide. The agreement calls back to store and send. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "store/feed/feed.h"
#include "store/raftlog/raft_log.h"

enum {
	/* A leader waits for so long until most machines have a group, and longer if it is large.
	 * Machines whose disks are full answer, but do not take it. */
	GROUP_MS_MAX = 10000,
	GROUP_BYTES_PER_MS = 100,
	/* So long after this machine has tried to let another one lead, it tries again. */
	YIELD_MS = 10000,
};

static struct ary_store *store_of(const struct ary_cluster *cluster)
{
	return atomic_load(&cluster->store);
}

static uint64_t now_ms(const struct ary_cluster *cluster)
{
	return ary_monotonic_ms(cluster->options.env);
}

/* ---- Storing, for the agreement ---- */

static enum ary_status store_vote(void *context, uint64_t term, uint64_t vote,
				  struct ary_error *err)
{
	struct ary_cluster *cluster = context;

	cluster->vote = (struct ary_vote){.term = term, .member = vote};
	enum ary_status status = ary_vote_write(cluster->root, &cluster->vote, err);
	if (status == ARY_OK)
		atomic_store(&cluster->stored_term, term);
	return status;
}

static enum ary_status cut(void *context, uint64_t seq, struct ary_error *err)
{
	struct ary_cluster *cluster = context;

	/* Other records may come in the place of those that the readers have seen. */
	for (size_t i = 0; i < ARY_PLACES_MAX; i++)
		cluster->readers[i].logs.has_place = false;
	return ary_tail_cut(store_of(cluster), seq, err);
}

static enum ary_status take(void *context, const struct ary_raft_message *message, uint64_t first,
			    struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_store *store = store_of(cluster);
	struct ary_bytes lines = ary_buf_view(&cluster->inbound->lines);

	for (uint64_t seq = message->seq + 1; seq < first; seq++) {
		const uint8_t *end = memchr(lines.data, '\n', lines.size);
		size_t size = (size_t)(end - lines.data) + 1;

		lines = (struct ary_bytes){lines.data + size, lines.size - size};
	}
	enum ary_status status = ary_tail_take(store, lines, message->seq + message->count,
					       ary_min_u64(message->committed, first - 1), err);
	for (uint64_t i = first - message->seq - 1; status == ARY_OK && i < message->count; i++)
		ary_tail_note_term(store, message->seq + 1 + i, message->terms[i]);
	return status;
}

static enum ary_status begin_term(void *context, uint64_t term, uint64_t seq, struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_store *store = store_of(cluster);
	struct ary_ordered_log log;

	ary_tail_describe(store, &log);
	ARY_CHECK(log.last + 1 == seq);
	return ary_tail_begin_term(store, term, err);
}

static enum ary_status put_members(void *context, const struct ary_members *members, uint64_t seq,
				   struct ary_error *err)
{
	(void)seq;
	return ary_tail_put_members(store_of(context), members, err);
}

static enum ary_status sync_log(void *context, struct ary_error *err)
{
	return ary_tail_sync(store_of(context), err);
}

static enum ary_status commit(void *context, uint64_t seq, struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_store *store = store_of(cluster);
	enum ary_status status = ary_tail_commit(store, seq, err);

	if (status == ARY_OK)
		ary_reads_applied(&cluster->reads, ary_feed_last_seq(store));
	return status;
}

/* ---- Receiving ---- */

/* This machine lacks records that no other one can send any more. */
static enum ary_status begin_copy(struct ary_cluster *cluster, uint64_t term, struct ary_error *err)
{
	ary_mutex_lock(&cluster->lock);
	bool is_first = !cluster->node.is_copying;
	cluster->node.is_copying = true;
	cluster->node.has_own = true;
	const struct ary_node node = cluster->node;
	ary_mutex_unlock(&cluster->lock);
	if (!is_first)
		return ARY_OK;
	/* Only a leader of this term or a later one has all that this machine has confirmed. */
	enum ary_status status = store_vote(cluster, term,
					    term == cluster->vote.term ? cluster->vote.member : 0,
					    err);
	if (status == ARY_OK)
		status = ary_cluster_keep_end(cluster, err);
	if (status != ARY_OK)
		return status;
	status = ary_node_write(cluster->root, &node, err);
	/* What was kept may have taken the last room. */
	if (status == ARY_NO_SPACE && ary_kept_remove(cluster->root, NULL) == ARY_OK)
		status = ary_node_write(cluster->root, &node, err);
	if (status != ARY_OK)
		return status;
	ary_diag(ARY_DIAG_WARN, "too_far_behind", "hint=\"this machine copies the store again\"");
	cluster->options.must_copy(cluster->options.context);
	return ARY_OK;
}

/* Returns the time in MESSAGE, an APPEND; 0: it may be long ago. A new leader goes by its own clock
 * only after it has committed a record of its term. */
static uint64_t leader_time_ms(const struct ary_raft_message *message)
{
	bool is_settled = message->seq_term == message->term && message->committed >= message->seq;

	return is_settled ? message->time_ms : 0;
}

static enum ary_status receive(struct ary_cluster *cluster, struct ary_inbound_message *inbound,
			       struct ary_error *err)
{
	struct ary_store *store = store_of(cluster);
	struct ary_raft_message *message = &inbound->message;
	struct ary_ordered_log log;

	/* What this machine confirmed now would not be in the copy. */
	if (cluster->node.is_copying)
		return ARY_OK;
	ary_tail_describe(store, &log);
	if (message->kind == ARY_RAFT_TOO_FAR) {
		if (message->term < cluster->vote.term)
			return ARY_OK;
		/* It may also have other records there, which were never committed. */
		bool has_others = message->seq > log.committed &&
				  ary_order_term_of(log.terms, log.term_count, message->seq) !=
					  message->seq_term;
		if (log.last < message->seq || has_others)
			return begin_copy(cluster, message->term, err);
		/* It was sent before this machine had copied the store. The answer to an empty
		 * message tells the leader that this is done. */
		message->kind = ARY_RAFT_APPEND;
	}
	/* All records up to the base are committed, so the leader has the same ones. libraft does
	 * not know their terms any more. It would refuse the message, and the leader would try
	 * lower and lower ones. */
	if (message->kind == ARY_RAFT_APPEND && message->seq < log.base) {
		message->seq = log.base;
		message->seq_term = ary_order_term_of(log.terms, log.term_count, log.base);
		message->count = 0;
	}
	/* The records may still be on their way, and the leader would send them again. */
	if (inbound->is_hint && message->seq > log.last)
		return ARY_OK;
	/* A machine whose disk is full falls behind, and goes on when it has room. */
	if (message->count > 0 && !ary_tail_has_room(store, inbound->lines.size))
		message->count = 0;
	/* What this machine has after these records may be of an earlier leader. */
	if (message->kind == ARY_RAFT_APPEND)
		message->committed = ary_min_u64(message->committed, message->seq + message->count);
	message->terms = (const void *)inbound->terms.data;
	if (message->count == 0)
		message->members = NULL;
	if (message->kind == ARY_RAFT_APPEND && message->term >= cluster->vote.term)
		ary_tail_follow(store, leader_time_ms(message));
	cluster->inbound = inbound;
	if (message->kind == ARY_RAFT_APPEND_RESULT)
		ary_cluster_note_result(cluster, message);
	enum ary_status status =
		ary_consensus_receive(cluster->consensus, now_ms(cluster), message, err);
	if (status == ARY_OK && message->kind == ARY_RAFT_APPEND_RESULT)
		ary_cluster_send_more(cluster, message);
	return status;
}

/* Takes the messages that are there before END_MS. IN_GROUP: leaves those of another leader,
 * because they may have records in the place of the group. *HAS_LEFT_OUT: there are more. */
static enum ary_status receive_all(struct ary_cluster *cluster, bool in_group, uint64_t end_ms,
				   bool *has_left_out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	struct ary_inbound_message *inbound;

	*has_left_out = false;
	while (status == ARY_OK && (inbound = ary_inbox_take(&cluster->inbox)) != NULL) {
		bool is_replaced = in_group && inbound->message.kind == ARY_RAFT_APPEND &&
				   inbound->message.term > cluster->group_term;
		if (is_replaced || now_ms(cluster) >= end_ms) {
			ary_inbox_put_back(&cluster->inbox, inbound);
			*has_left_out = true;
			return ARY_OK;
		}
		status = receive(cluster, inbound, err);
		ary_inbound_message_free(inbound);
	}
	return status;
}

/* ---- The order ---- */

static void fail(struct ary_cluster *cluster, const struct ary_error *err)
{
	ary_order_fail(store_of(cluster), err);
	ary_mutex_lock(&cluster->lock);
	cluster->view.leads = false;
	cluster->view.leader = 0;
	ary_mutex_unlock(&cluster->lock);
	if (atomic_exchange(&cluster->is_broken, true))
		return;
	/* What this ends may wait for another leader. */
	ary_membership_end(&cluster->membership);
	ary_forwards_tick(&cluster->forwards, UINT64_MAX);
	ary_reads_tick(&cluster->reads, UINT64_MAX);
	cluster->options.failed(cluster->options.context, err);
}

static enum ary_status start_consensus(struct ary_cluster *cluster, struct ary_error *err)
{
	const struct ary_consensus_owner owner = {
		.context = cluster,
		.store_vote = store_vote,
		.cut = cut,
		.take = take,
		.begin_term = begin_term,
		.put_members = put_members,
		.sync = sync_log,
		.commit = commit,
		.send = ary_cluster_send,
	};
	struct ary_consensus_options options = {
		.id = cluster->node.id,
		.election_ms = cluster->options.election_ms,
		.heartbeat_ms = cluster->options.heartbeat_ms,
		.now_ms = now_ms(cluster),
	};
	struct ary_ordered_log log;

	/* Until the store was open, another process could have it, and vote. */
	enum ary_status status = ary_vote_read(cluster->root, &cluster->vote, err);
	ary_tail_describe(store_of(cluster), &log);
	if (status == ARY_OK)
		status = ary_cluster_check_members(cluster, log.members, err);
	if (status == ARY_OK)
		status = ary_random(cluster->options.env, &options.seed, sizeof(options.seed), err);
	if (status != ARY_OK)
		return status;
	/* A machine that has copied the store has no vote yet. */
	uint64_t term = ary_order_term_of(log.terms, log.term_count, log.last);
	if (cluster->vote.term < term)
		cluster->vote = (struct ary_vote){.term = term};
	atomic_store(&cluster->stored_term, cluster->vote.term);
	return ary_consensus_start(&options, cluster->vote.term, cluster->vote.member, &log, &owner,
				   &cluster->consensus, err);
}

static void start(void *context, struct ary_store *store)
{
	struct ary_cluster *cluster = context;
	struct ary_error err;

	/* A machine that copies this store must learn the cluster's id. */
	enum ary_status status = ary_cluster_found(cluster, store, &err);
	atomic_store(&cluster->store, store);
	if (status == ARY_OK)
		status = start_consensus(cluster, &err);
	if (status == ARY_OK)
		ary_cluster_publish(cluster);
	else
		fail(cluster, &err);
}

/* Returns the place of the voter that has most of the log, apart from this machine and those of
 * EXCEPT, a bit for each place. SIZE_MAX: there is none. */
static size_t find_successor(struct ary_cluster *cluster, uint32_t except)
{
	const struct ary_view *view = &cluster->view;
	uint32_t voters = view->voters & ~except;
	size_t best = SIZE_MAX;

	for (size_t place = 0; place < ary_peers_count(cluster->peers); place++) {
		if ((voters >> place & 1) == 0 || place == cluster->options.peers.self ||
		    !ary_cluster_can_decide(cluster, place))
			continue;
		if (best == SIZE_MAX || view->progress[place] > view->progress[best])
			best = place;
	}
	return best;
}

enum ary_status ary_cluster_let_lead(struct ary_cluster *cluster, struct ary_error *err)
{
	const struct ary_view *view = &cluster->view;
	size_t best = find_successor(cluster, cluster->clocks.wrong);

	if (best == SIZE_MAX)
		best = find_successor(cluster, 0);
	if (best == SIZE_MAX && atomic_load(&cluster->alone_ms) == 0)
		atomic_store(&cluster->alone_ms, now_ms(cluster));
	if (best == SIZE_MAX)
		return ARY_OK;
	atomic_store(&cluster->alone_ms, 0);
	return ary_consensus_hand_over(cluster->consensus, now_ms(cluster), view->ids[best], err);
}

/* If the clock of this machine is wrong, and another one can lead whose clock is right, lets that
 * one lead, now or after the next election. */
static enum ary_status yield_to_right_clock(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_consensus *consensus = cluster->consensus;
	uint32_t wrong = cluster->clocks.wrong;
	bool is_wrong = (wrong >> cluster->options.peers.self & 1) != 0;
	size_t best = is_wrong ? find_successor(cluster, wrong) : SIZE_MAX;

	ary_consensus_defer(consensus, best != SIZE_MAX);
	if (best == SIZE_MAX || now_ms(cluster) < cluster->clocks.yield_ms ||
	    !ary_consensus_may_write(consensus))
		return ARY_OK;
	enum ary_status status =
		ary_consensus_hand_over(consensus, now_ms(cluster), cluster->view.ids[best], err);
	/* Writes wait from here on. If the other one does not begin to lead, they go on for a while
	 * before the next attempt. */
	if (!ary_consensus_may_write(consensus))
		cluster->clocks.yield_ms = now_ms(cluster) + YIELD_MS;
	return status;
}

/* Hears the other machines, and does what is due. A slow disk may take records more slowly than
 * they come. So this ends after a while, because clients wait, too. But no time passes for the
 * agreement before it has heard all: the leader's sign of life may be among the rest.
 * *HAS_LEFT_OUT: there are more messages. */
static enum ary_status look_around(struct ary_cluster *cluster, bool *has_left_out,
				   struct ary_error *err)
{
	struct ary_consensus *consensus = cluster->consensus;
	uint64_t end_ms = now_ms(cluster) + cluster->options.heartbeat_ms;
	enum ary_status status = receive_all(cluster, false, end_ms, has_left_out, err);

	if (status != ARY_OK || *has_left_out)
		return status;
	status = ary_consensus_tick(consensus, now_ms(cluster), err);
	if (status == ARY_OK && cluster->forget_seq > 0)
		status = ary_consensus_forget(consensus, now_ms(cluster), cluster->forget_seq, err);
	cluster->forget_seq = 0;
	ary_mutex_lock(&cluster->lock);
	bool is_handing_over = cluster->is_handing_over;
	ary_mutex_unlock(&cluster->lock);
	if (status == ARY_OK)
		status = ary_membership_run(&cluster->membership, now_ms(cluster), err);
	if (status == ARY_OK)
		status = yield_to_right_clock(cluster, err);
	return status == ARY_OK && is_handing_over ? ary_cluster_let_lead(cluster, err) : status;
}

static uint64_t run(void *context)
{
	struct ary_cluster *cluster = context;
	bool has_left = false;
	struct ary_error err;

	if (ary_store_ready(store_of(cluster), &err) == ARY_READ_ONLY ||
	    look_around(cluster, &has_left, &err) != ARY_OK) {
		fail(cluster, &err);
		return UINT32_MAX;
	}
	ary_cluster_publish(cluster);
	if (ary_consensus_may_write(cluster->consensus))
		atomic_store(&cluster->unconfirmed_ms, 0);
	uint64_t now = now_ms(cluster);
	ary_reads_applied(&cluster->reads, ary_feed_last_seq(store_of(cluster)));
	ary_forwards_tick(&cluster->forwards, now);
	ary_reads_tick(&cluster->reads, now);
	ary_cluster_tell_progress(cluster, now);
	ary_notices_tell(cluster, now);
	ary_clocks_run(cluster, now);
	uint64_t due =
		ary_min_u64(ary_consensus_due_ms(cluster->consensus), cluster->clocks.due_ms);
	return due > now && !has_left ? due - now : 0;
}

static bool may_write(void *context)
{
	const struct ary_cluster *cluster = context;

	return cluster->consensus != NULL && ary_consensus_may_write(cluster->consensus);
}

static void end_group(struct ary_cluster *cluster)
{
	cluster->group.last = 0;
	ary_parcel_unref(cluster->group_parcel);
	cluster->group_parcel = NULL;
}

static enum ary_status submit(void *context, const struct ary_order_group *group,
			      struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_consensus_view view;

	ary_consensus_view(cluster->consensus, &view);
	cluster->group = *group;
	cluster->group_term = cluster->vote.term;
	cluster->group_first = view.last + 1;
	atomic_store(&cluster->unconfirmed_ms, now_ms(cluster));
	enum ary_status status =
		ary_consensus_open_group(cluster->consensus, now_ms(cluster), group->last, err);
	if (status == ARY_OK)
		return ARY_OK;
	end_group(cluster);
	if (status == ARY_CANCELLED)
		return status;
	/* The group stays in the log, and others may have it. */
	fail(cluster, err);
	return ARY_UNCERTAIN;
}

/* Waits until the group is committed, another machine leads, or the time is up. */
static enum ary_status await_group(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_consensus *consensus = cluster->consensus;
	uint64_t end_ms = now_ms(cluster) + GROUP_MS_MAX + 2 * cluster->options.election_ms +
			  cluster->group.lines.size / GROUP_BYTES_PER_MS;
	bool is_replaced = false;
	enum ary_status status = ary_consensus_group_synced(consensus, now_ms(cluster), err);

	while (status == ARY_OK && !is_replaced && now_ms(cluster) < end_ms &&
	       ary_consensus_group(consensus) == ARY_GROUP_OPEN) {
		uint64_t now = now_ms(cluster);
		uint64_t due = ary_consensus_due_ms(consensus);

		ary_order_wait(store_of(cluster), due > now ? due - now : 0);
		ary_cluster_tell_progress(cluster, now);
		status = receive_all(cluster, true, UINT64_MAX, &is_replaced, err);
		if (status == ARY_OK)
			status = ary_consensus_tick(consensus, now_ms(cluster), err);
	}
	return status;
}

static enum ary_status settle(void *context, struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct ary_consensus *consensus = cluster->consensus;
	enum ary_status status = await_group(cluster, err);

	end_group(cluster);
	if (status != ARY_OK) {
		fail(cluster, err);
		return ARY_UNCERTAIN;
	}
	bool is_committed = ary_consensus_group(consensus) == ARY_GROUP_COMMITTED;
	ary_consensus_close_group(consensus);
	if (is_committed) {
		atomic_store(&cluster->unconfirmed_ms, 0);
		return ARY_OK;
	}
	ary_cluster_publish(cluster);
	ary_order_wake(store_of(cluster));
	return ary_fail(err, ARY_UNCERTAIN,
			"most machines have not confirmed the write in time, or another one leads "
			"now; the write may or may not be stored");
}

static void end_upload(void *context, const struct ary_upload *upload)
{
	struct ary_cluster *cluster = context;

	ary_forwards_end_upload(&cluster->forwards, upload);
}

static void tell_damage(void *context, const struct ary_error *err)
{
	const struct ary_cluster *cluster = context;

	cluster->options.damaged(cluster->options.context, err);
}

static void stop(void *context)
{
	struct ary_cluster *cluster = context;

	if (cluster->consensus != NULL && !atomic_load(&cluster->is_broken))
		ary_cluster_tell_committed(cluster);
	atomic_store(&cluster->store, NULL);
	ary_notices_end(cluster);
	ary_reads_end(&cluster->reads);
	ary_membership_end(&cluster->membership);
	ary_consensus_stop(cluster->consensus);
	cluster->consensus = NULL;
	struct ary_inbound_message *inbound;
	while ((inbound = ary_inbox_take(&cluster->inbox)) != NULL)
		ary_inbound_message_free(inbound);
	ary_buf_release(&cluster->frame);
}

const struct ary_order ary_cluster_order = {
	.start = start,
	.run = run,
	.may_write = may_write,
	.submit = submit,
	.settle = settle,
	.end_upload = end_upload,
	.damaged = tell_damage,
	.stop = stop,
};
