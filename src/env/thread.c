/* SPDX-License-Identifier: MIT */
#include "env/thread.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"

enum { THREAD_NAME_BYTES = 16 }; /* the kernel's limit, with the terminator */

/* The top bit of `count` in struct ary_wait_group. It is set while a thread waits for the count to
 * reach 0. */
static const size_t AWAITED = ~(SIZE_MAX >> 1);

void ary_mutex_init(struct ary_mutex *mutex)
{
	pthread_mutexattr_t attributes;

	ARY_CHECK(pthread_mutexattr_init(&attributes) == 0);
	/* A thread that locks twice, or unlocks what another one has locked, gets an error, which
	 * ARY_CHECK reports. */
	ARY_CHECK(pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_ERRORCHECK) == 0);
	ARY_CHECK(pthread_mutex_init(&mutex->mutex, &attributes) == 0);
	ARY_CHECK(pthread_mutexattr_destroy(&attributes) == 0);
}

void ary_mutex_release(struct ary_mutex *mutex)
{
	ARY_CHECK(pthread_mutex_destroy(&mutex->mutex) == 0);
}

ARY_NO_LOCK_CHECK
void ary_mutex_lock(struct ary_mutex *mutex)
{
	ARY_CHECK(pthread_mutex_lock(&mutex->mutex) == 0);
}

ARY_NO_LOCK_CHECK
void ary_mutex_unlock(struct ary_mutex *mutex)
{
	ARY_CHECK(pthread_mutex_unlock(&mutex->mutex) == 0);
}

void ary_cond_init(struct ary_cond *cond)
{
	pthread_condattr_t attributes;

	ARY_CHECK(pthread_condattr_init(&attributes) == 0);
	ARY_CHECK(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0);
	ARY_CHECK(pthread_cond_init(&cond->cond, &attributes) == 0);
	ARY_CHECK(pthread_condattr_destroy(&attributes) == 0);
}

void ary_cond_release(struct ary_cond *cond)
{
	ARY_CHECK(pthread_cond_destroy(&cond->cond) == 0);
}

void ary_cond_wait(struct ary_cond *cond, struct ary_mutex *mutex)
{
	ARY_CHECK(pthread_cond_wait(&cond->cond, &mutex->mutex) == 0);
}

/* Returns the monotonic time TIMEOUT units from now, where a second has PER_SECOND units. */
static struct timespec deadline_in(uint64_t timeout, uint64_t per_second)
{
	struct timespec time;

	ARY_CHECK(clock_gettime(CLOCK_MONOTONIC, &time) == 0);
	time.tv_sec += (time_t)(timeout / per_second);
	time.tv_nsec += (long)(timeout % per_second * (1000000000 / per_second));
	if (time.tv_nsec >= 1000000000) {
		time.tv_sec++;
		time.tv_nsec -= 1000000000;
	}
	return time;
}

static bool wait_until(struct ary_cond *cond, struct ary_mutex *mutex, struct timespec deadline)
{
	int result = pthread_cond_timedwait(&cond->cond, &mutex->mutex, &deadline);

	ARY_CHECK(result == 0 || result == ETIMEDOUT);
	return result == 0;
}

bool ary_cond_wait_ms(struct ary_cond *cond, struct ary_mutex *mutex, uint64_t timeout_ms)
{
	return wait_until(cond, mutex, deadline_in(timeout_ms, 1000));
}

bool ary_cond_wait_us(struct ary_cond *cond, struct ary_mutex *mutex, uint64_t timeout_us)
{
	return wait_until(cond, mutex, deadline_in(timeout_us, 1000000));
}

void ary_cond_signal(struct ary_cond *cond)
{
	ARY_CHECK(pthread_cond_signal(&cond->cond) == 0);
}

void ary_cond_broadcast(struct ary_cond *cond)
{
	ARY_CHECK(pthread_cond_broadcast(&cond->cond) == 0);
}

void ary_rwlock_init(struct ary_rwlock *lock)
{
	pthread_rwlockattr_t attributes;

	ARY_CHECK(pthread_rwlockattr_init(&attributes) == 0);
	/* glibc lets a waiting writer go first only with this kind of lock. In return, a reader
	 * must not lock it recursively. */
	ARY_CHECK(pthread_rwlockattr_setkind_np(&attributes,
						PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP) == 0);
	ARY_CHECK(pthread_rwlock_init(&lock->lock, &attributes) == 0);
	ARY_CHECK(pthread_rwlockattr_destroy(&attributes) == 0);
}

void ary_rwlock_release(struct ary_rwlock *lock)
{
	ARY_CHECK(pthread_rwlock_destroy(&lock->lock) == 0);
}

void ary_rwlock_read(struct ary_rwlock *lock)
{
	ARY_CHECK(pthread_rwlock_rdlock(&lock->lock) == 0);
}

void ary_rwlock_write(struct ary_rwlock *lock)
{
	ARY_CHECK(pthread_rwlock_wrlock(&lock->lock) == 0);
}

void ary_rwlock_unlock(struct ary_rwlock *lock)
{
	ARY_CHECK(pthread_rwlock_unlock(&lock->lock) == 0);
}

void ary_wait_group_init(struct ary_wait_group *group)
{
	atomic_init(&group->count, 0);
	group->has_emptied = false;
	ary_mutex_init(&group->mutex);
	ary_cond_init(&group->empty);
}

void ary_wait_group_release(struct ary_wait_group *group)
{
	ary_cond_release(&group->empty);
	ary_mutex_release(&group->mutex);
}

void ary_wait_group_enter(struct ary_wait_group *group)
{
	atomic_fetch_add(&group->count, 1);
}

/* A thread in ary_wait_group_wait may free GROUP as soon as it sees the count at 0. So after its
 * decrement, a thread touches GROUP only if it has cleared the flag AWAITED. The waiting thread
 * then waits for its signal. */
void ary_wait_group_leave(struct ary_wait_group *group)
{
	size_t before = atomic_load(&group->count);
	bool is_last;

	do
		is_last = before == (AWAITED | 1);
	while (!atomic_compare_exchange_weak(&group->count, &before, is_last ? 0 : before - 1));
	if (!is_last)
		return;
	ary_mutex_lock(&group->mutex);
	group->has_emptied = true;
	ary_cond_signal(&group->empty);
	ary_mutex_unlock(&group->mutex);
}

/* Sets the bit AWAITED in the count of GROUP, so that the last thread to leave signals the waiting
 * one. Returns false if the group is empty already. */
static bool set_awaited(struct ary_wait_group *group)
{
	size_t count = atomic_load(&group->count);

	group->has_emptied = false;
	while (count != 0 && !atomic_compare_exchange_weak(&group->count, &count, count | AWAITED))
		continue;
	return count != 0;
}

bool ary_wait_group_wait(struct ary_wait_group *group, uint64_t timeout_ms)
{
	struct timespec deadline = deadline_in(timeout_ms, 1000);
	bool is_empty = true;
	bool in_time = true;

	ary_mutex_lock(&group->mutex);
	/* Check again after each wake-up: another thread may enter GROUP as soon as its count has
	 * reached 0. */
	while (in_time && is_empty && set_awaited(group)) {
		while (in_time && !group->has_emptied)
			in_time = wait_until(&group->empty, &group->mutex, deadline);
		/* After a timeout, clear the AWAITED bit. If it is clear already, the last thread
		 * to leave the group has cleared it, and is about to signal. */
		is_empty = group->has_emptied ||
			   (atomic_fetch_and(&group->count, ~AWAITED) & AWAITED) == 0;
		while (is_empty && !group->has_emptied)
			ary_cond_wait(&group->empty, &group->mutex);
	}
	ary_mutex_unlock(&group->mutex);
	return is_empty;
}

static void *run(void *context)
{
	struct ary_thread *thread = context;

	thread->function(thread->context);
	return NULL;
}

/* Creates the thread with all signals blocked. A thread inherits the mask of its creator, so no
 * signal can reach it even briefly. SIGBUS is the exception: a fault that is blocked ends the
 * process, and env/mapped_copy.h must get it. */
static int create_blocked(struct ary_thread *thread)
{
	sigset_t all;
	sigset_t before;
	int result;

	ARY_CHECK(sigfillset(&all) == 0 && sigdelset(&all, SIGBUS) == 0);
	ARY_CHECK(pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
	result = pthread_create(&thread->thread, NULL, run, thread);
	ARY_CHECK(pthread_sigmask(SIG_SETMASK, &before, NULL) == 0);
	return result;
}

enum ary_status ary_thread_start(struct ary_thread *thread, const char *name,
				 void (*function)(void *context), void *context,
				 struct ary_error *err)
{
	char short_name[THREAD_NAME_BYTES];
	int result;

	thread->function = function;
	thread->context = context;
	thread->running = false;
	result = create_blocked(thread);
	if (result == EAGAIN)
		return ary_fail(err, ARY_BUSY, "cannot start thread %s: no more threads", name);
	if (result != 0)
		return ary_fail_errno(err, result, "cannot start thread %s", name);
	thread->running = true;
	/* The name only helps people who look at the process, so a failure does not matter. */
	(void)snprintf(short_name, sizeof(short_name), "%s", name);
	(void)pthread_setname_np(thread->thread, short_name);
	return ARY_OK;
}

void ary_thread_join(struct ary_thread *thread)
{
	if (!thread->running)
		return;
	ARY_CHECK(pthread_join(thread->thread, NULL) == 0);
	thread->running = false;
}

void ary_thread_detach(struct ary_thread *thread)
{
	ARY_CHECK(pthread_detach(thread->thread) == 0);
	thread->running = false;
}

void ary_thread_sleep(uint64_t timeout_ms)
{
	struct timespec deadline = deadline_in(timeout_ms, 1000);
	int result;

	do {
		result = clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &deadline, NULL);
	} while (result == EINTR);
	ARY_CHECK(result == 0);
}

unsigned ary_thread_cpu_count(void)
{
	cpu_set_t set;

	/* A container may be confined to fewer processors than the host has. */
	if (sched_getaffinity(0, sizeof(set), &set) == 0 && CPU_COUNT(&set) > 0)
		return (unsigned)CPU_COUNT(&set);
	long online = sysconf(_SC_NPROCESSORS_ONLN);
	return online > 0 ? (unsigned)online : 1;
}

void ary_wake_signal(struct ary_wake *wake)
{
	const uint64_t one = 1;
	int errno_before = errno; /* restored below, because signal handlers call this */
	ssize_t put = write(wake->fd, &one, sizeof(one));

	/* EAGAIN: the counter is full, so the waiter wakes anyway. */
	ARY_CHECK(put == (ssize_t)sizeof(one) || errno == EAGAIN);
	errno = errno_before;
}
