/* SPDX-License-Identifier: MIT */
#include "api/message/key_array.h"

#include "log/json_string.h"

/* Skips white space, and then BYTE if it follows. Returns whether it did. */
static bool take(struct ary_bytes *rest, uint8_t byte)
{
	*rest = ary_bytes_skip_space(*rest);
	if (rest->size == 0 || rest->data[0] != byte)
		return false;
	*rest = ary_bytes_skip(*rest, 1);
	return true;
}

/* Takes the rest of a string, whose opening quote is taken, and decodes it into TEXT. */
static enum ary_status take_string(struct ary_key_array *array, struct ary_buf *text,
				   struct ary_error *err)
{
	struct ary_bytes escaped = {array->rest.data, ary_json_string_span(array->rest)};

	text->size = 0;
	if (!ary_buf_reserve(text, escaped.size + 1))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a key");
	array->rest = ary_bytes_skip(array->rest, escaped.size);
	if (!ary_bytes_start_with(array->rest, ary_bytes_of("\"")) ||
	    !ary_json_string_unescape(escaped, text->data, &text->size) ||
	    !ary_json_string_valid(ary_buf_view(text)))
		return ary_fail(err, ARY_INVALID,
				"key number %zu is not a JSON string in UTF-8 without U+0000; send "
				"other bytes as {\"key_b64\":...}",
				array->count);
	array->rest = ary_bytes_skip(array->rest, 1);
	return ARY_OK;
}

static enum ary_status refuse_item(const struct ary_key_array *array, struct ary_error *err)
{
	return ary_fail(err, ARY_INVALID,
			"key number %zu must be a string, or an object with only key or key_b64",
			array->count);
}

static enum ary_status take_item(struct ary_key_array *array, struct ary_buf *text,
				 bool *is_base64_out, struct ary_error *err)
{
	struct ary_bytes *rest = &array->rest;
	bool is_object = take(rest, '{');
	enum ary_status status = take(rest, '"') ? take_string(array, text, err)
						 : refuse_item(array, err);

	*is_base64_out = false;
	if (status != ARY_OK || !is_object)
		return status;
	*is_base64_out = ary_bytes_equal(ary_buf_view(text), ary_bytes_of("key_b64"));
	if ((!*is_base64_out && !ary_bytes_equal(ary_buf_view(text), ary_bytes_of("key"))) ||
	    !take(rest, ':') || !take(rest, '"'))
		return refuse_item(array, err);
	status = take_string(array, text, err);
	return status != ARY_OK || take(rest, '}') ? status : refuse_item(array, err);
}

enum ary_status ary_key_array_next(struct ary_key_array *array, struct ary_buf *text,
				   bool *is_base64_out, struct ary_error *err)
{
	struct ary_bytes *rest = &array->rest;

	if (array->count == 0) {
		if (ary_bytes_are_utf16(*rest))
			return ary_fail(err, ARY_INVALID, "the body is UTF-16; " ARY_UTF16_HINT);
		*rest = ary_bytes_skip_bom(*rest);
		if (!take(rest, '['))
			return ary_fail(
				err, ARY_INVALID,
				"the body must be a JSON array of keys, such as [\"a\",\"b\"]");
	}
	if (take(rest, ']'))
		return ary_bytes_skip_space(*rest).size == 0
			       ? ARY_NOT_FOUND
			       : ary_fail(err, ARY_INVALID,
					  "not JSON: something follows the array");
	if (array->count > 0 && !take(rest, ','))
		return ary_fail(err, ARY_INVALID,
				"not JSON: a comma or ] must follow key number %zu", array->count);
	array->count++;
	return take_item(array, text, is_base64_out, err);
}
