/* SPDX-License-Identifier: MIT */
#include "store/core/replicator.h"

#include "base/number.h"
#include "store/core/state.h"

uint64_t ary_replicator_term_of(const struct ary_term_run *terms, size_t count, uint64_t seq)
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

uint64_t ary_replicator_log_term(const struct ary_replicated_log *log, uint64_t seq)
{
	return ary_replicator_term_of(log->terms, log->term_count, seq);
}

bool ary_replicator_may_write(const struct ary_store *store)
{
	const struct ary_replicator *replicator = store->options.replicator;
	return replicator == NULL || replicator->may_write(replicator->context);
}

const char *ary_replicator_old_member(const struct ary_store *store)
{
	const struct ary_replicator *replicator = store->options.replicator;
	return replicator != NULL ? replicator->old_member(replicator->context) : NULL;
}

enum ary_status ary_replicator_check_leader(const struct ary_store *store, struct ary_error *err)
{
	return ary_replicator_may_write(store)
		       ? ARY_OK
		       : ary_fail(err, ARY_NOT_LEADER, "%s", ary_status_text(ARY_NOT_LEADER));
}

struct ary_quorum_room ary_replicator_quorum_room(const struct ary_store *store)
{
	const struct ary_replicator *replicator = store->options.replicator;
	return replicator != NULL && replicator->quorum_room != NULL
		       ? replicator->quorum_room(replicator->context)
		       : ARY_QUORUM_ROOM_UNLIMITED;
}

enum ary_status ary_replicator_explain_refusal(const struct ary_store *store,
					       struct ary_room_need need, bool is_own,
					       struct ary_error *err)
{
	const struct ary_replicator *replicator = store->options.replicator;
	if (replicator != NULL && replicator->explain_refusal != NULL)
		replicator->explain_refusal(replicator->context, need, is_own, err);
	return err->status;
}

void ary_replicator_wake(struct ary_store *store)
{
	ary_mutex_lock(&store->queue.lock);
	store->queue.replicator_due = true;
	ary_cond_signal(&store->queue.work);
	ary_mutex_unlock(&store->queue.lock);
}

void ary_replicator_run_by(struct ary_store *store, uint64_t due_ms)
{
	uint64_t *due_ns = &store->committer.replicator_due_ns;
	*due_ns = ary_min_u64(*due_ns, due_ms * UINT64_C(1000000));
}

void ary_replicator_report_damage(struct ary_store *store, const struct ary_error *err)
{
	static const struct ary_error unknown = {.status = ARY_CORRUPT,
						 .text = "a line that was read is damaged"};
	const struct ary_replicator *replicator = store->options.replicator;
	store->callbacks.give_up_snapshot(store);
	if (replicator != NULL && replicator->damaged != NULL)
		replicator->damaged(replicator->context, err != NULL ? err : &unknown);
}

void ary_replicator_fail(struct ary_store *store, const struct ary_error *err)
{
	ary_store_set_read_only(store, err);
}

void ary_replicator_wait(struct ary_store *store, uint64_t timeout_ms)
{
	struct ary_queue *queue = &store->queue;
	ary_mutex_lock(&queue->lock);
	if (!queue->replicator_due && timeout_ms > 0)
		(void)ary_cond_wait_ms(&queue->work, &queue->lock, timeout_ms);
	queue->replicator_due = false;
	ary_mutex_unlock(&queue->lock);
}
