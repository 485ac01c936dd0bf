/* SPDX-License-Identifier: MIT */
/* The store ID: a random number that distinguishes a store from all others. Change feeds send it
 * with each MARK, so that a backup or a copy never resumes from another store: an emptied disk gets
 * a new ID. The ID is kept in the file NODE.
 *
 * Threads: any for the first two functions; the others belong to the open, and to the start of a
 * cluster. */
#ifndef ARY_STORE_FEED_STORE_ID_H
#define ARY_STORE_FEED_STORE_ID_H

#include <stdint.h>

#include "base/status.h"
#include "store/datadir/node_file.h"
#include "store/store.h"

/* Returns the ID of STORE. 0: it has none, and ERR (may be NULL) gets the reason. */
uint64_t ary_store_id(const struct ary_store *store, struct ary_error *err);

/* Checks that a feed consumer can resume from STORE without a RESET. The consumer has the changes
 * of the store with ID up to seq AFTER, for the keys with PREFIX. If AFTER is 0 or ARY_SEQ_MAX, the
 * consumer wants everything, so only ID is checked. The text of ERR is for users.
 * CONFLICT: STORE has another ID, or none. NOT_FOUND: it is the same store, but does not have all
 * changes after AFTER. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_store_check_resume(struct ary_store *store, uint64_t id,
						      uint64_t after, struct ary_bytes prefix,
						      struct ary_error *err);

/* Reads the file NODE into OUT. INVALID: the directory has an incomplete copy of a store. IO,
 * NO_MEMORY. A damaged NODE does not fail the open: it matters only to clusters, and to callers
 * that need the ID. */
ARY_MUST_CHECK enum ary_status ary_store_id_read(struct ary_store *store, struct ary_node *out,
						 struct ary_error *err);

/* Sets the ID of STORE from NODE, which ary_store_id_read has filled. Call this once recovery has
 * succeeded. If the store has no ID, generates one and makes it durable. If that fails, the store
 * is opened without an ID. */
void ary_store_id_ensure(struct ary_store *store, struct ary_node *node);

/* Sets the ID of STORE to that of the cluster that it now belongs to. The file NODE must already
 * have that ID. */
void ary_store_id_set(struct ary_store *store, uint64_t id);

#endif
