/* SPDX-License-Identifier: MIT */
/* Promise: an importer yields after a few writes, so that an event loop serves its other clients.
 * It waits for the commit thread only if its window is full. A loan widens that of a sweep. */
/* Tier: tsan */
#include "lib/store/import.h"
#include "lib/test.h"
#include "store/import/importer_private.h"

EACH(store_test_setup, store_test_teardown);

enum { HELD_MAX = 3 * ARY_IMPORTER_WRITES_MAX };

struct held {
	struct ary_write *writes[HELD_MAX];
	size_t count;
};

static void hold(void *context, struct ary_write *write)
{
	struct held *held = context;

	assert_true(held->count < HELD_MAX);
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

/* The keys of one scan, in which the prefix counts as one. */
enum { PAGE = ARY_SCAN_KEYS_MAX - 1 };

static void fill(struct store_test *test)
{
	struct ary_buf text = {0};

	for (int i = 0; i < HELD_MAX; i++)
		assert_true(ary_buf_printf(&text, "{\"cmd\":\"Set\",\"key\":\"%d\",%s}\n", i,
					   "\"value\":\"v\""));
	assert_int_equal(import_run(test, ary_buf_view(&text), text.size).applied, HELD_MAX);
	ary_buf_release(&text);
}

/* Begins to delete all keys, with the removals in HELD. */
static struct ary_importer *begin_sweep(struct store_test *test, struct held *held,
					struct ary_budget *loans)
{
	const struct ary_importer_options options = {.store = test->store,
						     .submit = hold,
						     .submit_context = held,
						     .loan_budget = loans};
	struct ary_importer *importer;

	held->count = 0;
	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	assert_int_equal(ary_importer_push_change(importer,
						  &(struct ary_change){.op = ARY_CHANGE_RESET}),
			 ARY_IMPORTER_TAKEN);
	assert_int_equal(ary_importer_push_change(importer,
						  &(struct ary_change){.op = ARY_CHANGE_MARK}),
			 ARY_IMPORTER_TAKEN);
	return importer;
}

/* Lets IMPORTER go as far as it can. Returns how many pages of keys it has submitted in all. */
static size_t count_pages(struct ary_importer *importer, const struct held *held)
{
	for (int i = 0; i < HELD_MAX / PAGE; i++)
		assert_int_equal(ary_importer_finish(importer), ARY_IMPORTER_FULL);
	return held->count / PAGE;
}

static void answer(const struct held *held, size_t from, size_t to, enum ary_status status)
{
	for (size_t i = from; i < to; i++) {
		held->writes[i]->status = status;
		held->writes[i]->seq = i + 1;
		held->writes[i]->done(held->writes[i]);
	}
}

TEST(sweep_with_a_loan_has_four_pages_in_flight_and_counts_them_all_after_a_failure)
{
	static struct held held, other_held;
	struct store_test *test = *state;
	struct ary_importer_report report;
	struct ary_budget loans;
	_Atomic size_t wakes = 0;

	store_test_open(test);
	fill(test);
	ary_budget_init(&loans, 2 * ARY_IMPORTER_BASE_BYTES);
	struct ary_importer *importer = begin_sweep(test, &held, &loans);
	assert_int_equal(count_pages(importer, &held), 4);
	struct ary_importer *other = begin_sweep(test, &other_held, &loans);
	assert_int_equal(count_pages(other, &other_held), 1);
	ary_importer_close(other);
	answer(&other_held, 0, other_held.count, ARY_OK);

	ary_importer_await(importer, count_wake, &wakes);
	answer(&held, 0, PAGE / 2, ARY_OK);
	assert_int_equal(wakes, 0);
	answer(&held, PAGE / 2, PAGE, ARY_OK);
	assert_int_equal(wakes, 1);
	assert_int_equal(count_pages(importer, &held), 5);
	answer(&held, PAGE, 3 * PAGE, ARY_UNCERTAIN);
	assert_int_equal(count_pages(importer, &held), 5);
	answer(&held, 3 * PAGE, held.count, ARY_OK);
	assert_int_equal(ary_importer_finish(importer), ARY_IMPORTER_FAILED);
	ary_importer_report(importer, &report);
	assert_int_equal(report.swept, 3 * PAGE);
	ary_importer_close(importer);
	assert_int_equal(ary_budget_used(&loans), 0);
}
