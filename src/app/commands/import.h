/* SPDX-License-Identifier: MIT */
/* Applies lines to a directory or to a server, for the commands import and undo.
 *
 * These functions print errors to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_COMMANDS_IMPORT_H
#define ARY_APP_COMMANDS_IMPORT_H

#include "app/client/temp_file.h"
#include "app/command.h"
#include "app/options/config.h"
#include "store/import/importer.h"

/* Applies LINES, or the inputs of CONFIG if that is NULL. STORE is that of CONFIG's directory;
 * NULL: sends them to its server. *REPORT is set to what they have. */
enum ary_exit ary_import_lines(const struct ary_config *config, struct ary_store *store,
			       struct ary_temp_file *lines, struct ary_importer_report *report);

/* The same for a server. All lines are the body of one request. */
enum ary_exit ary_import_remote(const struct ary_config *config, struct ary_temp_file *lines,
				struct ary_importer_report *report);

#endif
