/* SPDX-License-Identifier: MIT */
/* Promise: a follower counts pings only while the leader's data channel delivers, and takes no time
 * from a message that pings have overtaken. Its reads wait for entries that are on their way, but
 * never without a confirmation. The election timeout follows the link. A lasting lag shows. */
/* Tier: tsan */
#include <stdio.h>
#include <unistd.h>

#include "cluster/cluster_private.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/core/visibility.h"

enum { LEADER = 1, LEADER_ID = 7, TERM = 2, ELECTION_MS = 500, TIMEOUT_MS = 2000 };

static struct store_test test;
static struct ary_cluster *cluster;
static struct ary_link *data_link; /* the leader's end of its data channel */
static uint64_t data_bytes;

static void pass_ms(uint64_t ms)
{
	fault_env_pass_time(test.faults, ms * 1000000);
	ary_read_index_tick(&cluster->read_index, ary_cluster_now_ms(cluster));
}

static void send_data(struct ary_bytes bytes)
{
	assert_int_equal(ary_link_send(data_link, bytes.data, bytes.size, NULL), ARY_OK);
	data_bytes += bytes.size;
	while (ary_peers_received_bytes(cluster->peers, LEADER) < data_bytes)
		ary_thread_sleep(1);
}

/* Opens the leader's data channel, and begins a frame that never ends. */
static void connect_leader(const struct ary_peers_options *peers)
{
	const uint64_t hello[] = {LEADER_ID, cluster->node.cluster, 1, 0, cluster->node.id};
	struct ary_buf frames[2] = {{0}};
	size_t start;

	assert_int_equal(ary_link_connect(&peers->addresses[0], &peers->keys, 60000, &data_link,
					  NULL),
			 ARY_OK);
	assert_true(ary_frame_begin(&frames[0], ARY_FRAME_HELLO, &start) &&
		    ary_wire_put_text(&frames[0], ary_bytes_of(peers->names[LEADER])));
	for (size_t i = 0; i < sizeof(hello) / sizeof(*hello); i++)
		assert_true(ary_wire_put_number(&frames[0], hello[i]));
	ary_frame_end(&frames[0], start);
	assert_true(ary_frame_begin(&frames[1], ARY_FRAME_RAFT, &start));
	ary_frame_extend(&frames[1], 1 << 20);
	data_bytes = 0;
	for (size_t i = 0; i < 2; i++) {
		send_data(ary_buf_view(&frames[i]));
		ary_buf_release(&frames[i]);
	}
}

/* Hands FRAME (released) to the node, as if the leader had sent it on CHANNEL. */
static void deliver(struct ary_buf *frame, enum ary_channel channel)
{
	struct ary_frame_body body = {.start = ary_bytes_skip(ary_buf_view(frame),
							      ARY_FRAME_HEAD_BYTES),
				      .channel = channel};
	enum ary_frame_kind kind = (enum ary_frame_kind)ary_frame_read_head(frame->data).kind;

	assert_true(cluster->options.peers.handler.on_frame(cluster, LEADER, kind, &body));
	ary_buf_release(frame);
}

static void deliver_numbers(enum ary_frame_kind kind, const uint64_t *numbers, size_t count)
{
	struct ary_buf frame = {0};

	assert_true(ary_wire_put_numbers(&frame, kind, numbers, count));
	deliver(&frame, ARY_CHANNEL_CONTROL);
}

/* Makes a follower whose clock stands still. Nothing drives its Raft. */
static int setup(void **state)
{
	unsigned id = (unsigned)getpid();

	(void)state;
	store_test_begin(&test);
	store_test_open(&test);
	fault_env_hold_clock(test.faults, true);
	struct ary_cluster_options options = {
		.env = test.options.env,
		.path = test.tmpdir.path,
		.version = "",
		.peers = {.count = 2},
		.election_ms = ELECTION_MS,
	};
	for (size_t i = 0; i < options.peers.count; i++) {
		snprintf(options.peers.names[i], sizeof(options.peers.names[i]), "127.%u.%u.%u:%zu",
			 id / 62500 % 250 + 1, id / 250 % 250 + 1, id % 250 + 1, 7061 + i);
		assert_int_equal(ary_address_parse(options.peers.names[i],
						   &options.peers.addresses[i], NULL),
				 ARY_OK);
	}
	assert_int_equal(ary_cluster_start(&options, &cluster, NULL), ARY_OK);
	ary_mutex_lock(&cluster->lock);
	cluster->node.cluster = 1;
	cluster->view = (struct ary_view){.term = TERM, .leader = LEADER_ID};
	ary_mutex_unlock(&cluster->lock);
	atomic_store(&cluster->store, test.store);
	connect_leader(&options.peers);
	deliver_numbers(ARY_FRAME_HELLO, (uint64_t[]){LEADER_ID}, 1);
	deliver_numbers(ARY_FRAME_TIMELINES, (uint64_t[]){TERM, 0}, 2);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_link_close(data_link);
	ary_cluster_stop(cluster);
	store_test_end(&test);
	return 0;
}

EACH(setup, teardown);

/* Sends a heartbeat on CHANNEL. Returns it as the commit thread gets it; all zero if it is
 * dropped. */
static struct ary_raft_message heartbeat(enum ary_channel channel, uint64_t term)
{
	struct ary_raft_message message = {.kind = ARY_RAFT_APPEND_ENTRIES,
					   .term = term,
					   .time_ms = 1,
					   .is_ping = channel == ARY_CHANNEL_CONTROL};
	struct ary_buf frame = {0};

	assert_true(ary_wire_put_message(&frame, &message, (struct ary_bytes){NULL, 0}));
	deliver(&frame, channel);
	struct ary_inbound_message *inbound = ary_inbox_take(&cluster->inbox);
	if (inbound == NULL)
		return (struct ary_raft_message){.term = 0};
	message = inbound->message;
	ary_inbox_finish(&cluster->inbox, inbound);
	return message;
}

static bool ping_counts(uint64_t term)
{
	return heartbeat(ARY_CHANNEL_CONTROL, term).is_ping;
}

TEST(leader_pings_are_ignored_once_its_data_channel_has_gone_silent)
{
	for (int i = 0; i < 2; i++) {
		assert_true(ping_counts(TERM));
		pass_ms(TIMEOUT_MS - 1);
		assert_true(ping_counts(TERM));
		pass_ms(1);
		assert_false(ping_counts(TERM));
		send_data(ary_bytes_of("x"));
	}
}

TEST(ping_of_a_new_term_is_ignored_until_the_leader_sends_its_timeline_history)
{
	assert_false(ping_counts(TERM + 1));
}

TEST(ping_on_a_control_channel_with_another_node_id_is_ignored)
{
	deliver_numbers(ARY_FRAME_HELLO, (uint64_t[]){LEADER_ID + 1}, 1);
	assert_false(ping_counts(TERM));
}

TEST(leader_time_in_a_data_heartbeat_is_ignored_while_control_pings_arrive)
{
	assert_int_equal(heartbeat(ARY_CHANNEL_DATA, TERM).time_ms, 1);
	assert_int_equal(heartbeat(ARY_CHANNEL_CONTROL, TERM).time_ms, 1);
	assert_int_equal(heartbeat(ARY_CHANNEL_DATA, TERM).time_ms, 0);
	pass_ms(TIMEOUT_MS);
	assert_int_equal(heartbeat(ARY_CHANNEL_DATA, TERM).time_ms, 1);
}

TEST(the_election_timeout_rises_with_the_round_trip_and_falls_slowly)
{
	assert_int_equal(ary_peer_health_election_ms(20, 20, 49), 20);
	assert_int_equal(ary_peer_health_election_ms(500, 500, 150), 1500);
	assert_int_equal(ary_peer_health_election_ms(500, 1500, 0), 1490);
	assert_int_equal(ary_peer_health_election_ms(500, 500, 501), 5000);
	assert_int_equal(ary_peer_health_election_ms(9000, 9000, 501), 9000);
}

static void ignore(struct ary_read *read)
{
	(void)read;
}

/* Begins READ, whose status is BUSY until it ends. Returns the number of the last round. */
static uint64_t begin(struct ary_read *read)
{
	*read = (struct ary_read){.done = ignore, .status = ARY_BUSY};
	ary_read_index_begin(&cluster->read_index, read);
	return cluster->read_index.number;
}

static void answer(uint64_t round, uint64_t seq)
{
	deliver_numbers(ARY_FRAME_READ_INDEX_DONE, (uint64_t[]){round, TERM, seq, 1}, 4);
}

static void receive_entries_for(uint64_t ms)
{
	for (; ms > 0; ms--) {
		ary_read_index_note_progress(&cluster->read_index);
		pass_ms(1);
	}
}

TEST(read_index_reply_completes_the_reads_up_to_its_round_and_no_later_ones)
{
	struct ary_read reads[3];
	uint64_t rounds[3];

	for (size_t i = 0; i < 3; i++) {
		rounds[i] = begin(&reads[i]);
		pass_ms(10);
	}
	answer(rounds[2] + 1, 0);
	assert_int_equal(reads[0].status, ARY_BUSY);
	answer(rounds[1], 0);
	answer(rounds[0], 0);
	assert_int_equal(reads[0].status, ARY_OK);
	assert_int_equal(reads[1].status, ARY_OK);
	assert_int_equal(reads[2].status, ARY_BUSY);
	ary_read_index_leader_changed(&cluster->read_index);
	answer(rounds[2], 0);
	assert_int_equal(reads[2].status, ARY_BUSY);
	answer(rounds[2] + 1, 0);
	assert_int_equal(reads[2].status, ARY_OK);
}

TEST(read_without_a_read_index_reply_times_out_although_entries_keep_arriving)
{
	struct ary_read read;

	(void)begin(&read);
	receive_entries_for(TIMEOUT_MS);
	assert_int_equal(read.status, ARY_NOT_LEADER);
}

TEST(read_on_a_lagging_follower_times_out_once_entries_stop_arriving)
{
	struct ary_read read;

	answer(begin(&read), 1000);
	receive_entries_for(TIMEOUT_MS);
	assert_int_equal(read.status, ARY_BUSY);
	pass_ms(TIMEOUT_MS);
	assert_int_equal(read.status, ARY_NOT_LEADER);
}

TEST(read_on_a_lagging_follower_fails_after_a_minute_despite_new_entries)
{
	struct ary_read read;

	answer(begin(&read), 1000);
	receive_entries_for(59999);
	assert_int_equal(read.status, ARY_BUSY);
	receive_entries_for(1);
	assert_int_equal(read.status, ARY_NOT_LEADER);
}

/* The leader reports that it has COUNT writes more than this node. */
static void report_ahead(uint64_t count)
{
	deliver_numbers(ARY_FRAME_PROGRESS,
			(uint64_t[]){LEADER_ID, ary_visibility_seq(test.store) + count}, 2);
}

static uint64_t lag_ms(void)
{
	struct ary_cluster_state state;

	ary_cluster_describe(cluster, &state);
	return state.lag_ms;
}

TEST(reported_follower_lag_resets_only_when_it_has_fully_caught_up)
{
	store_test_set(&test, "key", "the first seq");
	report_ahead(1);
	pass_ms(9000);
	report_ahead(2);
	store_test_set(&test, "key", "the first goal");
	assert_int_equal(lag_ms(), 9000);
	report_ahead(1);
	pass_ms(3000);
	report_ahead(1);
	assert_int_equal(lag_ms(), 9000);
	store_test_set(&test, "key", "the second goal");
	assert_int_equal(lag_ms(), 0);
	report_ahead(1);
	assert_int_equal(lag_ms(), 0);
}
