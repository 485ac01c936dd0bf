/* SPDX-License-Identifier: MIT */
#include "store/core/scan_prefixes.h"

#include "base/number.h"
#include "change/restoring.h"
#include "log/placement_map.h"

bool ary_store_key_in_prefixes(const struct ary_prefixes *filter, struct ary_bytes key)
{
	if (filter == NULL)
		return true;
	if (ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) || ary_restoring_is_key(key))
		key.size = 0;
	return ary_prefixes_contain(filter, key);
}

/* Sets OUT to the part of RANGE whose keys begin with PREFIX. Returns false if that part is
 * empty. */
static bool intersect(const struct ary_key_range *range, const struct ary_prefix *prefix,
		      struct ary_key_range *out)
{
	struct ary_bytes text = ary_buf_view(&prefix->text);
	struct ary_bytes range_end = ary_buf_view(&prefix->range_end);

	*out = *range;
	if (ary_bytes_compare(range->from, text) < 0) {
		out->from = text;
		out->after = false;
	}
	if (range_end.size > 0 &&
	    (range->to.size == 0 || ary_bytes_compare(range_end, range->to) < 0))
		out->to = range_end;
	return out->to.size == 0 || ary_bytes_compare(out->from, out->to) < 0;
}

struct visitor {
	ary_store_visit visit;
	void *context;
	bool has_stopped; /* `visit` has returned false */
};

static bool visit_one(void *context, struct ary_bytes key, uint64_t seq)
{
	struct visitor *visitor = context;

	visitor->has_stopped = !visitor->visit(visitor->context, key, seq);
	return !visitor->has_stopped;
}

/* Ends a scan that has reached its work limit at a prefix that has no keys. Records FROM, the start
 * of that prefix, as the position where the next call continues. */
static enum ary_status stop_at(struct ary_bytes from, struct ary_scanned *scanned)
{
	scanned->is_cut = true;
	return ary_buf_append(&scanned->last, from) ? ARY_OK : ARY_NO_MEMORY;
}

enum ary_status ary_store_scan_prefixes(struct ary_store *store, const struct ary_prefixes *filter,
					const struct ary_key_range *range, ary_store_visit visit,
					void *context, struct ary_scanned *scanned)
{
	struct visitor visitor = {.visit = visit, .context = context};
	enum ary_status status = ARY_OK;

	scanned->keys = 0;
	if (filter == NULL)
		return ary_store_scan(store, range, visit, context, scanned);
	scanned->is_cut = false;
	for (size_t i = 0;
	     i < filter->count && status == ARY_OK && !visitor.has_stopped && !scanned->is_cut;
	     i++) {
		size_t index = range->reverse ? filter->count - 1 - i : i;
		struct ary_key_range part;

		if (!intersect(range, &filter->items[index], &part))
			continue;
		/* Count the seek to this prefix as one scanned key, because it takes time even if
		 * the prefix has no keys. */
		scanned->keys++;
		status = ary_store_scan(store, &part, visit_one, &visitor, scanned);
		if (status == ARY_OK && !visitor.has_stopped && !scanned->is_cut &&
		    scanned->keys >= ARY_SCAN_KEYS_MAX)
			status = stop_at(part.from, scanned);
	}
	return status;
}

/* Subtracts ARY_PLACEMENT_KEY from COUNTED, a finished count of RANGE, if the prefixes of FILTER do
 * not cover that key. RANGE lies inside one prefix of FILTER. */
static void omit_placement_key(struct ary_store *store, const struct ary_prefixes *filter,
			       const struct ary_key_range *range, struct ary_counted *counted)
{
	const struct ary_bytes key = ary_bytes_of(ARY_PLACEMENT_KEY);
	int order = ary_bytes_compare(range->from, key);

	if (order > 0 || (order == 0 && range->after) ||
	    (range->to.size > 0 && ary_bytes_compare(range->to, key) <= 0) ||
	    ary_store_key_in_prefixes(filter, key))
		return;
	/* The range has only `key`: it ends at `key` plus a NUL byte, the next possible key. */
	const struct ary_key_range alone = {.from = key, .to = {key.data, key.size + 1}};
	struct ary_counted own = {.with_bytes = counted->with_bytes};

	if (ary_store_count(store, &alone, &own) == ARY_OK) {
		counted->keys -= ary_min_u64(counted->keys, own.keys);
		counted->bytes -= ary_min_u64(counted->bytes, own.bytes);
	}
	ary_buf_release(&own.from);
}

enum ary_status ary_store_count_prefixes(struct ary_store *store, const struct ary_prefixes *filter,
					 const struct ary_key_range *range,
					 struct ary_counted_prefixes *counted)
{
	struct ary_key_range part = *range;
	enum ary_status status;

	while (filter != NULL && counted->next < filter->count &&
	       !intersect(range, &filter->items[counted->next], &part))
		counted->next++;
	if (filter != NULL && counted->next == filter->count) {
		counted->is_done = true;
		return ARY_OK;
	}
	counted->part.with_bytes = counted->with_bytes;
	status = ary_store_count(store, &part, &counted->part);
	if (status != ARY_OK || !counted->part.is_done)
		return status;
	omit_placement_key(store, filter, &part, &counted->part);
	counted->keys += counted->part.keys;
	counted->bytes += counted->part.bytes;
	counted->part.keys = counted->part.bytes = 0;
	counted->part.is_done = filter == NULL;
	counted->next++;
	counted->is_done = filter == NULL || counted->next == filter->count;
	return ARY_OK;
}
