/* SPDX-License-Identifier: MIT */
/* Finds out which files in the logs' folder are in use, from the highest number downwards. A merged
 * log replaces the logs from its own number down to its base: their files are obsolete. All logs
 * below one that begins with a Base record are obsolete, and so are all temporary files. See
 * docs/FORMAT.md, "Compaction".
 *
 * Threads: open's. */
#ifndef ARY_STORE_DATADIR_INVENTORY_H
#define ARY_STORE_DATADIR_INVENTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "env/env.h"

/* What the first line of a merge says. All zero: the log is not merged. */
struct ary_inventory_merge {
	uint64_t crc_digits; /* ary_record_crc_digits of that line */
	uint64_t cleaned;    /* the other fields are those of the record */
	uint64_t merges;
	uint64_t others;
};

struct ary_inventory {
	uint64_t *segments; /* the numbers of the logs in use, rising; owned */
	uint64_t *bases;    /* the `base` of each; its own number if it is not merged; owned */
	struct ary_inventory_merge *merges; /* of each; owned */
	size_t segment_count;
	uint64_t *obsolete; /* logs that a merged log replaces; owned */
	size_t obsolete_count;
	uint64_t *temporary; /* numbers of N.log.tmp; owned */
	size_t temporary_count;
	bool is_replicated;   /* several machines have the store: a log has format version 2 */
	bool is_sharded;      /* some keys live in another store: a log has version 3 or 4 */
	size_t foreign_count; /* files with other names, which are left alone */
	uint64_t bytes;	      /* of the logs in use */
	bool has_base;	      /* the first of them begins with a Base record */
	bool last_empty;      /* the last of them is an empty file, and not the only one */
	bool has_damaged;     /* the first line of one before the last is not intact */
};

/* Lists the files of DIR, and changes nothing. On success the caller releases *OUT.
 * CORRUPT: a log is missing. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_inventory_load(struct ary_dir *dir, struct ary_inventory *out,
						  struct ary_error *err);

/* As ary_inventory_load, but a missing log is no error. */
ARY_MUST_CHECK enum ary_status ary_inventory_load_unchecked(struct ary_dir *dir,
							    struct ary_inventory *out,
							    struct ary_error *err);

/* As ary_inventory_load_unchecked, but a first line that the disk cannot read is no error either.
 * Its log then counts as one that is not merged. */
ARY_MUST_CHECK enum ary_status ary_inventory_load_lenient(struct ary_dir *dir,
							  struct ary_inventory *out,
							  struct ary_error *err);

/* CORRUPT: a log is missing before the I-th log in use. The text begins with its name. */
ARY_MUST_CHECK enum ary_status ary_inventory_check_gap(const struct ary_inventory *inventory,
						       size_t i, struct ary_error *err);

/* Returns the place of the last merge that was made, in `merges`. `segment_count`: it is
 * unknown. */
size_t ary_inventory_last_merge(const struct ary_inventory *inventory);

/* Returns the checksum over all merges except the I-th. That one states the same in `others`,
 * unless an earlier version of the program has made a merge since. */
uint32_t ary_inventory_crc_others(const struct ary_inventory *inventory, size_t i);

/* CORRUPT: the logs are not of one moment, as if they were copied one by one during compactions. A
 * merge may have dropped removals because lower logs no longer had the values. If these have them
 * again, the values are back. The I-th log is the last merge. Nothing is checked if another merge
 * does not state `merges`, and its `cleaned` is not lower than that of the last one, or missing: a
 * version that does not know the field may have compacted the store since. */
ARY_MUST_CHECK enum ary_status ary_inventory_check_merges(const struct ary_inventory *inventory,
							  size_t i, struct ary_error *err);

void ary_inventory_release(struct ary_inventory *inventory);

/* Removes the obsolete and the temporary files. The names of the logs in use must be durable
 * before. */
ARY_MUST_CHECK enum ary_status ary_inventory_remove_unused(struct ary_dir *dir,
							   const struct ary_inventory *inventory,
							   struct ary_error *err);

#endif
