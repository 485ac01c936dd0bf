/* SPDX-License-Identifier: MIT */
#include "api/jwt/ranges.h"

#include <stdlib.h>
#include <string.h>

#include "api/jwt/claim.h"
#include "api/jwt/jwt.h"
#include "base/alloc.h"
#include "base/hash.h"
#include "base/number.h"

enum {
	DEPTH_MAX = 8,
	/* How far apart two items of a range may be. In a sorted list, the items of
	 * teams/{groups}/a/ alternate with those of teams/{groups}/b/. */
	REACH_ITEMS = 32,
};

/* The items BEFORE SEGMENT AFTER, for COUNT segments from FIRST on. */
struct range {
	struct ary_bytes before;
	struct ary_bytes after;
	size_t first;
	size_t count;
};

/* ---- The segments ---- */

static bool add_array(struct ary_ranges *ranges, const json_t *array)
{
	struct ary_prefixes segments = {0};
	bool fits = ary_claim_segments(array, &segments);

	for (size_t i = 0; fits && i < segments.count; i++)
		fits = ary_buf_append(&ranges->text, ary_buf_view(&segments.items[i].text));
	ranges->count += segments.count;
	ary_prefixes_release(&segments);
	return fits;
}

/* NOLINTNEXTLINE(misc-no-recursion): no deeper than DEPTH_MAX */
static bool add_arrays(struct ary_ranges *ranges, json_t *value, unsigned depth)
{
	bool fits = !json_is_array(value) || add_array(ranges, value);
	const char *name;
	json_t *member;

	if (depth == DEPTH_MAX)
		return fits;
	for (size_t i = 0; fits && i < json_array_size(value); i++)
		fits = add_arrays(ranges, json_array_get(value, i), depth + 1);
	json_object_foreach(value, name, member)
		fits = fits && add_arrays(ranges, member, depth + 1);
	return fits;
}

bool ary_ranges_init(struct ary_ranges *ranges, struct ary_bytes token)
{
	struct ary_jwt jwt;
	enum ary_status status = ary_jwt_init(&jwt, token, NULL);
	struct ary_bytes rest;
	bool fits;

	*ranges = (struct ary_ranges){.count = 0};
	if (status != ARY_OK)
		return status != ARY_NO_MEMORY;
	fits = ary_jwt_quote_numbers(&jwt) && add_arrays(ranges, jwt.claims, 0);
	ary_jwt_release(&jwt);
	if (!fits || ranges->count == 0)
		return fits;
	ranges->segments = ary_try_alloc(ranges->count * sizeof(ranges->segments[0]));
	if (ranges->segments == NULL)
		return false;
	rest = ary_buf_view(&ranges->text);
	ranges->checksum = ary_crc32c(rest.data, rest.size);
	for (size_t i = 0; i < ranges->count; i++)
		ranges->segments[i] = ary_bytes_cut(rest, '/', &rest);
	return true;
}

void ary_ranges_release(struct ary_ranges *ranges)
{
	ary_buf_release(&ranges->text);
	free(ranges->segments);
}

/* Takes the first item off *LIST, which is not empty. */
static struct ary_bytes take_item(struct ary_bytes *list)
{
	struct ary_bytes item = {list->data, 1};

	while (item.size < list->size && item.data[item.size] != ',' && item.data[item.size] != ' ')
		item.size++;
	*list = ary_bytes_skip(*list, item.size);
	return item;
}

/* ---- Shortening ---- */

/* The items that are still to be written. One that a range has covered is empty. */
struct items {
	struct ary_bytes *at;
	size_t count;
	size_t reach;
};

static bool is_item(struct ary_bytes item, const struct range *range, struct ary_bytes segment)
{
	return item.size == range->before.size + segment.size + range->after.size &&
	       ary_bytes_start_with(item, range->before) &&
	       ary_bytes_start_with(ary_bytes_skip(item, range->before.size), segment) &&
	       ary_bytes_equal(ary_bytes_skip(item, item.size - range->after.size), range->after);
}

/* Counts the items that belong to RANGE, which begins with the first of ITEMS. With COVERS, it also
 * empties them. */
static size_t follow(const struct ary_ranges *ranges, const struct range *range,
		     const struct items *items, bool covers)
{
	size_t count = 1, last = 0;

	for (size_t i = 1;
	     i < items->count && i - last <= items->reach && range->first + count < ranges->count;
	     i++) {
		if (!is_item(items->at[i], range, ranges->segments[range->first + count]))
			continue;
		if (covers)
			items->at[i].size = 0;
		last = i;
		count++;
	}
	return count;
}

/* The longest range that begins with the first of ITEMS. Its count may be 0. */
static struct range find_range(const struct ary_ranges *ranges, const struct items *items)
{
	const struct ary_bytes item = items->at[0];
	struct range best = {.count = 0};

	for (size_t i = 0; i < ranges->count; i++) {
		struct ary_bytes segment = ranges->segments[i];
		const uint8_t *found = memmem(item.data, item.size, segment.data, segment.size);
		struct range range = {.first = i};

		if (found == NULL)
			continue;
		range.before = (struct ary_bytes){item.data, (size_t)(found - item.data)};
		range.after = ary_bytes_skip(item, range.before.size + segment.size);
		range.count = follow(ranges, &range, items, false);
		if (range.count > best.count)
			best = range;
	}
	return best;
}

/* Appends the first of ITEMS to OUT, or a range that begins with it. */
static bool append_first(const struct ary_ranges *ranges, const struct items *items,
			 struct ary_buf *out)
{
	struct range range = find_range(ranges, items);

	if (range.count < 2)
		return ary_buf_append(out, items->at[0]);
	(void)follow(ranges, &range, items, true);
	return ary_buf_append(out, range.before) &&
	       ary_buf_printf(out, "{%zu-%zu}", range.first, range.first + range.count - 1) &&
	       ary_buf_append(out, range.after);
}

bool ary_ranges_shorten(const struct ary_ranges *ranges, struct ary_bytes list, bool is_ordered,
			struct ary_buf *out)
{
	struct items items = {.reach = is_ordered ? 1 : REACH_ITEMS};
	struct ary_bytes *all;
	bool fits = true;

	for (struct ary_bytes rest = list; rest.size > 0; items.count++)
		(void)take_item(&rest);
	all = ary_try_alloc((items.count + 1) * sizeof(*all));
	if (all == NULL)
		return false;
	for (size_t i = 0; i < items.count; i++)
		all[i] = take_item(&list);
	for (items.at = all; fits && items.count > 0; items.at++, items.count--)
		fits = items.at[0].size == 0 || append_first(ranges, &items, out);
	free(all);
	return fits;
}

/* ---- Expanding ---- */

/* Reads ITEM into *OUT, whose count is 0 if ITEM has no range. False: its range is wrong. */
static bool read_range(const struct ary_ranges *ranges, struct ary_bytes item, struct range *out)
{
	struct ary_bytes rest, inside, to;
	uint64_t first, last;

	*out = (struct range){.before = ary_bytes_cut(item, '{', &rest)};
	if (out->before.size == item.size)
		return true;
	inside = ary_bytes_cut(rest, '}', &out->after);
	if (inside.size == rest.size || !ary_parse_u64(ary_bytes_cut(inside, '-', &to), &first) ||
	    !ary_parse_u64(to, &last) || first > last || last >= ranges->count)
		return false;
	out->first = (size_t)first;
	out->count = (size_t)(last - first) + 1;
	return true;
}

enum ary_status ary_ranges_expand(const struct ary_ranges *ranges, struct ary_bytes list,
				  struct ary_buf *out)
{
	size_t item_count = 0;

	while (list.size > 0) {
		struct range range;
		size_t i = 0;

		if (!read_range(ranges, take_item(&list), &range))
			return ARY_INVALID;
		do {
			if (!ary_buf_append(out, range.before) ||
			    (range.count > 0 &&
			     !ary_buf_append(out, ranges->segments[range.first + i])) ||
			    !ary_buf_append(out, range.after))
				return ARY_NO_MEMORY;
			if (++item_count > ARY_RANGES_ITEMS_MAX || out->size > ARY_RANGES_BYTES_MAX)
				return ARY_TOO_LARGE;
		} while (++i < range.count);
	}
	return ARY_OK;
}
