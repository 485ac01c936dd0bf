/* SPDX-License-Identifier: MIT */
#include "store/history/key_index_builder.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/hash.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table.h"
#include "store/core/rate_limit.h"
#include "store/history/key_index.h"
#include "store/history/sources.h"

/* The end of a file gets a table if it is at least this part of a block. */
enum { END_PART = 16 };

/* All tables take at most an eighth of the logs. They are made if this part is free. */
enum { FREE_PART = 4 };

/* How far the tables of a file go; as in struct ary_past_table. */
struct progress {
	size_t count;
	uint64_t bytes;
	uint64_t last;
};

/* ---- One table ---- */

struct making {
	struct ary_store *store;
	struct ary_pacer *pacer;
	const struct ary_past_source *file;
	const struct progress *done;
	uint64_t start; /* of the block */
	uint64_t time_last;
	struct ary_past_head head;
	struct ary_buf entries;
};

static enum ary_status take_line(void *context, const struct ary_past_line *line,
				 struct ary_error *err)
{
	struct making *making = context;
	struct ary_past_head *head = &making->head;
	uint64_t time_ms = line->record->time_ms;
	ary_pace(making->store, making->pacer, line->place.size);
	head->last = line->place.offset;
	head->time_min = ary_min_u64(head->time_min, time_ms);
	head->is_ordered = head->is_ordered != 0 && time_ms >= making->time_last;
	making->time_last = time_ms;
	if (line->record->op == ARY_OP_PART)
		return ARY_OK;
	uint64_t entry = ary_past_entry(ary_past_hash(line->record->key),
					line->place.offset - making->start);
	if (ary_buf_append(&making->entries,
			   (struct ary_bytes){(const uint8_t *)&entry, sizeof(entry)}))
		return ARY_OK;
	return ary_fail(err, ARY_NO_MEMORY, "no memory for a table of keys");
}

/* Sorts the entries, and notes where each part of them ends. */
static void sort_entries(struct making *making)
{
	uint64_t *entries = (uint64_t *)(void *)making->entries.data;
	size_t count = making->entries.size / sizeof(*entries);
	size_t end = 0;
	ary_past_sort(entries, count);
	for (size_t i = 0; i < ARY_PAST_PARTS; i++) {
		size_t first = end;
		while (end < count && entries[end] >> (64 - ARY_PAST_PART_BITS) == i)
			end++;
		making->head.parts[i].end = (uint32_t)end;
		making->head.parts[i].crc =
			ary_crc32c(making->entries.data + first * sizeof(*entries),
				   (end - first) * sizeof(*entries));
	}
}

/* Opens the file for the tables. It exists if there is one already. */
static enum ary_status open_file(struct making *making, struct ary_file **out,
				 struct ary_error *err)
{
	struct ary_dir *dir;
	char name[ARY_NAME_BYTES];
	bool exists = making->done->count > 0;
	enum ary_status status = ary_history_dir(making->store, true, &dir, err);
	ary_name_keys(making->file->name, name);
	if (status == ARY_OK)
		status = ary_file_open(dir, name, exists ? ARY_OPEN_WRITE : ARY_OPEN_CREATE_NEW,
				       out, err);
	return status;
}

/* The head comes last, so that nobody finds it without its entries. */
static enum ary_status write_table(struct making *making, struct ary_error *err)
{
	uint64_t place = making->done->bytes;
	struct ary_file *file = NULL;
	size_t written;
	enum ary_status status = open_file(making, &file, err);
	if (status == ARY_OK)
		status = ary_file_write_at(file, place + sizeof(making->head), making->entries.data,
					   making->entries.size, &written, err);
	if (status == ARY_OK)
		status = ary_file_write_at(file, place, &making->head, sizeof(making->head),
					   &written, err);
	(void)ary_file_close(file, NULL);
	return status;
}

/* Makes the table after the last one of file NUMBER, which was entered. */
static enum ary_status make_next(struct ary_past_files *files, struct ary_pacer *pacer,
				 size_t number, const struct progress *done, struct ary_error *err)
{
	struct ary_store *store = files->store;
	const struct ary_past_source *file = &files->files[number];
	struct making making = {
		.store = store,
		.pacer = pacer,
		.file = file,
		.done = done,
		.start = done->count * store->options.past_block_bytes,
		.head = {.end = ary_past_block_end(store, &file->lines, done->count),
			 .last = done->last,
			 .time_min = UINT64_MAX,
			 .is_ordered = 1},
	};
	const struct ary_past_extent block = {.file = number,
					      .from = making.start,
					      .to = making.head.end,
					      .last = UINT64_MAX};
	enum ary_status status = ary_past_files_scan(files, &block, take_line, &making, err);
	/* A table of a part of the lines would hide the damage from the next run. */
	if (status == ARY_OK && file->lines.end == 0)
		status = ary_fail(err, ARY_CORRUPT, "%s is damaged", file->name);
	if (status == ARY_OK)
		status = ary_past_head_fit(&file->lines, making.head.last, &making.head.fit, err);
	if (status == ARY_OK) {
		sort_entries(&making);
		ary_past_head_sign(&making.head);
		status = write_table(&making, err);
	}
	ary_buf_release(&making.entries);
	return status;
}

/* ---- All tables ---- */

/* Whether the next block of FILE is complete, and has no table. */
static bool lacks_table(const struct ary_store *store, const struct ary_past_source *file,
			const struct progress *done)
{
	uint64_t bytes = store->options.past_block_bytes;
	uint64_t start = done->count * bytes;
	uint64_t rest = file->lines.end - ary_min_u64(file->lines.end, start);
	/* Lines are appended only to the last log. */
	return rest >= bytes || (file->seq_end != UINT64_MAX && rest >= bytes / END_PART);
}

struct sweep {
	struct ary_dir *dir;
	const struct ary_past_files *files; /* NULL: no tables are of use */
	const struct progress *done;	    /* for each of them */
};

static bool sweep_file(void *context, const char *name)
{
	const struct sweep *sweep = context;
	char keys[ARY_NAME_BYTES];
	if (!ary_name_is_keys(name))
		return true;
	for (size_t i = 0; sweep->files != NULL && i < sweep->files->count; i++) {
		if (sweep->done[i].count == 0)
			continue;
		ary_name_keys(sweep->files->files[i].name, keys);
		if (strcmp(name, keys) == 0)
			return true;
	}
	(void)ary_dir_unlink_if_there(sweep->dir, name, NULL);
	return true;
}

/* Removes all tables that belong to none of FILES. They may be of logs that are gone. */
static void sweep_tables(struct ary_store *store, const struct ary_past_files *files,
			 const struct progress *done)
{
	struct sweep sweep = {.files = files, .done = done};
	struct ary_error err;
	if (ary_history_dir(store, false, &sweep.dir, NULL) == ARY_OK &&
	    ary_dir_list(sweep.dir, sweep_file, &sweep, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "leftover_kept", &err);
}

bool ary_past_make_pays(struct ary_store *store)
{
	struct ary_logs_sum sum;
	ary_logs_sum(&store->logs, UINT64_MAX, &sum);
	return sum.bytes >= store->options.past_block_bytes / END_PART;
}

/* Whether there is anything to make, and room for it. */
static bool may_make(struct ary_store *store)
{
	struct ary_logs_sum sum;
	struct ary_stats stats = {.history_bytes = 0};
	uint64_t free_bytes;
	uint64_t total_bytes;
	ary_logs_sum(&store->logs, UINT64_MAX, &sum);
	ary_history_stats(store, &stats);
	uint64_t bytes = sum.bytes + stats.history_bytes;
	return bytes >= store->options.past_block_bytes / END_PART &&
	       (ary_dir_space(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK ||
		free_bytes >= bytes / FREE_PART);
}

/* Fills DONE for each of FILES. False: one cannot be opened now. */
static bool find_progress(struct ary_past_files *files, struct progress *done)
{
	for (size_t i = 0; i < files->count; i++) {
		const struct ary_line_file *lines = &files->files[i].lines;
		struct ary_past_table table;
		/* A shorter file gets no table. */
		if (lines->end < files->store->options.past_block_bytes / END_PART)
			continue;
		if (ary_past_files_enter(files, i, NULL) != ARY_OK)
			return false;
		ary_past_table_open(files->store, lines, &table);
		done[i] = (struct progress){table.count, table.bytes, table.last};
		ary_past_table_close(&table);
		ary_past_files_leave(files, i);
	}
	return true;
}

/* As ary_past_make_table, for the files that FILES hold. */
static bool make_table(struct ary_past_files *files, struct ary_pacer *pacer,
		       const struct progress *done)
{
	struct ary_error err = {.status = ARY_OK};
	for (size_t i = 0; i < files->count; i++) {
		if (!lacks_table(files->store, &files->files[i], &done[i]) ||
		    ary_past_files_enter(files, i, NULL) != ARY_OK)
			continue;
		/* The file may be gone by now. */
		enum ary_status status = files->files[i].lines.end > 0
						 ? make_next(files, pacer, i, &done[i], &err)
						 : ARY_OK;
		ary_past_files_leave(files, i);
		if (status == ARY_OK || status == ARY_SHUTDOWN)
			return status == ARY_OK;
		/* The file may be damaged. Others need their tables, too. */
		ary_diag_failure(ARY_DIAG_WARN, "table_not_made", &err);
	}
	return false;
}

bool ary_past_make_table(struct ary_store *store, struct ary_pacer *pacer)
{
	struct ary_past_files *files;
	if (!store->options.prove_logs || atomic_load(&store->read_only))
		return false;
	/* Others need the space more. */
	if (atomic_load(&store->disk_full))
		sweep_tables(store, NULL, NULL);
	if (atomic_load(&store->disk_full) || !may_make(store) ||
	    ary_past_files_open(store, &pacer->stopped, &files, NULL) != ARY_OK)
		return false;
	/* All lines of a complete block are committed, so they all count. */
	files->last = UINT64_MAX;
	struct progress *done = ary_try_alloc_zeroed((files->count + 1) * sizeof(*done));
	bool is_made = false;
	if (done != NULL && find_progress(files, done)) {
		sweep_tables(store, files, done);
		is_made = make_table(files, pacer, done);
	}
	free(done);
	ary_past_files_unref(files);
	return is_made;
}
