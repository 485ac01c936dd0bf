/* SPDX-License-Identifier: MIT */
#include "store/archive/table.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/early_drop.h"
#include "store/archive/table_private.h"
#include "store/datadir/inventory.h"

/* Upper bound for the size of a Seal line. Escapes may double the size of its field `except`. */
enum { SEAL_BYTES_MAX = 1024 + 2 * ARY_HORIZONS_FIELD_BYTES_MAX };

enum ary_status ary_archive_dir_open(struct ary_env *env, const char *path, bool create,
				     struct ary_dir **out, struct ary_error *err)
{
	return ary_dir_open_child(env, path, ARY_FILENAME_HISTORY, create ? ARY_DIR_CREATE : 0, out,
				  err);
}

static enum ary_status open_dir_locked(struct ary_store *store) ARY_REQUIRES(&store->archive->lock)
{
	struct ary_dir **dir = &store->archive->dir;
	if (*dir != NULL)
		return ARY_OK;
	return ary_archive_dir_open(store->options.env, store->options.path, false, dir, NULL);
}

/* ---- The entries of the table ---- */

static void add_locked(struct ary_store *store, const struct ary_archive_entry *entry)
	ARY_REQUIRES(&store->archive->lock)
{
	struct ary_archive_table *table = store->archive;
	if (table->count == table->capacity) {
		struct ary_archive_entry *entries = table->entries;
		table->capacity = table->capacity * 2 + 8;
		table->entries = ary_alloc(table->capacity * sizeof(*entries));
		if (table->count > 0)
			memcpy(table->entries, entries, table->count * sizeof(*entries));
		free(entries);
	}
	table->entries[table->count++] = *entry;
	atomic_fetch_add(&store->archived_bytes, entry->bytes);
}

/* Raises the history horizon `since` to SEQ, whose record has TIME_MS. Removes the archive files
 * with a seq up to the horizon from the table. */
static void raise_since_locked(struct ary_store *store, uint64_t seq, uint64_t time_ms)
	ARY_REQUIRES(&store->archive->lock)
{
	struct ary_archive_table *table = store->archive;
	size_t gone = 0;
	if (seq > table->since) {
		table->since = seq;
		table->since_ms = time_ms;
	}
	/* Drop the entries up to the horizon, even if the horizon did not rise. Two merges without
	 * a write in between have the same seq, so a new entry may lie exactly at the horizon. */
	while (gone < table->count && table->entries[gone].ref.seq <= table->since)
		atomic_fetch_sub(&store->archived_bytes, table->entries[gone++].bytes);
	if (gone == 0)
		return;
	table->has_leftovers = true;
	table->count -= gone;
	memmove(table->entries, table->entries + gone, table->count * sizeof(*table->entries));
}

static void reverse(struct ary_archive_entry *entries, size_t count)
{
	for (size_t i = 0; i < count / 2; i++) {
		struct ary_archive_entry entry = entries[i];
		entries[i] = entries[count - 1 - i];
		entries[count - 1 - i] = entry;
	}
}

/* ---- Loading ---- */

/* The decoded Seal of a segment or of an archive file. */
struct seal {
	uint64_t start;
	uint64_t time_ms;
	uint64_t needs;
	/* The Seal's file offset equals the size that its field `durable` states, so no line before
	 * it is missing. */
	bool is_at_stated_offset;
	struct ary_record_archive archive; /* all zero: the Seal has no archive fields */
	struct ary_horizons horizons;
};

/* Reads the last line of FILE, which must be a Seal. */
static enum ary_status read_seal(struct ary_file *file, struct seal *out)
{
	uint8_t end[SEAL_BYTES_MAX];
	struct ary_buf scratch = {0};
	struct ary_record record;
	uint64_t bytes;
	size_t size;
	enum ary_status status = ary_file_size(file, &bytes, NULL);
	if (status != ARY_OK)
		return status;
	uint64_t offset = bytes - ary_min_u64(bytes, sizeof(end));
	status = ary_file_read_at(file, offset, end, sizeof(end), &size, NULL);
	if (status != ARY_OK || size == 0)
		return status == ARY_OK ? ARY_CORRUPT : status;
	size_t start = size - 1;
	while (start > 0 && end[start - 1] != '\n')
		start--;
	status = ary_record_decode((struct ary_bytes){end + start, size - start}, &scratch, &record,
				   NULL);
	if (status == ARY_OK && record.op != ARY_OP_SEAL)
		status = ARY_CORRUPT;
	if (status == ARY_OK) {
		*out = (struct seal){
			.start = offset + start,
			.time_ms = record.time_ms,
			.needs = record.needs,
			.is_at_stated_offset = record.has_durable &&
					       record.durable_bytes == offset + start,
		};
		if (record.archive != NULL)
			out->archive = *record.archive;
		ary_horizons_read(&out->archive, &out->horizons);
	}
	ary_buf_release(&scratch);
	return status;
}

/* Reads the Seal of the most recently merged segment. Sets the history horizon `since` from that
 * Seal, and returns the newest archive file. */
static struct ary_archive_ref read_last_merge(struct ary_store *store)
	ARY_REQUIRES(&store->archive->lock)
{
	static const struct ary_archive_ref none = {.seq = 0};
	struct ary_archive_table *table = store->archive;
	struct seal seal = {.start = 0};
	if (table->is_never_merged)
		return none;
	struct ary_segment *segment =
		table->has_seal ? ary_segment_table_ref(&store->segments, table->seal_slot) : NULL;
	bool is_known = segment != NULL && read_seal(ary_segment_file(segment), &seal) == ARY_OK &&
			(seal.archive.has_since || seal.needs > 0);
	ary_segment_unref(segment);
	if (!is_known) {
		raise_since_locked(store, table->opened_seq, table->opened_ms);
		return none;
	}
	table->horizons = seal.horizons;
	if (seal.archive.has_since)
		raise_since_locked(store, seal.archive.since, seal.archive.since_ms);
	else
		raise_since_locked(store, seal.needs, seal.time_ms);
	return seal.archive.newest;
}

/* Fills ENTRY from the Seal of the archive file that `entry->ref` names. Sets *PREVIOUS_OUT to the
 * previous archive file, which that Seal names. Fails with NOT_FOUND if the file is gone. Any other
 * error means that the file is damaged or unreadable. */
static enum ary_status read_entry(struct ary_dir *dir, struct ary_archive_entry *entry,
				  struct ary_archive_ref *previous_out)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_file *file;
	struct seal seal;
	ary_filename_archive(entry->ref.seq, entry->ref.id, name);
	enum ary_status status = ary_file_open(dir, name, ARY_OPEN_READ, &file, NULL);
	if (status != ARY_OK)
		return status;
	status = ary_file_size(file, &entry->bytes, NULL);
	if (status == ARY_OK)
		status = read_seal(file, &seal);
	(void)ary_file_close(file, NULL);
	if (status != ARY_OK)
		return status;
	/* An archive file always has lines before its Seal, so a file without any is damaged. Check
	 * that here: history queries do not open an empty file, so they would not notice. */
	if (seal.start == 0)
		return ARY_CORRUPT;
	entry->has_all_lines = seal.is_at_stated_offset;
	entry->end = seal.start;
	entry->created_ms = seal.time_ms;
	entry->log_bytes = seal.archive.log_bytes;
	*previous_out = seal.archive.newest;
	return ARY_OK;
}

/* Loads the list of archive files, from the newest to the oldest. The Seal record of each file
 * names the next older file. */
static void load_locked(struct ary_store *store) ARY_REQUIRES(&store->archive->lock)
{
	struct ary_archive_table *table = store->archive;
	struct ary_archive_ref next = read_last_merge(store);
	struct ary_archive_ref missing = {.seq = 0};
	while (next.seq > table->since) {
		struct ary_archive_entry entry = {.ref = next};
		enum ary_status status = open_dir_locked(store);
		if (status == ARY_OK)
			status = read_entry(table->dir, &entry, &next);
		/* A missing file is not reported: an earlier process may have removed it when it
		 * expired. */
		if (status != ARY_OK && status != ARY_NOT_FOUND)
			ary_archive_report_early_drop(store, entry.ref, ARY_EARLY_DROP_DAMAGED);
		if (status != ARY_OK) {
			missing = entry.ref;
			break;
		}
		add_locked(store, &entry);
	}
	/* A compaction that a crash interrupted may have left an archive file that no Seal refers
	 * to. So the folder must be searched for such leftovers. */
	table->has_leftovers = true;
	reverse(table->entries, table->count);
	raise_since_locked(store, missing.seq, missing.time_ms);
}

/* ---- Interface ---- */

void ary_archive_table_find_root(struct ary_store *store, const struct ary_inventory *inventory)
{
	struct ary_archive_table *table = store->archive;
	size_t last = ary_inventory_last_merge(inventory);
	table->is_never_merged = true;
	for (size_t i = 0; i < inventory->segment_count; i++)
		table->is_never_merged = table->is_never_merged &&
					 inventory->merges[i].crc_digits == 0;
	table->has_seal = last < inventory->segment_count &&
			  ary_inventory_crc_others(inventory, last) ==
				  inventory->merges[last].others;
	if (table->has_seal)
		table->seal_slot = store->segments.ordered[last]->slot;
	table->opened_seq = atomic_load(&store->counters.seq);
	table->opened_ms = atomic_load(&store->last_ms);
}

bool ary_archive_was_merged(const struct ary_store *store)
{
	return !store->archive->is_never_merged;
}

struct ary_archive_table *ary_archive_table_create(void)
{
	struct ary_archive_table *table = ARY_NEW(struct ary_archive_table);
	ary_mutex_init(&table->removal_lock);
	ary_mutex_init(&table->lock);
	return table;
}

void ary_archive_table_destroy(struct ary_archive_table *table)
{
	ary_dir_close(table->dir);
	free(table->entries);
	ary_mutex_release(&table->removal_lock);
	ary_mutex_release(&table->lock);
	free(table);
}

void ary_archive_table_lock(struct ary_store *store)
{
	ary_mutex_lock(&store->archive->lock);
	if (!store->archive->is_loaded)
		load_locked(store);
	store->archive->is_loaded = true;
}

struct ary_archive_entry *ary_archive_table_find_locked(struct ary_store *store, uint64_t seq,
							uint32_t id)
{
	const struct ary_archive_table *table = store->archive;
	size_t low = 0;
	for (size_t high = table->count; low < high;) {
		size_t middle = low + (high - low) / 2;
		if (table->entries[middle].ref.seq < seq)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < table->count && table->entries[low].ref.seq == seq; low++) {
		if (table->entries[low].ref.id == id)
			return &table->entries[low];
	}
	return NULL;
}

struct ary_archive_ref ary_archive_table_newest(struct ary_store *store)
{
	const struct ary_archive_table *table = store->archive;
	struct ary_archive_ref newest = {.seq = 0};
	ary_archive_table_lock(store);
	if (table->count > 0)
		newest = table->entries[table->count - 1].ref;
	ary_mutex_unlock(&store->archive->lock);
	return newest;
}

void ary_archive_table_add(struct ary_store *store, const struct ary_archive_entry *entry)
{
	ary_archive_table_lock(store);
	add_locked(store, entry);
	ary_mutex_unlock(&store->archive->lock);
}

bool ary_archive_table_raise_since(struct ary_store *store, uint64_t seq, uint64_t time_ms)
{
	ary_archive_table_lock(store);
	bool has_risen = seq > store->archive->since;
	raise_since_locked(store, seq, time_ms);
	ary_mutex_unlock(&store->archive->lock);
	return has_risen;
}

void ary_archive_table_seal_horizons(struct ary_store *store, struct ary_horizons_update *update,
				     struct ary_horizon to, struct ary_record_archive *seal)
{
	ary_archive_table_lock(store);
	ary_horizons_seal(update, &store->archive->horizons, store->options.history_except, to,
			  seal);
	ary_mutex_unlock(&store->archive->lock);
}

void ary_archive_table_set_horizons(struct ary_store *store,
				    const struct ary_horizons_update *update)
{
	ary_archive_table_lock(store);
	store->archive->horizons = update->horizons;
	if (update->general.seq > store->archive->since)
		raise_since_locked(store, update->general.seq, update->general.time_ms);
	ary_mutex_unlock(&store->archive->lock);
}

enum ary_status ary_archive_dir(struct ary_store *store, bool create, struct ary_dir **out,
				struct ary_error *err)
{
	ary_archive_table_lock(store);
	struct ary_dir *dir = store->archive->dir;
	ary_mutex_unlock(&store->archive->lock);
	*out = dir;
	if (dir != NULL)
		return ARY_OK;
	/* Without the lock: creating the folder waits for the disk, and the statistics must not. */
	enum ary_status status =
		ary_archive_dir_open(store->options.env, store->options.path, create, &dir, err);
	if (status != ARY_OK)
		return status;
	ary_archive_table_lock(store);
	if (store->archive->dir == NULL)
		store->archive->dir = dir;
	*out = store->archive->dir;
	ary_mutex_unlock(&store->archive->lock);
	if (*out != dir)
		ary_dir_close(dir);
	return ARY_OK;
}
