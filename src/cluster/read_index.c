/* SPDX-License-Identifier: MIT */
#include "cluster/read_index.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "store/feed/feed.h"
#include "store/raftlog/raft_log.h"

void ary_read_index_init(struct ary_read_index *reads, struct ary_cluster *cluster)
{
	*reads = (struct ary_read_index){.cluster = cluster};
	ary_mutex_init(&reads->lock);
}

void ary_read_index_release(struct ary_read_index *reads)
{
	ARY_CHECK(reads->waiting == NULL && reads->unapplied == NULL && reads->asked == NULL);
	ary_mutex_release(&reads->lock);
}

static uint64_t now_ms(const struct ary_read_index *reads)
{
	return ary_monotonic_ms(reads->cluster->options.env);
}

/* ---- Lists ---- */

static void push(struct ary_read **list, struct ary_read *read)
{
	read->next = *list;
	*list = read;
}

/* Moves all reads of FROM to TO. */
static void move(struct ary_read **from, struct ary_read **to)
{
	while (*from != NULL) {
		struct ary_read *read = *from;

		*from = read->next;
		push(to, read);
	}
}

static void finish(struct ary_read *list, enum ary_status status)
{
	while (list != NULL) {
		struct ary_read *read = list;

		list = read->next;
		read->status = status;
		read->done(read);
	}
}

/* ---- Rounds ---- */

/* Sends a frame of KIND with NUMBERS to PEER. A lost frame does no harm, because an unanswered
 * ReadIndex request is sent again. */
static void send_numbers(struct ary_read_index *reads, size_t peer, enum ary_frame_kind kind,
			 const uint64_t *numbers, size_t count)
{
	struct ary_buf frame = {0};

	if (ary_wire_put_numbers(&frame, kind, numbers, count))
		(void)ary_peers_send_control(reads->cluster->peers, peer, ary_buf_view(&frame));
	ary_buf_release(&frame);
}

/* Sends the request of the current ReadIndex round. A follower asks the leader for the read index;
 * the leader asks all other voters to confirm its term. */
static void send_round_locked(struct ary_read_index *reads, const struct ary_view *view)
	ARY_REQUIRES(&reads->lock)
{
	struct ary_cluster *cluster = reads->cluster;
	const uint64_t numbers[] = {reads->number, reads->term};
	size_t leader = ary_cluster_peer_of(cluster, view->leader);

	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++) {
		if (peer == cluster->options.peers.self ||
		    (view->is_leader ? (view->voters >> peer & 1) == 0 : peer != leader))
			continue;
		send_numbers(reads, peer,
			     view->is_leader ? ARY_FRAME_CONFIRM_TERM : ARY_FRAME_READ_INDEX,
			     numbers, 2);
	}
}

/* On the leader: whether a quorum has confirmed its term in the round NUMBER, or in a later one. */
static bool is_confirmed_locked(const struct ary_read_index *reads, const struct ary_view *view,
				uint64_t number) ARY_REQUIRES(&reads->lock)
{
	const struct ary_cluster *cluster = reads->cluster;
	int acks = 0;

	for (uint32_t rest = view->voters; rest != 0; rest &= rest - 1) {
		size_t peer = (size_t)__builtin_ctz(rest);

		acks += peer == cluster->options.peers.self
				? atomic_load(&cluster->stored_term) == reads->term
				: reads->acks[peer] >= number;
	}
	return 2 * acks > view->voter_count;
}

static bool is_open_locked(const struct ary_read_index *reads, uint64_t number, uint64_t term)
	ARY_REQUIRES(&reads->lock)
{
	return term == reads->term && number > reads->closed && number <= reads->number;
}

/* Closes the rounds up to NUMBER, and moves their reads to *TO, with the read index SEQ. */
static void close_rounds_locked(struct ary_read_index *reads, uint64_t number, uint64_t seq,
				struct ary_read **to) ARY_REQUIRES(&reads->lock)
{
	reads->closed = number;
	for (struct ary_read **at = &reads->asked; *at != NULL;) {
		struct ary_read *read = *at;

		if (read->round > number) {
			at = &read->next;
			continue;
		}
		*at = read->next;
		read->seq = seq;
		push(to, read);
	}
}

static bool is_round_due_locked(const struct ary_read_index *reads, uint64_t now_ms)
	ARY_REQUIRES(&reads->lock)
{
	if (reads->asked == NULL)
		return reads->waiting != NULL;
	return now_ms >=
	       reads->sent_ms + (reads->waiting != NULL ? ARY_READ_OVERLAP_MS : ARY_READ_RESEND_MS);
}

/* Starts the next round, if it is due and a leader is known. Reads that can proceed at once are
 * moved to *READY. */
static void start_round_locked(struct ary_read_index *reads, struct ary_read **ready)
	ARY_REQUIRES(&reads->lock)
{
	uint64_t now = now_ms(reads);
	struct ary_view view;

	if (!is_round_due_locked(reads, now))
		return;
	ary_cluster_view(reads->cluster, &view);
	if (!view.is_leader && view.leader == 0)
		return;
	if (view.term != reads->term)
		reads->closed = reads->number;
	reads->number++;
	reads->term = view.term;
	reads->sent_ms = now;
	for (struct ary_read *read = reads->waiting; read != NULL; read = read->next)
		read->round = reads->number;
	move(&reads->waiting, &reads->asked);
	if (view.is_leader && is_confirmed_locked(reads, &view, reads->number))
		close_rounds_locked(reads, reads->number, 0, ready);
	else
		send_round_locked(reads, &view);
}

void ary_read_index_begin_batch(struct ary_read_index *reads, struct ary_read *batch)
{
	uint64_t begun_ms = now_ms(reads);
	struct ary_read *ready = NULL;

	for (struct ary_read *read = batch; read != NULL; read = read->next)
		read->begun_ms = begun_ms;
	ary_mutex_lock(&reads->lock);
	move(&batch, &reads->waiting);
	start_round_locked(reads, &ready);
	ary_mutex_unlock(&reads->lock);
	finish(ready, ARY_OK);
	if (!ary_cluster_may_wait(reads->cluster))
		ary_read_index_tick(reads, UINT64_MAX);
}

void ary_read_index_begin(struct ary_read_index *reads, struct ary_read *read)
{
	read->next = NULL;
	ary_read_index_begin_batch(reads, read);
}

void ary_read_index_leader_changed(struct ary_read_index *reads)
{
	struct ary_read *ready = NULL;

	ary_mutex_lock(&reads->lock);
	/* The reply to an open round could come from a deposed leader. */
	close_rounds_locked(reads, reads->number, 0, &reads->waiting);
	start_round_locked(reads, &ready);
	ary_mutex_unlock(&reads->lock);
	finish(ready, ARY_OK);
}

void ary_read_index_applied(struct ary_read_index *reads, uint64_t seq)
{
	struct ary_read *ready = NULL;

	ary_mutex_lock(&reads->lock);
	for (struct ary_read **at = &reads->unapplied; *at != NULL;) {
		struct ary_read *read = *at;

		if (read->seq > seq) {
			at = &read->next;
			continue;
		}
		*at = read->next;
		push(&ready, read);
	}
	ary_mutex_unlock(&reads->lock);
	finish(ready, ARY_OK);
}

void ary_read_index_note_progress(struct ary_read_index *reads)
{
	ary_mutex_lock(&reads->lock);
	reads->progress_ms = now_ms(reads);
	ary_mutex_unlock(&reads->lock);
}

/* Moves the reads of LIST that have waited for TIMEOUT_MS to EXPIRED. */
static void take_expired(struct ary_read **list, uint64_t now_ms, uint64_t timeout_ms,
			 struct ary_read **expired)
{
	while (*list != NULL) {
		struct ary_read *read = *list;

		if (read->begun_ms + timeout_ms > now_ms) {
			list = &read->next;
			continue;
		}
		*list = read->next;
		push(expired, read);
	}
}

void ary_read_index_tick(struct ary_read_index *reads, uint64_t now_ms)
{
	uint64_t timeout_ms = ARY_REQUEST_ELECTIONS * atomic_load(&reads->cluster->election_ms);
	struct ary_read *expired = NULL;
	struct ary_read *ready = NULL;

	ary_mutex_lock(&reads->lock);
	if (!ary_cluster_may_wait(reads->cluster))
		now_ms = UINT64_MAX;
	take_expired(&reads->waiting, now_ms, timeout_ms, &expired);
	take_expired(&reads->asked, now_ms, timeout_ms, &expired);
	if (now_ms < reads->progress_ms + timeout_ms)
		timeout_ms = ary_max_u64(timeout_ms, ARY_READ_CATCH_UP_MS_MAX);
	take_expired(&reads->unapplied, now_ms, timeout_ms, &expired);
	start_round_locked(reads, &ready);
	ary_mutex_unlock(&reads->lock);
	finish(ready, ARY_OK);
	finish(expired, ARY_NOT_LEADER);
}

void ary_read_index_abort_all(struct ary_read_index *reads)
{
	struct ary_read *all = NULL;

	ary_mutex_lock(&reads->lock);
	move(&reads->waiting, &all);
	move(&reads->unapplied, &all);
	close_rounds_locked(reads, reads->number, 0, &all);
	ary_mutex_unlock(&reads->lock);
	finish(all, ARY_NOT_LEADER);
}

/* ---- Confirming the leader's term ---- */

/* PEER asks whether it is still the leader. Confirms that if the term in BODY is still this node's
 * current term. */
bool ary_read_index_handle_confirm(struct ary_read_index *reads, size_t peer, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);
	uint64_t term = ary_wire_number(&wire);
	const uint64_t numbers[] = {number, term};

	if (!wire.is_bad && atomic_load(&reads->cluster->stored_term) == term)
		send_numbers(reads, peer, ARY_FRAME_TERM_CONFIRMED, numbers, 2);
	return !wire.is_bad;
}

bool ary_read_index_handle_confirmed(struct ary_read_index *reads, size_t peer,
				     struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);
	uint64_t term = ary_wire_number(&wire);
	struct ary_read *ready = NULL;
	struct ary_view view;

	ary_cluster_view(reads->cluster, &view);
	ary_mutex_lock(&reads->lock);
	bool is_member = view.ids[peer] == ary_cluster_id_at(reads->cluster, peer);
	if (is_member && is_open_locked(reads, number, term)) {
		reads->acks[peer] = ary_max_u64(reads->acks[peer], number);
		if (is_confirmed_locked(reads, &view, number)) {
			close_rounds_locked(reads, number, 0, &ready);
			start_round_locked(reads, &ready);
		}
	}
	ary_mutex_unlock(&reads->lock);
	finish(ready, ARY_OK);
	return !wire.is_bad;
}

void ary_read_index_forget(struct ary_read_index *reads, size_t peer)
{
	ary_mutex_lock(&reads->lock);
	reads->acks[peer] = 0;
	ary_mutex_unlock(&reads->lock);
}

/* ---- Reads on followers ---- */

/* A follower's ReadIndex request, which this node answers as the leader. */
struct peer_request {
	struct ary_read read;
	struct ary_read_index *reads;
	size_t from;
	uint64_t number;
};

/* Answers a follower's ReadIndex request with this leader's last applied seq. A quorum has just
 * confirmed that this node is still the leader, so that seq covers every acknowledged write. */
static void answer_request(struct ary_read *read)
{
	struct peer_request *request = read->context;
	struct ary_cluster *cluster = request->reads->cluster;
	struct ary_store *store = read->status == ARY_OK ? ary_cluster_enter(cluster) : NULL;
	struct ary_view view;

	ary_cluster_view(cluster, &view);
	if (store != NULL) {
		const uint64_t numbers[] = {request->number, view.term, ary_visibility_seq(store),
					    ary_raft_log_now_ms(store)};

		/* The follower assumes that the entry at this seq is not of a later term than
		 * `view.term`. Checking `stored_term` after reading the seq ensures that, because a
		 * term is stored before any of its entries. */
		if (view.is_leader && atomic_load(&cluster->stored_term) == view.term)
			send_numbers(request->reads, request->from, ARY_FRAME_READ_INDEX_DONE,
				     numbers, 4);
		ary_cluster_leave(cluster);
	}
	free(request);
}

bool ary_read_index_handle_request(struct ary_read_index *reads, size_t peer, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);
	struct ary_store *store = wire.is_bad ? NULL : ary_cluster_enter(reads->cluster);
	struct ary_view view;

	if (store == NULL)
		return !wire.is_bad;
	ary_cluster_view(reads->cluster, &view);
	if (!view.is_leader) {
		ary_cluster_leave(reads->cluster);
		return true;
	}
	struct peer_request *request = ARY_NEW(struct peer_request);
	request->reads = reads;
	request->from = peer;
	request->number = number;
	request->read.done = answer_request;
	request->read.context = request;
	ary_read_index_begin(reads, &request->read);
	ary_cluster_leave(reads->cluster);
	return true;
}

/* Tells the commit thread that the entries up to SEQ are committed, by a locally made heartbeat.
 * Otherwise it would learn that only from the leader's next AppendEntries. */
static void push_commit_hint(struct ary_cluster *cluster, size_t peer, uint64_t term, uint64_t seq,
			     uint64_t time_ms)
{
	struct ary_inbound_message *inbound = ARY_NEW(struct ary_inbound_message);

	inbound->from = peer;
	inbound->is_commit_hint = true;
	inbound->message = (struct ary_raft_message){
		.kind = ARY_RAFT_APPEND_ENTRIES,
		.peer_id = ary_cluster_id_at(cluster, peer),
		.term = term,
		.seq = seq,
		.seq_term = term,
		.committed = seq,
		.time_ms = time_ms,
		.is_ping = true,
	};
	ary_cluster_enqueue(cluster, inbound);
}

bool ary_read_index_handle_reply(struct ary_read_index *reads, size_t peer, struct ary_bytes body)
{
	struct ary_cluster *cluster = reads->cluster;
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);
	uint64_t term = ary_wire_number(&wire);
	uint64_t seq = ary_wire_number(&wire);
	uint64_t time_ms = ary_wire_number(&wire);
	struct ary_read *ready = NULL;
	struct ary_store *store = wire.is_bad ? NULL : ary_cluster_enter(cluster);

	if (store == NULL)
		return !wire.is_bad;
	/* Note the leader's time before the reads complete, so that they judge expiry by the
	 * leader's clock. */
	ary_raft_log_note_time(store, time_ms);
	ary_mutex_lock(&reads->lock);
	bool is_ours = is_open_locked(reads, number, term);
	if (is_ours) {
		close_rounds_locked(reads, number, seq, &reads->unapplied);
		start_round_locked(reads, &ready);
	}
	ary_mutex_unlock(&reads->lock);
	uint64_t applied = ary_visibility_seq(store);
	if (is_ours && applied >= seq)
		ary_read_index_applied(reads, applied);
	else if (is_ours)
		push_commit_hint(cluster, peer, term, seq, time_ms);
	ary_cluster_leave(cluster);
	finish(ready, ARY_OK);
	return true;
}
