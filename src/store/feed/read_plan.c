/* SPDX-License-Identifier: MIT */
#include "store/feed/read_plan.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/budget.h"
#include "base/number.h"
#include "store/multiread/prefetch.h"

enum {
	/* A shorter gap between two lines costs less than another read: from the page cache, and
	 * from a disk. */
	GAP_BYTES = 512,
	GAP_COLD_BYTES = 64 * 1024,
	BUDGET_BYTES = 64 * 1024 * 1024,
};

struct ary_read_plan_entry {
	uint64_t seq;
	struct ary_location location;
};

static struct ary_budget budget = {.max = BUDGET_BYTES,
				   .use = ARY_MEMORY_READ_PLANS,
				   .has_cap = true};

/* ---- The heap. Unlike a sort, it spreads its work over many calls. ---- */

static uint64_t charge_of(size_t capacity)
{
	return ary_less_u64(capacity, ARY_READ_PLAN_SURE_KEYS) * sizeof(struct ary_read_plan_entry);
}

static bool grow(struct ary_read_plan *plan)
{
	size_t capacity = plan->capacity > 0 ? 2 * plan->capacity : ARY_READ_PLAN_SURE_KEYS;
	uint64_t more = charge_of(capacity) - charge_of(plan->capacity);
	uint64_t max = ary_less_u64(ary_budget_max(&budget), charge_of(capacity));
	if (more > 0 && !ary_budget_take_within(&budget, more, max))
		return false;
	struct ary_read_plan_entry *heap = ary_try_realloc(plan->heap, capacity * sizeof(*heap));
	if (heap == NULL) {
		ary_budget_give(&budget, more);
		return false;
	}
	plan->heap = heap;
	plan->capacity = capacity;
	return true;
}

static bool push(struct ary_read_plan *plan, const struct ary_entry *entry)
{
	if (plan->count == plan->capacity && !grow(plan))
		return false;
	size_t at = plan->count++;
	for (; at > 0 && plan->heap[(at - 1) / 2].seq > entry->seq; at = (at - 1) / 2)
		plan->heap[at] = plan->heap[(at - 1) / 2];
	plan->heap[at] = (struct ary_read_plan_entry){entry->seq, entry->location};
	return true;
}

/* Moves the top of the heap to the front of the sorted lines, as heapsort does. */
static void sort_next(struct ary_read_plan *plan)
{
	struct ary_read_plan_entry *heap = plan->heap;
	const struct ary_read_plan_entry top = heap[0], last = heap[--plan->count];
	size_t at = 0;
	for (size_t child = 1; child < plan->count; at = child, child = 2 * child + 1) {
		child += child + 1 < plan->count && heap[child + 1].seq < heap[child].seq;
		if (heap[child].seq > last.seq)
			break;
		heap[at] = heap[child];
	}
	heap[at] = last;
	heap[plan->count] = top;
	plan->sorted++;
}

/* Returns the line that comes AHEAD lines after the next one, or NULL. Only a caller that has asked
 * for the line before it may ask. */
static const struct ary_read_plan_entry *peek(struct ary_read_plan *plan, size_t ahead)
{
	if (ahead == plan->sorted && plan->count > 0)
		sort_next(plan);
	return ahead < plan->sorted ? &plan->heap[plan->count + plan->sorted - 1 - ahead] : NULL;
}

/* ---- Building ---- */

void ary_read_plan_release(struct ary_read_plan *plan)
{
	ary_budget_give(&budget, charge_of(plan->capacity));
	ary_buf_release(&plan->last_key);
	free(plan->heap);
	*plan = (struct ary_read_plan){.state = ARY_READ_PLAN_NONE};
}

void ary_read_plan_begin(struct ary_read_plan *plan, const struct ary_read_plan_query *query)
{
	ary_read_plan_release(plan);
	plan->state = ARY_READ_PLAN_BUILDING;
	plan->query = *query;
}

/* One range scan of the index. */
struct scan {
	struct ary_read_plan *plan;
	struct ary_bytes prefix;
	size_t keys;
	bool gives_up;
};

static bool visit(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct scan *scan = context;
	struct ary_read_plan *plan = scan->plan;
	const struct ary_read_plan_query *query = &plan->query;
	if (!ary_bytes_start_with(key, scan->prefix))
		return false;
	bool is_wanted = entry->seq > query->after_seq && entry->seq <= query->end_seq;
	bool pauses = ++scan->keys == ARY_READ_PLAN_STEP_KEYS;
	plan->cost_bytes += query->key_cost_bytes + entry->location.size;
	scan->gives_up = plan->cost_bytes > query->cost_bytes_max ||
			 (is_wanted && !push(plan, entry)) ||
			 (pauses && !ary_buf_append(&plan->last_key, key));
	return !scan->gives_up && !pauses;
}

/* As ary_prefixes_next_below, also for a QUERY without a filter. */
static bool next_prefix(const struct ary_read_plan_query *query, size_t *at, struct ary_bytes *out)
{
	if (query->filter != NULL)
		return ary_prefixes_next_below(query->filter, query->prefix, at, out);
	*out = query->prefix;
	return (*at)++ == 0;
}

size_t ary_read_plan_build(struct ary_read_plan *plan, struct ary_index *index)
{
	struct scan scan = {.plan = plan};
	size_t next_at = plan->filter_at;
	if (!next_prefix(&plan->query, &next_at, &scan.prefix)) {
		plan->state = ARY_READ_PLAN_READY;
		return 0;
	}
	struct ary_buf after = plan->last_key;
	plan->last_key = (struct ary_buf){0};
	const struct ary_key_range range = {
		.from = after.size > 0 ? ary_buf_view(&after) : scan.prefix,
		.after = after.size > 0,
	};
	ary_index_scan(index, &range, visit, &scan);
	ary_buf_release(&after);
	if (scan.gives_up)
		ary_read_plan_release(plan);
	else if (plan->last_key.size == 0)
		plan->filter_at = next_at;
	return scan.keys;
}

/* ---- Reading ---- */

bool ary_read_plan_take(struct ary_read_plan *plan, struct ary_log_span *out)
{
	uint64_t gap_bytes = plan->is_cold ? GAP_COLD_BYTES : GAP_BYTES;
	const struct ary_read_plan_entry *next = peek(plan, 0);
	size_t keys = 0;
	if (next == NULL)
		return false;
	plan->is_cold = false;
	out->slot = next->location.slot;
	out->offset = next->location.offset;
	do {
		out->end = next->location.offset + next->location.size;
		out->seq_end = next->seq;
		plan->sorted--;
		plan->prefetched -= plan->prefetched > 0;
		next = peek(plan, 0);
	} while (next != NULL && ++keys < ARY_READ_PLAN_STEP_KEYS &&
		 next->location.slot == out->slot && next->location.offset <= out->end + gap_bytes);
	return true;
}

void ary_read_plan_prefetch(struct ary_read_plan *plan, struct ary_segment_table *segments)
{
	if (plan->state != ARY_READ_PLAN_READY || plan->prefetched > 0)
		return;
	struct ary_prefetch prefetch = ary_prefetch_begin(GAP_COLD_BYTES);
	const struct ary_read_plan_entry *next;
	for (bool goes_on = true; goes_on && (next = peek(plan, plan->prefetched)) != NULL;) {
		struct ary_segment *segment = ary_segment_table_ref(segments, next->location.slot);
		goes_on = segment != NULL && ary_prefetch_add(&prefetch, segment, &next->location);
		ary_segment_unref(segment);
		plan->prefetched++;
	}
	ary_prefetch_end(&prefetch);
}
