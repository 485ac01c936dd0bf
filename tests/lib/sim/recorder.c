/* SPDX-License-Identifier: MIT */
#include "lib/sim/recorder.h"

#include <string.h>

#include "base/check.h"

static void record(struct recorder *recorder, char event)
{
	ary_mutex_lock(&recorder->lock);
	ARY_CHECK(recorder->count < RECORDER_EVENTS_MAX);
	recorder->events[recorder->count++] = event;
	ary_mutex_unlock(&recorder->lock);
}

void recorder_hook(void *context, enum fault_kind kind, const char *name)
{
	struct recorder *recorder = context;

	if ((kind != FAULT_FILE_WRITE && kind != FAULT_FILE_SYNC) || strstr(name, ".log") == NULL)
		return;
	hold_hook(&recorder->sync, kind, name);
	record(recorder, kind == FAULT_FILE_WRITE ? 'w' : 's');
}

static void note_done(void *context, const struct ary_write *write)
{
	(void)write;
	record(context, 'd');
}

struct write_batch *recorder_begin(struct recorder *recorder, struct store_test *store)
{
	struct write_batch *batch = write_batch_create();

	memset(recorder, 0, sizeof(*recorder));
	ary_mutex_init(&recorder->lock);
	hold_init(&recorder->sync, FAULT_FILE_SYNC, ".log");
	batch->on_done = note_done;
	batch->on_done_context = recorder;
	store_test_begin(store);
	fault_env_set_hook(store->faults, recorder_hook, recorder);
	return batch;
}

void recorder_end(struct recorder *recorder, struct store_test *store, struct write_batch *batch)
{
	store_test_end(store);
	write_batch_destroy(batch);
	hold_release(&recorder->sync);
	ary_mutex_release(&recorder->lock);
}

void recorder_forget(struct recorder *recorder)
{
	ary_mutex_lock(&recorder->lock);
	memset(recorder->events, 0, sizeof(recorder->events));
	recorder->count = 0;
	ary_mutex_unlock(&recorder->lock);
}

size_t recorder_count(struct recorder *recorder, char event)
{
	size_t count = 0;

	ary_mutex_lock(&recorder->lock);
	for (size_t i = 0; i < recorder->count; i++)
		count += recorder->events[i] == event;
	ary_mutex_unlock(&recorder->lock);
	return count;
}

void recorder_submit_held(struct recorder *recorder, struct ary_store *store,
			  struct ary_write *write)
{
	hold_set(&recorder->sync, true);
	ary_store_submit(store, write);
	hold_await(&recorder->sync);
}

void recorder_submit_behind(struct recorder *recorder, struct ary_store *store,
			    struct write_batch *batch, size_t from)
{
	recorder_submit_held(recorder, store, &batch->writes[from]);
	write_batch_submit(batch, store, from + 1);
	hold_set(&recorder->sync, false);
	write_batch_wait(batch);
}
