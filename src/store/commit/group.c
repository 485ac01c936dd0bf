/* SPDX-License-Identifier: MIT */
#include "store/commit/group.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "store/commit/append.h"
#include "store/commit/disk_check.h"
#include "store/commit/expire.h"
#include "store/commit/key_memory.h"
#include "store/commit/pending_private.h"
#include "store/commit/precondition.h"
#include "store/commit/seq_jump.h"
#include "store/core/apply.h"
#include "store/core/hooks.h"
#include "store/core/visibility.h"
#include "store/space/admission.h"

/* ---- Invariants of a group ---- */

/* Whether the location of PENDING is exactly the line with its seq in the group APPEND. */
static bool has_line(const struct ary_store *store, const struct ary_append *append,
		     const struct ary_pending *pending)
{
	const struct ary_bytes lines = ary_buf_view(&store->committer.lines);
	const struct ary_location *location = &pending->location;
	uint64_t at = location->offset - append->offset;
	char start[32];
	if (location->slot != append->active->slot || at >= lines.size ||
	    location->size > lines.size - at)
		return false;
	const struct ary_bytes line = {lines.data + at, location->size};
	(void)snprintf(start, sizeof(start), "{\"seq\":%" PRIu64 ",", pending->seq);
	return ary_bytes_start_with(line, ary_bytes_of(start)) &&
	       memchr(line.data, '\n', line.size) == line.data + line.size - 1;
}

static bool has_all_lines(const struct ary_store *store, const struct ary_append *append)
{
	const struct ary_group *group = store->committer.group;
	size_t i = 0;
	while (i < group->count && has_line(store, append, &group->pending[i]))
		i++;
	return i == group->count;
}

/* Whether the first and the last pending write have seqs of the group APPEND. */
static bool has_own_seqs(const struct ary_group *group, const struct ary_append *append)
{
	return group->count == 0 || (group->pending[0].seq > append->seq_before &&
				     group->pending[group->count - 1].seq <= append->seq_last);
}

/* Whether the written group APPEND is as durable as it must be before a reader sees it. */
static bool is_committed(const struct ary_store *store, const struct ary_append *append)
{
	bool needs_sync = append->durability == ARY_DURABILITY_ALWAYS || store->is_replicated;
	return !needs_sync || ary_segment_durable_bytes(append->active->segment) > append->offset;
}

/* ---- Applying the group to the index ---- */

/* Collects the index updates of Set writes, so that one ary_index_put_many applies them. */
struct sets {
	struct ary_index_put puts[ARY_INDEX_PUTS_MAX];
	size_t count;
};

static void flush(struct ary_store *store, struct ary_segment_entry *active, struct sets *sets)
{
	uint64_t bytes = 0;
	for (size_t i = 0; i < sets->count; i++)
		bytes += sets->puts[i].entry.location.size;
	/* Add all Sets to `live_bytes` before they go into the index. Updating the index subtracts
	 * the values that are replaced, and one of these Sets may replace another. */
	ary_segment_table_count_live(&store->segments, active, bytes);
	atomic_fetch_add(&store->counters.sets, sets->count);
	/* This cannot fail: the index memory was reserved when the writes were accepted. */
	ARY_CHECK(ary_apply_put_keys(store, sets->puts, sets->count) == ARY_OK);
	for (size_t i = 0; i < sets->count; i++)
		ARY_DCHECK(!sets->puts[i].had || sets->puts[i].old.seq < sets->puts[i].entry.seq);
	sets->count = 0;
}

static void add_set(struct sets *sets, const struct ary_pending *pending)
{
	sets->puts[sets->count++] = (struct ary_index_put){
		.key = pending->write->key,
		.hash = pending->write->key_hash,
		.entry = {.seq = pending->seq,
			  .location = pending->location,
			  .has_ttl = pending->expiry.ms[ARY_CLOCK_STORE] != 0,
			  .expiry = pending->expiry},
	};
}

/* Applies the write PENDING, whose record is in the segment ACTIVE, to the index. A Set is first
 * buffered in SETS, so that `flush` can put several Sets into the index at once. */
static void apply_write(struct ary_store *store, struct ary_segment_entry *active,
			struct sets *sets, const struct ary_pending *pending)
{
	struct ary_write *write = pending->write;
	bool is_set = write->op == ARY_WRITE_SET;
	write->seq = pending->seq;
	write->replaced = pending->replaced;
	write->attributes.expires_ms = pending->expiry.ms[ARY_CLOCK_STORE];
	if (!is_set || sets->count == ARY_INDEX_PUTS_MAX)
		flush(store, active, sets);
	if (write->op == ARY_WRITE_PART)
		ary_segment_table_count_live(&store->segments, active, pending->location.size);
	/* Update the upload before a reader can find the Set that refers to it. */
	if (write->upload != NULL)
		ary_upload_note_stored(store, write, pending->seq, &pending->location);
	if (is_set) {
		if (ary_restoring_is_key(write->key))
			atomic_store(&store->is_restoring,
				     ary_restoring_names_backup(write->value));
		add_set(sets, pending);
	} else if (write->op == ARY_WRITE_REMOVE) {
		atomic_fetch_add(&store->counters.removes, 1);
		ary_apply_remove_key(store, write->key);
	}
}

/* Applies the group's writes, whose records are in the segment ACTIVE, to the index. */
static void apply_writes(struct ary_store *store, struct ary_segment_entry *active)
{
	const struct ary_group *group = store->committer.group;
	struct sets sets;
	sets.count = 0;
	for (size_t i = 0; i < group->count; i++)
		apply_write(store, active, &sets, &group->pending[i]);
	flush(store, active, &sets);
}

/* Whether any write of the group needs free space beyond the disk reserve. */
static bool has_values(const struct ary_store *store)
{
	const struct ary_group *group = store->committer.group;
	size_t i = 0;
	while (i < group->count && ary_commit_uses_reserve(store, group->pending[i].write))
		i++;
	return i < group->count;
}

/* Makes the stored group of APPEND visible to readers, and fills in the results of its writes. */
static void apply(struct ary_store *store, const struct ary_append *append)
{
	ARY_CHECK(is_committed(store, append));
	ARY_CHECK(has_own_seqs(store->committer.group, append));
	ary_expire_apply(store);
	ary_placements_apply(store);
	if (append->has_batch)
		ary_apply_begin_batch(store);
	apply_writes(store, append->active);
	if (append->has_batch)
		ary_apply_end_batch(store);
	if (has_values(store))
		ary_space_note_stored(store);
	atomic_fetch_add(&store->counters.groups, 1);
}

/* ---- Committing the group ---- */

/* Rolls back a group whose commit failed with STATUS, or has an unknown outcome (UNCERTAIN).
 * Returns whether the group had Expire records. */
static bool roll_back(struct ary_store *store, enum ary_status status)
{
	const struct ary_group *group = store->committer.group;
	for (size_t i = 0; i < group->count; i++) {
		const struct ary_write *write = group->pending[i].write;
		if (write->upload == NULL)
			continue;
		ary_upload_roll_back(write);
		if (store->is_replicated && status == ARY_UNCERTAIN)
			ary_raft_log_keep_upload(store, write->upload);
	}
	return ary_expire_roll_back(store);
}

/* Makes the applied group visible to change feeds. With durability `always`, no client may see a
 * seq before its record is on disk. So in that mode an unsynced group is not published here.
 * Instead this schedules an immediate fsync, which publishes the group. */
static void publish(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	if (store->options.durability != ARY_DURABILITY_ALWAYS || !committer->dirty) {
		ary_visibility_publish(store);
		return;
	}
	committer->sync_promised = true;
	committer->sync_due_ns = committer->times.written_ns;
}

/* Begins the group APPEND, and adds the records that are due and the accepted WRITES. AFTER_JUMP
 * leaves out the Expire records, so that a migration step is the first change after its Jump.
 * History queries rely on that (store/history/jumps.h). */
static enum ary_status build(struct ary_store *store, struct ary_append *append,
			     struct ary_write *writes, bool after_jump, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	enum ary_status status = ary_append_begin(store, append, err);
	if (status != ARY_OK)
		return status;
	/* After the clock was set back, millions of Expire records may be due. Do not sync each
	 * group of them: if the records are lost, the values still count as expired. The records
	 * are synced at the latest with the first group that has the new, earlier time. */
	if (writes == NULL && ary_clock_is_held(store))
		append->durability = ARY_DURABILITY_NEVER;
	ary_group_clear(committer->group);
	ary_placements_begin_group(store);
	committer->quorum = ary_replicator_quorum_room(store);
	/* An entry that no quorum can store would block all writes, and hide the cause. */
	bool has_room = committer->quorum.entry_bytes > 0;
	if (store->is_replicated)
		ary_raft_log_put_drops(store, append, has_room ? SIZE_MAX : 0);
	if (!after_jump && has_room)
		ary_expire_append(store, append);
	ary_space_refresh(store, committer->times.begun_ns);
	ary_commit_accept_writes(store, append, writes);
	return ARY_OK;
}

/* Makes room for the group APPEND, and stores it. The empty placement map never stalls, because it
 * is stored in the middle of another group's commit. */
static enum ary_status store_group(struct ary_store *store, struct ary_append *append,
				   struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	if (!store->committer.is_enabling_sharding)
		status =
			ary_space_admit(store, store->committer.lines.size, has_values(store), err);
	if (status == ARY_OK)
		return ary_append_commit(store, append, err);
	ary_append_discard(store, append);
	return status;
}

enum ary_status ary_group_try(struct ary_store *store, struct ary_write *writes,
			      bool *had_expires_out, struct ary_error *err)
{
	const struct ary_committer *committer = &store->committer;
	struct ary_append append;
	*had_expires_out = false;
	enum ary_status status = build(store, &append, writes, false, err);
	/* This loop ends: a write that has caused a Jump needs no second one. */
	while (status == ARY_OK && append.jump_base > 0) {
		ary_append_discard(store, &append);
		(void)roll_back(store, ARY_CANCELLED);
		ary_index_unreserve(store->index);
		status = ary_seq_jump_commit(store, append.jump_base, err);
		if (status == ARY_OK)
			status = build(store, &append, writes, true, err);
	}
	if (status != ARY_OK)
		return status;
	ARY_DCHECK(has_all_lines(store, &append));
	if (append.data_bytes == 0) {
		/* An accepted write would be acknowledged without a record. */
		ARY_CHECK(ary_group_is_empty(committer->group));
		ary_append_discard(store, &append);
		/* A batch that changes nothing still promises that the state it checked is durable.
		 * That state may come from an earlier write that was not synced, so sync now. */
		if (append.durability == ARY_DURABILITY_ALWAYS && committer->dirty &&
		    !store->is_replicated) {
			status = ary_append_sync(store, err);
			if (status == ARY_OK)
				ary_visibility_publish(store);
		}
	} else {
		status = store_group(store, &append, err);
		if (status == ARY_OK) {
			if (store->is_replicated)
				ary_raft_log_clear_drops(store);
			ary_visibility_announce(store);
			apply(store, &append);
			publish(store);
		} else {
			*had_expires_out = roll_back(store, status);
		}
	}
	ary_index_unreserve(store->index);
	ary_key_memory_update(store);
	return status;
}

/* After the wall clock was set back, the store's time stands still, or expired values would come
 * back. This writes the Expire records of those values, so that the store's time can follow the
 * wall clock again. If the disk has no room for the records, the store's time keeps standing
 * still. */
static enum ary_status release_clock(struct ary_store *store, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	uint64_t expired = UINT64_MAX;
	while (status == ARY_OK && ary_clock_is_held(store) &&
	       atomic_load(&store->counters.expired) != expired) {
		bool had_expires;
		expired = atomic_load(&store->counters.expired);
		status = ary_group_try(store, NULL, &had_expires, err);
	}
	return status == ARY_NO_SPACE ? ARY_OK : status;
}

/* Gives all WRITES the error ERR of their group, which failed or has an unknown outcome. Refused
 * writes get ERR too, because their refusal may have depended on another write of the group. */
static void fail_all(struct ary_write *writes, const struct ary_error *err)
{
	for (struct ary_write *write = writes; write != NULL; write = write->next) {
		write->status = err->status;
		write->error = *err;
		write->batch_failed = NULL;
	}
}

static bool any_uses_reserve(const struct ary_store *store, const struct ary_write *writes)
{
	while (writes != NULL && !ary_commit_uses_reserve(store, writes))
		writes = writes->next;
	return writes != NULL;
}

static bool commit(struct ary_store *store, struct ary_write *writes)
{
	struct ary_error err = {.status = ARY_OK};
	bool had_expires = false;
	uint64_t expired = atomic_load(&store->counters.expired);
	enum ary_status status =
		atomic_load(&store->read_only) ? ary_store_check_writable(store, &err) : ARY_OK;
	if (status == ARY_OK)
		status = ary_replicator_check_leader(store, &err);
	if (status == ARY_NOT_LEADER && writes != NULL && ary_disk_check_blocks(store, &err)) {
		fail_all(writes, &err);
		return true;
	}
	if (status == ARY_OK && writes != NULL)
		status = release_clock(store, &err);
	if (status == ARY_OK && atomic_load(&store->wants_sharding)) {
		store->committer.is_enabling_sharding = true;
		status = ary_placements_bootstrap_for(store, writes, &err);
		store->committer.is_enabling_sharding = false;
	}
	if (status == ARY_OK)
		status = ary_group_try(store, writes, &had_expires, &err);
	/* If the group had Expire records and did not fit on the disk, try again without them: the
	 * clients' writes alone may fit. */
	if (status == ARY_NO_SPACE && had_expires && writes != NULL)
		status = ary_group_try(store, writes, &had_expires, &err);
	for (int i = 0; i < ARY_SPACE_RETRIES_MAX && status == ARY_NO_SPACE && writes != NULL &&
			ary_space_reclaim_after_failure(store, any_uses_reserve(store, writes));
	     i++)
		status = ary_group_try(store, writes, &had_expires, &err);
	if (writes == NULL && atomic_load(&store->counters.expired) == expired)
		ary_expire_back_off(store);
	if (status == ARY_OK || status == ARY_WOULD_BLOCK)
		return status == ARY_OK;
	if (status == ARY_NO_SPACE)
		ary_space_note_refusal(store);
	/* STATUS may differ from the status in ERR, and takes precedence. For example, ERR says
	 * that this node ran out of space, but STATUS is UNCERTAIN: other nodes got the group, and
	 * may still commit it. */
	err.status = status;
	if (status == ARY_NO_SPACE && writes != NULL)
		err.status = ary_replicator_explain_refusal(
			store, (struct ary_room_need){.level = ARY_ROOM_FOR_VALUES}, true, &err);
	fail_all(writes, &err);
	return true;
}

/* Commits WRITES, a single batch with more than ARY_GROUP_WRITES_MAX writes. It gets a temporary
 * table of pending writes, so that the usual table stays small enough for the CPU cache. */
static bool commit_large(struct ary_store *store, struct ary_write *writes)
{
	struct ary_committer *committer = &store->committer;
	struct ary_group *usual = committer->group;
	committer->group = ary_group_create(writes->batch_count);
	bool is_decided = true;
	if (committer->group != NULL)
		is_decided = commit(store, writes);
	else
		writes->status = ary_fail(&writes->error, ARY_NO_MEMORY, "no memory for a batch");
	ary_group_destroy(committer->group);
	committer->group = usual;
	return is_decided;
}

bool ary_group_commit(struct ary_store *store, struct ary_write *writes)
{
	if (writes != NULL && writes->batch_count > ARY_GROUP_WRITES_MAX)
		return commit_large(store, writes);
	return commit(store, writes);
}
