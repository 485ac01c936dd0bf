/* SPDX-License-Identifier: MIT */
/* Bootstrap and join: how nodes form a cluster, and how a node gets the store.
 *
 * A new cluster forms only when all nodes of --peers are running. The node that has data bootstraps
 * it (the *founder*); if none has data, the first node of the list does. The other nodes copy the
 * founder's segments (snapshot install). So does a member that has fallen too far behind. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/hash.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "log/filename.h"
#include "log/segment.h"
#include "store/core/log_cursor.h"
#include "store/datadir/inventory.h"
#include "store/feed/store_id.h"

enum {
	/* After this many polls, a node logs what it is waiting for. */
	QUIET_POLLS = 20,
	/* A member that needs a copy asks each peer this often before it accepts one that is not
	 * the leader. See also ARY_COPY_LEADER_ELECTIONS. */
	LEADER_ROUNDS = 2,
	/* A node that cannot join stays up for this many polls before it exits, so that its peers
	 * get its HELLO and report the problem too. */
	LINGER_POLLS = 10,
};

/* ---- HELLO frames ---- */

uint64_t ary_cluster_hash_peers(const struct ary_peers_options *peers)
{
	uint64_t hash = 1;

	for (size_t i = 0; i < peers->count; i++) {
		const char *name = peers->names[i];

		hash = hash << 7 ^ hash >> 57 ^ ary_crc32c((const uint8_t *)name, strlen(name));
	}
	return hash;
}

bool ary_cluster_put_hello(void *context, size_t to, struct ary_buf *out)
{
	struct ary_cluster *cluster = context;

	ary_mutex_lock(&cluster->lock);
	const struct ary_node node = cluster->node;
	bool has_data = cluster->has_data && !node.is_copying;
	uint64_t known_as = cluster->view.ids[to];
	uint64_t committed = cluster->view.committed;
	ary_mutex_unlock(&cluster->lock);
	/* While its copy of the store is incomplete, a node claims to have no cluster and no data,
	 * so that no peer copies from it. */
	return ary_wire_put_number(out, node.id) &&
	       ary_wire_put_number(out, node.is_copying ? 0 : node.cluster) &&
	       ary_wire_put_number(out, has_data ? 1 : 0) &&
	       ary_wire_put_number(out, cluster->peers_hash) &&
	       ary_wire_put_number(out, known_as) && ary_wire_put_number(out, node.lost_id) &&
	       ary_wire_put_text(out, ary_bytes_of(cluster->options.version)) &&
	       ary_wire_put_number(out, committed) &&
	       ary_wire_put_number(out, ARY_FORMAT_VERSION_MAX) &&
	       ary_wire_put_number(out, ARY_WRITE_UPDATE) &&
	       ary_wire_put_number(out, ARY_PROTOCOL_LATEST) &&
	       ary_wire_put_text(out, ary_bytes_of(ary_peers_name(cluster->peers, to)));
}

/* Parses what ary_cluster_put_hello has written. *DIALLED_OUT borrows from BODY. False: BODY is
 * malformed. */
static bool read_hello(struct ary_bytes body, struct ary_hello *out, struct ary_bytes *dialled_out)
{
	struct ary_wire wire = {.rest = body};

	*out = (struct ary_hello){.is_known = true};
	/* Assignments, because C does not define the order of evaluation in an initializer. */
	out->id = ary_wire_number(&wire);
	out->cluster = ary_wire_number(&wire);
	out->has_data = ary_wire_number(&wire) != 0;
	out->peers_hash = ary_wire_number(&wire);
	out->known_as = ary_wire_number(&wire);
	bool is_good = !wire.is_bad;
	/* Version 0.1.0 does not send the following fields. */
	out->lost_id = ary_wire_number(&wire);
	struct ary_bytes version = ary_wire_text(&wire);
	out->committed = ary_wire_number(&wire);
	out->format = ary_wire_number(&wire);
	out->last_op = ary_wire_number(&wire);
	out->protocol = ary_wire_number(&wire);
	*dialled_out = ary_wire_text(&wire);
	/* The version is shown to users, so it must be plain text. */
	if (version.size >= sizeof(out->version) || !ary_record_type_valid(version))
		version.size = 0;
	if (version.size > 0)
		memcpy(out->version, version.data, version.size);
	out->version[version.size] = '\0';
	return is_good;
}

struct ary_bytes ary_cluster_read_dialled(struct ary_bytes body, bool is_copy)
{
	struct ary_bytes dialled;
	struct ary_hello hello;

	if (is_copy)
		return ary_cluster_read_copy_dialled(body);
	(void)read_hello(body, &hello, &dialled);
	return dialled;
}

/* A node that is still joining accepts a member of any cluster as a peer, even one that is not in
 * --peers. The cluster may have gained members since that list was written. */
bool ary_cluster_admit_peer(void *context, struct ary_bytes body)
{
	struct ary_cluster *cluster = context;
	struct ary_bytes dialled;
	struct ary_hello hello;

	ary_mutex_lock(&cluster->lock);
	bool joins = cluster->node.cluster == 0 || cluster->node.is_copying;
	uint64_t own = cluster->node.cluster;
	ary_mutex_unlock(&cluster->lock);
	/* Admit an unknown member of our own cluster, too. It may have been added while this node
	 * was down, and may be the leader by now. */
	return read_hello(body, &hello, &dialled) && hello.cluster != 0 &&
	       (joins || hello.cluster == own);
}

bool ary_cluster_handle_hello(struct ary_cluster *cluster, size_t from, struct ary_bytes body)
{
	struct ary_bytes dialled;
	struct ary_hello hello;

	if (!read_hello(body, &hello, &dialled))
		return false;
	ary_mutex_lock(&cluster->lock);
	uint64_t own = cluster->node.cluster;
	cluster->by_peer[from].hello = hello;
	ary_cond_broadcast(&cluster->changed);
	ary_mutex_unlock(&cluster->lock);
	if (own == 0 || hello.cluster == 0 || own == hello.cluster)
		return true;
	ary_diag(ARY_DIAG_ERROR, "other_cluster",
		 "address=%s hint=\"that node belongs to another cluster; empty its directory if "
		 "it is to join this one\"",
		 ary_peers_name(cluster->peers, from));
	return false;
}

enum ary_status ary_cluster_detect_data(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_inventory inventory;
	struct ary_dir *logs;
	enum ary_status status = ary_cluster_open_logs(cluster, &logs, NULL, err);

	if (status != ARY_OK)
		return status;
	status = ary_inventory_load_unchecked(logs, &inventory, err);
	if (status == ARY_OK) {
		cluster->has_data = inventory.bytes > 0;
		ary_inventory_release(&inventory);
	}
	ary_dir_close(logs);
	return status;
}

/* ---- Bootstrap ---- */

/* A summary of the HELLOs of all connected peers. */
struct census {
	size_t known;	   /* how many nodes are known, this one included */
	size_t with_data;  /* a peer that has data; SIZE_MAX: none */
	size_t also_data;  /* a second peer that has data; SIZE_MAX: none */
	size_t member;	   /* a peer that belongs to a cluster; SIZE_MAX: none */
	size_t other_list; /* a peer with another --peers list; SIZE_MAX: none */
};

static void count_data(struct census *census, size_t peer)
{
	if (census->with_data == SIZE_MAX)
		census->with_data = peer;
	else
		census->also_data = peer;
}

static bool has_hello_locked(const struct ary_cluster *cluster, size_t peer)
	ARY_REQUIRES(&cluster->lock)
{
	return cluster->by_peer[peer].hello.is_known &&
	       ary_peers_has_incoming(cluster->peers, peer);
}

static struct census take_census_locked(const struct ary_cluster *cluster)
	ARY_REQUIRES(&cluster->lock)
{
	const struct ary_peers_options *peers = &cluster->options.peers;
	size_t count = ary_peers_count(cluster->peers);
	struct census census = {.with_data = SIZE_MAX,
				.also_data = SIZE_MAX,
				.member = SIZE_MAX,
				.other_list = SIZE_MAX};

	for (size_t peer = 0; peer < count; peer++) {
		const struct ary_hello *hello = &cluster->by_peer[peer].hello;
		bool is_self = peer == peers->self;

		/* Ignore the HELLO of a disconnected peer: it may come back with other data. */
		if (!is_self && !has_hello_locked(cluster, peer))
			continue;
		census.known++;
		if (is_self ? cluster->has_data && !cluster->node.is_copying : hello->has_data)
			count_data(&census, peer);
		/* Prefer a member that already knows this node's id. */
		if (!is_self && hello->cluster != 0 &&
		    (census.member == SIZE_MAX || hello->known_as == cluster->node.id))
			census.member = peer;
		if (!is_self && hello->peers_hash != cluster->peers_hash)
			census.other_list = peer;
	}
	return census;
}

/* Makes every node of --peers a voter of the new cluster. */
static void set_initial_members_locked(struct ary_cluster *cluster) ARY_REQUIRES(&cluster->lock)
{
	const struct ary_peers_options *peers = &cluster->options.peers;

	cluster->members.count = peers->count;
	for (size_t peer = 0; peer < peers->count; peer++) {
		struct ary_member member = {
			.id = peer == peers->self ? cluster->node.id
						  : cluster->by_peer[peer].hello.id,
			.role = ARY_MEMBER_VOTER,
		};

		memcpy(member.address, peers->names[peer], sizeof(member.address));
		cluster->members.all[peer] = member;
	}
}

/* Whether this node has data of its own, which a copy of the cluster's store would destroy. */
static bool has_own_data_locked(const struct ary_cluster *cluster) ARY_REQUIRES(&cluster->lock)
{
	return cluster->has_data && cluster->node.cluster == 0 && !cluster->node.is_copying;
}

/* Fails with INVALID if CENSUS, the summary of the peers' HELLO frames, shows that this node can
 * neither bootstrap nor join a cluster. Fails with CANCELLED after ary_cluster_cancel. */
static enum ary_status check_census_locked(const struct ary_cluster *cluster,
					   const struct census *census, struct ary_error *err)
	ARY_REQUIRES(&cluster->lock)
{
	if (cluster->is_cancelled)
		return ary_fail(err, ARY_CANCELLED, "stopped while waiting for the other nodes");
	/* If this node already belongs to a cluster, there is nothing to check. It only waits for a
	 * peer from which it can copy the store. */
	if (cluster->node.cluster != 0)
		return ARY_OK;
	if (census->member != SIZE_MAX && has_own_data_locked(cluster))
		return ary_fail(
			err, ARY_INVALID,
			"this node has data of its own, and %s belongs to a cluster already; empty "
			"this node's directory, so that it can copy the cluster's data",
			ary_peers_name(cluster->peers, census->member));
	if (census->member != SIZE_MAX)
		return ARY_OK;
	if (census->other_list != SIZE_MAX)
		return ary_fail(err, ARY_INVALID,
				"%s was started with another list of --peers; it must be the same "
				"everywhere",
				ary_peers_name(cluster->peers, census->other_list));
	if (census->also_data != SIZE_MAX)
		return ary_fail(err, ARY_INVALID,
				"both %s and %s have data; a cluster can begin with one of them "
				"only, so empty the directory of the other one",
				ary_peers_name(cluster->peers, census->with_data),
				ary_peers_name(cluster->peers, census->also_data));
	return ARY_OK;
}

/* Returns the peer to copy the store from, or this node's own index if it is to bootstrap the
 * cluster. SIZE_MAX: not known yet. */
static size_t find_source_locked(const struct ary_cluster *cluster, const struct census *census)
	ARY_REQUIRES(&cluster->lock)
{
	const struct ary_peers_options *peers = &cluster->options.peers;

	if (census->member != SIZE_MAX)
		return cluster->by_peer[census->member].hello.known_as == cluster->node.id
			       ? census->member
			       : SIZE_MAX;
	/* Only the node that bootstraps the cluster (the founder) proceeds. The other nodes wait
	 * until the founder's HELLO states a cluster id. */
	size_t founder = census->with_data != SIZE_MAX ? census->with_data : 0;
	bool bootstraps = founder == peers->self && census->known == peers->count &&
			  cluster->node.cluster == 0;
	return bootstraps ? founder : SIZE_MAX;
}

/* Logs which nodes of --peers have sent no HELLO yet. */
static void report_missing_locked(const struct ary_cluster *cluster) ARY_REQUIRES(&cluster->lock)
{
	const struct ary_peers_options *peers = &cluster->options.peers;

	for (size_t peer = 0; peer < peers->count; peer++) {
		if (peer != peers->self && !has_hello_locked(cluster, peer))
			ary_diag(ARY_DIAG_INFO, "waiting_for_machine",
				 "address=%s hint=\"a new cluster needs all nodes of --peers\"",
				 peers->names[peer]);
	}
}

/* Logs that this node is not a member of the cluster to which peer MEMBER belongs. The log message
 * names the command that adds this node. */
static void report_not_member_locked(const struct ary_cluster *cluster, size_t member)
	ARY_REQUIRES(&cluster->lock)
{
	const char *self = cluster->options.peers.names[cluster->options.peers.self];

	if (cluster->by_peer[member].hello.known_as != 0)
		ary_diag(ARY_DIAG_WARN, "not_a_member",
			 "hint=\"the member at this address had other data; if that is lost, run "
			 "'aryavarth cluster replace %s %s'\"",
			 self, self);
	else
		ary_diag(ARY_DIAG_WARN, "not_a_member", "hint=\"run 'aryavarth cluster add %s'\"",
			 self);
}

/* Forgets the admitted peers that have disconnected. A node may wait for a long time, while members
 * come and go. The first ARY_MEMBERS_MAX stay: such a peer may come back without its data, and
 * would not be admitted again. Releases the lock meanwhile. */
static void forget_departed_locked(struct ary_cluster *cluster) ARY_REQUIRES(&cluster->lock)
{
	struct ary_peers *peers = cluster->peers;
	size_t first = cluster->options.peers.count + ARY_MEMBERS_MAX;

	for (size_t peer = first; peer < ary_peers_count(peers); peer++) {
		if (cluster->view.ids[peer] != 0)
			continue;
		ary_mutex_unlock(&cluster->lock);
		ary_peers_pause(peers, peer, !ary_peers_has_incoming(peers, peer));
		ary_peers_forget(peers, peer);
		ary_mutex_lock(&cluster->lock);
	}
}

/* Waits until this node knows where its store comes from. On OK, *FROM_OUT is the peer to copy
 * from. It is this node's own index if the node has its store already, or bootstraps the
 * cluster. */
static enum ary_status await_cluster(struct ary_cluster *cluster, size_t *from_out,
				     struct ary_error *err)
{
	size_t self = cluster->options.peers.self;
	enum ary_status status = ARY_OK;
	unsigned polls = 0;

	ary_mutex_lock(&cluster->lock);
	bool is_member = cluster->node.cluster != 0 && !cluster->node.is_copying &&
			 cluster->surviving_tail.first == 0;
	if (is_member && !cluster->has_data)
		status = ary_fail(err, ARY_CORRUPT,
				  "%s/%s is empty, but this node is a member of a cluster, and has "
				  "had data; put the segments back",
				  cluster->options.path, ARY_FILENAME_LOGS);
	*from_out = is_member ? self : SIZE_MAX;
	while (status == ARY_OK && *from_out == SIZE_MAX) {
		struct census census = take_census_locked(cluster);

		status = check_census_locked(cluster, &census, err);
		if (status == ARY_OK)
			*from_out = find_source_locked(cluster, &census);
		if (status != ARY_OK || *from_out != SIZE_MAX)
			continue;
		if (++polls == QUIET_POLLS && census.member == SIZE_MAX)
			report_missing_locked(cluster);
		else if (polls == QUIET_POLLS)
			report_not_member_locked(cluster, census.member);
		(void)ary_cond_wait_ms(&cluster->changed, &cluster->lock, ARY_JOIN_POLL_MS);
		forget_departed_locked(cluster);
	}
	/* Stay up briefly, so that the peers get our HELLO and report the problem, too. */
	for (unsigned i = 0; status == ARY_INVALID && i < LINGER_POLLS; i++)
		(void)ary_cond_wait_ms(&cluster->changed, &cluster->lock, ARY_JOIN_POLL_MS);
	if (status == ARY_OK && !is_member && *from_out == self)
		set_initial_members_locked(cluster);
	ary_mutex_unlock(&cluster->lock);
	return status;
}

void ary_cluster_cancel(struct ary_cluster *cluster)
{
	ary_mutex_lock(&cluster->lock);
	cluster->is_cancelled = true;
	if (cluster->copy_link != NULL)
		ary_link_shutdown(cluster->copy_link);
	ary_cond_broadcast(&cluster->changed);
	ary_mutex_unlock(&cluster->lock);
}

/* ---- Joining ---- */

/* Returns the next peer after FROM that belongs to a cluster, round-robin. */
static size_t next_member(struct ary_cluster *cluster, size_t from)
{
	size_t count = ary_peers_count(cluster->peers);

	ary_mutex_lock(&cluster->lock);
	for (size_t i = 1; i <= count; i++) {
		size_t peer = (from + i) % count;

		if (cluster->by_peer[peer].hello.cluster != 0) {
			from = peer;
			break;
		}
	}
	ary_mutex_unlock(&cluster->lock);
	return from;
}

/* Backs off before the next attempt to copy, so that the peers do not read their segments for this
 * node all the time. False: ary_cluster_cancel was called. */
static bool pause_copy(struct ary_cluster *cluster, uint64_t begun_ms)
{
	uint64_t took_ms = ary_monotonic_ms(cluster->options.env) - begun_ms;
	uint64_t pause_ms =
		ary_min_u64(ary_max_u64(took_ms, ARY_COPY_RETRY_MS), ARY_COPY_RETRY_MS_MAX);

	ary_mutex_lock(&cluster->lock);
	if (!cluster->is_cancelled)
		(void)ary_cond_wait_ms(&cluster->changed, &cluster->lock, pause_ms);
	bool goes_on = !cluster->is_cancelled;
	ary_mutex_unlock(&cluster->lock);
	return goes_on;
}

/* If a snapshot install was interrupted, loads `surviving_tail` from the file KEPT, which has this
 * node's saved entries. Otherwise removes that file, because it is obsolete. */
static enum ary_status load_kept_file(struct ary_cluster *cluster, struct ary_error *err)
{
	if (cluster->surviving_tail.first > 0)
		return ARY_OK;
	return cluster->node.is_copying
		       ? ary_kept_file_find(cluster->root, &cluster->surviving_tail, err)
		       : ary_kept_file_remove(cluster->root, err);
}

/* Each node has other segments, so a copy resumes only with its sender. Returns whether the next
 * attempt is reserved for that node, and sets *SOURCE_OUT to its peer index; SIZE_MAX: unknown.
 * *SINCE_MS is since when another member could have sent the store; 0: none could. */
static bool should_resume(struct ary_cluster *cluster, uint64_t *since_ms, size_t *source_out)
{
	uint64_t now_ms = ary_monotonic_ms(cluster->options.env);
	bool has_other = false;

	*source_out = SIZE_MAX;
	if (cluster->node.source_id == 0)
		return false;
	ary_mutex_lock(&cluster->lock);
	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++) {
		if (cluster->by_peer[peer].hello.id == cluster->node.source_id)
			*source_out = peer;
		else if (cluster->by_peer[peer].hello.cluster != 0 &&
			 has_hello_locked(cluster, peer))
			has_other = true;
	}
	ary_mutex_unlock(&cluster->lock);
	if (!has_other || *since_ms == 0)
		*since_ms = has_other ? now_ms : 0;
	return !has_other || now_ms < *since_ms + ARY_COPY_RESUME_MS_MAX;
}

/* Copies the store, and retries until that works. Begins with peer FROM, unless a copy resumes. */
static enum ary_status copy_store(struct ary_cluster *cluster, size_t from, struct ary_error *err)
{
	/* Copy the store from the leader if possible, because a follower may itself be far behind.
	 * If no leader appears in time, also copy from a follower, where that is safe (see
	 * ary_cluster_serve_copy). */
	uint64_t leader_only_end_ms = ary_monotonic_ms(cluster->options.env) +
				      ARY_COPY_LEADER_ELECTIONS * cluster->options.election_ms;
	uint64_t begun_ms, waiting_since_ms = 0;
	size_t attempts = 0;
	bool is_reported = false;

	do {
		size_t source;
		bool has_advanced;
		bool resumes = should_resume(cluster, &waiting_since_ms, &source);

		begun_ms = ary_monotonic_ms(cluster->options.env);
		if (resumes && source == SIZE_MAX)
			continue;
		from = resumes ? source : from;
		bool wants_leader = !resumes &&
				    (attempts++ < LEADER_ROUNDS * ary_peers_count(cluster->peers) ||
				     begun_ms < leader_only_end_ms);
		if (ary_cluster_copy_from(cluster, from, wants_leader, &has_advanced, err) ==
		    ARY_OK) {
			cluster->copied_from = from;
			return ARY_OK;
		}
		/* Retry if there is no leader yet or the network broke. A full disk, or a locked or
		 * changed directory, needs an operator. TOO_LARGE has been logged. */
		if (!is_reported && err->status != ARY_TOO_LARGE) {
			ary_diag_failure(ARY_DIAG_WARN, "copy_failed", err);
			is_reported = true;
		}
		if (err->status == ARY_LOCKED || err->status == ARY_NO_SPACE ||
		    err->status == ARY_INVALID)
			return err->status;
		if (has_advanced && err->status == ARY_IO)
			waiting_since_ms = 0;
		from = next_member(cluster, from);
	} while (pause_copy(cluster, begun_ms));
	return ary_fail(err, ARY_CANCELLED, "stopped while copying the store");
}

enum ary_status ary_cluster_join(struct ary_cluster *cluster, struct ary_error *err)
{
	size_t self = cluster->options.peers.self;
	size_t from = self;
	enum ary_status status = load_kept_file(cluster, err);

	if (status == ARY_OK)
		status = await_cluster(cluster, &from, err);
	if (status != ARY_OK)
		return status;
	if (from == self) {
		cluster->copied_from = self;
		return ARY_OK;
	}
	/* The store that was last copied from peer FROM could not be opened. That peer may be
	 * damaged too, so try another. */
	if (from == cluster->copied_from)
		from = next_member(cluster, from);
	return copy_store(cluster, from, err);
}

enum ary_status ary_cluster_bootstrap(struct ary_cluster *cluster, struct ary_store *store,
				      struct ary_error *err)
{
	struct ary_node node = cluster->node;

	enum ary_status status = ary_cluster_check_node(cluster, err);
	if (status != ARY_OK || node.cluster != 0)
		return status;
	/* The store ID becomes the cluster's id, so that incremental backups of the store can
	 * resume from the cluster. */
	node.cluster = ary_store_id(store, NULL);
	node.store_id = 0;
	if (node.cluster == 0)
		status = ary_node_random_id(cluster->options.env, &node.cluster, err);
	if (status == ARY_OK)
		status = ary_cluster_set_node(cluster, &node, err);
	if (status == ARY_OK)
		ary_store_id_set(store, node.cluster);
	return status;
}
