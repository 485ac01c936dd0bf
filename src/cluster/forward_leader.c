/* SPDX-License-Identifier: MIT */
/* The leader's side of write forwarding (cluster/forward.h): stores the writes that peers send. */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/memory/charge.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "cluster/transport/write_codec.h"
#include "log/meta.h"
#include "store/core/upload.h"

/* A result of up to SMALL_RESULT_BYTES overtakes the entries in flight, if they exceed
 * BACKLOG_BYTES. That of a lock's renewal has the lock's metadata. */
enum { SMALL_RESULT_BYTES = ARY_META_BYTES_MAX + 1024, BACKLOG_BYTES = 128 * 1024 };

/* An upload of a large value, which a peer forwards part by part. */
struct ary_forwarded_upload {
	SLIST_ENTRY(ary_forwarded_upload) link;
	struct ary_upload *upload;
	size_t from;
	uint64_t number;
	uint64_t used_ms;
	uint64_t writes; /* how many writes of this upload are in progress */
	/* Look-ups skip a closed upload, because the peer may reuse `number` for a new one. */
	bool is_closed;
};

/* A write that a peer has forwarded. */
struct forwarded_write {
	struct ary_forwards *forwards;
	size_t from;
	uint64_t id;
	struct ary_write_head head;
	struct ary_charge charge; /* has a budget only with a memory cap */
	struct ary_buf body;
	struct ary_decoded_write decoded;
	struct ary_write_timing timing;
	struct ary_forwarded_upload *upload;
};

/* ---- Forwarded uploads ---- */

static void free_if_unused_locked(struct ary_forwards *forwards,
				  struct ary_forwarded_upload *upload) ARY_REQUIRES(&forwards->lock)
{
	if (!upload->is_closed || upload->writes > 0)
		return;
	SLIST_REMOVE(&forwards->uploads, upload, ary_forwarded_upload, link);
	ary_upload_close(upload->upload);
	free(upload);
}

static struct ary_forwarded_upload *find_upload_locked(const struct ary_forwards *forwards,
						       size_t from, uint64_t number)
	ARY_REQUIRES(&forwards->lock)
{
	struct ary_forwarded_upload *upload = SLIST_FIRST(&forwards->uploads);

	while (upload != NULL &&
	       (upload->is_closed || upload->from != from || upload->number != number))
		upload = SLIST_NEXT(upload, link);
	return upload;
}

/* Returns the upload to which the write FORWARDED belongs; the first part of a value begins a new
 * upload. Returns NULL if this node did not get the upload's first part, or has no memory. */
static struct ary_forwarded_upload *find_upload(const struct forwarded_write *forwarded,
						struct ary_store *store)
{
	struct ary_forwards *forwards = forwarded->forwards;
	const struct ary_write *write = &forwarded->decoded.writes[0];
	bool begins = write->op == ARY_WRITE_PART && write->part == 0;
	struct ary_upload *made = NULL;

	if (begins && ary_upload_begin(store, &made, NULL) != ARY_OK)
		return NULL;
	ary_mutex_lock(&forwards->lock);
	struct ary_forwarded_upload *upload =
		find_upload_locked(forwards, forwarded->from, forwarded->decoded.upload);
	if (begins) {
		if (upload != NULL) {
			upload->is_closed = true;
			free_if_unused_locked(forwards, upload);
		}
		upload = ARY_NEW(struct ary_forwarded_upload);
		*upload = (struct ary_forwarded_upload){.upload = made,
							.from = forwarded->from,
							.number = forwarded->decoded.upload};
		SLIST_INSERT_HEAD(&forwards->uploads, upload, link);
	}
	if (upload != NULL) {
		upload->writes++;
		upload->used_ms = ary_monotonic_ms(forwards->cluster->options.env);
	}
	ary_mutex_unlock(&forwards->lock);
	return upload;
}

static void leave_upload(struct ary_forwards *forwards, struct ary_forwarded_upload *upload,
			 bool has_ended)
{
	ary_mutex_lock(&forwards->lock);
	upload->writes--;
	upload->is_closed = upload->is_closed || has_ended;
	free_if_unused_locked(forwards, upload);
	ary_mutex_unlock(&forwards->lock);
}

bool ary_forwards_handle_upload_end(struct ary_forwards *forwards, size_t peer,
				    struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);

	ary_mutex_lock(&forwards->lock);
	struct ary_forwarded_upload *upload = find_upload_locked(forwards, peer, number);
	if (upload != NULL) {
		upload->is_closed = true;
		free_if_unused_locked(forwards, upload);
	}
	ary_mutex_unlock(&forwards->lock);
	return !wire.is_bad;
}

/* Closes the uploads of PEER, and the uploads that have been idle since BEFORE_MS. */
static void close_uploads(struct ary_forwards *forwards, size_t peer, uint64_t before_ms)
{
	struct ary_forwarded_upload *next;

	ary_mutex_lock(&forwards->lock);
	for (struct ary_forwarded_upload *upload = SLIST_FIRST(&forwards->uploads); upload != NULL;
	     upload = next) {
		next = SLIST_NEXT(upload, link);
		upload->is_closed = upload->is_closed || upload->from == peer ||
				    upload->used_ms <= before_ms;
		free_if_unused_locked(forwards, upload);
	}
	ary_mutex_unlock(&forwards->lock);
}

void ary_forwards_close_idle_uploads(struct ary_forwards *forwards, uint64_t now_ms)
{
	if (now_ms > ARY_FORWARD_UPLOAD_IDLE_MS)
		close_uploads(forwards, SIZE_MAX, now_ms - ARY_FORWARD_UPLOAD_IDLE_MS);
}

void ary_forwards_close_uploads(struct ary_forwards *forwards)
{
	close_uploads(forwards, SIZE_MAX, UINT64_MAX);
}

void ary_forwards_forget(struct ary_forwards *forwards, size_t peer)
{
	close_uploads(forwards, peer, 0);
}

/* ---- Forwarded writes ---- */

/* Charges FORWARDED, whose frame has FRAME_BYTES. For a large write, also claims *CLAIM_OUT bytes.
 * False: the write must be refused. */
static bool charge_frame(struct forwarded_write *forwarded, uint64_t frame_bytes,
			 uint64_t *claim_out)
{
	struct ary_budget *budget = forwarded->forwards->cluster->options.flight_bytes;
	const struct ary_write_head *head = &forwarded->head;
	uint64_t bytes = ary_write_codec_decoded_bytes(frame_bytes, head->count);

	if (budget == NULL || !ary_memory_is_short())
		return true;
	forwarded->charge.budget = budget;
	if (head->upload == 0 && (head->is_batch || head->is_update)) {
		*claim_out = bytes > ARY_PRESSURE_BLOCK_BYTES ? bytes : 0;
		return ary_charge_raise(&forwarded->charge, bytes, NULL) == ARY_OK &&
		       (*claim_out == 0 || ary_pressure_claim(bytes, ARY_CLAIM_AT_ONCE));
	}
	/* A refusal would break off an upload or an import. The window bounds their writes. */
	ary_budget_charge(budget, bytes);
	forwarded->charge.bytes = bytes;
	return true;
}

/* If FORWARDED is a patch, charges its result, which is the whole value. False: the budget has no
 * room for that, or for the document, which the store charges later. */
static bool charge_result(struct forwarded_write *forwarded, struct ary_store *store)
{
	const struct ary_write *write = forwarded->decoded.writes;
	struct ary_charge *charge = &forwarded->charge;

	if (write->op != ARY_WRITE_UPDATE || write->update->kind != ARY_UPDATE_MERGE)
		return true;
	uint64_t stored_bytes = ary_update_expected_bytes(store, write->key);
	uint64_t bytes = charge->bytes +
			 ary_min_u64(stored_bytes + write->value.size, ARY_UPDATE_BYTES_MAX);
	enum ary_status status =
		ary_charge_raise(charge, bytes + ARY_UPDATE_DOCUMENT_COPIES * stored_bytes, NULL);
	ary_charge_lower(charge, bytes);
	return status == ARY_OK;
}

static void free_forwarded(struct forwarded_write *forwarded)
{
	ary_write_codec_release(&forwarded->decoded);
	ary_buf_release(&forwarded->body);
	ary_charge_lower(&forwarded->charge, 0);
	atomic_fetch_sub(&forwarded->forwards->held[forwarded->from], 1);
	free(forwarded);
}

/* Sends the result of FORWARDED (taken) to its peer. FIRST is the finished write. NULL: this node
 * had no memory for it. */
static void reply(struct forwarded_write *forwarded, const struct ary_write *first)
{
	struct ary_forwards *forwards = forwarded->forwards;
	struct ary_peers *peers = forwards->cluster->peers;
	uint64_t window_bytes = ary_cluster_peer_bytes(forwards->cluster);
	size_t to = forwarded->from;
	/* The peer takes the results of a pipeline only in their order. */
	bool may_overtake = first == NULL || first->position == 0;
	struct ary_buf frame = {0};
	size_t start;

	/* The window comes last, where earlier program versions ignore it. */
	bool done = ary_frame_begin(&frame, ARY_FRAME_WRITE_DONE, &start) &&
		    ary_wire_put_number(&frame, forwarded->id) &&
		    (first != NULL ? ary_write_codec_put_result(&frame, first)
				   : ary_write_codec_put_busy(&frame, &forwarded->head)) &&
		    (window_bytes == UINT64_MAX || ary_wire_put_number(&frame, window_bytes));
	if (first != NULL && forwarded->upload != NULL)
		leave_upload(forwards, forwarded->upload,
			     first->op == ARY_WRITE_SET && first->status == ARY_OK);
	/* Free the memory first: the peer's next write may need it at once. */
	free_forwarded(forwarded);
	if (done)
		ary_frame_end(&frame, start);
	if (done && may_overtake && frame.size <= SMALL_RESULT_BYTES &&
	    atomic_load(&forwards->cluster->by_peer[to].inflight_bytes) > BACKLOG_BYTES &&
	    ary_peers_has_control(peers, to))
		(void)ary_peers_send_control(peers, to, ary_buf_view(&frame));
	if (!done || !ary_peers_send_buffer(peers, to, &frame))
		ary_peers_note_loss(peers, to);
	ary_buf_release(&frame);
}

static void forwarded_done(struct ary_write *write)
{
	reply(write->context, write);
}

static void submit(struct forwarded_write *forwarded, struct ary_store *store)
{
	struct ary_write *first = &forwarded->decoded.writes[0];

	if (!charge_result(forwarded, store)) {
		reply(forwarded, NULL);
		return;
	}
	first->done = forwarded_done;
	first->context = forwarded;
	first->timing = forwarded->decoded.is_timed ? &forwarded->timing : NULL;
	/* The peer already limits how many bytes it sends, so exempt the write from the size limit
	 * of the store's queue. */
	first->is_bounded = true;
	/* Any write of an earlier version may be a line of an import, and must not overtake. */
	if (ary_cluster_lacks(forwarded->forwards->cluster, forwarded->from, ARY_PROTOCOL_ORDER))
		first->position = 1;
	if (ary_store_is_hung(store)) {
		first->status = ary_fail(&first->error, ARY_READ_ONLY, ARY_HUNG_TEXT);
		reply(forwarded, first);
		return;
	}
	if (forwarded->decoded.upload != 0)
		forwarded->upload = find_upload(forwarded, store);
	if (forwarded->decoded.upload != 0 && forwarded->upload == NULL) {
		first->status = ary_fail(&first->error, ARY_BUSY,
					 "the leader has changed; send the value again");
		reply(forwarded, first);
		return;
	}
	first->upload = forwarded->upload != NULL ? forwarded->upload->upload : NULL;
	ary_cluster_submit(forwarded->forwards->cluster, store, first);
}

/* Reads BODY into FORWARDED, and decodes it. False: that failed. */
static bool receive(struct forwarded_write *forwarded, struct ary_frame_body *body)
{
	bool has_timeout = body->unread_bytes > 0;

	if (has_timeout)
		ary_link_set_timeout(body->link, ARY_FORWARD_RECEIVE_MS);
	bool is_read = ary_frame_body_read(body, &forwarded->body);
	if (has_timeout)
		ary_link_set_timeout(body->link, 0);
	struct ary_wire wire = {.rest = ary_buf_view(&forwarded->body)};
	return is_read && ary_write_codec_read(&wire, &forwarded->decoded) == ARY_OK;
}

bool ary_forwards_handle_write(struct ary_forwards *forwards, size_t peer,
			       struct ary_frame_body *body)
{
	struct forwarded_write *forwarded = ARY_NEW(struct forwarded_write);
	struct ary_wire wire = {.rest = body->start};
	uint64_t claimed_bytes = 0;

	forwarded->forwards = forwards;
	forwarded->from = peer;
	atomic_fetch_add(&forwards->held[peer], 1);
	atomic_fetch_add(&forwards->received, 1);
	forwarded->id = ary_wire_number(&wire);
	body->start = wire.rest;
	bool has_head = ary_write_codec_read_head(&wire, &forwarded->head);
	if (has_head && !charge_frame(forwarded, ary_frame_body_size(body), &claimed_bytes)) {
		reply(forwarded, NULL);
		return true;
	}
	bool is_received = has_head && receive(forwarded, body);
	ary_pressure_end_claim(claimed_bytes);
	if (!is_received) {
		free_forwarded(forwarded);
		return false;
	}
	struct ary_store *store = ary_cluster_enter(forwards->cluster);
	if (store != NULL) {
		submit(forwarded, store);
		ary_cluster_leave(forwards->cluster);
		return true;
	}
	forwarded->decoded.writes[0].status = ary_fail(&forwarded->decoded.writes[0].error,
						       ARY_NOT_LEADER,
						       "this node is starting or stopping");
	reply(forwarded, forwarded->decoded.writes);
	return true;
}
