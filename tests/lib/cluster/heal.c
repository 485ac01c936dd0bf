/* SPDX-License-Identifier: MIT */
#include "lib/cluster/heal.h"

#include "base/check.h"
#include "cluster/repair/kept_file.h"
#include "log/segment.h"
#include "store/core/log_cursor.h"
#include "store/feed/feed.h"

/* ---- The other node ---- */

static void take_log(const struct ary_pinned_segment *log, struct sim_disk *out)
{
	struct ary_buf bytes = {0};
	char name[ARY_FILENAME_BYTES];
	size_t got;

	if (log->bytes == 0)
		return;
	ARY_CHECK(ary_buf_reserve(&bytes, (size_t)log->bytes));
	ARY_CHECK(ary_file_read_at(ary_segment_file(log->segment), 0, bytes.data,
				   (size_t)log->bytes, &got, NULL) == ARY_OK);
	ARY_CHECK(got == log->bytes);
	bytes.size = got;
	ary_filename_segment(ary_segment_number(log->segment), name);
	sim_disk_put(out, name, ary_buf_view(&bytes));
	ary_buf_release(&bytes);
}

void heal_copy_take(struct sim_node *node, struct heal_copy *out)
{
	struct ary_log_cursor logs = {0};
	uint64_t coming;

	out->head = ary_visibility_seq(node->store);
	ARY_CHECK(ary_log_cursor_pin(node->store, 0, ARY_CURSOR_ALL_SEGMENTS, &logs, &coming,
				     NULL) == ARY_OK);
	for (size_t i = 0; i < logs.count; i++)
		take_log(&logs.segments[i], &out->files);
	ary_log_cursor_release(&logs);
	model_copy(&node->model, &out->model);
}

void heal_copy_release(struct heal_copy *copy)
{
	sim_disk_release(&copy->files);
	model_release(&copy->model);
	*copy = (struct heal_copy){.head = 0};
}

/* ---- The damaged node ---- */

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
		status = ary_kept_file_find(root, &heal->surviving_tail, err);
	} else if (status == ARY_OK) {
		status = ary_kept_file_remove(root, err);
		if (status == ARY_OK && heal->node.cluster == HEAL_DAMAGED)
			status = ary_surviving_tail_find(root, logs, &heal->surviving_tail, err);
	}
	ary_dir_close(root);
	ary_dir_close(logs);
	return status;
}

bool heal_accepts(const struct heal *heal, const struct heal_copy *copy)
{
	return copy->head + 1 >= heal->surviving_tail.first;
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
	status = ary_install_copy_begin(root, logs, copy->head, 0, &heal->node,
					&heal->surviving_tail, err);
	for (size_t i = 0; status == ARY_OK && i < copy->files.cache.count; i++)
		status = receive_file(logs, sim_disk_entry(&copy->files, i), err);
	if (status == ARY_OK)
		status = ary_dir_sync(logs, err);
	if (status == ARY_OK)
		status = ary_install_copy_finish(root, logs, copy->cluster, &heal->node, err);
	ary_dir_close(root);
	ary_dir_close(logs);
	return status;
}
