/* SPDX-License-Identifier: MIT */
#include "cluster/forward.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/charge.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "cluster/transport/write_codec.h"
#include "store/commit/overtake.h"
#include "store/core/upload.h"

enum {
	/* Backpressure: with this many bytes unanswered, further writes wait on this node. */
	SENT_BYTES_MAX = 4 << 20,
	/* Overtaking writes have a window of their own, in which they count this many times. */
	OVERTAKING_WEIGHT = 4,
};

/* A write that a client sent to this node, on its way to the leader. */
struct ary_forward {
	TAILQ_ENTRY(ary_forward) link;
	struct ary_forwards *forwards;
	struct ary_write *write;
	void (*done)(struct ary_write *write);
	void *context;
	uint64_t begun_ms;
	uint64_t term; /* in which the write was last dispatched */
	struct ary_read confirmation;
	struct ary_forward_load *load; /* in which the write counts while it is sent */
	/* Set once the write has been sent: */
	uint64_t id;
	size_t to; /* the peer to which it was sent */
	uint64_t bytes;
	uint64_t sent_ms;
	uint64_t deadline_ms; /* for the reply, if `to` no longer leads; otherwise UINT64_MAX */
};

void ary_forwards_init(struct ary_forwards *forwards, struct ary_cluster *cluster)
{
	*forwards = (struct ary_forwards){.cluster = cluster, .window_bytes = UINT64_MAX};
	TAILQ_INIT(&forwards->waiting);
	TAILQ_INIT(&forwards->sent);
	ary_mutex_init(&forwards->lock);
}

void ary_forwards_release(struct ary_forwards *forwards)
{
	ARY_CHECK(TAILQ_EMPTY(&forwards->waiting) && TAILQ_EMPTY(&forwards->sent) &&
		  SLIST_EMPTY(&forwards->uploads));
	ary_mutex_release(&forwards->lock);
}

uint64_t ary_forwards_count(struct ary_forwards *forwards)
{
	ary_mutex_lock(&forwards->lock);
	uint64_t count = forwards->id - forwards->start_id;
	ary_mutex_unlock(&forwards->lock);
	return count;
}

static uint64_t now_ms(const struct ary_forwards *forwards)
{
	return ary_monotonic_ms(forwards->cluster->options.env);
}

/* ---- Writes of this node's clients ---- */

/* Frees FORWARD, and calls the write's original `done`. */
static void finish(struct ary_forward *forward)
{
	struct ary_write *write = forward->write;

	write->done = forward->done;
	write->context = forward->context;
	free(forward);
	write->done(write);
}

static void fail(struct ary_forward *forward, enum ary_status status, const char *text)
{
	struct ary_write *write = forward->write;

	write->status = ary_fail(&write->error, status, "%s", text);
	write->batch_failed = NULL;
	write->seq = 0;
	finish(forward);
}

/* Fails a write whose outcome is unknown, with UNCERTAIN. One part of a large value gets BUSY
 * instead, because storing a part does not change the value yet. */
static void fail_lost(struct ary_forward *forward)
{
	if (forward->write->op == ARY_WRITE_PART)
		fail(forward, ARY_BUSY, "the leader was lost; send the value again");
	else
		fail(forward, ARY_UNCERTAIN,
		     "the leader was lost before it answered; the write may or may not have been "
		     "stored");
}

/* Whether the result of WRITE was decided by the stored values, and changed none. No quorum has
 * then seen that the node which decided it is still the leader. */
static bool is_only_a_read(const struct ary_write *write)
{
	enum ary_status status = write->status;

	/* The results of an import keep their order, and nobody reads them singly. */
	if (write->is_bounded || write->op == ARY_WRITE_MEMBERS)
		return false;
	if (write->op == ARY_WRITE_UPDATE && (status == ARY_INVALID || status == ARY_TOO_LARGE))
		return true;
	if (status != ARY_OK || !write->is_batch)
		return status == ARY_CONFLICT || status == ARY_NOT_FOUND ||
		       status == ARY_OVER_QUOTA;
	while (write != NULL && write->seq == 0)
		write = write->batch_next;
	return write == NULL;
}

static uint64_t leader_timeout_ms(const struct ary_forwards *forwards)
{
	return ARY_REQUEST_ELECTIONS * atomic_load(&forwards->cluster->election_ms);
}

static void fail_unavailable(struct ary_forward *forward)
{
	struct ary_error err;

	ary_cluster_explain_unavailable(forward->forwards->cluster, &err);
	fail(forward, err.status, err.text);
}

/* Whether WRITE is one of a series, an upload or an import, whose later writes may be under way. */
static bool is_ordered(const struct ary_write *write)
{
	return write->upload != NULL || write->is_bounded;
}

/* Queues FORWARD, which has stored nothing, for the next leader. An ordered write fails with BUSY
 * instead, because a retry would reorder it. */
static void retry(struct ary_forward *forward)
{
	struct ary_forwards *forwards = forward->forwards;

	if (is_ordered(forward->write)) {
		fail(forward, ARY_BUSY, "the leader changed or has no quorum; nothing was stored");
		return;
	}
	/* A late retry could overwrite what was written long after its client has left. */
	bool is_late = now_ms(forwards) >=
		       forward->begun_ms + leader_timeout_ms(forwards) + ARY_FORWARD_TIMEOUT_MS;
	/* A failed node empties the queue once, under this lock, and gets no more ticks. */
	ary_mutex_lock(&forwards->lock);
	bool is_queued = !is_late && ary_cluster_may_wait(forwards->cluster);
	if (is_queued)
		TAILQ_INSERT_HEAD(&forwards->waiting, forward, link);
	ary_mutex_unlock(&forwards->lock);
	if (!is_queued)
		fail_unavailable(forward);
}

static void end_confirmation(struct ary_read *read)
{
	struct ary_forward *forward = read->context;
	struct ary_view view;

	ary_cluster_view(forward->forwards->cluster, &view);
	if (read->status != ARY_OK)
		fail_unavailable(forward);
	else if (view.term == forward->term)
		finish(forward);
	else if (forward->write->op == ARY_WRITE_PART) /* the later parts have failed already */
		fail_lost(forward);
	else
		retry(forward);
}

/* Handles the result of the write in FORWARD. */
static void finalize(struct ary_forward *forward)
{
	struct ary_forwards *forwards = forward->forwards;
	const struct ary_write *write = forward->write;

	if (write->op == ARY_WRITE_PART && write->status == ARY_UNCERTAIN) {
		fail_lost(forward);
	} else if (is_only_a_read(write)) {
		forward->confirmation =
			(struct ary_read){.done = end_confirmation, .context = forward};
		ary_read_index_begin(&forwards->cluster->read_index, &forward->confirmation);
	} else if (write->status != ARY_NOT_LEADER && write->status != ARY_CANCELLED) {
		finish(forward);
	} else {
		retry(forward);
	}
}

static void local_done(struct ary_write *write)
{
	finalize(write->context);
}

static void submit_locally(struct ary_forward *forward)
{
	struct ary_cluster *cluster = forward->forwards->cluster;

	forward->write->done = local_done;
	forward->write->context = forward;
	ary_cluster_submit(cluster, atomic_load(&cluster->store), forward->write);
}

/* Whether WRITE belongs to an upload (a large value sent in parts) that began in a term other than
 * TERM. Such an upload cannot go on, because a new leader lacks its first parts. If WRITE is the
 * first part, this also records TERM in the upload. */
static bool is_of_old_leader(const struct ary_write *write, uint64_t term)
{
	if (write->upload == NULL)
		return false;
	if (write->op == ARY_WRITE_PART && write->part == 0)
		ary_upload_set_tag(write->upload, term);
	return ary_upload_tag(write->upload) != term;
}

/* Whether this node and the leader have memory for another write of LOAD in flight. */
static bool has_room_locked(const struct ary_forwards *forwards,
			    const struct ary_forward_load *load) ARY_REQUIRES(&forwards->lock)
{
	uint64_t weight = load == &forwards->overtaking ? OVERTAKING_WEIGHT : 1;

	return weight * load->bytes < ary_memory_fit(ARY_MEMORY_FORWARDS, SENT_BYTES_MAX) &&
	       weight * ary_write_codec_decoded_bytes(load->bytes, load->writes) <=
		       forwards->window_bytes;
}

/* Sends the first waiting write to PEER, the leader of TERM. Returns false if the write must keep
 * waiting. The writes of one millisecond share the system call that finds a closed connection.
 *
 * A new leader refuses writes until it has committed an entry of its term. So only one write is
 * sent at first, as a probe. Otherwise the leader could refuse one write and accept the next, out
 * of order. */
static bool send_first_locked(struct ary_forwards *forwards, size_t peer, uint64_t term)
	ARY_REQUIRES(&forwards->lock)
{
	struct ary_forward *forward = TAILQ_FIRST(&forwards->waiting);
	const struct ary_forward *last = TAILQ_LAST(&forwards->sent, ary_forward_list);
	struct ary_peers *peers = forwards->cluster->peers;
	struct ary_buf frame = {0};
	size_t start;

	bool is_probe = term != forwards->ready_term;
	forward->sent_ms = now_ms(forwards);
	bool is_checked = last != NULL && last->to == peer && last->sent_ms == forward->sent_ms;
	if (!has_room_locked(forwards, forward->load) ||
	    (is_probe && forwards->probe_id != 0 && forwards->probe_term == term) ||
	    !(is_checked ? ary_peers_is_connected(peers, peer) : ary_peers_is_open(peers, peer)))
		return false;
	bool done = ary_frame_begin(&frame, ARY_FRAME_WRITE, &start) &&
		    ary_wire_put_number(&frame, forwards->id + 1) &&
		    ary_write_codec_put(&frame, forward->write, (uintptr_t)forward->write->upload);
	if (done) {
		ary_frame_end(&frame, start);
		forward->bytes = frame.size;
		done = ary_peers_send_buffer(peers, peer, &frame);
	}
	if (done) {
		forward->id = ++forwards->id;
		forward->to = peer;
		if (is_probe) {
			forwards->probe_id = forward->id;
			forwards->probe_term = term;
		}
		forward->deadline_ms = UINT64_MAX;
		forward->load->bytes += forward->bytes;
		forward->load->writes += ary_write_codec_count(forward->write);
		TAILQ_REMOVE(&forwards->waiting, forward, link);
		TAILQ_INSERT_TAIL(&forwards->sent, forward, link);
	}
	ary_buf_release(&frame);
	return done;
}

/* Submits or forwards the first waiting write. False: there is none, or it must keep waiting. */
static bool dispatch_first_locked(struct ary_forwards *forwards) ARY_REQUIRES(&forwards->lock)
{
	struct ary_forward *forward = TAILQ_FIRST(&forwards->waiting);
	struct ary_view view;

	if (forward == NULL)
		return false;
	ary_cluster_view(forwards->cluster, &view);
	size_t peer = ary_cluster_peer_of(forwards->cluster, view.leader);
	forward->term = view.term;
	bool is_old = peer != SIZE_MAX && is_of_old_leader(forward->write, view.term);
	bool is_remote = peer != SIZE_MAX && peer != forwards->cluster->options.peers.self;
	const char *unknown =
		is_remote ? ary_cluster_why_no_update(forwards->cluster, peer, forward->write)
			  : NULL;
	bool lacks_quotas = is_remote &&
			    ary_cluster_lacks_quota(forwards->cluster, peer, forward->write);
	bool is_refused = is_old || unknown != NULL || lacks_quotas;
	if (!is_refused && !view.is_leader)
		return is_remote && send_first_locked(forwards, peer, view.term);
	TAILQ_REMOVE(&forwards->waiting, forward, link);
	/* The probe is the first write sent to a new leader, and no write may overtake it. But this
	 * write goes to the local store, and may overtake a probe that was sent to another leader.
	 * So stop treating that one as the probe. */
	if (!is_refused)
		forwards->probe_id = 0;
	ary_mutex_unlock(&forwards->lock);
	if (is_old)
		fail(forward, ARY_BUSY, "the leader has changed; send the value again");
	else if (unknown != NULL)
		fail(forward, ARY_UNSUPPORTED, unknown);
	else if (lacks_quotas)
		fail(forward, ARY_NOT_LEADER,
		     "the leader runs an older version, without quotas; upgrade it");
	else
		submit_locally(forward);
	ary_mutex_lock(&forwards->lock);
	return true;
}

/* Dispatches as many waiting writes as possible. Only one thread dispatches at a time, to keep the
 * writes in order. Other threads return at once: the dispatching thread checks the queue again
 * before it stops. */
static void pump(struct ary_forwards *forwards)
{
	ary_mutex_lock(&forwards->lock);
	if (!forwards->is_pumping) {
		forwards->is_pumping = true;
		while (dispatch_first_locked(forwards))
			continue;
		forwards->is_pumping = false;
	}
	ary_mutex_unlock(&forwards->lock);
}

/* Queues FORWARD. A small write overtakes the writes that wait for the window. */
static void enqueue_locked(struct ary_forwards *forwards, struct ary_forward *forward)
	ARY_REQUIRES(&forwards->lock)
{
	bool overtakes = forwards->ordinary.bytes > ARY_CHARGE_SMALL_BYTES &&
			 !has_room_locked(forwards, &forwards->ordinary) &&
			 has_room_locked(forwards, &forwards->overtaking) &&
			 ary_overtake_is_allowed(forward->write);

	for (const struct ary_forward *other = TAILQ_FIRST(&forwards->waiting);
	     overtakes && other != NULL; other = TAILQ_NEXT(other, link))
		overtakes = !ary_overtake_shares_key(forward->write, other->write);
	if (overtakes) {
		forward->load = &forwards->overtaking;
		TAILQ_INSERT_HEAD(&forwards->waiting, forward, link);
	} else {
		TAILQ_INSERT_TAIL(&forwards->waiting, forward, link);
	}
}

void ary_forwards_propose(struct ary_forwards *forwards, struct ary_write *write)
{
	struct ary_forward *forward = ARY_NEW(struct ary_forward);
	struct ary_view view;

	forward->forwards = forwards;
	forward->write = write;
	forward->load = &forwards->ordinary;
	forward->done = write->done;
	forward->context = write->context;
	forward->begun_ms = now_ms(forwards);
	ary_mutex_lock(&forwards->lock);
	ary_cluster_view(forwards->cluster, &view);
	forward->term = view.term;
	bool is_direct = view.is_leader && !forwards->is_pumping &&
			 TAILQ_EMPTY(&forwards->waiting) && !is_of_old_leader(write, view.term);
	if (is_direct)
		forwards->probe_id = 0;
	else
		enqueue_locked(forwards, forward);
	ary_mutex_unlock(&forwards->lock);
	if (is_direct)
		submit_locally(forward);
	else
		pump(forwards);
	if (!ary_cluster_may_wait(forwards->cluster))
		ary_forwards_tick(forwards, UINT64_MAX);
}

void ary_forwards_end_upload(struct ary_forwards *forwards, const struct ary_upload *upload)
{
	struct ary_cluster *cluster = forwards->cluster;
	struct ary_buf frame = {0};
	struct ary_view view;
	const uint64_t number = (uintptr_t)upload;

	ary_cluster_view(cluster, &view);
	size_t peer = ary_cluster_peer_of(cluster, view.leader);
	/* Send the frame only if the leader is another node and still has the upload. If the term
	 * has changed since the upload began, the leader has dropped it already. */
	if (peer == SIZE_MAX || peer == cluster->options.peers.self ||
	    ary_upload_tag(upload) != view.term)
		return;
	/* If this frame is lost, the leader drops the parts after a timeout. */
	if (ary_wire_put_numbers(&frame, ARY_FRAME_UPLOAD_END, &number, 1))
		(void)ary_peers_send(cluster->peers, peer, ary_buf_view(&frame));
	ary_buf_release(&frame);
}

/* Removes FORWARD from the writes that were sent. */
static void take_sent_locked(struct ary_forwards *forwards, struct ary_forward *forward)
	ARY_REQUIRES(&forwards->lock)
{
	TAILQ_REMOVE(&forwards->sent, forward, link);
	forward->load->bytes -= forward->bytes;
	forward->load->writes -= ary_write_codec_count(forward->write);
	if (forward->id == forwards->probe_id)
		forwards->probe_id = 0;
}

/* Fails the writes that were sent to PEER, and the writes whose reply is overdue at NOW_MS. */
static void fail_sent(struct ary_forwards *forwards, size_t peer, uint64_t now_ms)
{
	struct ary_forward_list lost = TAILQ_HEAD_INITIALIZER(lost);
	struct ary_forward *forward, *next;

	ary_mutex_lock(&forwards->lock);
	for (forward = TAILQ_FIRST(&forwards->sent); forward != NULL; forward = next) {
		next = TAILQ_NEXT(forward, link);
		uint64_t due_ms = ary_max_u64(forward->sent_ms, forwards->heard_ms) +
				  ARY_FORWARD_TIMEOUT_MS;
		if (forward->to != peer && now_ms < ary_min_u64(due_ms, forward->deadline_ms))
			continue;
		take_sent_locked(forwards, forward);
		TAILQ_INSERT_TAIL(&lost, forward, link);
	}
	ary_mutex_unlock(&forwards->lock);
	for (forward = TAILQ_FIRST(&lost); forward != NULL; forward = next) {
		next = TAILQ_NEXT(forward, link);
		fail_lost(forward);
	}
}

void ary_forwards_note_progress(struct ary_forwards *forwards)
{
	ary_mutex_lock(&forwards->lock);
	const struct ary_forward *oldest = TAILQ_FIRST(&forwards->sent);
	/* A write that is refused again and again keeps the leader at work too, but only
	 * briefly. */
	if (oldest != NULL && now_ms(forwards) >= oldest->sent_ms + ARY_FORWARD_TIMEOUT_MS / 2)
		forwards->heard_ms = now_ms(forwards);
	ary_mutex_unlock(&forwards->lock);
}

/* Returns until when a former leader may stay silent. */
static uint64_t former_deadline_ms(const struct ary_forwards *forwards)
{
	return now_ms(forwards) + atomic_load(&forwards->cluster->election_ms);
}

void ary_forwards_note_alive(struct ary_forwards *forwards, size_t peer)
{
	uint64_t soon_ms = former_deadline_ms(forwards);

	ary_mutex_lock(&forwards->lock);
	for (struct ary_forward *forward = TAILQ_FIRST(&forwards->sent); forward != NULL;
	     forward = TAILQ_NEXT(forward, link)) {
		if (forward->to == peer)
			forward->deadline_ms = ary_max_u64(forward->deadline_ms, soon_ms);
	}
	ary_mutex_unlock(&forwards->lock);
}

void ary_forwards_peer_lost(struct ary_forwards *forwards, size_t peer)
{
	fail_sent(forwards, peer, 0);
}

/* Fails the waiting writes that have timed out. Their timeout restarts whenever the leader makes
 * progress with another write. */
static void expire_waiting(struct ary_forwards *forwards, uint64_t now_ms)
{
	uint64_t timeout_ms = leader_timeout_ms(forwards);
	struct ary_forward_list late = TAILQ_HEAD_INITIALIZER(late);
	struct ary_forward *forward, *next;

	ary_mutex_lock(&forwards->lock);
	if (!TAILQ_EMPTY(&forwards->sent))
		timeout_ms = ary_max_u64(timeout_ms, ARY_FORWARD_TIMEOUT_MS);
	for (forward = TAILQ_FIRST(&forwards->waiting); forward != NULL; forward = next) {
		next = TAILQ_NEXT(forward, link);
		if (now_ms < ary_max_u64(forward->begun_ms, forwards->heard_ms) + timeout_ms)
			continue;
		TAILQ_REMOVE(&forwards->waiting, forward, link);
		TAILQ_INSERT_TAIL(&late, forward, link);
	}
	ary_mutex_unlock(&forwards->lock);
	struct ary_error err = {.status = ARY_NOT_LEADER};
	if (!TAILQ_EMPTY(&late))
		ary_cluster_explain_unavailable(forwards->cluster, &err);
	for (forward = TAILQ_FIRST(&late); forward != NULL; forward = next) {
		next = TAILQ_NEXT(forward, link);
		fail(forward, err.status, err.text);
	}
}

void ary_forwards_leader_changed(struct ary_forwards *forwards)
{
	uint64_t soon_ms = former_deadline_ms(forwards);
	struct ary_view view;

	ary_cluster_view(forwards->cluster, &view);
	size_t leader = ary_cluster_peer_of(forwards->cluster, view.leader);
	/* Writes that were forwarded to the old leader may still get a reply. So they wait for up
	 * to one more election timeout. */
	ary_mutex_lock(&forwards->lock);
	for (struct ary_forward *forward = TAILQ_FIRST(&forwards->sent); forward != NULL;
	     forward = TAILQ_NEXT(forward, link)) {
		if (forward->to == leader && forward->term == view.term)
			forward->deadline_ms = UINT64_MAX; /* it was only silent for a moment */
		else if (forward->to != leader)
			forward->deadline_ms = ary_min_u64(forward->deadline_ms, soon_ms);
	}
	ary_mutex_unlock(&forwards->lock);
	pump(forwards);
}

/* Whether STATUS means that the peer did not store a forwarded write, so that it can be sent to
 * another leader. That is so if the peer is not the leader, is shutting down, or has a failed
 * disk. */
static bool is_refusal(enum ary_status status)
{
	return status == ARY_NOT_LEADER || status == ARY_CANCELLED || status == ARY_SHUTDOWN ||
	       status == ARY_READ_ONLY;
}

bool ary_forwards_handle_result(struct ary_forwards *forwards, size_t peer,
				enum ary_channel channel, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t id = ary_wire_number(&wire);

	ary_mutex_lock(&forwards->lock);
	struct ary_forward *forward = TAILQ_FIRST(&forwards->sent);
	while (forward != NULL && (forward->id != id || forward->to != peer))
		forward = TAILQ_NEXT(forward, link);
	if (forward != NULL && channel == ARY_CHANNEL_CONTROL && is_ordered(forward->write))
		forward = NULL;
	/* A former leader's refusal may have taken long, and the write must not expire before its
	 * retry. */
	if (forward != NULL && forward->deadline_ms != UINT64_MAX)
		forwards->heard_ms = now_ms(forwards);
	bool was_probe = id == forwards->probe_id;
	if (forward != NULL)
		take_sent_locked(forwards, forward);
	bool is_read = forward != NULL && ary_write_codec_read_result(&wire, forward->write);
	bool is_refused = is_read && is_refusal(forward->write->status);
	if (is_read && !is_refused) {
		forwards->heard_ms = now_ms(forwards);
		forwards->window_bytes = wire.rest.size > 0 ? ary_wire_number(&wire) : UINT64_MAX;
		/* A leader may answer BUSY before it is ready for writes. */
		if (was_probe && forward->write->status != ARY_BUSY)
			forwards->ready_term = forwards->probe_term;
	}
	/* The probe is the first write sent to a new leader. If the leader refuses it, the probe
	 * goes back to the head of the queue: no write was sent after it, and none may overtake
	 * it. */
	bool waits_again = is_refused && was_probe;
	if (waits_again)
		TAILQ_INSERT_HEAD(&forwards->waiting, forward, link);
	ary_mutex_unlock(&forwards->lock);
	/* FORWARD is NULL if the write has ended already, or waits for the data channel. */
	if (forward == NULL || waits_again)
		return true;
	if (!is_read) {
		fail_lost(forward);
		return false;
	}
	if (is_refused)
		forward->write->status = ARY_NOT_LEADER;
	finalize(forward);
	/* Do not resend a refused write at once; the next tick does that. */
	if (!is_refused)
		pump(forwards);
	return true;
}

void ary_forwards_tick(struct ary_forwards *forwards, uint64_t now_ms)
{
	if (!ary_cluster_may_wait(forwards->cluster))
		now_ms = UINT64_MAX;
	fail_sent(forwards, SIZE_MAX, now_ms);
	expire_waiting(forwards, now_ms);
	/* Try again to send the waiting writes. A new leader refuses writes until it has committed
	 * an entry of its term. */
	pump(forwards);
	ary_forwards_close_idle_uploads(forwards, now_ms);
}
