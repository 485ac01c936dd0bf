/* SPDX-License-Identifier: MIT */
/* Installs the output of a merge in the running store: points the index at the new segment in small
 * steps, and removes the input segments.
 *
 * Threads: the compaction thread's, unless a function says otherwise. */
#ifndef ARY_STORE_COMPACTION_INSTALL_H
#define ARY_STORE_COMPACTION_INSTALL_H

#include "store/compaction/merge.h"

/* Fails with CORRUPT if the inputs of MERGE have more live bytes than it has FOUND in them. The
 * index then points to records that the inputs lack, as when a segment was edited that SNAPSHOT
 * lists. Threads: the commit thread's. */
ARY_MUST_CHECK enum ary_status ary_install_check_found(struct ary_store *store,
						       const struct ary_merge *merge,
						       uint64_t found_bytes, struct ary_error *err);

/* Takes ENTRY, the output of MERGE, whose file has its final name already. The merge has dropped
 * tombstones up to PURGED_SEQ. After a failure, the segment table is `broken`. */
ARY_MUST_CHECK enum ary_status ary_install_merged(struct ary_store *store,
						  const struct ary_merge *merge,
						  struct ary_segment_entry *entry,
						  uint64_t purged_seq, struct ary_error *err);

#endif
