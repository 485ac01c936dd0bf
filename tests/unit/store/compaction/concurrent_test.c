/* SPDX-License-Identifier: MIT */
/* Promise: during a compaction, readers never see a wrong or missing value, and no write is lost. A
 * second request joins it, and a close ends it. */
/* Tier: tsan */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "env/thread.h"
#include "lib/sim/hold.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"

enum { KEYS = 40, READERS = 2, ROUNDS = 12 };

static struct store_test store;

/* Holds a merge that is about to create its file. */
static struct hold merge;

struct answers {
	struct ary_mutex lock;
	struct ary_cond cond;
	int count;
	enum ary_status status; /* of the last one */
};

static struct answers answers;

static void note_answer(struct ary_compaction_request *request)
{
	ary_mutex_lock(&answers.lock);
	answers.count++;
	answers.status = request->report.status;
	ary_cond_broadcast(&answers.cond);
	ary_mutex_unlock(&answers.lock);
}

static void await_answers(int count)
{
	ary_mutex_lock(&answers.lock);
	while (answers.count < count)
		ary_cond_wait(&answers.cond, &answers.lock);
	ary_mutex_unlock(&answers.lock);
}

static int setup(void **state)
{
	(void)state;
	store_test_begin(&store);
	hold_init(&merge, FAULT_FILE_CREATE, ".tmp");
	memset(&answers, 0, sizeof(answers));
	ary_mutex_init(&answers.lock);
	ary_cond_init(&answers.cond);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	store_test_end(&store);
	hold_release(&merge);
	ary_cond_release(&answers.cond);
	ary_mutex_release(&answers.lock);
	return 0;
}

EACH(setup, teardown);

/* Starts a compaction, whose merge is then held. */
static void start_compaction(struct ary_compaction_request *request)
{
	hold_set(&merge, true);
	fault_env_set_hook(store.faults, hold_hook, &merge);
	*request = (struct ary_compaction_request){.done = note_answer};
	ary_store_compact(store.store, request);
	hold_await(&merge);
}

TEST(writes_during_a_merge_are_kept)
{
	struct ary_compaction_request request;

	store.options.rotate_bytes = 700;
	store_test_open(&store);
	store_test_fill(&store, 20);
	store_test_fill(&store, 20);
	start_compaction(&request);
	store_test_set(&store, "k1", "during");
	store_test_remove(&store, "k2");
	store_test_set(&store, "new", "during");
	store_test_remove(&store, "k4");
	store_test_set(&store, "k4", "back");
	store_test_fill(&store, 1);
	hold_set(&merge, false);
	await_answers(1);
	assert_int_equal(answers.status, ARY_OK);
	for (int reopened = 0; reopened < 2; reopened++) {
		store_test_expect(&store, "k0", "k0");
		store_test_expect(&store, "k1", "during");
		store_test_expect(&store, "k2", NULL);
		store_test_expect(&store, "k3", "k3");
		store_test_expect(&store, "k4", "back");
		store_test_expect(&store, "new", "during");
		uint64_t live = store_test_stats(&store).live_bytes;
		store_test_reopen(&store);
		assert_int_equal(store_test_stats(&store).live_bytes, live);
	}
}

TEST(report_shows_a_running_compaction_and_then_its_result)
{
	struct ary_compaction_request request;
	struct ary_compaction_report report;

	store_test_open(&store);
	store_test_fill(&store, 20);
	store_test_fill(&store, 20);
	start_compaction(&request);
	ary_store_compaction_report(store.store, &report);
	assert_int_equal(report.state, ARY_COMPACTION_RUNNING);
	assert_int_equal(report.runs, 0);
	assert_true(report.bytes_before > 0);
	hold_set(&merge, false);
	await_answers(1);
	ary_store_compaction_report(store.store, &report);
	assert_int_equal(report.runs, 1);
	assert_true(report.bytes_after < report.bytes_before);
}

TEST(later_requests_join_the_running_compaction)
{
	struct ary_compaction_request requests[3];

	store_test_open(&store);
	store_test_fill(&store, 20);
	store_test_fill(&store, 20);
	start_compaction(&requests[0]);
	for (int i = 1; i < 3; i++) {
		requests[i] = (struct ary_compaction_request){.done = note_answer};
		ary_store_compact(store.store, &requests[i]);
	}
	ary_store_compact_start(store.store, false);
	hold_set(&merge, false);
	await_answers(3);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(requests[i].report.status, ARY_OK);
		assert_int_equal(requests[i].report.runs, 1);
	}
}

static void close_store(void *context)
{
	enum ary_status *status = context;

	*status = ary_store_close(store.store, NULL);
}

/* Asks for compactions until the store refuses one, because its close is under way. The held merge
 * keeps the close from ending meanwhile. More and more seldom, as not many requests may wait. */
static int ask_until_refused(struct ary_compaction_request *requests, int count)
{
	for (int asked = 0; asked < count; asked++) {
		requests[asked] = (struct ary_compaction_request){.done = note_answer};
		ary_store_compact(store.store, &requests[asked]);
		ary_mutex_lock(&answers.lock);
		bool refused = answers.count > 0;
		ary_mutex_unlock(&answers.lock);
		if (refused)
			return asked + 1;
		ary_thread_sleep(5 * ((uint64_t)asked + 1));
	}
	fail_msg("the close did not begin");
	return 0;
}

TEST(close_aborts_a_running_compaction_and_fails_its_requests)
{
	static struct ary_compaction_request requests[2000];
	struct ary_thread closer = {.running = false};
	enum ary_status status = ARY_IO;

	store.options.rotate_bytes = 100000;
	store_test_open(&store);
	for (int i = 0; i < 5; i++)
		store_test_fill(&store, KEYS);
	start_compaction(&requests[0]);
	assert_int_equal(ary_thread_start(&closer, "closer", close_store, &status, NULL), ARY_OK);
	int asked = ask_until_refused(requests + 1, 1999);
	hold_set(&merge, false);
	ary_thread_join(&closer);
	store.store = NULL;
	assert_int_equal(status, ARY_OK);
	assert_int_equal(answers.count, asked + 1);
	for (int i = 0; i <= asked; i++)
		assert_int_equal(requests[i].report.status, ARY_SHUTDOWN);
	fault_env_reset(store.faults);
	store_test_open(&store);
	store_test_expect_filled(&store, KEYS);
	assert_true(store_test_stats(&store).stale_bytes > 0);
}

struct traffic {
	struct ary_thread thread;
	_Atomic bool *stop;
	uint64_t reads;
	bool wrong;
};

/* Every key always has a value, which begins with the key's name. */
static void read_all_the_time(void *context)
{
	struct traffic *traffic = context;
	char key[16];

	do {
		for (int i = 0; i < KEYS; i++) {
			struct ary_value got;
			snprintf(key, sizeof(key), "k%d", i);
			enum ary_status status =
				ary_store_get(store.store, ary_bytes_of(key), &got, NULL);
			traffic->wrong = traffic->wrong || status != ARY_OK ||
					 !ary_bytes_start_with(got.value, ary_bytes_of(key));
			if (status == ARY_OK)
				ary_value_release(&got);
			traffic->reads++;
		}
	} while (!atomic_load(traffic->stop) && !traffic->wrong);
}

static void write_round(int round)
{
	char key[16];
	char value[32];

	for (int i = 0; i < KEYS; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		snprintf(value, sizeof(value), "%s of %d", key, round);
		store_test_set(&store, key, value);
		snprintf(key, sizeof(key), "gone%d", i);
		store_test_set(&store, key, "soon");
		store_test_remove(&store, key);
	}
}

TEST(reads_during_writes_and_compactions_return_no_wrong_value)
{
	struct traffic readers[READERS];
	_Atomic bool stop = false;

	store.options.rotate_bytes = 2000;
	store.options.compact_stale_bytes = 3000;
	store.options.durability = ARY_DURABILITY_NEVER;
	store_test_open(&store);
	write_round(0);
	for (int i = 0; i < READERS; i++) {
		readers[i] = (struct traffic){.stop = &stop};
		assert_int_equal(ary_thread_start(&readers[i].thread, "reader", read_all_the_time,
						  &readers[i], NULL),
				 ARY_OK);
	}
	for (int round = 1; round <= ROUNDS; round++) {
		write_round(round);
		assert_int_equal(store_test_compact(&store).status, ARY_OK);
	}
	atomic_store(&stop, true);
	for (int i = 0; i < READERS; i++) {
		ary_thread_join(&readers[i].thread);
		assert_false(readers[i].wrong);
		assert_true(readers[i].reads > 0);
	}
	store_test_reopen(&store);
	char value[32];
	snprintf(value, sizeof(value), "k7 of %d", ROUNDS);
	store_test_expect(&store, "k7", value);
	store_test_expect(&store, "gone7", NULL);
	assert_int_equal(store_test_stats(&store).keys, KEYS);
}
