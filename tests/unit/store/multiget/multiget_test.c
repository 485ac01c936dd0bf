/* SPDX-License-Identifier: MIT */
/* Promise: a multi-get gives the values of one point in time, in the order of its keys, whatever is
 * written, expires or is compacted while it runs. */
/* Tier: tsan */
#include "store/multiget/multiget.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/settings.h"
#include "lib/store/fixture.h"
#include "lib/store/large.h"
#include "lib/test.h"

EACH(store_test_setup, store_test_teardown);

enum { PART_BYTES = 100, LARGE_BYTES = 950 };

struct reading {
	struct store_test *test;
	void (*meanwhile)(struct store_test *test); /* runs at the first visit; may be NULL */
	char text[200];				    /* "key=value " for each visit */
};

static bool note(void *context, struct ary_bytes key, struct ary_value *value)
{
	struct reading *reading = context;
	struct ary_bytes shown = value != NULL ? value->value : ary_bytes_of("?");
	size_t size = strlen(reading->text);

	if (size == 0 && reading->meanwhile != NULL)
		reading->meanwhile(reading->test);
	if (value != NULL && ary_value_is_large(value))
		shown = ary_bytes_of(large_check(value, 1, LARGE_BYTES, 0) == NULL ? "large"
										   : "bad");
	(void)snprintf(reading->text + size, sizeof(reading->text) - size, "%.*s=%.*s ",
		       (int)key.size, key.data, (int)shown.size, shown.data);
	return key.data[0] != '!';
}

/* Reads the keys of one letter each in LETTERS, with the options in GET. */
static enum ary_status read_keys(struct reading *reading, const char *letters,
				 struct ary_multiget get)
{
	struct ary_bytes keys[ARY_MULTIGET_KEYS_MAX + 1];

	for (; letters[get.count] != '\0'; get.count++)
		keys[get.count] = (struct ary_bytes){(const uint8_t *)letters + get.count, 1};
	get.keys = keys;
	get.visit = note;
	get.context = reading;
	reading->text[0] = '\0';
	return ary_multiget_read(reading->test->store, &get, NULL);
}

static void expect(struct reading *reading, const char *letters, const char *text)
{
	assert_int_equal(read_keys(reading, letters, (struct ary_multiget){0}), ARY_OK);
	assert_string_equal(reading->text, text);
}

/* Opens the store with the keys a, b, c and the large value L. */
static struct reading begin(struct store_test *test)
{
	test->options.part_bytes = PART_BYTES;
	store_test_open(test);
	(void)store_test_set(test, "a", "1");
	(void)store_test_set(test, "b", "2");
	(void)store_test_set(test, "c", "3");
	(void)large_set(test->store, "L", 1, LARGE_BYTES);
	return (struct reading){.test = test};
}

TEST(results_are_deduplicated_and_in_request_order)
{
	struct reading reading = begin(*state);

	expect(&reading, "cxacLbLa", "c=3 a=1 L=large b=2 ");
	expect(&reading, "xy", "");
	expect(&reading, "", "");
}

enum { DIFFERENT_KEYS = 700, NAME_BYTES = 8 };

/* Expects the keys 0, 1, 2 and so on, each with itself as its value. */
static bool count_in_order(void *context, struct ary_bytes key, struct ary_value *value)
{
	unsigned *count = context;
	char name[NAME_BYTES];

	(void)snprintf(name, sizeof(name), "%u", (*count)++);
	return ary_bytes_equal(key, ary_bytes_of(name)) && ary_bytes_equal(value->value, key);
}

/* The gaps between the seqs are uneven, so that some collide in the set of the seen ones. */
TEST(request_with_the_maximum_key_count_returns_each_distinct_key_once)
{
	struct store_test *test = *state;
	char names[DIFFERENT_KEYS][NAME_BYTES];
	struct ary_bytes keys[ARY_MULTIGET_KEYS_MAX];
	unsigned count = 0;
	struct ary_multiget get = {.keys = keys,
				   .count = ARY_MULTIGET_KEYS_MAX,
				   .is_nonblocking = true,
				   .visit = count_in_order,
				   .context = &count};

	store_test_open(test);
	for (unsigned i = 0; i < DIFFERENT_KEYS; i++) {
		(void)snprintf(names[i], NAME_BYTES, "%u", i);
		for (unsigned writes = 1 + i * i % 7; writes > 0; writes--)
			(void)store_test_set(test, names[i], names[i]);
	}
	for (unsigned i = 0; i < ARY_MULTIGET_KEYS_MAX; i++)
		keys[i] = ary_bytes_of(names[i < DIFFERENT_KEYS ? i : i * 3 % DIFFERENT_KEYS]);
	assert_int_equal(ary_multiget_read(test->store, &get, NULL), ARY_OK);
	assert_int_equal(count, DIFFERENT_KEYS);
}

TEST(request_with_too_many_keys_is_refused_as_too_large)
{
	struct reading reading = begin(*state);
	char letters[ARY_MULTIGET_KEYS_MAX + 2] = "";

	memset(letters, 'a', ARY_MULTIGET_KEYS_MAX);
	expect(&reading, letters, "a=1 ");
	letters[ARY_MULTIGET_KEYS_MAX] = 'a';
	assert_int_equal(read_keys(&reading, letters, (struct ary_multiget){0}), ARY_TOO_LARGE);
}

/* These writes would never end if the reader held a lock during its reads. */
static void change_and_compact(struct store_test *test)
{
	(void)store_test_set(test, "b", "new");
	(void)store_test_remove(test, "c");
	(void)store_test_set(test, "d", "new");
	(void)store_test_set(test, "L", "new");
	assert_true(store_test_compact_full(test).records_dropped >= 3);
}

TEST(results_are_isolated_from_concurrent_writes_and_compactions)
{
	struct store_test *test = *state;

	test->options.purge_wait_ms = 0;
	struct reading reading = begin(test);
	reading.meanwhile = change_and_compact;
	expect(&reading, "abcdL", "a=1 b=2 c=3 L=large ");
	reading.meanwhile = NULL;
	expect(&reading, "abcdL", "a=1 b=new d=new L=new ");
}

TEST(failed_multiget_releases_its_values_so_full_compaction_succeeds)
{
	struct store_test *test = *state;
	struct reading reading = begin(test);

	(void)store_test_set(test, "!", "stop");
	assert_int_equal(read_keys(&reading, "a!L", (struct ary_multiget){0}), ARY_CANCELLED);
	assert_string_equal(reading.text, "a=1 !=stop ");
	fault_env_set_cold(test->faults, true);
	assert_int_equal(read_keys(&reading, "La", (struct ary_multiget){.is_nonblocking = true}),
			 ARY_WOULD_BLOCK);
	fault_env_fail(test->faults, (struct fault){.kind = FAULT_FILE_READ, .nth = 1});
	assert_int_equal(read_keys(&reading, "aL", (struct ary_multiget){0}), ARY_IO);
	for (unsigned long nth = 1; nth <= 2; nth++) {
		ary_alloc_fail_at(nth, 0);
		assert_int_equal(read_keys(&reading, "LL", (struct ary_multiget){0}),
				 ARY_NO_MEMORY);
		ary_alloc_fail_at(0, 0);
	}
	/* A full compaction fails while a reader holds a removed large value. */
	(void)store_test_remove(test, "L");
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
}

TEST(keys_only_request_reads_no_disk)
{
	struct store_test *test = *state;
	struct reading reading = begin(test);
	const struct ary_multiget get = {.omits_values = true, .is_nonblocking = true};

	fault_env_set_cold(test->faults, true);
	assert_int_equal(read_keys(&reading, "Lxa", get), ARY_OK);
	assert_string_equal(reading.text, "L=? a=? ");
}

/* ---- Expiry ---- */

static _Atomic uint64_t now_ms;
/* The clock jumps an hour ahead at this thread's n-th reading from now on. 0: it does not. */
static _Thread_local unsigned jump_reading;

enum { HOUR_MS = 3600 * 1000 };

static uint64_t read_clock(struct ary_env *env)
{
	(void)env;
	if (jump_reading == 1)
		now_ms += HOUR_MS;
	if (jump_reading > 0)
		jump_reading--;
	return now_ms;
}

TEST(multiget_returns_all_or_none_of_the_keys_with_the_same_expiry)
{
	static struct ary_env_ops ops;
	struct store_test *test = *state;
	unsigned empty = 0;

	now_ms = ary_wall_ms(test->options.env);
	ops = *test->options.env->ops;
	ops.wall_ms = read_clock;
	test->options.env->ops = &ops;
	struct reading reading = begin(test);
	for (unsigned nth = 1; nth <= 8; nth++) {
		(void)store_test_set_until(test, "a", now_ms + HOUR_MS);
		(void)store_test_set_until(test, "b", now_ms + HOUR_MS);
		jump_reading = nth;
		assert_int_equal(read_keys(&reading, "ab", (struct ary_multiget){0}), ARY_OK);
		jump_reading = 0;
		if (reading.text[0] == '\0')
			empty++;
		else
			assert_string_equal(reading.text, "a=a b=b ");
	}
	assert_in_range(empty, 2, 7);
}

/* ---- Single writes ---- */

struct writer {
	struct store_test *test;
	atomic_bool is_stopped;
};

/* Whenever b exists, a exists too. */
static void *write_in_order(void *context)
{
	struct writer *writer = context;

	while (!writer->is_stopped) {
		(void)store_test_write(writer->test, "a", "1");
		(void)store_test_write(writer->test, "b", "2");
		(void)store_test_write(writer->test, "b", NULL);
		(void)store_test_write(writer->test, "a", NULL);
	}
	return NULL;
}

TEST(later_write_is_never_seen_without_the_earlier_write)
{
	struct store_test *test = *state;
	struct writer writer = {.test = test};
	struct reading reading = {.test = test};
	char letters[ARY_MULTIGET_KEYS_MAX + 1] = "";
	unsigned wrong = 0;
	pthread_t thread;

	/* The look-ups between a and b leave time for writes. */
	memset(letters, 'x', ARY_MULTIGET_KEYS_MAX);
	letters[0] = 'a';
	letters[ARY_MULTIGET_KEYS_MAX - 1] = 'b';
	test->options.durability = ARY_DURABILITY_NEVER;
	store_test_open(test);
	assert_int_equal(pthread_create(&thread, NULL, write_in_order, &writer), 0);
	for (unsigned i = 0; i < 5000 / one_in(); i++)
		wrong += read_keys(&reading, letters, (struct ary_multiget){0}) != ARY_OK ||
			 reading.text[0] == 'b';
	writer.is_stopped = true;
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_int_equal(wrong, 0);
}
