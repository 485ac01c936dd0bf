/* SPDX-License-Identifier: MIT */
/* A Raft driver without a log or a network, for one node of three. The test plays the others.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CLUSTER_STUB_DRIVER_H
#define ARY_TESTS_LIB_CLUSTER_STUB_DRIVER_H

#include "cluster/raft/raft.h"

enum { STUB_SELF = 1, STUB_OTHER = 2, STUB_ELECTION_MS = 1000 };

/* What Raft has last told the node to store, or to send to STUB_OTHER. */
struct stub_node {
	uint64_t trail_max;		   /* set by the test: see struct ary_raft_options */
	const struct ary_members *members; /* set by the test; NULL: three voters */
	bool may_truncate;		   /* set by the test; false: a truncation fails the test */
	bool refuses_votes;		   /* set by the test: `store_vote` fails with NO_SPACE */
	bool refuses_entries;		   /* set by the test: so do all appends */
	uint64_t term;
	uint64_t last;
	uint64_t committed;
	struct ary_raft_message vote;	/* `kind` 0: no RequestVote was sent */
	struct ary_raft_message append; /* the AppendEntries */
	struct ary_raft_message result; /* of records that STUB_OTHER has sent */
	struct ary_raft_message ballot; /* the reply to a request for a vote */
	uint64_t snapshot_seq;		/* of the InstallSnapshot */
};

struct ary_members stub_driver_three_voters(void);

/* Starts Raft with ROLE. Its log has the entries of term 1 up to the `last` of NODE. Returns
 * owned. */
struct ary_raft *stub_driver_start(struct stub_node *node, enum ary_member_role role);

/* Lets STUB_OTHER vote for NODE until it is the leader. Returns the time. */
uint64_t stub_driver_elect(struct stub_node *node, struct ary_raft *consensus);

#endif
