/* SPDX-License-Identifier: MIT */
#include "app/formats/change_lines.h"

#include <string.h>

/* Puts the complete object on one line, and decodes it. */
static enum ary_status decode(struct ary_change_lines *lines, struct ary_error *err)
{
	struct ary_buf *object = &lines->object;

	for (uint8_t *at = object->data;
	     (at = memchr(at, '\n', (size_t)(object->data + object->size - at))) != NULL;
	     lines->newlines++)
		*at = ' ';
	while (object->size > 0 && memchr(" \t\r", object->data[object->size - 1], 3) != NULL)
		object->size--;
	if (!ary_buf_append(object, ary_bytes_of("\n")))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	lines->line = ary_bytes_skip_space(ary_bytes_skip_bom(ary_buf_view(object)));
	if (lines->line.size == 0)
		lines->line = ary_bytes_of("\n");
	lines->scan = (struct ary_object_scan){.has_ended = false};
	object->size = 0;
	return ary_change_decode(lines->line, &lines->scratch, &lines->change, err);
}

enum ary_status ary_change_lines_next(struct ary_change_lines *lines, struct ary_bytes *text,
				      struct ary_error *err)
{
	lines->line.size = 0;
	lines->lines_before += lines->newlines;
	lines->newlines = 0;
	if (text->size == 0)
		return lines->object.size > 0 ? decode(lines, err) : ARY_OK;

	size_t size = ary_object_scan(&lines->scan, *text);
	if (lines->object.size + size > ARY_CHANGE_LINE_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the line is longer than %d bytes",
				ARY_CHANGE_LINE_BYTES_MAX);
	if (!ary_buf_append(&lines->object, (struct ary_bytes){text->data, size}))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	*text = ary_bytes_skip(*text, size);
	return lines->scan.has_ended ? decode(lines, err) : ARY_OK;
}

void ary_change_lines_release(struct ary_change_lines *lines)
{
	ary_buf_release(&lines->object);
	ary_buf_release(&lines->scratch);
}

struct values {
	struct ary_change_lines lines;
	struct ary_bytes text; /* read, and not consumed yet */
};

static enum ary_status yield_value(struct ary_reader *reader, const struct ary_change *change,
				   struct ary_error *err)
{
	const char *refused = NULL;

	if (change->op == ARY_CHANGE_RM)
		refused = "an Rm or Expire";
	else if (change->op == ARY_CHANGE_RESET)
		refused = "a Reset";
	else if (change->has_if_seq)
		refused = "a compare-and-swap (if_seq)";
	if (refused != NULL)
		return ary_fail(err, ARY_INVALID,
				"this is %s, but --prefix, --strip-prefix and --if-absent import "
				"only values; use a file of 'aryavarth export' without --changes",
				refused);
	if (change->op != ARY_CHANGE_SET && change->op != ARY_CHANGE_PART)
		return ARY_OK;
	return reader->yield(reader->context, change, err);
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	struct values *values = reader->state;
	enum ary_status status = ARY_OK;

	if (values->text.size == 0)
		status = reader->read(reader->context, &values->text, err);
	if (status != ARY_OK)
		return status;
	reader->is_done = values->text.size == 0;
	status = ary_change_lines_next(&values->lines, &values->text, err);
	reader->line = values->lines.lines_before + 1;
	if (status != ARY_OK || values->lines.line.size == 0)
		return status;
	return yield_value(reader, &values->lines.change, err);
}

static void release(void *state)
{
	struct values *values = state;

	ary_change_lines_release(&values->lines);
}

const struct ary_format *ary_change_lines_format(void)
{
	static const struct ary_format format = {
		.name = "changes",
		.state_bytes = sizeof(struct values),
		.allows_repeats = true,
		.step = step,
		.release = release,
	};

	return &format;
}
