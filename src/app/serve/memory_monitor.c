/* SPDX-License-Identifier: MIT */
#include "app/serve/memory_monitor.h"

#include <inttypes.h>
#include <stdlib.h>

#include "app/options/resources.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "base/memory/activity.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/neighbors.h"
#include "env/cgroup.h"
#include "env/thread.h"

enum { POLL_MS = 500 };

struct ary_memory_monitor {
	struct ary_thread thread;
	struct ary_mutex lock;
	struct ary_cond changed;
	bool is_stopped;
	bool is_asleep;
	bool may_sleep; /* by the last sample */
	struct ary_neighbors neighbors;
};

static void follow_limit(uint64_t limit_bytes)
{
	if (limit_bytes == 0 || limit_bytes == ary_memory_limit())
		return;
	ary_diag(ARY_DIAG_INFO, "memory_limit_changed",
		 "before_bytes=%" PRIu64 " memory_bytes=%" PRIu64 " keys_bytes_max=%" PRIu64,
		 ary_memory_limit(), limit_bytes, ary_budgets_keys_bytes(limit_bytes));
	ary_resources_change_limit(limit_bytes);
}

/* The index is read first, so that its growth meanwhile can only lower the ceiling. */
static void poll_memory(struct ary_memory_monitor *monitor)
{
	struct ary_neighbors_sample sample = {.index_bytes = ary_memory_index_bytes()};
	struct ary_cgroup_memory memory;

	monitor->may_sleep = false;
	if (!ary_cgroup_read_memory("", &memory))
		return;
	follow_limit(memory.limit_bytes);
	if (memory.whole_bytes == 0)
		return;
	sample.whole_bytes = memory.whole_bytes;
	sample.available_bytes = memory.available_bytes;
	sample.own_bytes = ary_cgroup_read_own_bytes("") + ary_clients_kernel_bytes();
	ary_memory_set_keys_ceiling(ary_neighbors_judge(&monitor->neighbors, &sample));
	monitor->may_sleep = ary_neighbors_is_small(&sample);
}

static void wake(void *context)
{
	struct ary_memory_monitor *monitor = context;

	ary_mutex_lock(&monitor->lock);
	if (monitor->is_asleep)
		ary_cond_signal(&monitor->changed);
	monitor->is_asleep = false;
	ary_mutex_unlock(&monitor->lock);
}

/* Waits for POLL_MS, and then for as long as a small server is idle. Returns false if the thread
 * must end. */
static bool await_sample(struct ary_memory_monitor *monitor)
{
	ary_mutex_lock(&monitor->lock);
	if (!monitor->is_stopped)
		(void)ary_cond_wait_ms(&monitor->changed, &monitor->lock, POLL_MS);
	monitor->is_asleep = !ary_activity_take() && monitor->may_sleep;
	if (monitor->is_asleep)
		monitor->neighbors = (struct ary_neighbors){.count = 0};
	while (monitor->is_asleep && !monitor->is_stopped)
		ary_cond_wait(&monitor->changed, &monitor->lock);
	bool goes_on = !monitor->is_stopped;

	ary_mutex_unlock(&monitor->lock);
	return goes_on;
}

static void run(void *context)
{
	struct ary_memory_monitor *monitor = context;

	do
		poll_memory(monitor);
	while (await_sample(monitor));
}

struct ary_memory_monitor *ary_memory_monitor_start(const struct ary_config *config)
{
	struct ary_error err;

	if (!config->follows_memory)
		return NULL;
	struct ary_memory_monitor *monitor = ARY_NEW(struct ary_memory_monitor);

	ary_mutex_init(&monitor->lock);
	ary_cond_init(&monitor->changed);
	ary_activity_set_wake(wake, monitor);
	if (ary_thread_start(&monitor->thread, "memory", run, monitor, &err) == ARY_OK)
		return monitor;
	ary_diag_failure(ARY_DIAG_WARN, "memory_unwatched", &err);
	ary_memory_monitor_stop(monitor);
	return NULL;
}

void ary_memory_monitor_stop(struct ary_memory_monitor *monitor)
{
	if (monitor == NULL)
		return;
	ary_mutex_lock(&monitor->lock);
	monitor->is_stopped = true;
	ary_cond_signal(&monitor->changed);
	ary_mutex_unlock(&monitor->lock);
	ary_thread_join(&monitor->thread);
	ary_activity_set_wake(NULL, NULL);
	ary_cond_release(&monitor->changed);
	ary_mutex_release(&monitor->lock);
	free(monitor);
}
