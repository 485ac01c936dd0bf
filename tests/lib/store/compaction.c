/* SPDX-License-Identifier: MIT */
#include "lib/store/compaction.h"

#include "base/check.h"
#include "store/compaction/compactor.h"
#include "store/compaction/compactor_private.h"
#include "store/core/state.h"
#include "store/recovery/snapshot.h"

static void note_done(struct ary_compaction_request *request)
{
	struct compaction *compaction = request->context;

	ary_mutex_lock(&compaction->lock);
	compaction->done = true;
	ary_cond_signal(&compaction->cond);
	ary_mutex_unlock(&compaction->lock);
}

void compaction_init(struct compaction *compaction, bool full)
{
	*compaction = (struct compaction){
		.request = {.full = full, .done = note_done, .context = compaction}};
	ary_mutex_init(&compaction->lock);
	ary_cond_init(&compaction->cond);
}

void compaction_release(struct compaction *compaction)
{
	ary_cond_release(&compaction->cond);
	ary_mutex_release(&compaction->lock);
}

struct ary_compaction_report compaction_await(struct compaction *compaction)
{
	ary_mutex_lock(&compaction->lock);
	while (!compaction->done)
		ary_cond_wait(&compaction->cond, &compaction->lock);
	compaction->done = false;
	ary_mutex_unlock(&compaction->lock);
	return compaction->request.report;
}

struct ary_compaction_report compaction_run(struct ary_store *store, bool full)
{
	struct compaction compaction;

	compaction_init(&compaction, full);
	ary_store_compact(store, &compaction.request);
	struct ary_compaction_report report = compaction_await(&compaction);
	compaction_release(&compaction);
	return report;
}

void compaction_write_snapshot(struct ary_store *store)
{
	const atomic_bool cancelled = false;
	uint64_t ratio = store->options.snapshot_ratio;

	ary_compactor_stop(store);
	store->options.snapshot_ratio = 0;
	ary_snapshot_write_if_due(store, &store->compactor->pacer, &cancelled);
	store->options.snapshot_ratio = ratio;
	ARY_CHECK(ary_compactor_start(store, NULL) == ARY_OK);
}
