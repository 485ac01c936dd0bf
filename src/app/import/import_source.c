/* SPDX-License-Identifier: MIT */
#include "app/import/import_source.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"

enum { SPANS_RETAINED = 1000 };

/* Starts a span at the next line of the stream. The span records that line's input file and its
 * line number there, for error messages. */
static enum ary_status begin_span(struct ary_import_source *source, struct ary_error *err)
{
	if (source->span_count == source->span_capacity) {
		size_t capacity = 2 * source->span_capacity + 16;
		struct ary_import_span *spans =
			ary_try_realloc(source->spans, capacity * sizeof(*spans));

		if (spans == NULL)
			return ary_fail(err, ARY_NO_MEMORY, "no memory for the inputs");
		source->spans = spans;
		source->span_capacity = capacity;
	}
	source->spans[source->span_count++] = (struct ary_import_span){
		.file = source->file,
		.stream_line = source->stream_line + 1,
		.line = source->line + 1,
	};
	return ARY_OK;
}

static bool is_converted(const struct ary_import_source *source, const struct ary_import_file *file)
{
	return file->format != NULL && !source->is_for_check;
}

/* Opens the next input file. If there is none, returns OK and leaves `source->file` NULL. */
static enum ary_status open_next(struct ary_import_source *source, struct ary_error *err)
{
	struct ary_import_files *files = source->files;

	ARY_CHECK(files != NULL);
	while (source->next < files->count && source->is_for_check &&
	       (!files->all[source->next].is_repeatable || files->all[source->next].is_foreign))
		source->next++;
	if (source->next == files->count)
		return ARY_OK;
	source->file = &files->all[source->next++];
	source->line = 0;
	if (is_converted(source, source->file))
		source->conversion = ary_conversion_open(files, source->file);
	else if (ary_import_text_open(source->file, &source->text, err) != ARY_OK)
		return err->status;
	return begin_span(source, err);
}

static void close_input(struct ary_import_source *source)
{
	source->closed_bytes = ary_import_source_offset(source);
	ary_import_text_release(&source->text);
	ary_conversion_close(source->conversion);
	source->conversion = NULL;
	source->file = NULL;
}

static void count_lines(struct ary_import_source *source, const uint8_t *bytes, size_t size)
{
	const uint8_t *end = bytes + size;
	uint64_t lines = 0;

	source->is_in_line = end[-1] != '\n';
	for (; (bytes = memchr(bytes, '\n', (size_t)(end - bytes))) != NULL; bytes++)
		lines++;
	source->stream_line += lines;
	source->line += lines;
}

/* Reads the next bytes of the inputs. The caller updates the byte and line counts. */
static enum ary_status read_next(struct ary_import_source *source, void *out, size_t size,
				 size_t *got_out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	if (source->file == NULL)
		status = open_next(source, err);
	if (status != ARY_OK || source->file == NULL)
		return status;
	if (source->conversion != NULL)
		status = ary_conversion_read(source->conversion, (struct ary_span){out, size},
					     got_out, err);
	else if (ary_import_text_read(&source->text, out, size, got_out, err) != ARY_OK)
		status = ary_error_wrap(err, err->status, "%s, line %" PRIu64, source->file->path,
					source->line + 1);
	if (status != ARY_OK || *got_out > 0)
		return status;
	close_input(source);
	/* Terminate an unfinished last line, and add an empty line if another input follows. */
	*got_out = (size_t)source->is_in_line + (source->next < source->files->count);
	memcpy(out, "\n\n", *got_out);
	return ARY_OK;
}

/* Reads the next bytes of `source->slice`. The caller updates the byte and line counts. */
static enum ary_status read_slice(const struct ary_import_source *source, void *out, size_t size,
				  size_t *got_out, struct ary_error *err)
{
	const struct ary_import_slice *slice = source->slice;

	size = (size_t)ary_min_u64(slice->size - source->bytes, size);
	enum ary_status status = ary_file_read_at(slice->file, slice->offset + source->bytes, out,
						  size, got_out, err);
	if (status == ARY_OK && *got_out < size)
		return ary_fail(err, ARY_IO, "%s has become shorter", slice->path);
	return status;
}

/* Fills `source->unread` with the next edited lines of the slice, until they have SIZE bytes. */
static enum ary_status edit_lines(struct ary_import_source *source, size_t size,
				  struct ary_error *err)
{
	const struct ary_import_slice *slice = source->slice;
	enum ary_status status = ARY_OK;
	struct ary_line line;

	if (source->reader.file == NULL)
		status = ary_line_reader_open(&source->reader, slice->file, slice->path,
					      slice->offset, slice->offset + slice->size, err);
	source->edited.size = 0;
	while (status == ARY_OK && source->edited.size < size &&
	       (status = ary_line_reader_next(&source->reader, &line, err)) == ARY_OK &&
	       line.kind != ARY_LINE_NONE) {
		if (line.kind != ARY_LINE_WHOLE)
			return ary_fail(err, ARY_IO, "%s has changed", slice->path);
		if (!slice->edit(slice->edit_context, line.bytes, &source->edited))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	}
	source->unread = ary_buf_view(&source->edited);
	return status;
}

/* As read_slice, for a slice with `edit`. */
static enum ary_status read_edited(struct ary_import_source *source, void *out, size_t size,
				   size_t *got_out, struct ary_error *err)
{
	enum ary_status status = source->unread.size > 0 ? ARY_OK : edit_lines(source, size, err);

	*got_out = (size_t)ary_min_u64(source->unread.size, size);
	if (*got_out > 0) {
		memcpy(out, source->unread.data, *got_out);
		source->unread = ary_bytes_skip(source->unread, *got_out);
	}
	return status;
}

/* Copies the next bytes of `source->map_line` to OUT, and returns their number. */
static size_t read_map_line(const struct ary_import_source *source, void *out, size_t size)
{
	size = (size_t)ary_min_u64(source->map_line.size - source->bytes, size);
	memcpy(out, source->map_line.data + source->bytes, size);
	return size;
}

bool ary_import_source_can_repeat(const struct ary_import_source *source)
{
	if (source->files == NULL)
		return source->lines == NULL || source->is_repeatable;
	for (size_t i = 0; i < source->files->count; i++) {
		if (!source->files->all[i].is_repeatable)
			return false;
	}
	return true;
}

bool ary_import_source_is_idle(const struct ary_import_source *source, int wait_ms)
{
	return ary_import_text_is_idle(&source->text, wait_ms);
}

uint64_t ary_import_source_size(const struct ary_import_source *source)
{
	uint64_t total = 0;

	if (source->slice != NULL)
		return source->slice->size;
	if (source->lines != NULL)
		return source->lines->size;
	if (source->is_only_map)
		return source->map_line.size;
	for (size_t i = 0; i < source->files->count; i++)
		total += source->files->all[i].size;
	return total;
}

uint64_t ary_import_source_offset(const struct ary_import_source *source)
{
	if (source->files == NULL)
		return source->bytes;
	if (source->conversion != NULL)
		return source->closed_bytes + ary_conversion_offset(source->conversion);
	return source->closed_bytes + source->text.offset;
}

enum ary_status ary_import_source_read(struct ary_import_source *source, void *out, size_t size,
				       size_t *got_out, struct ary_error *err)
{
	size_t got = 0;
	enum ary_status status = ARY_OK;

	if (source->slice != NULL && source->slice->edit != NULL)
		status = read_edited(source, out, size, &got, err);
	else if (source->slice != NULL)
		status = read_slice(source, out, size, &got, err);
	else if (source->lines != NULL)
		status = ary_temp_file_read_some(source->lines, source->bytes,
						 (struct ary_span){out, size}, &got, err);
	else if (source->is_only_map)
		got = read_map_line(source, out, size);
	else
		status = read_next(source, out, size, &got, err);
	if (status != ARY_OK)
		return status;
	if (got > 0)
		count_lines(source, out, got);
	source->bytes += got;
	*got_out = got;
	return ARY_OK;
}

/* Drops the oldest of `spans`, which map the server's line numbers back to the inputs. Each
 * keep-alive line adds a span, and a pipe may stay open for years. The server no longer reports
 * errors for lines that old. */
static void drop_old_spans(struct ary_import_source *source)
{
	if (source->span_count / 2 < SPANS_RETAINED)
		return;
	memmove(source->spans, source->spans + source->span_count - SPANS_RETAINED,
		SPANS_RETAINED * sizeof(*source->spans));
	source->span_count = SPANS_RETAINED;
}

enum ary_status ary_import_source_read_live(struct ary_import_source *source, void *out,
					    size_t size, int wait_ms, size_t *got_out,
					    struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	*got_out = 0;
	if (source->files == NULL)
		return ary_import_source_read(source, out, size, got_out, err);
	if (source->file == NULL)
		status = open_next(source, err);
	if (status != ARY_OK || source->file == NULL)
		return status;
	/* If the input stays idle for WAIT_MS, return a blank line as a keep-alive, but never in
	 * the middle of a line. This also applies before the input's first line, which is why the
	 * input was opened above. */
	if (source->is_in_line || !ary_import_source_is_idle(source, wait_ms))
		return ary_import_source_read(source, out, size, got_out, err);
	*(uint8_t *)out = '\n';
	*got_out = 1;
	source->stream_line++;
	drop_old_spans(source);
	return begin_span(source, err);
}

void ary_import_source_locate(const struct ary_import_source *source, uint64_t stream_line,
			      struct ary_error *err)
{
	size_t i = source->span_count;

	if (source->slice != NULL)
		ary_error_wrap(err, err->status, "%s, line %" PRIu64, source->slice->path,
			       source->slice->lines_before + stream_line);
	if (source->is_only_map)
		ary_error_wrap(err, err->status, "the shard's placement map");
	while (i > 0 && source->spans[i - 1].stream_line > stream_line)
		i--;
	if (i == 0)
		return;
	const struct ary_import_span *span = &source->spans[i - 1];
	const uint64_t line = span->line + stream_line - span->stream_line;
	if (is_converted(source, span->file))
		ary_conversion_locate(source->files, span->file, line, err);
	else
		ary_error_wrap(err, err->status, "%s, line %" PRIu64, span->file->path, line);
}

void ary_import_source_close(struct ary_import_source *source)
{
	close_input(source);
	free(source->spans);
	if (source->reader.file != NULL)
		ary_line_reader_close(&source->reader);
	ary_buf_release(&source->edited);
	*source = (struct ary_import_source){
		.config = source->config,
		.files = source->files,
		.lines = source->lines,
		.slice = source->slice,
		.map_line = source->map_line,
		.is_only_map = source->is_only_map,
		.sets_restoring = source->sets_restoring,
		.is_repeatable = source->is_repeatable,
		.is_for_check = source->is_for_check,
	};
}
