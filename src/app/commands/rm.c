/* SPDX-License-Identifier: MIT */
/* The command rm. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/admin/report.h"
#include "app/client/connection.h"
#include "app/client/inner_server.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/options/console.h"
#include "app/options/key_arguments.h"
#include "log/placement_map.h"

struct removal {
	const struct ary_config *config;
	struct ary_connection remote;
	struct ary_change change; /* of the current key */
	bool has_deleted;
};

static void print_preview(struct ary_bytes key)
{
	ary_console_write(ary_bytes_of("would delete "));
	ary_console_show(key);
	ary_console_write(ary_bytes_of("\n"));
}

static bool note_seq(void *context, struct ary_bytes key, uint64_t seq)
{
	(void)key;
	*(uint64_t *)context = seq;
	return true;
}

/* Sets *SEQ_OUT to the revision of KEY, if KEY exists. */
static enum ary_exit fetch_seq(struct ary_connection *remote, struct ary_bytes key,
			       uint64_t *seq_out)
{
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: application/x-ndjson"},
	};
	struct ary_buf next = {.size = 0};
	struct ary_error err = {.status = ARY_OK};

	ary_connection_add(remote, "key", key);
	ary_connection_collect(remote, &request);
	enum ary_status status = ary_connection_request(remote, "/keys", &request, &err);
	if (status == ARY_OK)
		status = ary_report_read_page(ary_buf_view(&remote->page), note_seq, seq_out, &next,
					      &err);
	ary_buf_release(&next);
	return status == ARY_OK ? ARY_EXIT_OK : ary_connection_report(remote, "rm --dry-run", &err);
}

static enum ary_exit preview(struct removal *removal)
{
	const struct ary_change *change = &removal->change;
	uint64_t seq = 0;
	enum ary_exit code = ary_local_refuse_moved(ary_inner_server_store(), change->key);

	if (code == ARY_EXIT_OK)
		code = fetch_seq(&removal->remote, change->key, &seq);
	if (code != ARY_EXIT_OK)
		return code;
	if (change->has_if_seq && change->if_seq != seq)
		return ary_local_conflict(change->key, change->if_seq);
	if (seq == 0)
		return ary_console_miss("Key not found", change->key);
	print_preview(change->key);
	/* Standard output and standard error may be the same file. */
	return ary_console_flush() ? ARY_EXIT_OK : ARY_EXIT_STORE;
}

static enum ary_exit remove_key(struct ary_connection *remote, const struct ary_change *change)
{
	struct ary_transfer_request request = {.method = ARY_DELETE};
	struct ary_error err = {.status = ARY_OK};
	char condition[ARY_CONDITION_FIELD_BYTES];

	if (change->has_if_seq)
		request.fields[0] = ary_connection_condition(change->if_seq, condition);
	if (ary_connection_request_key(remote, change->key, &request, &err) == ARY_OK)
		return ARY_EXIT_OK;
	return ary_connection_report_change(remote, change, NULL, &err);
}

static bool is_repeated(const struct ary_config *config, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (strcmp(config->arguments[i], config->arguments[at]) == 0)
			return true;
	return false;
}

static enum ary_exit remove_each(struct removal *removal)
{
	const struct ary_config *config = removal->config;
	enum ary_exit worst = ARY_EXIT_OK;

	for (size_t i = 0; i < config->argument_count && worst <= ARY_EXIT_MISS; i++) {
		if (is_repeated(config, i))
			continue;
		removal->change.key = ary_bytes_of(config->arguments[i]);
		enum ary_exit code = config->rm_dry_run
					     ? preview(removal)
					     : remove_key(&removal->remote, &removal->change);
		removal->has_deleted |= code == ARY_EXIT_OK && !config->rm_dry_run;
		worst = code > worst ? code : worst;
	}
	if (worst > ARY_EXIT_MISS && config->argument_count > 1 && ary_console_good())
		ary_console_name("Stopped at this key", removal->change.key);
	/* ARY_EXIT_USAGE would say that nothing was done. */
	return worst == ARY_EXIT_USAGE && removal->has_deleted ? ARY_EXIT_STORE : worst;
}

/* Continues after a missing key, and stops at a failure. */
static enum ary_exit remove_keys(const struct ary_config *config)
{
	struct removal removal = {.config = config, .change.op = ARY_CHANGE_RM};

	if (config->argument_count > 1 && *config->if_match != '\0')
		return ary_complain(ARY_EXIT_USAGE, "--if-match takes one KEY");
	enum ary_exit code = ary_key_arguments_read(config, &removal.change);
	for (size_t i = 1; i < config->argument_count && code == ARY_EXIT_OK; i++)
		code = ary_key_arguments_check(config, ary_bytes_of(config->arguments[i]));
	if (code == ARY_EXIT_OK)
		code = ary_connection_open(config,
					   config->rm_dry_run ? ARY_LOCAL_READ : ARY_LOCAL_WRITE,
					   &removal.remote);
	if (code != ARY_EXIT_OK)
		return code;
	code = remove_each(&removal);
	ary_connection_close(&removal.remote);
	return code;
}

static bool preview_key(void *context, struct ary_bytes key, uint64_t seq)
{
	(void)context;
	(void)seq;
	/* A delete by prefix spares the placement map. */
	if (!ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		print_preview(key);
	return ary_console_good();
}

static enum ary_exit remove_prefix(const struct ary_config *config)
{
	uint64_t deleted = 0;
	enum ary_exit code;

	if (config->argument_count > 0 || *config->if_match != '\0')
		return ary_complain(ARY_EXIT_USAGE,
				    "--prefix and --all take neither a KEY nor --if-match");
	if (*config->prefix == '\0' && !config->all)
		return ary_complain(ARY_EXIT_USAGE,
				    "an empty prefix deletes all keys; to do that, add --all");
	code = ary_inner_server_start(config,
				      config->rm_dry_run ? ARY_LOCAL_READ : ARY_LOCAL_WRITE);
	if (code != ARY_EXIT_OK)
		return code;
	if (!config->on_server &&
	    !ary_local_owns(ary_inner_server_store(), ary_bytes_of(config->prefix)))
		return ary_complain(ARY_EXIT_STORE, "nothing was deleted, because other shards own "
						    "some of these keys; use --server");
	if (config->rm_dry_run)
		return ary_remote_list(config, preview_key, NULL, NULL);
	code = ary_inner_server_stop(ary_remote_remove_prefix(config, &deleted));
	if (code == ARY_EXIT_OK)
		printf("deleted %" PRIu64 "\n", deleted);
	return code;
}

enum ary_exit ary_cmd_rm(const struct ary_config *config)
{
	if (config->is_set[ARY_OPTION_prefix] || config->all)
		return remove_prefix(config);
	if (config->argument_count == 0)
		return ary_complain(ARY_EXIT_USAGE,
				    "rm: an argument is missing. Give a KEY, or --prefix PREFIX");
	return remove_keys(config);
}
