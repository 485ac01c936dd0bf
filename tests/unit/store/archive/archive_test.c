/* SPDX-License-Identifier: MIT */
/* Promise: the records that a compaction drops stay in the archive (the folder `history`), up to
 * its age and size limits. The store's history horizon is always correct, whatever happens to that
 * folder. A full compaction leaves no trace of deleted values. */
/* Tier: tsan_soak */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "env/thread.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/history.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/archive/retention.h"
#include "store/archive/table_private.h"
#include "store/compaction/compactor.h"
#include "store/commit/commit.h"
#include "store/space/admission.h"
#include "store/core/state.h"

EACH(store_test_setup, store_test_teardown);

static const uint64_t NOW_MS = 4000000000000; /* later than the host's real clock */
static const uint64_t DAY_MS = 86400000;

enum { FILES_MAX = 4 };

#define FOLDER "../" ARY_FILENAME_HISTORY "/"

/* Opens a store with small segments, and with a value that stays. */
static void begin(struct store_test *test)
{
	test->options.rotate_bytes = 600;
	fault_env_set_wall_ms(test->faults, NOW_MS);
	store_test_open(test);
	store_test_set(test, "stays", "for ever");
}

/* What the open store of TEST knows. */
static struct store_history read_history(struct store_test *test)
{
	struct store_history known;
	struct ary_error err;

	if (store_history_read(test->store, &known, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return known;
}

/* Writes KEY twice and removes it. Returns the seq of the removal. */
static uint64_t come_and_go(struct store_test *test, const char *key)
{
	store_test_set(test, key, "the first value, which somebody may want back some day");
	store_test_set(test, key, "the second value");
	return store_test_remove(test, key);
}

/* The store must know everything after SINCE, and SEQ with it if that is later. */
static void expect_since(struct store_test *test, uint64_t since, uint64_t seq)
{
	struct store_history known = read_history(test);

	assert_int_equal(known.since, since);
	assert_int_equal(store_history_find(&known, seq) != NULL, seq > since);
	assert_int_equal(store_test_stats(test).history_since, since);
	store_history_release(&known);
}

/* File number I of the folder; the oldest one is 0. */
static struct ary_archive_entry file_at(struct store_test *test, size_t i)
{
	struct ary_archive_entry entries[FILES_MAX];

	assert_true(i < FILES_MAX && i < store_history_files(test->store, entries, FILES_MAX));
	return entries[i];
}

/* The names of the files in the folder, the oldest first. Returns how many there are. */
static size_t list_files(struct store_test *test, char names[][ARY_FILENAME_BYTES], size_t max)
{
	struct ary_archive_entry entries[FILES_MAX];
	size_t count = store_history_files(test->store, entries, FILES_MAX);

	assert_true(count <= max && max <= FILES_MAX);
	for (size_t i = 0; i < count; i++)
		ary_filename_archive(entries[i].ref.seq, entries[i].ref.id, names[i]);
	return count;
}

/* Changes OPTION of the open store. The compaction thread reads options also after it has reported
 * a run, so it is stopped meanwhile. */
static void set_option(struct store_test *test, uint64_t *option, uint64_t value)
{
	ary_compactor_stop(test->store);
	*option = value;
	assert_int_equal(ary_compactor_start(test->store, NULL), ARY_OK);
}

static bool has_file(struct store_test *test, const char *name)
{
	char path[TMPDIR_PATH_BYTES];

	snprintf(path, sizeof(path), FOLDER "%s", name);
	return file_exists(test->path, path);
}

static void remove_file(struct store_test *test, const char *name)
{
	char path[TMPDIR_PATH_BYTES];

	snprintf(path, sizeof(path), FOLDER "%s", name);
	file_remove(test->path, path);
}

/* ---- What is kept ---- */

TEST(records_dropped_by_compaction_are_archived_byte_for_byte)
{
	struct store_test *test = *state;

	begin(test);
	come_and_go(test, "k");
	struct store_history before = read_history(test);
	assert_int_equal(before.moved, 0);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	for (int opened = 0; opened < 2; opened++) {
		struct store_history after = read_history(test);
		assert_true(after.moved >= 2);
		assert_int_equal(after.since, before.since);
		for (size_t i = 0; i < before.count; i++) {
			const struct store_history_line *line = before.lines[i];
			const struct store_history_line *same =
				store_history_find(&after, line->record.seq);
			assert_non_null(same);
			assert_true(ary_bytes_equal(ary_buf_view(&same->line),
						    ary_buf_view(&line->line)));
		}
		store_history_release(&after);
		store_test_reopen(test);
	}
	store_history_release(&before);
}

TEST(repeated_deletes_of_one_key_all_stay_in_history)
{
	struct store_test *test = *state;
	uint64_t seqs[20];

	begin(test);
	test->options.rotate_bytes = 1 << 20;
	store_test_reopen(test);
	for (size_t i = 0; i < 20; i++)
		seqs[i] = come_and_go(test, "lock");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	struct store_history known = read_history(test);
	assert_int_equal(known.since, 0);
	for (size_t i = 0; i < 20; i++)
		assert_non_null(store_history_find(&known, seqs[i]));
	store_history_release(&known);
}

/* Returns the seq of the first Expire that the store knows; 0: there is none. */
static uint64_t find_expiry(struct store_test *test)
{
	struct store_history known = read_history(test);
	uint64_t seq = 0;

	for (size_t i = 0; i < known.count && seq == 0; i++)
		if (known.lines[i]->record.op == ARY_OP_EXPIRE)
			seq = known.lines[i]->record.seq;
	store_history_release(&known);
	return seq;
}

TEST(expire_record_stays_in_history_after_compaction)
{
	struct store_test *test = *state;
	uint64_t seq;

	begin(test);
	store_test_set_until(test, "k", NOW_MS + 1000);
	fault_env_set_wall_ms(test->faults, NOW_MS + 2000);
	while ((seq = find_expiry(test)) == 0)
		store_test_set(test, "other", "value");
	store_test_set(test, "k", "later");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(store_test_stats(test).history_bytes > 0);
	assert_int_equal(find_expiry(test), seq);
}

/* ---- What goes ---- */

TEST(full_compaction_erases_a_deleted_value_from_every_file)
{
	struct store_test *test = *state;

	begin(test);
	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	store_test_set(test, "key-of-secret", "a secret that must go");
	store_test_remove(test, "key-of-secret");
	store_test_fill(test, 20);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	come_and_go(test, "k1");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	store_test_reopen(test);
	assert_true(store_has_text(test->path, "a secret that must go"));
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_false(store_has_text(test->path, "a secret that must go"));
	assert_false(store_has_text(test->path, "key-of-secret"));
	assert_int_equal(store_test_stats(test).history_bytes, 0);
	/* Also if there is nothing to rewrite. */
	store_test_set(test, "key-of-secret", "a secret that must go");
	store_test_remove(test, "key-of-secret");
	set_option(test, &test->store->options.tombstone_ms, 0);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(store_has_text(test->path, "a secret that must go"));
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	assert_false(store_has_text(test->path, "a secret that must go"));
	store_test_reopen(test);
	store_test_expect(test, "stays", "for ever");
}

TEST(compaction_deletes_archive_files_older_than_the_retention)
{
	struct store_test *test = *state;
	char names[3][ARY_FILENAME_BYTES];

	test->options.history_ms = 3 * DAY_MS;
	begin(test);
	uint64_t first = come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	fault_env_set_wall_ms(test->faults, NOW_MS + 2 * DAY_MS);
	uint64_t second = come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_int_equal(list_files(test, names, 3), 2);
	uint64_t seq = file_at(test, 0).ref.seq;
	fault_env_set_wall_ms(test->faults, NOW_MS + 3 * DAY_MS - 1);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	expect_since(test, 0, first);
	fault_env_set_wall_ms(test->faults, NOW_MS + 3 * DAY_MS + 1);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(seq >= first && seq < second);
	assert_int_equal(store_test_stats(test).history_early_drops, 0);
	for (int opened = 0; opened < 2; opened++) {
		expect_since(test, seq, second);
		assert_false(has_file(test, names[0]));
		store_test_reopen(test);
	}
}

/* What people want back may have been written years ago. */
TEST(value_written_long_ago_stays_in_history_when_just_archived)
{
	struct store_test *test = *state;

	begin(test);
	uint64_t gone = come_and_go(test, "k");
	fault_env_set_wall_ms(test->faults, NOW_MS + 400 * DAY_MS);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	expect_since(test, 0, gone);
}

TEST(compaction_deletes_the_oldest_archive_files_above_the_size_limit)
{
	struct store_test *test = *state;
	uint64_t seqs[4];

	begin(test);
	for (size_t i = 0; i < 4; i++) {
		seqs[i] = come_and_go(test, "k");
		assert_int_equal(store_test_compact(test).status, ARY_OK);
	}
	expect_since(test, 0, seqs[0]);
	assert_int_equal(store_history_files(test->store, NULL, 0), 4);
	uint64_t seq = file_at(test, 1).ref.seq;
	set_option(test, &test->store->options.history_bytes_max,
		   file_at(test, 2).bytes + file_at(test, 3).bytes);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	expect_since(test, seq, seqs[3]);
	assert_int_equal(store_test_stats(test).history_early_drops, 1);
	assert_true(store_test_stats(test).is_history_short);
	fault_env_set_wall_ms(test->faults, NOW_MS + 7 * DAY_MS);
	assert_false(store_test_stats(test).is_history_short);
}

/* The folder may be as large as the store was, and not only as large as what is left of it. */
TEST(history_survives_the_deletion_of_every_key)
{
	struct store_test *test = *state;
	char key[16];
	uint64_t last = 0;

	test->options.history_bytes_min = 1;
	begin(test);
	for (int i = 0; i < 200; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		last = store_test_set(test, key, "a value that somebody wants back");
	}
	for (int i = 0; i < 200; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		store_test_remove(test, key);
	}
	/* Later compactions begin with small segments, also after a restart. */
	for (int i = 0; i < 3; i++) {
		assert_int_equal(store_test_compact(test).status, ARY_OK);
		expect_since(test, 0, last);
		(void)come_and_go(test, "other");
		store_test_reopen(test);
	}
}

/* The writes after an accident have a tenth of the file system, however large the store was. */
TEST(mass_delete_stays_in_history_until_later_history_takes_about_a_tenth_of_the_disk)
{
	enum { MARGIN_BYTES = 20000 };
	struct store_test *test = *state;
	uint64_t last = 0;

	test->options.history_bytes_min = 1;
	begin(test);
	fault_env_set_space(test->faults, 1 << 30, UINT64_C(10) * MARGIN_BYTES);
	for (int i = 0; i < 100; i++)
		last = come_and_go(test, "accident");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	uint64_t accident_bytes = store_test_stats(test).history_bytes;
	uint64_t bytes = accident_bytes;
	assert_true(accident_bytes > MARGIN_BYTES);
	for (int i = 0; i < 100 && store_test_stats(test).history_since < last; i++) {
		bytes = store_test_stats(test).history_bytes;
		for (int j = 0; j < 5; j++)
			(void)come_and_go(test, "other");
		assert_int_equal(store_test_compact(test).status, ARY_OK);
	}
	assert_true(bytes > accident_bytes + MARGIN_BYTES * 3 / 4);
	assert_true(store_test_stats(test).history_since >= last);
	assert_true(store_test_stats(test).history_early_drops > 0);
}

TEST(zero_retention_archives_nothing)
{
	struct store_test *test = *state;

	test->options.history_ms = 0;
	begin(test);
	uint64_t gone = come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_false(store_has_text(test->path, "the first value"));
	assert_int_equal(store_test_stats(test).history_early_drops, 0);
	struct store_history known = read_history(test);
	assert_true(known.since >= gone);
	assert_int_equal(known.moved, 0);
	store_history_release(&known);
}

/* ---- What may go wrong ---- */

TEST(enospc_on_the_archive_fails_the_compaction_and_keeps_history)
{
	struct store_test *test = *state;

	begin(test);
	come_and_go(test, "k");
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_FILE_WRITE,
						    .name = ARY_FILENAME_ARCHIVE_TEMPORARY,
						    .nth = 1,
						    .os_errno = ENOSPC});
	assert_int_equal(store_test_compact(test).status, ARY_NO_SPACE);
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	expect_since(test, 0, 0);
}

static void refuse_write(struct ary_store *store, struct ary_job *job)
{
	(void)job;
	ary_space_note_refusal(store);
}

/* Refused writes need the compaction, and no figure says how much space is left. */
TEST(enospc_on_the_archive_drops_history_if_writes_are_refused_despite_free_space)
{
	struct store_test *test = *state;

	begin(test);
	come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	expect_since(test, 0, 0);
	uint64_t gone = come_and_go(test, "k");
	fault_env_hold_clock(test->faults, true);
	ary_commit_run_job(test->store, &(struct ary_job){.run = refuse_write});
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_FILE_WRITE,
						    .name = ARY_FILENAME_ARCHIVE_TEMPORARY,
						    .nth = 1,
						    .os_errno = ENOSPC});
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_int_equal(fault_env_fired(test->faults), 1);
	assert_true(store_test_stats(test).history_early_drops > 0);
	assert_false(store_has_text(test->path, "the first value"));
	for (int opened = 0; opened < 2; opened++) {
		struct store_history known = read_history(test);
		assert_true(known.since >= gone);
		store_history_release(&known);
		store_test_expect(test, "stays", "for ever");
		store_test_reopen(test);
	}
	/* The next ones are kept again. */
	uint64_t since = store_test_stats(test).history_since;
	gone = come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	expect_since(test, since, gone);
}

/* Neither the free space nor a probe explains the failure. */
TEST(enospc_on_a_write_deletes_the_oldest_archive_file)
{
	struct store_test *test = *state;
	uint64_t gone = 0;

	begin(test);
	for (int i = 0; i < 2; i++) {
		gone = come_and_go(test, "k");
		assert_int_equal(store_test_compact(test).status, ARY_OK);
	}
	uint64_t seq = file_at(test, 0).ref.seq;
	fault_env_fail(test->faults,
		       (struct fault){.kind = FAULT_FILE_WRITE, .nth = 1, .os_errno = ENOSPC});
	store_test_set(test, "new", "value");
	expect_since(test, seq, gone);
}

/* Without a write in between, a second merge may name its file after the seq up to which the first
 * one lost its lines. */
TEST(archive_file_that_ends_exactly_where_history_starts_is_deleted)
{
	struct store_test *test = *state;
	char names[1][ARY_FILENAME_BYTES];

	begin(test);
	come_and_go(test, "goes");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_int_equal(list_files(test, names, 1), 1);
	assert_true(has_file(test, names[0]));
	ary_compactor_stop(test->store);
	test->store->archive->since = file_at(test, 0).ref.seq;
	ary_archive_trim(test->store);
	assert_int_equal(list_files(test, names, 1), 0);
	assert_false(has_file(test, names[0]));
}

/* Whoever removes files, of any number, gets no wrong answer. */
TEST(missing_archive_file_makes_history_start_after_it)
{
	struct store_test *test = *state;
	char names[4][ARY_FILENAME_BYTES];
	uint64_t seqs[4];

	begin(test);
	for (size_t i = 0; i < 4; i++) {
		seqs[i] = come_and_go(test, "k");
		assert_int_equal(store_test_compact(test).status, ARY_OK);
	}
	assert_int_equal(list_files(test, names, 4), 4);
	uint64_t first = file_at(test, 0).ref.seq;
	uint64_t third = file_at(test, 2).ref.seq;
	/* While the store is open, and before an open. */
	remove_file(test, names[0]);
	expect_since(test, first, seqs[1]);
	store_test_close(test);
	remove_file(test, names[2]);
	store_test_open(test);
	expect_since(test, third, seqs[3]);
	assert_true(third >= seqs[2] && third < seqs[3]);
	/* The next compaction removes what nobody can use any more. */
	come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	expect_since(test, third, seqs[3]);
	assert_false(has_file(test, names[0]));
	store_test_close(test);
	store_erase(test->path);
}

/* A file that was cut off has lost its Seal. */
TEST(truncated_archive_file_makes_history_start_after_it)
{
	struct store_test *test = *state;
	char names[2][ARY_FILENAME_BYTES];
	char path[TMPDIR_PATH_BYTES];

	begin(test);
	come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	uint64_t second = come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_int_equal(list_files(test, names, 2), 2);
	uint64_t first = file_at(test, 0).ref.seq;
	store_test_close(test);
	snprintf(path, sizeof(path), FOLDER "%s", names[0]);
	file_truncate(test->path, path, file_bytes(test->path, path) - 1);
	store_test_open(test);
	expect_since(test, first, second);
}

/* Takes the fields from LAST on out of the Seal of segment NAME, and those from FIRST on out of its
 * first line (NULL: none), as if an earlier version had made it. */
static void forget_fields(struct store_test *test, const char *name, const char *first,
			  const char *last)
{
	struct ary_buf old = file_read(test->path, name);
	struct ary_buf made = {.size = 0};
	uint64_t count = line_count(ary_buf_view(&old));

	for (uint64_t i = 0; i < count; i++) {
		uint64_t start = line_start(ary_buf_view(&old), i);
		struct ary_bytes line = {old.data + start,
					 line_start(ary_buf_view(&old), i + 1) - start};
		const char *field = i == 0 && first != NULL ? first
				    : i == count - 1	    ? last
							    : ",\"crc\":";
		const uint8_t *at = memmem(line.data, line.size, field, strlen(field));
		assert_non_null(at);
		lines_seal(&made, (struct ary_bytes){line.data, (size_t)(at - line.data)});
	}
	file_write(test->path, name, ary_buf_view(&made));
	ary_buf_release(&old);
	ary_buf_release(&made);
}

/* Such a merge has dropped lines, and does not say which. */
TEST(history_starts_after_a_compaction_by_an_older_release)
{
	struct store_test *test = *state;

	for (int is_older = 0; is_older < 2; is_older++) {
		test->options.rotate_bytes = 1 << 20;
		store_test_open(test);
		uint64_t gone = come_and_go(test, "k");
		assert_int_equal(store_test_compact(test).status, ARY_OK);
		store_test_set(test, "k", "later");
		store_test_close(test);
		forget_fields(test, "0.log", is_older ? ",\"merges\":" : NULL,
			      is_older ? ",\"needs\":" : ",\"since\":");
		store_test_open(test);
		struct store_history known = read_history(test);
		assert_true(known.since >= gone);
		assert_int_equal(known.moved, 0);
		store_history_release(&known);
		/* From here on this version knows again. */
		gone = come_and_go(test, "k");
		assert_int_equal(store_test_compact(test).status, ARY_OK);
		uint64_t since = store_test_stats(test).history_since;
		assert_true(since < gone);
		store_test_reopen(test);
		expect_since(test, since, gone);
		store_test_close(test);
		store_erase(test->path);
	}
}

/* It need not be the merge with the highest number. */
TEST(history_starts_after_an_older_release_compacts_the_first_segment)
{
	struct store_test *test = *state;

	test->options.rotate_bytes = 600;
	test->options.merge_bytes_max = 600;
	store_test_open(test);
	store_test_fill(test, 20);
	store_test_set(test, "k0", "later");
	store_test_set(test, "k19", "later");
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	uint64_t gone = come_and_go(test, "k");
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	assert_true(store_test_stats(test).history_since < gone);
	const struct ary_segment_entry *first = test->store->segments.ordered[0];
	size_t merged = 0;
	for (size_t i = 0; i < test->store->segments.count; i++)
		merged += test->store->segments.ordered[i]->merged;
	assert_true(first->merged && merged > 1);
	char name[ARY_FILENAME_BYTES];
	ary_filename_segment(ary_segment_number(first->segment), name);
	store_test_close(test);
	forget_fields(test, name, ",\"cleaned\":", ",\"forgotten\":");
	store_test_open(test);
	assert_true(store_test_stats(test).history_since >= gone);
}
