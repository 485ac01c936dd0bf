/* SPDX-License-Identifier: MIT */
/* Timelines, as in PostgreSQL. A store whose disk is rolled back to a snapshot keeps its store ID,
 * and uses revisions again. So each writer begins a timeline with a random ID: a single node when
 * it opens the store, and a cluster's leader with its term. Two stores have the same changes up to
 * a revision if that revision has the same timeline in both.
 *
 * A single node keeps its timelines in the file TIMELINES. In a cluster, each Term record has them,
 * and so has the Members record of a bootstrap. Their text is `AFTER:ID AFTER:ID ...`, oldest
 * first: a timeline has the revisions from AFTER + 1 to the next AFTER.
 *
 * Invariant: a revision has its timeline before it becomes visible. A timeline may be forgotten,
 * but its revisions never pass to another one.
 * Threads: any for ary_timeline_of; otherwise the commit thread, or the one that opens the store.
 * Limits: the latest 1,000 timelines of a single node, and 64 of a cluster. */
#ifndef ARY_STORE_TIMELINE_TIMELINE_H
#define ARY_STORE_TIMELINE_TIMELINE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "store/core/state.h"

/* The latest timelines of a cluster's log, oldest first. */
struct ary_log_timelines {
	struct ary_timeline all[ARY_TIMELINES_REPLICATED_MAX];
	size_t count;
};

/* Returns the ID of the timeline that has revision SEQ, among the COUNT in ALL. 0: unknown. */
uint64_t ary_timeline_find(const struct ary_timeline *all, size_t count, uint64_t seq);

/* Returns the ID of the timeline that has revision SEQ of STORE. 0: it is unknown. */
uint64_t ary_timeline_of(struct ary_store *store, uint64_t seq);

/* Loads the timelines of STORE after its recovery. Those that cannot be read are forgotten. A
 * single node that may write then begins a timeline, and makes it durable. On a full disk it
 * removes TIMELINES instead, and ary_timeline_close tries again. Fails as ary_random does. */
ARY_MUST_CHECK enum ary_status ary_timeline_open(struct ary_store *store, struct ary_error *err);
void ary_timeline_close(struct ary_store *store);

/* Takes the timelines from RECORD, a Term or Members record that is committed. */
void ary_timeline_apply(struct ary_store *store, const struct ary_record *record);

/* Sets OUT to the timelines of the committed entries, and of the uncommitted ones up to LAST. Those
 * are read from the log. If that fails, OUT is empty. */
void ary_timeline_list(struct ary_store *store, uint64_t last, struct ary_log_timelines *out);

/* Appends to OUT the field `timelines` for the next entry of a cluster's log, with which a new
 * timeline begins. Fails with NO_MEMORY, or with the error of a read of the log. */
ARY_MUST_CHECK enum ary_status ary_timeline_propose(struct ary_store *store, struct ary_buf *out,
						    struct ary_error *err);

#endif
