/* SPDX-License-Identifier: MIT */
/* Promise: callers take turns on the history thread, however many queries each has. */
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
