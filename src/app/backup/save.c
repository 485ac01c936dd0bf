/* SPDX-License-Identifier: MIT */
#include "app/backup/save.h"

#include <stdio.h>
#include <string.h>

#include "app/backup/download.h"
#include "app/backup/note.h"
#include "app/backup/owners.h"
#include "app/options/console.h"
#include "base/number.h"

/* The age at which a full backup is due. It is a little less than a day, so that the same cron job
 * makes it each day. */
static const uint64_t FULL_PERIOD_MS = ARY_DAY_MS - 60000;

/* The scrub: the calls of this period together verify the whole newest backup. */
static const uint64_t SCRUB_PERIOD_MS = 3600000;

/* Each call verifies this much of the end of the newest backup. */
static const uint64_t SCRUB_TAIL_BYTES = ARY_MIB;

/* Finds out which store the folder belongs to. */
static enum ary_status identify(struct ary_backup_save *backup)
{
	const struct ary_backup_folder *folder = &backup->folder;

	if (backup->store == 0)
		backup->store = ary_backup_note_owner(folder);
	for (size_t i = 0; i < folder->count; i++) {
		const struct ary_backup_file *file = &folder->files[i];

		if (file->last.store == backup->store && backup->store != 0)
			backup->seq = ary_max_u64(backup->seq, file->last.seq);
	}
	if (folder->count == 0 || backup->store != 0)
		return ARY_OK;
	return ary_fail(&backup->err, ARY_CORRUPT,
			"%s does not say which store it is from; use a new folder",
			folder->files[0].name);
}

/* Runs DOWNLOAD. CANCELLED if it has only one shard, and BACKUP needs all keys. */
static enum ary_status fetch(struct ary_backup_save *backup, struct ary_backup_download *download)
{
	enum ary_status status = ary_backup_download_run(download, &backup->source, &backup->err);

	if (status == ARY_OK && backup->needs_all_keys && download->state.is_of_shard)
		return ary_fail(&backup->err, ARY_CANCELLED, "the store has shards");
	return status;
}

/* Notes that DOWNLOAD is saved in the file NAME. */
static void note_saved(struct ary_backup_save *backup, const char *what, const char *name,
		       struct ary_backup_download *download)
{
	backup->saved = what;
	backup->store = download->state.store;
	backup->seq = download->state.seq;
	backup->is_of_shard = download->state.is_of_shard;
	snprintf(backup->name, sizeof(backup->name), "%s", name);
	ary_buf_release(&backup->map);
	backup->map = download->map;
	download->map = (struct ary_buf){.size = 0};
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
	ary_warn("the newest backup is damaged, so a full backup is due: %s", err->text);
	return ARY_FORGOTTEN;
}

/* Warns that the store was rolled back, so only FILE may have its lost writes. Returns FORGOTTEN,
 * which asks for a full backup. */
static enum ary_status leave_timeline(struct ary_backup_save *backup,
				      const struct ary_backup_file *file)
{
	backup->diverged = file;
	ary_warn("%s So a full backup is due. If writes are lost, copy %s/%s away before "
		 "--keep removes it",
		 backup->err.text, backup->folder.path, file->name);
	return ARY_FORGOTTEN;
}

/* Returns FORGOTTEN unless the placement map NOW leaves a shard the keys that FILE has. */
static enum ary_status check_map(struct ary_dir *dir, const struct ary_backup_file *file,
				 struct ary_bytes now, struct ary_error *err)
{
	struct ary_placement_map before = {.count = 0};
	struct ary_placement_map after = {.count = 0};
	bool is_same = file->last.is_of_shard &&
		       ary_backup_file_read_map(dir, file, &file->last, &before, err) == ARY_OK &&
		       ary_placement_map_read(now, &after, err) == ARY_OK &&
		       ary_backup_owners_are_same(&before, &after);

	ary_placement_map_free(&before);
	ary_placement_map_free(&after);
	return is_same ? ARY_OK : ary_fail(err, ARY_FORGOTTEN, "keys have changed their owner");
}

/* Appends the store's latest changes to FILE. FORGOTTEN: only a full backup can save them. */
static enum ary_status add_increment(struct ary_backup_save *backup, struct ary_backup_file *file)
{
	struct ary_backup_download download = {
		.dir = backup->folder.dir,
		.store = backup->store,
		.seq_min = file->last.seq,
		.timeline = file->last.timeline,
		.is_increment = true,
		.needs_map = file->last.is_of_shard || backup->needs_map,
	};
	struct ary_error *err = &backup->err;

	if (file->last.end == 0) {
		(void)ary_fail(err, ARY_CORRUPT, "%s has no intact Mark at its end", file->name);
		return give_up_file(err);
	}
	enum ary_status status = fetch(backup, &download);
	if (status == ARY_DIVERGED)
		status = leave_timeline(backup, file);
	if (status == ARY_OK && download.state.is_of_shard && download.has_map_line)
		status = check_map(download.dir, file, ary_buf_view(&download.map), err);
	if (status == ARY_OK && scrub(download.dir, file, download.state.time_ms, err) != ARY_OK)
		status = ary_backup_file_has_gzip(download.dir, file) ? ARY_FORGOTTEN
								      : give_up_file(err);
	if (status == ARY_OK)
		status = ary_backup_folder_append(&backup->folder, file, download.file, err);
	if (status == ARY_OK)
		note_saved(backup, "the changes", file->name, &download);
	ary_backup_download_release(&download);
	return status;
}

/* ---- Full backups ---- */

/* Whether FILE takes part in the rotation. Compressed files do not, nor do those of scripts, nor
 * those of other stores unless the folder's note says so. */
static bool rotates(const struct ary_backup_save *backup, const struct ary_backup_file *file)
{
	return backup->store != 0 && ary_backup_note_rotates_with(file) == backup->store;
}

/* Returns the newest daily backup in FOLDER, or NULL. Skips those from a day after NOW_MS or later:
 * a clock was wrong, and one that jumps back and forth must not begin a day with each jump. */
static const struct ary_backup_file *find_daily(const struct ary_backup_save *backup,
						const struct ary_backup_folder *folder,
						uint64_t now_ms)
{
	for (size_t i = 0; folder != NULL && i < folder->count; i++) {
		const struct ary_backup_file *file = &folder->files[i];

		if (rotates(backup, file) && !file->is_extra &&
		    file->begun_ms < now_ms + FULL_PERIOD_MS)
			return file;
	}
	return NULL;
}

static bool is_daily_due(const struct ary_backup_save *backup)
{
	uint64_t now_ms = ary_wall_ms(ary_env_posix());
	const struct ary_backup_file *daily = find_daily(backup, &backup->folder, now_ms);

	if (daily == NULL)
		daily = find_daily(backup, backup->earlier, now_ms);
	return daily == NULL || daily->begun_ms + FULL_PERIOD_MS <= now_ms;
}

static enum ary_status add_full(struct ary_backup_save *backup, bool is_extra)
{
	struct ary_backup_download download = {
		.dir = backup->folder.dir,
		.store = backup->store,
		.seq_min = backup->seq,
	};
	enum ary_status status = fetch(backup, &download);

	if (status == ARY_OK)
		status = ary_backup_folder_add(&backup->folder, download.file, download.state.store,
					       is_extra, &backup->err);
	if (status == ARY_OK)
		note_saved(backup, "all keys", backup->folder.added, &download);
	ary_backup_download_release(&download);
	return status;
}

/* Whether FILE stays although it is beyond --keep. */
static bool is_spared(const struct ary_backup_save *backup, const struct ary_backup_folder *folder,
		      const struct ary_backup_file *file)
{
	return file == backup->diverged || (folder == &backup->folder && backup->pinned != NULL &&
					    strcmp(file->name, backup->pinned) == 0);
}

/* How many more backups of each kind stay. */
struct quota {
	uint64_t daily;
	uint64_t extra;
};

/* Removes the backups of FOLDER that are beyond QUOTA, and deducts the intact ones that stay. */
static enum ary_status prune_folder(struct ary_backup_save *backup,
				    const struct ary_backup_folder *folder, struct quota *quota)
{
	enum ary_status status = ARY_OK;
	struct ary_error damage;

	for (size_t i = 0; i < folder->count && status == ARY_OK; i++) {
		const struct ary_backup_file *file = &folder->files[i];
		uint64_t *wanted = file->is_extra ? &quota->extra : &quota->daily;
		bool is_obsolete = quota->daily == 0 || *wanted == 0;

		if (!rotates(backup, file) || (is_obsolete && is_spared(backup, folder, file)))
			continue;
		if (is_obsolete)
			status = ary_dir_unlink_if_there(folder->dir, file->name, &backup->err);
		else if (ary_backup_file_verify_all(folder->dir, file, &damage) == ARY_OK)
			(*wanted)--;
		else
			ary_warn("a damaged backup does not count for --keep: %s", damage.text);
	}
	return status;
}

/* After a full backup: removes the backups that are older than --keep intact daily ones, and
 * the extra backups beyond --keep. IS_EXTRA is the kind of the one that was just made. The removals
 * need not be durable, because the next full backup would repeat them. */
static enum ary_status prune(struct ary_backup_save *backup, bool is_extra)
{
	uint64_t keep = backup->source.config->keep;
	struct quota quota = {.daily = keep - !is_extra, .extra = keep - is_extra};
	/* Until there is a manifest, only the earlier backups have all keys. */
	const struct ary_backup_folder *earlier = backup->pinned != NULL ? backup->earlier : NULL;

	if (backup->keeps_all ||
	    backup->folder.count + (earlier != NULL ? earlier->count : 0) < keep)
		return ARY_OK;
	enum ary_status status = prune_folder(backup, &backup->folder, &quota);
	return status == ARY_OK && earlier != NULL ? prune_folder(backup, earlier, &quota) : status;
}

/* ---- The whole call ---- */

/* The increment comes first even if a full backup is due, which may not fit on the disk. */
enum ary_status ary_backup_save_run(struct ary_backup_save *backup)
{
	struct ary_backup_file *newest = backup->folder.files;
	enum ary_status status = identify(backup);

	if (status == ARY_OK && backup->folder.count > 0 && newest->number > 0 &&
	    !newest->is_compressed && !newest->is_paired && !backup->folder.note.is_pending) {
		status = add_increment(backup, newest);
		if (status == ARY_OK && !is_daily_due(backup))
			return ARY_OK;
	}
	if (status != ARY_OK && status != ARY_FORGOTTEN)
		return status;
	bool is_extra = !is_daily_due(backup);
	status = add_full(backup, is_extra);
	return status == ARY_OK ? prune(backup, is_extra) : status;
}
