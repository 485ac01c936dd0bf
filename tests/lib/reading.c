/* SPDX-License-Identifier: MIT */
#include "lib/reading.h"

#include "base/alloc.h"

/* Each chunk is a copy of its own, so that a sanitizer sees a reader that keeps or overruns one. */
static enum ary_status read_chunk(void *context, struct ary_bytes *out, struct ary_error *err)
{
	struct reading *reading = context;
	size_t size = reading->text.size;

	(void)err;
	if (reading->chunk_bytes > 0 && reading->chunk_bytes < size)
		size = reading->chunk_bytes;
	free(reading->chunk);
	reading->chunk = NULL;
	if (size > 0) {
		reading->chunk = memcpy(ary_alloc(size), reading->text.data, size);
		reading->text = ary_bytes_skip(reading->text, size);
	}
	*out = (struct ary_bytes){reading->chunk, size};
	return ARY_OK;
}

static enum ary_status keep_change(void *context, const struct ary_change *change,
				   struct ary_error *err)
{
	struct reading *reading = context;

	return ary_change_encode(change, &reading->lines)
		       ? ARY_OK
		       : ary_fail(err, ARY_NO_MEMORY, "no memory for a change");
}

static void keep_omission(void *context, const char *what, struct ary_bytes name)
{
	struct reading *reading = context;
	struct ary_buf *out = &reading->omitted;

	if (!ary_buf_printf(out, "%s: ", what) || !ary_buf_append(out, name) ||
	    !ary_buf_printf(out, "\n"))
		ary_fail(&reading->error, ARY_NO_MEMORY, "no memory for an omission");
}

static void keep_dialect(void *context, struct ary_bytes name)
{
	keep_omission(context, "dialect", name);
}

static bool terminate(struct ary_buf *buf)
{
	if (!ary_buf_append_nul(buf))
		return false;
	buf->size--;
	return true;
}

enum ary_status reading_run(struct reading *reading, const struct ary_format *format)
{
	struct ary_reader reader = {
		.path = reading->path != NULL ? reading->path : "-",
		.key_name = reading->key_name,
		.value_name = reading->value_name,
		.now_ms = reading->now_ms,
		.read = read_chunk,
		.yield = keep_change,
		.omit = keep_omission,
		.note_dialect = keep_dialect,
		.context = reading,
	};
	struct ary_error err;

	while (reading->error.status == ARY_OK && !reader.is_done) {
		if (ary_reader_step(format, &reader, &err) != ARY_OK)
			reading->error = err;
	}
	reading->line = reader.line;
	ary_reader_release(format, &reader);
	if (!terminate(&reading->lines) || !terminate(&reading->omitted))
		ary_fail(&reading->error, ARY_NO_MEMORY, "no memory for the results");
	return reading->error.status;
}

void reading_release(struct reading *reading)
{
	ary_buf_release(&reading->lines);
	ary_buf_release(&reading->omitted);
	free(reading->chunk);
	reading->chunk = NULL;
}
