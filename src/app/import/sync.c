/* SPDX-License-Identifier: MIT */
#include "app/import/sync.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/client/change_stream.h"
#include "app/import/sync_diff.h"
#include "app/options/console.h"

enum ary_exit ary_sync_check_options(const struct ary_config *config)
{
	const size_t size = strlen(config->import_prefix);

	if (config->import_values && !(config->import_sync && config->import_dry_run))
		return ary_complain(ARY_EXIT_USAGE,
				    "--values needs --sync and --dry-run; to name a "
				    "column or field, use --value NAME");
	if (config->import_sync && config->import_if_absent)
		return ary_complain(ARY_EXIT_USAGE, "--sync and --if-absent exclude each other");
	if (config->import_sync && (size == 0 || config->import_prefix[size - 1] != '/'))
		return ary_complain(ARY_EXIT_USAGE,
				    "--sync deletes keys, so it needs a --prefix that ends with /");
	return ARY_EXIT_OK;
}

/* A file without keys is more often a failed download or template than a wish to delete all. */
static enum ary_exit check_files(const struct ary_import_files *files, bool is_partial)
{
	for (size_t i = 0; i < files->count; i++) {
		const uint64_t end = i + 1 < files->count ? files->all[i + 1].sets_before
							  : files->sets;

		if (end == files->all[i].sets_before)
			return ary_complain(
				ARY_EXIT_STORE,
				"%s has no keys, so --sync refuses it; to empty the "
				"prefix, use 'aryavarth rm --prefix'; nothing was applied",
				files->all[i].path);
	}
	if (is_partial)
		return ary_complain(ARY_EXIT_STORE,
				    "this backup is not complete, so --sync would delete the keys "
				    "that it lacks; nothing was applied");
	return ARY_EXIT_OK;
}

/* Refuses a prefix that the token cannot read whole. A list would silently leave keys out, but the
 * Mark of a change feed tells. */
static enum ary_status check_prefix(const struct ary_connection *remote, bool *spans_shards_out,
				    struct ary_error *err)
{
	const struct ary_config *config = remote->server.config;
	const struct ary_change_query query = {.prefix = ary_bytes_of(config->import_prefix),
					       .after = ARY_CHANGE_NOW};
	struct ary_change_stream changes;
	enum ary_status status = ary_change_stream_open_at(&remote->server, &changes, err);

	if (status != ARY_OK)
		return status;
	status = ary_change_stream_get(&changes, &query, NULL, NULL, err);
	if (status == ARY_OK && changes.mark.partial)
		status = ary_fail(err, ARY_DENIED,
				  "the token may read only a part of the prefix, and --sync needs "
				  "all of it");
	else if (status == ARY_OK && changes.mark.elsewhere && !config->on_server)
		status = ary_fail(err, ARY_DENIED,
				  "another shard owns keys of the prefix; use --server");
	*spans_shards_out = changes.mark.elsewhere;
	ary_change_stream_close(&changes);
	return status;
}

/* PLAN is NULL for a dry run. */
static enum ary_exit sync_with(struct ary_import_files *files, struct ary_connection *remote,
			       struct ary_sync_plan *plan, struct ary_sync_diff_counts *out)
{
	struct ary_error err;
	bool spans_shards;

	if (check_prefix(remote, &spans_shards, &err) != ARY_OK ||
	    ary_sync_diff_run(files, remote, plan, out, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was applied", err.text);
	return plan != NULL ? ary_sync_plan_apply(plan, remote, spans_shards) : ARY_EXIT_OK;
}

static enum ary_exit connect_and_sync(struct ary_import_files *files, struct ary_sync_plan *plan)
{
	struct ary_sync_diff_counts counts = {.sets = 0};
	struct ary_connection remote;
	enum ary_exit code = ary_connection_open(files->config,
						 plan != NULL ? ARY_LOCAL_CREATE : ARY_LOCAL_READ,
						 &remote);

	if (code != ARY_EXIT_OK)
		return code;
	code = sync_with(files, &remote, plan, &counts);
	ary_connection_close(&remote);
	code = ary_inner_server_stop(code);
	if (code == ARY_EXIT_OK && plan != NULL)
		printf("sets %" PRIu64 "\nremoves %" PRIu64 "\nunchanged %" PRIu64 "\n",
		       counts.sets, counts.removes, counts.unchanged);
	return code;
}

enum ary_exit ary_sync_run(struct ary_import_files *files, bool is_partial)
{
	struct ary_sync_plan plan;
	struct ary_error err;
	enum ary_exit code = check_files(files, is_partial);

	if (code != ARY_EXIT_OK)
		return code;
	if (files->config->import_dry_run)
		return connect_and_sync(files, NULL);
	if (ary_sync_plan_open(&plan, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was applied", err.text);
	code = connect_and_sync(files, &plan);
	ary_sync_plan_close(&plan);
	return code;
}
