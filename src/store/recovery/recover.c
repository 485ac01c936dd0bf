/* SPDX-License-Identifier: MIT */
#include "store/recovery/recover.h"

#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table.h"
#include "store/commit/append.h"
#include "store/commit/watermark_file.h"
#include "store/core/visibility.h"
#include "store/datadir/log_reader.h"
#include "store/raftlog/raft_log.h"
#include "store/recovery/forecast.h"
#include "store/recovery/loader.h"
#include "store/recovery/snapshot.h"
#include "store/recovery/log_end.h"

/* The index is presized for one key per LINE_BYTES_EXPECTED bytes of log (the line of a short
 * value), up to KEYS_EXPECTED_MAX keys. It shrinks after the replay if there are fewer keys. */
enum { LINE_BYTES_EXPECTED = 160, KEYS_EXPECTED_MAX = 16 << 20 };

/* With this many bytes to read, a loader thread saves more time than it takes to start. */
static const uint64_t THREAD_BYTES_MIN = 8 << 20;

struct recovery {
	struct ary_store *store;
	struct ary_inventory inventory;
	struct ary_log_reader reader;
	struct ary_snapshot snapshot;
	struct ary_forecast forecast;
	struct ary_loader loader;   /* applies Set, Rm and Expire records to the index */
	struct ary_upload *uploads; /* list of uploads (by `due_next`), held until replay ends */
	bool unused;		    /* the last segment is empty and is left out of the table */
	uint64_t last_ms; /* this and `latest_ms` go to the store's fields after each segment */
	uint64_t latest_ms;
	uint64_t seq_last; /* seq of the last record read */
	/* Only for a replicated store: */
	uint64_t committed; /* records of this segment after this seq are uncommitted */
	bool uncommitted;   /* replay has reached the uncommitted entries */
	uint64_t commit_offset;
	uint64_t commit_seq;   /* seq of the last committed record */
	uint64_t commit_lines; /* committed records in the segment that has `commit_seq` */
	/* The segment being read. The totals below go into this entry once the segment is read. */
	struct ary_segment_entry *current;
	uint64_t live_bytes;
	uint64_t tombstone_bytes;
	uint64_t removed_ms;		    /* the latest time of a tombstone in `current` */
	struct ary_segment_report report;   /* the report of the last segment that was read */
	struct ary_segment_report previous; /* the report of the segment before that of `report` */
};

static enum ary_status fail_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the index");
}

/* ---- Callbacks of the log reader ---- */

/* Finds the Raft commit index from SEGMENT's Mark records. Releases SEGMENT on failure. */
static enum ary_status find_committed(struct recovery *recovery, struct ary_segment *segment,
				      struct ary_error *err)
{
	enum ary_status status = ary_raft_log_find_committed(segment, &recovery->committed, err);
	/* Raise the commit index to what is known to be committed: every record that a merge or the
	 * hint file relied on, and WATERMARK's seq, in case Mark records were truncated. */
	recovery->committed =
		ary_max_u64(recovery->committed, recovery->reader.validator.required_seq);
	recovery->committed = ary_max_u64(recovery->committed, recovery->snapshot.head.seq);
	recovery->committed = ary_max_u64(recovery->committed, recovery->reader.watermark.seq);
	if (status != ARY_OK)
		ary_segment_unref(segment);
	return status;
}

/* Returns segment NUMBER if loading SNAPSHOT has already put it into the table, or NULL. */
static struct ary_segment_entry *find_segment(const struct ary_segment_table *table,
					      uint64_t number)
{
	size_t i = table->count;
	while (i > 0 && ary_segment_number(table->ordered[i - 1]->segment) > number)
		i--;
	bool is_there = i > 0 && ary_segment_number(table->ordered[i - 1]->segment) == number;
	return is_there ? table->ordered[i - 1] : NULL;
}

/* Opens segment NUMBER, and adds it to the segment table. */
static enum ary_status open_segment(void *context, uint64_t number, struct ary_segment **out,
				    struct ary_error *err)
{
	struct recovery *recovery = context;
	struct ary_store *store = recovery->store;
	/* Include earlier segments that were not read because SNAPSHOT has their keys. */
	recovery->seq_last = ary_max_u64(recovery->seq_last, recovery->reader.validator.seq_last);
	recovery->current = find_segment(&store->segments, number);
	if (recovery->current == NULL) {
		enum ary_status status =
			ary_segment_open(store->dir, number,
					 ary_segment_table_new_slot(&store->segments), out, err);
		if (status != ARY_OK)
			return status;
		recovery->current = ary_segment_table_append(&store->segments, *out);
	}
	*out = ary_segment_ref(recovery->current->segment);
	recovery->committed = UINT64_MAX;
	return store->is_replicated && ary_segment_bytes(*out) > 0
		       ? find_committed(recovery, *out, err)
		       : ARY_OK;
}

static struct ary_location location_of(const struct recovery *recovery,
				       const struct ary_scan_line *line)
{
	return (struct ary_location){
		.offset = line->offset,
		.size = (uint32_t)line->line.size,
		.slot = recovery->current->slot,
	};
}

/* Passes LINE, a Set, Rm or Expire record, to the loader, which applies it to the index. */
static enum ary_status load_change(struct recovery *recovery, const struct ary_scan_line *line,
				   struct ary_error *err)
{
	const struct ary_record *record = line->record;
	bool is_set = record->op == ARY_OP_SET;
	const struct ary_entry entry = {
		.seq = record->seq,
		.location = location_of(recovery, line),
		.has_ttl = record->attributes.expires_ms != 0,
		.expiry.ms[ARY_CLOCK_STORE] = record->attributes.expires_ms,
	};
	if (is_set) {
		recovery->live_bytes += line->line.size;
	} else {
		recovery->tombstone_bytes += line->line.size;
		recovery->removed_ms = ary_max_u64(recovery->removed_ms, record->time_ms);
	}
	if (ary_loader_add(&recovery->loader, record->key, is_set ? &entry : NULL) != ARY_OK)
		return fail_memory(err);
	return ARY_OK;
}

/* Registers LINE, a validated Part or a Set that refers to parts, with its upload. Call this before
 * the Set is queued for the index, where a later record may replace it at once. */
static enum ary_status load_parts(struct recovery *recovery, const struct ary_scan_line *line,
				  struct ary_error *err)
{
	const struct ary_record *record = line->record;
	const struct ary_location location = location_of(recovery, line);
	bool is_part = record->op == ARY_OP_PART;
	struct ary_upload *upload =
		ary_parts_hold_new(recovery->store, &recovery->uploads,
				   is_part ? record->upload : record->large.upload);
	/* A Set from SNAPSHOT may own this upload. The log reader did not see that Set. */
	if (upload != NULL && !is_part && upload->large.count > 0)
		return ary_validator_fail(&recovery->reader.validator, line,
					  "the Set names the parts of another value", err);
	if (upload == NULL || (is_part && ary_parts_reserve(upload, record->part) != ARY_OK))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the parts of a value");
	if (is_part) {
		atomic_fetch_add(&recovery->current->live_bytes, line->line.size);
		(void)ary_parts_put(upload, record->upload, record->part, &location);
	} else {
		ary_parts_attach(upload, record->seq, record->key, &record->large);
	}
	return ARY_OK;
}

static void note_time(struct recovery *recovery, const struct ary_record *record)
{
	bool is_plain_mark = record->op == ARY_OP_MARK && !record->clean &&
			     record->durability.size == 0;
	if (!is_plain_mark)
		recovery->last_ms = record->time_ms;
	if (record->time_ms > recovery->latest_ms)
		recovery->latest_ms = record->time_ms;
}

/* Raises the store's purged seq (watchers below it may have missed tombstones) if RECORD is:
 * - A merged segment's Seal: to the purged seq that it states. Old versions stated none and kept no
 *   tombstones for watchers, so the Seal's own seq is used then.
 * - The line after a seq jump: to its seq. A merged segment's Seal covers the jumps inside it. */
static void note_purged_seq(struct recovery *recovery, const struct ary_record *record)
{
	const struct ary_validator *validator = &recovery->reader.validator;
	uint64_t before = recovery->seq_last;
	recovery->seq_last = record->seq;
	if (validator->merged && record->op == ARY_OP_SEAL)
		ary_visibility_raise_purged(recovery->store, record->has_purged_seq
								     ? record->purged_seq
								     : record->seq);
	else if (record->seq - before >= ARY_SEQ_JUMP_MIN &&
		 (!validator->merged || validator->lines == 1))
		ary_visibility_raise_purged(recovery->store, record->seq);
}

/* Drops the unfinished uploads with seqs from FIRST to LAST. */
static enum ary_status abort_uploads(struct recovery *recovery, uint64_t first, uint64_t last,
				     struct ary_error *err)
{
	/* Wait for the loader thread: it updates the same byte counters as the drop does. */
	if (ary_loader_drain(&recovery->loader) != ARY_OK)
		return fail_memory(err);
	ary_parts_abort_held(&recovery->uploads, first, last);
	return ARY_OK;
}

/* Replays the Raft state in RECORD: terms, jumps, membership, dropped uploads, sharding. */
static enum ary_status load_raft_record(struct recovery *recovery, const struct ary_record *record,
					struct ary_error *err)
{
	struct ary_store *store = recovery->store;
	switch (record->op) {
	case ARY_OP_LOG:
		if (record->term > 0)
			ary_raft_log_note_term(store, record->seq, record->term);
		return ARY_OK;
	case ARY_OP_TERM:
		ary_raft_log_note_term(store, record->seq, record->term);
		if (recovery->uncommitted)
			return ARY_OK;
		atomic_store(&store->term_seq, record->seq);
		/* A new term aborts the uploads before it. SNAPSHOT may have later ones. */
		return abort_uploads(recovery, 0, record->seq, err);
	case ARY_OP_DROP:
		if (recovery->uncommitted)
			return ARY_OK;
		return abort_uploads(recovery, record->upload, record->upload, err);
	case ARY_OP_JUMP:
		ary_raft_log_note_jump(store, record->prev, record->seq);
		return ARY_OK;
	case ARY_OP_PLACEMENT:
		if (!recovery->uncommitted)
			atomic_store(&store->is_sharded, true);
		return ARY_OK;
	case ARY_OP_MEMBERS:
		return ary_raft_log_load_members(store, record, !recovery->uncommitted, err);
	default:
		return ARY_OK;
	}
}

/* Whether LINE is an uncommitted Raft entry, which must not go into the index yet. */
static bool is_uncommitted(struct recovery *recovery, const struct ary_scan_line *line)
{
	const struct ary_record *record = line->record;
	if (recovery->uncommitted)
		return true;
	if (record->seq <= recovery->committed && record->batch <= recovery->committed)
		return false;
	recovery->uncommitted = true;
	recovery->commit_offset = line->offset;
	recovery->commit_seq = recovery->seq_last;
	recovery->commit_lines = recovery->reader.validator.lines - 1;
	return true;
}

static enum ary_status load_line(void *context, const struct ary_scan_line *line,
				 struct ary_error *err)
{
	struct recovery *recovery = context;
	enum ary_status status = ARY_OK;
	bool is_held_back = is_uncommitted(recovery, line);
	if (is_held_back && (line->record->op == ARY_OP_SET || line->record->op == ARY_OP_RM))
		recovery->store->recovered_uncommitted++;
	if (recovery->store->is_replicated)
		status = load_raft_record(recovery, line->record, err);
	if (status != ARY_OK || is_held_back)
		return status;
	switch (line->record->op) {
	case ARY_OP_SET:
		if (line->record->large.count > 0)
			status = load_parts(recovery, line, err);
		if (status == ARY_OK)
			status = load_change(recovery, line, err);
		break;
	case ARY_OP_RM:
	case ARY_OP_EXPIRE:
		status = load_change(recovery, line, err);
		break;
	case ARY_OP_PART:
		status = load_parts(recovery, line, err);
		break;
	case ARY_OP_LOG:
	case ARY_OP_BASE:
	case ARY_OP_MERGE:
	case ARY_OP_SEAL:
		atomic_fetch_add(&recovery->current->overhead_bytes, line->line.size);
		break;
	case ARY_OP_MARK:
		atomic_fetch_add(&recovery->current->mark_bytes, line->line.size);
		break;
	case ARY_OP_TERM:
	case ARY_OP_MEMBERS:
		/* In a merged segment, count Raft records as overhead, as the merge did. */
		if (recovery->reader.validator.merged)
			atomic_fetch_add(&recovery->current->overhead_bytes, line->line.size);
		break;
	case ARY_OP_DROP:
	case ARY_OP_PLACEMENT:
	case ARY_OP_JUMP:
	case ARY_OP_UNKNOWN:
		break;
	}
	note_time(recovery, line->record);
	note_purged_seq(recovery, line->record);
	recovery->store->recovered_records++;
	return status;
}

/* Copies the totals of a finished segment to its table entry. Fails the open if it is damaged. */
static enum ary_status end_segment(void *context, const struct ary_segment_report *report,
				   struct ary_error *err)
{
	struct recovery *recovery = context;
	const struct ary_validator *validator = &recovery->reader.validator;
	struct ary_segment_entry *entry = recovery->current;
	if (report->status != ARY_OK) {
		if (err != NULL)
			*err = report->error;
		return report->status;
	}
	recovery->unused = report->unused;
	if (report->unused)
		return ARY_OK;
	/* Wait for the loader thread: the segment table must not change while that thread works. */
	if (ary_loader_drain(&recovery->loader) != ARY_OK)
		return fail_memory(err);
	ary_clock_note_last(recovery->store, recovery->last_ms);
	ary_clock_note_record(recovery->store, recovery->latest_ms);
	recovery->previous = recovery->report;
	recovery->report = *report;
	entry->merged = validator->merged;
	entry->base = validator->base;
	entry->cleaned = validator->cleaned;
	entry->sealed = validator->sealed;
	entry->is_replicated = ary_record_version_is_replicated(validator->version);
	entry->seq_first = validator->seq_first;
	entry->lines = recovery->uncommitted ? recovery->commit_lines : validator->lines;
	atomic_store(&entry->bytes, recovery->uncommitted ? recovery->commit_offset : report->end);
	/* The loader may already have subtracted stale records of this segment. Then `live_bytes`
	 * has wrapped around below 0, and this addition corrects it. */
	atomic_fetch_add(&entry->live_bytes, recovery->live_bytes);
	atomic_fetch_add(&entry->tombstone_bytes, recovery->tombstone_bytes);
	atomic_store(&entry->removed_ms,
		     ary_max_u64(atomic_load(&entry->removed_ms), recovery->removed_ms));
	recovery->live_bytes = 0;
	recovery->tombstone_bytes = 0;
	recovery->removed_ms = 0;
	return ARY_OK;
}

/* Fills the index from SNAPSHOT, if it is usable, and from the segments that it does not list. */
static enum ary_status replay(struct recovery *recovery, struct ary_error *err)
{
	struct ary_store *store = recovery->store;
	struct ary_log_reader *reader = &recovery->reader;
	struct ary_snapshot *snapshot = &recovery->snapshot;
	struct ary_lookahead *ahead = &recovery->forecast.ahead;
	uint64_t keys = snapshot->head.keys +
			(recovery->inventory.bytes - snapshot->bytes) / LINE_BYTES_EXPECTED;
	enum ary_status status = ARY_OK;
	ary_index_bulk_begin(store->index, ary_min_u64(keys, KEYS_EXPECTED_MAX));
	ary_loader_start(&recovery->loader, store, reader->total_bytes >= THREAD_BYTES_MIN);
	ary_lookahead_init(ahead, reader, &recovery->loader, &recovery->uploads);
	if (snapshot->file != NULL)
		status = ary_snapshot_load(store, snapshot, reader, &recovery->loader,
					   &recovery->uploads, err);
	recovery->last_ms = atomic_load(&store->last_ms);
	if (status == ARY_OK)
		status = ary_log_reader_read_all(reader, err);
	uint64_t seq = recovery->uncommitted ? recovery->commit_seq : reader->validator.seq_last;
	if (status == ARY_OK)
		status = ary_lookahead_check(ahead, seq, err);
	ary_loader_stop(&recovery->loader);
	ary_segment_table_recount(&store->segments);
	ary_log_reader_release(reader);
	ary_forecast_check(&recovery->forecast, reader->total_bytes, reader->total_bytes);
	if (status == ARY_OK && ary_index_bulk_end(store->index) != ARY_OK)
		return fail_memory(err);
	return status == ARY_OK ? ary_parts_finalize_held(store, &recovery->uploads, err) : status;
}

/* ---- After the replay ---- */

static enum ary_status repair_tail(struct recovery *recovery, struct ary_error *err)
{
	const struct ary_log_end end = {
		.last = &recovery->report,
		.previous = &recovery->previous,
		.watermark = recovery->reader.watermark,
		.committed_seq = recovery->uncommitted ? recovery->commit_seq : UINT64_MAX,
	};
	return ary_log_end_repair(recovery->store, &end, err);
}

/* Sets the next seq of a replicated store. The nodes share their seqs, so a crash causes no seq
 * jump. */
static void resume_replicated(struct recovery *recovery)
{
	struct ary_store *store = recovery->store;
	struct ary_committer *committer = &store->committer;
	const struct ary_validator *validator = &recovery->reader.validator;
	committer->seq = validator->seq_last;
	committer->seq_stored = recovery->uncommitted ? recovery->commit_seq : validator->seq_last;
	ary_raft_log_resume(store, recovery->uploads);
	committer->mark_due = !validator->strict;
	store->recovered_clean = validator->clean;
	store->recovered_strict = true;
	atomic_store(&store->counters.seq, committer->seq_stored);
	ary_visibility_publish(store);
}

/* Decides the store's next seq, and whether the first group must begin with a Mark record. */
static void resume_seq(struct recovery *recovery)
{
	struct ary_store *store = recovery->store;
	struct ary_committer *committer = &store->committer;
	const struct ary_validator *validator = &recovery->reader.validator;
	if (store->is_replicated) {
		resume_replicated(recovery);
		return;
	}
	bool fresh = store->segments.count == 0;
	bool strict = store->options.durability == ARY_DURABILITY_ALWAYS;
	bool has_lost = !fresh && !validator->clean && !validator->strict;
	/* The last seq, as change feeds report it. The lines of a torn tail do not count, so the
	 * next start reports the same seq if nothing is written until then. The purged seq counts,
	 * because a merged segment may record a seq jump that no line shows. */
	uint64_t announced = ary_max_u64(validator->seq_last + (has_lost ? ARY_SEQ_JUMP : 0),
					 atomic_load(&store->purged_seq));
	bool jump = announced > validator->seq_last;
	committer->seq = ary_max_u64(recovery->reader.seq, announced);
	committer->seq_stored = validator->seq_last;
	store->recovered_clean = validator->clean;
	store->recovered_strict = validator->strict;
	committer->mark_due = jump || (!fresh && !(strict && validator->strict));
	atomic_store(&store->counters.seq, recovery->reader.seq);
	ary_visibility_publish(store);
	if (jump)
		ary_visibility_jump(store, announced);
}

/* Copies the merged segments' fingerprints to the segment table; the next merge hashes them. */
static void note_merges(struct recovery *recovery)
{
	struct ary_store *store = recovery->store;
	const struct ary_inventory *inventory = &recovery->inventory;
	size_t last = ary_inventory_last_merge(inventory);
	for (size_t i = 0; i < store->segments.count; i++)
		store->segments.ordered[i]->crc_digits = inventory->merges[i].crc_digits;
	if (last < inventory->segment_count)
		store->segments.merges = inventory->merges[last].merges;
}

/* Syncs the directory, and then removes the files that are not in use. */
static enum ary_status remove_files(struct recovery *recovery, struct ary_error *err)
{
	struct ary_store *store = recovery->store;
	struct ary_inventory *inventory = &recovery->inventory;
	enum ary_status status = ARY_OK;
	/* Remove an unusable SNAPSHOT now: after more appends it might wrongly match the log. */
	if (recovery->snapshot.file == NULL)
		status = ary_snapshot_remove(store, err);
	(void)ary_dir_unlink_if_there(store->dir, ARY_FILENAME_SNAPSHOT_TEMPORARY, NULL);
	(void)ary_dir_unlink_if_there(store->root, ARY_FILENAME_CHECKPOINT, NULL);
	/* A killed process may have left a directory entry unsynced. Sync the directory before
	 * writing to a new segment, and before removing segments that a merge replaced. */
	if (status == ARY_OK && inventory->segment_count > 0)
		status = ary_store_sync_dir(store, store->dir, err);
	if (recovery->unused)
		inventory->obsolete[inventory->obsolete_count++] =
			inventory->segments[--inventory->segment_count];
	if (status == ARY_OK)
		status = ary_inventory_remove_unused(store->dir, inventory, err);
	if (status == ARY_OK && inventory->temporary_count + inventory->obsolete_count > 0)
		status = ary_store_sync_dir(store, store->dir, err);
	return status;
}

static enum ary_status recover(struct recovery *recovery, struct ary_error *err)
{
	struct ary_store *store = recovery->store;
	struct ary_log_reader *reader = &recovery->reader;
	const struct ary_inventory *inventory = &recovery->inventory;
	ary_snapshot_open(store, inventory, &recovery->snapshot);
	reader->known_seqs = recovery->snapshot.seqs;
	reader->total_bytes = inventory->bytes - recovery->snapshot.bytes +
			      recovery->snapshot.head.keys_bytes;
	enum ary_status status = replay(recovery, err);
	if (status != ARY_OK)
		return status;
	note_merges(recovery);
	if (reader->watermark.durable_bytes == 0 && inventory->segment_count > 0)
		ary_diag(ARY_DIAG_INFO, "no_watermark", "log=%" PRIu64,
			 inventory->segments[inventory->segment_count - 1]);
	/* replay() has checked the log against WATERMARK. Only now may the log be truncated, so
	 * that WATERMARK never claims that truncated bytes are durable. */
	ary_watermark_file_start(store, &reader->watermark);
	store->recovered_unsynced_bytes =
		ary_less_u64(recovery->report.end, recovery->report.durable_bytes);
	if (!store->opened_read_only)
		status = remove_files(recovery, err);
	if (status == ARY_OK && !store->opened_read_only)
		status = repair_tail(recovery, err);
	if (status != ARY_OK)
		return status;
	resume_seq(recovery);
	ary_archive_table_find_root(store, inventory);
	if (inventory->foreign_count > 0)
		ary_diag(ARY_DIAG_WARN, "foreign_files",
			 "count=%zu hint=\"files that do not belong to the store are ignored\"",
			 inventory->foreign_count);
	return ARY_OK;
}

/* A replicated store may be opened for writing only with a replicator. */
static enum ary_status check_replicated(struct ary_store *store, struct ary_error *err)
{
	if (!store->is_replicated)
		return ARY_OK;
	if (store->options.replicator != NULL || store->opened_read_only)
		return ARY_OK;
	return ary_fail(err, ARY_READ_ONLY,
			"%s belongs to a cluster; use --server URL, or start it with serve --peers",
			store->options.path);
}

enum ary_status ary_recover(struct ary_store *store, struct ary_error *err)
{
	struct recovery recovery = {.store = store};
	enum ary_status status = ary_inventory_load(store->dir, &recovery.inventory, err);
	if (status != ARY_OK)
		return status;
	recovery.reader = (struct ary_log_reader){
		.env = store->options.env,
		.root = store->root,
		.inventory = &recovery.inventory,
		.open = open_segment,
		.on_record = load_line,
		.on_report = end_segment,
		.context = &recovery,
		.progress = ary_forecast_progress,
		.progress_context = &recovery.forecast,
	};
	store->is_replicated = recovery.inventory.is_replicated;
	store->is_sharded = recovery.inventory.is_sharded;
	status = check_replicated(store, err);
	if (status == ARY_OK)
		status = recover(&recovery, err);
	ary_snapshot_close(&recovery.snapshot);
	ary_inventory_release(&recovery.inventory);
	return status;
}
