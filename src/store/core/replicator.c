/* SPDX-License-Identifier: MIT */
#include "store/core/replicator.h"

#include "store/core/state.h"

uint64_t ary_order_term_of(const struct ary_term_run *terms, size_t count, uint64_t seq)
{
	size_t low = 0;
	while (count > 0) {
		size_t half = count / 2;
		if (terms[low + half].first <= seq) {
			low += half + 1;
			count -= half + 1;
		} else {
			count = half;
		}
	}
	return low == 0 ? 0 : terms[low - 1].term;
}

bool ary_order_may_write(const struct ary_store *store)
{
	const struct ary_order *order = store->options.order;
	return order == NULL || order->may_write(order->context);
}

enum ary_status ary_order_check_leader(const struct ary_store *store, struct ary_error *err)
{
	return ary_order_may_write(store)
		       ? ARY_OK
		       : ary_fail(err, ARY_NOT_LEADER, "%s", ary_status_text(ARY_NOT_LEADER));
}

void ary_order_wake(struct ary_store *store)
{
	ary_mutex_lock(&store->queue.lock);
	store->queue.order_due = true;
	ary_cond_signal(&store->queue.work);
	ary_mutex_unlock(&store->queue.lock);
}

void ary_order_tell_damage(struct ary_store *store, const struct ary_error *err)
{
	static const struct ary_error unknown = {.status = ARY_CORRUPT,
						 .text = "a line that was read is damaged"};
	const struct ary_order *order = store->options.order;
	store->callbacks.give_up_snapshot(store);
	if (order != NULL && order->damaged != NULL)
		order->damaged(order->context, err != NULL ? err : &unknown);
}

void ary_order_fail(struct ary_store *store, const struct ary_error *err)
{
	ary_store_latch(store, err);
}

void ary_order_wait(struct ary_store *store, uint64_t timeout_ms)
{
	struct ary_queue *queue = &store->queue;
	ary_mutex_lock(&queue->lock);
	if (!queue->order_due && timeout_ms > 0)
		(void)ary_cond_wait_ms(&queue->work, &queue->lock, timeout_ms);
	queue->order_due = false;
	ary_mutex_unlock(&queue->lock);
}
