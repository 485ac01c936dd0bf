/* SPDX-License-Identifier: MIT */
#include "store/salvage/verify.h"

#include "change/restoring.h"
#include "log/filename.h"
#include "store/archive/check.h"
#include "store/archive/table.h"
#include "store/core/state.h"
#include "store/datadir/node_file.h"

struct verify {
	const struct ary_verify_options *options;
	struct ary_store store; /* only its directories are opened, with a shared lock */
	struct ary_verify_report report;
};

static enum ary_status open_segment(void *context, uint64_t number, struct ary_segment **out,
				    struct ary_error *err)
{
	const struct verify *verify = context;
	return ary_segment_open(verify->store.dir, number, 0, out, err);
}

static enum ary_status note_record(void *context, const struct ary_scan_line *line,
				   struct ary_error *err)
{
	struct verify *verify = context;
	(void)err;
	if (ary_restoring_is_key(line->record->key))
		verify->report.is_restoring = ary_restoring_line_names_backup(line->line);
	return ARY_OK;
}

/* Adds SEGMENT to the totals. Lets the log reader continue even if SEGMENT is damaged. */
static enum ary_status add_segment(void *context, const struct ary_segment_report *segment,
				   struct ary_error *err)
{
	struct verify *verify = context;
	struct ary_verify_report *report = &verify->report;
	/* NO_MEMORY and BUSY do not mean that the segment is damaged. So abort the verification
	 * instead of reporting them as damage. */
	if (segment->status == ARY_NO_MEMORY || segment->status == ARY_BUSY)
		return ary_fail(err, segment->status, "%s", segment->error.text);
	report->bytes += segment->bytes;
	report->lines += segment->lines;
	report->sets += segment->sets;
	report->removes += segment->removes;
	report->torn_bytes += segment->torn_bytes;
	if (segment->status != ARY_OK && report->bad_segments++ == 0)
		report->first = segment->error;
	if (verify->options->found != NULL)
		verify->options->found(verify->options->context, segment);
	return ARY_OK;
}

static enum ary_status read_segments(struct verify *verify, struct ary_error *err)
{
	struct ary_inventory inventory;
	enum ary_status status = ary_inventory_load_unchecked(verify->store.dir, &inventory, err);
	if (status != ARY_OK)
		return status;
	struct ary_log_reader reader = {
		.env = verify->options->env,
		.root = verify->store.root,
		.inventory = &inventory,
		.with_values = true,
		.open = open_segment,
		.on_record = note_record,
		.on_report = add_segment,
		.context = verify,
		.progress = verify->options->progress,
		.progress_context = verify->options->context,
		.total_bytes = inventory.bytes,
	};
	status = ary_log_reader_read_all(&reader, err);
	ary_log_reader_release(&reader);
	verify->report.segments = inventory.segment_count;
	verify->report.leftover_files = inventory.obsolete_count + inventory.temporary_count;
	verify->report.foreign_files = inventory.foreign_count;
	ary_inventory_release(&inventory);
	return status;
}

/* ---- The archive, in the folder `history` ---- */

struct folder {
	struct verify *verify;
	struct ary_dir *dir;
};

static bool read_archive_file(void *context, const char *name)
{
	const struct folder *folder = context;
	struct verify *verify = folder->verify;
	struct ary_segment_report segment = {.status = ARY_OK};
	struct ary_file *file = NULL;
	uint64_t seq;
	uint32_t id;
	if (!ary_filename_parse_archive(name, &seq, &id) || ary_filename_is_key_index(name))
		return true;
	ary_filename_archive(seq, id, segment.name);
	segment.status = ary_file_open(folder->dir, name, ARY_OPEN_READ, &file, &segment.error);
	if (segment.status == ARY_OK)
		segment.status = ary_file_size(file, &segment.bytes, &segment.error);
	if (segment.status == ARY_OK)
		segment.status = ary_archive_check_lines(file, NULL, &segment, &segment.error);
	(void)ary_file_close(file, NULL);
	verify->report.archive_files++;
	verify->report.bad_archive_files += segment.status != ARY_OK;
	if (verify->options->found != NULL)
		verify->options->found(verify->options->context, &segment);
	return true;
}

/* Verifies the archive files. Damage to them does not keep the store from opening. */
static enum ary_status read_archive(struct verify *verify, struct ary_error *err)
{
	struct folder folder = {.verify = verify};
	enum ary_status status = ary_archive_dir_open(verify->options->env, verify->options->path,
						      false, &folder.dir, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	status = ary_dir_list(folder.dir, read_archive_file, &folder, err);
	ary_dir_close(folder.dir);
	return status;
}

/* Fails with LOCKED if another process has opened the store during the verification. That can
 * happen only if there was no lock file to lock at the start. Such a process has created the lock
 * file, so this looks for it. */
static enum ary_status check_alone(struct verify *verify, struct ary_error *err)
{
	const struct ary_store *store = &verify->store;
	struct ary_file *lock;
	if (store->lock_file != NULL)
		return ARY_OK;
	enum ary_status status =
		ary_dir_lock_shared(store->root, ARY_FILENAME_LOCK, store->dir, &lock, err);
	if (status == ARY_NOT_FOUND)
		return ARY_OK;
	if (status == ARY_OK)
		ary_file_close(lock, NULL);
	return ary_fail(err, ARY_LOCKED, "a process opened %s while it was read",
			verify->options->path);
}

/* An unreadable NODE is not damage of the records, so it does not end the verification. */
static enum ary_status check_whole(const struct verify *verify, struct ary_error *err)
{
	struct ary_node node;

	return ary_node_read(verify->store.root, &node, NULL) == ARY_OK
		       ? ary_node_check_whole(&node, verify->options->path, err)
		       : ARY_OK;
}

enum ary_status ary_verify_store(const struct ary_verify_options *options,
				 struct ary_verify_report *out, struct ary_error *err)
{
	struct verify verify = {
		.options = options,
		.store = {.options = {.env = options->env, .path = options->path},
			  .opened_read_only = true},
	};
	enum ary_status status = ary_store_open_dirs(&verify.store, err);
	if (status == ARY_OK)
		status = check_whole(&verify, err);
	if (status == ARY_OK)
		status = read_segments(&verify, err);
	if (status == ARY_OK)
		status = read_archive(&verify, err);
	if (status == ARY_OK)
		status = check_alone(&verify, err);
	if (status == ARY_OK)
		*out = verify.report;
	ary_file_close(verify.store.lock_file, NULL);
	ary_dir_close(verify.store.dir);
	ary_dir_close(verify.store.root);
	return status;
}
