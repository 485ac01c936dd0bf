/* SPDX-License-Identifier: MIT */
/* Promise: a compaction keeps long lines, which bypass its buffers, whole and in order with the
 * short ones, in the merged segment and in the archive. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/store/fixture.h"
#include "lib/store/history.h"
#include "lib/test.h"
#include "store/archive/writer.h"

EACH(store_test_setup, store_test_teardown);

enum { KEYS = 6, VERSIONS = 2 };

/* Every third key has short values. Returns a static buffer. */
static const char *value_of(int key, int version)
{
	static char value[ARY_MERGE_UNBUFFERED_BYTES_MIN + 1];
	size_t size = key % 3 == 0 ? 10 : ARY_MERGE_UNBUFFERED_BYTES_MIN;

	memset(value, 'a' + key * VERSIONS + version, size);
	value[size] = '\0';
	return value;
}

TEST(long_and_short_records_survive_in_the_merge_and_the_archive)
{
	static const char *const keys[KEYS] = {"a", "b", "c", "d", "e", "f"};
	struct store_test *test = *state;
	uint64_t seqs[VERSIONS][KEYS];
	struct store_history known;

	store_test_open(test);
	for (int version = 0; version < VERSIONS; version++)
		for (int i = 0; i < KEYS; i++)
			seqs[version][i] = store_test_set(test, keys[i], value_of(i, version));
	assert_int_equal(store_test_compact(test).status, ARY_OK);
	store_test_reopen(test);
	assert_int_equal(store_history_read(test->store, &known, NULL), ARY_OK);
	assert_int_equal(known.moved, KEYS);
	for (int i = 0; i < KEYS; i++) {
		const struct store_history_line *old = store_history_find(&known, seqs[0][i]);

		assert_non_null(old);
		assert_true(ary_bytes_equal(old->record.value, ary_bytes_of(value_of(i, 0))));
		store_test_expect(test, keys[i], value_of(i, VERSIONS - 1));
	}
	store_history_release(&known);
}
