/* SPDX-License-Identifier: MIT */
/* Promise: readers of changes who stop at any line and go on later have the state of the store at
 * each Mark, whatever happens in the meantime: writes, expired values, compactions, restarts and
 * crashes. That holds if feeds scan the log, and if they read through the index.
 *
 * The store runs on a simulated env. Its calls are where the readers read on, and where writes come
 * beside a compaction. A failure prints the seed, and ARYAVARTH_SEED repeats it. Under a sanitizer
 * the store has real threads, and the readers read between the writes. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/diag.h"
#include "lib/sanitizer.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/sim/env.h"
#include "lib/sim/thread_use.h"
#include "lib/store/change_writer.h"
#include "lib/store/compaction.h"
#include "lib/store/follower.h"
#include "lib/test.h"
#include "store/commit/commit.h"
#include "store/core/state.h"
#include "store/feed/feed.h"
#include "store/salvage/verify.h"

enum { READERS = 4, ITEMS_MAX = 40 };

struct reader {
	struct follower follower;
	struct ary_feed *feed; /* NULL: it does not read now */
};

static struct sim_env sim;
static struct sim_random generator;
static struct ary_store_options options;
static struct ary_store *store;
static struct history history;
static struct reader readers[READERS];
static uint64_t last_id;
static uint64_t resumptions;
static enum ary_feed_path path;
static bool cuts_power;
static bool is_reading; /* a reader is at work */
static bool is_writing; /* beside a compaction */
static bool is_quiet;	/* the store is being opened or closed */

static uint64_t draw(uint64_t below)
{
	return sim_draw(&generator, below);
}

static uint64_t now_ms(void)
{
	return atomic_load(&sim.wall_ms);
}

/* ---- The readers ---- */

static void stop_reading(struct reader *reader)
{
	ary_feed_close(reader->feed);
	reader->feed = NULL;
}

static void start_reading(struct reader *reader)
{
	struct follower *follower = &reader->follower;

	follower_resume(follower);
	reader->feed = ary_feed_open(store, follower->seq, ary_bytes_of(follower->prefix), true);
	assert_non_null(reader->feed);
	ary_feed_set_path(reader->feed, path);
	if (draw(4) == 0)
		ary_feed_allow_resync(reader->feed);
}

/* Takes the next item. Answers whether there may be more now. */
static bool take_item(struct reader *reader)
{
	struct ary_feed_item item;
	struct ary_error err;

	if (ary_feed_next(reader->feed, &item, &err) != ARY_OK)
		fail_msg("%s", err.text);
	if (item.kind == ARY_FEED_LINE)
		follower_take(&reader->follower, item.line, now_ms());
	else if (item.kind == ARY_FEED_RESET)
		follower_reset(&reader->follower);
	else if (item.kind == ARY_FEED_MARK)
		follower_mark(&reader->follower, item.seq, now_ms());
	return item.kind != ARY_FEED_END && item.kind != ARY_FEED_PAUSE;
}

static void read_on(struct reader *reader)
{
	static const char *const prefixes[] = {"", "a/"};
	struct follower *follower = &reader->follower;
	uint64_t choice = draw(100);
	uint64_t items = draw(3) == 0 ? ITEMS_MAX : draw(4);

	if (choice < 3)
		follower_begin(follower, &history, prefixes[draw(2)]);
	if (choice < 25)
		stop_reading(reader);
	else if (choice < 30 && reader->feed != NULL)
		ary_feed_suspend(reader->feed);
	if (reader->feed == NULL) {
		start_reading(reader);
		resumptions++;
	}
	while (items-- > 0 && take_item(reader))
		continue;
}

static void let_read(void)
{
	if (is_reading || is_quiet || sim.frozen)
		return;
	is_reading = true;
	read_on(&readers[draw(READERS)]);
	is_reading = false;
}

/* In the end every reader gets to a MARK at the present state. */
static void read_all(void)
{
	for (int i = 0; i < READERS; i++) {
		struct reader *reader = &readers[i];
		stop_reading(reader);
		start_reading(reader);
		uint64_t marks = reader->follower.marks;
		while (reader->follower.marks == marks)
			(void)take_item(reader);
		stop_reading(reader);
	}
}

/* ---- The simulated env ---- */

static void write_some(struct change_writer *writer)
{
	writer->history = &history;
	writer->random = &generator;
	writer->frozen = &sim.frozen;
	writer->last_id = &last_id;
	change_writer_run(writer, store);
}

/* Whether CALL is one of the compaction thread, where writes can come. */
static bool is_compaction(const struct sim_call *call)
{
	size_t size = call->name != NULL ? strlen(call->name) : 0;

	return call->op == SIM_OP_RENAME ||
	       (size > 4 && strcmp(call->name + size - 4, ".tmp") == 0);
}

static enum sim_verdict hook(void *context, struct sim_call *call)
{
	static struct change_writer writer;

	(void)context;
	if (is_quiet || call->recovering)
		return SIM_DO;
	if (draw(3) == 0)
		let_read();
	if (!is_writing && is_compaction(call) && draw(3) == 0) {
		is_writing = true;
		write_some(&writer);
		is_writing = false;
		let_read();
	}
	/* The process ends here. What it does until the test notices is not made. */
	if (is_compaction(call) && draw(60) == 0)
		sim.frozen = true;
	return SIM_DO;
}

static void open_store(void)
{
	struct ary_error err;

	options.durability = (enum ary_durability)draw(3);
	options.rotate_bytes = 300 + draw(3000);
	options.compact_stale_bytes = draw(2) == 0 ? 0 : 1000 + draw(10000);
	options.compact_percent = 10 + draw(60);
	options.merge_bytes_max = draw(3) == 0 ? UINT64_C(1) << 30 : 1000 + draw(10000);
	options.checkpoint_bytes_min = draw(2) * 300;
	/* Only a close writes it: no other thread may change the disk while the model looks. */
	options.snapshot_ratio = UINT32_MAX;
	options.part_bytes = 20 + draw(300);
	options.tombstone_ms = draw(2) == 0 ? 0 : draw(5000);
	is_quiet = true;
	if (ary_store_open(&options, &store, &err) != ARY_OK)
		fail_msg("%s", err.text);
	is_quiet = false;
}

static void note_last_seq(void *context, const struct ary_segment_report *log)
{
	uint64_t *last_seq = context;

	*last_seq = log->seq_last > *last_seq ? log->seq_last : *last_seq;
}

/* What the power failure that happens now leaves is the disk from here on. Read before the store is
 * open again, because that may then write at once. */
static void cut_power(void)
{
	struct sim_disk left = {.inode_count = 0};
	uint64_t last_seq = 0;
	const struct ary_verify_options verification = {.env = &sim.env,
							.path = "store",
							.found = note_last_seq,
							.context = &last_seq};
	struct ary_verify_report report;
	struct ary_error err;

	sim_crash_draw(&sim.disk, &generator, &left);
	sim_disk_release(&sim.disk);
	sim.disk = left;
	enum ary_status status = ary_verify_store(&verification, &report, &err);
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		fail_msg("%s", err.text);
	history_cut(&history, last_seq);
}

static void let_close_write_snapshot(struct ary_store *running, struct ary_job *job)
{
	(void)job;
	running->options.snapshot_ratio = 0;
}

static void reopen(bool kills)
{
	struct ary_job job = {.run = let_close_write_snapshot}; /* the commit thread reads it */
	struct ary_error err;

	for (int i = 0; i < READERS; i++)
		stop_reading(&readers[i]);
	is_quiet = true;
	if (kills)
		sim.frozen = true;
	ary_commit_run_job(store, &job);
	enum ary_status status = ary_store_close(store, &err);
	/* Known only now: a compaction that was already in the hook may have killed the process. */
	bool is_killed = sim.frozen;
	if (status != ARY_OK && !is_killed)
		fail_msg("%s", err.text);
	sim.frozen = false;
	if (is_killed && cuts_power)
		cut_power();
	open_store();
}

/* How many files the simulated disk has had. */
static int count_files(void)
{
	ary_mutex_lock(&sim.lock);
	int count = sim.disk.inode_count;
	ary_mutex_unlock(&sim.lock);
	return count;
}

static void step(void)
{
	static struct change_writer writer;
	uint64_t choice = draw(1000);
	struct ary_stats stats;

	if (choice < 500)
		write_some(&writer);
	else if (choice < 900)
		let_read();
	else if (choice < 940)
		(void)ary_store_compact_start(store, draw(4) == 0);
	else if (choice < 950)
		(void)compaction_run(store, draw(4) == 0);
	else if (choice < 990)
		atomic_fetch_add(&sim.wall_ms, draw(1000));
	ary_store_stats(store, &stats);
	/* The simulated disk has room for 160 files at once. */
	if (!sim.frozen && stats.logs > 100)
		(void)compaction_run(store, true);
	/* The disk also has room for only SIM_INODES_MAX files in its life. A power failure renews
	 * it. */
	bool is_used_up = cuts_power && count_files() > 150;
	if (sim.frozen || is_used_up || choice >= 990)
		reopen(is_used_up || draw(2) == 0);
}

static void run(uint64_t wanted)
{
	uint64_t marks = 0;
	uint64_t resets = 0;
	uint64_t lines = 0;

	resumptions = 0;
	ary_store_options_default(&options);
	options.env = &sim.env;
	options.path = "store";
	options.create = true;
	options.disk_reserve_bytes = 0;
	options.preallocate_bytes = draw(2) * 500;
	sim.hook = SANITIZED ? NULL : hook;
	history_init(&history);
	for (int i = 0; i < READERS; i++) {
		follower_begin(&readers[i].follower, &history, i == 0 ? "a/" : "");
		/* A power failure may take back what came before the part. */
		readers[i].follower.stops_in_parts = !cuts_power;
	}
	open_store();
	while (resumptions < wanted)
		step();
	if (sim.frozen)
		reopen(true);
	read_all();
	for (int i = 0; i < READERS; i++) {
		marks += readers[i].follower.marks;
		resets += readers[i].follower.resets;
		lines += readers[i].follower.lines;
		follower_release(&readers[i].follower);
	}
	is_quiet = true;
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
	print_message("%llu resumptions, %llu lines, %llu marks, %llu resets, %zu changes\n",
		      (unsigned long long)resumptions, (unsigned long long)lines,
		      (unsigned long long)marks, (unsigned long long)resets, history.count);
	history_release(&history);
	sim_env_release(&sim);
	memset(readers, 0, sizeof(readers));
}

/* ---- The tests ---- */

static int setup(void **state)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));

	(void)state;
	generator.state = seed;
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	ary_diag_set_level(ARY_DIAG_ERROR);
	print_message("Messages about damage come from processes that have been killed already.\n");
	return 0;
}

EACH(setup, NULL);

static uint64_t wanted_resumptions(void)
{
	uint64_t plain = one_in_few() > 1 ? 4000 : 20000;

	return number_from("ARYAVARTH_RESUMPTIONS", SANITIZED ? 1000 : plain);
}

static void run_on(enum ary_feed_path forced)
{
	path = forced;
	cuts_power = false;
	sim_env_init_durable(&sim);
	run(wanted_resumptions());
}

TEST(watcher_of_a_log_scan_matches_the_store_at_each_progress_mark)
{
	run_on(ARY_FEED_SCAN);
}

TEST(watcher_reading_by_index_matches_the_store_at_each_progress_mark)
{
	run_on(ARY_FEED_INDEX);
}

TEST(watcher_choosing_scan_or_index_matches_the_store_at_each_progress_mark)
{
	run_on(ARY_FEED_CHEAPER);
}

/* Some of what readers have seen may be lost. They begin again then. */
TEST(resumed_watcher_matches_the_store_after_power_failures)
{
	cuts_power = true;
	for (int i = 0; i < 10; i++) {
		path = i % 2 == 0 ? ARY_FEED_SCAN : ARY_FEED_INDEX;
		sim_env_init(&sim);
		run(wanted_resumptions() / 100);
	}
}
