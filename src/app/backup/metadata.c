/* SPDX-License-Identifier: MIT */
#include "app/backup/metadata.h"

#include <string.h>

#include "base/number.h"
#include "log/record.h"

bool ary_backup_metadata_take_text(struct ary_bytes *rest, const char *text)
{
	if (!ary_bytes_start_with(*rest, ary_bytes_of(text)))
		return false;
	*rest = ary_bytes_skip(*rest, strlen(text));
	return true;
}

bool ary_backup_metadata_take_number(struct ary_bytes *rest, const char *before, uint64_t *out)
{
	return ary_backup_metadata_take_text(rest, before) &&
	       ary_parse_u64(ary_cut_digits(*rest, rest), out);
}

bool ary_backup_metadata_end_line(struct ary_buf *out, size_t start)
{
	if (!ary_buf_reserve(out, ARY_RECORD_TRAILER_BYTES))
		return false;
	(void)ary_record_put_trailer(out->data + out->size, out->data + start);
	out->size += ARY_RECORD_TRAILER_BYTES;
	return true;
}

enum ary_status ary_backup_metadata_stage(struct ary_dir *dir, struct ary_bytes text,
					  struct ary_error *err)
{
	struct ary_file *file = NULL;
	size_t written;
	enum ary_status status = ary_dir_unlink_if_there(dir, ARY_BACKUP_INCOMING, err);

	if (status == ARY_OK)
		status = ary_file_open(dir, ARY_BACKUP_INCOMING, ARY_OPEN_CREATE_NEW, &file, err);
	if (status == ARY_OK)
		status = ary_file_write_at(file, 0, text.data, text.size, &written, err);
	if (status == ARY_OK)
		status = ary_file_sync(file, err);
	(void)ary_file_close(file, NULL);
	return status;
}

enum ary_status ary_backup_metadata_commit(struct ary_dir *dir, const char *name,
					   struct ary_error *err)
{
	enum ary_status status = ary_dir_rename(dir, ARY_BACKUP_INCOMING, name, err);

	return status == ARY_OK ? ary_dir_sync_if_able(dir, err) : status;
}
