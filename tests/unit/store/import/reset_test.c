/* SPDX-License-Identifier: MIT */
/* Promise: an input that begins with a Reset replaces the keys of that prefix. In any other input,
 * a Reset deletes only keys that earlier lines of the input wrote. */
/* Tier: tsan_soak */
#include <stdio.h>

#include "lib/store/import.h"
#include "lib/test.h"

EACH(store_test_setup, store_test_teardown);

#define SET(key, value) "{\"cmd\":\"Set\",\"key\":\"" key "\",\"value\":\"" value "\"}\n"
#define RM(key) "{\"cmd\":\"Rm\",\"key\":\"" key "\"}\n"
#define RESET(prefix) "{\"cmd\":\"Reset\",\"prefix\":\"" prefix "\"}\n"
#define MARK "{\"cmd\":\"Mark\"}\n"

TEST(reset_line_in_mid_input_deletes_imported_keys_but_fails_on_older_keys)
{
	static const char text[] = SET("k/1", "1") MARK RESET("k/") SET("k/2", "1") MARK;
	struct store_test *test = *state;
	char key[16];

	store_test_open(test);
	store_test_set(test, "other", "1");
	assert_int_equal(import_expect_ok(test, text).swept, 1);
	store_test_expect(test, "k/1", NULL);
	store_test_expect(test, "k/2", "1");
	/* Now there is one that is not from these lines. More than one step of the search. */
	for (int i = 0; i < 2500; i++) {
		snprintf(key, sizeof(key), "j/%d", i);
		store_test_set(test, key, "1");
	}
	import_expect_refusal(test, text, ARY_INVALID, 3, "new, empty server");
	store_test_expect(test, "k/1", "1");
	store_test_expect(test, "k/2", "1");
	import_expect_refusal(test, MARK RESET(""), ARY_INVALID, 2, "keys");
}

TEST(change_between_two_reset_lines_cancels_the_deletes_of_the_first)
{
	struct store_test *test = *state;

	store_test_open(test);
	struct ary_importer_report report =
		import_expect_ok(test, SET("d", "1") SET("a", "1") RESET("d") RM("never there")
					       RESET("a") MARK);
	assert_int_equal(report.swept, 1);
	store_test_expect(test, "d", "1");
}

TEST(mid_input_reset_fails_rather_than_delete_a_concurrent_write)
{
	struct store_test *test = *state;

	store_test_open(test);
	struct ary_importer *importer = import_open(test);
	assert_int_equal(import_feed(importer, ary_bytes_of(RM("a")), 100), ARY_IMPORTER_TAKEN);
	store_test_set(test, "b", "1");
	assert_int_equal(import_feed(importer, ary_bytes_of(SET("a", "1") RESET("")), 100),
			 ARY_IMPORTER_FAILED);
	ary_importer_close(importer);
	store_test_expect(test, "b", "1");
}

/* A follower gets a Reset at any time. */
TEST(import_that_began_by_replacing_a_prefix_may_replace_it_again_later)
{
	struct store_test *test = *state;

	store_test_open(test);
	store_test_set(test, "c/old", "1");
	struct ary_importer *importer = import_open(test);
	assert_int_equal(import_feed(importer, ary_bytes_of("\n" RESET("c/") SET("c/1", "1") MARK),
				     100),
			 ARY_IMPORTER_TAKEN);
	store_test_set(test, "c/stray", "1");
	assert_int_equal(
		import_feed(importer,
			    ary_bytes_of(RESET("c/") SET("c/2", "1") MARK RESET("c/3") MARK), 100),
		ARY_IMPORTER_TAKEN);
	assert_int_equal(import_end(importer), ARY_IMPORTER_TAKEN);
	ary_importer_close(importer);
	store_test_expect(test, "c/old", NULL);
	store_test_expect(test, "c/1", NULL);
	store_test_expect(test, "c/stray", NULL);
	store_test_expect(test, "c/2", "1");
}
