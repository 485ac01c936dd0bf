/* SPDX-License-Identifier: MIT */
#include "store/archive/retention.h"

#include <string.h>

#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table_private.h"
#include "store/space/space.h"

/* The default size limit of the archive is the peak size of the segments plus a margin. The margin
 * is the size of the file system divided by this. */
enum { MARGIN_DIVISOR = 10 };

/* ---- Removing ---- */

struct sweep {
	struct ary_dir *dir;
	/* the files that this store's archive table lists are kept; if NULL, all archive files are
	 * removed */
	struct ary_store *store;
	/* If not 0, only the files up to this seq are removed, so a merge may run meanwhile. */
	uint64_t seq_max;
	enum ary_status status; /* the last failure, or OK */
	struct ary_error *err;
};

/* Whether the archive table has the file with SEQ and ID. */
static bool is_listed(struct ary_store *store, uint64_t seq, uint32_t id)
{
	ary_archive_table_lock(store);
	bool is_found = ary_archive_table_find_locked(store, seq, id) != NULL;
	ary_mutex_unlock(&store->archive->lock);
	return is_found;
}

static bool sweep_file(void *context, const char *name)
{
	struct sweep *sweep = context;
	uint64_t seq;
	uint32_t id;
	bool is_ours = ary_filename_parse_archive(name, &seq, &id);
	if (sweep->seq_max > 0 && (!is_ours || seq > sweep->seq_max))
		return true;
	if (is_ours && sweep->store != NULL && is_listed(sweep->store, seq, id))
		return true;
	if (!is_ours && strcmp(name, ARY_FILENAME_ARCHIVE_TEMPORARY) != 0)
		return true;
	enum ary_status status = ary_dir_unlink_if_there(sweep->dir, name, sweep->err);
	if (status != ARY_OK)
		sweep->status = status;
	return true;
}

/* Removes the archive files in DIR that are not in the archive table of STORE. If STORE is NULL,
 * removes all archive files. */
static enum ary_status sweep_dir(struct ary_dir *dir, struct ary_store *store,
				 struct ary_error *err)
{
	struct sweep sweep = {.dir = dir, .store = store, .err = err};
	enum ary_status status = ary_dir_list(dir, sweep_file, &sweep, err);
	return status == ARY_OK ? sweep.status : status;
}

enum ary_status ary_archive_remove(struct ary_env *env, const char *path, struct ary_error *err)
{
	struct ary_dir *dir;
	enum ary_status status = ary_archive_dir_open(env, path, false, &dir, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	status = sweep_dir(dir, NULL, err);
	ary_dir_close(dir);
	return status;
}

/* Removes the archive files that are not in the archive table. Does nothing unless `has_leftovers`
 * is set. */
static enum ary_status remove_unlisted(struct ary_store *store, struct ary_error *err)
{
	struct ary_dir *dir;
	ary_archive_table_lock(store);
	bool is_due = store->archive->has_leftovers;
	store->archive->has_leftovers = false;
	store->archive->was_swept = true;
	ary_mutex_unlock(&store->archive->lock);
	if (!is_due)
		return ARY_OK;
	enum ary_status status = ary_archive_dir(store, false, &dir, err);
	if (status == ARY_OK)
		status = sweep_dir(dir, store, err);
	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

static void remove_leftovers(struct ary_store *store)
{
	struct ary_error err;
	if (remove_unlisted(store, &err) != ARY_OK)
		ary_store_report_leftover(store, &err);
}

/* ---- Choosing the files to remove ---- */

/* Returns the size limit of the archive if `history_bytes_max` is not set: the peak size of the
 * segments, plus a margin. Their current size could be too small, because all values may just have
 * been deleted by accident, and an undo needs them. The margin is for the writes that follow until
 * the accident is noticed. TOTAL_BYTES is the size of the file system. */
static uint64_t default_bytes_max(struct ary_store *store, uint64_t total_bytes)
{
	const struct ary_archive_table *table = store->archive;
	uint64_t bytes = ary_segment_table_sum(&store->segments).bytes;
	ary_archive_table_lock(store);
	for (size_t i = 0; i < table->count; i++)
		bytes = ary_max_u64(bytes, table->entries[i].log_bytes);
	ary_mutex_unlock(&store->archive->lock);
	return bytes + ary_max_u64(total_bytes / MARGIN_DIVISOR, store->options.history_bytes_min);
}

static uint64_t find_bytes_max(struct ary_store *store)
{
	uint64_t free_bytes;
	uint64_t total_bytes;
	if (store->options.history_bytes_max > 0)
		return store->options.history_bytes_max;
	if (ary_dir_space(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK)
		total_bytes = 0;
	return default_bytes_max(store, total_bytes);
}

/* Whether the file ENTRY is older than the retention time `history_ms`. */
static bool is_expired(const struct ary_store *store, const struct ary_archive_entry *entry)
{
	uint64_t now_ms = ary_wall_ms(store->options.env);
	return now_ms - ary_min_u64(now_ms, entry->created_ms) >= store->options.history_ms;
}

/* Raises the history horizon past the expired files. */
static void expire(struct ary_store *store)
{
	const struct ary_archive_table *table = store->archive;
	struct ary_archive_ref last = {.seq = 0};
	ary_archive_table_lock(store);
	for (size_t i = 0; i < table->count && is_expired(store, &table->entries[i]); i++)
		last = table->entries[i].ref;
	ary_mutex_unlock(&store->archive->lock);
	ary_archive_table_raise_since(store, last.seq, last.time_ms);
}

/* Raises the history horizon past the oldest files that have BYTES together. Returns the seq of the
 * last one. If the whole archive is smaller, changes nothing and returns 0. */
static uint64_t drop_oldest(struct ary_store *store, uint64_t bytes,
			    enum ary_early_drop_reason reason)
{
	const struct ary_archive_table *table = store->archive;
	struct ary_archive_ref last = {.seq = 0};
	ary_archive_table_lock(store);
	for (size_t i = 0; i < table->count && bytes > 0; i++) {
		last = table->entries[i].ref;
		bytes = ary_less_u64(bytes, table->entries[i].bytes);
	}
	ary_mutex_unlock(&store->archive->lock);
	if (bytes > 0)
		return 0;
	ary_archive_early_drop(store, last, reason);
	return last.seq;
}

/* Takes `removal_lock` on the commit thread. The holder removes files, so the watchdog must see the
 * wait as a disk call. */
static void await_removals(struct ary_store *store) ARY_ACQUIRES(&store->archive->removal_lock)
{
	ary_disk_calls_enter("unlink");
	ary_mutex_lock(&store->archive->removal_lock);
	(void)ary_disk_calls_leave(ARY_OK);
}

uint64_t ary_archive_count_bytes(struct ary_store *store)
{
	await_removals(store);
	ary_archive_table_lock(store);
	uint64_t bytes = atomic_load(&store->archived_bytes);
	bool was_swept = store->archive->was_swept;
	ary_mutex_unlock(&store->archive->lock);
	/* No merge is writing a file yet, because each compaction begins with a sweep. */
	if (!was_swept && !atomic_load(&store->read_only))
		remove_leftovers(store);
	ary_mutex_unlock(&store->archive->removal_lock);
	return bytes;
}

bool ary_archive_yield(struct ary_store *store, uint64_t bytes)
{
	struct ary_error err;
	struct sweep sweep = {.err = &err};
	await_removals(store);
	sweep.seq_max = drop_oldest(store, bytes, ARY_EARLY_DROP_FREE_SPACE);
	if (sweep.seq_max > 0 &&
	    (ary_archive_dir(store, false, &sweep.dir, &err) != ARY_OK ||
	     ary_dir_list(sweep.dir, sweep_file, &sweep, &err) != ARY_OK || sweep.status != ARY_OK))
		ary_store_report_leftover(store, &err);
	ary_mutex_unlock(&store->archive->removal_lock);
	return sweep.seq_max > 0;
}

bool ary_archive_trim_for_merge(struct ary_store *store, uint64_t archive_bytes)
{
	uint64_t bytes_max = find_bytes_max(store);
	ary_mutex_lock(&store->archive->removal_lock);
	expire(store);
	uint64_t bytes = atomic_load(&store->archived_bytes) + archive_bytes;
	(void)drop_oldest(store, ary_less_u64(bytes, bytes_max), ARY_EARLY_DROP_SIZE_LIMIT);
	remove_leftovers(store);
	ary_mutex_unlock(&store->archive->removal_lock);
	(void)ary_archive_yield(store, ary_space_take_debt(store));
	return archive_bytes <= bytes_max;
}

void ary_archive_trim(struct ary_store *store)
{
	(void)ary_archive_trim_for_merge(store, 0);
}

enum ary_status ary_archive_clear(struct ary_store *store, struct ary_error *err)
{
	struct ary_archive_table *table = store->archive;
	struct ary_archive_ref last = ary_archive_table_newest(store);
	ary_archive_table_lock(store);
	table->has_leftovers = true;
	ary_mutex_unlock(&store->archive->lock);
	ary_mutex_lock(&store->archive->removal_lock);
	ary_archive_table_raise_since(store, last.seq, last.time_ms);
	enum ary_status status = remove_unlisted(store, err);
	ary_mutex_unlock(&store->archive->removal_lock);
	/* Sync the directory, or a power failure could bring the removed files back. */
	if (status == ARY_OK && table->dir != NULL)
		status = ary_store_sync_dir(store, table->dir, err);
	return status;
}

uint64_t ary_archive_expiry_ms(struct ary_store *store)
{
	const struct ary_archive_table *table = store->archive;
	ary_archive_table_lock(store);
	uint64_t expires_ms = table->count > 0
				      ? table->entries[0].created_ms + store->options.history_ms
				      : UINT64_MAX;
	ary_mutex_unlock(&store->archive->lock);
	return expires_ms;
}
