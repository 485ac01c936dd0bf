/* SPDX-License-Identifier: MIT */
#include "store/archive/archive.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "store/archive/table_private.h"

/* Lists in OUT the archive files whose seq is above AFTER. */
static void list_files(struct ary_store *store, uint64_t after, struct ary_archive *out)
{
	const struct ary_archive_table *table = store->archive;
	ary_archive_table_lock(store);
	out->files = ary_alloc((table->count + 1) * sizeof(*out->files));
	for (size_t i = 0; i < table->count; i++) {
		const struct ary_archive_entry *entry = &table->entries[i];
		if (entry->ref.seq <= after)
			continue;
		struct ary_archive_file *file = &out->files[out->count++];
		file->seq = entry->ref.seq;
		file->time_ms = entry->ref.time_ms;
		file->end = entry->end;
		file->bytes = entry->bytes;
		file->id = entry->ref.id;
		file->has_all_lines = entry->has_all_lines;
		ary_filename_archive(entry->ref.seq, entry->ref.id, file->name);
	}
	ary_mutex_unlock(&store->archive->lock);
}

/* Warns of history that was dropped too early only if this call raises the history horizon. A file
 * that has simply aged out causes no warning, because the horizon was raised before it was
 * removed. */
void ary_archive_mark_missing(struct ary_store *store, struct ary_archive *archive, size_t index,
			      enum ary_early_drop_reason reason)
{
	const struct ary_archive_file *file = &archive->files[index];
	const struct ary_archive_ref last = {.seq = file->seq, .time_ms = file->time_ms};
	ary_archive_early_drop(store, last, reason);
	if (file->seq > archive->since) {
		archive->since = file->seq;
		archive->since_ms = file->time_ms;
	}
}

struct listing {
	const struct ary_archive *archive;
	bool *is_present; /* one flag for each file of `archive` */
};

static bool mark_present(void *context, const char *name)
{
	const struct listing *listing = context;
	const struct ary_archive_file *files = listing->archive->files;
	size_t count = listing->archive->count;
	size_t low = 0;
	uint64_t seq;
	uint32_t id;
	if (!ary_filename_parse_archive(name, &seq, &id))
		return true;
	for (size_t high = count; low < high;) {
		size_t middle = low + (high - low) / 2;
		if (files[middle].seq < seq)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < count && files[low].seq == seq; low++)
		listing->is_present[low] = listing->is_present[low] ||
					   strcmp(files[low].name, name) == 0;
	return true;
}

/* Lists the folder once, and marks the files of ARCHIVE that are gone as missing. */
static enum ary_status find_missing(struct ary_store *store, struct ary_archive *archive,
				    struct ary_error *err)
{
	if (archive->count == 0)
		return ARY_OK;
	struct listing listing = {archive, ary_try_alloc_zeroed(archive->count * sizeof(bool))};
	if (listing.is_present == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to list the history");
	enum ary_status status = ary_dir_list(store->archive->dir, mark_present, &listing, err);
	if (status == ARY_NOT_FOUND)
		status = ARY_OK;
	/* Go from the newest file to the oldest. A missing file raises the history horizon above
	 * all older files, so only one warning is logged. */
	for (size_t i = archive->count; status == ARY_OK && i > 0; i--) {
		if (!listing.is_present[i - 1])
			ary_archive_mark_missing(store, archive, i - 1,
						 ARY_EARLY_DROP_FILE_MISSING);
	}
	free(listing.is_present);
	return status;
}

/* Removes from ARCHIVE, a list of archive files in memory, those whose seq is at or below the
 * history horizon. The files stay on disk. */
static void drop_old(struct ary_archive *archive)
{
	size_t count = 0;
	for (size_t i = 0; i < archive->count; i++) {
		if (archive->files[i].seq > archive->since)
			archive->files[count++] = archive->files[i];
	}
	archive->count = count;
}

enum ary_status ary_archive_open(struct ary_store *store, uint64_t after, struct ary_archive *out,
				 struct ary_error *err)
{
	struct ary_archive archive = {.count = 0};
	list_files(store, after, &archive);
	enum ary_status status = find_missing(store, &archive, err);
	if (status != ARY_OK) {
		ary_archive_close(&archive);
		return status;
	}
	/* Read the history horizon after listing the files, so that it reflects any file that was
	 * removed meanwhile. */
	ary_archive_table_lock(store);
	archive.since = store->archive->since;
	archive.since_ms = store->archive->since_ms;
	archive.horizons = store->archive->horizons;
	ary_mutex_unlock(&store->archive->lock);
	drop_old(&archive);
	*out = archive;
	return ARY_OK;
}

enum ary_status ary_archive_open_file(struct ary_store *store, struct ary_archive *archive,
				      size_t index, struct ary_file **out, struct ary_error *err)
{
	const struct ary_archive_file *file = &archive->files[index];
	enum ary_status status =
		ary_file_open(store->archive->dir, file->name, ARY_OPEN_READ, out, err);
	if (status == ARY_NOT_FOUND)
		ary_archive_mark_missing(store, archive, index, ARY_EARLY_DROP_FILE_MISSING);
	return status;
}

void ary_archive_close(struct ary_archive *archive)
{
	free(archive->files);
	*archive = (struct ary_archive){.count = 0};
}

void ary_archive_stats(struct ary_store *store, struct ary_stats *out)
{
	const struct ary_archive_table *table = store->archive;
	ary_archive_table_lock(store);
	out->history_bytes = atomic_load(&store->archived_bytes);
	out->history_early_drops = atomic_load(&table->early_drops);
	out->history_since = table->since;
	out->history_since_ms = table->since_ms;
	out->is_history_short = out->history_early_drops > 0 &&
				table->since_ms + store->options.history_ms >
					ary_wall_ms(store->options.env);
	ary_mutex_unlock(&store->archive->lock);
}
