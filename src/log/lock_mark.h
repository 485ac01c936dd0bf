/* SPDX-License-Identifier: MIT */
/* The metadata marker that distinguishes a lock (api/lock/lock.h) from an ordinary value such as
 * Gemfile.lock.
 *
 * A lock is a value whose key ends with `.lock`, and whose metadata has the name `aryavarth-lock`.
 * Backups, migrations between shards and replication carry the marker like any other metadata.
 *
 * Threads: any. */
#ifndef ARY_LOG_LOCK_MARK_H
#define ARY_LOG_LOCK_MARK_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/status.h"

#define ARY_LOCK_SUFFIX ".lock"
#define ARY_LOCK_MARK_NAME "aryavarth-lock"

/* Whether KEY ends with `.lock`, so that it can name a lock. */
bool ary_lock_mark_has_suffix(struct ary_bytes key);

/* Whether the value of KEY with the metadata META (log/meta.h) is marked as a lock. */
bool ary_lock_mark_is_set(struct ary_bytes key, struct ary_bytes meta);

/* Copies META to OUT, and adds the lock marker. TOO_LARGE if META has no room for it. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_lock_mark_add(struct ary_bytes meta, struct ary_buf *out,
						 struct ary_error *err);

/* Returns the "ID" member of TEXT, a lock's JSON object, owned. Empty: there is no such string, or
 * no memory. */
struct ary_buf ary_lock_mark_read_id(struct ary_bytes text);

#endif
