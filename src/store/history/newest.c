/* SPDX-License-Identifier: MIT */
#include "store/history/newest.h"

#include <stdlib.h>

#include "base/alloc.h"

static int compare(const void *a, const void *b)
{
	const struct ary_newest_line *one = a;
	const struct ary_newest_line *other = b;
	return one->seq > other->seq ? -1 : one->seq < other->seq;
}

void ary_newest_sort(struct ary_newest *newest)
{
	struct ary_newest_line *items = newest->items;
	size_t kept = 0;
	if (newest->count == 0 || newest->is_sorted)
		return;
	qsort(items, newest->count, sizeof(*items), compare);
	for (size_t i = 0; i < newest->count && kept < newest->wanted; i++) {
		if (kept == 0 || items[kept - 1].seq != items[i].seq)
			items[kept++] = items[i];
	}
	newest->count = kept;
	newest->is_sorted = true;
	if (kept == newest->wanted)
		newest->floor = items[kept - 1].seq - 1;
}

enum ary_status ary_newest_add(void *newest, const struct ary_history_line *line,
			       struct ary_error *err)
{
	struct ary_newest *lines = newest;
	if (line->record->seq <= lines->floor)
		return ARY_OK;
	if (lines->items == NULL)
		lines->items = ary_try_alloc(2 * lines->wanted * sizeof(*lines->items));
	if (lines->items == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a list of versions");
	if (lines->count == 2 * lines->wanted)
		ary_newest_sort(lines);
	lines->items[lines->count++] = (struct ary_newest_line){line->record->seq, line->location};
	lines->is_sorted = false;
	return ARY_OK;
}

void ary_newest_release(struct ary_newest *newest)
{
	free(newest->items);
	*newest = (struct ary_newest){.wanted = newest->wanted};
}
