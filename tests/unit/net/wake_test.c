/* SPDX-License-Identifier: MIT */
/* Promise: a wait ends by a wake-up, a descriptor or its time, and no wake-up is lost. */
/* Tier: tsan */
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "env/env.h"
#include "lib/test.h"
#include "net/poller.h"

/* What a wait ends by when its time is far longer than the test: the test would hang without. */
enum { LONG_MS = 60000 };

static struct ary_poller begin(void)
{
	struct ary_poller sockets;

	assert_int_equal(ary_poller_init(&sockets, NULL), ARY_OK);
	return sockets;
}

static bool is_given(const struct ary_poller *sockets)
{
	struct pollfd waiting = {.fd = sockets->wake.fd, .events = POLLIN};

	return poll(&waiting, 1, 0) == 1;
}

TEST(wake_given_before_the_wait_is_not_lost)
{
	struct ary_poller sockets = begin();

	assert_false(is_given(&sockets));
	for (int i = 0; i < 1000; i++)
		ary_wake_signal(&sockets.wake);
	assert_false(ary_poller_wait_for(&sockets, LONG_MS, NULL));
	assert_false(is_given(&sockets));
	ary_poller_release(&sockets);
}

static void give_wake(void *context)
{
	usleep(5000);
	ary_wake_signal(context);
}

TEST(wake_ends_the_wait_of_another_thread)
{
	struct ary_poller sockets = begin();
	uint64_t start = ary_monotonic_ns(ary_env_posix());
	struct ary_thread thread;

	assert_int_equal(ary_thread_start(&thread, "waker", give_wake, &sockets.wake, NULL),
			 ARY_OK);
	ary_poller_wait_for(&sockets, LONG_MS, NULL);
	assert_true(ary_monotonic_ns(ary_env_posix()) - start < LONG_MS * UINT64_C(1000000));
	ary_thread_join(&thread);
	assert_false(is_given(&sockets));
	ary_poller_release(&sockets);
}

TEST(wake_signal_preserves_errno)
{
	struct ary_poller sockets = begin();
	const uint64_t nearly_full = UINT64_MAX - 1;

	assert_int_equal(write(sockets.wake.fd, &nearly_full, sizeof(nearly_full)), 8);
	errno = ERANGE;
	ary_wake_signal(&sockets.wake); /* does not fit, and is a wake-up all the same */
	assert_int_equal(errno, ERANGE);
	ary_poller_wait_for(&sockets, LONG_MS, NULL);
	assert_false(is_given(&sockets));
	ary_poller_release(&sockets);
}

TEST(readable_descriptor_ends_the_wait_and_is_reported)
{
	struct ary_poller sockets = begin();
	struct ary_poller other = begin();
	const unsigned wants = ARY_WANT_READ | ARY_WANT_EXCLUSIVE;
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	assert_true(ary_poller_want(&sockets, ends[0], ends, wants, false));
	assert_true(ary_poller_want(&other, ends[0], ends, wants, false));
	assert_false(ary_poller_wait_for(&sockets, 0, ends));
	assert_int_equal(write(ends[1], "x", 1), 1);
	assert_true(ary_poller_wait_for(&sockets, LONG_MS, ends));
	assert_false(ary_poller_wait_for(&sockets, LONG_MS, NULL));
	ary_poller_remove(&sockets, ends[0]);
	assert_false(ary_poller_wait_for(&sockets, 0, ends));
	assert_true(ary_poller_wait_for(&other, LONG_MS, ends));
	close(ends[0]);
	close(ends[1]);
	ary_poller_release(&other);
	ary_poller_release(&sockets);
}

TEST(wait_ends_when_the_time_is_up)
{
	struct ary_poller sockets = begin();
	uint64_t start = ary_monotonic_ns(ary_env_posix());

	assert_false(ary_poller_wait_for(&sockets, 20, NULL));
	assert_true(ary_monotonic_ns(ary_env_posix()) - start >= 19 * UINT64_C(1000000));
	assert_false(ary_poller_wait_for(&sockets, 0, NULL));
	ary_poller_release(&sockets);
}
