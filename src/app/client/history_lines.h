/* SPDX-License-Identifier: MIT */
/* The lines with which a store goes back to an earlier state, or those of that whole state, from a
 * server or from a directory. store/history/undo.h says which lines these are. */
#ifndef ARY_APP_CLIENT_HISTORY_LINES_H
#define ARY_APP_CLIENT_HISTORY_LINES_H

#include "app/client/change_stream.h"
#include "app/command.h"
#include "app/options/config.h"
#include "store/history/history.h"

/* Reads --at of CONFIG. If it is no moment, prints that and returns ARY_EXIT_USAGE. */
enum ary_exit ary_history_lines_parse_at(const struct ary_config *config,
					 struct ary_point_in_time *out);

/* Calls VISIT for each line about the keys that begin with CONFIG's `prefix`, and for the Mark
 * after them. The moment is `at` of CONFIG. IS_UNDO: only the lines that lead back to it. STORE is
 * that of CONFIG's directory; NULL: asks CONFIG's server. Prints errors, except one that made VISIT
 * return false. */
enum ary_exit ary_history_lines_read(const struct ary_config *config, struct ary_store *store,
				     bool is_undo, ary_change_visit visit, void *context);

#endif
