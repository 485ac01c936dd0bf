/* SPDX-License-Identifier: MIT */
/* Promise: when the clock is set back, expired values stay expired, even if records are lost or
 * cannot be written. Afterwards the store follows the corrected clock. */
/* Tier: tsan_soak */
#include <stdio.h>

#include "env/thread.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/feed/feed.h"

EACH(store_test_setup, store_test_teardown);

static const uint64_t NOW_MS = 4000000000000; /* later than the host's real clock */
/* When values are written. The monotonic clock does not reach their ends during a test. */
static const uint64_t BEFORE_MS = 3999990000000;
static const uint64_t AHEAD_MS = 4000100000000;

enum { MANY = 1000, WAIT_TRIES = 12000, WAIT_MS = 5 };

/* Nothing can be written, and so no line says that they are over: who was told once is not told
 * otherwise, nor is anybody else, when the clock is set back. */
TEST(clock_set_back_revives_no_expired_value)
{
	struct store_test *test = *state;

	store_test_open(test);
	fault_env_set_wall_ms(test->faults, BEFORE_MS);
	store_test_set_until(test, "k", NOW_MS + 10);
	store_test_set_until(test, "l", NOW_MS + 20);
	store_test_set_until(test, "m", NOW_MS + 30);
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_FILE_SYNC, .nth = 1});
	assert_int_equal(store_test_write(test, "other", "x"), ARY_UNCERTAIN);
	/* Nobody has been told anything yet. */
	fault_env_set_wall_ms(test->faults, NOW_MS + 15);
	fault_env_set_wall_ms(test->faults, NOW_MS);
	store_test_expect(test, "k", "k");
	fault_env_set_wall_ms(test->faults, NOW_MS + 15);
	store_test_expect(test, "k", NULL);
	fault_env_set_wall_ms(test->faults, NOW_MS);
	store_test_expect(test, "k", NULL);
	assert_int_equal(store_test_count(test, UINT64_MAX), 2);
	/* A list tells, too. */
	fault_env_set_wall_ms(test->faults, NOW_MS + 25);
	assert_int_equal(store_test_count(test, UINT64_MAX), 1);
	fault_env_set_wall_ms(test->faults, NOW_MS);
	store_test_expect(test, "l", NULL);
	store_test_expect(test, "m", "m");
}

/* Nobody but the one who was told knows that it has expired, as there is no line yet. */
TEST(value_read_as_expired_stays_expired_after_a_restart)
{
	struct store_test *test = *state;

	store_test_open(test);
	fault_env_set_wall_ms(test->faults, BEFORE_MS);
	store_test_set_until(test, "k", NOW_MS + 10);
	store_test_set_until(test, "l", NOW_MS + 10);
	fault_env_hold_clock(test->faults, true);
	fault_env_set_wall_ms(test->faults, NOW_MS + 10);
	store_test_expect(test, "k", NULL);
	fault_env_set_wall_ms(test->faults, NOW_MS);
	assert_int_equal(store_test_stats(test).expired, 0);
	store_test_reopen(test);
	store_test_expect(test, "k", NULL);
	store_test_expect(test, "l", "l");
}

/* Leaves a closed store whose last line is of AHEAD_MS, with more values than one group can end
 * which have expired by then and have no Expire lines. The clock is right again. */
static void make_ahead(struct store_test *test)
{
	char key[16];

	store_test_open(test);
	fault_env_set_wall_ms(test->faults, BEFORE_MS);
	for (int i = 0; i < MANY; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		store_test_set_until(test, key, NOW_MS + 1000 + (uint64_t)i);
	}
	store_test_set_until(test, "later", AHEAD_MS + 1);
	store_test_close(test);
	test->options.no_expiry_writes = true;
	store_test_open(test);
	fault_env_set_wall_ms(test->faults, AHEAD_MS);
	store_test_set(test, "ahead", "x");
	store_test_close(test);
	test->options.no_expiry_writes = false;
	fault_env_set_wall_ms(test->faults, NOW_MS);
}

/* What had expired gets its lines, all of them before the first one with an earlier time. */
TEST(new_ttls_use_the_corrected_clock_after_a_clock_was_ahead)
{
	struct store_test *test = *state;
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("new"),
				  .ttl_ms = 500000};

	make_ahead(test);
	store_test_open(test);
	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
	assert_int_equal(write.time_ms, NOW_MS);
	assert_int_equal(write.attributes.expires_ms, NOW_MS + 500000);
	assert_int_equal(store_test_stats(test).expired, MANY);
	assert_int_equal(store_test_count(test, UINT64_MAX), 3);
	for (int i = 0; i < 3; i++) {
		store_test_reopen(test);
		store_test_expect(test, "new", "");
		assert_int_equal(store_test_count(test, UINT64_MAX), 3);
		assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	}
	fault_env_set_wall_ms(test->faults, NOW_MS + 500000);
	store_test_expect(test, "new", NULL);
	store_test_expect(test, "later", "later");
}

/* The lines are synced together with the result of a write that changes nothing. */
TEST(expiries_made_while_the_clock_was_ahead_advance_the_revision_that_readers_see)
{
	struct store_test *test = *state;

	make_ahead(test);
	store_test_open(test);
	assert_int_equal(store_test_write(test, "missing", NULL), ARY_NOT_FOUND);
	assert_int_equal(store_test_stats(test).expired, MANY);
	assert_int_equal(ary_visibility_seq(test->store), test->store->committer.seq);
}

/* Whichever of those lines a crash leaves, nothing that had expired is there. Nor is it for a
 * process that only reads. */
TEST(crash_between_expire_records_revives_no_value)
{
	struct store_test *test = *state;

	make_ahead(test);
	struct ary_buf bytes = file_read(test->path, "0.log");
	uint64_t lines_before = line_count(ary_buf_view(&bytes));
	ary_buf_release(&bytes);
	store_test_open(test);
	store_test_set(test, "new", "x");
	store_test_kill(test);
	bytes = file_read(test->path, "0.log");
	uint64_t lines = line_count(ary_buf_view(&bytes));
	assert_true(lines > lines_before + MANY);
	test->options.no_expiry_writes = true;
	for (uint64_t left = lines_before; left <= lines; left += left + 20 < lines ? 19 : 1) {
		file_write(test->path, "0.log",
			   (struct ary_bytes){bytes.data, line_start(ary_buf_view(&bytes), left)});
		store_test_open(test);
		assert_int_equal(store_test_count(test, UINT64_MAX), left < lines ? 2 : 3);
		store_test_expect(test, "k999", NULL);
		store_test_kill(test);
		fault_env_set_wall_ms(test->faults, NOW_MS);
	}
	ary_buf_release(&bytes);
}

/* Until the lines can be stored, the store's time stands still. */
TEST(expired_keys_stay_expired_if_the_clock_goes_back_on_a_full_disk)
{
	struct store_test *test = *state;
	struct ary_write write = {.op = ARY_WRITE_SET, .key = ary_bytes_of("new")};

	make_ahead(test);
	/* Two writes are the open's, the third is that of the lines, which are tried again a
	 * second later. */
	fault_env_hold_clock(test->faults, true);
	fault_env_fail(test->faults,
		       (struct fault){.kind = FAULT_FILE_WRITE, .nth = 3, .os_errno = 28});
	store_test_open(test);
	store_test_remove(test, "ahead");
	assert_int_equal(store_test_stats(test).expired, 0);
	assert_int_equal(store_test_count(test, UINT64_MAX), 1);
	store_test_kill(test);
	fault_env_set_wall_ms(test->faults, NOW_MS);
	store_test_open(test);
	assert_int_equal(store_test_count(test, UINT64_MAX), 1);
	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
	assert_int_equal(write.time_ms, NOW_MS);
}

/* Values that end an hour after NOW_MS, when a clock that was right is set back by five hours. */
TEST(clock_set_back_extends_no_ttl)
{
	static const uint64_t HOUR_MS = 3600000;
	struct store_test *test = *state;
	struct ary_write again = {.op = ARY_WRITE_SET, .key = ary_bytes_of("again")};

	store_test_open(test);
	fault_env_set_wall_ms(test->faults, NOW_MS);
	store_test_set_until(test, "read", NOW_MS + HOUR_MS);
	store_test_set_until(test, "loaded", NOW_MS + HOUR_MS);
	store_test_set_until(test, "later", NOW_MS + 2 * HOUR_MS);
	store_test_reopen(test);
	store_test_set_until(test, "left alone", NOW_MS + HOUR_MS);
	fault_env_set_wall_ms(test->faults, NOW_MS - 5 * HOUR_MS);
	again.ttl_ms = 2 * HOUR_MS;
	assert_int_equal(ary_store_write(test->store, &again), ARY_OK);
	assert_int_equal(again.attributes.expires_ms, NOW_MS - 3 * HOUR_MS);
	fault_env_pass_time(test->faults, HOUR_MS / 2 * 1000000);
	assert_int_equal(store_test_count(test, UINT64_MAX), 5);
	store_test_expect(test, "read", "read");
	fault_env_pass_time(test->faults, (HOUR_MS / 2 + 10) * 1000000);
	store_test_expect(test, "read", NULL);
	assert_int_equal(store_test_count(test, UINT64_MAX), 2);
	assert_int_equal(store_test_stats(test).keys, 2);
	store_test_set(test, "other", "x");
	for (int i = 0; i < WAIT_TRIES && store_test_stats(test).expired < 3; i++)
		ary_thread_sleep(WAIT_MS);
	assert_int_equal(store_test_stats(test).expired, 3);
	/* The clock is right again. Nothing ends too early because it was not. */
	fault_env_set_wall_ms(test->faults, NOW_MS + HOUR_MS + 10);
	store_test_expect(test, "later", "later");
	store_test_expect(test, "again", NULL);
}
