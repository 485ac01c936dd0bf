/* SPDX-License-Identifier: MIT */
/* The commands get and list. */
#include <inttypes.h>

#include "app/client/history_lines.h"
#include "app/client/inner_server.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/commands/list_values.h"
#include "app/commands/multiget.h"
#include "app/options/console.h"
#include "log/json_string.h"

enum ary_exit ary_cmd_get(const struct ary_config *config)
{
	struct ary_bytes key = ary_bytes_of(config->arguments[0]);
	struct ary_point_in_time when;

	if ((config->argument_count > 1 || config->get_json) &&
	    (*config->at != '\0' || config->versions))
		return ary_complain(ARY_EXIT_USAGE,
				    "--at and --versions take one key, and no --json");
	if (config->argument_count > 1 || config->get_json)
		return ary_multiget_print(config);
	if (*config->at != '\0' && config->versions)
		return ary_complain(ARY_EXIT_USAGE, "--at and --versions exclude each other");
	if (*config->at != '\0' && ary_history_lines_parse_at(config, &when) != ARY_EXIT_OK)
		return ARY_EXIT_USAGE;
	enum ary_exit code = ary_inner_server_start(config, ARY_LOCAL_READ);
	if (code == ARY_EXIT_OK && *config->at == '\0')
		code = ary_local_refuse_moved(ary_inner_server_store(), key);
	if (code != ARY_EXIT_OK)
		return code;
	return config->versions ? ary_remote_versions(config, key) : ary_remote_get(config, key);
}

struct listing {
	const struct ary_config *config;
	struct ary_buf line;
	bool is_incomplete;
};

static bool print_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct listing *listing = context;
	struct ary_buf *line = &listing->line;

	if (listing->config->values)
		return true;
	line->size = 0;
	if (!listing->config->json) {
		ary_console_write_key(key);
	} else if (ary_buf_printf(line, "{") && ary_json_string_append_member(line, "key", key) &&
		   ary_buf_printf(line, ",\"seq\":%" PRIu64 "}", seq)) {
		ary_console_write(ary_buf_view(line));
	} else {
		ary_warn("out of memory");
		listing->is_incomplete = true;
		return false;
	}
	ary_console_write(ary_bytes_of("\n"));
	return true;
}

static bool print_values(void *context, struct ary_bytes lines)
{
	struct listing *listing = context;

	if (listing->config->values && !ary_list_values_print(lines, listing->config->json))
		listing->is_incomplete = true;
	return ary_console_good();
}

enum ary_exit ary_cmd_list(const struct ary_config *config)
{
	struct listing listing = {.config = config};
	enum ary_exit code = ary_remote_list(config, print_key, print_values, &listing);

	ary_buf_release(&listing.line);
	if (ary_inner_server_store() != NULL)
		(void)ary_local_check_owner(ary_inner_server_store(), ary_bytes_of(config->prefix));
	return listing.is_incomplete ? ARY_EXIT_STORE : code;
}
