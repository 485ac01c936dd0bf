/* SPDX-License-Identifier: MIT */
/* A read plan tells a feed where the current values of its keys are, so that it need not scan the
 * log. As in a database's bitmap scan, the entries of an index range scan are put into the order of
 * the log, and neighbouring lines are read together.
 *
 * A plan is not a snapshot, and pins nothing. It has each value that stays current while the plan
 * is built. A compaction may move the values afterwards.
 *
 * The feed scans instead if the plan gets no memory, or if the log is smaller than the plan's
 * lines plus 4 KiB for each. After a page cache miss, lines within 64 KiB count as neighbours.
 *
 * Threads: one at a time for each plan.
 * Memory: 24 bytes a key, from a budget that all plans of the process share. A plan leaves as much
 * of the budget free as it takes. Its first ARY_READ_PLAN_SURE_KEYS keys are never refused. */
#ifndef ARY_STORE_FEED_READ_PLAN_H
#define ARY_STORE_FEED_READ_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/prefix_set.h"
#include "index/index.h"
#include "store/core/log_cursor.h"
#include "store/core/segment_table.h"

enum {
	ARY_READ_PLAN_SURE_KEYS = 128,
	/* The most keys that one call handles, so that neither writers nor other feeds wait
	 * long. */
	ARY_READ_PLAN_STEP_KEYS = 1024,
};

/* The values to plan for. Borrows `prefix` and `filter` until the plan is built. */
struct ary_read_plan_query {
	struct ary_bytes prefix;
	const struct ary_prefixes *filter; /* NULL: all keys with the prefix */
	uint64_t after_seq;
	uint64_t end_seq;
	/* A key costs this much, and the size of its line. A dearer plan is given up. */
	uint64_t key_cost_bytes;
	uint64_t cost_bytes_max;
};

enum ary_read_plan_state { ARY_READ_PLAN_NONE, ARY_READ_PLAN_BUILDING, ARY_READ_PLAN_READY };

/* All zero means no plan. */
struct ary_read_plan {
	enum ary_read_plan_state state;
	uint64_t cost_bytes;
	/* The caller sets this after a page cache miss. The next span then bridges wider gaps. */
	bool is_cold;
	/* The other fields are private. */
	struct ary_read_plan_query query;
	size_t filter_at;	 /* for ary_prefixes_next_below */
	struct ary_buf last_key; /* where the scan of this prefix has paused, or empty */
	/* A binary min-heap of `count` lines, by seq. The `sorted` next lines follow it, in
	 * descending order. */
	struct ary_read_plan_entry *heap;
	size_t count;
	size_t sorted;
	size_t prefetched; /* the disk was asked for so many of the next lines */
	size_t capacity;
};

/* Replaces PLAN by one that is BUILDING. */
void ary_read_plan_begin(struct ary_read_plan *plan, const struct ary_read_plan_query *query);

/* Adds the next keys of INDEX to PLAN, and returns how many it has visited. After the last key,
 * PLAN is READY. If it is too dear or gets no memory, it is NONE. */
size_t ary_read_plan_build(struct ary_read_plan *plan, struct ary_index *index);

/* Takes the next lines out of PLAN, which is READY. Other lines may lie between them. False: none
 * are left. */
bool ary_read_plan_take(struct ary_read_plan *plan, struct ary_log_span *out);

/* Asks the disk for the next lines of PLAN at once, if it is READY and they were not asked for yet.
 * May wait for the disk. */
void ary_read_plan_prefetch(struct ary_read_plan *plan, struct ary_segment_table *segments);

/* Frees the memory of PLAN, which is then NONE. */
void ary_read_plan_release(struct ary_read_plan *plan);

#endif
