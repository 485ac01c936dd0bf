/* SPDX-License-Identifier: MIT */
/* Promise: a store that begins to refuse writes reports that once, with what to do, and reports
 * once that it accepts them again. A lasting lack of space does not flood the log. */
/* Tier: tsan */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "env/thread.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/archive/early_drop.h"

enum { WAITS_MAX = 2000 };

static struct store_test store;
static int saved; /* standard error as it was */

/* What is said goes to a file. */
static int setup(void **state)
{
	char path[TMPDIR_PATH_BYTES];

	(void)state;
	store_test_begin(&store);
	saved = dup(STDERR_FILENO);
	int file =
		open(tmpdir_join(&store.tmpdir, "said", path), O_CREAT | O_WRONLY | O_APPEND, 0600);
	assert_true(saved >= 0 && file >= 0);
	assert_int_equal(dup2(file, STDERR_FILENO), STDERR_FILENO);
	close(file);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
	close(saved);
	store_test_end(&store);
	return 0;
}

EACH(setup, teardown);

/* All that was said, as a text. */
static struct ary_buf read_said(void)
{
	struct ary_buf said = file_read(store.path, "../../said");

	assert_true(ary_buf_append(&said, (struct ary_bytes){(const uint8_t *)"", 1}));
	return said;
}

/* How often EVENT was told; each time with what to do. */
static int times_told(const char *event)
{
	struct ary_buf said = read_said();
	int times = 0;

	for (const char *at = (const char *)said.data; (at = strstr(at, event)) != NULL; times++) {
		const char *hint = strstr(at, "hint=\"");

		assert_true(hint != NULL && hint < strchr(at, '\n'));
		at = hint;
	}
	ary_buf_release(&said);
	return times;
}

static void wait_for(const char *event, int times)
{
	for (int i = 0; i < WAITS_MAX && times_told(event) < times; i++)
		ary_thread_sleep(10);
	assert_int_equal(times_told(event), times);
}

TEST(disk_full_and_its_recovery_are_each_logged_once)
{
	store_test_open(&store);
	store_test_set(&store, "k", "v");
	for (int round = 1; round <= 2; round++) {
		/* Between two that are refused, one may fit. That is only told after a second. */
		fault_env_hold_clock(store.faults, true);
		for (int i = 0; i < 5; i++) {
			fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_WRITE,
								    .nth = 1,
								    .os_errno = ENOSPC});
			assert_int_equal(store_test_write(&store, "k", "long"), ARY_NO_SPACE);
			assert_int_equal(ary_store_ready(store.store, NULL), ARY_NO_SPACE);
			store_test_set(&store, "k", "v");
			assert_int_equal(ary_store_ready(store.store, NULL), ARY_OK);
		}
		fault_env_hold_clock(store.faults, false);
		assert_int_equal(times_told("event=disk_full "), round);
		wait_for("event=disk_has_room ", round);
	}
	assert_int_equal(times_told("event=disk_full "), 2);
}

/* Each compaction exceeds the limit of the history. */
static void drop_history(void)
{
	store_test_set(&store, "k", "the first value");
	store_test_set(&store, "k", "the second value");
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
}

TEST(early_drops_of_history_are_all_counted_but_logged_once_a_minute)
{
	store.options.history_bytes_max = 1;
	store_test_open(&store);
	fault_env_hold_clock(store.faults, true);
	for (int i = 0; i < 3; i++)
		drop_history();
	fault_env_hold_clock(store.faults, false);
	assert_int_equal(store_test_stats(&store).history_early_drops, 3);
	assert_int_equal(times_told("event=history_dropped_early "), 1);
	fault_env_pass_time(store.faults, UINT64_C(60000000000));
	drop_history();
	assert_int_equal(times_told("event=history_dropped_early "), 2);
}

/* Reports a drop that leaves HOURS of history. Returns how many drops were logged by now. */
static int report_drop(enum ary_early_drop_reason reason, uint64_t hours)
{
	struct ary_archive_ref last = {.seq = 1,
				       .time_ms = ary_wall_ms(store.options.env) - hours * 3600000};

	ary_archive_report_early_drop(store.store, last, reason);
	return times_told("event=history_dropped_early ");
}

TEST(a_drop_that_leaves_less_history_is_logged_at_once)
{
	store_test_open(&store);
	fault_env_hold_clock(store.faults, true);
	assert_int_equal(report_drop(ARY_EARLY_DROP_FREE_SPACE, 5), 1);
	assert_int_equal(report_drop(ARY_EARLY_DROP_FREE_SPACE, 6), 1);
	assert_int_equal(report_drop(ARY_EARLY_DROP_FREE_SPACE, 2), 2);
	assert_int_equal(report_drop(ARY_EARLY_DROP_SIZE_LIMIT, 4), 3);
	assert_int_equal(report_drop(ARY_EARLY_DROP_FREE_SPACE, 3), 4);
	fault_env_hold_clock(store.faults, false);
}

TEST(each_damaged_archive_file_is_logged)
{
	store_test_open(&store);
	assert_int_equal(report_drop(ARY_EARLY_DROP_DAMAGED, 1), 1);
	assert_int_equal(report_drop(ARY_EARLY_DROP_DAMAGED, 2), 2);
}

TEST(switch_to_read_only_is_logged_once)
{
	store_test_open(&store);
	store_test_set(&store, "k", "v");
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_SYNC, .nth = 1});
	assert_int_equal(store_test_write(&store, "k", "new"), ARY_UNCERTAIN);
	for (int i = 0; i < 5; i++)
		assert_int_equal(store_test_write(&store, "k", "new"), ARY_READ_ONLY);
	assert_int_equal(times_told("event=read_only "), 1);
}

/* A restart would only end the reads, too. */
TEST(damage_message_recommends_salvage_and_not_a_restart)
{
	store.options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_open(&store);
	store_test_fill(&store, 300);
	store_test_close(&store);
	file_flip(store.path, "0.log", 200, 1);
	store_test_open(&store);
	wait_for("event=read_only ", 1);
	struct ary_buf said = read_said();

	assert_non_null(strstr((const char *)said.data, "'aryavarth help salvage'"));
	assert_null(strstr((const char *)said.data, "restart"));
	ary_buf_release(&said);
}
