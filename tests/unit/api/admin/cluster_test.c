/* SPDX-License-Identifier: MIT */
/* Promise: a node is ready for reads only once it is a voter or a read replica. */
/* Tier: asan */
#include "api/admin/cluster.h"

#include "lib/test.h"

/* The state of the second of two nodes, which knows the leader. */
static struct ary_cluster_state state_of(struct ary_cluster_member self)
{
	return (struct ary_cluster_state){.self = 1,
					  .leader = 0,
					  .members = {{.is_voter = true}, self},
					  .count = 2};
}

static void expect_joining(const struct ary_cluster_state *state)
{
	struct ary_error err;

	assert_int_equal(ary_admin_cluster_check(state, true, true, &err), ARY_BUSY);
	assert_string_equal(err.text, "this node is still joining the cluster");
}

TEST(a_joining_node_is_not_ready_for_reads)
{
	struct ary_cluster_state node = state_of((struct ary_cluster_member){.is_voter = false});

	expect_joining(&node);
	/* Its own log does not list it yet. */
	node.self = SIZE_MAX;
	node.count = 1;
	expect_joining(&node);
}

TEST(a_voter_and_a_read_replica_are_ready_for_reads)
{
	struct ary_cluster_state voter = state_of((struct ary_cluster_member){.is_voter = true});
	struct ary_cluster_state copy = state_of((struct ary_cluster_member){.is_learner = true});

	assert_int_equal(ary_admin_cluster_check(&voter, true, true, NULL), ARY_OK);
	assert_int_equal(ary_admin_cluster_check(&copy, true, true, NULL), ARY_OK);
}
