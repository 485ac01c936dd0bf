/* SPDX-License-Identifier: MIT */
#include "cluster/cluster.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "log/filename.h"
#include "store/update/update.h"

/* How long a receiver waits for the commit thread to make room for entries. The sender would close
 * a connection that takes no data for 3 seconds. */
enum { ROOM_TIMEOUT_MS = 2000 };

/* The leader's pings no longer count once its data channel has been silent for this long, or for an
 * election timeout if that is longer. TCP has then retransmitted three times. */
enum { DATA_TIMEOUT_MS = 2000 };

/* ---- Helpers for all threads ---- */

static uint64_t id_at_locked(const struct ary_cluster *cluster, size_t peer)
	ARY_REQUIRES(&cluster->lock)
{
	const struct ary_hello *hello = &cluster->hellos[peer];

	if (peer == cluster->options.peers.self)
		return cluster->node.id;
	return hello->cluster != 0 && hello->cluster == cluster->node.cluster ? hello->id : 0;
}

uint64_t ary_cluster_id_at(struct ary_cluster *cluster, size_t peer)
{
	ary_mutex_lock(&cluster->lock);
	uint64_t id = id_at_locked(cluster, peer);
	ary_mutex_unlock(&cluster->lock);
	return id;
}

size_t ary_cluster_peer_of(struct ary_cluster *cluster, uint64_t id)
{
	size_t peer = 0;

	if (id == 0)
		return SIZE_MAX;
	ary_mutex_lock(&cluster->lock);
	while (peer < ARY_PEERS_MAX && id_at_locked(cluster, peer) != id)
		peer++;
	ary_mutex_unlock(&cluster->lock);
	return peer < ARY_PEERS_MAX ? peer : SIZE_MAX;
}

uint64_t ary_cluster_peer_bytes(const struct ary_cluster *cluster)
{
	uint64_t cap = ary_memory_cap(ARY_MEMORY_REPLICATION);

	if (cap == UINT64_MAX)
		return cap;
	return cap / (ary_max_u64(ary_peers_count(cluster->peers), 2) - 1);
}

static bool computes_updates(struct ary_cluster *cluster, size_t peer)
{
	ary_mutex_lock(&cluster->lock);
	bool computes = cluster->hellos[peer].last_op >= ARY_WRITE_UPDATE;
	ary_mutex_unlock(&cluster->lock);
	return computes;
}

bool ary_cluster_lacks(struct ary_cluster *cluster, size_t peer, enum ary_protocol protocol)
{
	ary_mutex_lock(&cluster->lock);
	bool lacks = cluster->hellos[peer].is_known && cluster->hellos[peer].protocol < protocol;
	ary_mutex_unlock(&cluster->lock);
	return lacks;
}

bool ary_cluster_lacks_quota(struct ary_cluster *cluster, size_t peer,
			     const struct ary_write *write)
{
	while (write != NULL && write->quota.size == 0)
		write = write->batch_next;
	return write != NULL && ary_cluster_lacks(cluster, peer, ARY_PROTOCOL_QUOTA);
}

const char *ary_cluster_why_no_update(struct ary_cluster *cluster, size_t peer,
				      const struct ary_write *write)
{
	if (write->op != ARY_WRITE_UPDATE)
		return NULL;
	if (!computes_updates(cluster, peer))
		return "the leader runs an older version, without increments and patches";
	if (write->is_batch && ary_cluster_lacks(cluster, peer, ARY_PROTOCOL_FENCE))
		return "the leader runs an older version, which cannot fence increments and "
		       "patches";
	return NULL;
}

struct ary_store *ary_cluster_enter(struct ary_cluster *cluster)
{
	ary_wait_group_enter(&cluster->peer_requests);
	struct ary_store *store = atomic_load(&cluster->is_closed) ? NULL
								   : atomic_load(&cluster->store);
	if (store == NULL)
		ary_wait_group_leave(&cluster->peer_requests);
	return store;
}

void ary_cluster_leave(struct ary_cluster *cluster)
{
	ary_wait_group_leave(&cluster->peer_requests);
}

void ary_cluster_close_gate(struct ary_cluster *cluster)
{
	atomic_store(&cluster->is_closed, true);
	/* Do not wait for a peer that is copying our store: it may have vanished. */
	ary_peers_abort_copies(cluster->peers);
	while (!ary_wait_group_wait(&cluster->peer_requests, 1000))
		continue;
	ary_forwards_close_uploads(&cluster->forwards);
}

void ary_cluster_view(struct ary_cluster *cluster, struct ary_view *out)
{
	ary_mutex_lock(&cluster->lock);
	*out = cluster->view;
	ary_mutex_unlock(&cluster->lock);
}

void ary_cluster_submit(struct ary_cluster *cluster, struct ary_store *store,
			struct ary_write *write)
{
	if (write->op == ARY_WRITE_MEMBERS)
		ary_membership_begin(&cluster->membership, write);
	else if (write->op == ARY_WRITE_UPDATE)
		ary_update_submit(store, write);
	else
		ary_store_submit(store, write);
}

void ary_cluster_enqueue(struct ary_cluster *cluster, struct ary_inbound_message *inbound)
{
	struct ary_store *store = ary_cluster_enter(cluster);

	if (store == NULL) {
		ary_inbound_message_free(inbound);
		return;
	}
	if (inbound->message.kind == ARY_RAFT_APPEND_ENTRIES)
		atomic_store(&cluster->heard_term, inbound->message.term);
	/* While the disk hangs, nothing empties the inbox. Raft resends what is dropped. */
	if (!ary_store_is_hung(store) && ary_inbox_put(&cluster->inbox, inbound))
		ary_replicator_wake(store);
	else
		ary_inbound_message_free(inbound);
	ary_cluster_leave(cluster);
}

/* ---- Messages ---- */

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

static uint64_t data_timeout_ms(const struct ary_cluster *cluster)
{
	return ary_max_u64(DATA_TIMEOUT_MS, atomic_load(&cluster->election_ms));
}

bool ary_cluster_delivers_data(struct ary_cluster *cluster, size_t peer)
{
	struct ary_control *control = &cluster->controls[peer];
	uint64_t bytes = ary_peers_received_bytes(cluster->peers, peer);

	ary_mutex_lock(&cluster->lock);
	uint64_t now_ms = ary_cluster_now_ms(cluster);
	if (bytes != control->data_bytes && bytes > 0)
		control->data_ms = now_ms;
	control->data_bytes = bytes;
	bool delivers = now_ms < control->data_ms + data_timeout_ms(cluster);
	ary_mutex_unlock(&cluster->lock);
	return delivers;
}

/* Notes a ping of TERM from peer FROM, and returns whether it counts. A working data channel always
 * has entries or heartbeats. A leader without one cannot replicate, and must lose its office. */
static bool accept_ping(struct ary_cluster *cluster, size_t from, uint64_t term)
{
	bool delivers = ary_cluster_delivers_data(cluster, from);

	ary_mutex_lock(&cluster->lock);
	cluster->controls[from].ping_ms = ary_cluster_now_ms(cluster);
	/* A ping that has overtaken the leader's timelines could commit diverged entries. */
	bool counts = delivers && cluster->divergence.received[from].term == term;
	ary_mutex_unlock(&cluster->lock);
	return counts;
}

static bool sends_pings(struct ary_cluster *cluster, size_t peer)
{
	ary_mutex_lock(&cluster->lock);
	uint64_t ping_ms = cluster->controls[peer].ping_ms;
	ary_mutex_unlock(&cluster->lock);
	return ping_ms != 0 && ary_cluster_now_ms(cluster) < ping_ms + data_timeout_ms(cluster);
}

/* Whether the BYTES of entries of INBOUND are to be read, and INBOUND handled. Waits for room in
 * the inbox (backpressure). Skipped entries leave a gap, which makes the leader send them again. */
static bool admit(struct ary_cluster *cluster, const struct ary_inbound_message *inbound,
		  size_t bytes)
{
	const struct ary_raft_message *message = &inbound->message;

	if (bytes > 0)
		return ary_inbox_wait_for_room(&cluster->inbox, bytes, ROOM_TIMEOUT_MS);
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
	cluster->controls[from].id = ary_wire_number(&wire);
	ary_mutex_unlock(&cluster->lock);
	return !wire.is_bad;
}

/* Whether CHANNEL comes from the node of this cluster that is now at the address of peer FROM. */
static bool is_identified(struct ary_cluster *cluster, size_t from, enum ary_channel channel)
{
	ary_mutex_lock(&cluster->lock);
	uint64_t id = id_at_locked(cluster, from);
	bool is_same = channel == ARY_CHANNEL_DATA || cluster->controls[from].id == id;
	ary_mutex_unlock(&cluster->lock);
	return id != 0 && is_same;
}

static bool handle_frame(void *context, size_t from, enum ary_frame_kind kind,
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

static void handle_lost(void *context, size_t to)
{
	struct ary_cluster *cluster = context;

	ary_forwards_peer_lost(&cluster->forwards, to);
}

/* Resets everything that is indexed by PEER, a former member, because another node may get that
 * index. Threads: the commit thread, or the thread that opens the store. */
static void forget_peer(void *context, size_t peer)
{
	struct ary_cluster *cluster = context;

	ary_mutex_lock(&cluster->lock);
	cluster->hellos[peer] = (struct ary_hello){.is_known = false};
	cluster->controls[peer] = (struct ary_control){.id = 0};
	cluster->divergence.received[peer].term = 0;
	ary_mutex_unlock(&cluster->lock);
	ary_clock_skew_forget(cluster, peer);
	ary_forwards_forget(&cluster->forwards, peer);
	ary_read_index_forget(&cluster->read_index, peer);
	cluster->readers[peer] = (struct ary_raft_log_reader){.seq = 0};
	cluster->pipelines[peer] = (struct ary_pipeline){.connection = 0};
	cluster->replies[peer] = (struct ary_follower_reply){.heard_ms = 0};
	cluster->goals[peer] = (struct ary_lag_goal){.seq = 0};
}

/* ---- Start and stop ---- */

/* Reads this node's identity (the file NODE), and its term and vote. */
static enum ary_status read_files(struct ary_cluster *cluster, struct ary_error *err)
{
	enum ary_status status = ary_dir_open(cluster->options.env, cluster->options.path, true,
					      &cluster->root, err);

	if (status == ARY_OK)
		status = ary_node_read(cluster->root, &cluster->node, err);
	return status == ARY_OK ? ary_vote_read(cluster->root, &cluster->vote, err) : status;
}

/* Gives a fresh node id to a node that was standalone until now. The old id may not be unique,
 * because the directory may have been copied to other hosts. If the node has data, its store ID
 * stays. So incremental backups of the store can continue with the cluster that the node
 * bootstraps. */
static enum ary_status ensure_unique_id(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_node *node = &cluster->node;
	bool was_alone = node->id == node->store_id;
	enum ary_status status = ARY_OK;

	if (node->cluster != 0 || node->is_copying || (node->store_id != 0 && !was_alone))
		return ARY_OK;
	if (node->store_id == 0 || !cluster->has_data)
		status = ary_node_random_id(cluster->options.env, &node->store_id, err);
	if (status == ARY_OK && was_alone)
		status = ary_node_random_id(cluster->options.env, &node->id, err);
	return status == ARY_OK ? ary_node_write(cluster->root, node, err) : status;
}

enum ary_status ary_cluster_start(const struct ary_cluster_options *options,
				  struct ary_cluster **out, struct ary_error *err)
{
	struct ary_cluster *cluster = ARY_NEW(struct ary_cluster);

	cluster->copied_from = SIZE_MAX;

	cluster->options = *options;
	atomic_init(&cluster->election_ms, options->election_ms);
	cluster->options.peers.handler = (struct ary_peers_handler){
		.context = cluster,
		.put_hello = ary_cluster_put_hello,
		.admit = ary_cluster_admit_peer,
		.on_frame = handle_frame,
		.serve_copy = ary_cluster_serve_copy,
		.on_lost = handle_lost,
		.on_forget = forget_peer,
	};
	cluster->peers_hash = ary_cluster_hash_peers(&options->peers);
	ary_mutex_init(&cluster->lock);
	ary_cond_init(&cluster->changed);
	ary_inbox_init(&cluster->inbox);
	ary_wait_group_init(&cluster->peer_requests);
	ary_forwards_init(&cluster->forwards, cluster);
	ary_read_index_init(&cluster->read_index, cluster);
	ary_membership_init(&cluster->membership, cluster);
	uint64_t session = 0;
	enum ary_status status = read_files(cluster, err);
	if (status == ARY_OK)
		status = ary_random(options->env, &session, sizeof(session), err);
	/* The numbers of ReadIndex rounds and forwarded writes start at a random value. So a reply
	 * that was meant for an earlier process at this address matches none of our requests. */
	cluster->read_index.number = session / 2; /* it must never wrap around */
	cluster->read_index.closed = cluster->read_index.number;
	cluster->forwards.id = session;
	cluster->forwards.start_id = session;
	if (status == ARY_OK)
		status = ary_cluster_detect_data(cluster, err);
	if (status == ARY_OK)
		status = ensure_unique_id(cluster, err);
	if (status == ARY_OK)
		status = ary_peers_start(&cluster->options.peers, &cluster->peers, err);
	if (status == ARY_OK)
		*out = cluster;
	else
		ary_cluster_stop(cluster);
	return status;
}

void ary_cluster_stop(struct ary_cluster *cluster)
{
	if (cluster == NULL)
		return;
	ary_peers_stop(cluster->peers);
	ary_forwards_release(&cluster->forwards);
	ary_read_index_release(&cluster->read_index);
	ary_membership_release(&cluster->membership);
	ary_wait_group_release(&cluster->peer_requests);
	ary_inbox_release(&cluster->inbox);
	ary_cond_release(&cluster->changed);
	ary_mutex_release(&cluster->lock);
	ary_dir_close(cluster->root);
	free(cluster);
}

enum ary_status ary_cluster_check_members(const struct ary_cluster *cluster,
					  const struct ary_members *members, struct ary_error *err)
{
	const struct ary_peers_options *peers = &cluster->options.peers;
	const struct ary_member *self = ary_members_find(members, cluster->node.id);

	if (self != NULL && strcmp(self->address, peers->names[peers->self]) != 0)
		return ary_fail(
			err, ARY_INVALID,
			"this is the directory of the node %s; start it with that --peer-address",
			self->address);
	return ARY_OK;
}

void ary_cluster_prepare(struct ary_cluster *cluster, struct ary_store_options *options)
{
	cluster->replicator = ary_cluster_replicator;
	cluster->replicator.context = cluster;
	options->replicator = &cluster->replicator;
	options->members = cluster->members.count > 0 ? &cluster->members : NULL;
}
