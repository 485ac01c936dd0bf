/* SPDX-License-Identifier: MIT */
#include "store/watchdog/watchdog.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"
#include "store/cache/cache.h"
#include "store/commit/commit.h"
#include "store/update/update.h"

enum { SAMPLES = 20 };

struct ary_watchdog {
	struct ary_thread thread;
	struct ary_mutex lock; /* guards `is_stopped` */
	struct ary_cond stopped;
	bool is_stopped;
	uint64_t sampled_ms;
	uint64_t call;	    /* the number of the call in the last sample, from 1 on; 0: none */
	uint64_t waited_ms; /* how long `call` has taken so far */
	_Atomic uint64_t suspect_call; /* the last call that was in two samples */
};

static uint64_t interval_ms(const struct ary_store *store)
{
	return store->options.hung_ms / SAMPLES;
}

/* The commit queue comes last, because the other two queues feed it. */
static void refuse_queued(struct ary_store *store)
{
	struct ary_error err;

	(void)ary_fail(&err, ARY_READ_ONLY, ARY_HUNG_TEXT);
	ary_update_refuse_queued(store, &err);
	if (store->cache != NULL)
		ary_cache_flush(store, &err);
	ary_commit_refuse_queued(store, &err);
}

/* Logs last, because the log messages may go to the same disk. */
static void handle_hung(struct ary_store *store, const char *name)
{
	const struct ary_replicator *replicator = store->options.replicator;
	const struct ary_watchdog *watchdog = store->watchdog;
	bool is_new = atomic_exchange(&store->hung_call, watchdog->call) != watchdog->call;

	refuse_queued(store);
	if (replicator != NULL && replicator->hung != NULL)
		replicator->hung(replicator->context);
	if (is_new)
		ary_diag(ARY_DIAG_ERROR, "disk_hung",
			 "call=%s waited_ms=%" PRIu64
			 " hint=\"writes get 503 until the disk responds; check the volume\"",
			 name, watchdog->waited_ms);
}

void ary_watchdog_check(struct ary_store *store)
{
	struct ary_watchdog *watchdog = store->watchdog;
	uint64_t now_ms = ary_monotonic_ms(store->options.env);
	uint64_t passed_ms = now_ms - watchdog->sampled_ms;
	uint64_t call = atomic_load(&store->disk_calls.returned) + 1;
	const char *name = atomic_load(&store->disk_calls.name);

	watchdog->sampled_ms = now_ms;
	if (name == NULL || call != watchdog->call) {
		if (watchdog->waited_ms >= store->options.hung_ms)
			ary_diag(ARY_DIAG_INFO, "disk_responds", "waited_ms=%" PRIu64,
				 watchdog->waited_ms);
		watchdog->call = name != NULL ? call : 0;
		watchdog->waited_ms = 0;
		return;
	}
	atomic_store(&watchdog->suspect_call, call);
	/* A late sample means a pause of the process, which is not the disk's fault. */
	watchdog->waited_ms += ary_min_u64(passed_ms, 2 * interval_ms(store));
	if (watchdog->waited_ms >= store->options.hung_ms)
		handle_hung(store, name);
}

bool ary_watchdog_suspects(const struct ary_store *store)
{
	uint64_t call = atomic_load(&store->watchdog->suspect_call);

	return call > atomic_load(&store->disk_calls.returned);
}

/* Sleeps for at most WAIT_MS. Returns false if the thread must end. */
static bool await_sample(struct ary_watchdog *watchdog, uint64_t wait_ms)
{
	ary_mutex_lock(&watchdog->lock);
	if (!watchdog->is_stopped)
		(void)ary_cond_wait_ms(&watchdog->stopped, &watchdog->lock, wait_ms);
	bool goes_on = !watchdog->is_stopped;
	ary_mutex_unlock(&watchdog->lock);
	return goes_on;
}

static void run(void *context)
{
	struct ary_store *store = context;

	while (await_sample(store->watchdog, interval_ms(store)))
		ary_watchdog_check(store);
}

struct ary_watchdog *ary_watchdog_create(void)
{
	struct ary_watchdog *watchdog = ARY_NEW(struct ary_watchdog);

	ary_mutex_init(&watchdog->lock);
	ary_cond_init(&watchdog->stopped);
	return watchdog;
}

void ary_watchdog_destroy(struct ary_watchdog *watchdog)
{
	ary_mutex_lock(&watchdog->lock);
	watchdog->is_stopped = true;
	ary_cond_signal(&watchdog->stopped);
	ary_mutex_unlock(&watchdog->lock);
	ary_thread_join(&watchdog->thread);
	ary_cond_release(&watchdog->stopped);
	ary_mutex_release(&watchdog->lock);
	free(watchdog);
}

enum ary_status ary_watchdog_start(struct ary_store *store, struct ary_error *err)
{
	if (store->options.hung_ms == 0)
		return ARY_OK;
	return ary_thread_start(&store->watchdog->thread, "watchdog", run, store, err);
}
