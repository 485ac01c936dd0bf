/* SPDX-License-Identifier: MIT */
/* What all threads ask about this node and its peers. This is the lowest file of the folder: it
 * calls none of the others. */
#include <string.h>

#include "base/check.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/invariants.h"
#include "cluster/timeouts.h"
#include "store/space/admission.h"
#include "store/update/update.h"

uint64_t ary_cluster_id_at_locked(const struct ary_cluster *cluster, size_t peer)
{
	const struct ary_hello *hello = &cluster->by_peer[peer].hello;

	if (peer == cluster->options.peers.self)
		return cluster->node.id;
	return hello->cluster != 0 && hello->cluster == cluster->node.cluster ? hello->id : 0;
}

uint64_t ary_cluster_id_at(struct ary_cluster *cluster, size_t peer)
{
	ary_mutex_lock(&cluster->lock);
	uint64_t id = ary_cluster_id_at_locked(cluster, peer);
	ary_mutex_unlock(&cluster->lock);
	return id;
}

size_t ary_cluster_peer_of(struct ary_cluster *cluster, uint64_t id)
{
	size_t peer = 0;

	if (id == 0)
		return SIZE_MAX;
	ary_mutex_lock(&cluster->lock);
	while (peer < ARY_PEERS_MAX && ary_cluster_id_at_locked(cluster, peer) != id)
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
	bool computes = cluster->by_peer[peer].hello.last_op >= ARY_WRITE_UPDATE;
	ary_mutex_unlock(&cluster->lock);
	return computes;
}

bool ary_cluster_lacks(struct ary_cluster *cluster, size_t peer, enum ary_protocol protocol)
{
	if (peer == SIZE_MAX)
		return false;
	ary_mutex_lock(&cluster->lock);
	bool lacks = cluster->by_peer[peer].hello.is_known &&
		     cluster->by_peer[peer].hello.protocol < protocol;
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
	if (ary_update_is_of_lock(write->update) &&
	    ary_cluster_lacks(cluster, peer, ARY_PROTOCOL_RENEW))
		return "the leader runs an older version, which cannot tell who holds a lock";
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

void ary_cluster_view(struct ary_cluster *cluster, struct ary_view *out)
{
	ary_mutex_lock(&cluster->lock);
	*out = cluster->view;
	ary_mutex_unlock(&cluster->lock);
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

bool ary_cluster_is_reachable(const struct ary_cluster *cluster, size_t peer)
{
	return peer != SIZE_MAX && ary_peers_is_connected(cluster->peers, peer) &&
	       ary_peers_has_incoming(cluster->peers, peer);
}

bool ary_cluster_is_known_at(struct ary_cluster *cluster, size_t peer)
{
	const struct ary_hello *hello = &cluster->by_peer[peer].hello;

	ary_mutex_lock(&cluster->lock);
	bool is_known = hello->cluster != 0 && hello->cluster == cluster->node.cluster &&
			hello->known_as == cluster->node.id;
	ary_mutex_unlock(&cluster->lock);
	return is_known;
}

bool ary_cluster_can_participate(struct ary_cluster *cluster, size_t peer)
{
	return ary_cluster_is_reachable(cluster, peer) && ary_cluster_is_known_at(cluster, peer);
}

bool ary_cluster_is_disk_full(struct ary_cluster *cluster)
{
	return ary_raft_is_passive(cluster->raft) ||
	       ary_space_ask_cached(atomic_load(&cluster->store)) == ARY_SPACE_FULL ||
	       (cluster->room.stranded_seq != 0 && cluster->room.own.stop == ARY_ROOM_STOP_DISK);
}

uint64_t ary_cluster_silent_ms_max(const struct ary_cluster *cluster)
{
	return ary_max_u64(ARY_SILENT_FOLLOWER_ELECTIONS * atomic_load(&cluster->election_ms),
			   ARY_SILENT_FOLLOWER_MS_MIN);
}

uint64_t ary_cluster_data_timeout_ms(const struct ary_cluster *cluster)
{
	return ary_max_u64(ARY_DATA_TIMEOUT_MS, atomic_load(&cluster->election_ms));
}

bool ary_cluster_delivers_data(struct ary_cluster *cluster, size_t peer)
{
	struct ary_control *control = &cluster->by_peer[peer].control;
	uint64_t bytes = ary_peers_received_bytes(cluster->peers, peer);

	ary_mutex_lock(&cluster->lock);
	uint64_t now_ms = ary_cluster_now_ms(cluster);
	if (bytes != control->data_bytes && bytes > 0)
		control->data_ms = now_ms;
	control->data_bytes = bytes;
	bool delivers = now_ms < control->data_ms + ary_cluster_data_timeout_ms(cluster);
	ary_mutex_unlock(&cluster->lock);
	return delivers;
}

bool ary_cluster_may_wait(const struct ary_cluster *cluster)
{
	uint64_t deadline_ms = atomic_load(&cluster->deadline_ms);

	return !atomic_load(&cluster->is_broken) &&
	       (deadline_ms == 0 || ary_cluster_now_ms(cluster) < deadline_ms);
}

uint64_t ary_cluster_clamp_due_ms(const struct ary_cluster *cluster, uint64_t now_ms,
				  uint64_t due_ms)
{
	uint64_t deadline_ms = atomic_load(&cluster->deadline_ms);

	return deadline_ms > now_ms ? ary_min_u64(due_ms, deadline_ms) : due_ms;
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

enum ary_status ary_cluster_store_vote(void *context, uint64_t term, uint64_t vote,
				       struct ary_error *err)
{
	struct ary_cluster *cluster = context;

	ARY_DCHECK(ary_invariants_may_vote(cluster, term, vote));
	cluster->vote = (struct ary_vote){.term = term, .voted_for = vote};
	enum ary_status status = ary_vote_write(cluster->root, &cluster->vote, err);
	if (status == ARY_OK)
		atomic_store(&cluster->stored_term, term);
	return status;
}
