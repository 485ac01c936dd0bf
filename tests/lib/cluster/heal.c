/* SPDX-License-Identifier: MIT */
#include "lib/cluster/heal.h"

#include "base/check.h"
#include "cluster/repair/kept_file.h"
#include "log/segment.h"
#include "store/core/log_cursor.h"
#include "store/feed/feed.h"

/* ---- The other machine ---- */

static void take_log(const struct ary_feed_log *log, struct sim_disk *out)
{
	struct ary_buf bytes = {0};
	char name[ARY_NAME_BYTES];
	size_t got;

	if (log->bytes == 0)
		return;
	ARY_CHECK(ary_buf_reserve(&bytes, (size_t)log->bytes));
	ARY_CHECK(ary_file_read_at(ary_segment_file(log->segment), 0, bytes.data,
				   (size_t)log->bytes, &got, NULL) == ARY_OK);
	ARY_CHECK(got == log->bytes);
	bytes.size = got;
	ary_name_log(ary_segment_log(log->segment), name);
	sim_disk_put(out, name, ary_buf_view(&bytes));
	ary_buf_release(&bytes);
}

void heal_copy_take(struct shared_machine *machine, struct heal_copy *out)
{
	struct ary_feed_logs logs = {0};
	uint64_t coming;

	out->head = ary_feed_last_seq(machine->store);
	ARY_CHECK(ary_feed_logs_take(machine->store, 0, ARY_FEED_ALL_LOGS, &logs, &coming, NULL) ==
		  ARY_OK);
	for (size_t i = 0; i < logs.count; i++)
		take_log(&logs.logs[i], &out->files);
	ary_feed_logs_release(&logs);
	model_copy(&machine->model, &out->model);
}

void heal_copy_release(struct heal_copy *copy)
{
	sim_disk_release(&copy->files);
	model_release(&copy->model);
	*copy = (struct heal_copy){.head = 0};
}

/* ---- This machine ---- */

static enum ary_status open_folders(const struct heal *heal, struct ary_dir **root,
				    struct ary_dir **logs, struct ary_error *err)
{
	enum ary_status status = ary_dir_open(heal->env, "store", false, root, err);

	if (status != ARY_OK)
		return status;
	status = ary_dir_open(heal->env, "store/logs", false, logs, err);
	if (status != ARY_OK)
		ary_dir_close(*root);
	return status;
}

enum ary_status heal_start(struct heal *heal, struct ary_env *env, struct ary_error *err)
{
	struct ary_dir *root;
	struct ary_dir *logs;

	*heal = (struct heal){.env = env};
	enum ary_status status = open_folders(heal, &root, &logs, err);
	if (status != ARY_OK)
		return status;
	status = ary_node_read(root, &heal->node, err);
	if (status == ARY_OK && heal->node.is_copying) {
		status = ary_kept_find(root, &heal->remains, err);
	} else if (status == ARY_OK) {
		status = ary_kept_remove(root, err);
		if (status == ARY_OK && heal->node.cluster == HEAL_DAMAGED)
			status = ary_remains_find(root, logs, &heal->remains, err);
	}
	ary_dir_close(root);
	ary_dir_close(logs);
	return status;
}

bool heal_accepts(const struct heal *heal, const struct heal_copy *copy)
{
	return copy->head + 1 >= heal->remains.first;
}

static enum ary_status receive_file(struct ary_dir *logs, struct sim_entry log,
				    struct ary_error *err)
{
	struct ary_file *file;
	size_t written;
	enum ary_status status = ary_file_open(logs, log.name, ARY_OPEN_CREATE_NEW, &file, err);

	if (status != ARY_OK)
		return status;
	status = ary_file_write_at(file, 0, log.bytes->data, log.bytes->size, &written, err);
	if (status == ARY_OK)
		status = ary_file_sync(file, err);
	enum ary_status closed = ary_file_close(file, NULL);
	return status == ARY_OK ? closed : status;
}

enum ary_status heal_finish(struct heal *heal, const struct heal_copy *copy, struct ary_error *err)
{
	struct ary_dir *root;
	struct ary_dir *logs;
	enum ary_status status = open_folders(heal, &root, &logs, err);

	if (status != ARY_OK)
		return status;
	status = ary_replace_begin(root, logs, copy->head, &heal->node, &heal->remains, err);
	for (size_t i = 0; status == ARY_OK && i < copy->files.cache.count; i++)
		status = receive_file(logs, sim_disk_entry(&copy->files, i), err);
	if (status == ARY_OK)
		status = ary_dir_sync(logs, err);
	if (status == ARY_OK)
		status = ary_replace_end(root, logs, copy->cluster, &heal->node, err);
	ary_dir_close(root);
	ary_dir_close(logs);
	return status;
}
