/* SPDX-License-Identifier: MIT */
/* The commands get and list. */
#include <inttypes.h>
#include <stdio.h>

#include "api/reply/reply.h"
#include "app/client/history_lines.h"
#include "app/client/inner_server.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/commands/multiget.h"
#include "app/options/console.h"
#include "base/base64.h"
#include "log/json_string.h"

/* Prints ITEM, which was parsed from LINE. */
static bool print_item(struct ary_bytes line, const struct ary_reply *item, bool as_json)
{
	struct ary_bytes base64 = ary_bytes_of(ary_reply_text(item, "key_b64", ""));
	struct ary_bytes key = ary_bytes_of(ary_reply_text(item, "key", ""));
	struct ary_buf decoded = {.size = 0};

	if (base64.size > 0 && ary_base64_decode(base64, &decoded) == ARY_OK)
		key = ary_buf_view(&decoded);
	bool is_whole = key.size > 0;
	if (!is_whole)
		ary_warn("out of memory");
	else if (as_json)
		is_whole = ary_multiget_print_item(key, line, item) == ARY_EXIT_OK;
	else
		ary_multiget_print_row(key, item);
	ary_buf_release(&decoded);
	return is_whole;
}

/* Prints the keys and values in LINES, a valid page. False: the output lacks a value. */
static bool print_page(struct ary_bytes lines, bool as_json)
{
	bool is_whole = true;

	while (lines.size > 0 && ary_console_good()) {
		struct ary_bytes line = ary_bytes_cut(lines, '\n', &lines);
		struct ary_reply item = ary_reply_parse(line);

		if (!ary_reply_has(&item, "next"))
			is_whole = print_item(line, &item, as_json) && is_whole;
		ary_reply_release(&item);
	}
	return is_whole;
}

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
	if (*config->at != '\0' &&
	    ary_history_lines_parse("--at", config->at, &when) != ARY_EXIT_OK)
		return ARY_EXIT_USAGE;
	enum ary_exit code = ary_inner_server_start(config, ARY_LOCAL_READ);
	if (code == ARY_EXIT_OK && *config->at == '\0')
		code = ary_local_refuse_moved(ary_inner_server_store(), key);
	/* No URL can name the empty key. In a directory, it has no versions, which is no miss. */
	if (code != ARY_EXIT_OK || (config->versions && key.size == 0 && !config->on_server))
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

	if (listing->config->values && !print_page(lines, listing->config->json))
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
