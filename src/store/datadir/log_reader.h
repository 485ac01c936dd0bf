/* SPDX-License-Identifier: MIT */
/* The log reader passes every record of a store's segments to its caller, in log order, and
 * verifies them as FORMAT.md says:
 *
 * - each record has the right checksum, and a higher seq than the record before it (log/scan.h);
 * - each segment begins with the right record, is sealed unless it is the last, and has as many
 *   records as its Seal says (validate.h);
 * - no segment is missing, and all data that WATERMARK and the merged segments confirm is still
 *   there;
 * - each large value has all its parts.
 *
 * Every kind of damage is reported as a struct ary_segment_report: which segment, how far it is
 * valid, and a text with offset and seq. The caller decides whether reading continues.
 *
 * Recovery reads the segments that SNAPSHOT does not list (store/recovery/recover.c). `aryavarth
 * verify` reads all segments, with their values (store/salvage/verify.c). The scrub, a merge and
 * its read-back read one segment at a time (store/recovery/scrub.c, store/compaction/merge.c).
 *
 * Threads: each reader belongs to one thread.
 * Memory: that of one scan, of one record if values are read, and for the parts (validate.h). */
#ifndef ARY_STORE_DATADIR_LOG_READER_H
#define ARY_STORE_DATADIR_LOG_READER_H

#include "log/filename.h"
#include "log/scan.h"
#include "log/segment.h"
#include "log/watermark.h"
#include "store/datadir/inventory.h"
#include "store/datadir/validate.h"
#include "store/store.h"

/* What one segment contains. For a damaged segment: what it contains before the damage. */
struct ary_segment_report {
	char name[ARY_FILENAME_BYTES];
	uint64_t bytes; /* size of the file */
	uint64_t lines;
	uint64_t sets;
	uint64_t removes;	/* Rm and Expire records */
	uint64_t end;		/* the offset after the last valid record */
	uint64_t seq_last;	/* seq of the last valid record */
	uint64_t durable_bytes; /* bytes that the records confirm as synced; at most `end` */
	uint64_t torn_bytes;	/* size of the torn tail after `end`; recovery truncates it */
	/* an empty file, created as the next segment but never used; recovery removes it */
	bool unused;
	/* The result of reading the segment: OK; CORRUPT if it is damaged or missing; UNSUPPORTED,
	 * IO or NO_MEMORY; or an error that `on_record` returned. */
	enum ary_status status;
	struct ary_error error; /* describes the failure if `status` is not OK */
};

struct ary_log_reader {
	/* Set by the caller, who zeroes all other fields. */
	struct ary_env *env;
	struct ary_dir *root; /* the directory that contains WATERMARK */
	const struct ary_inventory *inventory;
	/* NULL, or one item per segment of the inventory: the segment's last seq if SNAPSHOT lets
	 * the reader skip it, 0 if it must be read. */
	const uint64_t *known_seqs;
	bool with_values; /* also decode and verify the values */
	/* Opens segment NUMBER. Returns owned. */
	enum ary_status (*open)(void *context, uint64_t number, struct ary_segment **out,
				struct ary_error *err);
	ary_scan_visit on_record; /* called for each record; may be NULL */
	/* Called in log order for each segment that was read or is missing, and again for damage
	 * that shows only after all segments are read. Any result other than OK stops the reader
	 * with that status. */
	enum ary_status (*on_report)(void *context, const struct ary_segment_report *report,
				     struct ary_error *err);
	void *context;		     /* passed to the three callbacks above */
	ary_store_progress progress; /* may be NULL */
	void *progress_context;
	uint64_t total_bytes; /* bytes to read in total, for `progress` */
	/* Private state. */
	struct ary_validator validator; /* the state after the records read so far */
	struct ary_validator_parts parts;
	struct ary_watermark watermark;
	/* the highest seq of any intact record, also after damage or in a torn tail */
	uint64_t seq;
	struct ary_segment_report report; /* about the segment being read */
	bool damaged;			  /* some report was not OK */
	struct ary_scan_line full_line;	  /* the line being read, with its value */
	struct ary_record record;	  /* decoded from `full_line` */
	struct ary_buf scratch;		  /* holds the decoded fields of `record` */
	uint64_t done_bytes;
	uint64_t reported_bytes; /* `done_bytes` when progress was last reported */
};

/* Reads all segments. Returns the first error that `on_report` returned, or IO or NO_MEMORY if
 * WATERMARK cannot be read. The caller releases READER in any case. */
ARY_MUST_CHECK enum ary_status ary_log_reader_read_all(struct ary_log_reader *reader,
						       struct ary_error *err);

/* Adds BYTES, which the caller has read itself, to the reported progress. */
void ary_log_reader_add_progress(struct ary_log_reader *reader, size_t bytes);

void ary_log_reader_release(struct ary_log_reader *reader);

/* Reads RANGE of SEGMENT, and passes its records to ON_RECORD. SEGMENT must have been verified
 * before, or just been written. LINES is the expected number of records. Fails with CORRUPT if
 * SEGMENT is damaged or that number differs. Also fails with IO, NO_MEMORY, or an error of
 * ON_RECORD. */
ARY_MUST_CHECK enum ary_status ary_log_reader_read_segment(struct ary_segment *segment,
							   struct ary_scan_start range,
							   uint64_t lines, ary_scan_visit on_record,
							   void *context, struct ary_error *err);

#endif
