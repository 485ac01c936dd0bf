/* SPDX-License-Identifier: MIT */
#include "app/formats/json_entry.h"

#include "base/base64.h"
#include "base/charclass.h"
#include "log/json_string.h"

enum ary_status ary_json_entry_step(struct ary_reader *reader,
				    void (*advance)(struct ary_json_entry *entry),
				    struct ary_error *err)
{
	struct ary_json_entry *entry = reader->state;

	entry->stream.reader = reader;
	entry->value.size = 0;
	entry->meta.size = 0;
	advance(entry);
	if (entry->stream.error.status != ARY_OK && err != NULL)
		*err = entry->stream.error;
	return entry->stream.error.status;
}

void ary_json_entry_release(void *state)
{
	struct ary_json_entry *entry = state;

	ary_json_stream_release(&entry->stream);
	ary_buf_release(&entry->key);
	ary_buf_release(&entry->value);
	ary_buf_release(&entry->meta);
	ary_json_outline_release(&entry->outline);
	ary_buf_release(&entry->field_name);
}

bool ary_json_entry_load_record(struct ary_json_entry *entry)
{
	struct ary_json_stream *stream = &entry->stream;

	if (!ary_json_stream_next(stream) ||
	    (stream->depth == 0 && ary_json_stream_enter(stream, '[')))
		return false;
	return ary_json_stream_load(stream);
}

#define ESCAPED_NUL "\\u0000"

/* The number of bytes before the first ESCAPED_NUL in TEXT, the content of a valid string. */
static size_t span_to_nul(struct ary_bytes text)
{
	for (size_t at = 0; at < text.size; at += 2) {
		const uint8_t *escape = memchr(text.data + at, '\\', text.size - at);

		if (escape == NULL)
			break;
		at = (size_t)(escape - text.data);
		if (ary_bytes_start_with(ary_bytes_skip(text, at), ary_bytes_of(ESCAPED_NUL)))
			return at;
	}
	return text.size;
}

/* Decodes TEXT, the content of a valid string, to OUT. False: a lone surrogate, which sets no
 * error, or no memory. */
static bool unescape(struct ary_json_entry *entry, struct ary_bytes text, struct ary_buf *out)
{
	out->size = 0;
	if (!ary_buf_reserve(out, text.size + 1))
		return ary_json_stream_lack_memory(&entry->stream);
	for (;;) {
		const struct ary_bytes part = {text.data, span_to_nul(text)};
		size_t size;

		if (!ary_json_string_unescape(part, out->data + out->size, &size))
			return false;
		out->size += size;
		if (part.size == text.size)
			return true;
		out->data[out->size++] = '\0';
		text = ary_bytes_skip(text, part.size + strlen(ESCAPED_NUL));
	}
}

/* False: TEXT is not JSON, which sets no error, or no memory. */
static bool outline(struct ary_json_entry *entry, struct ary_bytes text)
{
	ary_json_outline_release(&entry->outline);
	enum ary_status status = ary_json_outline_init(&entry->outline, text,
						       ARY_JSON_STREAM_DEPTH_MAX, "an entry", NULL);
	return status == ARY_NO_MEMORY ? ary_json_stream_lack_memory(&entry->stream)
				       : status == ARY_OK;
}

bool ary_json_entry_next_field(struct ary_json_entry *entry, struct ary_bytes json,
			       struct ary_json_field *field)
{
	const struct ary_json_outline *nodes = &entry->outline;

	if (field->index == 0 && (json.data[0] != '{' || !outline(entry, json)))
		return ary_json_stream_refuse(&entry->stream, "the record is not a JSON object");
	field->index = field->index == 0 ? 1 : ary_json_outline_node(nodes, field->index)->next;
	if (field->index == ary_json_outline_node(nodes, 0)->next)
		return false;
	const struct ary_json_node *node = ary_json_outline_node(nodes, field->index);
	field->json =
		(struct ary_bytes){json.data + node->value_at, node->value_end - node->value_at};
	field->name = ary_json_outline_name_text(nodes, field->index);
	if (memchr(field->name.data, '\\', field->name.size) != NULL &&
	    unescape(entry, field->name, &entry->field_name))
		field->name = ary_buf_view(&entry->field_name);
	return entry->stream.error.status == ARY_OK;
}

bool ary_json_entry_pick(struct ary_json_entry *entry, const char *const *names, size_t count,
			 struct ary_bytes *out)
{
	struct ary_json_stream *stream = &entry->stream;
	struct ary_json_field field = {0};

	while (ary_json_entry_next_field(entry, ary_buf_view(&stream->value), &field)) {
		size_t i = 0;

		while (i < count && !ary_bytes_are_caseless(field.name, names[i]))
			i++;
		if (i == count)
			stream->reader->omit(stream->reader->context, "unknown fields", field.name);
		else if (out[i].size > 0)
			return ary_json_stream_refuse(stream, "field \"%s\" is repeated", names[i]);
		else
			out[i] = field.json;
	}
	return stream->error.status == ARY_OK;
}

bool ary_json_entry_text(struct ary_json_entry *entry, const char *what, struct ary_bytes json,
			 struct ary_buf *out)
{
	if (json.size == 0 || json.data[0] != '"')
		return ary_json_stream_refuse(&entry->stream, "the %s is %s; check --format", what,
					      json.size == 0 ? "missing" : "not a string");
	return unescape(entry, (struct ary_bytes){json.data + 1, json.size - 2}, out) ||
	       ary_json_stream_refuse(
		       &entry->stream,
		       "the %s has a lone surrogate (\\ud800 to \\udfff), which is half a "
		       "character; remove it, or add the other half",
		       what);
}

bool ary_json_entry_base64(struct ary_json_entry *entry, const char *what, struct ary_bytes json,
			   struct ary_buf *out)
{
	struct ary_buf text = {0};

	out->size = 0;
	enum ary_status status = ary_json_entry_text(entry, what, json, &text)
					 ? ary_base64_decode(ary_buf_view(&text), out)
					 : ARY_INVALID;
	ary_buf_release(&text);
	if (status == ARY_NO_MEMORY)
		return ary_json_stream_lack_memory(&entry->stream);
	return status == ARY_OK ||
	       ary_json_stream_refuse(&entry->stream,
				      "the %s is not padded base64; for plain text, use "
				      "--format json --key FIELD --value FIELD",
				      what);
}

void ary_json_entry_omit(const struct ary_json_entry *entry, const char *what)
{
	const struct ary_reader *reader = entry->stream.reader;

	reader->omit(reader->context, what, ary_buf_view(&entry->key));
}

static const char *sniff_type(struct ary_json_entry *entry, struct ary_bytes value)
{
	if (value.size == 0)
		return ARY_READER_TEXT_TYPE;
	const struct ary_bytes text = ary_bytes_skip_space(value);
	if (text.size > 0 && (text.data[0] == '{' || text.data[0] == '[') && outline(entry, text))
		return ARY_READER_JSON_TYPE;
	return ary_utf8_span(value, ARY_STOPS_BINARY) == value.size ? ARY_READER_TEXT_TYPE
								    : "application/octet-stream";
}

void ary_json_entry_yield(struct ary_json_entry *entry, struct ary_change *set)
{
	const struct ary_reader *reader = entry->stream.reader;
	struct ary_error *error = &entry->stream.error;

	set->op = ARY_CHANGE_SET;
	set->key = ary_buf_view(&entry->key);
	set->attributes.meta = ary_buf_view(&entry->meta);
	if (set->attributes.type.size == 0)
		set->attributes.type = ary_bytes_of(sniff_type(entry, set->value));
	if (set->key.size == 0)
		ary_json_stream_refuse(&entry->stream,
				       "the key is empty; name or remove the entry");
	if (error->status == ARY_OK)
		error->status = reader->yield(reader->context, set, error);
}
