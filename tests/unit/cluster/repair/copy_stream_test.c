/* SPDX-License-Identifier: MIT */
/* Promise: whatever files a receiver has, it ends with a durable copy of the sender's segments. The
 * blocks before the first difference are not sent again. A failed call or a power failure does not
 * spoil the next attempt. Random frames harm neither end.
 *
 * ARYAVARTH_SEED: the first random case. */
/* Tier: tsan */
#include "cluster/repair/copy_stream.h"

#include <string.h>
#include <sys/socket.h>

#include "base/number.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/test.h"
#include "log/segment.h"

enum { BLOCK = ARY_COPY_BLOCK_BYTES, SEGMENTS = 2, CLUSTER = 77, CASES = 40, FRAME_CASES = 2000 };

static const char *const names[] = {"0.log", "1.log", "2.log"};
static uint8_t content[(ARY_COPY_HELD_BLOCKS_MAX + 2) * BLOCK];
static struct sim_env source, target;
static struct ary_pinned_segment segments[SEGMENTS];
static const struct ary_log_cursor logs = {.segments = segments, .count = SEGMENTS};
static struct ary_copy_stream sender, receiver;
static int sockets[2];
static bool can_resume;

/* Gives the sender segment NUMBER. Its file is longer than BYTES, as an active segment is. */
static void pin(size_t number, size_t bytes)
{
	struct ary_dir *dir;

	if (segments[number].segment != NULL) {
		ary_segment_unref(segments[number].segment);
		sim_disk_unlink(&source.disk, names[number]);
	}
	sim_disk_put(&source.disk, names[number], (struct ary_bytes){content, bytes + 9});
	assert_int_equal(ary_dir_open(&source.env, "store/logs", false, &dir, NULL), ARY_OK);
	assert_int_equal(ary_segment_open(dir, number, 0, &segments[number].segment, NULL), ARY_OK);
	segments[number].file = ary_segment_file(segments[number].segment);
	segments[number].bytes = bytes;
	ary_dir_close(dir);
}

static int setup(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(content); i += 251)
		content[i] = (uint8_t)(i | 1);
	memset(segments, 0, sizeof(segments));
	sim_env_init_durable(&source);
	sim_env_init(&target);
	pin(0, 100);
	pin(1, 2 * BLOCK + 100);
	can_resume = true;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (size_t i = 0; i < SEGMENTS; i++)
		ary_segment_unref(segments[i].segment);
	sim_env_release(&source);
	sim_env_release(&target);
	return 0;
}

EACH(setup, teardown);

static void empty_target(void)
{
	sim_env_release(&target);
	sim_env_init(&target);
}

static void ignore_progress(void *context)
{
	(void)context;
}

static void open_streams(void)
{
	/* cppcheck-suppress constVariable ; the streams write to it */
	static uint8_t blocks[2][BLOCK];
	const struct ary_link_keys keys = {.has_key = false};

	sender = (struct ary_copy_stream){.block = blocks[0]};
	receiver = (struct ary_copy_stream){.block = blocks[1], .on_progress = ignore_progress};
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets), 0);
	assert_int_equal(ary_link_accept(sockets[0], &keys, 0, &sender.link, NULL), ARY_OK);
	assert_int_equal(ary_link_accept(sockets[1], &keys, 0, &receiver.link, NULL), ARY_OK);
	ary_link_allow_pauses(sender.link);
	assert_int_equal(ary_dir_open(&target.env, "store/logs", false, &receiver.logs, NULL),
			 ARY_OK);
}

static void close_streams(void)
{
	ary_link_close(sender.link);
	ary_link_close(receiver.link);
	ary_dir_close(receiver.logs);
}

static void run_sender(void *context)
{
	(void)context;
	if (ary_copy_stream_send(&sender, &logs, can_resume, CLUSTER) != ARY_OK)
		ary_link_shutdown(sender.link);
}

static bool try_copy(void)
{
	struct ary_thread thread;
	struct ary_copy_frame first;
	uint64_t cluster = 0;

	open_streams();
	assert_int_equal(ary_thread_start(&thread, "sender", run_sender, NULL, NULL), ARY_OK);
	assert_int_equal(ary_copy_stream_receive_frame(&receiver, &first), ARY_OK);
	enum ary_status status = ary_copy_stream_receive(&receiver, first, &cluster);
	ary_link_shutdown(receiver.link);
	ary_thread_join(&thread);
	close_streams();
	return status == ARY_OK && cluster == CLUSTER;
}

static bool expect_equal(void *context, struct sim_disk *disk)
{
	(void)context;
	assert_int_equal(disk->cache.count, SEGMENTS);
	for (size_t i = 0; i < SEGMENTS; i++)
		assert_true(ary_bytes_equal(ary_buf_view(sim_disk_find(disk, names[i]).bytes),
					    (struct ary_bytes){content, segments[i].bytes}));
	return true;
}

static void expect_durable_copy(void)
{
	const struct sim_crash_options options = {.exhaustive_max = 8,
						  .random = &(struct sim_random){1}};

	assert_true(try_copy());
	assert_true(sim_crash_states(&target, &options, expect_equal, NULL));
}

/* Gives the receiver BYTES of segment NUMBER, of which the one at WRONG differs. */
static void hold(size_t number, size_t bytes, size_t wrong)
{
	content[wrong] ^= 1;
	sim_disk_put(&target.disk, names[number], (struct ary_bytes){content, bytes});
	content[wrong] ^= 1;
}

TEST(resumed_copy_reuses_existing_files_up_to_their_first_wrong_block)
{
	uint64_t first = number_from("ARYAVARTH_SEED", 1);

	for (uint64_t seed = first; seed <= first + CASES / one_in(); seed++) {
		struct sim_random random = {seed};
		uint64_t kept = 0;

		empty_target();
		for (size_t i = 0; i <= SEGMENTS; i++) {
			static const size_t rests[] = {0, 1, 100, 101};
			size_t bytes = sim_draw(&random, 3) * BLOCK;
			size_t wrong = sim_draw(&random, UINT64_C(4) * BLOCK);
			size_t equal = ary_min_u64(wrong, i < SEGMENTS ? segments[i].bytes : 0);

			bytes += rests[sim_draw(&random, 4)];
			hold(i, bytes, wrong);
			kept += bytes <= equal ? bytes : equal / BLOCK * BLOCK;
		}
		expect_durable_copy();
		assert_int_equal(receiver.kept_bytes, kept);
	}
}

TEST(resumed_copy_reuses_all_of_a_long_partly_received_file)
{
	size_t bytes = sizeof(content) - BLOCK;

	pin(1, bytes);
	hold(1, bytes - 1, bytes);
	expect_durable_copy();
	assert_int_equal(receiver.kept_bytes, bytes - 1);
}

TEST(copy_from_an_older_version_works_without_resume_support)
{
	can_resume = false;
	expect_durable_copy();
	assert_int_equal(receiver.total_bytes, 0);
}

TEST(snapshot_receiver_frees_the_space_of_files_that_the_sender_lacks_before_writing)
{
	target.volume_bytes = segments[0].bytes + segments[1].bytes;
	hold(2, target.volume_bytes, 0);
	expect_durable_copy();
}

struct failure {
	uint64_t calls_left;
	struct sim_random random;
	struct sim_disk after_power_cut;
};

static enum sim_verdict fail_call(void *context, struct sim_call *call)
{
	struct failure *failure = context;

	if (failure->calls_left == 0 || --failure->calls_left > 0)
		return SIM_DO;
	sim_crash_draw(call->disk, &failure->random, &failure->after_power_cut);
	return SIM_FAIL_IO;
}

TEST(snapshot_transfer_resumes_after_a_failure_or_a_power_cut_at_any_io_call)
{
	struct failure failure = {.random = {number_from("ARYAVARTH_SEED", 1)}};

	pin(1, BLOCK + 5000);
	for (uint64_t nth = 1;; nth++) {
		empty_target();
		hold(1, BLOCK + 7, BLOCK);
		hold(2, 7, 0);
		failure.calls_left = nth;
		failure.after_power_cut = (struct sim_disk){0};
		target.hook = fail_call;
		target.hook_context = &failure;
		(void)try_copy();
		if (failure.calls_left > 0)
			break;
		expect_durable_copy();
		empty_target();
		for (size_t i = 0; i < failure.after_power_cut.cache.count; i++) {
			struct sim_entry file = sim_disk_entry(&failure.after_power_cut, i);

			sim_disk_put(&target.disk, file.name, ary_buf_view(file.bytes));
		}
		sim_disk_release(&failure.after_power_cut);
		expect_durable_copy();
		assert_true(receiver.kept_bytes >= BLOCK);
	}
}

/* Sends a few frames on STREAM, mostly of the kind USUAL, and then the end of file on its FD. */
static void send_random_frames(struct ary_copy_stream *stream, int fd, enum ary_frame_kind usual,
			       struct sim_random *random)
{
	static const uint64_t edges[] = {0, 0, 0, 1, 24, 100, 101, BLOCK, UINT64_MAX};

	for (uint64_t left = sim_draw(random, 6); left > 0; left--) {
		enum ary_frame_kind kinds[] = {usual, usual, ARY_FRAME_FILE, ARY_FRAME_COPY_DONE};
		size_t count = sim_draw(random, 4) > 0 ? 2 : 3;
		uint64_t numbers[3];

		for (size_t i = 0; i < count; i++)
			numbers[i] = edges[sim_draw(random, sizeof(edges) / sizeof(*edges))];
		assert_int_equal(ary_copy_stream_send_numbers(stream, kinds[sim_draw(random, 4)],
							      numbers, count),
				 ARY_OK);
	}
	ary_net_shutdown_write(fd);
}

TEST(copy_receiver_fails_on_random_frames)
{
	const struct ary_copy_frame plan = {.kind = ARY_FRAME_COPY_PLAN, .first = BLOCK};
	uint64_t first = number_from("ARYAVARTH_SEED", 1);

	pin(1, 100);
	for (uint64_t seed = first; seed < first + FRAME_CASES / one_in(); seed++) {
		struct sim_random random = {seed};
		uint64_t cluster;

		empty_target();
		hold(0, 100, 100);
		open_streams();
		send_random_frames(&sender, sockets[0], ARY_FRAME_COPY_CONFIRMED, &random);
		assert_int_not_equal(ary_copy_stream_receive(&receiver, plan, &cluster), ARY_OK);
		assert_true(receiver.kept_bytes <= 100);
		close_streams();
		open_streams();
		send_random_frames(&receiver, sockets[1], ARY_FRAME_COPY_HELD, &random);
		run_sender(NULL);
		close_streams();
	}
}
