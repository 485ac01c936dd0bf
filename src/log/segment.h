/* SPDX-License-Identifier: MIT */
/* A segment: one open file of the log, reference-counted. One thread appends to it, many read it,
 * and the last reference closes it. A reader whose pace a client sets takes a *pin* instead: a weak
 * reference, which the store can revoke if it needs the file's disk space.
 *
 * Threads: append, sync and repair belong to one thread at a time (the commit thread, or recovery
 * before it starts). read_line, references and pins: any thread. */
#ifndef ARY_LOG_SEGMENT_H
#define ARY_LOG_SEGMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

struct ary_record;
struct ary_segment;

/* Consecutive bytes of a segment's file. All zero: no bytes. */
struct ary_segment_range {
	struct ary_segment *segment; /* holds one reference */
	uint64_t offset;
	uint64_t bytes;
};

/* Creates the file of segment NUMBER, under its temporary name if TEMPORARY. Does not fsync the
 * directory. EXISTS if there is such a file. Returns owned: one reference. SLOT is the caller's id
 * for the open segment; index entries refer to the segment by it. */
ARY_MUST_CHECK enum ary_status ary_segment_create(struct ary_dir *dir, uint64_t number,
						  bool temporary, uint32_t slot,
						  struct ary_segment **out, struct ary_error *err);

/* Opens the file of segment NUMBER for reading. SLOT is the caller's id for the open segment, by
 * which index entries refer to it. Returns owned: one reference. */
ARY_MUST_CHECK enum ary_status ary_segment_open(struct ary_dir *dir, uint64_t number, uint32_t slot,
						struct ary_segment **out, struct ary_error *err);

/* Reopens the file of SEGMENT, which ary_segment_open has opened in DIR, for reading and writing.
 * Segments are opened read-only at first, because an overlay file system copies every file that is
 * opened for writing. Call this while no other thread uses SEGMENT. */
ARY_MUST_CHECK enum ary_status ary_segment_make_writable(struct ary_segment *segment,
							 struct ary_dir *dir,
							 struct ary_error *err);

struct ary_segment *ary_segment_ref(struct ary_segment *segment);

/* Drops one reference (NULL is fine); the last one closes the file. */
void ary_segment_unref(struct ary_segment *segment);

/* Whether SEGMENT has a reference besides that of the caller. */
bool ary_segment_has_other_refs(const struct ary_segment *segment);

/* Pins SEGMENT, of which the caller has a reference or a pin. A pin keeps SEGMENT valid, but only a
 * reference keeps its file open. */
struct ary_segment *ary_segment_pin(struct ary_segment *segment);
void ary_segment_unpin(struct ary_segment *segment);
/* For the holder of a reference. */
bool ary_segment_is_pinned(const struct ary_segment *segment);

/* Returns a reference for the holder of a pin; NULL if the pins are revoked, or the file is
 * closed. */
struct ary_segment *ary_segment_try_ref(struct ary_segment *segment);

/* Returns the file of SEGMENT for the holder of a pin, borrowed. It can only be read. Once the pins
 * are revoked, reads fail with BUSY. */
struct ary_file *ary_segment_pinned_file(struct ary_segment *segment);

/* Revokes all pins of SEGMENT. */
void ary_segment_revoke(struct ary_segment *segment);
bool ary_segment_is_revoked(const struct ary_segment *segment);

uint64_t ary_segment_number(const struct ary_segment *segment);
uint32_t ary_segment_slot(const struct ary_segment *segment);

/* The size of SEGMENT's contents (after ary_segment_open: the file's size), and how many of these
 * bytes are known to be durable. */
uint64_t ary_segment_bytes(const struct ary_segment *segment);
uint64_t ary_segment_durable_bytes(const struct ary_segment *segment);

/* Returns the Seal record that ends a segment with LINES lines; the caller adds its seq and time.
 * MERGE is NULL for an ordinary segment. If a compaction or a salvage has written the segment,
 * MERGE is that segment. The Seal then states how many bytes of MERGE are durable, so that no
 * damage can look like a torn tail. It also states that tombstones up to PURGED_SEQ were purged. */
struct ary_record ary_segment_seal(const struct ary_segment *merge, uint64_t lines,
				   uint64_t purged_seq);

/* Returns the open file of SEGMENT, borrowed until the last unref or ary_segment_make_writable. */
struct ary_file *ary_segment_file(struct ary_segment *segment);

/* Appends BYTES. If that fails, truncates the file to its previous end and fsyncs it, so that no
 * part of a refused write can reappear, and returns the cause (NO_SPACE, IO).
 * UNCERTAIN if that rollback failed, too: the contents on disk are unknown, and nothing more may be
 * written. */
ARY_MUST_CHECK enum ary_status ary_segment_append(struct ary_segment *segment,
						  struct ary_bytes bytes, struct ary_error *err);

/* The two steps of ary_segment_append. If the write fails with STATUS, the caller must roll it
 * back, which returns STATUS or UNCERTAIN. It may free disk space in between. */
ARY_MUST_CHECK enum ary_status ary_segment_write(struct ary_segment *segment,
						 struct ary_bytes bytes, struct ary_error *err);
ARY_MUST_CHECK enum ary_status ary_segment_roll_back(struct ary_segment *segment,
						     enum ary_status status, struct ary_error *err);

/* Preallocates: writes BYTES newlines after the last record, unless earlier ones are still unused.
 * The next appends overwrite them, so fsync need not store a new file size (on ext4 this saves one
 * write). A failure is harmless: the file then grows with each append. Readers ignore newlines at
 * the end of the file. */
void ary_segment_preallocate(struct ary_segment *segment, size_t bytes);

/* Truncates the unused preallocated newlines, and what the file system has preallocated. Call it
 * when nothing more will be appended. If it fails, they stay in the file. */
void ary_segment_trim(struct ary_segment *segment);

/* Makes everything appended durable (fsync). UNCERTAIN if the fsync failed, whatever the cause. It
 * is never retried, and nothing more may be written. */
ARY_MUST_CHECK enum ary_status ary_segment_sync(struct ary_segment *segment, struct ary_error *err);

/* For recovery: makes [0, END) the durable contents. Rewrites [FROM, END) in place, because after a
 * failed fsync the kernel may treat these pages as clean although they are not on disk. Then
 * truncates the file at END and fsyncs it.
 * CORRUPT if the file ends before END. UNCERTAIN if the truncation or the fsync failed. IO,
 * NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_segment_repair(struct ary_segment *segment, uint64_t from,
						  uint64_t end, struct ary_error *err);

/* Reads the line of SIZE bytes at OFFSET into OUT, which is emptied first. CORRUPT if the file ends
 * before the line does. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_segment_read_line(struct ary_segment *segment, uint64_t offset,
						     uint32_t size, struct ary_buf *out,
						     struct ary_error *err);

/* As ary_segment_read_line, but only from the page cache. WOULD_BLOCK on a cache miss. */
ARY_MUST_CHECK enum ary_status ary_segment_read_cached_line(struct ary_segment *segment,
							    uint64_t offset, uint32_t size,
							    struct ary_buf *out,
							    struct ary_error *err);

#endif
