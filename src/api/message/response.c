/* SPDX-License-Identifier: MIT */
#include "api/message/response.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/message/context.h"
#include "api/message/date.h"
#include "api/message/host.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "base/charclass.h"
#include "base/check.h"
#include "base/number.h"

/* Enough for the headers of a normal response, so that their memory is allocated once. */
enum { TEXT_BYTES = 384 };

static const char out_of_memory[] =
	"{\"type\":\"/problems/out-of-memory\",\"title\":\"Out of memory\",\"status\":503}\n";

/* Returns the slot for the next header. If memory runs out, marks RESPONSE as incomplete and
 * returns NULL. */
static struct ary_response_field *next_field(struct ary_response *response)
{
	size_t i = response->field_count;

	if (i < ARY_RESPONSE_FIELDS_MAX)
		return &response->fields[i];
	i -= ARY_RESPONSE_FIELDS_MAX;
	ARY_CHECK(i < ARY_RESPONSE_MORE_MAX);
	if (response->more == NULL)
		response->more = ary_try_alloc(ARY_RESPONSE_MORE_MAX * sizeof(response->more[0]));
	if (response->more != NULL)
		return &response->more[i];
	response->incomplete = true;
	return NULL;
}

void ary_response_begin_field(struct ary_response *response, const char *name)
{
	struct ary_response_field *field = next_field(response);

	if (response->text.capacity == 0 && !ary_buf_reserve(&response->text, TEXT_BYTES))
		response->incomplete = true;
	if (field != NULL)
		*field = (struct ary_response_field){.name = name, .offset = response->text.size};
}

void ary_response_end_field(struct ary_response *response, bool written)
{
	if (written && ary_buf_append_nul(&response->text))
		response->field_count += !response->incomplete;
	else
		response->incomplete = true;
}

void ary_response_plain(struct ary_response *response, const char *name, struct ary_bytes value)
{
	ary_response_begin_field(response, name);
	ary_response_end_field(response, ary_buf_append(&response->text, value));
}

void ary_response_constant(struct ary_response *response, const char *name, const char *value)
{
	struct ary_response_field *field = next_field(response);

	if (field == NULL)
		return;
	*field = (struct ary_response_field){.name = name, .constant = value};
	response->field_count++;
}

void ary_response_named(struct ary_response *response, const char *prefix, struct ary_bytes name,
			struct ary_bytes value)
{
	struct ary_buf *text = &response->text;

	ary_response_begin_field(response, NULL);
	ary_response_end_field(response, ary_buf_append(text, ary_bytes_of(prefix)) &&
						 ary_buf_append(text, name) &&
						 ary_buf_append_nul(text) &&
						 ary_buf_append(text, value));
}

/* Appends the printf-style FORMAT and VALUES to TEXT. Measures the length first, so that a long
 * value, such as a Location, needs no second buffer. */
static bool append_formatted(struct ary_buf *text, const char *format, va_list values)
{
	va_list again;
	int size;

	va_copy(again, values);
	size = vsnprintf(NULL, 0, format, again);
	va_end(again);
	if (size < 0 || !ary_buf_reserve(text, (size_t)size + 1))
		return false;
	(void)vsnprintf((char *)text->data + text->size, (size_t)size + 1, format, values);
	text->size += (size_t)size;
	return true;
}

void ary_response_field(struct ary_response *response, const char *name, const char *format, ...)
{
	va_list values;

	ary_response_begin_field(response, name);
	va_start(values, format);
	ary_response_end_field(response, append_formatted(&response->text, format, values));
	va_end(values);
}

const struct ary_response_field *ary_response_at(const struct ary_response *response, size_t i)
{
	return i < ARY_RESPONSE_FIELDS_MAX ? &response->fields[i]
					   : &response->more[i - ARY_RESPONSE_FIELDS_MAX];
}

const char *ary_response_name(const struct ary_response *response,
			      const struct ary_response_field *field)
{
	if (field->name != NULL)
		return field->name;
	return (const char *)response->text.data + field->offset;
}

const char *ary_response_value(const struct ary_response *response,
			       const struct ary_response_field *field)
{
	const char *text;

	if (field->constant != NULL)
		return field->constant;
	text = (const char *)response->text.data + field->offset;
	return field->name != NULL ? text : text + strlen(text) + 1;
}

void ary_response_prefix(struct ary_response *response, size_t i, const char *prefix)
{
	struct ary_response_field *field = i < ARY_RESPONSE_FIELDS_MAX
						   ? &response->fields[i]
						   : &response->more[i - ARY_RESPONSE_FIELDS_MAX];
	struct ary_buf *text = &response->text;
	size_t value_size = strlen(ary_response_value(response, field));
	size_t offset = text->size;

	ARY_CHECK(field->name != NULL);
	/* Reserve the room first. The header's old value is copied from `text` to the end of
	 * `text`, so the buffer must not be reallocated during the copy. */
	if (!ary_buf_reserve(text, strlen(prefix) + value_size + 1) ||
	    !ary_buf_append(text, ary_bytes_of(prefix)) ||
	    !ary_buf_append(text,
			    (struct ary_bytes){(const uint8_t *)ary_response_value(response, field),
					       value_size + 1})) {
		response->incomplete = true;
		return;
	}
	field->constant = NULL;
	field->offset = offset;
}

void ary_response_release(struct ary_response *response)
{
	ary_buf_release(&response->text);
	ary_buf_release(&response->owned);
	free(response->more);
	if (response->source.destroy != NULL)
		response->source.destroy(response->source.context);
	if (response->has_value)
		ary_value_release(&response->value);
	/* The header array need not be cleared, because `field_count` becomes 0. */
	ary_block_clear(response, offsetof(struct ary_response, fields));
}

void ary_respond_literal(struct ary_response *response, unsigned status, const char *type,
			 struct ary_bytes body)
{
	ary_response_release(response);
	response->status = status;
	response->body = body;
	ary_response_constant(response, "Content-Type", type);
	/* Browsers must not sniff another type: the body may contain a key or text that a client
	 * chose. */
	ary_response_constant(response, "X-Content-Type-Options", "nosniff");
}

void ary_respond_owned(struct ary_response *response, unsigned status, const char *type,
		       struct ary_buf *body)
{
	ary_respond_literal(response, status, type, ary_buf_view(body));
	response->owned = *body;
	memset(body, 0, sizeof(*body));
}

struct json_text {
	struct ary_buf body;
	bool has_failed; /* memory ran out for a part of the text */
};

/* The output callback for jansson. Records a failure in CONTEXT, because jansson ignores failures
 * while it writes member names. */
static int append_json(const char *text, size_t size, void *context)
{
	struct json_text *into = context;
	struct ary_bytes bytes = {(const uint8_t *)text, size};

	into->has_failed = into->has_failed || !ary_buf_append(&into->body, bytes);
	return into->has_failed ? -1 : 0;
}

void ary_respond_json(struct ary_response *response, unsigned status, const char *type,
		      json_t *root)
{
	struct json_text text = {0};
	size_t flags = JSON_COMPACT | JSON_REAL_PRECISION(15);
	bool written;

	written = root != NULL && json_dump_callback(root, append_json, &text, flags) == 0 &&
		  !text.has_failed && ary_buf_append(&text.body, ary_bytes_of("\n"));
	json_decref(root);
	ary_respond_owned(response, status, type, &text.body);
	if (!written)
		response->incomplete = true;
}

void ary_json_set(json_t **object, const char *name, json_t *value)
{
	/* json_object_set_new takes VALUE even if *OBJECT is NULL. */
	if (json_object_set_new(*object, name, value) == 0)
		return;
	json_decref(*object);
	*object = NULL;
}

void ary_json_append(json_t **array, json_t *value)
{
	if (json_array_append_new(*array, value) == 0)
		return;
	json_decref(*array);
	*array = NULL;
}

void ary_json_number(json_t **object, const char *name, uint64_t number)
{
	json_int_t value = number > INT64_MAX ? INT64_MAX : (json_int_t)number;

	ary_json_set(object, name, json_integer(value));
}

void ary_json_text(json_t **object, const char *name, const char *text)
{
	char ascii[ARY_ERROR_TEXT_BYTES];
	size_t size = 0;

	if (ary_utf8_valid(ary_bytes_of(text))) {
		ary_json_set(object, name, json_string(text));
		return;
	}
	for (; text[size] != '\0' && size + 1 < sizeof(ascii); size++)
		ascii[size] = (char)((uint8_t)text[size] < 0x80 ? text[size] : '?');
	ary_json_set(object, name, json_stringn(ascii, size));
}

void ary_response_handle_oom(struct ary_response *response)
{
	bool close = response->close;

	if (!response->incomplete)
		return;
	ary_respond_literal(response, 503, "application/problem+json", ary_bytes_of(out_of_memory));
	ary_response_constant(response, "Cache-Control", "no-store");
	ary_response_constant(response, "Retry-After", "1");
	response->close = close;
	response->incomplete = false;
}

void ary_response_add_etag(struct ary_response *response, uint64_t seq)
{
	uint8_t tag[ARY_U64_DIGITS_MAX + 2] = {'"'};
	size_t size = 1 + ary_format_u64(seq, tag + 1);

	tag[size++] = '"';
	ary_response_plain(response, "ETag", (struct ary_bytes){tag, size});
}

void ary_response_add_last_modified(struct ary_api *api, struct ary_response *response,
				    uint64_t time_ms)
{
	uint64_t modified_ms = ary_date_modified_ms(time_ms);
	char date[ARY_DATE_BYTES];

	response->has_last_modified = ary_date_may_send(modified_ms, ary_wall_ms(api->options.env));
	if (!response->has_last_modified || modified_ms == 0 || modified_ms > ARY_DATE_MS_MAX)
		return;
	ary_date_format(modified_ms, date);
	ary_response_plain(response, "Last-Modified", ary_bytes_of(date));
}

void ary_response_add_path(struct ary_call *call, const char *name, bool as_asked)
{
	struct ary_response *response = &call->response;
	struct ary_buf *text = &response->text;
	bool in_base64 = as_asked && call->route->is_base64;
	bool fits;

	ary_response_begin_field(response, name);
	fits = ary_buf_append(text, ary_forwarded_prefix(call)) &&
	       ary_path_put_key(call->key, in_base64, text);
	ary_response_end_field(response, fits);
}
