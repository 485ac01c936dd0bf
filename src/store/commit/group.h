/* SPDX-License-Identifier: MIT */
/* One group commit: accepts or refuses each write (precondition.h), appends the records of the
 * accepted writes, makes them durable, and updates the index, in this order. So whatever a reader
 * can see is already as durable as promised.
 *
 * Limits: ARY_GROUP_WRITES_MAX writes, or one batch of up to ARY_BATCH_WRITES_MAX.
 * Threads: the commit thread's. */
#ifndef ARY_STORE_COMMIT_GROUP_H
#define ARY_STORE_COMMIT_GROUP_H

#include <stdbool.h>

#include "store/store.h"

enum { ARY_GROUP_WRITES_MAX = 1024 };

/* Commits WRITES, an ordered list that may be empty. The list has at most ARY_GROUP_WRITES_MAX
 * writes, where each write of a batch counts. A larger batch must be alone in the list. Fills in
 * the result of each write; the caller then calls each write's `done`. The group also gets the
 * Expire records that are due.
 * Returns false if the group stalls for disk space (store/space/admission.h). Nothing is stored
 * then, the results are meaningless, and the caller must try again. */
bool ary_group_commit(struct ary_store *store, struct ary_write *writes);

/* Makes one attempt for ary_group_commit: accepts or refuses each of WRITES, and stores the
 * accepted ones as a group. On failure, the results in WRITES are meaningless. Sets
 * *HAD_EXPIRES_OUT to whether the attempt failed with Expire records in the group. */
ARY_MUST_CHECK enum ary_status ary_group_try(struct ary_store *store, struct ary_write *writes,
					     bool *had_expires_out, struct ary_error *err);

#endif
