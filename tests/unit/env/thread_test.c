/* SPDX-License-Identifier: MIT */
/* Promise: locks exclude, condition variables wake and time out, and new threads block signals. */
/* Tier: tsan */
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include "env/env.h"
#include "env/thread.h"
#include "lib/test.h"

enum { THREADS = 4, ROUNDS = 10000, PAUSE_US = 100, PAUSES_MAX = 100000 };

struct shared {
	struct ary_mutex mutex;
	struct ary_cond cond;
	struct ary_rwlock lock;
	long count;
	bool open;
	atomic_int readers;
	atomic_bool written;
	atomic_bool gave_up;
};

static void init(struct shared *shared)
{
	*shared = (struct shared){0};
	ary_mutex_init(&shared->mutex);
	ary_cond_init(&shared->cond);
	ary_rwlock_init(&shared->lock);
}

static void release(struct shared *shared)
{
	ary_rwlock_release(&shared->lock);
	ary_cond_release(&shared->cond);
	ary_mutex_release(&shared->mutex);
}

static void start_all(struct ary_thread *threads, void (*function)(void *), void *context)
{
	for (int i = 0; i < THREADS; i++)
		assert_int_equal(ary_thread_start(&threads[i], "worker", function, context, NULL),
				 ARY_OK);
}

static void join_all(struct ary_thread *threads)
{
	for (int i = 0; i < THREADS; i++)
		ary_thread_join(&threads[i]);
}

static void count_under_mutex(void *context)
{
	struct shared *shared = context;

	for (int i = 0; i < ROUNDS; i++) {
		ary_mutex_lock(&shared->mutex);
		shared->count++;
		ary_mutex_unlock(&shared->mutex);
	}
}

TEST(mutex_loses_no_concurrent_increment)
{
	struct ary_thread threads[THREADS];
	struct shared shared;

	init(&shared);
	start_all(threads, count_under_mutex, &shared);
	join_all(threads);
	assert_int_equal(shared.count, THREADS * ROUNDS);
	release(&shared);
}

static void count_under_rwlock(void *context)
{
	struct shared *shared = context;

	for (int i = 0; i < ROUNDS; i++) {
		long seen;

		ary_rwlock_write(&shared->lock);
		shared->count++;
		ary_rwlock_unlock(&shared->lock);
		ary_rwlock_read(&shared->lock);
		seen = shared->count;
		ary_rwlock_unlock(&shared->lock);
		if (seen < i + 1)
			shared->open = true;
	}
}

TEST(rwlock_gives_each_writer_exclusive_access)
{
	struct ary_thread threads[THREADS];
	struct shared shared;

	init(&shared);
	start_all(threads, count_under_rwlock, &shared);
	join_all(threads);
	assert_int_equal(shared.count, THREADS * ROUNDS);
	assert_false(shared.open);
	release(&shared);
}

/* Each reader waits inside the lock for the others. If the lock lets in one at a time, the first
 * one gives up after 10 seconds and leaves the lock alone. */
static void read_together(void *context)
{
	struct shared *shared = context;

	ary_rwlock_read(&shared->lock);
	atomic_fetch_add(&shared->readers, 1);
	for (int i = 0; i < PAUSES_MAX && atomic_load(&shared->readers) < THREADS; i++)
		usleep(PAUSE_US);
	if (atomic_load(&shared->readers) < THREADS)
		atomic_store(&shared->gave_up, true);
	ary_rwlock_unlock(&shared->lock);
}

TEST(rwlock_lets_readers_in_together)
{
	struct ary_thread threads[THREADS];
	struct shared shared;

	init(&shared);
	start_all(threads, read_together, &shared);
	join_all(threads);
	assert_false(atomic_load(&shared.gave_up));
	release(&shared);
}

/* Overlapping readers: at any moment at least one of them holds the lock, until a write is done.
 * They give up after 10 seconds, so that a writer that must wait for them gets its turn. */
static void read_until_written(void *context)
{
	struct shared *shared = context;

	for (int i = 0; i < PAUSES_MAX / 5 && !atomic_load(&shared->written); i++) {
		ary_rwlock_read(&shared->lock);
		atomic_fetch_add(&shared->readers, 1);
		usleep(5 * PAUSE_US);
		ary_rwlock_unlock(&shared->lock);
	}
	if (!atomic_load(&shared->written))
		atomic_store(&shared->gave_up, true);
}

TEST(waiting_writer_goes_before_new_readers)
{
	struct ary_thread threads[THREADS];
	struct shared shared;

	init(&shared);
	start_all(threads, read_until_written, &shared);
	while (atomic_load(&shared.readers) < 2 * THREADS)
		usleep(PAUSE_US);
	ary_rwlock_write(&shared.lock);
	atomic_store(&shared.written, true);
	ary_rwlock_unlock(&shared.lock);
	join_all(threads);
	assert_false(atomic_load(&shared.gave_up));
	release(&shared);
}

static void wait_until_open(void *context)
{
	struct shared *shared = context;

	ary_mutex_lock(&shared->mutex);
	shared->count++;
	ary_cond_signal(&shared->cond);
	while (!shared->open)
		ary_cond_wait(&shared->cond, &shared->mutex);
	shared->count--;
	ary_mutex_unlock(&shared->mutex);
}

TEST(condition_broadcast_wakes_all_waiting_threads)
{
	struct ary_thread threads[THREADS];
	struct shared shared;

	init(&shared);
	start_all(threads, wait_until_open, &shared);
	ary_mutex_lock(&shared.mutex);
	while (shared.count < THREADS)
		(void)ary_cond_wait_ms(&shared.cond, &shared.mutex, 10);
	shared.open = true;
	ary_cond_broadcast(&shared.cond);
	ary_mutex_unlock(&shared.mutex);
	join_all(threads);
	assert_int_equal(shared.count, 0);
	release(&shared);
}

TEST(timed_condition_wait_times_out_no_earlier_than_requested)
{
	struct ary_env *env = ary_env_posix();
	struct shared shared;
	uint64_t start;

	init(&shared);
	ary_mutex_lock(&shared.mutex);
	start = ary_monotonic_ns(env);
	while (ary_cond_wait_ms(&shared.cond, &shared.mutex, 30))
		start = ary_monotonic_ns(env);
	assert_true(ary_monotonic_ns(env) - start >= 30 * 1000000);
	while (ary_cond_wait_ms(&shared.cond, &shared.mutex, 0))
		continue;
	start = ary_monotonic_ns(env);
	while (ary_cond_wait_us(&shared.cond, &shared.mutex, 1500))
		start = ary_monotonic_ns(env);
	assert_true(ary_monotonic_ns(env) - start >= 1500 * 1000);
	while (ary_cond_wait_us(&shared.cond, &shared.mutex, 0))
		continue;
	ary_mutex_unlock(&shared.mutex);
	release(&shared);
}

TEST(sleep_lasts_at_least_the_requested_time)
{
	struct ary_env *env = ary_env_posix();
	uint64_t start = ary_monotonic_ns(env);

	ary_thread_sleep(0);
	ary_thread_sleep(30);
	assert_true(ary_monotonic_ns(env) - start >= 30 * 1000000);
}

static void open_and_signal(void *context)
{
	struct shared *shared = context;

	ary_mutex_lock(&shared->mutex);
	shared->open = true;
	ary_cond_signal(&shared->cond);
	ary_mutex_unlock(&shared->mutex);
}

TEST(cond_signal_wakes_a_wait_with_a_huge_timeout)
{
	static const uint64_t waits_ms[] = {20000, 3600 * UINT64_C(1000000), UINT64_MAX};

	for (size_t i = 0; i < sizeof(waits_ms) / sizeof(waits_ms[0]); i++) {
		struct ary_thread thread;
		struct shared shared;

		init(&shared);
		ary_mutex_lock(&shared.mutex);
		assert_int_equal(ary_thread_start(&thread, "opener", open_and_signal, &shared,
						  NULL),
				 ARY_OK);
		while (!shared.open)
			assert_true(ary_cond_wait_ms(&shared.cond, &shared.mutex, waits_ms[i]));
		ary_mutex_unlock(&shared.mutex);
		ary_thread_join(&thread);
		release(&shared);
	}
}

struct seen {
	sigset_t blocked;
	struct ary_mutex mutex;
	char name[16];
};

static void look_at_self(void *context)
{
	struct seen *seen = context;

	/* The creator holds the mutex until it has given the name. */
	ary_mutex_lock(&seen->mutex);
	pthread_sigmask(SIG_SETMASK, NULL, &seen->blocked);
	pthread_getname_np(pthread_self(), seen->name, sizeof(seen->name));
	ary_mutex_unlock(&seen->mutex);
}

static struct seen look_from_thread(const char *name)
{
	struct ary_thread thread;
	struct seen seen = {0};

	ary_mutex_init(&seen.mutex);
	ary_mutex_lock(&seen.mutex);
	assert_int_equal(ary_thread_start(&thread, name, look_at_self, &seen, NULL), ARY_OK);
	ary_mutex_unlock(&seen.mutex);
	ary_thread_join(&thread);
	ary_mutex_release(&seen.mutex);
	return seen;
}

TEST(started_thread_blocks_signals_and_its_creator_does_not)
{
	static const int signals[] = {SIGTERM, SIGINT, SIGHUP, SIGPIPE, SIGUSR1, SIGALRM};
	struct seen seen = look_from_thread("looker");
	sigset_t here;

	assert_int_equal(pthread_sigmask(SIG_SETMASK, NULL, &here), 0);
	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
		assert_int_equal(sigismember(&seen.blocked, signals[i]), 1);
		assert_int_equal(sigismember(&here, signals[i]), 0);
	}
}

TEST(thread_name_is_set_and_truncated_to_15_characters)
{
	struct seen seen = look_from_thread("commit");

	assert_string_equal(seen.name, "commit");
	seen = look_from_thread("0123456789abcdefghi");
	assert_string_equal(seen.name, "0123456789abcde");
}

TEST(joining_an_unstarted_or_joined_thread_does_nothing)
{
	struct ary_thread thread = {0};
	struct shared shared;

	ary_thread_join(&thread);
	init(&shared);
	assert_int_equal(ary_thread_start(&thread, "opener", open_and_signal, &shared, NULL),
			 ARY_OK);
	ary_thread_join(&thread);
	ary_thread_join(&thread);
	assert_true(shared.open);
	release(&shared);
}
