/* SPDX-License-Identifier: MIT */
#include "store/history.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "store/history_table.h"

/* Lists the entries with a seq above AFTER in OUT. */
static void list_files(struct ary_store *store, uint64_t after, struct ary_history *out)
{
	const struct ary_history_table *table = &store->history;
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
		ary_name_history(entry->past.seq, entry->past.id, file->name);
	}
	ary_mutex_unlock(&store->history.lock);
}

/* Opens the files that HISTORY lists. One that is gone was removed by a compaction, or by somebody
 * else. Only the second is news, and so are the files before it. */
static enum ary_status open_files(struct ary_store *store, struct ary_history *history,
				  struct ary_error *err)
{
	for (size_t i = 0; i < history->count; i++) {
		struct ary_history_file *file = &history->files[i];
		enum ary_status status = ary_file_open(store->history.dir, file->name,
						       ARY_OPEN_READ, &file->file, err);
		if (status == ARY_NOT_FOUND)
			ary_history_table_lose(store, file->seq, file->time_ms);
		else if (status != ARY_OK)
			return status;
	}
	return ARY_OK;
}

/* Leaves out the files of HISTORY that have no line after `since`. */
static void drop_old(struct ary_history *history)
{
	size_t count = 0;
	for (size_t i = 0; i < history->count; i++) {
		if (history->files[i].seq > history->since)
			history->files[count++] = history->files[i];
		else
			(void)ary_file_close(history->files[i].file, NULL);
	}
	history->count = count;
}

enum ary_status ary_history_open(struct ary_store *store, uint64_t after, struct ary_history *out,
				 struct ary_error *err)
{
	struct ary_history history = {.count = 0};
	list_files(store, after, &history);
	enum ary_status status = open_files(store, &history, err);
	if (status != ARY_OK) {
		ary_history_close(&history);
		return status;
	}
	/* Files that were removed before they were open count as missing. */
	ary_history_table_lock(store);
	history.since = store->history.since;
	history.since_ms = store->history.since_ms;
	ary_mutex_unlock(&store->history.lock);
	drop_old(&history);
	*out = history;
	return ARY_OK;
}

void ary_history_close(struct ary_history *history)
{
	for (size_t i = 0; i < history->count; i++)
		(void)ary_file_close(history->files[i].file, NULL);
	free(history->files);
	*history = (struct ary_history){.count = 0};
}

void ary_history_stats(struct ary_store *store, struct ary_stats *out)
{
	const struct ary_history_table *table = &store->history;
	ary_history_table_lock(store);
	for (size_t i = 0; i < table->count; i++)
		out->history_bytes += table->entries[i].bytes;
	out->history_early_drops = atomic_load(&table->early_drops);
	out->history_since = table->since;
	out->history_since_ms = table->since_ms;
	ary_mutex_unlock(&store->history.lock);
}
