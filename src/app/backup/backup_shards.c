/* SPDX-License-Identifier: MIT */
#include "app/backup/backup_shards.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/backup/restore_point.h"
#include "app/backup/owners.h"
#include "app/backup/save.h"
#include "app/backup/shard_set.h"
#include "app/client/shard.h"
#include "app/options/console.h"
#include "env/input.h"
#include "env/thread.h"

enum {
	ATTEMPTS = 5,
	PAUSE_MS = 50, /* before the second attempt; doubles with each later one */
};

struct attempt {
	const struct ary_backup_folder *folder;
	bool is_last;
	struct ary_backup_shard_set set;
	/* The states that were saved, and their placement maps. */
	struct ary_backup_manifest saved;
	struct ary_placement_map maps[ARY_TOPOLOGY_SHARDS_MAX];
	bool has_failed; /* a shard has failed for good, and that was said */
};

/* Adds the state that BACKUP has saved of SHARD to ATTEMPT. */
static enum ary_status add_state(struct attempt *attempt, const struct ary_backup_shard *shard,
				 struct ary_backup_save *backup)
{
	struct ary_placement_map *map = &attempt->maps[attempt->saved.count];
	struct ary_backup_shard *state = &attempt->saved.shards[attempt->saved.count];
	struct ary_bytes text = ary_buf_view(&backup->map);
	enum ary_status status = ary_placement_is_map(ary_bytes_of(ARY_PLACEMENT_KEY), text)
					 ? ary_placement_map_read(text, map, &backup->err)
					 : ARY_OK;

	if (status != ARY_OK)
		return status;
	*state = (struct ary_backup_shard){.id = shard->id,
					   .store = shard->store,
					   .seq = backup->seq};
	attempt->saved.count++;
	if (ary_buf_printf(&state->file, "%s%c", backup->name, '\0') &&
	    ary_buf_append(&state->urls, ary_buf_view(&shard->urls)) &&
	    ary_backup_owners_write(map, &state->owns) && ary_buf_append_nul(&state->owns))
		return ARY_OK;
	return ary_fail(&backup->err, ARY_NO_MEMORY, "no memory for " ARY_BACKUP_MANIFEST);
}

/* Runs BACKUP, of shard I of the set, whose folder is open. */
static enum ary_status save_unless_stale(const struct attempt *attempt, size_t i,
					 struct ary_backup_save *backup)
{
	const struct ary_backup_shard_set *set = &attempt->set;
	const struct ary_backup_shard *shard = &set->found.shards[i];
	uint64_t successor;
	enum ary_status status = ary_backup_shard_find_successor(set->config, attempt->folder->dir,
								 shard, &backup->folder, &successor,
								 &backup->err);

	if (status == ARY_OK && successor != 0)
		return ary_fail(&backup->err, ARY_CONFLICT,
				"%.80s is a stale store: its successor is saved in shard-%" PRIu64
				"-%" PRIu64
				". Stop it, or if it is the right one, use a new folder",
				set->servers[i]->url.base, shard->id, successor);
	return status == ARY_OK ? ary_backup_save_run(backup) : status;
}

/* Saves shard I of the set. Fails, without a message, only with NO_MEMORY. */
static enum ary_status save_shard(struct attempt *attempt, size_t i, struct ary_error *err)
{
	const struct ary_backup_shard_set *set = &attempt->set;
	const struct ary_backup_shard *shard = &set->found.shards[i];
	const struct ary_backup_shard *last = ary_backup_manifest_find(set->last, shard->id);
	struct ary_backup_save backup = {
		.source = {.config = set->config, .server = set->servers[i]},
		.store = shard->store,
		.needs_map = true,
		.pinned = last != NULL ? (const char *)last->file.data : NULL,
		.earlier = attempt->folder,
	};
	enum ary_status status =
		ary_backup_shard_open(set->config, shard, true, &backup.folder, &backup.err);

	if (status == ARY_OK) {
		status = ary_backup_series_is_single(&backup.folder)
				 ? save_unless_stale(attempt, i, &backup)
				 : ary_fail(&backup.err, ARY_CONFLICT,
					    "nothing was saved or removed; " ARY_BACKUP_SERIES_HINT
					    ", or use a new folder");
		ary_backup_folder_close(&backup.folder);
	}
	if (status != ARY_OK &&
	    (backup.saved != NULL || attempt->is_last || !ary_shard_is_outage(status))) {
		attempt->has_failed = true;
		ary_warn("shard %" PRIu64 ": %s%s", shard->id, backup.err.text,
			 backup.saved != NULL
				 ? "; its changes are saved, but the daily full backup or "
				   "the removal of old backups has failed"
				 : "");
	}
	status = backup.saved != NULL ? add_state(attempt, shard, &backup) : ARY_OK;
	*err = backup.err;
	ary_buf_release(&backup.map);
	return status;
}

/* Saves the shards that have keys, and the one at --server. Returns as ary_backup_owners_check
 * does for the saved states, or NO_MEMORY. */
static enum ary_status save_shards(struct attempt *attempt, struct ary_error *err)
{
	const struct ary_backup_shard_set *set = &attempt->set;
	enum ary_status status = ARY_OK;
	size_t wanted = 0;

	for (size_t i = 0; status == ARY_OK && i < set->found.count; i++) {
		if (set->may_be_stale[i] || (i > 0 && !ary_backup_owners_has_any(&set->maps[i])))
			continue;
		wanted++;
		status = save_shard(attempt, i, err);
	}
	if (status == ARY_OK && set->conflict.status != ARY_OK) {
		*err = set->conflict;
		return err->status;
	}
	if (status == ARY_OK)
		status = ary_backup_owners_check(attempt->maps, attempt->saved.count, err);
	/* A second owner must not win because the first has failed. */
	if (status == ARY_OK && attempt->saved.count < wanted)
		return ary_fail(err, ARY_NOT_FOUND, "a shard was not saved");
	/* The owner runs, and its backup has said what is wrong. The routes are not to blame. */
	if (status == ARY_NOT_FOUND && attempt->has_failed && attempt->saved.count < wanted)
		return ary_fail(err, ARY_CONFLICT, "a shard was not saved");
	return status;
}

/* Returns BUSY, without a message, if another attempt is due. */
static enum ary_status run(struct attempt *attempt, struct ary_error *err)
{
	struct ary_backup_shard_set *set = &attempt->set;
	enum ary_status status = ary_backup_shard_set_find(set, err);

	if (status != ARY_OK)
		return status;
	status = ary_backup_owners_check(set->maps, set->found.count, err);
	/* The requests have waited for the missing shard already. */
	if ((status == ARY_NOT_FOUND && set->is_incomplete) || set->conflict.status != ARY_OK)
		attempt->is_last = true;
	if (status != ARY_OK && !attempt->is_last)
		return ARY_BUSY;
	status = save_shards(attempt, err);
	if (status == ARY_OK)
		return ary_backup_manifest_write(attempt->folder->dir, &attempt->saved, err);
	return attempt->is_last || attempt->has_failed || status == ARY_NO_MEMORY ? status
										  : ARY_BUSY;
}

/* Prints the outcome. Only a terminal hears of a success, because cron mails all output. */
static enum ary_exit report(const struct attempt *attempt, enum ary_status status,
			    const struct ary_error *err)
{
	bool is_about_owners = status == ARY_NOT_FOUND || status == ARY_MOVING;

	ary_backup_shard_set_report(&attempt->set, status != ARY_OK);
	if (status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE,
				    "%s; no manifest was written, and the last one can "
				    "still be restored%s",
				    err->text,
				    is_about_owners ? ". 'aryavarth places' says what to do" : "");
	for (size_t i = 0; ary_is_terminal(1) && i < attempt->saved.count; i++)
		printf("saved shard %" PRIu64 " up to revision %" PRIu64 "\n",
		       attempt->saved.shards[i].id, attempt->saved.shards[i].seq);
	return attempt->has_failed ? ARY_EXIT_STORE : ARY_EXIT_OK;
}

enum ary_exit ary_backup_shards_run(const struct ary_backup_source *source,
				    const struct ary_backup_folder *folder,
				    const struct ary_backup_manifest *last)
{
	for (unsigned i = 0;; i++) {
		struct attempt attempt = {
			.folder = folder,
			.is_last = i + 1 == ATTEMPTS,
			.set = {.config = source->config, .last = last},
		};
		struct ary_error err;
		enum ary_status status = run(&attempt, &err);
		bool is_done = status != ARY_BUSY || attempt.is_last;
		enum ary_exit code = is_done ? report(&attempt, status, &err) : ARY_EXIT_OK;

		for (size_t j = 0; j < attempt.saved.count; j++)
			ary_placement_map_free(&attempt.maps[j]);
		ary_backup_manifest_release(&attempt.saved);
		ary_backup_shard_set_release(&attempt.set);
		if (is_done)
			return code;
		ary_thread_sleep((uint64_t)PAUSE_MS << i);
	}
}
