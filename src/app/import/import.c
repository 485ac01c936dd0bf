/* SPDX-License-Identifier: MIT */
/* The command import. It reads files in two passes, and applies nothing unless every line of all
 * files is valid. Input that can be read only once, such as a pipe, is applied as it arrives. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/import/import.h"
#include "app/client/local.h"
#include "app/client/shard.h"
#include "app/command.h"
#include "app/options/console.h"
#include "app/shards/fan_out.h"
#include "index/index.h"
#include "log/filename.h"
#include "store/import/importer.h"
#include "store/placement/placement.h"

enum { READ_BYTES = 256 * 1024 };

static const char *name_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

/* Whether PATH is named like a segment. If so, sets *OUT to the segment's number. */
static bool is_segment(const char *path, uint64_t *out)
{
	return ary_filename_parse(name_of(path), out) == ARY_FILENAME_SEGMENT;
}

static const char *without_dot(const char *path)
{
	while (path[0] == '.' && path[1] == '/')
		path += 2;
	return path;
}

/* Whether both paths seem to be in the same folder. */
static bool are_in_same_folder(const char *path, const char *other)
{
	path = without_dot(path);
	other = without_dot(other);

	size_t folder_size = (size_t)(name_of(path) - path);
	return (size_t)(name_of(other) - other) == folder_size &&
	       memcmp(path, other, folder_size) == 0;
}

/* Refuses segments in the wrong order. A shell expands *.log to 10.log 2.log, and old values would
 * silently replace newer ones. */
static enum ary_exit check_order(const struct ary_config *config)
{
	const char *last = NULL;
	uint64_t last_segment = 0;
	uint64_t segment;

	for (size_t i = 0; i < config->argument_count; i++) {
		const char *path = config->arguments[i];

		if (!is_segment(path, &segment))
			continue;
		if (last != NULL && segment < last_segment && are_in_same_folder(path, last))
			return ary_complain(ARY_EXIT_USAGE,
					    "%s is older than %s, and must come before it: give "
					    "segments in the order of their numbers, as ls -v does",
					    path, last);
		last = path;
		last_segment = segment;
	}
	return ARY_EXIT_OK;
}

struct ary_importer_options ary_import_options(const struct ary_config *config)
{
	return (struct ary_importer_options){
		.key_bytes_max = config->on_server ? ARY_INDEX_KEY_BYTES_MAX
						   : config->max_key_bytes,
		.value_bytes_max = config->on_server ? UINT64_MAX : config->max_value_bytes,
		.durability = config->durability,
	};
}

/* Feeds all of SOURCE to IMPORTER. Returns the state FAILED if a line is invalid or was not
 * applied. If SOURCE cannot be read, ERR has the reason. */
static enum ary_importer_state feed(struct ary_import_source *source, struct ary_importer *importer,
				    const char *what, struct ary_error *err)
{
	static uint8_t buffer[READ_BYTES];
	uint64_t total = ary_import_source_size(source);
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;
	size_t got = 1;

	while (got > 0 && state == ARY_IMPORTER_TAKEN &&
	       ary_import_source_read(source, buffer, sizeof(buffer), &got, err) == ARY_OK) {
		struct ary_bytes bytes = {buffer, got};

		while ((state = ary_importer_push(importer, &bytes)) == ARY_IMPORTER_FULL)
			ary_importer_wait(importer);
		ary_console_progress(what, source->bytes, total);
	}
	while (state != ARY_IMPORTER_FAILED &&
	       (state = ary_importer_finish(importer)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	ary_console_clear_progress();
	return state;
}

enum ary_exit ary_import_check(const struct ary_import_source *inputs,
			       const struct ary_importer_options *options)
{
	struct ary_import_source source = *inputs;
	struct ary_error err = {.status = ARY_OK};
	struct ary_importer_report report;
	struct ary_importer *importer;

	source.is_for_check = true;
	if (ary_importer_open(options, &importer, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	if (feed(&source, importer, "checking", &err) == ARY_IMPORTER_FAILED &&
	    err.status == ARY_OK) {
		ary_importer_report(importer, &report);
		err = report.error;
		ary_import_source_locate(&source, report.line, &err);
	}
	ary_importer_close(importer);
	ary_import_source_close(&source);
	if (err.status == ARY_OK)
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_STORE, "%s; nothing was applied", err.text);
}

static enum ary_exit apply(const struct ary_import_source *inputs, struct ary_store *store,
			   struct ary_importer_report *report)
{
	const struct ary_config *config = inputs->config;
	struct ary_importer_options options = ary_import_options(config);
	struct ary_import_source source = *inputs;
	struct ary_error err = {.status = ARY_OK};
	struct ary_importer *importer;

	if (store == NULL)
		return ary_import_remote(inputs, report);
	options.store = store;
	if (ary_importer_open(&options, &importer, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	enum ary_importer_state state = feed(&source, importer, "importing", &err);
	ary_importer_report(importer, report);
	/* If a read error cut off the last line, report the read error, not the broken line. */
	bool is_cut = err.status != ARY_OK && report->line == report->lines;
	if (state == ARY_IMPORTER_FAILED && !is_cut) {
		err = report->error;
		ary_import_source_locate(&source, report->line, &err);
	}
	ary_importer_close(importer);
	ary_import_source_close(&source);
	report->error = err;
	if (err.status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; %" PRIu64 " lines were applied", err.text,
				    report->applied);
	ary_local_compact_if_due(store, config);
	return ARY_EXIT_OK;
}

enum ary_exit ary_import_lines(const struct ary_import_source *inputs, struct ary_store *store,
			       struct ary_importer_report *report)
{
	const struct ary_import_source map = {.config = inputs->config,
					      .map_line = inputs->map_line,
					      .is_only_map = true};

	if (inputs->map_line.size == 0)
		return apply(inputs, store, report);
	/* A shard's map may be its last line. An import that failed before that line would leave a
	 * store that serves as the owner of all keys. */
	enum ary_exit code = apply(&map, store, report);
	if (code != ARY_EXIT_OK)
		return code;
	bool is_of_shard = report->is_of_shard;
	*report = (struct ary_importer_report){.lines = 0};
	code = apply(inputs, store, report);
	report->is_of_shard = report->is_of_shard || is_of_shard;
	return code;
}

void ary_import_warn_shard(const struct ary_config *config, struct ary_store *store)
{
	bool has_placements = store == NULL || ary_placements_exist(store);
	bool is_unknown = has_placements;
	struct ary_shard_client shard;
	struct ary_error err;

	if (store == NULL && ary_shard_open(config, config->server, NULL, &shard, &err) == ARY_OK) {
		has_placements = shard.map.count > 0;
		is_unknown = has_placements && shard.map.all->state == ARY_PLACEMENT_UNKNOWN;
		ary_shard_close(&shard);
	}
	if (is_unknown)
		ary_warn("a shard was restored, and answers 503 until it knows which keys it owns. "
			 "To replace a lost shard, run 'aryavarth places --repair'. Only to merge "
			 "all shards into this store, send PUT /places with "
			 "{\"\":{\"state\":\"here\"}}");
	else if (!has_placements)
		ary_warn("the export of a shard was merged into this store, which owns all keys; "
			 "to restore the shard instead, import into an empty store");
}

static enum ary_exit import(const struct ary_import_source *inputs,
			    struct ary_importer_report *report)
{
	const struct ary_config *config = inputs->config;
	struct ary_store *store;
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_CREATE, &store);

	if (code != ARY_EXIT_OK)
		return code;
	code = ary_import_lines(inputs, store, report);
	if (code == ARY_EXIT_OK && report->is_of_shard)
		ary_import_warn_shard(config, store);
	return ary_local_close(store, code);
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

enum ary_exit ary_cmd_import(const struct ary_config *config)
{
	struct ary_import_source inputs = {.config = config};
	struct ary_buf map_line = {.size = 0};
	struct ary_importer_report report = {.lines = 0};
	struct ary_importer_options options = ary_import_options(config);
	enum ary_exit code = check_order(config);

	options.map_line = &map_line;
	if (code == ARY_EXIT_OK)
		code = ary_import_check(&inputs, &options);
	inputs.map_line = ary_buf_view(&map_line);
	if (code == ARY_EXIT_OK)
		code = can_fan_out(config) ? ary_import_shards(&inputs, &report)
					   : import(&inputs, &report);
	ary_buf_release(&map_line);
	if (code != ARY_EXIT_OK)
		return code;
	if (report.is_partial)
		ary_warn("this backup is not complete: it was made without "
			 "permission to read all keys, or without the history of some prefixes, "
			 "so some keys are missing");
	/* Do not count the empty lines that the import source puts between files. */
	report.lines -= config->argument_count - 1;
	report.skipped -= config->argument_count - 1;
	printf("files %zu\n", config->argument_count);
	printf("lines %" PRIu64 "\n", report.lines);
	printf("sets %" PRIu64 "\n", report.sets);
	printf("removes %" PRIu64 "\n", report.removes);
	printf("skipped %" PRIu64 "\n", report.skipped);
	if (report.conflicts > 0)
		printf("conflicts %" PRIu64 "\n", report.conflicts);
	return ARY_EXIT_OK;
}
