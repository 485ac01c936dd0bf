/* SPDX-License-Identifier: MIT */
#include "store/archive/writer.h"

#include "base/alloc.h"
#include "base/diag.h"
#include "log/filename.h"
#include "log/segment.h"
#include "store/archive/retention.h"
#include "store/archive/table_private.h"

enum { BUFFER_BYTES = 1 << 20 };

/* Closes the file and removes it, if there is one. */
static void drop_file(struct ary_history_keep *keep)
{
	char name[ARY_NAME_BYTES];
	struct ary_error err;
	(void)ary_file_close(keep->file, NULL);
	keep->file = NULL;
	if (keep->dir == NULL)
		return;
	const struct ary_history_ref *past = &keep->entry.past;
	ary_name_history(past->seq, past->id, name);
	if (ary_dir_unlink_if_there(keep->dir, past->seq > 0 ? name : ARY_NAME_HISTORY_TEMPORARY,
				    &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "leftover_kept", &err);
}

/* STATUS is a failure, and ERR its cause. The merge keeps nothing and goes on, unless a later one
 * may work. */
static enum ary_status give_up(struct ary_history_keep *keep, enum ary_status status,
			       const struct ary_error *err)
{
	if (status == ARY_NO_MEMORY || status == ARY_BUSY)
		return status;
	ary_diag_failure(ARY_DIAG_WARN, "history_not_kept", err);
	drop_file(keep);
	ary_buf_release(&keep->buffer);
	keep->keeps = false;
	keep->has_lost = true;
	keep->reason = status == ARY_NO_SPACE ? ARY_EARLY_FREE_SPACE : ARY_EARLY_WRITE_FAILED;
	if (status != ARY_NO_SPACE)
		return ARY_OK;
	/* The files before it are of no use any more, and the merge needs the space. */
	ary_history_early_drop(keep->store, ary_history_table_newest(keep->store), keep->reason);
	(void)ary_history_clear(keep->store, NULL);
	return ARY_OK;
}

static enum ary_status create_file(struct ary_history_keep *keep, struct ary_error *err)
{
	const char *name = ARY_NAME_HISTORY_TEMPORARY;
	enum ary_status status = ary_history_dir(keep->store, true, &keep->dir, err);
	/* A compaction that failed may have left one. */
	if (status == ARY_OK)
		status = ary_dir_unlink_if_there(keep->dir, name, err);
	return status == ARY_OK
		       ? ary_file_open(keep->dir, name, ARY_OPEN_CREATE_NEW, &keep->file, err)
		       : status;
}

/* Appends BYTES to the file. */
static enum ary_status append(struct ary_history_keep *keep, struct ary_bytes bytes,
			      struct ary_error *err)
{
	enum ary_status status = keep->file == NULL ? create_file(keep, err) : ARY_OK;
	size_t written;
	if (status == ARY_OK)
		status = ary_file_write_at(keep->file, keep->entry.bytes, bytes.data, bytes.size,
					   &written, err);
	if (status != ARY_OK)
		return status;
	keep->entry.bytes += bytes.size;
	ary_pace(keep->store, keep->pacer, bytes.size);
	return ARY_OK;
}

static enum ary_status flush(struct ary_history_keep *keep, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	if (keep->buffer.size > 0)
		status = append(keep, ary_buf_view(&keep->buffer), err);
	keep->buffer.size = 0;
	return status;
}

void ary_history_keep_begin(struct ary_history_keep *keep, struct ary_store *store,
			    struct ary_pacer *pacer, bool is_wanted,
			    struct ary_history_estimate estimate)
{
	struct ary_logs_sum sum;
	ary_logs_sum(&store->logs, UINT64_MAX, &sum);
	*keep = (struct ary_history_keep){.store = store,
					  .pacer = pacer,
					  .is_wanted = is_wanted,
					  .reason = ARY_EARLY_FREE_SPACE,
					  .entry.log_bytes = sum.bytes};
	if (!keep->is_wanted || atomic_load(&store->disk_full))
		return;
	keep->keeps = ary_history_trim_for_merge(store, estimate.dropped_bytes, estimate.kept_bytes,
						 &keep->reason);
}

enum ary_status ary_history_keep_add(struct ary_history_keep *keep,
				     const struct ary_scan_line *line, struct ary_error *err)
{
	enum ary_op op = line->record->op;
	enum ary_status status = ARY_OK;
	if (op != ARY_OP_SET && op != ARY_OP_PART && op != ARY_OP_RM && op != ARY_OP_EXPIRE)
		return ARY_OK;
	if (!keep->keeps) {
		keep->has_lost = true;
		return ARY_OK;
	}
	bool is_long = line->line.size >= ARY_MERGE_UNBUFFERED_BYTES_MIN;
	if (is_long || keep->buffer.size + line->line.size > BUFFER_BYTES)
		status = flush(keep, err);
	if (is_long && status == ARY_OK)
		status = append(keep, line->line, err);
	if (status != ARY_OK)
		return give_up(keep, status, err);
	keep->lines++;
	if (is_long)
		return ARY_OK;
	return ary_buf_reserve(&keep->buffer, BUFFER_BYTES - keep->buffer.size) &&
			       ary_buf_append(&keep->buffer, line->line)
		       ? ARY_OK
		       : ary_fail(err, ARY_NO_MEMORY, "no memory for a compaction");
}

/* Gives the file its name, and makes all of it durable. */
static enum ary_status finish_file(struct ary_history_keep *keep, struct ary_history_ref before,
				   struct ary_error *err)
{
	struct ary_store *store = keep->store;
	struct ary_history_entry *entry = &keep->entry;
	const struct ary_record_past said = {.newest = before, .log_bytes = entry->log_bytes};
	char name[ARY_NAME_BYTES];
	struct ary_record seal = ary_segment_seal(NULL, keep->lines, 0);
	struct ary_history_ref past = {.seq = keep->seq, .time_ms = keep->time_ms};
	enum ary_status status = flush(keep, err);
	seal.seq = keep->seq;
	seal.time_ms = ary_wall_ms(store->options.env);
	seal.past = &said;
	/* The file is durable as a whole before it gets its name. */
	seal.has_durable = true;
	seal.durable_bytes = entry->bytes;
	entry->has_all_lines = true;
	entry->end = entry->bytes;
	entry->made_ms = seal.time_ms;
	if (status == ARY_OK && ary_record_encode(&seal, &keep->buffer) != ARY_OK)
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for a compaction");
	if (status == ARY_OK)
		status = flush(keep, err);
	if (status == ARY_OK)
		status = ary_file_sync(keep->file, err);
	if (status == ARY_OK)
		status = ary_random(store->options.env, &past.id, sizeof(past.id), err);
	if (status != ARY_OK)
		return status;
	ary_name_history(past.seq, past.id, name);
	status = ary_dir_rename(keep->dir, ARY_NAME_HISTORY_TEMPORARY, name, err);
	if (status != ARY_OK)
		return status;
	entry->past = past;
	return ary_store_sync_names(store, keep->dir, err);
}

enum ary_status ary_history_keep_seal(struct ary_history_keep *keep, uint64_t seq, uint64_t time_ms,
				      struct ary_record_past *out, struct ary_error *err)
{
	struct ary_store *store = keep->store;
	const struct ary_history_table *table = store->history;
	enum ary_status status = ARY_OK;
	keep->seq = seq;
	keep->time_ms = time_ms;
	ary_history_table_lock(store);
	*out = (struct ary_record_past){.has_since = true,
					.since = table->since,
					.since_ms = table->since_ms};
	if (table->count > 0)
		out->newest = table->entries[table->count - 1].past;
	ary_mutex_unlock(&store->history->lock);
	if (keep->keeps && keep->lines > 0)
		status = finish_file(keep, out->newest, err);
	if (status != ARY_OK)
		status = give_up(keep, status, err);
	if (keep->has_lost)
		*out = (struct ary_record_past){.has_since = true,
						.since = seq,
						.since_ms = time_ms};
	else if (keep->entry.past.seq > 0)
		out->newest = keep->entry.past;
	return status;
}

void ary_history_keep_commit(struct ary_history_keep *keep)
{
	const struct ary_history_ref last = {.seq = keep->seq, .time_ms = keep->time_ms};
	keep->is_committed = true;
	if (keep->has_lost && keep->is_wanted)
		ary_history_early_drop(keep->store, last, keep->reason);
	else if (keep->has_lost)
		ary_history_table_lose(keep->store, keep->seq, keep->time_ms);
	else if (keep->entry.past.seq > 0)
		ary_history_table_add(keep->store, &keep->entry);
}

void ary_history_keep_release(struct ary_history_keep *keep)
{
	if (!keep->is_committed)
		drop_file(keep);
	(void)ary_file_close(keep->file, NULL);
	ary_buf_release(&keep->buffer);
}
