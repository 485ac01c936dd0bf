/* SPDX-License-Identifier: MIT */
#include "store/compaction/merge.h"

#include <errno.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/number.h"
#include "log/filename.h"
#include "log/record.h"
#include "store/archive/writer.h"
#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/compaction/claim.h"
#include "store/compaction/compactor_private.h"
#include "store/compaction/install.h"
#include "store/compaction/omitted.h"
#include "store/core/rate_limit.h"
#include "store/datadir/log_reader.h"
#include "store/space/retired.h"

/* The state of a running merge. */
struct work {
	struct ary_store *store;
	const struct ary_merge *merge;
	struct ary_segment *output;
	struct ary_buf buffer;	  /* lines that are not yet in the output */
	uint64_t lines;		  /* number of lines in the output and the buffer */
	uint64_t live_bytes;	  /* bytes of the copied Set and Part records */
	uint64_t tombstone_bytes; /* bytes of tombstones in the output and the buffer */
	uint64_t removed_ms;	  /* time of the latest tombstone in the output */
	/* seq of the last tombstone that was dropped although a change feed may need it; 0: none */
	uint64_t purged_seq;
	uint64_t overhead_bytes; /* bytes of control lines, such as the Seal */
	uint64_t seal_seq;	 /* seq of the last input line read; the output's Seal gets it */
	/* The merge may have dropped a line because a later write superseded it. All such writes
	 * have a seq up to this one. */
	uint64_t needed_seq;
	uint64_t needed_ms;		   /* time of the record with `needed_seq` */
	struct ary_archive_writer archive; /* archives the dropped lines */
	struct ary_omitted omitted;	   /* the dropped values that are not archived */
	uint64_t digits;		   /* the checksum of the output's first line */
	bool write_failed;		   /* the last write to the output failed */
	/* the input segment that could not be read, or NULL */
	struct ary_segment_entry *unreadable;
	enum ary_status status; /* result of the job that this merge has run on the commit thread */
	struct ary_error *err;
};

static uint64_t newest_number(const struct work *work)
{
	return ary_segment_number(work->merge->inputs[work->merge->count - 1]->segment);
}

/* Maps UNCERTAIN to its cause. After a failed write the output's contents are unknown, but the
 * store does not depend on them yet. */
static enum ary_status output_failure(enum ary_status status, const struct ary_error *err)
{
	if (status != ARY_UNCERTAIN)
		return status;
	return err->os_errno == ENOSPC || err->os_errno == EDQUOT ? ARY_NO_SPACE : ARY_IO;
}

static enum ary_status append(struct work *work, struct ary_bytes lines, struct ary_error *err)
{
	uint64_t offset = ary_segment_bytes(work->output), bytes = lines.size;
	(void)ary_retired_close_unused(work->store);
	enum ary_status status = ary_segment_append(work->output, lines, err);
	if (status == ARY_OK)
		status = ary_file_write_back(ary_segment_file(work->output), offset, bytes, err);
	work->write_failed = status != ARY_OK;
	if (status != ARY_OK)
		return output_failure(status, err);
	atomic_fetch_add_explicit(&work->store->compactor->written_bytes, bytes,
				  memory_order_relaxed);
	ary_pacer_throttle(work->store, &work->store->compactor->pacer, bytes);
	return ARY_OK;
}

static enum ary_status flush(struct work *work, struct ary_error *err)
{
	enum ary_status status = append(work, ary_buf_view(&work->buffer), err);
	work->buffer.size = 0;
	return status;
}

/* Adds LINE to the output. */
static enum ary_status put_line(struct work *work, struct ary_bytes line, struct ary_error *err)
{
	if (line.size >= ARY_MERGE_UNBUFFERED_BYTES_MIN) {
		enum ary_status status = flush(work, err);
		return status == ARY_OK ? append(work, line, err) : status;
	}
	if (!ary_buf_append(&work->buffer, line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a compaction");
	return work->buffer.size >= ary_archive_writer_buffer_bytes() ? flush(work, err) : ARY_OK;
}

static enum ary_status put_control_line(struct work *work, const struct ary_record *record,
					struct ary_error *err)
{
	size_t before = work->buffer.size;
	enum ary_status status = ary_record_encode(record, &work->buffer, err);
	if (status != ARY_OK)
		return status;
	work->overhead_bytes += work->buffer.size - before;
	work->lines++;
	return ARY_OK;
}

/* Returns a checksum over the first lines of all merged segments that this merge does not replace.
 * Only the compaction thread creates merged segments, so the checksum stays valid until the next
 * merge. */
static uint32_t sum_others(struct work *work)
{
	struct ary_segment_table *table = &work->store->segments;
	const struct ary_merge *merge = work->merge;
	uint64_t last = newest_number(work);
	uint32_t sum = 0;
	ary_rwlock_read(&table->lock);
	for (size_t i = 0; i < table->count; i++) {
		const struct ary_segment_entry *entry = table->ordered[i];
		uint64_t number = ary_segment_number(entry->segment);
		if (entry->crc_digits != 0 && (number < merge->inputs[0]->base || number > last))
			sum = ary_crc32c_more(sum, &entry->crc_digits, sizeof(entry->crc_digits));
	}
	ary_rwlock_unlock(&table->lock);
	return sum;
}

/* Writes the output's first line, a Base or Merge record. The line carries the store's latest
 * timestamp, because the merge may drop the record that has this timestamp. */
static enum ary_status put_first_line(struct work *work, struct ary_error *err)
{
	bool is_replicated = work->store->is_replicated;
	uint64_t first = work->merge->inputs[0]->seq_first;
	const struct ary_record record = {
		.seq = is_replicated ? ary_max_u64(first - 1, 1) : first,
		.time_ms = atomic_load(&work->store->latest_ms),
		.op = work->merge->is_lowest ? ARY_OP_BASE : ARY_OP_MERGE,
		.version = ary_store_version(work->store),
		.log = newest_number(work),
		.base = work->merge->inputs[0]->base,
		.cleaned = work->merge->seq,
		.merges = work->store->segments.merges + 1,
		.others = sum_others(work),
	};
	enum ary_status status = put_control_line(work, &record, err);
	if (status == ARY_OK)
		work->digits = ary_record_crc_digits(ary_buf_view(&work->buffer));
	return status;
}

/* Finishes the archive file, and writes the Seal, the last line of the merged segment. The Seal
 * gets the time of the log's newest record, because the Seal may end up as the last line of the
 * whole log. The Seal also repeats the store's purged seq, because this merge may drop the older
 * Seal that stated it. */
static enum ary_status put_seal_line(struct work *work, struct ary_error *err)
{
	struct ary_record_archive archive;
	enum ary_status status = ary_archive_writer_seal(&work->archive, work->needed_seq,
							 work->needed_ms, &archive, err);
	if (status != ARY_OK)
		return status;
	uint64_t purged_seq = ary_max_u64(work->purged_seq, atomic_load(&work->store->purged_seq));
	struct ary_record seal = ary_segment_seal(work->output, work->lines, purged_seq);
	seal.seq = work->seal_seq;
	seal.time_ms = atomic_load(&work->store->last_ms);
	seal.needs = work->needed_seq;
	seal.archive = &archive;
	return put_control_line(work, &seal, err);
}

/* Whether RECORD is a tombstone, which hides older values of its key. */
static bool is_tombstone(const struct ary_record *record)
{
	return record->op == ARY_OP_RM || record->op == ARY_OP_EXPIRE;
}

/* Whether the new segment needs RECORD, a tombstone. */
static bool is_tombstone_needed(struct ary_store *store, const struct ary_merge *merge,
				const struct ary_record *record, uint64_t *purged_seq)
{
	struct ary_entry entry;
	/* If the key has a later value, that value hides the older ones, and watchers get it
	 * instead of the tombstone. */
	if (ary_index_get(store->index, record->key, &entry) && entry.seq > record->seq)
		return false;
	bool may_hide = !merge->is_lowest && record->seq > merge->clean_seq;
	if (may_hide || record->time_ms >= merge->retain_ms)
		return true;
	*purged_seq = record->seq;
	return false;
}

bool ary_merge_keeps(struct ary_store *store, const struct ary_merge *merge,
		     const struct ary_record *record, uint64_t *purged_seq)
{
	struct ary_entry entry;
	if (is_tombstone(record))
		return is_tombstone_needed(store, merge, record, purged_seq);
	if (record->op == ARY_OP_PART)
		return ary_parts_is_live(&store->parts, record->upload, record->part);
	if (record->op == ARY_OP_TERM)
		return record->seq >= atomic_load(&store->term_seq);
	if (record->op == ARY_OP_MEMBERS)
		return record->seq >= atomic_load(&store->members_seq);
	return record->op == ARY_OP_SET && ary_index_get(store->index, record->key, &entry) &&
	       entry.seq == record->seq;
}

static enum ary_status copy_line(void *context, const struct ary_scan_line *line,
				 struct ary_error *err)
{
	struct work *work = context;
	struct ary_compactor *compactor = work->store->compactor;
	if (ary_pacer_is_stopped(&compactor->pacer))
		return ary_fail(err, ARY_CANCELLED, "the compaction was cancelled");
	atomic_fetch_add_explicit(&compactor->scanned_bytes, line->line.size, memory_order_relaxed);
	ary_pacer_throttle(work->store, &compactor->pacer, line->line.size);
	work->seal_seq = line->record->seq;
	if (!ary_merge_keeps(work->store, work->merge, line->record, &work->purged_seq)) {
		atomic_fetch_add_explicit(&compactor->records_dropped, 1, memory_order_relaxed);
		return ary_omitted_archive(&work->omitted, &work->archive, line, err);
	}
	atomic_fetch_add_explicit(&compactor->records_kept, 1, memory_order_relaxed);
	work->lines++;
	if (line->record->op == ARY_OP_SET || line->record->op == ARY_OP_PART)
		work->live_bytes += line->line.size;
	if (is_tombstone(line->record)) {
		work->tombstone_bytes += line->line.size;
		work->removed_ms = ary_max_u64(work->removed_ms, line->record->time_ms);
	}
	/* The latest Term and Members records (Raft state) are never dropped, so count them as
	 * overhead. If they counted as stale, compactions would never end. */
	if (line->record->op == ARY_OP_TERM || line->record->op == ARY_OP_MEMBERS)
		work->overhead_bytes += line->line.size;
	return put_line(work, line->line, err);
}

/* Copies the needed records of the segment ENTRY to the output. Reading verifies all its
 * records. */
static enum ary_status copy_segment(struct work *work, struct ary_segment_entry *entry,
				    struct ary_error *err)
{
	const struct ary_scan_start all = {.seq = entry->seq_first - 1};
	enum ary_status status = ary_log_reader_read_segment(entry->segment, all, entry->lines,
							     copy_line, work, err);
	if (status == ARY_CORRUPT || (status == ARY_IO && !work->write_failed))
		work->unreadable = entry;
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(work->store, err);
	return status;
}

static enum ary_status flush_and_sync(struct work *work, struct ary_error *err)
{
	enum ary_status status = flush(work, err);
	return status == ARY_OK ? output_failure(ary_segment_sync(work->output, err), err) : status;
}

/* Writes all of the output except its Seal, and makes it durable. */
static enum ary_status write_lines(struct work *work, struct ary_error *err)
{
	enum ary_status status = put_first_line(work, err);
	for (size_t i = 0; status == ARY_OK && i < work->merge->count; i++)
		status = copy_segment(work, work->merge->inputs[i], err);
	return status == ARY_OK ? flush_and_sync(work, err) : status;
}

/* Writes the Seal record, and syncs the output. The Seal states that all bytes before it are
 * durable, so recovery cannot mistake damage there for a torn tail. */
static enum ary_status write_seal(struct work *work, struct ary_error *err)
{
	enum ary_status status = put_seal_line(work, err);
	if (status == ARY_OK)
		status = flush_and_sync(work, err);
	ary_segment_trim(work->output);
	return status;
}

/* Commit thread job: syncs the active segment. The merge may have dropped old values because writes
 * in that segment superseded them. If a power failure lost those writes, their keys would have
 * neither the old nor the new value. */
static void sync_active(struct ary_store *store, struct ary_job *job)
{
	struct work *work = job->context;
	const struct ary_merge *merge = work->merge;
	ARY_CHECK(merge->inputs[merge->count - 1] != store->committer.active);
	ARY_CHECK(merge->is_lowest == (merge->inputs[0] == store->segments.ordered[0]));
	ARY_DCHECK(merge->clean_seq <= merge->seq && merge->seq <= store->committer.seq_stored);
	work->needed_seq = store->committer.seq_stored;
	work->needed_ms = atomic_load(&store->last_ms);
	work->status = ary_append_make_durable(store, work->err);
	if (work->status == ARY_OK)
		work->status = ary_install_check_found(store, merge, work->live_bytes, work->err);
}

static void drop_output(struct work *work)
{
	char name[ARY_FILENAME_BYTES];
	ary_filename_temporary(newest_number(work), name);
	struct ary_error err;
	enum ary_status status = ary_dir_unlink(work->store->dir, name, &err);
	if (status != ARY_OK && status != ARY_NOT_FOUND)
		ary_store_report_leftover(work->store, &err);
}

/* Commits the merge: renames the output to the name of the newest input segment. */
static enum ary_status commit_output(struct work *work, struct ary_error *err)
{
	char from[ARY_FILENAME_BYTES];
	char to[ARY_FILENAME_BYTES];
	ary_filename_temporary(newest_number(work), from);
	ary_filename_segment(newest_number(work), to);
	struct ary_dir *dir = work->store->dir;
	ARY_CHECK(work->buffer.size == 0 &&
		  ary_segment_durable_bytes(work->output) == ary_segment_bytes(work->output));
	enum ary_status status = ary_dir_rename(dir, from, to, err);
	/* After these two errors the rename has changed nothing. So do not make the store
	 * read-only: a full disk needs deletes and compactions. */
	if (status == ARY_NO_SPACE || status == ARY_NO_MEMORY) {
		drop_output(work);
		return status;
	}
	if (status == ARY_OK)
		status = ary_store_sync_dir(work->store, dir, err);
	if (status == ARY_OK)
		return ARY_OK;
	/* It is unknown whether the rename is durable. The store is consistent either way, but
	 * further writes would depend on one outcome. So it becomes read-only. */
	ary_store_set_read_only(work->store, err);
	return ARY_READ_ONLY;
}

/* Returns a new segment table entry for the merged segment that WORK has written. */
static struct ary_segment_entry *make_entry(const struct work *work)
{
	struct ary_segment_entry *entry = ARY_NEW(struct ary_segment_entry);
	entry->segment = ary_segment_ref(work->output);
	entry->sealed = true;
	entry->merged = true;
	entry->is_replicated = work->store->is_replicated;
	entry->base = work->merge->inputs[0]->base;
	entry->seq_first = work->merge->inputs[0]->seq_first;
	entry->cleaned = work->merge->seq;
	entry->crc_digits = work->digits;
	entry->lines = work->lines;
	atomic_store(&entry->tombstone_bytes, work->tombstone_bytes);
	atomic_store(&entry->removed_ms, work->removed_ms);
	atomic_store(&entry->overhead_bytes, work->overhead_bytes);
	atomic_store(&entry->bytes, ary_segment_bytes(work->output));
	return entry;
}

/* ---- One merge ---- */

static enum ary_status create_output(struct work *work, struct ary_error *err)
{
	struct ary_store *store = work->store;
	uint32_t slot = ary_segment_table_new_slot(&store->segments);
	enum ary_status status =
		ary_segment_create(store->dir, newest_number(work), true, slot, &work->output, err);
	if (status == ARY_EXISTS) {
		/* A failed compaction has left its temporary file. */
		drop_output(work);
		status = ary_segment_create(store->dir, newest_number(work), true, slot,
					    &work->output, err);
	}
	return status;
}

static enum ary_status merge_segments(struct work *work, struct ary_error *err)
{
	enum ary_status status = create_output(work, err);
	if (status != ARY_OK)
		return status;
	status = write_lines(work, err);
	if (status == ARY_OK) {
		struct ary_job job = {.run = sync_active, .context = work};
		ary_commit_run_job(work->store, &job);
		status = work->status;
	}
	if (status == ARY_OK)
		status = write_seal(work, err);
	if (status != ARY_OK) {
		drop_output(work);
		return status;
	}
	status = commit_output(work, err);
	/* Publish the archive file before the new segment, so that a history query finds every
	 * dropped line. Publish it even if commit_output failed with READ_ONLY, because the new
	 * segment's rename may be durable then. */
	if (status == ARY_OK || status == ARY_READ_ONLY)
		ary_archive_writer_commit(&work->archive);
	if (status != ARY_OK)
		return status;
	work->store->segments.merges++;
	return ary_install_merged(work->store, work->merge, make_entry(work), work->purged_seq,
				  err);
}

enum ary_status ary_merge_run(struct ary_store *store, const struct ary_merge *merge,
			      struct ary_segment_entry **unreadable_out, struct ary_error *err)
{
	struct work work = {.store = store, .merge = merge, .err = err};
	enum ary_status status = ary_omitted_find(&work.omitted, store, merge, err);
	if (status == ARY_OK) {
		uint64_t bytes = ary_less_u64(merge->stale_bytes, work.omitted.bytes);
		ary_archive_writer_begin(&work.archive, store, &store->compactor->pacer,
					 merge->wants_archive, bytes);
		work.archive.created_ms_max = merge->created_ms_max;
		status = ary_claim_begin(store, merge, bytes, &work.archive, err);
	}
	bool has_claim = status == ARY_OK;
	if (has_claim)
		status = merge_segments(&work, err);
	if (work.unreadable != NULL)
		*unreadable_out = work.unreadable;
	ary_archive_writer_release(&work.archive);
	ary_omitted_release(&work.omitted);
	ary_segment_unref(work.output);
	ary_buf_release(&work.buffer);
	if (has_claim)
		ary_claim_end(store, merge, status);
	return status;
}
