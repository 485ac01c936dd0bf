/* SPDX-License-Identifier: MIT */
/* Raft membership changes and leadership transfer. These are single-server changes, without joint
 * consensus: only one member is added, removed or promoted at a time. So every quorum before a
 * change overlaps every quorum after it.
 *
 * A new node first copies the store, then follows as a non-voting standby, and is promoted to voter
 * when it has caught up. The roles are in the log, so a new leader continues the process. A learner
 * (read replica) is never promoted, so no quorum waits for it.
 *
 * A request is an ary_write with the op ARY_WRITE_MEMBERS, because it must reach the leader like
 * any write (forward.h). It carries only a struct ary_membership_request.
 *
 * A member that has lost acknowledged entries comes back with a new id, and states its old id in
 * its HELLO. The leader replaces that member without a request.
 *
 * Threads: any may call ary_membership_begin. The rest belongs to the commit thread. */
#ifndef ARY_CLUSTER_MEMBERSHIP_H
#define ARY_CLUSTER_MEMBERSHIP_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

#include "cluster/promotion.h"
#include "env/thread.h"
#include "store/store.h"

struct ary_cluster;
STAILQ_HEAD(ary_queued_request_list, ary_queued_request);

enum ary_member_op {
	ARY_MEMBER_ADD,
	ARY_MEMBER_REMOVE,
	ARY_MEMBER_REPLACE,
	ARY_MEMBER_TRANSFER_LEADER,
	ARY_MEMBER_ADD_LEARNER,
	ARY_MEMBER_OPS,
};

/* A requested membership change or leadership transfer. */
struct ary_membership_request {
	enum ary_member_op op;
	struct ary_bytes address;   /* the address of the member; when adding: of the new node */
	struct ary_bytes successor; /* for REPLACE: the address of the new node */
};

struct ary_membership {
	struct ary_cluster *cluster;
	struct ary_mutex lock; /* guards `requests` */
	/* the queued requests, oldest first; handled one at a time */
	struct ary_queued_request_list requests;
	size_t adding;	      /* the peer that is being added; SIZE_MAX: none */
	uint64_t lost_due_ms; /* when to check again for members that lost entries */
	struct ary_promotion_round rounds[ARY_MEMBERS_MAX]; /* by position in the member list */
};

void ary_membership_init(struct ary_membership *membership, struct ary_cluster *cluster);
void ary_membership_release(struct ary_membership *membership);

/* Queues WRITE, which carries a membership request, and takes it until its `done`. The status is
 * then:
 * - OK: the change, or its first step, is committed and cannot be lost.
 * - NOT_LEADER, or UNCERTAIN if the change is in the log but not known to be committed.
 * - NOT_FOUND: there is no such member.
 * - INVALID, CONFLICT, BUSY: nothing was changed; the text says why. */
void ary_membership_begin(struct ary_membership *membership, struct ary_write *write);

/* Advances the pending membership change. On a follower it only aborts the queued requests. */
ARY_MUST_CHECK enum ary_status ary_membership_run(struct ary_membership *membership,
						  uint64_t now_ms, struct ary_error *err);

/* Fails all queued requests with NOT_LEADER, or with UNCERTAIN if the change is in the log already.
 * Threads: any. */
void ary_membership_abort_all(struct ary_membership *membership);

/* Whether the current request is adding PEER as a member. */
static inline bool ary_membership_is_adding(const struct ary_membership *membership, size_t peer)
{
	return membership->adding == peer;
}

#endif
