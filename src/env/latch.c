/* SPDX-License-Identifier: MIT */
#include "env/latch.h"

void ary_latch_init(struct ary_latch *latch)
{
	ary_mutex_init(&latch->lock);
	ary_cond_init(&latch->opened);
	latch->is_open = false;
}

void ary_latch_open(struct ary_latch *latch)
{
	ary_mutex_lock(&latch->lock);
	latch->is_open = true;
	ary_cond_signal(&latch->opened);
	ary_mutex_unlock(&latch->lock);
}

bool ary_latch_wait_ms(struct ary_latch *latch, uint64_t limit_ms)
{
	ary_mutex_lock(&latch->lock);
	while (!latch->is_open && ary_cond_wait_ms(&latch->opened, &latch->lock, limit_ms))
		continue;
	bool is_open = latch->is_open;
	ary_mutex_unlock(&latch->lock);
	return is_open;
}

void ary_latch_wait_and_release(struct ary_latch *latch)
{
	ary_mutex_lock(&latch->lock);
	while (!latch->is_open)
		ary_cond_wait(&latch->opened, &latch->lock);
	ary_mutex_unlock(&latch->lock);
	ary_cond_release(&latch->opened);
	ary_mutex_release(&latch->lock);
}
