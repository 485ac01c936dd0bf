/* SPDX-License-Identifier: MIT */
#include "lib/store/history.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "log/line_reader.h"
#include "store/archive/archive.h"
#include "store/archive/table_private.h"
#include "store/core/state.h"

static void free_line(struct store_history_line *line)
{
	ary_buf_release(&line->line);
	ary_buf_release(&line->scratch);
	free(line);
}

static void add(struct store_history *known, struct store_history_line *line)
{
	if (known->count == known->capacity) {
		known->capacity = known->capacity * 2 + 64;
		known->lines =
			ary_try_realloc(known->lines,
					known->capacity * sizeof(struct store_history_line *));
		ARY_CHECK(known->lines != NULL);
	}
	known->lines[known->count++] = line;
}

/* Takes the line BYTES, if it is a change. */
static enum ary_status take_line(struct store_history *known, struct ary_bytes bytes,
				 struct ary_error *err)
{
	struct store_history_line *line = ARY_NEW(struct store_history_line);
	ARY_CHECK(ary_buf_append(&line->line, bytes));
	enum ary_status status =
		ary_record_decode(ary_buf_view(&line->line), &line->scratch, &line->record, err);
	enum ary_op op = line->record.op;
	bool is_change = op == ARY_OP_SET || op == ARY_OP_PART || op == ARY_OP_RM ||
			 op == ARY_OP_EXPIRE;
	if (status == ARY_OK && is_change)
		add(known, line);
	else
		free_line(line);
	return status;
}

static enum ary_status take_file(struct store_history *known, struct ary_file *file,
				 const char *name, uint64_t end, struct ary_error *err)
{
	struct ary_line_reader lines;
	struct ary_line line = {.kind = ARY_LINE_WHOLE};
	if (end == 0)
		return ARY_OK;
	enum ary_status status = ary_line_reader_open(&lines, file, name, 0, end, err);
	if (status != ARY_OK)
		return status;
	while (status == ARY_OK && line.kind != ARY_LINE_NONE) {
		status = ary_line_reader_next(&lines, &line, err);
		if (status == ARY_OK && line.kind == ARY_LINE_WHOLE)
			status = take_line(known, line.bytes, err);
		else if (status == ARY_OK && line.kind != ARY_LINE_NONE)
			status = ary_fail(err, ARY_CORRUPT, "%s is cut off", name);
	}
	ary_line_reader_close(&lines);
	return status;
}

static int compare(const void *a, const void *b)
{
	const struct store_history_line *const *first = a;
	const struct store_history_line *const *second = b;
	uint64_t seq = (*first)->record.seq;
	uint64_t other = (*second)->record.seq;
	return seq < other ? -1 : seq > other;
}

/* Sorts the lines by seq and drops duplicates: after a crash, some lines are both in a segment and
 * in the archive. */
static void sort(struct store_history *known)
{
	size_t count = 0;
	if (known->count == 0)
		return;
	qsort(known->lines, known->count, sizeof(struct store_history_line *), compare);
	for (size_t i = 0; i < known->count; i++) {
		struct store_history_line *line = known->lines[i];
		if (count > 0 && known->lines[count - 1]->record.seq == line->record.seq)
			free_line(line);
		else
			known->lines[count++] = line;
	}
	known->count = count;
}

enum ary_status store_history_read(struct ary_store *store, struct store_history *out,
				   struct ary_error *err)
{
	struct ary_segment_table *logs = &store->segments;
	struct ary_archive history;
	enum ary_status status = ARY_OK;
	*out = (struct store_history){.count = 0};
	/* An Expire record may make the commit thread begin a segment meanwhile. */
	ary_rwlock_read(&logs->lock);
	for (size_t i = 0; i < logs->count && status == ARY_OK; i++)
		status = take_file(out, ary_segment_file(logs->ordered[i]->segment), "a log",
				   atomic_load(&logs->ordered[i]->bytes), err);
	ary_rwlock_unlock(&logs->lock);
	if (status == ARY_OK)
		status = ary_archive_open(store, 0, &history, err);
	if (status != ARY_OK)
		return status;
	size_t in_logs = out->count;
	for (size_t i = 0; i < history.count && status == ARY_OK; i++) {
		struct ary_file *file = NULL;
		status = ary_archive_open_file(store, &history, i, &file, err);
		if (status == ARY_OK)
			status = take_file(out, file, history.files[i].name, history.files[i].end,
					   err);
		else if (status == ARY_NOT_FOUND)
			status = ARY_OK;
		(void)ary_file_close(file, NULL);
	}
	out->moved = out->count - in_logs;
	out->since = history.since;
	out->since_ms = history.since_ms;
	ary_archive_close(&history);
	sort(out);
	return status;
}

void store_history_release(struct store_history *known)
{
	for (size_t i = 0; i < known->count; i++)
		free_line(known->lines[i]);
	free(known->lines);
	*known = (struct store_history){.count = 0};
}

const struct store_history_line *store_history_find(const struct store_history *known, uint64_t seq)
{
	size_t low = 0;
	size_t high = known->count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (known->lines[middle]->record.seq < seq)
			low = middle + 1;
		else
			high = middle;
	}
	bool is_found = low < known->count && known->lines[low]->record.seq == seq;
	return is_found ? known->lines[low] : NULL;
}

bool store_history_value(const struct store_history *known, const struct store_history_line *line,
			 struct ary_buf *out)
{
	const struct ary_record_large *large = &line->record.large;
	uint64_t next = 0;
	if (large->count == 0)
		return ary_buf_append(out, line->record.value);
	for (size_t i = 0; i < known->count && next < large->count; i++) {
		const struct ary_record *part = &known->lines[i]->record;
		if (part->op != ARY_OP_PART || part->upload != large->upload || part->part != next)
			continue;
		if (!ary_buf_append(out, part->value))
			return false;
		next++;
	}
	return next == large->count;
}

size_t store_history_files(struct ary_store *store, struct ary_archive_entry *out, size_t max)
{
	ary_archive_table_lock(store);
	size_t count = store->archive->count;
	for (size_t i = 0; i < count && i < max; i++)
		out[i] = store->archive->entries[i];
	ary_mutex_unlock(&store->archive->lock);
	return count;
}
