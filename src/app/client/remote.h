/* SPDX-License-Identifier: MIT */
/* The data commands on the server of a config, as local.h has them for a directory.
 *
 * These functions print errors to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_CLIENT_REMOTE_H
#define ARY_APP_CLIENT_REMOTE_H

#include "app/command.h"
#include "app/options/config.h"
#include "store/store.h"

/* Writes the value of KEY, or the one that it had `at` CONFIG's moment, to standard output as it
 * arrives. Adds nothing, except a newline if
 * standard output is a terminal. */
enum ary_exit ary_remote_get(const struct ary_config *config, struct ary_bytes key);

/* Writes a line to standard output for each change of KEY, the newest first. */
enum ary_exit ary_remote_versions(const struct ary_config *config, struct ary_bytes key);

/* Carries out WRITE on the server. Uses its op, key, value, type, `ttl_ms`, and `if_none_match`
 * if that is ARY_MATCH_ANY. IS_STREAMED: standard input has the rest of the value, which is sent
 * as it is read. */
enum ary_exit ary_remote_write(const struct ary_config *config, const struct ary_write *write,
			       bool is_streamed);

/* Compacts, or joins the compaction that is running, and waits until it ends, however long that
 * takes. *OUT is set to what the compaction did. */
enum ary_exit ary_remote_compact(const struct ary_config *config,
				 struct ary_compaction_report *out);

/* Calls VISIT for each key that begins with CONFIG's `prefix`, for at most `limit` keys, and
 * END_PAGE after each page. Either function may return false to end the listing. */
enum ary_exit ary_remote_list(const struct ary_config *config, ary_store_visit visit,
			      bool (*end_page)(void *context), void *context);

/* Sets *OUT to the server's figures, and TEXT_OUT to the JSON that contained them. TEXT_OUT is
 * empty before and owned after. */
enum ary_exit ary_remote_stats(const struct ary_config *config, struct ary_stats *out,
			       struct ary_buf *text_out);

#endif
