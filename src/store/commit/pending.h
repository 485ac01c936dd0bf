/* SPDX-License-Identifier: MIT */
/* The pending writes of a group commit: they are accepted, and not in the index yet.
 *
 * Threads: the commit thread's. */
#ifndef ARY_STORE_COMMIT_PENDING_H
#define ARY_STORE_COMMIT_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/index.h"
#include "store/store.h"

/* One write of the group that will be stored. */
struct ary_pending {
	struct ary_write *write;
	uint64_t seq;
	struct ary_location location;
	struct ary_moment expiry; /* of the value that it sets. By the store's time, 0: it never
				   * expires, or none is set */
	bool replaced;		  /* the key had a value before */
};

struct ary_group_slot {
	uint32_t generation; /* of the group that filled it; an older slot is empty */
	uint32_t pending;    /* the latest write of its key */
};

/* The writes decided so far, and a hash table that finds the latest write of a key. A later write
 * of the group is decided by their effect, which is not in the index yet. */
struct ary_group {
	struct ary_group_slot *slots;
	struct ary_pending *pending;
	uint32_t slot_mask;  /* the number of slots, a power of two, less 1 */
	uint32_t generation; /* of the present group */
	size_t writes_max;
	size_t count;
	bool has_batch; /* some of its writes must become visible together */
};

/* Makes GROUP an empty one with room for WRITES_MAX writes. False: no memory; then there is nothing
 * to release. */
ARY_MUST_CHECK bool ary_group_init(struct ary_group *group, size_t writes_max);
void ary_group_release(struct ary_group *group);

/* Begins a new, empty group. */
void ary_group_clear(struct ary_group *group);

/* Returns the group's latest write of KEY, borrowed until clear, or NULL. HASH is the hash of KEY
 * that such a write has in `key_hash`. */
const struct ary_pending *ary_group_find(const struct ary_group *group, struct ary_bytes key,
					 uint64_t hash);

/* Adds PENDING (copied). There must be room for it. */
void ary_group_add(struct ary_group *group, const struct ary_pending *pending);

/* Removes all writes but the first COUNT. */
void ary_group_cut(struct ary_group *group, size_t count);

#endif
