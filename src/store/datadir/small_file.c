/* SPDX-License-Identifier: MIT */
#include "store/datadir/small_file.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "log/filename.h"
#include "log/record.h"

enum ary_status ary_small_file_replace(struct ary_dir *root, const char *name,
				       char line[ARY_SMALL_FILE_BYTES_MAX], int printed,
				       struct ary_error *err)
{
	ARY_CHECK(printed > 0 && printed + ARY_RECORD_TRAILER_BYTES < ARY_SMALL_FILE_BYTES_MAX);
	return ary_small_file_replace_from(root, name, (uint8_t *)line, (size_t)printed, err);
}

static void name_temporary(const char *name, char out[ARY_FILENAME_BYTES])
{
	snprintf(out, ARY_FILENAME_BYTES, "%s.tmp", name);
}

/* Takes FILE. Makes LINE its durable contents. IS_NEW: FILE is empty. */
static enum ary_status fill(struct ary_file *file, bool is_new, struct ary_bytes line,
			    struct ary_error *err)
{
	size_t written;
	enum ary_status status = ary_file_write_at(file, 0, line.data, line.size, &written, err);

	if (status == ARY_OK && !is_new)
		status = ary_file_truncate(file, line.size, err);
	if (status == ARY_OK)
		status = ary_file_sync(file, err);
	enum ary_status closed = ary_file_close(file, status == ARY_OK ? err : NULL);
	return status == ARY_OK ? closed : status;
}

enum ary_status ary_small_file_replace_from(struct ary_dir *root, const char *name, uint8_t *line,
					    size_t printed, struct ary_error *err)
{
	size_t size = printed + ARY_RECORD_TRAILER_BYTES;
	char temporary[ARY_FILENAME_BYTES];
	struct ary_file *file;

	(void)ary_record_put_trailer(line + printed, line);
	name_temporary(name, temporary);
	/* A killed process may have left a temporary file. */
	enum ary_status status = ary_dir_unlink(root, temporary, err);
	if (status == ARY_OK || status == ARY_NOT_FOUND)
		status = ary_file_open(root, temporary, ARY_OPEN_CREATE_NEW, &file, err);
	if (status == ARY_OK)
		status = fill(file, true, (struct ary_bytes){line, size}, err);
	if (status == ARY_OK)
		status = ary_dir_rename(root, temporary, name, err);
	return status == ARY_OK ? ary_dir_sync_if_able(root, err) : status;
}

void ary_small_file_make_spare(struct ary_dir *root, const char *name)
{
	char spare[ARY_FILENAME_BYTES];
	struct ary_file *file;
	size_t written;

	name_temporary(name, spare);
	if (ary_file_open(root, spare, ARY_OPEN_CREATE_NEW, &file, NULL) != ARY_OK)
		return;
	enum ary_status status = ary_file_write_at(file, 0, "\n", 1, &written, NULL);
	if (ary_file_close(file, NULL) != ARY_OK || status != ARY_OK)
		(void)ary_dir_unlink_if_there(root, spare, NULL);
}

/* Takes FILE, which has the name SPARE. Fills it with LINE, and gives it the NAME. */
static enum ary_status swap(struct ary_dir *root, const char *name, const char *spare,
			    struct ary_file *file, struct ary_bytes line, struct ary_error *err)
{
	enum ary_status status = fill(file, false, line, err);

	if (status != ARY_OK)
		return status;
	status = ary_dir_exchange(root, spare, name, err);
	if (status == ARY_NOT_FOUND || status == ARY_UNSUPPORTED)
		status = ary_dir_rename(root, spare, name, err);
	return status == ARY_OK ? ary_dir_sync_if_able(root, err) : status;
}

enum ary_status ary_small_file_swap(struct ary_dir *root, const char *name,
				    char line[ARY_SMALL_FILE_BYTES_MAX], int printed,
				    struct ary_error *err)
{
	const struct ary_bytes whole = {(uint8_t *)line,
					(size_t)printed + ARY_RECORD_TRAILER_BYTES};
	char spare[ARY_FILENAME_BYTES];
	struct ary_file *file;

	ARY_CHECK(printed > 0 && whole.size < ARY_SMALL_FILE_BYTES_MAX);
	(void)ary_record_put_trailer((uint8_t *)line + printed, whole.data);
	name_temporary(name, spare);
	enum ary_status status = ary_file_open(root, spare, ARY_OPEN_WRITE, &file, err);
	if (status == ARY_OK)
		status = swap(root, name, spare, file, whole, err);
	else
		status = ary_small_file_replace(root, name, line, printed, err);
	/* After a failure the spare is not used again: its sync may have failed, or it may still
	 * have the NAME on the disk. */
	if (status != ARY_OK && ary_dir_unlink_if_there(root, spare, NULL) != ARY_OK)
		return ary_fail(err, ARY_IO, "%s can be neither written nor removed", spare);
	ary_small_file_make_spare(root, name);
	return status;
}

enum ary_status ary_small_file_read(struct ary_dir *root, const char *name,
				    uint8_t out[ARY_SMALL_FILE_BYTES_MAX], size_t *size_out,
				    struct ary_error *err)
{
	return ary_small_file_read_into(root, name,
					(struct ary_span){out, ARY_SMALL_FILE_BYTES_MAX}, size_out,
					err);
}

enum ary_status ary_small_file_read_into(struct ary_dir *root, const char *name,
					 struct ary_span out, size_t *size_out,
					 struct ary_error *err)
{
	struct ary_file *file;

	*size_out = 0;
	enum ary_status status = ary_file_open(root, name, ARY_OPEN_READ, &file, err);
	if (status == ARY_NOT_FOUND)
		return ARY_OK;
	if (status != ARY_OK)
		return status;
	status = ary_file_read_at(file, 0, out.data, out.size, size_out, err);
	(void)ary_file_close(file, NULL);
	if (status == ARY_OK && *size_out == 0)
		return ary_fail(err, ARY_CORRUPT, "it is empty");
	if (status == ARY_OK && !ary_record_intact((struct ary_bytes){out.data, *size_out}))
		return ary_fail(err, ARY_CORRUPT, "the checksum does not match");
	return status;
}

bool ary_small_file_find(struct ary_bytes line, const char *name, struct ary_bytes *out)
{
	char quoted[32];
	size_t size = (size_t)snprintf(quoted, sizeof(quoted), "\"%s\":", name);
	const uint8_t *end = line.data + line.size;
	const uint8_t *start = memmem(line.data, line.size, quoted, size);

	if (start == NULL)
		return false;
	start += size;
	*out = (struct ary_bytes){start, 0};
	while (start + out->size < end && strchr(",}", start[out->size]) == NULL)
		out->size++;
	return memmem(start, (size_t)(end - start), quoted, size) == NULL;
}
