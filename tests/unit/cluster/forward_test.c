/* SPDX-License-Identifier: MIT */
/* Promise: a write that a leader has refused is retried, but neither for ever nor on a node that
 * has failed. A leader of an older version gets no write that it cannot decode. A follower keeps to
 * the leader's window, and waits for a leader that makes progress. Small writes overtake. A write
 * is not sent on a connection that the leader has closed. */
/* Tier: tsan */
#include "cluster/forward.h"

#include <stdio.h>

#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "cluster/transport/peers_private.h"
#include "cluster/transport/write_codec.h"
#include "lib/sim/fault_env.h"
#include "lib/test.h"
#include "lib/tmpdir.h"
#include "net/socket.h"
#include "store/update/update.h"

static const uint64_t ELECTION_MS = 3600000;

static struct tmpdir dir;
static struct fault_env *faults;
static struct ary_cluster *cluster;
static struct ary_write change;
static _Atomic int answers;

static void count_answer(struct ary_write *write)
{
	(void)write;
	answers++;
}

/* Makes a leader without a store, and proposes a membership change, which waits in its queue. */
static int setup(void **state)
{
	static struct ary_membership_request request;

	(void)state;
	tmpdir_create(&dir);
	faults = fault_env_create(ary_env_posix());
	struct ary_cluster_options options = {
		.env = fault_env_env(faults),
		.path = dir.path,
		.version = "1",
		.peers = {.names = {"127.0.0.1:0"}, .count = 1},
		.election_ms = ELECTION_MS,
	};
	assert_int_equal(ary_address_parse("127.0.0.1:0", &options.peers.addresses[0], NULL),
			 ARY_OK);
	assert_int_equal(ary_cluster_start(&options, &cluster, NULL), ARY_OK);
	cluster->view = (struct ary_view){.term = 1, .is_leader = true};
	change = (struct ary_write){.op = ARY_WRITE_MEMBERS,
				    .membership = &request,
				    .done = count_answer};
	answers = 0;
	ary_forwards_propose(&cluster->forwards, &change);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_cluster_stop(cluster);
	fault_env_destroy(faults);
	tmpdir_remove(&dir);
	return 0;
}

EACH(setup, teardown);

/* No tick ever finds the write waiting, as on a busy node. */
TEST(membership_change_retried_over_elections_fails_at_its_deadline)
{
	for (int elections = 1; elections <= 5; elections++) {
		assert_int_equal(answers, 0);
		fault_env_pass_time(faults, ELECTION_MS * 900000);
		ary_membership_abort_all(&cluster->membership);
		ary_forwards_leader_changed(&cluster->forwards);
	}
	assert_int_equal(answers, 1);
	assert_int_equal(change.status, ARY_NOT_LEADER);
}

TEST(membership_change_on_a_failed_node_gets_not_leader_without_a_retry)
{
	atomic_store(&cluster->is_broken, true);
	ary_membership_abort_all(&cluster->membership);
	assert_int_equal(answers, 1);
	assert_int_equal(change.status, ARY_NOT_LEADER);
}

TEST(fenced_update_or_lock_renewal_fails_as_unsupported_if_the_leader_is_too_old)
{
	struct ary_update update = {.kind = ARY_UPDATE_TOUCH};
	struct ary_write check = {.op = ARY_WRITE_CHECK};
	struct ary_write fenced = {.op = ARY_WRITE_UPDATE,
				   .update = &update,
				   .is_batch = true,
				   .batch_next = &check,
				   .done = count_answer};

	ary_mutex_lock(&cluster->lock);
	cluster->node.cluster = 1;
	cluster->by_peer[1].hello = (struct ary_hello){.is_known = true,
						       .id = 7,
						       .cluster = 1,
						       .last_op = ARY_WRITE_UPDATE,
						       .protocol = ARY_PROTOCOL_QUOTA};
	cluster->view = (struct ary_view){.term = 2, .leader = 7};
	ary_mutex_unlock(&cluster->lock);
	ary_forwards_propose(&cluster->forwards, &fenced);
	assert_int_equal(answers, 1);
	assert_int_equal(fenced.status, ARY_UNSUPPORTED);
	ary_mutex_lock(&cluster->lock);
	cluster->by_peer[1].hello.protocol = ARY_PROTOCOL_ORDER;
	ary_mutex_unlock(&cluster->lock);
	for (update.kind = ARY_UPDATE_RENEW_LOCK; update.kind < ARY_UPDATE_KINDS; update.kind++) {
		struct ary_write write = {.op = ARY_WRITE_UPDATE,
					  .update = &update,
					  .done = count_answer};

		ary_forwards_propose(&cluster->forwards, &write);
		assert_int_equal(write.status, ARY_UNSUPPORTED);
	}
	/* The node can stop only when the change of `setup` has its answer. */
	atomic_store(&cluster->is_broken, true);
	ary_membership_abort_all(&cluster->membership);
}

/* Makes peer 1 the ready leader: a socket that reads nothing. Returns the socket. */
static int follow_silent_leader(void)
{
	char name[ARY_MEMBER_ADDRESS_BYTES];
	struct ary_address bound;
	size_t peer;
	int fd;

	assert_int_equal(ary_net_listen(&cluster->options.peers.addresses[0], &fd, &bound, NULL),
			 ARY_OK);
	snprintf(name, sizeof(name), "127.0.0.1:%u", (unsigned)bound.port);
	assert_int_equal(ary_peers_add(cluster->peers, name, &peer, NULL), ARY_OK);
	while (!ary_peers_is_connected(cluster->peers, peer))
		ary_thread_sleep(1);
	ary_mutex_lock(&cluster->lock);
	cluster->node.cluster = 1;
	cluster->by_peer[peer].hello = (struct ary_hello){.is_known = true, .id = 7, .cluster = 1};
	cluster->view = (struct ary_view){.term = 2, .leader = 7};
	ary_mutex_unlock(&cluster->lock);
	cluster->forwards.ready_term = 2;
	return fd;
}

static void leave_silent_leader(int fd)
{
	atomic_store(&cluster->is_broken, true);
	ary_membership_abort_all(&cluster->membership);
	ary_net_close(fd);
}

/* Answers the last write that was sent with BUSY. WINDOW_BYTES 0: as an earlier version does. */
static void answer_last(enum ary_channel channel, uint64_t window_bytes)
{
	struct ary_buf body = {0};

	assert_true(ary_wire_put_number(&body, cluster->forwards.id));
	assert_true(ary_write_codec_put_busy(&body, &(struct ary_write_head){.count = 1}));
	assert_true(window_bytes == 0 || ary_wire_put_number(&body, window_bytes));
	assert_true(
		ary_forwards_handle_result(&cluster->forwards, 1, channel, ary_buf_view(&body)));
	ary_buf_release(&body);
}

TEST(forwarded_writes_are_held_back_by_the_leaders_flow_control_window)
{
	enum { WRITES = 6 };
	struct ary_write writes[WRITES];
	int fd = follow_silent_leader();

	for (size_t i = 0; i < WRITES; i++) {
		writes[i] = (struct ary_write){.op = ARY_WRITE_SET, .done = count_answer};
		ary_forwards_propose(&cluster->forwards, &writes[i]);
		if (i == 0)
			answer_last(ARY_CHANNEL_DATA, 1);
	}
	assert_int_equal(writes[0].status, ARY_BUSY);
	assert_int_equal(ary_forwards_count(&cluster->forwards), 2);
	answer_last(ARY_CHANNEL_DATA, 2 * sizeof(*writes));
	assert_int_equal(ary_forwards_count(&cluster->forwards), 4);
	answer_last(ARY_CHANNEL_DATA, 0);
	assert_int_equal(ary_forwards_count(&cluster->forwards), WRITES);
	ary_forwards_peer_lost(&cluster->forwards, 1);
	leave_silent_leader(fd);
}

TEST(small_writes_of_other_keys_bypass_a_full_window_up_to_a_limit)
{
	enum { WRITES = 8, LARGE = 2, IMPORT = 3 };
	static const uint8_t large[8192];
	static const char *const keys[WRITES] = {"a", "b", "b", "c", "d", "e", "f", "g"};
	struct ary_write writes[WRITES];
	int fd = follow_silent_leader();

	cluster->forwards.window_bytes = 8 * sizeof(*writes);
	for (size_t i = 0; i < WRITES; i++) {
		writes[i] = (struct ary_write){.op = ARY_WRITE_SET,
					       .key = ary_bytes_of(keys[i]),
					       .value = {large, i < LARGE ? sizeof(large) : 1},
					       .position = i == IMPORT,
					       .done = count_answer};
		ary_forwards_propose(&cluster->forwards, &writes[i]);
		assert_int_equal(ary_forwards_count(&cluster->forwards),
				 1 + (i > IMPORT) + (i > IMPORT + 1));
	}
	answer_last(ARY_CHANNEL_DATA, 0);
	assert_int_equal(writes[IMPORT + 2].status, ARY_BUSY);
	assert_int_equal(ary_forwards_count(&cluster->forwards), WRITES);
	ary_forwards_peer_lost(&cluster->forwards, 1);
	leave_silent_leader(fd);
}

static void pass_seconds(uint64_t seconds)
{
	fault_env_pass_time(faults, seconds * 1000000000);
	ary_forwards_tick(&cluster->forwards, ary_cluster_now_ms(cluster));
}

static void set_leader(uint64_t id)
{
	ary_mutex_lock(&cluster->lock);
	cluster->view.leader = id;
	ary_mutex_unlock(&cluster->lock);
	ary_forwards_leader_changed(&cluster->forwards);
}

TEST(forwarded_write_times_out_only_if_the_leader_makes_no_progress)
{
	struct ary_write write = {.op = ARY_WRITE_SET, .done = count_answer};
	int fd = follow_silent_leader();

	ary_forwards_propose(&cluster->forwards, &write);
	set_leader(0);
	set_leader(7);
	for (uint64_t seconds = 0; seconds <= ELECTION_MS / 1000; seconds++) {
		pass_seconds(1);
		ary_forwards_note_progress(&cluster->forwards);
	}
	assert_int_equal(answers, 0);
	pass_seconds(10);
	assert_int_equal(write.status, ARY_UNCERTAIN);
	leave_silent_leader(fd);
}

static bool has_sent_all(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	bool has_sent = sender->state == ARY_SENDER_WAITING && sender->pending.size == 0;
	ary_mutex_unlock(&sender->lock);
	return has_sent;
}

/* Closing the leader's socket resets the connection, but only after a send in progress. */
static void check_write_after_the_leaders_death(int fd)
{
	struct ary_write write = {.op = ARY_WRITE_SET, .done = count_answer};
	uint64_t sent = ary_forwards_count(&cluster->forwards);

	while (!has_sent_all(&cluster->peers->outgoing[1]))
		ary_thread_sleep(1);
	ary_net_close(fd);
	fault_env_pass_time(faults, 1000000);
	ary_forwards_propose(&cluster->forwards, &write);
	assert_int_equal(ary_forwards_count(&cluster->forwards), sent);
	pass_seconds(ARY_REQUEST_ELECTIONS * ELECTION_MS / 1000);
	assert_int_equal(write.status, ARY_NOT_LEADER);
	leave_silent_leader(-1);
}

TEST(write_is_not_sent_to_a_leader_whose_connection_has_closed)
{
	check_write_after_the_leaders_death(follow_silent_leader());
}

TEST(closed_connection_to_the_leader_is_found_also_with_a_write_in_flight)
{
	/* The connection's thread may end this write as late as the teardown. */
	static struct ary_write earlier = {.op = ARY_WRITE_SET, .done = count_answer};
	int fd = follow_silent_leader();

	ary_forwards_propose(&cluster->forwards, &earlier);
	check_write_after_the_leaders_death(fd);
}

static void refuse_last(void)
{
	const struct ary_write refused = {.op = ARY_WRITE_SET, .status = ARY_NOT_LEADER};
	struct ary_buf body = {0};

	assert_true(ary_wire_put_number(&body, cluster->forwards.id) &&
		    ary_write_codec_put_result(&body, &refused));
	assert_true(ary_forwards_handle_result(&cluster->forwards, 1, ARY_CHANNEL_DATA,
					       ary_buf_view(&body)));
	ary_buf_release(&body);
}

TEST(write_that_the_leader_keeps_refusing_times_out_with_not_leader)
{
	struct ary_write write = {.op = ARY_WRITE_SET, .done = count_answer};
	int fd = follow_silent_leader();

	fault_env_hold_clock(faults, true);
	atomic_store(&cluster->election_ms, 1000);
	cluster->forwards.ready_term = 0;
	ary_forwards_propose(&cluster->forwards, &write);
	for (int i = 0; i < 4; i++) {
		ary_forwards_note_progress(&cluster->forwards);
		refuse_last();
		pass_seconds(1);
	}
	assert_int_equal(answers, 1);
	assert_int_equal(write.status, ARY_NOT_LEADER);
	leave_silent_leader(fd);
}

TEST(forwarded_write_keeps_waiting_while_the_former_leader_is_alive)
{
	struct ary_write write = {.op = ARY_WRITE_SET, .done = count_answer};
	int fd = follow_silent_leader();

	fault_env_hold_clock(faults, true);
	atomic_store(&cluster->election_ms, 2000);
	ary_forwards_propose(&cluster->forwards, &write);
	set_leader(0);
	for (int i = 0; i < 9; i++) {
		pass_seconds(1);
		ary_forwards_note_alive(&cluster->forwards, 1);
	}
	refuse_last();
	pass_seconds(1);
	set_leader(7);
	assert_int_equal(ary_forwards_count(&cluster->forwards), 2);
	set_leader(0);
	pass_seconds(2);
	assert_int_equal(write.status, ARY_UNCERTAIN);
	leave_silent_leader(fd);
}

TEST(forwarded_write_waits_while_the_old_leader_still_sends_and_no_new_one_is_elected)
{
	int fd = follow_silent_leader();

	fault_env_hold_clock(faults, true);
	atomic_store(&cluster->election_ms, 1500);
	for (int has_successor = 0; has_successor <= 1; has_successor++) {
		struct ary_write write = {.op = ARY_WRITE_SET, .done = count_answer};
		int seconds = 0;

		set_leader(7);
		ary_forwards_propose(&cluster->forwards, &write);
		set_leader(0);
		for (answers = 0; answers == 0; seconds++) {
			if (seconds <= 4)
				cluster->by_peer[1].control.data_ms = ary_cluster_now_ms(cluster);
			ary_peer_health_check_data(cluster, 1, has_successor);
			pass_seconds(1);
		}
		assert_int_equal(seconds, has_successor ? 2 : 7);
	}
	leave_silent_leader(fd);
}

TEST(reply_on_the_control_connection_completes_a_forwarded_write_but_not_an_import)
{
	int fd = follow_silent_leader();

	for (int is_import = 0; is_import <= 1; is_import++) {
		struct ary_write write = {.op = ARY_WRITE_SET,
					  .is_bounded = is_import,
					  .done = count_answer};

		answers = 0;
		ary_forwards_propose(&cluster->forwards, &write);
		answer_last(ARY_CHANNEL_CONTROL, 0);
		assert_int_equal(answers, !is_import);
		answer_last(ARY_CHANNEL_DATA, 0);
		assert_int_equal(answers, 1);
	}
	leave_silent_leader(fd);
}
