/* SPDX-License-Identifier: MIT */
/* Promise: a wait returns when the last request leaves, on any thread. Only its timeout ends it
 * earlier. */
/* Tier: tsan */
#include <stdlib.h>

#include "env/thread.h"
#include "lib/test.h"

enum { THREADS = 4, ROUNDS = 20000, HANDOFFS = 2000, LONG_MS = 60000 };

TEST(wait_succeeds_only_when_the_group_is_empty)
{
	struct ary_wait_group flight;

	ary_wait_group_init(&flight);
	assert_true(ary_wait_group_wait(&flight, 0));
	ary_wait_group_enter(&flight);
	assert_false(ary_wait_group_wait(&flight, 0));
	assert_false(ary_wait_group_wait(&flight, 5));
	ary_wait_group_leave(&flight);
	assert_true(ary_wait_group_wait(&flight, LONG_MS));
	ary_wait_group_release(&flight);
}

/* Enters once before the threads begin, so that it is not empty until all have ended. */
static void come_and_go(void *context)
{
	struct ary_wait_group *flight = context;

	for (int i = 0; i < ROUNDS; i++) {
		ary_wait_group_enter(flight);
		ary_wait_group_leave(flight);
	}
	ary_wait_group_leave(flight);
}

TEST(wait_returns_when_the_last_thread_leaves)
{
	struct ary_thread threads[THREADS];
	struct ary_wait_group flight;

	ary_wait_group_init(&flight);
	for (int i = 0; i < THREADS; i++)
		ary_wait_group_enter(&flight);
	for (int i = 0; i < THREADS; i++) {
		enum ary_status status =
			ary_thread_start(&threads[i], "flight", come_and_go, &flight, NULL);

		assert_int_equal(status, ARY_OK);
	}
	assert_true(ary_wait_group_wait(&flight, LONG_MS));
	for (int i = 0; i < THREADS; i++)
		ary_thread_join(&threads[i]);
	assert_int_equal(atomic_load(&flight.count), 0);
	ary_wait_group_release(&flight);
}

struct handoff {
	/* the thread is to leave it; NULL: it has taken it */
	struct ary_wait_group *_Atomic flight;
	_Atomic bool ends;
};

static void leave_each(void *context)
{
	struct handoff *given = context;

	while (!atomic_load(&given->ends)) {
		struct ary_wait_group *flight = atomic_exchange(&given->flight, NULL);

		if (flight != NULL)
			ary_wait_group_leave(flight);
	}
}

/* Whoever leaves last must not touch it any more when the wait has ended. */
TEST(group_can_be_freed_as_soon_as_the_wait_returns)
{
	struct handoff given = {NULL, false};
	struct ary_thread thread;

	assert_int_equal(ary_thread_start(&thread, "flight", leave_each, &given, NULL), ARY_OK);
	for (int i = 0; i < HANDOFFS; i++) {
		struct ary_wait_group *flight = malloc(sizeof(*flight));

		assert_non_null(flight);
		ary_wait_group_init(flight);
		ary_wait_group_enter(flight);
		atomic_store(&given.flight, flight);
		/* Half of them find it empty at a look, without a signal. */
		while (!ary_wait_group_wait(flight, i % 2 == 0 ? LONG_MS : 0))
			continue;
		ary_wait_group_release(flight);
		free(flight);
	}
	atomic_store(&given.ends, true);
	ary_thread_join(&thread);
}
