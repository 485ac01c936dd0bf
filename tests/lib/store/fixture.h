/* SPDX-License-Identifier: MIT */
/* A store in a directory of its own, over an environment that can be made to fail, and words for
 * what tests do with it. Whatever goes wrong fails the test.
 *
 * Threads: one, but for the functions that only call the store. */
#ifndef ARY_TESTS_LIB_STORE_FIXTURE_H
#define ARY_TESTS_LIB_STORE_FIXTURE_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/sim/fault_env.h"
#include "lib/tmpdir.h"
#include "store/salvage/verify.h"

/* For `checkpoint_bytes_min`: a close lists a log that is longer than the few lines which the close
 * before it has begun. */
enum { LISTED_BYTES_MIN = 400 };

struct store_test {
	struct tmpdir tmpdir;
	char path[TMPDIR_PATH_BYTES]; /* of the store's directory, in the temporary one */
	struct fault_env *faults;
	struct ary_store_options options;
	struct ary_store *store; /* NULL while closed */
};

/* Makes the temporary directory and fills the options: durability always, no reserve, nothing
 * preallocated, compaction only when asked, WATERMARK written at a close only, and SNAPSHOT as soon
 * as `checkpoint_bytes_min` allows it. Opens nothing. */
void store_test_begin(struct store_test *test);
/* Closes what is open, whatever the answer, and removes everything. */
void store_test_end(struct store_test *test);

/* The same as setup and teardown of a cmocka test, whose state is the struct store_test. */
int store_test_setup(void **state);
int store_test_teardown(void **state);

/* Opens the store; it must work. */
void store_test_open(struct store_test *test);
/* Tries to open the store. */
enum ary_status store_test_try_open(struct store_test *test, struct ary_error *err);
/* Closes the store; it must work. */
void store_test_close(struct store_test *test);
void store_test_reopen(struct store_test *test);
/* Ends the run as a killed process would: what has been written so far to the logs stays, nothing
 * is added. There is no WATERMARK after it. The faults are reset. */
void store_test_kill(struct store_test *test);

/* Writes, and answers the status. VALUE NULL: a removal. */
enum ary_status store_test_write(struct store_test *test, const char *key, const char *value);
/* As store_test_write; it must work. Answers the seq. */
uint64_t store_test_set(struct store_test *test, const char *key, const char *value);
uint64_t store_test_remove(struct store_test *test, const char *key);
/* Writes KEY, with its own name as the value, which ends at EXPIRES_MS. Answers the seq. */
uint64_t store_test_set_until(struct store_test *test, const char *key, uint64_t expires_ms);
/* How many keys a list of at most LIMIT has. */
size_t store_test_count(struct store_test *test, uint64_t limit);
/* KEY must have VALUE; NULL: none. */
void store_test_expect(struct store_test *test, const char *key, const char *value);
/* The seq of KEY, which must be there. */
uint64_t store_test_seq(struct store_test *test, const char *key);
/* Compacts, waits and answers the report. */
struct ary_compaction_report store_test_compact(struct store_test *test);
struct ary_compaction_report store_test_compact_full(struct store_test *test);
struct ary_stats store_test_stats(struct store_test *test);

/* Writes VALUE to KEY until the log NAME exists. */
void store_test_write_until(struct store_test *test, const char *name, const char *key,
			    const char *value);
/* Writes keys k0 to k(COUNT - 1), each with its own name as the value; they must have them. */
void store_test_fill(struct store_test *test, int count);
void store_test_expect_filled(struct store_test *test, int count);
/* Verifies the store, which must be closed. */
enum ary_status store_test_verify(struct store_test *test, struct ary_verify_report *out,
				  struct ary_error *err);
/* Opening is refused with EXPECTED, with a text that holds each of WORDS (NULL: no more), and
 * leaves every file as it was. Verifying finds the same. */
void store_test_expect_refusal(struct store_test *test, enum ary_status expected,
			       const char *const words[3]);

/* Opens the store with small logs, fills it with COUNT keys, enough for several, and kills it. */
void store_test_make_logs(struct store_test *test, int count);

/* STORE as text, to be compared with that of another one: all keys in their order, with their seqs,
 * values and ends, and the figures of keys and logs. Returns owned, with a 0 at its end. */
struct ary_buf store_portrait(struct ary_store *store);

#endif
