/* SPDX-License-Identifier: MIT */
/* Log retention in a cluster: compaction spares the records that other nodes need to catch up.
 *
 * Threads: the commit thread's. */
#ifndef ARY_STORE_COMPACTION_CATCH_UP_H
#define ARY_STORE_COMPACTION_CATCH_UP_H

#include "store/compaction/picker.h"

struct ary_store;

/* Excludes the newest segments from compaction, because other nodes may need their records to catch
 * up. SEGMENTS has COUNT items, oldest first. Returns how many of them may still be compacted.
 *
 * Goes from the newest segment backwards, until the excluded segments reach a target size or a
 * merged segment comes. The target is the size of the live data, but at most FREE_BYTES and at
 * least BYTES_MIN. That is enough for a node that copies the store, if the cluster writes less than
 * half as fast as the node copies. */
size_t ary_catch_up_skip_recent(const struct ary_picker_segment *segments, size_t count,
				uint64_t free_bytes, uint64_t bytes_min);

/* Returns how many of STORE's oldest segments may be compacted. SEGMENTS describes all COUNT of
 * them. With SPARES_NOTHING, only a segment with uncommitted entries is left out. */
size_t ary_catch_up_spare(struct ary_store *store, const struct ary_picker_segment *segments,
			  size_t count, bool spares_nothing);

#endif
