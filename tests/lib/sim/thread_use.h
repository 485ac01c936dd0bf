/* SPDX-License-Identifier: MIT */
/* Replaces the threads of a test program by fibers (lib/sim/thread.h). Include it in exactly one
 * file of the program. The linker then takes the functions of env/thread.h from here, and not from
 * src/env. Does nothing under a sanitizer, which supports only real threads. */
#ifndef ARY_TESTS_LIB_SIM_THREAD_USE_H
#define ARY_TESTS_LIB_SIM_THREAD_USE_H

#include "lib/sanitizer.h"

#if !SANITIZED

#include "lib/sim/thread_locks.h"

/* Read-write locks do nothing: no fiber waits while it holds one, so they are never contended. */
void ary_rwlock_init(struct ary_rwlock *lock)
{
	(void)lock;
}

void ary_rwlock_release(struct ary_rwlock *lock)
{
	(void)lock;
}

void ary_rwlock_read(struct ary_rwlock *lock)
{
	(void)lock;
}

void ary_rwlock_write(struct ary_rwlock *lock)
{
	(void)lock;
}

void ary_rwlock_unlock(struct ary_rwlock *lock)
{
	(void)lock;
}

enum ary_status ary_thread_start(struct ary_thread *thread, const char *name,
				 void (*function)(void *context), void *context,
				 struct ary_error *err)
{
	(void)name;
	(void)err;
	sim_thread_start(thread, function, context);
	return ARY_OK;
}

void ary_thread_join(struct ary_thread *thread)
{
	sim_thread_join(thread);
}

void ary_thread_sleep(uint64_t timeout_ms)
{
	struct ary_mutex mutex;
	struct ary_cond cond;

	ary_mutex_init(&mutex);
	ary_cond_init(&cond);
	ary_mutex_lock(&mutex);
	(void)ary_cond_wait_ms(&cond, &mutex, timeout_ms);
	ary_mutex_unlock(&mutex);
}

/* More than one, so that the program starts the same threads as on most hosts. */
unsigned ary_thread_cpu_count(void)
{
	return 2;
}

#endif
#endif
