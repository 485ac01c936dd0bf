/* SPDX-License-Identifier: MIT */
/* Promise: while memory is short, an import is charged about what it holds. It begins with a small
 * window, which grows only if the budget has ample room. */
/* Tier: asan */
#include "base/memory/memory.h"
#include "lib/store/import.h"
#include "lib/test.h"

enum { KIB = 1024, MIB = 1024 * KIB, HELD_MAX = 2048, LINE_BYTES = 512 * KIB };

static struct ary_budget budget;
static struct ary_importer *importer;
static struct ary_buf text;
static struct ary_write *held[HELD_MAX];
static size_t held_count;

static void hold(void *context, struct ary_write *write)
{
	(void)context;
	assert_true(held_count < HELD_MAX);
	held[held_count++] = write;
}

static void ignore(void *context)
{
	(void)context;
}

static int setup(void **state)
{
	int result = store_test_setup(state);

	store_test_open(*state);
	ary_memory_set_limit(64 * MIB, 0);
	return result;
}

static void close_importer(void)
{
	for (size_t i = 0; i < held_count; i++) {
		held[i]->status = ARY_BUSY;
		held[i]->done(held[i]);
	}
	held_count = 0;
	ary_importer_close(importer);
	importer = NULL;
}

static int teardown(void **state)
{
	close_importer();
	ary_buf_release(&text);
	ary_memory_set_limit(0, 0);
	return store_test_teardown(state);
}

EACH(setup, teardown);

/* The importer's writes stay in flight. */
static void open_importer(const struct store_test *test, uint64_t budget_bytes, bool keeps_window)
{
	const struct ary_importer_options options = {
		.store = test->store,
		.submit = hold,
		.budget = &budget,
		.keeps_window = keeps_window,
		.key_bytes_max = KIB,
		.value_bytes_max = MIB,
	};

	ary_budget_init(&budget, budget_bytes);
	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	assert_in_range(ary_budget_used(&budget), 1, 300 * KIB);
}

/* Pushes `text` until the importer has taken all, or makes no progress. */
static enum ary_importer_state push(void)
{
	struct ary_bytes rest = ary_buf_view(&text);
	enum ary_importer_state state;
	unsigned idle_rounds = 0;

	do {
		size_t before = rest.size;

		state = ary_importer_push(importer, &rest);
		idle_rounds = rest.size == before ? idle_rounds + 1 : 0;
		if (state == ARY_IMPORTER_FULL)
			ary_importer_await(importer, ignore, NULL);
	} while (state == ARY_IMPORTER_FULL && idle_rounds < 3);
	text.size = 0;
	return state;
}

static void add(const char *words)
{
	assert_true(ary_buf_append(&text, ary_bytes_of(words)));
}

static size_t window_of(const struct store_test *test, uint64_t budget_bytes, bool keeps_window)
{
	open_importer(test, budget_bytes, keeps_window);
	for (size_t i = 0; i < HELD_MAX; i++)
		add("{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\"}\n");
	assert_int_equal(push(), ARY_IMPORTER_FULL);
	size_t count = held_count;

	assert_int_equal(ary_budget_used(&budget) / (2 * KIB), count);
	close_importer();
	assert_int_equal(ary_budget_used(&budget), 0);
	return count;
}

TEST(window_grows_only_if_half_of_the_budget_stays_free)
{
	assert_int_equal(window_of(*state, 8 * MIB, false),
			 ary_importer_base_bytes_max() / (2 * KIB));
	assert_int_equal(window_of(*state, 4 * MIB, false),
			 ary_importer_first_base_bytes() / (2 * KIB));
	assert_int_equal(window_of(*state, 8 * MIB, true),
			 ary_importer_first_base_bytes() / (2 * KIB));
}

TEST(incomplete_line_is_charged_once)
{
	open_importer(*state, 8 * MIB, false);
	add("{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"");
	for (size_t i = 0; i < LINE_BYTES / 8; i++)
		add("12345678");
	assert_int_equal(push(), ARY_IMPORTER_TAKEN);
	assert_in_range(ary_budget_used(&budget), LINE_BYTES, LINE_BYTES + 300 * KIB);
	/* Its copies have no room beside other requests. */
	assert_true(ary_budget_take(&budget, 7 * MIB));
	add("\"}\n");
	(void)push();
	assert_int_equal(import_end(importer), ARY_IMPORTER_FAILED);
	assert_int_equal(held_count, 0);
}

TEST(many_resets_are_charged)
{
	open_importer(*state, 8 * MIB, false);
	for (int i = 0; i < 1000; i++)
		assert_true(ary_buf_printf(&text, "{\"cmd\":\"Reset\",\"prefix\":\"%090d\"}\n", i));
	assert_int_equal(push(), ARY_IMPORTER_TAKEN);
	assert_in_range(ary_budget_used(&budget), 700 * KIB, MIB);
}

TEST(sweep_is_charged_for_its_page_of_keys)
{
	store_test_fill(*state, 1000);
	open_importer(*state, 8 * MIB, false);
	add("{\"cmd\":\"Reset\",\"prefix\":\"\"}\n{\"cmd\":\"Mark\"}\n\n");
	(void)push();
	assert_int_equal(held_count, 1000);
	assert_true(ary_budget_used(&budget) > 1000 * sizeof(struct ary_write));
	assert_true(ary_budget_used(&budget) > ary_importer_first_base_bytes());
}
