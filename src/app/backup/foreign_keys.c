/* SPDX-License-Identifier: MIT */
#include "app/backup/foreign_keys.h"

#include "app/backup/folder.h"
#include "log/line_reader.h"
#include "log/placement_map.h"
#include "log/record.h"

/* The lines that stay move to the front of the file. The writes never overtake the reads. */
struct filter {
	struct ary_file *file;
	uint64_t size;
	struct ary_placement_map map;
	struct ary_buf scratch;
	struct ary_buf pending; /* write buffer: the bytes after `kept_bytes` */
	uint64_t kept_bytes;
	bool has_dropped;
};

static bool is_foreign(struct filter *filter, const struct ary_record *record)
{
	if ((record->op != ARY_OP_SET && record->op != ARY_OP_RM && record->op != ARY_OP_EXPIRE) ||
	    ary_bytes_equal(record->key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		return false;
	const struct ary_placement *placement = ary_placement_map_find(&filter->map, record->key);
	return placement != NULL && ary_placement_is_hidden(placement);
}

static enum ary_status filter_line(struct filter *filter, const struct ary_line *line,
				   struct ary_error *err)
{
	bool is_last = line->offset + line->bytes.size == filter->size;
	struct ary_change change;
	struct ary_record record;

	if (line->kind != ARY_LINE_WHOLE)
		return ary_fail(err, ARY_CORRUPT, ARY_BACKUP_INCOMING " has a broken line");
	enum ary_status status =
		ary_record_decode_head(line->bytes, &filter->scratch, &record, err);
	if (status == ARY_NO_MEMORY)
		return status;
	if (status == ARY_OK && is_foreign(filter, &record)) {
		filter->has_dropped = true;
		return ARY_OK;
	}
	if (!filter->has_dropped) {
		filter->kept_bytes += line->bytes.size;
		return ARY_OK;
	}
	status = ary_backup_line_read(line->bytes, &change, err);
	/* At an earlier Mark, the shard may still have owned the keys that are dropped. */
	if (status != ARY_OK || (change.op == ARY_CHANGE_MARK && !is_last))
		return status;
	if (!ary_buf_append(&filter->pending, line->bytes))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	return is_last || filter->pending.size >= ARY_BACKUP_WRITE_BYTES
		       ? ary_backup_file_flush(filter->file, &filter->kept_bytes, &filter->pending,
					       err)
		       : ARY_OK;
}

static enum ary_status filter_lines(struct filter *filter, struct ary_error *err)
{
	struct ary_line_reader reader;
	struct ary_line line;
	enum ary_status status = ary_line_reader_open(&reader, filter->file, ARY_BACKUP_INCOMING, 0,
						      filter->size, err);

	if (status != ARY_OK)
		return status;
	while (status == ARY_OK && (status = ary_line_reader_next(&reader, &line, err)) == ARY_OK &&
	       line.kind != ARY_LINE_NONE)
		status = filter_line(filter, &line, err);
	ary_line_reader_close(&reader);
	return status;
}

enum ary_status ary_backup_foreign_keys_drop(struct ary_file *file, uint64_t *size,
					     struct ary_bytes map_text, struct ary_error *err)
{
	struct filter filter = {.file = file, .size = *size};
	enum ary_status status = ary_placement_map_read(map_text, &filter.map, err);

	if (status == ARY_OK)
		status = filter_lines(&filter, err);
	if (status == ARY_OK && filter.has_dropped)
		status = ary_file_truncate(file, filter.kept_bytes, err);
	if (status == ARY_OK)
		*size = filter.kept_bytes;
	ary_placement_map_free(&filter.map);
	ary_buf_release(&filter.scratch);
	ary_buf_release(&filter.pending);
	return status;
}
