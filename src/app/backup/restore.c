/* SPDX-License-Identifier: MIT */
/* The command restore. It chooses a state, verifies its lines, checks the target store, and only
 * then imports the lines. */
#include "app/command.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/history/point_in_time.h"
#include "api/message/date.h"
#include "app/backup/choice.h"
#include "app/backup/source.h"
#include "app/client/cache_size.h"
#include "app/client/local.h"
#include "app/commands/import.h"
#include "app/options/console.h"
#include "base/number.h"
#include "env/input.h"
#include "log/placement_map.h"

/* ---- The target ---- */

/* What the target's own change feed says of it. */
struct target {
	bool has_keys;
	struct ary_change mark;
	struct ary_buf scratch;
};

/* Reads the feed up to the first key. The placement map alone makes no store non-empty. */
static bool inspect_line(void *context, struct ary_bytes line)
{
	struct target *target = context;
	struct ary_change change;

	/* A line that this version cannot decode is data, too. */
	if (ary_change_decode(line, &target->scratch, &change, NULL) != ARY_OK)
		target->has_keys = true;
	else if (change.op == ARY_CHANGE_MARK)
		target->mark = change;
	else if (change.op == ARY_CHANGE_SET && !ary_placement_is_map(change.key, change.value))
		target->has_keys = change.attributes.expires_ms == 0 ||
				   change.attributes.expires_ms > ary_wall_ms(ary_env_posix());
	return !target->has_keys;
}

/* Refuses a target that must not get STATE, or that would take only some of its lines. */
static enum ary_exit check_target(const struct ary_config *config, struct ary_store *store,
				  const struct ary_backup_state *state)
{
	const struct ary_change_query query = {.after = config->merge ? ARY_CHANGE_NOW : 0};
	struct ary_backup_source source = {.config = config, .store = store};
	struct target target = {.has_keys = false};
	const char *reason = NULL;
	struct ary_error err;
	enum ary_status status =
		ary_backup_source_read(&source, &query, inspect_line, &target, &err);

	ary_buf_release(&target.scratch);
	/* A shard whose restore was interrupted has no feed, but takes the restore again. */
	if (config->merge && (status == ARY_UNPLACED || target.has_keys))
		return ARY_EXIT_OK;
	if (target.has_keys || status == ARY_UNPLACED)
		reason = "the store has keys; restore into an empty store, or add --merge";
	else if (status != ARY_OK)
		reason = err.text;
	else if (target.mark.partial)
		reason = "the token is for some keys only, and a restore needs one for all keys";
	else if (target.mark.elsewhere && !config->merge)
		reason = "the store is a shard; restore into a new store, or add --merge";
	else if (source.is_cluster &&
		 (state->seq > target.mark.seq || (state->is_of_shard && !target.mark.elsewhere)))
		reason = "a running cluster cannot take the backup of another store; restore with "
			 "--dir into a new directory, and start the cluster from that directory";
	return reason == NULL ? ARY_EXIT_OK
			      : ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", reason);
}

static void warn_if_cache(const struct ary_config *config)
{
	struct ary_endpoint server;
	struct ary_error err;

	if (!config->on_server ||
	    ary_endpoint_open(config, config->server, config->timeout_ms, &server, &err) != ARY_OK)
		return;
	uint64_t cache_bytes = ary_cache_size_get(&server);
	if (cache_bytes > 0)
		(void)ary_complain(ARY_EXIT_OK,
				   "%s is a cache of %" PRIu64 " bytes and evicts keys, so it may "
				   "not keep all that are restored",
				   server.url.base, cache_bytes);
	ary_endpoint_close(&server);
}

/* ---- The restore ---- */

static void print_summary(const struct ary_backup_choice *choice,
			  const struct ary_importer_report *report)
{
	char date[ARY_DATE_RFC3339_BYTES];

	ary_date_format_rfc3339(ary_min_u64(choice->state.time_ms, ARY_DATE_MS_MAX), date);
	printf("file %s\n", choice->file->name);
	printf("time %s\n", date);
	printf("seq %" PRIu64 "\n", choice->state.seq);
	printf("sets %" PRIu64 "\n", report->sets);
	printf("removes %" PRIu64 "\n", report->removes);
}

/* Says what to do after a restore that has applied some lines, and then failed with STATUS. */
static const char *advise(const struct ary_config *config, enum ary_status status)
{
	switch (status) {
	case ARY_DENIED:
	case ARY_CONFLICT:
	case ARY_TOO_LARGE:
	case ARY_INVALID:
	case ARY_UNSUPPORTED:
		return "the store will refuse it again until the cause is removed";
	default:
		return config->merge ? "to finish it, run the same command again"
				     : "to finish it, run the same command with --merge";
	}
}

static enum ary_exit apply(const struct ary_import_source *lines, struct ary_store *store,
			   struct ary_importer_report *report)
{
	warn_if_cache(lines->config);
	enum ary_exit code = ary_import_lines(lines, store, report);
	if (code != ARY_EXIT_OK && report->applied == 0)
		return code;
	if (code != ARY_EXIT_OK)
		return ary_complain(code, "the restore is incomplete; %s",
				    advise(lines->config, report->error.status));
	if (report->is_of_shard)
		ary_import_warn_shard(lines->config, store);
	return ARY_EXIT_OK;
}

static enum ary_exit restore(const struct ary_config *config, struct ary_dir *dir,
			     const struct ary_backup_choice *choice)
{
	const struct ary_backup_state *state = &choice->state;
	struct ary_import_slice slice = {
		.path = choice->file->name,
		.offset = state->begin,
		.size = state->end - state->begin,
		.lines_before = state->lines_before,
	};
	const struct ary_import_source lines = {.config = config, .slice = &slice};
	struct ary_importer_report report = {.lines = 0};
	struct ary_store *store = NULL;
	struct ary_error err;

	if (ary_file_open(dir, slice.path, ARY_OPEN_READ, &slice.file, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	enum ary_exit code = ary_import_check(&lines);
	if (code == ARY_EXIT_OK)
		code = ary_local_open(config, ARY_LOCAL_CREATE, &store);
	if (code == ARY_EXIT_OK)
		code = check_target(config, store, state);
	if (code == ARY_EXIT_OK)
		code = apply(&lines, store, &report);
	code = ary_local_close(store, code);
	(void)ary_file_close(slice.file, NULL);
	if (code == ARY_EXIT_OK)
		print_summary(choice, &report);
	return code;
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
		.wait_ms = config->timeout_ms,
	};
	struct ary_backup_choice choice = {.file = NULL};
	struct ary_backup_folder folder;
	struct ary_error err;
	enum ary_exit code;

	if (open_folder(path, &options, &folder, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	if (folder.count == 0)
		code = ary_complain(ARY_EXIT_STORE,
				    "%s has no backup; to restore a file with another name, give "
				    "that file",
				    config->arguments[0]);
	else
		code = ary_backup_choice_make(&folder, options.path, at, &choice);
	if (choice.file != NULL)
		code = restore(config, folder.dir, &choice);
	ary_backup_folder_close(&folder);
	return code;
}

enum ary_exit ary_cmd_restore(const struct ary_config *config)
{
	bool has_at = *config->restore_at != '\0';
	struct ary_point_in_time at;
	struct ary_error err;
	uint64_t bytes;

	if (!ary_input_repeatable(config->arguments[0], &bytes))
		return ary_complain(
			ARY_EXIT_USAGE,
			"restore reads a backup more than once, so it needs a folder or "
			"a regular file, not standard input or a pipe; save the input "
			"to a file, or use 'aryavarth import'");
	if (has_at && ary_point_in_time_parse(ary_bytes_of(config->restore_at),
					      ary_wall_ms(ary_env_posix()), &at, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_USAGE, "--at %s", err.text);
	char *path = ary_input_resolve(config->arguments[0]);
	enum ary_exit code = restore_from(config, path, has_at ? &at : NULL);
	free(path);
	return code;
}
