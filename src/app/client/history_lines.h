/* SPDX-License-Identifier: MIT */
/* Reads history as the lines of GET /changes: the whole state at a point in time, the lines that
 * undo all changes since, or the diff to now. store/history/undo.h describes the lines. */
#ifndef ARY_APP_CLIENT_HISTORY_LINES_H
#define ARY_APP_CLIENT_HISTORY_LINES_H

#include "app/client/change_stream.h"
#include "app/client/shard.h"
#include "app/command.h"
#include "app/options/config.h"
#include "store/history/history.h"

enum ary_history_lines_kind {
	ARY_HISTORY_LINES_STATE,
	ARY_HISTORY_LINES_UNDO, /* follows --deleted */
	ARY_HISTORY_LINES_DIFF, /* follows --values */
};

/* Parses TEXT, the value of the option FLAG, into OUT. If it is not a point in time, prints an
 * error and returns ARY_EXIT_USAGE. */
enum ary_exit ary_history_lines_parse(const char *flag, const char *text,
				      struct ary_point_in_time *out);

/* Calls VISIT for each line of KIND about a key under CONFIG's --prefix, for its --at, and then for
 * the final Mark line. The rest is as for ary_change_stream_read. */
enum ary_exit ary_history_lines_read(const struct ary_config *config,
				     enum ary_history_lines_kind kind, ary_change_visit visit,
				     void *context, struct ary_change *mark_out);

/* What a command reads from each of several shards. */
struct ary_history_lines_pass {
	enum ary_history_lines_kind kind;
	uint64_t time_ms; /* of --at, which is no revision */
	ary_change_visit visit;
	void *context;
};

/* As ary_history_lines_read, for SHARD, but only returns an error. Fails like ary_change_stream_get
 * and ary_shard_check_unmoved. */
ARY_MUST_CHECK enum ary_status ary_history_lines_read_shard(
	struct ary_shard_client *shard, const struct ary_history_lines_pass *pass,
	struct ary_change *mark_out, struct ary_error *err);

#endif
