/* SPDX-License-Identifier: MIT */
#include "store/archive/writer.h"

#include <errno.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "log/filename.h"
#include "log/segment.h"
#include "store/archive/retention.h"
#include "store/archive/table_private.h"
#include "store/space/quota.h"

enum { BUFFER_BYTES = 1 << 20 };

size_t ary_archive_writer_buffer_bytes(void)
{
	return (size_t)ary_memory_fit(ARY_MEMORY_ARCHIVE, BUFFER_BYTES);
}

/* Closes and removes the archive file, if it was created. */
static void drop_file(struct ary_archive_writer *writer)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_error err;
	(void)ary_file_close(writer->file, NULL);
	writer->file = NULL;
	if (writer->dir == NULL)
		return;
	const struct ary_archive_ref *ref = &writer->entry.ref;
	ary_filename_archive(ref->seq, ref->id, name);
	if (ary_dir_unlink_if_there(writer->dir,
				    ref->seq > 0 ? name : ARY_FILENAME_ARCHIVE_TEMPORARY,
				    &err) != ARY_OK)
		ary_store_report_leftover(writer->store, &err);
}

/* Handles the failure STATUS, whose cause is in ERR. A transient failure is returned, so that the
 * merge fails: NO_MEMORY, BUSY, or NO_SPACE because of another program or a quota. After any other
 * failure this returns OK, and the merge continues without archiving. */
static enum ary_status abandon_file(struct ary_archive_writer *writer, enum ary_status status,
				    const struct ary_error *err)
{
	bool lacks_space = status == ARY_NO_SPACE && err->os_errno != EFBIG;
	if (status == ARY_NO_MEMORY || status == ARY_BUSY ||
	    (lacks_space && !ary_space_is_inexplicably_full(writer->store)))
		return status;
	ary_diag_failure(ARY_DIAG_WARN, "history_not_kept", err);
	drop_file(writer);
	ary_buf_release(&writer->buffer);
	writer->is_archiving = false;
	writer->has_lost = true;
	writer->reason = lacks_space ? ARY_EARLY_DROP_FREE_SPACE : ARY_EARLY_DROP_WRITE_FAILED;
	if (!lacks_space)
		return ARY_OK;
	/* Remove the whole archive: refused writes need this merge, and the gap that this failure
	 * leaves in the history makes the older files useless. */
	ary_archive_early_drop(writer->store, ary_archive_table_newest(writer->store),
			       writer->reason);
	(void)ary_archive_clear(writer->store, NULL);
	return ARY_OK;
}

static enum ary_status create_file(struct ary_archive_writer *writer, struct ary_error *err)
{
	const char *name = ARY_FILENAME_ARCHIVE_TEMPORARY;
	enum ary_status status = ary_archive_dir(writer->store, true, &writer->dir, err);
	/* A failed compaction may have left a temporary file. */
	if (status == ARY_OK)
		status = ary_dir_unlink_if_there(writer->dir, name, err);
	return status == ARY_OK
		       ? ary_file_open(writer->dir, name, ARY_OPEN_CREATE_NEW, &writer->file, err)
		       : status;
}

/* Appends BYTES to the file. */
static enum ary_status append(struct ary_archive_writer *writer, struct ary_bytes bytes,
			      struct ary_error *err)
{
	enum ary_status status = writer->file == NULL ? create_file(writer, err) : ARY_OK;
	if (status == ARY_OK)
		status = ary_file_write_bulk(writer->file, writer->entry.bytes, bytes, err);
	if (status != ARY_OK)
		return status;
	writer->entry.bytes += bytes.size;
	ary_pacer_throttle(writer->store, writer->pacer, bytes.size);
	return ARY_OK;
}

static enum ary_status flush(struct ary_archive_writer *writer, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	if (writer->buffer.size > 0)
		status = append(writer, ary_buf_view(&writer->buffer), err);
	writer->buffer.size = 0;
	return status;
}

void ary_archive_writer_begin(struct ary_archive_writer *writer, struct ary_store *store,
			      struct ary_pacer *pacer, bool is_wanted, uint64_t history_bytes)
{
	*writer = (struct ary_archive_writer){
		.store = store,
		.pacer = pacer,
		.is_wanted = is_wanted,
		.created_ms_max = UINT64_MAX,
		.reason = ARY_EARLY_DROP_SIZE_LIMIT,
		.entry.log_bytes = ary_segment_table_sum(&store->segments).bytes};
	writer->is_archiving = is_wanted && ary_archive_trim_for_merge(store, history_bytes);
}

void ary_archive_writer_stop(struct ary_archive_writer *writer)
{
	writer->is_archiving = false;
	writer->reason = ARY_EARLY_DROP_FREE_SPACE;
}

enum ary_status ary_archive_writer_add(struct ary_archive_writer *writer,
				       const struct ary_scan_line *line, struct ary_error *err)
{
	enum ary_op op = line->record->op;
	enum ary_status status = ARY_OK;
	if (op != ARY_OP_SET && op != ARY_OP_PART && op != ARY_OP_RM && op != ARY_OP_EXPIRE)
		return ARY_OK;
	if (!writer->is_archiving) {
		writer->has_lost = true;
		return ARY_OK;
	}
	bool is_long = line->line.size >= ARY_MERGE_UNBUFFERED_BYTES_MIN;
	size_t buffer_bytes = ary_archive_writer_buffer_bytes();
	if (is_long || writer->buffer.size + line->line.size > buffer_bytes)
		status = flush(writer, err);
	if (is_long && status == ARY_OK)
		status = append(writer, line->line, err);
	if (status != ARY_OK)
		return abandon_file(writer, status, err);
	writer->lines++;
	if (is_long)
		return ARY_OK;
	return ary_buf_reserve(&writer->buffer, buffer_bytes - writer->buffer.size) &&
			       ary_buf_append(&writer->buffer, line->line)
		       ? ARY_OK
		       : ary_fail(err, ARY_NO_MEMORY, "no memory for a compaction");
}

/* Appends the Seal, syncs the file, and renames it durably to its final name. */
static enum ary_status finish_file(struct ary_archive_writer *writer,
				   struct ary_archive_ref previous, struct ary_error *err)
{
	struct ary_store *store = writer->store;
	struct ary_archive_entry *entry = &writer->entry;
	const struct ary_record_archive links = {.newest = previous, .log_bytes = entry->log_bytes};
	char name[ARY_FILENAME_BYTES];
	struct ary_record seal = ary_segment_seal(NULL, writer->lines, 0);
	struct ary_archive_ref ref = {.seq = writer->seq, .time_ms = writer->time_ms};
	enum ary_status status = flush(writer, err);
	seal.seq = writer->seq;
	seal.time_ms = ary_min_u64(ary_wall_ms(store->options.env), writer->created_ms_max);
	seal.archive = &links;
	/* The Seal record may declare all lines durable now: the file is synced before it gets its
	 * final name. */
	seal.has_durable = true;
	seal.durable_bytes = entry->bytes;
	entry->has_all_lines = true;
	entry->end = entry->bytes;
	entry->created_ms = seal.time_ms;
	if (status == ARY_OK)
		status = ary_record_encode(&seal, &writer->buffer, err);
	if (status == ARY_OK)
		status = flush(writer, err);
	if (status == ARY_OK)
		status = ary_file_sync(writer->file, err);
	if (status == ARY_OK)
		status = ary_random(store->options.env, &ref.id, sizeof(ref.id), err);
	if (status != ARY_OK)
		return status;
	ary_filename_archive(ref.seq, ref.id, name);
	status = ary_dir_rename(writer->dir, ARY_FILENAME_ARCHIVE_TEMPORARY, name, err);
	if (status != ARY_OK)
		return status;
	entry->ref = ref;
	return ary_store_sync_dir(store, writer->dir, err);
}

enum ary_status ary_archive_writer_seal(struct ary_archive_writer *writer, uint64_t seq,
					uint64_t time_ms, struct ary_record_archive *out,
					struct ary_error *err)
{
	struct ary_store *store = writer->store;
	const struct ary_archive_table *table = store->archive;
	enum ary_status status = ARY_OK;
	writer->seq = seq;
	writer->time_ms = time_ms;
	ary_archive_table_lock(store);
	*out = (struct ary_record_archive){.has_since = true,
					   .since = table->since,
					   .since_ms = table->since_ms};
	if (table->count > 0)
		out->newest = table->entries[table->count - 1].ref;
	ary_mutex_unlock(&store->archive->lock);
	if (writer->is_archiving && writer->lines > 0)
		status = finish_file(writer, out->newest, err);
	if (status != ARY_OK)
		status = abandon_file(writer, status, err);
	if (writer->has_lost)
		*out = (struct ary_record_archive){.has_since = true,
						   .since = seq,
						   .since_ms = time_ms};
	else if (writer->entry.ref.seq > 0)
		out->newest = writer->entry.ref;
	ary_archive_table_seal_horizons(store, &writer->omitted,
					(struct ary_horizon){.seq = seq, .time_ms = time_ms}, out);
	return status;
}

void ary_archive_writer_commit(struct ary_archive_writer *writer)
{
	const struct ary_archive_ref last = {.seq = writer->seq, .time_ms = writer->time_ms};
	writer->is_committed = true;
	if (writer->has_lost && writer->is_wanted)
		ary_archive_early_drop(writer->store, last, writer->reason);
	else if (writer->has_lost)
		ary_archive_table_raise_since(writer->store, writer->seq, writer->time_ms);
	else if (writer->entry.ref.seq > 0)
		ary_archive_table_add(writer->store, &writer->entry);
	ary_archive_table_set_horizons(writer->store, &writer->omitted);
}

void ary_archive_writer_release(struct ary_archive_writer *writer)
{
	if (!writer->is_committed)
		drop_file(writer);
	(void)ary_file_close(writer->file, NULL);
	ary_buf_release(&writer->buffer);
}
