/* SPDX-License-Identifier: MIT */
/* Lets one thread wait until another one has done something, once.
 *
 * Threads: one waits, and one opens. */
#ifndef ARY_ENV_LATCH_H
#define ARY_ENV_LATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "env/thread.h"

struct ary_latch {
	struct ary_mutex lock;
	struct ary_cond opened;
	bool is_open;
};

void ary_latch_init(struct ary_latch *latch);

/* After this, the thread that waits may release LATCH at once. */
void ary_latch_open(struct ary_latch *latch);

/* Waits until LATCH is open, but no longer than LIMIT_MS. Returns whether it is. */
bool ary_latch_wait_ms(struct ary_latch *latch, uint64_t limit_ms);

/* Waits until LATCH is open, and releases it. */
void ary_latch_wait_and_release(struct ary_latch *latch);

#endif
