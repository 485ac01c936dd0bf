/* SPDX-License-Identifier: MIT */
#include "store/raftlog/read.h"

#include <inttypes.h>

#include "store/core/state.h"
#include "store/raftlog/raft_log.h"

/* Whether CHUNK is below its limits, so that more records may be added. Call this only between
 * batches. */
static bool has_room(const struct ary_raft_log_chunk *chunk)
{
	return chunk->count < chunk->count_max && chunk->lines.size < chunk->bytes_max;
}

/* Reads the line of the next Raft entry after SEQ. Skips the records that are not replicated, such
 * as a Mark or a Seal. *OUT is empty if there is no such entry. */
static enum ary_status next_record(struct ary_log_cursor *cursor, uint64_t seq,
				   struct ary_bytes *out, struct ary_error *err)
{
	enum ary_status status;
	do
		status = ary_log_cursor_next(cursor, seq, out, err);
	while (status == ARY_OK && out->size > 0 && ary_record_is_local(cursor->record.op));
	return status;
}

static enum ary_status fail_gone(uint64_t seq, struct ary_error *err)
{
	return ary_fail(err, ARY_NOT_FOUND, "seq %" PRIu64 " is gone", seq);
}

/* Fills CHUNK with the entries after SEQ. If a compaction has dropped one, CHUNK ends with the last
 * whole batch before that gap. */
static enum ary_status read_records(struct ary_raft_log_reader *reader, uint64_t seq,
				    struct ary_raft_log_chunk *chunk, struct ary_error *err)
{
	struct ary_log_cursor *cursor = &reader->cursor;
	uint64_t batch = 0; /* the last seq of the batch that is being read */
	uint64_t whole_count = 0;
	size_t whole_bytes = 0;
	while (seq < batch || has_room(chunk)) {
		struct ary_bytes line;
		enum ary_status status = next_record(cursor, seq, &line, err);
		if (status != ARY_OK || (line.size == 0 && chunk->count == whole_count))
			return status;
		if (line.size == 0 || ary_record_before(&cursor->record) != seq) {
			chunk->count = whole_count;
			chunk->lines.size = whole_bytes;
			/* The cursor may be beyond the next wanted entry. Force a seek. */
			reader->seq = UINT64_MAX;
			return whole_count > 0 || line.size == 0 ? ARY_OK : fail_gone(seq + 1, err);
		}
		/* These entries are sent in a message of their own: see cluster/raft/raft.h. */
		bool is_alone = cursor->record.op == ARY_OP_MEMBERS ||
				cursor->record.op == ARY_OP_JUMP;
		if (is_alone && chunk->count > 0) {
			cursor->has_position = false;
			return ARY_OK;
		}
		if (!ary_buf_append(&chunk->lines, line))
			return ary_fail(err, ARY_NO_MEMORY, "no memory to read the log");
		chunk->count += cursor->record.seq - seq;
		reader->seq = seq = cursor->record.seq;
		batch = cursor->record.batch;
		if (is_alone)
			return ARY_OK;
		if (seq < batch)
			continue;
		whole_count = chunk->count;
		whole_bytes = chunk->lines.size;
	}
	return ARY_OK;
}

enum ary_status ary_raft_log_read(struct ary_store *store, struct ary_raft_log_reader *reader,
				  uint64_t seq, struct ary_raft_log_chunk *chunk,
				  struct ary_error *err)
{
	uint64_t announced_seq;
	struct ary_replicated_log log;

	ary_raft_log_describe(store, &log);
	if (ary_replicator_log_term(&log, seq) == 0)
		return fail_gone(seq + 1, err);
	/* If this read does not continue where the last read for this follower ended, the cursor
	 * must seek. */
	if (reader->seq != seq)
		reader->cursor.has_position = false;
	reader->seq = seq;
	enum ary_status status = ary_log_cursor_pin(store, seq, ARY_CURSOR_WITH_UNCOMMITTED,
						    &reader->cursor, &announced_seq, err);
	if (status == ARY_OK)
		status = read_records(reader, seq, chunk, err);
	/* If a compaction has dropped the last entries of the log, the read finds no gap, only the
	 * end. */
	if (status == ARY_OK && chunk->count == 0) {
		ary_raft_log_describe(store, &log);
		if (seq < log.base)
			status = fail_gone(seq + 1, err);
	}
	if (status != ARY_OK)
		reader->cursor.has_position = false;
	ary_log_cursor_release(&reader->cursor);
	return status;
}
