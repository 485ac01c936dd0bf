/* SPDX-License-Identifier: MIT */
/* Imports the placement map in the backup of a shard. The map may have changed since the backup, so
 * the store only remembers it, and does not know which keys it owns (store/placement/restore.c). */
#include "change/restoring.h"
#include "log/placement_map.h"
#include "store/core/state.h"
#include "store/import/importer_private.h"
#include "store/placement/placement.h"

bool ary_importer_is_protected(const struct ary_importer *importer, struct ary_bytes key)
{
	const struct ary_store *store = importer->options.store;
	if (ary_restoring_is_key(key))
		return true;
	return store != NULL && ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) &&
	       (store->is_sharded || importer->has_restored_shard ||
		!ary_importer_allows_all(importer));
}

bool ary_importer_is_exempt(const struct ary_importer *importer, struct ary_bytes key)
{
	if (importer->options.move == 0)
		return false;
	struct ary_placements *table = ary_placements_hold(importer->options.store);
	const struct ary_placement *placement = ary_placements_find(table, key);
	struct ary_bytes own = placement->prefix;
	bool is_exempt =
		placement->state == ARY_PLACEMENT_HERE && own.size > 0 &&
		ary_prefixes_contain(&importer->resets, (struct ary_bytes){own.data, own.size - 1});

	ary_placements_release(table);
	return is_exempt;
}

/* Whether MAP says that the store owns all keys and has never migrated any. */
static bool is_unsharded(const struct ary_placement_map *map)
{
	const struct ary_placement *placement = map->all;
	return map->count == 1 && placement->prefix.size == 0 &&
	       placement->state == ARY_PLACEMENT_HERE && placement->move == 0;
}

/* LINE sets a placement map. Returns whether the import thereby restores a shard, or goes on to. It
 * does not if an export (no seqs, no Reset) goes into a store that has keys. */
static bool restores_shard(struct ary_importer *importer, const struct ary_change *line)
{
	if (ary_importer_is_protected(importer, line->key))
		return ary_importer_allows_all(importer) &&
		       (importer->has_restored_shard ||
			!ary_placements_are_known(importer->options.store));
	bool is_merged = line->seq == 0 && importer->reset_line == 0 && importer->had_keys;
	importer->report.is_of_shard = true;
	importer->has_restored_shard = !is_merged;
	return !is_merged;
}

enum ary_status ary_importer_read_map(struct ary_importer *importer, const struct ary_change *line,
				      bool *is_special_out, struct ary_buf *step_out,
				      struct ary_error *err)
{
	struct ary_placement_map map = {.count = 0};
	enum ary_status status = line->op == ARY_CHANGE_SET
					 ? ary_placement_map_read(line->value, &map, err)
					 : ARY_CORRUPT;
	*is_special_out = map.count > 0 || ary_importer_is_protected(importer, line->key);
	if (map.count > 0 && !is_unsharded(&map) && restores_shard(importer, line) &&
	    !ary_placement_map_write_unknown(&map, step_out))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for the placement map");
	ary_placement_map_free(&map);
	/* In a store without shards, the key may have any value. */
	return status == ARY_CORRUPT ? ARY_OK : status;
}
