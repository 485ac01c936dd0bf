/* SPDX-License-Identifier: MIT */
/* The command undo. It first spools all undo lines (the writes that restore the old state) to a
 * temporary file, and applies them only if they are complete. In a store with shards, it does so
 * for each shard that owns keys with the prefix.
 *
 * The store may drop its history to make room for these very writes. The file is then the only copy
 * of the old values. So it is synced before the first write, and removed only after the last. */
#include <inttypes.h>
#include <stdio.h>

#include "api/message/date.h"
#include "app/client/history_lines.h"
#include "app/client/inner_server.h"
#include "app/command.h"
#include "app/import/import.h"
#include "app/options/console.h"
#include "app/shards/fan_out.h"
#include "base/number.h"
#include "change/feed_line.h"
#include "env/input.h"

struct undo {
	struct ary_temp_file lines;
	struct ary_buf path;	/* of `lines`, with a NUL; empty until the plan is complete */
	struct ary_error err;	/* error in writing `lines` */
	struct ary_change mark; /* ends the lines; `seq` is the store's revision before the undo */
};

static bool print_line(void *context, struct ary_bytes line)
{
	(void)context;
	if (!ary_feed_line_is(line, "Mark"))
		ary_console_write(line);
	return ary_console_good();
}

static bool save_line(void *context, struct ary_bytes line)
{
	struct undo *undo = context;

	return ary_temp_file_append(&undo->lines, line, &undo->err) == ARY_OK;
}

static enum ary_status complete_plan(struct undo *undo, struct ary_error *err)
{
	return ary_temp_file_complete(&undo->lines, "-undo.jsonl", &undo->path, err);
}

/* Closes the plan's file, if it is open. Keeps and names a complete plan, unless IS_APPLIED. */
static void close_plan(struct undo *undo, bool is_applied)
{
	if (!is_applied && undo->path.size > 0) {
		ary_temp_file_keep(&undo->lines);
		ary_warn("the undo plan is kept in %s; to finish the undo, pass that file to "
			 "'aryavarth import'",
			 (const char *)undo->path.data);
	}
	ary_temp_file_close(&undo->lines);
	ary_buf_release(&undo->path);
}

/* Returns how the command that reverses an undo differs from it, up to the point in time. */
static const char *way_back(const struct ary_config *config)
{
	return config->deleted ? "run the same command without --deleted, and with --at "
			       : "run the same command with --at ";
}

/* Warns of an explicitly empty --prefix, which often comes from an unset variable. AT is the point
 * in time before the undo; NULL for a dry run. */
static void warn_of_empty_prefix(const struct ary_config *config, const char *at)
{
	if (config->is_set[ARY_OPTION_prefix] && *config->prefix == '\0')
		ary_warn("--prefix is empty, so this undo covers all keys%s%s%s",
			 at != NULL ? "; to reverse it, " : "", at != NULL ? way_back(config) : "",
			 at != NULL ? at : "");
}

/* Tells the user how to go back to AT, but only if standard error is a terminal. */
static void print_way_back(const struct ary_config *config, const char *at)
{
	if (!ary_is_terminal(2))
		return;
	(void)fflush(stdout);
	ary_warn("to undo this, %s%s", way_back(config), at);
}

static void print_revert_hint(const struct ary_config *config, const struct undo *undo)
{
	char at[ARY_U64_DIGITS_MAX + 1];

	(void)snprintf(at, sizeof(at), "%" PRIu64, undo->mark.seq);
	if (undo->mark.seq > 0)
		print_way_back(config, at);
}

static void print_counts(const struct ary_importer_report *report)
{
	printf("sets %" PRIu64 "\n", report->sets);
	printf("removes %" PRIu64 "\n", report->removes);
	printf("conflicts %" PRIu64 "\n", report->conflicts);
}

static enum ary_exit apply_undo(const struct ary_config *config, struct undo *undo)
{
	const struct ary_import_source lines = {.config = config, .lines = &undo->lines};
	struct ary_importer_report report;
	char before[ARY_U64_DIGITS_MAX + 1];
	enum ary_exit code = ary_history_lines_read(config, ARY_HISTORY_LINES_UNDO, save_line, undo,
						    &undo->mark);

	if (undo->err.status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", undo->err.text);
	if (code != ARY_EXIT_OK)
		return code;
	if (complete_plan(undo, &undo->err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", undo->err.text);
	(void)snprintf(before, sizeof(before), "%" PRIu64, undo->mark.seq);
	warn_of_empty_prefix(config, before);
	code = ary_import_lines(&lines, ary_inner_server_store(), &report);
	if (code != ARY_EXIT_OK) {
		/* Some lines may have been applied. */
		print_revert_hint(config, undo);
		return code;
	}
	print_counts(&report);
	if (report.sets + report.removes > report.conflicts)
		print_revert_hint(config, undo);
	return ARY_EXIT_OK;
}

static enum ary_exit run(const struct ary_config *config, struct undo *undo)
{
	if (config->dry_run)
		return ary_history_lines_read(config, ARY_HISTORY_LINES_UNDO, print_line, undo,
					      &undo->mark);
	if (ary_temp_file_open_named(&undo->lines, &undo->err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", undo->err.text);
	undo->err.status = ARY_OK;
	return apply_undo(config, undo);
}

/* ---- A store with shards ---- */

struct sharded {
	struct ary_fan_out owners;
	uint64_t time_ms; /* of --at */
	struct ary_importer_report sum;
	struct undo undo; /* of the last shard */
};

/* Calls VISIT for each undo line of SHARD. */
static enum ary_status read_shard(struct sharded *sharded, struct ary_shard_client *shard,
				  ary_change_visit visit, struct ary_error *err)
{
	const struct ary_history_lines_pass pass = {.kind = ARY_HISTORY_LINES_UNDO,
						    .time_ms = sharded->time_ms,
						    .visit = visit,
						    .context = &sharded->undo};
	enum ary_status status =
		ary_history_lines_read_shard(shard, &pass, &sharded->undo.mark, err);

	if (status == ARY_CANCELLED)
		*err = sharded->undo.err;
	return status;
}

/* Reads and applies the undo lines of SHARD. REPORT gets their counts, or the error. */
static enum ary_status apply_shard(struct sharded *sharded, struct ary_shard_client *shard,
				   struct ary_importer_report *report)
{
	struct undo *undo = &sharded->undo;
	const struct ary_import_source lines = {.config = sharded->owners.topology.config,
						.lines = &undo->lines};
	enum ary_status status = ary_temp_file_open_named(&undo->lines, &report->error);

	if (status != ARY_OK)
		return status;
	status = read_shard(sharded, shard, save_line, &report->error);
	if (status == ARY_OK)
		status = complete_plan(undo, &report->error);
	if (status == ARY_OK)
		status = ary_import_send(&lines, &shard->server, report);
	return status;
}

/* Undoes the changes of SHARD, or prints its undo lines. Returns false after a failure. */
static bool run_shard(struct sharded *sharded, struct ary_shard_client *shard)
{
	struct ary_importer_report report = {.lines = 0};
	bool is_dry = sharded->owners.topology.config->dry_run;
	enum ary_status status = is_dry ? read_shard(sharded, shard, print_line, &report.error)
					: apply_shard(sharded, shard, &report);

	if (status != ARY_OK && ary_console_good())
		ary_warn("%s", report.error.text);
	close_plan(&sharded->undo, status == ARY_OK);
	if (status != ARY_OK && !is_dry)
		printf("shard %s failed\n", ary_shard_name(shard));
	if (status != ARY_OK || is_dry)
		return status == ARY_OK;
	printf("shard %s sets %" PRIu64 " removes %" PRIu64 " conflicts %" PRIu64 "\n",
	       ary_shard_name(shard), report.sets, report.removes, report.conflicts);
	sharded->sum.sets += report.sets;
	sharded->sum.removes += report.removes;
	sharded->sum.conflicts += report.conflicts;
	return true;
}

static enum ary_exit run_owners(struct sharded *sharded)
{
	const struct ary_fan_out *owners = &sharded->owners;
	const struct ary_topology *topology = &owners->topology;
	const struct ary_importer_report *sum = &sharded->sum;
	bool is_done = !owners->lacks_owner;
	char begun[ARY_DATE_RFC3339_BYTES];

	ary_date_format_rfc3339(ary_wall_ms(ary_env_posix()), begun);
	if (!topology->config->dry_run)
		warn_of_empty_prefix(topology->config, begun);
	for (size_t i = 0; i < owners->count; i++)
		if (!run_shard(sharded, owners->shards[i]))
			is_done = false;
	if (topology->config->dry_run)
		return is_done ? ARY_EXIT_OK : ARY_EXIT_MISS;
	if (is_done)
		print_counts(sum);
	if (!is_done || sum->sets + sum->removes > sum->conflicts) {
		if (owners->count + owners->lacks_owner > 1)
			print_way_back(topology->config, begun);
		else
			print_revert_hint(topology->config, &sharded->undo);
	}
	return is_done ? ARY_EXIT_OK : ARY_EXIT_MISS;
}

static enum ary_exit run_shards(const struct ary_config *config, uint64_t time_ms)
{
	struct sharded sharded = {.time_ms = time_ms};
	enum ary_exit code = ary_fan_out_open(config, &sharded.owners);

	if (code != ARY_EXIT_STORE)
		code = run_owners(&sharded);
	ary_fan_out_close(&sharded.owners);
	return code;
}

enum ary_exit ary_cmd_undo(const struct ary_config *config)
{
	struct undo undo = {.mark.seq = 0};
	struct ary_point_in_time when;
	enum ary_exit code;

	if (*config->at == '\0')
		return ary_complain(ARY_EXIT_USAGE,
				    "undo needs --at, such as --at 2h; 'aryavarth log' lists the "
				    "changes, and --at 42~ is just before revision 42");
	code = ary_history_lines_parse("--at", config->at, &when);
	if (code != ARY_EXIT_OK)
		return code;
	if (config->dry_run)
		warn_of_empty_prefix(config, NULL);
	/* Each shard counts its own revisions, so a revision is for one shard. */
	if (!when.is_seq && ary_fan_out_is_needed(config, ary_bytes_of(config->prefix)))
		return run_shards(config, when.number);
	code = ary_inner_server_start(config, config->dry_run ? ARY_LOCAL_READ : ARY_LOCAL_WRITE);
	if (code == ARY_EXIT_OK)
		code = ary_inner_server_stop(run(config, &undo));
	close_plan(&undo, code == ARY_EXIT_OK);
	return ary_fan_out_judge(config, code, !when.is_seq && undo.mark.elsewhere);
}
