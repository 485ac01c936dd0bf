/* SPDX-License-Identifier: MIT */
#include "api/history/version_json.h"

#include <inttypes.h>

#include "api/keys/value_headers.h"
#include "api/list/list_writer.h"
#include "api/message/date.h"
#include "base/base64.h"
#include "base/number.h"
#include "log/json_string.h"

static bool append(struct ary_buf *out, const char *text)
{
	return ary_buf_append(out, ary_bytes_of(text));
}

static const char *name_of(enum ary_op op)
{
	if (op == ARY_OP_SET)
		return "Set";
	return op == ARY_OP_RM ? "Rm" : "Expire";
}

/* Text whose escapes make it longer than this comes in base64. So a line of a diff, which has two
 * values, stays below ARY_RECORD_LINE_BYTES_MAX. */
enum { ESCAPED_BYTES_MAX = 2 * 1024 * 1024 };

static bool append_value(struct ary_bytes value, struct ary_buf *out)
{
	const size_t size = ary_base64_size(value.size);

	if (ary_json_string_escaped_bytes(value) <= ESCAPED_BYTES_MAX)
		return append(out, ",") && ary_json_string_append_member(out, "value", value);
	if (!append(out, ",\"value_b64\":\"") || !ary_buf_reserve(out, size + 1))
		return false;
	ary_base64_encode(value, out->data + out->size);
	out->size += size;
	return append(out, "\"");
}

static bool append_members(enum ary_op op, const struct ary_value *value, bool with_value,
			   struct ary_buf *out)
{
	return ary_buf_printf(out, "\"seq\":%" PRIu64 ",\"cmd\":\"%s\"", value->seq, name_of(op)) &&
	       (op != ARY_OP_SET || ary_buf_printf(out, ",\"size\":%" PRIu64, value->size)) &&
	       ary_value_headers_append(out, value) &&
	       (value->by.size == 0 ||
		(append(out, ",") && ary_json_string_append_member(out, "by", value->by))) &&
	       (!with_value || op != ARY_OP_SET || !ary_list_shows_value(value) ||
		append_value(value->value, out));
}

bool ary_version_json_members(const struct ary_record *record, bool with_value, struct ary_buf *out)
{
	struct ary_value value = {.seq = 0};

	ary_value_from_record(&value, record);
	return append_members(record->op, &value, with_value, out);
}

bool ary_version_json_since(uint64_t seq, uint64_t time_ms, struct ary_buf *out)
{
	char date[ARY_DATE_RFC3339_BYTES];

	if (seq == 0)
		return append(out, "\"since\":null");
	ary_date_format_rfc3339(ary_min_u64(time_ms, ARY_DATE_MS_MAX), date);
	return ary_buf_printf(out, "\"since\":\"%s\"", date);
}

static bool append_side(const struct ary_value *value, bool with_value, struct ary_buf *out)
{
	if (value == NULL)
		return append(out, "null");
	return append(out, "{") && append_members(ARY_OP_SET, value, with_value, out) &&
	       append(out, "}");
}

bool ary_version_json_diff(struct ary_bytes key, const struct ary_value *before,
			   const struct ary_value *after, bool with_values, struct ary_buf *out)
{
	return append(out, "{\"cmd\":\"Diff\",") &&
	       ary_json_string_append_member(out, "key", key) && append(out, ",\"old\":") &&
	       append_side(before, with_values, out) && append(out, ",\"new\":") &&
	       append_side(after, with_values, out) && append(out, "}\n");
}
