/* SPDX-License-Identifier: MIT */
#include "api/keys/value_headers.h"

#include "api/message/call.h"
#include "api/message/context.h"
#include "api/message/date.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "base/number.h"
#include "log/json_string.h"
#include "log/lock_mark.h"
#include "log/meta.h"
#include "log/record.h"

static bool is_form(struct ary_bytes type)
{
	return ary_bytes_are_caseless(ary_bytes_trim(ary_bytes_cut(type, ';', &type)),
				      ARY_TYPE_FORM);
}

/* Reads the optional header ID, called NAME, into *OUT. Returns RESPOND with problem KIND if the
 * header is repeated, too long, or not printable ASCII. */
static enum ary_step read_text(struct ary_call *call, enum ary_field_id id, const char *name,
			       enum ary_problem_kind kind, struct ary_bytes *out)
{
	const struct ary_bytes *field = ary_call_field(call, id);

	if (field == NULL)
		return ARY_STEP_GO_ON;
	if (ary_call_field_count(call, id) > 1)
		return ary_problem_respond(call, kind, "there is more than one %s", name);
	*out = ary_bytes_trim(*field);
	if (ary_record_type_valid(*out))
		return ARY_STEP_GO_ON;
	if (out->size > ARY_RECORD_TYPE_BYTES_MAX)
		return ary_problem_respond(call, kind, "it has %zu bytes; the limit is %d",
					   out->size, ARY_RECORD_TYPE_BYTES_MAX);
	return ary_problem_respond(call, kind, "it holds a byte that is not printable ASCII");
}

static enum ary_step check_type(struct ary_call *call)
{
	enum ary_step step = read_text(call, ARY_FIELD_CONTENT_TYPE, "Content-Type",
				       ARY_PROBLEM_BAD_CONTENT_TYPE, &call->put.type);

	call->put.sniffs_type = is_form(call->put.type) && !call->is_inner;
	return step;
}

/* Whether TEXT is a comma-separated list of content codings. Empty elements are allowed. */
static bool is_list_of_codings(struct ary_bytes text)
{
	while (text.size > 0) {
		struct ary_bytes coding = ary_bytes_trim(ary_bytes_cut(text, ',', &text));

		if (coding.size > 0 && !ary_field_is_token(coding))
			return false;
	}
	return true;
}

static enum ary_step check_encoding(struct ary_call *call)
{
	struct ary_bytes encoding = {NULL, 0};
	enum ary_step step = read_text(call, ARY_FIELD_CONTENT_ENCODING, "Content-Encoding",
				       ARY_PROBLEM_BAD_CONTENT_ENCODING, &encoding);

	if (step != ARY_STEP_GO_ON)
		return step;
	if (!is_list_of_codings(encoding))
		return ary_problem_respond(call, ARY_PROBLEM_BAD_CONTENT_ENCODING,
					   "it is not a list of codings");
	if (!ary_bytes_are_caseless(encoding, "identity"))
		call->put.encoding = encoding;
	return ARY_STEP_GO_ON;
}

static enum ary_step add_metadata(struct ary_call *call, const struct ary_field *field)
{
	const size_t prefix_bytes = sizeof(ARY_META_PREFIX) - 1;
	struct ary_bytes name = {field->name.data + prefix_bytes, field->name.size - prefix_bytes};
	struct ary_bytes value = ary_bytes_trim(field->value);
	struct ary_error err;
	enum ary_status status;

	if (value.size == 0)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_METADATA,
					   "a field has no value, and HTTP could not return it");
	status = ary_meta_add(&call->put.meta, 0, name, value, &err);
	switch (status) {
	case ARY_OK:
		return ARY_STEP_GO_ON;
	case ARY_INVALID:
		return ary_problem_respond(call, ARY_PROBLEM_BAD_METADATA, "%s", err.text);
	case ARY_TOO_LARGE:
		return ary_problem_respond(call, ARY_PROBLEM_METADATA_TOO_LARGE, "%s", err.text);
	default:
		return ary_problem_respond_status(call, status, NULL);
	}
}

static enum ary_step check_metadata(struct ary_call *call)
{
	enum ary_step step = ARY_STEP_GO_ON;

	if (!ary_call_has_any(call, ARY_FIELD_BIT(ARY_FIELD_META)))
		return step;
	for (size_t i = 0; i < call->request.field_count && step == ARY_STEP_GO_ON; i++)
		if (call->request.fields[i].id == ARY_FIELD_META)
			step = add_metadata(call, &call->request.fields[i]);
	return step;
}

/* Parses a TTL into seconds. `none` is 0. */
static bool parse_ttl(struct ary_bytes text, uint64_t *out)
{
	*out = 0;
	if (ary_bytes_equal(text, ary_bytes_of("none")))
		return true;
	return ary_parse_duration(text, 1000, out) && *out > 0 && *out <= ARY_TTL_SECONDS_MAX;
}

#define TTL_RULE "must be 1 to %llu seconds, a time with a unit (90s, 15m, 1h30m, 7d), or none"

/* Reads the parameter ttl of CALL. */
static enum ary_step read_ttl_parameter(struct ary_call *call, uint64_t *out)
{
	struct ary_buf storage = {0};
	struct ary_bytes value = {0};
	enum ary_step step = ary_query_text(call, "ttl", &storage, &value);

	if (step == ARY_STEP_GO_ON && !parse_ttl(value, out))
		step = ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER, "ttl " TTL_RULE,
					   (unsigned long long)ARY_TTL_SECONDS_MAX);
	ary_buf_release(&storage);
	return step;
}

/* Reads the field Aryavarth-TTL of CALL. */
static enum ary_step read_ttl_field(struct ary_call *call, uint64_t *out)
{
	const struct ary_bytes *field = ary_call_field(call, ARY_FIELD_TTL);

	if (ary_call_field_count(call, ARY_FIELD_TTL) > 1)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_TTL,
					   "there is more than one Aryavarth-TTL");
	if (!parse_ttl(ary_bytes_trim(*field), out))
		return ary_problem_respond(call, ARY_PROBLEM_BAD_TTL, "Aryavarth-TTL " TTL_RULE,
					   (unsigned long long)ARY_TTL_SECONDS_MAX);
	return ARY_STEP_GO_ON;
}

enum ary_step ary_value_headers_check_ttl(struct ary_call *call, bool *is_given_out)
{
	bool has_parameter = ary_query_has(call, "ttl");
	bool has_field = ary_call_has_any(call, ARY_FIELD_BIT(ARY_FIELD_TTL));
	uint64_t by_query = 0;
	uint64_t by_field = 0;
	enum ary_step step = ARY_STEP_GO_ON;

	if (has_parameter)
		step = read_ttl_parameter(call, &by_query);
	if (step == ARY_STEP_GO_ON && has_field)
		step = read_ttl_field(call, &by_field);
	if (step != ARY_STEP_GO_ON)
		return step;
	if (has_parameter && has_field && by_query != by_field)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_TTL,
					   "ttl and Aryavarth-TTL are not the same");
	call->write.ttl_ms = (has_parameter ? by_query : by_field) * 1000;
	*is_given_out = has_parameter || has_field;
	return step;
}

/* A lock that expired unasked would let a second client in while the first still works. A plain PUT
 * may replace a lock, and an ordinary value with a TTL could be taken for one (holder.h). So the
 * name of the key decides. */
void ary_value_headers_default_ttl(const struct ary_api *api, struct ary_call *call)
{
	if (!call->route->has_key || !ary_lock_mark_has_suffix(call->key))
		call->write.ttl_ms = api->options.default_ttl_ms;
}

enum ary_step ary_value_headers_check(const struct ary_api *api, struct ary_call *call)
{
	enum ary_step step = check_type(call);
	bool has_ttl = false;

	if (step == ARY_STEP_GO_ON)
		step = check_encoding(call);
	if (step == ARY_STEP_GO_ON)
		step = check_metadata(call);
	if (step == ARY_STEP_GO_ON)
		step = ary_value_headers_check_ttl(call, &has_ttl);
	if (!has_ttl)
		ary_value_headers_default_ttl(api, call);
	return step;
}

static void sniff_bytes(struct ary_sniff *sniff, struct ary_bytes bytes)
{
	if (!sniff->is_binary)
		sniff->is_binary = !ary_utf8_update(&sniff->utf8, bytes, ARY_STOPS_BINARY);
}

/* Whether all bytes so far are text: UTF-8 without the control characters that browsers take for a
 * sign of binary data (the MIME Sniffing standard, "binary data byte"). */
static bool is_text_so_far(const struct ary_sniff *sniff)
{
	return !sniff->is_binary && sniff->utf8.more == 0;
}

void ary_value_headers_sniff(struct ary_call *call)
{
	if (call->put.sniffs_type)
		sniff_bytes(&call->put.sniff, ary_buf_view(&call->body));
}

/* Returns the sniffed type, for a value whose client gave none. Compressed bytes are never text. */
static struct ary_bytes type_of_bytes(const struct ary_call *call)
{
	bool is_text = call->put.encoding.size == 0 && is_text_so_far(&call->put.sniff);

	return ary_bytes_of(is_text ? ARY_TYPE_TEXT : ARY_TYPE_BYTES);
}

bool ary_value_headers_fill(struct ary_call *call)
{
	struct ary_write *write = &call->write;
	struct ary_buf *copies = &call->put.copies;

	if (call->put.sniffs_type)
		call->put.type = type_of_bytes(call);
	copies->size = 0;
	if (!ary_buf_append(copies, call->put.type) || !ary_buf_append(copies, call->put.encoding))
		return false;
	write->attributes.type = (struct ary_bytes){copies->data, call->put.type.size};
	write->attributes.encoding = (struct ary_bytes){NULL, 0};
	if (call->put.encoding.size > 0)
		write->attributes.encoding = (struct ary_bytes){copies->data + call->put.type.size,
								call->put.encoding.size};
	write->attributes.meta = ary_buf_view(&call->put.meta);
	return true;
}

static void add_metadata_of(struct ary_response *response, struct ary_bytes meta)
{
	struct ary_meta_cursor cursor;
	struct ary_bytes name, value;

	ary_meta_begin(&cursor, meta);
	/* Skip empty metadata, which an imported value may have: the HTTP library cannot send an
	 * empty header. */
	while (ary_meta_next(&cursor, &name, &value))
		if (value.size > 0)
			ary_response_named(response, ARY_META_PREFIX, name, value);
}

void ary_value_headers_add(struct ary_response *response, const struct ary_value *value)
{
	if (value->attributes.encoding.size > 0)
		ary_response_plain(response, "Content-Encoding", value->attributes.encoding);
	ary_value_headers_add_expires(response, value->attributes.expires_ms);
	if (value->attributes.meta.size > 0)
		add_metadata_of(response, value->attributes.meta);
}

void ary_value_headers_add_expires(struct ary_response *response, uint64_t expires_ms)
{
	char date[ARY_DATE_RFC3339_BYTES];

	if (expires_ms == 0 || expires_ms > ARY_DATE_MS_MAX)
		return;
	ary_date_format_rfc3339(expires_ms, date);
	ary_response_plain(response, "Aryavarth-Expires", ary_bytes_of(date));
}

static bool append_text(struct ary_buf *out, const char *name, struct ary_bytes text)
{
	if (text.size == 0 || !ary_bytes_printable(text))
		return true;
	return ary_buf_append(out, ary_bytes_of(",")) &&
	       ary_json_string_append_member(out, name, text);
}

/* Appends TIME_MS as the JSON member NAME. Omits it if it is 0 (unknown), or after the year
 * 9999. */
static bool append_date(struct ary_buf *out, const char *name, uint64_t time_ms)
{
	char date[ARY_DATE_RFC3339_BYTES];

	if (time_ms == 0 || time_ms > ARY_DATE_MS_MAX)
		return true;
	ary_date_format_rfc3339(time_ms, date);
	return append_text(out, name, ary_bytes_of(date));
}

bool ary_value_headers_append(struct ary_buf *out, const struct ary_value *value)
{
	if (!append_text(out, "type", value->attributes.type) ||
	    !append_date(out, "modified", value->time_ms) ||
	    !append_text(out, "encoding", value->attributes.encoding) ||
	    !append_date(out, "expires", value->attributes.expires_ms))
		return false;
	/* Metadata is stored as JSON. */
	return value->attributes.meta.size == 0 ||
	       (ary_buf_append(out, ary_bytes_of(",\"meta\":")) &&
		ary_buf_append(out, value->attributes.meta));
}
