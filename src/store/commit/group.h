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

/* Commits WRITES, an ordered list that may be empty. It has at most ARY_GROUP_WRITES_MAX writes,
 * counting each write of a batch, or one larger batch alone. Fills in the result of each write; the
 * caller then calls each `done`. The group also gets the Expire records that are due. */
void ary_group_commit(struct ary_store *store, struct ary_write *writes);

/* One attempt of ary_group_commit: accepts or refuses each of WRITES, and stores the group. If the
 * group fails, the results in WRITES are meaningless. *HAD_EXPIRES_OUT says whether the group
 * failed and had Expire records. */
ARY_MUST_CHECK enum ary_status ary_group_try(struct ary_store *store, struct ary_write *writes,
					     bool *had_expires_out, struct ary_error *err);

#endif
