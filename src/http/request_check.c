/* SPDX-License-Identifier: MIT */
#include "http/request_check.h"

#include <string.h>

#include "api/message/host.h"
#include "base/charclass.h"

struct check {
	const struct ary_request *request;
	uint64_t seen;	   /* a bit for each enum ary_field_id that is present */
	uint64_t repeated; /* a bit for each enum ary_field_id that is present more than once */
	bool is_http_1_0;
	struct ary_request_framing *framing;
	struct ary_request_error *error;
};

enum kind { BAD, CODING, EXPECTATION };

ARY_COLD static bool refuse(struct check *check, enum kind kind, const char *detail)
{
	static const struct ary_request_error kinds[] = {
		[BAD] = {.status = 400, .slug = "bad-request"},
		[CODING] = {.status = 501, .slug = "transfer-coding"},
		[EXPECTATION] = {.status = 417, .slug = "expectation-failed"},
	};

	*check->error = kinds[kind];
	check->error->detail = detail;
	return false;
}

static void note_fields(struct check *check)
{
	for (size_t i = 0; i < check->request->field_count; i++) {
		uint64_t bit = ARY_FIELD_BIT(check->request->fields[i].id);

		check->repeated |= check->seen & bit;
		check->seen |= bit;
	}
}

/* The value of the first field ID, which must be present. */
static struct ary_bytes value_of(const struct check *check, enum ary_field_id id)
{
	return ary_field_find(check->request->fields, check->request->field_count, id)->value;
}

static bool check_version(struct check *check, struct ary_bytes version)
{
	bool is_well_formed = version.size == 8 && memcmp(version.data, "HTTP/", 5) == 0 &&
			      ary_byte_is_digit(version.data[5]) && version.data[6] == '.' &&
			      ary_byte_is_digit(version.data[7]);

	if (!is_well_formed)
		return refuse(check, BAD, "the request line names no version of HTTP");
	if (version.data[5] != '1')
		return refuse(check, BAD, "only HTTP/1.0 and HTTP/1.1 are supported");
	check->is_http_1_0 = version.data[7] == '0';
	return true;
}

static bool check_line(struct check *check)
{
	struct ary_bytes target = check->request->target;

	if (!ary_field_is_token(check->request->method))
		return refuse(check, BAD, "the method is not a token");
	if (target.size == 0)
		return refuse(check, BAD, "the request line names no target");
	return ary_bytes_are_above(target, '!') ||
	       refuse(check, BAD, "the target has a space or a control byte that is not escaped");
}

static bool is_field_value(struct ary_bytes value)
{
	if (ary_bytes_are_above(value, ' '))
		return true;
	for (size_t i = 0; i < value.size; i++) {
		uint8_t byte = value.data[i];

		if ((byte < ' ' && byte != '\t') || byte == 0x7f)
			return false;
	}
	return true;
}

static bool check_fields(struct check *check)
{
	for (size_t i = 0; i < check->request->field_count; i++) {
		const struct ary_field *field = &check->request->fields[i];

		/* Only unknown names and metadata names need the check. All other names equal a
		 * known name, which is a token. */
		if ((field->id == ARY_FIELD_OTHER || field->id == ARY_FIELD_META) &&
		    !ary_field_is_token(field->name))
			return refuse(check, BAD, "the name of a field is not a token");
		if (!is_field_value(field->value))
			return refuse(check, BAD, "the value of a field holds a control byte");
	}
	return true;
}

/* Refuses duplicates of single-valued fields: a proxy and this server could each read a different
 * copy. */
static bool check_singles(struct check *check)
{
	const uint64_t singles =
		ARY_FIELD_BIT(ARY_FIELD_AUTHORIZATION) | ARY_FIELD_BIT(ARY_FIELD_CONTENT_ENCODING) |
		ARY_FIELD_BIT(ARY_FIELD_CONTENT_RANGE) | ARY_FIELD_BIT(ARY_FIELD_CONTENT_TYPE) |
		ARY_FIELD_BIT(ARY_FIELD_IF_MODIFIED_SINCE) | ARY_FIELD_BIT(ARY_FIELD_IF_RANGE) |
		ARY_FIELD_BIT(ARY_FIELD_IF_UNMODIFIED_SINCE) | ARY_FIELD_BIT(ARY_FIELD_ORIGIN) |
		ARY_FIELD_BIT(ARY_FIELD_RANGE) | ARY_FIELD_BIT(ARY_FIELD_SEC_FETCH_SITE);

	return (check->repeated & singles) == 0 ||
	       refuse(check, BAD, "a field that may appear once appears twice");
}

static bool check_host(struct check *check)
{
	const uint64_t bit = ARY_FIELD_BIT(ARY_FIELD_HOST);

	if (check->repeated & bit)
		return refuse(check, BAD, "there is more than one Host field");
	if (!(check->seen & bit))
		return check->is_http_1_0 || refuse(check, BAD, "HTTP/1.1 requires a Host field");
	return ary_host_is_valid(ary_bytes_trim(value_of(check, ARY_FIELD_HOST))) ||
	       refuse(check, BAD, "the Host field names no host");
}

/* Content-Length is 1*DIGIT: leading zeros are legal, but signs, lists and spaces are not. */
static bool parse_length(struct ary_bytes text, uint64_t *out)
{
	uint64_t length = 0;

	for (size_t i = 0; i < text.size; i++) {
		unsigned digit = (unsigned)text.data[i] - '0';

		if (digit > 9 || length > (UINT64_MAX - digit) / 10)
			return false;
		length = length * 10 + digit;
	}
	*out = length;
	return text.size > 0;
}

static bool check_length(struct check *check)
{
	const uint64_t bit = ARY_FIELD_BIT(ARY_FIELD_CONTENT_LENGTH);

	if (!(check->seen & bit))
		return true;
	if (check->repeated & bit)
		return refuse(check, BAD, "there is more than one Content-Length");
	if (!parse_length(value_of(check, ARY_FIELD_CONTENT_LENGTH), &check->framing->length))
		return refuse(check, BAD, "Content-Length is not a number of bytes");
	check->framing->has_length = true;
	return true;
}

static bool check_transfer_encoding(struct check *check)
{
	const uint64_t bit = ARY_FIELD_BIT(ARY_FIELD_TRANSFER_ENCODING);

	if (!(check->seen & bit))
		return true;
	if (check->framing->has_length)
		return refuse(check, BAD,
			      "Transfer-Encoding and Content-Length exclude each other");
	if ((check->repeated & bit) || check->is_http_1_0)
		return refuse(check, BAD,
			      "Transfer-Encoding may appear once, and in HTTP/1.1 only");
	if (!ary_bytes_are_caseless(value_of(check, ARY_FIELD_TRANSFER_ENCODING), "chunked"))
		return refuse(check, CODING, "the only transfer coding supported is chunked");
	check->framing->is_chunked = true;
	return true;
}

static bool check_expect(struct check *check)
{
	if (!(check->seen & ARY_FIELD_BIT(ARY_FIELD_EXPECT)))
		return true;
	for (size_t i = 0; i < check->request->field_count; i++) {
		const struct ary_field *field = &check->request->fields[i];

		if (field->id != ARY_FIELD_EXPECT)
			continue;
		/* libmicrohttpd handles the expectation only if it is the only one in its field. */
		if (!ary_bytes_are_caseless(field->value, "100-continue"))
			return refuse(check, EXPECTATION, "only 100-continue can be expected");
		check->framing->expects_continue = !check->is_http_1_0;
	}
	return true;
}

bool ary_request_check(const struct ary_request *request, struct ary_bytes version,
		       struct ary_request_framing *framing, struct ary_request_error *error)
{
	struct check check = {.request = request, .framing = framing, .error = error};

	memset(framing, 0, sizeof(*framing));
	note_fields(&check);
	return check_line(&check) && check_version(&check, version) && check_fields(&check) &&
	       check_host(&check) && check_length(&check) && check_transfer_encoding(&check) &&
	       check_singles(&check) && check_expect(&check);
}

/* ---- Layout of the head in the receive buffer ---- */

/* Returns false if the request line contains a NUL. libmicrohttpd returns the method, target and
 * version as C strings, so a PUT of /keys/a<NUL>b would change the key a. The three strings point
 * into the receive buffer. So in a valid line, each begins one byte after the end of the previous
 * one. */
static bool is_line_whole(const struct ary_request_layout *layout)
{
	const char *target = layout->target_start;
	struct ary_bytes method = layout->request->method;

	return (const char *)method.data + method.size + 1 == target &&
	       target + layout->request->target.size + 1 == (const char *)layout->version.data;
}

/* Detects line folding (obs-fold). libmicrohttpd appends a folded line to the name of its field,
 * not to the value. A folded `Content-Length:` would thus get another name, and the body would be
 * taken for the next request. libmicrohttpd puts the longer name into new memory, after the value.
 * In an unfolded field, the name comes before the value. */
static bool has_folded_field(const struct ary_request *request)
{
	for (size_t i = 0; i < request->field_count; i++) {
		const struct ary_field *field = &request->fields[i];

		if (field->value.data != NULL &&
		    (uintptr_t)field->value.data <= (uintptr_t)field->name.data)
			return true;
	}
	return false;
}

/* Detects a NUL in a field value, and a field without a name. libmicrohttpd ends the value at the
 * NUL, and takes a nameless field for the end of the head. The bytes after that would be taken for
 * the next request. All strings point into the receive buffer, where line ends were overwritten by
 * NULs. So in a valid head, each name begins one line end after the value before it, and two line
 * ends follow the last value. */
static bool are_fields_whole(const struct ary_request *request, struct ary_bytes version)
{
	const char *end = (const char *)version.data + version.size;
	size_t line_end_bytes = 1;

	if (request->field_count > 0 && (const char *)request->fields[0].name.data == end + 2)
		line_end_bytes = 2;
	for (size_t i = 0; i < request->field_count; i++) {
		const struct ary_field *field = &request->fields[i];

		if ((const char *)field->name.data != end + line_end_bytes ||
		    field->value.data == NULL)
			return false;
		end = (const char *)field->value.data + field->value.size;
	}
	for (size_t i = 0; i < 2 * line_end_bytes; i++)
		if (end[i] != '\0')
			return false;
	return true;
}

bool ary_request_check_layout(const struct ary_request_layout *layout,
			      struct ary_request_error *error)
{
	*error = (struct ary_request_error){400, "bad-request", NULL};
	if (!is_line_whole(layout))
		error->detail = "the request line has a NUL or an extra space";
	else if (has_folded_field(layout->request))
		error->detail = "a field is folded over several lines";
	else if (!are_fields_whole(layout->request, layout->version))
		error->detail = "a field holds a NUL, has no name, or ends in another way";
	return error->detail == NULL;
}
