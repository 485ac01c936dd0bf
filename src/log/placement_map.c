/* SPDX-License-Identifier: MIT */
#include "log/placement_map.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "log/decode_json.h"
#include "log/json_string.h"

static const char *const state_names[] = {
	[ARY_PLACEMENT_HERE] = "here",
	[ARY_PLACEMENT_COPYING] = "copying",
	[ARY_PLACEMENT_AWAY] = "away",
	[ARY_PLACEMENT_UNKNOWN] = "unknown",
};

enum { STATE_COUNT = sizeof(state_names) / sizeof(state_names[0]) };

struct ary_bytes ary_placement_url(const struct ary_placement *placement, size_t i)
{
	struct ary_bytes url = placement->to.size > 0 ? placement->to : placement->at;
	struct ary_bytes rest = placement->also;

	for (; i > 0; i--)
		url = ary_bytes_cut(rest, '\0', &rest);
	return url;
}

bool ary_placement_have_same_shard(const struct ary_placement *a, const struct ary_placement *b)
{
	return a->store != 0 && b->store != 0 ? a->store == b->store
					      : ary_bytes_equal(a->at, b->at);
}

/* ---- Writing ---- */

static bool write_text(struct ary_buf *out, const char *name, struct ary_bytes text)
{
	return text.size == 0 ||
	       (ary_buf_printf(out, ",\"%s\":", name) && ary_json_string_append(out, text));
}

static bool write_also(struct ary_buf *out, struct ary_bytes also)
{
	bool done = also.size == 0 || ary_buf_append(out, ary_bytes_of(",\"also\":["));

	while (done && also.size > 0)
		done = ary_json_string_append(out, ary_bytes_cut(also, '\0', &also)) &&
		       ary_buf_append(out, ary_bytes_of(also.size > 0 ? "," : "]"));
	return done;
}

static bool write_number(struct ary_buf *out, const char *name, uint64_t number)
{
	return number == 0 || ary_buf_printf(out, ",\"%s\":%" PRIu64, name, number);
}

bool ary_placement_map_write(const struct ary_placement_map *map, struct ary_buf *out)
{
	bool done = ary_buf_append(out, ary_bytes_of("{"));

	for (size_t i = 0; done && i < map->count; i++) {
		const struct ary_placement *placement = &map->all[i];

		done = (i == 0 || ary_buf_append(out, ary_bytes_of(","))) &&
		       ary_json_string_append(out, placement->prefix) &&
		       ary_buf_printf(out, ":{\"state\":\"%s\"", state_names[placement->state]) &&
		       write_text(out, "at", placement->at) &&
		       write_text(out, "to", placement->to) && write_also(out, placement->also) &&
		       write_number(out, "store", placement->store) &&
		       write_number(out, "move", placement->move) &&
		       write_number(out, "copied", placement->copied) &&
		       write_number(out, "timeline", placement->timeline) &&
		       write_number(out, "since", placement->since) &&
		       write_number(out, "claimed", placement->claimed) &&
		       (i > 0 || (write_number(out, "self", map->self) &&
				  write_text(out, "backup", map->backup) &&
				  write_text(out, "takeovers", map->takeovers))) &&
		       ary_buf_append(out, ary_bytes_of("}"));
	}
	return done && ary_buf_append(out, ary_bytes_of("}"));
}

bool ary_placement_map_write_unknown(const struct ary_placement_map *backup, struct ary_buf *out)
{
	struct ary_placement unknown = {.state = ARY_PLACEMENT_UNKNOWN};
	struct ary_placement_map map = {
		.all = &unknown,
		.count = 1,
		.self = backup->self,
		.backup = backup->backup,
	};
	struct ary_buf text = {.size = 0};
	bool done = true;

	/* If the shard was a restored one itself, BACKUP has the map that it was restored from. */
	if (backup->count > 0 && backup->all[0].state != ARY_PLACEMENT_UNKNOWN) {
		struct ary_placement_map plain = *backup;

		plain.takeovers.size = 0;
		done = ary_placement_map_write(&plain, &text);
		map.backup = ary_buf_view(&text);
	}
	done = done && ary_placement_map_write(&map, out);
	ary_buf_release(&text);
	return done;
}

/* ---- Reading ---- */

/* Appends TEXT and a zero byte to STORAGE, which has room, and makes *OUT refer to the copy. */
static void copy(struct ary_buf *storage, struct ary_bytes text, struct ary_bytes *out)
{
	uint8_t *at = storage->data + storage->size;

	if (text.size > 0)
		memcpy(at, text.data, text.size);
	at[text.size] = '\0';
	storage->size += text.size + 1;
	*out = (struct ary_bytes){at, text.size};
}

/* Whether URL is a plain http or https base URL. Shards append paths to it. It must have no
 * password, because every client that may read the placement map sees it. */
static bool is_url(struct ary_bytes url)
{
	struct ary_bytes rest;
	struct ary_bytes scheme = ary_bytes_cut(url, ':', &rest);
	bool is_http = ary_bytes_equal(scheme, ary_bytes_of("http")) ||
		       ary_bytes_equal(scheme, ary_bytes_of("https"));

	return is_http && rest.size > 2 && memcmp(rest.data, "//", 2) == 0 && rest.data[2] != '/' &&
	       rest.data[rest.size - 1] != '/' && url.size <= ARY_PLACEMENT_URL_BYTES_MAX &&
	       ary_bytes_printable(url) && memchr(url.data, '@', url.size) == NULL &&
	       memchr(url.data, '?', url.size) == NULL && memchr(url.data, '#', url.size) == NULL &&
	       memchr(url.data, ' ', url.size) == NULL;
}

static enum ary_status read_text(const struct ary_fields *fields, const char *name,
				 struct ary_bytes *out)
{
	struct ary_bytes text;

	if (!ary_fields_has(fields, name))
		return ARY_OK;
	enum ary_status status = ary_fields_string(fields, name, &text);
	if (status == ARY_OK)
		copy(fields->scratch, text, out);
	return status;
}

#define URL_RULE \
	"such as http://b.example:8080, without a slash at its end and without a password"

static enum ary_status read_url(const struct ary_fields *fields, const char *name,
				struct ary_bytes *out)
{
	enum ary_status status = read_text(fields, name, out);

	if (status == ARY_OK && ary_fields_has(fields, name) && !is_url(*out))
		return ary_fields_refuse(fields, name, "is not a URL " URL_RULE);
	return status;
}

static enum ary_status read_also(const struct ary_fields *fields, struct ary_bytes *out)
{
	const json_t *also = json_object_get(fields->object, "also");
	size_t start = fields->scratch->size;
	const json_t *item;
	size_t i;

	if (also == NULL)
		return ARY_OK;
	if (!json_is_array(also) || json_array_size(also) >= ARY_PLACEMENT_URLS_MAX)
		return ary_fields_refuse(fields, "also", "is not an array of at most 8 URLs");
	json_array_foreach(also, i, item) {
		struct ary_bytes url = {(const uint8_t *)json_string_value(item),
					json_string_length(item)};

		if (!is_url(url))
			return ary_fields_refuse(fields, "also", "must have URLs " URL_RULE);
		copy(fields->scratch, url, &url);
	}
	*out = (struct ary_bytes){fields->scratch->data + start, fields->scratch->size - start};
	return ARY_OK;
}

static enum ary_status read_state(const struct ary_fields *fields, enum ary_placement_state *out)
{
	struct ary_bytes name;
	enum ary_status status = ary_fields_string(fields, "state", &name);

	if (status != ARY_OK)
		return status;
	for (int i = 0; i < STATE_COUNT; i++) {
		if (!ary_bytes_equal(name, ary_bytes_of(state_names[i])))
			continue;
		*out = (enum ary_placement_state)i;
		return ARY_OK;
	}
	return ary_fields_refuse(fields, "state", "is not here, copying or away");
}

static enum ary_status read_number(const struct ary_fields *fields, const char *name, uint64_t *out)
{
	return ary_fields_has(fields, name) ? ary_fields_number(fields, name, 1, out) : ARY_OK;
}

static enum ary_status read_placement(const struct ary_fields *fields, struct ary_placement *out)
{
	if (!json_is_object(fields->object))
		return ary_fail(fields->err, ARY_CORRUPT, "a placement is not an object");
	enum ary_status status = read_state(fields, &out->state);
	if (status == ARY_OK)
		status = read_url(fields, "at", &out->at);
	if (status == ARY_OK)
		status = read_url(fields, "to", &out->to);
	if (status == ARY_OK)
		status = read_also(fields, &out->also);
	if (status == ARY_OK)
		status = read_number(fields, "store", &out->store);
	if (status == ARY_OK)
		status = read_number(fields, "move", &out->move);
	if (status == ARY_OK)
		status = read_number(fields, "copied", &out->copied);
	if (status == ARY_OK)
		status = read_number(fields, "timeline", &out->timeline);
	if (status == ARY_OK)
		status = read_number(fields, "since", &out->since);
	if (status == ARY_OK)
		status = read_number(fields, "claimed", &out->claimed);
	bool needs_at = out->state == ARY_PLACEMENT_COPYING || out->state == ARY_PLACEMENT_AWAY;
	if (status == ARY_OK && (out->at.size > 0) != needs_at)
		return ary_fields_refuse(fields, "at", "belongs to the states copying and away");
	if (status == ARY_OK && out->to.size > 0 && out->state != ARY_PLACEMENT_HERE)
		return ary_fields_refuse(fields, "to", "belongs to the state here");
	if (status == ARY_OK && !needs_at && out->to.size == 0 &&
	    (out->also.size > 0 || out->store > 0))
		return ary_fields_refuse(fields, out->store > 0 ? "store" : "also",
					 "needs at or to");
	return status;
}

/* Reads the fields of the whole MAP, if the placement in FIELDS has them. */
static enum ary_status read_map_fields(const struct ary_fields *fields,
				       struct ary_placement_map *map)
{
	enum ary_status status = read_number(fields, "self", &map->self);

	if (status == ARY_OK)
		status = read_text(fields, "backup", &map->backup);
	return status == ARY_OK ? read_text(fields, "takeovers", &map->takeovers) : status;
}

static int compare(const void *a, const void *b)
{
	const struct ary_placement *left = a;
	const struct ary_placement *right = b;

	return ary_bytes_compare(left->prefix, right->prefix);
}

/* Reads the JSON object ROOT, with one placement for each prefix, into MAP, which has room for
 * them. */
static enum ary_status read_all(struct ary_fields *fields, json_t *root,
				struct ary_placement_map *map)
{
	const char *name;
	json_t *value;

	json_object_foreach(root, name, value) {
		struct ary_placement *placement = &map->all[map->count];

		copy(&map->text, ary_bytes_of(name), &placement->prefix);
		fields->object = value;
		enum ary_status status = read_placement(fields, placement);
		if (status == ARY_OK)
			status = read_map_fields(fields, map);
		if (status != ARY_OK)
			return status;
		map->count++;
	}
	if (map->count > 1)
		qsort(map->all, map->count, sizeof(*map->all), compare);
	return ARY_OK;
}

enum ary_status ary_placement_map_read(struct ary_bytes text, struct ary_placement_map *out,
				       struct ary_error *err)
{
	struct ary_placement_map map = {.count = 0};
	struct ary_fields fields = {.err = err, .scratch = &map.text};
	json_t *root = NULL;
	size_t size;
	enum ary_status status = ary_fields_parse_first(text, &fields, &root, &size);

	if (status != ARY_OK)
		return status;
	if (!json_is_object(root) || json_object_size(root) > ARY_PLACEMENT_COUNT_MAX ||
	    ary_bytes_skip_space(ary_bytes_skip(text, size)).size > 0) {
		json_decref(root);
		return ary_fail(err, ARY_CORRUPT,
				"a placement map is one object with at most %d members",
				ARY_PLACEMENT_COUNT_MAX);
	}
	/* The size of TEXT is enough for copies of all its strings: a copy gains a NUL, but loses
	 * its two quotes. */
	map.all = ary_try_alloc_zeroed((json_object_size(root) + 1) * sizeof(*map.all));
	if (map.all == NULL || !ary_buf_reserve(&map.text, text.size))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for the placement map");
	else
		status = read_all(&fields, root, &map);
	json_decref(root);
	if (status == ARY_OK)
		*out = map;
	else
		ary_placement_map_free(&map);
	return status;
}

void ary_placement_map_free(struct ary_placement_map *map)
{
	free(map->all);
	ary_buf_release(&map->text);
	*map = (struct ary_placement_map){.count = 0};
}

/* Returns how many placements of MAP sort before KEY, or are equal to it. */
static size_t count_up_to(const struct ary_placement_map *map, struct ary_bytes key)
{
	size_t low = 0;

	for (size_t high = map->count; low < high;) {
		size_t middle = low + (high - low) / 2;

		if (ary_bytes_compare(map->all[middle].prefix, key) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct ary_placement *ary_placement_map_next_inside(const struct ary_placement_map *map,
							  struct ary_bytes prefix,
							  const struct ary_placement *previous)
{
	size_t i = previous == NULL ? count_up_to(map, prefix) : (size_t)(previous - map->all) + 1;

	return i < map->count && ary_placement_is_inside(&map->all[i], prefix) ? &map->all[i]
									       : NULL;
}

const struct ary_placement *ary_placement_map_find(const struct ary_placement_map *map,
						   struct ary_bytes key)
{
	for (;;) {
		size_t end = count_up_to(map, key);

		if (end == 0)
			return NULL;
		const struct ary_placement *last = &map->all[end - 1];
		if (ary_bytes_start_with(key, last->prefix))
			return last;
		/* LAST sorts between the match and KEY, so it begins with the match too. Search
		 * again for the bytes that LAST and KEY share. */
		size_t shared = 0;
		while (key.data[shared] == last->prefix.data[shared])
			shared++;
		key.size = shared;
	}
}

const struct ary_placement *ary_placement_map_lookup(const struct ary_placement_map *map,
						     struct ary_bytes key)
{
	static const struct ary_placement here = {.state = ARY_PLACEMENT_HERE};
	const struct ary_placement *placement = ary_placement_map_find(map, key);

	return placement != NULL ? placement : &here;
}

const struct ary_placement *ary_placement_map_find_exact(const struct ary_placement_map *map,
							 struct ary_bytes prefix)
{
	const struct ary_placement *placement = ary_placement_map_find(map, prefix);

	return placement != NULL && placement->prefix.size == prefix.size ? placement : NULL;
}

/* ---- Migration steps ---- */

bool ary_placement_is_map(struct ary_bytes key, struct ary_bytes value)
{
	struct ary_placement_map map = {.count = 0};
	bool is_map = ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) &&
		      ary_placement_map_read(value, &map, NULL) == ARY_OK && map.count > 0;

	ary_placement_map_free(&map);
	return is_map;
}

enum ary_status ary_placement_step_read(struct ary_bytes text, struct ary_placement_step *out,
					struct ary_error *err)
{
	struct ary_placement_map map = {.count = 0};
	enum ary_status status = ary_placement_map_read(text, &map, err);

	if (status == ARY_CORRUPT && ary_bytes_are_utf16(text))
		return ary_fail(err, status, "the placement map is UTF-16; " ARY_UTF16_HINT);
	if (status != ARY_OK)
		return status;
	if (map.count == 0) {
		ary_placement_map_free(&map);
		return ary_fail(err, ARY_CORRUPT, "no prefix is named");
	}
	*out = (struct ary_placement_step){map.all[0], text, map.count, map};
	return ARY_OK;
}

void ary_placement_step_release(struct ary_placement_step *step)
{
	ary_placement_map_free(&step->map);
}
