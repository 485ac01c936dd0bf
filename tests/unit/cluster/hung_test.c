/* SPDX-License-Identifier: MIT */
/* Promise: a node whose commit thread waits for the disk does not claim a leadership that it has
 * lost, lets its reads time out, and does not pile up Raft's messages. A node counts as cut off
 * only after a long time without a leader, or without a working disk. */
/* Tier: tsan */
#include "base/alloc.h"
#include "cluster/cluster_private.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/core/state.h"

static struct store_test test;
static struct ary_cluster *cluster;

/* Makes the leader of term 1 among three voters. Nothing drives its Raft. */
static int setup(void **state)
{
	(void)state;
	store_test_begin(&test);
	store_test_open(&test);
	struct ary_cluster_options options = {
		.env = test.options.env,
		.path = test.tmpdir.path,
		.version = "",
		.peers = {.names = {"127.0.0.1:0"}, .count = 1},
		.election_ms = 1000,
	};
	assert_int_equal(ary_address_parse("127.0.0.1:0", &options.peers.addresses[0], NULL),
			 ARY_OK);
	assert_int_equal(ary_cluster_start(&options, &cluster, NULL), ARY_OK);
	cluster->view = (struct ary_view){.term = 1,
					  .is_leader = true,
					  .leader = cluster->node.id,
					  .ids = {cluster->node.id},
					  .voter_count = 3};
	atomic_store(&cluster->store, test.store);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_cluster_stop(cluster);
	store_test_end(&test);
	return 0;
}

EACH(setup, teardown);

static void hang(void)
{
	atomic_store(&test.store->hung_call, UINT64_MAX);
}

static bool claims_to_lead(void)
{
	struct ary_cluster_state described;

	ary_cluster_describe(cluster, &described);
	return described.leader == described.self;
}

static void receive_heartbeat(uint64_t term)
{
	struct ary_inbound_message *inbound = ARY_NEW(struct ary_inbound_message);

	inbound->message = (struct ary_raft_message){.kind = ARY_RAFT_APPEND_ENTRIES, .term = term};
	ary_cluster_enqueue(cluster, inbound);
}

TEST(node_stops_reporting_itself_as_leader_after_a_heartbeat_of_a_later_term)
{
	assert_true(claims_to_lead());
	receive_heartbeat(2);
	assert_false(claims_to_lead());
}

TEST(a_hung_node_stays_leader_only_as_the_single_voter)
{
	hang();
	assert_false(claims_to_lead());
	cluster->view.voter_count = 1;
	assert_true(claims_to_lead());
}

TEST(hung_node_drops_raft_messages)
{
	hang();
	receive_heartbeat(2);
	assert_null(ary_inbox_take(&cluster->inbox));
}

static void ignore(struct ary_read *read)
{
	(void)read;
}

TEST(linearizable_read_on_a_hung_node_times_out_with_not_leader)
{
	struct ary_read read = {.done = ignore};

	hang();
	ary_read_index_begin(&cluster->read_index, &read);
	fault_env_pass_time(test.faults, UINT64_C(5000000000));
	ary_cluster_replicator.hung(cluster);
	assert_int_equal(read.status, ARY_NOT_LEADER);
}

static bool is_cut_off_after(uint64_t seconds)
{
	fault_env_pass_time(test.faults, seconds * UINT64_C(1000000000));
	return ary_cluster_is_cut_off(cluster);
}

TEST(node_counts_as_isolated_after_ten_election_timeouts_without_a_leader)
{
	atomic_store(&cluster->election_ms, 60000);
	assert_false(is_cut_off_after(1000));
	cluster->view = (struct ary_view){.led_ms = ary_cluster_now_ms(cluster)};
	assert_false(is_cut_off_after(500));
	assert_true(is_cut_off_after(100));
}

TEST(lagging_node_counts_as_isolated_only_if_its_disk_is_full_or_hangs)
{
	cluster->view.full = 1;
	assert_false(is_cut_off_after(100));
	cluster->progress.goal_seq = 1000;
	cluster->progress.goal_ms = ary_cluster_now_ms(cluster);
	assert_true(is_cut_off_after(100));
	cluster->view.full = 0;
	assert_false(is_cut_off_after(0));
	hang();
	assert_true(is_cut_off_after(0));
}

TEST(follower_with_a_hung_disk_counts_as_isolated_long_after_the_leaders_last_report)
{
	atomic_store(&cluster->election_ms, 60000);
	cluster->view.is_leader = false;
	assert_false(is_cut_off_after(1000));
	hang();
	assert_true(ary_cluster_handle_progress(cluster, 0, ary_bytes_of("")));
	assert_false(is_cut_off_after(500));
	assert_true(is_cut_off_after(100));
}

TEST(leader_with_a_hung_disk_eventually_counts_as_isolated_unless_it_is_the_only_voter)
{
	atomic_store(&cluster->election_ms, 60000);
	assert_false(is_cut_off_after(1000));
	cluster->view.led_ms = ary_cluster_now_ms(cluster);
	hang();
	assert_false(is_cut_off_after(500));
	assert_true(is_cut_off_after(100));
	cluster->view.voter_count = 1;
	assert_false(is_cut_off_after(0));
}
