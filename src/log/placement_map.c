/* SPDX-License-Identifier: MIT */
#include "log/placement_map.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "log/decode_json.h"
#include "log/json_string.h"

static const char *const state_names[] = {
	[ARY_PLACE_HERE] = "here",
	[ARY_PLACE_COPYING] = "copying",
	[ARY_PLACE_AWAY] = "away",
	[ARY_PLACE_UNKNOWN] = "unknown",
};

enum { STATE_COUNT = sizeof(state_names) / sizeof(state_names[0]) };

/* ---- Writing ---- */

static bool write_string(struct ary_buf *out, struct ary_bytes text)
{
	if (!ary_buf_reserve(out, text.size * ARY_TEXT_ESCAPE_BYTES_MAX + 2))
		return false;
	uint8_t *at = out->data + out->size;
	*at++ = '"';
	at = ary_text_escape(text, at);
	*at++ = '"';
	out->size = (size_t)(at - out->data);
	return true;
}

static bool write_url(struct ary_buf *out, const char *name, struct ary_bytes url)
{
	return url.size == 0 || (ary_buf_printf(out, ",\"%s\":", name) && write_string(out, url));
}

static bool write_number(struct ary_buf *out, const char *name, uint64_t number)
{
	return number == 0 || ary_buf_printf(out, ",\"%s\":%" PRIu64, name, number);
}

bool ary_place_list_write(const struct ary_place *places, size_t count, struct ary_buf *out)
{
	bool done = ary_buf_append(out, ary_bytes_of("{"));

	for (size_t i = 0; done && i < count; i++) {
		const struct ary_place *place = &places[i];

		done = (i == 0 || ary_buf_append(out, ary_bytes_of(","))) &&
		       write_string(out, place->prefix) &&
		       ary_buf_printf(out, ":{\"state\":\"%s\"", state_names[place->state]) &&
		       write_url(out, "at", place->at) && write_url(out, "to", place->to) &&
		       write_number(out, "move", place->move) &&
		       write_number(out, "copied", place->copied) &&
		       write_number(out, "since", place->since) &&
		       write_number(out, "claimed", place->claimed) &&
		       ary_buf_append(out, ary_bytes_of("}"));
	}
	return done && ary_buf_append(out, ary_bytes_of("}"));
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

/* A store adds paths to the URL, and everybody who may read the key can see it. */
static bool is_url(struct ary_bytes url)
{
	struct ary_bytes rest;
	struct ary_bytes scheme = ary_bytes_cut(url, ':', &rest);
	bool is_http = ary_bytes_equal(scheme, ary_bytes_of("http")) ||
		       ary_bytes_equal(scheme, ary_bytes_of("https"));

	return is_http && rest.size > 2 && memcmp(rest.data, "//", 2) == 0 && rest.data[2] != '/' &&
	       rest.data[rest.size - 1] != '/' && url.size <= ARY_PLACE_URL_BYTES_MAX &&
	       ary_bytes_printable(url) && memchr(url.data, '@', url.size) == NULL &&
	       memchr(url.data, '?', url.size) == NULL && memchr(url.data, '#', url.size) == NULL &&
	       memchr(url.data, ' ', url.size) == NULL;
}

static enum ary_status read_url(const struct ary_fields *fields, const char *name,
				struct ary_bytes *out)
{
	struct ary_bytes url;

	if (!ary_fields_has(fields, name))
		return ARY_OK;
	enum ary_status status = ary_fields_string(fields, name, &url);
	if (status != ARY_OK)
		return status;
	if (!is_url(url))
		return ary_fields_refuse(fields, name,
					 "is no URL such as http://b.example:8080, without a slash "
					 "at its end and without a password");
	copy(fields->scratch, url, out);
	return ARY_OK;
}

static enum ary_status read_state(const struct ary_fields *fields, enum ary_place_state *out)
{
	struct ary_bytes name;
	enum ary_status status = ary_fields_string(fields, "state", &name);

	if (status != ARY_OK)
		return status;
	for (int i = 0; i < STATE_COUNT; i++) {
		if (!ary_bytes_equal(name, ary_bytes_of(state_names[i])))
			continue;
		*out = (enum ary_place_state)i;
		return ARY_OK;
	}
	return ary_fields_refuse(fields, "state", "is not here, copying or away");
}

static enum ary_status read_number(const struct ary_fields *fields, const char *name, uint64_t *out)
{
	return ary_fields_has(fields, name) ? ary_fields_number(fields, name, 1, out) : ARY_OK;
}

static enum ary_status read_place(const struct ary_fields *fields, struct ary_place *out)
{
	if (!json_is_object(fields->object))
		return ary_fail(fields->err, ARY_CORRUPT, "a place is not an object");
	enum ary_status status = read_state(fields, &out->state);
	if (status == ARY_OK)
		status = read_url(fields, "at", &out->at);
	if (status == ARY_OK)
		status = read_url(fields, "to", &out->to);
	if (status == ARY_OK)
		status = read_number(fields, "move", &out->move);
	if (status == ARY_OK)
		status = read_number(fields, "copied", &out->copied);
	if (status == ARY_OK)
		status = read_number(fields, "since", &out->since);
	if (status == ARY_OK)
		status = read_number(fields, "claimed", &out->claimed);
	bool needs_at = out->state == ARY_PLACE_COPYING || out->state == ARY_PLACE_AWAY;
	if (status == ARY_OK && (out->at.size > 0) != needs_at)
		return ary_fields_refuse(fields, "at", "belongs to the states copying and away");
	if (status == ARY_OK && out->to.size > 0 && out->state != ARY_PLACE_HERE)
		return ary_fields_refuse(fields, "to", "belongs to the state here");
	return status;
}

static int compare(const void *a, const void *b)
{
	const struct ary_place *left = a;
	const struct ary_place *right = b;

	return ary_bytes_compare(left->prefix, right->prefix);
}

/* Reads all members of ROOT into LIST, which has room for them. */
static enum ary_status read_all(struct ary_fields *fields, json_t *root,
				struct ary_place_list *list)
{
	const char *name;
	json_t *value;

	json_object_foreach(root, name, value) {
		struct ary_place *place = &list->all[list->count];

		copy(&list->text, ary_bytes_of(name), &place->prefix);
		fields->object = value;
		enum ary_status status = read_place(fields, place);
		if (status != ARY_OK)
			return status;
		list->count++;
	}
	if (list->count > 1)
		qsort(list->all, list->count, sizeof(*list->all), compare);
	return ARY_OK;
}

enum ary_status ary_place_list_read(struct ary_bytes text, struct ary_place_list *out,
				    struct ary_error *err)
{
	struct ary_place_list list = {.count = 0};
	struct ary_fields fields = {.err = err, .scratch = &list.text};
	json_t *root;
	size_t size;
	enum ary_status status = ary_fields_parse_first(text, &fields, &root, &size);

	if (status != ARY_OK)
		return status;
	if (!json_is_object(root) || json_object_size(root) > ARY_PLACE_COUNT_MAX ||
	    ary_bytes_skip_space(ary_bytes_skip(text, size)).size > 0) {
		json_decref(root);
		return ary_fail(err, ARY_CORRUPT, "places are one object with at most %d members",
				ARY_PLACE_COUNT_MAX);
	}
	/* In the text each string has quotes, so there is room for a terminator. */
	list.all = ary_try_alloc_zeroed((json_object_size(root) + 1) * sizeof(*list.all));
	if (list.all == NULL || !ary_buf_reserve(&list.text, text.size))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for places");
	else
		status = read_all(&fields, root, &list);
	json_decref(root);
	if (status == ARY_OK)
		*out = list;
	else
		ary_place_list_free(&list);
	return status;
}

void ary_place_list_free(struct ary_place_list *list)
{
	free(list->all);
	ary_buf_release(&list->text);
	*list = (struct ary_place_list){.count = 0};
}

const struct ary_place *ary_place_list_find(const struct ary_place_list *list, struct ary_bytes key)
{
	size_t i = list->count;

	/* A longer prefix comes after a shorter one. */
	while (i > 0 && !ary_bytes_start_with(key, list->all[i - 1].prefix))
		i--;
	return i > 0 ? &list->all[i - 1] : NULL;
}

/* ---- Steps ---- */

bool ary_place_is_record(struct ary_bytes key, struct ary_bytes value)
{
	struct ary_place_list list = {.count = 0};
	bool is_record = ary_bytes_equal(key, ary_bytes_of(ARY_PLACES_KEY)) &&
			 ary_place_list_read(value, &list, NULL) == ARY_OK && list.count > 0;

	ary_place_list_free(&list);
	return is_record;
}

enum ary_status ary_place_step_read(struct ary_bytes text, struct ary_place_step *out,
				    struct ary_error *err)
{
	struct ary_place_list list = {.count = 0};
	enum ary_status status = ary_place_list_read(text, &list, err);

	if (status != ARY_OK)
		return status;
	if (list.count == 0) {
		ary_place_list_free(&list);
		return ary_fail(err, ARY_CORRUPT, "no prefix is named");
	}
	*out = (struct ary_place_step){list.all[0], text, list.count, list};
	return ARY_OK;
}

void ary_place_step_release(struct ary_place_step *step)
{
	ary_place_list_free(&step->list);
}
