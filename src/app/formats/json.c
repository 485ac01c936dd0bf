/* SPDX-License-Identifier: MIT */
#include "app/formats/json.h"

#include "app/formats/cloudflare.h"
#include "app/formats/json_entry.h"
#include "base/charclass.h"

enum { NAMES_BYTES_MAX = 100 }; /* of the fields that an error lists */

static void yield_value(struct ary_json_entry *entry, struct ary_bytes json)
{
	struct ary_change set = {.value = json,
				 .attributes.type = ary_bytes_of(ARY_READER_JSON_TYPE)};

	if (json.data[0] == '"') {
		if (!ary_json_entry_text(entry, "value", json, &entry->value))
			return;
		set.value = ary_buf_view(&entry->value);
		set.attributes.type = ary_bytes_of(ARY_READER_TEXT_TYPE);
	}
	ary_json_entry_yield(entry, &set);
}

/* Refuses a record without the field NAME, and says what the record has instead. */
static void refuse_missing(struct ary_json_entry *entry, const char *name)
{
	struct ary_json_stream *stream = &entry->stream;
	const bool may_wrap = stream->depth == 0 && stream->roots == 1 &&
			      ary_json_stream_peek(stream) == ARY_JSON_STREAM_END;
	struct ary_json_field field = {0};
	struct ary_buf names = {0};

	while (ary_json_entry_next_field(entry, ary_buf_view(&stream->value), &field)) {
		const int size = (int)field.name.size;
		const char *text = (const char *)field.name.data;

		/* A name must neither control the terminal, nor end the quotes of the command. */
		if (names.size + field.name.size > NAMES_BYTES_MAX ||
		    ary_utf8_span(field.name, ARY_STOPS_JSON) < field.name.size ||
		    memchr(text, '\'', field.name.size) != NULL)
			continue;
		if (may_wrap && ary_bytes_start_with(field.json, ary_bytes_of("[{")))
			ary_json_stream_refuse(
				stream,
				"the object has no field \"%s\"; to import the records inside it, "
				"extract them first with jq '.\"%.*s\"'",
				name, size, text);
		if (!ary_buf_printf(&names, "%s\"%.*s\"",
				    names.size > 0 ? ", " : "; its fields include ", size, text))
			ary_json_stream_lack_memory(stream);
	}
	ary_json_stream_refuse(stream, "the record has no field \"%s\"%.*s", name, (int)names.size,
			       names.size > 0 ? (const char *)names.data : "");
	ary_buf_release(&names);
}

/* Returns the JSON of the loaded record's field NAME. Empty: an error. */
static struct ary_bytes find_field(struct ary_json_entry *entry, const char *name)
{
	struct ary_json_stream *stream = &entry->stream;
	struct ary_json_field field = {0};
	struct ary_bytes found = {0};

	while (ary_json_entry_next_field(entry, ary_buf_view(&stream->value), &field)) {
		if (!ary_bytes_equal(field.name, ary_bytes_of(name)))
			continue;
		if (found.size > 0)
			ary_json_stream_refuse(stream, "field \"%s\" is repeated", name);
		found = field.json;
	}
	if (found.size == 0)
		refuse_missing(entry, name);
	return stream->error.status == ARY_OK ? found : (struct ary_bytes){0};
}

static bool read_key(struct ary_json_entry *entry, const char *name)
{
	const struct ary_bytes json = find_field(entry, name);

	if (json.size == 0)
		return false;
	if (json.data[0] == '"')
		return ary_json_entry_text(entry, "key", json, &entry->key);
	if (json.data[0] != '-' && !ary_byte_is_digit(json.data[0]))
		return ary_json_stream_refuse(
			&entry->stream,
			"field \"%s\" cannot be a key: it is neither a string nor a number", name);
	entry->key.size = 0;
	return ary_buf_append(&entry->key, json) || ary_json_stream_lack_memory(&entry->stream);
}

static void omit_other_fields(struct ary_json_entry *entry, const char *key_name)
{
	const struct ary_reader *reader = entry->stream.reader;
	struct ary_json_field field = {0};

	while (ary_json_entry_next_field(entry, ary_buf_view(&entry->stream.value), &field)) {
		if (!ary_bytes_equal(field.name, ary_bytes_of(key_name)) &&
		    !ary_bytes_equal(field.name, ary_bytes_of(reader->value_name)))
			reader->omit(reader->context, "other fields", field.name);
	}
}

static void read_record(struct ary_json_entry *entry)
{
	const struct ary_reader *reader = entry->stream.reader;
	const char *key_name = reader->key_name != NULL ? reader->key_name : "key";

	if (!ary_json_entry_load_record(entry) || !read_key(entry, key_name))
		return;
	struct ary_bytes value = ary_buf_view(&entry->stream.value);
	if (reader->value_name != NULL) {
		value = find_field(entry, reader->value_name);
		omit_other_fields(entry, key_name);
	}
	if (value.size > 0)
		yield_value(entry, value);
}

static void enter_object(struct ary_json_stream *stream)
{
	const int first = ary_json_stream_peek(stream);

	if (stream->roots == 1 && ary_json_stream_enter(stream, '{'))
		return;
	if (first == '[' || first == '{')
		ary_json_stream_refuse(stream, "the input has %s; " ARY_JSON_KEY_HINT,
				       first == '[' ? "an array" : "several objects");
	else if (stream->roots == 1)
		ary_json_stream_refuse(stream, "the input is not a JSON object; check --format");
	else if (ary_json_stream_take(stream, ARY_CLOUDFLARE_TRAILER))
		ary_json_stream_refuse(stream,
				       "this is Wrangler's output; use --format cloudflare");
	else
		ary_json_stream_refuse(stream,
				       "text follows the end of the JSON object; remove it");
}

static void read_member(struct ary_json_entry *entry)
{
	struct ary_json_stream *stream = &entry->stream;

	if (!ary_json_stream_next(stream))
		return;
	if (stream->depth == 0)
		enter_object(stream);
	else if (ary_json_stream_load(stream) &&
		 ary_json_entry_text(entry, "key", ary_buf_view(&stream->name), &entry->key))
		yield_value(entry, ary_buf_view(&stream->value));
}

static void advance(struct ary_json_entry *entry)
{
	const struct ary_reader *reader = entry->stream.reader;

	if (reader->key_name != NULL || reader->value_name != NULL)
		read_record(entry);
	else
		read_member(entry);
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	return ary_json_entry_step(reader, advance, err);
}

const struct ary_format *ary_json_format(void)
{
	static const struct ary_format format = {
		.name = "json",
		.state_bytes = sizeof(struct ary_json_entry),
		.step = step,
		.release = ary_json_entry_release,
	};

	return &format;
}
