/* SPDX-License-Identifier: MIT */
/* Promise: callers take turns on the history thread, however many queries each has. A long query
 * lets shorter ones run inside it. */
/* Tier: tsan */
#include <string.h>

#include "env/latch.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/history/worker.h"

/* The order of submission. A letter is a caller, and a dash is a query without one. */
static const char callers[] = "aaabb--a";

enum { COUNT = sizeof(callers) - 1 };

static struct ary_latch queued, done;
static char order[COUNT + 1];

static void answer(struct ary_history_query *query, const atomic_bool *stopped,
		   const struct ary_error *err)
{
	size_t count = strlen(order);

	(void)stopped;
	(void)err;
	if (count == 0)
		ary_latch_wait_and_release(&queued);
	order[count] = (char)(query->caller != 0 ? query->caller : '-');
	if (count + 1 == COUNT)
		ary_latch_open(&done);
}

TEST_WITH(queries_are_served_round_robin_by_caller, store_test_setup, store_test_teardown)
{
	struct store_test *test = *state;
	struct ary_history_query queries[COUNT];

	store_test_open(test);
	ary_latch_init(&queued);
	ary_latch_init(&done);
	for (size_t i = 0; i < COUNT; i++) {
		queries[i] = (struct ary_history_query){
			.answer = answer,
			.caller = callers[i] != '-' ? (uint64_t)callers[i] : 0,
		};
		ary_history_worker_submit(test->store, &queries[i]);
	}
	ary_latch_open(&queued);
	ary_latch_wait_and_release(&done);
	assert_string_equal(order, "ab--abaa");
}

TEST(only_a_shorter_query_or_a_much_younger_stream_may_interrupt)
{
	static const struct ary_history_query key = {.length = ARY_HISTORY_LENGTH_KEY};
	static const struct ary_history_query page = {.length = ARY_HISTORY_LENGTH_PAGE};
	static const struct ary_history_query young = {.length = ARY_HISTORY_LENGTH_STREAM};
	static const struct ary_history_query old = {.length = ARY_HISTORY_LENGTH_STREAM,
						     .yields = 1000};
	static const struct ary_history_query slow_key = {.length = ARY_HISTORY_LENGTH_KEY,
							  .yields = 1000};

	assert_true(ary_history_may_interrupt(&key, &page, true));
	assert_true(ary_history_may_interrupt(&key, &young, true));
	assert_true(ary_history_may_interrupt(&page, &young, true));
	assert_true(ary_history_may_interrupt(&young, &old, false));
	assert_false(ary_history_may_interrupt(&young, &old, true));
	assert_false(ary_history_may_interrupt(&old, &young, false));
	assert_false(ary_history_may_interrupt(&old, &old, false));
	assert_false(ary_history_may_interrupt(&page, &page, false));
	assert_false(ary_history_may_interrupt(&young, &slow_key, false));
	assert_false(ary_history_may_interrupt(&key, &slow_key, false));
}

enum { TURN_NS = 5000000 };

/* A query that yields `yields_wanted` times, and notes its letter when it ends. Only `k` takes
 * time, and `L` notes a dot when as much has passed again. */
struct yielding {
	struct ary_history_query query; /* must be first */
	struct store_test *test;
	char letter;
	unsigned yields_wanted;
	unsigned delays;
};

static void note_delay(struct ary_history_query *query)
{
	((struct yielding *)(void *)query)->delays++;
}

static void yield_and_answer(struct ary_history_query *query, const atomic_bool *stopped,
			     const struct ary_error *err)
{
	const struct yielding *own = (struct yielding *)(void *)query;

	(void)stopped;
	(void)err;
	if (own->letter == 'L')
		ary_latch_wait_and_release(&queued);
	for (unsigned i = 0; i < own->yields_wanted; i++) {
		ary_history_worker_yield(own->test->store);
		if (i == 10) {
			order[strlen(order)] = '.';
			fault_env_pass_time(own->test->faults, TURN_NS);
		}
	}
	if (own->letter == 'k')
		fault_env_pass_time(own->test->faults, TURN_NS);
	order[strlen(order)] = own->letter;
	if (own->letter == 'L')
		ary_latch_open(&done);
}

TEST_WITH(short_queries_pass_a_long_stream_which_gets_as_much_time, store_test_setup,
	  store_test_teardown)
{
	struct store_test *test = *state;
	struct yielding queries[] = {
		{.query.length = ARY_HISTORY_LENGTH_STREAM, .letter = 'L', .yields_wanted = 1000},
		{.query.length = ARY_HISTORY_LENGTH_STREAM, .letter = 's', .yields_wanted = 5},
		{.query.length = ARY_HISTORY_LENGTH_PAGE, .letter = 'p', .yields_wanted = 2},
		{.query.length = ARY_HISTORY_LENGTH_KEY, .letter = 'k'},
	};

	store_test_open(test);
	fault_env_hold_clock(test->faults, true);
	memset(order, 0, sizeof(order));
	ary_latch_init(&queued);
	ary_latch_init(&done);
	for (size_t i = 0; i < sizeof(queries) / sizeof(queries[0]); i++) {
		queries[i].query.answer = yield_and_answer;
		queries[i].query.on_delay = note_delay;
		queries[i].test = test;
		ary_history_worker_submit(test->store, &queries[i].query);
	}
	ary_latch_open(&queued);
	ary_latch_wait_and_release(&done);
	assert_string_equal(order, "k.psL");
	/* So the interrupted stream can send its heartbeats. */
	assert_int_equal(queries[0].delays, 5 + 2);
}
