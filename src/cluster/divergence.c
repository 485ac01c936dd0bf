/* SPDX-License-Identifier: MIT */
/* A TIMELINES frame has the leader's term, the number of timelines, and then `after` and `id` of
 * each. */
#include "cluster/divergence.h"

#include "base/number.h"
#include "cluster/cluster_private.h"
#include "store/raftlog/raft_log.h"

/* Sets OUT to the timelines of all entries in LOG, which is this node's. */
static void list_timelines(struct ary_cluster *cluster, const struct ary_replicated_log *log,
			   struct ary_log_timelines *out)
{
	/* Uncommitted entries are read only if a term begins among them. */
	bool begins_term = ary_replicator_log_term(log, log->last) !=
			   ary_replicator_log_term(log, log->committed);

	ary_timeline_list(atomic_load(&cluster->store), begins_term ? log->last : log->committed,
			  out);
}

bool ary_divergence_send_timelines(struct ary_cluster *cluster, size_t to, uint64_t connection)
{
	struct ary_divergence *state = &cluster->divergence;
	struct ary_buf *frame = &cluster->frame;
	struct ary_replicated_log log;
	struct ary_log_timelines own;

	if (state->sent[to].term == cluster->vote.term && state->sent[to].connection == connection)
		return true;
	ary_raft_log_describe(atomic_load(&cluster->store), &log);
	/* libraft may send a heartbeat before the Term record is appended. A list without that
	 * record's timeline would give the new term's entries to the previous timeline. */
	if (ary_replicator_log_term(&log, log.last) != cluster->vote.term)
		return true;
	list_timelines(cluster, &log, &own);
	uint64_t numbers[2 + 2 * ARY_TIMELINES_REPLICATED_MAX] = {cluster->vote.term, own.count};
	size_t count = 2;
	for (size_t i = 0; i < own.count; i++) {
		numbers[count++] = own.all[i].after;
		numbers[count++] = own.all[i].id;
	}
	frame->size = 0;
	if (!ary_wire_put_numbers(frame, ARY_FRAME_TIMELINES, numbers, count) ||
	    !ary_peers_send(cluster->peers, to, ary_buf_view(frame)))
		return false;
	state->sent[to].term = cluster->vote.term;
	state->sent[to].connection = connection;
	return true;
}

bool ary_divergence_handle_timelines(struct ary_cluster *cluster, size_t from,
				     struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t term = ary_wire_number(&wire);
	uint64_t count = ary_wire_number(&wire);

	if (count > ARY_TIMELINES_REPLICATED_MAX)
		return false;
	struct ary_log_timelines timelines = {.count = (size_t)count};
	for (size_t i = 0; i < timelines.count; i++) {
		timelines.all[i].after = ary_wire_number(&wire);
		timelines.all[i].id = ary_wire_number(&wire);
	}
	if (wire.is_bad)
		return false;
	ary_mutex_lock(&cluster->lock);
	cluster->divergence.received[from].term = term;
	cluster->divergence.received[from].timelines = timelines;
	ary_mutex_unlock(&cluster->lock);
	return true;
}

/* Returns the last entry of LOG that Raft takes for the leader's: an entry that has the same term
 * in MESSAGE, or else the last committed one. */
static uint64_t find_last_match(const struct ary_replicated_log *log,
				const struct ary_raft_message *message)
{
	/* A Jump has the term and the timeline of its previous entry. */
	uint64_t count = ary_raft_message_is_jump(message) ? 0 : message->count;

	for (uint64_t seq = ary_min_u64(message->seq + count, log->last);
	     seq > log->committed && seq >= message->seq; seq--) {
		uint64_t term = seq == message->seq ? message->seq_term
						    : message->terms[seq - message->seq - 1];
		if (term == ary_replicator_log_term(log, seq))
			return seq;
	}
	return log->committed;
}

static bool differ_at(const struct ary_log_timelines *a, const struct ary_log_timelines *b,
		      uint64_t seq)
{
	uint64_t id_a = ary_timeline_find(a->all, a->count, seq);
	uint64_t id_b = ary_timeline_find(b->all, b->count, seq);

	return id_a != 0 && id_b != 0 && id_a != id_b;
}

bool ary_divergence_is_shown(struct ary_cluster *cluster, const struct ary_replicated_log *log,
			     size_t from, const struct ary_raft_message *message)
{
	const struct ary_divergence *state = &cluster->divergence;
	struct ary_log_timelines own;

	if (!ary_raft_message_replicates(message) || message->term < cluster->vote.term)
		return false;
	list_timelines(cluster, log, &own);
	uint64_t seq = find_last_match(log, message);
	ary_mutex_lock(&cluster->lock);
	bool is_shown = state->received[from].term == message->term &&
			differ_at(&own, &state->received[from].timelines, seq);
	ary_mutex_unlock(&cluster->lock);
	return is_shown;
}
