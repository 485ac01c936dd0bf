/* SPDX-License-Identifier: MIT */
/* Reads history as change lines: either the lines that undo all changes since a point in time, or
 * the whole state at that time. store/history/undo.h describes the lines. */
#ifndef ARY_APP_CLIENT_HISTORY_LINES_H
#define ARY_APP_CLIENT_HISTORY_LINES_H

#include "app/client/change_stream.h"
#include "app/command.h"
#include "app/options/config.h"
#include "store/history/history.h"

/* Parses CONFIG's --at into OUT. If it is not a point in time, prints an error and returns
 * ARY_EXIT_USAGE. */
enum ary_exit ary_history_lines_parse_at(const struct ary_config *config,
					 struct ary_point_in_time *out);

/* Calls VISIT for each line about a key under CONFIG's --prefix, and then for the final Mark line.
 * With IS_UNDO, the lines undo the changes since --at; otherwise they are the whole state at that
 * time. The rest is as for ary_change_stream_read. */
enum ary_exit ary_history_lines_read(const struct ary_config *config, bool is_undo,
				     ary_change_visit visit, void *context,
				     struct ary_change *mark_out);

#endif
