/* SPDX-License-Identifier: MIT */
/* `import --sync` makes a prefix equal to files, by optimistic concurrency control: it compares
 * (sync_diff.h), and then writes each difference with the revision that it has read (sync_plan.h).
 * It uses only the HTTP API, also for a directory.
 *
 * These functions print errors to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_IMPORT_SYNC_H
#define ARY_APP_IMPORT_SYNC_H

#include "app/command.h"
#include "app/import/import_files.h"

/* Refuses options of CONFIG that do not go with --sync, or that need it. */
enum ary_exit ary_sync_check_options(const struct ary_config *config);

/* Syncs the prefix with FILES, which were checked, and prints the counts. With --dry-run, prints
 * the differences instead. IS_PARTIAL: one of FILES is a backup that says that it lacks keys. */
enum ary_exit ary_sync_run(struct ary_import_files *files, bool is_partial);

#endif
