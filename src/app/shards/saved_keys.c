/* SPDX-License-Identifier: MIT */
#include "app/shards/saved_keys.h"

#include <inttypes.h>
#include <string.h>

static enum ary_status lack_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory to save the keys");
}

static const char *temp_name_of(const struct ary_saved_keys *saved)
{
	return (const char *)saved->temp_name.data;
}

enum ary_status ary_saved_keys_open(const char *path, struct ary_saved_keys *out,
				    struct ary_error *err)
{
	const char *slash = strrchr(path, '/');
	struct ary_buf folder = {.size = 0};
	struct ary_file *file = NULL;

	*out = (struct ary_saved_keys){.name = slash != NULL ? slash + 1 : path};
	if (*out->name == '\0')
		return ary_fail(err, ARY_INVALID, "--save needs a file, not a folder");
	if (!ary_buf_printf(&folder, "%.*s.%c", (int)(out->name - path), path, '\0'))
		return lack_memory(err);
	enum ary_status status = ary_dir_open_shared((const char *)folder.data, &out->dir, err);

	ary_buf_release(&folder);
	if (status != ARY_OK)
		return status;
	status = ary_file_open(out->dir, out->name, ARY_OPEN_READ, &file, err);
	out->existed = status == ARY_OK;
	(void)ary_file_close(file, NULL);
	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

enum ary_status ary_saved_keys_begin(struct ary_saved_keys *saved, uint64_t number,
				     struct ary_error *err)
{
	struct ary_buf *aside = &saved->line;

	if (!ary_buf_printf(&saved->temp_name, "%s.part%c", saved->name, '\0') ||
	    !ary_buf_printf(aside, "%s.%" PRIu64 "%c", saved->name, number, '\0'))
		return lack_memory(err);
	enum ary_status status = ary_dir_unlink_if_there(saved->dir, temp_name_of(saved), err);

	if (status == ARY_OK)
		status = ary_file_open(saved->dir, temp_name_of(saved), ARY_OPEN_CREATE_NEW,
				       &saved->file, err);
	if (status == ARY_OK && saved->existed)
		status = ary_dir_rename(saved->dir, saved->name, (const char *)aside->data, err);
	return status;
}

enum ary_status ary_saved_keys_add(struct ary_saved_keys *saved, const struct ary_change *change,
				   struct ary_error *err)
{
	size_t written;

	saved->line.size = 0;
	if (!ary_change_encode(change, &saved->line))
		return lack_memory(err);
	enum ary_status status = ary_file_write_at(saved->file, saved->size + saved->parts,
						   saved->line.data, saved->line.size, &written,
						   err);

	if (status != ARY_OK)
		return status;
	saved->parts += saved->line.size;
	if (change->op == ARY_CHANGE_SET) {
		saved->size += saved->parts;
		saved->parts = 0;
		saved->count++;
	}
	return ARY_OK;
}

enum ary_status ary_saved_keys_commit(struct ary_saved_keys *saved, struct ary_error *err)
{
	enum ary_status status = ary_file_truncate(saved->file, saved->size, err);

	saved->parts = 0;
	if (status == ARY_OK)
		status = ary_file_sync(saved->file, err);
	if (status != ARY_OK || saved->temp_name.size == 0)
		return status;
	status = ary_dir_rename(saved->dir, temp_name_of(saved), saved->name, err);
	if (status != ARY_OK)
		return status;
	saved->temp_name.size = 0;
	return ary_dir_sync_if_able(saved->dir, err);
}

void ary_saved_keys_close(struct ary_saved_keys *saved)
{
	if (saved->file != NULL && saved->temp_name.size > 0)
		(void)ary_dir_unlink_if_there(saved->dir, temp_name_of(saved), NULL);
	(void)ary_file_close(saved->file, NULL);
	ary_dir_close(saved->dir);
	ary_buf_release(&saved->temp_name);
	ary_buf_release(&saved->line);
}
