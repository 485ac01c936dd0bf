/* SPDX-License-Identifier: MIT */
/* store/datadir knows the files of a data directory, and reads and validates them without an open
 * store: the segments of the log, WATERMARK, SNAPSHOT, NODE and TERM. Recovery, compaction,
 * `verify` and `salvage` share this code.
 *
 * The inventory says which segment files are in use. There is no manifest: the first line of each
 * segment says which segments it replaces. The files are examined from the highest number
 * downwards.
 * - A merged segment replaces all segments from its `base` up to its own number. Their files are
 *   obsolete.
 * - All segments below one that begins with a Base record are obsolete, and so are all temporary
 *   files.
 * - The segments in use must cover all numbers without a gap.
 * See FORMAT.md, "Compaction".
 *
 * Threads: the one that opens the store. */
#ifndef ARY_STORE_DATADIR_INVENTORY_H
#define ARY_STORE_DATADIR_INVENTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "env/env.h"

/* The fields of the first record of a merged segment. All zero: the segment is not merged. */
struct ary_inventory_merge {
	uint64_t crc_digits; /* checksum of the segment's first record; identifies the merge */
	/* `cleaned`, `merges` and `others` are the record's fields of the same names; see
	 * log/record.h */
	uint64_t cleaned;
	uint64_t merges;
	uint64_t others;
};

struct ary_inventory {
	uint64_t *segments; /* the numbers of the segments in use, ascending; owned */
	/* One number for each segment. For a merged segment it is the lowest segment number that it
	 * replaces, otherwise the segment's own number. Owned. */
	uint64_t *bases;
	struct ary_inventory_merge *merges; /* one per segment; owned */
	size_t segment_count;
	uint64_t *obsolete; /* numbers of the segments that a merged segment replaces; owned */
	size_t obsolete_count;
	uint64_t *temporary; /* the numbers N of the files N.log.tmp; owned */
	size_t temporary_count;
	bool is_replicated;   /* a segment has a format version of a replicated store */
	bool is_sharded;      /* a segment has format version 3 or 4: other shards own some keys */
	size_t foreign_count; /* files with unknown names, which are left alone */
	uint64_t bytes;	      /* total size of the segments in use */
	bool has_base;	      /* the first segment in use begins with a Base record */
	bool last_empty;      /* the last segment is an empty file, and not the only segment */
	bool has_damaged;     /* a segment other than the last has a damaged first line */
};

/* Lists the segment files of DIR, and changes nothing. On success the caller releases *OUT.
 * CORRUPT if a segment is missing. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_inventory_load(struct ary_dir *dir, struct ary_inventory *out,
						  struct ary_error *err);

/* Like ary_inventory_load, but a missing segment is not an error. */
ARY_MUST_CHECK enum ary_status ary_inventory_load_unchecked(struct ary_dir *dir,
							    struct ary_inventory *out,
							    struct ary_error *err);

/* Like ary_inventory_load_unchecked, but also tolerates an I/O error while reading the first line
 * of a segment. Such a segment is treated as an ordinary one, not as the output of a merge. */
ARY_MUST_CHECK enum ary_status ary_inventory_load_lenient(struct ary_dir *dir,
							  struct ary_inventory *out,
							  struct ary_error *err);

/* Fails with CORRUPT if a segment is missing right before the I-th segment in use. The error text
 * begins with the name of the missing file. */
ARY_MUST_CHECK enum ary_status ary_inventory_check_gap(const struct ary_inventory *inventory,
						       size_t i, struct ary_error *err);

/* Returns the index in `merges` of the most recently merged segment, or `segment_count` if none is
 * known. */
size_t ary_inventory_last_merge(const struct ary_inventory *inventory);

/* Returns a fingerprint of all merged segments except the I-th: the CRC-32C over the checksums of
 * their first records. If the I-th is the most recently merged segment, its first record has the
 * same fingerprint in the field `others`. The two differ if an earlier version of the program has
 * compacted the store since. */
uint32_t ary_inventory_crc_others(const struct ary_inventory *inventory, size_t i);

/* Fails with CORRUPT if the segments are from different points in time, as when someone copied the
 * files one by one while compactions ran. Deleted keys could then come back: a merge drops a
 * tombstone once no lower segment has the value, but an older copy of that segment still has it. I
 * is the index of the most recently merged segment.
 *
 * The check is skipped if an earlier version of the program may have compacted the store after that
 * merge. This is assumed if the first record of another merged segment lacks the field `merges`,
 * and its `cleaned` is missing or at least that of segment I. */
ARY_MUST_CHECK enum ary_status ary_inventory_check_merges(const struct ary_inventory *inventory,
							  size_t i, struct ary_error *err);

void ary_inventory_release(struct ary_inventory *inventory);

/* Removes the segments that a merge has replaced, and the temporary files of unfinished merges. The
 * caller must have synced DIR, so that the names of the segments in use are durable. */
ARY_MUST_CHECK enum ary_status ary_inventory_remove_unused(struct ary_dir *dir,
							   const struct ary_inventory *inventory,
							   struct ary_error *err);

#endif
