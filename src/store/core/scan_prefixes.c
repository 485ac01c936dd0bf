/* SPDX-License-Identifier: MIT */
#include "store/core/scan_prefixes.h"

#include "log/placement_map.h"

bool ary_store_key_within(const struct ary_prefixes *only, struct ary_bytes key)
{
	if (only == NULL)
		return true;
	if (ary_bytes_equal(key, ary_bytes_of(ARY_PLACES_KEY)))
		key.size = 0;
	return ary_prefixes_contain(only, key);
}

/* Sets OUT to the part of RANGE whose keys begin with PREFIX. False: it is empty. */
static bool cut(const struct ary_key_range *range, const struct ary_prefix *prefix,
		struct ary_key_range *out)
{
	struct ary_bytes text = ary_buf_view(&prefix->text);
	struct ary_bytes behind = ary_buf_view(&prefix->behind);

	*out = *range;
	if (ary_bytes_compare(range->from, text) < 0) {
		out->from = text;
		out->after = false;
	}
	if (behind.size > 0 && (range->to.size == 0 || ary_bytes_compare(behind, range->to) < 0))
		out->to = behind;
	return out->to.size == 0 || ary_bytes_compare(out->from, out->to) < 0;
}

struct visitor {
	ary_store_visit visit;
	void *context;
	bool has_ended; /* it wants no more keys */
};

static bool visit_one(void *context, struct ary_bytes key, uint64_t seq)
{
	struct visitor *visitor = context;

	visitor->has_ended = !visitor->visit(visitor->context, key, seq);
	return !visitor->has_ended;
}

/* Ends a scan at its limit, after a part without keys that begins at FROM. */
static enum ary_status stop_at(struct ary_bytes from, struct ary_scanned *scanned)
{
	scanned->is_cut = true;
	return ary_buf_append(&scanned->last, from) ? ARY_OK : ARY_NO_MEMORY;
}

enum ary_status ary_store_scan_within(struct ary_store *store, const struct ary_prefixes *only,
				      const struct ary_key_range *range, ary_store_visit visit,
				      void *context, struct ary_scanned *scanned)
{
	struct visitor visitor = {.visit = visit, .context = context};
	enum ary_status status = ARY_OK;

	scanned->keys = 0;
	if (only == NULL)
		return ary_store_scan(store, range, visit, context, scanned);
	scanned->is_cut = false;
	for (size_t i = 0;
	     i < only->count && status == ARY_OK && !visitor.has_ended && !scanned->is_cut; i++) {
		size_t place = range->reverse ? only->count - 1 - i : i;
		struct ary_key_range part;

		if (!cut(range, &only->items[place], &part))
			continue;
		/* Finding the part takes time, even if it has no keys. */
		scanned->keys++;
		status = ary_store_scan(store, &part, visit_one, &visitor, scanned);
		if (status == ARY_OK && !visitor.has_ended && !scanned->is_cut &&
		    scanned->keys >= ARY_SCAN_KEYS_MAX)
			status = stop_at(part.from, scanned);
	}
	return status;
}

static bool note_places(void *context, struct ary_bytes key, uint64_t seq)
{
	(void)seq;
	*(bool *)context = ary_bytes_equal(key, ary_bytes_of(ARY_PLACES_KEY));
	return false;
}

/* Whether a count of RANGE, which is below one prefix of ONLY, includes ARY_PLACES_KEY although
 * ONLY does not cover that key. */
static bool counts_places(struct ary_store *store, const struct ary_prefixes *only,
			  const struct ary_key_range *range)
{
	const struct ary_bytes key = ary_bytes_of(ARY_PLACES_KEY);
	int order = ary_bytes_compare(range->from, key);
	bool exists = false;

	if (order > 0 || (order == 0 && range->after) ||
	    (range->to.size > 0 && ary_bytes_compare(range->to, key) <= 0) ||
	    ary_store_key_within(only, key))
		return false;
	/* Asks only the index, so that no event loop reads the log. KEY with its terminator
	 * is the successor of KEY. */
	const struct ary_key_range alone = {.from = key, .to = {key.data, key.size + 1}};
	struct ary_scanned scanned = {.keys = 0};
	enum ary_status status = ary_store_scan(store, &alone, note_places, &exists, &scanned);

	ary_buf_release(&scanned.last);
	return status == ARY_OK && exists;
}

enum ary_status ary_store_count_within(struct ary_store *store, const struct ary_prefixes *only,
				       const struct ary_key_range *range,
				       struct ary_counted_within *counted)
{
	struct ary_key_range part = *range;
	enum ary_status status;

	while (only != NULL && counted->next < only->count &&
	       !cut(range, &only->items[counted->next], &part))
		counted->next++;
	if (only != NULL && counted->next == only->count) {
		counted->is_done = true;
		return ARY_OK;
	}
	status = ary_store_count(store, &part, &counted->part);
	if (status != ARY_OK || !counted->part.is_done)
		return status;
	if (counted->part.keys > 0 && counts_places(store, only, &part))
		counted->part.keys--;
	counted->keys += counted->part.keys;
	counted->part.keys = 0;
	counted->part.is_done = only == NULL;
	counted->next++;
	counted->is_done = only == NULL || counted->next == only->count;
	return ARY_OK;
}
