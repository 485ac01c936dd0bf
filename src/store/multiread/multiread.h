/* SPDX-License-Identifier: MIT */
/* A multi-read reads the records of many index entries for one request: a list or a multi-get.
 *
 * The caller adds its entries first, and then reads them in that order. Each value is read as it
 * was then, even if its key has changed since. So the reads see all writes of a batch or none, as
 * the look-ups did, however long they wait for the disk.
 *
 * Knowing the next records makes each one cheaper:
 * - On an event loop, short records are copied from a memory map, if mapping.h allows it. The
 *   processor fetches the next ones meanwhile.
 * - On other threads, the disk is asked for many records at once (prefetch.h).
 * - The request takes one reference to each segment, and adds to the store's read counter once.
 *
 * Threads: one at a time for each multi-read.
 * Memory: about 80 bytes an entry, and one record at a time. */
#ifndef ARY_STORE_MULTIREAD_MULTIREAD_H
#define ARY_STORE_MULTIREAD_MULTIREAD_H

#include "base/memory/charge.h"
#include "index/index.h"
#include "log/segment.h"
#include "store/store.h"

enum { ARY_MULTIREAD_RECENT_SEGMENTS = 128 };

/* Set the first three fields, and zero the rest, which is private. */
struct ary_multiread {
	struct ary_store *store;
	bool may_block; /* otherwise a record that is not in the page cache is WOULD_BLOCK */
	struct ary_charge *charge; /* raised before each read; NULL: no limit */
	struct ary_buf records;	   /* those added since the last ary_multiread_clear */
	size_t prepared;	   /* so many of `records` were looked up in a map, or prefetched */
	bool may_map;
	struct ary_buf segments; /* pointers that each hold a reference */
	struct ary_segment *recent[ARY_MULTIREAD_RECENT_SEGMENTS]; /* of `segments`, by slot */
	struct ary_value value; /* read last; all reads share its buffers */
	uint64_t reads;
};

/* Adds ENTRY, the index entry of KEY, and sets *NUMBER_OUT to its number. If a compaction has
 * replaced its segment, reloads ENTRY from the index first. Does no I/O, so the index may be
 * frozen. NOT_FOUND: KEY has been removed. NO_MEMORY. Neither has an error text. */
ARY_MUST_CHECK enum ary_status ary_multiread_add(struct ary_multiread *multiread,
						 struct ary_bytes key, struct ary_entry *entry,
						 size_t *number_out);

/* Reads the entry NUMBER, which is that of KEY. Checks no TTL, and acquires no parts. *OUT is
 * borrowed until the next read. WOULD_BLOCK, BUSY, IO, CORRUPT, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_multiread_read(struct ary_multiread *multiread, size_t number,
						  struct ary_bytes key, struct ary_value **out,
						  struct ary_error *err);

/* As ary_multiread_read, but gives the value as ary_store_get does. NOT_FOUND: it has expired. If
 * KEY has changed, and the value's TTL or parts are gone, this reads the current value instead. */
ARY_MUST_CHECK enum ary_status ary_multiread_get(struct ary_multiread *multiread, size_t number,
						 struct ary_bytes key, struct ary_value **out,
						 struct ary_error *err);

/* Forgets the entries, so that numbers begin at 0 again. Keeps the segments. */
void ary_multiread_clear(struct ary_multiread *multiread);

void ary_multiread_release(struct ary_multiread *multiread);

#endif
