/* SPDX-License-Identifier: MIT */
/* The command restore. It chooses a state, verifies its lines, checks the target store, and only
 * then imports the lines. */
#include "app/command.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/history/point_in_time.h"
#include "app/backup/manifest.h"
#include "app/backup/note.h"
#include "app/client/local.h"
#include "app/options/console.h"
#include "app/restore/merge.h"
#include "app/restore/replay.h"
#include "app/restore/restore_shards.h"
#include "app/restore/takeover.h"
#include "env/input.h"

/* Whether the store will refuse a restore that has failed with STATUS again. */
static bool is_refusal(enum ary_status status)
{
	return status == ARY_DENIED || status == ARY_CONFLICT || status == ARY_TOO_LARGE ||
	       status == ARY_INVALID || status == ARY_UNSUPPORTED;
}

/* One run of the command, for one store. */
struct run {
	const struct ary_config *config;
	const struct ary_restore_point *point;
	struct ary_restore_takeover *takeover; /* NULL without --continue */
	struct ary_store *store;	       /* NULL: the server of `config` */
	struct ary_restore_replay backup;
	struct ary_importer_report report;
};

/* Says what to do after RUN has failed to fill TARGET. Returns CODE. */
static enum ary_exit advise(const struct run *run, const struct ary_backup_source *target,
			    enum ary_exit code)
{
	const struct ary_restore_flag *flag = &run->backup.flag;
	struct ary_restore_failure failure = {target, run->point, &run->backup, &run->report, ""};
	const char *effect = flag->is_set ? ", so the store serves no keys" : "";

	if (is_refusal(run->report.error.status))
		return ary_complain(code,
				    "the restore is incomplete%s; the store will refuse it again "
				    "until the cause is removed",
				    effect);
	return ary_complain(code, "the restore is incomplete%s; %s run the same command %s", effect,
			    ary_restore_replay_remedy(&failure, "to finish it,"),
			    run->config->merge || flag->is_set ? "again" : "with --merge");
}

/* Says what to do if RUN has failed at its first write because TARGET is full. Returns CODE. */
static enum ary_exit advise_if_full(const struct run *run, const struct ary_backup_source *target,
				    enum ary_exit code)
{
	struct ary_restore_failure failure = {target, run->point, &run->backup, &run->report, ""};

	if (run->report.error.status != ARY_NO_SPACE)
		return code;
	return ary_complain(code, "%s run the same command again",
			    ary_restore_replay_remedy(&failure, ""));
}

static enum ary_exit replay(struct run *run)
{
	const struct ary_config *config = run->config;
	const struct ary_backup_source target = {.config = config, .store = run->store};
	const struct ary_import_source lines = {.config = config,
						.slice = &run->backup.lines,
						.map_line = ary_buf_view(&run->backup.map_line)};
	struct ary_restore_flag *flag = &run->backup.flag;
	struct ary_importer_report *report = &run->report;

	ary_restore_replay_warn_if_cache(config, run->store);
	if (ary_restore_flag_set(flag, &target, run->point, &report->error) != ARY_OK) {
		ary_warn("%s; nothing was restored", report->error.text);
		return advise_if_full(run, &target, ARY_EXIT_STORE);
	}
	enum ary_exit code = ary_import_lines(&lines, run->store, report);
	if (code == ARY_EXIT_OK && run->store != NULL)
		ary_local_compact_if_due(run->store, run->config);
	if (code == ARY_EXIT_OK && run->takeover != NULL)
		code = ary_restore_takeover_commit(run->takeover);
	if (code == ARY_EXIT_OK && ary_restore_flag_clear(flag, &target, &report->error) != ARY_OK)
		code = ary_complain(ARY_EXIT_STORE, "%s", report->error.text);
	/* With --merge, an earlier run may have begun the restore. */
	if (code != ARY_EXIT_OK && report->applied == 0 && !flag->is_set &&
	    (!config->merge || is_refusal(report->error.status)))
		return advise_if_full(run, &target, code);
	if (code != ARY_EXIT_OK)
		return advise(run, &target, code);
	if (report->is_of_shard)
		ary_import_warn_shard(config, run->store);
	return ARY_EXIT_OK;
}

/* Checks that STORE, or CONFIG's server, may get BACKUP. It has the lines of POINT in DIR. */
static enum ary_exit check(const struct ary_config *config, struct ary_store *store,
			   struct ary_dir *dir, const struct ary_restore_point *point,
			   struct ary_restore_replay *backup)
{
	struct ary_placement_map map = {.count = 0};
	struct ary_error err;
	enum ary_status status = ary_restore_replay_check(config, store, &backup->flag, &err);

	if (status == ARY_OK && !config->merge)
		status = ary_restore_flag_check(&backup->flag, point, &err);
	if (status == ARY_OK && config->merge && backup->map_line.size > 0)
		status = ary_backup_file_read_map(dir, point->file, &point->state, &map, &err);
	if (status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err.text);
	enum ary_exit code =
		config->merge ? ary_restore_merge_prepare(config, store, &map, &backup->locks)
			      : ARY_EXIT_OK;
	ary_placement_map_free(&map);
	return code;
}

/* Whether the target of RUN is known to have keys, and no restore flag. */
static bool is_filled(const struct run *run)
{
	const struct ary_backup_source target = {.config = run->config, .store = run->store};
	struct ary_restore_flag flag = {.is_set = false};
	struct ary_error ignored;

	return ary_restore_replay_check(run->config, run->store, &flag, &ignored) == ARY_CONFLICT &&
	       ary_restore_flag_read(&flag, &target, &ignored) == ARY_OK && !flag.is_set;
}

/* Brings the lines of RUN, whose file is in DIR, into its target. */
static enum ary_exit fill(struct run *run, struct ary_dir *dir)
{
	bool was_noted = false;
	enum ary_exit code = run->takeover != NULL
				     ? ary_restore_takeover_stage(run->takeover, run->store,
								  run->point, &was_noted)
				     : ARY_EXIT_OK;

	if (code != ARY_EXIT_OK)
		return code;
	/* Clients may have written since, so the lines must not be replayed unasked. */
	if (was_noted && is_filled(run)) {
		ary_warn("an earlier run has restored the keys, and only their backup is left");
		return ary_restore_takeover_commit(run->takeover);
	}
	code = check(run->config, run->store, dir, run->point, &run->backup);
	return code == ARY_EXIT_OK ? replay(run) : code;
}

static enum ary_exit restore(struct run *run, struct ary_dir *dir)
{
	enum ary_exit code = ary_restore_replay_open(run->config, dir, run->point, &run->backup);

	if (code == ARY_EXIT_OK)
		code = ary_local_open(run->config, ARY_LOCAL_RESTORE, &run->store);
	if (code == ARY_EXIT_OK)
		code = fill(run, dir);
	if (code == ARY_EXIT_OK && run->takeover != NULL)
		ary_restore_takeover_finish(run->takeover);
	code = ary_local_close(run->store, code);
	ary_restore_replay_close(&run->backup);
	if (code == ARY_EXIT_OK)
		ary_restore_replay_print(run->point, &run->report);
	return code;
}

/* Restores POINT, which is in FOLDER. */
static enum ary_exit restore_point(const struct ary_config *config,
				   const struct ary_backup_folder *folder,
				   const struct ary_restore_point *point)
{
	struct run run = {.config = config, .point = point};
	struct ary_restore_takeover takeover;

	if (!config->continues_backups)
		return restore(&run, folder->dir);
	enum ary_exit code = ary_restore_takeover_open(config, folder, point, &takeover);
	if (code != ARY_EXIT_OK)
		return code;
	run.takeover = &takeover;
	code = restore(&run, folder->dir);
	ary_restore_takeover_close(&takeover);
	return code;
}

/* Refuses POINT, the newest state in FOLDER, if the store that has taken FOLDER over began with
 * another state, and has no backup yet. Either state may be the wanted one. */
static enum ary_exit check_newest(const struct ary_backup_folder *folder,
				  const struct ary_restore_point *point)
{
	const struct ary_backup_note *note = &folder->note;

	if (!note->is_pending || note->seq == point->state.seq)
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_STORE,
			    "'restore --continue' went back to revision %" PRIu64
			    ", and that store has no backup yet; nothing was restored. For that "
			    "state, add --at %" PRIu64 ". For the later writes, restore %s/%s",
			    note->seq, note->seq, folder->path, point->file->name);
}

/* Restores the last state up to AT in FOLDER. If all are later, returns MISS without a message. */
static enum ary_exit restore_folder(const struct ary_config *config,
				    const struct ary_backup_folder *folder,
				    const struct ary_point_in_time *at)
{
	struct ary_restore_point point;

	if (folder->count == 0)
		return ary_complain(ARY_EXIT_STORE,
				    "%s has no backup; to restore a file with another name, give "
				    "that file",
				    folder->path);
	enum ary_exit code = ary_restore_point_choose(folder, at, &point);
	if (code == ARY_EXIT_OK && at == NULL && point.file != NULL)
		code = check_newest(folder, &point);
	if (code != ARY_EXIT_OK)
		return code;
	return point.file != NULL ? restore_point(config, folder, &point) : ARY_EXIT_MISS;
}

/* Restores the first shard of MANIFEST alone, as restore_folder does, and names the others. */
static enum ary_exit restore_first_shard(const struct ary_config *config,
					 const struct ary_backup_manifest *manifest,
					 const struct ary_point_in_time *at)
{
	struct ary_backup_folder folder;
	struct ary_error err;
	enum ary_exit code;

	if (ary_backup_shard_open(config, manifest->shards, false, &folder, &err) == ARY_OK) {
		code = restore_folder(config, &folder, at);
		ary_backup_folder_close(&folder);
	} else {
		code = ary_complain(ARY_EXIT_STORE, "%s", err.text);
	}
	if (code != ARY_EXIT_OK || manifest->count == 1)
		return code;
	ary_warn("only the first of these shards was restored; to restore all and repair "
		 "their routes, run 'aryavarth restore %s ID=URLS...'",
		 config->arguments[0]);
	for (size_t i = 0; i < manifest->count; i++)
		ary_backup_shard_show(&manifest->shards[i]);
	return code;
}

/* Restores from FOLDER, which OPTIONS have opened, and which may have the backups of shards. */
static enum ary_exit restore_any(const struct ary_config *config,
				 const struct ary_backup_folder *folder,
				 const struct ary_backup_folder_options *options,
				 const struct ary_point_in_time *at)
{
	struct ary_backup_manifest manifest = {.count = 0};
	struct ary_error err;
	enum ary_status status = options->only != NULL
					 ? ARY_NOT_FOUND
					 : ary_backup_manifest_read(folder->dir, &manifest, &err);
	enum ary_exit code = ARY_EXIT_MISS;

	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return ary_complain(ARY_EXIT_STORE,
				    "%s; nothing was restored. Restore the folders shard-* one by "
				    "one, and then run 'aryavarth places --repair'",
				    err.text);
	if (config->argument_count > 1 && status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE,
				    "%s has no " ARY_BACKUP_MANIFEST
				    ", so it is not a backup of all "
				    "shards; restore it with --server or --dir",
				    config->arguments[0]);
	if (status == ARY_OK && !ary_backup_series_ends_with(config, folder, &manifest))
		code = ary_complain(ARY_EXIT_STORE, "nothing was restored; " ARY_BACKUP_SERIES_HINT
						    ", or restore one file");
	else if (config->argument_count > 1)
		code = ary_restore_shards(config, folder->dir, &manifest, at);
	else if (status == ARY_OK)
		code = restore_first_shard(config, &manifest, at);
	/* Beside a manifest, the folder's own files are from before the store had shards. */
	if (code == ARY_EXIT_MISS && (status != ARY_OK || folder->count > 0))
		code = restore_folder(config, folder, at);
	ary_backup_manifest_release(&manifest);
	return code != ARY_EXIT_MISS
		       ? code
		       : ary_complain(ARY_EXIT_STORE,
				      "all backups are later than --at; nothing was restored");
}

/* Opens the folder of OPTIONS. If their `path` is a file, changes them so that they select that
 * file in its folder. PATH is the same string as their `path`, and may be changed. */
static enum ary_status open_folder(char *path, struct ary_backup_folder_options *options,
				   struct ary_backup_folder *out, struct ary_error *err)
{
	enum ary_status status = ary_backup_folder_open(options, out, err);
	char *slash = strrchr(path, '/');

	if (status == ARY_OK || err->os_errno != ENOTDIR)
		return status;
	options->only = slash != NULL ? slash + 1 : path;
	if (slash == NULL || slash == path)
		options->path = slash == NULL ? "." : "/";
	else
		*slash = '\0';
	return ary_backup_folder_open(options, out, err);
}

static enum ary_exit restore_from(const struct ary_config *config, char *path,
				  const struct ary_point_in_time *at)
{
	struct ary_backup_folder_options options = {
		.env = ary_env_posix(),
		.path = path,
		.lock = config->continues_backups ? ARY_BACKUP_LOCK_EXCLUSIVE
						  : ARY_BACKUP_LOCK_BY_USE,
		.wait_ms = config->timeout_ms,
	};
	struct ary_backup_folder folder;
	struct ary_error err;
	enum ary_status status = open_folder(path, &options, &folder, &err);

	if (status != ARY_OK && status != ARY_NOT_FOUND && status != ARY_LOCKED &&
	    config->continues_backups)
		return ary_restore_takeover_refuse(options.path, &err);
	if (status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	/* The backups are complete without the note. */
	if (options.only == NULL && ary_backup_note_read(&folder, &err) != ARY_OK)
		ary_warn("%s; the restore goes on without that file", err.text);
	enum ary_exit code = config->continues_backups ? ary_restore_takeover_check(&folder)
						       : ARY_EXIT_OK;
	if (code == ARY_EXIT_OK)
		code = restore_any(config, &folder, &options, at);
	ary_backup_folder_close(&folder);
	return code;
}

enum ary_exit ary_cmd_restore(const struct ary_config *config)
{
	bool has_at = *config->restore_at != '\0';
	struct ary_point_in_time at;
	struct ary_error err;
	uint64_t bytes;

	if (config->force && !config->merge)
		return ary_complain(ARY_EXIT_USAGE, "--force needs --merge");
	if (!ary_input_repeatable(config->arguments[0], &bytes))
		return ary_complain(
			ARY_EXIT_USAGE,
			"restore reads a backup more than once, so it needs a folder or "
			"a regular file, not standard input or a pipe; save the input "
			"to a file, or use 'aryavarth import'");
	if (has_at && ary_point_in_time_parse(ary_bytes_of(config->restore_at),
					      ary_wall_ms(ary_env_posix()), &at, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_USAGE, "--at %s", err.text);
	if (has_at && at.is_before)
		return ary_complain(ARY_EXIT_USAGE,
				    "a backup has only some revisions, so --at takes no '~' here; "
				    "give a time, or a revision before the change");
	char *path = ary_input_resolve(config->arguments[0]);
	enum ary_exit code = restore_from(config, path, has_at ? &at : NULL);
	free(path);
	return code;
}
