/* SPDX-License-Identifier: MIT */
#include "cluster/repair/surviving_tail.h"

#include <inttypes.h>

#include "base/number.h"
#include "log/filename.h"
#include "log/record.h"
#include "log/segment.h"
#include "store/datadir/inventory.h"
#include "store/datadir/lenient_scan.h"
#include "store/datadir/watermark_check.h"

enum { BUFFER_BYTES = 256 * 1024 };

/* ---- Reading damaged segments ---- */

/* Called for each intact line of the segment with the number SEGMENT. */
typedef enum ary_status (*line_visit)(void *context, uint64_t segment,
				      const struct ary_lenient_line *line, struct ary_error *err);

static enum ary_status read_segment(struct ary_dir *logs, uint64_t segment, line_visit visit,
				    void *context, struct ary_error *err)
{
	/* Damaged bytes need no callback: they show as a gap in the seqs. */
	struct ary_lenient_scan scan = {.has_short_window = true};
	enum ary_status status = ary_segment_open(logs, segment, 0, &scan.segment, err);
	bool found = true;
	if (status != ARY_OK)
		return status;
	while (status == ARY_OK && found) {
		struct ary_lenient_line line;
		status = ary_lenient_scan_next(&scan, &found, &line, err);
		if (status == ARY_OK && found)
			status = visit(context, segment, &line, err);
	}
	ary_lenient_scan_release(&scan);
	ary_segment_unref(scan.segment);
	return status;
}

/* Calls VISIT for each intact line of the segments from number FIRST on. */
static enum ary_status read_segments(struct ary_dir *logs, uint64_t first, line_visit visit,
				     void *context, struct ary_error *err)
{
	struct ary_inventory inventory;
	enum ary_status status = ary_inventory_load_lenient(logs, &inventory, err);
	if (status != ARY_OK)
		return status;
	for (size_t i = 0; status == ARY_OK && i < inventory.segment_count; i++) {
		if (inventory.segments[i] >= first)
			status = read_segment(logs, inventory.segments[i], visit, context, err);
	}
	ary_inventory_release(&inventory);
	return status;
}

/* ---- Finding the tail ---- */

struct survey {
	struct ary_surviving_tail tail;
	uint64_t seq;	  /* the seq of the last entry so far */
	uint64_t stated;  /* the highest seq in a control record (Mark, Seal, ...) */
	uint64_t segment; /* the segment of the last intact line, which ends at offset `end` */
	uint64_t end;
	bool is_sealed;	      /* the last intact line is a Seal */
	bool is_out_of_order; /* an entry's seq was not higher than the one before */
};

/* Notes what RECORD, a control record that is not replicated, says about the commit index and the
 * last seq. */
static void survey_local_line(struct survey *survey, const struct ary_record *record)
{
	/* A segment is sealed only when all its entries are committed. So the only control record
	 * that can follow uncommitted entries is a Mark. Any other control record proves that its
	 * own seq is committed. */
	uint64_t relied = ary_max_u64(record->cleaned, record->needs);
	uint64_t committed = record->op == ARY_OP_MARK ? record->committed
						       : ary_max_u64(record->seq, relied);
	survey->tail.committed = ary_max_u64(survey->tail.committed, committed);
	survey->stated = ary_max_u64(survey->stated, ary_max_u64(record->seq, committed));
}

static enum ary_status survey_line(void *context, uint64_t segment,
				   const struct ary_lenient_line *line, struct ary_error *err)
{
	struct survey *survey = context;
	const struct ary_record *record = &line->record;
	(void)err;
	survey->segment = segment;
	survey->end = line->offset + line->size;
	survey->is_sealed = record->op == ARY_OP_SEAL;
	if (ary_record_is_local(record->op)) {
		survey_local_line(survey, record);
		return ARY_OK;
	}
	survey->is_out_of_order = survey->is_out_of_order || record->seq <= survey->seq;
	if (ary_record_before(record) != survey->seq) {
		survey->tail.first = ary_record_before(record) + 1;
		survey->tail.first_segment = segment;
	}
	survey->seq = record->seq;
	/* Count only complete atomic batches. A crash may have cut a batch short, but such a batch
	 * was never acknowledged. */
	if (record->batch <= record->seq)
		survey->tail.last = record->seq;
	return ARY_OK;
}

/* Whether MARK, the contents of WATERMARK, says that bytes after the last intact line were
 * durable. */
static bool ends_early(const struct survey *survey, const struct ary_watermark *mark)
{
	/* Do not compare sizes for a sealed segment: a compaction may have shortened it. */
	return mark->log > survey->segment || (mark->log == survey->segment && !survey->is_sealed &&
					       mark->durable_bytes > survey->end);
}

enum ary_status ary_surviving_tail_find(struct ary_dir *root, struct ary_dir *logs,
					struct ary_surviving_tail *out, struct ary_error *err)
{
	struct survey survey = {.seq = 0};
	struct ary_watermark mark;
	struct ary_surviving_tail *tail = &survey.tail;
	enum ary_status status = ary_watermark_check_read(root, &mark, err);
	if (status == ARY_OK)
		status = read_segments(logs, 0, survey_line, &survey, err);
	if (status != ARY_OK)
		return status;
	tail->committed = ary_max_u64(tail->committed, mark.seq);
	/* The tail is complete only if all its uncommitted entries are intact. A new leader may
	 * have replaced these entries in the cluster's log, and kept_file.c needs all of them to
	 * detect that. */
	tail->is_complete = tail->last >= tail->first && tail->last > 0 &&
			    tail->last >= survey.stated && tail->last >= mark.seq &&
			    tail->first <= tail->committed + 1 && !ends_early(&survey, &mark) &&
			    !survey.is_out_of_order;
	*out = *tail;
	return ARY_OK;
}

/* ---- Writing KEPT ---- */

struct keeper {
	struct ary_file *file;
	struct ary_buf buffer;
	uint64_t bytes; /* bytes written to the file so far */
	uint64_t lines;
	uint64_t first;
	uint64_t next; /* the seq of the next entry to write, or a seq in the gap before it */
	uint64_t last;
};

static enum ary_status flush(struct keeper *keeper, struct ary_error *err)
{
	size_t written;
	enum ary_status status = ary_file_write_at(keeper->file, keeper->bytes, keeper->buffer.data,
						   keeper->buffer.size, &written, err);
	keeper->bytes += keeper->buffer.size;
	keeper->buffer.size = 0;
	return status;
}

static enum ary_status add_line(struct keeper *keeper, struct ary_bytes line, struct ary_error *err)
{
	if (!ary_buf_append(&keeper->buffer, line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to keep the last records");
	return keeper->buffer.size < BUFFER_BYTES ? ARY_OK : flush(keeper, err);
}

static enum ary_status keep_line(void *context, uint64_t segment,
				 const struct ary_lenient_line *line, struct ary_error *err)
{
	struct keeper *keeper = context;
	const struct ary_record *record = &line->record;
	(void)segment;
	if (ary_record_is_local(record->op) || ary_record_before(record) >= keeper->next ||
	    record->seq < keeper->next || record->seq > keeper->last)
		return ARY_OK;
	keeper->next = record->seq + 1;
	keeper->lines++;
	return add_line(keeper, line->line, err);
}

/* Ends the file KEPT with a Seal record. Without one, a truncated file would look complete. */
static enum ary_status add_seal(struct keeper *keeper, struct ary_error *err)
{
	struct ary_record seal = ary_segment_seal(NULL, keeper->lines, 0);
	/* A failing disk may have lost more entries since the first scan of the segments. */
	if (keeper->next != keeper->last + 1)
		return ary_fail(err, ARY_IO,
				"the record with seq %" PRIu64 " cannot be read any more",
				keeper->next);
	seal.seq = keeper->last;
	enum ary_status status = ary_record_encode(&seal, &keeper->buffer, err);
	return status == ARY_OK ? flush(keeper, err) : status;
}

enum ary_status ary_surviving_tail_keep(struct ary_dir *root, struct ary_dir *logs,
					const struct ary_surviving_tail *tail, uint64_t head,
					uint64_t *first_out, struct ary_error *err)
{
	uint64_t first = ary_min_u64(ary_min_u64(head, tail->committed) + 1, tail->last);
	struct keeper keeper = {.first = ary_max_u64(first, tail->first), .last = tail->last};
	keeper.next = keeper.first;
	enum ary_status status = ary_dir_unlink_if_there(root, ARY_FILENAME_KEPT_TEMPORARY, err);
	if (status == ARY_OK)
		status = ary_file_open(root, ARY_FILENAME_KEPT_TEMPORARY, ARY_OPEN_CREATE_NEW,
				       &keeper.file, err);
	if (status != ARY_OK)
		return status;
	status = read_segments(logs, tail->first_segment, keep_line, &keeper, err);
	/* If only the last entry was to be saved, and a compaction has dropped it, the file KEPT
	 * gets no entry, only its closing Seal record. */
	if (keeper.first == keeper.last && keeper.next == keeper.last &&
	    keeper.last <= ary_min_u64(head, tail->committed))
		keeper.first = ++keeper.next;
	if (status == ARY_OK)
		status = add_seal(&keeper, err);
	if (status == ARY_OK)
		status = ary_file_sync(keeper.file, err);
	enum ary_status closed = ary_file_close(keeper.file, status == ARY_OK ? err : NULL);
	ary_buf_release(&keeper.buffer);
	if (status == ARY_OK)
		status = closed;
	if (status == ARY_OK)
		status = ary_dir_rename(root, ARY_FILENAME_KEPT_TEMPORARY, ARY_FILENAME_KEPT, err);
	if (status == ARY_OK)
		status = ary_dir_sync_if_able(root, err);
	if (status == ARY_OK)
		*first_out = keeper.first;
	return status;
}
