/* SPDX-License-Identifier: MIT */
/* Promise: a removed node reports no leader. A leader sends no timelines before its Term record,
 * and sends a configuration entry alone. cluster/raft/raft.h says why libraft needs this. */
/* Tier: tsan */
#include <stdio.h>
#include <unistd.h>

#include "cluster/cluster_private.h"
#include "lib/cluster/node.h"
#include "lib/cluster/stub_driver.h"
#include "lib/test.h"
#include "store/commit/commit.h"
#include "store/raftlog/raft_log.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

enum { PEER = 1, TERM = 2 };

static struct node node;
static struct ary_cluster *cluster;

/* Makes a node whose log ends in TERM. Nothing drives its Raft, and its peer is down. */
static int setup(void **state)
{
	unsigned id = (unsigned)getpid();

	(void)state;
	node_begin(&node);
	struct ary_cluster_options options = {.env = node.test.options.env,
					      .path = node.test.tmpdir.path,
					      .version = "",
					      .peers = {.count = 2}};
	for (size_t i = 0; i < options.peers.count; i++) {
		char *name = options.peers.names[i];

		/* Each process has a loopback address of its own. */
		snprintf(name, sizeof(options.peers.names[i]), "127.%u.%u.%u:%zu",
			 id / 62500 % 250 + 1, id / 250 % 250 + 1, id % 250 + 1, 7061 + i);
		assert_int_equal(ary_address_parse(name, &options.peers.addresses[i], NULL),
				 ARY_OK);
		snprintf(node.members.all[i].address, sizeof(node.members.all[i].address), "%s",
			 name);
		node.members.all[i].id = STUB_SELF + i;
	}
	node_open(&node);
	node_become_leader(&node, TERM);
	assert_int_equal(ary_cluster_start(&options, &cluster, NULL), ARY_OK);
	atomic_store(&cluster->store, node.test.store);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_buf_release(&cluster->frame);
	ary_cluster_stop(cluster);
	node_end(&node);
	return 0;
}

EACH(setup, teardown);

static void on_commit_thread(void (*run)(struct ary_store *, struct ary_job *), void *context)
{
	struct ary_job job = {.run = run, .context = context};

	ary_commit_run_job(node.test.store, &job);
}

static void publish(struct ary_store *store, struct ary_job *job)
{
	(void)store;
	(void)job;
	ary_cluster_publish(cluster);
}

TEST(removed_node_reports_no_leader)
{
	struct stub_node stub = {.members = &node.members, .term = 1, .last = 1, .committed = 1};
	const struct ary_raft_message heartbeat = {.kind = ARY_RAFT_APPEND_ENTRIES,
						   .peer_id = STUB_OTHER,
						   .term = 1,
						   .seq = 1,
						   .seq_term = 1};

	cluster->raft = stub_driver_start(&stub, ARY_MEMBER_STANDBY);
	assert_int_equal(ary_raft_receive(cluster->raft, 0, &heartbeat, NULL), ARY_OK);
	on_commit_thread(publish, NULL);
	assert_int_equal(cluster->view.leader, STUB_OTHER);
	cluster->is_removed = true;
	on_commit_thread(publish, NULL);
	assert_int_equal(cluster->view.leader, 0);
	ary_raft_stop(cluster->raft);
}

static void send_timelines(struct ary_store *store, struct ary_job *job)
{
	(void)store;
	(void)job;
	(void)ary_divergence_send_timelines(cluster, PEER, 1);
}

TEST(leader_sends_its_timeline_history_only_after_logging_an_entry_of_its_term)
{
	cluster->vote.term = TERM + 1;
	on_commit_thread(send_timelines, NULL);
	assert_int_equal(cluster->frame.size, 0);
	node_become_leader(&node, TERM + 1);
	on_commit_thread(send_timelines, NULL);
	assert_true(cluster->frame.size > 0);
}

/* Appends a configuration entry and a Term record. Reads from the entry before them, and counts the
 * chunks in the job's context. */
static void count_chunks(struct ary_store *store, struct ary_job *job)
{
	size_t *count = job->context;
	struct ary_raft_log_reader reader = {.seq = 0};
	struct ary_replicated_log log;
	struct ary_error err;

	ary_raft_log_describe(store, &log);
	bool goes_on = ary_raft_log_put_members(store, &node.members, &err) == ARY_OK &&
		       ary_raft_log_begin_term(store, TERM + 1, &err) == ARY_OK &&
		       ary_raft_log_sync(store, &err) == ARY_OK;
	for (uint64_t seq = log.last - 1; goes_on; *count += goes_on) {
		struct ary_raft_log_chunk chunk = {.count_max = 10, .bytes_max = 1 << 20};

		goes_on = ary_raft_log_read(store, &reader, seq, &chunk, &err) == ARY_OK &&
			  chunk.count > 0;
		seq += chunk.count;
		ary_buf_release(&chunk.lines);
	}
}

TEST(log_read_returns_a_membership_entry_in_a_chunk_of_its_own)
{
	size_t count = 0;

	on_commit_thread(count_chunks, &count);
	assert_int_equal(count, 3);
}
