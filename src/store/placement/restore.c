/* SPDX-License-Identifier: MIT */
/* The placement map of a restored shard. Its backup may be older than a migration, so the shard
 * owns nothing until it gets a whole map. Meanwhile it remembers the shard ID and the map of its
 * backup, for `aryavarth places --repair`. */
#include "change/restoring.h"
#include "store/placement/placement_private.h"

static bool note_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct ary_error *err = context;

	(void)seq;
	if (ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) || ary_restoring_is_key(key))
		return true;
	(void)ary_fail(err, ARY_CONFLICT,
		       "the map gives away keys that this shard has, such as '%.*s'; name their "
		       "prefix, or run aryavarth places --repair",
		       ARY_PLACEMENT_SHOW(key));
	return false;
}

/* Fails with CONFLICT if STORE has a client's key in [FROM, TO). An empty bound is none. */
static enum ary_status check_range(struct ary_store *store, struct ary_bytes from,
				   struct ary_bytes to, struct ary_error *err)
{
	struct ary_key_range range = {.from = from, .to = to};
	struct ary_scanned scanned = {.is_cut = true};
	struct ary_buf last = {.size = 0};
	enum ary_status status = ARY_OK;

	err->status = ARY_OK;
	while (status == ARY_OK && scanned.is_cut) {
		scanned = (struct ary_scanned){.keys = 0};
		if (ary_store_scan(store, &range, note_key, err, &scanned) != ARY_OK)
			(void)ary_fail(err, ARY_NO_MEMORY, "no memory to look for keys");
		status = err->status;
		ary_buf_release(&last);
		last = scanned.last;
		range.from = ary_buf_view(&last);
		range.after = true;
	}
	ary_buf_release(&last);
	return status;
}

/* Fails with CONFLICT if STORE has a key that no prefix of MAP names, except the empty one. */
static enum ary_status check_named(struct ary_store *store, const struct ary_placement_map *map,
				   struct ary_error *err)
{
	struct ary_buf from = {.size = 0};
	enum ary_status status = ARY_OK;

	for (size_t i = 1; status == ARY_OK && i < map->count; i++) {
		struct ary_bytes prefix = map->all[i].prefix;

		if (ary_bytes_compare(prefix, ary_buf_view(&from)) < 0)
			continue;
		status = check_range(store, ary_buf_view(&from), prefix, err);
		ary_buf_release(&from);
		if (status == ARY_OK && !ary_bytes_prefix_end(prefix, &from))
			status = ary_fail(err, ARY_NO_MEMORY, "no memory to look for keys");
	}
	if (status == ARY_OK)
		status = check_range(store, ary_buf_view(&from), ary_bytes_of(""), err);
	ary_buf_release(&from);
	return status;
}

enum ary_status ary_placements_check_load(struct ary_store *store, struct ary_write *write,
					  struct ary_error *err)
{
	const struct ary_placement_map *map = &write->step->map;
	uint64_t since = 0;

	if (map->count == 0)
		return ary_fail(err, ARY_UNPLACED, "%s", ary_status_text(ARY_UNPLACED));
	for (size_t i = 0; i < map->count; i++)
		since = ary_max_u64(since, map->all[i].since);
	if (since > ARY_SOURCE_SEQ_MAX)
		return ary_fail(err, ARY_INVALID, "the revision is out of range");
	/* The map may name seqs that the shard had reached before it was lost, but that the backup
	 * lacks. Without a jump, new changes would look like those that a migration had copied. */
	if (since > store->committer.seq && ary_replicator_old_member(store) == NULL)
		write->source_seq = since;
	/* There is no second try, so refuse a map in which the operator has forgotten the shard's
	 * own prefix. With `move`, the placement says that all those keys have moved. */
	const struct ary_placement *root = &map->all[0];
	bool is_typed = root->prefix.size == 0 && root->at.size > 0 && root->move == 0;
	return is_typed ? check_named(store, map, err) : ARY_OK;
}

bool ary_placements_encode_unknown(const struct ary_placement_map *old,
				   const struct ary_write *write, struct ary_buf *out)
{
	const struct ary_placement_map *wanted = &write->step->map;
	/* A later line of a backup has a newer map. But the map of another shard, whose keys are
	 * merged into this store, does not count, and no line says that a restore has ended. */
	bool is_ignored = (old->self != 0 && old->self != wanted->self) ||
			  (write->may_restore && ary_placement_map_is_incomplete(old));

	return ary_placement_map_write_unknown(is_ignored ? old : wanted, out);
}
