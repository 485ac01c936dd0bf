/* SPDX-License-Identifier: MIT */
/* The client folder reaches a store through the REST API, with a blocking libcurl client: that of a
 * server, or for a directory that of inner_server.h. Only the commands that work on whole stores
 * open a directory themselves (local.h). Large values and change feeds are streamed, so memory
 * stays bounded. A transfer never resends a write by itself: a lost reply is reported as an unknown
 * outcome (transfer.h).
 *
 * This header runs the data commands on CONFIG's store. Its functions print errors to standard
 * error; callers only pass the exit code on. */
#ifndef ARY_APP_CLIENT_REMOTE_H
#define ARY_APP_CLIENT_REMOTE_H

#include "app/command.h"
#include "app/options/config.h"
#include "store/store.h"

/* Streams the value of KEY to standard output; with --at, the value at that point in time. Appends
 * a newline only if standard output is a terminal. */
enum ary_exit ary_remote_get(const struct ary_config *config, struct ary_bytes key);

/* Writes a line to standard output for each change of KEY, the newest first. */
enum ary_exit ary_remote_versions(const struct ary_config *config, struct ary_bytes key);

/* Reads the keys in CONFIG's `arguments` as one snapshot. Sets *OUT, which the caller then owns, to
 * the reply: a page of keys as JSON lines, with attributes, and with values if WITH_VALUE. */
enum ary_exit ary_remote_multiget(const struct ary_config *config, bool with_value,
				  struct ary_buf *out);

/* Deletes the keys that begin with CONFIG's `prefix`, in all shards. Sets *DELETED_OUT to their
 * number. */
enum ary_exit ary_remote_remove_prefix(const struct ary_config *config, uint64_t *deleted_out);

/* Starts a compaction, or joins the running one, and waits without a timeout until it ends. Sets
 * *OUT to the compaction's report, and *HISTORY_BYTES_OUT to the size of the history after it, if
 * the server tells that. */
enum ary_exit ary_remote_compact(const struct ary_config *config, struct ary_compaction_report *out,
				 uint64_t *history_bytes_out);

/* Calls VISIT for each key that begins with CONFIG's `prefix`, for at most `limit` keys. Calls
 * END_PAGE, which may be NULL, after each page, with its JSON LINES. With --values, the lines have
 * the values. Either function may return false to end the listing. */
enum ary_exit ary_remote_list(const struct ary_config *config, ary_store_visit visit,
			      bool (*end_page)(void *context, struct ary_bytes lines),
			      void *context);

/* Sets *OUT to the server's statistics, and TEXT_OUT to the JSON of the reply. TEXT_OUT must be
 * empty; the caller owns it afterwards. */
enum ary_exit ary_remote_stats(const struct ary_config *config, struct ary_stats *out,
			       struct ary_buf *text_out);

#endif
