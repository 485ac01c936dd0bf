/* SPDX-License-Identifier: MIT */
#include "app/formats/value_kind.h"

#include <string.h>
#include <strings.h>

#include "base/charclass.h"
#include "change/json_outline.h"

enum { DEPTH_MAX = 512 };

static bool begins_with(const char *text, const char *prefix)
{
	return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_utf8(const char *type)
{
	const char *charset = strcasestr(type, "charset=");

	if (charset == NULL)
		return true;
	charset += strlen("charset=");
	charset += *charset == '"';
	return begins_with(charset, "utf-8") || begins_with(charset, "utf8") ||
	       begins_with(charset, "us-ascii");
}

enum ary_value_kind ary_value_kind_of(const char *type)
{
	const size_t suffix_bytes = strlen("+json");
	struct ary_bytes parameters;
	struct ary_bytes name = ary_bytes_trim(ary_bytes_cut(ary_bytes_of(type), ';', &parameters));

	if (name.size == 0 || ary_bytes_are_caseless(name, "application/octet-stream"))
		return ARY_VALUE_KIND_NONE;
	if (ary_bytes_are_caseless(name, "application/json") ||
	    (name.size >= suffix_bytes &&
	     ary_bytes_are_caseless(ary_bytes_skip(name, name.size - suffix_bytes), "+json")))
		return ARY_VALUE_KIND_JSON;
	return begins_with(type, "text/") && is_utf8(type) ? ARY_VALUE_KIND_TEXT
							   : ARY_VALUE_KIND_OTHER;
}

enum ary_status ary_value_kind_check(enum ary_value_kind kind, struct ary_bytes value,
				     struct ary_error *err)
{
	if (kind != ARY_VALUE_KIND_JSON && kind != ARY_VALUE_KIND_TEXT)
		return ary_fail(err, ARY_UNSUPPORTED,
				"only a type of JSON or of UTF-8 text is kept");
	if (value.size > ARY_VALUE_KIND_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "a value of more than %d bytes is not checked",
				ARY_VALUE_KIND_BYTES_MAX);
	if (kind == ARY_VALUE_KIND_JSON)
		return ary_json_outline_check(value, DEPTH_MAX, "the value", err);
	return ary_utf8_valid(value) ? ARY_OK
				     : ary_fail(err, ARY_INVALID, "the value is not UTF-8 text");
}
