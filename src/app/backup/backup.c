/* SPDX-License-Identifier: MIT */
/* The command backup. A call appends an increment to the newest backup. It makes a full backup if
 * that is not possible, or if the newest is a day old, and then removes the oldest backups.
 *
 * A move needs a full backup too, which is without the keys that the shard has given away. Such
 * extra backups are counted apart, so that a day of many moves does not replace the daily ones. */
#include "app/command.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/backup/download.h"
#include "app/client/local.h"
#include "app/options/console.h"
#include "base/number.h"
#include "env/input.h"

/* The age at which a full backup is due. It is a little less than a day, so that the same cron job
 * makes it each day. */
static const uint64_t FULL_PERIOD_MS = ARY_DAY_MS - 60000;

/* The scrub: the calls of this period together verify the whole newest backup. */
static const uint64_t SCRUB_PERIOD_MS = 3600000;

/* Each call verifies this much of the end of the newest backup. */
static const uint64_t SCRUB_TAIL_BYTES = ARY_MIB;

struct backup {
	const struct ary_config *config;
	struct ary_backup_folder folder;
	struct ary_backup_source source;
	uint64_t store;	   /* the ID of the folder's store; 0: the folder has no backup */
	uint64_t seq;	   /* the highest revision of that store in the folder */
	bool is_of_shard;  /* a backup in the folder says that the store is a shard */
	const char *saved; /* what the call has saved last; NULL: nothing */
	struct ary_error err;
};

/* Finds out from the backups which store the folder belongs to. */
static enum ary_status identify(struct backup *backup)
{
	const struct ary_backup_folder *folder = &backup->folder;

	for (size_t i = 0; i < folder->count; i++) {
		const struct ary_backup_file *file = &folder->files[i];

		if (backup->store == 0)
			backup->store = file->store;
		if (file->last.store != backup->store || backup->store == 0)
			continue;
		backup->seq = ary_max_u64(backup->seq, file->last.seq);
		backup->is_of_shard = backup->is_of_shard || file->last.is_of_shard;
	}
	if (folder->count == 0 || backup->store != 0)
		return ARY_OK;
	return ary_fail(&backup->err, ARY_CORRUPT,
			"%s does not say which store it is from; use a new folder",
			folder->files[0].name);
}

/* Notes that STATE is saved. Says once for a folder what the backup of a shard lacks. */
static void note_saved(struct backup *backup, const char *what,
		       const struct ary_backup_state *state)
{
	if (state->is_of_shard && !backup->is_of_shard)
		(void)ary_complain(ARY_EXIT_OK,
				   "this store is a shard, and the backup has only its keys; back "
				   "up each shard of 'aryavarth places' into a folder of its own");
	backup->is_of_shard = backup->is_of_shard || state->is_of_shard;
	backup->seq = state->seq;
	backup->saved = what;
}

/* ---- Increments ---- */

/* Returns the offset that the scrub of a file of SIZE bytes has reached at TIME_MS. The scale is a
 * power of two, so that appends rarely change it, and one call goes on where the last has ended. */
static uint64_t scrub_offset(uint64_t size, uint64_t time_ms)
{
	uint64_t scale = 1;

	while (scale < size)
		scale *= 2;
	return (uint64_t)((double)scale * (double)(time_ms % SCRUB_PERIOD_MS) /
			  (double)SCRUB_PERIOD_MS);
}

/* Verifies the end of FILE, and the share of it that is due between its last Mark and NOW_MS. So a
 * frequent call reads little, and needs no record of what earlier calls have verified. */
static enum ary_status scrub(struct ary_dir *dir, const struct ary_backup_file *file,
			     uint64_t now_ms, struct ary_error *err)
{
	const struct ary_backup_scan tail = {.from = file->size - SCRUB_TAIL_BYTES,
					     .to = UINT64_MAX};
	struct ary_backup_scan share = {.from = scrub_offset(file->size, file->last.time_ms),
					.to = scrub_offset(file->size, now_ms)};

	if (file->size <= SCRUB_TAIL_BYTES || now_ms < file->last.time_ms ||
	    now_ms - file->last.time_ms >= SCRUB_PERIOD_MS)
		return ary_backup_file_verify_all(dir, file, err);
	enum ary_status status = ary_backup_file_verify(dir, file, &tail, err);
	/* The share wraps around the end of the file. */
	if (status == ARY_OK && share.from > share.to) {
		const struct ary_backup_scan rest = {.from = share.from, .to = UINT64_MAX};

		status = ary_backup_file_verify(dir, file, &rest, err);
		share.from = 0;
	}
	return status == ARY_OK ? ary_backup_file_verify(dir, file, &share, err) : status;
}

/* Warns of the damage in ERR. Returns FORGOTTEN, which asks for a full backup. */
static enum ary_status give_up_file(const struct ary_error *err)
{
	(void)ary_complain(ARY_EXIT_OK, "the newest backup is damaged, so a full backup is due: %s",
			   err->text);
	return ARY_FORGOTTEN;
}

/* Appends the store's latest changes to FILE. FORGOTTEN: only a full backup can save them.
 * MOVING: the same, because of a move. */
static enum ary_status add_increment(struct backup *backup, struct ary_backup_file *file)
{
	struct ary_backup_download download = {
		.dir = backup->folder.dir,
		.store = backup->store,
		.seq_min = file->last.seq,
		.is_increment = true,
		.was_shard = file->last.is_of_shard,
	};
	struct ary_error *err = &backup->err;

	if (file->last.end == 0) {
		(void)ary_fail(err, ARY_CORRUPT, "%s has no intact Mark at its end", file->name);
		return give_up_file(err);
	}
	enum ary_status status = ary_backup_download_run(&download, &backup->source, err);
	/* The feed of a move's target begins again when the target takes the keys over. */
	if (status == ARY_FORGOTTEN && download.was_shard)
		status = ARY_MOVING;
	if (status == ARY_OK && scrub(download.dir, file, download.state.time_ms, err) != ARY_OK)
		status = give_up_file(err);
	if (status == ARY_OK)
		status = ary_backup_folder_append(&backup->folder, file, download.file,
						  &download.state, err);
	if (status == ARY_OK)
		note_saved(backup, "the changes", &download.state);
	ary_backup_download_release(&download);
	return status;
}

/* ---- Full backups ---- */

/* Whether the newest daily backup is a day old. One from the future counts too: a clock was
 * wrong. */
static bool is_full_due(const struct ary_backup_folder *folder)
{
	uint64_t now_ms = ary_wall_ms(ary_env_posix());

	for (size_t i = 0; i < folder->count; i++) {
		uint64_t begun_ms = folder->files[i].begun_ms;

		if (!folder->files[i].is_extra)
			return ary_max_u64(now_ms, begun_ms) - ary_min_u64(now_ms, begun_ms) >=
			       FULL_PERIOD_MS;
	}
	return true;
}

static enum ary_status add_full(struct backup *backup, bool is_extra)
{
	struct ary_backup_download download = {
		.dir = backup->folder.dir,
		.store = backup->store,
		.seq_min = backup->seq,
	};
	enum ary_status status = ary_backup_download_run(&download, &backup->source, &backup->err);

	if (status == ARY_OK)
		status = ary_backup_folder_add(&backup->folder, download.file, download.state.store,
					       is_extra, &backup->err);
	if (status == ARY_OK) {
		backup->store = download.state.store;
		note_saved(backup, "all keys", &download.state);
	}
	ary_backup_download_release(&download);
	return status;
}

/* Whether FILE takes part in the rotation. The files of scripts and of other stores do not. */
static bool rotates(const struct backup *backup, const struct ary_backup_file *file)
{
	return file->number > 0 && file->store == backup->store;
}

/* After a full backup: removes the backups that are older than --keep intact daily ones, and
 * the extra backups beyond --keep. IS_EXTRA is the kind of the one that was just made. The removals
 * need not be durable, because the next full backup would repeat them. */
static enum ary_status prune(struct backup *backup, bool is_extra)
{
	const struct ary_backup_folder *folder = &backup->folder;
	uint64_t daily = backup->config->keep - !is_extra;
	uint64_t extra = backup->config->keep - is_extra;
	enum ary_status status = ARY_OK;
	struct ary_error damage;

	if (folder->count < backup->config->keep)
		return ARY_OK;
	for (size_t i = 0; i < folder->count && status == ARY_OK; i++) {
		const struct ary_backup_file *file = &folder->files[i];
		uint64_t *wanted = file->is_extra ? &extra : &daily;

		if (!rotates(backup, file))
			continue;
		if (daily == 0 || *wanted == 0)
			status = ary_dir_unlink_if_there(folder->dir, file->name, &backup->err);
		else if (ary_backup_file_verify_all(folder->dir, file, &damage) == ARY_OK)
			(*wanted)--;
		else
			(void)ary_complain(ARY_EXIT_OK,
					   "a damaged backup does not count for --keep: %s",
					   damage.text);
	}
	return status;
}

/* ---- The whole call ---- */

/* The increment comes first even if a full backup is due, which may not fit on the disk. */
static enum ary_status save(struct backup *backup)
{
	struct ary_backup_file *newest = backup->folder.files;
	enum ary_status status = identify(backup);

	if (status == ARY_OK && backup->folder.count > 0 && newest->number > 0) {
		status = add_increment(backup, newest);
		if (status == ARY_OK && !is_full_due(&backup->folder))
			return ARY_OK;
	}
	if (status != ARY_OK && status != ARY_FORGOTTEN && status != ARY_MOVING)
		return status;
	bool is_extra = status == ARY_MOVING && !is_full_due(&backup->folder);
	status = add_full(backup, is_extra);
	return status == ARY_OK ? prune(backup, is_extra) : status;
}

/* Prints the outcome. Only a terminal hears of a success, because cron mails all output. */
static enum ary_exit report(const struct backup *backup, enum ary_status status)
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
		return ary_complain(ARY_EXIT_STORE,
				    "%s; all backups were kept. If keys are lost, restore them. To "
				    "back up this store as it is, use a new folder",
				    text);
	return ary_complain(ARY_EXIT_STORE, "%s; the backup failed, and all earlier ones were kept",
			    text);
}

enum ary_exit ary_cmd_backup(const struct ary_config *config)
{
	const struct ary_backup_folder_options options = {
		.env = ary_env_posix(),
		.path = config->arguments[0],
		.is_for_writing = true,
		.wait_ms = config->timeout_ms,
	};
	struct backup backup = {.config = config, .source = {.config = config}};

	if (strcmp(options.path, "-") == 0)
		return ary_complain(ARY_EXIT_USAGE,
				    "backup needs a folder; to write to standard output, use "
				    "'aryavarth export --changes'");
	enum ary_status status = ary_backup_folder_open(&options, &backup.folder, &backup.err);
	if (status != ARY_OK)
		return report(&backup, status);
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_READ, &backup.source.store);
	if (code == ARY_EXIT_OK)
		code = ary_local_close(backup.source.store, report(&backup, save(&backup)));
	ary_backup_folder_close(&backup.folder);
	return code;
}
