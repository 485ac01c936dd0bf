/* SPDX-License-Identifier: MIT */
#include "store/archive/retention.h"

#include <string.h>

#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table_private.h"

/* The archive may take at most 1/FREE_DIVISOR of the free disk space. */
enum { FREE_DIVISOR = 2 };

/* The default size limit of the archive is the peak size of the segments plus a margin. The margin
 * is the size of the file system divided by this. */
enum { MARGIN_DIVISOR = 10 };

/* ---- Removing ---- */

struct sweep {
	struct ary_dir *dir;
	/* the files that this store's archive table lists are kept; if NULL, all archive files are
	 * removed */
	struct ary_store *store;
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
	ary_mutex_unlock(&store->archive->lock);
	if (!is_due)
		return ARY_OK;
	enum ary_status status = ary_archive_dir(store, false, &dir, err);
	if (status == ARY_OK)
		status = sweep_dir(dir, store, err);
	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

/* ---- Choosing the files to remove ---- */

/* The space limits of the archive. */
struct room {
	uint64_t bytes_max; /* size limit of the archive */
	uint64_t free_bytes;
	uint64_t reserve_bytes; /* part of `free_bytes` that must stay free */
};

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

static struct room find_room(struct ary_store *store)
{
	struct room room = {
		.bytes_max = store->options.history_bytes_max,
		.free_bytes = UINT64_MAX,
		.reserve_bytes = store->options.disk_reserve_bytes,
	};
	uint64_t total_bytes = 0;
	/* If the free space is unknown, assume enough. A merge notices a full disk when it
	 * writes. */
	if (ary_dir_space_exact(store->dir, &room.free_bytes, &total_bytes, NULL) != ARY_OK)
		room.free_bytes = UINT64_MAX;
	if (room.bytes_max == 0)
		room.bytes_max = default_bytes_max(store, total_bytes);
	if (atomic_load(&store->disk_full) || store->options.history_ms == 0)
		room.bytes_max = 0;
	return room;
}

/* Whether an archive of BYTES is within the limits in ROOM, and the disk also has room for
 * PENDING_BYTES that are about to be written. */
static bool has_room(const struct room *room, uint64_t bytes, uint64_t pending_bytes)
{
	uint64_t usable = room->free_bytes - ary_min_u64(room->free_bytes, room->reserve_bytes);
	return bytes <= ary_min_u64(room->bytes_max, room->free_bytes / FREE_DIVISOR) &&
	       (pending_bytes == 0 || pending_bytes <= usable);
}

/* Returns why an archive of size BYTES does not fit into ROOM: because of the size limit, or else
 * because of the free disk space. */
static enum ary_early_drop_reason find_reason(const struct room *room, uint64_t bytes)
{
	return room->bytes_max > 0 && bytes > room->bytes_max ? ARY_EARLY_DROP_SIZE_LIMIT
							      : ARY_EARLY_DROP_FREE_SPACE;
}

/* Whether the file ENTRY is older than the retention time `history_ms`. */
static bool is_expired(const struct ary_store *store, const struct ary_archive_entry *entry)
{
	uint64_t now_ms = ary_wall_ms(store->options.env);
	return now_ms - ary_min_u64(now_ms, entry->created_ms) >= store->options.history_ms;
}

bool ary_archive_trim_for_merge(struct ary_store *store, uint64_t archive_bytes,
				uint64_t segment_bytes, enum ary_early_drop_reason *reason_out)
{
	const struct ary_archive_table *table = store->archive;
	struct room room = find_room(store);
	struct ary_archive_ref last = {.seq = 0};
	struct ary_error err;
	uint64_t bytes = archive_bytes;
	size_t gone = 0;
	bool is_early = false;
	*reason_out = ARY_EARLY_DROP_FREE_SPACE;
	ary_archive_table_lock(store);
	for (size_t i = 0; i < table->count; i++)
		bytes += table->entries[i].bytes;
	for (; gone < table->count; gone++) {
		const struct ary_archive_entry *entry = &table->entries[gone];
		bool is_due = is_expired(store, entry);
		if (has_room(&room, bytes, archive_bytes + segment_bytes) && !is_due)
			break;
		is_early = is_early || !is_due;
		*reason_out = find_reason(&room, bytes);
		bytes -= entry->bytes;
		room.free_bytes += ary_min_u64(entry->bytes, UINT64_MAX - room.free_bytes);
	}
	bool fits = has_room(&room, bytes, archive_bytes + segment_bytes);
	if (fits && gone > 0)
		last = table->entries[gone - 1].ref;
	ary_mutex_unlock(&store->archive->lock);
	if (!fits)
		*reason_out = find_reason(&room, bytes);
	if (is_early)
		ary_archive_early_drop(store, last, *reason_out);
	else
		ary_archive_table_raise_since(store, last.seq, last.time_ms);
	if (remove_unlisted(store, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "leftover_kept", &err);
	return fits;
}

void ary_archive_trim(struct ary_store *store)
{
	enum ary_early_drop_reason reason;
	(void)ary_archive_trim_for_merge(store, 0, 0, &reason);
}

enum ary_status ary_archive_clear(struct ary_store *store, struct ary_error *err)
{
	struct ary_archive_table *table = store->archive;
	struct ary_archive_ref last = ary_archive_table_newest(store);
	ary_archive_table_lock(store);
	table->has_leftovers = true;
	ary_mutex_unlock(&store->archive->lock);
	ary_archive_table_raise_since(store, last.seq, last.time_ms);
	enum ary_status status = remove_unlisted(store, err);
	/* Sync the directory, or a power failure could bring the removed files back. */
	if (status == ARY_OK && table->dir != NULL)
		status = ary_store_sync_dir(store, table->dir, err);
	return status;
}

uint64_t ary_archive_next_expiry_ms(struct ary_store *store)
{
	const struct ary_archive_table *table = store->archive;
	uint64_t wait_ms = UINT64_MAX;
	ary_archive_table_lock(store);
	if (table->count > 0) {
		uint64_t now_ms = ary_wall_ms(store->options.env);
		uint64_t expires_ms = table->entries[0].created_ms + store->options.history_ms;
		wait_ms = expires_ms - ary_min_u64(expires_ms, now_ms);
	}
	ary_mutex_unlock(&store->archive->lock);
	return wait_ms;
}
