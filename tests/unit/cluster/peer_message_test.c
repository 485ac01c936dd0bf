/* SPDX-License-Identifier: MIT */
/* Promise: a node accepts an AppendEntries only if no entry is missing in it, and if a Jump is its
 * only entry. A peer counts as able to store a Jump only if its HELLO says so. A progress
 * report may lack the skipped seqs, and its stall ends with its leader. A node keeps each leader's
 * timelines, if they are whole. A copy's progress lasts until the next HELLO. A HELLO and a request
 * for a copy name the address that was dialled.
 *
 * ARYAVARTH_SEED: the first random message. */
/* Tier: tsan */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/diag.h"
#include "cluster/cluster_private.h"
#include "cluster/transport/peers_private.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/test.h"
#include "lib/tmpdir.h"
#include "net/socket.h"

#ifndef ARY_HAS_CLUSTER
SKIP_FILE("built without libraft");
#endif

GROUP(test_print_errors_only, NULL);

enum { MESSAGES = 20000, ENTRIES_MAX = 4, PREV = 10, PEER = 1 };

/* A node without peers or a store. The tests hand it frames as if they came from itself. */
static struct ary_cluster *cluster;
static struct tmpdir tmpdir;
static char path[TMPDIR_PATH_BYTES];

static int setup(void **state)
{
	struct ary_cluster_options options = {.env = ary_env_posix(),
					      .version = "1",
					      .peers = {.count = 1}};
	unsigned id = (unsigned)getpid();

	(void)state;
	tmpdir_create(&tmpdir);
	options.path = tmpdir_join(&tmpdir, "store", path);
	/* Each process has a loopback address of its own. */
	snprintf(options.peers.names[0], sizeof(options.peers.names[0]), "127.%u.%u.%u:7061",
		 id / 62500 % 250 + 1, id / 250 % 250 + 1, id % 250 + 1);
	assert_int_equal(ary_address_parse(options.peers.names[0], &options.peers.addresses[0],
					   NULL),
			 ARY_OK);
	assert_int_equal(ary_cluster_start(&options, &cluster, NULL), ARY_OK);
	cluster->node.id = 1;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_cluster_stop(cluster);
	tmpdir_remove(&tmpdir);
	return 0;
}

EACH(setup, teardown);

/* Appends to LINES the entry with SEQ: a Jump that follows JUMP_PREV, or a removal if that is 0. */
static void put_entry(struct ary_buf *lines, uint64_t seq, uint64_t jump_prev)
{
	struct ary_record record = {.op = ARY_OP_JUMP, .seq = seq, .time_ms = 1, .prev = jump_prev};

	if (jump_prev == 0) {
		record.op = ARY_OP_RM;
		record.key = ary_bytes_of("k");
	}
	assert_int_equal(ary_record_encode(&record, lines, NULL), ARY_OK);
}

/* Whether the node accepts an AppendEntries with LINES (released) that says it has the seqs after
 * PREV up to LAST. */
static bool accepts(struct ary_buf *lines, uint64_t last)
{
	const struct ary_raft_message message = {.kind = ARY_RAFT_APPEND_ENTRIES,
						 .term = 2,
						 .seq = PREV,
						 .seq_term = 2,
						 .count = last - PREV};
	struct ary_buf frame = {0};

	assert_true(ary_wire_put_message(&frame, &message, ary_buf_view(lines)));
	struct ary_frame_body body = {
		.start = ary_bytes_skip(ary_buf_view(&frame), ARY_FRAME_HEAD_BYTES)};
	bool is_accepted =
		cluster->options.peers.handler.on_frame(cluster, 0, ARY_FRAME_RAFT, &body);
	ary_buf_release(&frame);
	ary_buf_release(lines);
	return is_accepted;
}

TEST(append_that_skips_revisions_is_accepted_only_with_a_record_that_declares_the_gap)
{
	struct ary_buf lines = {0};

	assert_false(accepts(&lines, PREV + ARY_SEQ_JUMP_MIN));
	put_entry(&lines, PREV + ARY_SEQ_JUMP_MIN, 0);
	assert_false(accepts(&lines, PREV + ARY_SEQ_JUMP_MIN));
	put_entry(&lines, PREV + ARY_SEQ_JUMP_MIN, PREV);
	assert_true(accepts(&lines, PREV + ARY_SEQ_JUMP_MIN));
	put_entry(&lines, ARY_SEQ_MAX, PREV);
	assert_true(accepts(&lines, ARY_SEQ_MAX));
}

/* Returns 1, with a chance of one in eight, or 0. */
static uint64_t draw_error(struct sim_random *random)
{
	return sim_draw(random, 8) == 0;
}

TEST(append_entries_is_accepted_only_if_its_revisions_are_consecutive)
{
	uint64_t first = number_from("ARYAVARTH_SEED", 1);
	uint64_t jumps = 0;

	for (uint64_t seed = first; seed < first + MESSAGES / one_in(); seed++) {
		struct sim_random random = {seed};
		struct ary_buf lines = {0};
		uint64_t count = 1 + sim_draw(&random, ENTRIES_MAX);
		uint64_t seq = PREV;
		uint64_t errors = 0;

		for (uint64_t i = 0; i < count; i++) {
			bool is_jump = sim_draw(&random, 4) == 0;
			uint64_t missing = draw_error(&random);
			uint64_t prev = seq + missing;

			seq = prev + (is_jump ? ARY_SEQ_JUMP_MIN + sim_draw(&random, 3) : 1);
			put_entry(&lines, seq, is_jump ? prev : 0);
			errors += missing + (is_jump && count > 1);
		}
		uint64_t excess = draw_error(&random);
		bool is_accepted = accepts(&lines, seq + excess);
		if (is_accepted != (errors + excess == 0))
			fail_msg("ARYAVARTH_SEED=%" PRIu64 ": accepted is %d", seed, is_accepted);
		jumps += is_accepted && seq > ARY_SEQ_JUMP_MIN;
	}
	assert_true(jumps > 0);
}

/* The HELLO of an earlier version is a prefix of today's. */
TEST(peer_with_an_older_shorter_handshake_counts_as_unable_to_skip_revisions)
{
	struct ary_buf hello = {0};

	assert_true(ary_cluster_put_hello(cluster, 0, &hello));
	assert_true(ary_cluster_handle_hello(cluster, PEER, ary_buf_view(&hello)));
	assert_false(ary_cluster_lacks(cluster, PEER, ARY_PROTOCOL_JUMP));
	/* Cut off the dialled address, and a byte of the protocol. */
	hello.size -= sizeof(uint64_t) + strlen(ary_peers_name(cluster->peers, 0)) + 1;
	assert_true(ary_cluster_handle_hello(cluster, PEER, ary_buf_view(&hello)));
	for (; hello.size > 0; hello.size--) {
		(void)ary_cluster_handle_hello(cluster, PEER, ary_buf_view(&hello));
		assert_true(ary_cluster_lacks(cluster, PEER, ARY_PROTOCOL_JUMP));
	}
	ary_buf_release(&hello);
}

TEST(hello_names_the_dialled_address_unless_it_is_of_an_earlier_version)
{
	struct ary_buf hello = {0};

	assert_true(ary_cluster_put_hello(cluster, 0, &hello));
	assert_true(ary_bytes_equal(ary_cluster_read_dialled(ary_buf_view(&hello), false),
				    ary_bytes_of(ary_peers_name(cluster->peers, 0))));
	while (--hello.size > 0)
		assert_int_equal(ary_cluster_read_dialled(ary_buf_view(&hello), false).size, 0);
	ary_buf_release(&hello);
}

static _Atomic int copies;

static void count_copy(void *context, struct ary_link *link, struct ary_bytes body)
{
	(void)context;
	(void)link;
	(void)body;
	copies++;
}

/* Both addresses lead to the node itself. */
TEST(copy_is_served_only_by_the_node_that_was_dialled)
{
	char other[ARY_MEMBER_ADDRESS_BYTES];
	struct ary_error err;
	bool has_advanced;
	size_t peer;

	assert_int_equal(ary_node_read(cluster->root, &cluster->node, NULL), ARY_OK);
	cluster->peers->options.handler.serve_copy = count_copy;
	snprintf(other, sizeof(other), "[%.64s]:7061", ary_peers_address(cluster->peers, 0)->host);
	assert_int_equal(ary_peers_add(cluster->peers, other, &peer, NULL), ARY_OK);
	assert_int_equal(ary_cluster_copy_from(cluster, peer, false, &has_advanced, &err), ARY_IO);
	assert_int_equal(copies, 0);
	assert_int_equal(ary_cluster_copy_from(cluster, 0, false, &has_advanced, &err), ARY_IO);
	assert_int_equal(copies, 1);
}

static void put_pair(struct ary_buf *body, uint64_t id, uint64_t number)
{
	assert_true(ary_wire_put_number(body, id) && ary_wire_put_number(body, number));
}

/* The report has one member, then the stall, then more skipped seqs than a cluster has members. */
TEST(leaders_replication_report_parses_with_or_without_counts_of_skipped_revisions)
{
	static const uint64_t skipped_tag = UINT64_MAX - 1;
	struct ary_buf body = {0};

	put_pair(&body, 7, PREV);
	put_pair(&body, 0, 0);
	size_t earlier_bytes = body.size; /* an earlier version sends no more */
	for (uint64_t i = 0; i < 2 * ARY_MEMBERS_MAX; i++)
		put_pair(&body, skipped_tag, ARY_SEQ_JUMP_MIN + i);
	assert_true(ary_cluster_handle_progress(cluster, PEER, ary_buf_view(&body)));
	assert_int_equal(cluster->progress.seqs[0], PREV);
	assert_int_equal(cluster->progress.ids[1], 0);
	for (size_t i = 0; i < ARY_MEMBERS_MAX; i++) {
		assert_int_equal(cluster->progress.skipped[i], ARY_SEQ_JUMP_MIN + i);
		assert_false(cluster->progress.are_full[i]);
	}
	for (; body.size > earlier_bytes; body.size--)
		assert_int_equal(ary_cluster_handle_progress(cluster, PEER, ary_buf_view(&body)),
				 body.size % 16 == 0);
	assert_true(ary_cluster_handle_progress(cluster, PEER, ary_buf_view(&body)));
	assert_int_equal(cluster->progress.skipped[0], 0);
	ary_buf_release(&body);
}

TEST(snapshot_progress_is_refused_if_truncated_and_is_reset_by_a_new_handshake)
{
	struct ary_buf body = {0};

	put_pair(&body, 3, 4);
	put_pair(&body, 5, 6); /* a later version may send more */
	for (; body.size > 0; body.size--)
		assert_int_equal(ary_cluster_handle_copy_progress(cluster, PEER,
								  ary_buf_view(&body)),
				 body.size >= 16);
	assert_int_equal(cluster->by_peer[PEER].hello.copied.bytes, 3);
	assert_int_equal(cluster->by_peer[PEER].hello.copied.total_bytes, 4);
	assert_true(ary_cluster_put_hello(cluster, 0, &body));
	assert_true(ary_cluster_handle_hello(cluster, PEER, ary_buf_view(&body)));
	assert_int_equal(cluster->by_peer[PEER].hello.copied.total_bytes, 0);
	ary_buf_release(&body);
}

static enum ary_cluster_stall stall_under(uint64_t leader)
{
	struct ary_cluster_state state;

	cluster->view.leader = leader;
	ary_cluster_describe(cluster, &state);
	return state.stall;
}

TEST(report_that_the_leaders_disk_is_full_is_cleared_when_the_leader_changes)
{
	struct ary_buf body = {0};

	put_pair(&body, 0, ARY_STALL_LEADER_FULL);
	assert_true(ary_cluster_handle_progress(cluster, 0, ary_buf_view(&body)));
	assert_int_equal(stall_under(cluster->node.id), ARY_STALL_LEADER_FULL);
	assert_int_equal(stall_under(cluster->node.id + 1), ARY_STALL_NONE);
	ary_buf_release(&body);
}

/* Whether the node accepts COUNT timelines of TERM from peer FROM, which says that they are
 * STATED. */
static bool accepts_timelines(size_t from, uint64_t term, uint64_t stated, uint64_t count)
{
	struct ary_buf body = {0};

	put_pair(&body, term, stated);
	for (uint64_t i = 0; i < count; i++)
		put_pair(&body, i, term);
	bool is_accepted = ary_divergence_handle_timelines(cluster, from, ary_buf_view(&body));
	ary_buf_release(&body);
	return is_accepted;
}

TEST(truncated_or_oversized_timeline_history_from_a_peer_is_refused)
{
	enum { MOST = ARY_TIMELINES_REPLICATED_MAX };

	assert_true(accepts_timelines(PEER, 3, MOST, MOST));
	assert_false(accepts_timelines(PEER, 4, 2, 1));
	assert_false(accepts_timelines(PEER, 4, MOST + 1, MOST + 1));
	assert_int_equal(cluster->divergence.received[PEER].term, 3);
	assert_int_equal(cluster->divergence.received[PEER].timelines.count, MOST);
}

TEST(timeline_history_of_a_peer_is_stored_even_if_another_peer_sent_a_higher_term)
{
	assert_true(accepts_timelines(PEER, 3, 1, 1));
	assert_true(accepts_timelines(PEER + 1, 2, 1, 1));
	assert_int_equal(cluster->divergence.received[PEER].timelines.all[0].id, 3);
	assert_int_equal(cluster->divergence.received[PEER + 1].timelines.all[0].id, 2);
}
