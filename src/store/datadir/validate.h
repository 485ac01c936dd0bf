/* SPDX-License-Identifier: MIT */
/* The validator checks the invariants between records: which record may follow which, how a segment
 * begins and ends, and that each large value has all its parts. See FORMAT.md, "Commands",
 * "Torn tail or damage" and "Large values". The log reader (log_reader.h) calls it.
 *
 * Threads: the functions use only the caller's memory. */
#ifndef ARY_STORE_DATADIR_VALIDATE_H
#define ARY_STORE_DATADIR_VALIDATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/hash.h"
#include "index/index.h"
#include "log/scan.h"

/* The validator's state after the records read so far. Before the first segment, `strict` is true
 * and all other fields are zero. */
struct ary_validator {
	uint64_t number; /* number of the current segment */
	uint64_t lines;
	uint64_t version; /* the segment's format version, from its first record */
	/* the lowest seq that a data record of the segment can have; 0 until its first record is
	 * read */
	uint64_t seq_first;
	bool sealed;
	bool merged; /* the segment begins with a Base or Merge record */
	/* the lowest segment number that this segment replaces; its own number if it is not
	 * merged */
	uint64_t base;
	uint64_t cleaned; /* the field `cleaned` of the segment's first record; or 0 */
	/* These fields carry over from segment to segment. */
	bool clean; /* the last record so far is a Mark of a clean shutdown */
	/* True if no crash can have lost a record that a client has seen. That is so if the last
	 * process ran with durability `always`, or if the last segment is a merged one. */
	bool strict;
	uint64_t seq_last; /* seq of the last record */
	/* The log must reach at least this seq, because a merge may have dropped records that the
	 * writes up to it superseded. It is the highest `cleaned` or `needs` (struct ary_record) in
	 * any merged segment. */
	uint64_t required_seq;
	uint64_t required_by; /* the number of the merged segment that set `required_seq` */
};

/* Returns the lowest seq that a data record can have in the segment whose first record is RECORD.
 * On a single node that is the seq of RECORD. In a replicated store it is one more, because there
 * RECORD repeats the seq of the record before it. */
uint64_t ary_validator_seq_first(const struct ary_record *record);

/* Begins segment NUMBER, to which the next records belong. */
void ary_validator_begin(struct ary_validator *validator, uint64_t number);

/* Fails with CORRUPT for LINE, which has a valid checksum but is not allowed at its position. WHAT
 * is the reason. */
enum ary_status ary_validator_fail(const struct ary_validator *validator,
				   const struct ary_scan_line *line, const char *what,
				   struct ary_error *err);

/* Checks LINE, the next record of the segment.
 * CORRUPT if it is not allowed there. UNSUPPORTED if a later version wrote it. */
ARY_MUST_CHECK enum ary_status ary_validator_check_line(struct ary_validator *validator,
							const struct ary_scan_line *line,
							struct ary_error *err);

/* Checks how the segment ends. SCAN is the result of scanning the segment. MAY_TEAR says that it
 * was the active segment, which may have a torn tail. Any other segment fails with CORRUPT if it
 * has a torn tail or lacks its Seal. */
ARY_MUST_CHECK enum ary_status ary_validator_check_end(const struct ary_validator *validator,
						       const struct ary_scan_report *scan,
						       bool may_tear, struct ary_error *err);

/* Checks the end of the whole log. Fails with CORRUPT if the log ends before `required_seq`. A
 * merge has dropped old values because records up to that seq replaced them. Without those records,
 * some keys would have neither their old nor their new value. */
ARY_MUST_CHECK enum ary_status ary_validator_finish(const struct ary_validator *validator,
						    struct ary_error *err);

/* ---- Large values ----
 * Checks that each live Set has all its parts, record by record and without an index of all keys. A
 * Set that lacks parts is a suspect. The suspect is cleared if a later record overwrites or removes
 * its key. Otherwise it is damage.
 *
 * Memory: 40 bytes for each upload, 4 for each part until a Set refers to it, 40 for each suspect,
 * and an index of the keys of uncleared suspects. While any suspect is uncleared, each record costs
 * one look-up in that index. */

/* The parts of one upload that have been read so far. */
struct ary_validator_upload {
	uint64_t upload; /* the seq of its first part */
	uint64_t count;	 /* the highest part number read so far, plus 1 */
	/* The size of each part, indexed by part number; owned. An entry is 0 if its part was not
	 * seen. If the scan does not read values, the entry of a seen part is 1. */
	uint32_t *sizes;
	uint64_t capacity;
	bool is_complete; /* the Set record that completes the upload has been read */
};

/* A Set of a large value whose Part records are not all there. This is damage, unless the key is
 * overwritten or removed later. */
struct ary_suspect {
	bool cleared; /* the missing parts are harmless: the key was overwritten or removed later */
	uint64_t segment; /* the number of the segment that has the Set */
	uint64_t offset;
	uint64_t seq;
	uint64_t part; /* the first part that is missing or has the wrong size */
};

/* The state of the check that large values have all their parts. The caller sets `secret` and
 * `with_values`, and zeroes the other fields. */
struct ary_validator_parts {
	struct ary_hash_secret secret;
	/* the records are decoded with their values, so the sizes of parts can be checked */
	bool with_values;
	struct ary_validator_upload *uploads; /* sorted by `upload`; owned */
	size_t upload_count;
	size_t upload_capacity;
	struct ary_suspect *suspects; /* the Sets that lack parts, in log order; owned */
	size_t suspect_count;
	size_t suspect_capacity;
	/* how many `suspects` are harmless, because their key was overwritten or removed later */
	size_t cleared_count;
	/* The keys of the `suspects` (Sets that lack parts) that are not cleared yet. Each entry of
	 * this index uses its field `seq` for the position in `suspects`. Owned. */
	struct ary_index *keys;
};

/* Checks LINE, the next record of the segment that VALIDATOR is at. CORRUPT if a part occurs twice,
 * or where it is not allowed. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_validator_parts_check(struct ary_validator_parts *parts,
							 const struct ary_validator *validator,
							 const struct ary_scan_line *line,
							 struct ary_error *err);

/* Registers part NUMBER of UPLOAD as present, without reading it. This is for parts in segments
 * that recovery skips because the hint file covers them. May fail with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_validator_parts_add(struct ary_validator_parts *parts,
						       uint64_t upload, uint64_t number,
						       struct ary_error *err);

/* Marks UPLOAD as complete: it has all its parts, and a Set refers to it. That Set is in a segment
 * that is not read, because the hint file SNAPSHOT covers it. */
void ary_validator_parts_complete(struct ary_validator_parts *parts, uint64_t upload);

/* Call this after all segments are read. A suspect is a Set of a large value that lacks parts.
 * Fails with CORRUPT if the suspect with index NUMBER is still the last write of its key. ERR then
 * says which part is missing. */
enum ary_status ary_validator_check_suspect(const struct ary_validator_parts *parts, size_t number,
					    struct ary_error *err);

void ary_validator_parts_release(struct ary_validator_parts *parts);

#endif
