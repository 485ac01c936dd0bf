/* SPDX-License-Identifier: MIT */
/* Applies newly committed Raft entries to the index, by reading them back from the log as recovery
 * does. This is the path of entries that this node received as a follower, or that it wrote as the
 * leader but did not see committed in time. */
#include <inttypes.h>

#include "base/check.h"
#include "base/number.h"
#include "change/restoring.h"
#include "log/filename.h"
#include "log/scan.h"
#include "store/commit/key_memory.h"
#include "store/core/apply.h"
#include "store/core/visibility.h"
#include "store/datadir/validate.h"
#include "store/placement/write_guard.h"
#include "store/raftlog/raft_log_private.h"
#include "store/space/space.h"
#include "store/timeline/timeline.h"

/* ---- Measuring the newly committed entries ---- */

/* The range of records that are committed but not yet applied, up to the commit index `seq`. Also
 * sums up what these records add to the statistics of their segment. */
struct extent {
	uint64_t seq;
	uint64_t end; /* the offset after the last record */
	uint64_t seq_last;
	uint64_t seq_first; /* the segment's first seq, if these records begin the segment; or 0 */
	uint64_t lines;
	uint64_t tombstone_bytes;
	uint64_t removed_ms;
	uint64_t mark_bytes;
	uint64_t overhead_bytes;
	uint64_t first_change_ms; /* the time of the first Set, Rm or Expire; 0: there is none */
	uint64_t last_ms;
	bool has_batch;
};

static enum ary_status measure_line(void *context, const struct ary_scan_line *line,
				    struct ary_error *err)
{
	struct extent *extent = context;
	const struct ary_record *record = line->record;
	uint64_t size = line->line.size;
	/* Stop at the first uncommitted record. A batch is applied only if all of it is
	 * committed. */
	if (record->seq > extent->seq || record->batch > extent->seq)
		return ary_fail(err, ARY_CANCELLED, "not committed yet");
	if (record->op == ARY_OP_LOG)
		extent->seq_first = ary_validator_seq_first(record);
	if (record->op == ARY_OP_MARK)
		extent->mark_bytes += size;
	else if (ary_record_is_local(record->op))
		extent->overhead_bytes += size;
	else
		extent->last_ms = record->time_ms;
	if (record->op == ARY_OP_RM || record->op == ARY_OP_EXPIRE) {
		extent->tombstone_bytes += size;
		extent->removed_ms = ary_max_u64(extent->removed_ms, record->time_ms);
	}
	if (extent->first_change_ms == 0 && record->key.size > 0)
		extent->first_change_ms = record->time_ms;
	extent->has_batch = extent->has_batch || record->batch > 0;
	extent->seq_last = record->seq;
	extent->end = line->offset + size;
	extent->lines++;
	return ARY_OK;
}

/* Calls VISIT for each record of the active segment that is not yet applied, up to the file offset
 * END. BEFORE is the seq of the last applied record. */
static enum ary_status scan_unapplied(struct ary_store *store, uint64_t before, uint64_t end,
				      ary_scan_visit visit, void *context, struct ary_error *err)
{
	struct ary_segment *segment = store->committer.active->segment;
	const struct ary_scan_start range = {.offset = store->committer.raft_log->offset,
					     .seq = before,
					     .end = end};
	char name[ARY_FILENAME_BYTES];
	struct ary_scan_report report;
	ary_filename_segment(ary_segment_number(segment), name);
	enum ary_status status =
		ary_scan(ary_segment_file(segment), name, range, visit, context, &report, err);
	if (status == ARY_OK && report.torn)
		return ary_fail(err, ARY_CORRUPT,
				"%s: damaged at offset %" PRIu64 ", after seq %" PRIu64, name,
				report.end, report.seq_last);
	return status;
}

/* Adds EXTENT to the statistics of the active segment and the store. Raises `bytes` before the
 * other counters, as store/core/segment_table.h requires. */
static void account(struct ary_store *store, const struct extent *extent)
{
	struct ary_committer *committer = &store->committer;
	struct ary_segment_entry *active = committer->active;
	if (extent->seq_first > 0) {
		active->seq_first = extent->seq_first;
		/* These records begin the active segment. So the previous segment is sealed now,
		 * and may be compacted. */
		store->callbacks.wake_compactor(store);
	}
	active->is_replicated = true;
	active->lines += extent->lines;
	ary_segment_table_count_written(&store->segments, active,
					extent->end - committer->raft_log->offset);
	atomic_fetch_add(&active->tombstone_bytes, extent->tombstone_bytes);
	atomic_store(&active->removed_ms,
		     ary_max_u64(atomic_load(&active->removed_ms), extent->removed_ms));
	atomic_fetch_add(&active->mark_bytes, extent->mark_bytes);
	atomic_fetch_add(&active->overhead_bytes, extent->overhead_bytes);
	if (extent->last_ms > 0)
		ary_clock_note_last(store, extent->last_ms);
	committer->seq_stored = extent->seq_last;
	atomic_store(&store->counters.seq, extent->seq_last);
}

/* ---- Uploads ---- */

/* Removes UPLOAD from the list of unfinished uploads. Returns false if it is not in the list. */
static bool unlink_upload(struct ary_raft_log *raft_log, const struct ary_upload *upload)
{
	struct ary_upload **at = &raft_log->uploads;
	while (*at != NULL && *at != upload)
		at = &(*at)->due_next;
	if (*at == NULL)
		return false;
	*at = upload->due_next;
	return true;
}

static void release_upload(struct ary_store *store, struct ary_upload *upload)
{
	if (upload != NULL && unlink_upload(store->committer.raft_log, upload))
		ary_parts_unref_now(upload);
}

void ary_raft_log_keep_upload(struct ary_store *store, struct ary_upload *upload)
{
	struct ary_raft_log *raft_log = store->committer.raft_log;
	const struct ary_upload *held = raft_log->uploads;
	upload->stored.is_uncertain = upload->accepted.is_uncertain = true;
	while (held != NULL && held != upload)
		held = held->due_next;
	/* There is nothing to do if UPLOAD is already in the list, or has no stored part yet. In
	 * the second case, applying its first Part record will create a new upload. */
	if (held != NULL || upload->by_upload.number == 0)
		return;
	ary_parts_ref(upload);
	upload->due_next = raft_log->uploads;
	raft_log->uploads = upload;
}

static void release_all_uploads(struct ary_store *store)
{
	while (store->committer.raft_log->uploads != NULL)
		release_upload(store, store->committer.raft_log->uploads);
}

/* Releases all unfinished uploads on the leader. A leader gets here only after the commit of a
 * group has timed out. The clients of that group's uploads got an error, so no Set will refer to
 * these uploads. Drop records in the next group tell the followers. */
static void abandon_uploads(struct ary_store *store)
{
	struct ary_raft_log *raft_log = store->committer.raft_log;
	struct ary_upload *upload;
	while ((upload = raft_log->uploads) != NULL) {
		raft_log->uploads = upload->due_next;
		ary_parts_unref(upload);
	}
}

static enum ary_status apply_part(struct ary_store *store, const struct ary_record *record,
				  const struct ary_location *location)
{
	struct ary_raft_log *raft_log = store->committer.raft_log;
	struct ary_upload *upload = ary_parts_find(&store->parts, record->upload);
	if (upload == NULL) {
		upload = ary_parts_new(store, record->upload);
		if (upload == NULL)
			return ARY_NO_MEMORY;
		upload->due_next = raft_log->uploads;
		raft_log->uploads = upload;
	}
	if (ary_parts_reserve(upload, record->part) != ARY_OK)
		return ARY_NO_MEMORY;
	ary_segment_table_count_live(&store->segments, store->committer.active, location->size);
	return ary_parts_put(upload, record->upload, record->part, location) ? ARY_OK : ARY_CORRUPT;
}

/* ---- Applying each kind of record ---- */

static enum ary_status apply_set(struct ary_store *store, const struct ary_record *record,
				 const struct ary_location *location)
{
	struct ary_upload *upload = NULL;
	struct ary_index_put put = {
		.key = record->key,
		.hash = ary_index_hash(store->index, record->key),
		.entry = {.seq = record->seq,
			  .location = *location,
			  .has_ttl = record->attributes.expires_ms != 0,
			  .expiry = ary_clock_expiry(store, record->attributes.expires_ms,
						     record->time_ms)},
	};
	if (record->large.count > 0) {
		upload = ary_parts_find(&store->parts, record->large.upload);
		if (upload == NULL || upload->large.count > 0)
			return ARY_CORRUPT;
		ary_parts_attach(upload, record->seq, record->key, &record->large);
	}
	ary_segment_table_count_live(&store->segments, store->committer.active, location->size);
	atomic_fetch_add(&store->counters.sets, 1);
	enum ary_status status = ary_apply_put_keys(store, &put, 1);
	release_upload(store, upload);
	return status;
}

static enum ary_status apply_record(struct ary_store *store, const struct ary_record *record,
				    const struct ary_location *location, struct ary_error *err)
{
	struct ary_raft_log *raft_log = store->committer.raft_log;
	switch (record->op) {
	case ARY_OP_SET:
		ary_space_note_values(store, location->size);
		return apply_set(store, record, location);
	case ARY_OP_RM:
		atomic_fetch_add(&store->counters.removes, 1);
		ary_apply_remove_key(store, record->key);
		return ARY_OK;
	case ARY_OP_EXPIRE:
		atomic_fetch_add(&store->counters.expired, 1);
		ary_apply_remove_key(store, record->key);
		return ARY_OK;
	case ARY_OP_PART:
		ary_space_note_values(store, location->size);
		return apply_part(store, record, location);
	case ARY_OP_TERM:
		atomic_store(&store->term_seq, record->seq);
		ary_timeline_apply(store, record);
		release_all_uploads(store);
		return ARY_OK;
	case ARY_OP_MEMBERS:
		atomic_store(&store->members_seq, record->seq);
		ary_timeline_apply(store, record);
		return ary_members_read(record->members, &raft_log->members, err);
	case ARY_OP_DROP:
		release_upload(store, ary_parts_find(&store->parts, record->upload));
		return ARY_OK;
	case ARY_OP_JUMP:
		store->committer.seq_jumped = record->seq;
		return ARY_OK;
	case ARY_OP_PLACEMENT:
		return ary_placements_enable(store, err);
	case ARY_OP_LOG:
	case ARY_OP_BASE:
	case ARY_OP_MERGE:
	case ARY_OP_SEAL:
	case ARY_OP_MARK:
		return ARY_OK;
	case ARY_OP_UNKNOWN:
		break;
	}
	return ARY_UNSUPPORTED;
}

static enum ary_status apply_line(void *context, const struct ary_scan_line *line,
				  struct ary_error *err)
{
	struct ary_store *store = context;
	const struct ary_location location = {
		.offset = line->offset,
		.size = (uint32_t)line->line.size,
		.slot = store->committer.active->slot,
	};
	if (line->record->op == ARY_OP_SET && ary_restoring_is_key(line->record->key))
		atomic_store(&store->is_restoring, ary_restoring_line_names_backup(line->line));
	enum ary_status status = ary_placements_apply_line(store, line, err);
	if (status == ARY_OK)
		status = apply_record(store, line->record, &location, err);
	if (status == ARY_OK)
		return ARY_OK;
	return ary_fail(err, status, "seq %" PRIu64 " cannot be applied: %s", line->record->seq,
			ary_status_text(status));
}

/* A node that catches up learns of values that died long ago. Tells the periodic compaction, if the
 * change at TIME_MS is applied late. */
static void note_lag(struct ary_store *store, uint64_t time_ms)
{
	enum { LAG_MS_MIN = 3600000 };
	if (store->options.history_max_ms == 0 || time_ms == 0)
		return;
	uint64_t lag_ms = ary_less_u64(ary_clock_now_ms(store), time_ms);
	uint64_t own_ms = ary_less_u64(ary_wall_ms(store->options.env), lag_ms);
	uint64_t none = 0;
	if (lag_ms >= LAG_MS_MIN)
		atomic_compare_exchange_strong(&store->late_change_ms, &none, own_ms);
}

/* Applies the records of EXTENT to the index, and publishes them to change feeds. */
static enum ary_status apply(struct ary_store *store, const struct extent *extent,
			     struct ary_error *err)
{
	uint64_t before = store->committer.seq_stored;
	account(store, extent);
	ary_visibility_announce(store);
	if (extent->has_batch)
		ary_apply_begin_batch(store);
	enum ary_status status = scan_unapplied(store, before, extent->end, apply_line, store, err);
	if (extent->has_batch)
		ary_apply_end_batch(store);
	store->committer.raft_log->offset = extent->end;
	note_lag(store, extent->first_change_ms);
	ary_placements_mark_changed(store);
	ary_visibility_publish(store);
	ary_key_memory_update(store);
	return status;
}

enum ary_status ary_raft_log_commit(struct ary_store *store, uint64_t seq, struct ary_error *err)
{
	const struct ary_committer *committer = &store->committer;
	struct extent extent = {.seq = seq};
	if (ary_raft_log_is_committed(store))
		return ARY_OK;
	uint64_t bytes = ary_segment_bytes(committer->active->segment);
	enum ary_status status =
		scan_unapplied(store, committer->seq_stored, bytes, measure_line, &extent, err);
	if (status == ARY_CANCELLED)
		status = ARY_OK;
	if (status == ARY_OK && extent.lines > 0)
		status = apply(store, &extent, err);
	if (status != ARY_OK) {
		ary_store_set_read_only(store, err);
		return status;
	}
	ARY_DCHECK(committer->seq_stored <= committer->seq);
	ARY_DCHECK(!ary_raft_log_is_committed(store) || committer->seq_stored == committer->seq);
	if (!atomic_load(&store->is_follower) && ary_raft_log_is_committed(store))
		abandon_uploads(store);
	store->callbacks.consider_compaction(store);
	return ARY_OK;
}
