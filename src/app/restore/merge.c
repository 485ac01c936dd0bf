/* SPDX-License-Identifier: MIT */
#include "app/restore/merge.h"

#include <inttypes.h>

#include "app/backup/source.h"
#include "app/client/remote.h"
#include "app/options/console.h"
#include "change/restoring.h"

enum { NAMED_KEYS_MAX = 20 };

/* The target's keys that the backup's map gives to other shards. */
struct foreign_keys {
	const struct ary_placement_map *map;
	uint64_t count;
};

static bool note_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct foreign_keys *keys = context;
	const struct ary_placement *placement = ary_placement_map_find(keys->map, key);

	(void)seq;
	if (placement == NULL || placement->state == ARY_PLACEMENT_HERE ||
	    ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) || ary_restoring_is_key(key))
		return true;
	if (keys->count++ < NAMED_KEYS_MAX)
		ary_console_name("Another shard owns this key", key);
	return true;
}

/* Refuses a target that has keys which MAP gives to other shards. */
static enum ary_exit check_foreign_keys(const struct ary_config *config, struct ary_store *store,
					const struct ary_placement_map *map)
{
	const struct ary_bytes all = {NULL, 0};
	struct foreign_keys keys = {.map = map};
	enum ary_exit code = ARY_EXIT_OK;

	if (store != NULL)
		ary_store_list(store, all, all, UINT64_MAX, note_key, &keys);
	else
		code = ary_remote_list(config, note_key, NULL, &keys);
	if (code != ARY_EXIT_OK || keys.count == 0)
		return code;
	return ary_complain(
		ARY_EXIT_STORE,
		"the restore would hide keys that the target has and other shards own (%" PRIu64
		" in all); nothing was restored. Keep clients away from the target, and save its "
		"keys once, with 'aryavarth export %s'. Then repeat this command with --force, and "
		"import the saved keys. SHARD-RECOVERY.md in the docs has the lines",
		keys.count, store != NULL ? "--dir DIR" : "--server URL");
}

/* As check_foreign_keys, unless the target is a shard. A shard keeps its own map. */
static enum ary_exit check_unless_shard(const struct ary_backup_source *target,
					const struct ary_placement_map *map)
{
	struct ary_buf text = {.size = 0};
	struct ary_error err;
	enum ary_status status = ary_backup_source_read_map(target, &text, &err);
	bool is_shard = status == ARY_OK &&
			ary_placement_is_map(ary_bytes_of(ARY_PLACEMENT_KEY), ary_buf_view(&text));

	ary_buf_release(&text);
	if (status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err.text);
	return is_shard ? ARY_EXIT_OK : check_foreign_keys(target->config, target->store, map);
}

enum ary_exit ary_restore_merge_prepare(const struct ary_config *config, struct ary_store *store,
					const struct ary_placement_map *map,
					struct ary_restore_locks *locks)
{
	const struct ary_backup_source target = {.config = config, .store = store};
	bool may_hide = map->count > 0 && !config->force;
	struct ary_change mark;
	struct ary_error err;

	if (!may_hide && locks->count == 0)
		return ARY_EXIT_OK;
	enum ary_status status = ary_backup_source_read_mark(&target, &mark, &err);
	/* A store that awaits data has no keys of clients. */
	if (status == ARY_NOT_FOUND)
		return ARY_EXIT_OK;
	if (status != ARY_OK && status != ARY_UNPLACED)
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err.text);
	enum ary_exit code = may_hide ? check_unless_shard(&target, map) : ARY_EXIT_OK;
	return code == ARY_EXIT_OK ? ary_restore_locks_pin(locks, config, store) : code;
}
