/* SPDX-License-Identifier: MIT */
/* Cold reads: when the next line of a watcher's change feed is not in the page cache, a reader
 * thread reads it. So a client that reads old changes does not delay the other watchers. */
#include <stdlib.h>

#include "base/alloc.h"
#include "http/watch/watchers_private.h"
#include "store/core/read_pool.h"

struct ary_fetch {
	struct ary_read_job job;
	struct ary_watchers *watchers;
	struct ary_watcher *watcher; /* the owner of `feed`; NULL: it is the shared live feed */
	/* borrowed from its owner. Once `is_abandoned` is set, the fetch owns the feed */
	struct ary_feed *feed;
	atomic_bool is_abandoned;
	struct ary_error result;
	struct ary_fetch *next; /* in the list `watchers->fetched` */
};

/* Runs on a reader thread: does the cold read, and hands the fetch back to the watchers thread.
 * Wakes that thread before unlocking, because it may stop as soon as it has its last fetch back. */
static void run(void *context)
{
	struct ary_fetch *fetch = context;
	struct ary_watchers *watchers = fetch->watchers;

	if (!atomic_load(&fetch->is_abandoned))
		fetch->result.status = ary_feed_fetch(fetch->feed, &fetch->result);
	ary_mutex_lock(&watchers->lock);
	fetch->next = watchers->fetched;
	watchers->fetched = fetch;
	ary_wake_signal(&watchers->poller.wake);
	ary_mutex_unlock(&watchers->lock);
}

struct ary_fetch *ary_fetch_start(struct ary_watchers *watchers, struct ary_watcher *watcher,
				  struct ary_error *err)
{
	struct ary_fetch *fetch = ary_try_alloc_zeroed(sizeof(*fetch));

	if (fetch == NULL) {
		(void)ary_fail(err, ARY_NO_MEMORY, "no memory to read the log");
		return NULL;
	}
	fetch->job.run = run;
	fetch->job.context = fetch;
	fetch->job.class = watcher != NULL ? ARY_READ_FEED : ARY_READ_RECORD;
	fetch->watchers = watchers;
	fetch->watcher = watcher;
	fetch->feed = watcher != NULL ? watcher->feed : watchers->live;
	watchers->fetch_count++;
	ary_read_job_submit(watchers->store, &fetch->job);
	return fetch;
}

void ary_fetch_close_feed(struct ary_fetch *fetch, struct ary_feed *feed)
{
	if (fetch != NULL)
		atomic_store(&fetch->is_abandoned, true);
	else
		ary_feed_close(feed);
}

void ary_fetch_end_all(struct ary_watchers *watchers, struct ary_fetch *first)
{
	while (first != NULL) {
		struct ary_fetch *fetch = first;

		first = fetch->next;
		watchers->fetch_count--;
		ary_read_job_finish(&fetch->job);
		if (atomic_load(&fetch->is_abandoned))
			ary_feed_close(fetch->feed);
		else if (fetch->watcher != NULL)
			ary_watcher_on_fetched(watchers, fetch->watcher, &fetch->result);
		else
			ary_live_on_fetched(watchers, &fetch->result);
		free(fetch);
	}
}
