/* SPDX-License-Identifier: MIT */
#include "app/import/import_text.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"

enum { BUFFER_BYTES = 64 * 1024, BOM_BYTES = 3, BOM_FIRST = 0xef };

enum ary_status ary_import_text_open(struct ary_import_file *file, struct ary_import_text *out,
				     struct ary_error *err)
{
	*out = (struct ary_import_text){.file = file, .is_known = file->is_foreign};
	return file->is_copied ? ARY_OK : ary_input_open(file->path, &out->input, err);
}

static enum ary_status read_raw(struct ary_import_text *text, void *out, size_t size,
				size_t *got_out, struct ary_error *err)
{
	const struct ary_span span = {out, size};
	enum ary_status status =
		text->input != NULL
			? ary_input_read(text->input, out, size, got_out, err)
			: ary_import_file_read_copy(text->file, text->offset, span, got_out, err);

	if (status == ARY_OK)
		text->offset += *got_out;
	return status;
}

/* Whether TEXT has bytes that it can return without reading the input. */
static bool is_buffered(const struct ary_import_text *text)
{
	return text->text.size > 0 || text->raw.size > 0 ||
	       (text->has_more && !ary_transcode_is_plain(&text->recode));
}

/* Refills the buffer from the input. Never stops in the middle of a byte order mark. */
static enum ary_status fill(struct ary_import_text *text, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	size_t size = 0;
	size_t got;

	if (text->buffer == NULL)
		text->buffer = ary_try_alloc(BUFFER_BYTES);
	if (text->buffer == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read an input");
	do {
		got = 0;
		status = read_raw(text, text->buffer + size, BUFFER_BYTES - size, &got, err);
		size += got;
	} while (status == ARY_OK && got > 0 && size < BOM_BYTES && text->buffer[0] == BOM_FIRST);
	text->raw = (struct ary_bytes){text->buffer, size};
	return status;
}

/* Converts the next chunk of the input to plain UTF-8, in `text->text`. At the end of the input,
 * `text->text` stays empty. */
static enum ary_status recode(struct ary_import_text *text, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	while (status == ARY_OK && text->text.size == 0) {
		if (text->raw.size == 0 && !text->has_more) {
			status = fill(text, err);
			if (status == ARY_OK && text->raw.size == 0)
				return ary_transcode_finish(&text->recode, err);
		}
		if (status == ARY_OK)
			status = ary_transcode_next(&text->recode, &text->raw, &text->text, err);
		text->has_more = text->text.size > 0;
		if (text->has_more && !text->has_begun)
			text->text = ary_bytes_skip_bom(text->text);
		text->has_begun = text->has_begun || text->has_more;
	}
	return status;
}

/* One step of turning a JSON array of objects into a plain sequence of objects, in place. At the
 * start of the SIZE bytes at BYTES, skips an object, or replaces a bracket or comma by a space.
 * Returns the number of bytes consumed. */
static size_t unwrap_some(struct ary_import_text *text, uint8_t *bytes, size_t size)
{
	if (!text->is_in_object && bytes[0] == '{') {
		text->is_in_object = true;
		text->scan = (struct ary_object_scan){.has_ended = false};
	}
	if (text->is_in_object) {
		size = ary_object_scan(&text->scan, (struct ary_bytes){bytes, size});
		text->is_in_object = !text->scan.has_object && !text->scan.has_ended;
		return size;
	}
	text->depth += bytes[0] == '[';
	text->depth -= bytes[0] == ']' && text->depth > 0;
	if (bytes[0] == '[' || bytes[0] == ',' || bytes[0] == ']')
		bytes[0] = ' ';
	return 1;
}

static void unwrap(struct ary_import_text *text, uint8_t *bytes, size_t size)
{
	const struct ary_bytes rest = ary_bytes_skip_space((struct ary_bytes){bytes, size});

	if (!text->is_known && rest.size > 0) {
		text->is_known = true;
		text->is_array = rest.data[0] == '[';
	}
	while (text->is_array && size > 0) {
		size_t taken = unwrap_some(text, bytes, size);

		bytes += taken;
		size -= taken;
	}
}

enum ary_status ary_import_text_read(struct ary_import_text *text, void *out, size_t size,
				     size_t *got_out, struct ary_error *err)
{
	enum ary_status status;

	if (ary_transcode_is_plain(&text->recode) && !is_buffered(text)) {
		status = read_raw(text, out, size, got_out, err);
	} else {
		status = recode(text, err);
		*got_out = ary_min_u64(text->text.size, size);
		if (*got_out > 0)
			memcpy(out, text->text.data, *got_out);
		text->text = ary_bytes_skip(text->text, *got_out);
	}
	if (status != ARY_OK)
		return status;
	if (*got_out == 0 && text->depth > 0)
		return ary_fail(err, ARY_CORRUPT, "the array lacks its closing bracket");
	if (*got_out > 0 && (text->is_array || !text->is_known))
		unwrap(text, out, *got_out);
	return ARY_OK;
}

bool ary_import_text_is_idle(const struct ary_import_text *text, int wait_ms)
{
	return text->input != NULL && !is_buffered(text) &&
	       !ary_input_has_more(text->input, wait_ms);
}

void ary_import_text_release(struct ary_import_text *text)
{
	ary_transcode_release(&text->recode);
	ary_input_close(text->input);
	free(text->buffer);
	*text = (struct ary_import_text){.has_begun = false};
}
