/* SPDX-License-Identifier: MIT */
/* The disk space of one merge. A merge writes its segment and its archive file before it removes
 * its inputs, so it claims space for both.
 *
 * If both do not fit, the merge is postponed: the stale lines are history in the log too. Only a
 * merge whose space is needed makes history yield: first the oldest archive files, and then the
 * lines that it drops.
 *
 * Threads: the compaction thread's. */
#ifndef ARY_STORE_COMPACTION_CLAIM_H
#define ARY_STORE_COMPACTION_CLAIM_H

#include "store/archive/writer.h"
#include "store/compaction/merge.h"

/* Returns the most that a merge can claim, if the whole archive and all readers yield. Threads: the
 * commit thread's. */
uint64_t ary_claim_bytes_max(struct ary_store *store);

/* Claims the space for MERGE, which drops HISTORY_BYTES. Stops ARCHIVE if only the segment fits.
 * After
 * OK, the caller must call ary_claim_end.
 * WOULD_BLOCK: the merge is postponed. NO_SPACE: the segment does not fit, even without history. */
ARY_MUST_CHECK enum ary_status ary_claim_begin(struct ary_store *store,
					       const struct ary_merge *merge,
					       uint64_t history_bytes,
					       struct ary_archive_writer *archive,
					       struct ary_error *err);

/* Ends the claim of MERGE, whose result is STATUS. */
void ary_claim_end(struct ary_store *store, const struct ary_merge *merge, enum ary_status status);

/* Fails with NO_SPACE, and says that a merge needs LACKING_BYTES more, and the space to archive
 * HISTORY_BYTES. */
enum ary_status ary_claim_refuse(uint64_t lacking_bytes, uint64_t history_bytes,
				 struct ary_error *err);

#endif
