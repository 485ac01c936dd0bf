/* SPDX-License-Identifier: MIT */
/* A one-shot latch: one thread waits until another thread opens it.
 *
 * Threads: one thread waits, and one opens. */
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

/* Opens LATCH. From then on, the waiting thread may release LATCH at any time. */
void ary_latch_open(struct ary_latch *latch);

/* Waits until LATCH is open, for at most LIMIT_MS. Returns whether LATCH is open. */
bool ary_latch_wait_ms(struct ary_latch *latch, uint64_t limit_ms);

/* Waits until LATCH is open, and then frees its resources. */
void ary_latch_wait_and_release(struct ary_latch *latch);

#endif
