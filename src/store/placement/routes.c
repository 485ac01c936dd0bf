/* SPDX-License-Identifier: MIT */
/* A repair: one write that replaces all routes of the placement map. Routes are hints, so any route
 * is accepted. But a repair never changes which keys the shard owns, and never touches a migration.
 *
 * The request says which placements there are. Their numbers come from the old map, so that the
 * shard still refuses the late steps of earlier migrations.
 *
 * If the repair drops a placement, the enclosing placement inherits its numbers. */
#include <stdlib.h>

#include "base/alloc.h"
#include "store/placement/placement_private.h"

/* Returns prefix I of the prefixes of OLD and WANTED, and then the empty one. Every key has the
 * same two placements as one of these prefixes. */
static struct ary_bytes prefix_at(const struct ary_placement_map *old,
				  const struct ary_placement_map *wanted, size_t i)
{
	if (i < old->count)
		return old->all[i].prefix;
	return i - old->count < wanted->count ? wanted->all[i - old->count].prefix
					      : ary_bytes_of("");
}

static bool are_equal(const struct ary_placement *a, const struct ary_placement *b)
{
	return ary_bytes_equal(a->prefix, b->prefix) && a->state == b->state &&
	       ary_bytes_equal(a->at, b->at) && ary_bytes_equal(a->to, b->to) &&
	       ary_bytes_equal(a->also, b->also) && a->store == b->store && a->move == b->move &&
	       a->copied == b->copied;
}

/* Returns why a repair may not put the keys of the placement BEFORE under AFTER; NULL: it may. */
static const char *objection_to(const struct ary_placement *before,
				const struct ary_placement *after)
{
	if (before->state == ARY_PLACEMENT_UNKNOWN || after->state == ARY_PLACEMENT_UNKNOWN)
		return "has no known owner";
	if (ary_placement_is_moving(before) || ary_placement_is_moving(after))
		return are_equal(before, after) ? NULL : "is moving, so only the move changes it";
	return before->state == after->state ? NULL : "would change its owner; that needs a move";
}

enum ary_status ary_placements_check_repair(const struct ary_placement_map *old,
					    const struct ary_placement_map *wanted,
					    struct ary_error *err)
{
	for (size_t i = 0; i <= old->count + wanted->count; i++) {
		struct ary_bytes prefix = prefix_at(old, wanted, i);
		const char *why = objection_to(ary_placement_map_lookup(old, prefix),
					       ary_placement_map_lookup(wanted, prefix));

		if (why != NULL)
			return ary_fail(err, ARY_CONFLICT, "'%.*s' %s", ARY_PLACEMENT_SHOW(prefix),
					why);
	}
	return ARY_OK;
}

/* Makes the numbers of AFTER hold for the keys that it takes over from BEFORE too. */
static void inherit(const struct ary_placement *before, struct ary_placement *after)
{
	/* A feed may have missed keys since the earliest migration that was completed. */
	if (before->since > 0)
		after->claimed = after->since > 0 ? ary_min_u64(after->claimed, before->claimed)
						  : before->claimed;
	else if (after->since == 0)
		after->claimed = ary_max_u64(after->claimed, before->claimed);
	after->since = ary_max_u64(after->since, before->since);
	after->move = ary_max_u64(after->move, before->move);
}

bool ary_placements_encode_repair(const struct ary_placements *table,
				  const struct ary_placement_map *wanted, uint64_t self,
				  struct ary_buf *out)
{
	const struct ary_placement_map *old = &table->map;
	struct ary_buf takeovers = {.size = 0};
	struct ary_placement *all = ary_try_alloc((wanted->count + 1) * sizeof(*all));
	struct ary_placement_map after = {.all = all, .self = self};
	bool lacks_root = wanted->all[0].prefix.size > 0;

	if (all == NULL)
		return false;
	if (lacks_root)
		all[after.count++] = (struct ary_placement){.state = ARY_PLACEMENT_HERE};
	for (size_t i = 0; i < wanted->count; i++, after.count++) {
		struct ary_placement *placement = &all[after.count];

		*placement = wanted->all[i];
		placement->move = placement->since = placement->claimed = 0;
	}
	for (size_t i = 0; i <= old->count + wanted->count; i++) {
		struct ary_bytes prefix = prefix_at(old, wanted, i);

		inherit(ary_placement_map_lookup(old, prefix),
			&all[ary_placement_map_lookup(&after, prefix) - all]);
	}
	if (lacks_root && all[0].move == 0 && all[0].since == 0) {
		after.all++;
		after.count--;
	}
	bool done = ary_placements_encode_takeovers(table, &takeovers);
	after.takeovers = ary_buf_view(&takeovers);
	done = done && ary_placement_map_write(&after, out);
	ary_buf_release(&takeovers);
	free(all);
	return done;
}
