/* SPDX-License-Identifier: MIT */
#include "log/scan.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "log/line_reader.h"

/* The scan has two passes. The first calls the visitor for each line up to the first bad one. The
 * second reads on to the end. If a line there says that the bad line had been fsynced, the file is
 * damaged; otherwise it has a torn tail. */

struct scan {
	struct ary_line_reader lines;
	struct ary_buf scratch;
	const char *name;
	ary_scan_visit visit;
	void *context;
	struct ary_error *err;
	struct ary_scan_report report;
	uint64_t seq_floor; /* the next seq must be above this one */
	/* The batches up to this seq have been checked for completeness. UINT64_MAX in a merged
	 * segment, whose batches need not be complete. */
	uint64_t batch_seq;
	bool bad; /* the scan has met a line that is not intact, at `bad_offset` */
	uint64_t bad_offset;
	struct ary_error why;	/* what is wrong with the first bad line */
	uint64_t seq_after_bad; /* seq of the first intact line after the bad one; 0: none yet */
};

static void note_bad(struct scan *scan, uint64_t offset)
{
	scan->bad = true;
	scan->bad_offset = offset;
}

static void note_line(struct scan *scan, const struct ary_record *record)
{
	if (record->seq > scan->report.seq_seen)
		scan->report.seq_seen = record->seq;
	if (record->has_durable && record->durable_bytes > scan->report.durable_bytes)
		scan->report.durable_bytes = record->durable_bytes;
}

static enum ary_status fail_damaged(struct scan *scan)
{
	char before[64] = "";
	char after[64];

	if (scan->seq_floor > 0)
		snprintf(before, sizeof(before), " after seq %" PRIu64 " and", scan->seq_floor);
	snprintf(after, sizeof(after), " before seq %" PRIu64, scan->seq_after_bad);
	return ary_fail(scan->err, ARY_CORRUPT, "%s: damaged at offset %" PRIu64 ",%s%s: %s",
			scan->name, scan->bad_offset, before, after, scan->why.text);
}

/* Checks BYTES, a line that follows the first bad line. Fails with CORRUPT if this line proves that
 * the bad line had been fsynced. Sets *INTACT_OUT to whether BYTES are an intact line. If not, no
 * error text is formatted, for speed: each preallocated newline is such a line. */
static enum ary_status examine(struct scan *scan, struct ary_bytes bytes, bool *intact_out)
{
	struct ary_record record;

	enum ary_status status = ary_record_decode_head(bytes, &scan->scratch, &record, NULL);
	if (status == ARY_NO_MEMORY)
		return ary_fail(scan->err, status, "%s: %s", scan->name, ary_status_text(status));
	*intact_out = status == ARY_OK;
	if (status != ARY_OK)
		return ARY_OK;
	if (scan->seq_after_bad == 0)
		scan->seq_after_bad = record.seq;
	note_line(scan, &record);
	if (record.has_durable && record.durable_bytes > scan->bad_offset)
		return fail_damaged(scan);
	return ARY_OK;
}

/* Returns the suffix of BYTES from the last `{"seq":` on, where a record may begin. A match at
 * offset 0 does not count. Empty: there is no match. */
static struct ary_bytes find_last_start(struct ary_bytes bytes)
{
	static const char start[] = "{\"seq\":";
	size_t start_bytes = sizeof(start) - 1;
	size_t end = bytes.size;
	const uint8_t *brace;

	while (end > 1 && (brace = memrchr(bytes.data + 1, '{', end - 1)) != NULL) {
		end = (size_t)(brace - bytes.data);
		if (bytes.size - end >= start_bytes && memcmp(brace, start, start_bytes) == 0)
			return (struct ary_bytes){brace, bytes.size - end};
	}
	return (struct ary_bytes){bytes.data, 0};
}

/* Looks for an intact record at the end of the bad line BYTES. A hole or a flipped bit may have
 * destroyed the newline before that record. It may be the only proof that the destroyed bytes had
 * been fsynced. */
static enum ary_status examine_end(struct scan *scan, struct ary_bytes bytes)
{
	struct ary_bytes end = find_last_start(bytes);
	bool intact;

	return end.size > 0 ? examine(scan, end, &intact) : ARY_OK;
}

/* Reads the next line, and sets *CONTINUES_OUT to whether it continues the batch that ends with
 * SEQ. Such a line is intact, belongs to that batch, and has a seq above *FLOOR. *FLOOR then
 * becomes the line's seq. */
static enum ary_status continue_batch(struct scan *scan, uint64_t seq, uint64_t *floor,
				      bool *continues_out)
{
	struct ary_line line;
	struct ary_record record;

	*continues_out = false;
	enum ary_status status = ary_line_reader_next(&scan->lines, &line, scan->err);
	if (status != ARY_OK || line.kind != ARY_LINE_WHOLE)
		return status;
	status = ary_record_decode_head(line.bytes, &scan->scratch, &record, NULL);
	if (status == ARY_NO_MEMORY)
		return ary_fail(scan->err, status, "%s: %s", scan->name, ary_status_text(status));
	*continues_out = status == ARY_OK && record.batch == seq && record.seq > *floor;
	*floor = *continues_out ? record.seq : *floor;
	return ARY_OK;
}

/* Checks that the batch that begins with LINE (decoded: RECORD) is complete, by reading ahead to
 * its last line. If so, seeks back to LINE. Otherwise LINE is the first bad line. */
static enum ary_status check_batch(struct scan *scan, const struct ary_line *line,
				   const struct ary_record *record)
{
	const uint64_t offset = line->offset;
	const uint64_t after = offset + line->bytes.size;
	const uint64_t batch = record->batch;
	uint64_t seq = record->seq;
	bool continues = true;

	note_line(scan, record);
	while (continues && seq < batch) {
		enum ary_status status = continue_batch(scan, batch, &seq, &continues);
		if (status != ARY_OK)
			return status;
	}
	ary_line_reader_seek_back(&scan->lines, continues ? offset : after);
	scan->batch_seq = batch;
	if (continues)
		return ARY_OK;
	note_bad(scan, offset);
	ary_fail(&scan->why, ARY_CORRUPT, "the batch up to seq %" PRIu64 " is incomplete", batch);
	return ARY_OK;
}

/* Checks LINE, and calls the visitor if it is intact. Used until the first bad line is found. */
static enum ary_status visit_line(struct scan *scan, const struct ary_line *line)
{
	struct ary_record record;

	enum ary_status status =
		ary_record_decode_head(line->bytes, &scan->scratch, &record, &scan->why);
	if (status == ARY_NO_MEMORY)
		return ary_fail(scan->err, status, "%s: %s", scan->name, scan->why.text);
	if (status != ARY_OK) {
		note_bad(scan, line->offset);
		return examine_end(scan, line->bytes);
	}
	/* Only records without data may repeat a seq. */
	if (record.seq < scan->seq_floor + (ary_record_is_local(record.op) ? 0 : 1)) {
		ary_fail(&scan->why, ARY_CORRUPT, "seq %" PRIu64 " does not rise", record.seq);
		note_bad(scan, line->offset);
		note_line(scan, &record);
		return ARY_OK;
	}
	if (record.op == ARY_OP_BASE || record.op == ARY_OP_MERGE)
		scan->batch_seq = UINT64_MAX;
	if (record.batch > scan->batch_seq)
		return check_batch(scan, line, &record);
	struct ary_scan_line visited = {line->offset, line->bytes, &record};
	status = scan->visit(scan->context, &visited, scan->err);
	if (status != ARY_OK)
		return status;
	note_line(scan, &record);
	scan->seq_floor = record.seq;
	scan->report.seq_last = record.seq;
	scan->report.lines++;
	scan->report.end = line->offset + line->bytes.size;
	return ARY_OK;
}

/* The first pass: visits lines up to the end of the file, or up to the first bad line. */
static enum ary_status first_pass(struct scan *scan)
{
	struct ary_line line;

	while (!scan->bad) {
		enum ary_status status = ary_line_reader_next(&scan->lines, &line, scan->err);
		if (status != ARY_OK || line.kind == ARY_LINE_NONE)
			return status;
		if (line.kind == ARY_LINE_WHOLE) {
			status = visit_line(scan, &line);
			if (status != ARY_OK)
				return status;
			continue;
		}
		note_bad(scan, line.offset);
		ary_fail(&scan->why, ARY_CORRUPT,
			 line.kind == ARY_LINE_CUT ? "the line lacks its newline"
						   : "the line is too long");
	}
	return ARY_OK;
}

/* The second pass: examines all lines after the first bad one. */
static enum ary_status second_pass(struct scan *scan)
{
	struct ary_line line;

	for (;;) {
		bool intact = false;
		enum ary_status status = ary_line_reader_next(&scan->lines, &line, scan->err);
		if (status != ARY_OK || line.kind == ARY_LINE_NONE)
			return status;
		if (line.kind != ARY_LINE_WHOLE)
			continue;
		status = examine(scan, line.bytes, &intact);
		if (status == ARY_OK && !intact)
			status = examine_end(scan, line.bytes);
		if (status != ARY_OK)
			return status;
	}
}

static void finish_report(struct scan *scan, struct ary_scan_report *out)
{
	struct ary_scan_report *report = &scan->report;

	report->bytes = scan->lines.file_bytes;
	report->torn = report->end < report->bytes;
	if (report->durable_bytes > report->end)
		report->durable_bytes = report->end;
	*out = *report;
}

enum ary_status ary_scan(struct ary_file *file, const char *name, struct ary_scan_start start,
			 ary_scan_visit visit, void *context, struct ary_scan_report *out,
			 struct ary_error *err)
{
	struct ary_error own = {.status = ARY_OK};
	struct scan scan = {
		.name = name,
		.visit = visit,
		.context = context,
		.err = err != NULL ? err : &own,
		.seq_floor = start.seq,
		.report =
			{
				.end = start.offset,
				.durable_bytes = start.offset,
				.seq_last = start.offset > 0 ? start.seq : 0,
			},
	};

	enum ary_status status =
		ary_line_reader_open(&scan.lines, file, name, start.offset, start.end, scan.err);
	if (status != ARY_OK)
		return status;
	status = first_pass(&scan);
	if (status == ARY_OK && scan.bad)
		status = second_pass(&scan);
	finish_report(&scan, out);
	ary_line_reader_close(&scan.lines);
	ary_buf_release(&scan.scratch);
	return status;
}
