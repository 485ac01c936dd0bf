/* SPDX-License-Identifier: MIT */
/* Snapshot install (state transfer): a node gets the whole store of a peer, as a copy of its
 * segment files. The receiver pulls them over a connection of its own. Raft's InstallSnapshot
 * message only tells it to do so. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/repair/install_copy.h"
#include "log/filename.h"
#include "log/segment.h"
#include "store/archive/retention.h"
#include "store/core/log_cursor.h"
#include "store/core/replicator.h"
#include "store/datadir/inventory.h"
#include "store/feed/feed.h"

enum {
	COPY_CHUNK_BYTES = 256 * 1024,
	/* A verification looks for a closed link after this many bytes. */
	CHECK_BYTES = 8 << 20,
	CONNECT_TIMEOUT_MS = 2000,
};

/* ---- Sending the files ---- */

static enum ary_status send_numbers(struct ary_link *link, enum ary_frame_kind kind,
				    const uint64_t *numbers, size_t count, struct ary_error *err)
{
	struct ary_buf frame = {0};

	enum ary_status status =
		ary_wire_put_numbers(&frame, kind, numbers, count)
			? ary_link_send(link, frame.data, frame.size, err)
			: ary_fail(err, ARY_NO_MEMORY, "no memory to send the store");
	ary_buf_release(&frame);
	return status;
}

/* Sends a frame of KIND whose body is the numbers FIRST and SECOND. For example, a FILE frame has
 * the number and the size of the segment that follows. */
static enum ary_status announce(struct ary_link *link, enum ary_frame_kind kind, uint64_t first,
				uint64_t second, struct ary_error *err)
{
	const uint64_t numbers[] = {first, second};

	return send_numbers(link, kind, numbers, 2, err);
}

/* Sends SEGMENT, up to the size that it had when the list of segments was taken. */
static enum ary_status send_segment(struct ary_link *link, const struct ary_pinned_segment *segment,
				    uint8_t *chunk, struct ary_error *err)
{
	enum ary_status status = announce(link, ARY_FRAME_FILE,
					  ary_segment_number(segment->segment), segment->bytes,
					  err);
	uint64_t offset = 0;

	while (status == ARY_OK && offset < segment->bytes) {
		size_t size = (size_t)ary_min_u64(segment->bytes - offset, COPY_CHUNK_BYTES);
		size_t got;

		status = ary_file_read_at(ary_segment_file(segment->segment), offset, chunk, size,
					  &got, err);
		if (status == ARY_OK && got < size)
			status = ary_fail(err, ARY_IO, "a segment has become shorter");
		if (status == ARY_OK)
			status = ary_link_send(link, chunk, size, err);
		offset += size;
	}
	return status;
}

struct verification {
	const struct ary_link *link;
	uint64_t bytes;
};

/* Called for each verified line. Cancels the verification if LINK has been closed. */
static enum ary_status check_cancelled(void *context, const struct ary_scan_line *line,
				       struct ary_error *err)
{
	struct verification *work = context;
	uint64_t before = work->bytes;

	work->bytes += line->line.size;
	if (before / CHECK_BYTES == work->bytes / CHECK_BYTES)
		return ARY_OK;
	return ary_link_is_closed(work->link)
		       ? ary_fail(err, ARY_CANCELLED, "one of the two nodes has stopped")
		       : ARY_OK;
}

/* Verifies all segments before they are sent to the node that copies the store. That node deletes
 * its own segments to install these. If a record were damaged here, it might delete the only intact
 * version. */
static enum ary_status verify_segments(struct ary_store *store, const struct ary_link *link,
				       struct ary_error *err)
{
	struct verification work = {.link = link};
	struct ary_log_cursor logs = {0};
	uint64_t coming;
	enum ary_status status =
		ary_log_cursor_pin(store, 0, ARY_CURSOR_ALL_SEGMENTS, &logs, &coming, err);

	for (size_t i = 0; status == ARY_OK && i < logs.count; i++)
		status = ary_pinned_segment_verify(&logs.segments[i], check_cancelled, &work, err);
	ary_log_cursor_release(&logs);
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(store, err);
	return status;
}

/* A peer's request for a copy of the store. */
struct copy_request {
	bool was_member; /* the peer already belongs to the cluster */
	uint64_t term;	 /* the peer's current term */
	/* the requesting peer keeps its own entries from this seq on (its surviving tail); 0: it
	 * keeps none */
	uint64_t kept_from;
	bool has_data; /* the peer has segments, which it will delete for the copy */
	/* if the peer is a member, only the leader may send the copy; a follower may be far
	 * behind */
	bool wants_leader;
};

static enum ary_status send_segments(struct ary_cluster *cluster, struct ary_store *store,
				     struct ary_link *link, const struct copy_request *request,
				     struct ary_error *err)
{
	struct ary_log_cursor logs = {0};
	uint64_t coming;
	uint8_t *chunk = ary_alloc(COPY_CHUNK_BYTES);
	enum ary_status status = request->has_data ? verify_segments(store, link, err) : ARY_OK;

	if (status == ARY_OK && request->kept_from > 0)
		status = announce(link, ARY_FRAME_COPY_HEAD, ary_visibility_seq(store), 0, err);
	if (status == ARY_OK)
		status = ary_log_cursor_pin(store, 0, ARY_CURSOR_ALL_SEGMENTS, &logs, &coming, err);
	for (size_t i = 0; status == ARY_OK && i < logs.count; i++) {
		if (logs.segments[i].bytes > 0)
			status = send_segment(link, &logs.segments[i], chunk, err);
	}
	ary_log_cursor_release(&logs);
	free(chunk);
	return status == ARY_OK ? announce(link, ARY_FRAME_COPY_DONE, cluster->node.cluster, 0, err)
				: status;
}

/* Any node may send a copy to a new peer. But a peer that was a member already may have
 * acknowledged entries that some followers lack. So only the leader may send it a copy, and the
 * leader's term must be at least the peer's.
 * Exception: the peer has saved its own entries from the seq `kept_from` on, and its request does
 * not set `wants_leader`. Then any node that has all earlier entries may send the copy. */
void ary_cluster_serve_copy(void *context, struct ary_link *link, struct ary_bytes body)
{
	struct ary_cluster *cluster = context;
	struct ary_wire wire = {.rest = body};
	struct copy_request request;
	struct ary_view view;
	struct ary_error err;

	/* The fields must be read in this order. So they are assigned one by one: C does not define
	 * the order of evaluation in an initializer. */
	request.was_member = ary_wire_number(&wire) != 0;
	request.term = ary_wire_number(&wire);
	/* Earlier versions do not send the following fields, which then read as 0. */
	request.kept_from = ary_wire_number(&wire);
	request.has_data = ary_wire_number(&wire) != 0;
	request.wants_leader = ary_wire_number(&wire) != 0;
	ary_cluster_view(cluster, &view);
	struct ary_store *store = ary_cluster_enter(cluster);
	if (store == NULL)
		return;
	/* The receiver reads nothing while it syncs, so a stalled connection is no error. */
	ary_link_allow_pauses(link);
	bool may_send = request.kept_from > 0 && !request.wants_leader
				? ary_visibility_seq(store) + 1 >= request.kept_from
				: !request.was_member ||
					  (view.is_leader && view.term >= request.term);
	if (may_send && send_segments(cluster, store, link, &request, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "copy_broke_off", &err);
	ary_cluster_leave(cluster);
}

/* ---- Receiving the files ---- */

/* The receiver's state during one copy of the store. */
struct copy {
	struct ary_cluster *cluster;
	struct ary_link *link;
	struct ary_dir *logs;
	struct ary_file *lock_file;
	uint8_t *chunk;
	uint64_t bytes;
	struct ary_error *err;
};

/* Updates the node's identity in memory, after the file NODE has changed. */
static void note_node(struct ary_cluster *cluster, const struct ary_node *node)
{
	ary_mutex_lock(&cluster->lock);
	cluster->node = *node;
	ary_mutex_unlock(&cluster->lock);
}

enum ary_status ary_cluster_set_node(struct ary_cluster *cluster, const struct ary_node *node,
				     struct ary_error *err)
{
	enum ary_status status = ary_node_write(cluster->root, node, err);

	if (status == ARY_OK)
		note_node(cluster, node);
	return status;
}

enum ary_status ary_cluster_check_node(struct ary_cluster *cluster, struct ary_error *err)
{
	const struct ary_node *node = &cluster->node;
	struct ary_node stored;
	enum ary_status status = ary_node_read(cluster->root, &stored, err);
	/* An emptied directory is fine if the node is no member yet: it had nothing to lose. */
	bool is_same = stored.id == node->id || (stored.id == 0 && node->cluster == 0);

	return status == ARY_OK && !is_same
		       ? ary_fail(err, ARY_INVALID,
				  "%s was emptied or given to a new cluster since this node was "
				  "started; start it again",
				  cluster->options.path)
		       : status;
}

static void note_data(struct ary_cluster *cluster, bool has_data)
{
	ary_mutex_lock(&cluster->lock);
	cluster->has_data = has_data;
	ary_mutex_unlock(&cluster->lock);
}

/* A control frame of a copy (COPY_HEAD, FILE or COPY_DONE). Its body is two numbers, whose meaning
 * depends on `kind`. */
struct announcement {
	enum ary_frame_kind kind;
	uint64_t first;
	uint64_t second;
};

static enum ary_status receive_numbers(struct copy *copy, struct announcement *out)
{
	enum { BODY_BYTES = 16 };
	uint8_t bytes[ARY_FRAME_HEAD_BYTES + BODY_BYTES];
	enum ary_status status = ary_link_receive(copy->link, bytes, sizeof(bytes), copy->err);

	if (status != ARY_OK)
		return status;
	struct ary_frame_head head = ary_frame_read_head(bytes);
	struct ary_wire wire = {.rest = {bytes + ARY_FRAME_HEAD_BYTES, BODY_BYTES}};
	if (head.size != BODY_BYTES ||
	    (head.kind != ARY_FRAME_FILE && head.kind != ARY_FRAME_COPY_DONE &&
	     head.kind != ARY_FRAME_COPY_HEAD))
		return ary_fail(copy->err, ARY_CORRUPT, "the other node sends no files");
	out->kind = (enum ary_frame_kind)head.kind;
	out->first = ary_wire_number(&wire);
	out->second = ary_wire_number(&wire);
	return ARY_OK;
}

static enum ary_status receive_bytes(struct copy *copy, struct ary_file *file, uint64_t bytes)
{
	enum ary_status status = ARY_OK;
	uint64_t offset = 0;

	while (status == ARY_OK && offset < bytes) {
		size_t size = (size_t)ary_min_u64(bytes - offset, COPY_CHUNK_BYTES);

		status = ary_link_receive(copy->link, copy->chunk, size, copy->err);
		if (status == ARY_OK)
			status = ary_file_write_bulk(file, offset,
						     (struct ary_bytes){copy->chunk, size},
						     copy->err);
		offset += size;
	}
	return status == ARY_OK ? ary_file_sync(file, copy->err) : status;
}

static enum ary_status receive_segment(struct copy *copy, uint64_t number, uint64_t bytes)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_file *file;

	ary_filename_segment(number, name);
	enum ary_status status =
		ary_file_open(copy->logs, name, ARY_OPEN_CREATE_NEW, &file, copy->err);
	if (status != ARY_OK)
		return status;
	status = receive_bytes(copy, file, bytes);
	enum ary_status closed = ary_file_close(file, status == ARY_OK ? copy->err : NULL);
	copy->bytes += bytes;
	return status == ARY_OK ? closed : status;
}

/* Waits until the peer begins to send its store, and only then removes this node's old segments.
 * Sets *NEXT to the peer's announcement of the first file. */
static enum ary_status begin_copy(struct copy *copy, struct announcement *next)
{
	struct ary_cluster *cluster = copy->cluster;
	struct ary_node node = cluster->node;
	/* The copy has all entries up to seq `head`. The peer states that seq in a COPY_HEAD frame.
	 * Earlier program versions send no such frame, but they send a copy only if they have every
	 * entry before our surviving tail. */
	uint64_t head = ary_max_u64(cluster->surviving_tail.first, 1) - 1;
	enum ary_status status = receive_numbers(copy, next);

	if (status == ARY_OK && next->kind == ARY_FRAME_COPY_HEAD) {
		head = next->first;
		status = receive_numbers(copy, next);
	}
	if (status != ARY_OK)
		return status;
	/* Remove this node's archive files. The copied segments do not refer to them, and may need
	 * the disk space. */
	status = ary_archive_remove(cluster->options.env, cluster->options.path, copy->err);
	if (status != ARY_OK)
		return status;
	status = ary_install_copy_begin(cluster->root, copy->logs, head, &node,
					&cluster->surviving_tail, copy->err);
	note_node(cluster, &node);
	if (status == ARY_OK)
		note_data(cluster, false);
	return status;
}

static enum ary_status receive_segments(struct copy *copy)
{
	struct ary_cluster *cluster = copy->cluster;
	struct announcement next = {0};
	enum ary_status status = begin_copy(copy, &next);
	struct ary_node node = cluster->node;

	while (status == ARY_OK && next.kind == ARY_FRAME_FILE) {
		status = receive_segment(copy, next.first, next.second);
		if (status == ARY_OK)
			status = receive_numbers(copy, &next);
	}
	if (status == ARY_OK)
		status = ary_dir_sync_if_able(copy->logs, copy->err);
	if (status == ARY_OK)
		status = ary_install_copy_finish(cluster->root, copy->logs, next.first, &node,
						 copy->err);
	note_node(cluster, &node);
	if (status == ARY_OK)
		note_data(cluster, true);
	return status;
}

enum ary_status ary_cluster_open_logs(struct ary_cluster *cluster, struct ary_dir **logs_out,
				      struct ary_file **lock_out, struct ary_error *err)
{
	struct ary_buf path = {0};

	if (!ary_buf_printf(&path, "%s/%s%c", cluster->options.path, ARY_FILENAME_LOGS, '\0'))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a path");
	enum ary_status status =
		ary_dir_open(cluster->options.env, (const char *)path.data, true, logs_out, err);
	ary_buf_release(&path);
	return status == ARY_OK && lock_out != NULL
		       ? ary_dir_lock(cluster->root, ARY_FILENAME_LOCK, *logs_out, lock_out, err)
		       : status;
}

static enum ary_status send_request(struct copy *copy, bool wants_leader)
{
	const struct ary_cluster *cluster = copy->cluster;
	const uint64_t numbers[] = {cluster->node.cluster != 0, cluster->vote.term,
				    cluster->surviving_tail.first, cluster->has_data, wants_leader};

	return send_numbers(copy->link, ARY_FRAME_COPY, numbers, sizeof(numbers) / sizeof(*numbers),
			    copy->err);
}

/* Registers LINK, so that ary_cluster_cancel can break it. NULL unregisters it. */
static void set_copy_link(struct ary_cluster *cluster, struct ary_link *link)
{
	ary_mutex_lock(&cluster->lock);
	cluster->copy_link = link;
	if (cluster->is_cancelled && link != NULL)
		ary_link_shutdown(link);
	ary_mutex_unlock(&cluster->lock);
}

/* Fails with INVALID if this node's data directory was changed while the node waited for its peers:
 * it has another node id now, or another process has written data that the copy would destroy. */
static enum ary_status check_unused(struct copy *copy)
{
	const struct ary_node *node = &copy->cluster->node;
	struct ary_inventory inventory;
	enum ary_status status = ary_cluster_check_node(copy->cluster, copy->err);

	if (status != ARY_OK || node->cluster != 0 || node->is_copying)
		return status;
	status = ary_inventory_load_unchecked(copy->logs, &inventory, copy->err);
	if (status != ARY_OK)
		return status;
	bool has_data = inventory.bytes > 0;
	ary_inventory_release(&inventory);
	return has_data ? ary_fail(copy->err, ARY_INVALID,
				   "%s has got data since this node was started, and would lose "
				   "it; empty it, so that it can copy the cluster's data",
				   copy->cluster->options.path)
			: ARY_OK;
}

enum ary_status ary_cluster_copy_from(struct ary_cluster *cluster, size_t from, bool wants_leader,
				      struct ary_error *err)
{
	const struct ary_peers_options *peers = &cluster->options.peers;
	struct copy copy = {.cluster = cluster, .err = err};
	uint64_t begun_ms = ary_monotonic_ms(cluster->options.env);
	enum ary_status status = ary_link_connect(ary_peers_address(cluster->peers, from),
						  &peers->keys, CONNECT_TIMEOUT_MS, &copy.link,
						  err);

	if (status != ARY_OK)
		return status;
	ary_link_allow_pauses(copy.link);
	copy.chunk = ary_alloc(COPY_CHUNK_BYTES);
	set_copy_link(cluster, copy.link);
	status = ary_cluster_open_logs(cluster, &copy.logs, &copy.lock_file, err);
	if (status == ARY_OK)
		status = check_unused(&copy);
	if (status == ARY_OK)
		status = send_request(&copy, wants_leader);
	if (status == ARY_OK)
		status = receive_segments(&copy);
	set_copy_link(cluster, NULL);
	ary_link_close(copy.link);
	ary_dir_close(copy.logs);
	ary_file_close(copy.lock_file, NULL);
	free(copy.chunk);
	if (status == ARY_OK)
		ary_diag(ARY_DIAG_INFO, "store_copied", "from=%s bytes=%" PRIu64 " ms=%" PRIu64,
			 ary_peers_name(cluster->peers, from), copy.bytes,
			 ary_monotonic_ms(cluster->options.env) - begun_ms);
	return status;
}
