/* SPDX-License-Identifier: MIT */
#include "store/raftlog/read.h"

#include <inttypes.h>

#include "store/core/state.h"
#include "store/raftlog/raft_log.h"

/* Whether CHUNK is below its limits, so that more records may be added. Call this only between
 * batches. */
static bool has_room(const struct ary_raft_log_chunk *chunk)
{
	return chunk->count < chunk->count_max && chunk->lines.size < chunk->bytes_max &&
	       chunk->tail.bytes == 0;
}

static void drop_tail(struct ary_raft_log_chunk *chunk)
{
	ary_segment_unref(chunk->tail.segment);
	chunk->tail = (struct ary_segment_range){.bytes = 0};
}

static enum ary_status copy_lines(struct ary_raft_log_chunk *chunk, struct ary_bytes lines,
				  struct ary_error *err)
{
	return ary_buf_append(&chunk->lines, lines)
		       ? ARY_OK
		       : ary_fail(err, ARY_NO_MEMORY, "no memory to read the log");
}

/* Moves the tail of CHUNK to its lines. */
static enum ary_status load_tail(struct ary_raft_log_chunk *chunk, struct ary_error *err)
{
	const struct ary_segment_range *tail = &chunk->tail;
	struct ary_buf lines = {0};
	enum ary_status status = ary_segment_read_line(tail->segment, tail->offset,
						       (uint32_t)tail->bytes, &lines, err);
	if (status == ARY_OK)
		status = copy_lines(chunk, ary_buf_view(&lines), err);
	ary_buf_release(&lines);
	drop_tail(chunk);
	return status;
}

/* Adds LINE, which CURSOR has just read, to the lines or the tail of CHUNK. */
static enum ary_status add_line(struct ary_raft_log_chunk *chunk,
				const struct ary_log_cursor *cursor, struct ary_bytes line,
				struct ary_error *err)
{
	struct ary_segment_range *tail = &chunk->tail;
	struct ary_segment *segment = cursor->segments[cursor->current].segment;
	enum ary_status status = ARY_OK;
	if (!chunk->may_have_tail ||
	    chunk->lines.size + tail->bytes + line.size <= chunk->bytes_max)
		return copy_lines(chunk, line, err);
	/* A tail is one range, so it begins again if something interrupts the batch on disk. */
	if (tail->bytes > 0 &&
	    (tail->segment != segment || tail->offset + tail->bytes != cursor->line_offset))
		status = load_tail(chunk, err);
	if (tail->bytes == 0)
		*tail = (struct ary_segment_range){ary_segment_ref(segment), cursor->line_offset,
						   0};
	tail->bytes += line.size;
	return status;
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
			drop_tail(chunk);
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
		status = add_line(chunk, cursor, line, err);
		if (status != ARY_OK)
			return status;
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
