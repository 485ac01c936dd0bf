/* SPDX-License-Identifier: MIT */
/* The large segments that a merge has replaced, and that a reader or a change feed still uses.
 * Whoever drops the last reference to a removed segment waits until its blocks are freed
 * (ARY_FREE_STEP_BYTES). That must be no thread that serves clients. So the compaction thread keeps
 * a reference until it is the last one.
 *
 * Threads: the compaction thread's. */
#ifndef ARY_STORE_COMPACTION_RETIRED_H
#define ARY_STORE_COMPACTION_RETIRED_H

#include "base/bytes.h"
#include "log/segment.h"

/* All zero is an empty list. */
struct ary_retired {
	struct ary_buf segments; /* array of struct ary_segment *, with one reference each */
};

/* Takes a reference to SEGMENT, and drops it at once if it is the last one. */
void ary_retired_add(struct ary_retired *retired, struct ary_segment *segment);

/* Closes the segments that nobody else uses any more. */
void ary_retired_close_unused(struct ary_retired *retired);

static inline bool ary_retired_is_empty(const struct ary_retired *retired)
{
	return retired->segments.size == 0;
}

/* Drops all references. */
void ary_retired_release(struct ary_retired *retired);

#endif
