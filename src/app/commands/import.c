/* SPDX-License-Identifier: MIT */
/* The command import. It reads files in two passes, and applies nothing unless all files are valid.
 * Only change lines from a pipe, which may never end, are applied as they arrive. */
#include <inttypes.h>
#include <stdio.h>

#include "app/client/inner_server.h"
#include "app/command.h"
#include "app/import/detect.h"
#include "app/import/import.h"
#include "app/import/leftovers.h"
#include "app/import/sync.h"
#include "app/options/console.h"
#include "app/shards/fan_out.h"

enum { READ_BYTES = 64 * 1024 };

static enum ary_exit import(const struct ary_import_source *inputs,
			    struct ary_importer_report *report)
{
	const struct ary_config *config = inputs->config;
	/* The lines go directly to the store. Only ary_leftovers_warn asks the inner server. */
	enum ary_exit code = ary_inner_server_start(config, ARY_LOCAL_CREATE);
	struct ary_store *store = ary_inner_server_store();

	if (code != ARY_EXIT_OK)
		return code;
	code = ary_import_lines(inputs, store, report);
	if (code == ARY_EXIT_OK && report->is_of_shard)
		ary_import_warn_shard(config, store);
	return code;
}

/* Whether the server of CONFIG has shards, and the lines can be split among them. */
static bool can_fan_out(const struct ary_config *config)
{
	struct ary_temp_file file;
	struct ary_error err;

	if (!ary_fan_out_is_needed(config, ary_bytes_of("")))
		return false;
	if (ary_temp_file_open(&file, &err) != ARY_OK) {
		ary_warn("%s; so the lines can reach only one shard", err.text);
		return false;
	}
	ary_temp_file_close(&file);
	return true;
}

/* The first pass. Change lines are checked as they are, also if they will be rewritten: that needs
 * their revisions. */
static enum ary_exit check(const struct ary_import_source *inputs, struct ary_buf *map_line,
			   struct ary_importer_report *report)
{
	struct ary_import_files *files = inputs->files;
	const struct ary_importer_options options = ary_import_options(inputs);
	struct ary_importer_options line_options = options;
	enum ary_exit code = ARY_EXIT_OK;

	for (size_t i = 0; i < files->count && code == ARY_EXIT_OK; i++)
		code = ary_detect_format(files, &files->all[i]);
	if (ary_import_files_are_rewritten(inputs->config))
		line_options.key_bytes_max = ARY_INDEX_KEY_BYTES_MAX;
	else
		line_options.map_line = map_line;
	if (code == ARY_EXIT_OK)
		code = ary_import_check(inputs, &line_options, report);
	for (size_t i = 0; i < files->count && code == ARY_EXIT_OK; i++) {
		if (files->all[i].format != NULL)
			code = ary_conversion_check(files, &files->all[i], &options);
	}
	return code;
}

/* --dry-run. */
static enum ary_exit print_lines(const struct ary_import_source *inputs)
{
	static uint8_t buffer[READ_BYTES];
	struct ary_import_source source = *inputs;
	enum ary_status status = ARY_OK;
	struct ary_error err;
	size_t got = 1;

	while (got > 0 && ary_console_good() &&
	       (status = ary_import_source_read(&source, buffer, READ_BYTES, &got, &err)) == ARY_OK)
		ary_console_write((struct ary_bytes){buffer, got});
	ary_import_source_close(&source);
	return status == ARY_OK ? ARY_EXIT_OK : ary_complain(ARY_EXIT_STORE, "%s", err.text);
}

static void print_summary(const struct ary_import_files *files,
			  const struct ary_importer_report *report)
{
	/* Do not count the empty lines that the import source puts between files. */
	const uint64_t separators = files->count - 1;

	printf("files %zu\n", files->count);
	printf("lines %" PRIu64 "\n", report->lines - separators);
	printf("sets %" PRIu64 "\n", ary_import_sets(files->config, report));
	printf("removes %" PRIu64 "\n", report->removes);
	printf("skipped %" PRIu64 "\n", report->skipped - separators);
	if (report->conflicts > 0)
		printf("conflicts %" PRIu64 "\n", report->conflicts);
}

static enum ary_exit apply(const struct ary_import_source *inputs,
			   struct ary_importer_report *report)
{
	*report = (struct ary_importer_report){.lines = 0};
	if (inputs->config->import_dry_run)
		return print_lines(inputs);
	enum ary_exit code = can_fan_out(inputs->config) ? ary_import_shards(inputs, report)
							 : import(inputs, report);
	if (code == ARY_EXIT_OK)
		ary_leftovers_warn(inputs->files);
	code = ary_inner_server_stop(code);
	if (code == ARY_EXIT_OK)
		print_summary(inputs->files, report);
	return code;
}

static bool has_change_lines(const struct ary_import_files *files)
{
	for (size_t i = 0; i < files->count; i++)
		if (!files->all[i].is_foreign)
			return true;
	return false;
}

static enum ary_exit import_files(struct ary_import_files *files)
{
	struct ary_import_source inputs = {.config = files->config, .files = files};
	struct ary_importer_report report = {.lines = 0};
	struct ary_buf map_line = {.size = 0};
	enum ary_exit code = check(&inputs, &map_line, &report);
	const bool is_partial = report.is_partial;

	inputs.map_line = ary_buf_view(&map_line);
	if (code == ARY_EXIT_OK)
		code = files->config->import_sync ? ary_sync_run(files, is_partial)
						  : apply(&inputs, &report);
	ary_buf_release(&map_line);
	if (code != ARY_EXIT_OK) {
		if (report.line > 0 && has_change_lines(files) &&
		    (report.error.status == ARY_CORRUPT || report.error.status == ARY_INVALID))
			ary_warn("the input was read as change lines; for another "
				 "format, " ARY_DETECT_HINT);
		return code;
	}
	ary_omissions_print(&files->omissions);
	if (is_partial || report.is_partial)
		ary_warn("this backup is not complete: it was made without "
			 "permission to read all keys, or without the history of some prefixes, "
			 "so some keys are missing");
	return ARY_EXIT_OK;
}

enum ary_exit ary_cmd_import(const struct ary_config *config)
{
	struct ary_import_files files;
	struct ary_error err;
	enum ary_exit code = ary_sync_check_options(config);

	if (code != ARY_EXIT_OK)
		return code;
	if (config->is_set[ARY_OPTION_import_format] &&
	    ary_detect_named(config->import_format) == NULL)
		return ary_complain(ARY_EXIT_USAGE, "--format must be " ARY_DETECT_FORMAT_NAMES
						    "; leave it out for change lines");
	code = ary_import_files_open(config, &files, &err) == ARY_OK
		       ? import_files(&files)
		       : ary_complain(ARY_EXIT_STORE, "%s; nothing was applied", err.text);
	ary_import_files_release(&files);
	return code;
}
