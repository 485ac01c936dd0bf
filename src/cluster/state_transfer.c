/* SPDX-License-Identifier: MIT */
/* Snapshot install (state transfer): a node gets the whole store of a peer, as a copy of its
 * segment files. The receiver pulls them over a connection of its own. Raft's InstallSnapshot
 * message only tells it to do so. repair/copy_stream.h describes the transfer of the files.
 *
 * - A sender with many stale bytes compacts first. That drops what was spared for the receiver,
 *   or for a lost node that it replaces. Records that another absent member lacks stay.
 * - Another sender has other segments, so the copy would mostly begin again. The receiver turns
 *   to another member only after its sender has failed for 5 seconds.
 * - `compact --full` at the leader does not wait, so the receiver may need a second copy.
 * - If writes need the disk space of a segment that a merge has replaced, its copy fails.
 * - A new node states its disk and memory in its request. If the data does not fit, the sender
 *   refuses, and the node asks again. Version 0.5.0 neither states nor reads those numbers.
 * - The receiver closes its store first, so it never holds two indexes. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/memory/activity.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/repair/copy_stream.h"
#include "cluster/repair/install_copy.h"
#include "cluster/room_policy.h"
#include "cluster/timeouts.h"
#include "log/filename.h"
#include "store/archive/retention.h"
#include "store/core/log_cursor.h"
#include "store/core/replicator.h"
#include "store/datadir/inventory.h"
#include "store/feed/feed.h"

enum {
	/* A verification sends COPY_WAIT after this many bytes. */
	CHECK_BYTES = 8 << 20,
	/* The sender compacts first if its stale bytes exceed STALE_FACTOR times its live bytes by
	 * STALE_BYTES_MIN. */
	STALE_FACTOR = 2,
	STALE_BYTES_MIN = 4 << 20,
};

/* ---- Sending the files ---- */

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
	uint64_t id; /* the peer's id; 0: its version knows neither COPY_WAIT nor COPY_PLAN */
	uint64_t source_id;	  /* the node of whose store the peer has a part; 0: none */
	struct ary_bytes dialled; /* the address that the peer has dialled; empty: not sent */
	struct ary_room room;	  /* of a new node; a `capacity_bytes` of 0: not sent */
};

struct sender {
	struct ary_cluster *cluster;
	struct ary_store *store;
	struct copy_request request;
	struct ary_copy_stream stream;
	uint64_t verified_bytes;
	bool is_refused; /* for lack of room, which the receiver logs */
};

/* Tells the receiver that its copy is being prepared. Fails if the link has been closed. */
static enum ary_status keep_alive(struct sender *sender)
{
	if (ary_link_is_closed(sender->stream.link))
		return ary_fail(sender->stream.err, ARY_CANCELLED,
				"one of the two nodes has stopped");
	return sender->request.id != 0
		       ? ary_copy_stream_send_frame(&sender->stream, ARY_FRAME_COPY_WAIT, 0, 0)
		       : ARY_OK;
}

static enum ary_status count_verified(void *context, const struct ary_scan_line *line,
				      struct ary_error *err)
{
	struct sender *sender = context;
	uint64_t before = sender->verified_bytes;

	(void)err; /* the same as the stream's */
	sender->verified_bytes += line->line.size;
	return before / CHECK_BYTES == sender->verified_bytes / CHECK_BYTES ? ARY_OK
									    : keep_alive(sender);
}

/* Verifies all segments before they are sent to the node that copies the store. That node deletes
 * its own segments to install these. If a record were damaged here, it might delete the only intact
 * version. */
static enum ary_status verify_segments(struct sender *sender)
{
	struct ary_store *store = sender->store;
	struct ary_error *err = sender->stream.err;
	struct ary_log_cursor logs = {.is_revocable = true};
	uint64_t coming;
	enum ary_status status =
		ary_log_cursor_pin(store, 0, ARY_CURSOR_ALL_SEGMENTS, &logs, &coming, err);

	for (size_t i = 0; status == ARY_OK && i < logs.count; i++)
		status = ary_pinned_segment_verify(&logs.segments[i], count_verified, sender, err);
	ary_log_cursor_release(&logs);
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(store, err);
	return status;
}

/* Whether a compaction would make the copy much smaller. A resumed copy gets none, because it would
 * replace the segments that the receiver has. */
static bool should_compact(const struct sender *sender)
{
	struct ary_stats stats;

	ary_store_stats(sender->store, &stats);
	return sender->request.id != 0 && sender->request.source_id != sender->cluster->node.id &&
	       sender->store->options.compact_stale_bytes > 0 &&
	       stats.stale_bytes > STALE_FACTOR * stats.live_bytes + STALE_BYTES_MIN;
}

static bool is_too_large(const struct sender *sender)
{
	if (sender->request.room.capacity_bytes != 0)
		return ary_room_needs_compaction(sender->store, &sender->request.room);
	const struct ary_room_report report =
		ary_room_report_of(sender->cluster, sender->request.id);

	return report.id != 0 && ary_room_needs_compaction(sender->store, &report.room);
}

/* Tells a new node if the store does not fit its room, and fails with TOO_LARGE then. Stale data
 * counts only if the store IS_COMPACTED. */
static enum ary_status check_room(struct sender *sender, bool is_compacted)
{
	struct ary_stats stats;

	ary_store_stats(sender->store, &stats);
	const struct ary_room data = {.live_bytes = is_compacted ? stats.log_bytes
								 : stats.live_bytes,
				      .keys_bytes = stats.memory_keys_bytes};
	enum ary_room_stop stop = ary_room_policy_fit_copy(&sender->request.room, &data);
	if (sender->request.room.capacity_bytes == 0 || stop == ARY_ROOM_NO_STOP)
		return ARY_OK;
	enum ary_status status =
		ary_copy_stream_send_frame(&sender->stream, ARY_FRAME_COPY_REFUSED, stop,
					   stop == ARY_ROOM_STOP_DISK ? data.live_bytes
								      : data.keys_bytes);
	sender->is_refused = status == ARY_OK;
	return sender->is_refused ? ARY_TOO_LARGE : status;
}

/* Drops the stale values that were spared for the receiver, or for the member that it replaces. If
 * the compaction fails, the copy is only larger. */
static enum ary_status compact(struct sender *sender, bool is_full)
{
	struct ary_cluster *cluster = sender->cluster;
	struct ary_compaction_report report;
	enum ary_status status = ARY_OK;

	ary_mutex_lock(&cluster->lock);
	cluster->unspared_id = sender->request.id;
	ary_mutex_unlock(&cluster->lock);
	uint64_t run = ary_store_compact_start(sender->store, is_full);
	while (status == ARY_OK && !ary_store_is_hung(sender->store) &&
	       ary_store_compaction_find(sender->store, run, &report) &&
	       report.state == ARY_COMPACTION_RUNNING) {
		ary_thread_sleep(ARY_JOIN_POLL_MS);
		status = keep_alive(sender);
	}
	ary_mutex_lock(&cluster->lock);
	cluster->unspared_id = 0;
	ary_mutex_unlock(&cluster->lock);
	return status;
}

static enum ary_status send_store(struct sender *sender)
{
	const struct copy_request *request = &sender->request;
	struct ary_copy_stream *stream = &sender->stream;
	struct ary_log_cursor logs = {.is_revocable = true};
	uint64_t coming;
	enum ary_status status = keep_alive(sender);

	if (status == ARY_OK)
		status = check_room(sender, false);
	if (status == ARY_OK && (should_compact(sender) || is_too_large(sender)))
		status = compact(sender, false);
	if (status == ARY_OK && is_too_large(sender))
		status = compact(sender, true);
	if (status == ARY_OK)
		status = check_room(sender, true);
	if (status == ARY_OK && request->has_data)
		status = verify_segments(sender);
	if (status == ARY_OK && request->kept_from > 0)
		status = ary_copy_stream_send_frame(stream, ARY_FRAME_COPY_HEAD,
						    ary_visibility_seq(sender->store), 0);
	if (status == ARY_OK)
		status = ary_log_cursor_pin(sender->store, 0, ARY_CURSOR_ALL_SEGMENTS, &logs,
					    &coming, stream->err);
	stream->block = ary_alloc(ARY_COPY_BLOCK_BYTES);
	if (status == ARY_OK)
		status = ary_copy_stream_send(stream, &logs, request->id != 0,
					      sender->cluster->node.cluster);
	free(stream->block);
	ary_log_cursor_release(&logs);
	return status;
}

/* Parses the BODY of a COPY frame. The result borrows from BODY. */
static struct copy_request read_request(struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	struct copy_request request;

	/* The fields must be read in this order. So they are assigned one by one: C does not define
	 * the order of evaluation in an initializer. */
	request.was_member = ary_wire_number(&wire) != 0;
	request.term = ary_wire_number(&wire);
	/* Earlier versions do not send the following fields, which then read as 0. */
	request.kept_from = ary_wire_number(&wire);
	request.has_data = ary_wire_number(&wire) != 0;
	request.wants_leader = ary_wire_number(&wire) != 0;
	request.id = ary_wire_number(&wire);
	request.source_id = ary_wire_number(&wire);
	request.dialled = ary_wire_text(&wire);
	uint64_t disk_bytes = ary_wire_number(&wire);
	request.room = ary_room_policy_of_new_node(disk_bytes, ary_wire_number(&wire),
						   ary_memory_kernel_limit());
	return request;
}

struct ary_bytes ary_cluster_read_copy_dialled(struct ary_bytes body)
{
	return read_request(body).dialled;
}

/* Any node may send a copy to a new peer. But a peer that was a member already may have
 * acknowledged entries that some followers lack. So only the leader may send it a copy, and the
 * leader's term must be at least the peer's.
 * Exception: the peer has saved its own entries from the seq `kept_from` on, and its request does
 * not set `wants_leader`. Then any node that has all earlier entries may send the copy. */
void ary_cluster_serve_copy(void *context, struct ary_link *link, struct ary_bytes body)
{
	struct ary_cluster *cluster = context;
	const struct copy_request request = read_request(body);
	struct ary_view view;
	struct ary_error err;

	ary_cluster_view(cluster, &view);
	struct ary_store *store = ary_cluster_enter(cluster);
	if (store == NULL)
		return;
	/* The receiver reads nothing while it syncs, so a stalled connection is not an error. */
	ary_link_allow_pauses(link);
	ary_link_set_timeout(link, ARY_COPY_SILENCE_MS_MAX);
	struct sender sender = {.cluster = cluster,
				.store = store,
				.request = request,
				.stream = {.link = link, .err = &err}};
	bool may_send = request.kept_from > 0 && !request.wants_leader
				? ary_visibility_seq(store) + 1 >= request.kept_from
				: !request.was_member ||
					  (view.is_leader && view.term >= request.term);
	if (may_send && send_store(&sender) != ARY_OK && !sender.is_refused)
		ary_diag_failure(ARY_DIAG_WARN, "copy_broke_off", &err);
	ary_cluster_leave(cluster);
}

/* ---- Receiving the files ---- */

/* The receiver's state during one copy of the store. */
struct copy {
	struct ary_cluster *cluster;
	uint64_t source_id; /* the sender's id */
	struct ary_copy_stream stream;
	struct ary_file *lock_file;
	uint64_t held_bytes; /* what the last attempt got from this sender; 0 once compared */
	uint64_t report_due_ms;
	uint64_t disk_bytes; /* what a new node's disk can hold; 0: not measured */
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
	/* An emptied directory is fine if the node is not a member yet: it had nothing to lose. */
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

void ary_cluster_note_outdated_copy(struct ary_cluster *cluster)
{
	uint64_t count = ++*cluster->options.outdated_copies;

	/* A copy that never ends breaks off about once a second. */
	if ((count & (count - 1)) == 0)
		ary_diag(ARY_DIAG_WARN, "copy_outdated",
			 "count=%" PRIu64 " hint=\"" ARY_COPY_OUTDATED_HINT "\"", count);
}

static void report_progress(void *context)
{
	struct copy *copy = context;
	const struct ary_copy_stream *stream = &copy->stream;

	/* The sender has replaced segments that this node had got already. */
	if (stream->received_bytes > 0 && stream->kept_bytes < copy->held_bytes) {
		ary_cluster_note_outdated_copy(copy->cluster);
		copy->held_bytes = 0;
	}
	const struct ary_copy_progress progress = {
		.bytes = stream->kept_bytes + stream->received_bytes,
		.total_bytes = stream->total_bytes,
		.outdated = *copy->cluster->options.outdated_copies,
	};
	uint64_t now_ms = ary_monotonic_ms(copy->cluster->options.env);

	if (now_ms < copy->report_due_ms && progress.bytes != progress.total_bytes)
		return;
	copy->report_due_ms = now_ms + ARY_REPORT_MS;
	ary_cluster_broadcast_copy_progress(copy->cluster, progress);
}

/* Receives the first frame that is not a COPY_WAIT. */
static enum ary_status await_sender(struct copy *copy, struct ary_copy_frame *out)
{
	const struct ary_cluster *cluster = copy->cluster;
	/* A sender of version 0.4.0 is silent while it verifies its whole store. */
	bool may_be_silent = cluster->has_data && cluster->node.source_id != copy->source_id;
	enum ary_status status;

	ary_link_set_timeout(copy->stream.link, may_be_silent ? 0 : ARY_COPY_SILENCE_MS_MAX);
	do {
		status = ary_copy_stream_receive_frame(&copy->stream, out);
		ary_link_set_timeout(copy->stream.link, ARY_COPY_SILENCE_MS_MAX);
	} while (status == ARY_OK && out->kind == ARY_FRAME_COPY_WAIT);
	return status;
}

/* Handles FRAME, a COPY_REFUSED. Logs each new reason once. Returns TOO_LARGE. */
static enum ary_status note_refusal(struct copy *copy, const struct ary_copy_frame *frame)
{
	struct ary_cluster *cluster = copy->cluster;
	bool is_disk = frame->first != ARY_ROOM_STOP_MEMORY;
	enum ary_room_stop stop = is_disk ? ARY_ROOM_STOP_DISK : ARY_ROOM_STOP_MEMORY;

	ary_mutex_lock(&cluster->lock);
	struct ary_copy_progress progress = cluster->copied;
	ary_mutex_unlock(&cluster->lock);
	if (progress.stop != stop)
		ary_diag(ARY_DIAG_ERROR, "copy_too_large",
			 "full=%s data_bytes=%" PRIu64 " limit_bytes=%" PRIu64
			 " hint=\"" ARY_COPY_TOO_LARGE_HINT "\"",
			 is_disk ? "disk" : "memory", frame->second,
			 is_disk ? copy->disk_bytes : ary_memory_kernel_limit());
	progress.stop = stop;
	ary_cluster_broadcast_copy_progress(cluster, progress);
	/* The monitor of an idle server sleeps, and would miss a raised memory limit. */
	ary_activity_note();
	return ary_fail(copy->err, ARY_TOO_LARGE, "the store does not fit this node");
}

/* Waits until the peer begins to send its store, and only then removes this node's old segments.
 * Sets *NEXT to the first frame of the transfer. */
static enum ary_status begin_copy(struct copy *copy, struct ary_copy_frame *next)
{
	struct ary_cluster *cluster = copy->cluster;
	struct ary_node node = cluster->node;
	/* The copy has all entries up to seq `head`. The peer states that seq in a COPY_HEAD frame.
	 * Earlier program versions send no such frame, but they send a copy only if they have every
	 * entry before our surviving tail. */
	uint64_t head = ary_max_u64(cluster->surviving_tail.first, 1) - 1;
	enum ary_status status = await_sender(copy, next);

	if (status == ARY_OK && next->kind == ARY_FRAME_COPY_HEAD) {
		head = next->first;
		status = ary_copy_stream_receive_frame(&copy->stream, next);
	}
	if (status != ARY_OK)
		return status;
	if (next->kind == ARY_FRAME_COPY_REFUSED)
		return note_refusal(copy, next);
	if (next->kind != ARY_FRAME_COPY_PLAN && next->kind != ARY_FRAME_FILE)
		return ary_fail(copy->err, ARY_CORRUPT, "the other node sends no files");
	/* Remove this node's archive files. The copied segments do not refer to them, and may need
	 * the disk space. Nor does COMPACTED hold for them. */
	status = ary_archive_remove(cluster->options.env, cluster->options.path, copy->err);
	if (status == ARY_OK)
		status = ary_dir_unlink_if_there(cluster->root, ARY_FILENAME_COMPACTED, copy->err);
	if (status != ARY_OK)
		return status;
	uint64_t source_id = next->kind == ARY_FRAME_COPY_PLAN ? copy->source_id : 0;
	status = ary_install_copy_begin(cluster->root, copy->stream.logs, head, source_id, &node,
					&cluster->surviving_tail, copy->err);
	note_node(cluster, &node);
	if (status == ARY_OK)
		note_data(cluster, false);
	return status;
}

static enum ary_status receive_segments(struct copy *copy)
{
	struct ary_cluster *cluster = copy->cluster;
	struct ary_copy_frame next = {0};
	uint64_t cluster_id = 0;
	enum ary_status status = begin_copy(copy, &next);
	struct ary_node node = cluster->node;

	if (status == ARY_OK)
		status = ary_copy_stream_receive(&copy->stream, next, &cluster_id);
	if (status == ARY_OK)
		status = ary_install_copy_finish(cluster->root, copy->stream.logs, cluster_id,
						 &node, copy->err);
	note_node(cluster, &node);
	if (status == ARY_OK)
		note_data(cluster, true);
	return status;
}

enum ary_status ary_cluster_open_logs(struct ary_cluster *cluster, struct ary_dir **logs_out,
				      struct ary_file **lock_out, struct ary_error *err)
{
	enum ary_status status = ary_dir_open_child(cluster->options.env, cluster->options.path,
						    ARY_FILENAME_LOGS, ARY_DIR_CREATE, logs_out,
						    err);

	return status == ARY_OK && lock_out != NULL
		       ? ary_dir_lock(cluster->root, ARY_FILENAME_LOCK, *logs_out, lock_out, err)
		       : status;
}

static enum ary_status send_request(struct copy *copy, size_t to, bool wants_leader)
{
	const struct ary_cluster *cluster = copy->cluster;
	const uint64_t numbers[] = {
		cluster->node.cluster != 0, cluster->vote.term, cluster->surviving_tail.first,
		cluster->has_data,	    wants_leader,	cluster->node.id,
		cluster->node.source_id};
	struct ary_buf frame = {0};
	bool is_built =
		ary_wire_put_numbers(&frame, ARY_FRAME_COPY, numbers,
				     sizeof(numbers) / sizeof(*numbers)) &&
		ary_wire_put_text(&frame, ary_bytes_of(ary_peers_name(cluster->peers, to))) &&
		ary_wire_put_number(&frame, copy->disk_bytes) &&
		ary_wire_put_number(&frame, ary_memory_kernel_limit());

	if (is_built)
		ary_frame_end(&frame, 0);
	enum ary_status status =
		is_built ? ary_link_send(copy->stream.link, frame.data, frame.size, copy->err)
			 : ary_fail(copy->err, ARY_NO_MEMORY, "no memory to copy the store");
	ary_buf_release(&frame);
	return status;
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
	status = ary_inventory_load_unchecked(copy->stream.logs, &inventory, copy->err);
	if (status != ARY_OK)
		return status;
	bool has_data = inventory.bytes > 0;
	ary_inventory_release(&inventory);
	return has_data
		       ? ary_fail(
				 copy->err, ARY_INVALID,
				 "%s has received data since this node was started, and would lose "
				 "it; empty it, so that it can copy the cluster's data",
				 copy->cluster->options.path)
		       : ARY_OK;
}

/* Sets `disk_bytes` if this node is new. A member has asked ary_room_wants_copy, or replaces a
 * store that it has held. The segments of an interrupted copy count as room. */
static void measure_disk(struct copy *copy)
{
	const struct ary_node *node = &copy->cluster->node;
	struct ary_inventory inventory;
	uint64_t free_bytes, total_bytes;

	if (node->cluster != 0 || node->has_own_log ||
	    ary_dir_space(copy->stream.logs, &free_bytes, &total_bytes, NULL) != ARY_OK ||
	    ary_inventory_load_unchecked(copy->stream.logs, &inventory, NULL) != ARY_OK)
		return;
	copy->disk_bytes = ary_max_u64(free_bytes + inventory.bytes, 1);
	ary_inventory_release(&inventory);
}

enum ary_status ary_cluster_copy_from(struct ary_cluster *cluster, size_t from, bool wants_leader,
				      bool *has_advanced_out, struct ary_error *err)
{
	const struct ary_peers_options *peers = &cluster->options.peers;
	struct copy copy = {
		.cluster = cluster,
		.stream = {.err = err, .on_progress = report_progress, .context = &copy},
		.err = err,
	};
	struct ary_copy_stream *stream = &copy.stream;
	uint64_t begun_ms = ary_monotonic_ms(cluster->options.env);
	enum ary_status status = ary_link_connect(ary_peers_address(cluster->peers, from),
						  &peers->keys, ARY_CONNECT_TIMEOUT_MS,
						  &stream->link, err);

	*has_advanced_out = false;
	if (status != ARY_OK)
		return status;
	ary_mutex_lock(&cluster->lock);
	copy.source_id = cluster->by_peer[from].hello.id;
	copy.held_bytes = copy.source_id == cluster->node.source_id ? cluster->copied.bytes : 0;
	ary_mutex_unlock(&cluster->lock);
	ary_link_allow_pauses(stream->link);
	stream->block = ary_alloc(ARY_COPY_BLOCK_BYTES);
	set_copy_link(cluster, stream->link);
	status = ary_cluster_open_logs(cluster, &stream->logs, &copy.lock_file, err);
	if (status == ARY_OK)
		status = check_unused(&copy);
	if (status == ARY_OK) {
		measure_disk(&copy);
		status = send_request(&copy, from, wants_leader);
	}
	if (status == ARY_OK)
		status = receive_segments(&copy);
	set_copy_link(cluster, NULL);
	ary_link_close(stream->link);
	ary_dir_close(stream->logs);
	ary_file_close(copy.lock_file, NULL);
	free(stream->block);
	*has_advanced_out = stream->received_bytes > 0;
	if (status == ARY_OK)
		ary_diag(ARY_DIAG_INFO, "store_copied",
			 "from=%s bytes=%" PRIu64 " ms=%" PRIu64 " kept_bytes=%" PRIu64,
			 ary_peers_name(cluster->peers, from), stream->received_bytes,
			 ary_monotonic_ms(cluster->options.env) - begun_ms, stream->kept_bytes);
	return status;
}
