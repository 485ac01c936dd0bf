/* SPDX-License-Identifier: MIT */
/* Handles the frames that arrive from peers, on the threads of their connections. Raft messages are
 * validated, and queued for the commit thread. */
#include <string.h>

#include "base/alloc.h"
#include "base/memory/pressure.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"

/* Validates LINE, the entry after *SEQ in INBOUND, advances *SEQ to it, and appends the entry's
 * term to INBOUND's `terms`. *TERM is the term of the previous entry; a Term record, which begins a
 * new term, updates it. Sets *BATCH to the last seq of the entry's atomic batch. */
static bool check_record(struct ary_inbound_message *inbound, struct ary_bytes line,
			 struct ary_buf *scratch, uint64_t *seq, uint64_t *term, uint64_t *batch)
{
	struct ary_record record;

	if (ary_record_decode_head(line, scratch, &record, NULL) != ARY_OK ||
	    ary_record_before(&record) != *seq || ary_record_is_local(record.op) ||
	    record.op == ARY_OP_UNKNOWN)
		return false;
	/* A Jump must be alone in its message: see struct ary_raft_message. */
	if (record.op == ARY_OP_JUMP && record.seq - record.prev != inbound->message.count)
		return false;
	*seq = record.seq;
	if (record.op == ARY_OP_TERM)
		*term = record.term;
	if (record.op == ARY_OP_MEMBERS) {
		/* A configuration entry must be alone in its message: see struct
		 * ary_raft_message. */
		inbound->members = ARY_NEW(struct ary_members);
		if (inbound->message.count != 1 ||
		    ary_members_read(record.members, inbound->members, NULL) != ARY_OK)
			return false;
		inbound->message.members = inbound->members;
	}
	*batch = record.batch;
	return ary_buf_append(&inbound->terms,
			      (struct ary_bytes){(const uint8_t *)term, sizeof(*term)});
}

/* Validates the entries in INBOUND: none may be missing, and no atomic batch may be cut
 * short. */
static bool check_records(struct ary_inbound_message *inbound)
{
	const struct ary_raft_message *message = &inbound->message;
	struct ary_bytes rest = ary_buf_view(&inbound->lines);
	struct ary_buf scratch = {0};
	uint64_t term = message->seq_term;
	uint64_t batch = 0;
	uint64_t seq = message->seq;
	bool is_good = true;

	while (is_good && rest.size > 0) {
		const uint8_t *end = memchr(rest.data, '\n', rest.size);
		size_t size = end != NULL ? (size_t)(end - rest.data) + 1 : rest.size;

		is_good = check_record(inbound, (struct ary_bytes){rest.data, size}, &scratch, &seq,
				       &term, &batch);
		rest = (struct ary_bytes){rest.data + size, rest.size - size};
	}
	ary_buf_release(&scratch);
	return is_good && seq == message->seq + message->count && batch <= seq;
}

/* Notes a ping of TERM from peer FROM, and returns whether it counts. A working data channel always
 * has entries or heartbeats. A leader without one cannot replicate, and must lose its office. */
static bool accept_ping(struct ary_cluster *cluster, size_t from, uint64_t term)
{
	bool delivers = ary_cluster_delivers_data(cluster, from);

	ary_mutex_lock(&cluster->lock);
	cluster->by_peer[from].control.ping_ms = ary_cluster_now_ms(cluster);
	/* A ping that has overtaken the leader's timelines could commit diverged entries. */
	bool counts = delivers && cluster->divergence.received[from].term == term;
	ary_mutex_unlock(&cluster->lock);
	return counts;
}

static bool sends_pings(struct ary_cluster *cluster, size_t peer)
{
	ary_mutex_lock(&cluster->lock);
	uint64_t ping_ms = cluster->by_peer[peer].control.ping_ms;
	ary_mutex_unlock(&cluster->lock);
	return ping_ms != 0 &&
	       ary_cluster_now_ms(cluster) < ping_ms + ary_cluster_data_timeout_ms(cluster);
}

/* Whether the BYTES of entries of INBOUND are to be read, and INBOUND handled. Waits for room in
 * the inbox (backpressure). Skipped entries leave a gap, which makes the leader send them again. */
static bool admit(struct ary_cluster *cluster, const struct ary_inbound_message *inbound,
		  size_t bytes)
{
	const struct ary_raft_message *message = &inbound->message;

	if (bytes > 0)
		return ary_inbox_wait_for_room(&cluster->inbox, bytes, ARY_INBOX_TIMEOUT_MS);
	return message->kind != ARY_RAFT_APPEND_ENTRIES || !message->is_ping ||
	       accept_ping(cluster, inbound->from, message->term);
}

/* Replication is never refused. Without a claim, the entries take the commit thread's room. */
static bool read_entries(struct ary_frame_body *body, struct ary_buf *out)
{
	size_t bytes = ary_frame_body_size(body);
	bool is_claimed = bytes > ARY_PRESSURE_BLOCK_BYTES &&
			  ary_pressure_claim(bytes, ARY_CLAIM_BRIEF_MS);
	bool is_read = ary_frame_body_read(body, out);

	if (is_claimed)
		ary_pressure_end_claim(bytes);
	return is_read;
}

static bool handle_raft_message(struct ary_cluster *cluster, size_t from,
				struct ary_frame_body *body)
{
	struct ary_inbound_message *inbound = ARY_NEW(struct ary_inbound_message);
	bool is_good = ary_wire_read_message(body->start, &inbound->message, &body->start);

	inbound->from = from;
	inbound->message.peer_id = ary_cluster_id_at(cluster, from);
	bool is_skipped = is_good && !admit(cluster, inbound, ary_frame_body_size(body));
	if (is_good && !is_skipped && read_entries(body, &inbound->lines) &&
	    check_records(inbound)) {
		/* A time that pings have overtaken would look like a clock that was set back. */
		if (body->channel == ARY_CHANNEL_DATA && sends_pings(cluster, from))
			inbound->message.time_ms = 0;
		ary_cluster_enqueue(cluster, inbound);
		return true;
	}
	ary_inbound_message_free(inbound);
	return is_skipped;
}

static bool handle_whole_frame(struct ary_cluster *cluster, size_t from, enum ary_channel channel,
			       enum ary_frame_kind kind, struct ary_bytes body)
{
	switch (kind) {
	case ARY_FRAME_CONFIRM_TERM:
		return ary_read_index_handle_confirm(&cluster->read_index, from, body);
	case ARY_FRAME_TERM_CONFIRMED:
		return ary_read_index_handle_confirmed(&cluster->read_index, from, body);
	case ARY_FRAME_READ_INDEX:
		return ary_read_index_handle_request(&cluster->read_index, from, body);
	case ARY_FRAME_READ_INDEX_DONE:
		return ary_read_index_handle_reply(&cluster->read_index, from, body);
	case ARY_FRAME_WRITE_DONE:
		return ary_forwards_handle_result(&cluster->forwards, from, channel, body);
	case ARY_FRAME_PROGRESS:
		return ary_cluster_handle_progress(cluster, from, body);
	case ARY_FRAME_ROOM:
		return ary_room_handle_report(cluster, from, body);
	case ARY_FRAME_UPLOAD_END:
		return ary_forwards_handle_upload_end(&cluster->forwards, from, body);
	case ARY_FRAME_CLOCK:
		ary_forwards_note_alive(&cluster->forwards, from);
		return ary_clock_skew_handle_probe(cluster, from, body);
	case ARY_FRAME_CLOCK_DONE:
		return ary_clock_skew_handle_reply(cluster, from, body);
	case ARY_FRAME_TIMELINES:
		return ary_divergence_handle_timelines(cluster, from, body);
	case ARY_FRAME_LOST:
		ary_forwards_peer_lost(&cluster->forwards, from);
		return true;
	case ARY_FRAME_HELLO:
	case ARY_FRAME_CONTROL_HELLO:
	case ARY_FRAME_RAFT:
	case ARY_FRAME_WRITE:
	case ARY_FRAME_COPY:
	case ARY_FRAME_COPY_HEAD:
	case ARY_FRAME_FILE:
	case ARY_FRAME_COPY_DONE:
	case ARY_FRAME_COPY_WAIT:
	case ARY_FRAME_COPY_REFUSED:
	case ARY_FRAME_COPY_PLAN:
	case ARY_FRAME_COPY_HELD:
	case ARY_FRAME_COPY_CONFIRMED:
	case ARY_FRAME_COPY_PROGRESS:
		break;
	}
	/* Ignore other frames: a later version may send kinds that we do not know. */
	return true;
}

/* The data channel's HELLO says who a peer is. This one only ties the control channel to it. */
static bool handle_control_hello(struct ary_cluster *cluster, size_t from, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};

	ary_mutex_lock(&cluster->lock);
	cluster->by_peer[from].control.id = ary_wire_number(&wire);
	ary_mutex_unlock(&cluster->lock);
	return !wire.is_bad;
}

/* Whether CHANNEL comes from the node of this cluster that is now at the address of peer FROM. */
static bool is_identified(struct ary_cluster *cluster, size_t from, enum ary_channel channel)
{
	ary_mutex_lock(&cluster->lock);
	uint64_t id = ary_cluster_id_at_locked(cluster, from);
	bool is_same = channel == ARY_CHANNEL_DATA || cluster->by_peer[from].control.id == id;
	ary_mutex_unlock(&cluster->lock);
	return id != 0 && is_same;
}

bool ary_cluster_handle_frame(void *context, size_t from, enum ary_frame_kind kind,
			      struct ary_frame_body *body)
{
	struct ary_cluster *cluster = context;
	struct ary_buf whole = {0};

	if (kind == ARY_FRAME_HELLO)
		return body->channel == ARY_CHANNEL_DATA
			       ? ary_cluster_handle_hello(cluster, from, body->start)
			       : handle_control_hello(cluster, from, body->start);
	if (kind == ARY_FRAME_COPY_PROGRESS)
		return ary_cluster_handle_copy_progress(cluster, from, body->start);
	if (!is_identified(cluster, from, body->channel))
		return true;
	if (kind == ARY_FRAME_RAFT)
		return handle_raft_message(cluster, from, body);
	if (kind == ARY_FRAME_WRITE)
		return ary_forwards_handle_write(&cluster->forwards, from, body);
	if (body->unread_bytes == 0)
		return handle_whole_frame(cluster, from, body->channel, kind, body->start);
	bool is_good = ary_frame_body_read(body, &whole) &&
		       handle_whole_frame(cluster, from, body->channel, kind, ary_buf_view(&whole));
	ary_buf_release(&whole);
	return is_good;
}
