/* SPDX-License-Identifier: MIT */
#include "change/array.h"

#include <string.h>

#include "change/fields.h"
#include "change/plain_line.h"

#define NAME_OF(name, bytes_max) #name,

/* The JSON fields that a change may have. The first COMMON_COUNT are valid for every `cmd`, the
 * rest only for a Set. */
static const char *const members[] = {
	"cmd",
	"key",
	"key_b64",
	"if_seq",
	"value",
	"value_b64",
	ARY_ATTRIBUTE_WORDS(NAME_OF) "expires",
	"ttl",
	"meta",
	"sha256",
};

enum { COMMON_COUNT = 4, MEMBER_COUNT = sizeof(members) / sizeof(members[0]) };

/* Skips white space, and returns the byte after it; 0: the text ends. */
static uint8_t peek(struct ary_bytes *text)
{
	*text = ary_bytes_skip_space(*text);
	return text->size > 0 ? text->data[0] : 0;
}

static enum ary_status read_command(const struct ary_fields *fields, enum ary_change_op *out)
{
	struct ary_bytes name;
	enum ary_status status = ary_fields_string(fields, "cmd", &name);

	if (status != ARY_OK || ary_change_find_batch_command(name, out))
		return status;
	return ary_fields_refuse(fields, "cmd", "is neither Set, Rm nor Check");
}

static enum ary_status check_members(const struct ary_fields *fields, enum ary_change_op op)
{
	const char *name;
	const json_t *value;

	if (ary_fields_has(fields, "seq") && ary_fields_has(fields, "crc"))
		return ary_fail(fields->err, ARY_CORRUPT,
				"this is a line of a backup; send the lines without an array: jq "
				"-c '.[]' makes them from it");
	json_object_foreach((json_t *)fields->object, name, value) {
		unsigned i = 0;

		while (i < MEMBER_COUNT && strcmp(name, members[i]) != 0)
			i++;
		if (i == MEMBER_COUNT)
			return ary_fields_refuse(fields, name, "is unknown");
		if (i >= COMMON_COUNT && op != ARY_CHANGE_SET)
			return ary_fields_refuse(fields, name, "belongs to a Set only");
	}
	return ARY_OK;
}

static enum ary_status read_change(const struct ary_fields *fields, struct ary_change *out)
{
	enum ary_change_op op = ARY_CHANGE_NONE;
	enum ary_status status = read_command(fields, &op);

	if (status == ARY_OK)
		status = check_members(fields, op);
	return status == ARY_OK ? ary_change_read(fields, op, out) : status;
}

enum ary_status ary_plain_line_take_json(struct ary_bytes *rest, struct ary_buf *scratch,
					 struct ary_change *out, struct ary_error *err)
{
	struct ary_fields fields = {.scratch = scratch,
				    .err = err,
				    .is_change = true,
				    .allow_nul = true};
	json_t *root = NULL;
	size_t size = 0;
	enum ary_status status = ary_fields_parse_first(*rest, &fields, &root, &size);

	if (status != ARY_OK)
		return status;
	status = json_is_object(root) ? read_change(&fields, out)
				      : ary_fail(err, ARY_CORRUPT, "not a JSON object");
	json_decref(root);
	*rest = ary_bytes_skip(*rest, size);
	return status;
}

/* Goes to the next change: past the bracket that opens the array, or past a comma. */
static enum ary_status go_to_next(struct ary_change_array *array, bool *end_out,
				  struct ary_error *err)
{
	struct ary_bytes *rest = &array->rest;
	uint8_t next = peek(rest);

	*end_out = false;
	if (!array->has_begun && ary_bytes_are_utf16(*rest))
		return ary_fail(err, ARY_CORRUPT, "the transaction is UTF-16; " ARY_UTF16_HINT);
	if (!array->has_begun && next != '[')
		return ary_fail(err, ARY_CORRUPT, "not a JSON array");
	if (array->has_begun && next != ',' && next != ']')
		return ary_fail(err, ARY_CORRUPT, "not JSON: a comma or ] is missing");
	*rest = ary_bytes_skip(*rest, 1);
	/* An empty array is valid, but a trailing comma is not. */
	*end_out = next == ']' || (!array->has_begun && peek(rest) == ']');
	if (*end_out && next == '[')
		*rest = ary_bytes_skip(*rest, 1);
	array->has_begun = true;
	(void)peek(rest);
	if (*end_out && rest->size > 0)
		return ary_fail(err, ARY_CORRUPT, "not JSON: something follows the array");
	return ARY_OK;
}

enum ary_status ary_change_array_next(struct ary_change_array *array, struct ary_change *out,
				      bool *end_out, struct ary_error *err)
{
	enum ary_status status = go_to_next(array, end_out, err);

	if (status != ARY_OK || *end_out || ary_plain_line_take(&array->rest, array->scratch, out))
		return status;
	if (array->discard_unused != NULL)
		array->discard_unused(array->scratch);
	return ary_plain_line_take_json(&array->rest, array->scratch, out, err);
}
