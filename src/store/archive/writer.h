/* SPDX-License-Identifier: MIT */
/* Writes the file in the folder `history` that one merge makes, with the lines that it drops.
 *
 * If the disk refuses that, or has no room, the merge goes on and keeps nothing. Then all changes
 * up to the last one that it has taken into account may be missing, and the store says so. A
 * compaction is more important: without it the disk would become full.
 *
 * Threads: the compaction thread's. Memory: 1 MiB, or one line that is longer. */
#ifndef ARY_STORE_ARCHIVE_WRITER_H
#define ARY_STORE_ARCHIVE_WRITER_H

#include "log/scan.h"
#include "store/archive/early_drop.h"
#include "store/archive/table.h"
#include "store/core/rate_limit.h"

/* A line of this size is written from where it was read: a copy would cost more than a write. */
enum { ARY_MERGE_UNBUFFERED_BYTES_MIN = 128 * 1024 };

/* What a merge expects to write. */
struct ary_archive_estimate {
	uint64_t dropped_bytes; /* to the archive */
	uint64_t kept_bytes;	/* to its new log */
};

struct ary_archive_writer {
	struct ary_store *store;
	struct ary_pacer *pacer; /* borrowed */
	bool is_wanted;		 /* if the merge keeps nothing all the same, `reason` says why */
	enum ary_early_drop_reason reason;
	bool is_archiving; /* otherwise what the merge drops is lost */
	bool has_lost;	   /* something was dropped that is not kept */
	bool is_committed;
	struct ary_dir *dir; /* NULL until there is a file; borrowed */
	struct ary_file *file;
	struct ary_buf buffer; /* lines that are not yet in the file */
	uint64_t lines;
	struct ary_archive_entry entry; /* `past.seq` 0: the file has no name yet */
	uint64_t seq;			/* the last one that the merge has taken into account */
	uint64_t time_ms;		/* of that record */
};

/* Begins. If the dropped lines are wanted, makes room for them. PACER limits the speed of writing.
 * The caller releases WRITER in any case. */
void ary_archive_writer_begin(struct ary_archive_writer *writer, struct ary_store *store,
			      struct ary_pacer *pacer, bool is_wanted,
			      struct ary_archive_estimate estimate);

/* Takes LINE, which the merge drops. NO_MEMORY, BUSY: the merge must fail, and can be tried
 * again. */
ARY_MUST_CHECK enum ary_status ary_archive_writer_add(struct ary_archive_writer *writer,
						      const struct ary_scan_line *line,
						      struct ary_error *err);

/* All lines are decided, because of writes up to SEQ, which has TIME_MS. Makes the file durable
 * under its name, and fills in what the Seal of the merge must say. Errors as above. */
ARY_MUST_CHECK enum ary_status ary_archive_writer_seal(struct ary_archive_writer *writer,
						       uint64_t seq, uint64_t time_ms,
						       struct ary_record_archive *out,
						       struct ary_error *err);

/* The merge is about to replace its logs: from now on readers find the file. */
void ary_archive_writer_commit(struct ary_archive_writer *writer);

/* Removes the file, unless the merge was committed. */
void ary_archive_writer_release(struct ary_archive_writer *writer);

#endif
