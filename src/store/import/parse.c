/* SPDX-License-Identifier: MIT */
/* Makes objects from bytes, which come cut anywhere. Most texts have an object in each line. But
 * some programs write objects over several lines, or without newlines, and some people save files
 * compressed or as UTF-16. */
#include <string.h>

#include "store/import/importer.h"
#include "store/import/importer_private.h"

enum {
	/* A longer line is charged, and its memory is freed after it. */
	SHORT_LINE_BYTES = 256 * 1024,
	/* A long line is in memory as it came, decoded, and once more until it is stored. */
	LINE_COPIES = 3,
	/* So much of a compressed text is read at a time. Then the thread serves others. */
	STEP_BYTES = 1024 * 1024,
};

/* The number of the line in which the next object begins. */
static uint64_t next_line(const struct ary_intake *intake)
{
	return intake->report.lines + !intake->is_in_line;
}

/* Makes room for MORE bytes of a line. Only long lines are charged: all their copies at once. */
static enum ary_status reserve_line(struct ary_intake *intake, size_t more, struct ary_error *err)
{
	struct ary_buf *line = &intake->line;
	size_t needed = line->size + more;
	if (needed > ARY_CHANGE_LINE_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the line is longer than %d bytes",
				ARY_CHANGE_LINE_BYTES_MAX);
	if (needed <= line->capacity)
		return ARY_OK;
	size_t capacity = needed > 2 * line->capacity ? needed : 2 * line->capacity;
	if (capacity > ARY_CHANGE_LINE_BYTES_MAX)
		capacity = ARY_CHANGE_LINE_BYTES_MAX;
	uint64_t bytes = capacity > SHORT_LINE_BYTES ? (uint64_t)capacity * LINE_COPIES : 0;
	if (bytes > intake->line_bytes) {
		enum ary_status status = ary_intake_charge(intake, bytes - intake->line_bytes, err);
		if (status != ARY_OK)
			return status;
		intake->line_bytes = bytes;
	}
	if (!ary_buf_reserve(line, capacity - line->size))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	return ARY_OK;
}

/* Adds BYTES to the object that has not come completely. False: the intake has failed. */
static bool keep(struct ary_intake *intake, struct ary_bytes bytes)
{
	struct ary_error err;
	enum ary_status status = reserve_line(intake, bytes.size, &err);
	if (status == ARY_OK && !ary_buf_append(&intake->line, bytes))
		status = ary_fail(&err, ARY_NO_MEMORY, "no memory for a line");
	if (status != ARY_OK)
		ary_intake_fail(intake, next_line(intake), status, &err);
	return status == ARY_OK;
}

/* Frees the memory of a long line. */
static void forget_line(struct ary_intake *intake)
{
	intake->line.size = 0;
	if (intake->line.capacity > SHORT_LINE_BYTES)
		ary_buf_release(&intake->line);
	if (intake->scratch.capacity > SHORT_LINE_BYTES)
		ary_buf_release(&intake->scratch);
	if (intake->line_bytes > 0)
		ary_intake_give_back(intake, intake->line_bytes);
	intake->line_bytes = 0;
}

/* Returns the kept object as a log would have it: between spaces, marks and the end of its line,
 * and with a newline. Its checksum can only be found then. */
static struct ary_bytes tidy_line(struct ary_intake *intake)
{
	struct ary_buf *line = &intake->line;
	while (line->size > 0 && memchr(" \t\r\n", line->data[line->size - 1], 4) != NULL)
		line->size--;
	/* Outside strings, a newline is a space. No string has one. */
	for (size_t i = 0; i < line->size && intake->scan.newlines > 0; i++)
		if (line->data[i] == '\n')
			line->data[i] = ' ';
	line->data[line->size++] = '\n';
	struct ary_bytes text = ary_bytes_skip_space(ary_bytes_skip_mark(ary_buf_view(line)));
	return text.size > 0 ? text : ary_bytes_of("\n");
}

/* The object in `line` has come completely. */
static void take_object(struct ary_intake *intake)
{
	const uint64_t number = next_line(intake);
	const bool is_line_end = intake->line.data[intake->line.size - 1] == '\n';
	struct ary_change change;
	struct ary_error err;
	if (!is_line_end && !keep(intake, ary_bytes_of("\n")))
		return;
	enum ary_status status =
		ary_change_decode(tidy_line(intake), &intake->scratch, &change, &err);
	if (status == ARY_OK)
		ary_intake_carry_out(intake, &change, number);
	else
		ary_intake_fail(intake, number, status, &err);
	if (intake->pending != ARY_INTAKE_FAIL)
		intake->report.lines = number + intake->scan.newlines;
	intake->is_in_line = !is_line_end;
	intake->scan = (struct ary_object_scan){.has_ended = false};
	forget_line(intake);
}

/* Takes the line at the front of TEXT, if all of it is there and has one object. */
static bool take_whole_line(struct ary_intake *intake, struct ary_bytes *text)
{
	const uint8_t *newline = memchr(text->data, '\n', text->size);
	struct ary_change change;
	if (newline == NULL || (newline > text->data && newline[-1] != '}'))
		return false;
	const struct ary_bytes line = {text->data, (size_t)(newline - text->data) + 1};
	if (ary_change_decode(line, &intake->scratch, &change, NULL) != ARY_OK)
		return false;
	ary_intake_carry_out(intake, &change, intake->report.lines + 1);
	forget_line(intake);
	*text = ary_bytes_skip(*text, line.size);
	return true;
}

/* Takes the front of TEXT, up to the end of an object. */
static void take_front(struct ary_intake *intake, struct ary_bytes *text)
{
	if (!intake->is_in_line && intake->line.size == 0 && take_whole_line(intake, text))
		return;
	size_t size = ary_object_scan(&intake->scan, *text);
	if (!keep(intake, (struct ary_bytes){text->data, size}))
		return;
	*text = ary_bytes_skip(*text, size);
	if (intake->scan.has_ended)
		take_object(intake);
}

/* Decodes more text from the front of DATA. If it is plain, all of it stays in DATA. */
static void take_text(struct ary_intake *intake, struct ary_bytes *data)
{
	struct ary_error err;
	enum ary_status status = ary_recode_take(&intake->recode, data, &intake->text, &err);
	if (status != ARY_OK) {
		ary_intake_fail(intake, next_line(intake), status, &err);
	} else if (ary_recode_is_plain(&intake->recode)) {
		*data = intake->text;
		intake->text.size = 0;
	}
	intake->has_text = intake->text.size > 0;
}

/* Returns STATE. The caller of ary_intake_take comes again only if a byte is left. */
static enum ary_intake_state leave(struct ary_intake *intake, struct ary_bytes *data,
				   enum ary_intake_state state)
{
	if (state == ARY_INTAKE_FULL && data->size == 0) {
		*data = (struct ary_bytes){data->data - 1, 1};
		intake->is_ahead = true;
	}
	return state;
}

enum ary_intake_state ary_intake_take(struct ary_intake *intake, struct ary_bytes *data)
{
	size_t decoded = 0;
	while (data->size > 0 || intake->has_text || intake->pending != ARY_INTAKE_NOTHING) {
		enum ary_intake_state state = ary_intake_go_on(intake);
		if (state == ARY_INTAKE_TAKEN && decoded >= STEP_BYTES)
			state = ARY_INTAKE_FULL;
		if (state != ARY_INTAKE_TAKEN)
			return leave(intake, data, state);
		if (intake->is_ahead) {
			*data = ary_bytes_skip(*data, 1);
			intake->is_ahead = false;
		} else if (intake->text.size > 0) {
			take_front(intake, &intake->text);
		} else if (ary_recode_is_plain(&intake->recode)) {
			take_front(intake, data);
		} else {
			take_text(intake, data);
			decoded += intake->text.size;
		}
	}
	return ARY_INTAKE_TAKEN;
}

enum ary_intake_state ary_intake_add(struct ary_intake *intake, const struct ary_change *change)
{
	enum ary_intake_state state = ary_intake_go_on(intake);
	if (state == ARY_INTAKE_TAKEN)
		ary_intake_carry_out(intake, change, intake->report.lines + 1);
	return state;
}

/* The bytes have ended. Takes the last object, which may have no newline behind it. */
static void take_last(struct ary_intake *intake)
{
	struct ary_error err;
	enum ary_status status = ary_recode_end(&intake->recode, &err);
	if (status != ARY_OK)
		ary_intake_fail(intake, next_line(intake), status, &err);
	else if (intake->line.size > 0)
		take_object(intake);
}

enum ary_intake_state ary_intake_end(struct ary_intake *intake)
{
	enum ary_intake_state state = ary_intake_go_on(intake);
	if (state != ARY_INTAKE_TAKEN)
		return state;
	if (!intake->has_ended) {
		intake->has_ended = true;
		take_last(intake);
		state = ary_intake_go_on(intake);
		if (state != ARY_INTAKE_TAKEN)
			return state;
	}
	if (!ary_intake_is_idle(intake))
		return ARY_INTAKE_FULL;
	ary_intake_check_end(intake);
	return ary_intake_go_on(intake);
}
