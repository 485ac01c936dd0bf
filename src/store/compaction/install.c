/* SPDX-License-Identifier: MIT */
#include "store/compaction/install.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "log/filename.h"
#include "log/record.h"
#include "store/commit/commit.h"
#include "store/compaction/compactor_private.h"
#include "store/core/visibility.h"
#include "store/datadir/log_reader.h"
#include "store/space/retired.h"

/* After a merge, jobs on the commit thread point the index to the new locations. One job handles
 * this many records, or fewer with long keys. The commit thread does nothing else meanwhile. */
enum { MOVE_LINES = 512, MOVE_KEY_BYTES = 128 * 1024 };

/* The new location of one record. The key of a Set is in `keys` of struct move. */
struct moved {
	uint64_t seq;
	uint64_t upload; /* upload of a Part; 0: the record is a Set */
	uint64_t part;
	size_t key_offset;
	size_t key_size;
	struct ary_location location;
};

/* Up to MOVE_LINES records whose index entries must be pointed at the merged segment. One job on
 * the commit thread updates all of them. */
struct move {
	struct ary_store *store;
	const struct ary_merge *merge;
	uint64_t purged_seq;
	enum ary_status status; /* of the job `replace` */
	struct ary_error *err;
	struct ary_segment_entry *entry; /* the merged segment that the records have moved to */
	struct moved moved[MOVE_LINES];
	size_t count;
	struct ary_buf keys;
};

enum ary_status ary_install_check_found(struct ary_store *store, const struct ary_merge *merge,
					uint64_t found_bytes, struct ary_error *err)
{
	uint64_t live_bytes = 0;
	for (size_t i = 0; i < merge->count; i++)
		live_bytes += atomic_load(&merge->inputs[i]->live_bytes);
	if (live_bytes <= found_bytes)
		return ARY_OK;
	store->callbacks.give_up_snapshot(store);
	return ary_fail(err, ARY_CORRUPT,
			"the segments lack values that the index has; restart to rebuild it");
}

/* Commit thread job: makes the new segment available to readers, so that index entries may point to
 * it. Raises the purged seq first, so that change feeds know which tombstones the segment lacks. */
static void publish_slot(struct ary_store *store, struct ary_job *job)
{
	const struct move *move = job->context;
	ary_visibility_raise_purged(store, move->purged_seq);
	ary_segment_table_stage(&store->segments, move->entry);
}

/* Commit thread job: points the index to the new locations of the records in `move->moved`. Skips
 * records that were overwritten or deleted meanwhile. */
static void relocate(struct ary_store *store, struct ary_job *job)
{
	struct move *move = job->context;
	for (size_t i = 0; i < move->count; i++) {
		const struct moved *moved = &move->moved[i];
		const struct ary_bytes key = {move->keys.data + moved->key_offset, moved->key_size};
		bool is_live = moved->upload > 0 ? ary_parts_relocate(&store->parts, moved->upload,
								      moved->part, &moved->location)
						 : ary_index_relocate(store->index, key, moved->seq,
								      &moved->location);
		if (is_live)
			atomic_fetch_add(&move->entry->live_bytes, moved->location.size);
	}
	move->count = 0;
	move->keys.size = 0;
}

/* Runs on the commit thread: replaces the merge's input segments by the new segment in the segment
 * table, unless an index entry still points to an input segment. */
static void replace(struct ary_store *store, struct ary_job *job)
{
	struct move *move = job->context;
	const struct ary_merge *merge = move->merge;
	uint64_t moved_bytes = atomic_load(&move->entry->live_bytes) +
			       atomic_load(&store->segments.staged_stale_bytes);
	move->status = ary_install_check_found(store, merge, moved_bytes, move->err);
	if (move->status == ARY_OK)
		ary_segment_table_replace(&store->segments, merge->inputs[0], merge->count,
					  move->entry);
}

static void run_job(struct move *move, void (*run)(struct ary_store *, struct ary_job *))
{
	struct ary_job job = {.run = run, .context = move};
	ary_commit_run_job(move->store, &job);
}

static enum ary_status move_line(void *context, const struct ary_scan_line *line,
				 struct ary_error *err)
{
	struct move *move = context;
	struct ary_store *store = move->store;
	const struct ary_record *record = line->record;
	ary_pacer_throttle(store, &store->compactor->pacer, line->line.size);
	if (record->op != ARY_OP_SET && record->op != ARY_OP_PART)
		return ARY_OK;
	move->moved[move->count] = (struct moved){
		.seq = record->seq,
		.upload = record->upload,
		.part = record->part,
		.key_offset = move->keys.size,
		.key_size = record->key.size,
		.location = {.offset = line->offset,
			     .size = (uint32_t)line->line.size,
			     .slot = move->entry->slot},
	};
	if (!ary_buf_append(&move->keys, record->key))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to apply a compaction to the index");
	if (++move->count == MOVE_LINES || move->keys.size >= MOVE_KEY_BYTES)
		run_job(move, relocate);
	return ARY_OK;
}

/* Points the index to the records in the merged segment, which is read again for that. Then
 * replaces the input segments by the merged one. If this fails, all these segments stay open. Index
 * entries may then point to an input or to the merged segment, and both have the right records. */
static enum ary_status move_index(struct move *move)
{
	const struct ary_segment_entry *entry = move->entry;
	const struct ary_scan_start all = {.seq = entry->seq_first - 1};
	run_job(move, publish_slot);
	enum ary_status status = ary_log_reader_read_segment(entry->segment, all, entry->lines,
							     move_line, move, move->err);
	if (status == ARY_OK) {
		run_job(move, relocate);
		run_job(move, replace);
		status = move->status;
	}
	ary_buf_release(&move->keys);
	return status;
}

/* Removes the files of the COUNT obsolete segments in MERGED. If this fails, the files only take
 * space until the next open removes them. */
static void remove_files(struct ary_store *store, struct ary_segment *const *merged, size_t count)
{
	struct ary_error err;
	for (size_t i = 0; i < count; i++) {
		char name[ARY_FILENAME_BYTES];
		ary_filename_segment(ary_segment_number(merged[i]), name);
		if (ary_dir_unlink(store->dir, name, &err) != ARY_OK)
			ary_store_report_leftover(store, &err);
	}
	if (ary_store_sync_dir(store, store->dir, &err) != ARY_OK)
		ary_store_set_read_only(store, &err);
}

enum ary_status ary_install_merged(struct ary_store *store, const struct ary_merge *merge,
				   struct ary_segment_entry *entry, uint64_t purged_seq,
				   struct ary_error *err)
{
	struct move move = {
		.store = store,
		.merge = merge,
		.purged_seq = purged_seq,
		.err = err,
		.entry = entry,
	};
	size_t count = merge->count;
	struct ary_segment **merged = ary_alloc(count * sizeof(*merged));
	/* These references keep the closing of the inputs off the commit thread. */
	for (size_t i = 0; i < count; i++)
		merged[i] = ary_segment_ref(merge->inputs[i]->segment);
	enum ary_status status = move_index(&move);
	/* Remove the files of all inputs except the newest, whose file name the output has
	 * taken. */
	if (status == ARY_OK)
		remove_files(store, merged, count - 1);
	else
		store->segments.broken = true;
	for (size_t i = 0; i < count; i++)
		ary_retired_add(store, merged[i]);
	atomic_store(&store->segments.replaced_bytes, 0);
	free(merged);
	return status;
}
