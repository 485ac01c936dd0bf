/* SPDX-License-Identifier: MIT */
#include "log/line_search.h"

#include "base/number.h"
#include "log/record.h"

/* The size of a probe's first read. The binary search stops when its range is this small. */
enum { PROBE_BYTES = 4096 };

enum ary_status ary_line_file_open(const struct ary_line_file *file, uint64_t offset,
				   struct ary_line_reader *out, struct ary_error *err)
{
	return file->is_cached_only && offset <= file->end
		       ? ary_line_reader_open_cached(out, file->file, file->name, offset, file->end,
						     err)
		       : ary_line_reader_open(out, file->file, file->name, offset, file->end, err);
}

/* Finds the offset and seq of the first intact line that begins after OFFSET. *SEQ_OUT is 0 if
 * there is none, or if no line begins up to HIGH. */
static enum ary_status probe(const struct ary_line_file *file, uint64_t offset, uint64_t high,
			     struct ary_buf *scratch, uint64_t *offset_out, uint64_t *seq_out,
			     struct ary_error *err)
{
	struct ary_line_reader lines;
	struct ary_line line = {.kind = ARY_LINE_WHOLE};
	struct ary_record record;
	struct ary_error why;
	/* The reader's buffer gets the size of this range, and grows for longer lines. */
	struct ary_line_file first = *file;
	first.end = ary_min_u64(offset + PROBE_BYTES, high);
	*seq_out = 0;
	enum ary_status status = ary_line_file_open(&first, offset, &lines, err);
	if (status != ARY_OK)
		return status;
	/* Skip the first line, because OFFSET is most likely in the middle of it. */
	lines.file_bytes = high;
	bool has_newline;
	status = ary_line_reader_skip(&lines, &has_newline, err);
	if (has_newline)
		lines.file_bytes = file->end;
	while (status == ARY_OK && line.kind != ARY_LINE_NONE && *seq_out == 0) {
		status = ary_line_reader_next(&lines, &line, err);
		if (status != ARY_OK || line.kind != ARY_LINE_WHOLE)
			continue;
		enum ary_status decoded =
			ary_record_decode_head(line.bytes, scratch, &record, &why);
		if (decoded == ARY_NO_MEMORY)
			status = ary_fail(err, ARY_NO_MEMORY, "%s: %s", file->name, why.text);
		if (decoded != ARY_OK)
			continue;
		*seq_out = record.seq;
		*offset_out = line.offset;
	}
	ary_line_reader_close(&lines);
	return status;
}

enum ary_status ary_line_search(const struct ary_line_file *file, uint64_t seq, uint64_t *out,
				struct ary_error *err)
{
	struct ary_buf scratch = {0};
	enum ary_status status = ARY_OK;
	uint64_t low = 0; /* a line begins here, and no line before it has a seq above SEQ */
	uint64_t high = file->end;
	while (status == ARY_OK && high - low > PROBE_BYTES) {
		uint64_t middle = low + (high - low) / 2;
		uint64_t found = 0;
		uint64_t found_seq;
		status = probe(file, middle, high, &scratch, &found, &found_seq, err);
		if (found_seq == 0 || found_seq > seq || found >= high)
			high = middle;
		else
			low = found;
	}
	ary_buf_release(&scratch);
	if (status == ARY_OK)
		*out = low;
	return status;
}
