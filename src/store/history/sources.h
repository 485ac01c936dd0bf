/* SPDX-License-Identifier: MIT */
/* The files that a reader of the past holds, and their lines. Compactions may replace the logs, but
 * their lines stay readable.
 *
 * There may be thousands of history files, so one is open only while it is read. If it is gone by
 * then, it counts as empty, and `history.since` rises. So compare a moment with `since` after the
 * search, not only before.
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
	struct ary_line_file lines; /* `file` is valid only between enter and leave */
	char name[ARY_FILENAME_BYTES];
	unsigned pins;	    /* how many leaves are due */
	uint64_t seq_first; /* no line has a lower one */
	uint64_t seq_end;   /* no line has a higher one; UINT64_MAX: not known */
};

struct ary_history_files {
	struct ary_store *store; /* borrowed */
	atomic_uint refs;
	struct ary_log_cursor cursor;
	struct ary_archive archive;	  /* also says since when all changes are known */
	struct ary_history_source *files; /* owned; those of `archive` and then the logs, each from
					* the oldest to the newest */
	size_t count;
	uint64_t last; /* the files have every line up to this seq; later ones do not count */
	const atomic_bool *stopped; /* borrowed; once it is true, reading ends with SHUTDOWN */
	/* As in ary_history_set_abandon_check; may be NULL. */
	bool (*is_abandoned)(void *context);
	void *abandoned_context;
	unsigned lines_read;
};

/* Holds the files of STORE (borrowed until the last unref). STOPPED may be NULL. Returns owned: one
 * user. IO, CORRUPT, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_history_files_open(struct ary_store *store,
						      const atomic_bool *stopped,
						      struct ary_history_files **out,
						      struct ary_error *err);

struct ary_history_files *ary_history_files_ref(struct ary_history_files *files);
void ary_history_files_unref(struct ary_history_files *files);

/* Makes `lines` of file NUMBER readable until the matching leave. Calls may nest. The functions
 * below do this by themselves. IO, BUSY, NO_MEMORY: no leave is due. */
ARY_MUST_CHECK enum ary_status ary_history_files_pin(struct ary_history_files *files, size_t number,
						     struct ary_error *err);
void ary_history_files_unpin(struct ary_history_files *files, size_t number);

/* Finds an offset in file NUMBER as ary_line_search does. */
ARY_MUST_CHECK enum ary_status ary_history_files_seek(struct ary_history_files *files,
						      size_t number, uint64_t seq, uint64_t *out,
						      struct ary_error *err);

/* A line that changes a key, or a Part. Its place has the number of the file as its `slot`. Borrows
 * until the visitor returns. */
struct ary_history_line {
	const struct ary_record *record; /* without its value */
	struct ary_location location;
};

/* If this returns anything but OK, the reading ends with that status. */
typedef enum ary_status (*ary_history_visit)(void *context, const struct ary_history_line *line,
					     struct ary_error *err);

/* Some lines of one file: those that begin at offsets from FROM on and below TO, and whose seqs are
 * from FIRST to LAST. FROM may be in the middle of a line, which is then left out. */
struct ary_history_extent {
	size_t file;
	uint64_t from;
	uint64_t to;
	uint64_t first;
	uint64_t last;
};

/* Visits the lines of EXTENT in their order. Damage in a history file ends the visit with OK,
 * and raises `history.since`. CORRUPT: a log is damaged. IO, NO_MEMORY, SHUTDOWN, or what VISIT
 * returned. */
ARY_MUST_CHECK enum ary_status ary_history_files_scan(struct ary_history_files *files,
						      const struct ary_history_extent *extent,
						      ary_history_visit visit, void *context,
						      struct ary_error *err);

/* As ary_history_files_scan, for the lines of all files with seqs from FIRST to LAST. The files
 * come one by one, and the newest first. A line may come twice, because a crash can leave it in two
 * files. */
ARY_MUST_CHECK enum ary_status ary_history_files_scan_seqs(struct ary_history_files *files,
							   uint64_t first, uint64_t last,
							   ary_history_visit visit, void *context,
							   struct ary_error *err);

/* Reads the line at LOCATION (if its size is not known, that is 0) into LINE, and decodes it. OUT
 * borrows from LINE and SCRATCH. FORGOTTEN: its file is gone. CORRUPT, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_history_files_read(struct ary_history_files *files,
						      const struct ary_location *location,
						      struct ary_buf *line, struct ary_buf *scratch,
						      struct ary_record *out,
						      struct ary_error *err);

#endif
