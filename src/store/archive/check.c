/* SPDX-License-Identifier: MIT */
#include "store/archive/check.h"

#include <inttypes.h>

#include "base/alloc.h"
#include "log/line_reader.h"
#include "store/archive/table_private.h"

enum ary_status ary_history_check_lines(struct ary_file *file, const atomic_bool *stopped,
					struct ary_log_report *log, struct ary_error *err)
{
	struct ary_lines lines;
	struct ary_line line = {.kind = ARY_LINE_WHOLE};
	struct ary_record record = {.op = ARY_OP_UNKNOWN};
	struct ary_buf scratch = {0};
	enum ary_status status = ary_lines_open(&lines, file, log->name, 0, 0, err);
	if (status != ARY_OK)
		return status;
	while (status == ARY_OK) {
		status = stopped != NULL && atomic_load(stopped)
				 ? ary_fail(err, ARY_SHUTDOWN, "the server is shutting down")
				 : ary_lines_next(&lines, &line, err);
		if (status != ARY_OK || line.kind != ARY_LINE_WHOLE)
			break;
		status = ary_record_decode(line.bytes, &scratch, &record, err);
		if (status == ARY_OK && record.seq <= log->seq_last && record.op != ARY_OP_SEAL)
			status = ary_fail(err, ARY_CORRUPT, "the seqs do not rise");
		if (status != ARY_OK)
			break;
		log->seq_last = record.seq;
		log->end = line.offset + line.bytes.size;
		log->lines++;
		log->sets += record.op == ARY_OP_SET;
		log->removes += record.op == ARY_OP_RM || record.op == ARY_OP_EXPIRE;
	}
	if (status == ARY_OK && (line.kind != ARY_LINE_NONE || record.op != ARY_OP_SEAL ||
				 record.lines + 1 != log->lines))
		status = ary_fail(err, ARY_CORRUPT, "lines are missing");
	if (status == ARY_CORRUPT)
		status = ary_fail(err, status, "%s: damaged at offset %" PRIu64, log->name,
				  log->end);
	ary_lines_close(&lines);
	ary_buf_release(&scratch);
	return status;
}

/* CORRUPT also if FILE is intact, but not as it was when it was LISTED. */
static enum ary_status read_whole(const struct ary_history_file *listed, struct ary_file *file,
				  const atomic_bool *stopped, struct ary_error *err)
{
	struct ary_log_report log = {.status = ARY_OK};
	ary_block_copy(log.name, listed->name, sizeof(log.name));
	enum ary_status status = ary_history_check_lines(file, stopped, &log, err);
	if (status == ARY_OK && log.end != listed->bytes)
		return ary_fail(err, ARY_CORRUPT, "%s has changed", log.name);
	return status;
}

/* Spares later readers the check of the file PAST. */
static void note_whole(struct ary_store *store, struct ary_history_ref past)
{
	struct ary_history_table *table = store->history;
	ary_history_table_lock(store);
	for (size_t i = 0; i < table->count; i++) {
		struct ary_history_entry *entry = &table->entries[i];
		if (entry->past.seq == past.seq && entry->past.id == past.id)
			entry->has_all_lines = true;
	}
	ary_mutex_unlock(&store->history->lock);
}

enum ary_status ary_history_check(struct ary_store *store, struct ary_history *history,
				  size_t number, struct ary_file *file, const atomic_bool *stopped,
				  struct ary_error *err)
{
	struct ary_history_file *listed = &history->files[number];
	struct ary_error why;
	enum ary_status status = read_whole(listed, file, stopped, &why);
	/* One failed read must not cost the history. A bad sector fails again. */
	if (status == ARY_IO)
		status = read_whole(listed, file, stopped, &why);
	if (status == ARY_CORRUPT || status == ARY_IO) {
		ary_history_lose_file(store, history, number, ARY_EARLY_DAMAGED);
		return ary_fail(err, ARY_NOT_FOUND, "%s", why.text);
	}
	if (status != ARY_OK)
		return ary_fail(err, status, "%s", why.text);
	listed->has_all_lines = true;
	note_whole(store, (struct ary_history_ref){.seq = listed->seq, .id = listed->id});
	return ARY_OK;
}

enum ary_status ary_history_check_size(struct ary_store *store, struct ary_history *history,
				       size_t number, struct ary_file *file,
				       const atomic_bool *stopped, struct ary_error *err)
{
	const struct ary_history_file *listed = &history->files[number];
	uint64_t bytes;
	enum ary_status status = ary_file_size(file, &bytes, err);
	if (status != ARY_OK || (listed->has_all_lines && bytes == listed->bytes))
		return status;
	return ary_history_check(store, history, number, file, stopped, err);
}
