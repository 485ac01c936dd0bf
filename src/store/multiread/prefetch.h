/* SPDX-License-Identifier: MIT */
/* Prefetching: asks the disk for the next records of a request at once, so that their reads
 * overlap. One prefetch covers a *wave* of records. The caller reads them, and then begins the next
 * wave. Neighbouring records become one read.
 *
 * Threads: one at a time for each prefetch. It may wait for the disk, so no event loop uses it.
 * Limits: a wave has at most ARY_PREFETCH_RECORDS_MAX records. It ends after 1 MiB, or earlier if
 * memory is short, because the page cache cannot evict pages that are still being read. */
#ifndef ARY_STORE_MULTIREAD_PREFETCH_H
#define ARY_STORE_MULTIREAD_PREFETCH_H

#include "index/index.h"
#include "log/segment.h"

enum { ARY_PREFETCH_RECORDS_MAX = 128 };

/* The fields are private. */
struct ary_prefetch {
	uint64_t gap_bytes;
	uint64_t bytes_left;
	size_t records_left;
	struct ary_segment_range pending; /* not asked for yet */
};

/* Begins a wave. A record joins the read of the previous one if it follows within GAP_BYTES. */
struct ary_prefetch ary_prefetch_begin(uint64_t gap_bytes);

/* Adds the record at LOCATION of SEGMENT. Returns whether the wave takes another one. */
bool ary_prefetch_add(struct ary_prefetch *prefetch, struct ary_segment *segment,
		      const struct ary_location *location);

/* Starts the last read of the wave, and releases PREFETCH. */
void ary_prefetch_end(struct ary_prefetch *prefetch);

#endif
