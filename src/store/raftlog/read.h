/* SPDX-License-Identifier: MIT */
/* Reads Raft entries (data records) from the log, so that the leader can send them to a follower
 * that is behind.
 *
 * Threads: the commit thread's. Memory: only for one read, and freed at its end. */
#ifndef ARY_STORE_RAFTLOG_READ_H
#define ARY_STORE_RAFTLOG_READ_H

#include "log/segment.h"
#include "store/core/log_cursor.h"

/* The leader's read cursor for one follower. All zero: no position yet. */
struct ary_raft_log_reader {
	struct ary_log_cursor cursor;
	uint64_t seq; /* of the last record that was read; the cursor continues after it */
};

struct ary_raft_log_chunk {
	uint64_t count_max; /* set by the caller; soft limit of `count` */
	uint64_t bytes_max; /* set by the caller; soft limit of the size of `lines` */
	bool may_have_tail; /* set by the caller */
	struct ary_buf lines;
	/* With `may_have_tail`: the last entries, if they would take `lines` beyond `bytes_max`.
	 * They are verified, but stay on disk. The caller unrefs the segment, also after a
	 * failure. */
	struct ary_segment_range tail;
	uint64_t count; /* how many seqs the chunk advances: one for each entry, more for a Jump */
};

/* Appends the entries after SEQ to the lines of CHUNK: whole batches only, but at least one entry
 * if there is any. A Members or Jump entry is the only one of its chunk. NOT_FOUND if the next
 * entry has been compacted away, or the term of SEQ is forgotten. Also CORRUPT, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_raft_log_read(struct ary_store *store,
						 struct ary_raft_log_reader *reader, uint64_t seq,
						 struct ary_raft_log_chunk *chunk,
						 struct ary_error *err);

#endif
