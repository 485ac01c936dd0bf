/* SPDX-License-Identifier: MIT */
/* Writes the archive file of one merge. That file gets the lines that the merge drops.
 *
 * Archiving is best effort. If a write fails or the room is needed, the merge continues without
 * archiving, because without compaction the disk would fill up. The history horizon then rises to
 * the last seq that the merge has taken into account. The store reports this loss of history as an
 * early drop (early_drop.h).
 *
 * Threads: the compaction thread's. Memory: 1 MiB, or the size of one line if that is more. */
#ifndef ARY_STORE_ARCHIVE_WRITER_H
#define ARY_STORE_ARCHIVE_WRITER_H

#include "log/scan.h"
#include "store/archive/early_drop.h"
#include "store/archive/horizons.h"
#include "store/archive/table.h"
#include "store/core/rate_limit.h"

/* A line of at least this size bypasses the write buffer: copying it would cost more than a
 * separate write. */
enum { ARY_MERGE_UNBUFFERED_BYTES_MIN = 128 * 1024 };

/* The size of each of a merge's two write buffers: for the new segment, and for the archive. */
size_t ary_archive_writer_buffer_bytes(void);

struct ary_archive_writer {
	struct ary_store *store;
	struct ary_pacer *pacer; /* borrowed */
	bool is_wanted;		 /* archiving was requested; if it fails, `reason` says why */
	enum ary_early_drop_reason reason;
	/* the lines that the merge drops go to the archive; if false, they are lost */
	bool is_archiving;
	bool has_lost; /* a line was dropped without being archived */
	bool is_committed;
	struct ary_dir *dir; /* NULL until the file is created; borrowed */
	struct ary_file *file;
	struct ary_buf buffer; /* lines that are not yet in the file */
	uint64_t lines;
	/* Describes the archive file that is being written. `entry.ref.seq` is 0 until the file has
	 * its final name. */
	struct ary_archive_entry entry;
	uint64_t seq;		 /* the merge has taken all writes up to this seq into account */
	uint64_t time_ms;	 /* time of the record with `seq` */
	uint64_t created_ms_max; /* the caller may lower this, so that the file expires earlier */
	struct ary_horizons_update omitted; /* the caller notes the excepted lines here */
};

/* Initialises WRITER for one merge. IS_WANTED says whether to archive the lines that the merge
 * drops. If so, removes old archive files until HISTORY_BYTES fit the size limit. PACER limits the
 * write rate. The caller must always release WRITER. */
void ary_archive_writer_begin(struct ary_archive_writer *writer, struct ary_store *store,
			      struct ary_pacer *pacer, bool is_wanted, uint64_t history_bytes);

/* Makes WRITER, which has no line yet, archive nothing, for lack of disk space. */
void ary_archive_writer_stop(struct ary_archive_writer *writer);

/* Archives LINE, a record that the merge drops. After NO_MEMORY, BUSY or NO_SPACE, the caller
 * must fail the merge, which can be retried later. */
ARY_MUST_CHECK enum ary_status ary_archive_writer_add(struct ary_archive_writer *writer,
						      const struct ary_scan_line *line,
						      struct ary_error *err);

/* Finishes the archive file, and makes it durable under its final name. SEQ is the last write that
 * the merge knew of when it chose which lines to drop, and TIME_MS is the time of that write. Fills
 * OUT with the archive fields for the Seal of the merged segment. Fails as
 * ary_archive_writer_add. */
ARY_MUST_CHECK enum ary_status ary_archive_writer_seal(struct ary_archive_writer *writer,
						       uint64_t seq, uint64_t time_ms,
						       struct ary_record_archive *out,
						       struct ary_error *err);

/* Publishes the archive file to readers. Called just before the merge replaces its segments. */
void ary_archive_writer_commit(struct ary_archive_writer *writer);

/* Releases WRITER. Removes the archive file, unless it was committed. */
void ary_archive_writer_release(struct ary_archive_writer *writer);

#endif
