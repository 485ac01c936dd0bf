/* SPDX-License-Identifier: MIT */
/* The validator checks the invariants between records: which record may follow which, how a segment
 * begins and ends, and that each large value has all its parts. See docs/FORMAT.md, "Commands",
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
	uint64_t version;   /* the segment's format version, from its first record */
	uint64_t seq_first; /* see ary_validator_seq_first; 0 while the segment has no record */
	bool sealed;
	bool merged;	  /* the segment begins with a Base or Merge record */
	uint64_t base;	  /* the lowest number that the segment replaces; its own if not merged */
	uint64_t cleaned; /* from the segment's first record; 0: not stated */
	/* These fields carry over from segment to segment. */
	bool clean; /* the last record so far is a Mark of a clean shutdown */
	/* No crash has lost a record that a client has seen: the last process ran with durability
	 * `always`, or the last segment is a merged one. */
	bool strict;
	uint64_t seq_last; /* seq of the last record */
	/* The log must reach this seq, because a merge relied on the writes up to it. It is the
	 * highest value of the record fields `cleaned` and `needs` in any merged segment. */
	uint64_t required_seq;
	uint64_t required_by; /* the number of the merged segment that set `required_seq` */
};

/* Returns the lowest seq that data can have in the segment that begins with RECORD. On a single
 * node that is the seq of RECORD itself. In a replicated store it is one more, because a segment's
 * first record repeats the previous seq there. */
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

/* Checks the end of the segment; SCAN is the result of scanning it. MAY_TEAR: it was the active
 * segment, so a torn tail is allowed. Otherwise CORRUPT if it is torn or lacks its Seal. */
ARY_MUST_CHECK enum ary_status ary_validator_check_end(const struct ary_validator *validator,
						       const struct ary_scan_report *scan,
						       bool may_tear, struct ary_error *err);

/* Checks the end of the whole log. CORRUPT if the log ends before `required_seq`. A merge has
 * dropped older values because the missing records replaced them, so some keys would have neither
 * their old nor their new value. */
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
	uint64_t count;	 /* the highest part number, plus 1 */
	/* The size of each part, indexed by part number; 1 if values are not read; 0: the part was
	 * not seen. Owned. */
	uint32_t *sizes;
	uint64_t capacity;
	bool is_complete; /* a Set refers to the upload */
};

/* A Set that lacks parts. */
struct ary_suspect {
	bool cleared;	  /* no damage: its key was overwritten or removed later */
	uint64_t segment; /* the number of its segment */
	uint64_t offset;
	uint64_t seq;
	uint64_t part; /* the first part that is missing or has the wrong size */
};

/* All zero at the start, except the first two fields, which the caller sets. */
struct ary_validator_parts {
	struct ary_hash_secret secret;
	bool with_values; /* the records have their values, so part sizes are checked */
	struct ary_validator_upload *uploads; /* sorted by `upload`; owned */
	size_t upload_count;
	size_t upload_capacity;
	struct ary_suspect *suspects; /* in log order; owned */
	size_t suspect_count;
	size_t suspect_capacity;
	size_t cleared_count; /* how many suspects are cleared */
	/* The keys of the suspects that are not cleared. An entry's `seq` holds no seq, but the
	 * position in `suspects`. Owned. */
	struct ary_index *keys;
};

/* Checks LINE, the next record of the segment that VALIDATOR is at. CORRUPT if a part occurs twice,
 * or where it is not allowed. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_validator_parts_check(struct ary_validator_parts *parts,
							 const struct ary_validator *validator,
							 const struct ary_scan_line *line,
							 struct ary_error *err);

/* Registers part NUMBER of UPLOAD. The part is in a segment that is skipped thanks to SNAPSHOT.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_validator_parts_add(struct ary_validator_parts *parts,
						       uint64_t upload, uint64_t number,
						       struct ary_error *err);

/* Marks UPLOAD as complete: it has all its parts, and a Set in a skipped segment refers to it. */
void ary_validator_parts_complete(struct ary_validator_parts *parts, uint64_t upload);

/* Call this after all segments are read. Fails with CORRUPT if suspect NUMBER, a Set that lacks
 * parts, is still the last write of its key. ERR then says which part is missing. */
enum ary_status ary_validator_check_suspect(const struct ary_validator_parts *parts, size_t number,
					    struct ary_error *err);

void ary_validator_parts_release(struct ary_validator_parts *parts);

#endif
