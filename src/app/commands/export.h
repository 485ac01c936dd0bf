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

#include "app/command.h"
#include "app/options/config.h"

/* Prints every key of CONFIG's server with its value, in byte order, as an export of the server's
 * directory would. With --at, prints the state of the server or directory at that point in time.
 * Prints nothing unless all keys were received. */
enum ary_exit ary_export_sorted(const struct ary_config *config);

/* Prints the changes of CONFIG's server or directory, as GET /changes sends them. */
enum ary_exit ary_export_changes(const struct ary_config *config);

#endif
