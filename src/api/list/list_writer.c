/* SPDX-License-Identifier: MIT */
#include "api/list/list_writer.h"

#include "api/keys/value_headers.h"
#include "api/message/negotiate.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "base/number.h"
#include "log/json_string.h"
#include "store/core/upload.h"

enum { VALUE_BYTES_MAX = 1024 * 1024 };

static const char *const types[] = {
	[ARY_LIST_JSON] = "application/json",
	[ARY_LIST_NDJSON] = "application/x-ndjson",
	[ARY_LIST_PLAIN] = "text/plain",
	NULL,
};

static const char *type_of(enum ary_list_format format)
{
	/* The text is ASCII, but a browser needs to be told the character set. */
	return format == ARY_LIST_PLAIN ? ARY_TYPE_TEXT : types[format];
}

enum ary_list_format ary_list_format_of(const struct ary_call *call)
{
	return (enum ary_list_format)ary_accept_best(call, types);
}

static void note(struct ary_list_writer *writer, bool fits)
{
	writer->failed = writer->failed || !fits;
}

static void append(struct ary_list_writer *writer, const char *text)
{
	note(writer, ary_buf_append(&writer->text, ary_bytes_of(text)));
}

static void append_line(struct ary_list_writer *writer, struct ary_bytes key)
{
	note(writer, ary_percent_encode(key, &writer->text));
	append(writer, "\n");
}

/* Appends the text BEFORE, and NUMBER in decimal. */
static inline void append_number(struct ary_list_writer *writer, const char *before,
				 uint64_t number)
{
	struct ary_buf *text = &writer->text;

	append(writer, before);
	if (ary_buf_reserve(text, ARY_U64_DIGITS_MAX))
		text->size += ary_format_u64(number, text->data + text->size);
	else
		writer->failed = true;
}

static void begin_object(struct ary_list_writer *writer, struct ary_bytes key, uint64_t seq)
{
	append(writer, "{");
	note(writer, ary_json_string_append_member(&writer->text, "key", key));
	append_number(writer, ",\"seq\":", seq);
}

bool ary_list_shows_value(const struct ary_value *value)
{
	return !ary_value_is_large(value) && value->size <= VALUE_BYTES_MAX;
}

static void append_object(struct ary_list_writer *writer, struct ary_bytes key,
			  const struct ary_value *value)
{
	writer->read_bytes += value->line.size;
	begin_object(writer, key, value->seq);
	append_number(writer, ",\"size\":", value->size);
	if (writer->with_meta)
		note(writer, ary_value_headers_append(&writer->text, value));
	if (writer->with_by && value->by.size > 0) {
		append(writer, ",");
		note(writer, ary_json_string_append_member(&writer->text, "by", value->by));
	}
	if (writer->with_value && ary_list_shows_value(value)) {
		append(writer, ",");
		note(writer, ary_json_string_append_member(&writer->text, "value", value->value));
	}
	append(writer, "}");
}

bool ary_list_writer_needs_values(const struct ary_list_writer *writer)
{
	return writer->format == ARY_LIST_JSON ||
	       (writer->format == ARY_LIST_NDJSON && !writer->is_keys_only);
}

void ary_list_writer_add_key_only(struct ary_list_writer *writer, struct ary_bytes key,
				  uint64_t seq)
{
	if (writer->format == ARY_LIST_PLAIN) {
		append_line(writer, key);
		return;
	}
	begin_object(writer, key, seq);
	append(writer, "}\n");
}

void ary_list_writer_add_key(struct ary_list_writer *writer, struct ary_bytes key,
			     const struct ary_value *value)
{
	switch (writer->format) {
	case ARY_LIST_JSON:
		append(writer, writer->text.size == 0 ? "{\"keys\":[" : ",");
		append_object(writer, key, value);
		break;
	case ARY_LIST_NDJSON:
		append_object(writer, key, value);
		append(writer, "\n");
		break;
	case ARY_LIST_PLAIN:
		append_line(writer, key);
	}
}

/* Appends PREFIX to the JSON array of common prefixes: as a string if PREFIX is valid text, or else
 * as an object that has PREFIX in base64. */
static void append_to_prefixes(struct ary_list_writer *writer, struct ary_bytes prefix)
{
	struct ary_buf *out = &writer->prefixes;
	bool is_text = ary_json_string_valid(prefix);

	note(writer, ary_buf_append(out, ary_bytes_of(out->size == 0 ? "" : ",")));
	if (!is_text) {
		note(writer, ary_buf_append(out, ary_bytes_of("{")) &&
				     ary_json_string_append_member(out, "key", prefix) &&
				     ary_buf_append(out, ary_bytes_of("}")));
		return;
	}
	note(writer, ary_json_string_append(out, prefix));
}

bool ary_list_writer_offer_key(void *writer, struct ary_bytes key, struct ary_value *value)
{
	struct ary_list_writer *page = writer;

	if (ary_list_writer_is_full(page))
		return false;
	ary_list_writer_add_key(page, key, value);
	page->offered_keys++;
	return true;
}

void ary_list_writer_add_prefix(struct ary_list_writer *writer, struct ary_bytes prefix)
{
	switch (writer->format) {
	case ARY_LIST_JSON:
		append_to_prefixes(writer, prefix);
		break;
	case ARY_LIST_NDJSON:
		append(writer, "{");
		note(writer, ary_json_string_append_member(&writer->text, "prefix", prefix));
		append(writer, "}\n");
		break;
	case ARY_LIST_PLAIN:
		append_line(writer, prefix);
	}
}

bool ary_list_writer_is_full(const struct ary_list_writer *writer)
{
	return writer->read_bytes >= ARY_LIST_READ_BYTES ||
	       writer->text.size + writer->prefixes.size >= ARY_LIST_TEXT_BYTES;
}

static void append_next(struct ary_list_writer *writer, struct ary_bytes next)
{
	append(writer, "\"next\":");
	append(writer, next.size > 0 ? "\"" : "null");
	note(writer, ary_buf_append(&writer->text, next));
	append(writer, next.size > 0 ? "\"}\n" : "}\n");
}

void ary_list_writer_end(struct ary_list_writer *writer, struct ary_bytes next)
{
	switch (writer->format) {
	case ARY_LIST_JSON:
		append(writer, writer->text.size == 0 ? "{\"keys\":[" : "");
		append(writer, "],\"prefixes\":[");
		note(writer, ary_buf_append(&writer->text, ary_buf_view(&writer->prefixes)));
		append(writer, "],");
		append_next(writer, next);
		break;
	case ARY_LIST_NDJSON:
		append(writer, "{");
		append_next(writer, next);
		break;
	case ARY_LIST_PLAIN:
		break;
	}
}

void ary_list_writer_count(struct ary_list_writer *writer, uint64_t count, const uint64_t *bytes)
{
	bool is_json = writer->format != ARY_LIST_PLAIN;

	append_number(writer, is_json ? "{\"count\":" : "", count);
	if (bytes != NULL)
		append_number(writer, is_json ? ",\"bytes\":" : " ", *bytes);
	append(writer, is_json ? "}\n" : "\n");
}

void ary_list_writer_respond(struct ary_call *call, struct ary_list_writer *writer)
{
	struct ary_response *response = &call->response;

	ary_respond_owned(response, 200, type_of(writer->format), &writer->text);
	ary_response_constant(response, "Cache-Control", "no-store");
	ary_response_constant(response, "Vary", "Accept");
	response->incomplete = response->incomplete || writer->failed;
}

void ary_list_writer_release(struct ary_list_writer *writer)
{
	ary_buf_release(&writer->text);
	ary_buf_release(&writer->prefixes);
}
