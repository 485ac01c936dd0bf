/* SPDX-License-Identifier: MIT */
#include "store/datadir/log_reader.h"

#include <inttypes.h>

#include "log/record.h"
#include "store/datadir/watermark_check.h"

/* Progress is reported once per this many bytes. */
enum { PROGRESS_BYTES = 1 << 20 };

void ary_log_reader_add_progress(struct ary_log_reader *reader, size_t bytes)
{
	reader->done_bytes += bytes;
	if (reader->progress == NULL ||
	    reader->done_bytes - reader->reported_bytes < PROGRESS_BYTES)
		return;
	reader->reported_bytes = reader->done_bytes;
	reader->progress(reader->progress_context, reader->done_bytes, reader->total_bytes);
}

/* Decodes LINE again into `full_line`, this time with its value. */
static enum ary_status read_value(struct ary_log_reader *reader, const struct ary_scan_line *line,
				  struct ary_error *err)
{
	reader->full_line = (struct ary_scan_line){line->offset, line->line, &reader->record};
	enum ary_status status =
		ary_record_decode(line->line, &reader->scratch, &reader->record, err);
	if (status == ARY_OK || status == ARY_NO_MEMORY)
		return status;
	return ary_error_wrap(err, status, "%s: damaged at offset %" PRIu64 ", seq %" PRIu64,
			      reader->report.name, line->offset, line->record->seq);
}

static enum ary_status visit_line(void *context, const struct ary_scan_line *line,
				  struct ary_error *err)
{
	struct ary_log_reader *reader = context;
	enum ary_op op = line->record->op;
	enum ary_status status = ary_validator_check_line(&reader->validator, line, err);
	if (status == ARY_OK && reader->with_values && (op == ARY_OP_SET || op == ARY_OP_PART)) {
		status = read_value(reader, line, err);
		line = &reader->full_line;
	}
	if (status == ARY_OK)
		status = ary_validator_parts_check(&reader->parts, &reader->validator, line, err);
	if (status == ARY_OK && reader->on_record != NULL)
		status = reader->on_record(reader->context, line, err);
	if (status != ARY_OK)
		return status;
	reader->report.sets += op == ARY_OP_SET;
	reader->report.removes += op == ARY_OP_RM || op == ARY_OP_EXPIRE;
	ary_log_reader_add_progress(reader, line->line.size);
	return ARY_OK;
}

/* Checks that the segment ends properly. MAY_TEAR: it may have been the active segment, so a crash
 * may have left a torn tail. */
static enum ary_status check_end(const struct ary_log_reader *reader,
				 const struct ary_scan_report *scan, bool may_tear,
				 struct ary_error *err)
{
	enum ary_status status = ary_validator_check_end(&reader->validator, scan, may_tear, err);
	if (status != ARY_OK || reader->validator.sealed)
		return status;
	return ary_watermark_check_end(&reader->watermark, reader->validator.number, scan->end,
				       scan->seq_last, err);
}

static enum ary_status read_segment(struct ary_log_reader *reader, uint64_t number, bool may_tear,
				    struct ary_error *err)
{
	struct ary_segment_report *report = &reader->report;
	struct ary_segment *segment;
	struct ary_scan_report scan = {.lines = 0};
	const struct ary_scan_start start = {.seq = reader->seq};
	enum ary_status status = reader->open(reader->context, number, &segment, err);
	if (status != ARY_OK)
		return status;
	report->bytes = ary_segment_bytes(segment);
	status = ary_scan(ary_segment_file(segment), report->name, start, visit_line, reader, &scan,
			  err);
	ary_segment_unref(segment);
	report->lines = scan.lines;
	report->end = scan.end;
	report->seq_last = scan.seq_last;
	report->durable_bytes = scan.durable_bytes;
	/* Intact records after damage have seqs too, which must not be assigned again. */
	if (scan.seq_seen > reader->seq)
		reader->seq = scan.seq_seen;
	if (status != ARY_OK)
		return status;
	report->bytes = scan.bytes;
	status = check_end(reader, &scan, may_tear, err);
	if (status == ARY_OK)
		report->torn_bytes = scan.bytes - scan.end;
	return status;
}

/* Passes the current report to the `on_report` callback. */
static enum ary_status emit_report(struct ary_log_reader *reader, struct ary_error *err)
{
	reader->damaged = reader->damaged || reader->report.status != ARY_OK;
	return reader->on_report(reader->context, &reader->report, err);
}

/* If STATUS is not OK, reports damage in segment NUMBER. The caller has already put the error text
 * into READER's `report`. */
static enum ary_status emit_damage(struct ary_log_reader *reader, enum ary_status status,
				   uint64_t number, struct ary_error *err)
{
	struct ary_segment_report *report = &reader->report;
	if (status == ARY_OK)
		return ARY_OK;
	report->status = status;
	ary_filename_segment(number, report->name);
	return emit_report(reader, err);
}

/* Clears the current report, and returns its error for the next check to fill in. */
static struct ary_error *begin_report(struct ary_log_reader *reader)
{
	reader->report = (struct ary_segment_report){.status = ARY_OK};
	return &reader->report.error;
}

/* Reports damage if a segment is missing right before segment I of the inventory. */
static enum ary_status check_gap(struct ary_log_reader *reader, size_t i, struct ary_error *err)
{
	const struct ary_inventory *inventory = reader->inventory;
	enum ary_status status = ary_inventory_check_gap(inventory, i, begin_report(reader));
	return emit_damage(reader, status, i == 0 ? 0 : inventory->segments[i - 1] + 1, err);
}

/* Reads the I-th segment in use, and reports the result. */
static enum ary_status check_segment(struct ary_log_reader *reader, size_t i, struct ary_error *err)
{
	const struct ary_inventory *inventory = reader->inventory;
	struct ary_segment_report *report = &reader->report;
	struct ary_error *why = begin_report(reader);
	uint64_t number = inventory->segments[i];
	size_t after = inventory->segment_count - i - 1;
	ary_filename_segment(number, report->name);
	if (after == 0 && inventory->last_empty && !reader->validator.sealed) {
		report->unused = true;
		report->status =
			ary_watermark_check_end(&reader->watermark, number, 0, reader->seq, why);
		return emit_report(reader, err);
	}
	ary_validator_begin(&reader->validator, number);
	report->status = read_segment(reader, number,
				      after == 0 || (after == 1 && inventory->last_empty), why);
	return emit_report(reader, err);
}

/* Advances past the I-th segment without reading it. */
static void skip_segment(struct ary_log_reader *reader, size_t i)
{
	ary_validator_begin(&reader->validator, reader->inventory->segments[i]);
	reader->validator.sealed = true;
	reader->validator.clean = false;
	reader->validator.seq_last = reader->known_seqs[i];
	reader->seq = reader->known_seqs[i];
}

/* Reports damage if WATERMARK names a segment that is higher than the last one on disk. */
static enum ary_status check_highest(struct ary_log_reader *reader, struct ary_error *err)
{
	const struct ary_inventory *inventory = reader->inventory;
	size_t count = inventory->segment_count;
	const uint64_t *highest = count > 0 ? &inventory->segments[count - 1] : NULL;
	enum ary_status status =
		ary_watermark_check_highest(&reader->watermark, highest, begin_report(reader));
	return emit_damage(reader, status, reader->watermark.log, err);
}

/* Reports live large values that lack parts. */
static enum ary_status check_parts(struct ary_log_reader *reader, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	for (size_t i = 0; status == ARY_OK && i < reader->parts.suspect_count; i++) {
		enum ary_status found =
			ary_validator_check_suspect(&reader->parts, i, begin_report(reader));
		status = emit_damage(reader, found, reader->parts.suspects[i].segment, err);
	}
	return status;
}

/* Reports damage if the merged segments do not fit together, as when the files were copied one by
 * one during compactions. */
static enum ary_status check_merges(struct ary_log_reader *reader, struct ary_error *err)
{
	const struct ary_inventory *inventory = reader->inventory;
	size_t last = ary_inventory_last_merge(inventory);
	if (last == inventory->segment_count)
		return ARY_OK;
	enum ary_status status = ary_inventory_check_merges(inventory, last, begin_report(reader));
	return emit_damage(reader, status, inventory->segments[last], err);
}

/* Reports the damage that shows only after all segments are read: missing records, and missing
 * parts of large values. Missing records are checked first, because one may have overwritten the
 * value that lacks parts. Does nothing if a segment is already known to be damaged, because its
 * unreadable records may explain both. */
static enum ary_status check_all(struct ary_log_reader *reader, struct ary_error *err)
{
	if (reader->damaged)
		return ARY_OK;
	enum ary_status status = check_merges(reader, err);
	if (status != ARY_OK || reader->damaged)
		return status;
	status = ary_validator_finish(&reader->validator, begin_report(reader));
	status = emit_damage(reader, status, reader->validator.required_by, err);
	return status == ARY_OK && !reader->damaged ? check_parts(reader, err) : status;
}

enum ary_status ary_log_reader_read_all(struct ary_log_reader *reader, struct ary_error *err)
{
	reader->validator = (struct ary_validator){.strict = true};
	reader->parts.with_values = reader->with_values;
	enum ary_status status = ary_random(reader->env, reader->parts.secret.bytes,
					    sizeof(reader->parts.secret.bytes), err);
	if (status == ARY_OK)
		status = ary_watermark_check_read(reader->root, &reader->watermark, err);
	for (size_t i = 0; status == ARY_OK && i < reader->inventory->segment_count; i++) {
		status = check_gap(reader, i, err);
		if (status == ARY_OK && reader->known_seqs != NULL && reader->known_seqs[i] > 0)
			skip_segment(reader, i);
		else if (status == ARY_OK)
			status = check_segment(reader, i, err);
	}
	if (status == ARY_OK)
		status = check_highest(reader, err);
	return status == ARY_OK ? check_all(reader, err) : status;
}

void ary_log_reader_release(struct ary_log_reader *reader)
{
	ary_buf_release(&reader->scratch);
	ary_validator_parts_release(&reader->parts);
}

enum ary_status ary_log_reader_read_segment(struct ary_segment *segment,
					    struct ary_scan_start range, uint64_t lines,
					    ary_scan_visit on_record, void *context,
					    struct ary_error *err)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_scan_report scan;
	ary_filename_segment(ary_segment_number(segment), name);
	enum ary_status status =
		ary_scan(ary_segment_file(segment), name, range, on_record, context, &scan, err);
	if (status != ARY_OK || (!scan.torn && scan.lines == lines))
		return status;
	/* A file that was truncated since it was verified counts as damaged, too. */
	return ary_fail(err, ARY_CORRUPT, "%s: damaged at offset %" PRIu64 ", after seq %" PRIu64,
			name, scan.end, scan.seq_last);
}
