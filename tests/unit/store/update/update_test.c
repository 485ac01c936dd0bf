/* SPDX-License-Identifier: MIT */
/* Promise: updates of a key that wait together become one Set, and each gets its own result. None
 * is answered before that Set is stored, applied twice, or based on a value that is gone. */
/* Tier: tsan */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/sim/hold.h"
#include "lib/store/fixture.h"
#include "lib/store/write_batch.h"
#include "lib/test.h"
#include "log/lock_mark.h"
#include "store/core/upload.h"
#include "store/update/update.h"

static struct store_test store;
static struct write_batch *batch;
static struct ary_update updates[WRITE_BATCH_MAX];
static struct hold hold;

static int setup(void **state)
{
	(void)state;
	hold_init(&hold, FAULT_FILE_SYNC, "");
	store_test_begin(&store);
	fault_env_set_hook(store.faults, hold_hook, &hold);
	store_test_open(&store);
	batch = write_batch_create();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	store_test_end(&store);
	for (size_t i = 0; i < batch->count; i++)
		ary_buf_release(&updates[i].result);
	write_batch_destroy(batch);
	hold_release(&hold);
	return 0;
}

EACH(setup, teardown);
GROUP(test_print_errors_only, NULL);

static struct ary_write *add(enum ary_update_kind kind, const char *key, const char *patch)
{
	struct ary_update *update = &updates[batch->count];
	struct ary_write *write = write_batch_add(batch, key, patch);

	*update = (struct ary_update){kind, .delta = 1, .min = INT64_MIN, .max = INT64_MAX};
	write->op = ARY_WRITE_UPDATE;
	write->update = update;
	return write;
}

static struct ary_write *add_increment(const char *key)
{
	return add(ARY_UPDATE_INCREMENT, key, "");
}

static void submit_from(size_t from)
{
	for (size_t i = from; i < batch->count; i++)
		ary_update_submit(store.store, &batch->writes[i]);
}

static enum ary_status run(struct ary_write *write)
{
	ary_update_submit(store.store, write);
	write_batch_wait(batch);
	return write->status;
}

/* Submits the updates so far. The first is held in its fsync until all others wait for it. */
static void begin_behind_first(void)
{
	hold_set(&hold, true);
	ary_update_submit(store.store, &batch->writes[0]);
	hold_await(&hold);
	submit_from(1);
	assert_false(write_batch_wait_ms(batch, 0));
	assert_int_equal(batch->done_count, 0);
}

static void release(void)
{
	hold_set(&hold, false);
	write_batch_wait(batch);
}

static void expect_result(const struct ary_write *write, const char *text, bool is_last)
{
	assert_int_equal(write->status, ARY_OK);
	assert_int_equal(write->update->result.size, strlen(text));
	assert_memory_equal(write->update->result.data, text, strlen(text));
	assert_int_equal(write->update->is_last, is_last);
}

TEST(counter_parser_accepts_only_signed_64_bit_decimals)
{
	static const struct {
		const char *text;
		int64_t number;
	} good[] = {{"0", 0},
		    {"-0", 0},
		    {" +007\r\n", 7},
		    {"9223372036854775807", INT64_MAX},
		    {"-9223372036854775808", INT64_MIN}};
	static const char *const bad[] = {"",
					  " ",
					  "-",
					  "+-1",
					  "- 1",
					  "1 1",
					  "1.0",
					  "1e3",
					  "0x1",
					  "\"1\"",
					  "9223372036854775808",
					  "-9223372036854775809",
					  "18446744073709551616"};
	int64_t number;

	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		assert_true(ary_update_parse_counter(ary_bytes_of(good[i].text), &number));
		assert_true(number == good[i].number);
	}
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_false(ary_update_parse_counter(ary_bytes_of(bad[i]), &number));
}

TEST(queued_updates_of_a_key_become_one_write_and_fail_independently)
{
	(void)add_increment("n");
	struct ary_write *second = add_increment("n");
	struct ary_write *capped = add_increment("n");
	struct ary_write *touch = add(ARY_UPDATE_TOUCH, "n", "");
	struct ary_write *third = add_increment("n");
	struct ary_write *huge = add_increment("n");

	capped->update->max = 2;
	touch->ttl_ms = 60000;
	third->ttl_ms = 1;
	huge->update->delta = INT64_MAX;
	begin_behind_first();
	release();
	expect_result(second, "2", false);
	expect_result(third, "3", true);
	assert_int_equal(capped->update->refusal, ARY_UPDATE_OUT_OF_RANGE);
	assert_int_equal(huge->update->refusal, ARY_UPDATE_OUT_OF_RANGE);
	assert_true(touch->status == ARY_OK && !touch->update->is_last);
	assert_int_equal(second->attributes.expires_ms, 0);
	assert_int_equal(third->attributes.expires_ms, third->time_ms + 60000);
	assert_int_equal(third->seq, store_test_seq(&store, "n"));
	assert_int_equal(store_test_stats(&store).sets, 2);
	store_test_reopen(&store);
	store_test_expect(&store, "n", "3");
}

TEST(updates_with_different_authors_or_preconditions_are_not_combined)
{
	(void)add_increment("n");
	struct ary_write *ann = add_increment("n");
	struct ary_write *exists = add_increment("n");
	struct ary_write *bob = add_increment("n");
	struct ary_write *absent = add_increment("n");
	struct ary_write *ann_again = add_increment("n");

	ann->by = ann_again->by = exists->by = absent->by = ary_bytes_of("ann");
	bob->by = ary_bytes_of("bob");
	exists->if_match.kind = absent->if_none_match.kind = ARY_MATCH_ANY;
	begin_behind_first();
	release();
	expect_result(ann, "2", false);
	expect_result(ann_again, "3", true);
	expect_result(exists, "4", true);
	expect_result(bob, "5", true);
	assert_int_equal(absent->status, ARY_CONFLICT);
	assert_int_equal(absent->seq, bob->seq);
	assert_int_equal(store_test_stats(&store).sets, 4);
}

TEST(combined_updates_get_the_strongest_requested_durability)
{
	store.options.durability = ARY_DURABILITY_NEVER;
	store_test_reopen(&store);
	add_increment("n")->durability = ARY_DURABILITY_ALWAYS;
	add_increment("n")->durability = ARY_DURABILITY_ALWAYS;
	struct ary_write *last = add_increment("n");
	begin_behind_first();
	release();
	assert_int_equal(last->durability, ARY_DURABILITY_ALWAYS);
	assert_int_equal(store_test_stats(&store).syncs, 2);
}

/* Holds a Set of KEY in its fsync, so that a round reads the value from before it. Returns once the
 * round of the update WRITE is queued behind that Set. */
static void race(struct ary_write *write, const char *key, const char *value)
{
	hold_set(&hold, true);
	ary_store_submit(store.store, write_batch_add(batch, key, value));
	hold_await(&hold);
	uint64_t queued = store_test_stats(&store).queue_bytes;
	ary_update_submit(store.store, write);
	while (store_test_stats(&store).queue_bytes == queued)
		ary_thread_sleep(1);
}

TEST(increment_is_retried_on_the_new_value_after_a_racing_write)
{
	struct ary_write *write = add_increment("n");

	race(write, "n", "40");
	release();
	expect_result(write, "41", true);
	(void)store_test_set(&store, "n", "text");
	write = add_increment("n");
	race(write, "n", "7");
	release();
	expect_result(write, "8", true);
}

TEST(conflict_after_the_retry_deadline_returns_busy)
{
	struct ary_write *write = add_increment("n");

	race(write, "n", "40");
	fault_env_pass_time(store.faults, ARY_UPDATE_CONFLICT_MS * UINT64_C(1000000));
	release();
	assert_int_equal(write->status, ARY_BUSY);
	store_test_expect(&store, "n", "40");
}

TEST(ttl_renewal_does_not_revive_a_value_that_expires_meanwhile)
{
	const uint64_t now_ms = UINT64_C(2000000000000);
	struct ary_write *touch = add(ARY_UPDATE_TOUCH, "session", "");

	fault_env_set_wall_ms(store.faults, now_ms);
	(void)store_test_set_until(&store, "session", now_ms + 3600000);
	race(touch, "other", "");
	fault_env_set_wall_ms(store.faults, now_ms + 3600000);
	release();
	assert_int_equal(touch->status, ARY_NOT_FOUND);
	store_test_expect(&store, "session", NULL);
}

TEST(unknown_outcome_applies_to_all_combined_updates_without_retry)
{
	(void)add_increment("n");
	struct ary_write *applied = add_increment("n");
	struct ary_write *refused = add_increment("n");

	refused->update->max = 2;
	begin_behind_first();
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_SYNC, .nth = 2});
	release();
	assert_int_equal(applied->status, ARY_UNCERTAIN);
	assert_int_equal(refused->status, ARY_UNCERTAIN);
	assert_int_equal(refused->update->refusal, ARY_UPDATE_NOT_REFUSED);
	store_test_kill(&store);
	store_test_open(&store);
	store_test_expect(&store, "n", "2");
}

TEST(increment_fails_and_keeps_the_value_on_a_full_disk_or_read_error)
{
	store_test_reopen(&store);
	assert_int_equal(run(add_increment("n")), ARY_OK);
	fault_env_fail(store.faults, (struct fault){.kind = FAULT_FILE_READ, .nth = 1});
	assert_int_equal(run(add_increment("n")), ARY_IO);
	fault_env_fail(store.faults,
		       (struct fault){.kind = FAULT_FILE_WRITE, .nth = 1, .os_errno = ENOSPC});
	assert_int_equal(run(add_increment("n")), ARY_NO_SPACE);
	store_test_expect(&store, "n", "1");
}

TEST(oversized_result_fails_only_its_own_update)
{
	store.options.value_bytes_max = 1;
	store_test_reopen(&store);
	(void)add_increment("n");
	struct ary_write *large = add_increment("n");
	struct ary_write *small = add_increment("n");
	large->update->delta = 9;
	begin_behind_first();
	release();
	assert_int_equal(large->status, ARY_TOO_LARGE);
	expect_result(small, "2", true);
}

TEST(merge_patch_works_on_a_value_stored_in_parts)
{
	struct ary_bytes rest = ary_bytes_of("{\"a\":1,\"b\":2}");
	struct ary_write set = {.key = ary_bytes_of("doc")};

	store.options.part_bytes = 4;
	store_test_reopen(&store);
	assert_int_equal(ary_upload_begin(store.store, &set.upload, NULL), ARY_OK);
	while (rest.size > 0) {
		struct ary_write part = ary_upload_next(set.upload, &rest);
		assert_int_equal(ary_store_write(store.store, &part), ARY_OK);
	}
	assert_int_equal(ary_store_write(store.store, &set), ARY_OK);
	ary_upload_close(set.upload);
	assert_int_equal(run(add(ARY_UPDATE_MERGE, "doc", "{\"a\":null}")), ARY_OK);
	store_test_expect(&store, "doc", "{\"b\":2}");
}

TEST(queued_patches_of_a_large_value_are_combined_only_two_per_write)
{
	enum { BYTES = ARY_UPDATE_BYTES_MAX / 2, PATCHES = 9 };
	char *text = malloc(BYTES + 1);

	assert_int_equal(snprintf(text, BYTES + 1, "{\"a\":\"%*s\"}", BYTES - 8, ""), BYTES);
	(void)store_test_set(&store, "doc", text);
	free(text);
	for (int i = 0; i < PATCHES; i++)
		(void)add(ARY_UPDATE_MERGE, "doc", "{}");
	begin_behind_first();
	release();
	assert_int_equal(store_test_stats(&store).sets, 2 + (PATCHES - 1) / 2);
}

TEST(concurrent_increments_of_many_keys_apply_exactly_once)
{
	enum { KEYS = 50, EACH_KEY = WRITE_BATCH_MAX / KEYS };
	char key[16], count[16];

	for (int i = 0; i < WRITE_BATCH_MAX; i++) {
		(void)snprintf(key, sizeof(key), "k%d", i % KEYS);
		(void)add_increment(key);
	}
	submit_from(0);
	write_batch_wait(batch);
	for (int i = 0; i < WRITE_BATCH_MAX; i++) {
		(void)snprintf(count, sizeof(count), "%d", 1 + i / KEYS);
		expect_result(&batch->writes[i], count,
			      i / KEYS == EACH_KEY - 1 || updates[i].is_last);
	}
}

TEST(close_stores_exactly_the_acknowledged_updates)
{
	char count[16];
	int stored = 0;

	assert_int_equal(run(add_increment("n")), ARY_OK);
	for (int i = 0; i < 500; i++)
		add_increment("n")->if_match.kind = ARY_MATCH_ANY;
	submit_from(1);
	store_test_reopen(&store);
	assert_int_equal(batch->done_count, batch->count);
	for (size_t i = 0; i < batch->count; i++) {
		stored += batch->writes[i].status == ARY_OK;
		assert_true(batch->writes[i].status == ARY_OK ||
			    batch->writes[i].status == ARY_SHUTDOWN);
	}
	(void)snprintf(count, sizeof(count), "%d", stored);
	store_test_expect(&store, "n", count);
}

TEST(lock_is_renewed_and_released_only_by_its_holder_and_in_rounds_of_their_own)
{
	static const struct {
		const char *text;
		enum ary_update_kind kind;
		enum ary_status status;
	} steps[] = {{"{\"ID\":\"a\"}", ARY_UPDATE_RENEW_LOCK, ARY_OK},
		     {"{\"ID\":\"b\"}", ARY_UPDATE_RENEW_LOCK, ARY_CONFLICT},
		     {"", ARY_UPDATE_RELEASE_LOCK, ARY_CONFLICT},
		     {"{\"ID\":\"a\"}", ARY_UPDATE_RELEASE_LOCK, ARY_OK},
		     {"{\"ID\":\"a\"}", ARY_UPDATE_RENEW_LOCK, ARY_NOT_FOUND}};
	static const char lock[] = "{\"ID\":\"a\",\"Who\":\"ann\"}";
	const struct ary_write *renewal = &batch->writes[0];

	store_test_set(&store, "k.lock", lock);
	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++)
		add(steps[i].kind, "k.lock", steps[i].text)->ttl_ms = 60000;
	begin_behind_first();
	release();
	for (size_t i = 0; i < batch->count; i++)
		assert_int_equal(batch->writes[i].status, steps[i].status);
	assert_int_equal(renewal->attributes.expires_ms, renewal->time_ms + 60000);
	assert_int_equal(updates[0].lock_bytes, strlen(lock));
	assert_true(ary_lock_mark_is_set(renewal->key, updates[0].lock_attributes.meta));
}
