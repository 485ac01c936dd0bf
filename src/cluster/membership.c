/* SPDX-License-Identifier: MIT */
#include "cluster/membership.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "cluster/cluster_private.h"
#include "cluster/membership_timeout.h"
#include "cluster/timeouts.h"

struct ary_queued_request {
	STAILQ_ENTRY(ary_queued_request) link;
	struct ary_write *write;
	enum ary_member_op op;
	/* the address of the member that `op` applies to; when adding: of the new node */
	char address[ARY_MEMBER_ADDRESS_BYTES];
	char successor[ARY_MEMBER_ADDRESS_BYTES]; /* for REPLACE: the new node */
	struct ary_membership_timeout timeout;
	uint64_t seq; /* the request is done when this entry is committed; 0: not written yet */
};

void ary_membership_init(struct ary_membership *membership, struct ary_cluster *cluster)
{
	*membership = (struct ary_membership){.cluster = cluster, .adding = SIZE_MAX};
	STAILQ_INIT(&membership->requests);
	ary_mutex_init(&membership->lock);
}

void ary_membership_release(struct ary_membership *membership)
{
	ARY_CHECK(STAILQ_EMPTY(&membership->requests));
	ary_mutex_release(&membership->lock);
}

/* ---- Requests ---- */

static void finish(struct ary_write *write, enum ary_status status)
{
	write->status = status;
	write->seq = 0;
	write->batch_failed = NULL;
	write->done(write);
}

static bool copy_address(struct ary_bytes from, char out[ARY_MEMBER_ADDRESS_BYTES])
{
	if (from.size >= ARY_MEMBER_ADDRESS_BYTES)
		return false;
	if (from.size > 0)
		memcpy(out, from.data, from.size);
	out[from.size] = '\0';
	return true;
}

void ary_membership_begin(struct ary_membership *membership, struct ary_write *write)
{
	struct ary_queued_request *request = ARY_NEW(struct ary_queued_request);
	const struct ary_membership_request *change = write->membership;

	request->write = write;
	request->op = change->op;
	if (change->op == ARY_MEMBER_OPS || !copy_address(change->address, request->address) ||
	    !copy_address(change->successor, request->successor)) {
		free(request);
		finish(write, ary_fail(&write->error, ARY_INVALID, "an address is too long"));
		return;
	}
	bool adds = change->op == ARY_MEMBER_ADD || change->op == ARY_MEMBER_ADD_LEARNER;
	const char *joining = adds ? request->address : request->successor;
	request->timeout.limit_ms = ARY_MEMBER_HELLO_MS + ary_membership_timeout_lookup_ms(joining);
	ary_mutex_lock(&membership->lock);
	STAILQ_INSERT_TAIL(&membership->requests, request, link);
	ary_mutex_unlock(&membership->lock);
	struct ary_store *store = ary_cluster_enter(membership->cluster);
	if (store != NULL) {
		ary_replicator_wake(store);
		ary_cluster_leave(membership->cluster);
	}
	if (atomic_load(&membership->cluster->is_broken))
		ary_membership_abort_all(membership);
}

static struct ary_queued_request *first_of(struct ary_membership *membership)
{
	ary_mutex_lock(&membership->lock);
	struct ary_queued_request *request = STAILQ_FIRST(&membership->requests);
	ary_mutex_unlock(&membership->lock);
	return request;
}

/* Removes the first request from the queue, and returns it owned. NULL: the queue is empty. */
static struct ary_queued_request *take_first(struct ary_membership *membership)
{
	ary_mutex_lock(&membership->lock);
	struct ary_queued_request *request = STAILQ_FIRST(&membership->requests);
	if (request != NULL)
		STAILQ_REMOVE_HEAD(&membership->requests, link);
	ary_mutex_unlock(&membership->lock);
	return request;
}

/* Completes REQUEST (taken) with STATUS. The error text of a failure is already in its write. */
static void finish_request(struct ary_membership *membership, struct ary_queued_request *request,
			   enum ary_status status)
{
	membership->adding = SIZE_MAX;
	finish(request->write, status);
	free(request);
}

static void finish_first(struct ary_membership *membership, enum ary_status status)
{
	finish_request(membership, take_first(membership), status);
}

/* Fails and frees REQUEST, a membership change that this node cannot finish. */
static void give_up(struct ary_membership *membership, struct ary_queued_request *request)
{
	enum ary_status status = ARY_NOT_LEADER;

	/* If the request's configuration entry is already in the log, the outcome is unknown: the
	 * next leader may still commit that entry. */
	if (request->seq != 0)
		status = ary_fail(&request->write->error, ARY_UNCERTAIN,
				  "no quorum acknowledged the membership change in time, or the "
				  "leader has changed; the change may or may not take effect");
	finish_request(membership, request, status);
}

void ary_membership_abort_all(struct ary_membership *membership)
{
	struct ary_queued_request *request;

	while ((request = take_first(membership)) != NULL)
		give_up(membership, request);
}

/* ---- Members ---- */

static struct ary_member *find_at(struct ary_members *members, const char *address)
{
	for (size_t i = 0; i < members->count; i++) {
		if (strcmp(members->all[i].address, address) == 0)
			return &members->all[i];
	}
	return NULL;
}

static void remove_member(struct ary_members *members, const struct ary_member *member)
{
	size_t i = (size_t)(member - members->all);

	memmove(members->all + i, members->all + i + 1,
		(--members->count - i) * sizeof(*members->all));
}

/* Whether MEMBER is reachable under its own id. Another node at the same address does not count. */
static bool is_present(const struct ary_membership *membership, const struct ary_member *member)
{
	struct ary_cluster *cluster = membership->cluster;

	return member->id == cluster->node.id ||
	       ary_cluster_is_reachable(cluster, ary_cluster_peer_of(cluster, member->id));
}

static bool can_participate(const struct ary_membership *membership,
			    const struct ary_member *member)
{
	struct ary_cluster *cluster = membership->cluster;

	return member->id == cluster->node.id ||
	       ary_cluster_can_participate(cluster, ary_cluster_peer_of(cluster, member->id));
}

static bool has_wrong_clock(const struct ary_membership *membership,
			    const struct ary_member *member)
{
	size_t peer = ary_cluster_peer_of(membership->cluster, member->id);

	return peer != SIZE_MAX && (membership->cluster->clocks.wrong >> peer & 1) != 0;
}

/* Whether a quorum of the voters in MEMBERS can take part in Raft right now. */
static bool has_quorum(const struct ary_membership *membership, const struct ary_members *members)
{
	size_t voters = 0;
	size_t present = 0;

	for (size_t i = 0; i < members->count; i++) {
		const struct ary_member *member = &members->all[i];

		if (member->role != ARY_MEMBER_VOTER)
			continue;
		voters++;
		present += can_participate(membership, member);
	}
	return present > voters / 2;
}

/* Appends a configuration entry with MEMBERS to the Raft log. Sets *SEQ_OUT to its seq. */
static enum ary_status propose(struct ary_membership *membership, const struct ary_members *members,
			       uint64_t now_ms, uint64_t *seq_out, struct ary_error *err)
{
	struct ary_raft *raft = membership->cluster->raft;
	const struct ary_members *current = ary_raft_members(raft);
	struct ary_raft_view view;

	/* libraft tracks the progress of members by their position in the list, and rebuilds that
	 * table only if their number changes. So the order must stay the same. */
	for (size_t i = 0; members->count == current->count && i < current->count; i++)
		ARY_CHECK(members->all[i].id == current->all[i].id);
	enum ary_status status = ary_raft_change_members(raft, now_ms, members, err);
	ary_raft_view(raft, &view);
	*seq_out = view.last;
	return status;
}

/* ---- One attempt at a membership request ----
 * Each function of this section returns OK if the request must wait, or if its change was appended
 * to the log. In the second case the request's `seq` is set. Any other status is the answer to the
 * request, and does not affect this node. A failure of Raft or of the log is reported in
 * `raft_status`. */

struct attempt {
	struct ary_membership *membership;
	struct ary_queued_request *request;
	struct ary_members members; /* a copy of the current members, to be edited */
	uint64_t now_ms;
	enum ary_status raft_status;
	struct ary_error *err; /* describes the error if `raft_status` is not OK */
};

static enum ary_status write_change(struct attempt *attempt)
{
	attempt->raft_status = propose(attempt->membership, &attempt->members, attempt->now_ms,
				       &attempt->request->seq, attempt->err);
	attempt->request->timeout =
		(struct ary_membership_timeout){.limit_ms = ARY_QUORUM_TIMEOUT_MS};
	return ARY_OK;
}

/* Connects to the node at ADDRESS, and checks that it may join. Copies that node's HELLO frame to
 * OUT. `out->is_known` is false until the HELLO has arrived. */
static enum ary_status check_new_node(struct attempt *attempt, const char *address,
				      struct ary_hello *out)
{
	struct ary_membership *membership = attempt->membership;
	struct ary_cluster *cluster = membership->cluster;
	struct ary_error *err = &attempt->request->write->error;
	size_t peer;

	enum ary_status status = ary_peers_add(cluster->peers, address, &peer, err);
	/* Wait if no peer index is free: a former member may be about to give one back. */
	if (status != ARY_OK)
		return status == ARY_BUSY && attempt->now_ms < attempt->request->timeout.deadline_ms
			       ? ARY_OK
			       : status;
	membership->adding = peer;
	bool is_reachable = ary_cluster_is_reachable(cluster, peer);
	ary_mutex_lock(&cluster->lock);
	*out = cluster->by_peer[peer].hello;
	uint64_t own = cluster->node.cluster;
	ary_mutex_unlock(&cluster->lock);
	out->is_known = out->is_known && is_reachable;
	/* Wait for the new node's HELLO until the deadline. A node that belongs to another cluster
	 * may send a HELLO only while it starts, so adding such a node may also fail with this
	 * timeout. */
	if (!out->is_known)
		return attempt->now_ms < attempt->request->timeout.deadline_ms
			       ? ARY_OK
			       : ary_fail(err, ARY_BUSY,
					  "%s does not answer; start it first, with an empty "
					  "directory, and with this cluster's addresses and its "
					  "own in --peers",
					  address);
	if (out->cluster != 0 && out->cluster != own)
		return ary_fail(err, ARY_CONFLICT, "%s belongs to another cluster", address);
	if (out->cluster == 0 && out->has_data)
		return ary_fail(err, ARY_CONFLICT, "%s has data of its own; empty its directory",
				address);
	return ARY_OK;
}

/* Adds the node at ADDRESS as a member, once that node's HELLO frame has arrived. ROLE is standby
 * or learner. REPLACES is the id of the member to remove once the new one is a voter, or 0. */
static enum ary_status add(struct attempt *attempt, const char *address, enum ary_member_role role,
			   uint64_t replaces)
{
	struct ary_error *err = &attempt->request->write->error;
	struct ary_members *members = &attempt->members;
	struct ary_hello hello = {.is_known = false};

	if (find_at(members, address) != NULL)
		return ary_fail(err, ARY_CONFLICT, "%s is a member already", address);
	if (members->count == ARY_MEMBERS_MAX)
		return ary_fail(err, ARY_CONFLICT, "a cluster has at most %d nodes",
				ARY_MEMBERS_MAX);
	enum ary_status status = check_new_node(attempt, address, &hello);
	if (status != ARY_OK || !hello.is_known)
		return status;
	const struct ary_member *same = ary_members_find(members, hello.id);
	if (same != NULL)
		return ary_fail(err, ARY_CONFLICT, "%s has a copy of the directory of %s; empty it",
				address, same->address);
	struct ary_member *member = &members->all[members->count++];
	*member = (struct ary_member){.id = hello.id, .role = role, .replaces = replaces};
	memcpy(member->address, address, strlen(address) + 1);
	return write_change(attempt);
}

static enum ary_status remove_at(struct attempt *attempt, const char *address)
{
	struct ary_membership *membership = attempt->membership;
	struct ary_error *err = &attempt->request->write->error;
	struct ary_members *members = &attempt->members;
	const struct ary_member *member = find_at(members, address);

	if (member == NULL)
		return ary_fail(err, ARY_NOT_FOUND, "%s is not a member", address);
	if (members->count == 1)
		return ary_fail(err, ARY_CONFLICT, "%s is the only member", address);
	if (member->id == membership->cluster->node.id) {
		/* The leader does not remove itself. It transfers leadership, and the next leader
		 * gets the request. */
		attempt->raft_status =
			ary_cluster_yield_leadership(membership->cluster, attempt->err);
		return attempt->now_ms < attempt->request->timeout.deadline_ms
			       ? ARY_OK
			       : ary_fail(err, ARY_CONFLICT,
					  "%s is the leader, and no other member can take over",
					  address);
	}
	remove_member(members, member);
	if (!has_quorum(membership, members))
		return ary_fail(err, ARY_CONFLICT,
				"without %s, too few voters are connected for a quorum", address);
	return write_change(attempt);
}

static enum ary_status replace(struct attempt *attempt)
{
	struct ary_queued_request *request = attempt->request;
	struct ary_error *err = &request->write->error;
	const struct ary_member *member = find_at(&attempt->members, request->address);
	bool has_same_address = strcmp(request->address, request->successor) == 0;
	struct ary_hello hello = {.is_known = false};

	if (member == NULL && has_same_address)
		return add(attempt, request->successor, ARY_MEMBER_STANDBY, 0);
	if (member == NULL)
		return ary_fail(err, ARY_NOT_FOUND, "%s is not a member", request->address);
	bool is_learner = member->role == ARY_MEMBER_LEARNER;
	if (!has_same_address)
		return add(attempt, request->successor,
			   is_learner ? ARY_MEMBER_LEARNER : ARY_MEMBER_STANDBY, member->id);
	bool is_back = is_present(attempt->membership, member);
	enum ary_status status = is_back ? ARY_OK
					 : check_new_node(attempt, request->address, &hello);
	if (!is_back && (status != ARY_OK || !hello.is_known))
		return status;
	if (is_back || hello.id == member->id)
		return ary_fail(err, ARY_CONFLICT,
				"%s is running and has its data; there is nothing to replace",
				request->address);
	/* The member is gone for good, and its successor is running. Remove the member now, and add
	 * the successor in a second membership change. One change cannot do both, because libraft
	 * tracks each member's progress by its position in the member list. */
	status = remove_at(attempt, request->address);
	if (request->seq != 0) {
		request->op = is_learner ? ARY_MEMBER_ADD_LEARNER : ARY_MEMBER_ADD;
		request->seq = 0;
	}
	return status;
}

/* Transfers leadership to the member at ADDRESS. Afterwards the transfer request is forwarded to
 * the new leader, which finds that it is the requested member and answers OK. */
static enum ary_status transfer_leadership(struct attempt *attempt, const char *address)
{
	struct ary_membership *membership = attempt->membership;
	struct ary_raft *raft = membership->cluster->raft;
	struct ary_error *err = &attempt->request->write->error;
	const struct ary_member *member = find_at(&attempt->members, address);
	struct ary_raft_view view;

	if (member == NULL)
		return ary_fail(err, ARY_NOT_FOUND, "%s is not a member", address);
	if (member->id == membership->cluster->node.id) {
		ary_raft_view(raft, &view);
		attempt->request->seq = view.committed;
		return ARY_OK;
	}
	if (member->role != ARY_MEMBER_VOTER)
		return ary_fail(err, ARY_CONFLICT,
				member->role == ARY_MEMBER_LEARNER
					? "%s is a read replica, which cannot be the leader"
					: "%s is still joining, and cannot be the leader yet",
				address);
	if (has_wrong_clock(membership, member))
		return ary_fail(err, ARY_CONFLICT,
				"the clock of %s differs by more than a minute from those of most "
				"other nodes; correct it first",
				address);
	size_t peer = ary_cluster_peer_of(membership->cluster, member->id);
	if (peer != SIZE_MAX && (membership->cluster->room.unfit >> peer & 1) != 0)
		return ary_fail(err, ARY_CONFLICT,
				"the disk or the memory of %s is full, while a quorum has room",
				address);
	if (can_participate(membership, member))
		attempt->raft_status = ary_raft_transfer_leadership(raft, attempt->now_ms,
								    member->id, attempt->err);
	return attempt->now_ms < attempt->request->timeout.deadline_ms
		       ? ARY_OK
		       : ary_fail(err, ARY_BUSY,
				  "%s is not connected, or lacks the last writes, so it cannot be "
				  "the leader now",
				  address);
}

static enum ary_status try_request(struct attempt *attempt)
{
	switch (attempt->request->op) {
	case ARY_MEMBER_ADD:
		return add(attempt, attempt->request->address, ARY_MEMBER_STANDBY, 0);
	case ARY_MEMBER_ADD_LEARNER:
		return add(attempt, attempt->request->address, ARY_MEMBER_LEARNER, 0);
	case ARY_MEMBER_REMOVE:
		return remove_at(attempt, attempt->request->address);
	case ARY_MEMBER_REPLACE:
		return replace(attempt);
	case ARY_MEMBER_TRANSFER_LEADER:
		return transfer_leadership(attempt, attempt->request->address);
	case ARY_MEMBER_OPS:
		break;
	}
	return ARY_INVALID;
}

/* ---- Changes that the leader makes without a request ---- */

/* Whether the member at POSITION keeps up with the log, is connected, and takes entries. */
static bool can_follow(struct ary_cluster *cluster, size_t position, uint64_t now_ms)
{
	uint64_t id = ary_raft_members(cluster->raft)->all[position].id;
	size_t peer = ary_cluster_peer_of(cluster, id);

	return ary_promotion_is_due(&cluster->membership.rounds[position], cluster->raft,
				    atomic_load(&cluster->store), id, now_ms) &&
	       ary_cluster_can_participate(cluster, peer) &&
	       !cluster->by_peer[peer].reply.is_full &&
	       ary_room_report_of(cluster, id).room.stop == ARY_ROOM_NO_STOP;
}

/* Makes at most one of these membership changes:
 * - Promotes a standby to voter, once it has caught up.
 * - Removes a member that is being replaced, once its replacement has caught up. */
static enum ary_status promote_or_retire(struct ary_membership *membership, uint64_t now_ms,
					 struct ary_error *err)
{
	struct ary_cluster *cluster = membership->cluster;
	struct ary_members members = *ary_raft_members(cluster->raft);
	uint64_t seq;

	for (size_t i = 0; i < members.count; i++) {
		struct ary_member *member = &members.all[i];
		const struct ary_member *old = ary_members_find(&members, member->replaces);

		if (member->role == ARY_MEMBER_STANDBY) {
			member->role = ARY_MEMBER_VOTER;
			if (!can_follow(cluster, i, now_ms) || !has_quorum(membership, &members)) {
				member->role = ARY_MEMBER_STANDBY;
				continue;
			}
			ary_diag(ARY_DIAG_INFO, "member_votes", "address=%s", member->address);
			return propose(membership, &members, now_ms, &seq, err);
		}
		if (old == NULL ||
		    (member->role == ARY_MEMBER_LEARNER && !can_follow(cluster, i, now_ms)))
			continue;
		if (old->id == cluster->node.id)
			return ary_cluster_yield_leadership(cluster, err);
		ary_diag(ARY_DIAG_INFO, "member_replaced", "address=%s by=%s", old->address,
			 member->address);
		member->replaces = 0;
		remove_member(&members, old);
		return propose(membership, &members, now_ms, &seq, err);
	}
	return ARY_OK;
}

static void replace_lost_done(struct ary_write *write)
{
	if (write->status != ARY_OK && write->status != ARY_NOT_LEADER)
		ary_diag_failure(ARY_DIAG_WARN, "member_not_replaced", &write->error);
	free(write);
}

/* A peer that has lost log entries takes a new id, and says so in its HELLO frame. For such a peer,
 * queues a membership request that replaces the old id by the new one. */
static void replace_lost(struct ary_membership *membership, uint64_t now_ms)
{
	struct ary_cluster *cluster = membership->cluster;
	const struct ary_members *members = ary_raft_members(cluster->raft);
	const struct ary_member *member = NULL;

	if (now_ms < membership->lost_due_ms)
		return;
	membership->lost_due_ms = now_ms + ARY_MEMBER_LOST_CHECK_MS;
	ary_mutex_lock(&cluster->lock);
	for (size_t peer = 0; peer < ARY_PEERS_MAX && member == NULL; peer++) {
		if (cluster->by_peer[peer].hello.lost_id != 0)
			member = ary_members_find(members, cluster->by_peer[peer].hello.lost_id);
	}
	ary_mutex_unlock(&cluster->lock);
	if (member == NULL)
		return;
	struct ary_write *write = ARY_NEW(struct ary_write);
	const struct ary_bytes address = ary_bytes_of(member->address);
	const struct ary_membership_request change = {ARY_MEMBER_REPLACE, address, address};
	write->op = ARY_WRITE_MEMBERS;
	write->membership = &change;
	write->done = replace_lost_done;
	ary_membership_begin(membership, write);
}

static enum ary_status run_first(struct ary_membership *membership,
				 struct ary_queued_request *request, uint64_t now_ms,
				 struct ary_error *err)
{
	struct attempt attempt = {
		.membership = membership,
		.request = request,
		.now_ms = now_ms,
		.err = err,
		.members = *ary_raft_members(membership->cluster->raft),
	};
	enum ary_status status = try_request(&attempt);

	if (attempt.raft_status != ARY_OK)
		return attempt.raft_status;
	if (status != ARY_OK)
		finish_first(membership, status);
	return ARY_OK;
}

/* Answers the oldest queued request if its membership change is committed. */
static void finish_committed(struct ary_membership *membership)
{
	const struct ary_queued_request *request = first_of(membership);
	struct ary_raft_view view;

	ary_raft_view(membership->cluster->raft, &view);
	if (request != NULL && request->seq != 0 && view.committed >= request->seq)
		finish_first(membership, ARY_OK);
}

enum ary_status ary_membership_run(struct ary_membership *membership, uint64_t now_ms,
				   struct ary_error *err)
{
	const struct ary_cluster *cluster = membership->cluster;
	struct ary_raft_view view;

	ary_raft_view(cluster->raft, &view);
	if (!view.is_ready_leader) {
		ary_membership_abort_all(membership);
		return ARY_OK;
	}
	finish_committed(membership);
	struct ary_queued_request *request = first_of(membership);
	bool is_connected = membership->adding != SIZE_MAX &&
			    ary_peers_is_connected(cluster->peers, membership->adding);
	if (request != NULL)
		ary_membership_timeout_renew(&request->timeout, cluster->view.match_seqs,
					     cluster->view.voters, is_connected, now_ms);
	if (!ary_raft_may_write(cluster->raft)) {
		if (request != NULL && now_ms >= request->timeout.deadline_ms)
			give_up(membership, take_first(membership));
		return ARY_OK;
	}
	if (request == NULL) {
		replace_lost(membership, now_ms);
		return promote_or_retire(membership, now_ms, err);
	}
	enum ary_status status = run_first(membership, request, now_ms, err);
	/* If this node is the only voter, the change is committed already. Answer now, so that a
	 * removed node gets the reply before its connection is closed. */
	if (status == ARY_OK)
		finish_committed(membership);
	return status;
}
