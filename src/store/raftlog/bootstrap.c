/* SPDX-License-Identifier: MIT */
/* Recovers the state of the Raft log at the open, and bootstraps a new cluster from a store. */
#include <inttypes.h>

#include "base/number.h"
#include "log/filename.h"
#include "log/line_reader.h"
#include "store/commit/append.h"
#include "store/core/visibility.h"
#include "store/raftlog/raft_log_private.h"
#include "store/timeline/timeline.h"

/* ---- Finding the commit index ---- */

/* How many bytes at the end of a segment are searched first for the last Mark record, which has the
 * commit index. That is usually enough. */
static const uint64_t WINDOW_BYTES = UINT64_C(256) << 10;

/* What the last records of a segment say about the commit index. */
struct segment_end {
	/* `committed` is final: a Mark with the commit index was found, or the whole segment was
	 * read */
	bool is_known;
	bool is_sealed;
	uint64_t committed;
};

static void note_line(struct segment_end *end, const struct ary_record *record)
{
	end->is_sealed = record->op == ARY_OP_SEAL;
	if (record->op == ARY_OP_MARK && record->has_committed) {
		end->committed = ary_max_u64(end->committed, record->committed);
		end->is_known = true;
	}
	/* Everything before a segment's first line is committed. So is all of a segment that was
	 * written before the store was replicated. */
	if (record->op == ARY_OP_LOG)
		end->committed = ary_record_version_is_replicated(record->version) ? record->seq
										   : UINT64_MAX;
}

/* Reads SEGMENT from OFFSET to its end. Skips damaged lines: the recovery scan deals with them. */
static enum ary_status read_end(struct ary_segment *segment, uint64_t offset,
				struct segment_end *out, struct ary_error *err)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_line_reader lines;
	struct ary_line line;
	struct ary_buf scratch = {0};
	ary_filename_segment(ary_segment_number(segment), name);
	enum ary_status status =
		ary_line_reader_open(&lines, ary_segment_file(segment), name, offset, 0, err);
	if (status != ARY_OK)
		return status;
	while ((status = ary_line_reader_next(&lines, &line, err)) == ARY_OK &&
	       line.kind != ARY_LINE_NONE) {
		struct ary_record record;
		enum ary_status decoded = ARY_CORRUPT;
		if (line.kind == ARY_LINE_WHOLE)
			decoded = ary_record_decode_head(line.bytes, &scratch, &record, err);
		if (decoded == ARY_OK)
			note_line(out, &record);
		if (decoded != ARY_NO_MEMORY)
			continue;
		status = decoded;
		break;
	}
	ary_line_reader_close(&lines);
	ary_buf_release(&scratch);
	return status;
}

enum ary_status ary_raft_log_find_committed(struct ary_segment *segment, uint64_t *out,
					    struct ary_error *err)
{
	uint64_t bytes = ary_segment_bytes(segment);
	uint64_t window = WINDOW_BYTES;
	struct segment_end end = {.is_known = false};
	enum ary_status status = ARY_OK;
	while (status == ARY_OK && !end.is_known && !end.is_sealed) {
		uint64_t offset = bytes - ary_min_u64(bytes, window);
		end = (struct segment_end){.is_known = offset == 0};
		status = read_end(segment, offset, &end, err);
		window *= 16;
	}
	if (status == ARY_OK)
		*out = end.is_sealed ? UINT64_MAX : end.committed;
	return status;
}

/* ---- Replay ---- */

enum ary_status ary_raft_log_load_members(struct ary_store *store, const struct ary_record *record,
					  bool is_committed, struct ary_error *err)
{
	struct ary_raft_log *raft_log = store->committer.raft_log;
	/* The log may have no Term record: the cluster's first node may have compacted it before
	 * any election. Assume term 1 in that case. */
	if (raft_log->terms.size == 0)
		ary_raft_log_note_term(store, record->seq, 1);
	if (!is_committed) {
		raft_log->next_seq = record->seq;
		return ary_members_read(record->members, &raft_log->next, err);
	}
	atomic_store(&store->members_seq, record->seq);
	return ary_members_read(record->members, &raft_log->members, err);
}

void ary_raft_log_set_members(struct ary_store *store, const struct ary_members *members)
{
	store->committer.raft_log->members = *members;
}

void ary_raft_log_resume(struct ary_store *store, struct ary_upload *uploads)
{
	const struct ary_segment_entry *active = store->committer.active;
	store->committer.raft_log->offset = active == NULL ? 0 : atomic_load(&active->bytes);
	store->committer.raft_log->uploads = uploads;
}

/* ---- Bootstrapping a cluster ---- */

/* Writes and syncs the group in APPEND. It is committed at once, because no other node has the
 * store yet. */
static enum ary_status commit_locally(struct ary_store *store, struct ary_append *append,
				      struct ary_error *err)
{
	enum ary_status status = ary_append_write(store, append, err);
	if (status == ARY_OK)
		status = ary_append_sync(store, err);
	if (status != ARY_OK)
		return status;
	ary_append_account(store, append);
	store->committer.raft_log->offset = ary_segment_bytes(append->active->segment);
	return ARY_OK;
}

/* Turns the store into a replicated one. All its existing records count as committed. */
static enum ary_status begin_bootstrap(struct ary_store *store, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	enum ary_status status = ARY_OK;
	/* A replicated store without members means that a crash has interrupted an earlier
	 * bootstrap. No other node has the records of that bootstrap, so truncate them. */
	if (store->is_replicated && committer->raft_log->members.count == 0)
		return committer->seq > committer->seq_stored
			       ? ary_raft_log_truncate(store, committer->seq_stored + 1, err)
			       : ARY_OK;
	/* Commit the uncommitted entries from the store's previous cluster: a client may have been
	 * told that one of them is stored. */
	if (store->is_replicated)
		status = ary_raft_log_commit(store, UINT64_MAX, err);
	if (status == ARY_OK)
		status = ary_append_seal(store, err);
	if (status != ARY_OK)
		return status;
	store->is_replicated = true;
	committer->raft_log->offset = 0;
	return ARY_OK;
}

/* Bootstraps a cluster of MEMBERS, with this node as the first: seals the active segment, and
 * begins one with the replicated format version. Afterwards all records are committed. Also
 * completes a bootstrap that a crash has interrupted. */
static enum ary_status bootstrap_cluster(struct ary_store *store, const struct ary_members *members,
					 struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	struct ary_buf text = {0};
	struct ary_append append;
	enum ary_status status = begin_bootstrap(store, err);
	if (status != ARY_OK)
		return status;
	committer->raft_log->members = *members;
	committer->raft_log->next_seq = 0;
	if (committer->raft_log->terms.size == 0)
		ary_raft_log_note_term(store, ary_max_u64(committer->seq, 1), 1);
	if (!ary_members_write(members, &text)) {
		ary_buf_release(&text);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the members");
	}
	struct ary_record record = {.op = ARY_OP_MEMBERS, .members = ary_buf_view(&text)};
	/* The other nodes get the timelines from this record, and any of them may be elected. */
	struct ary_buf timelines = {0};
	status = ary_timeline_propose(store, &timelines, err);
	record.timelines = ary_buf_view(&timelines);
	if (status == ARY_OK)
		status = ary_append_begin(store, &append, err);
	if (status == ARY_OK)
		status = ary_append_line(store, &append, &record, err);
	if (status == ARY_OK)
		ary_timeline_apply(store, &record);
	ary_buf_release(&timelines);
	ary_buf_release(&text);
	if (status == ARY_OK)
		status = commit_locally(store, &append, err);
	atomic_store(&store->members_seq, record.seq);
	/* Append an empty group: its Mark record says that the Members record is committed. */
	if (status == ARY_OK)
		status = ary_append_begin(store, &append, err);
	if (status == ARY_OK)
		status = commit_locally(store, &append, err);
	ary_visibility_publish(store);
	return status;
}

static bool is_same(const struct ary_members *a, const struct ary_members *b)
{
	size_t i = 0;
	while (i < a->count && i < b->count && a->all[i].id == b->all[i].id)
		i++;
	return i == a->count && i == b->count;
}

enum ary_status ary_raft_log_join(struct ary_store *store, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	const struct ary_members *members = &store->committer.raft_log->members;
	if (members->count == 0 && store->options.members == NULL)
		return ary_fail(err, ARY_INVALID, "%s belongs to no cluster", store->options.path);
	if (store->options.members != NULL && !is_same(store->options.members, members))
		status = bootstrap_cluster(store, store->options.members, err);
	store->opened_offset_ms = ary_wall_ms(store->options.env) -
				  ary_monotonic_ms(store->options.env);
	store->committer.raft_log->loaded_seq = store->committer.seq_stored;
	ary_raft_log_become_follower(store, 0);
	return status;
}
