/* SPDX-License-Identifier: MIT */
/* Promise: at the memory limit only new keys are refused, until keys are deleted. TTLs and locks
 * have a margin, which ends too. Replay is never refused, and a cache evicts instead. The same
 * holds for a limit that changes, and for the pressure of other programs, which evicts nothing.
 * A follower refuses only entries that add memory, and only near the kernel's limit. */
/* Tier: tsan */
#include <stdio.h>

#include "base/memory/memory.h"
#include "lib/store/fixture.h"
#include "lib/store/import.h"
#include "lib/test.h"
#include "log/lock_mark.h"
#include "store/commit/commit.h"
#include "store/commit/key_memory.h"

enum { LIMIT = 1 << 20, KEYS_BYTES = LIMIT / 2, MARGIN = LIMIT / 64, WRITES_MAX = 3000 };
enum { KEY_BYTES = 400, HOUR_MS = 3600000 };

static struct store_test test;

static int setup(void **state)
{
	(void)state;
	store_test_begin(&test);
	fault_env_skip_syncs(test.faults);
	ary_memory_set_limit(LIMIT, 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	store_test_end(&test);
	ary_memory_set_keys_ceiling(UINT64_MAX);
	ary_memory_set_kernel_limit(0);
	ary_memory_set_limit(0, 0);
	return 0;
}

EACH(setup, teardown);

static const char *name(int number)
{
	static char key[KEY_BYTES + 1];

	snprintf(key, sizeof(key), "%0*d.lock", KEY_BYTES - 5, number);
	return key;
}

/* Sets keys like MODEL, from number FIRST on, until one is refused. Returns its number. */
static int fill(int first, struct ary_write model)
{
	enum ary_status status = ARY_OK;
	int number = first - 1;

	while (status == ARY_OK && ++number < WRITES_MAX) {
		struct ary_write write = model;

		write.key = ary_bytes_of(name(number));
		status = ary_store_write(test.store, &write);
	}
	assert_int_equal(status, ARY_MEMORY_FULL);
	return number;
}

static int open_full(void)
{
	store_test_open(&test);
	return fill(0, (struct ary_write){.op = ARY_WRITE_SET});
}

static void expect_bytes(uint64_t bytes)
{
	assert_in_range(store_test_stats(&test).memory_keys_bytes, bytes - 2048, bytes + 2048);
}

TEST(store_at_its_memory_limit_refuses_only_new_keys_until_deletes)
{
	int count = open_full();

	expect_bytes(KEYS_BYTES);
	store_test_expect(&test, name(count), NULL);
	store_test_set(&test, name(0), "overwritten");
	assert_int_equal(ary_store_ready(test.store, NULL), ARY_OK);
	for (int i = 0; i < 20; i++)
		store_test_remove(&test, name(i));
	assert_in_range(fill(count, (struct ary_write){.op = ARY_WRITE_SET}) - count, 15, 22);
}

TEST(ttls_may_exceed_the_key_memory_limit_slightly_and_locks_by_twice_as_much)
{
	struct ary_buf meta = {0};
	int count = open_full();
	int timers = fill(0, (struct ary_write){.ttl_ms = HOUR_MS});

	expect_bytes(KEYS_BYTES + MARGIN / 2);
	assert_int_equal(ary_lock_mark_add(ary_bytes_of(""), &meta, NULL), ARY_OK);
	fill(count, (struct ary_write){.ttl_ms = HOUR_MS, .attributes.meta = ary_buf_view(&meta)});
	expect_bytes(KEYS_BYTES + MARGIN);
	/* The keys that have a TTL can still get another. */
	assert_int_equal(fill(0, (struct ary_write){.ttl_ms = HOUR_MS}), timers);
	ary_buf_release(&meta);
}

TEST(undo_may_restore_deleted_keys_slightly_beyond_the_key_memory_limit)
{
	int count = open_full();

	assert_int_equal(fill(count, (struct ary_write){.may_restore = true}), count);
	fill(count, (struct ary_write){.may_restore = true, .if_none_match.kind = ARY_MATCH_ANY});
	expect_bytes(KEYS_BYTES + MARGIN * 3 / 2);
}

TEST(import_at_the_memory_limit_adds_about_as_many_keys_as_it_deletes)
{
	struct ary_buf lines = {0};
	int count = open_full();
	const struct ary_importer_options options = {.store = test.store,
						     .key_bytes_max = KEY_BYTES,
						     .value_bytes_max = 1};
	struct ary_importer *importer;

	for (int i = 0; i < 20; i++)
		assert_true(ary_buf_printf(&lines, "{\"cmd\":\"Rm\",\"key\":\"%s\"}\n", name(i)));
	for (int i = 0; i < 40; i++)
		assert_true(ary_buf_printf(&lines,
					   "{\"cmd\":\"Set\",\"key\":\"%s\",\"value\":\"\"}\n",
					   name(count + i)));
	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	if (import_feed(importer, ary_buf_view(&lines), lines.size) == ARY_IMPORTER_TAKEN)
		(void)import_end(importer);
	ary_importer_close(importer);
	store_test_expect(&test, name(0), NULL);
	assert_in_range(store_test_stats(&test).keys, count - 5, count + 2);
	ary_buf_release(&lines);
}

TEST(transaction_at_the_memory_limit_may_rename_a_key_but_not_add_one)
{
	char old[KEY_BYTES + 1];
	int count = open_full();

	snprintf(old, sizeof(old), "%s", name(0));
	struct ary_write second = {.key = ary_bytes_of(old), .value = ary_bytes_of("changed")};
	struct ary_write first = {.key = ary_bytes_of(name(count)),
				  .is_batch = true,
				  .batch_next = &second};

	assert_int_equal(ary_store_write(test.store, &first), ARY_MEMORY_FULL);
	store_test_expect(&test, old, "");
	second = (struct ary_write){.op = ARY_WRITE_REMOVE, .key = ary_bytes_of(old)};
	assert_int_equal(ary_store_write(test.store, &first), ARY_OK);
}

TEST(store_over_its_memory_limit_opens_with_all_keys_and_accepts_some_ttls)
{
	int count = open_full();

	store_test_kill(&test);
	ary_memory_set_limit(LIMIT / 2, 0);
	store_test_open(&test);
	assert_int_equal(store_test_stats(&test).keys, count);
	assert_int_equal(fill(0, (struct ary_write){.op = ARY_WRITE_SET}), count);
	assert_in_range(fill(0, (struct ary_write){.ttl_ms = HOUR_MS}), 1, count - 1);
	store_test_remove(&test, name(0));
}

TEST(cache_at_the_memory_limit_evicts_its_oldest_keys)
{
	test.options.cache_bytes = 1 << 30;
	test.options.history_ms = 0;
	store_test_open(&test);
	for (int i = 0; i < WRITES_MAX; i++) {
		store_test_set(&test, name(i), "1");
		assert_in_range(store_test_stats(&test).memory_keys_bytes, 0,
				KEYS_BYTES + 2 * MARGIN);
	}
	assert_true(store_test_stats(&test).memory_keys_bytes > KEYS_BYTES * 9 / 10);
	store_test_expect(&test, name(0), NULL);
	store_test_expect(&test, name(WRITES_MAX - 1), "1");
}

/* Returns how many locks fit. */
static int fill_with_locks(int first)
{
	struct ary_buf meta = {0};

	assert_int_equal(ary_lock_mark_add(ary_bytes_of(""), &meta, NULL), ARY_OK);
	int end = fill(first, (struct ary_write){.ttl_ms = HOUR_MS,
						 .attributes.meta = ary_buf_view(&meta)});

	ary_buf_release(&meta);
	return end - first;
}

TEST(raised_limit_admits_keys_and_lowered_limit_keeps_the_margin_for_locks)
{
	int count = open_full();

	ary_memory_change_limit(2 * LIMIT);
	assert_int_equal(store_test_stats(&test).memory_keys_bytes_max, 2 * KEYS_BYTES);
	count = fill(count, (struct ary_write){.op = ARY_WRITE_SET});
	expect_bytes(2 * KEYS_BYTES);
	ary_memory_change_limit(LIMIT);
	assert_int_equal(fill(count, (struct ary_write){.op = ARY_WRITE_SET}), count);
	assert_true(fill_with_locks(count) > 0);
	expect_bytes(2 * KEYS_BYTES + MARGIN);
}

static void expect_pressure_refuses_only_new_keys(void)
{
	store_test_open(&test);
	ary_memory_set_keys_ceiling(KEYS_BYTES / 2);
	assert_int_equal(store_test_stats(&test).memory_keys_bytes_max, KEYS_BYTES);
	int count = fill(0, (struct ary_write){.op = ARY_WRITE_SET});

	expect_bytes(KEYS_BYTES / 2);
	assert_in_range(store_test_stats(&test).memory_keys_bytes_max, 1, KEYS_BYTES / 2 + 2048);
	ary_memory_set_keys_ceiling(0);
	store_test_set(&test, name(1), "2");
	int locks = fill_with_locks(count);

	expect_bytes(KEYS_BYTES / 2 + MARGIN);
	assert_int_equal(store_test_stats(&test).keys, count + locks);
	ary_memory_set_keys_ceiling(UINT64_MAX);
	store_test_set(&test, name(WRITES_MAX), "1");
}

TEST(pressure_of_other_programs_refuses_new_keys_and_keeps_the_margin_for_locks)
{
	expect_pressure_refuses_only_new_keys();
}

TEST(pressure_of_other_programs_evicts_nothing_from_a_cache)
{
	test.options.cache_bytes = 1 << 30;
	test.options.history_ms = 0;
	expect_pressure_refuses_only_new_keys();
}

/* Commit thread job: asks whether a follower would take the lines in the context. */
static void offer_entries(struct ary_store *store, struct ary_job *job)
{
	if (!ary_key_memory_admit_entries(store, ary_buf_view(job->context), 0))
		job->context = NULL;
}

/* Whether a follower takes entries that remove REMOVES keys from number 0 on, and then set SETS
 * keys from number FIRST on. */
static bool follows(int removes, int first, int sets)
{
	struct ary_buf lines = {0};
	struct ary_job job = {.run = offer_entries, .context = &lines};

	for (int i = 0; i < removes + sets; i++) {
		const struct ary_record record = {
			.op = i < removes ? ARY_OP_RM : ARY_OP_SET,
			.seq = 1 + (uint64_t)i,
			.key = ary_bytes_of(name(i < removes ? i : first + i - removes)),
		};
		assert_int_equal(ary_record_encode(&record, &lines, NULL), ARY_OK);
	}
	ary_commit_run_job(test.store, &job);
	ary_buf_release(&lines);
	return job.context != NULL;
}

TEST(follower_goes_beyond_its_bound_but_not_beyond_the_kernels_limit)
{
	int count = open_full();

	ary_memory_set_kernel_limit(64 * LIMIT);
	assert_true(follows(0, count, 1000));
	ary_memory_set_kernel_limit(LIMIT);
	assert_true(follows(0, count, 60));
	assert_false(follows(0, count, 90));
}

TEST(follower_beyond_the_kernels_limit_takes_all_that_adds_no_memory_and_a_few_locks)
{
	int count = open_full();

	ary_memory_set_kernel_limit(LIMIT / 2);
	assert_true(follows(500, 0, 0));
	assert_true(follows(0, 0, 500));
	assert_true(follows(500, count, 500));
	assert_true(follows(0, count, 10));
	assert_false(follows(0, count, 30));
}
