/* SPDX-License-Identifier: MIT */
/* Promise: while memory is short, a backup over HTTPS sends many records in each turn of the TLS
 * thread. Only two backups have the buffer for that, and only until their replies end. */
/* Tier: asan */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "api/changes/feed.h"
#include "base/memory/memory.h"
#include "env/thread.h"
#include "http/watch/watchers.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "net/buffers.h"
#include "net/socket.h"

enum { NARROW_BYTES = 16 * 1024, KEYS = 100, VALUE_BYTES = 10000, TIMEOUT_MS = 60000 };

static struct store_test test;
static struct ary_budget slots, flight_bytes;
static struct ary_watchers *watchers;

/* The socket pair of one reply. The test stands in for the TLS thread. */
struct pair {
	int reader;
	int writer; /* a duplicate of the watcher's end */
};

static int setup(void **state)
{
	static char value[VALUE_BYTES + 1];
	char key[16];

	(void)state;
	store_test_begin(&test);
	test.options.value_bytes_max = VALUE_BYTES;
	store_test_open(&test);
	memset(value, 'v', VALUE_BYTES);
	for (int i = 0; i < KEYS; i++) {
		snprintf(key, sizeof(key), "%d", i);
		store_test_set(&test, key, value);
	}
	ary_memory_set_limit(64 << 20, 0);
	ary_budget_init(&slots, 10);
	ary_budget_init(&flight_bytes, 8 << 20);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	(void)ary_watchers_drain(watchers, 0);
	ary_watchers_stop(watchers);
	store_test_end(&test);
	ary_memory_set_limit(0, 0);
	return 0;
}

EACH(setup, teardown);

static void start(uint64_t reply_timeout_ms)
{
	const struct ary_watchers_options options = {.slots = &slots,
						     .flight_bytes = &flight_bytes,
						     .reply_timeout_ms = reply_timeout_ms,
						     .is_behind_tls = true};

	assert_int_equal(ary_watchers_start(&options, &watchers, NULL), ARY_OK);
}

static void await_bytes(struct pair pair)
{
	assert_int_equal(poll(&(struct pollfd){pair.reader, POLLIN, 0}, 1, TIMEOUT_MS), 1);
}

/* Asks for all keys, and waits for the first ones. */
static struct pair begin_reply(bool follows)
{
	const struct ary_changes changes = {.store = test.store,
					    .prefix = ary_bytes_of(""),
					    .follows = follows};
	struct ary_subscription *subscription = ary_subscription_create(&changes);
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	ary_buffers_bound_pair(ends[1]);
	const struct pair pair = {ends[0], ary_net_duplicate(ends[1])};

	subscription->fd = ends[1];
	ary_budget_charge(&slots, 1);
	ary_watchers_subscribe(watchers, subscription);
	await_bytes(pair);
	return pair;
}

/* Reads until BYTES have come, or the reply ends. Returns how many have come. */
static size_t read_reply(struct pair pair, size_t bytes)
{
	char text[4096];
	size_t total = 0;

	for (ssize_t got = 1; got > 0 && total < bytes; total += (size_t)got) {
		await_bytes(pair);
		got = recv(pair.reader, text, sizeof(text), 0);
		assert_true(got >= 0);
	}
	return total;
}

static int bound_of(struct pair pair)
{
	int bytes = 0;
	socklen_t size = sizeof(bytes);

	assert_int_equal(getsockopt(pair.writer, SOL_SOCKET, SO_SNDBUF, &bytes, &size), 0);
	return bytes;
}

static void await_watchers(uint64_t at_most)
{
	while (ary_budget_used(&slots) > at_most)
		ary_thread_sleep(1);
}

/* Closes PAIR, and waits until only OTHERS watchers are left. */
static void leave(struct pair pair, uint64_t others)
{
	ary_net_close(pair.reader);
	ary_net_close(pair.writer);
	await_watchers(others);
}

TEST(backup_has_a_large_socket_buffer_until_it_ends)
{
	start(TIMEOUT_MS);
	struct pair backup = begin_reply(false);

	assert_int_equal(bound_of(backup), ARY_BUFFERS_WIDE_BYTES);
	assert_true(read_reply(backup, SIZE_MAX) > (size_t)KEYS * VALUE_BYTES);
	assert_int_equal(bound_of(backup), NARROW_BYTES);
	leave(backup, 0);
}

TEST(watch_keeps_a_small_socket_buffer)
{
	start(TIMEOUT_MS);
	struct pair watch = begin_reply(true);

	assert_int_equal(bound_of(watch), NARROW_BYTES);
	leave(watch, 0);
}

TEST(third_backup_gets_a_large_socket_buffer_only_when_one_of_the_first_two_disconnects)
{
	start(TIMEOUT_MS);
	struct pair first = begin_reply(false);
	struct pair second = begin_reply(false);
	struct pair third = begin_reply(false);

	assert_int_equal(bound_of(second), ARY_BUFFERS_WIDE_BYTES);
	assert_int_equal(bound_of(third), NARROW_BYTES);
	leave(first, 2);
	(void)read_reply(third, ARY_BUFFERS_WIDE_BYTES);
	assert_int_equal(bound_of(third), ARY_BUFFERS_WIDE_BYTES);
	leave(second, 1);
	leave(third, 0);
}

TEST(stalled_tls_streams_are_not_timed_out_by_the_watchers_thread)
{
	start(100);
	struct pair backup = begin_reply(false);
	struct pair watch = begin_reply(true);

	ary_thread_sleep(500);
	assert_int_equal(ary_budget_used(&slots), 2);
	leave(watch, 1);
	assert_true(read_reply(backup, SIZE_MAX) > (size_t)KEYS * VALUE_BYTES);
	leave(backup, 0);
}
