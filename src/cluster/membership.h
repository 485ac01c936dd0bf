/* SPDX-License-Identifier: MIT */
/* Changes who belongs to a cluster, and who leads it. Only one member comes, goes or gets a vote
 * at a time, so that any majority before a change has a machine in common with any majority after
 * it.
 *
 * A machine that is added first copies the store, then follows, and gets a vote when it has caught
 * up. The members in the log say how far that is, so another leader goes on with it. One that is
 * added as a copy never votes, so nobody waits for it.
 *
 * A request is an ary_write with the op ARY_WRITE_MEMBERS, because it must find the leader like any
 * write (forward.h). It has only a wish.
 *
 * A member that has lost records which it had confirmed comes back with another id, and names the
 * old one. The leader replaces that member without a request.
 *
 * Threads: any may call ary_membership_begin. The rest belongs to the commit thread. */
#ifndef ARY_CLUSTER_MEMBERSHIP_H
#define ARY_CLUSTER_MEMBERSHIP_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

#include "env/thread.h"
#include "store/store.h"

struct ary_cluster;
STAILQ_HEAD(ary_member_request_list, ary_member_request);

enum ary_member_op {
	ARY_MEMBER_ADD,
	ARY_MEMBER_REMOVE,
	ARY_MEMBER_REPLACE,
	ARY_MEMBER_TRANSFER_LEADER,
	ARY_MEMBER_ADD_LEARNER,
	ARY_MEMBER_OPS,
};

/* What is to be changed. */
struct ary_membership_request {
	enum ary_member_op op;
	struct ary_bytes address;   /* of a member; ADD: of the new machine */
	struct ary_bytes successor; /* REPLACE */
};

struct ary_membership {
	struct ary_cluster *cluster;
	struct ary_mutex lock;			 /* guards `requests` */
	struct ary_member_request_list requests; /* only the first one is handled */
	size_t adding;	      /* the place of a machine that is to come, or SIZE_MAX */
	uint64_t lost_due_ms; /* when to look again for members that lost records */
};

void ary_membership_init(struct ary_membership *membership, struct ary_cluster *cluster);
void ary_membership_release(struct ary_membership *membership);

/* Takes WRITE. Its `done` gets: OK: the change has begun, and cannot be lost. NOT_LEADER.
 * NOT_FOUND: there is no such member. INVALID, CONFLICT, BUSY: the text says why nothing was
 * changed. */
void ary_membership_begin(struct ary_membership *membership, struct ary_write *write);

/* Goes on with what is to be changed, if this machine leads. */
ARY_MUST_CHECK enum ary_status ary_membership_run(struct ary_membership *membership,
						  uint64_t now_ms, struct ary_error *err);

/* Ends all requests with NOT_LEADER. Threads: any. */
void ary_membership_abort_all(struct ary_membership *membership);

/* Whether the machine at PEER is to become a member. */
bool ary_membership_is_adding(const struct ary_membership *membership, size_t peer);

#endif
