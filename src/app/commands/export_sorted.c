/* SPDX-License-Identifier: MIT */
/* A server sends its keys in the order of their last writes. So the lines of the export are kept in
 * a temporary file, and memory has only the keys and the places of their lines. */
#include "app/commands/export.h"

#include <stdlib.h>

#include "app/client/change_stream.h"
#include "app/client/history_lines.h"
#include "app/client/local.h"
#include "app/client/temp_file.h"
#include "app/options/console.h"
#include "change/change.h"
#include "env/input.h"
#include "log/placement_map.h"

enum { PIECE_BYTES = 1024 * 1024 };

/* What is known about a key: its lines in the temporary file. A later place replaces an earlier one
 * of the same key. */
struct place {
	uint64_t at;	     /* in the temporary file */
	uint64_t size;	     /* 0: the key was removed */
	uint64_t expires_ms; /* 0: never */
	size_t key_at;	     /* in `keys` */
	size_t key_size;
};

struct gathering {
	const struct ary_config *config;
	struct ary_scratch lines;
	struct ary_buf places; /* of struct place */
	struct ary_buf keys;
	struct ary_buf scratch;
	struct ary_buf line;
	uint64_t parts_at; /* where the parts of the next value begin */
	bool has_parts;
	struct ary_buf record; /* the value of the last record of places; empty: none came */
	bool needs_record;     /* see export.h */
	uint64_t mark_ms;      /* the server's time at the last Mark */
	enum ary_status status;
	struct ary_error err;
};

/* ---- What the server sends ---- */

/* Forgets everything that came so far. */
static enum ary_status reset(struct gathering *gathering)
{
	gathering->places.size = 0;
	gathering->keys.size = 0;
	gathering->has_parts = false;
	return ary_scratch_empty(&gathering->lines, &gathering->err);
}

static enum ary_status add_line(struct gathering *gathering, const struct ary_change *change)
{
	gathering->line.size = 0;
	if (!ary_change_encode(change, &gathering->line))
		return ary_fail(&gathering->err, ARY_NO_MEMORY, "no memory for a line");
	return ary_scratch_add(&gathering->lines, ary_buf_view(&gathering->line), &gathering->err);
}

/* The parts of a value come directly before the Set that names them. */
static enum ary_status add_part(struct gathering *gathering, const struct ary_change *part)
{
	if (!gathering->has_parts)
		gathering->parts_at = gathering->lines.size;
	gathering->has_parts = true;
	return add_line(gathering, part);
}

static enum ary_status add_place(struct gathering *gathering, const struct ary_change *change)
{
	struct place place = {
		.at = gathering->has_parts ? gathering->parts_at : gathering->lines.size,
		.key_at = gathering->keys.size,
		.key_size = change->key.size,
		.expires_ms = change->about.expires_ms,
	};
	const struct ary_bytes bytes = {(const uint8_t *)&place, sizeof(place)};
	enum ary_status status = ARY_OK;

	if (change->op == ARY_CHANGE_SET)
		status = add_line(gathering, change);
	if (status != ARY_OK)
		return status;
	if (change->op == ARY_CHANGE_SET)
		place.size = gathering->lines.size - place.at;
	gathering->has_parts = false;
	if (!ary_buf_append(&gathering->places, bytes) ||
	    !ary_buf_append(&gathering->keys, change->key))
		return ary_fail(&gathering->err, ARY_NO_MEMORY, "no memory for the keys");
	return ARY_OK;
}

/* Keeps SET, the record of places, until the last Mark says whether the export needs it. */
static enum ary_status keep_record(struct gathering *gathering, const struct ary_change *set)
{
	const struct ary_change removal = {.op = ARY_CHANGE_RM, .key = set->key};

	gathering->record.size = 0;
	if (!ary_buf_append(&gathering->record, set->value))
		return ary_fail(&gathering->err, ARY_NO_MEMORY, "no memory for a line");
	return add_place(gathering, &removal);
}

/* A point-in-time read of an earlier version has no record of places. */
static enum ary_status add_record(struct gathering *gathering)
{
	const struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = ary_bytes_of(ARY_PLACES_KEY),
		.value = gathering->record.size > 0 ? ary_buf_view(&gathering->record)
						    : ary_bytes_of(ARY_PLACES_UNKNOWN),
		.about = {.type = ary_bytes_of("application/json")},
	};

	return add_place(gathering, &set);
}

static enum ary_status take(struct gathering *gathering, const struct ary_change *change)
{
	switch (change->op) {
	case ARY_CHANGE_RESET:
		return reset(gathering);
	case ARY_CHANGE_PART:
		return add_part(gathering, change);
	case ARY_CHANGE_SET:
		return ary_place_is_record(change->key, change->value)
			       ? keep_record(gathering, change)
			       : add_place(gathering, change);
	case ARY_CHANGE_RM:
		return add_place(gathering, change);
	case ARY_CHANGE_MARK:
		gathering->mark_ms = change->time_ms;
		gathering->needs_record = change->elsewhere && !change->partial &&
					  *gathering->config->prefix == '\0';
		return ARY_OK;
	default:
		return ARY_OK;
	}
}

static bool take_line(void *context, struct ary_bytes line)
{
	struct gathering *gathering = context;
	struct ary_change change;

	gathering->status = ary_change_decode(line, &gathering->scratch, &change, &gathering->err);
	if (gathering->status == ARY_OK)
		gathering->status = take(gathering, &change);
	return gathering->status == ARY_OK;
}

/* ---- What is printed ---- */

static struct ary_bytes key_of(const struct gathering *gathering, const struct place *place)
{
	return (struct ary_bytes){gathering->keys.data + place->key_at, place->key_size};
}

/* By keys, and for one key by the order of its changes. */
static int compare(const void *a, const void *b, void *context)
{
	const struct gathering *gathering = context;
	const struct place *one = a;
	const struct place *other = b;
	int order = ary_bytes_compare(key_of(gathering, one), key_of(gathering, other));

	if (order != 0)
		return order;
	return one->key_at < other->key_at ? -1 : one->key_at > other->key_at;
}

/* Whether the value at PLACE existed at the Mark. If it has expired, the line that says so may come
 * up to a second later. */
static bool existed(const struct gathering *gathering, const struct place *place)
{
	return place->size > 0 &&
	       (place->expires_ms == 0 || place->expires_ms > gathering->mark_ms);
}

static enum ary_status print_lines(struct gathering *gathering, const struct place *place)
{
	enum ary_status status = ARY_OK;

	for (uint64_t done = 0; done < place->size && status == ARY_OK && ary_console_good();
	     done += gathering->line.size) {
		uint64_t left = place->size - done;

		gathering->line.size = 0;
		status = ary_scratch_read(&gathering->lines, place->at + done,
					  left < PIECE_BYTES ? (size_t)left : PIECE_BYTES,
					  &gathering->line, &gathering->err);
		if (status == ARY_OK)
			ary_console_write(ary_buf_view(&gathering->line));
	}
	return status;
}

static enum ary_status print_all(struct gathering *gathering)
{
	struct place *places = (struct place *)(void *)gathering->places.data;
	size_t count = gathering->places.size / sizeof(*places);
	enum ary_status status = ARY_OK;
	uint64_t printed_bytes = 0;

	if (count > 0)
		qsort_r(places, count, sizeof(*places), compare, gathering);
	for (size_t i = 0; i < count && status == ARY_OK && ary_console_good(); i++) {
		if (i + 1 < count && ary_bytes_equal(key_of(gathering, &places[i]),
						     key_of(gathering, &places[i + 1])))
			continue;
		if (existed(gathering, &places[i]))
			status = print_lines(gathering, &places[i]);
		printed_bytes += places[i].size;
		/* If the lines go to a terminal, they show the progress themselves. */
		if (i % 1024 == 0 && !ary_is_terminal(1))
			ary_console_progress("exporting", printed_bytes, gathering->lines.size);
	}
	ary_console_clear_progress();
	return status;
}

/* ---- All of it ---- */

/* Gets the lines of all keys that are wanted. */
static enum ary_exit gather(struct gathering *gathering, struct ary_store *store)
{
	const struct ary_config *config = gathering->config;
	const struct ary_change_query query = {.prefix = ary_bytes_of(config->prefix)};

	if (*config->at != '\0')
		return ary_past_lines(config, store, false, take_line, gathering);
	return ary_change_stream_read(config, &query, take_line, gathering);
}

static void release(struct gathering *gathering)
{
	ary_scratch_close(&gathering->lines);
	ary_buf_release(&gathering->places);
	ary_buf_release(&gathering->keys);
	ary_buf_release(&gathering->scratch);
	ary_buf_release(&gathering->line);
	ary_buf_release(&gathering->record);
}

enum ary_exit ary_export_sorted(const struct ary_config *config)
{
	struct gathering gathering = {.config = config};
	struct ary_store *store;
	struct ary_error err;
	enum ary_exit code;

	if (ary_scratch_open(&gathering.lines, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	code = ary_local_open(config, ARY_LOCAL_READ, &store);
	if (code == ARY_EXIT_OK)
		code = gather(&gathering, store);
	if (code == ARY_EXIT_OK && gathering.needs_record)
		gathering.status = add_record(&gathering);
	if (code == ARY_EXIT_OK && gathering.status == ARY_OK)
		gathering.status = print_all(&gathering);
	if (gathering.status != ARY_OK)
		code = ary_local_refused(&gathering.err);
	release(&gathering);
	return ary_local_close(store, code);
}
