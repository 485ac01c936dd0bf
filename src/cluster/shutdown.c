/* SPDX-License-Identifier: MIT */
/* Graceful shutdown of a node. Offline commands read a node's directory only up to its commit
 * index. So the nodes catch up before they stop, in whichever order they get their signals:
 * - A follower waits for the leader's commit index, by ReadIndex.
 * - The leader waits until its followers have its commit index, and only then transfers leadership.
 *   The next leader may be stopping too, and then sends them nothing.
 *
 * A former leader then refuses the forwarded writes that still arrive, so that their nodes retry
 * them. If it closed the connections at once, their outcome would be unknown.
 *
 * The catch-up may take --peer-election-ms or 1 s, whichever is longer. The leader also waits
 * for the writes that a slow link still carries. Both waits end at --shutdown-timeout-ms.
 * Otherwise the leader does not wait for followers that are unreachable, already lagging or out
 * of disk space. A paused follower counts as unreachable once it has read nothing from a full
 * connection for 3 s.
 *
 * Without a quorum, a request waits for several election timeouts, which may be minutes. The server
 * cannot stop before each request has ended, so a shutdown sets a deadline for those waits. */
#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "env/thread.h"
#include "store/core/visibility.h"

/* ---- The deadline and the gate ---- */

void ary_cluster_set_deadline(struct ary_cluster *cluster, uint64_t timeout_ms)
{
	struct ary_store *store = ary_cluster_enter(cluster);

	atomic_store(&cluster->deadline_ms, ary_cluster_now_ms(cluster) + timeout_ms);
	if (store == NULL)
		return;
	ary_replicator_wake(store);
	ary_cluster_leave(cluster);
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

/* ---- The leader ---- */

void ary_cluster_advance_catch_up(struct ary_cluster *cluster)
{
	const struct ary_view *view = &cluster->view;
	uint64_t seq = atomic_load(&cluster->catch_up_seq);
	bool is_done = true;

	if (seq == 0 || !view->is_leader)
		return;
	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++) {
		bool is_stuck = ((view->full | view->lagging) >> peer & 1) != 0;

		if (peer == cluster->options.peers.self || view->ids[peer] == 0 || is_stuck ||
		    cluster->by_peer[peer].reply.committed >= seq ||
		    !ary_cluster_can_participate(cluster, peer))
			continue;
		is_done = false;
		/* Log replication is still under way for a follower that lacks entries. */
		if (ary_raft_match_seq(cluster->raft, view->ids[peer]) >= seq)
			ary_cluster_send_commit(cluster, peer);
	}
	if (is_done)
		atomic_store(&cluster->catch_up_seq, 0);
}

static bool is_leading(struct ary_cluster *cluster)
{
	struct ary_view view;

	ary_cluster_view(cluster, &view);
	return view.is_leader;
}

/* Waits until the followers have applied every write that is acknowledged now. Forwarded writes go
 * on meanwhile. This polls, because a follower that disconnects does not wake the commit thread. */
static void await_followers(struct ary_cluster *cluster, struct ary_store *store)
{
	uint64_t timeout_ms = cluster->options.catch_up_ms;
	uint64_t end_ms = ary_monotonic_ms(cluster->options.env) + timeout_ms;

	atomic_store(&cluster->catch_up_seq, ary_visibility_seq(store));
	while (atomic_load(&cluster->catch_up_seq) != 0 && is_leading(cluster) &&
	       ary_monotonic_ms(cluster->options.env) < end_ms) {
		ary_replicator_wake(store);
		ary_thread_sleep(ARY_STOP_POLL_MS);
	}
	if (atomic_exchange(&cluster->catch_up_seq, 0) != 0)
		ary_diag(ARY_DIAG_WARN, "follower_behind",
			 "timeout_ms=%" PRIu64 " hint=\"a follower has not caught up; its "
			 "directory may lack the last writes until it has a leader again\"",
			 timeout_ms);
}

/* Returns when to stop waiting for a leadership transfer: at END_MS, or earlier if no successor is
 * reachable. */
static uint64_t transfer_deadline_ms(const struct ary_cluster *cluster, uint64_t end_ms)
{
	uint64_t no_successor_ms = atomic_load(&cluster->no_successor_ms);

	return no_successor_ms != 0 ? ary_min_u64(end_ms, no_successor_ms + ARY_NO_SUCCESSOR_MS)
				    : end_ms;
}

/* Waits while the running group commit makes progress, at most until END_MS. */
static void await_group(struct ary_cluster *cluster, struct ary_store *store, uint64_t end_ms)
{
	uint64_t seq = ary_visibility_seq(store);

	while (ary_visibility_seq(store) == seq && is_leading(cluster)) {
		uint64_t since_ms = atomic_load(&cluster->uncommitted_ms);

		if (since_ms == 0 ||
		    ary_cluster_now_ms(cluster) >= ary_min_u64(since_ms + ARY_TRANSFER_MS, end_ms))
			return;
		ary_thread_sleep(ARY_STOP_POLL_MS);
	}
}

/* The transfer can begin only after the running group commit, which may last until GROUP_END_MS. */
static void step_down(struct ary_cluster *cluster, struct ary_store *store, uint64_t group_end_ms)
{
	atomic_store(&cluster->no_successor_ms, 0);
	ary_mutex_lock(&cluster->lock);
	bool is_leader = cluster->view.is_leader;
	cluster->is_stepping_down = is_leader;
	ary_mutex_unlock(&cluster->lock);
	ary_replicator_wake(store);
	await_group(cluster, store, group_end_ms);
	uint64_t now_ms = ary_cluster_now_ms(cluster);
	uint64_t end_ms = now_ms + ARY_TRANSFER_MS;
	ary_mutex_lock(&cluster->lock);
	/* The transfer is complete when this node has heard from the new leader. */
	uint64_t due_ms = transfer_deadline_ms(cluster, end_ms);
	while (is_leader && (cluster->view.is_leader || cluster->view.leader == 0) &&
	       now_ms < due_ms) {
		(void)ary_cond_wait_ms(&cluster->changed, &cluster->lock, due_ms - now_ms);
		due_ms = transfer_deadline_ms(cluster, end_ms);
		now_ms = ary_monotonic_ms(cluster->options.env);
	}
	ary_mutex_unlock(&cluster->lock);
}

/* Waits until forwarded writes stop arriving at this former leader, at most until END_MS. */
static void await_forwarded(struct ary_cluster *cluster, uint64_t end_ms)
{
	struct ary_forwards *forwards = &cluster->forwards;
	uint64_t count = atomic_load(&forwards->received);
	uint64_t quiet_ms = 0;

	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++)
		quiet_ms = ary_max_u64(quiet_ms, ARY_STOP_QUIET_RTTS *
							 ary_peers_rtt_ms(cluster->peers, peer));
	uint64_t due_ms = ary_cluster_now_ms(cluster) + quiet_ms;
	do {
		uint64_t before = count;

		ary_thread_sleep(ARY_STOP_POLL_MS);
		count = atomic_load(&forwards->received);
		bool is_active = count != before;
		for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++)
			is_active = is_active || atomic_load(&forwards->held[peer]) > 0;
		if (is_active)
			due_ms = ary_cluster_now_ms(cluster) + quiet_ms + ARY_RETRANSMIT_MS;
	} while (ary_cluster_now_ms(cluster) < ary_min_u64(due_ms, end_ms));
}

void ary_cluster_transfer_leadership(struct ary_cluster *cluster, uint64_t timeout_ms)
{
	uint64_t end_ms = ary_cluster_now_ms(cluster) + timeout_ms;
	struct ary_store *store = ary_cluster_enter(cluster);

	if (store == NULL)
		return;
	if (is_leading(cluster))
		await_followers(cluster, store);
	step_down(cluster, store, end_ms);
	if (!is_leading(cluster))
		await_forwarded(cluster, end_ms);
	ary_cluster_leave(cluster);
}

/* ---- A follower ---- */

/* A ReadIndex read that a follower makes for itself before it stops. It completes when the follower
 * has applied every acknowledged write. */
struct last_read {
	struct ary_read read;
	struct ary_cluster *cluster;
	bool is_done; /* guarded by the cluster's lock */
};

static void end_last_read(struct ary_read *read)
{
	struct last_read *last = read->context;
	struct ary_cluster *cluster = last->cluster;

	ary_mutex_lock(&cluster->lock);
	last->is_done = true;
	ary_cond_broadcast(&cluster->changed);
	ary_mutex_unlock(&cluster->lock);
}

/* Waits at most ARY_STOP_POLL_MS for LAST, the ReadIndex with which this node catches up before a
 * shutdown. Returns whether LAST is done. */
static bool await_last_read(struct last_read *last)
{
	struct ary_cluster *cluster = last->cluster;

	ary_mutex_lock(&cluster->lock);
	if (!last->is_done)
		(void)ary_cond_wait_ms(&cluster->changed, &cluster->lock, ARY_STOP_POLL_MS);
	bool is_done = last->is_done;
	ary_mutex_unlock(&cluster->lock);
	return is_done;
}

/* Whether this node follows a reachable leader, and accepts entries from it. */
static bool is_following(struct ary_cluster *cluster)
{
	ary_mutex_lock(&cluster->lock);
	uint64_t leader =
		cluster->view.is_leader || cluster->node.is_copying ? 0 : cluster->view.leader;
	ary_mutex_unlock(&cluster->lock);
	return ary_cluster_is_reachable(cluster, ary_cluster_peer_of(cluster, leader));
}

void ary_cluster_catch_up(struct ary_cluster *cluster)
{
	struct last_read last = {.read.done = end_last_read, .cluster = cluster};
	uint64_t end_ms = ary_monotonic_ms(cluster->options.env) + cluster->options.catch_up_ms;
	bool is_done = false;

	if (!is_following(cluster))
		return;
	/* A slow client may have used up the deadline of the clients' requests. */
	atomic_store(&cluster->deadline_ms, end_ms);
	last.read.context = &last;
	ary_read_index_begin(&cluster->read_index, &last.read);
	while (!is_done && is_following(cluster) && ary_monotonic_ms(cluster->options.env) < end_ms)
		is_done = await_last_read(&last);
	/* Aborting all reads is safe, because no client waits for a read any more. */
	if (!is_done)
		ary_read_index_abort_all(&cluster->read_index);
	while (!is_done)
		is_done = await_last_read(&last);
}
