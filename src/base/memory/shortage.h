/* SPDX-License-Identifier: MIT */
/* Counts and logs what is refused, or disconnected, for lack of memory.
 *
 * Threads: any. The counts are global, and never reset. */
#ifndef ARY_BASE_MEMORY_SHORTAGE_H
#define ARY_BASE_MEMORY_SHORTAGE_H

#include <stdint.h>

enum ary_shortage {
	ARY_SHORTAGE_CONNECTION,
	ARY_SHORTAGE_WAITER,
	ARY_SHORTAGE_WATCHER,
	ARY_SHORTAGE_REQUEST,
	ARY_SHORTAGE_KEY,
	ARY_SHORTAGE_EVICTION, /* a client that was admitted has had to yield its memory */
	ARY_SHORTAGE_KINDS,
};

void ary_shortage_note(enum ary_shortage kind);
uint64_t ary_shortage_count(enum ary_shortage kind);

/* The label of KIND in the metrics and the log. Returns static. */
const char *ary_shortage_name(enum ary_shortage kind);

/* How many connections, waiters, watchers and requests were refused so far. */
uint64_t ary_shortage_refused_clients(void);

/* Logs the counts if one has risen, at most once a minute. Keys have an event of their own. */
void ary_shortage_log(uint64_t now_ms);

#endif
