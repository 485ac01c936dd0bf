/* SPDX-License-Identifier: MIT */
/* Reads records of data from the log, so that they can be sent to a machine that lacks them.
 *
 * Threads: the commit thread's. Memory: that of one reading, freed at its end. */
#ifndef ARY_STORE_RAFTLOG_READ_H
#define ARY_STORE_RAFTLOG_READ_H

#include "store/core/log_cursor.h"

/* Where one machine's reading goes on. All zero: at the beginning. */
struct ary_raft_log_reader {
	struct ary_log_cursor cursor;
	uint64_t seq; /* of the record before the place where `cursor` goes on */
};

struct ary_raft_log_chunk {
	uint64_t count_max; /* set by the caller, as is the next one */
	uint64_t bytes_max; /* it ends soon after that */
	struct ary_buf lines;
	uint64_t count;
};

/* Appends the records after SEQ to the lines of CHUNK: whole batches only, but at least one record
 * if there is any. NOT_FOUND: the next record is not there any more. CORRUPT, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_raft_log_read(struct ary_store *store,
						 struct ary_raft_log_reader *reader, uint64_t seq,
						 struct ary_raft_log_chunk *chunk,
						 struct ary_error *err);

#endif
