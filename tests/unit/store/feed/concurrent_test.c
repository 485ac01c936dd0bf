/* SPDX-License-Identifier: MIT */
/* Promise: readers of changes have the state of the store at each Mark, while other threads write
 * and compact at full speed. Half of them scan the log, and half resync through the index.
 *
 * The writes are drawn at random; ARYAVARTH_SEED repeats them, but not the order of the threads. */
/* Tier: tsan */
#include <time.h>

#include "base/diag.h"
#include "env/thread.h"
#include "lib/sanitizer.h"
#include "lib/settings.h"
#include "lib/store/change_writer.h"
#include "lib/store/compaction.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/feed/feed.h"

enum { READERS = 4, ROUNDS = 10000, SAMPLED_ROUNDS = 1500, ROUNDS_A_COMPACTION = 30 };

static struct store_test store;
static struct history history;

/* Up to which seq the history has every change. */
static struct {
	struct ary_mutex lock;
	struct ary_cond changed;
	uint64_t seq;
	bool is_last;
} complete;

static void set_complete(bool is_last)
{
	ary_mutex_lock(&complete.lock);
	complete.seq = ary_visibility_seq(store.store);
	complete.is_last = is_last;
	ary_cond_broadcast(&complete.changed);
	ary_mutex_unlock(&complete.lock);
}

/* Waits until the history has all changes up to SEQ. Answers whether it will get more. */
static bool await_complete(uint64_t seq)
{
	ary_mutex_lock(&complete.lock);
	while (complete.seq < seq && !complete.is_last)
		ary_cond_wait(&complete.changed, &complete.lock);
	bool is_last = complete.is_last;
	ary_mutex_unlock(&complete.lock);
	return !is_last;
}

struct reader {
	struct ary_thread thread;
	struct follower follower;
	struct sim_random random;
	enum ary_feed_path path;
	uint64_t resumptions;
};

/* Reads until the connection is "lost", or to the end of the test. False: that was the end. */
static bool read_some(struct reader *reader)
{
	struct follower *follower = &reader->follower;
	struct ary_feed *feed =
		ary_feed_open(store.store, follower->seq, ary_bytes_of(follower->prefix), true);
	uint64_t items = 1 + sim_draw(&reader->random, 2000);
	bool goes_on = true;

	assert_non_null(feed);
	ary_feed_set_path(feed, reader->path);
	ary_feed_allow_resync(feed);
	follower_resume(follower);
	while (goes_on && items-- > 0) {
		struct ary_feed_item item;
		assert_int_equal(ary_feed_next(feed, &item, NULL), ARY_OK);
		if (item.kind == ARY_FEED_RESET) {
			follower_reset(follower);
		} else if (item.kind == ARY_FEED_LINE) {
			follower_take(follower, item.line, ary_wall_ms(ary_env_posix()));
		} else if (item.kind == ARY_FEED_MARK) {
			goes_on = await_complete(item.seq);
			follower_mark(follower, item.seq, ary_wall_ms(ary_env_posix()));
		}
	}
	ary_feed_close(feed);
	return goes_on;
}

static void read_all_the_time(void *context)
{
	struct reader *reader = context;

	while (read_some(reader))
		reader->resumptions++;
}

TEST(watchers_stay_consistent_during_writes_and_compactions)
{
	static struct reader readers[READERS];
	static struct change_writer writer;
	struct sim_random random = {number_from("ARYAVARTH_SEED", (uint64_t)time(NULL))};
	uint64_t last_id = 0;

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)random.state);
	ary_diag_set_level(ARY_DIAG_ERROR);
	store_test_begin(&store);
	store.options.durability = ARY_DURABILITY_NEVER;
	store.options.rotate_bytes = 5000;
	store.options.part_bytes = 200;
	store.options.tombstone_ms = 20;
	store_test_open(&store);
	history_init(&history);
	ary_mutex_init(&complete.lock);
	ary_cond_init(&complete.changed);
	writer.history = &history;
	writer.random = &random;
	writer.last_id = &last_id;
	for (unsigned i = 0; i < READERS; i++) {
		follower_begin(&readers[i].follower, &history, i < 2 ? "a/" : "");
		readers[i].path = i % 2 == 0 ? ARY_FEED_SCAN : ARY_FEED_INDEX;
		readers[i].random.state = random.state + i;
		assert_int_equal(ary_thread_start(&readers[i].thread, "reader", read_all_the_time,
						  &readers[i], NULL),
				 ARY_OK);
	}
	int rounds = SANITIZED || one_in_few() > 1 ? SAMPLED_ROUNDS : ROUNDS;

	for (int round = 0; round < rounds; round++) {
		change_writer_run(&writer, store.store);
		set_complete(false);
		if (round % ROUNDS_A_COMPACTION == 0)
			(void)ary_store_compact_start(store.store, sim_draw(&random, 3) == 0);
	}
	set_complete(true);
	for (int i = 0; i < READERS; i++) {
		const struct follower *follower = &readers[i].follower;
		ary_thread_join(&readers[i].thread);
		print_message("%llu lines, %llu marks, %llu resets, %llu resumptions\n",
			      (unsigned long long)follower->lines,
			      (unsigned long long)follower->marks,
			      (unsigned long long)follower->resets,
			      (unsigned long long)readers[i].resumptions);
		assert_true(follower->marks > 0);
		follower_release(&readers[i].follower);
	}
	store_test_end(&store);
	history_release(&history);
	ary_cond_release(&complete.changed);
	ary_mutex_release(&complete.lock);
}
