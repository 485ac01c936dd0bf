/* SPDX-License-Identifier: MIT */
/* Promise: a batch is atomic, and its failure does not affect the rest of its group commit.
 * Preconditions see the writes before the batch. No reader sees a partial batch. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/sanitizer.h"
#include "lib/sim/recorder.h"
#include "lib/store/files.h"
#include "lib/test.h"
#include "store/core/upload.h"

static struct recorder recorder;
static struct store_test store;
static struct write_batch *writes;

static int setup(void **state)
{
	(void)state;
	writes = recorder_begin(&recorder, &store);
	store_test_open(&store);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	recorder_end(&recorder, &store, writes);
	return 0;
}

EACH(setup, teardown);

static const struct ary_match_set any = {.kind = ARY_MATCH_ANY};

/* Links the writes from number FROM on to one batch. Returns its first. */
static struct ary_write *link_from(size_t from)
{
	for (size_t i = from; i + 1 < writes->count; i++)
		writes->writes[i].batch_next = &writes->writes[i + 1];
	writes->writes[from].is_batch = true;
	return &writes->writes[from];
}

static enum ary_status write_from(size_t from)
{
	return ary_store_write(store.store, link_from(from));
}

TEST(successful_batch_applies_every_write)
{
	uint64_t seq = store_test_set(&store, "old", "1");
	struct ary_write *set = write_batch_add(writes, "new", "2");
	struct ary_write *missing = write_batch_add(writes, "missing", NULL);
	struct ary_write *removal = write_batch_add(writes, "old", NULL);
	struct ary_write *check = write_batch_add(writes, "lock", "");
	check->op = ARY_WRITE_CHECK;
	check->if_none_match = any;
	assert_int_equal(write_from(0), ARY_OK);
	assert_int_equal(set->seq, seq + 1);
	assert_false(set->replaced);
	assert_int_equal(missing->seq, 0);
	assert_int_equal(removal->seq, seq + 2);
	assert_true(removal->replaced);
	assert_int_equal(check->seq, 0);
	for (int opened = 0; opened < 2; opened++) {
		store_test_expect(&store, "new", "2");
		store_test_expect(&store, "old", NULL);
		store_test_expect(&store, "lock", NULL);
		assert_int_equal(store_test_seq(&store, "new"), seq + 1);
		store_test_reopen(&store);
	}
}

TEST(one_failed_precondition_aborts_the_whole_batch)
{
	uint64_t seq = store_test_set(&store, "lock", "1");
	struct ary_write *first = write_batch_add(writes, "a", "1");
	struct ary_write *locked = write_batch_add(writes, "lock", "2");
	write_batch_add(writes, "b", "1");
	locked->if_none_match = any;
	assert_int_equal(write_from(0), ARY_CONFLICT);
	assert_ptr_equal(first->batch_failed, locked);
	assert_int_equal(locked->seq, seq);
	assert_int_equal(store_test_count(&store, 10), 1);
	/* No seq was used. */
	assert_int_equal(store_test_set(&store, "c", "1"), seq + 1);
}

/* Submits one write, and behind it, as one group, two batches and two writes. */
TEST(failed_batch_does_not_affect_others_in_its_group_commit)
{
	write_batch_add(writes, "held", "1");
	write_batch_add(writes, "x", "1");
	struct ary_write *good = write_batch_add(writes, "x", "2");
	struct ary_write *good_end = write_batch_add(writes, "y", "2");
	struct ary_write *bad = write_batch_add(writes, "x", "3");
	struct ary_write *bad_end = write_batch_add(writes, "z", "3");
	write_batch_add(writes, "y", NULL);
	good->if_match = any;
	good->is_batch = true;
	bad->is_batch = true;
	good->batch_next = good_end;
	bad->batch_next = bad_end;
	bad_end->if_match = any;
	recorder_submit_held(&recorder, store.store, &writes->writes[0]);
	ary_store_submit(store.store, &writes->writes[1]);
	ary_store_submit(store.store, good);
	ary_store_submit(store.store, bad);
	ary_store_submit(store.store, &writes->writes[6]);
	uint64_t groups = store_test_stats(&store).groups;
	hold_set(&recorder.sync, false);
	/* Two of the seven have no answer of their own. */
	ary_mutex_lock(&writes->lock);
	while (writes->done_count < 5)
		ary_cond_wait(&writes->cond, &writes->lock);
	ary_mutex_unlock(&writes->lock);
	assert_int_equal(store_test_stats(&store).groups, groups + 2);
	assert_int_equal(good->status, ARY_OK);
	assert_int_equal(bad->status, ARY_CONFLICT);
	assert_ptr_equal(bad->batch_failed, bad_end);
	assert_int_equal(writes->writes[6].status, ARY_OK);
	store_test_expect(&store, "x", "2");
	store_test_expect(&store, "y", NULL);
	store_test_expect(&store, "z", NULL);
}

TEST(batch_of_one_delete_of_a_missing_key_succeeds_unless_conditional)
{
	struct ary_write *missing = write_batch_add(writes, "a", NULL);

	assert_int_equal(write_from(0), ARY_OK);
	assert_int_equal(missing->seq, 0);
	missing->if_match = any;
	assert_int_equal(write_from(0), ARY_CONFLICT);
	assert_ptr_equal(missing->batch_failed, missing);
}

TEST(malformed_batch_or_duplicate_key_is_refused)
{
	struct ary_write *first = write_batch_add(writes, "a", "1");

	write_batch_add(writes, "b", "1");
	struct ary_write *twice = write_batch_add(writes, "a", NULL);
	assert_int_equal(write_from(0), ARY_INVALID);
	assert_ptr_equal(first->batch_failed, twice);
	writes->count = 2;
	writes->writes[1].batch_next = NULL;
	first->is_batch = false;
	assert_int_equal(ary_store_write(store.store, first), ARY_INVALID);
	writes->writes[1].key.size = 0;
	assert_int_equal(write_from(0), ARY_INVALID);
	assert_ptr_equal(first->batch_failed, &writes->writes[1]);
	assert_int_equal(store_test_count(&store, 10), 0);
}

/* COUNT writes of key "kI" and value "I", linked. Returns owned. */
static struct ary_write *make_large(size_t count, char (*keys)[24])
{
	struct ary_write *large = ary_alloc(count * sizeof(*large));

	for (size_t i = 0; i < count; i++) {
		snprintf(keys[i], sizeof(keys[i]), "k%zu", i);
		large[i].key = large[i].value = ary_bytes_of(keys[i]);
		large[i].batch_next = i + 1 < count ? &large[i + 1] : NULL;
	}
	large->is_batch = true;
	return large;
}

TEST(largest_batch_is_one_group_commit_and_a_larger_is_refused)
{
	static char keys[ARY_BATCH_WRITES_MAX + 1][24];
	struct ary_write *large = make_large(ARY_BATCH_WRITES_MAX + 1, keys);

	assert_int_equal(ary_store_write(store.store, large), ARY_TOO_LARGE);
	assert_ptr_equal(large->batch_failed, &large[ARY_BATCH_WRITES_MAX]);
	large[ARY_BATCH_WRITES_MAX - 1].batch_next = NULL;
	uint64_t groups = store_test_stats(&store).groups;
	assert_int_equal(ary_store_write(store.store, large), ARY_OK);
	assert_int_equal(store_test_stats(&store).groups, groups + 1);
	assert_int_equal(large[ARY_BATCH_WRITES_MAX - 1].seq,
			 large->seq + ARY_BATCH_WRITES_MAX - 1);
	store.options.batch_bytes_max = 65536;
	store_test_kill(&store);
	store_test_open(&store);
	assert_int_equal(store_test_count(&store, UINT32_MAX), ARY_BATCH_WRITES_MAX);
	store_test_expect(&store, "k9999", "k9999");
	assert_int_equal(ary_store_write(store.store, large), ARY_TOO_LARGE);
	free(large);
}

TEST(transaction_with_a_chunked_upload_may_add_one_precondition_check_but_no_other_write)
{
	struct ary_bytes text = ary_bytes_of("in parts");
	struct ary_write third = {.op = ARY_WRITE_SET, .key = ary_bytes_of("c")};
	struct ary_write check = {.op = ARY_WRITE_CHECK, .key = ary_bytes_of("b")};
	struct ary_write set = {.op = ARY_WRITE_SET, .key = ary_bytes_of("a")};

	set.is_batch = true;
	set.batch_next = &check;
	assert_int_equal(ary_upload_begin(store.store, &set.upload, NULL), ARY_OK);
	/* Nothing is uploaded yet. */
	assert_int_equal(ary_store_write(store.store, &set), ARY_INVALID);
	struct ary_write part = ary_upload_next(set.upload, &text);
	assert_int_equal(ary_store_write(store.store, &part), ARY_OK);
	check.batch_next = &third;
	assert_int_equal(ary_store_write(store.store, &set), ARY_INVALID);
	/* cppcheck-suppress redundantAssignment ; the write has read it through `set` */
	check.batch_next = NULL;
	check.if_match.kind = ARY_MATCH_ANY;
	assert_int_equal(ary_store_write(store.store, &set), ARY_CONFLICT);
	assert_ptr_equal(set.batch_failed, &check);
	store_test_set(&store, "b", "held");
	assert_int_equal(ary_store_write(store.store, &set), ARY_OK);
	ary_upload_close(set.upload);
	store_test_kill(&store);
	store_test_open(&store);
	assert_int_equal(ary_store_seq_of(store.store, set.key), set.seq);
}

TEST(log_truncated_anywhere_recovers_all_of_a_batch_or_none)
{
	store_test_set(&store, "a", "0");
	store_test_kill(&store);
	uint64_t before = file_bytes(store.path, "0.log");
	store_test_open(&store);
	write_batch_add(writes, "a", "1");
	write_batch_add(writes, "b", "1");
	write_batch_add(writes, "c", "1");
	assert_int_equal(write_from(0), ARY_OK);
	store_test_kill(&store);
	struct ary_buf whole = file_read(store.path, "0.log");
	for (uint64_t size = before; size < whole.size; size += 5) {
		file_write(store.path, "0.log", (struct ary_bytes){whole.data, size});
		store_test_open(&store);
		store_test_expect(&store, "a", "0");
		assert_int_equal(store_test_count(&store, 10), 1);
		store_test_kill(&store);
	}
	file_write(store.path, "0.log", ary_buf_view(&whole));
	store_test_open(&store);
	assert_int_equal(store_test_count(&store, 10), 3);
	ary_buf_release(&whole);
}

/* The index keeps the room that a refused batch has made, so each try begins with a new index. */
TEST(out_of_memory_applies_no_write_of_the_batch)
{
	unsigned long nth = 0;
	bool ran_out = true;

	store_test_set(&store, "k1", "old");
	while (ran_out) {
		store_test_reopen(&store);
		writes->count = 0;
		for (int i = 0; i < 40; i++) {
			char key[16];
			snprintf(key, sizeof(key), "k%d", i);
			write_batch_add(writes, key, "new")->ttl_ms = 1000000;
		}
		ary_alloc_fail_at(++nth, false);
		enum ary_status status = write_from(0);
		ran_out = ary_alloc_failed();
		ary_alloc_fail_at(0, false);
		assert_int_equal(status, ran_out ? ARY_NO_MEMORY : ARY_OK);
		store_test_expect(&store, "k1", ran_out ? "old" : "new");
		assert_int_equal(store_test_count(&store, 100), ran_out ? 1 : 40);
		assert_int_equal(store_test_stats(&store).keys_with_expiry, ran_out ? 0 : 40);
	}
	/* The expiry queue alone allocates four times, last for the 33rd key. */
	assert_true(nth > 4);
	store_test_reopen(&store);
	assert_int_equal(store_test_count(&store, 100), 40);
}

/* ---- Readers ---- */

enum { READERS_KEYS = 24, READERS_BATCHES = SANITIZED ? 300 : 5000 };

static _Atomic bool is_written;

static uint64_t seq_of(const char *key)
{
	struct ary_value value;

	if (ary_store_get(store.store, ary_bytes_of(key), &value, NULL) != ARY_OK)
		return 0;
	uint64_t seq = value.seq;
	ary_value_release(&value);
	return seq;
}

static bool count_key(void *context, struct ary_bytes key, uint64_t seq)
{
	(void)key;
	(void)seq;
	++*(size_t *)context;
	return true;
}

/* Whoever has read a new value finds all others of its batch new, too. A list has all or none. */
static void read_on(void *context)
{
	const struct ary_bytes all = {NULL, 0};
	unsigned *halves = context;

	while (!atomic_load(&is_written)) {
		size_t count = 0;
		uint64_t first = seq_of("k0");
		uint64_t last = seq_of("k23");
		/* Each batch makes all keys or removes them, in this order. */
		*halves += first != 0 && last != 0 && last < first;
		ary_store_list(store.store, all, all, 100, count_key, &count);
		*halves += count != 0 && count != READERS_KEYS;
	}
}

TEST(readers_never_see_a_partial_batch)
{
	struct ary_thread reader;
	unsigned halves = 0;

	fault_env_skip_syncs(store.faults);
	atomic_store(&is_written, false);
	assert_int_equal(ary_thread_start(&reader, "reader", read_on, &halves, NULL), ARY_OK);
	for (int i = 0; i < READERS_BATCHES; i++) {
		writes->count = 0;
		for (int number = 0; number < READERS_KEYS; number++) {
			char key[16];
			snprintf(key, sizeof(key), "k%d", number);
			write_batch_add(writes, key, i % 3 < 2 ? "value" : NULL);
		}
		assert_int_equal(write_from(0), ARY_OK);
		recorder_forget(&recorder);
	}
	atomic_store(&is_written, true);
	ary_thread_join(&reader);
	assert_int_equal(halves, 0);
}
