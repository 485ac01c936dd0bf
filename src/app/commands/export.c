/* SPDX-License-Identifier: MIT */
/* The command export. The directory is locked while it is read, so no server can change it, and the
 * output is a consistent snapshot. */
#include "app/command.h"

#include <string.h>

#include "app/commands/export.h"
#include "app/client/local.h"
#include "app/options/console.h"
#include "app/variables/variables.h"
#include "change/change.h"
#include "env/input.h"
#include "log/placement_map.h"
#include "store/core/upload.h"
#include "store/placement/placement.h"

enum { PAGE_KEYS = 1000 };

/* One page of keys: `keys` has them concatenated, and `last` is the cursor for the next page. */
struct page {
	struct ary_buf keys;
	struct ary_buf sizes; /* the size of each key, as size_t */
	struct ary_buf last;
	uint64_t count;
	bool failed;
};

struct export
{
	const struct ary_config *config;
	struct ary_store *store;
	struct page page;
	struct ary_buf line;
	uint64_t done_bytes;
	uint64_t total_bytes;
	bool needs_placement; /* export the placement map too; see export.h */
};

static bool collect_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct page *page = context;
	const struct ary_bytes size = {(const uint8_t *)&key.size, sizeof(key.size)};

	(void)seq;
	page->last.size = 0;
	page->failed = !ary_buf_append(&page->keys, key) || !ary_buf_append(&page->sizes, size) ||
		       !ary_buf_append(&page->last, key);
	page->count++;
	return !page->failed;
}

/* Lists the next page of keys into `page`. */
static enum ary_status next_page(struct export *export, struct ary_error *err)
{
	struct page *page = &export->page;

	page->keys.size = 0;
	page->sizes.size = 0;
	page->count = 0;
	ary_store_list(export->store, ary_bytes_of(export->config->prefix),
		       ary_buf_view(&page->last), PAGE_KEYS, collect_key, page);
	if (page->failed)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to list the keys");
	return ARY_OK;
}

static enum ary_status print_line(struct export *export, const struct ary_change *change,
				  struct ary_error *err)
{
	export->line.size = 0;
	if (!ary_change_encode(change, &export->line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	ary_console_write(ary_buf_view(&export->line));
	return ARY_OK;
}

/* Prints one Part line for each part of VALUE, a large value. */
static enum ary_status print_parts(struct export *export, struct ary_value *value,
				   struct ary_error *err)
{
	struct ary_change change = {.op = ARY_CHANGE_PART, .upload = value->large.upload};
	enum ary_status status = ARY_OK;

	for (uint64_t at = 0; status == ARY_OK && at < value->size; at += change.value.size) {
		status = ary_value_read(value, at, &change.value, err);
		if (status == ARY_OK)
			status = print_line(export, &change, err);
		change.part++;
		export->done_bytes += export->line.size;
	}
	return status;
}

static enum ary_status print_key(struct export *export, struct ary_bytes key, struct ary_error *err)
{
	struct ary_value value;
	enum ary_status status = ary_store_get(export->store, key, &value, err);

	/* The key was removed or expired in the meantime. */
	if (status == ARY_NOT_FOUND)
		return ARY_OK;
	if (status != ARY_OK)
		return status;
	const struct ary_change change = {
		.op = ARY_CHANGE_SET,
		.key = key,
		.value = value.value,
		.attributes = value.attributes,
		.large = value.large,
	};
	export->done_bytes += value.line.size;
	if (ary_value_is_large(&value))
		status = print_parts(export, &value, err);
	if (status == ARY_OK &&
	    (export->needs_placement || !ary_placement_is_map(key, value.value)))
		status = print_line(export, &change, err);
	ary_value_release(&value);
	return status;
}

static enum ary_status print_page(struct export *export, struct ary_error *err)
{
	const struct page *page = &export->page;
	const uint8_t *key = page->keys.data;
	size_t size;

	for (uint64_t i = 0; i < page->count && ary_console_good(); i++) {
		memcpy(&size, page->sizes.data + i * sizeof(size), sizeof(size));
		const struct ary_bytes name = {key, size};
		enum ary_status status = ary_placements_is_hidden(export->store, name)
						 ? ARY_OK
						 : print_key(export, name, err);
		if (status != ARY_OK)
			return status;
		key += size;
	}
	/* No progress meter if the lines themselves go to a terminal. */
	if (!ary_is_terminal(1))
		ary_console_progress("exporting", export->done_bytes, export->total_bytes);
	return ARY_OK;
}

static enum ary_exit print_all(struct export *export)
{
	enum ary_status status;
	struct ary_error err;

	do {
		status = next_page(export, &err);
		if (status == ARY_OK)
			status = print_page(export, &err);
	} while (status == ARY_OK && export->page.count == PAGE_KEYS && ary_console_good());
	if (!ary_is_terminal(1))
		ary_console_progress("exporting", export->total_bytes, export->total_bytes);
	return status == ARY_OK ? ARY_EXIT_OK : ary_complain(ARY_EXIT_STORE, "%s", err.text);
}

static enum ary_exit export_directory(const struct ary_config *config)
{
	struct export export = {.config = config};
	struct ary_stats stats;
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_READ, &export.store);

	if (code != ARY_EXIT_OK)
		return code;
	ary_store_stats(export.store, &stats);
	export.total_bytes = stats.live_bytes;
	export.needs_placement =
		!ary_local_check_owner(export.store, ary_bytes_of(config->prefix)) &&
		*config->prefix == '\0';
	code = print_all(&export);
	ary_buf_release(&export.page.keys);
	ary_buf_release(&export.page.sizes);
	ary_buf_release(&export.page.last);
	ary_buf_release(&export.line);
	return ary_local_close(export.store, code);
}

enum ary_exit ary_cmd_export(const struct ary_config *config)
{
	if (config->changes && *config->at != '\0')
		return ary_complain(ARY_EXIT_USAGE, "--at and --changes exclude each other");
	if (config->changes && *config->export_format != '\0')
		return ary_complain(ARY_EXIT_USAGE, "--format and --changes exclude each other");
	if (config->changes)
		return ary_export_changes(config);
	if (config->after != 0)
		return ary_complain(ARY_EXIT_USAGE, "--after needs --changes");
	if (config->store_id != 0)
		return ary_complain(ARY_EXIT_USAGE, "--store needs --changes");
	if (*config->export_format != '\0')
		return ary_variables_export(config);
	return config->on_server || *config->at != '\0' ? ary_export_sorted(config)
							: export_directory(config);
}
