/* SPDX-License-Identifier: MIT */
/* Exemptions: longer prefixes that stay as they are while a shard gives a prefix away. The steps
 * that begin the migration and give the prefix away name them after their own prefix, each with its
 * present state. A move has none. They serve a shard that gives up a prefix with two owners. */
#include "store/placement/placement_private.h"

bool ary_placements_may_exempt(const struct ary_placements *table,
			       const struct ary_placement_step *step)
{
	const struct ary_placement *wanted = &step->placement;

	for (size_t i = 1; i < step->map.count; i++) {
		const struct ary_placement *named = &step->map.all[i];

		if (!ary_placement_is_inside(named, wanted->prefix) ||
		    named->state != ary_placements_find(table, named->prefix)->state)
			return false;
	}
	return wanted->to.size > 0 || (wanted->state == ARY_PLACEMENT_AWAY && wanted->copied > 0);
}

bool ary_placements_is_exempt(const struct ary_placement_step *step,
			      const struct ary_placement *placement)
{
	const struct ary_placement *named = ary_placement_map_find(&step->map, placement->prefix);

	return named != NULL && ary_placement_is_inside(named, step->placement.prefix);
}

size_t ary_placements_pin_exempt(const struct ary_placements *table,
				 const struct ary_placement_step *step, struct ary_placement *out)
{
	size_t count = 0;

	for (size_t i = 1; i < step->map.count; i++) {
		struct ary_bytes prefix = step->map.all[i].prefix;
		const struct ary_placement *match = ary_placements_find(table, prefix);

		if (match->state == ARY_PLACEMENT_HERE && match->prefix.size < prefix.size)
			out[count++] = (struct ary_placement){.prefix = prefix,
							      .state = ARY_PLACEMENT_HERE,
							      .move = match->move,
							      .since = match->since,
							      .claimed = match->claimed};
	}
	return count;
}
