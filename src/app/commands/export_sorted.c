/* SPDX-License-Identifier: MIT */
/* Sorted export. A server sends its keys in the order of their last writes. So the lines are
 * spooled to a temporary file, and only the keys and the locations of their lines are sorted. */
#include "app/commands/export.h"

#include <string.h>

#include "app/client/change_stream.h"
#include "app/client/external_sort.h"
#include "app/client/history_lines.h"
#include "app/client/local.h"
#include "app/client/temp_file.h"
#include "app/options/console.h"
#include "change/change.h"
#include "env/input.h"
#include "log/placement_map.h"

enum { CHUNK_BYTES = 1024 * 1024 };

/* The location of a key's lines in the temporary file. A later location of the same key replaces an
 * earlier one. */
struct location {
	uint64_t offset;     /* in the temporary file */
	uint64_t size;	     /* 0: the key was removed */
	uint64_t expires_ms; /* 0: never */
};

struct sorter {
	const struct ary_config *config;
	struct ary_temp_file lines;
	struct ary_external_sort locations; /* a struct location for each key */
	struct ary_buf scratch;
	struct ary_buf line;
	/* offset in `lines` of the first Part line of the value being received */
	uint64_t parts_offset;
	bool has_parts;
	struct ary_buf placement; /* the last placement map received; empty: none */
	bool needs_placement;	  /* the output must include the placement map; see export.h */
	uint64_t mark_ms;	  /* the server's time in the last Mark line */
	uint64_t printed_keys;
	uint64_t printed_bytes;
	enum ary_status status;
	struct ary_error err;
};

/* ---- Receiving ---- */

/* Handles a Reset line: discards everything received so far. */
static enum ary_status reset(struct sorter *sorter)
{
	ary_external_sort_release(&sorter->locations);
	sorter->has_parts = false;
	return ary_temp_file_truncate(&sorter->lines, 0, &sorter->err);
}

static enum ary_status add_line(struct sorter *sorter, const struct ary_change *change)
{
	sorter->line.size = 0;
	if (!ary_change_encode(change, &sorter->line))
		return ary_fail(&sorter->err, ARY_NO_MEMORY, "no memory for a line");
	return ary_temp_file_append(&sorter->lines, ary_buf_view(&sorter->line), &sorter->err);
}

/* Appends PART to the temporary file. The parts of a large value come directly before the Set that
 * refers to them. */
static enum ary_status add_part(struct sorter *sorter, const struct ary_change *part)
{
	if (!sorter->has_parts)
		sorter->parts_offset = sorter->lines.size;
	sorter->has_parts = true;
	return add_line(sorter, part);
}

static enum ary_status add_location(struct sorter *sorter, const struct ary_change *change)
{
	struct location location = {
		.offset = sorter->has_parts ? sorter->parts_offset : sorter->lines.size,
		.expires_ms = change->attributes.expires_ms,
	};
	enum ary_status status = ARY_OK;

	if (change->op == ARY_CHANGE_SET)
		status = add_line(sorter, change);
	if (status != ARY_OK)
		return status;
	if (change->op == ARY_CHANGE_SET)
		location.size = sorter->lines.size - location.offset;
	sorter->has_parts = false;
	return ary_external_sort_add(&sorter->locations, change->key, &location, &sorter->err);
}

/* Saves the placement map, which is the value of SET, instead of exporting it now. Only the last
 * Mark line will show whether the export needs the map. */
static enum ary_status save_placement(struct sorter *sorter, const struct ary_change *set)
{
	const struct ary_change removal = {.op = ARY_CHANGE_RM, .key = set->key};

	sorter->placement.size = 0;
	if (!ary_buf_append(&sorter->placement, set->value))
		return ary_fail(&sorter->err, ARY_NO_MEMORY, "no memory for a line");
	return add_location(sorter, &removal);
}

/* Adds the placement map to the export. A point-in-time read may not deliver that map. In that
 * case, exports a map which says that the owner of all keys is unknown. */
static enum ary_status add_placement(struct sorter *sorter)
{
	const struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.value = sorter->placement.size > 0 ? ary_buf_view(&sorter->placement)
						    : ary_bytes_of(ARY_PLACEMENT_MAP_UNKNOWN),
		.attributes = {.type = ary_bytes_of("application/json")},
	};

	return add_location(sorter, &set);
}

static enum ary_status handle_change(struct sorter *sorter, const struct ary_change *change)
{
	switch (change->op) {
	case ARY_CHANGE_RESET:
		return reset(sorter);
	case ARY_CHANGE_PART:
		return add_part(sorter, change);
	case ARY_CHANGE_SET:
		return ary_placement_is_map(change->key, change->value)
			       ? save_placement(sorter, change)
			       : add_location(sorter, change);
	case ARY_CHANGE_RM:
		return add_location(sorter, change);
	case ARY_CHANGE_MARK:
		sorter->mark_ms = change->time_ms;
		/* An export that only lacks excepted prefixes is partial, but has the map. */
		sorter->needs_placement = change->elsewhere &&
					  (!change->partial || sorter->placement.size > 0) &&
					  *sorter->config->prefix == '\0';
		return ARY_OK;
	default:
		return ARY_OK;
	}
}

static bool handle_line(void *context, struct ary_bytes line)
{
	struct sorter *sorter = context;
	struct ary_change change;

	ary_console_progress("receiving", sorter->lines.size, 0);
	sorter->status = ary_change_decode(line, &sorter->scratch, &change, &sorter->err);
	if (sorter->status == ARY_OK)
		sorter->status = handle_change(sorter, &change);
	return sorter->status == ARY_OK;
}

/* ---- Printing ---- */

/* Whether the value at LOCATION existed at the time of the last Mark line: it was neither removed
 * nor expired. The expiry time must be checked here, because the Expire line may come up to a
 * second late. */
static bool existed(const struct sorter *sorter, const struct location *location)
{
	return location->size > 0 &&
	       (location->expires_ms == 0 || location->expires_ms > sorter->mark_ms);
}

static enum ary_status print_lines(struct sorter *sorter, const struct location *location)
{
	enum ary_status status = ARY_OK;

	for (uint64_t done = 0; done < location->size && status == ARY_OK && ary_console_good();
	     done += sorter->line.size) {
		uint64_t left = location->size - done;

		sorter->line.size = 0;
		status = ary_temp_file_read(&sorter->lines, location->offset + done,
					    left < CHUNK_BYTES ? (size_t)left : CHUNK_BYTES,
					    &sorter->line, &sorter->err);
		if (status == ARY_OK)
			ary_console_write(ary_buf_view(&sorter->line));
	}
	return status;
}

/* CANCELLED: standard output has failed. */
static enum ary_status print_key(void *context, const void *value)
{
	struct sorter *sorter = context;
	struct location location;

	if (!ary_console_good())
		return ARY_CANCELLED;
	memcpy(&location, value, sizeof(location));
	sorter->printed_bytes += location.size;
	/* No progress meter if the exported lines go to a terminal. */
	if (sorter->printed_keys++ % 1024 == 0 && !ary_is_terminal(1))
		ary_console_progress("exporting", sorter->printed_bytes, sorter->lines.size);
	return existed(sorter, &location) ? print_lines(sorter, &location) : ARY_OK;
}

static enum ary_status print_all(struct sorter *sorter)
{
	ary_console_clear_progress();
	enum ary_status status =
		ary_external_sort_visit(&sorter->locations, print_key, sorter, &sorter->err);

	ary_console_clear_progress();
	return status == ARY_CANCELLED ? ARY_OK : status;
}

/* ---- The whole export ---- */

/* Receives and spools the lines of all keys under --prefix. */
static enum ary_exit gather(struct sorter *sorter)
{
	const struct ary_config *config = sorter->config;
	const struct ary_change_query query = {.prefix = ary_bytes_of(config->prefix)};

	if (*config->at != '\0')
		return ary_history_lines_read(config, ARY_HISTORY_LINES_STATE, handle_line, sorter,
					      NULL);
	return ary_change_stream_read(config, &query, handle_line, sorter, NULL);
}

static void release(struct sorter *sorter)
{
	ary_temp_file_close(&sorter->lines);
	ary_external_sort_release(&sorter->locations);
	ary_buf_release(&sorter->scratch);
	ary_buf_release(&sorter->line);
	ary_buf_release(&sorter->placement);
}

enum ary_exit ary_export_sorted(const struct ary_config *config)
{
	struct sorter sorter = {.config = config, .locations.value_bytes = sizeof(struct location)};
	struct ary_error err;
	enum ary_exit code;

	if (ary_temp_file_open(&sorter.lines, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	code = gather(&sorter);
	if (code == ARY_EXIT_OK && sorter.needs_placement)
		sorter.status = add_placement(&sorter);
	if (code == ARY_EXIT_OK && sorter.status == ARY_OK)
		sorter.status = print_all(&sorter);
	if (sorter.status != ARY_OK)
		code = ary_local_refused(&sorter.err);
	release(&sorter);
	return code;
}
