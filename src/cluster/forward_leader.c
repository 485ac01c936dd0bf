/* SPDX-License-Identifier: MIT */
/* The leader's side of cluster/forward.h: writes of other machines' clients. */
#include <stdlib.h>

#include "base/alloc.h"
#include "cluster/cluster_private.h"
#include "cluster/write_codec.h"
#include "store/core/upload.h"

/* So long an upload of another machine may rest. Its client may be slow. */
enum { UPLOAD_REST_MS = 600000 };

/* An upload of a client of another machine. */
struct ary_guest_upload {
	SLIST_ENTRY(ary_guest_upload) link;
	struct ary_upload *upload;
	size_t from;
	uint64_t number;
	uint64_t used_ms;
	uint64_t writes; /* in progress */
	bool is_old;	 /* its number means another upload now */
};

/* A write of a client of another machine. */
struct guest {
	struct ary_forwards *forwards;
	size_t from;
	uint64_t id;
	struct ary_buf body;
	struct ary_read_write read;
	struct ary_write_timing timing;
	struct ary_guest_upload *upload;
};

/* ---- Uploads of other machines' clients ---- */

static void free_if_unused_locked(struct ary_forwards *forwards, struct ary_guest_upload *upload)
	ARY_REQUIRES(&forwards->lock)
{
	if (!upload->is_old || upload->writes > 0)
		return;
	SLIST_REMOVE(&forwards->uploads, upload, ary_guest_upload, link);
	ary_upload_close(upload->upload);
	free(upload);
}

static struct ary_guest_upload *find_upload_locked(const struct ary_forwards *forwards, size_t from,
						   uint64_t number) ARY_REQUIRES(&forwards->lock)
{
	struct ary_guest_upload *upload = SLIST_FIRST(&forwards->uploads);

	while (upload != NULL &&
	       (upload->is_old || upload->from != from || upload->number != number))
		upload = SLIST_NEXT(upload, link);
	return upload;
}

/* Returns the upload of GUEST's write. NULL: this machine does not have its first part, or there is
 * no memory. */
static struct ary_guest_upload *find_upload(const struct guest *guest, struct ary_store *store)
{
	struct ary_forwards *forwards = guest->forwards;
	const struct ary_write *write = &guest->read.writes[0];
	bool begins = write->op == ARY_WRITE_PART && write->part == 0;
	struct ary_upload *made = NULL;

	if (begins && ary_upload_begin(store, &made, NULL) != ARY_OK)
		return NULL;
	ary_mutex_lock(&forwards->lock);
	struct ary_guest_upload *upload =
		find_upload_locked(forwards, guest->from, guest->read.upload);
	if (begins) {
		if (upload != NULL) {
			upload->is_old = true;
			free_if_unused_locked(forwards, upload);
		}
		upload = ARY_NEW(struct ary_guest_upload);
		*upload = (struct ary_guest_upload){.upload = made,
						    .from = guest->from,
						    .number = guest->read.upload};
		SLIST_INSERT_HEAD(&forwards->uploads, upload, link);
	}
	if (upload != NULL) {
		upload->writes++;
		upload->used_ms = ary_monotonic_ms(forwards->cluster->options.env);
	}
	ary_mutex_unlock(&forwards->lock);
	return upload;
}

static void leave_upload(struct ary_forwards *forwards, struct ary_guest_upload *upload,
			 bool has_ended)
{
	ary_mutex_lock(&forwards->lock);
	upload->writes--;
	upload->is_old = upload->is_old || has_ended;
	free_if_unused_locked(forwards, upload);
	ary_mutex_unlock(&forwards->lock);
}

bool ary_forwards_take_end(struct ary_forwards *forwards, size_t place, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t number = ary_wire_number(&wire);

	ary_mutex_lock(&forwards->lock);
	struct ary_guest_upload *upload = find_upload_locked(forwards, place, number);
	if (upload != NULL) {
		upload->is_old = true;
		free_if_unused_locked(forwards, upload);
	}
	ary_mutex_unlock(&forwards->lock);
	return !wire.is_bad;
}

/* Ends the uploads that have rested since BEFORE_MS. */
static void end_uploads(struct ary_forwards *forwards, uint64_t before_ms)
{
	struct ary_guest_upload *next;

	ary_mutex_lock(&forwards->lock);
	for (struct ary_guest_upload *upload = SLIST_FIRST(&forwards->uploads); upload != NULL;
	     upload = next) {
		next = SLIST_NEXT(upload, link);
		upload->is_old = upload->is_old || upload->used_ms <= before_ms;
		free_if_unused_locked(forwards, upload);
	}
	ary_mutex_unlock(&forwards->lock);
}

void ary_forwards_end_old_uploads(struct ary_forwards *forwards, uint64_t now_ms)
{
	if (now_ms > UPLOAD_REST_MS)
		end_uploads(forwards, now_ms - UPLOAD_REST_MS);
}

void ary_forwards_end_uploads(struct ary_forwards *forwards)
{
	end_uploads(forwards, UINT64_MAX);
}

/* ---- Writes of other machines' clients ---- */

static void free_guest(struct guest *guest)
{
	ary_write_release(&guest->read);
	ary_buf_release(&guest->body);
	free(guest);
}

/* The write of GUEST (taken) is done: sends its result. */
static void reply(struct guest *guest)
{
	struct ary_forwards *forwards = guest->forwards;
	const struct ary_write *first = &guest->read.writes[0];
	struct ary_peers *peers = forwards->cluster->peers;
	struct ary_buf frame = {0};
	size_t start;

	bool done = ary_frame_begin(&frame, ARY_FRAME_WRITE_DONE, &start) &&
		    ary_wire_put_number(&frame, guest->id) && ary_result_put(&frame, first);
	if (done) {
		ary_frame_end(&frame, start);
		done = ary_peers_send(peers, guest->from, ary_buf_view(&frame));
	}
	if (!done)
		ary_peers_note_loss(peers, guest->from);
	ary_buf_release(&frame);
	if (guest->upload != NULL)
		leave_upload(forwards, guest->upload,
			     first->op == ARY_WRITE_SET && first->status == ARY_OK);
	free_guest(guest);
}

static void guest_done(struct ary_write *write)
{
	reply(write->context);
}

static void submit(struct guest *guest, struct ary_store *store)
{
	struct ary_write *first = &guest->read.writes[0];

	first->done = guest_done;
	first->context = guest;
	first->timing = guest->read.is_timed ? &guest->timing : NULL;
	/* The other machine limits how many bytes it sends. */
	first->is_bounded = true;
	if (guest->read.upload != 0)
		guest->upload = find_upload(guest, store);
	if (guest->read.upload != 0 && guest->upload == NULL) {
		first->status = ary_fail(&first->error, ARY_BUSY,
					 "another machine leads now; send the value again");
		reply(guest);
		return;
	}
	first->upload = guest->upload != NULL ? guest->upload->upload : NULL;
	ary_cluster_submit(guest->forwards->cluster, store, first);
}

bool ary_forwards_take_write(struct ary_forwards *forwards, size_t place, struct ary_bytes body)
{
	struct guest *guest = ARY_NEW(struct guest);

	guest->forwards = forwards;
	guest->from = place;
	if (!ary_buf_append(&guest->body, body)) {
		free_guest(guest);
		return false;
	}
	struct ary_wire wire = {.rest = ary_buf_view(&guest->body)};
	guest->id = ary_wire_number(&wire);
	if (ary_write_read(&wire, &guest->read) != ARY_OK) {
		free_guest(guest);
		return false;
	}
	struct ary_store *store = ary_cluster_enter(forwards->cluster);
	if (store != NULL) {
		submit(guest, store);
		ary_cluster_leave(forwards->cluster);
		return true;
	}
	guest->read.writes[0].status = ary_fail(&guest->read.writes[0].error, ARY_NOT_LEADER,
						"this machine is starting or stopping");
	reply(guest);
	return true;
}
