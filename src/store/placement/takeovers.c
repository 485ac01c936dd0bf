/* SPDX-License-Identifier: MIT */
/* Where the history of keys begins. A shard has no history of a key from before the migration that
 * brought it, which is `since` of its placement. When a repair drops a placement, the enclosing one
 * gets the higher `since`, and would lose the history of keys that never moved. So the repair also
 * notes each prefix and its `since` in the map's `takeovers`.
 *
 * A `since` above all takeovers is from a migration after the last repair, and is exact. */
#include <stdlib.h>

#include "base/alloc.h"
#include "store/placement/placement_private.h"

/* Beyond this many, the oldest takeovers count for all keys. */
enum { TAKEOVERS_MAX = 100 };

static uint64_t latest_of(const struct ary_placement_map *takeovers)
{
	uint64_t latest = 0;

	for (size_t i = 0; i < takeovers->count; i++)
		latest = ary_max_u64(latest, takeovers->all[i].since);
	return latest;
}

uint64_t ary_placements_history_since(const struct ary_placements *table, struct ary_bytes prefix,
				      bool is_key)
{
	uint64_t since = is_key ? ary_placements_find(table, prefix)->since
				: ary_placements_since(table, prefix);
	uint64_t arrived = 0;

	if (since == 0 || since > latest_of(&table->takeovers))
		return since;
	for (size_t i = 0; i < table->takeovers.count; i++) {
		const struct ary_placement *takeover = &table->takeovers.all[i];

		if (ary_bytes_start_with(prefix, takeover->prefix) ||
		    (!is_key && ary_placement_is_inside(takeover, prefix) &&
		     ary_placements_find(table, takeover->prefix)->state == ARY_PLACEMENT_HERE))
			arrived = ary_max_u64(arrived, takeover->since);
	}
	return ary_min_u64(since, arrived);
}

struct ary_bytes ary_placements_moved_prefix(const struct ary_placements *table,
					     struct ary_bytes prefix, uint64_t since)
{
	const struct ary_placement_map *map =
		since > latest_of(&table->takeovers) ? &table->map : &table->takeovers;

	for (size_t i = 0; i < map->count; i++)
		if (map->all[i].since == since &&
		    (ary_bytes_start_with(prefix, map->all[i].prefix) ||
		     ary_placement_is_inside(&map->all[i], prefix)))
			return map->all[i].prefix;
	return ary_bytes_of("");
}

/* Notes in TAKEOVERS, which has room, that PREFIX came at the seq SINCE. */
static void add(struct ary_placement_map *takeovers, struct ary_bytes prefix, uint64_t since)
{
	size_t i = 0;

	while (i < takeovers->count && !ary_bytes_equal(takeovers->all[i].prefix, prefix))
		i++;
	if (i == takeovers->count)
		takeovers->all[takeovers->count++] = (struct ary_placement){.prefix = prefix};
	takeovers->all[i].since = ary_max_u64(takeovers->all[i].since, since);
}

static int compare_latest_first(const void *a, const void *b)
{
	const struct ary_placement *left = a;
	const struct ary_placement *right = b;

	return left->since > right->since ? -1 : left->since < right->since;
}

bool ary_placements_encode_takeovers(const struct ary_placements *table, struct ary_buf *out)
{
	const struct ary_placement_map *old = &table->takeovers;
	struct ary_placement_map takeovers = {
		.all = ary_try_alloc((old->count + table->map.count + 1) * sizeof(*takeovers.all))};
	uint64_t latest = latest_of(old);

	if (takeovers.all == NULL)
		return false;
	for (; takeovers.count < old->count; takeovers.count++)
		takeovers.all[takeovers.count] = old->all[takeovers.count];
	for (size_t i = 0; i < table->map.count; i++)
		if (table->map.all[i].since > latest)
			add(&takeovers, table->map.all[i].prefix, table->map.all[i].since);
	if (takeovers.count > TAKEOVERS_MAX) {
		qsort(takeovers.all, takeovers.count, sizeof(*takeovers.all), compare_latest_first);
		takeovers.count = TAKEOVERS_MAX - 1;
		add(&takeovers, ary_bytes_of(""), takeovers.all[takeovers.count].since);
	}
	bool done = takeovers.count == 0 || ary_placement_map_write(&takeovers, out);
	free(takeovers.all);
	return done;
}
