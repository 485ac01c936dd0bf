/* SPDX-License-Identifier: MIT */
#include "app/restore/replay.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/message/date.h"
#include "app/backup/source.h"
#include "app/client/cache_size.h"
#include "app/options/console.h"
#include "app/restore/shortfall.h"
#include "base/number.h"
#include "log/placement_map.h"
#include "store/cache/marker.h"

#define DOES_NOT_FIT "the backup does not fit on the disk: enlarge the volume"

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

static enum ary_status inspect(const struct ary_backup_source *source, uint64_t after,
			       struct target *target, struct ary_error *err)
{
	const struct ary_change_query query = {.after = after};
	enum ary_status status =
		ary_backup_source_read(source, &query, inspect_line, target, NULL, err);

	ary_buf_release(&target->scratch);
	return status;
}

/* Checks SOURCE as if it had no restore flag. */
static enum ary_status check_keys(const struct ary_backup_source *source, bool *is_empty_out,
				  struct ary_error *err)
{
	const struct ary_config *config = source->config;
	struct target target = {.has_keys = false};
	enum ary_status status = inspect(source, 0, &target, err);

	*is_empty_out = status == ARY_NOT_FOUND || (status == ARY_OK && !target.mark.elsewhere);
	/* Only a Mark shows whether the token is for all keys. */
	if (config->merge && target.has_keys) {
		target = (struct target){.has_keys = false};
		status = inspect(source, ARY_CHANGE_NOW, &target, err);
	}
	/* A shard whose restore was interrupted has no feed, but takes the restore again. */
	if (config->merge && (status == ARY_UNPLACED || target.has_keys))
		return ARY_OK;
	if (target.has_keys || status == ARY_UNPLACED)
		return ary_fail(err, ARY_CONFLICT,
				"the store has keys; restore into an empty store, or add --merge");
	/* NOT_FOUND: the server awaits data. It checks the token when the lines come. */
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	if (target.mark.partial)
		return ary_fail(
			err, ARY_DENIED,
			"the token is for some keys only, and a restore needs one for all keys");
	if (target.mark.elsewhere && !config->merge)
		return ary_fail(err, ARY_CONFLICT,
				"the store is a shard; restore into a new store, or add --merge");
	return ARY_OK;
}

enum ary_status ary_restore_replay_check(const struct ary_config *config, struct ary_store *store,
					 struct ary_restore_flag *flag_out, struct ary_error *err)
{
	const struct ary_backup_source source = {.config = config, .store = store};
	enum ary_status status = check_keys(&source, &flag_out->is_due, err);

	if (status == ARY_OK)
		return ary_restore_flag_read(flag_out, &source, err);
	struct ary_error ignored;
	bool is_repeated = status == ARY_CONFLICT &&
			   ary_restore_flag_read(flag_out, &source, &ignored) == ARY_OK &&
			   flag_out->is_set;
	return is_repeated ? ARY_OK : status;
}

void ary_restore_replay_warn_if_cache(const struct ary_config *config, struct ary_store *store)
{
	struct ary_endpoint server;
	struct ary_error err;

	if (store != NULL && ary_marker_is_set(store))
		ary_warn("%s is a cache and evicts keys once it is served, so it may not keep all "
			 "that are restored",
			 config->dir);
	if (store != NULL ||
	    ary_endpoint_open(config, config->server, config->timeout_ms, &server, &err) != ARY_OK)
		return;
	uint64_t cache_bytes = ary_cache_size_get(&server);
	if (cache_bytes > 0)
		ary_warn("%s is a cache of %" PRIu64 " bytes and evicts keys, so it may "
			 "not keep all that are restored",
			 server.url.base, cache_bytes);
	ary_endpoint_close(&server);
}

/* Whether the target of FAILURE may have keys that are not from its backup. */
static bool has_other_keys(const struct ary_restore_failure *failure)
{
	const struct ary_restore_flag *flag = &failure->replay->flag;

	return failure->target->config->merge &&
	       (!flag->is_set || ary_restore_flag_check(flag, failure->point, NULL) != ARY_OK);
}

static const char *describe_shortfall(struct ary_restore_failure *failure)
{
	const struct ary_restore_footprint_query query = {
		.lines = &failure->replay->lines,
		.sets = failure->replay->sets,
		.failed_line = failure->report->line,
		.seq = failure->point->state.seq,
	};
	struct ary_error err;
	uint64_t bytes;

	if (ary_restore_shortfall_estimate(failure->target, query, has_other_keys(failure), &bytes,
					   &err) != ARY_OK) {
		ary_warn("cannot tell how many bytes the disk lacks: %s", err.text);
		return DOES_NOT_FIT " or free space, and";
	}
	snprintf(failure->remedy, sizeof(failure->remedy),
		 DOES_NOT_FIT " by %" PRIu64 " bytes (%" PRIu64 " MiB) or free that much, and",
		 bytes, bytes >> 20);
	return failure->remedy;
}

const char *ary_restore_replay_remedy(struct ary_restore_failure *failure, const char *otherwise)
{
	enum ary_status status = failure->report->error.status;

	if (status == ARY_NO_SPACE)
		return describe_shortfall(failure);
	if (status == ARY_MEMORY_FULL)
		return "the backup's keys do not fit in memory: raise the limit, and";
	return otherwise;
}

/* ---- The lines ---- */

static enum ary_status note_line(void *context, const struct ary_change *line, uint64_t loose_bytes,
				 struct ary_bytes *quota_out, struct ary_error *err)
{
	(void)loose_bytes;
	(void)quota_out;
	return ary_restore_locks_note(context, line, err);
}

enum ary_exit ary_restore_replay_open(const struct ary_config *config, struct ary_dir *dir,
				      const struct ary_restore_point *point,
				      struct ary_restore_replay *out)
{
	struct ary_import_slice *slice = &out->lines;
	const struct ary_import_source lines = {.config = config, .slice = slice};
	struct ary_importer_options options = ary_import_options(&lines);
	struct ary_importer_report report = {.sets = 0};
	struct ary_error err;

	*out = (struct ary_restore_replay){.map_line = {.size = 0}};
	*slice = (struct ary_import_slice){
		.path = point->file->name,
		.offset = point->state.begin,
		.size = point->state.end - point->state.begin,
		.lines_before = point->state.lines_before,
		.edit_context = &out->locks,
	};
	if (ary_gzip_file_open(dir, slice->path, point->file->size, &slice->file, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	options.map_line = &out->map_line;
	options.admit = note_line;
	options.allows_context = &out->locks;
	enum ary_exit code = ary_import_check(&lines, &options, &report);
	out->sets = report.sets;
	if (out->locks.count > 0)
		slice->edit = ary_restore_locks_edit;
	return code;
}

void ary_restore_replay_close(struct ary_restore_replay *replay)
{
	(void)ary_file_close(replay->lines.file, NULL);
	ary_buf_release(&replay->map_line);
	ary_restore_locks_release(&replay->locks);
}

void ary_restore_replay_print(const struct ary_restore_point *point,
			      const struct ary_importer_report *report)
{
	char date[ARY_DATE_RFC3339_BYTES];

	ary_date_format_rfc3339(ary_min_u64(point->state.time_ms, ARY_DATE_MS_MAX), date);
	printf("file %s\n", point->file->name);
	printf("time %s\n", date);
	printf("seq %" PRIu64 "\n", point->state.seq);
	printf("sets %" PRIu64 "\n", report->sets);
	printf("removes %" PRIu64 "\n", report->removes);
}
