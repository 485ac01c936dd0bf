/* SPDX-License-Identifier: MIT */
#include "app/backup/download.h"

#include <inttypes.h>

#include "app/backup/foreign_keys.h"
#include "app/options/console.h"

static enum ary_status flush(struct ary_backup_download *download, struct ary_error *err)
{
	enum ary_status status =
		ary_backup_file_flush(download->file, &download->written, &download->pending, err);

	ary_console_progress("backing up", download->written, 0);
	return status;
}

/* Handles a Reset: the feed begins again, so the lines so far are obsolete. */
static enum ary_status restart(struct ary_backup_download *download, struct ary_error *err)
{
	if (download->is_increment)
		return ary_fail(err, ARY_FORGOTTEN, "the store no longer has all changes");
	download->pending.size = 0;
	download->written = 0;
	download->state.end = 0;
	return ary_file_truncate(download->file, 0, err);
}

static enum ary_status add_line(struct ary_backup_download *download, struct ary_bytes line,
				struct ary_error *err)
{
	struct ary_change change;
	enum ary_status status = ary_backup_line_read(line, &change, err);

	if (status != ARY_OK)
		return ary_error_wrap(err, status, "the change feed is not a backup");
	if (change.op == ARY_CHANGE_RESET)
		return restart(download, err);
	status = ary_backup_line_read_map(line, &download->map, err);
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		return status;
	download->has_map_line = download->has_map_line || status == ARY_OK;
	if (!ary_buf_append(&download->pending, line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	if (change.op == ARY_CHANGE_MARK)
		download->state =
			ary_backup_state_of(&change, download->written + download->pending.size);
	return change.op == ARY_CHANGE_MARK || download->pending.size >= ARY_BACKUP_WRITE_BYTES
		       ? flush(download, err)
		       : ARY_OK;
}

static bool take_line(void *context, struct ary_bytes line)
{
	struct ary_backup_download *download = context;

	download->err.status = add_line(download, line, &download->err);
	return download->err.status == ARY_OK;
}

/* Checks the Mark that has ended DOWNLOAD. */
static enum ary_status check_end(const struct ary_backup_download *download, struct ary_error *err)
{
	const struct ary_backup_state *state = &download->state;

	if (state->end == 0 || state->end != download->written + download->pending.size)
		return ary_fail(err, ARY_IO, "the change feed ends without a Mark");
	if (state->store == 0)
		return ary_fail(err, ARY_UNSUPPORTED,
				"the store has no store ID, so a backup could not tell it from an "
				"empty replacement; serve it with this version of aryavarth first");
	if (download->store != 0 && state->store != download->store)
		return ary_fail(err, ARY_CONFLICT,
				"this is store %" PRIu64 ", and not store %" PRIu64, state->store,
				download->store);
	if (state->seq < download->seq_min)
		return ary_fail(err, ARY_CONFLICT,
				"the store is at revision %" PRIu64 ", but the backup has revision "
				"%" PRIu64 "; is it an older copy, or a node that is behind?",
				state->seq, download->seq_min);
	return ARY_OK;
}

/* Makes sure that DOWNLOAD, which is complete, brings no keys of other shards into a backup. */
static enum ary_status keep_own_keys(struct ary_backup_download *download, struct ary_error *err)
{
	if (!download->state.is_of_shard || download->map.size == 0)
		return ARY_OK;
	return ary_backup_foreign_keys_drop(download->file, &download->state.end,
					    ary_buf_view(&download->map), err);
}

static enum ary_status attempt(struct ary_backup_download *download,
			       const struct ary_backup_source *source, bool *broke_off_out,
			       struct ary_error *err)
{
	const struct ary_change_query query = {
		.after = download->is_increment ? download->seq_min : 0,
		.store_id = download->store,
		.timeline = download->timeline,
	};
	enum ary_status status = ary_dir_unlink_if_there(download->dir, ARY_BACKUP_INCOMING, err);

	if (status == ARY_OK)
		status = ary_file_open(download->dir, ARY_BACKUP_INCOMING, ARY_OPEN_CREATE_NEW,
				       &download->file, err);
	/* Read before the feed, the map is that at the feed's end unless the feed has a new one. */
	if (status == ARY_OK && download->needs_map)
		status = ary_backup_source_read_map(source, &download->map, err);
	if (status != ARY_OK)
		return status;
	status = ary_backup_source_read(source, &query, take_line, download, broke_off_out, err);
	ary_console_clear_progress();
	if (download->err.status != ARY_OK) {
		*err = download->err;
		return err->status;
	}
	if (status == ARY_OK)
		status = check_end(download, err);
	return status == ARY_OK ? keep_own_keys(download, err) : status;
}

enum ary_status ary_backup_download_run(struct ary_backup_download *download,
					const struct ary_backup_source *source,
					struct ary_error *err)
{
	const struct ary_backup_download initial = *download;
	bool broke_off = false;
	enum ary_status status = attempt(download, source, &broke_off, err);

	if (!broke_off || !download->is_increment)
		return status;
	/* The server aborts an increment that would need a Reset, as when a compaction purges a
	 * tombstone meanwhile. Only a new request gets the 409 that calls for a full backup. */
	ary_backup_download_release(download);
	*download = initial;
	return attempt(download, source, NULL, err);
}

void ary_backup_download_release(struct ary_backup_download *download)
{
	(void)ary_file_close(download->file, NULL);
	(void)ary_dir_unlink_if_there(download->dir, ARY_BACKUP_INCOMING, NULL);
	ary_buf_release(&download->pending);
	ary_buf_release(&download->map);
}
