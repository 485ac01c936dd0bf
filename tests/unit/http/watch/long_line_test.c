/* SPDX-License-Identifier: MIT */
/* Promise: a backup gets each change once, whenever other requests take the memory for a long
 * line away from it. The watchers thread does not sleep meanwhile, and the wait has a deadline. */
/* Tier: asan */
#include <limits.h>
#include <malloc.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/changes/feed.h"
#include "base/alloc.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "env/pages.h"
#include "http/watch/watchers.h"
#include "lib/store/fixture.h"
#include "lib/test.h"

enum { VALUE_BYTES = 1700000, LIMIT_BYTES = 64 << 20, TIMEOUT_MS = 60000 };

static struct store_test test;

/* After `grants_left` measurements, memory is full for `refusals_left` more. */
static atomic_int grants_left, refusals_left;
static atomic_bool has_watchers_thread_slept;

static uint64_t resident_bytes(void)
{
	return grants_left-- <= 0 && refusals_left-- > 0 ? LIMIT_BYTES : 0;
}

/* A reader thread may sleep. */
static void sleep_ms(uint64_t ms)
{
	char name[16] = "";

	(void)ms;
	(void)prctl(PR_GET_NAME, name);
	if (strstr(name, "watchers") != NULL)
		has_watchers_thread_slept = true;
}

/* Returns the reply's lines before its Mark, or nothing if the reply has no Mark. */
static struct ary_buf back_up(uint64_t reply_timeout_ms)
{
	struct ary_budget slots, flight_bytes;
	const struct ary_watchers_options options = {.slots = &slots,
						     .flight_bytes = &flight_bytes,
						     .reply_timeout_ms = reply_timeout_ms};
	struct ary_changes changes = {.store = test.store, .prefix = ary_bytes_of("")};
	struct ary_subscription *subscription = ary_subscription_create(&changes);
	struct ary_watchers *watchers;
	struct ary_buf text = {0};
	int ends[2];

	ary_budget_init(&slots, 1);
	ary_budget_charge(&slots, 1);
	ary_budget_init(&flight_bytes, VALUE_BYTES);
	ary_budget_charge(&flight_bytes, VALUE_BYTES / 2);
	assert_int_equal(ary_watchers_start(&options, &watchers, NULL), ARY_OK);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	subscription->fd = ends[0];
	ary_watchers_subscribe(watchers, subscription);
	for (ssize_t got = 1; got > 0; text.size += (size_t)got) {
		assert_true(ary_buf_reserve(&text, 4096));
		assert_int_equal(poll(&(struct pollfd){ends[1], POLLIN, 0}, 1, TIMEOUT_MS), 1);
		got = recv(ends[1], text.data + text.size, 4096, 0);
		assert_true(got >= 0);
	}
	assert_int_equal(close(ends[1]), 0);
	(void)ary_watchers_drain(watchers, 0);
	ary_watchers_stop(watchers);
	const uint8_t *mark = memmem(text.data, text.size, "\"Mark\"", 6);
	assert_false(has_watchers_thread_slept);
	text.size = mark != NULL ? (size_t)(mark - text.data) : 0;
	while (text.size > 0 && text.data[text.size - 1] != '\n')
		text.size--;
	return text;
}

static int setup(void **state)
{
	static const struct ary_pressure_system system = {resident_bytes, malloc_usable_size,
							  ary_pages_trim, sleep_ms};
	char *value = memset(ary_alloc(VALUE_BYTES + 1), 'v', VALUE_BYTES);

	(void)state;
	grants_left = refusals_left = 0;
	ary_pressure_set_system(&system);
	store_test_begin(&test);
	test.options.value_bytes_max = VALUE_BYTES;
	store_test_open(&test);
	store_test_set(&test, "before", "1");
	store_test_set(&test, "long", value);
	store_test_set(&test, "after", "1");
	free(value);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	store_test_end(&test);
	ary_memory_set_limit(0, 0);
	return 0;
}

EACH(setup, teardown);

TEST(backup_stream_is_identical_whichever_memory_reservation_fails_once)
{
	enum { MEASUREMENTS_OF_A_REFUSAL = 2 };
	struct ary_buf expected = back_up(TIMEOUT_MS);
	int grants = 0;

	assert_true(expected.size > VALUE_BYTES);
	ary_memory_set_limit(LIMIT_BYTES, 0);
	do {
		grants_left = grants++;
		refusals_left = MEASUREMENTS_OF_A_REFUSAL;
		struct ary_buf text = back_up(TIMEOUT_MS);
		assert_true(ary_bytes_equal(ary_buf_view(&text), ary_buf_view(&expected)));
		ary_buf_release(&text);
	} while (refusals_left < MEASUREMENTS_OF_A_REFUSAL);
	assert_true(grants > 2);
	ary_buf_release(&expected);
}

TEST(a_backup_that_never_gets_memory_is_aborted)
{
	ary_memory_set_limit(LIMIT_BYTES, 0);
	refusals_left = INT_MAX;
	struct ary_buf text = back_up(100);
	assert_int_equal(text.size, 0);
	ary_buf_release(&text);
}
