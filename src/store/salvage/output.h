/* SPDX-License-Identifier: MIT */
/* Writes the segments of a salvaged store. They have the format of merged segments, as a compaction
 * writes them, because only that format allows gaps between the seqs.
 *
 * - 0.log begins with a Base record. Each further segment begins with a Merge record that names
 *   only this segment as its input. These records lack the field `cleaned`, because the segments
 *   still contain overwritten values.
 * - Before the last Seal, a Mark states the latest time of any record.
 * - There is a seq jump before the last Seal (store/commit/append.h), as after a restore. That Seal
 *   states its own seq as the purged seq, so all watchers get a Reset.
 *
 * 0.log is sealed last of all. So after an interruption the new store is refused as damaged, and a
 * partial result cannot be mistaken for a complete one.
 *
 * Threads: one for each struct. */
#ifndef ARY_STORE_SALVAGE_OUTPUT_H
#define ARY_STORE_SALVAGE_OUTPUT_H

#include "log/segment.h"

/* Writes the segments of the new store. The caller sets the fields before "Private state", and
 * zeroes all others. */
struct ary_salvage_output {
	struct ary_dir *dir; /* the new store's directory of segments */
	/* The size at which the next segment is begun. The rotation waits for a gap of two unused
	 * seqs between the copied lines: the Seal needs one seq, and the next segment's first line
	 * needs the other. */
	uint64_t rotate_bytes;
	uint64_t version; /* the format version to write */
	/* Timestamps of the lines that were read from the damaged store so far: */
	uint64_t latest_ms; /* the latest time of any line */
	uint64_t last_ms;   /* the time of the last line */
	struct ary_buf map; /* owned; the placement map that the store ends with; empty: none */

	/* Private state. */
	/* The new store's first segment, 0.log, which stays unsealed while later ones are
	 * written. */
	struct ary_segment *first;
	uint64_t first_lines;
	uint64_t first_seq;	     /* seq of the last line in the segment `first` */
	struct ary_segment *segment; /* the segment being written */
	struct ary_buf buffer;	     /* lines not yet appended to `segment` */
	uint64_t lines;		     /* number of lines of `segment` */
	uint64_t seq;		     /* seq of the last line */
	bool needs_rotation;	     /* `version` was raised, and no segment states it yet */
};

/* Begins 0.log, the first segment of the new store. Fails with NO_SPACE, IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_output_begin(struct ary_salvage_output *output,
							struct ary_error *err);

/* Appends LINE, which has SEQ. SEQ must be higher than that of the previous line. NO_SPACE, IO,
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_output_add(struct ary_salvage_output *output,
						      struct ary_bytes line, uint64_t seq,
						      struct ary_error *err);

/* Makes the new store a shard that does not know which keys it owns. Writes a tombstone for the
 * placement map at SEQ, and raises the format version. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_output_drop_placement(struct ary_salvage_output *output,
								 uint64_t seq,
								 struct ary_error *err);

/* Seals the last segment with SEQ, which is far higher than that of any line. Syncs all segments,
 * but not their directory. */
ARY_MUST_CHECK enum ary_status ary_salvage_output_finish(struct ary_salvage_output *output,
							 uint64_t seq, struct ary_error *err);

/* Closes the files. */
void ary_salvage_output_release(struct ary_salvage_output *output);

#endif
