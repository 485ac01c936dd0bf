/* SPDX-License-Identifier: MIT */
#include "app/import/import.h"

#include <inttypes.h>

#include "app/client/shard.h"
#include "app/command.h"
#include "app/options/console.h"
#include "index/index.h"
#include "store/import/importer.h"
#include "store/placement/placement.h"

enum { READ_BYTES = 256 * 1024 };

/* The callback `admit` of an importer: names the fields that the store ignores. */
static enum ary_status name_ignored(void *context, const struct ary_change *line,
				    uint64_t loose_bytes, struct ary_bytes *quota_out,
				    struct ary_error *err)
{
	struct ary_import_files *files = context;

	(void)loose_bytes;
	(void)quota_out;
	(void)err;
	for (struct ary_bytes rest = line->ignored; rest.size > 0;)
		ary_omissions_add(&files->omissions, "unknown fields",
				  ary_bytes_cut(rest, '\0', &rest));
	return ARY_OK;
}

struct ary_importer_options ary_import_options(const struct ary_import_source *inputs)
{
	const struct ary_config *config = inputs->config;

	return (struct ary_importer_options){
		.key_bytes_max = config->on_server ? ARY_INDEX_KEY_BYTES_MAX
						   : config->max_key_bytes,
		.value_bytes_max = config->on_server ? UINT64_MAX : config->max_value_bytes,
		.durability = config->durability,
		.admit = inputs->files != NULL ? name_ignored : NULL,
		.allows_context = inputs->files,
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
		ary_console_progress(what, ary_import_source_offset(source), total);
	}
	while (state != ARY_IMPORTER_FAILED &&
	       (state = ary_importer_finish(importer)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	ary_console_clear_progress();
	return state;
}

enum ary_exit ary_import_check(const struct ary_import_source *inputs,
			       const struct ary_importer_options *options,
			       struct ary_importer_report *report)
{
	struct ary_import_source source = *inputs;
	struct ary_error err = {.status = ARY_OK};
	struct ary_importer *importer;

	source.is_for_check = true;
	if (ary_importer_open(options, &importer, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	enum ary_importer_state state = feed(&source, importer, "checking", &err);
	ary_importer_report(importer, report);
	if (state == ARY_IMPORTER_FAILED && err.status == ARY_OK) {
		err = report->error;
		ary_import_source_locate(&source, report->line, &err);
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
	struct ary_importer_options options = ary_import_options(inputs);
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
