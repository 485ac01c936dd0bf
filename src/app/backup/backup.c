/* SPDX-License-Identifier: MIT */
/* The command backup. What a folder has decides what a call saves:
 * - a manifest: all shards (backup_shards.h);
 * - the backups of one shard: that shard alone;
 * - anything else: the whole store, and so all its shards once it has some. */
#include "app/command.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/backup/backup_shards.h"
#include "app/backup/note.h"
#include "app/backup/restore_point.h"
#include "app/backup/save.h"
#include "app/client/local.h"
#include "app/options/console.h"
#include "env/input.h"

/* Says that the store is not the folder's, or is behind its backups, and what to do. */
static enum ary_exit report_conflict(const struct ary_backup_save *backup)
{
	const struct ary_backup_folder *folder = &backup->folder;

	if (folder->note.store != 0 && folder->note.store == backup->store)
		ary_warn("'aryavarth restore --continue' has given %s to store %" PRIu64,
			 folder->path, backup->store);
	return ary_complain(
		ARY_EXIT_STORE,
		"%s; all backups were kept. If keys are lost, get them back with "
		"'aryavarth restore --continue'. To back up this store as it is, as after "
		"a restore without --continue, rename %s or use a new folder",
		backup->err.text, folder->path);
}

/* Prints the outcome. Only a terminal hears of a success, because cron mails all output. */
static enum ary_exit report(const struct ary_backup_save *backup, enum ary_status status)
{
	const char *text = backup->err.text;

	if (status == ARY_OK && ary_is_terminal(1))
		printf("saved %s up to revision %" PRIu64 "\n", backup->saved, backup->seq);
	if (status == ARY_OK)
		return ARY_EXIT_OK;
	if (backup->saved != NULL)
		return ary_complain(ARY_EXIT_STORE,
				    "%s; the changes are saved, but the daily full backup "
				    "or the removal of old backups has failed",
				    text);
	if (status == ARY_CONFLICT)
		return report_conflict(backup);
	return ary_complain(ARY_EXIT_STORE, "%s; the backup failed, and all earlier ones were kept",
			    text);
}

/* Saves the store of BACKUP, whose folder has no manifest. */
static enum ary_exit save_store(struct ary_backup_save *backup)
{
	const struct ary_config *config = backup->source.config;
	const struct ary_backup_manifest none = {.count = 0};
	bool is_one_shard = config->one_shard || ary_backup_folder_is_of_shard(&backup->folder);
	struct ary_change mark;
	enum ary_status status;

	backup->needs_all_keys = config->on_server && !is_one_shard;
	/* Only the end of a download shows that the store has shards, and a full one is long. */
	if (backup->needs_all_keys && backup->folder.count == 0) {
		status = ary_backup_source_read_mark(&backup->source, &mark, &backup->err);
		if (status == ARY_OK && mark.elsewhere)
			return ary_backup_shards_run(&backup->source, &backup->folder, &none);
		if (status == ARY_IO)
			return report(backup, status);
	}
	status = ary_backup_save_run(backup);
	ary_buf_release(&backup->map);
	if (status == ARY_CANCELLED)
		return ary_backup_shards_run(&backup->source, &backup->folder, &none);
	if (backup->is_of_shard && !is_one_shard)
		ary_warn("this store is a shard, and the backup has only its keys; to "
			 "back up all shards, use --server and a new folder");
	return report(backup, status);
}

static enum ary_exit save_any(struct ary_backup_save *backup)
{
	const struct ary_config *config = backup->source.config;
	struct ary_backup_manifest last = {.count = 0};
	enum ary_status status = ary_backup_note_read(&backup->folder, &backup->err);
	enum ary_exit code;

	if (status == ARY_CORRUPT)
		ary_warn("%s, so the backups from before the last restore may never be removed; "
			 "remove that file, and those backups when you no longer need them",
			 backup->err.text);
	else if (status != ARY_OK)
		return report(backup, status);
	status = ary_backup_manifest_read(backup->folder.dir, &last, &backup->err);
	if (status == ARY_NOT_FOUND) {
		code = ary_local_open(config, ARY_LOCAL_READ, &backup->source.store);
		return code == ARY_EXIT_OK
			       ? ary_local_close(backup->source.store, save_store(backup))
			       : code;
	}
	if (status != ARY_OK && status != ARY_CORRUPT)
		return report(backup, status);
	if (!config->on_server || config->one_shard) {
		code = ary_complain(ARY_EXIT_STORE,
				    "%s has the backups of all shards; with --dir or --one-shard, "
				    "use another folder",
				    config->arguments[0]);
	} else {
		if (status == ARY_CORRUPT)
			ary_warn("%s, so a new one is due", backup->err.text);
		code = ary_backup_shards_run(&backup->source, &backup->folder, &last);
	}
	ary_backup_manifest_release(&last);
	return code;
}

enum ary_exit ary_cmd_backup(const struct ary_config *config)
{
	const struct ary_backup_folder_options options = {
		.env = ary_env_posix(),
		.path = config->arguments[0],
		.is_for_writing = true,
		.wait_ms = config->timeout_ms,
	};
	struct ary_backup_save backup = {.source = {.config = config}};

	if (strcmp(options.path, "-") == 0)
		return ary_complain(ARY_EXIT_USAGE,
				    "backup needs a folder; to write to standard output, use "
				    "'aryavarth export --changes'");
	enum ary_status status = ary_backup_folder_open(&options, &backup.folder, &backup.err);
	if (status != ARY_OK)
		return report(&backup, status);
	/* The rotation would remove the series with the lower numbers, which may be the newer. */
	enum ary_exit code =
		ary_backup_series_is_single(&backup.folder)
			? save_any(&backup)
			: ary_complain(ARY_EXIT_STORE,
				       "nothing was saved or removed; " ARY_BACKUP_SERIES_HINT
				       ", or use a new folder");
	ary_backup_folder_close(&backup.folder);
	return code;
}
