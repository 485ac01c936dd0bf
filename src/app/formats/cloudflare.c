/* SPDX-License-Identifier: MIT */
#include "app/formats/cloudflare.h"

#include "app/formats/json_entry.h"
#include "base/number.h"
#include "log/meta.h"

/* The year 5138. A larger expiration is most likely in milliseconds. */
#define EXPIRATION_S_MAX UINT64_C(99999999999)

/* `wrangler kv key list` has `name` for the key. Backup scripts add the values to that list. */
enum { VALUE, BASE64, EXPIRATION, TTL, METADATA, KEY, NAME, FIELD_COUNT };

static const char *const names[FIELD_COUNT] = {"value",	   "base64", "expiration", "expiration_ttl",
					       "metadata", "key",    "name"};

/* Parses a number from 1 to MAX, with or without quotes. Rounds a fraction up. */
static bool parse_seconds(struct ary_bytes json, uint64_t max, uint64_t *out)
{
	if (json.data[0] == '"')
		json = (struct ary_bytes){json.data + 1, json.size - 2};
	return ary_parse_duration(json, 1000, out) && *out > 0 && *out <= max;
}

/* The TTL wins over the expiration, as in Workers KV. */
static bool read_expiry(struct ary_json_stream *stream, const struct ary_bytes *fields,
			struct ary_change *set)
{
	uint64_t seconds = 0;

	if (ary_json_entry_has(fields[TTL]))
		return parse_seconds(fields[TTL], ARY_TTL_SECONDS_MAX, &set->ttl_s) ||
		       ary_json_stream_refuse(stream, "field \"expiration_ttl\" must be a number "
						      "of seconds, above 0 and up to 100 years");
	if (ary_json_entry_has(fields[EXPIRATION]) &&
	    !parse_seconds(fields[EXPIRATION], EXPIRATION_S_MAX, &seconds))
		return ary_json_stream_refuse(
			stream, "field \"expiration\" must be a number of seconds since 1970");
	set->attributes.expires_ms = seconds * 1000;
	return true;
}

/* Adds FIELD to `meta`: a string as its text, another value as JSON. Uses `value` as scratch. */
static bool add_metadata(struct ary_json_entry *entry, const struct ary_json_field *field)
{
	struct ary_bytes text = field->json;

	if (text.data[0] == '"') {
		if (!ary_json_entry_text(entry, "metadata", text, &entry->value))
			return false;
		text = ary_buf_view(&entry->value);
	}
	enum ary_status status = ary_meta_add(&entry->meta, 0, field->name, text, NULL);
	return status == ARY_NO_MEMORY ? ary_json_stream_lack_memory(&entry->stream)
				       : status == ARY_OK;
}

/* Reports the field NAME of the metadata as "KEY (NAME)". */
static void omit_metadata(struct ary_json_entry *entry, struct ary_bytes name)
{
	const size_t key_bytes = entry->key.size;

	if (ary_buf_printf(&entry->key, " (%.*s)", (int)name.size, (const char *)name.data))
		ary_json_entry_omit(entry, "metadata fields that do not fit an HTTP header");
	else
		ary_json_stream_lack_memory(&entry->stream);
	entry->key.size = key_bytes;
}

static void read_metadata(struct ary_json_entry *entry, struct ary_bytes json)
{
	struct ary_json_field field = {.name = ary_bytes_of("metadata"), .json = json};

	if (!ary_json_entry_has(json))
		return;
	if (json.data[0] != '{') {
		if (!add_metadata(entry, &field))
			omit_metadata(entry, field.name);
		return;
	}
	while (ary_json_entry_next_field(entry, json, &field)) {
		if (!add_metadata(entry, &field))
			omit_metadata(entry, field.name);
	}
}

static bool read_value(struct ary_json_entry *entry, const struct ary_bytes *fields)
{
	if (ary_json_entry_is(fields[BASE64], "true"))
		return ary_json_entry_base64(entry, "value", fields[VALUE], &entry->value);
	if (ary_json_entry_has(fields[BASE64]) && !ary_json_entry_is(fields[BASE64], "false"))
		return ary_json_stream_refuse(&entry->stream,
					      "field \"base64\" must be true or false");
	return ary_json_entry_text(entry, "value", fields[VALUE], &entry->value);
}

static void yield_pair(struct ary_json_entry *entry, struct ary_bytes key,
		       const struct ary_bytes *fields)
{
	struct ary_change set = {0};

	if (!ary_json_entry_text(entry, "key", key, &entry->key) ||
	    !read_expiry(&entry->stream, fields, &set))
		return;
	if (ary_json_entry_is(fields[VALUE], "null")) {
		ary_reader_skip(entry->stream.reader, "keys without a value",
				ary_buf_view(&entry->key));
		return;
	}
	if (set.attributes.expires_ms > 0 &&
	    set.attributes.expires_ms <= entry->stream.reader->now_ms) {
		ary_reader_skip(entry->stream.reader, "expired keys", ary_buf_view(&entry->key));
		return;
	}
	read_metadata(entry, fields[METADATA]);
	if (!read_value(entry, fields))
		return;
	set.value = ary_buf_view(&entry->value);
	ary_json_entry_yield(entry, &set);
}

/* Reads the loaded item of an array for `bulk put`. */
static void read_record(struct ary_json_entry *entry)
{
	struct ary_bytes fields[FIELD_COUNT] = {0};

	if (entry->stream.value.data[0] != '"' &&
	    !ary_json_entry_pick(entry, names, FIELD_COUNT, fields))
		return;
	if (fields[VALUE].size == 0)
		ary_json_stream_refuse(
			&entry->stream,
			"the entry has no value; for a list of keys, fetch the values first with "
			"wrangler kv bulk get FILE");
	else if (fields[KEY].size > 0 && fields[NAME].size > 0)
		ary_json_stream_refuse(&entry->stream,
				       "the entry has both \"key\" and \"name\"; remove one");
	else
		yield_pair(entry, fields[KEY].size > 0 ? fields[KEY] : fields[NAME], fields);
}

/* Reads the loaded member of an object from `bulk get`: a value, or the fields before KEY. */
static void read_member(struct ary_json_entry *entry)
{
	struct ary_bytes fields[KEY] = {0};

	if (entry->stream.value.data[0] != '{')
		fields[VALUE] = ary_buf_view(&entry->stream.value);
	else if (!ary_json_entry_pick(entry, names, KEY, fields))
		return;
	yield_pair(entry, ary_buf_view(&entry->stream.name), fields);
}

static void enter_root(struct ary_json_stream *stream)
{
	if (ary_json_stream_enter(stream, '[') || ary_json_stream_enter(stream, '{') ||
	    (stream->roots > 1 && ary_json_stream_take(stream, ARY_CLOUDFLARE_TRAILER)))
		return;
	ary_json_stream_refuse(stream,
			       "expected a JSON array or object; remove Wrangler's messages");
}

static void advance(struct ary_json_entry *entry)
{
	struct ary_json_stream *stream = &entry->stream;

	if (!ary_json_stream_next(stream))
		return;
	if (stream->depth == 0)
		enter_root(stream);
	else if (!ary_json_stream_load(stream))
		return;
	else if (stream->name.size > 0)
		read_member(entry);
	else
		read_record(entry);
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	return ary_json_entry_step(reader, advance, err);
}

const struct ary_format *ary_cloudflare_format(void)
{
	static const struct ary_format format = {
		.name = "cloudflare",
		.state_bytes = sizeof(struct ary_json_entry),
		.step = step,
		.release = ary_json_entry_release,
	};

	return &format;
}
