/* SPDX-License-Identifier: MIT */
#include "base/prefix_set.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

enum { CAPACITY_FIRST = 4 };

static struct ary_bytes text_of(const struct ary_prefixes *set, size_t i)
{
	return ary_buf_view(&set->items[i].text);
}

/* Binary search: the number of prefixes that are less than or equal to BYTES. */
static size_t count_up_to(const struct ary_prefixes *set, struct ary_bytes bytes)
{
	size_t low = 0;
	size_t high = set->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (ary_bytes_compare(text_of(set, middle), bytes) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* It is enough to check the last prefix that sorts at or before BYTES. If an earlier prefix
 * matched, this last one would begin with it, and the set stores no such nested prefixes. */
bool ary_prefixes_contain(const struct ary_prefixes *set, struct ary_bytes bytes)
{
	size_t count = count_up_to(set, bytes);

	return count > 0 && ary_bytes_start_with(bytes, text_of(set, count - 1));
}

bool ary_prefixes_overlap(const struct ary_prefixes *set, struct ary_bytes prefix)
{
	size_t count = count_up_to(set, prefix);

	return (count > 0 && ary_bytes_start_with(prefix, text_of(set, count - 1))) ||
	       (count < set->count && ary_bytes_start_with(text_of(set, count), prefix));
}

bool ary_prefixes_round_up(const struct ary_prefixes *set, struct ary_bytes from,
			   struct ary_bytes *out)
{
	size_t count = count_up_to(set, from);

	if (ary_prefixes_contain(set, from))
		*out = from;
	else if (count < set->count)
		*out = text_of(set, count);
	else
		return false;
	return true;
}

bool ary_prefixes_round_down(const struct ary_prefixes *set, struct ary_bytes end,
			     struct ary_bytes *out)
{
	size_t count = count_up_to(set, end);

	if (count > 0 && ary_bytes_equal(text_of(set, count - 1), end))
		count--;
	if (count == 0)
		return false;
	*out = ary_bytes_start_with(end, text_of(set, count - 1))
		       ? end
		       : ary_buf_view(&set->items[count - 1].range_end);
	return true;
}

bool ary_prefixes_next_below(const struct ary_prefixes *set, struct ary_bytes prefix, size_t *at,
			     struct ary_bytes *out)
{
	struct ary_bytes own;

	/* The prefixes that overlap PREFIX are neighbours. At most one sorts at or before it. */
	if (*at == 0)
		*at = count_up_to(set, prefix) - (ary_prefixes_contain(set, prefix) ? 1 : 0);
	if (*at >= set->count)
		return false;
	own = text_of(set, *at);
	/* NOLINTNEXTLINE(readability-suspicious-call-argument): both ways are meant */
	if (!ary_bytes_start_with(own, prefix) && !ary_bytes_start_with(prefix, own))
		return false;
	(*at)++;
	*out = own.size > prefix.size ? own : prefix;
	return true;
}

static void release_item(struct ary_prefix *item)
{
	ary_buf_release(&item->text);
	ary_buf_release(&item->range_end);
}

void ary_prefixes_release(struct ary_prefixes *set)
{
	for (size_t i = 0; i < set->count; i++)
		release_item(&set->items[i]);
	free(set->items);
	*set = (struct ary_prefixes){.count = 0};
}

static bool reserve(struct ary_prefixes *set)
{
	size_t capacity = set->capacity > 0 ? 2 * set->capacity : CAPACITY_FIRST;
	struct ary_prefix *items;

	if (set->count < set->capacity)
		return true;
	items = ary_try_realloc(set->items, capacity * sizeof(*items));
	if (items == NULL)
		return false;
	set->items = items;
	set->capacity = capacity;
	return true;
}

/* Removes the prefixes that begin with PREFIX, starting at index AT. */
static void drop_below(struct ary_prefixes *set, size_t at, struct ary_bytes prefix)
{
	size_t end = at;

	while (end < set->count && ary_bytes_start_with(text_of(set, end), prefix))
		release_item(&set->items[end++]);
	if (end == at)
		return;
	memmove(&set->items[at], &set->items[end], (set->count - end) * sizeof(set->items[0]));
	set->count -= end - at;
}

bool ary_prefixes_add(struct ary_prefixes *set, struct ary_bytes prefix)
{
	struct ary_prefix item = {.text = {.size = 0}};
	size_t at = count_up_to(set, prefix);

	if (ary_prefixes_contain(set, prefix))
		return true;
	if (!reserve(set) || !ary_buf_append(&item.text, prefix) ||
	    !ary_bytes_prefix_end(prefix, &item.range_end)) {
		release_item(&item);
		return false;
	}
	drop_below(set, at, prefix);
	memmove(&set->items[at + 1], &set->items[at], (set->count - at) * sizeof(item));
	set->items[at] = item;
	set->count++;
	return true;
}

bool ary_prefixes_equal(const struct ary_prefixes *a, const struct ary_prefixes *b)
{
	if (a->count != b->count)
		return false;
	for (size_t i = 0; i < a->count; i++) {
		if (!ary_bytes_equal(text_of(a, i), text_of(b, i)))
			return false;
	}
	return true;
}
