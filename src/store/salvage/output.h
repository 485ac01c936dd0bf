/* SPDX-License-Identifier: MIT */
/* Writes the logs of a salvaged store: merges, as a compaction writes them, because only in a merge
 * lines may be missing.
 *
 * 0.log begins with Base, and each further log with a Merge of itself. They have no `cleaned`,
 * because they still have values that were replaced. Before the last Seal, a Mark states the
 * latest time that there ever was. The last Seal has a seq after a jump (store/commit/append.h), as
 * after a restore, and says that everything up to it is forgotten.
 *
 * 0.log gets its Seal last of all. So if the work is interrupted, the new store is refused as
 * damaged, and nobody takes a part for the whole.
 * Threads: one for each struct. */
#ifndef ARY_STORE_SALVAGE_OUTPUT_H
#define ARY_STORE_SALVAGE_OUTPUT_H

#include "log/segment.h"

/* Set by the caller: the first fields. All else is zero. */
struct ary_salvage_output {
	struct ary_dir *dir;   /* the folder of logs */
	uint64_t rotate_bytes; /* another log begins at this size, if there are seqs for it */
	uint64_t version;      /* of the format */
	/* Of the damaged store, as far as it was read. */
	uint64_t latest_ms; /* the latest time of any line */
	uint64_t last_ms;   /* the time of the last line */
	/* The state. */
	struct ary_segment *first; /* 0.log, while another log is written */
	uint64_t first_lines;
	uint64_t first_seq;	     /* of its last line */
	struct ary_segment *segment; /* that is being written */
	struct ary_buf buffer;	     /* lines that are not yet in it */
	uint64_t lines;		     /* of that log */
	uint64_t seq;		     /* of the last line */
	bool needs_rotation;	     /* no log has `version` yet */
};

/* Begins 0.log. NO_SPACE, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_output_begin(struct ary_salvage_output *output,
							struct ary_error *err);

/* Adds LINE, which has SEQ. It must be higher than that of the line before. NO_SPACE, IO,
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_output_add(struct ary_salvage_output *output,
						      struct ary_bytes line, uint64_t seq,
						      struct ary_error *err);

/* Makes the new store one that does not know where its keys live: removes the value that says so,
 * at SEQ, and raises the version. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_output_drop_placement(struct ary_salvage_output *output,
								 uint64_t seq,
								 struct ary_error *err);

/* Ends the last log with SEQ, which is far higher than that of any line. Makes all logs durable,
 * but not their names. */
ARY_MUST_CHECK enum ary_status ary_salvage_output_finish(struct ary_salvage_output *output,
							 uint64_t seq, struct ary_error *err);

/* Closes the files. */
void ary_salvage_output_release(struct ary_salvage_output *output);

#endif
