/* SPDX-License-Identifier: MIT */
/* A streaming parser: makes JSON objects from bytes that arrive split anywhere. Most inputs have
 * one object per line. But some programs write objects over several lines or without newlines, and
 * some people save files compressed or as UTF-16. */
#include <string.h>

#include "store/import/importer.h"
#include "store/import/importer_private.h"

enum {
	/* A complete line is in memory three times: as it arrived, decoded, and in its write. */
	LINE_COPIES = 3,
	/* After decoding this much compressed input, the thread yields to other clients. */
	STEP_BYTES = 1024 * 1024,
};

/* A line longer than this is charged to the memory budget, and its memory is freed after use. */
static uint64_t short_line_bytes(const struct ary_importer *importer)
{
	return importer->base_bytes / 16;
}

/* Returns the number of the input line in which the next JSON object begins. */
static uint64_t next_line(const struct ary_importer *importer)
{
	return importer->report.lines + !importer->is_in_line;
}

/* Charges COPIES of a line of SIZE bytes to the budget, if the line is long. */
static enum ary_status charge_line(struct ary_importer *importer, uint64_t size, unsigned copies,
				   struct ary_error *err)
{
	uint64_t bytes = size > short_line_bytes(importer) ? size * copies : 0;
	if (bytes <= importer->line_bytes)
		return ARY_OK;
	enum ary_status status = ary_importer_charge(importer, bytes - importer->line_bytes, err);
	if (status == ARY_OK)
		importer->line_bytes = bytes;
	return status;
}

/* Makes room for MORE bytes in `importer->line`. The spare capacity of a long line is never
 * touched, so it takes no memory. */
static enum ary_status reserve_line(struct ary_importer *importer, size_t more,
				    struct ary_error *err)
{
	struct ary_buf *line = &importer->line;
	size_t needed = line->size + more;
	if (needed > ARY_CHANGE_LINE_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the line is longer than %d bytes",
				ARY_CHANGE_LINE_BYTES_MAX);
	enum ary_status status = charge_line(importer, needed, 1, err);
	if (status == ARY_OK && !ary_buf_reserve(line, more))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	return status;
}

/* Appends BYTES to the incomplete object in `line`. Returns false if the import has failed. */
static bool buffer(struct ary_importer *importer, struct ary_bytes bytes)
{
	struct ary_error err;
	enum ary_status status = reserve_line(importer, bytes.size, &err);
	if (status == ARY_OK && !ary_buf_append(&importer->line, bytes))
		status = ary_fail(&err, ARY_NO_MEMORY, "no memory for a line");
	if (status != ARY_OK)
		ary_importer_fail(importer, next_line(importer), status, &err);
	return status == ARY_OK;
}

/* Empties the importer's `line` buffer. After a long line, also frees the buffers, and gives their
 * bytes back to the memory budget. */
static void clear_line(struct ary_importer *importer)
{
	importer->line.size = 0;
	if (importer->line.capacity > short_line_bytes(importer))
		ary_buf_release(&importer->line);
	if (importer->scratch.capacity > short_line_bytes(importer))
		ary_buf_release(&importer->scratch);
	if (importer->line_bytes > 0)
		ary_importer_refund(importer, importer->line_bytes);
	importer->line_bytes = 0;
}

/* Returns the buffered JSON object in the form of a log line: on one line that ends with a newline,
 * without a BOM or surrounding white space. The decoder finds the checksum only in that form. */
static struct ary_bytes normalize_line(struct ary_importer *importer)
{
	struct ary_buf *line = &importer->line;
	while (line->size > 0 && memchr(" \t\r\n", line->data[line->size - 1], 4) != NULL)
		line->size--;
	/* Replace newlines by spaces. This is safe: a JSON string cannot contain a raw newline. */
	for (size_t i = 0; i < line->size && importer->scan.newlines > 0; i++)
		if (line->data[i] == '\n')
			line->data[i] = ' ';
	line->data[line->size++] = '\n';
	struct ary_bytes text = ary_bytes_skip_space(ary_bytes_skip_bom(ary_buf_view(line)));
	return text.size > 0 ? text : ary_bytes_of("\n");
}

/* Applies CHANGE, which was decoded from LINE, the line with NUMBER. */
static void apply_line(struct ary_importer *importer, struct ary_bytes line,
		       const struct ary_change *change, uint64_t number)
{
	struct ary_buf *map_line = importer->options.map_line;
	struct ary_error err;

	ary_importer_apply(importer, change, number);
	if (map_line != NULL && map_line->size == 0 && importer->report.is_of_shard &&
	    !ary_buf_append(map_line, line))
		ary_importer_fail(importer, number,
				  ary_fail(&err, ARY_NO_MEMORY, "no memory for a line"), &err);
}

/* Decodes and applies the JSON object in the importer's `line` buffer, which is now complete. */
static void parse_object(struct ary_importer *importer)
{
	const uint64_t number = next_line(importer);
	const bool is_line_end = importer->line.data[importer->line.size - 1] == '\n';
	struct ary_change change;
	struct ary_error err;
	if (!is_line_end && !buffer(importer, ary_bytes_of("\n")))
		return;
	const struct ary_bytes line = normalize_line(importer);
	enum ary_status status = charge_line(importer, line.size, LINE_COPIES, &err);
	if (status == ARY_OK)
		status = ary_change_decode(line, &importer->scratch, &change, &err);
	/* The server takes an array for a transaction only if it is plain text. */
	if (line.data[0] == '[' && !ary_transcode_is_plain(&importer->transcoder))
		status = ary_fail(&err, ARY_CORRUPT,
				  "a transaction must be plain UTF-8, but this array is %s",
				  ary_transcode_hint(&importer->transcoder));
	if (status == ARY_OK)
		apply_line(importer, line, &change, number);
	else
		ary_importer_fail(importer, number, status, &err);
	if (importer->pending != ARY_IMPORTER_FAIL)
		importer->report.lines = number + importer->scan.newlines;
	importer->is_in_line = !is_line_end;
	importer->scan = (struct ary_object_scan){.has_ended = false};
	clear_line(importer);
}

/* The fast path: applies the line at the front of TEXT without a copy, if it is complete and has
 * one valid object. */
static bool parse_whole_line(struct ary_importer *importer, struct ary_bytes *text)
{
	const uint8_t *newline = memchr(text->data, '\n', text->size);
	struct ary_change change;
	if (newline == NULL || (newline > text->data && newline[-1] != '}'))
		return false;
	const struct ary_bytes line = {text->data, (size_t)(newline - text->data) + 1};
	if (ary_change_decode(line, &importer->scratch, &change, NULL) != ARY_OK)
		return false;
	apply_line(importer, line, &change, importer->report.lines + 1);
	clear_line(importer);
	*text = ary_bytes_skip(*text, line.size);
	return true;
}

/* Consumes the front of TEXT, up to the end of the next object. */
static void parse_front(struct ary_importer *importer, struct ary_bytes *text)
{
	if (!importer->is_in_line && importer->line.size == 0 && parse_whole_line(importer, text))
		return;
	size_t size = ary_object_scan(&importer->scan, *text);
	if (!buffer(importer, (struct ary_bytes){text->data, size}))
		return;
	*text = ary_bytes_skip(*text, size);
	if (importer->scan.has_ended)
		parse_object(importer);
}

/* Decompresses more bytes from the front of DATA, or converts them from UTF-16, into `text`. Plain
 * input needs no transcoding, and stays in DATA. */
static void transcode(struct ary_importer *importer, struct ary_bytes *data)
{
	struct ary_error err;
	enum ary_status status =
		ary_transcode_next(&importer->transcoder, data, &importer->text, &err);
	if (status != ARY_OK) {
		ary_importer_fail(importer, next_line(importer), status, &err);
	} else if (ary_transcode_is_plain(&importer->transcoder)) {
		*data = importer->text;
		importer->text.size = 0;
	}
	importer->has_text = importer->text.size > 0;
}

/* Returns STATE. If STATE is FULL and DATA is used up, puts the last byte back into DATA, because
 * the caller of ary_importer_push retries only while DATA is not empty. The next call skips that
 * byte. */
static enum ary_importer_state rewind_if_full(struct ary_importer *importer, struct ary_bytes *data,
					      enum ary_importer_state state)
{
	if (state == ARY_IMPORTER_FULL && data->size == 0) {
		*data = (struct ary_bytes){data->data - 1, 1};
		importer->is_rewound = true;
	}
	return state;
}

enum ary_importer_state ary_importer_push(struct ary_importer *importer, struct ary_bytes *data)
{
	size_t decoded = 0;
	while (data->size > 0 || importer->has_text || importer->pending != ARY_IMPORTER_NOTHING) {
		enum ary_importer_state state = ary_importer_advance(importer);
		if (state == ARY_IMPORTER_TAKEN && decoded >= STEP_BYTES)
			state = ARY_IMPORTER_FULL;
		if (state != ARY_IMPORTER_TAKEN)
			return rewind_if_full(importer, data, state);
		if (importer->is_rewound) {
			*data = ary_bytes_skip(*data, 1);
			importer->is_rewound = false;
		} else if (importer->text.size > 0) {
			parse_front(importer, &importer->text);
		} else if (ary_transcode_is_plain(&importer->transcoder)) {
			parse_front(importer, data);
		} else {
			transcode(importer, data);
			decoded += importer->text.size;
		}
	}
	return ARY_IMPORTER_TAKEN;
}

enum ary_importer_state ary_importer_push_change(struct ary_importer *importer,
						 const struct ary_change *change)
{
	enum ary_importer_state state = ary_importer_advance(importer);
	if (state == ARY_IMPORTER_TAKEN)
		ary_importer_apply(importer, change, importer->report.lines + 1);
	return state;
}

/* At the end of the input: applies the last object, which may lack its newline. */
static void parse_last(struct ary_importer *importer)
{
	struct ary_error err;
	enum ary_status status = ary_transcode_finish(&importer->transcoder, &err);
	if (status != ARY_OK)
		ary_importer_fail(importer, next_line(importer), status, &err);
	else if (importer->line.size > 0)
		parse_object(importer);
}

enum ary_importer_state ary_importer_finish(struct ary_importer *importer)
{
	enum ary_importer_state state = ary_importer_advance(importer);
	if (state != ARY_IMPORTER_TAKEN)
		return state;
	if (!importer->has_ended) {
		importer->has_ended = true;
		parse_last(importer);
		state = ary_importer_advance(importer);
		if (state != ARY_IMPORTER_TAKEN)
			return state;
	}
	if (!ary_importer_is_idle(importer))
		return ARY_IMPORTER_FULL;
	ary_importer_check_end(importer);
	return ary_importer_advance(importer);
}
