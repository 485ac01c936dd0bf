/* SPDX-License-Identifier: MIT */
#include "app/client/history_lines.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/history/point_in_time.h"
#include "api/message/date.h"
#include "app/client/inner_server.h"
#include "app/options/console.h"
#include "base/number.h"

enum ary_exit ary_history_lines_parse(const char *flag, const char *text,
				      struct ary_point_in_time *out)
{
	struct ary_error err;

	if (ary_point_in_time_parse(ary_bytes_of(text), ary_wall_ms(ary_env_posix()), out, &err) ==
	    ARY_OK)
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_USAGE, "%s %s", flag, err.text);
}

static struct ary_change_query make_query(const struct ary_config *config,
					  enum ary_history_lines_kind kind)
{
	struct ary_change_query query = {.prefix = ary_bytes_of(config->prefix),
					 .history_param = "at",
					 .when = ary_bytes_of(config->at)};

	if (kind == ARY_HISTORY_LINES_UNDO) {
		query.history_param = "undo";
		query.more = config->deleted ? "&deleted" : NULL;
		query.feature = config->deleted ? "undo --deleted" : NULL;
	} else if (kind == ARY_HISTORY_LINES_DIFF) {
		query.history_param = "diff";
		query.more = config->diff_values ? "&include=value" : NULL;
		query.feature = "diff";
	}
	return query;
}

enum ary_exit ary_history_lines_read(const struct ary_config *config,
				     enum ary_history_lines_kind kind, ary_change_visit visit,
				     void *context, struct ary_change *mark_out)
{
	const struct ary_change_query query = make_query(config, kind);
	struct ary_point_in_time when;
	enum ary_exit code = ary_inner_server_start(config, ARY_LOCAL_READ);

	if (code == ARY_EXIT_OK)
		code = ary_history_lines_parse("--at", config->at, &when);
	return code == ARY_EXIT_OK
		       ? ary_change_stream_read(config, &query, visit, context, mark_out)
		       : code;
}

enum ary_status ary_history_lines_read_shard(struct ary_shard_client *shard,
					     const struct ary_history_lines_pass *pass,
					     struct ary_change *mark_out, struct ary_error *err)
{
	struct ary_change_query query = make_query(shard->server.config, pass->kind);
	uint64_t now_ms = ary_wall_ms(ary_env_posix()), time_ms;
	char age[ARY_U64_DIGITS_MAX + sizeof("ms")];
	struct ary_change_stream changes;
	enum ary_status status = ary_change_stream_open_at(&shard->server, &changes, err);

	if (status != ARY_OK)
		return status;
	/* An age grows while earlier shards are read, so that all go back to the same moment. */
	(void)snprintf(age, sizeof(age), "%" PRIu64 "ms",
		       now_ms - ary_min_u64(now_ms, pass->time_ms));
	if (!ary_date_parse_rfc3339(query.when, &time_ms))
		query.when = ary_bytes_of(age);
	status = ary_change_stream_get(&changes, &query, pass->visit, pass->context, err);
	if (status == ARY_OK && mark_out != NULL)
		*mark_out = changes.mark;
	if (status == ARY_OK && changes.mark.partial && !ary_change_stream_warn_excepted(&changes))
		ary_warn("%.100s: the token may write only some of the keys",
			 ary_shard_name(shard));
	ary_change_stream_close(&changes);
	return status == ARY_OK ? ary_shard_check_unmoved(shard, err) : status;
}
