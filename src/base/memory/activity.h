/* SPDX-License-Identifier: MIT */
/* Tells whether the server has done work that may take memory. So the thread that follows the
 * memory can sleep while the server is idle, and is woken by its next work.
 *
 * Threads: any for ary_activity_note. One thread at a time for the others. */
#ifndef ARY_BASE_MEMORY_ACTIVITY_H
#define ARY_BASE_MEMORY_ACTIVITY_H

#include <stdbool.h>

/* Sets the function that the first ary_activity_note after each ary_activity_take calls. NULL:
 * none. No other thread may note activity meanwhile. */
void ary_activity_set_wake(void (*wake)(void *context), void *context);

/* Notes a request, a write or new clients. Usually costs one atomic load. */
void ary_activity_note(void);

/* Returns whether there was activity since the last call. */
bool ary_activity_take(void);

#endif
