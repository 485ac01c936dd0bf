/* SPDX-License-Identifier: MIT */
/* The fixture of the store tests: a store in a temporary directory, over an env with fault
 * injection, and helpers for common steps. Any failure fails the test.
 *
 * Threads: one, except for the functions that only call the store. */
#ifndef ARY_TESTS_LIB_STORE_FIXTURE_H
#define ARY_TESTS_LIB_STORE_FIXTURE_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/sim/fault_env.h"
#include "lib/tmpdir.h"
#include "store/salvage/verify.h"

/* A value for `checkpoint_bytes_min` with which a close writes SNAPSHOT, unless the segment has
 * only the few lines of the previous close. */
enum { LISTED_BYTES_MIN = 400 };

struct store_test {
	struct tmpdir tmpdir;
	char path[TMPDIR_PATH_BYTES]; /* the store's directory, within `tmpdir` */
	struct fault_env *faults;
	struct ary_store_options options;
	struct ary_store *store; /* NULL while closed */
};

/* Makes the temporary directory and fills the options: durability always, no reserve, nothing
 * preallocated, compaction only when asked, WATERMARK written at a close only, and SNAPSHOT as soon
 * as `checkpoint_bytes_min` allows it. Opens nothing. */
void store_test_begin(struct store_test *test);
/* Closes the store if it is open, ignores errors, and removes all files. */
void store_test_end(struct store_test *test);

/* store_test_begin and store_test_end for cmocka. The state is the struct store_test. */
int store_test_setup(void **state);
int store_test_teardown(void **state);

/* Opens the store; it must work. */
void store_test_open(struct store_test *test);
/* Tries to open the store. */
enum ary_status store_test_try_open(struct store_test *test, struct ary_error *err);
/* Closes the store; it must work. */
void store_test_close(struct store_test *test);
void store_test_reopen(struct store_test *test);
/* Ends the store as a killed process would: the segments keep what was written so far, and nothing
 * is added. Only segments and archive files are left, so there is no WATERMARK. Resets the
 * faults. */
void store_test_kill(struct store_test *test);

/* Sets KEY to VALUE, or removes KEY if VALUE is NULL. Returns the status. */
enum ary_status store_test_write(struct store_test *test, const char *key, const char *value);
/* Set or remove KEY, and fail the test on an error. Return the seq of the change. */
uint64_t store_test_set(struct store_test *test, const char *key, const char *value);
uint64_t store_test_remove(struct store_test *test, const char *key);
/* Sets KEY to its own name, with the expiry time EXPIRES_MS. Returns the seq. */
uint64_t store_test_set_until(struct store_test *test, const char *key, uint64_t expires_ms);
/* Lists at most LIMIT keys, and returns their number. */
size_t store_test_count(struct store_test *test, uint64_t limit);
/* Fails the test unless KEY has VALUE, or has no value if VALUE is NULL. */
void store_test_expect(struct store_test *test, const char *key, const char *value);
/* The seq of KEY, which must be there. */
uint64_t store_test_seq(struct store_test *test, const char *key);
/* Compacts the store, waits, and returns the report. */
struct ary_compaction_report store_test_compact(struct store_test *test);
struct ary_compaction_report store_test_compact_full(struct store_test *test);
struct ary_stats store_test_stats(struct store_test *test);

/* Sets KEY to VALUE again and again, until the segment NAME exists. */
void store_test_write_until(struct store_test *test, const char *name, const char *key,
			    const char *value);
/* store_test_fill sets the keys k0 to k(COUNT - 1), each to its own name. store_test_expect_filled
 * checks that they have these values. */
void store_test_fill(struct store_test *test, int count);
void store_test_expect_filled(struct store_test *test, int count);
/* Verifies the store, which must be closed. */
enum ary_status store_test_verify(struct store_test *test, struct ary_verify_report *out,
				  struct ary_error *err);
/* Fails the test unless opening the store fails with EXPECTED and changes no file. The error text
 * must contain each of WORDS, up to the first NULL. Verifying the store must find the same. */
void store_test_expect_refusal(struct store_test *test, enum ary_status expected,
			       const char *const words[3]);

/* Opens the store with small segments, sets COUNT keys, and kills it. COUNT must be enough for
 * several segments. */
void store_test_make_logs(struct store_test *test, int count);

/* Returns a text dump of STORE, for comparing two stores: all keys in order with their seqs, values
 * and expiry times, and the statistics of keys and segments. Returns owned, NUL-terminated. */
struct ary_buf store_portrait(struct ary_store *store);

#endif
