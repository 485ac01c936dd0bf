/* SPDX-License-Identifier: MIT */
/* The files that a history reader holds (segments and archive files), and access to their lines. A
 * compaction may replace the segments, but their lines stay readable until writes need the disk
 * space. Reads then fail with BUSY.
 *
 * There may be thousands of archive files, so each is open only while it is read. A file that is
 * gone by then counts as empty, and the history horizon `archive.since` rises. So callers must
 * check their point in time against the horizon again after each search.
 *
 * Threads: one at a time, except for ary_history_files_ref and ary_history_files_unref.
 * Limits: two descriptors during a call, and none between calls. */
#ifndef ARY_STORE_HISTORY_SOURCES_H
#define ARY_STORE_HISTORY_SOURCES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "index/index.h"
#include "log/filename.h"
#include "log/line_search.h"
#include "log/record.h"
#include "store/archive/archive.h"
#include "store/core/log_cursor.h"

struct ary_store;

struct ary_history_source {
	/* the file's lines; `lines.file` is open only while `pins` is above 0 */
	struct ary_line_file lines;
	char name[ARY_FILENAME_BYTES];
	uint32_t slot;	    /* of a segment: its slot in the segment table */
	unsigned pins;	    /* how many users need the file to stay open */
	uint64_t seq_first; /* no line of the file has a lower seq */
	uint64_t seq_end;   /* no line of the file has a higher seq; UINT64_MAX: not known */
	/* As `seq_end`. ary_history_files_overlap may lower it, and raise `seq_first`. */
	uint64_t seq_last;
	bool is_narrowed; /* it has tried that */
};

struct ary_history_files {
	struct ary_store *store; /* borrowed */
	atomic_uint refs;
	struct ary_log_cursor cursor;
	struct ary_archive archive; /* also has the history horizon `since` */
	/* owned; the archive files and then the segments, each oldest first */
	struct ary_history_source *files;
	size_t count;
	uint64_t last; /* the files have every line up to this seq; later lines are ignored */
	const atomic_bool *stopped; /* borrowed; once it is true, reading ends with SHUTDOWN */
	/* Says whether to give up a long scan; see ary_history_set_abandon_check. May be NULL. */
	bool (*is_abandoned)(void *context);
	void *abandoned_context;
	uint64_t unchecked_bytes; /* read since the last call of `is_abandoned` */
};

/* Opens the files that history queries read: takes references to the segments of STORE, and lists
 * its archive files. STORE is borrowed until the last unref. Once *STOPPED is true, reads fail with
 * SHUTDOWN; STOPPED may be NULL. Returns owned: one reference. Fails with IO, CORRUPT or
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_history_files_open(struct ary_store *store,
						      const atomic_bool *stopped,
						      struct ary_history_files **out,
						      struct ary_error *err);

struct ary_history_files *ary_history_files_ref(struct ary_history_files *files);
void ary_history_files_unref(struct ary_history_files *files);

/* Keeps file NUMBER of FILES readable through its `lines` until the matching
 * ary_history_files_unpin. Calls may nest. The functions below that read a file call this
 * themselves. After IO, BUSY or NO_MEMORY, do not unpin. */
ARY_MUST_CHECK enum ary_status ary_history_files_pin(struct ary_history_files *files, size_t number,
						     struct ary_error *err);
void ary_history_files_unpin(struct ary_history_files *files, size_t number);

/* Counts one read of BYTES, and now and then calls `is_abandoned`. BUSY if that returns true.
 * SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_files_note_read(struct ary_history_files *files,
							   uint64_t bytes, struct ary_error *err);

/* Whether file NUMBER may have a line with a seq from FIRST to LAST. The name of an archive file
 * tells little of that, so this asks its key index. */
bool ary_history_files_overlap(struct ary_history_files *files, size_t number, uint64_t first,
			       uint64_t last);

/* Finds where to start reading file NUMBER for the changes after SEQ. Sets *OUT to the offset of a
 * line shortly before the first such change. See ary_line_search. */
ARY_MUST_CHECK enum ary_status ary_history_files_seek(struct ary_history_files *files,
						      size_t number, uint64_t seq, uint64_t *out,
						      struct ary_error *err);

/* A line that a history scan has found: a change of a key, or a Part. Here `location.slot` is the
 * number of the line's file. The struct is valid only until the visitor returns. */
struct ary_history_line {
	const struct ary_record *record; /* without its value */
	struct ary_location location;
};

/* Called for each line of a scan. Any status but OK ends the scan with that status. */
typedef enum ary_status (*ary_history_visit)(void *context, const struct ary_history_line *line,
					     struct ary_error *err);

/* A range of lines in one file: those that begin at an offset from `from` to `to` (exclusive), and
 * have a seq from `first` to `last`. If `from` is in the middle of a line, that line is skipped. */
struct ary_history_extent {
	size_t file;
	uint64_t from;
	uint64_t to;
	uint64_t first;
	uint64_t last;
	bool is_short; /* the scan should end after a few lines, so it reads little at once */
};

/* Visits the lines of EXTENT in order. Damage in an archive file ends the scan with OK, and raises
 * the history horizon `archive.since`. CORRUPT if a segment is damaged. IO, NO_MEMORY, SHUTDOWN, or
 * the error of VISIT. */
ARY_MUST_CHECK enum ary_status ary_history_files_scan(struct ary_history_files *files,
						      const struct ary_history_extent *extent,
						      ary_history_visit visit, void *context,
						      struct ary_error *err);

/* As ary_history_files_scan, for the lines of all files with seqs from FIRST to LAST. Scans file by
 * file, newest first. A line may come twice, because a crash can leave it in two files. */
ARY_MUST_CHECK enum ary_status ary_history_files_scan_seqs(struct ary_history_files *files,
							   uint64_t first, uint64_t last,
							   ary_history_visit visit, void *context,
							   struct ary_error *err);

/* Reads the line at LOCATION into LINE, and decodes it into OUT. The size in LOCATION may be 0 if
 * it is unknown. OUT borrows from LINE and SCRATCH. FORGOTTEN if the line's archive file is gone.
 * CORRUPT, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_history_files_read(struct ary_history_files *files,
						      const struct ary_location *location,
						      struct ary_buf *line, struct ary_buf *scratch,
						      struct ary_record *out,
						      struct ary_error *err);

/* As ary_history_files_read, but OUT lacks its value. */
ARY_MUST_CHECK enum ary_status ary_history_files_read_head(
	struct ary_history_files *files, const struct ary_location *location, struct ary_buf *line,
	struct ary_buf *scratch, struct ary_record *out, struct ary_error *err);

#endif
