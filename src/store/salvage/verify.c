/* SPDX-License-Identifier: MIT */
#include "store/salvage/verify.h"

#include "log/filename.h"
#include "store/archive/check.h"
#include "store/archive/table.h"
#include "store/core/state.h"

struct verify {
	const struct ary_verify_options *options;
	struct ary_store store; /* only its folders are opened, and its lock is shared */
	struct ary_verify_report report;
};

static enum ary_status open_log(void *context, uint64_t number, struct ary_segment **out,
				struct ary_error *err)
{
	const struct verify *verify = context;
	return ary_segment_open(verify->store.dir, number, 0, out, err);
}

/* Adds LOG to the report, and lets the reader go on also if LOG is damaged. */
static enum ary_status add_log(void *context, const struct ary_log_report *log,
			       struct ary_error *err)
{
	struct verify *verify = context;
	struct ary_verify_report *report = &verify->report;
	/* These say nothing about the log. */
	if (log->status == ARY_NO_MEMORY || log->status == ARY_BUSY)
		return ary_fail(err, log->status, "%s", log->error.text);
	report->bytes += log->bytes;
	report->lines += log->lines;
	report->sets += log->sets;
	report->removes += log->removes;
	report->torn_bytes += log->torn_bytes;
	if (log->status != ARY_OK && report->bad_logs++ == 0)
		report->first = log->error;
	if (verify->options->found != NULL)
		verify->options->found(verify->options->context, log);
	return ARY_OK;
}

static enum ary_status read_logs(struct verify *verify, struct ary_error *err)
{
	struct ary_inventory inventory;
	enum ary_status status = ary_inventory_survey(verify->store.dir, &inventory, err);
	if (status != ARY_OK)
		return status;
	struct ary_log_reader reader = {
		.env = verify->options->env,
		.root = verify->store.root,
		.inventory = &inventory,
		.with_values = true,
		.open = open_log,
		.found = add_log,
		.context = verify,
		.progress = verify->options->progress,
		.progress_context = verify->options->context,
		.total_bytes = inventory.bytes,
	};
	status = ary_log_reader_read_all(&reader, err);
	ary_log_reader_release(&reader);
	verify->report.logs = inventory.log_count;
	verify->report.leftover_files = inventory.obsolete_count + inventory.temporary_count;
	verify->report.foreign_files = inventory.foreign_count;
	ary_inventory_release(&inventory);
	return status;
}

/* ---- The folder `history` ---- */

struct folder {
	struct verify *verify;
	struct ary_dir *dir;
};

static bool read_history_file(void *context, const char *name)
{
	const struct folder *folder = context;
	struct verify *verify = folder->verify;
	struct ary_log_report log = {.status = ARY_OK};
	struct ary_file *file = NULL;
	uint64_t seq;
	uint32_t id;
	if (!ary_name_parse_history(name, &seq, &id) || ary_name_is_keys(name))
		return true;
	ary_name_history(seq, id, log.name);
	log.status = ary_file_open(folder->dir, name, ARY_OPEN_READ, &file, &log.error);
	if (log.status == ARY_OK)
		log.status = ary_file_size(file, &log.bytes, &log.error);
	if (log.status == ARY_OK)
		log.status = ary_history_check_lines(file, NULL, &log, &log.error);
	(void)ary_file_close(file, NULL);
	verify->report.history_files++;
	verify->report.bad_history_files += log.status != ARY_OK;
	if (verify->options->found != NULL)
		verify->options->found(verify->options->context, &log);
	return true;
}

/* The store also opens if these files are damaged. */
static enum ary_status read_history(struct verify *verify, struct ary_error *err)
{
	struct folder folder = {.verify = verify};
	enum ary_status status = ary_history_dir_open(verify->options->env, verify->options->path,
						      false, &folder.dir, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	status = ary_dir_list(folder.dir, read_history_file, &folder, err);
	ary_dir_close(folder.dir);
	return status;
}

/* If there was no lock to take, a process that has opened the store since has created one. */
static enum ary_status check_alone(struct verify *verify, struct ary_error *err)
{
	const struct ary_store *store = &verify->store;
	struct ary_file *lock;
	if (store->lock_file != NULL)
		return ARY_OK;
	enum ary_status status =
		ary_dir_lock_shared(store->root, ARY_NAME_LOCK, store->dir, &lock, err);
	if (status == ARY_NOT_FOUND)
		return ARY_OK;
	if (status == ARY_OK)
		ary_file_close(lock, NULL);
	return ary_fail(err, ARY_LOCKED, "a process opened %s while it was read",
			verify->options->path);
}

enum ary_status ary_store_verify(const struct ary_verify_options *options,
				 struct ary_verify_report *out, struct ary_error *err)
{
	struct verify verify = {
		.options = options,
		.store = {.options = {.env = options->env, .path = options->path},
			  .only_reads = true},
	};
	enum ary_status status = ary_store_open_dirs(&verify.store, err);
	if (status == ARY_OK)
		status = read_logs(&verify, err);
	if (status == ARY_OK)
		status = read_history(&verify, err);
	if (status == ARY_OK)
		status = check_alone(&verify, err);
	if (status == ARY_OK)
		*out = verify.report;
	ary_file_close(verify.store.lock_file, NULL);
	ary_dir_close(verify.store.dir);
	ary_dir_close(verify.store.root);
	return status;
}
