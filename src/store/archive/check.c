/* SPDX-License-Identifier: MIT */
#include "store/archive/check.h"

#include <inttypes.h>

#include "base/alloc.h"
#include "log/line_reader.h"
#include "store/archive/table_private.h"

enum ary_status ary_archive_check_lines(struct ary_file *file, const atomic_bool *stopped,
					struct ary_segment_report *report, struct ary_error *err)
{
	struct ary_line_reader lines;
	struct ary_line line = {.kind = ARY_LINE_WHOLE};
	struct ary_record record = {.op = ARY_OP_UNKNOWN};
	struct ary_buf scratch = {0};
	enum ary_status status = ary_line_reader_open(&lines, file, report->name, 0, 0, err);
	if (status != ARY_OK)
		return status;
	while (status == ARY_OK) {
		status = stopped != NULL && atomic_load(stopped)
				 ? ary_fail(err, ARY_SHUTDOWN, "the server is shutting down")
				 : ary_line_reader_next(&lines, &line, err);
		if (status != ARY_OK || line.kind != ARY_LINE_WHOLE)
			break;
		status = ary_record_decode(line.bytes, &scratch, &record, err);
		if (status == ARY_OK && record.seq <= report->seq_last && record.op != ARY_OP_SEAL)
			status = ary_fail(err, ARY_CORRUPT, "the revisions do not increase");
		if (status != ARY_OK)
			break;
		report->seq_last = record.seq;
		report->end = line.offset + line.bytes.size;
		report->lines++;
		report->sets += record.op == ARY_OP_SET;
		report->removes += record.op == ARY_OP_RM || record.op == ARY_OP_EXPIRE;
	}
	if (status == ARY_OK && (line.kind != ARY_LINE_NONE || record.op != ARY_OP_SEAL ||
				 record.lines + 1 != report->lines))
		status = ary_fail(err, ARY_CORRUPT, "lines are missing");
	if (status == ARY_CORRUPT)
		status = ary_fail(err, status, "%s: damaged at offset %" PRIu64, report->name,
				  report->end);
	ary_line_reader_close(&lines);
	ary_buf_release(&scratch);
	return status;
}

/* Verifies all lines of FILE. Also fails with CORRUPT if FILE is intact, but has another size than
 * LISTED says. */
static enum ary_status verify_file(const struct ary_archive_file *listed, struct ary_file *file,
				   const atomic_bool *stopped, struct ary_error *err)
{
	struct ary_segment_report report = {.status = ARY_OK};
	ary_block_copy(report.name, listed->name, sizeof(report.name));
	enum ary_status status = ary_archive_check_lines(file, stopped, &report, err);
	if (status == ARY_OK && report.end != listed->bytes)
		return ary_fail(err, ARY_CORRUPT, "%s has changed", report.name);
	return status;
}

/* Marks the archive file REF as verified, so that later readers skip the check. */
static void mark_verified(struct ary_store *store, struct ary_archive_ref ref)
{
	ary_archive_table_lock(store);
	struct ary_archive_entry *entry = ary_archive_table_find_locked(store, ref.seq, ref.id);
	if (entry != NULL)
		entry->has_all_lines = true;
	ary_mutex_unlock(&store->archive->lock);
}

enum ary_status ary_archive_check(struct ary_store *store, struct ary_archive *archive,
				  size_t index, struct ary_file *file, const atomic_bool *stopped,
				  struct ary_error *err)
{
	struct ary_archive_file *listed = &archive->files[index];
	struct ary_error why;
	enum ary_status status = verify_file(listed, file, stopped, &why);
	/* Retry once: a transient read error must not cost history. A bad sector fails again. */
	if (status == ARY_IO)
		status = verify_file(listed, file, stopped, &why);
	if (status == ARY_CORRUPT || status == ARY_IO) {
		ary_archive_mark_missing(store, archive, index, ARY_EARLY_DROP_DAMAGED);
		return ary_fail(err, ARY_NOT_FOUND, "%s", why.text);
	}
	if (status != ARY_OK)
		return ary_fail(err, status, "%s", why.text);
	listed->has_all_lines = true;
	mark_verified(store, (struct ary_archive_ref){.seq = listed->seq, .id = listed->id});
	return ARY_OK;
}

enum ary_status ary_archive_check_size(struct ary_store *store, struct ary_archive *archive,
				       size_t index, struct ary_file *file,
				       const atomic_bool *stopped, struct ary_error *err)
{
	const struct ary_archive_file *listed = &archive->files[index];
	uint64_t bytes;
	enum ary_status status = ary_file_size(file, &bytes, err);
	if (status != ARY_OK || (listed->has_all_lines && bytes == listed->bytes))
		return status;
	return ary_archive_check(store, archive, index, file, stopped, err);
}
