/* SPDX-License-Identifier: MIT */
/* Promise: an importer yields after a few writes, so that an event loop serves its other clients.
 * It waits for the commit thread only if its window is full. */
/* Tier: tsan */
#include "lib/store/import.h"
#include "lib/test.h"
#include "store/import/importer_private.h"

EACH(store_test_setup, store_test_teardown);

struct held {
	struct ary_write *writes[ARY_IMPORTER_WRITES_MAX];
	size_t count;
};

static void hold(void *context, struct ary_write *write)
{
	struct held *held = context;

	assert_true(held->count < ARY_IMPORTER_WRITES_MAX);
	held->writes[held->count++] = write;
}

static void count_wake(void *wakes)
{
	++*(_Atomic size_t *)wakes;
}

TEST(importer_yields_between_batches_and_blocks_at_its_in_flight_limit)
{
	enum { STEPS = ARY_IMPORTER_WRITES_MAX / ARY_IMPORTER_STEP_WRITES };
	static struct held held;
	struct store_test *test = *state;
	struct ary_buf text = {0};
	struct ary_importer *importer;
	_Atomic size_t wakes = 0;

	store_test_open(test);
	const struct ary_importer_options options = {
		.store = test->store,
		.submit = hold,
		.submit_context = &held,
		.key_bytes_max = 100,
		.value_bytes_max = 100,
	};
	for (int i = 0; i <= ARY_IMPORTER_WRITES_MAX; i++)
		assert_true(ary_buf_printf(&text, "{\"cmd\":\"Set\",\"key\":\"%d\",%s}\n", i,
					   "\"value\":\"v\""));
	struct ary_bytes rest = ary_buf_view(&text);
	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	for (size_t step = 1; step <= STEPS; step++) {
		assert_int_equal(ary_importer_push(importer, &rest), ARY_IMPORTER_FULL);
		assert_int_equal(held.count, step * ARY_IMPORTER_STEP_WRITES);
		ary_importer_await(importer, count_wake, &wakes);
		assert_int_equal(wakes, step < STEPS ? step : STEPS - 1);
	}
	for (size_t i = 0; i < held.count; i++)
		ary_store_submit(test->store, held.writes[i]);
	store_test_set(test, "after them", "v");
	assert_int_equal(wakes, STEPS);
	held.count = 0;
	assert_int_equal(ary_importer_push(importer, &rest), ARY_IMPORTER_TAKEN);
	assert_int_equal(held.count, 1);
	ary_store_submit(test->store, held.writes[0]);
	assert_int_equal(import_end(importer), ARY_IMPORTER_TAKEN);
	ary_importer_close(importer);
	ary_buf_release(&text);
}
