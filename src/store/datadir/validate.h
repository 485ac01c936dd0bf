/* SPDX-License-Identifier: MIT */
/* What must hold between the records of the logs: which may follow which, how a log begins and
 * ends, and that each large value has all its parts. See docs/FORMAT.md, "Commands", "Torn tail or
 * damage" and "Large values". The reader of logs (log_reader.h) applies these rules.
 *
 * Threads: the functions use only the caller's memory. */
#ifndef ARY_STORE_DATADIR_VALIDATE_H
#define ARY_STORE_DATADIR_VALIDATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/hash.h"
#include "index/index.h"
#include "log/scan.h"

/* How far a log has been read. Before the first log, `strict` is true and all else is zero. */
struct ary_validator {
	uint64_t number; /* of the log */
	uint64_t lines;
	uint64_t version;   /* of its format, as its first record says */
	uint64_t seq_first; /* see ary_validator_seq_first; 0 while it has no record */
	bool sealed;
	bool merged;	  /* begins with a Base or Merge record */
	uint64_t base;	  /* the lowest number it replaces; its own if not merged */
	uint64_t cleaned; /* as stated by the first record; 0: not stated */
	/* From the records of all logs so far. */
	bool clean;	   /* the very last one is a clean Mark */
	bool strict;	   /* the last run was in mode `always`, or the last log is a merge: a
			     * crash has taken back no line that somebody has seen */
	uint64_t seq_last; /* of the last record */
	/* the highest `cleaned` or `needs` of any merged log: its merge took writes up to this seq
	 * into account */
	uint64_t required_seq;
	uint64_t required_by; /* the number of that log */
};

/* Returns the lowest seq that data can have in the log that begins with RECORD. On one machine that
 * is the seq of RECORD itself. On several, RECORD repeats the seq before it. */
uint64_t ary_validator_seq_first(const struct ary_record *record);

/* Begins log NUMBER. The next records are its. */
void ary_validator_begin(struct ary_validator *validator, uint64_t number);

/* Returns CORRUPT for LINE: its checksum is right, but it may not be there. WHAT says why. */
enum ary_status ary_validator_fail(const struct ary_validator *validator,
				   const struct ary_scan_line *line, const char *what,
				   struct ary_error *err);

/* Checks LINE, the next record of the log.
 * CORRUPT: it may not be there. UNSUPPORTED: a later version wrote it. */
ARY_MUST_CHECK enum ary_status ary_validator_check_line(struct ary_validator *validator,
							const struct ary_scan_line *line,
							struct ary_error *err);

/* Checks the end of the log; SCAN is what its scan found. MAY_TEAR: it is the log that was written
 * to last. CORRUPT: it does not end as it must. */
ARY_MUST_CHECK enum ary_status ary_validator_check_end(const struct ary_validator *validator,
						       const struct ary_scan_report *scan,
						       bool may_tear, struct ary_error *err);

/* Checks the end of the last log. CORRUPT: records are missing that the merge of log `required_by`
 * took into account. It dropped older records because of them, so some keys would now have neither
 * value. */
ARY_MUST_CHECK enum ary_status ary_validator_finish(const struct ary_validator *validator,
						    struct ary_error *err);

/* ---- Large values ----
 * Whether each present Set has its parts is found out record by record, without an index of all
 * keys. A Set that lacks parts is a suspect. It is cleared if a later record replaces or removes
 * its key's value. Otherwise it is damage.
 *
 * Memory: 40 bytes for each upload, 4 for each part until a Set names it, 40 for each
 * suspect, and an index of the keys of suspects that are not cleared. While there are any, each
 * record costs one look-up, however many they are. */

/* The parts of one upload that were read. */
struct ary_validator_upload {
	uint64_t upload; /* the seq of its first part */
	uint64_t count;	 /* the highest part number, plus 1 */
	uint32_t *sizes; /* by part number; 0: not read; 1 if values are not read. Owned */
	uint64_t capacity;
	bool is_complete; /* by a Set */
};

/* A Set that lacks parts. */
struct ary_suspect {
	bool cleared;	  /* no damage: its key has another value by now, or none */
	uint64_t segment; /* the number of its log */
	uint64_t offset;
	uint64_t seq;
	uint64_t part; /* the first that is missing, or has the wrong size */
};

/* All zero at the start, except the first two fields, which the caller sets. */
struct ary_validator_parts {
	struct ary_hash_secret secret;
	bool with_values; /* the records have their values, so sizes are checked */
	struct ary_validator_upload *uploads; /* by rising `upload`; owned */
	size_t upload_count;
	size_t upload_capacity;
	struct ary_suspect *suspects; /* in the order of their records; owned */
	size_t suspect_count;
	size_t suspect_capacity;
	size_t cleared_count;	/* of them */
	struct ary_index *keys; /* of suspects that are not cleared; `seq` is the number
					  * of the suspect; owned */
};

/* Checks LINE, the next record of LOG. CORRUPT: a part occurs twice, or where it may not be.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_validator_parts_check(struct ary_validator_parts *parts,
							 const struct ary_validator *validator,
							 const struct ary_scan_line *line,
							 struct ary_error *err);

/* Notes part NUMBER of UPLOAD, which is in a log that is not read. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_validator_parts_add(struct ary_validator_parts *parts,
						       uint64_t upload, uint64_t number,
						       struct ary_error *err);

/* UPLOAD has all its parts, and a Set names it that is not read. */
void ary_validator_parts_complete(struct ary_validator_parts *parts, uint64_t upload);

/* Whether suspect NUMBER is damage. Call this when all logs are read. CORRUPT: it is, and ERR says
 * what is missing. OK: it was cleared. */
enum ary_status ary_validator_check_suspect(const struct ary_validator_parts *parts, size_t number,
					    struct ary_error *err);

void ary_validator_parts_release(struct ary_validator_parts *parts);

#endif
