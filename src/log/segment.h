/* SPDX-License-Identifier: MIT */
/* One open file of the log. One thread appends to it, many read it, and the last reference closes
 * it.
 *
 * Threads: append, sync and repair belong to one thread at a time (the commit thread, or recovery
 * before it starts). read_line, ref and unref: any thread. */
#ifndef ARY_LOG_SEGMENT_H
#define ARY_LOG_SEGMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

struct ary_record;
struct ary_segment;

/* Creates the file of log NUMBER, under its temporary name if TEMPORARY. Does not make the name
 * durable. EXISTS: there is such a file. Returns owned: one reference. SLOT is a number by which
 * the caller identifies this object as long as it lives. */
ARY_MUST_CHECK enum ary_status ary_segment_create(struct ary_dir *dir, uint64_t number,
						  bool temporary, uint32_t slot,
						  struct ary_segment **out, struct ary_error *err);

/* Opens the file of log NUMBER for reading. Returns owned: one reference. */
ARY_MUST_CHECK enum ary_status ary_segment_open(struct ary_dir *dir, uint64_t number, uint32_t slot,
						struct ary_segment **out, struct ary_error *err);

/* Opens the file of SEGMENT again, now for reading and writing. ary_segment_open has opened it in
 * DIR. Logs that are only read are never opened for writing, because some file systems (overlays)
 * copy a file that is. The file is no longer mapped afterwards. Call this while no other thread
 * uses SEGMENT. */
ARY_MUST_CHECK enum ary_status ary_segment_make_writable(struct ary_segment *segment,
							 struct ary_dir *dir,
							 struct ary_error *err);

/* Lets lines in the first BYTES of the file be read from memory (env.h, ary_file_map); 0: none.
 * Call it at most once, right after the file was created, opened or made writable. */
void ary_segment_map(struct ary_segment *segment, uint64_t bytes);

struct ary_segment *ary_segment_ref(struct ary_segment *segment);

/* Takes one reference (NULL is fine); the last one closes the file. */
void ary_segment_unref(struct ary_segment *segment);

uint64_t ary_segment_number(const struct ary_segment *segment);
uint32_t ary_segment_slot(const struct ary_segment *segment);

/* The bytes of the log so far (an opened one begins with the size of its file), and how many of
 * them are known to be durable. */
uint64_t ary_segment_bytes(const struct ary_segment *segment);
uint64_t ary_segment_durable_bytes(const struct ary_segment *segment);

/* Returns the Seal that ends a log with LINES lines; the caller adds its seq and time. MERGE: the
 * log, if it lacks lines of others. Its Seal states that everything before it is durable, so that
 * no damage can look like a torn tail, and that removals up to FORGOTTEN are forgotten. NULL: the
 * log has all lines. */
struct ary_record ary_segment_seal(const struct ary_segment *merge, uint64_t lines,
				   uint64_t purged_seq);

/* Returns borrowed until the last unref, or until ary_segment_make_writable. */
struct ary_file *ary_segment_file(struct ary_segment *segment);

/* Appends BYTES. If that fails, it cuts the file back to its previous end and syncs it, so that
 * nothing of a refused write can come back, and returns the cause (NO_SPACE, IO).
 * UNCERTAIN: the cut failed, too. What is on disk is unknown, and nothing more may be written. */
ARY_MUST_CHECK enum ary_status ary_segment_append(struct ary_segment *segment,
						  struct ary_bytes bytes, struct ary_error *err);

/* Writes BYTES newlines after the end, unless there are some already. The next appends then do not
 * change the size of the file, which a sync would have to store, too (on ext4 it waits for one
 * write less). If this fails, nothing is lost: the file then grows with each append. Readers ignore
 * newlines at the end of the file. */
void ary_segment_preallocate(struct ary_segment *segment, size_t bytes);

/* Cuts off preallocated newlines that were not used. Call it when nothing more will be appended. If
 * it fails, they stay in the file. */
void ary_segment_trim(struct ary_segment *segment);

/* Makes everything appended durable. UNCERTAIN: the sync failed, whatever the cause. It is never
 * retried, and nothing more may be written. */
ARY_MUST_CHECK enum ary_status ary_segment_sync(struct ary_segment *segment, struct ary_error *err);

/* For recovery: makes [0, END) the durable contents. It writes [FROM, END) back over itself,
 * because after a failed sync the kernel may treat these bytes as stored although they are not.
 * Then it cuts the file at END and syncs it.
 * CORRUPT: the file ends before END. UNCERTAIN: the cut or the sync failed. IO, NO_SPACE,
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_segment_repair(struct ary_segment *segment, uint64_t from,
						  uint64_t end, struct ary_error *err);

/* Reads the line of SIZE bytes at OFFSET into OUT, which is emptied first. CORRUPT: the file ends
 * before the line does. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_segment_read_line(struct ary_segment *segment, uint64_t offset,
						     uint32_t size, struct ary_buf *out,
						     struct ary_error *err);

/* As ary_segment_read_line, but only from the page cache. WOULD_BLOCK: the line is not there. */
ARY_MUST_CHECK enum ary_status ary_segment_read_cached_line(struct ary_segment *segment,
							    uint64_t offset, uint32_t size,
							    struct ary_buf *out,
							    struct ary_error *err);

#endif
