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

enum ary_status ary_small_file_replace_from(struct ary_dir *root, const char *name, uint8_t *line,
					    size_t printed, struct ary_error *err)
{
	size_t size = printed + ARY_RECORD_TRAILER_BYTES;
	char temporary[ARY_FILENAME_BYTES];
	struct ary_file *file;
	size_t written;

	(void)ary_record_put_trailer(line + printed, line);
	snprintf(temporary, sizeof(temporary), "%s.tmp", name);
	/* A killed process may have left a temporary file. */
	enum ary_status status = ary_dir_unlink(root, temporary, err);
	if (status == ARY_OK || status == ARY_NOT_FOUND)
		status = ary_file_open(root, temporary, ARY_OPEN_CREATE_NEW, &file, err);
	if (status != ARY_OK)
		return status;
	status = ary_file_write_at(file, 0, line, size, &written, err);
	if (status == ARY_OK)
		status = ary_file_sync(file, err);
	enum ary_status closed = ary_file_close(file, status == ARY_OK ? err : NULL);
	if (status == ARY_OK)
		status = closed;
	if (status == ARY_OK)
		status = ary_dir_rename(root, temporary, name, err);
	return status == ARY_OK ? ary_dir_sync_if_able(root, err) : status;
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
