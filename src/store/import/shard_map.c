/* SPDX-License-Identifier: MIT */
/* Imports the placement map in the backup of a shard. The map may have changed since the backup, so
 * the store only remembers it, and does not know which keys it owns (store/placement/restore.c). */
#include "log/placement_map.h"
#include "store/core/state.h"
#include "store/import/importer_private.h"
#include "store/placement/placement.h"

bool ary_importer_is_protected(const struct ary_importer *importer, struct ary_bytes key)
{
	const struct ary_store *store = importer->options.store;
	return store != NULL && ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) &&
	       (store->is_sharded || importer->has_restored_shard ||
		!ary_importer_allows_all(importer));
}

/* Whether MAP says that the store owns all keys and has never migrated any. */
static bool is_unsharded(const struct ary_placement_map *map)
{
	const struct ary_placement *placement = map->all;
	return map->count == 1 && placement->prefix.size == 0 &&
	       placement->state == ARY_PLACEMENT_HERE && placement->move == 0;
}

/* Submits the step that marks the owners as unknown. MAP is the value of LINE. */
static enum ary_status forget_owners(struct ary_importer *importer, const struct ary_change *line,
				     const struct ary_placement_map *map, struct ary_error *err)
{
	struct ary_write write = ary_write_of(line);
	struct ary_importer_slot *slot = NULL;
	struct ary_buf text = {.size = 0};
	if (importer->options.store == NULL)
		return ARY_OK;
	/* A restore must begin with a seq jump. An export has no seqs to cause one, so force it. */
	if (write.source_seq == 0)
		write.source_seq = ary_visibility_seq(importer->options.store) + 1;
	importer->input_kind = ARY_IMPORTER_INPUT_OTHER;
	if (ary_placement_map_write_unknown(map, &text)) {
		write.value = ary_buf_view(&text);
		slot = ary_importer_slot_new(importer, &write);
	}
	ary_buf_release(&text);
	if (slot == NULL ||
	    ary_placement_step_read(slot->write.value, &slot->step, err) != ARY_OK) {
		ary_importer_slot_free(slot);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a write");
	}
	slot->write.value.size = 0;
	slot->write.step = &slot->step;
	/* The step waits, or the store would refuse the writes of its key in flight. */
	ary_importer_defer(importer, slot);
	return ARY_OK;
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

enum ary_status ary_importer_apply_map(struct ary_importer *importer, const struct ary_change *line,
				       bool *is_done_out, struct ary_error *err)
{
	struct ary_placement_map map = {.count = 0};
	enum ary_status status = line->op == ARY_CHANGE_SET
					 ? ary_placement_map_read(line->value, &map, err)
					 : ARY_CORRUPT;
	*is_done_out = map.count > 0 || ary_importer_is_protected(importer, line->key);
	if (map.count > 0 && !is_unsharded(&map) && restores_shard(importer, line))
		status = forget_owners(importer, line, &map, err);
	ary_placement_map_free(&map);
	/* In a store without shards, the key may have any value. */
	return status == ARY_CORRUPT ? ARY_OK : status;
}
