/* SPDX-License-Identifier: MIT */
#include "app/client/local.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/options/client_token.h"
#include "app/options/console.h"
#include "base/diag.h"
#include "change/restoring.h"
#include "env/latch.h"
#include "store/core/blank.h"
#include "store/placement/placement.h"

/* How long a full compaction waits until it can purge a deleted value. A Raft election or a running
 * download of that value can delay the purge. The wait is longer than an election, and than most
 * downloads. */
enum { PURGE_WAIT_MS = 5000 };

enum { PROGRESS_MS = 200 };

/* Far longer than an fsync takes on a disk that is merely busy. */
enum { HUNG_MS = 20000 };

void ary_local_options(const struct ary_config *config, struct ary_store_options *out)
{
	ary_store_options_default(out);
	out->path = config->dir;
	out->durability = config->durability;
	out->sync_interval_ms = config->sync_interval_ms;
	out->key_bytes_max = config->max_key_bytes;
	out->value_bytes_max = config->max_value_bytes;
	out->queue_bytes_max = config->queue_bytes_max;
	out->disk_reserve_bytes = config->disk_reserve_bytes;
	out->rotate_bytes = config->rotate_bytes;
	if (config->is_set[ARY_OPTION_rotate_bytes])
		out->segment_bytes_first = 0;
	out->compact_stale_bytes = config->compact_stale_bytes;
	out->compact_percent = config->compact_percent;
	out->purge_wait_ms = PURGE_WAIT_MS;
	out->hung_ms = HUNG_MS;
	out->compact_bytes_per_second = config->compact_bytes_per_second;
	out->tombstone_ms = config->tombstone_seconds * 1000;
	out->merge_bytes_max = config->merge_bytes_max;
	out->history_ms = config->history_seconds * 1000;
	out->history_max_ms = config->history_max_seconds * 1000;
	out->history_except = config->history_except;
	out->history_bytes_max = config->history_bytes_max;
	out->batch_bytes_max = config->batch_bytes_max;
	out->gather_us_max = config->gather_us_max;
	out->preallocate_bytes = config->preallocate_bytes;
	out->map_bytes_max = config->map_bytes_max;
	out->checkpoint_bytes_min = config->checkpoint_bytes_min;
}

static void show_replay(void *context, uint64_t done_bytes, uint64_t total_bytes)
{
	(void)context;
	ary_console_progress("reading the log", done_bytes, total_bytes);
}

/* Warns if the directory of a cluster node has uncommitted Raft entries. They may exist only on
 * this node, so they are not applied, and the command does not see them. */
static void warn_uncommitted(const struct ary_config *config, struct ary_store *store)
{
	struct ary_stats stats;

	ary_store_stats(store, &stats);
	if (stats.recovered_uncommitted > 0)
		ary_warn("the last writes in %s are left out (%" PRIu64
			 "): this node does not know whether its cluster has committed them; "
			 "use --server with the running cluster; if that is gone or was rolled "
			 "back, 'aryavarth salvage' makes a new store that has them",
			 config->dir, stats.recovered_uncommitted);
}

/* Whether the user has named no store, and the default directory has none. The user may have meant
 * a server, or the store in another folder. */
static bool may_surprise(const struct ary_config *config)
{
	char logs[ARY_OPTION_TEXT_BYTES];
	struct ary_dir *dir;
	enum ary_status status;

	if (config->is_set[ARY_OPTION_dir])
		return false;
	snprintf(logs, sizeof(logs), "%s/logs", config->dir);
	status = ary_dir_open(ary_env_posix(), logs, false, &dir, NULL);
	if (status == ARY_OK)
		ary_dir_close(dir);
	return status == ARY_NOT_FOUND;
}

/* A token shows that the user may have meant a server. */
static void warn_unused_token(const struct ary_config *config)
{
	const char *variable = ary_client_token_variable();

	if (variable != NULL && !config->is_set[ARY_OPTION_dir])
		ary_warn("using the directory %s, although %s is set; for a server, set "
			 "ARYAVARTH_SERVER or add --server; for this directory, add --dir",
			 config->dir, variable);
}

/* Refuses to read *STORE if it has the restore flag, and then closes it. A write only gets a
 * warning, because it may make room for the restore, or clear the flag. */
static enum ary_exit check_restored(enum ary_local_use use, struct ary_store **store)
{
	if (use == ARY_LOCAL_RESTORE || !ary_store_is_restoring(*store))
		return ARY_EXIT_OK;
	ary_warn(ARY_RESTORING_HINT);
	if (use != ARY_LOCAL_READ)
		return ARY_EXIT_OK;
	enum ary_exit code = ary_local_close(*store, ARY_EXIT_STORE);
	*store = NULL;
	return code;
}

enum ary_exit ary_local_open(const struct ary_config *config, enum ary_local_use use,
			     struct ary_store **out)
{
	struct ary_store_options options;
	struct ary_error err;

	*out = NULL;
	if (config->on_server)
		return ARY_EXIT_OK;
	warn_unused_token(config);
	ary_local_options(config, &options);
	options.create = use == ARY_LOCAL_CREATE || use == ARY_LOCAL_RESTORE;
	options.progress = show_replay;
	options.no_expiry_writes = use == ARY_LOCAL_READ;
	/* A command exits soon, so skip the scrub (the background verification of segments). */
	options.scrub = false;
	options.hung_ms = 0;
	if (use == ARY_LOCAL_READ || use == ARY_LOCAL_COMPACT)
		options.compact_stale_bytes = 0;
	bool tells_creation = options.create && may_surprise(config);
	switch (ary_store_open(&options, out, &err)) {
	case ARY_OK:
		if (tells_creation)
			ary_warn("created a new store in %s; --dir names another directory, and "
				 "--server a running server",
				 config->dir);
		warn_uncommitted(config, *out);
		return check_restored(use, out);
	case ARY_NOT_FOUND:
		/* With `create`, NOT_FOUND means that the parent directory is missing. */
		if (options.create)
			return ary_complain(ARY_EXIT_STORE, "%s", err.text);
		return ary_complain(ARY_EXIT_STORE,
				    "no store at %s; --dir names another directory, and --server a "
				    "running server",
				    config->dir);
	case ARY_LOCKED:
		return ary_complain(ARY_EXIT_STORE,
				    "%s; wait until it ends, or use --server URL if it is a server",
				    err.text);
	case ARY_CORRUPT:
		return ary_complain(ARY_EXIT_STORE, "%s; " ARY_SALVAGE_HINT, err.text);
	default:
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	}
}

enum ary_exit ary_local_close(struct ary_store *store, enum ary_exit code)
{
	struct ary_error err;

	if (store == NULL || ary_store_close(store, &err) == ARY_OK)
		return code;
	return ary_complain(ARY_EXIT_STORE, "%s", err.text);
}

bool ary_local_owns(struct ary_store *store, struct ary_bytes prefix)
{
	struct ary_placements *placements = ary_placements_hold(store);
	bool is_owner = ary_placements_are_local(placements, prefix);

	ary_placements_release(placements);
	return is_owner;
}

bool ary_local_check_owner(struct ary_store *store, struct ary_bytes prefix)
{
	bool is_owner = ary_local_owns(store, prefix);

	if (!is_owner)
		ary_warn(ARY_SHARD_WARNING);
	return is_owner;
}

enum ary_exit ary_local_refuse_moved(struct ary_store *store, struct ary_bytes key)
{
	if (store == NULL)
		return ARY_EXIT_OK;
	struct ary_placements *placements = ary_placements_hold(store);
	const struct ary_placement *placement = ary_placements_find(placements, key);
	enum ary_exit code = ARY_EXIT_OK;

	if (placement->at.size > 0)
		code = ary_complain(ARY_EXIT_STORE, "the key is owned by %s; use --server",
				    (const char *)placement->at.data);
	ary_placements_release(placements);
	return code;
}

enum ary_exit ary_local_conflict(struct ary_bytes key, uint64_t if_seq)
{
	return ary_console_miss(if_seq == 0 ? "Key exists" : "Revision does not match", key);
}

enum ary_exit ary_local_refused(const struct ary_error *err)
{
	bool is_usage_error = err->status == ARY_INVALID || err->status == ARY_TOO_LARGE;

	return ary_complain(is_usage_error ? ARY_EXIT_USAGE : ARY_EXIT_STORE, "%s", err->text);
}

static void compaction_done(struct ary_compaction_request *request)
{
	ary_latch_open(request->context);
}

static void show_compaction(struct ary_store *store)
{
	struct ary_compaction_report report;

	ary_store_compaction_report(store, &report);
	if (report.state == ARY_COMPACTION_RUNNING)
		ary_console_progress("compacting", report.scanned_bytes, report.selected_bytes);
}

void ary_local_compact_if_due(struct ary_store *store, const struct ary_config *config)
{
	struct ary_latch latch;
	struct ary_compaction_request request = {.done = compaction_done, .context = &latch};
	struct ary_stats stats;

	ary_store_compaction_report(store, &request.report);
	ary_store_stats(store, &stats);
	if (request.report.state != ARY_COMPACTION_RUNNING &&
	    (config->compact_stale_bytes == 0 || stats.stale_bytes < config->compact_stale_bytes))
		return;
	ary_latch_init(&latch);
	ary_store_compact(store, &request);
	while (!ary_latch_wait_ms(&latch, PROGRESS_MS))
		show_compaction(store);
	ary_latch_wait_and_release(&latch);
	ary_console_progress("compacting", request.report.selected_bytes,
			     request.report.selected_bytes);
	if (request.report.status != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "compaction_failed", &request.report.error);
}
