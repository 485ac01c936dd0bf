/* SPDX-License-Identifier: MIT */
/* Follows the memory while the server runs: a limit that changes, and what other programs leave
 * available (base/memory/neighbors.h). An explicit --memory-bytes turns both off.
 *
 * A sample reads about ten files, which would be most of what an idle server does. So the monitor
 * sleeps until the next activity (base/memory/activity.h). It then judges anew, as after a start.
 * It stays awake in a server that holds much of the memory, whose next write needs a sound verdict.
 *
 * Threads: start and stop belong to one thread, while no server runs. The monitor has a thread of
 * its own. */
#ifndef ARY_APP_SERVE_MEMORY_MONITOR_H
#define ARY_APP_SERVE_MEMORY_MONITOR_H

#include "app/options/config.h"

struct ary_memory_monitor;

/* Returns owned. NULL: CONFIG sets the limit, or no thread can be started, which is logged. */
struct ary_memory_monitor *ary_memory_monitor_start(const struct ary_config *config);

/* Takes MONITOR (NULL is fine). */
void ary_memory_monitor_stop(struct ary_memory_monitor *monitor);

#endif
