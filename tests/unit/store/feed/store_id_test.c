/* SPDX-License-Identifier: MIT */
/* Promise: a store has the same id as long as its files are there, and another one if it is a new
 * store. So a backup or a copy never goes on with an emptied store. */
/* Tier: tsan */
#include <errno.h>
#include <string.h>

#include "lib/crash/check.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/feed/feed.h"
#include "store/feed/store_id.h"
#include "store/timeline/timeline.h"

EACH(store_test_setup, store_test_teardown);

static void expect(struct store_test *test, uint64_t id, uint64_t after, enum ary_status status,
		   const char *words)
{
	const struct ary_resume_point point = {.after = after,
					       .store = id,
					       .prefix = ary_bytes_of("")};
	struct ary_error err = {.text = ""};

	assert_int_equal(ary_store_check_resume(test->store, &point, &err), status);
	if (strstr(err.text, words) == NULL)
		fail_msg("no \"%s\" in: %s", words, err.text);
}

TEST(id_survives_restarts_and_changes_after_an_erase)
{
	struct store_test *test = *state;

	store_test_open(test);
	uint64_t id = ary_store_id(test->store, NULL);
	assert_in_range(id, 1, ARY_SEQ_MAX);
	store_test_set(test, "k", "v");
	store_test_reopen(test);
	assert_true(ary_store_id(test->store, NULL) == id);
	store_test_close(test);
	test->options.no_expiry_writes = true;
	store_test_open(test);
	assert_true(ary_store_id(test->store, NULL) == id);
	store_test_close(test);
	store_erase(test->path);
	test->options.no_expiry_writes = false;
	store_test_open(test);
	assert_true(ary_store_id(test->store, NULL) != id);
	expect(test, id, 1, ARY_CONFLICT, "and not store");
	expect(test, id, ARY_SEQ_MAX, ARY_CONFLICT, "and not store");
}

/* They may lack changes that a backup has. */
TEST(store_that_has_lost_all_files_but_its_segments_gets_a_new_id)
{
	struct store_test *test = *state;

	store_test_open(test);
	uint64_t id = ary_store_id(test->store, NULL);
	store_test_set(test, "k", "v");
	store_test_kill(test); /* leaves only the segments */
	store_test_open(test);
	store_test_expect(test, "k", "v");
	assert_true(ary_store_id(test->store, NULL) != id);
}

/* An older version leaves no NODE. A damaged one is replaced, and followers notice. */
TEST(missing_or_damaged_id_is_regenerated)
{
	struct store_test *test = *state;

	store_test_open(test);
	uint64_t id = ary_store_id(test->store, NULL);
	store_test_close(test);
	file_remove(test->path, "../NODE");
	test->options.no_expiry_writes = true;
	store_test_open(test);
	assert_int_equal(ary_store_id(test->store, NULL), 0);
	expect(test, id, 0, ARY_CONFLICT, "no process that writes has opened");
	store_test_close(test);
	assert_false(file_exists(test->path, "../NODE"));
	test->options.no_expiry_writes = false;
	store_test_open(test);
	uint64_t other = ary_store_id(test->store, NULL);
	assert_true(other != 0 && other != id);
	store_test_close(test);
	file_flip(test->path, "../NODE", 10, 1);
	store_test_open(test);
	assert_true(ary_store_id(test->store, NULL) != 0);
	assert_true(ary_store_id(test->store, NULL) != other);
}

/* Whatever fails, the store opens and takes writes. */
TEST(store_opens_even_if_its_id_cannot_be_saved)
{
	static const enum fault_kind kinds[] = {
		FAULT_FILE_CREATE,
		FAULT_FILE_WRITE,
		FAULT_FILE_SYNC,
		FAULT_DIR_RENAME,
	};
	struct store_test *test = *state;

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		bool is_rename = kinds[i] == FAULT_DIR_RENAME;

		fault_env_fail(test->faults, (struct fault){.kind = kinds[i],
							    .name = "NODE.tmp",
							    .nth = 1,
							    .os_errno = ENOSPC});
		store_test_open(test);
		assert_int_equal(fault_env_fired(test->faults), 1);
		assert_int_equal(ary_store_id(test->store, NULL), 0);
		expect(test, 1, 0, ARY_CONFLICT, is_rename ? "" : "NODE");
		store_test_set(test, "k", "v");
		fault_env_reset(test->faults);
		store_test_reopen(test);
		assert_true(ary_store_id(test->store, NULL) != 0);
		store_test_expect(test, "k", "v");
		store_test_close(test);
		store_erase(test->path);
	}
}

static enum sim_verdict skip_names(void *context, struct sim_call *call)
{
	(void)context;
	return call->op == SIM_OP_DIR_SYNC ? SIM_SKIP : SIM_DO;
}

/* A process is killed before the name of NODE is stored. The next one tells others the number. */
TEST(reading_the_id_makes_its_file_durable)
{
	struct store_test *test = *state;
	struct sim_env sim;

	sim_env_init(&sim);
	test->options.env = &sim.env;
	sim.hook = skip_names;
	store_test_open(test);
	uint64_t id = ary_store_id(test->store, NULL);
	crash_abandon(&sim, test->store);
	test->store = NULL;
	sim.hook = NULL;
	assert_true(sim_names_find(&sim.disk.durable, "../NODE") < 0);
	store_test_open(test);
	assert_true(ary_store_id(test->store, NULL) == id);
	assert_true(sim_names_find(&sim.disk.durable, "../NODE") >= 0);
	store_test_close(test);
	sim_env_release(&sim);
}

TEST(resume_from_a_lost_or_purged_revision_is_refused)
{
	struct store_test *test = *state;

	test->options.tombstone_ms = 0;
	store_test_open(test);
	uint64_t id = ary_store_id(test->store, NULL);
	uint64_t first = store_test_set(test, "k", "v");
	uint64_t last = store_test_remove(test, "k");
	expect(test, id, first, ARY_OK, "");
	expect(test, id, last, ARY_OK, "");
	expect(test, id, last + 1, ARY_NOT_FOUND, "has lost revision");
	store_test_compact_full(test);
	expect(test, id, first, ARY_NOT_FOUND, "dropped tombstones");
	expect(test, id, last, ARY_OK, "");
	/* With these, a reader asks for everything. */
	expect(test, id, 0, ARY_OK, "");
	expect(test, id, ARY_SEQ_MAX, ARY_OK, "");
}

TEST(feed_resume_reports_a_wrong_store_before_a_diverged_log_before_a_compacted_revision)
{
	struct store_test *test = *state;

	test->options.tombstone_ms = 0;
	store_test_open(test);
	struct ary_resume_point point = {.after = store_test_set(test, "k", "v"),
					 .store = ary_store_id(test->store, NULL),
					 .prefix = ary_bytes_of("")};
	store_test_remove(test, "k");
	store_test_compact_full(test);
	point.timeline = ary_timeline_of(test->store, point.after);
	assert_int_equal(ary_store_check_resume(test->store, &point, NULL), ARY_NOT_FOUND);
	point.timeline++;
	assert_int_equal(ary_store_check_resume(test->store, &point, NULL), ARY_DIVERGED);
	point.store++;
	assert_int_equal(ary_store_check_resume(test->store, &point, NULL), ARY_CONFLICT);
}
