/* SPDX-License-Identifier: MIT */
/* The reader of logs. It hands every record of a store's logs to its caller, in their order, and
 * verifies them as docs/FORMAT.md says:
 *
 * - each record has the right checksum, and a seq above the one before it (log/scan.h);
 * - each log begins with the right record, is sealed if another one follows it, and has as many
 *   records as its Seal says (validate.h);
 * - no log is missing, and what WATERMARK and the merged logs confirm is still there;
 * - each large value has all its parts.
 *
 * Damage of any kind comes in one form, struct ary_segment_report: which log, how far it is good,
 * and a text with offset and seq. The caller decides whether to read on after it.
 *
 * An open reads all logs, or those that SNAPSHOT does not list (store/recovery/recover.c).
 * `aryavarth verify` reads all of them, with their values (store/salvage/verify.c). The background
 * verification, a merge and its read-back read one log at a time (store/recovery/scrub.c,
 * store/compaction/merge.c).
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

/* What one log holds. If it is damaged: what it holds before the damage. */
struct ary_segment_report {
	char name[ARY_FILENAME_BYTES];
	uint64_t bytes; /* of the file */
	uint64_t lines;
	uint64_t sets;
	uint64_t removes;	/* Rm and Expire records */
	uint64_t end;		/* the offset after the last valid record */
	uint64_t seq_last;	/* of that record */
	uint64_t durable_bytes; /* that the records state, at most `end` */
	uint64_t torn_bytes;	/* after `end`; an open cuts them off */
	bool unused;		/* made for a rotation that did not happen; an open removes it */
	enum ary_status status; /* OK; CORRUPT: damaged or missing; UNSUPPORTED, IO, NO_MEMORY,
				 * or what `on_record` returned */
	struct ary_error error; /* why it is not OK */
};

struct ary_log_reader {
	/* Set by the caller; all else is zero. */
	struct ary_env *env;
	struct ary_dir *root; /* has WATERMARK */
	const struct ary_inventory *inventory;
	const uint64_t *known_seqs; /* NULL, or by place in the inventory: the last seq
						 * of a log that need not be read; 0: read it */
	bool with_values;	    /* decode and verify them, too */
	/* Opens log NUMBER. Returns owned. */
	enum ary_status (*open)(void *context, uint64_t number, struct ary_segment **out,
				struct ary_error *err);
	ary_scan_visit on_record; /* gets each record */
	/* Called after each log, for each missing one in its place, and again for damage that shows
	 * only after all logs are read. If it does not return OK, reading ends with its status. */
	enum ary_status (*on_report)(void *context, const struct ary_segment_report *report,
				     struct ary_error *err);
	void *context;		     /* for these functions */
	ary_store_progress progress; /* may be NULL */
	void *progress_context;
	uint64_t total_bytes; /* to read, for `progress` */
	/* The state. */
	struct ary_validator validator; /* after the records read so far */
	struct ary_validator_parts parts;
	struct ary_watermark watermark;
	uint64_t seq;			  /* the highest of any intact record, including those
						 * after damage or in a torn tail */
	struct ary_segment_report report; /* the one being read */
	bool damaged;			  /* one of the logs was not OK */
	struct ary_scan_line full_line;	  /* the line being read, with its value */
	struct ary_record record;	  /* of `full_line` */
	struct ary_buf scratch;		  /* of `record` */
	uint64_t done_bytes;
	uint64_t reported_bytes; /* `done_bytes` when progress was last reported */
};

/* Reads all logs. Its status is that of the first `on_report` that was not OK, or
 * IO, NO_MEMORY: WATERMARK cannot be read. Call release afterwards in any case. */
ARY_MUST_CHECK enum ary_status ary_log_reader_read_all(struct ary_log_reader *reader,
						       struct ary_error *err);

/* Reports progress by BYTES that the caller has read itself. */
void ary_log_reader_add_progress(struct ary_log_reader *reader, size_t bytes);

void ary_log_reader_release(struct ary_log_reader *reader);

/* Reads the part RANGE of SEGMENT, a log that was verified before or has just been written, and
 * hands its records to ON_RECORD. CORRUPT: it is damaged, or does not have LINES records any more.
 * IO, NO_MEMORY, or what ON_RECORD returned. */
ARY_MUST_CHECK enum ary_status ary_log_reader_read_segment(struct ary_segment *segment,
							   struct ary_scan_start range,
							   uint64_t lines, ary_scan_visit on_record,
							   void *context, struct ary_error *err);

#endif
