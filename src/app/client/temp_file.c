/* SPDX-License-Identifier: MIT */
#include "app/client/temp_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "env/variable.h"

enum { PENDING_BYTES_MAX = 256 * 1024 };

/* Appends the path of NAME in the temporary directory to OUT, and a NUL. */
static bool write_path(const char *name, struct ary_buf *out)
{
	char *path = ary_variable_read("TMPDIR");
	bool is_written = ary_buf_printf(out, "%s/%s%c", path != NULL ? path : "/tmp", name, '\0');

	free(path);
	return is_written;
}

/* Creates the file of TEMP in DIR. Unlinks it, unless IS_NAMED. */
static enum ary_status create(struct ary_temp_file *temp, struct ary_dir *dir, bool is_named,
			      struct ary_error *err)
{
	uint64_t number;
	enum ary_status status = ary_random(ary_env_posix(), &number, sizeof(number), err);

	if (status != ARY_OK)
		return status;
	(void)snprintf(temp->name, sizeof(temp->name), "aryavarth-%016" PRIx64, number);
	status = ary_file_open(dir, temp->name, ARY_OPEN_CREATE_NEW, &temp->file, err);
	if (status != ARY_OK || is_named)
		return status;
	status = ary_dir_unlink(dir, temp->name, err);
	if (status != ARY_OK)
		(void)ary_file_close(temp->file, NULL);
	return status;
}

static enum ary_status open_file(bool is_named, struct ary_temp_file *out, struct ary_error *err)
{
	struct ary_buf path = {.size = 0};
	struct ary_temp_file temp = {.size = 0};
	struct ary_dir *dir = NULL;
	enum ary_status status;

	if (!write_path(".", &path))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a temporary file");
	status = ary_dir_open_shared((const char *)path.data, &dir, err);
	if (status == ARY_OK)
		status = create(&temp, dir, is_named, err);
	if (status == ARY_OK && is_named)
		temp.dir = dir;
	else
		ary_dir_close(dir);
	if (status == ARY_OK)
		*out = temp;
	else
		ary_error_wrap(err, status, "a temporary file is needed (TMPDIR)");
	ary_buf_release(&path);
	return status;
}

enum ary_status ary_temp_file_open(struct ary_temp_file *out, struct ary_error *err)
{
	return open_file(false, out, err);
}

enum ary_status ary_temp_file_open_named(struct ary_temp_file *out, struct ary_error *err)
{
	return open_file(true, out, err);
}

/* Writes the `pending` bytes to the file. */
static enum ary_status flush(struct ary_temp_file *temp, struct ary_error *err)
{
	size_t written;
	enum ary_status status = ary_file_write_at(temp->file, temp->size - temp->pending.size,
						   temp->pending.data, temp->pending.size, &written,
						   err);

	if (status == ARY_OK)
		temp->pending.size = 0;
	else
		ary_error_wrap(err, status, "a temporary file is too small (TMPDIR)");
	return status;
}

enum ary_status ary_temp_file_append(struct ary_temp_file *temp, struct ary_bytes bytes,
				     struct ary_error *err)
{
	if (!ary_buf_append(&temp->pending, bytes))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a temporary file");
	temp->size += bytes.size;
	return temp->pending.size < PENDING_BYTES_MAX ? ARY_OK : flush(temp, err);
}

enum ary_status ary_temp_file_read(struct ary_temp_file *temp, uint64_t offset, size_t size,
				   struct ary_buf *out, struct ary_error *err)
{
	size_t got = 0;
	enum ary_status status = temp->pending.size > 0 ? flush(temp, err) : ARY_OK;

	if (status != ARY_OK)
		return status;
	if (!ary_buf_reserve(out, size))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a temporary file");
	status = ary_file_read_at(temp->file, offset, out->data + out->size, size, &got, err);
	if (status == ARY_OK && got < size)
		status = ary_fail(err, ARY_IO, "a temporary file was cut off");
	if (status == ARY_OK)
		out->size += size;
	return status;
}

enum ary_status ary_temp_file_read_some(struct ary_temp_file *temp, uint64_t offset,
					struct ary_span out, size_t *got_out, struct ary_error *err)
{
	const size_t size = (size_t)ary_min_u64(temp->size - offset, out.size);
	struct ary_buf chunk = {.size = 0};
	enum ary_status status = size > 0 ? ary_temp_file_read(temp, offset, size, &chunk, err)
					  : ARY_OK;

	if (chunk.size > 0)
		memcpy(out.data, chunk.data, chunk.size);
	*got_out = chunk.size;
	ary_buf_release(&chunk);
	return status;
}

enum ary_status ary_temp_file_truncate(struct ary_temp_file *temp, uint64_t size,
				       struct ary_error *err)
{
	const uint64_t written = ary_min_u64(temp->size - temp->pending.size, size);

	temp->pending.size = (size_t)(size - written);
	temp->size = size;
	return ary_file_truncate(temp->file, written, err);
}

enum ary_status ary_temp_file_complete(struct ary_temp_file *temp, const char *suffix,
				       struct ary_buf *path_out, struct ary_error *err)
{
	char name[ARY_TEMP_FILE_NAME_BYTES];
	enum ary_status status = temp->pending.size > 0 ? flush(temp, err) : ARY_OK;

	if (status != ARY_OK)
		return status;
	(void)snprintf(name, sizeof(name), "%.32s%.31s", temp->name, suffix);
	status = ary_file_sync(temp->file, err);
	if (status == ARY_OK)
		status = ary_dir_rename(temp->dir, temp->name, name, err);
	if (status == ARY_OK) {
		memcpy(temp->name, name, sizeof(name));
		status = ary_dir_sync_if_able(temp->dir, err);
	}
	if (status != ARY_OK)
		return ary_error_wrap(err, status, "a temporary file cannot be saved (TMPDIR)");
	if (!write_path(name, path_out))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a temporary file");
	return ARY_OK;
}

void ary_temp_file_keep(struct ary_temp_file *temp)
{
	ary_dir_close(temp->dir);
	temp->dir = NULL;
}

void ary_temp_file_close(struct ary_temp_file *temp)
{
	if (temp->dir != NULL)
		(void)ary_dir_unlink_if_there(temp->dir, temp->name, NULL);
	ary_dir_close(temp->dir);
	temp->dir = NULL;
	(void)ary_file_close(temp->file, NULL);
	temp->file = NULL;
	ary_buf_release(&temp->pending);
}
