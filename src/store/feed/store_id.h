/* SPDX-License-Identifier: MIT */
/* The store ID: a random number that distinguishes a store from all others. An emptied disk gets a
 * new ID. Change feeds send the ID with each Mark, so that a client that backs up or copies one
 * store never resumes from another. The ID is kept in the file NODE.
 *
 * Threads: any for the first two functions. The others are called only while the store is opened,
 * or a cluster starts. */
#ifndef ARY_STORE_FEED_STORE_ID_H
#define ARY_STORE_FEED_STORE_ID_H

#include <stdint.h>

#include "base/status.h"
#include "store/datadir/node_file.h"
#include "store/store.h"

/* Returns the ID of STORE. 0: it has none, and ERR (may be NULL) gets the reason. */
uint64_t ary_store_id(const struct ary_store *store, struct ary_error *err);

/* Where a consumer of a change feed has stopped. */
struct ary_resume_point {
	uint64_t after;		 /* its last revision; 0 or ARY_SEQ_MAX: it wants everything */
	uint64_t store;		 /* the store ID of its feed; 0: not given */
	uint64_t timeline;	 /* that of the Mark with the revision `after`; 0: not given */
	struct ary_bytes prefix; /* of the keys that it reads; borrowed */
};

/* Checks that a consumer can resume from POINT in STORE without a RESET. Fails with the first of:
 * - CONFLICT, only with `store`: STORE has another ID, or none.
 * - DIVERGED, only with `timeline`: STORE has the revision in another timeline, or cannot tell.
 * - NOT_FOUND, only with `store`: STORE does not have all changes after the revision.
 * The text of ERR is for users. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_store_check_resume(struct ary_store *store,
						      const struct ary_resume_point *point,
						      struct ary_error *err);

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
