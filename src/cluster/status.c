/* SPDX-License-Identifier: MIT */
/* The cluster's status, for clients and health probes. Only the leader knows each member's match
 * index, so it broadcasts a progress report: a list of pairs of numbers, mostly (id, seq). */
#include <stdio.h>
#include <string.h>

#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "store/feed/feed.h"
#include "store/raftlog/raft_log.h"

/* The leader's progress report is a list of number pairs that begin with a member id. A pair that
 * begins with this tag instead has the id of a lagging member as its second number. No member has
 * the tag as its id, so older programs ignore the pair. */
static const uint64_t LAGGING_TAG = UINT64_MAX;

/* A pair with this tag has the `skipped` seqs of one member. The n-th such pair belongs to the
 * report's n-th member. */
static const uint64_t SKIPPED_TAG = UINT64_MAX - 1;

/* A pair with this tag has a reason of the stall that older programs do not know. */
static const uint64_t STALL_TAG = UINT64_MAX - 2;

/* On the leader: returns why writes are stalled, or ARY_STALL_NONE. */
static enum ary_cluster_stall find_stall(struct ary_cluster *cluster, uint64_t now_ms)
{
	uint64_t since_ms = atomic_load(&cluster->uncommitted_ms);
	struct ary_view view;

	ary_cluster_view(cluster, &view);
	if ((view.full >> cluster->options.peers.self & 1) != 0)
		return ARY_STALL_LEADER_FULL;
	bool is_waiting = since_ms != 0 && now_ms >= since_ms + ARY_STALL_MS;
	if (is_waiting || 2 * view.writable_voters <= view.voter_count)
		return ARY_STALL_NO_QUORUM;
	return view.is_quorum_full ? ARY_STALL_QUORUM_FULL : ARY_STALL_NONE;
}

/* Appends the second part of a progress report: why writes are stalled, which members lag or
 * have a full disk, and the skipped seqs. This part consists of pairs of numbers, like the (id,
 * seq) pairs of the first part. So earlier versions of the program can read it, and they ignore
 * it. */
static bool put_stall(struct ary_cluster *cluster, const struct ary_view *view, uint64_t now_ms,
		      struct ary_buf *frame)
{
	enum ary_cluster_stall stall = find_stall(cluster, now_ms);
	/* The first pair is (0, reason of the stall). It cannot be mistaken for a member's (id,
	 * seq) pair, because no member has the id 0. */
	bool fits = ary_wire_put_number(frame, 0) &&
		    ary_wire_put_number(frame, stall == ARY_STALL_QUORUM_FULL ? ARY_STALL_NO_QUORUM
									      : stall) &&
		    ary_wire_put_number(frame, STALL_TAG) && ary_wire_put_number(frame, stall);

	for (size_t peer = 0; fits && peer < ARY_PEERS_MAX; peer++) {
		/* List the followers with a full disk. The leader is left out, because the stall
		 * reason above already says whether its disk is full. */
		if ((view->full >> peer & 1) != 0 && peer != cluster->options.peers.self)
			fits = ary_wire_put_number(frame, view->ids[peer]) &&
			       ary_wire_put_number(frame, 0);
		if (fits && (view->lagging >> peer & 1) != 0)
			fits = ary_wire_put_number(frame, LAGGING_TAG) &&
			       ary_wire_put_number(frame, view->ids[peer]);
		if (fits && view->ids[peer] != 0)
			fits = ary_wire_put_number(frame, SKIPPED_TAG) &&
			       ary_wire_put_number(frame, view->skipped[peer]);
	}
	return fits;
}

void ary_cluster_broadcast_progress(struct ary_cluster *cluster, uint64_t now_ms)
{
	size_t self = cluster->options.peers.self;
	struct ary_buf frame = {0};
	struct ary_view view;
	size_t start;

	if (now_ms < cluster->progress.broadcast_ms + ARY_REPORT_MS)
		return;
	ary_cluster_view(cluster, &view);
	if (!view.is_leader)
		return;
	cluster->progress.broadcast_ms = now_ms;
	view.match_seqs[self] = ary_visibility_seq(atomic_load(&cluster->store));
	bool fits = ary_frame_begin(&frame, ARY_FRAME_PROGRESS, &start);
	for (size_t peer = 0; fits && peer < ARY_PEERS_MAX; peer++) {
		if (view.ids[peer] != 0)
			fits = ary_wire_put_number(&frame, view.ids[peer]) &&
			       ary_wire_put_number(&frame, view.match_seqs[peer]);
	}
	if (fits && put_stall(cluster, &view, now_ms, &frame)) {
		ary_frame_end(&frame, start);
		/* A lost report does no harm: the next one follows soon. */
		for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
			if (peer != self && view.ids[peer] != 0)
				(void)ary_peers_send_control(cluster->peers, peer,
							     ary_buf_view(&frame));
		}
	}
	ary_buf_release(&frame);
}

/* Returns the position of member ID in PROGRESS; ARY_MEMBERS_MAX if it is not there. */
static size_t find_member(const struct ary_progress *progress, uint64_t id)
{
	size_t i = 0;

	while (i < ARY_MEMBERS_MAX && (progress->ids[i] != id || id == 0))
		i++;
	return i;
}

/* Parses what ary_cluster_broadcast_progress has written. False: BODY is malformed. */
static bool read_progress(struct ary_bytes body, struct ary_progress *out)
{
	struct ary_wire wire = {.rest = body};
	bool has_stall = false;
	size_t count = 0;
	size_t skipped_count = 0;

	while (wire.rest.size > 0 && !wire.is_bad) {
		uint64_t id = ary_wire_number(&wire);
		uint64_t number = ary_wire_number(&wire);
		size_t known = find_member(out, id == LAGGING_TAG ? number : id);

		if (id == 0 || id == STALL_TAG) {
			out->stall = (enum ary_cluster_stall)number;
			has_stall = true;
		} else if (id == SKIPPED_TAG && skipped_count < ARY_MEMBERS_MAX) {
			out->skipped[skipped_count++] = number;
		} else if (id == LAGGING_TAG && known < ARY_MEMBERS_MAX) {
			out->are_lagging[known] = true;
		} else if (has_stall && known < ARY_MEMBERS_MAX) {
			out->are_full[known] = true;
		} else if (!has_stall && count < ARY_MEMBERS_MAX) {
			out->ids[count] = id;
			out->seqs[count++] = number;
		}
	}
	return !wire.is_bad;
}

/* Returns the seq that the leader had applied when it sent PROGRESS; 0: unknown. */
static uint64_t leader_seq(const struct ary_progress *progress)
{
	size_t position = find_member(progress, progress->leader);

	return position < ARY_MEMBERS_MAX ? progress->seqs[position] : 0;
}

/* Returns the lag of this follower, which has applied SEQ. */
static uint64_t lag_ms(const struct ary_progress *progress, uint64_t seq, uint64_t now_ms)
{
	if (seq >= progress->goal_seq)
		return seq < leader_seq(progress) ? progress->late_ms : 0;
	return ary_max_u64(ary_less_u64(now_ms, progress->goal_ms), progress->former_late_ms);
}

bool ary_cluster_handle_progress(struct ary_cluster *cluster, size_t from, struct ary_bytes body)
{
	struct ary_progress received = {.broadcast_ms = 0};
	uint64_t leader = ary_cluster_id_at(cluster, from);
	struct ary_store *store = ary_cluster_enter(cluster);
	uint64_t seq = store != NULL ? ary_visibility_seq(store) : 0;

	if (store != NULL)
		ary_cluster_leave(cluster);
	if (!read_progress(body, &received))
		return false;
	ary_mutex_lock(&cluster->lock);
	struct ary_progress *progress = &cluster->progress;
	uint64_t now_ms = ary_cluster_now_ms(cluster);
	uint64_t late_ms = lag_ms(progress, seq, now_ms);
	memcpy(progress->ids, received.ids, sizeof(received.ids));
	memcpy(progress->seqs, received.seqs, sizeof(received.seqs));
	memcpy(progress->skipped, received.skipped, sizeof(received.skipped));
	memcpy(progress->are_full, received.are_full, sizeof(received.are_full));
	memcpy(progress->are_lagging, received.are_lagging, sizeof(received.are_lagging));
	progress->stall = received.stall;
	progress->leader = leader;
	progress->received_ms = now_ms;
	/* `goal_seq` is a seq that the leader had applied at `goal_ms`. Keep both until this node
	 * has applied that seq too, so that the age of `goal_ms` is this node's lag. */
	if (seq >= progress->goal_seq) {
		progress->goal_seq = leader_seq(progress);
		progress->goal_ms = now_ms;
		progress->former_late_ms = late_ms;
	}
	progress->late_ms = now_ms - progress->goal_ms;
	ary_mutex_unlock(&cluster->lock);
	return true;
}

/* On a follower: returns the stall that the current leader has reported. A former leader's report
 * stays until the next one comes, but its stall has ended with its term. */
static enum ary_cluster_stall reported_stall_locked(const struct ary_cluster *cluster)
	ARY_REQUIRES(&cluster->lock)
{
	const struct ary_progress *progress = &cluster->progress;

	return progress->leader == cluster->view.leader ? progress->stall : ARY_STALL_NONE;
}

/* Fills OUT with the match index of PEER, and whether it lags or has a full disk, as far as this
 * node knows. */
static void add_progress_locked(const struct ary_cluster *cluster, size_t peer,
				struct ary_cluster_member *out) ARY_REQUIRES(&cluster->lock)
{
	const struct ary_progress *progress = &cluster->progress;
	const struct ary_view *view = &cluster->view;
	size_t position = find_member(progress, view->ids[peer]);

	out->is_full = (view->full >> peer & 1) != 0;
	if (view->is_leader) {
		out->seq = view->match_seqs[peer];
		out->skipped = view->skipped[peer];
		out->is_lagging = (view->lagging >> peer & 1) != 0;
	} else if (position < ARY_MEMBERS_MAX) {
		out->seq = progress->seqs[position];
		out->skipped = progress->skipped[position];
		out->is_lagging = progress->are_lagging[position] && view->leader != 0;
		if (peer != cluster->options.peers.self)
			out->is_full = progress->are_full[position] ||
				       (view->ids[peer] == view->leader &&
					reported_stall_locked(cluster) == ARY_STALL_LEADER_FULL);
	}
}

/* Whether compaction need not spare the entries that PEER lacks: PEER is about to get a copy from
 * this node, or is down and is being replaced by the member that gets the copy. */
static bool is_unspared_locked(const struct ary_cluster *cluster, size_t peer)
	ARY_REQUIRES(&cluster->lock)
{
	uint64_t id = cluster->view.ids[peer];

	if (cluster->unspared_id == 0 || id == 0)
		return false;
	const struct ary_member *receiver =
		ary_members_find(ary_raft_members(cluster->raft), cluster->unspared_id);
	return id == cluster->unspared_id || (receiver != NULL && receiver->replaces == id &&
					      !ary_peers_has_incoming(cluster->peers, peer));
}

void ary_cluster_advance_replicated_seq(struct ary_cluster *cluster)
{
	struct ary_store *store = atomic_load(&cluster->store);

	ary_mutex_lock(&cluster->lock);
	uint64_t seq = cluster->view.committed;
	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
		/* A node that is replaced at its own address is not a member for a moment. */
		bool is_member = cluster->view.ids[peer] != 0 ||
				 ary_membership_is_adding(&cluster->membership, peer);

		if (!is_member || peer == cluster->options.peers.self)
			continue;
		struct ary_cluster_member member = {.seq = 0};
		add_progress_locked(cluster, peer, &member);
		/* A full member may never reach the deletes that would make room for it. Its way
		 * out is a copy. One of an older version begins that only when the log is gone. */
		bool needs_copy = member.is_full &&
				  cluster->by_peer[peer].hello.protocol < ARY_PROTOCOL_ROOM;
		if (!needs_copy && !is_unspared_locked(cluster, peer))
			seq = ary_min_u64(seq, member.seq);
	}
	ary_mutex_unlock(&cluster->lock);
	if (seq > ary_raft_log_replicated_seq(store))
		ary_raft_log_set_replicated_seq(store, seq);
}

/* Whether the node at PEER has another id than the member at that address. A node draws a new id if
 * its directory is empty, or if it may have lost acknowledged entries. */
static bool has_lost_data_locked(const struct ary_cluster *cluster, size_t peer)
	ARY_REQUIRES(&cluster->lock)
{
	const struct ary_hello *hello = &cluster->by_peer[peer].hello;
	uint64_t id = cluster->view.ids[peer];

	if (peer != cluster->options.peers.self)
		return id != 0 && hello->is_known && id != hello->id;
	/* While this node has no store, it does not know the member id for its own address. Take
	 * that id from the HELLO frames of the peers. */
	for (size_t other = 0; id == 0 && other < ARY_PEERS_MAX; other++)
		id = cluster->by_peer[other].hello.known_as;
	return id != 0 && id != cluster->node.id;
}

void ary_cluster_broadcast_copy_progress(struct ary_cluster *cluster,
					 struct ary_copy_progress progress)
{
	const uint64_t numbers[] = {progress.bytes, progress.total_bytes, progress.outdated,
				    progress.stop};
	struct ary_buf frame = {0};
	bool fits = ary_wire_put_numbers(&frame, ARY_FRAME_COPY_PROGRESS, numbers, 4);

	ary_mutex_lock(&cluster->lock);
	cluster->copied = progress;
	ary_mutex_unlock(&cluster->lock);
	for (size_t peer = 0; fits && peer < ary_peers_count(cluster->peers); peer++) {
		if (peer != cluster->options.peers.self)
			(void)ary_peers_send(cluster->peers, peer, ary_buf_view(&frame));
	}
	ary_buf_release(&frame);
}

bool ary_cluster_handle_copy_progress(struct ary_cluster *cluster, size_t from,
				      struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	struct ary_copy_progress progress;

	progress.bytes = ary_wire_number(&wire);
	progress.total_bytes = ary_wire_number(&wire);
	if (wire.is_bad)
		return false;
	/* Version 0.5.0 does not send these numbers, which then read as 0. */
	progress.outdated = ary_wire_number(&wire);
	uint64_t stop = ary_wire_number(&wire);
	progress.stop = stop < ARY_ROOM_STOPS ? (enum ary_room_stop)stop : ARY_ROOM_STOP_DISK;
	ary_mutex_lock(&cluster->lock);
	cluster->by_peer[from].hello.copied = progress;
	ary_mutex_unlock(&cluster->lock);
	return true;
}

/* Fills OUT with whether PEER is copying a store, and how far it is. The HELLO of such a peer
 * states no cluster, unless the peer has found damage since. It sends the next HELLO when its store
 * is open. */
static void add_copy_locked(const struct ary_cluster *cluster, size_t peer,
			    struct ary_cluster_member *out) ARY_REQUIRES(&cluster->lock)
{
	const struct ary_hello *hello = &cluster->by_peer[peer].hello;
	bool is_self = peer == cluster->options.peers.self;
	bool has_reported = hello->copied.bytes > 0 || hello->copied.total_bytes > 0;

	if (is_self)
		out->is_copying = cluster->node.is_copying ||
				  cluster->copied.stop != ARY_ROOM_NO_STOP;
	else if (hello->is_known && hello->id == cluster->view.ids[peer])
		out->is_copying = (hello->cluster == 0 || (has_reported && hello->known_as == 0)) &&
				  ary_peers_has_incoming(cluster->peers, peer);
	if (out->is_copying)
		out->copied = is_self ? cluster->copied : hello->copied;
}

/* Fills OUT with the room of PEER, if that node has lately reported it. */
static void add_room_locked(const struct ary_cluster *cluster, size_t peer,
			    struct ary_cluster_member *out) ARY_REQUIRES(&cluster->lock)
{
	const struct ary_room_report *report = &cluster->by_peer[peer].report;
	const struct ary_room *room = &report->room;

	if (report->id == 0 || report->id != cluster->view.ids[peer] ||
	    ary_cluster_now_ms(cluster) > report->received_ms + ary_cluster_silent_ms_max(cluster))
		return;
	out->room = (struct ary_member_room){
		.is_known = true,
		.disk_bytes = room->value_bytes,
		.memory_bytes = room->keys_bytes_max == UINT64_MAX
					? UINT64_MAX
					: ary_less_u64(room->keys_bytes_max, room->keys_bytes),
		.stop = room->stop,
	};
}

/* On the leader: whether the member PEER is copying a store, or answers and takes entries. */
static bool is_awaited_locked(const struct ary_cluster *cluster, size_t peer, uint64_t now_ms)
	ARY_REQUIRES(&cluster->lock)
{
	const struct ary_follower_reply *reply = &cluster->by_peer[peer].reply;
	struct ary_cluster_member member = {.is_copying = false};

	add_copy_locked(cluster, peer, &member);
	bool has_stopped = reply->is_full ||
			   cluster->by_peer[peer].report.room.stop != ARY_ROOM_NO_STOP;
	return (member.is_copying && member.copied.stop == ARY_ROOM_NO_STOP) ||
	       (reply->heard_ms != 0 && !has_stopped &&
		now_ms < reply->heard_ms + ARY_AWAITED_SILENCE_MS_MAX);
}

void ary_cluster_update_awaited_seq(struct ary_cluster *cluster, uint64_t now_ms)
{
	const struct ary_view *view = &cluster->view;
	uint64_t seq = UINT64_MAX;

	if (now_ms < cluster->awaited_due_ms)
		return;
	cluster->awaited_due_ms = now_ms + ARY_REPORT_MS;
	ary_mutex_lock(&cluster->lock);
	for (size_t peer = 0; view->is_leader && peer < ARY_PEERS_MAX; peer++) {
		if (view->ids[peer] != 0 && peer != cluster->options.peers.self &&
		    is_awaited_locked(cluster, peer, now_ms))
			seq = ary_min_u64(seq, view->match_seqs[peer]);
	}
	ary_mutex_unlock(&cluster->lock);
	ary_raft_log_set_awaited_seq(atomic_load(&cluster->store), seq);
}

/* Appends PEER to the members of OUT. */
static void add_member_locked(struct ary_cluster *cluster, size_t peer,
			      struct ary_cluster_state *out) ARY_REQUIRES(&cluster->lock)
{
	struct ary_cluster_member *member = &out->members[out->count];
	const struct ary_view *view = &cluster->view;
	uint64_t id = view->ids[peer];

	/* Under the lock, because the index of a former member is reused. */
	snprintf(member->address, sizeof(member->address), "%s",
		 ary_peers_name(cluster->peers, peer));
	member->is_voter = (view->voters >> peer & 1) != 0;
	member->is_learner = (view->learners >> peer & 1) != 0;
	member->has_lost_data = has_lost_data_locked(cluster, peer);
	/* If the member has lost its data, the leader's match index for it is stale. */
	if (!member->has_lost_data)
		add_progress_locked(cluster, peer, member);
	add_copy_locked(cluster, peer, member);
	add_room_locked(cluster, peer, member);
	snprintf(member->version, sizeof(member->version), "%s",
		 peer == cluster->options.peers.self ? cluster->options.version
						     : cluster->by_peer[peer].hello.version);
	member->knows_placement = peer == cluster->options.peers.self ||
				  cluster->by_peer[peer].hello.format >=
					  ARY_FORMAT_VERSION_REPLICATED_SHARDED;
	member->has_clock = (cluster->clocks.known >> peer & 1) != 0;
	member->ahead_ms = ary_clock_skew_ahead_ms(cluster, peer);
	if (peer == cluster->options.peers.self) {
		out->self = out->count;
		if (member->seq < out->seq)
			member->seq = out->seq;
	}
	if (id != 0 && id == view->leader)
		out->leader = out->count;
	out->count++;
}

/* Whether the leader in the view may have been deposed. Only the commit thread updates the view,
 * and it may be waiting for the disk. A hung leader sends no heartbeats, so it keeps its office
 * only as the single voter. */
static bool is_view_stale_locked(const struct ary_cluster *cluster, bool is_hung)
	ARY_REQUIRES(&cluster->lock)
{
	const struct ary_view *view = &cluster->view;
	bool has_successor = atomic_load(&cluster->heard_term) > view->term;

	if (view->is_leader)
		return has_successor || (is_hung && view->voter_count > 1);
	return has_successor && is_hung;
}

void ary_cluster_describe(struct ary_cluster *cluster, struct ary_cluster_state *out)
{
	const struct ary_progress *progress = &cluster->progress;
	uint64_t now_ms = ary_monotonic_ms(cluster->options.env);
	struct ary_store *store = ary_cluster_enter(cluster);
	enum ary_cluster_stall own = store != NULL ? find_stall(cluster, now_ms) : ARY_STALL_NONE;
	bool is_hung = store != NULL && ary_store_is_hung(store);
	size_t member_peers[ARY_MEMBERS_MAX] = {0};

	*out = (struct ary_cluster_state){
		.self = SIZE_MAX,
		.leader = SIZE_MAX,
		.seq = store != NULL ? ary_visibility_seq(store) : 0,
		.forwarded = ary_forwards_count(&cluster->forwards),
	};
	if (store != NULL)
		ary_cluster_leave(cluster);
	ary_mutex_lock(&cluster->lock);
	out->term = cluster->view.term;
	out->is_copying = cluster->node.is_copying;
	out->is_forming = cluster->node.cluster == 0 && !out->is_copying;
	out->is_removed = cluster->is_removed;
	out->stall = cluster->view.is_leader ? own : reported_stall_locked(cluster);
	out->is_catching_up = !cluster->view.is_leader &&
			      out->seq < atomic_load(&cluster->missed_seq);
	out->elections = cluster->elections;
	if (!cluster->view.is_leader)
		out->lag_ms = lag_ms(progress, out->seq, now_ms);
	/* Until the members are known, list the nodes of --peers. */
	bool is_known = store != NULL && cluster->view.term != 0;
	for (size_t peer = 0; peer < ARY_PEERS_MAX && out->count < ARY_MEMBERS_MAX; peer++) {
		if (is_known ? cluster->view.ids[peer] == 0 : peer >= cluster->options.peers.count)
			continue;
		member_peers[out->count] = peer;
		add_member_locked(cluster, peer, out);
	}
	if (is_view_stale_locked(cluster, is_hung))
		out->leader = SIZE_MAX;
	ary_mutex_unlock(&cluster->lock);
	for (size_t i = 0; i < out->count; i++)
		out->members[i].is_connected =
			i == out->self || ary_peers_is_connected(cluster->peers, member_peers[i]);
}

bool ary_cluster_is_cut_off(struct ary_cluster *cluster)
{
	const struct ary_view *view = &cluster->view;
	size_t self = cluster->options.peers.self;
	uint64_t limit_ms = ary_max_u64(ARY_CUT_OFF_ELECTIONS * atomic_load(&cluster->election_ms),
					ARY_CUT_OFF_MS_MIN);
	struct ary_store *store = ary_cluster_enter(cluster);

	if (store == NULL)
		return false;
	uint64_t seq = ary_visibility_seq(store);
	bool is_hung = ary_store_is_hung(store);
	ary_cluster_leave(cluster);
	ary_mutex_lock(&cluster->lock);
	uint64_t now_ms = ary_cluster_now_ms(cluster);
	uint64_t cut_off_ms = 0;
	if (view->leader == 0)
		cut_off_ms = now_ms - view->led_ms;
	else if (is_hung || (view->full >> self & 1) != 0 ||
		 cluster->by_peer[self].report.room.stop != ARY_ROOM_NO_STOP)
		cut_off_ms = lag_ms(&cluster->progress, seq, now_ms);
	/* A hung commit thread cannot update the view, so only silence shows a lost leader. */
	if (is_hung && !(view->is_leader && view->voter_count == 1)) {
		uint64_t heard_ms = ary_max_u64(view->led_ms, cluster->progress.received_ms);

		cut_off_ms = ary_max_u64(cut_off_ms, now_ms - heard_ms);
	}
	ary_mutex_unlock(&cluster->lock);
	return cut_off_ms >= limit_ms;
}
