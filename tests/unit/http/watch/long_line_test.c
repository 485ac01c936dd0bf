/* SPDX-License-Identifier: MIT */
/* Promise: a backup gets each change once, whenever other requests take the memory for a long
 * line away from it. */
/* Tier: asan */
#include <malloc.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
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

/* After `grants_left` claims, memory is full until one claim has timed out. */
static atomic_int grants_left;
static atomic_uint slept_ms, late_looks;

static uint64_t resident_bytes(void)
{
	if (grants_left-- > 0)
		return 0;
	/* A claim's last try measures twice. */
	return slept_ms < ARY_CLAIM_BRIEF_MS || late_looks++ < 2 ? LIMIT_BYTES : 0;
}

static void sleep_ms(uint64_t ms)
{
	slept_ms += (unsigned)ms;
}

/* Returns the reply's lines, without the last one, which must be a Mark. */
static struct ary_buf back_up(struct ary_store *store)
{
	struct ary_budget slots, flight_bytes;
	const struct ary_watchers_options options = {.slots = &slots,
						     .flight_bytes = &flight_bytes,
						     .reply_timeout_ms = TIMEOUT_MS};
	struct ary_changes changes = {.store = store, .prefix = ary_bytes_of("")};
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
	ary_watchers_stop(watchers);
	const uint8_t *mark = memmem(text.data, text.size, "\"Mark\"", 6);
	assert_non_null(mark);
	text.size = (size_t)(mark - text.data);
	while (text.data[text.size - 1] != '\n')
		text.size--;
	return text;
}

TEST(a_backup_is_the_same_whichever_claim_fails)
{
	static const struct ary_pressure_system system = {resident_bytes, malloc_usable_size,
							  ary_pages_trim, sleep_ms};
	static struct store_test store;
	char *value = memset(ary_alloc(VALUE_BYTES + 1), 'v', VALUE_BYTES);
	int grants = 0;

	ary_pressure_set_system(&system);
	store_test_begin(&store);
	store.options.value_bytes_max = VALUE_BYTES;
	store_test_open(&store);
	store_test_set(&store, "before", "1");
	store_test_set(&store, "long", value);
	store_test_set(&store, "after", "1");
	struct ary_buf expected = back_up(store.store);
	ary_memory_set_limit(LIMIT_BYTES, 0);
	do {
		grants_left = grants++;
		slept_ms = late_looks = 0;
		struct ary_buf text = back_up(store.store);
		assert_true(ary_bytes_equal(ary_buf_view(&text), ary_buf_view(&expected)));
		ary_buf_release(&text);
	} while (slept_ms > 0);
	assert_true(grants > 2);
	ary_buf_release(&expected);
	free(value);
	store_test_end(&store);
}
