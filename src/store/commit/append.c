/* SPDX-License-Identifier: MIT */
#include "store/commit/append.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/diag.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "store/commit/watermark_file.h"
#include "store/core/expiry.h"
#include "store/core/hooks.h"
#include "store/core/visibility.h"
#include "store/space/quota.h"

/* ---- Segment rotation ----
 * The next segment's file is created, and the directory synced, before the active segment is
 * sealed. So if the next segment cannot be created, writing continues in the active one. */

/* Returns the slot (the ID in the segment table) for the next segment. If the segment cannot be
 * created, its slot is kept for the next attempt. Otherwise a full disk would use up a slot for
 * each write, and old slots would recur within hours. */
static uint32_t next_slot(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	if (!committer->has_slot)
		committer->slot = ary_segment_table_new_slot(&store->segments);
	committer->has_slot = true;
	return committer->slot;
}

/* Creates the segment file with the next number, and syncs the directory. */
static enum ary_status create_segment(struct ary_store *store, struct ary_segment **out,
				      struct ary_error *err)
{
	const struct ary_segment_entry *last = ary_segment_table_last(&store->segments);
	uint64_t number = last == NULL ? 0 : ary_segment_number(last->segment) + 1;
	struct ary_segment *segment;
	enum ary_status status =
		ary_segment_create(store->dir, number, false, next_slot(store), &segment, err);
	if (status != ARY_OK)
		return status;
	store->committer.has_slot = false;
	status = ary_store_sync_dir(store, store->dir, err);
	if (status != ARY_OK) {
		ary_segment_unref(segment);
		ary_store_set_read_only(store, err);
		(void)ary_store_check_writable(store, err);
		return ARY_READ_ONLY;
	}
	*out = segment;
	return ARY_OK;
}

/* Creates the next segment, unless it exists already. Logs only the first of consecutive
 * failures. */
static enum ary_status prepare_next(struct ary_store *store, struct ary_error *err)
{
	if (store->committer.next != NULL)
		return ARY_OK;
	bool was_postponed = store->committer.rotation_postponed;
	enum ary_status status = create_segment(store, &store->committer.next, err);
	store->committer.rotation_postponed = status != ARY_OK;
	if (status == ARY_OK || was_postponed)
		return status;
	char quoted[ARY_DIAG_QUOTED_BYTES];
	ary_diag(ARY_DIAG_WARN, "rotation_postponed", "log=%" PRIu64 " error=%s",
		 ary_segment_number(store->committer.active->segment),
		 ary_diag_quote(err->text, quoted));
	return status;
}

static enum ary_status put_seal(struct ary_store *store, struct ary_append *append,
				struct ary_error *err)
{
	struct ary_record record = ary_segment_seal(NULL, append->active->lines + append->lines, 0);
	enum ary_status status = ary_append_line(store, append, &record, err);
	if (status == ARY_OK)
		append->sync = append->is_last = append->has_seal = true;
	return status;
}

/* Whether a segment of BYTES bytes has reached the size for rotation. */
static bool is_full(const struct ary_store *store, uint64_t bytes)
{
	return bytes >= ary_min_u64(store->options.rotate_bytes, ary_space_rotate_bytes(store));
}

void ary_append_rotate(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	/* Recovery refuses a store in which a segment follows one without a durable Seal. */
	ARY_CHECK(committer->next != NULL && ary_append_is_durable(store));
	committer->active->sealed = true;
	committer->active = ary_segment_table_append(&store->segments, committer->next);
	committer->next = NULL;
	committer->wants_seal = false;
}

enum ary_status ary_append_seal(struct ary_store *store, struct ary_error *err)
{
	if (store->committer.active == NULL || store->committer.active->lines == 0)
		return ARY_OK;
	enum ary_status status = prepare_next(store, err);
	if (status != ARY_OK)
		return ary_error_wrap(err, status,
				      "cannot begin a new segment to compact the active one");
	struct ary_append append;
	status = ary_append_begin(store, &append, err);
	if (status != ARY_OK)
		return status;
	status = put_seal(store, &append, err);
	if (status != ARY_OK) {
		ary_append_discard(store, &append);
		return ary_error_wrap(err, status, "cannot seal the segment");
	}
	status = ary_append_commit(store, &append, err);
	/* The group with the Seal may contain a seq jump. Advance the visible seq, because a merge
	 * of this segment must see the jump in order to record it. */
	if (status == ARY_OK)
		ary_visibility_publish(store);
	return status;
}

bool ary_append_needs_rotation(const struct ary_store *store)
{
	const struct ary_segment_entry *active = store->committer.active;
	return active != NULL &&
	       (store->committer.wants_seal || is_full(store, ary_segment_bytes(active->segment)));
}

void ary_append_seal_if_full(struct ary_store *store)
{
	struct ary_error err;
	if (!ary_append_needs_rotation(store) || !ary_raft_log_is_committed(store))
		return;
	if (ary_append_seal(store, &err) != ARY_OK && !store->committer.rotation_postponed)
		ary_diag_failure(ARY_DIAG_WARN, "rotation_failed", &err);
}

/* ---- The group ---- */

/* Adds a record to the group that stores the current durability mode. OP is ARY_OP_LOG for the
 * first record of a segment, or ARY_OP_MARK after an open or a seq jump. The group is then fsynced,
 * whatever the mode is. */
static enum ary_status put_mode(struct ary_store *store, struct ary_append *append, enum ary_op op,
				struct ary_error *err)
{
	struct ary_record record = {
		.op = op,
		.durability = ary_bytes_of(ary_durability_name(store->options.durability)),
	};
	append->sync = true;
	if (op != ARY_OP_LOG)
		return ary_append_line(store, append, &record, err);
	record.version = ary_store_version(store);
	record.log = ary_segment_number(append->active->segment);
	return store->is_replicated ? ary_raft_log_put_first_line(store, append, &record, err)
				    : ary_append_line(store, append, &record, err);
}

enum ary_status ary_append_jump_beyond(struct ary_store *store, struct ary_append *append,
				       uint64_t source_seq, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	uint64_t before = committer->seq;
	uint32_t jitter;
	if (before > source_seq + ARY_SEQ_JUMP_MIN)
		return ARY_OK;
	/* Jump by a random amount, so that two stores restored from the same backup use different
	 * seqs: a client or feed reader of one store may later connect to the other. */
	enum ary_status status = ary_random(store->options.env, &jitter, sizeof(jitter), err);
	if (status != ARY_OK)
		return status;
	/* History queries tell a restore from a crash by the size of the seq gap. So avoid the
	 * sizes that a crash leaves; see ARY_SEQ_JUMP_SLACK. */
	if ((source_seq + jitter - before + ARY_SEQ_JUMP_SLACK) % ARY_SEQ_JUMP <
	    2 * ARY_SEQ_JUMP_SLACK)
		jitter ^= (uint32_t)ARY_SEQ_JUMP_MIN;
	committer->seq = source_seq + ARY_SEQ_JUMP + jitter - 1;
	struct ary_record jump = {.op = ARY_OP_JUMP, .prev = before};
	status = store->is_replicated ? ary_append_line(store, append, &jump, err)
				      : put_mode(store, append, ARY_OP_MARK, err);
	if (status != ARY_OK)
		committer->seq = before;
	append->has_jump = status == ARY_OK && store->is_replicated;
	return status;
}

/* Adds a Mark record with `latest_ms`, the latest time that the store has used, so that this time
 * survives a restart. Usually another record has that time. None has it if the server generated a
 * time-ordered key and the clock was then set back. */
static enum ary_status put_latest_time(struct ary_store *store, struct ary_append *append,
				       struct ary_error *err)
{
	struct ary_record record = {
		.op = ARY_OP_MARK,
		.time_ms = atomic_load(&store->latest_ms),
	};
	append->latest_ms = record.time_ms;
	return ary_append_line(store, append, &record, err);
}

/* Empties `lines`, which still has the last group. Frees a buffer that a burst has enlarged, once
 * so many groups were short that the next burst will hardly notice the allocation. */
static void empty_lines(struct ary_committer *committer)
{
	struct ary_buf *lines = &committer->lines;
	bool is_short = lines->size <= ARY_APPEND_KEPT_BYTES / 4;
	committer->short_groups = is_short ? committer->short_groups + 1 : 0;
	if (lines->capacity > ARY_APPEND_KEPT_BYTES &&
	    committer->short_groups >= ARY_APPEND_SHORT_GROUPS)
		ary_buf_release(lines);
	lines->size = 0;
}

void ary_append_trim(struct ary_store *store)
{
	if (store->committer.lines.capacity > ary_memory_cap(ARY_MEMORY_COMMIT))
		ary_buf_release(&store->committer.lines);
}

enum ary_status ary_append_begin(struct ary_store *store, struct ary_append *append,
				 struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	enum ary_status status = ARY_OK;
	struct ary_segment *segment;
	if (committer->active == NULL) {
		status = create_segment(store, &segment, err);
		if (status != ARY_OK)
			return status;
		committer->active = ary_segment_table_append(&store->segments, segment);
	}
	*append = (struct ary_append){
		.active = committer->active,
		.offset = ary_segment_bytes(committer->active->segment),
		.time_ms = ary_clock_next_record_ms(store),
		.seq_before = committer->seq,
		/* The base from which a seq jump is measured. Not `committer->seq`: that also
		 * counts records that recovery truncated, which change feeds never saw. */
		.seq_last = ary_max_u64(committer->seq_stored, atomic_load(&store->visibility.seq)),
		.durability = store->options.durability,
	};
	/* No seq is used twice. In a cluster, both seqs come from the log. */
	ARY_CHECK(store->is_replicated || committer->seq >= append->seq_last);
	ARY_DCHECK(committer->seq >= append->seq_last);
	empty_lines(committer);
	if (append->offset == 0)
		status = put_mode(store, append, ARY_OP_LOG, err);
	if (status == ARY_OK && committer->mark_due)
		status = put_mode(store, append, ARY_OP_MARK, err);
	if (status == ARY_OK &&
	    atomic_load(&store->latest_ms) > ary_max_u64(committer->max_record_ms, append->time_ms))
		status = put_latest_time(store, append, err);
	if (status == ARY_OK && store->is_replicated && append->lines == 0)
		status = ary_raft_log_put_mark(store, append, err);
	if (status != ARY_OK)
		ary_append_discard(store, append);
	return status;
}

/* Adds SIZE to the group's byte count for OP: tombstones, Marks or overhead. Records of values are
 * not counted here. */
static void count_line(struct ary_append *append, enum ary_op op, uint64_t size)
{
	if (op == ARY_OP_RM || op == ARY_OP_EXPIRE)
		append->tombstone_bytes += size;
	else if (op == ARY_OP_MARK)
		append->mark_bytes += size;
	else if (op == ARY_OP_LOG || op == ARY_OP_SEAL)
		append->overhead_bytes += size;
}

enum ary_status ary_append_line(struct ary_store *store, struct ary_append *append,
				struct ary_record *record, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	bool is_local = ary_record_is_local(record->op);
	/* In a replicated store, node-local records use up no seq: they repeat the previous one. */
	bool repeats_seq = store->is_replicated && is_local && committer->seq > 0;
	/* The followers get the last `data_bytes` of the group. */
	ARY_CHECK(!repeats_seq || append->data_bytes == 0);
	record->seq = committer->seq + (repeats_seq ? 0 : 1);
	if (record->time_ms == 0)
		record->time_ms = append->time_ms;
	if (append->lines == 0) {
		record->durable_bytes = ary_segment_durable_bytes(append->active->segment);
		record->has_durable = record->durable_bytes > 0;
	}
	/* In a replicated store, a Mark record also stores the Raft commit index. */
	record->has_committed = store->is_replicated && record->op == ARY_OP_MARK;
	record->committed = record->has_committed ? committer->seq_stored : 0;
	size_t before = committer->lines.size;
	enum ary_status status = ary_record_encode(record, &committer->lines, err);
	if (status != ARY_OK)
		return status;
	count_line(append, record->op, committer->lines.size - before);
	append->data_bytes += is_local ? 0 : committer->lines.size - before;
	committer->seq = record->seq;
	if (record->seq - append->seq_last >= ARY_SEQ_JUMP_MIN)
		append->seq_jumped = record->seq;
	append->seq_last = record->seq;
	append->lines++;
	return ARY_OK;
}

void ary_append_discard(struct ary_store *store, const struct ary_append *append)
{
	store->committer.seq = append->seq_before;
	store->committer.lines.size = 0;
}

void ary_append_account(struct ary_store *store, const struct ary_append *append)
{
	struct ary_committer *committer = &store->committer;
	struct ary_segment_entry *active = append->active;
	uint64_t size = committer->lines.size;
	if (active->lines == 0) {
		active->seq_first = append->seq_before + 1;
		/* This is the segment's first line, so the previous segment is sealed and may be
		 * compacted. */
		store->callbacks.wake_compactor(store);
	}
	active->is_replicated = store->is_replicated;
	active->lines += append->lines;
	/* Raise `bytes` before the other counters, so that other threads never count too few dead
	 * bytes (segment_table.h). */
	ary_segment_table_count_written(&store->segments, active, size);
	ARY_DCHECK(atomic_load(&active->bytes) == ary_segment_bytes(active->segment));
	atomic_fetch_add(&active->tombstone_bytes, append->tombstone_bytes);
	if (append->tombstone_bytes > 0)
		atomic_store(&active->removed_ms,
			     ary_max_u64(atomic_load(&active->removed_ms), append->time_ms));
	atomic_fetch_add(&active->mark_bytes, append->mark_bytes);
	atomic_fetch_add(&active->overhead_bytes, append->overhead_bytes);
	atomic_fetch_add(&store->counters.appended_bytes, size);
	committer->seq_stored = committer->seq;
	committer->seq_jumped = ary_max_u64(committer->seq_jumped, append->seq_jumped);
	ary_clock_note_record(store, append->latest_ms);
	ary_clock_note_last(store, append->time_ms);
	atomic_store(&store->counters.seq, committer->seq);
	ary_space_note_values(store, append->data_bytes - append->tombstone_bytes);
	committer->mark_due = false;
	committer->wrote = true;
}

/* Notes that the group is written but not synced. With durability `interval`, sets the deadline of
 * the fsync. */
static void set_dirty(struct ary_store *store, const struct ary_append *append)
{
	struct ary_committer *committer = &store->committer;
	committer->dirty = true;
	if (append->durability != ARY_DURABILITY_INTERVAL || committer->sync_promised)
		return;
	committer->sync_promised = true;
	committer->sync_due_ns = ary_monotonic_ns(store->options.env) +
				 store->options.sync_interval_ms * 1000000;
}

enum ary_status ary_append_sync(struct ary_store *store, struct ary_error *err)
{
	struct ary_segment *segment = store->committer.active->segment;
	uint64_t begun_ns = ary_monotonic_ns(store->options.env);
	enum ary_status status = ary_segment_sync(segment, err);
	/* A failed fsync is never retried: the kernel may have dropped the data, and would then
	 * report success. */
	store->committer.dirty = false;
	store->committer.sync_promised = false;
	if (status != ARY_OK) {
		ary_visibility_retract(store);
		ary_store_set_read_only(store, err);
		return status;
	}
	ary_watermark_file_note(store, ary_segment_number(segment),
				ary_segment_durable_bytes(segment),
				atomic_load(&store->counters.seq));
	atomic_fetch_add(&store->counters.syncs, 1);
	ary_histogram_add(&store->counters.sync_durations,
			  ary_monotonic_ns(store->options.env) - begun_ns);
	return ARY_OK;
}

bool ary_append_is_durable(const struct ary_store *store)
{
	const struct ary_segment_entry *active = store->committer.active;
	return active == NULL ||
	       ary_segment_durable_bytes(active->segment) == ary_segment_bytes(active->segment);
}

enum ary_status ary_append_make_durable(struct ary_store *store, struct ary_error *err)
{
	enum ary_status status =
		atomic_load(&store->read_only) ? ary_store_check_writable(store, err) : ARY_OK;
	if (status == ARY_OK && store->committer.dirty)
		status = ary_append_sync(store, err);
	if (status == ARY_OK && store->is_replicated)
		status = ary_raft_log_persist_commit(store, err);
	ARY_CHECK(status != ARY_OK || ary_append_is_durable(store));
	/* Write and sync the file WATERMARK, so that later damage to the records just synced cannot
	 * be mistaken for a torn tail. */
	if (status == ARY_OK)
		ary_watermark_file_flush(store);
	return status;
}

/* The file is preallocated only after a group of at most this size. Preallocation means that each
 * byte of the file is written twice. Only for small groups does that cost less than syncing a new
 * file size. */
enum { PREALLOCATE_GROUP_BYTES_MAX = 64 * 1024 };

/* Preallocation uses at most a sixteenth of the space that is free for values. */
enum { PREALLOCATE_SPACE_DIVISOR = 16 };

/* Returns how many bytes to preallocate after the records, never beyond the size of a full
 * segment. */
static uint64_t bytes_to_preallocate(const struct ary_store *store)
{
	const struct ary_committer *committer = &store->committer;
	const struct ary_store_options *options = &store->options;
	uint64_t bytes = ary_segment_bytes(committer->active->segment);
	if (committer->lines.size > PREALLOCATE_GROUP_BYTES_MAX || bytes >= options->rotate_bytes ||
	    ary_space_free_bytes(store, ARY_SPACE_FOR_VALUES) / PREALLOCATE_SPACE_DIVISOR <
		    options->preallocate_bytes)
		return 0;
	return ary_min_u64(options->rotate_bytes - bytes, options->preallocate_bytes);
}

/* After a group is written, preallocates file space for the next groups, because an fsync is slower
 * if the file size has changed. Preallocates nothing for the first group after the store is opened,
 * since that may be the only group. After the segment's last group, trims the preallocated
 * space. */
static void set_file_end(struct ary_store *store, const struct ary_append *append)
{
	struct ary_segment *segment = append->active->segment;
	if (append->is_last)
		ary_segment_trim(segment);
	else if (store->committer.wrote && append->durability == ARY_DURABILITY_ALWAYS)
		ary_segment_preallocate(segment, (size_t)bytes_to_preallocate(store));
}

/* Values of at most this size may take the space of a ballast that they have released. */
enum { SMALL_VALUES_BYTES = 4096 };

/* Rolls back the write of LINES, which has failed with STATUS. If the ballast had the space, tries
 * once more, unless LINES are values that a quota has no space for. */
static enum ary_status recover_write(struct ary_store *store, const struct ary_append *append,
				     struct ary_bytes lines, enum ary_status status,
				     struct ary_error *err)
{
	struct ary_segment *segment = append->active->segment;
	/* On btrfs, even a truncation needs space. */
	uint64_t released_bytes = status == ARY_NO_SPACE ? ary_space_release_ballast(store) : 0;
	status = ary_segment_roll_back(segment, status, err);
	if (status != ARY_NO_SPACE)
		return status;
	ary_space_note_failure(store, lines.size, released_bytes);
	bool should_retry = atomic_load(&store->is_follower) || !ary_space_has_quota(store) ||
			    append->data_bytes - append->tombstone_bytes <= SMALL_VALUES_BYTES;
	return released_bytes > 0 && should_retry ? ary_segment_append(segment, lines, err)
						  : status;
}

static inline enum ary_status write_lines(struct ary_store *store, const struct ary_append *append,
					  struct ary_bytes lines, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	/* The locations of the group's records were computed from this segment and offset. */
	ARY_CHECK(append->active == committer->active && !append->active->sealed);
	ARY_CHECK(append->offset == ary_segment_bytes(append->active->segment));
	enum ary_status status = ary_segment_write(append->active->segment, lines, err);
	if (status != ARY_OK)
		status = recover_write(store, append, lines, status, err);
	if (status != ARY_OK) {
		/* A full disk may have room again later. Any other error may mean a failing
		 * disk. */
		if (status != ARY_NO_SPACE)
			ary_store_set_read_only(store, err);
		return status;
	}
	ary_space_note_appended(store, lines.size);
	return ARY_OK;
}

enum ary_status ary_append_write(struct ary_store *store, const struct ary_append *append,
				 struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	enum ary_status status = write_lines(store, append, ary_buf_view(&committer->lines), err);
	if (status != ARY_OK)
		return status;
	set_file_end(store, append);
	committer->times.written_ns = ary_monotonic_ns(store->options.env);
	return ARY_OK;
}

enum ary_status ary_append_write_with(struct ary_store *store, struct ary_append *append,
				      struct ary_bytes lines, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	enum ary_status status = write_lines(store, append, ary_buf_view(&committer->lines), err);
	if (status != ARY_OK)
		return status;
	committer->dirty = committer->wrote = true;
	append->offset += committer->lines.size;
	return write_lines(store, append, lines, err);
}

enum ary_status ary_append_commit(struct ary_store *store, struct ary_append *append,
				  struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	struct ary_error ignored;
	if (store->is_replicated)
		return ary_raft_log_commit_group(store, append, err);
	/* If the next segment cannot be created, or memory is out, the active one keeps growing. */
	if (!append->is_last && is_full(store, append->offset + committer->lines.size) &&
	    prepare_next(store, &ignored) == ARY_OK)
		(void)put_seal(store, append, NULL);
	enum ary_status status = ary_append_write(store, append, err);
	/* After NO_SPACE, nothing was written. Roll the store's seq back, so that a seq jump in
	 * this group is made again by the next group. */
	if (status == ARY_NO_SPACE)
		ary_append_discard(store, append);
	if (status != ARY_OK)
		return status;
	ary_append_account(store, append);
	set_dirty(store, append);
	if (append->sync || append->durability == ARY_DURABILITY_ALWAYS) {
		status = ary_append_sync(store, err);
		if (status != ARY_OK)
			return status;
		committer->times.synced_ns = ary_monotonic_ns(store->options.env);
	}
	if (append->has_seal)
		ary_append_rotate(store);
	return ARY_OK;
}

enum ary_status ary_append_close(struct ary_store *store, bool *marked_out, struct ary_error *err)
{
	bool read_only = atomic_load(&store->read_only);
	enum ary_status status = ARY_OK;
	if (store->committer.dirty)
		status = ary_append_sync(store, err);
	if (status != ARY_OK)
		return status;
	if (!store->committer.wrote || read_only)
		return ary_store_check_writable(store, err) == ARY_READ_ONLY ? ARY_READ_ONLY
									     : ARY_OK;
	struct ary_append append;
	struct ary_record record = {.op = ARY_OP_MARK, .clean = true};
	status = ary_append_begin(store, &append, err);
	if (status != ARY_OK)
		return status;
	status = ary_append_line(store, &append, &record, err);
	if (status != ARY_OK)
		return status;
	append.sync = true;
	append.is_last = true;
	status = ary_append_commit(store, &append, err);
	if (status == ARY_OK) {
		/* The group may contain a seq jump. Advance the visible seq, so that the hint file
		 * SNAPSHOT records the jump. */
		ary_visibility_publish(store);
		*marked_out = true;
	}
	/* On a full disk, the Mark record that states a clean shutdown is left out. That is no
	 * error. */
	return status == ARY_NO_SPACE ? ARY_OK : status;
}
