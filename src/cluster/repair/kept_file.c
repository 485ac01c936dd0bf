/* SPDX-License-Identifier: MIT */
#include "cluster/repair/kept_file.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"
#include "log/line_reader.h"
#include "log/scan.h"
#include "log/segment.h"
#include "store/core/replicator.h"
#include "store/datadir/inventory.h"
#include "store/store.h"

enum { BUFFER_BYTES = 1 << 20 };

/* ---- Reading KEPT ---- */

struct reader {
	struct ary_file *file; /* NULL: there is no KEPT */
	struct ary_line_reader lines;
	struct ary_buf scratch;
	struct ary_record record;
	struct ary_bytes line; /* the current line; empty at the end of the file */
	uint64_t seq;	       /* the seq of the last entry that was read */
	uint64_t count;	       /* how many entries were read */
	uint64_t first; /* the seq after the entry that precedes the first one; 0: none was read */
};

static enum ary_status open_kept(struct ary_dir *root, struct reader *reader, struct ary_error *err)
{
	*reader = (struct reader){.seq = 0};
	enum ary_status status =
		ary_file_open(root, ARY_FILENAME_KEPT, ARY_OPEN_READ, &reader->file, err);
	if (status == ARY_NOT_FOUND)
		return ARY_OK;
	if (status != ARY_OK)
		return status;
	status = ary_line_reader_open(&reader->lines, reader->file, ARY_FILENAME_KEPT, 0, 0, err);
	if (status == ARY_OK)
		return ARY_OK;
	ary_file_close(reader->file, NULL);
	reader->file = NULL;
	return status;
}

static void close_kept(struct reader *reader)
{
	if (reader->file == NULL)
		return;
	ary_line_reader_close(&reader->lines);
	ary_file_close(reader->file, NULL);
	ary_buf_release(&reader->scratch);
}

/* Whether the intact line that READER has just read may come next in the file KEPT. That holds for
 * the next entry of the log. It also holds for the final Seal record, if that states the right
 * count and last seq. */
static bool is_next(const struct reader *reader)
{
	const struct ary_record *record = &reader->record;
	if (record->op == ARY_OP_SEAL)
		return record->lines == reader->count &&
		       (reader->count == 0 || record->seq == reader->seq);
	return !ary_record_is_local(record->op) &&
	       (reader->count == 0 || ary_record_before(record) == reader->seq);
}

/* Reads the next entry of KEPT. After the last one, `line` is empty. */
static enum ary_status next_kept(struct reader *reader, struct ary_error *err)
{
	struct ary_line line;
	enum ary_status status = ary_line_reader_next(&reader->lines, &line, err);
	reader->line = (struct ary_bytes){NULL, 0};
	if (status != ARY_OK)
		return status;
	status = ARY_CORRUPT;
	if (line.kind == ARY_LINE_WHOLE)
		status = ary_record_decode_head(line.bytes, &reader->scratch, &reader->record, err);
	if (status == ARY_NO_MEMORY)
		return status;
	if (status != ARY_OK || !is_next(reader))
		return ary_fail(err, ARY_CORRUPT,
				ARY_FILENAME_KEPT
				" is damaged, so this node cannot know what it has acknowledged; "
				"empty its directory, so that it joins as a new node");
	if (reader->record.op == ARY_OP_SEAL)
		return ARY_OK;
	reader->seq = reader->record.seq;
	if (reader->count++ == 0)
		reader->first = ary_record_before(&reader->record) + 1;
	reader->line = line.bytes;
	return ARY_OK;
}

enum ary_status ary_kept_file_find(struct ary_dir *root, struct ary_surviving_tail *out,
				   struct ary_error *err)
{
	struct reader reader;
	struct ary_surviving_tail found = {.is_complete = true};
	enum ary_status status = open_kept(root, &reader, err);
	if (status != ARY_OK)
		return status;
	while (reader.file != NULL && (status = next_kept(&reader, err)) == ARY_OK &&
	       reader.line.size > 0)
		continue;
	/* The Seal record at the end of KEPT has the seq of the node's last entry, even if KEPT
	 * does not contain that entry. */
	if (status == ARY_OK && reader.file != NULL) {
		found.last = reader.record.seq;
		found.first = reader.count > 0 ? reader.first : found.last + 1;
	}
	close_kept(&reader);
	if (status == ARY_OK)
		*out = found;
	return status;
}

/* ---- The end of the copied segments ---- */

struct copy_end {
	uint64_t kept_first; /* the first seq that KEPT covers; 0: it has no entry */
	uint64_t seq;	     /* the copy's last seq, even if a compaction has dropped that entry */
	uint64_t time_ms;    /* the time of the copy's last line */
	uint64_t segment;    /* the number of the copy's last segment */
	bool is_sealed;
	uint64_t term; /* the term of the copy's last entry; valid only if `is_sealed` */
	/* The last Raft term whose Term record is in the copied store and has a seq of at least
	 * `kept_first`. */
	struct ary_term_run begun;
	/* For the segment that is being scanned: */
	bool is_last;		/* this is the last segment of the copied store */
	uint64_t segment_first; /* the seq of that segment's first line */
	uint64_t segment_term;	/* the last Raft term that a record in the segment states */
};

static enum ary_status visit_line(void *context, const struct ary_scan_line *line,
				  struct ary_error *err)
{
	struct copy_end *end = context;
	const struct ary_record *record = line->record;
	(void)err;
	if (line->offset == 0)
		end->segment_first = record->seq;
	if (end->is_last) {
		end->seq = record->seq;
		end->time_ms = record->time_ms;
		end->is_sealed = record->op == ARY_OP_SEAL;
	}
	if (record->term > 0)
		end->segment_term = record->term;
	if (record->op == ARY_OP_TERM && record->seq >= end->kept_first &&
	    record->seq > end->begun.first)
		end->begun = (struct ary_term_run){.first = record->seq, .term = record->term};
	return ARY_OK;
}

static enum ary_status read_end(struct ary_dir *logs, uint64_t number, struct copy_end *end,
				struct ary_error *err)
{
	struct ary_segment *segment;
	struct ary_scan_report report;
	char name[ARY_FILENAME_BYTES];
	ary_filename_segment(number, name);
	end->segment_term = 0;
	end->is_last = number == end->segment;
	enum ary_status status = ary_segment_open(logs, number, 0, &segment, err);
	if (status != ARY_OK)
		return status;
	status = ary_scan(ary_segment_file(segment), name, (struct ary_scan_start){0}, visit_line,
			  end, &report, err);
	ary_segment_unref(segment);
	if (end->term == 0)
		end->term = end->segment_term;
	return status == ARY_OK && report.torn
		       ? ary_fail(err, ARY_CORRUPT,
				  "the copied store is damaged: %s, offset %" PRIu64, name,
				  report.end)
		       : status;
}

/* Finds out where the store that was copied from a peer ends, and fills END. Scans the segments in
 * LOGS from the last one backwards. Stops once the last term is known, and no earlier segment can
 * overlap the entries in the file KEPT. */
static enum ary_status find_end(struct ary_dir *logs, struct copy_end *end, struct ary_error *err)
{
	struct ary_inventory inventory;
	enum ary_status status = ary_inventory_load(logs, &inventory, err);
	if (status != ARY_OK)
		return status;
	size_t i = inventory.segment_count;
	end->segment = i > 0 ? inventory.segments[i - 1] : 0;
	bool goes_on = i > 0;
	while (status == ARY_OK && goes_on) {
		status = read_end(logs, inventory.segments[--i], end, err);
		goes_on = i > 0 && end->kept_first > 0 &&
			  ((end->is_sealed && end->term == 0) ||
			   end->segment_first >= end->kept_first);
	}
	ary_inventory_release(&inventory);
	return status;
}

/* ---- Appending the entries of KEPT ---- */

/* Adds LINE to BUFFER, and flushes BUFFER to SEGMENT when it is full. */
static enum ary_status append(struct ary_segment *segment, struct ary_buf *buffer,
			      struct ary_bytes line, struct ary_error *err)
{
	if (!ary_buf_append(buffer, line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the records that were kept");
	if (buffer->size < BUFFER_BYTES)
		return ARY_OK;
	enum ary_status status = ary_segment_append(segment, ary_buf_view(buffer), err);
	buffer->size = 0;
	return status;
}

/* Encodes into BUFFER the record that marks all copied segments as committed: a Mark, or, if the
 * last segment is sealed, the first line of a new segment. The node must not treat the copy as
 * uncommitted entries, because compaction has dropped overwritten entries from it. */
static enum ary_status put_local_line(const struct copy_end *end, struct ary_buf *buffer,
				      struct ary_error *err)
{
	struct ary_record record = {.seq = end->seq, .time_ms = end->time_ms, .op = ARY_OP_MARK};
	if (end->is_sealed) {
		record.op = ARY_OP_LOG;
		record.version = ARY_FORMAT_VERSION_REPLICATED;
		record.log = end->segment + 1;
		record.durability = ary_bytes_of(ary_durability_name(ARY_DURABILITY_ALWAYS));
		/* Before the first election no line states a term. The term is 1 then. */
		record.term = ary_max_u64(end->term, 1);
	} else {
		record.has_committed = true;
		record.committed = end->seq;
	}
	return ary_record_encode(&record, buffer, err);
}

/* Opens the copy's last segment for appending. If that is sealed, creates the next segment. */
static enum ary_status open_last(struct ary_dir *logs, const struct copy_end *end,
				 struct ary_segment **out, struct ary_error *err)
{
	if (end->is_sealed)
		return ary_segment_create(logs, end->segment + 1, false, 0, out, err);
	enum ary_status status = ary_segment_open(logs, end->segment, 0, out, err);
	if (status != ARY_OK)
		return status;
	status = ary_segment_make_writable(*out, logs, err);
	if (status != ARY_OK)
		ary_segment_unref(*out);
	return status;
}

/* Advances READER from the start of the file KEPT to the first entry that the copied store lacks.
 * END describes where that copy ends. If skipped entries begin a Raft term, *BEGUN_OUT gets the
 * last such term. Fails with CONFLICT if there is a gap between the copy and KEPT. */
static enum ary_status skip_copied(struct reader *reader, const struct copy_end *end,
				   struct ary_term_run *begun_out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	while (status == ARY_OK && reader->line.size > 0 && reader->seq <= end->seq) {
		if (reader->record.op == ARY_OP_TERM)
			*begun_out = (struct ary_term_run){reader->seq, reader->record.term};
		status = next_kept(reader, err);
	}
	/* `next` is the seq of the first entry that was not skipped, or of the gap before it. At
	 * the end of KEPT, `line` is empty and `record` is the Seal. The Seal has the seq of the
	 * last entry, so add 1. */
	uint64_t next = ary_record_before(&reader->record) + 1 + (reader->line.size == 0);
	return status == ARY_OK && next > end->seq + 1
		       ? ary_fail(err, ARY_CONFLICT,
				  "the copied store ends at seq %" PRIu64
				  ", and this node has only the records from %" PRIu64 " on",
				  end->seq, next)
		       : status;
}

/* Positions READER at the first entry of the file KEPT that must be appended to the copied
 * segments, which end at END. Positions it at the end of KEPT if there is no such entry.
 *
 * The entries before those of KEPT are committed, and so equal on all nodes. Where the copy and
 * KEPT overlap, their entries are equal if both have the same last Term record (Raft's log
 * matching). If the Term records differ, another leader has committed other entries there, and the
 * rest of KEPT is dropped. If it were appended, its entries would seem to have the later term, and
 * a leader could mistake them for its own. */
static enum ary_status find_missing(struct reader *reader, const struct copy_end *end,
				    struct ary_error *err)
{
	struct ary_term_run begun = {0};
	enum ary_status status = skip_copied(reader, end, &begun, err);
	if (status != ARY_OK || reader->line.size == 0 ||
	    (begun.first == end->begun.first && begun.term == end->begun.term))
		return status;
	ary_diag(ARY_DIAG_INFO, "records_replaced",
		 "seq_first=%" PRIu64 " hint=\"a later leader did not have these records\"",
		 reader->seq);
	reader->line.size = 0;
	return ARY_OK;
}

/* Appends BUFFER and then the remaining entries of READER to SEGMENT, and syncs it. */
static enum ary_status append_missing(struct ary_segment *segment, struct ary_buf *buffer,
				      struct reader *reader, struct ary_error *err)
{
	uint64_t first = reader->seq;
	bool has_some = reader->line.size > 0;
	enum ary_status status = ARY_OK;
	while (status == ARY_OK && reader->line.size > 0) {
		status = append(segment, buffer, reader->line, err);
		if (status == ARY_OK)
			status = next_kept(reader, err);
	}
	if (status == ARY_OK)
		status = ary_segment_append(segment, ary_buf_view(buffer), err);
	if (status == ARY_OK)
		status = ary_segment_sync(segment, err);
	if (status == ARY_OK && has_some)
		ary_diag(ARY_DIAG_INFO, "records_kept", "seq_first=%" PRIu64 " seq_last=%" PRIu64,
			 first, reader->seq);
	return status;
}

static enum ary_status complete(struct ary_dir *logs, struct reader *reader,
				const struct copy_end *end, struct ary_error *err)
{
	struct ary_segment *segment;
	struct ary_buf buffer = {0};
	if (end->is_sealed && reader->line.size == 0)
		return ARY_OK;
	enum ary_status status = put_local_line(end, &buffer, err);
	if (status == ARY_OK)
		status = open_last(logs, end, &segment, err);
	if (status == ARY_OK) {
		status = append_missing(segment, &buffer, reader, err);
		ary_segment_unref(segment);
	}
	ary_buf_release(&buffer);
	return status == ARY_OK && end->is_sealed ? ary_dir_sync_if_able(logs, err) : status;
}

enum ary_status ary_kept_file_restore(struct ary_dir *root, struct ary_dir *logs,
				      struct ary_error *err)
{
	struct reader reader;
	struct copy_end end = {.seq = 0};
	enum ary_status status = open_kept(root, &reader, err);
	if (status != ARY_OK)
		return status;
	if (reader.file != NULL)
		status = next_kept(&reader, err);
	end.kept_first = reader.first;
	if (status == ARY_OK)
		status = find_end(logs, &end, err);
	if (status == ARY_OK)
		status = find_missing(&reader, &end, err);
	if (status == ARY_OK)
		status = complete(logs, &reader, &end, err);
	close_kept(&reader);
	return status;
}

enum ary_status ary_kept_file_remove(struct ary_dir *root, struct ary_error *err)
{
	enum ary_status status = ary_dir_unlink_if_there(root, ARY_FILENAME_KEPT_TEMPORARY, err);
	if (status == ARY_OK)
		status = ary_dir_unlink_if_there(root, ARY_FILENAME_KEPT, err);
	/* Sync even if there was no file: a killed process may have unlinked it without a sync. */
	return status == ARY_OK ? ary_dir_sync_if_able(root, err) : status;
}
