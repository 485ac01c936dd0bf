/* SPDX-License-Identifier: MIT */
/* Recovery: finds the logs in use, loads their records into the index, cuts off a torn tail, and
 * refuses damaged data. See docs/FORMAT.md, "Torn tail or damage".
 *
 * Before the first read is answered, it syncs the directory, because a killed process may have
 * left the name of a log only in the memory of the system. It also writes everything after the
 * last watermark back over itself and syncs it. After a failed sync the system may treat pages as
 * stored that it never stored, and a cut that was made just before a crash may not be on disk yet.
 *
 * It changes no log before it has read and verified all records that SNAPSHOT does not list.
 * Threads: open's, before any other thread runs. */
#ifndef ARY_STORE_RECOVERY_RECOVER_H
#define ARY_STORE_RECOVERY_RECOVER_H

#include "store/core/state.h"

/* Fills STORE's logs and index from its folder, and makes the folder ready for writing.
 * CORRUPT: the text names file, offset and seqs. The logs are unchanged.
 * UNSUPPORTED: a later version wrote the logs. IO, NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_recover(struct ary_store *store, struct ary_error *err);

#endif
