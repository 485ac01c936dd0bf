/* SPDX-License-Identifier: MIT */
#include "app/backup/owners.h"

#include "base/number.h"
#include "log/json_string.h"

/* What the backup of a shard has of a prefix. */
enum holding { NOTHING, OLD_COPY, OWNED };

static enum holding holding_of(const struct ary_placement_map *map, struct ary_bytes prefix)
{
	const struct ary_placement *placement = ary_placement_map_find(map, prefix);

	if (placement == NULL || placement->state == ARY_PLACEMENT_HERE)
		return OWNED;
	return placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0 ? OLD_COPY : NOTHING;
}

/* Returns "" for an I of 0, and then the prefixes of MAP, up to an I of its `count`. Owners change
 * only at these prefixes. */
static struct ary_bytes prefix_at(const struct ary_placement_map *map, size_t i)
{
	return i == 0 ? ary_bytes_of("") : map->all[i - 1].prefix;
}

static bool agrees_with(const struct ary_placement_map *map, const struct ary_placement_map *other)
{
	for (size_t i = 0; i <= map->count; i++)
		if (holding_of(map, prefix_at(map, i)) != holding_of(other, prefix_at(map, i)))
			return false;
	return true;
}

bool ary_backup_owners_are_same(const struct ary_placement_map *a,
				const struct ary_placement_map *b)
{
	return agrees_with(a, b) && agrees_with(b, a);
}

static enum ary_status check_prefix(const struct ary_placement_map *maps, size_t count,
				    struct ary_bytes prefix, struct ary_error *err)
{
	size_t holdings[OWNED + 1] = {0};
	int size = (int)ary_min_u64(prefix.size, 80);
	const char *text = (const char *)prefix.data;

	for (size_t i = 0; i < count; i++)
		holdings[holding_of(&maps[i], prefix)]++;
	if (holdings[OLD_COPY] > 0)
		return ary_fail(err, ARY_MOVING, "the move of '%.*s' has not ended", size, text);
	if (holdings[OWNED] > 1)
		return ary_fail(err, ARY_MOVING, "several shards own '%.*s'", size, text);
	return holdings[OWNED] == 1
		       ? ARY_OK
		       : ary_fail(err, ARY_NOT_FOUND, "the owner of '%.*s' is missing", size, text);
}

enum ary_status ary_backup_owners_check(const struct ary_placement_map *maps, size_t count,
					struct ary_error *err)
{
	enum ary_status status = check_prefix(maps, count, ary_bytes_of(""), err);

	for (size_t i = 0; i < count; i++)
		for (size_t j = 0; status == ARY_OK && j < maps[i].count; j++)
			status = check_prefix(maps, count, maps[i].all[j].prefix, err);
	return status;
}

bool ary_backup_owners_has_any(const struct ary_placement_map *map)
{
	for (size_t i = 0; i <= map->count; i++)
		if (holding_of(map, prefix_at(map, i)) != NOTHING)
			return true;
	return false;
}

bool ary_backup_owners_write(const struct ary_placement_map *map, struct ary_buf *out)
{
	bool done = ary_buf_printf(out, "[");
	size_t start = out->size;

	for (size_t i = 0; done && i <= map->count; i++) {
		struct ary_bytes prefix = prefix_at(map, i);

		if (holding_of(map, prefix) == OWNED && (i == 0 || prefix.size > 0))
			done = (out->size == start || ary_buf_printf(out, ",")) &&
			       ary_json_string_append(out, prefix);
	}
	return done && ary_buf_printf(out, "]");
}
