/* SPDX-License-Identifier: MIT */
/* Log replication: sends Raft's messages, and fills each AppendEntries with its entries, which
 * libraft does not have. AppendEntries are pipelined (transport/pipeline.h). A follower that falls
 * behind is served from the log on disk, in fewer and larger messages.
 *
 * On a slow link, entries delay the heartbeats behind them by many election timeouts. So the leader
 * also sends *pings*: heartbeats on the control channel (transport/peers.h), which name only
 * entries that the follower has acknowledged. A follower answers them as long as bytes arrive on
 * the data channel. So each answer also shows that replication makes progress.
 *
 * With little memory, large entries and batches are streamed from the log (transport/outbox.h). So
 * a slow follower holds only its share of the cap, and at most one group that fits the cap. */
#include <string.h>

#include "base/check.h"
#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/invariants.h"
#include "cluster/timeouts.h"
#include "store/raftlog/raft_log.h"

/* The target size of the entries in one message; an atomic batch is never split. */
enum { MESSAGE_BYTES = 1 << 20 };

static struct ary_store *store_of(const struct ary_cluster *cluster)
{
	return atomic_load(&cluster->store);
}

/* ---- Entries ---- */

/* Returns how many bytes of LINES go into one message. Sets *COUNT to the number of those lines. */
static size_t chunk_bytes(struct ary_bytes lines, uint64_t *count)
{
	size_t size = 0;

	for (*count = 0; size < lines.size && size < MESSAGE_BYTES; (*count)++) {
		const uint8_t *end = memchr(lines.data + size, '\n', lines.size - size);

		size = (size_t)(end - lines.data) + 1;
	}
	return size;
}

/* Returns the entries of the current group commit as AppendEntries frames, borrowed. They are
 * encoded once for all followers, with MESSAGE as the template. On entry, the `seq` of MESSAGE is
 * the seq before the group; on return, the group's last seq. NULL: no memory. */
static struct ary_shared_frames *pack_group(struct ary_cluster *cluster,
					    struct ary_raft_message *message)
{
	struct ary_bytes rest = cluster->group.lines;
	struct ary_buf frames = {0};

	while (cluster->group_frames == NULL && rest.size > 0) {
		size_t size = rest.size;

		message->count = cluster->group.last - message->seq;
		if (size > MESSAGE_BYTES && !cluster->group.has_batch)
			size = chunk_bytes(rest, &message->count);
		if (!ary_wire_put_message(&frames, message, (struct ary_bytes){rest.data, size})) {
			ary_buf_release(&frames);
			return NULL;
		}
		rest = (struct ary_bytes){rest.data + size, rest.size - size};
		message->seq += message->count;
		message->seq_term = cluster->group_term;
	}
	if (cluster->group_frames == NULL)
		cluster->group_frames = ary_shared_frames_create(&frames);
	message->seq = cluster->group.last;
	message->seq_term = cluster->group_term;
	return cluster->group_frames;
}

/* Reads the entries after SEQ from the log into CHUNK, as many as CHUNK may hold, to send them to
 * peer TO. Returns false if there are none to send. If the log no longer has these entries, sets
 * `trim_seq`, so that libraft is told. */
static bool read_entries(struct ary_cluster *cluster, size_t to, uint64_t seq,
			 struct ary_raft_log_chunk *chunk)
{
	struct ary_store *store = store_of(cluster);
	struct ary_replicated_log log;
	struct ary_error err;
	enum ary_status status =
		ary_raft_log_read(store, &cluster->by_peer[to].reader, seq, chunk, &err);

	if (status == ARY_NOT_FOUND) {
		ary_raft_log_describe(store, &log);
		cluster->trim_seq = ary_max_u64(log.base, seq + 1);
	} else if (status != ARY_OK) {
		ary_diag_failure(ARY_DIAG_ERROR, "records_not_sent", &err);
		if (status == ARY_CORRUPT)
			ary_replicator_report_damage(store, &err);
	}
	return status == ARY_OK && chunk->count > 0;
}

/* Builds an AppendEntries frame for peer TO, with MESSAGE as the template. The frame has the log
 * entries after `message->seq`, at most up to the seq LAST. Advances `message->seq` to the last of
 * these entries. Returns the frame, owned, or NULL if there is nothing to send. */
static struct ary_shared_frames *pack_entries(struct ary_cluster *cluster, size_t to,
					      struct ary_raft_message *message, uint64_t last)
{
	uint64_t share_bytes = ary_cluster_peer_bytes(cluster);
	struct ary_raft_log_chunk chunk = {
		.count_max = last - message->seq,
		.bytes_max = ary_min_u64(MESSAGE_BYTES, share_bytes / 2),
		.may_have_tail = share_bytes != UINT64_MAX,
	};
	struct ary_buf frame = {0};
	struct ary_replicated_log log;
	bool done = read_entries(cluster, to, message->seq, &chunk);

	message->count = chunk.count;
	done = done && ary_wire_put_message(&frame, message, ary_buf_view(&chunk.lines));
	ary_buf_release(&chunk.lines);
	if (!done) {
		ary_buf_release(&frame);
		ary_segment_unref(chunk.tail.segment);
		return NULL;
	}
	ary_raft_log_describe(store_of(cluster), &log);
	message->seq += chunk.count;
	message->seq_term = ary_replicator_log_term(&log, message->seq);
	ary_frame_extend(&frame, chunk.tail.bytes);
	struct ary_shared_frames *shared = ary_shared_frames_create(&frame);
	shared->tail = chunk.tail;
	shared->log_generation = &cluster->log_generation;
	shared->tail_generation = atomic_load(&cluster->log_generation);
	return shared;
}

/* Sends the next entries that peer TO lacks, at most up to LAST. False: none were sent. */
static bool send_entries(struct ary_cluster *cluster, size_t to, uint64_t last)
{
	struct ary_pipeline *pipeline = &cluster->by_peer[to].pipeline;
	const struct ary_replicator_group *group = &cluster->group;
	struct ary_raft_message message = pipeline->wanted;
	struct ary_shared_frames *made = NULL;
	struct ary_shared_frames *shared;

	message.seq = pipeline->last;
	message.seq_term = pipeline->last_term;
	message.time_ms = ary_raft_log_now_ms(store_of(cluster));
	/* Usually the follower lacks only the current group commit, which is in memory. A large
	 * group that contains atomic batches is read from the log instead. It must be split between
	 * batches, and only decoded records show where a batch ends. */
	if (group->last > 0 && group->last <= last && message.seq + 1 == cluster->group_first &&
	    !group->is_discarded &&
	    (!group->has_batch || group->lines.size <= ARY_INFLIGHT_BYTES_MAX))
		shared = pack_group(cluster, &message);
	else
		shared = made = pack_entries(cluster, to, &message, last);
	bool is_sent = shared != NULL && ary_peers_send_shared(cluster->peers, to, shared);
	if (is_sent)
		ary_pipeline_add(pipeline, message.seq, message.seq_term, shared->frames.size,
				 shared->tail.bytes);
	ary_shared_frames_unref(made);
	return is_sent;
}

/* ---- Messages ---- */

static void send_without_entries(struct ary_cluster *cluster, size_t to,
				 const struct ary_raft_message *message)
{
	struct ary_buf *frame = &cluster->frame;

	frame->size = 0;
	if (!ary_wire_put_message(frame, message, (struct ary_bytes){NULL, 0}))
		return;
	/* A leader's messages must stay in order with its entries. */
	if (!message->is_ping &&
	    (ary_raft_message_replicates(message) || message->kind == ARY_RAFT_TIMEOUT_NOW))
		(void)ary_peers_send(cluster->peers, to, ary_buf_view(frame));
	else
		(void)ary_peers_send_control(cluster->peers, to, ary_buf_view(frame));
}

/* Sends a ping to peer TO, if one is due. MESSAGE, an AppendEntries, is the template. */
static void send_ping(struct ary_cluster *cluster, size_t to,
		      const struct ary_raft_message *message)
{
	const struct ary_pipeline *pipeline = &cluster->by_peer[to].pipeline;
	struct ary_ping *last = &cluster->by_peer[to].ping;
	struct ary_replicated_log log;
	/* A ping is due a little early, so that each of libraft's heartbeats brings one.
	 * Followers take their time from pings, so a clock that was set back cannot wait. */
	bool is_due = ary_cluster_now_ms(cluster) >=
			      last->sent_ms + cluster->options.heartbeat_ms * 7 / 8 ||
		      message->time_ms < last->time_ms;

	if (!is_due || ary_pipeline_is_stuck(pipeline) ||
	    !ary_peers_has_control(cluster->peers, to))
		return;
	struct ary_raft_message ping = *message;
	ary_raft_log_describe(store_of(cluster), &log);
	ping.seq = ary_min_u64(ary_raft_match_seq(cluster->raft, ping.peer_id), ping.committed);
	ping.seq_term = ary_replicator_log_term(&log, ping.seq);
	if (ping.seq == 0 || ping.seq_term == 0)
		return;
	ping.count = 0;
	ping.is_ping = true;
	ping.sends_entries = ary_pipeline_is_sending(pipeline);
	ping.holds_writes = atomic_load(&cluster->forwards.held[to]) > 0;
	*last = (struct ary_ping){.sent_ms = ary_cluster_now_ms(cluster), .time_ms = ping.time_ms};
	send_without_entries(cluster, to, &ping);
}

/* Sends the entries that peer TO lacks, as far as its pipeline has room. False: nothing was
 * sent. */
static bool send_wanted(struct ary_cluster *cluster, size_t to)
{
	struct ary_pipeline *pipeline = &cluster->by_peer[to].pipeline;
	uint64_t last = pipeline->wanted.seq + pipeline->wanted.count;
	bool is_sent = false;

	while (pipeline->last < last &&
	       ary_pipeline_has_room(pipeline, ary_cluster_peer_bytes(cluster)) &&
	       send_entries(cluster, to, last))
		is_sent = true;
	atomic_store(&cluster->by_peer[to].inflight_bytes, pipeline->bytes);
	return is_sent;
}

/* Sends the AppendEntries MESSAGE with those of its entries that are not in flight yet. If no entry
 * can be sent, sends a heartbeat. */
static void send_append_entries(struct ary_cluster *cluster, size_t to,
				struct ary_raft_message *message, uint64_t connection)
{
	struct ary_pipeline *pipeline = &cluster->by_peer[to].pipeline;

	ary_pipeline_want(pipeline, message, connection, ary_cluster_now_ms(cluster),
			  ary_max_u64(cluster->options.election_ms,
				      cluster->by_peer[to].reply.is_full ? ARY_FULL_BACKOFF_MS
									 : 0));
	send_ping(cluster, to, message);
	uint64_t last = pipeline->wanted.seq + pipeline->wanted.count;
	if (send_wanted(cluster, to))
		return;
	message->count = 0;
	/* MESSAGE is now a heartbeat. Set its prevLogIndex (`seq`) to the last entry sent, so that
	 * the follower's reply tells whether all entries have arrived. The exception is a log that
	 * no longer has the next entries. Then keep libraft's `seq`, because the follower must
	 * reject the message to get a snapshot install. */
	if (pipeline->last == last ||
	    !ary_pipeline_has_room(pipeline, ary_cluster_peer_bytes(cluster))) {
		message->seq = pipeline->last;
		message->seq_term = pipeline->last_term;
	}
	send_without_entries(cluster, to, message);
}

static void send_message(struct ary_cluster *cluster, const struct ary_raft_message *message)
{
	size_t to = ary_cluster_peer_of(cluster, message->peer_id);
	uint64_t connection = to != SIZE_MAX ? ary_peers_connection(cluster->peers, to) : 0;
	struct ary_raft_message copy = *message;

	ARY_DCHECK(ary_invariants_may_send(cluster, message));
	if (connection == 0)
		return;
	if (ary_raft_message_replicates(message) &&
	    !ary_divergence_send_timelines(cluster, to, connection))
		return;
	copy.time_ms = ary_raft_log_now_ms(store_of(cluster));
	if (message->kind == ARY_RAFT_APPEND_ENTRIES_RESULT) {
		ary_room_update(cluster);
		copy.is_full = ary_cluster_is_disk_full(cluster);
		copy.is_ping = cluster->inbound != NULL && cluster->inbound->message.is_ping;
	}
	if (message->kind == ARY_RAFT_APPEND_ENTRIES) {
		send_append_entries(cluster, to, &copy, connection);
		return;
	}
	/* Reset the pipeline: the follower copies the store, and replication resumes after that
	 * copy. */
	if (message->kind == ARY_RAFT_INSTALL_SNAPSHOT)
		cluster->by_peer[to].pipeline.connection = 0;
	send_without_entries(cluster, to, &copy);
}

/* Whether the pipeline to peer TO is in use, and its connection has lasted. */
static bool is_connected(const struct ary_cluster *cluster, size_t to)
{
	uint64_t connection = cluster->by_peer[to].pipeline.connection;

	return connection != 0 && connection == ary_peers_connection(cluster->peers, to);
}

void ary_cluster_send_group(struct ary_cluster *cluster)
{
	for (size_t to = 0; to < ary_peers_count(cluster->peers); to++) {
		struct ary_pipeline *pipeline = &cluster->by_peer[to].pipeline;
		struct ary_raft_message *wanted = &pipeline->wanted;

		if (wanted->seq + wanted->count + 1 != cluster->group_first ||
		    wanted->term != cluster->group_term ||
		    wanted->peer_id != cluster->view.ids[to] || pipeline->is_rejected ||
		    !is_connected(cluster, to))
			continue;
		wanted->count = cluster->group.last - wanted->seq;
		wanted->committed = cluster->group_first - 1;
		(void)send_wanted(cluster, to);
	}
}

void ary_cluster_send_commit(struct ary_cluster *cluster, size_t peer)
{
	uint64_t id = cluster->view.ids[peer];
	uint64_t seq = id != cluster->node.id ? ary_raft_match_seq(cluster->raft, id) : 0;
	struct ary_raft_view view;
	struct ary_replicated_log log;

	ary_raft_view(cluster->raft, &view);
	if (!view.is_ready_leader || seq == 0)
		return;
	ary_raft_log_describe(store_of(cluster), &log);
	const struct ary_raft_message message = {
		.kind = ARY_RAFT_APPEND_ENTRIES,
		.peer_id = id,
		.term = view.term,
		.seq = seq,
		.seq_term = ary_replicator_log_term(&log, seq),
		.committed = log.committed,
	};
	/* The follower may lag so far that the log has forgotten the term. */
	if (message.seq_term != 0)
		send_message(cluster, &message);
}

void ary_cluster_broadcast_commit(struct ary_cluster *cluster)
{
	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++)
		ary_cluster_send_commit(cluster, peer);
}

void ary_cluster_plan_announcement(struct ary_cluster *cluster)
{
	cluster->announce_ms = ary_cluster_now_ms(cluster) + ARY_ANNOUNCE_MS;
	cluster->is_announce_due = false;
	ary_replicator_run_by(store_of(cluster), cluster->announce_ms);
}

uint64_t ary_cluster_announce(struct ary_cluster *cluster, uint64_t now_ms)
{
	if (cluster->announce_ms == 0)
		return UINT64_MAX;
	/* Wait for one more call: a group that the store has gathered begins right after this
	 * one. */
	if (!cluster->is_announce_due) {
		cluster->is_announce_due = now_ms >= cluster->announce_ms;
		return cluster->announce_ms;
	}
	cluster->announce_ms = 0;
	ary_cluster_broadcast_commit(cluster);
	return UINT64_MAX;
}

void ary_cluster_send(void *context, const struct ary_raft_message *message)
{
	struct ary_cluster *cluster = context;

	/* Send the commit index before a leadership transfer. The new leader may be about to stop
	 * too, and the followers would then never learn that index. */
	if (message->kind == ARY_RAFT_TIMEOUT_NOW)
		ary_cluster_broadcast_commit(cluster);
	send_message(cluster, message);
}

/* Returns the pipeline to the sender of RESULT, and sets *TO to its peer index. NULL if the
 * pipeline is idle, or belongs to another term. */
static struct ary_pipeline *pipeline_of(struct ary_cluster *cluster,
					const struct ary_raft_message *result, size_t *to)
{
	*to = ary_cluster_peer_of(cluster, result->peer_id);
	return *to != SIZE_MAX && cluster->by_peer[*to].pipeline.connection != 0 &&
			       cluster->by_peer[*to].pipeline.wanted.term == result->term
		       ? &cluster->by_peer[*to].pipeline
		       : NULL;
}

void ary_cluster_note_result(struct ary_cluster *cluster, const struct ary_raft_message *result)
{
	size_t to;
	struct ary_pipeline *pipeline = pipeline_of(cluster, result, &to);

	if (to != SIZE_MAX)
		cluster->by_peer[to].reply = (struct ary_follower_reply){
			.heard_ms = ary_cluster_now_ms(cluster),
			.committed = result->committed,
			.is_full = result->is_full,
		};
	if (pipeline == NULL)
		return;
	ary_pipeline_note_result(pipeline, result);
	if (cluster->group.last > 0 && (cluster->view.voters >> to & 1) != 0 &&
	    ary_pipeline_is_sending(pipeline))
		atomic_store(&cluster->uncommitted_ms, cluster->by_peer[to].reply.heard_ms);
}

/* Sends InstallSnapshot if RESULT shows that a follower lacks entries that it has acknowledged, as
 * after a rollback of its disk. libraft never lowers a match index, so it would not resend them in
 * this term. A stale RESULT is harmless: a follower that has the entries makes no copy. */
static void restore_lost_entries(struct ary_cluster *cluster, const struct ary_raft_message *result)
{
	struct ary_replicated_log log;

	if (result->rejected == 0 || result->term != cluster->vote.term)
		return;
	ary_raft_log_describe(store_of(cluster), &log);
	/* A copy has only committed entries. */
	uint64_t acked =
		ary_min_u64(ary_raft_match_seq(cluster->raft, result->peer_id), log.committed);
	if (result->seq >= acked)
		return;
	/* The log may have forgotten the terms before its base. */
	uint64_t seq = ary_max_u64(acked, log.base);
	const struct ary_raft_message message = {
		.kind = ARY_RAFT_INSTALL_SNAPSHOT,
		.peer_id = result->peer_id,
		.term = result->term,
		.seq = seq,
		.seq_term = ary_replicator_log_term(&log, seq),
	};
	send_message(cluster, &message);
}

void ary_cluster_send_more(struct ary_cluster *cluster, const struct ary_raft_message *result)
{
	size_t to;
	const struct ary_pipeline *pipeline = pipeline_of(cluster, result, &to);

	if (pipeline != NULL && is_connected(cluster, to))
		(void)send_wanted(cluster, to);
	restore_lost_entries(cluster, result);
}
