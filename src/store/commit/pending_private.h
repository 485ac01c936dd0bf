/* SPDX-License-Identifier: MIT */
/* The hash table of pending writes, for the files of this folder. */
#ifndef ARY_STORE_COMMIT_PENDING_PRIVATE_H
#define ARY_STORE_COMMIT_PENDING_PRIVATE_H

#include "store/commit/pending.h"

struct ary_group_slot {
	/* The slot of the hash table is in use only if this equals `generation` of struct
	 * ary_group. */
	uint32_t generation;
	/* the latest write of this slot's key, as an index into the group's array `pending` */
	uint32_t pending;
};

/* The writes accepted so far, and a hash table that finds the latest write of a key. The
 * preconditions of later writes in the group must see these changes, which are not in the index
 * yet. */
struct ary_group {
	struct ary_group_slot *slots;
	uint32_t slot_mask; /* the number of slots, a power of two, less 1 */
	/* a slot is in use only if it has this generation; each commit increments it, and so
	 * empties all slots */
	uint32_t generation;
	size_t writes_max;
	size_t count;
	struct ary_pending pending[];
};

#endif
