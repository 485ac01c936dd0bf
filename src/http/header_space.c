/* SPDX-License-Identifier: MIT */
#include "http/header_space.h"

#include <stdint.h>
#include <string.h>

enum {
	/* Size of libmicrohttpd's list entry for a field or a cookie. */
	ENTRY_BYTES = 64,
	/* Memory that one header takes besides its name and value: ENTRY_BYTES, the separator after
	 * the name, the line end, and a little white space. */
	FIELD_BYTES = 72,
	/* An allowance for the bytes that are lost because libmicrohttpd rounds its allocations
	 * up. */
	ROUNDING_BYTES = 16,
	/* Fixed overhead of a head: ROUNDING_BYTES, the request line without its target, and the
	 * final empty line. */
	LINE_BYTES = 48,
	/* Size of one key byte when it is percent-encoded, in a target or a Location header. */
	ENCODED_BYTES = 3,
	/* The bytes of a target or a Location header other than the key: the path before the key,
	 * and a short query. */
	PATH_BYTES = 64,
	/* Metadata in the head of a reply: 4 KiB as stored, plus the field overhead of 64 names. */
	METADATA_BYTES = 4096 + 64 * 16,
	/* Upper bound for the head of a reply, without a Location header and without metadata. */
	REPLY_HEAD_BYTES = 2048,
};

static size_t larger(size_t a, size_t b)
{
	return a > b ? a : b;
}

/* The result is only just enough for heads at their limits, because a connection's memory costs
 * time. For each request, libmicrohttpd zeroes 1.5 times that size. Above 32 KiB it also asks the
 * system for pages.
 *
 * The result has room for each of these cases:
 * - The longest target, and a reply without a Location header or metadata.
 * - The path of the longest key (three bytes for each key byte), and a reply that has either that
 *   path as its Location, or metadata.
 *
 * If everything else is at its limit, the room can be used up by a long authority or query in the
 * target, by white space, or by cookies, which libmicrohttpd copies. A write is then refused. A
 * read is refused only if its reply turns out to be too long.
 *
 * These sums cannot overflow, because the options that set the limits have small ranges. */
size_t ary_header_space_total(const struct ary_server_options *options)
{
	size_t key = (size_t)options->key_bytes_max * ENCODED_BYTES + PATH_BYTES;
	size_t target =
		larger((size_t)options->target_bytes_max, key + larger(key, METADATA_BYTES));

	return target + (size_t)options->header_bytes_max +
	       (size_t)options->header_fields_max * FIELD_BYTES + LINE_BYTES + REPLY_HEAD_BYTES;
}

static size_t left_of(size_t room, size_t bytes)
{
	return room > bytes ? room - bytes : 0;
}

/* The memory of libmicrohttpd's copies of the cookies. */
static size_t cookie_bytes(const struct ary_request *request)
{
	size_t bytes = 0;

	for (size_t i = 0; i < request->field_count; i++) {
		const struct ary_field *field = &request->fields[i];

		if (field->name.size == strlen(MHD_HTTP_HEADER_COOKIE) &&
		    ary_bytes_are_caseless(field->name, MHD_HTTP_HEADER_COOKIE))
			bytes += field->value.size + ENTRY_BYTES;
	}
	return bytes;
}

size_t ary_header_space_after_head(struct MHD_Connection *connection,
				   const struct ary_request *request, size_t entry_count,
				   size_t total)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);

	if (info == NULL)
		return 0;
	return left_of(total, info->header_size + entry_count * ENTRY_BYTES +
				      cookie_bytes(request) + ROUNDING_BYTES);
}

/* The address range that the trailers of a request take in memory, and their number. */
struct trailers {
	uintptr_t start;
	uintptr_t end;
	size_t count;
	size_t bytes; /* of names and values */
};

static enum MHD_Result add_trailer(void *context, enum MHD_ValueKind kind, const char *name,
				   size_t name_size, const char *value, size_t value_size)
{
	struct trailers *trailers = context;
	uintptr_t name_end = (uintptr_t)name + name_size;
	uintptr_t value_end = value != NULL ? (uintptr_t)value + value_size : 0;

	(void)kind;
	trailers->bytes += name_size + value_size;
	if (trailers->count++ == 0)
		trailers->start = (uintptr_t)name;
	if (trailers->end < name_end)
		trailers->end = name_end;
	if (trailers->end < value_end)
		trailers->end = value_end;
	return MHD_YES;
}

size_t ary_header_space_after_trailers(struct MHD_Connection *connection, bool is_tested,
				       size_t bytes)
{
	struct trailers trailers = {0};

	MHD_get_connection_values_n(connection, MHD_FOOTER_KIND, add_trailer, &trailers);
	if (!is_tested)
		return left_of(bytes, trailers.bytes + trailers.count * FIELD_BYTES);
	return left_of(bytes,
		       (size_t)(trailers.end - trailers.start) + trailers.count * ENTRY_BYTES);
}

bool ary_header_space_fits_write(const struct ary_call *call, size_t bytes)
{
	if (call->method == ARY_DELETE || call->method == ARY_PATCH)
		return bytes >= REPLY_HEAD_BYTES;
	if (call->is_read_post || (call->method != ARY_PUT && call->method != ARY_POST))
		return true;
	return bytes >= REPLY_HEAD_BYTES + PATH_BYTES + call->key.size * ENCODED_BYTES;
}

bool ary_header_space_fits(const struct ary_response *response, size_t bytes)
{
	size_t needed = ARY_HEADER_SPACE_LIBRARY_BYTES;

	for (size_t i = 0; i < response->field_count; i++) {
		const struct ary_response_field *field = ary_response_at(response, i);

		needed += strlen(ary_response_name(response, field)) + strlen(": \r\n") +
			  strlen(ary_response_value(response, field));
	}
	return needed <= bytes;
}
