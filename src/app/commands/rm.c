/* SPDX-License-Identifier: MIT */
/* The command rm. */
#include <inttypes.h>
#include <stdio.h>

#include "app/client/inner_server.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/commands/rm_keys.h"
#include "app/options/console.h"
#include "log/placement_map.h"

static bool preview_key(void *context, struct ary_bytes key, uint64_t seq)
{
	(void)context;
	(void)seq;
	/* A delete by prefix spares the placement map. */
	if (!ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		ary_rm_keys_preview(key);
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
	return ary_rm_keys(config);
}
