/* SPDX-License-Identifier: MIT */
/* The restore flag, a dirty bit: it says that the store has only a part of a backup. The command
 * restore sets it in an empty store, and clears it at its end.
 *
 * The flag is a key. So it has its place in the log before the restored keys, and replication,
 * compaction and salvage keep it. Its value names the backup. With any other value, the key is a
 * client's data, which an older store may have. Only a write with `may_restore` sets the flag, and
 * an ordinary removal clears it. Each shard has its own. Change feeds and undo leave it out.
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

/* Whether VALUE has the form "revision N of store M". */
bool ary_restoring_names_backup(struct ary_bytes value);

/* The same for the value in LINE, a record of the log. Also true if LINE cannot be decoded. */
bool ary_restoring_line_names_backup(struct ary_bytes line);

static inline bool ary_restoring_is_flag(struct ary_bytes key, struct ary_bytes value)
{
	return ary_restoring_is_key(key) && ary_restoring_names_backup(value);
}

#endif
