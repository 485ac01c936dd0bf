/* SPDX-License-Identifier: MIT */
/* Admission control by the memory that the process really has. The budgets (budgets.h) divide the
 * memory for ordinary work. But a line of the log may have megabytes, each thread that reads it
 * needs a copy, and a request may overdraw its budget. All that must not happen at once.
 *
 * So such memory is claimed first. A claim is granted if the resident memory, the sockets
 * and all claims stay below ary_budgets_resident_bytes. The commit thread makes no claims, as that
 * ceiling leaves room for it. Nothing is measured or refused while the bodies have no cap.
 *
 * Without room, the reply caches are emptied first. Then a read from the disk waits up to a second,
 * and a compaction up to ten. A change feed pauses, and sends only heartbeats.
 *
 * Threads: any.
 * Limits: only as exact as the kernel's counter, which some kernels update in batches. */
#ifndef ARY_BASE_MEMORY_PRESSURE_H
#define ARY_BASE_MEMORY_PRESSURE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"

/* Blocks up to this size need no claim. So a large value, which has parts, never breaks off. */
enum { ARY_PRESSURE_BLOCK_BYTES = 2 * 1024 * 1024 };

/* How many milliseconds a claim waits for room. Claims that wait go before those that do not. If
 * two wait for each other's memory, the one with the shorter timeout fails. */
enum ary_claim_timeout {
	ARY_CLAIM_AT_ONCE = 0,
	ARY_CLAIM_BRIEF_MS = 100,
	ARY_CLAIM_READ_MS = 1000,
	ARY_CLAIM_JOB_MS = 10000,
};

/* What this module needs of the system. */
struct ary_pressure_system {
	uint64_t (*resident_bytes)(void);
	size_t (*block_bytes)(void *block); /* the usable size of a block of malloc; 0 for NULL */
	void (*trim)(void);		    /* gives freed memory back */
	void (*sleep)(uint64_t ms);
};

/* Borrows SYSTEM for good. With NULL, the default, all claims are granted. Call it before threads
 * start. */
void ary_pressure_set_system(const struct ary_pressure_system *system);

/* SHRINK frees what is only cached, and returns whether there was any. Any thread calls it before a
 * claim is refused, or the clients must yield. */
void ary_pressure_set_shrinker(bool (*shrink)(void));

/* Whether claims may be refused now. Buffers should then be no larger than they must be. */
bool ary_pressure_applies(void);

/* Claims BYTES. False: there is no room. After true, fill the memory, then call
 * ary_pressure_end_claim. */
ARY_MUST_CHECK bool ary_pressure_claim(uint64_t bytes, enum ary_claim_timeout timeout);
void ary_pressure_end_claim(uint64_t bytes);

/* Whether a request may grow by BYTES, in blocks that need no claim. Measures only now and then. */
bool ary_pressure_admits(uint64_t bytes);

/* Near the ceiling, leaves the clients only the room that the process really has, until the next
 * call. They may take more than they are charged: a waiter's memory is resident as a whole if
 * another connection has used it before. Call it several times a second. */
void ary_pressure_limit_clients(uint64_t now_ms);

/* Backpressure for growing keys: waits briefly while the process exceeds its ceiling, and clients
 * have memory to yield. */
void ary_pressure_await_clients(void);

/* From now on, the calling thread claims each larger block that it gets from base/alloc.h's
 * ary_try_ functions. They fail if the claim does. */
void ary_pressure_guard_thread(enum ary_claim_timeout timeout);

/* For base/alloc.c: realloc or calloc, with the claim of a guarded thread. */
ARY_MUST_CHECK void *ary_pressure_realloc(void *block, size_t size);
ARY_MUST_CHECK void *ary_pressure_calloc(size_t size);

/* The next capacity of a buffer that grows: usually twice CAPACITY. All of a claimed block is
 * resident, so it grows in smaller steps. */
size_t ary_pressure_next_capacity(size_t capacity);

#endif
