/* SPDX-License-Identifier: MIT */
#include "app/restore/takeover.h"

#include "app/backup/note.h"
#include "app/client/shard.h"
#include "app/options/console.h"
#include "store/feed/store_id.h"

/* ---- Before the restore ---- */

/* Tries to read the manifest of the folder at PATH and SUFFIX. */
static enum ary_status try_manifest(const char *path, const char *suffix)
{
	struct ary_backup_manifest manifest = {.count = 0};
	struct ary_buf whole = {.size = 0};
	struct ary_dir *dir;
	enum ary_status status = ARY_NOT_FOUND;

	if (ary_buf_printf(&whole, "%s%s", path, suffix) && ary_buf_append_nul(&whole) &&
	    ary_dir_open(ary_env_posix(), (const char *)whole.data, false, &dir, NULL) == ARY_OK) {
		status = ary_backup_manifest_read(dir, &manifest, NULL);
		ary_dir_close(dir);
	}
	ary_backup_manifest_release(&manifest);
	ary_buf_release(&whole);
	return status;
}

enum ary_exit ary_restore_takeover_check(const struct ary_backup_folder *folder)
{
	if (try_manifest(folder->path, "/.") != ARY_OK &&
	    try_manifest(folder->path, "/..") != ARY_OK)
		return ARY_EXIT_OK;
	return ary_complain(
		ARY_EXIT_USAGE,
		"%s is part of a backup of shards, which needs no --continue: 'aryavarth "
		"backup' gives each restored shard a new subfolder. Nothing was "
		"restored; repeat the command without --continue",
		folder->path);
}

/* Returns the index in FOLDER of the backup that FILE is, compressed or not; `count`: none. */
static size_t find(const struct ary_backup_folder *folder, const struct ary_backup_file *file)
{
	size_t i = 0;

	while (i < folder->count && !ary_bytes_equal(ary_gzip_file_stem(folder->files[i].name),
						     ary_gzip_file_stem(file->name)))
		i++;
	return i;
}

/* Without a series ID, only the times in their names put two stores' backups into one series. */
static bool is_clock_behind(const struct ary_backup_folder *folder)
{
	return ary_backup_folder_series(folder) == 0 &&
	       folder->files[0].begun_ms > ary_wall_ms(ary_env_posix());
}

static enum ary_status prepare(struct ary_restore_takeover *takeover,
			       const struct ary_restore_point *point, struct ary_error *err)
{
	struct ary_backup_folder *folder = &takeover->backup.folder;

	takeover->index = find(folder, point->file);
	if (takeover->index == folder->count)
		return ary_fail(err, ARY_NOT_FOUND, "%s does not have the name of a backup",
				point->file->name);
	if (!ary_backup_series_is_single(folder))
		return ary_fail(err, ARY_CONFLICT, ARY_BACKUP_SERIES_HINT);
	if (is_clock_behind(folder))
		return ary_fail(err, ARY_CONFLICT, "this host's clock is behind the time of %s",
				folder->files[0].name);
	/* A compressed file is not loaded yet. */
	ary_backup_file_load(folder->dir, &folder->files[takeover->index]);
	enum ary_status status = ary_backup_note_read(folder, err);
	/* The new note replaces a damaged one. */
	return status == ARY_CORRUPT ? ARY_OK : status;
}

enum ary_exit ary_restore_takeover_refuse(const char *path, const struct ary_error *err)
{
	return ary_complain(ARY_EXIT_STORE,
			    "%s; so the backups cannot go on in %s, and nothing was restored. "
			    "Remove the cause, or restore without --continue",
			    err->text, path);
}

enum ary_exit ary_restore_takeover_open(const struct ary_config *config,
					const struct ary_backup_folder *folder,
					const struct ary_restore_point *point,
					struct ary_restore_takeover *out)
{
	const struct ary_backup_folder_options options = {
		.env = ary_env_posix(),
		.path = folder->path,
		.is_for_writing = true,
		.lock = ARY_BACKUP_LOCK_HELD,
	};
	struct ary_error err;

	*out = (struct ary_restore_takeover){.backup = {.source = {.config = config}}};
	if (ary_backup_folder_open(&options, &out->backup.folder, &err) != ARY_OK)
		return ary_restore_takeover_refuse(folder->path, &err);
	if (prepare(out, point, &err) == ARY_OK)
		return ARY_EXIT_OK;
	ary_backup_folder_close(&out->backup.folder);
	return ary_restore_takeover_refuse(folder->path, &err);
}

void ary_restore_takeover_close(struct ary_restore_takeover *takeover)
{
	(void)ary_dir_unlink_if_there(takeover->backup.folder.dir, ARY_BACKUP_INCOMING, NULL);
	ary_buf_release(&takeover->backup.map);
	ary_backup_folder_close(&takeover->backup.folder);
}

/* Reads the store ID of TARGET. A store that awaits data has no change feed to tell it. */
static enum ary_status identify(const struct ary_backup_source *target, uint64_t *out,
				struct ary_error *err)
{
	struct ary_shard_client server;

	if (target->store != NULL) {
		*out = ary_store_id(target->store, err);
		return *out != 0 ? ARY_OK : ARY_UNSUPPORTED;
	}
	enum ary_status status =
		ary_shard_open(target->config, target->config->server, NULL, &server, err);
	if (status != ARY_OK)
		return status;
	*out = server.store_id;
	ary_shard_close(&server);
	return *out != 0 ? ARY_OK : ary_fail(err, ARY_UNSUPPORTED, "the server tells no store ID");
}

enum ary_exit ary_restore_takeover_stage(struct ary_restore_takeover *takeover,
					 struct ary_store *store,
					 const struct ary_restore_point *point, bool *was_noted_out)
{
	struct ary_backup_save *backup = &takeover->backup;
	struct ary_backup_folder *folder = &backup->folder;
	const struct ary_backup_note *note = &folder->note;
	struct ary_error err;
	uint64_t id;

	backup->source.store = store;
	if (identify(&backup->source, &id, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err.text);
	*was_noted_out = note->is_pending && note->store == id && note->seq == point->state.seq;
	ary_backup_note_take_over(folder, id, takeover->index, &point->state);
	return ary_backup_note_stage(folder, &err) == ARY_OK
		       ? ARY_EXIT_OK
		       : ary_restore_takeover_refuse(folder->path, &err);
}

/* ---- After the restore ---- */

enum ary_exit ary_restore_takeover_commit(struct ary_restore_takeover *takeover)
{
	struct ary_error err;

	return ary_backup_note_commit(&takeover->backup.folder, &err) == ARY_OK
		       ? ARY_EXIT_OK
		       : ary_complain(ARY_EXIT_STORE, "%s", err.text);
}

static void name_staying(const struct ary_backup_folder *folder)
{
	size_t count = 0;

	for (size_t i = 0; i < folder->count; i++) {
		if (!folder->files[i].stays)
			continue;
		if (count++ == 0)
			ary_warn("these backups may have writes that the restored store lacks, so "
				 "they stay until you remove them:");
		ary_warn("  %s/%s", folder->path, folder->files[i].name);
	}
}

void ary_restore_takeover_finish(struct ary_restore_takeover *takeover)
{
	struct ary_backup_save *backup = &takeover->backup;
	const struct ary_backup_folder *folder = &backup->folder;

	name_staying(folder);
	backup->needs_all_keys = !ary_backup_folder_is_of_shard(folder);
	/* Only the command backup knows --keep. */
	backup->keeps_all = true;
	if (ary_backup_save_run(backup) != ARY_OK)
		ary_warn("%s; the store is restored and has taken over %s, but has no backup yet. "
			 "The next 'aryavarth backup' tries again",
			 backup->err.text, folder->path);
}
