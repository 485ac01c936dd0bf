/* SPDX-License-Identifier: MIT */
/* What `export` can print besides the keys of a directory.
 *
 * A store that imports the record of places serves no key until it is told which ones it owns. So
 * an export has that record exactly if it is of a whole store, and other shards own some keys.
 *
 * These functions print errors to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_COMMANDS_EXPORT_H
#define ARY_APP_COMMANDS_EXPORT_H

#include "app/command.h"
#include "app/options/config.h"

/* Prints every key of CONFIG's server and its value, in the order of their bytes, as an export of
 * its directory would; or what the keys of its server or directory had `at` its moment. Prints
 * nothing if not all of them come. */
enum ary_exit ary_export_sorted(const struct ary_config *config);

/* Prints the changes of CONFIG's server or directory, as GET /changes sends them. */
enum ary_exit ary_export_changes(const struct ary_config *config);

#endif
