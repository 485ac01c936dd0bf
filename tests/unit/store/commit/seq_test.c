/* SPDX-License-Identifier: MIT */
/* Promise: no seq is used twice, whichever writes a crash has lost. No seq is skipped if no write
 * can have been lost. */
/* Tier: tsan */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/feed/feed.h"

EACH(store_test_setup, store_test_teardown);

static const uint64_t SEQ_JUMP = UINT64_C(1) << 32;

static void run_seq_after(struct store_test *test, enum ary_durability mode, bool clean)
{
	test->options.durability = mode;
	store_test_open(test);
	uint64_t last = 0;
	for (int i = 0; i < 3; i++)
		last = store_test_set(test, "a", "1");
	if (clean)
		store_test_close(test);
	else
		store_test_kill(test);
	bool jumps = !clean && mode != ARY_DURABILITY_ALWAYS;
	store_test_open(test);
	uint64_t next = store_test_set(test, "b", "2");
	if (jumps)
		assert_true(next > last + SEQ_JUMP);
	else
		assert_in_range(next, last + 1, last + 3);
	store_test_kill(test);
	if (!jumps)
		return;
	/* The first line with a number from behind the jump is a Mark. */
	struct ary_buf log = file_read(test->path, "0.log");
	char start[48];
	snprintf(start, sizeof(start), "{\"seq\":%llu,", (unsigned long long)next - 1);
	assert_true(ary_buf_append(&log, (struct ary_bytes){(const uint8_t *)"", 1}));
	const char *line = memmem(log.data, log.size, start, strlen(start));
	assert_non_null(line);
	const char *mark = strstr(line, "\"cmd\":\"Mark\"");
	assert_true(mark && mark < strchr(line, '\n'));
	assert_non_null(strstr(mark, "\"durability\""));
	ary_buf_release(&log);
}

TEST(revision_skips_far_ahead_after_a_crash_with_durability_never)
{
	run_seq_after(*state, ARY_DURABILITY_NEVER, false);
}

TEST(revision_skips_far_ahead_after_a_crash_with_durability_interval)
{
	struct store_test *test = *state;

	test->options.sync_interval_ms = 1000000;
	run_seq_after(test, ARY_DURABILITY_INTERVAL, false);
}

TEST(revision_does_not_skip_ahead_after_a_clean_close)
{
	run_seq_after(*state, ARY_DURABILITY_NEVER, true);
}

TEST(revision_does_not_skip_ahead_after_a_crash_with_durability_always)
{
	run_seq_after(*state, ARY_DURABILITY_ALWAYS, false);
}

/* What a power failure takes back under `never` may have been handed out. */
TEST(revisions_of_unsynced_writes_lost_in_a_crash_are_never_used_again)
{
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	store_test_open(test);
	store_test_set(test, "a", "1");
	uint64_t kept = file_bytes(test->path, "0.log");
	uint64_t lost = 0;
	for (int i = 0; i < 10; i++)
		lost = store_test_set(test, "a", "lost");
	store_test_kill(test);
	file_truncate(test->path, "0.log", kept);
	test->options.durability = ARY_DURABILITY_ALWAYS;
	store_test_open(test);
	store_test_kill(test);
	store_test_open(test);
	assert_true(store_test_set(test, "b", "2") > lost);
	store_test_expect(test, "a", "1");
}

/* Lines after a damaged one are cut off with it. A watcher that has read up to the seq of a start
 * must get every later change. */
TEST(repeated_crash_restarts_without_a_write_skip_ahead_to_the_same_revision)
{
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	test->options.watermark_interval_ms = 1000000; /* it would confirm what is damaged here */
	store_test_open(test);
	store_test_set(test, "a", "1");
	uint64_t kept = file_bytes(test->path, "0.log");
	for (int i = 0; i < 10; i++)
		store_test_set(test, "a", "lost");
	store_test_kill(test);
	file_flip(test->path, "0.log", kept + 10, 1);
	store_test_open(test);
	uint64_t first = ary_visibility_seq(test->store);
	store_test_kill(test);
	store_test_open(test);
	assert_int_equal(ary_visibility_seq(test->store), first);
	assert_true(store_test_set(test, "b", "2") > first);

	/* A second crash leaves of the first group only what comes after its damaged Mark. */
	store_test_kill(test);
	file_flip(test->path, "0.log", kept + 10, 1);
	for (int starts = 0; starts < 2; starts++) {
		store_test_open(test);
		assert_int_equal(ary_visibility_seq(test->store), first);
		store_test_kill(test);
	}
	store_test_open(test);
	assert_true(store_test_set(test, "c", "3") > first);
}

/* If not, a follower would wait for a number that no line has. */
TEST(revision_is_not_below_the_compacted_revision_after_crash_compaction_and_restart)
{
	struct store_test *test = *state;

	test->options.durability = ARY_DURABILITY_NEVER;
	store_test_open(test);
	store_test_fill(test, 5);
	store_test_fill(test, 5);
	/* A compaction that fails here has sealed the segment, and the next one is empty. */
	fault_env_fail(test->faults,
		       (struct fault){.kind = FAULT_FILE_CREATE, .name = "0.log.tmp", .nth = 1});
	assert_int_equal(store_test_compact_full(test).status, ARY_IO);
	store_test_kill(test);
	store_test_open(test);
	uint64_t purged = atomic_load(&test->store->purged_seq);
	assert_true(purged >= SEQ_JUMP);
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	store_test_reopen(test);
	assert_true(atomic_load(&test->store->purged_seq) >= purged);
	assert_true(ary_visibility_seq(test->store) >= atomic_load(&test->store->purged_seq));
	assert_true(store_test_set(test, "new", "1") > purged);
}

TEST(lost_revisions_are_not_reused_after_a_change_of_durability_mode)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "a", "1");
	store_test_close(test);
	test->options.durability = ARY_DURABILITY_NEVER;
	store_test_open(test);
	store_test_set(test, "a", "2");
	uint64_t kept = file_bytes(test->path, "0.log");
	uint64_t lost = store_test_set(test, "a", "lost");
	store_test_kill(test);
	file_truncate(test->path, "0.log", kept);
	test->options.durability = ARY_DURABILITY_ALWAYS;
	store_test_open(test);
	store_test_expect(test, "a", "2");
	assert_true(store_test_set(test, "b", "2") > lost);
}

/* Writes KEY as a restore does: the write had SOURCE_SEQ in another store. */
static uint64_t restore(struct store_test *test, const char *key, uint64_t source_seq)
{
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(key),
		.value = ary_bytes_of("restored"),
		.source_seq = source_seq,
	};

	if (ary_store_write(test->store, &write) != ARY_OK)
		fail_msg("restoring %s: %s", key, write.error.text);
	return write.seq;
}

TEST(restore_continues_at_a_revision_far_above_those_of_the_backup)
{
	struct store_test *test = *state;
	const uint64_t source = 1000;

	store_test_open(test);
	uint64_t before = store_test_set(test, "a", "1");
	assert_int_equal(test->store->purged_seq, 0);
	uint64_t first = restore(test, "b", source);
	/* A Mark has the number that it jumps to, and whoever read before it must begin anew. */
	assert_in_range(first, source + SEQ_JUMP + 1, source + 2 * SEQ_JUMP);
	assert_int_equal(test->store->purged_seq, first - 1);
	assert_true(before < test->store->purged_seq);
	/* It is far beyond the next ones, too. */
	assert_int_equal(restore(test, "c", source + 5), first + 1);
	assert_int_equal(restore(test, "d", first - SEQ_JUMP / 2), first + 2);
	assert_int_equal(test->store->purged_seq, first - 1);
	/* Not beyond this one. */
	uint64_t late = first + 2 - SEQ_JUMP / 2;
	uint64_t second = restore(test, "e", late);
	assert_in_range(second, late + SEQ_JUMP + 1, late + 2 * SEQ_JUMP);
	assert_int_equal(test->store->purged_seq, second - 1);
	store_test_reopen(test);
	store_test_expect(test, "a", "1");
	store_test_expect(test, "e", "restored");
}

TEST(restore_retried_after_enospc_still_forces_earlier_watchers_to_resync)
{
	struct store_test *test = *state;
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("b"),
				  .source_seq = 1000};

	store_test_open(test);
	store_test_set(test, "a", "1");
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_FILE_WRITE,
						    .nth = 1,
						    .os_errno = ENOSPC,
						    .short_bytes = 50});
	assert_int_equal(ary_store_write(test->store, &write), ARY_NO_SPACE);
	uint64_t first = restore(test, "b", 1000);
	assert_int_equal(test->store->purged_seq, first - 1);
}

/* A power failure took the Mark of the jump, and left the line behind it. */
TEST(restore_retried_after_a_torn_write_still_forces_earlier_watchers_to_resync)
{
	struct store_test *test = *state;

	test->options.watermark_interval_ms = 1000000; /* it would confirm what is damaged here */
	store_test_open(test);
	store_test_set(test, "a", "1");
	uint64_t kept = file_bytes(test->path, "0.log");
	restore(test, "b", 1000);
	store_test_kill(test);
	file_flip(test->path, "0.log", kept + 10, 1);
	store_test_open(test);
	store_test_expect(test, "b", NULL);
	assert_int_equal(test->store->purged_seq, 0);
	uint64_t first = restore(test, "b", 1000);
	assert_int_equal(test->store->purged_seq, first);
}

TEST(restore_of_a_huge_revision_skips_ahead_once_and_by_a_capped_amount)
{
	struct store_test *test = *state;

	store_test_open(test);
	uint64_t first = restore(test, "a", ARY_SEQ_MAX / 2);
	assert_in_range(first, ARY_SEQ_MAX / 8 + SEQ_JUMP, ARY_SEQ_MAX / 8 + 2 * SEQ_JUMP);
	assert_int_equal(restore(test, "b", ARY_SEQ_MAX), first + 1);
	/* The highest seq that is followed, and a line of the backup that the store has then. */
	uint64_t last = restore(test, "c", ARY_SEQ_MAX / 4);
	assert_in_range(last, ARY_SEQ_MAX / 4 + SEQ_JUMP, ARY_SEQ_MAX / 4 + 2 * SEQ_JUMP);
	assert_int_equal(restore(test, "c", last), last + 1);
}

TEST(a_log_that_has_used_the_last_revision_refuses_writes)
{
	struct store_test *test = *state;
	struct ary_buf line = {0};

	store_test_open(test);
	store_test_set(test, "a", "1");
	store_test_kill(test);
	lines_sealf(&line, "{\"seq\":%llu,\"time\":1,\"cmd\":\"Mark\",\"durability\":\"always\"",
		    (unsigned long long)ARY_SEQ_MAX - 3);
	file_append(test->path, "0.log", ary_buf_view(&line));
	ary_buf_release(&line);
	store_test_open(test);
	enum ary_status status = ARY_OK;
	for (int i = 0; i < 4 && status == ARY_OK; i++)
		status = store_test_write(test, "b", "2");
	assert_int_equal(status, ARY_CORRUPT);
	store_test_kill(test);
	store_test_open(test);
	store_test_expect(test, "a", "1");
	store_test_expect(test, "b", "2");
	assert_int_equal(store_test_write(test, "b", "3"), ARY_CORRUPT);
	store_test_kill(test);
}

/* A refused write has no effect, on the numbers neither. */
TEST(restore_with_a_failed_precondition_skips_no_revisions)
{
	struct store_test *test = *state;
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of("a"),
		.if_none_match = {.kind = ARY_MATCH_ANY},
		.source_seq = 1000,
	};

	store_test_open(test);
	uint64_t before = store_test_set(test, "a", "1");
	assert_int_equal(ary_store_write(test->store, &write), ARY_CONFLICT);
	assert_int_equal(store_test_set(test, "a", "2"), before + 1);
	assert_int_equal(test->store->purged_seq, 0);
}
