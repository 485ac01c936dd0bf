/* SPDX-License-Identifier: MIT */
/* Read-modify-write: increments, TTL renewals, JSON merge patches, and a holder's writes of its
 * lock. An update reads the value, computes the new one, and stores it by compare-and-swap, as an
 * ordinary Set or removal. So the log, the history and the change feed know nothing of updates, and
 * the commit thread reads no values.
 *
 * Combining: the updates of a key that wait meanwhile form a *round*. A round applies its updates
 * in their order, and stores one Set. So a hot counter costs one record and one fsync for many
 * increments. Only updates with the same author (`by`) and `quota` share a round. An update
 * of a lock, or with a precondition or a fence, has a round of its own.
 *
 * Invariants:
 * - A key has at most one round in progress.
 * - No update is answered before the commit thread has accepted its round. A round that changes
 *   nothing submits a Check of the revision that it has read.
 * - Only a round that lost the compare-and-swap is tried again, never one that is UNCERTAIN.
 *
 * In a cluster, updates run on the leader, and a follower forwards the request itself. If nodes
 * competed by compare-and-swap, the farthest would starve.
 *
 * Threads: any may submit. Up to four threads `update`, which start on demand, read and compute. */
#ifndef ARY_STORE_UPDATE_UPDATE_H
#define ARY_STORE_UPDATE_UPDATE_H

#include <sys/queue.h>

#include "base/budget.h"
#include "store/store.h"

enum {
	/* The size limit of a value that is updated, of a patch, and of the result. */
	ARY_UPDATE_BYTES_MAX = 1 << 20,
	/* Reading and outlining a document usually takes up to this many times its size. */
	ARY_UPDATE_DOCUMENT_COPIES = 4,
	/* An update that is this old fails with BUSY at the next conflict with another write. */
	ARY_UPDATE_CONFLICT_MS = 5000,
	/* The longest text of a counter: a sign and 19 digits. */
	ARY_COUNTER_BYTES_MAX = 20,
};

/* The numbers of the next two enums travel between the nodes of a cluster. */
enum ary_update_kind {
	/* Adds `delta` to a counter. A missing key counts as 0, and gets the write's `ttl_ms` and
	 * `attributes.type`. Without a type it is text, as with a leader of version 0.5.0. */
	ARY_UPDATE_INCREMENT,
	/* Writes the value again, with the write's `ttl_ms`. */
	ARY_UPDATE_TOUCH,
	/* Applies the JSON merge patch in the write's `value` (change/merge_patch.h). */
	ARY_UPDATE_MERGE,
	/* As a touch, and marks the value as a lock. The write's `value` must name the holder. */
	ARY_UPDATE_RENEW_LOCK,
	/* Removes the key. The write's `value` must name the holder (holder.h). */
	ARY_UPDATE_RELEASE_LOCK,
	ARY_UPDATE_KINDS,
};

/* Why the value does not allow an update. */
enum ary_update_refusal {
	ARY_UPDATE_NOT_REFUSED,
	ARY_UPDATE_NOT_A_NUMBER,
	ARY_UPDATE_OUT_OF_RANGE,
	ARY_UPDATE_NOT_JSON,
	ARY_UPDATE_REFUSALS,
};

/* The part of a write with ARY_WRITE_UPDATE that other writes lack. Of the write's own fields, an
 * update uses `key`, `value`, `ttl_ms`, `by`, `quota`, the preconditions, `durability` and
 * `timing`.
 *
 * Fencing: the update may be the first write of a batch, if one Check of another key is the only
 * other. The round commits together with that Check. If the Check fails, it is `batch_failed`.
 *
 * The write's status is one of those of a Set, or:
 * - NOT_FOUND: the key is missing, and the update is no increment.
 * - CONFLICT: also if the write's `value` does not name the holder of the lock.
 * - INVALID: `refusal` says why.
 * - TOO_LARGE: the value or the result is above ARY_UPDATE_BYTES_MAX, the store's limit or `quota`.
 * - BUSY: other writes of the key came between for ARY_UPDATE_CONFLICT_MS, or the memory budget has
 *   no room.
 * - UNSUPPORTED: the leader of the cluster is of a version without this form of update.
 * After OK or INVALID, the write's `attributes.expires_ms` is when the value expires, or 0. */
struct ary_update {
	enum ary_update_kind kind;
	int64_t delta;
	int64_t min; /* the bounds of an increment's result */
	int64_t max;
	/* For a merge: the write's `ttl_ms` replaces the expiry, as for a touch; 0 removes it. */
	bool sets_ttl;

	/* After OK: the value that an increment or a merge has made. The caller releases it,
	 * whatever the status is. */
	struct ary_buf result;
	/* After OK: this was the last update that its round applied. Only then is the write's `seq`
	 * the revision of `result`. */
	bool is_last;
	enum ary_update_refusal refusal;
	/* After OK of a lock's renewal: the lock's size and texts, which borrow from `result`. */
	uint64_t lock_bytes;
	struct ary_attributes lock_attributes;

	/* The remaining fields are private. */
	struct ary_write *write;
	STAILQ_ENTRY(ary_update) link;
	uint64_t submitted_ms; /* by the monotonic clock */
	uint64_t ttl_ms;       /* the TTL that the value has after this update */
};

static inline bool ary_update_is_of_lock(const struct ary_update *update)
{
	return update->kind == ARY_UPDATE_RENEW_LOCK || update->kind == ARY_UPDATE_RELEASE_LOCK;
}

/* Sets `lock_bytes` and `lock_attributes` of UPDATE. Copies. False: out of memory. */
ARY_MUST_CHECK bool ary_update_describe_lock(struct ary_update *update, uint64_t bytes,
					     const struct ary_attributes *attributes);

/* Parses TEXT as a counter: a signed 64-bit decimal integer, with any white space around it. */
ARY_MUST_CHECK bool ary_update_parse_counter(struct ary_bytes text, int64_t *out);

/* Returns about how many bytes of KEY's value a merge would copy to its result. Reads only the
 * index. */
uint64_t ary_update_expected_bytes(struct ary_store *store, struct ary_bytes key);

/* From now on, rounds charge BUDGET for the value that they read and for their merges. The
 * submitter accounts for the patch and the result. Borrows BUDGET while updates are in progress. */
void ary_update_set_budget(struct ary_store *store, struct ary_budget *budget);

/* As ary_store_submit, for a WRITE with ARY_WRITE_UPDATE. Its `done` may run on any thread. */
void ary_update_submit(struct ary_store *store, struct ary_write *write);

/* Fails the updates that wait for a round with ERR, on this thread. */
void ary_update_refuse_queued(struct ary_store *store, const struct ary_error *err);

/* ---- For store/open.c ---- */

struct ary_updater;

/* Returns owned. */
struct ary_updater *ary_updater_create(void);

/* Fails the waiting updates with SHUTDOWN, and ends the threads. The commit thread still answers
 * the rounds that it has. */
void ary_updater_stop(struct ary_store *store);

/* Takes UPDATER. No update may be in progress. */
void ary_updater_destroy(struct ary_updater *updater);

#endif
