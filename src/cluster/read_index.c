/* SPDX-License-Identifier: MIT */
#include "cluster/read_index.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "store/feed/feed.h"
#include "store/raftlog/raft_log.h"

enum {
	/* A question or its answer may be lost. */
	ASK_AGAIN_MS = 100,
	/* A read waits so long for a leader. */
	PATIENCE_ELECTIONS = 4,
};

void ary_reads_init(struct ary_reads *reads, struct ary_cluster *cluster)
{
	*reads = (struct ary_reads){.cluster = cluster};
	ary_mutex_init(&reads->lock);
}

void ary_reads_release(struct ary_reads *reads)
{
	ARY_CHECK(reads->waiting == NULL && reads->behind == NULL && reads->question.reads == NULL);
	ary_mutex_release(&reads->lock);
}

static uint64_t now_ms(const struct ary_reads *reads)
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

/* ---- Asking ---- */

/* Sends a frame of KIND with NUMBERS to the machine at PLACE. If it is lost, it is sent again. */
static void send_numbers(struct ary_reads *reads, size_t place, enum ary_frame_kind kind,
			 const uint64_t *numbers, size_t count)
{
	struct ary_buf frame = {0};

	if (ary_wire_put_numbers(&frame, kind, numbers, count))
		(void)ary_peers_send(reads->cluster->peers, place, ary_buf_view(&frame));
	ary_buf_release(&frame);
}

/* Sends the open question: to the leader, or to all others if this machine leads. */
static void send_question_locked(struct ary_reads *reads, const struct ary_view *view)
	ARY_REQUIRES(&reads->lock)
{
	struct ary_cluster *cluster = reads->cluster;
	struct ary_question *question = &reads->question;
	const uint64_t numbers[] = {question->number, question->term};
	size_t leader = ary_cluster_place_of(cluster, view->leader);

	question->asked_ms = now_ms(reads);
	for (size_t place = 0; place < ary_peers_count(cluster->peers); place++) {
		if (place == cluster->options.peers.self ||
		    (view->leads ? (view->voters >> place & 1) == 0 : place != leader))
			continue;
		send_numbers(reads, place, view->leads ? ARY_FRAME_CONFIRM : ARY_FRAME_READ,
			     numbers, 2);
	}
}

/* Whether most voters have answered the question that this machine asks as the leader. */
static bool is_confirmed_locked(const struct ary_reads *reads, const struct ary_view *view)
	ARY_REQUIRES(&reads->lock)
{
	const struct ary_cluster *cluster = reads->cluster;
	uint32_t answers = reads->question.answers;

	if (atomic_load(&cluster->stored_term) == reads->question.term)
		answers |= 1U << cluster->options.peers.self;
	return 2 * __builtin_popcount(answers & view->voters) > view->voter_count;
}

/* Begins the next question if there is none, and reads wait for one. Reads that can go on at once
 * are moved to *READY. */
static void ask_locked(struct ary_reads *reads, struct ary_read **ready) ARY_REQUIRES(&reads->lock)
{
	struct ary_question *question = &reads->question;
	struct ary_view view;

	ary_cluster_view(reads->cluster, &view);
	if (question->is_open || reads->waiting == NULL || (!view.leads && view.leader == 0))
		return;
	*question = (struct ary_question){.number = ++reads->number,
					  .term = view.term,
					  .is_open = true};
	move(&reads->waiting, &question->reads);
	if (view.leads && is_confirmed_locked(reads, &view)) {
		move(&question->reads, ready);
		question->is_open = false;
	} else {
		send_question_locked(reads, &view);
	}
}

void ary_reads_begin(struct ary_reads *reads, struct ary_read *read)
{
	struct ary_read *ready = NULL;

	read->seq = 0;
	read->deadline_ms = now_ms(reads) +
			    PATIENCE_ELECTIONS * reads->cluster->options.election_ms;
	ary_mutex_lock(&reads->lock);
	push(&reads->waiting, read);
	ask_locked(reads, &ready);
	ary_mutex_unlock(&reads->lock);
	finish(ready, ARY_OK);
	if (atomic_load(&reads->cluster->is_broken))
		ary_reads_tick(reads, UINT64_MAX);
}

void ary_reads_renew(struct ary_reads *reads)
{
	struct ary_read *ready = NULL;

	ary_mutex_lock(&reads->lock);
	/* The answer could be that of a leader which was replaced. */
	move(&reads->question.reads, &reads->waiting);
	reads->question.is_open = false;
	ask_locked(reads, &ready);
	ary_mutex_unlock(&reads->lock);
	finish(ready, ARY_OK);
}

void ary_reads_applied(struct ary_reads *reads, uint64_t seq)
{
	struct ary_read *ready = NULL;

	ary_mutex_lock(&reads->lock);
	for (struct ary_read **at = &reads->behind; *at != NULL;) {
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

/* Moves the reads of LIST whose time is over to OVER. */
static void take_late(struct ary_read **list, uint64_t now_ms, struct ary_read **over)
{
	while (*list != NULL) {
		struct ary_read *read = *list;

		if (read->deadline_ms > now_ms) {
			list = &read->next;
			continue;
		}
		*list = read->next;
		push(over, read);
	}
}

void ary_reads_tick(struct ary_reads *reads, uint64_t now_ms)
{
	struct ary_question *question = &reads->question;
	struct ary_read *over = NULL;
	struct ary_view view;

	ary_cluster_view(reads->cluster, &view);
	ary_mutex_lock(&reads->lock);
	take_late(&reads->waiting, now_ms, &over);
	take_late(&reads->behind, now_ms, &over);
	take_late(&question->reads, now_ms, &over);
	if (question->is_open && now_ms >= question->asked_ms + ASK_AGAIN_MS)
		send_question_locked(reads, &view);
	ary_mutex_unlock(&reads->lock);
	finish(over, ARY_NOT_LEADER);
}

void ary_reads_end(struct ary_reads *reads)
{
	struct ary_read *all = NULL;

	ary_mutex_lock(&reads->lock);
	move(&reads->waiting, &all);
	move(&reads->behind, &all);
	move(&reads->question.reads, &all);
	reads->question.is_open = false;
	ary_mutex_unlock(&reads->lock);
	finish(all, ARY_NOT_LEADER);
}

/* ---- Questions from other machines ---- */

/* Another machine leads, or thinks so, and asks whether its term is still this one's. */
bool ary_reads_take_confirm(struct ary_reads *reads, size_t place, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);
	uint64_t term = ary_wire_number(&wire);
	const uint64_t numbers[] = {number, term};

	if (!wire.is_bad && atomic_load(&reads->cluster->stored_term) == term)
		send_numbers(reads, place, ARY_FRAME_CONFIRMED, numbers, 2);
	return !wire.is_bad;
}

bool ary_reads_take_confirmed(struct ary_reads *reads, size_t place, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);
	uint64_t term = ary_wire_number(&wire);
	struct ary_question *question = &reads->question;
	struct ary_read *ready = NULL;
	struct ary_view view;

	ary_cluster_view(reads->cluster, &view);
	ary_mutex_lock(&reads->lock);
	bool is_member = view.ids[place] == ary_cluster_id_at(reads->cluster, place);
	if (is_member && question->is_open && question->number == number &&
	    question->term == term) {
		question->answers |= 1U << place;
		if (is_confirmed_locked(reads, &view)) {
			move(&question->reads, &ready);
			question->is_open = false;
			ask_locked(reads, &ready);
		}
	}
	ary_mutex_unlock(&reads->lock);
	finish(ready, ARY_OK);
	return !wire.is_bad;
}

/* ---- Reads of other machines' clients ---- */

/* A question of another machine, which this one answers as the leader. */
struct guest {
	struct ary_read read;
	struct ary_reads *reads;
	size_t from;
	uint64_t number;
};

/* The leader is confirmed, so its index has all that was acknowledged. */
static void answer_guest(struct ary_read *read)
{
	struct guest *guest = read->context;
	struct ary_cluster *cluster = guest->reads->cluster;
	struct ary_store *store = read->status == ARY_OK ? ary_cluster_enter(cluster) : NULL;
	struct ary_view view;

	ary_cluster_view(cluster, &view);
	if (store != NULL) {
		const uint64_t numbers[] = {guest->number, view.term, ary_feed_last_seq(store),
					    ary_tail_now_ms(store)};

		/* The other machine takes the record with that seq for one of this term or an
		 * earlier one. The next term is stored before any of its records. */
		if (view.leads && atomic_load(&cluster->stored_term) == view.term)
			send_numbers(guest->reads, guest->from, ARY_FRAME_READ_DONE, numbers, 4);
		ary_cluster_leave(cluster);
	}
	free(guest);
}

bool ary_reads_take_read(struct ary_reads *reads, size_t place, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);
	struct ary_store *store = wire.is_bad ? NULL : ary_cluster_enter(reads->cluster);
	struct ary_view view;

	if (store == NULL)
		return !wire.is_bad;
	ary_cluster_view(reads->cluster, &view);
	if (!view.leads) {
		ary_cluster_leave(reads->cluster);
		return true;
	}
	struct guest *guest = ARY_NEW(struct guest);
	guest->reads = reads;
	guest->from = place;
	guest->number = number;
	guest->read.done = answer_guest;
	guest->read.context = guest;
	ary_reads_begin(reads, &guest->read);
	ary_cluster_leave(reads->cluster);
	return true;
}

/* Lets the commit thread know that the records up to SEQ are committed, which the leader would
 * otherwise say only with its next message. */
static void push_commit(struct ary_cluster *cluster, size_t place, uint64_t term, uint64_t seq,
			uint64_t time_ms)
{
	struct ary_inbound_message *inbound = ARY_NEW(struct ary_inbound_message);

	inbound->is_hint = true;
	inbound->message = (struct ary_raft_message){
		.kind = ARY_RAFT_APPEND,
		.peer = ary_cluster_id_at(cluster, place),
		.term = term,
		.seq = seq,
		.seq_term = term,
		.committed = seq,
		.time_ms = time_ms,
	};
	ary_cluster_push(cluster, inbound);
}

bool ary_reads_take_answer(struct ary_reads *reads, size_t place, struct ary_bytes body)
{
	struct ary_cluster *cluster = reads->cluster;
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);
	uint64_t term = ary_wire_number(&wire);
	uint64_t seq = ary_wire_number(&wire);
	uint64_t time_ms = ary_wire_number(&wire);
	struct ary_question *question = &reads->question;
	struct ary_read *ready = NULL;
	struct ary_store *store = wire.is_bad ? NULL : ary_cluster_enter(cluster);

	if (store == NULL)
		return !wire.is_bad;
	/* Values expire by the leader's time, also for these reads. */
	ary_tail_note_time(store, time_ms);
	ary_mutex_lock(&reads->lock);
	bool is_ours = question->is_open && question->number == number && question->term == term;
	if (is_ours) {
		for (struct ary_read *read = question->reads; read != NULL; read = read->next)
			read->seq = seq;
		move(&question->reads, &reads->behind);
		question->is_open = false;
		ask_locked(reads, &ready);
	}
	ary_mutex_unlock(&reads->lock);
	uint64_t applied = ary_feed_last_seq(store);
	if (is_ours && applied >= seq)
		ary_reads_applied(reads, applied);
	else if (is_ours)
		push_commit(cluster, place, term, seq, time_ms);
	ary_cluster_leave(cluster);
	finish(ready, ARY_OK);
	return true;
}
