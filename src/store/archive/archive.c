/* SPDX-License-Identifier: MIT */
#include "store/archive/archive.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "store/archive/table_private.h"

/* Lists the entries with a seq above AFTER in OUT. */
static void list_files(struct ary_store *store, uint64_t after, struct ary_history *out)
{
	const struct ary_history_table *table = store->history;
	ary_history_table_lock(store);
	out->files = ary_alloc((table->count + 1) * sizeof(*out->files));
	for (size_t i = 0; i < table->count; i++) {
		const struct ary_history_entry *entry = &table->entries[i];
		if (entry->past.seq <= after)
			continue;
		struct ary_history_file *file = &out->files[out->count++];
		file->seq = entry->past.seq;
		file->time_ms = entry->past.time_ms;
		file->end = entry->end;
		file->bytes = entry->bytes;
		file->id = entry->past.id;
		file->has_all_lines = entry->has_all_lines;
		ary_name_history(entry->past.seq, entry->past.id, file->name);
	}
	ary_mutex_unlock(&store->history->lock);
}

/* A compaction raises `since` before it removes a file, so that is not reported. */
void ary_history_lose_file(struct ary_store *store, struct ary_history *history, size_t number,
			   enum ary_early_reason reason)
{
	const struct ary_history_file *file = &history->files[number];
	const struct ary_history_ref last = {.seq = file->seq, .time_ms = file->time_ms};
	ary_history_early_drop(store, last, reason);
	if (file->seq > history->since) {
		history->since = file->seq;
		history->since_ms = file->time_ms;
	}
}

struct roll_call {
	const struct ary_history *history;
	bool *is_there; /* for each of its files */
};

static bool note_file(void *context, const char *name)
{
	const struct roll_call *call = context;
	const struct ary_history_file *files = call->history->files;
	size_t count = call->history->count;
	size_t low = 0;
	uint64_t seq;
	uint32_t id;
	if (!ary_name_parse_history(name, &seq, &id))
		return true;
	for (size_t high = count; low < high;) {
		size_t middle = low + (high - low) / 2;
		if (files[middle].seq < seq)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < count && files[low].seq == seq; low++)
		call->is_there[low] = call->is_there[low] || strcmp(files[low].name, name) == 0;
	return true;
}

/* Finds the files of HISTORY that are gone, by one listing of the folder. */
static enum ary_status find_missing(struct ary_store *store, struct ary_history *history,
				    struct ary_error *err)
{
	if (history->count == 0)
		return ARY_OK;
	struct roll_call call = {history, ary_try_alloc_zeroed(history->count * sizeof(bool))};
	if (call.is_there == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to list the history");
	enum ary_status status = ary_dir_list(store->history->dir, note_file, &call, err);
	if (status == ARY_NOT_FOUND)
		status = ARY_OK;
	/* The newest first, so that one warning covers all. */
	for (size_t i = history->count; status == ARY_OK && i > 0; i--) {
		if (!call.is_there[i - 1])
			ary_history_lose_file(store, history, i - 1, ARY_EARLY_FILE_MISSING);
	}
	free(call.is_there);
	return status;
}

/* Leaves out the files of HISTORY that have no line after `since`. */
static void drop_old(struct ary_history *history)
{
	size_t count = 0;
	for (size_t i = 0; i < history->count; i++) {
		if (history->files[i].seq > history->since)
			history->files[count++] = history->files[i];
	}
	history->count = count;
}

enum ary_status ary_history_open(struct ary_store *store, uint64_t after, struct ary_history *out,
				 struct ary_error *err)
{
	struct ary_history history = {.count = 0};
	list_files(store, after, &history);
	enum ary_status status = find_missing(store, &history, err);
	if (status != ARY_OK) {
		ary_history_close(&history);
		return status;
	}
	/* Files that were removed meanwhile count as missing. */
	ary_history_table_lock(store);
	history.since = store->history->since;
	history.since_ms = store->history->since_ms;
	ary_mutex_unlock(&store->history->lock);
	drop_old(&history);
	*out = history;
	return ARY_OK;
}

enum ary_status ary_history_open_file(struct ary_store *store, struct ary_history *history,
				      size_t number, struct ary_file **out, struct ary_error *err)
{
	const struct ary_history_file *file = &history->files[number];
	enum ary_status status =
		ary_file_open(store->history->dir, file->name, ARY_OPEN_READ, out, err);
	if (status == ARY_NOT_FOUND)
		ary_history_lose_file(store, history, number, ARY_EARLY_FILE_MISSING);
	return status;
}

void ary_history_close(struct ary_history *history)
{
	free(history->files);
	*history = (struct ary_history){.count = 0};
}

void ary_history_stats(struct ary_store *store, struct ary_stats *out)
{
	const struct ary_history_table *table = store->history;
	ary_history_table_lock(store);
	for (size_t i = 0; i < table->count; i++)
		out->history_bytes += table->entries[i].bytes;
	out->history_early_drops = atomic_load(&table->early_drops);
	out->history_since = table->since;
	out->history_since_ms = table->since_ms;
	ary_mutex_unlock(&store->history->lock);
}
