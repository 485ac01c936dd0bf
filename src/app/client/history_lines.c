/* SPDX-License-Identifier: MIT */
#include "app/client/history_lines.h"

#include "api/history/point_in_time.h"
#include "app/client/inner_server.h"
#include "app/options/console.h"

enum ary_exit ary_history_lines_parse_at(const struct ary_config *config,
					 struct ary_point_in_time *out)
{
	struct ary_error err;

	if (ary_point_in_time_parse(ary_bytes_of(config->at), ary_wall_ms(ary_env_posix()), out,
				    &err) == ARY_OK)
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_USAGE, "--at %s", err.text);
}

enum ary_exit ary_history_lines_read(const struct ary_config *config, bool is_undo,
				     ary_change_visit visit, void *context,
				     struct ary_change *mark_out)
{
	const struct ary_change_query query = {
		.prefix = ary_bytes_of(config->prefix),
		.history_param = is_undo ? "undo" : "at",
		.when = ary_bytes_of(config->at),
	};
	struct ary_point_in_time when;
	enum ary_exit code = ary_inner_server_start(config, ARY_LOCAL_READ);

	if (code == ARY_EXIT_OK)
		code = ary_history_lines_parse_at(config, &when);
	return code == ARY_EXIT_OK
		       ? ary_change_stream_read(config, &query, visit, context, mark_out)
		       : code;
}
