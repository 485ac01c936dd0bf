/* SPDX-License-Identifier: MIT */
/* Promise: a machine gets whole whatever frame another one may send, up to the limit of frames.
 * Replies survive if a connection is renewed, and a machine hears of those that are lost. */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/transport/peers.h"
#include "env/env.h"
#include "env/thread.h"
#include "lib/test.h"
#include "net/socket.h"

enum { MACHINES = 2, TRIES_MAX = 6000, PAUSE_MS = 10, LATE_MS = 100, LARGE_BYTES = 16 << 20 };

struct machine {
	struct ary_peers *peers;
	_Atomic size_t greetings;
	_Atomic size_t bytes;  /* of the last frame that came */
	_Atomic size_t losses; /* how often it heard that replies are lost */
	_Atomic size_t replies;
	_Atomic int stage; /* see replies_end_before_the_connections */
};

enum { STAGE_NONE, STAGE_ASKED, STAGE_REPLIES, STAGE_REPLIED, STAGE_PAUSES };

static bool greet(void *context, size_t to, struct ary_buf *out)
{
	(void)context;
	return ary_wire_put_number(out, to);
}

static bool welcome(void *context, struct ary_bytes body)
{
	(void)context;
	(void)body;
	return false;
}

/* Replies when the machine has had the time to stop. */
static void reply_late(struct machine *machine, size_t to)
{
	struct ary_buf frame = {0};
	size_t begin;

	atomic_store(&machine->stage, STAGE_REPLIES);
	ary_thread_pause(LATE_MS);
	assert_true(ary_frame_begin(&frame, ARY_FRAME_MESSAGE, &begin));
	ary_frame_end(&frame, begin);
	(void)ary_peers_send(machine->peers, to, ary_buf_view(&frame));
	ary_buf_release(&frame);
	atomic_store(&machine->stage, STAGE_REPLIED);
}

static bool take(void *context, size_t from, enum ary_frame_kind kind, struct ary_bytes body)
{
	struct machine *machine = context;

	if (kind == ARY_FRAME_HELLO)
		atomic_fetch_add(&machine->greetings, 1);
	else
		atomic_store(&machine->bytes, body.size);
	if (kind == ARY_FRAME_LOST)
		atomic_fetch_add(&machine->losses, 1);
	if (kind == ARY_FRAME_WRITE_DONE)
		atomic_fetch_add(&machine->replies, 1);
	while (kind != ARY_FRAME_HELLO && atomic_load(&machine->stage) == STAGE_PAUSES)
		ary_thread_pause(PAUSE_MS);
	if (kind != ARY_FRAME_HELLO && atomic_load(&machine->stage) == STAGE_ASKED)
		reply_late(machine, from);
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

/* The options of machine SELF. Each process has addresses of its own. */
static struct ary_peers_options options_of(struct machine *machine, size_t self)
{
	struct ary_peers_options options = {
		.count = MACHINES,
		.self = self,
		.handler = {machine, greet, welcome, take, copy, lost},
	};
	unsigned id = (unsigned)getpid();

	for (size_t i = 0; i < MACHINES; i++) {
		snprintf(options.names[i], sizeof(options.names[i]), "127.%u.%u.%u:%zu",
			 id / 62500 % 250 + 1, id / 250 % 250 + 1, id % 250 + 1, 7061 + i);
		assert_int_equal(ary_address_parse(options.names[i], &options.addresses[i], NULL),
				 ARY_OK);
	}
	return options;
}

static void start(struct machine *machine, size_t self)
{
	const struct ary_peers_options options = options_of(machine, self);

	assert_int_equal(ary_peers_start(&options, &machine->peers, NULL), ARY_OK);
}

static struct ary_buf make_frame(size_t size)
{
	struct ary_buf frame = {0};
	size_t begin;

	assert_true(ary_frame_begin(&frame, ARY_FRAME_MESSAGE, &begin));
	assert_true(ary_buf_reserve(&frame, size));
	memset(frame.data + frame.size, 'x', size);
	frame.size += size;
	ary_frame_end(&frame, begin);
	return frame;
}

/* Sends a frame whose body has SIZE bytes to the other machine, and waits for it. */
static void send_frame(struct machine *machines, size_t size)
{
	struct ary_buf frame = make_frame(size);

	assert_true(ary_peers_send(machines[0].peers, 1, ary_buf_view(&frame)));
	for (int i = 0; i < TRIES_MAX && atomic_load(&machines[1].bytes) != size; i++)
		ary_thread_pause(PAUSE_MS);
	assert_int_equal(atomic_load(&machines[1].bytes), size);
	ary_buf_release(&frame);
}

static void start_both(struct machine *machines)
{
	for (size_t i = 0; i < MACHINES; i++)
		start(&machines[i], i);
	for (int i = 0; i < TRIES_MAX && (atomic_load(&machines[1].greetings) == 0 ||
					  !ary_peers_is_connected(machines[0].peers, 1));
	     i++)
		ary_thread_pause(PAUSE_MS);
	assert_true(ary_peers_is_connected(machines[0].peers, 1));
}

TEST(frames_of_any_size_arrive)
{
	struct machine machines[MACHINES] = {{.stage = STAGE_NONE}, {.stage = STAGE_NONE}};

	start_both(machines);
	send_frame(machines, 100);
	send_frame(machines, ARY_FRAME_BYTES_MAX);
	send_frame(machines, 200);
	for (size_t i = 0; i < MACHINES; i++)
		ary_peers_stop(machines[i].peers);
}

/* A machine that stops while another one's message is being handled still has the connections for
 * the reply. */
TEST(replies_end_before_the_connections)
{
	struct machine machines[MACHINES] = {{.stage = STAGE_NONE}, {.stage = STAGE_ASKED}};

	start_both(machines);
	struct ary_buf frame = {0};
	size_t begin;
	assert_true(ary_frame_begin(&frame, ARY_FRAME_MESSAGE, &begin));
	ary_frame_end(&frame, begin);
	assert_true(ary_peers_send(machines[0].peers, 1, ary_buf_view(&frame)));
	ary_buf_release(&frame);
	for (int i = 0; i < TRIES_MAX && atomic_load(&machines[1].stage) != STAGE_REPLIES; i++)
		ary_thread_pause(PAUSE_MS);
	ary_peers_stop(machines[1].peers);
	assert_int_equal(atomic_load(&machines[1].stage), STAGE_REPLIED);
	ary_peers_stop(machines[0].peers);
}

/* The other machine takes nothing, so that a reply has no room. */
TEST(a_machine_hears_of_lost_replies)
{
	struct machine machines[MACHINES] = {{.stage = STAGE_NONE}, {.stage = STAGE_PAUSES}};
	struct ary_buf frame = make_frame(LARGE_BYTES);

	start_both(machines);
	struct ary_parcel *parcel = ary_parcel_create(&frame);
	size_t count = 0;
	while (ary_peers_send_parcel(machines[0].peers, 1, parcel))
		count++;
	assert_in_range(count, 4, 10);
	ary_parcel_unref(parcel);
	ary_peers_note_loss(machines[0].peers, 1);
	atomic_store(&machines[1].stage, STAGE_NONE);
	for (int i = 0; i < TRIES_MAX && atomic_load(&machines[1].losses) == 0; i++)
		ary_thread_pause(PAUSE_MS);
	assert_int_equal(atomic_load(&machines[1].losses), 1);
	assert_true(ary_peers_connection(machines[0].peers, 1) > 0);
	send_frame(machines, 100);
	for (size_t i = 0; i < MACHINES; i++)
		ary_peers_stop(machines[i].peers);
}

TEST(replies_survive_a_new_connection)
{
	enum { REPLIES = 2000, RENEWALS = 20 };
	struct machine machines[MACHINES] = {{.stage = STAGE_NONE}, {.stage = STAGE_NONE}};
	struct ary_buf frame = {0};

	start_both(machines);
	assert_true(ary_wire_put_numbers(&frame, ARY_FRAME_WRITE_DONE, NULL, 0));
	for (int i = 0; i < REPLIES; i++) {
		if (i % (REPLIES / RENEWALS) == 0)
			ary_peers_greet_again(machines[0].peers, 1);
		assert_true(ary_peers_send(machines[0].peers, 1, ary_buf_view(&frame)));
		if (i % 10 == 0)
			ary_thread_pause(1);
	}
	ary_buf_release(&frame);
	for (int i = 0; i < TRIES_MAX && atomic_load(&machines[1].replies) < REPLIES; i++)
		ary_thread_pause(PAUSE_MS);
	assert_int_equal(atomic_load(&machines[1].replies), REPLIES);
	assert_int_equal(atomic_load(&machines[1].losses), 0);
	assert_true(atomic_load(&machines[1].greetings) > 2);
	for (size_t i = 0; i < MACHINES; i++)
		ary_peers_stop(machines[i].peers);
}

/* Connects as machine 0, which does not run. */
static struct ary_link *connect_by_hand(const struct ary_peers_options *options)
{
	struct ary_link *link;

	assert_int_equal(ary_link_connect(&options->addresses[1], NULL, TRIES_MAX, &link, NULL),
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

static void wait_for(const _Atomic size_t *count, size_t wanted)
{
	for (int i = 0; i < TRIES_MAX && atomic_load(count) != wanted; i++)
		ary_thread_pause(PAUSE_MS);
	assert_int_equal(atomic_load(count), wanted);
}

/* The thread of the earlier one may be slower. It still brings the last replies. */
TEST(the_last_connection_counts)
{
	struct machine machine = {.stage = STAGE_NONE};
	const struct ary_peers_options options = options_of(&machine, 1);
	struct ary_link *links[2];

	start(&machine, 1);
	for (int i = 0; i < 2; i++)
		links[i] = connect_by_hand(&options);
	send_by_hand(links[1], ARY_FRAME_HELLO, options.names[0]);
	wait_for(&machine.greetings, 1);
	send_by_hand(links[0], ARY_FRAME_HELLO, options.names[0]);
	send_by_hand(links[0], ARY_FRAME_WRITE_DONE, "");
	wait_for(&machine.replies, 1);
	send_by_hand(links[1], ARY_FRAME_MESSAGE, "text");
	wait_for(&machine.bytes, 8 + 4);
	assert_int_equal(atomic_load(&machine.greetings), 1);
	assert_true(ary_peers_hears(machine.peers, 0));
	for (int i = 0; i < 2; i++)
		ary_link_close(links[i]);
	ary_peers_stop(machine.peers);
}

/* Each attempt may cost a name look-up. */
TEST(a_machine_that_fails_is_tried_ever_less_often)
{
	enum { ATTEMPTS = 6, PAUSES_MS = 50 + 100 + 200 + 400 + 800 };
	struct machine machine = {.stage = STAGE_NONE};
	struct ary_peers_options options = options_of(&machine, 0);
	struct ary_address bound;
	uint64_t begun_ms = 0;
	int listen_fd;
	int fd;

	/* A machine without the key. */
	options.has_key = true;
	assert_int_equal(ary_net_listen(&options.addresses[1], &listen_fd, &bound, NULL), ARY_OK);
	ary_net_block(listen_fd);
	assert_int_equal(ary_peers_start(&options, &machine.peers, NULL), ARY_OK);
	for (int i = 0; i < ATTEMPTS; i++) {
		assert_int_equal(ary_net_accept(listen_fd, &fd), ARY_OK);
		begun_ms = i == 0 ? ary_monotonic_ms(ary_env_posix()) : begun_ms;
		ary_net_close(fd);
	}
	assert_true(ary_monotonic_ms(ary_env_posix()) - begun_ms >= PAUSES_MS);
	ary_peers_stop(machine.peers);
	ary_net_close(listen_fd);
}
