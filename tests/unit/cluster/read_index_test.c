/* SPDX-License-Identifier: MIT */
/* Promise: a former member's confirmation of the leader's term does not count for the node that
 * gets its peer index. A batch of reads shares a round, but none that has begun before it. */
/* Tier: tsan */
#include "cluster/read_index.h"

#include "cluster/cluster_private.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum { VOTERS = 5, TERM = 7, CLUSTER_ID = 1 };

static struct tmpdir dir;
static struct ary_cluster *cluster;

static void admit(size_t peer, uint64_t id)
{
	cluster->by_peer[peer].hello =
		(struct ary_hello){.is_known = true, .id = id, .cluster = CLUSTER_ID};
	cluster->view.ids[peer] = id;
}

/* Makes the leader of five voters. It has no store, and no connection to the others. */
static int setup(void **state)
{
	(void)state;
	tmpdir_create(&dir);
	struct ary_cluster_options options = {
		.env = ary_env_posix(),
		.path = dir.path,
		.peers = {.names = {"127.0.0.1:0"}, .count = 1},
	};
	assert_int_equal(ary_address_parse("127.0.0.1:0", &options.peers.addresses[0], NULL),
			 ARY_OK);
	assert_int_equal(ary_cluster_start(&options, &cluster, NULL), ARY_OK);
	cluster->node.cluster = CLUSTER_ID;
	atomic_store(&cluster->stored_term, TERM);
	cluster->view = (struct ary_view){.term = TERM,
					  .is_leader = true,
					  .voters = (1U << VOTERS) - 1,
					  .voter_count = VOTERS};
	for (size_t peer = 1; peer < VOTERS; peer++)
		admit(peer, peer);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_cluster_stop(cluster);
	tmpdir_remove(&dir);
	return 0;
}

EACH(setup, teardown);

static void confirm(size_t peer)
{
	struct ary_buf body = {0};

	assert_true(ary_wire_put_number(&body, cluster->read_index.number) &&
		    ary_wire_put_number(&body, TERM));
	assert_true(
		ary_read_index_handle_confirmed(&cluster->read_index, peer, ary_buf_view(&body)));
	ary_buf_release(&body);
}

static void note_done(struct ary_read *read)
{
	*(bool *)read->context = true;
}

TEST(ack_of_a_removed_member_does_not_count_toward_the_read_quorum)
{
	static bool is_done;
	static struct ary_read read = {.done = note_done, .context = &is_done};

	ary_read_index_begin(&cluster->read_index, &read);
	confirm(1);
	cluster->options.peers.handler.on_forget(cluster, 1);
	admit(1, VOTERS);
	confirm(2);
	assert_false(is_done);
	confirm(1);
	assert_true(is_done);
	assert_int_equal(read.status, ARY_OK);
}

TEST(batch_of_reads_shares_the_next_confirmation_round)
{
	enum { BATCHES = 2, READS = 3 };
	static bool is_done[BATCHES][READS];
	static struct ary_read reads[BATCHES][READS];

	for (size_t batch = 0; batch < BATCHES; batch++) {
		for (size_t i = 0; i < READS; i++)
			reads[batch][i] = (struct ary_read){.done = note_done,
							    .context = &is_done[batch][i],
							    .next = i + 1 < READS
									    ? &reads[batch][i + 1]
									    : NULL};
		ary_read_index_begin_batch(&cluster->read_index, reads[batch]);
	}
	for (size_t round = 0; round < BATCHES; round++) {
		confirm(1);
		confirm(2);
		for (size_t batch = 0; batch < BATCHES; batch++)
			for (size_t i = 0; i < READS; i++)
				assert_int_equal(is_done[batch][i], batch <= round);
	}
}
