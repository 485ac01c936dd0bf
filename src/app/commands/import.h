/* SPDX-License-Identifier: MIT */
/* Applies change lines to a directory or to a server, for the commands import and undo.
 *
 * These functions print errors to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_COMMANDS_IMPORT_H
#define ARY_APP_COMMANDS_IMPORT_H

#include "app/client/temp_file.h"
#include "app/command.h"
#include "app/options/config.h"
#include "store/import/importer.h"

/* Applies the temporary file LINES, or CONFIG's input files if LINES is NULL. Writes to STORE, or
 * to CONFIG's server if STORE is NULL. Sets *REPORT to the counts of the lines. */
enum ary_exit ary_import_lines(const struct ary_config *config, struct ary_store *store,
			       struct ary_temp_file *lines, struct ary_importer_report *report);

/* Like ary_import_lines, for CONFIG's server. Streams all lines as the body of one request. */
enum ary_exit ary_import_remote(const struct ary_config *config, struct ary_temp_file *lines,
				struct ary_importer_report *report);

#endif
