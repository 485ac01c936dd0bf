/* SPDX-License-Identifier: MIT */
/* Promise: a salvage or an import reports a failed allocation or I/O call, and can be retried. The
 * damaged store stays unchanged. If such a failure prevents writing or loading SNAPSHOT, no data is
 * lost. */
/* Tier: tsan_soak */
#include <unistd.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "lib/settings.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "store/import/importer.h"
#include "store/salvage/salvage.h"

GROUP(test_print_errors_only, NULL);
EACH(store_test_setup, store_test_teardown);

enum { KEYS = 12, PART_BYTES = 300, TRIES_MIN = 20, TRIES_MAX = 20000 };

/* ---- Salvage ---- */

static void ignore_loss(void *context, const struct ary_loss *loss)
{
	(void)context;
	(void)loss;
}

/* Segments with a large value, removals, and one damaged line. */
static void make_damaged(struct store_test *test)
{
	test->options.rotate_bytes = 1000;
	test->options.part_bytes = PART_BYTES;
	store_test_open(test);
	large_set(test->store, "large", 1, 3 * PART_BYTES + 1);
	store_test_fill(test, KEYS);
	store_test_remove(test, "k1");
	store_test_close(test);
	file_flip(test->path, "0.log", file_bytes(test->path, "0.log") / 2, 1);
}

static enum ary_status salvage(struct store_test *test, struct ary_salvage_report *out)
{
	char path[TMPDIR_PATH_BYTES];
	struct ary_error err = {0};

	tmpdir_join(&test->tmpdir, "new", path);
	const struct ary_salvage_options options = {
		.env = fault_env_env(test->faults),
		.path = test->path,
		.new_path = path,
		.rotate_bytes = 1000,
		.lost = ignore_loss,
	};
	enum ary_status status = ary_salvage_store(&options, out, &err);
	assert_true(status == ARY_OK || err.text[0] != '\0');
	return status;
}

static void remove_salvaged(struct store_test *test)
{
	char path[TMPDIR_PATH_BYTES];

	tmpdir_join(&test->tmpdir, "new", path);
	if (access(path, F_OK) == 0)
		store_erase(path);
}

/* Salvages again and again, until nothing fails any more. */
static void salvage_with(struct store_test *test, bool by_memory, enum ary_status expected)
{
	struct ary_salvage_report whole, report;
	unsigned long step = number_from("ARYAVARTH_ONE_IN", 1);
	unsigned long tries = 0;

	make_damaged(test);
	uint64_t sum = store_sum(test->path);
	assert_int_equal(salvage(test, &whole), ARY_OK);
	remove_salvaged(test);
	for (unsigned long nth = 1;; nth += step, tries++) {
		assert_in_range(tries, 0, TRIES_MAX);
		if (by_memory)
			ary_alloc_fail_at(nth, 0);
		else
			fault_env_fail(test->faults,
				       (struct fault){.kind = FAULT_KINDS, .nth = nth});
		enum ary_status status = salvage(test, &report);
		bool has_failed = by_memory ? ary_alloc_failed()
					    : fault_env_fired(test->faults) > 0;
		ary_alloc_fail_at(0, 0);
		fault_env_reset(test->faults);
		assert_int_equal(store_sum(test->path), sum);
		remove_salvaged(test);
		if (status != ARY_OK) {
			assert_true(has_failed);
			assert_int_equal(status, expected);
		} else {
			assert_int_equal(report.keys, whole.keys);
		}
		if (!has_failed)
			break;
	}
	assert_true(tries * step > TRIES_MIN);
}

TEST(salvage_reports_out_of_memory_and_can_be_retried)
{
	salvage_with(*state, true, ARY_NO_MEMORY);
}

TEST(salvage_reports_io_errors_and_can_be_retried)
{
	salvage_with(*state, false, ARY_IO);
}

/* ---- Changes that come in ---- */

static const char lines[] = "{\"cmd\":\"Reset\",\"prefix\":\"\"}\n"
			    "{\"cmd\":\"Part\",\"upload\":1,\"part\":0,\"value\":\"abcdefg\"}\n"
			    "{\"cmd\":\"Part\",\"upload\":2,\"part\":0,\"value\":\"left behind\"}\n"
			    "{\"cmd\":\"Part\",\"upload\":1,\"part\":1,\"value\":\"hijklm\"}\n"
			    "{\"cmd\":\"Set\",\"key\":\"parts\",\"parts\":"
			    "{\"upload\":1,\"count\":2,\"part_bytes\":7,\"size\":13}}\n"
			    "{\"cmd\":\"Set\",\"key\":\"k0\",\"type\":\"t\",\"value\":\"k0\"}\n"
			    "{\"cmd\":\"Rm\",\"key\":\"k1\"}\n"
			    "{\"cmd\":\"Mark\"}\n";

/* Takes in all lines. Returns why it could not. */
static enum ary_status take(struct store_test *test)
{
	const struct ary_importer_options options = {
		.store = test->store,
		.key_bytes_max = 100,
		.value_bytes_max = 1000,
	};
	struct ary_bytes rest = ary_bytes_of(lines);
	struct ary_importer *importer;
	struct ary_importer_report report;

	enum ary_status status = ary_importer_open(&options, &importer, NULL);
	if (status != ARY_OK)
		return status;
	enum ary_importer_state state;
	while ((state = ary_importer_push(importer, &rest)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	while (state != ARY_IMPORTER_FAILED &&
	       (state = ary_importer_finish(importer)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	ary_importer_report(importer, &report);
	ary_importer_close(importer);
	return state == ARY_IMPORTER_FAILED ? report.error.status : ARY_OK;
}

static void expect_lines(struct store_test *test)
{
	struct ary_value value;

	store_test_expect(test, "k0", "k0");
	store_test_expect(test, "k1", NULL);
	store_test_expect(test, "k2", NULL);
	assert_int_equal(ary_store_get(test->store, ary_bytes_of("parts"), &value, NULL), ARY_OK);
	assert_int_equal(value.size, 13);
	ary_value_release(&value);
}

TEST(import_reports_out_of_memory_and_can_be_retried)
{
	struct store_test *test = *state;
	unsigned long nth = 0;
	bool has_failed;

	test->options.part_bytes = 5;
	store_test_open(test);
	do {
		store_test_fill(test, 3);
		ary_alloc_fail_at(++nth, 0);
		enum ary_status status = take(test);
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(status, status == ARY_OK || !has_failed ? ARY_OK : ARY_NO_MEMORY);
		if (status != ARY_OK)
			assert_int_equal(take(test), ARY_OK);
		expect_lines(test);
	} while (has_failed);
	assert_true(nth > TRIES_MIN);
}

/* ---- SNAPSHOT ---- */

static void expect_all(struct store_test *test)
{
	store_test_expect_filled(test, KEYS);
	store_test_expect(test, "ends", "ends");
	large_expect(test->store, "large", 1, 3 * PART_BYTES + 1);
}

TEST(out_of_memory_in_hint_file_write_or_load_loses_no_data)
{
	struct store_test *test = *state;
	unsigned long nth = 0;
	bool has_failed;

	test->options.checkpoint_bytes_min = LISTED_BYTES_MIN;
	test->options.rotate_bytes = 1000;
	test->options.part_bytes = PART_BYTES;
	store_test_open(test);
	store_test_fill(test, KEYS);
	store_test_set_until(test, "ends", ary_wall_ms(test->options.env) + 100000000);
	large_set(test->store, "large", 1, 3 * PART_BYTES + 1);
	do {
		store_test_set(test, "k0", "k0");
		ary_alloc_fail_at(++nth, 0);
		store_test_close(test);
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(nth, 0);
		enum ary_status status = store_test_try_open(test, NULL);
		has_failed = has_failed || ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_true(status == ARY_OK || (status == ARY_NO_MEMORY && has_failed));
		if (status != ARY_OK)
			store_test_open(test);
		expect_all(test);
	} while (has_failed);
	assert_true(nth > TRIES_MIN);
}
