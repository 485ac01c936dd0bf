/* SPDX-License-Identifier: MIT */
/* The restore flag, a dirty bit: it says that the store has only a part of a backup. The command
 * restore sets it in an empty store, and clears it at its end.
 *
 * The flag is a key. So it has its place in the log before the restored keys, and replication,
 * compaction and salvage keep it. Its value names the backup. Only a write with
 * `may_restore` sets the key, and an ordinary removal clears it. Each shard has its own.
 * Change feeds and undo leave it out.
 *
 * Threads: any. */
#ifndef ARY_CHANGE_RESTORING_H
#define ARY_CHANGE_RESTORING_H

#include <stdbool.h>

#include "base/bytes.h"

#define ARY_RESTORING_KEY "aryavarth:restoring"

#define ARY_RESTORING_HINT \
	"a restore has not finished, so the store may lack keys; unless it is still running, " \
	"run aryavarth restore again"

static inline bool ary_restoring_is_key(struct ary_bytes key)
{
	return ary_bytes_equal(key, ary_bytes_of(ARY_RESTORING_KEY));
}

#endif
