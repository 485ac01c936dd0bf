/* SPDX-License-Identifier: MIT */
/* The modes of the command `export` that are not in export.c, which has the plain dump of a
 * directory.
 *
 * The placement map (which shard owns which prefix) is stored under a key. A store that imports
 * this key serves nothing until it is told which keys it owns. So an export contains the placement
 * map only if the export covers a whole store, and other shards own some keys.
 *
 * The functions that return an exit code print errors to standard error; callers only pass the code
 * on. */
#ifndef ARY_APP_COMMANDS_EXPORT_H
#define ARY_APP_COMMANDS_EXPORT_H

#include "app/client/change_stream.h"
#include "app/command.h"
#include "app/options/config.h"

/* Prints every key of CONFIG's server with its value, in byte order, as an export of the server's
 * directory would. With --at, prints the state of the server or directory at that point in time.
 * Prints nothing unless all keys were received. */
enum ary_exit ary_export_sorted(const struct ary_config *config);

/* Prints the changes of CONFIG's server or directory, as GET /changes sends them. */
enum ary_exit ary_export_changes(const struct ary_config *config);

/* Calls VISIT for each line that a server with STORE would send for QUERY, which is no watch and no
 * history query. CANCELLED, without a text in ERR, if VISIT returns false. Other errors are those
 * of ary_store_check_resume and ary_feed_next. */
ARY_MUST_CHECK enum ary_status ary_export_feed(struct ary_store *store,
					       const struct ary_change_query *query,
					       ary_change_visit visit, void *context,
					       struct ary_error *err);

#endif
