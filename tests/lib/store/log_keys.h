/* SPDX-License-Identifier: MIT */
/* Segments with keys of their own: key a0 lies in segment 0, b3 in segment 1. So a test can say
 * which segment is to hold what, and which segments a compaction may touch.
 *
 * Threads: the test's. Whatever goes wrong fails the test. */
#ifndef TESTS_LIB_STORE_LOG_KEYS_H
#define TESTS_LIB_STORE_LOG_KEYS_H

#include "lib/store/fixture.h"

enum { LOGS_KEYS = 8, LOGS_NUMBER_MAX = 64, LOGS_NAME_BYTES = 32 };

/* The value to which logs_fill and logs_set set each key. */
extern const char logs_value[];

/* Opens the store of TEST, after store_test_begin, and sets the key "first". Its options:
 * - A segment holds about LOGS_KEYS keys.
 * - Segments are merged into one only while the result stays below 4000 bytes.
 * - A requested compaction rewrites a segment if a quarter of it is stale.
 * - No tombstones are retained for watchers. */
void logs_begin(struct store_test *test);

/* Sets keys named by the letter LOG and a number (a0, a1, ...), until the segment is full and the
 * next one has begun. Returns the number of keys. */
int logs_fill(struct store_test *test, char log);

/* Set, remove or check the keys named by the letter LOG and the numbers FROM to COUNT - 1. If
 * EXPECTED is NULL, the keys must have no value. */
void logs_set(struct store_test *test, char log, int from, int count);
void logs_remove(struct store_test *test, char log, int from, int count);
void logs_expect(struct store_test *test, char log, int from, int count, const char *expected);

/* Returns a checksum over the contents of segment NUMBER. */
uint64_t logs_sum(struct store_test *test, int number);

/* Returns how often TEXT occurs in all segments. */
int logs_count_text(struct store_test *test, const char *text);

#endif
