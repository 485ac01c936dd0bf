/* SPDX-License-Identifier: MIT */
/* Applies change lines to a directory or to a server, for the commands import, restore and undo.
 *
 * These functions print errors to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_COMMANDS_IMPORT_H
#define ARY_APP_COMMANDS_IMPORT_H

#include "app/command.h"
#include "app/commands/import_source.h"
#include "app/options/config.h"
#include "store/import/importer.h"

/* The first pass of an import: validates all inputs of INPUTS that can be read twice, and applies
 * nothing. INPUTS is a source that was not read yet, here and below; the function reads a copy. */
enum ary_exit ary_import_check(const struct ary_import_source *inputs);

/* Applies INPUTS to STORE, or to the server of their config if STORE is NULL. Sets *REPORT to the
 * counts of the lines. After a failure, `error` of REPORT has the cause, and `applied` is 0 only if
 * no line was applied. */
enum ary_exit ary_import_lines(const struct ary_import_source *inputs, struct ary_store *store,
			       struct ary_importer_report *report);

/* Like ary_import_lines, for a server. Streams all lines as the body of one request. */
enum ary_exit ary_import_remote(const struct ary_import_source *inputs,
				struct ary_importer_report *report);

/* After the lines of a shard were imported, warns if STORE now does not know which keys it owns, or
 * is not sharded and so owns all keys. If STORE is NULL, checks CONFIG's server instead. */
void ary_import_warn_shard(const struct ary_config *config, struct ary_store *store);

#endif
