/* SPDX-License-Identifier: MIT */
/* The number that tells a store from all others. Each Mark of a feed has it, so that a backup or a
 * copy never goes on with another store: an empty disk gets another number. It is in the file NODE.
 *
 * Threads: any for the first two functions; the others belong to the open,
 * and to the start of a cluster. */
#ifndef ARY_STORE_FEED_STORE_ID_H
#define ARY_STORE_FEED_STORE_ID_H

#include <stdint.h>

#include "base/status.h"
#include "store/datadir/node_file.h"
#include "store/store.h"

/* Returns the number of STORE. 0: it has none, and ERR (may be NULL) says why. */
uint64_t ary_store_id(const struct ary_store *store, struct ary_error *err);

/* Whether a reader that has the changes of store ID up to seq AFTER can go on with STORE, without a
 * RESET. It also can if AFTER is 0 or ARY_SEQ_MAX, with which it asks for everything. The text of
 * ERR is for people. PREFIX is that of the reader's keys.
 * CONFLICT: this is another store, or it has no number. NOT_FOUND: it is the same store, but does
 * not have all changes after AFTER. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_store_continues(struct ary_store *store, uint64_t id,
						   uint64_t after, struct ary_bytes prefix,
						   struct ary_error *err);

/* Reads NODE into OUT. INVALID: the directory has only a part of a store. IO, NO_MEMORY. Damage to
 * NODE is no error of the open: it concerns only clusters, and those who need the number. */
ARY_MUST_CHECK enum ary_status ary_store_id_read(struct ary_store *store, struct ary_node *out,
						 struct ary_error *err);

/* STORE can be opened, and NODE is what ary_store_id_read has read. Draws a number if the store has
 * none, and makes it durable. If that fails, the store is opened without one. */
void ary_store_id_ensure(struct ary_store *store, struct ary_node *node);

/* STORE is now that of a cluster with the number ID, and NODE says so. */
void ary_store_id_set(struct ary_store *store, uint64_t id);

#endif
