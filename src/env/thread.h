/* SPDX-License-Identifier: MIT */
/* Threads, mutexes, condition variables, read-write locks, wait groups and wake-ups. Other folders
 * of src/ use this header instead of <pthread.h>.
 *
 * If a mutex, condition variable or lock cannot be made or used, that is a bug or a broken system.
 * The program then stops (ARY_CHECK), so none of these functions needs an error path. */
#ifndef ARY_ENV_THREAD_H
#define ARY_ENV_THREAD_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/status.h"

struct ARY_CAPABILITY("mutex") ary_mutex {
	pthread_mutex_t mutex;
};

/* Initializes a static mutex, which is never released. */
#define ARY_MUTEX_INIT {PTHREAD_MUTEX_INITIALIZER}

void ary_mutex_init(struct ary_mutex *mutex);
void ary_mutex_release(struct ary_mutex *mutex);
void ary_mutex_lock(struct ary_mutex *mutex) ARY_ACQUIRES(mutex);
void ary_mutex_unlock(struct ary_mutex *mutex) ARY_RELEASES(mutex);

/* A condition variable. Its timeouts use the monotonic clock. */
struct ary_cond {
	pthread_cond_t cond;
};

void ary_cond_init(struct ary_cond *cond);
void ary_cond_release(struct ary_cond *cond);
/* Waits until another thread signals COND. Spurious wake-ups are possible, so the caller checks its
 * predicate in a loop. */
void ary_cond_wait(struct ary_cond *cond, struct ary_mutex *mutex) ARY_REQUIRES(mutex);
/* As ary_cond_wait, for at most TIMEOUT_MS. False: the time has passed. */
bool ary_cond_wait_ms(struct ary_cond *cond, struct ary_mutex *mutex, uint64_t timeout_ms)
	ARY_REQUIRES(mutex);
/* As ary_cond_wait_ms, in microseconds. */
bool ary_cond_wait_us(struct ary_cond *cond, struct ary_mutex *mutex, uint64_t timeout_us)
	ARY_REQUIRES(mutex);
void ary_cond_signal(struct ary_cond *cond);
void ary_cond_broadcast(struct ary_cond *cond);

/* Many readers or one writer. A waiting writer goes before new readers. */
struct ARY_CAPABILITY("rwlock") ary_rwlock {
	pthread_rwlock_t lock;
};

void ary_rwlock_init(struct ary_rwlock *lock);
void ary_rwlock_release(struct ary_rwlock *lock);
void ary_rwlock_read(struct ary_rwlock *lock);
void ary_rwlock_write(struct ary_rwlock *lock);
void ary_rwlock_unlock(struct ary_rwlock *lock);

/* A wait group: counts operations in flight, such as requests, and lets a thread wait until there
 * are none. If no new operation can begin, that thread may destroy the group as soon as its wait
 * returns.
 * Threads: any may enter and leave; one at a time may wait. */
struct ary_wait_group {
	atomic_size_t count; /* operations in flight; the top bit is set while a thread waits */
	struct ary_mutex mutex;
	struct ary_cond empty;
	/* the last thread to leave the group has signalled `empty`; guarded by `mutex` */
	bool has_emptied;
};

void ary_wait_group_init(struct ary_wait_group *group);
void ary_wait_group_release(struct ary_wait_group *group);

void ary_wait_group_enter(struct ary_wait_group *group);
void ary_wait_group_leave(struct ary_wait_group *group);

/* Waits until no operation is in flight. False: TIMEOUT_MS passed first. */
bool ary_wait_group_wait(struct ary_wait_group *group, uint64_t timeout_ms);

/* A named thread that runs FUNCTION(CONTEXT) once. All signals are blocked in it. */
struct ary_thread {
	pthread_t thread;
	void (*function)(void *context);
	void *context;
	bool running;
};

/* Starts THREAD under NAME (at most 15 bytes are kept). THREAD must not move in memory until it is
 * joined. BUSY: the system has no more threads. */
ARY_MUST_CHECK enum ary_status ary_thread_start(struct ary_thread *thread, const char *name,
						void (*function)(void *context), void *context,
						struct ary_error *err);

/* Waits for the end of THREAD. Does nothing if it was not started or is joined already. */
void ary_thread_join(struct ary_thread *thread);

/* Lets the started THREAD end without a join. THREAD must stay until its function has begun. */
void ary_thread_detach(struct ary_thread *thread);

/* Makes the calling thread wait for TIMEOUT_MS, even if signals arrive. */
void ary_thread_sleep(uint64_t timeout_ms);

/* How many processors this process may use; at least 1. */
unsigned ary_thread_cpu_count(void);

/* An eventfd that interrupts the wait of an ary_poller. */
struct ary_wake {
	int fd;
};

/* Wakes the thread that waits. Threads: any, and signal handlers, too. */
void ary_wake_signal(struct ary_wake *wake);

#endif
