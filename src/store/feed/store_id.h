/* SPDX-License-Identifier: MIT */
/* The store ID: a random number that distinguishes a store from all others. An emptied disk gets a
 * new ID. Change feeds send the ID with each Mark, so that a client that backs up or copies one
 * store never resumes from another. The ID is kept in the file NODE.
 *
 * Threads: any for the first three functions. The others are called only while the store is opened,
 * or a cluster starts. */
#ifndef ARY_STORE_FEED_STORE_ID_H
#define ARY_STORE_FEED_STORE_ID_H

#include <stdint.h>

#include "base/status.h"
#include "store/datadir/node_file.h"
#include "store/store.h"

/* Returns the ID of STORE. 0: it has none, and ERR (may be NULL) gets the reason. */
uint64_t ary_store_id(const struct ary_store *store, struct ary_error *err);

/* Checks that a change feed consumer can resume from STORE without a RESET. The consumer has read
 * the keys with PREFIX up to seq AFTER, from the store whose store ID is ID. If AFTER is 0 or
 * ARY_SEQ_MAX, the consumer wants everything, so only ID is checked.
 *
 * Fails with CONFLICT if STORE has another ID, or none. Fails with NOT_FOUND if it is the same
 * store, but does not have all changes after AFTER. The text of ERR is for users. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_store_check_resume(struct ary_store *store, uint64_t id,
						      uint64_t after, struct ary_bytes prefix,
						      struct ary_error *err);

/* Ends the text of the error below. The command backup looks for these words, to warn. */
#define ARY_OTHER_TIMELINE "is of another timeline here; was the disk rolled back?"

/* Checks that STORE has the same changes up to revision AFTER as the feed whose Mark had AFTER and
 * TIMELINE. Fails with NOT_FOUND if it has not, or cannot tell. Checks nothing if TIMELINE is 0, or
 * if AFTER is 0 or a revision that STORE has not reached. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_store_check_timeline(struct ary_store *store, uint64_t timeline,
							uint64_t after, struct ary_error *err);

/* Reads the file NODE, which holds the store ID, into OUT. Fails with INVALID if the directory has
 * an incomplete copy of a store, or with IO or NO_MEMORY. Returns OK if NODE is damaged: that
 * matters only to clusters, and to callers that need the ID. */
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
