/* SPDX-License-Identifier: MIT */
/* Promise: a node receives every frame of a peer whole, up to the size limit of frames. Replies
 * survive if a connection is renewed, and a node hears of those that are lost. Other frames that
 * the new connection overtakes are dropped. The index of a peer that has left is reused. Control
 * frames do not wait behind data. A connection that is meant for another node is closed. */
/* Tier: tsan */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/transport/peers.h"
#include "env/env.h"
#include "env/thread.h"
#include "lib/test.h"
#include "lib/tmpdir.h"
#include "net/socket.h"

enum { NODES = 2, TRIES_MAX = 6000, PAUSE_MS = 10, LATE_MS = 100, LARGE_BYTES = 16 << 20 };

/* A node does not read a frame of this size. */
enum { SKIPPED_BYTES = 3 * ARY_FRAME_BODY_START_BYTES + 1 };

struct node {
	struct ary_peers *peers;
	_Atomic size_t hellos;
	_Atomic size_t starts; /* frames that have begun to arrive, HELLO included */
	_Atomic size_t bytes;  /* of the last frame that came */
	_Atomic size_t losses; /* how often it heard that replies are lost */
	_Atomic size_t replies;
	_Atomic size_t failed_reads;
	_Atomic size_t growths; /* frames that were longer than the one before */
	size_t forgotten;	/* how many peers it has forgotten */
	_Atomic int stage;	/* see stop_lets_a_running_handler_send_its_reply */
};

enum { STAGE_NONE, STAGE_ASKED, STAGE_REPLIES, STAGE_REPLIED, STAGE_PAUSES };

static bool make_hello(void *context, size_t to, struct ary_buf *out)
{
	(void)context;
	(void)to;
	return ary_wire_put_text(out, ary_bytes_of(""));
}

/* Only the frames that a test makes by hand have an address. */
static struct ary_bytes read_dialled(struct ary_bytes body, bool is_copy)
{
	(void)is_copy;
	return ary_wire_text(&(struct ary_wire){.rest = body});
}

static bool welcome(void *context, struct ary_bytes body)
{
	(void)context;
	(void)body;
	return false;
}

/* Replies after the node has had the time to stop. */
static void reply_late(struct node *node, size_t to)
{
	struct ary_buf frame = {0};
	size_t begin;

	atomic_store(&node->stage, STAGE_REPLIES);
	ary_thread_sleep(LATE_MS);
	assert_true(ary_frame_begin(&frame, ARY_FRAME_RAFT, &begin));
	ary_frame_end(&frame, begin);
	(void)ary_peers_send(node->peers, to, ary_buf_view(&frame));
	ary_buf_release(&frame);
	atomic_store(&node->stage, STAGE_REPLIED);
}

static bool take(void *context, size_t from, enum ary_frame_kind kind, struct ary_frame_body *body)
{
	struct node *node = context;
	struct ary_buf whole = {0};
	size_t size = ary_frame_body_size(body);

	atomic_fetch_add(&node->starts, 1);
	bool is_read = size == SKIPPED_BYTES || ary_frame_body_read(body, &whole);
	ary_buf_release(&whole);
	if (!is_read) {
		atomic_fetch_add(&node->failed_reads, 1);
		return false;
	}
	if (kind == ARY_FRAME_HELLO)
		atomic_fetch_add(&node->hellos, 1);
	else if (atomic_exchange(&node->bytes, size) < size)
		atomic_fetch_add(&node->growths, 1);
	if (kind == ARY_FRAME_LOST)
		atomic_fetch_add(&node->losses, 1);
	if (kind == ARY_FRAME_WRITE_DONE)
		atomic_fetch_add(&node->replies, 1);
	while (kind != ARY_FRAME_HELLO && body->channel == ARY_CHANNEL_DATA &&
	       atomic_load(&node->stage) == STAGE_PAUSES)
		ary_thread_sleep(PAUSE_MS);
	if (kind != ARY_FRAME_HELLO && atomic_load(&node->stage) == STAGE_ASKED)
		reply_late(node, from);
	return true;
}

static void copy(void *context, struct ary_link *link, struct ary_bytes body)
{
	(void)context;
	(void)link;
	(void)body;
}

static void lost(void *context, size_t to)
{
	(void)context;
	(void)to;
}

static void forget(void *context, size_t peer)
{
	struct node *node = context;

	(void)peer;
	node->forgotten++;
}

/* The options of node SELF. Each process has addresses of its own. */
static struct ary_peers_options options_of(struct node *node, size_t self)
{
	struct ary_peers_options options = {
		.count = NODES,
		.self = self,
		.handler = {node, make_hello, read_dialled, welcome, take, copy, lost, forget},
	};
	unsigned id = (unsigned)getpid();

	for (size_t i = 0; i < NODES; i++) {
		snprintf(options.names[i], sizeof(options.names[i]), "127.%u.%u.%u:%zu",
			 id / 62500 % 250 + 1, id / 250 % 250 + 1, id % 250 + 1, 7061 + i);
		assert_int_equal(ary_address_parse(options.names[i], &options.addresses[i], NULL),
				 ARY_OK);
	}
	return options;
}

static void start(struct node *node, size_t self)
{
	const struct ary_peers_options options = options_of(node, self);

	assert_int_equal(ary_peers_start(&options, &node->peers, NULL), ARY_OK);
}

static struct ary_buf make_frame(enum ary_frame_kind kind, size_t size)
{
	struct ary_buf frame = {0};
	size_t begin;

	assert_true(ary_frame_begin(&frame, kind, &begin));
	assert_true(ary_buf_reserve(&frame, size));
	memset(frame.data + frame.size, 'x', size);
	frame.size += size;
	ary_frame_end(&frame, begin);
	return frame;
}

static void wait_for(const _Atomic size_t *count, size_t wanted)
{
	for (int i = 0; i < TRIES_MAX && atomic_load(count) != wanted; i++)
		ary_thread_sleep(PAUSE_MS);
	assert_int_equal(atomic_load(count), wanted);
}

/* Sends a frame whose body has SIZE bytes to the other node, and waits until it arrives. */
static void send_frame(struct node *nodes, size_t size)
{
	struct ary_buf frame = make_frame(ARY_FRAME_RAFT, size);

	assert_true(ary_peers_send(nodes[0].peers, 1, ary_buf_view(&frame)));
	wait_for(&nodes[1].bytes, size);
	ary_buf_release(&frame);
}

/* Node 1 may get the HELLO before node 0 counts the connection as open, so wait for both. */
static void await_connection(struct node *nodes)
{
	for (int i = 0; i < TRIES_MAX && (atomic_load(&nodes[1].hellos) == 0 ||
					  !ary_peers_is_connected(nodes[0].peers, 1));
	     i++)
		ary_thread_sleep(PAUSE_MS);
	assert_true(ary_peers_is_connected(nodes[0].peers, 1));
}

static void start_both(struct node *nodes)
{
	for (size_t i = 0; i < NODES; i++)
		start(&nodes[i], i);
	await_connection(nodes);
}

TEST(frames_of_any_size_arrive)
{
	struct node nodes[NODES] = {{.stage = STAGE_NONE}, {.stage = STAGE_NONE}};

	start_both(nodes);
	send_frame(nodes, 100);
	send_frame(nodes, ARY_FRAME_BYTES_MAX);
	send_frame(nodes, ARY_FRAME_BODY_START_BYTES);
	send_frame(nodes, ARY_FRAME_BODY_START_BYTES + 1);
	send_frame(nodes, SKIPPED_BYTES);
	send_frame(nodes, 200);
	for (size_t i = 0; i < NODES; i++)
		ary_peers_stop(nodes[i].peers);
}

TEST(control_frames_overtake_a_blocked_data_channel)
{
	struct node nodes[NODES] = {{.stage = STAGE_NONE}, {.stage = STAGE_PAUSES}};
	struct ary_buf ping = make_frame(ARY_FRAME_RAFT, 7);

	start_both(nodes);
	ary_peers_use_control(nodes[0].peers, 1, true);
	while (!ary_peers_has_control(nodes[0].peers, 1))
		ary_thread_sleep(PAUSE_MS);
	send_frame(nodes, 100);
	uint64_t data_bytes = ary_peers_received_bytes(nodes[1].peers, 0);
	assert_true(data_bytes > 100);
	assert_true(ary_peers_send_control(nodes[0].peers, 1, ary_buf_view(&ping)));
	wait_for(&nodes[1].bytes, 7);
	assert_int_equal(ary_peers_received_bytes(nodes[1].peers, 0), data_bytes);
	atomic_store(&nodes[1].stage, STAGE_NONE);
	send_frame(nodes, 200);
	ary_buf_release(&ping);
	for (size_t i = 0; i < NODES; i++)
		ary_peers_stop(nodes[i].peers);
}

/* No frame may overtake one that is queued, or that the thread of the connection is sending. */
TEST(directly_sent_and_queued_frames_arrive_in_order)
{
	enum { FRAMES = 4000, QUEUED_ONE_IN = 100 };
	struct node nodes[NODES] = {{.stage = STAGE_NONE}, {.stage = STAGE_NONE}};

	start_both(nodes);
	for (size_t size = 1; size <= FRAMES; size++) {
		struct ary_buf frame = make_frame(ARY_FRAME_RAFT, size);

		assert_true((size % QUEUED_ONE_IN == 0 ? ary_peers_send : ary_peers_send_control)(
			nodes[0].peers, 1, ary_buf_view(&frame)));
		ary_buf_release(&frame);
	}
	for (int i = 0; i < TRIES_MAX && atomic_load(&nodes[1].growths) < FRAMES; i++)
		ary_thread_sleep(PAUSE_MS);
	assert_int_equal(atomic_load(&nodes[1].growths), FRAMES);
	for (size_t i = 0; i < NODES; i++)
		ary_peers_stop(nodes[i].peers);
}

/* A node that stops while it handles a peer's message still has the connections for the reply. */
TEST(stop_lets_a_running_handler_send_its_reply)
{
	struct node nodes[NODES] = {{.stage = STAGE_NONE}, {.stage = STAGE_ASKED}};

	start_both(nodes);
	struct ary_buf frame = {0};
	size_t begin;
	assert_true(ary_frame_begin(&frame, ARY_FRAME_RAFT, &begin));
	ary_frame_end(&frame, begin);
	assert_true(ary_peers_send(nodes[0].peers, 1, ary_buf_view(&frame)));
	ary_buf_release(&frame);
	for (int i = 0; i < TRIES_MAX && atomic_load(&nodes[1].stage) != STAGE_REPLIES; i++)
		ary_thread_sleep(PAUSE_MS);
	ary_peers_stop(nodes[1].peers);
	assert_int_equal(atomic_load(&nodes[1].stage), STAGE_REPLIED);
	ary_peers_stop(nodes[0].peers);
}

/* Returns a frame of SIZE bytes, followed by a tail with all of SEGMENT. */
static struct ary_shared_frames *make_tailed_frame(size_t size, struct ary_segment *segment,
						   uint64_t generation)
{
	static _Atomic uint64_t log_generation = 2;
	struct ary_buf frame = make_frame(ARY_FRAME_RAFT, size);

	ary_frame_extend(&frame, ary_segment_bytes(segment));
	struct ary_shared_frames *frames = ary_shared_frames_create(&frame);
	frames->tail =
		(struct ary_segment_range){ary_segment_ref(segment), 0, ary_segment_bytes(segment)};
	frames->log_generation = &log_generation;
	frames->tail_generation = generation;
	return frames;
}

TEST(frame_streamed_from_the_log_file_is_dropped_if_the_log_was_truncated)
{
	struct node nodes[NODES] = {{.stage = STAGE_NONE}, {.stage = STAGE_NONE}};
	struct ary_buf lines = make_frame(ARY_FRAME_RAFT, 100000);
	struct ary_segment *segment;
	struct ary_dir *dir;
	struct tmpdir tmpdir;

	tmpdir_create(&tmpdir);
	assert_int_equal(ary_dir_open(ary_env_posix(), tmpdir.path, false, &dir, NULL), ARY_OK);
	assert_int_equal(ary_segment_create(dir, 0, false, 0, &segment, NULL), ARY_OK);
	assert_int_equal(ary_segment_append(segment, ary_buf_view(&lines), NULL), ARY_OK);
	struct ary_shared_frames *valid = make_tailed_frame(10, segment, 2);
	struct ary_shared_frames *stale = make_tailed_frame(20, segment, 1);
	start_both(nodes);
	assert_true(ary_peers_send_shared(nodes[0].peers, 1, valid));
	for (int i = 0; i < TRIES_MAX && atomic_load(&nodes[1].bytes) == 0; i++)
		ary_thread_sleep(PAUSE_MS);
	assert_int_equal(atomic_load(&nodes[1].bytes), 10 + lines.size);
	assert_true(ary_peers_send_shared(nodes[0].peers, 1, stale));
	for (int i = 0; i < TRIES_MAX && atomic_load(&nodes[1].losses) == 0; i++)
		ary_thread_sleep(PAUSE_MS);
	for (size_t i = 0; i < NODES; i++)
		ary_peers_stop(nodes[i].peers);
	assert_int_equal(atomic_load(&nodes[1].losses), 1);
	assert_int_equal(atomic_load(&nodes[1].growths), 1);
	ary_shared_frames_unref(valid);
	ary_shared_frames_unref(stale);
	assert_false(ary_segment_has_other_refs(segment));
	ary_segment_unref(segment);
	ary_dir_close(dir);
	ary_buf_release(&lines);
	tmpdir_remove(&tmpdir);
}

/* The other node reads nothing, so there is no room for a reply. */
TEST(peer_is_told_of_frames_lost_to_a_full_send_queue)
{
	enum { QUEUED_FRAMES = (96 << 20) / LARGE_BYTES };
	struct node nodes[NODES] = {{.stage = STAGE_NONE}, {.stage = STAGE_PAUSES}};
	struct ary_buf frame = make_frame(ARY_FRAME_RAFT, LARGE_BYTES);

	start_both(nodes);
	struct ary_shared_frames *frames = ary_shared_frames_create(&frame);
	size_t count = 0;
	while (ary_peers_send_shared(nodes[0].peers, 1, frames))
		count++;
	/* The queue is full. The sending thread may hold as much again, and some has left. */
	assert_in_range(count, QUEUED_FRAMES, 3 * QUEUED_FRAMES);
	ary_shared_frames_unref(frames);
	ary_peers_note_loss(nodes[0].peers, 1);
	atomic_store(&nodes[1].stage, STAGE_NONE);
	wait_for(&nodes[1].losses, 1);
	await_connection(nodes);
	/* Do not wait for `bytes`: the old connection's thread may still overwrite it. */
	frame = make_frame(ARY_FRAME_WRITE_DONE, 100);
	assert_true(ary_peers_send(nodes[0].peers, 1, ary_buf_view(&frame)));
	ary_buf_release(&frame);
	wait_for(&nodes[1].replies, 1);
	for (size_t i = 0; i < NODES; i++)
		ary_peers_stop(nodes[i].peers);
}

TEST(no_write_reply_is_lost_when_the_sender_reconnects)
{
	enum { REPLIES = 2000, RENEWALS = 20 };
	struct node nodes[NODES] = {{.stage = STAGE_NONE}, {.stage = STAGE_NONE}};
	struct ary_buf frame = {0};

	start_both(nodes);
	assert_true(ary_wire_put_numbers(&frame, ARY_FRAME_WRITE_DONE, NULL, 0));
	for (int i = 0; i < REPLIES; i++) {
		if (i % (REPLIES / RENEWALS) == 0)
			ary_peers_resend_hello(nodes[0].peers, 1);
		assert_true(ary_peers_send(nodes[0].peers, 1, ary_buf_view(&frame)));
		if (i % 10 == 0)
			ary_thread_sleep(1);
	}
	ary_buf_release(&frame);
	for (int i = 0; i < TRIES_MAX && atomic_load(&nodes[1].replies) < REPLIES; i++)
		ary_thread_sleep(PAUSE_MS);
	assert_int_equal(atomic_load(&nodes[1].replies), REPLIES);
	assert_int_equal(atomic_load(&nodes[1].losses), 0);
	assert_true(atomic_load(&nodes[1].hellos) > 2);
	for (size_t i = 0; i < NODES; i++)
		ary_peers_stop(nodes[i].peers);
}

/* Connects as node 0, which does not run. */
static struct ary_link *connect_by_hand(const struct ary_peers_options *options)
{
	struct ary_link *link;

	assert_int_equal(ary_link_connect(&options->addresses[1], &options->keys, TRIES_MAX, &link,
					  NULL),
			 ARY_OK);
	return link;
}

static void send_by_hand(struct ary_link *link, enum ary_frame_kind kind, const char *text)
{
	struct ary_buf frame = {0};
	size_t begin;

	assert_true(ary_frame_begin(&frame, kind, &begin));
	assert_true(ary_wire_put_text(&frame, ary_bytes_of(text)));
	ary_frame_end(&frame, begin);
	assert_int_equal(ary_link_send(link, frame.data, frame.size, NULL), ARY_OK);
	ary_buf_release(&frame);
}

/* The thread of the earlier one may be slower. It still brings the last replies. */
TEST(newest_connection_of_a_peer_replaces_the_earlier_one)
{
	struct node node = {.stage = STAGE_NONE};
	const struct ary_peers_options options = options_of(&node, 1);
	struct ary_link *links[2];

	start(&node, 1);
	for (int i = 0; i < 2; i++)
		links[i] = connect_by_hand(&options);
	send_by_hand(links[1], ARY_FRAME_HELLO, options.names[0]);
	wait_for(&node.hellos, 1);
	send_by_hand(links[0], ARY_FRAME_HELLO, options.names[0]);
	send_by_hand(links[0], ARY_FRAME_WRITE_DONE, "");
	wait_for(&node.replies, 1);
	send_by_hand(links[1], ARY_FRAME_RAFT, "text");
	wait_for(&node.bytes, 8 + 4);
	assert_int_equal(atomic_load(&node.hellos), 1);
	assert_true(ary_peers_has_incoming(node.peers, 0));
	for (int i = 0; i < 2; i++)
		ary_link_close(links[i]);
	ary_peers_stop(node.peers);
}

/* Connects as node 0, with a HELLO of KIND that names the address DIALLED. */
static struct ary_link *dial(const struct ary_peers_options *options, enum ary_frame_kind kind,
			     const char *dialled)
{
	struct ary_link *link = connect_by_hand(options);
	struct ary_buf frame = {0};
	size_t begin;

	assert_true(ary_frame_begin(&frame, kind, &begin) &&
		    ary_wire_put_text(&frame, ary_bytes_of(options->names[0])) &&
		    ary_wire_put_text(&frame, ary_bytes_of(dialled)));
	ary_frame_end(&frame, begin);
	assert_int_equal(ary_link_send(link, frame.data, frame.size, NULL), ARY_OK);
	ary_buf_release(&frame);
	return link;
}

TEST(connection_for_another_address_is_closed_and_replaces_no_other)
{
	static const enum ary_frame_kind kinds[] = {ARY_FRAME_HELLO, ARY_FRAME_CONTROL_HELLO};
	struct node node = {.stage = STAGE_NONE};
	const struct ary_peers_options options = options_of(&node, 1);
	uint8_t byte;

	start(&node, 1);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
		struct ary_link *right = dial(&options, kinds[i], options.names[1]);
		wait_for(&node.hellos, i + 1);
		struct ary_link *wrong = dial(&options, kinds[i], "other.test:7062");
		ary_link_set_timeout(wrong, TRIES_MAX * PAUSE_MS);
		assert_int_equal(ary_link_receive(wrong, &byte, 1, NULL), ARY_IO);
		assert_int_equal(atomic_load(&node.hellos), i + 1);
		send_by_hand(right, ARY_FRAME_LOST, "");
		wait_for(&node.losses, i + 1);
		ary_link_close(wrong);
		ary_link_close(right);
	}
	ary_peers_stop(node.peers);
}

/* Returns whether a frame of KIND is handled if its last byte comes after the HELLO of a newer
 * connection. A reply behind that frame must arrive in any case. */
static bool is_handled_when_overtaken(enum ary_frame_kind kind)
{
	struct node node = {.stage = STAGE_NONE};
	const struct ary_peers_options options = options_of(&node, 1);
	struct ary_buf frame = make_frame(kind, ARY_FRAME_BODY_START_BYTES + 1);

	start(&node, 1);
	struct ary_link *older = connect_by_hand(&options);
	send_by_hand(older, ARY_FRAME_HELLO, options.names[0]);
	assert_int_equal(ary_link_send(older, frame.data, frame.size - 1, NULL), ARY_OK);
	wait_for(&node.starts, 2);
	struct ary_link *newer = connect_by_hand(&options);
	send_by_hand(newer, ARY_FRAME_HELLO, options.names[0]);
	wait_for(&node.hellos, 2);
	assert_int_equal(ary_link_send(older, frame.data + frame.size - 1, 1, NULL), ARY_OK);
	send_by_hand(older, ARY_FRAME_WRITE_DONE, "text");
	wait_for(&node.bytes, 8 + 4);
	ary_link_close(older);
	ary_link_close(newer);
	ary_peers_stop(node.peers);
	ary_buf_release(&frame);
	return atomic_load(&node.failed_reads) == 0;
}

TEST(frame_of_a_replaced_connection_is_dropped_unless_it_is_a_write_reply)
{
	assert_false(is_handled_when_overtaken(ARY_FRAME_WRITE));
	assert_false(is_handled_when_overtaken(ARY_FRAME_RAFT));
	assert_true(is_handled_when_overtaken(ARY_FRAME_WRITE_DONE));
}

/* Each attempt may cost a name look-up. */
TEST(a_peer_that_fails_is_retried_with_backoff)
{
	enum { ATTEMPTS = 6, PAUSES_MS = 50 + 100 + 200 + 400 + 800 };
	struct node node = {.stage = STAGE_NONE};
	struct ary_peers_options options = options_of(&node, 0);
	struct ary_address bound;
	uint64_t begun_ms = 0;
	int listen_fd;
	int fd;

	/* The peer behaves like a node without the key: it closes each connection. */
	options.keys.has_key = true;
	assert_int_equal(ary_net_listen(&options.addresses[1], &listen_fd, &bound, NULL), ARY_OK);
	ary_net_set_blocking(listen_fd);
	assert_int_equal(ary_peers_start(&options, &node.peers, NULL), ARY_OK);
	for (int i = 0; i < ATTEMPTS; i++) {
		assert_int_equal(ary_net_accept(listen_fd, &fd), ARY_OK);
		begun_ms = i == 0 ? ary_monotonic_ms(ary_env_posix()) : begun_ms;
		ary_net_close(fd);
	}
	assert_true(ary_monotonic_ms(ary_env_posix()) - begun_ms >= PAUSES_MS);
	ary_peers_stop(node.peers);
	ary_net_close(listen_fd);
}

/* ---- Peers that come and go ---- */

/* Adds the peer NUMBER, which does not run. */
static enum ary_status add_absent(struct node *node, unsigned number, size_t *peer_out,
				  struct ary_error *err)
{
	char name[ARY_MEMBER_ADDRESS_BYTES];

	snprintf(name, sizeof(name), "%.64s:%u", ary_peers_address(node->peers, 0)->host,
		 7100 + number);
	return ary_peers_add(node->peers, name, peer_out, err);
}

static void pause_and_forget(struct node *node, size_t peer)
{
	size_t before = node->forgotten;

	ary_peers_pause(node->peers, peer, true);
	for (int i = 0; i < PAUSE_MS * TRIES_MAX && node->forgotten == before; i++) {
		ary_thread_sleep(1);
		ary_peers_forget(node->peers, peer);
	}
	assert_int_equal(node->forgotten, before + 1);
}

TEST(adding_a_peer_to_a_full_table_fails_until_another_is_removed)
{
	struct node node = {.stage = STAGE_NONE};
	struct ary_error err;
	size_t peer;

	start(&node, 0);
	for (unsigned i = NODES; i < ARY_PEERS_MAX; i++)
		assert_int_equal(add_absent(&node, i, &peer, NULL), ARY_OK);
	for (unsigned i = ARY_PEERS_MAX; i < 3 * ARY_PEERS_MAX; i++) {
		size_t former = NODES + i % (ARY_PEERS_MAX - NODES);

		assert_int_equal(add_absent(&node, i, &peer, &err), ARY_BUSY);
		assert_non_null(strstr(err.text, "at most 31 peers"));
		pause_and_forget(&node, former);
		assert_int_equal(ary_peers_add(node.peers, "", &peer, NULL), ARY_INVALID);
		assert_int_equal(add_absent(&node, i, &peer, NULL), ARY_OK);
		assert_int_equal(peer, former);
	}
	assert_int_equal(ary_peers_add(node.peers, "nowhere", &peer, &err), ARY_INVALID);
	assert_non_null(strstr(err.text, "is not HOST:PORT"));
	ary_peers_stop(node.peers);
}

TEST(peer_is_removed_from_the_table_only_when_paused_and_disconnected)
{
	struct node nodes[NODES] = {{.stage = STAGE_NONE}, {.stage = STAGE_NONE}};

	start_both(nodes);
	wait_for(&nodes[0].hellos, 1);
	ary_peers_pause(nodes[0].peers, 1, true);
	for (int i = 0; i < TRIES_MAX && ary_peers_has_incoming(nodes[1].peers, 0); i++)
		ary_thread_sleep(PAUSE_MS);
	assert_false(ary_peers_is_connected(nodes[0].peers, 1));
	ary_peers_forget(nodes[0].peers, 1);
	ary_peers_forget(nodes[1].peers, 0);
	assert_int_equal(nodes[0].forgotten + nodes[1].forgotten, 0);
	ary_peers_pause(nodes[1].peers, 0, true);
	pause_and_forget(&nodes[0], 1);

	/* A node of --peers keeps its index, and can come back. */
	ary_peers_pause(nodes[0].peers, 1, false);
	for (int i = 0; i < TRIES_MAX && !ary_peers_is_connected(nodes[0].peers, 1); i++)
		ary_thread_sleep(PAUSE_MS);
	send_frame(nodes, 100);
	for (size_t i = 0; i < NODES; i++)
		ary_peers_stop(nodes[i].peers);
}
