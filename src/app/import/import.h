/* SPDX-License-Identifier: MIT */
/* Applies change lines to a directory or to a server, for the commands import, restore and undo.
 *
 * These functions print errors to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_IMPORT_IMPORT_H
#define ARY_APP_IMPORT_IMPORT_H

#include "app/transfer/endpoint.h"
#include "app/command.h"
#include "app/import/import_source.h"
#include "app/options/config.h"
#include "store/import/importer.h"

/* Returns the options of an importer that has no store, and so only validates lines. With --server,
 * the size limits are left to the server. */
struct ary_importer_options ary_import_options(const struct ary_import_source *inputs);

/* The first pass of an import: validates all change lines of INPUTS that can be read twice, and
 * applies nothing. INPUTS is a source that was not read yet, here and below; the function reads a
 * copy. OPTIONS are from ary_import_options, perhaps with `map_line` or `admit`. */
enum ary_exit ary_import_check(const struct ary_import_source *inputs,
			       const struct ary_importer_options *options,
			       struct ary_importer_report *report);

/* Applies INPUTS to STORE, or to the server of their config if STORE is NULL. Sets *REPORT to the
 * counts of the lines. After a failure, `error` of REPORT has the cause, and `applied` is 0 only if
 * no line of the inputs was applied. `map_line` of INPUTS goes first, and is not counted. */
enum ary_exit ary_import_lines(const struct ary_import_source *inputs, struct ary_store *store,
			       struct ary_importer_report *report);

/* Like ary_import_lines, for a server. Streams all lines as the body of one request. */
enum ary_exit ary_import_remote(const struct ary_import_source *inputs,
				struct ary_importer_report *report);

/* Like ary_import_remote, for SERVER, but prints nothing. After a failure, `error` of REPORT has
 * the cause, and `line` the line that the server has refused, or 0. */
ARY_MUST_CHECK enum ary_status ary_import_send(const struct ary_import_source *inputs,
					       struct ary_endpoint *server,
					       struct ary_importer_report *report);

/* Like ary_import_remote, for a store with shards: sends each shard the lines for its keys, and
 * prints a line about each of these shards. Returns ARY_EXIT_MISS if one of them has failed. */
enum ary_exit ary_import_shards(const struct ary_import_source *inputs,
				struct ary_importer_report *report);

/* The Sets of REPORT, for a summary. Those that --if-absent has prevented do not count. */
static inline uint64_t ary_import_sets(const struct ary_config *config,
				       const struct ary_importer_report *report)
{
	return report->sets - (config->import_if_absent ? report->conflicts : 0);
}

/* After the lines of a shard were imported, warns if STORE now does not know which keys it owns, or
 * is not sharded and so owns all keys. If STORE is NULL, checks CONFIG's server instead. */
void ary_import_warn_shard(const struct ary_config *config, struct ary_store *store);

#endif
