/* SPDX-License-Identifier: MIT */
/* Compares the files of `import --sync` with their prefix. It lists the prefix, and notes a digest
 * of each key that the files have too. Then it reads the files again, and compares. So the deletes
 * come first, and make room for the writes.
 *
 * Threads: one. Limits: 56 bytes for each key of the files. */
#ifndef ARY_APP_IMPORT_SYNC_DIFF_H
#define ARY_APP_IMPORT_SYNC_DIFF_H

#include "app/import/import_files.h"
#include "app/import/sync_plan.h"

struct ary_sync_diff_counts {
	uint64_t sets;
	uint64_t removes;
	uint64_t unchanged;
};

/* Adds the differences between FILES, which were checked, and their prefix at REMOTE to PLAN. If
 * PLAN is NULL, prints them instead. Fails as ary_stored_keys_list, ary_conversion_visit or
 * ary_sync_plan_add, or with INVALID if the Part lines of several values are mixed. */
ARY_MUST_CHECK enum ary_status ary_sync_diff_run(struct ary_import_files *files,
						 struct ary_connection *remote,
						 struct ary_sync_plan *plan,
						 struct ary_sync_diff_counts *out,
						 struct ary_error *err);

#endif
