/* SPDX-License-Identifier: MIT */
/* The hash table of pending writes, for the files of this folder. */
#ifndef ARY_STORE_COMMIT_PENDING_PRIVATE_H
#define ARY_STORE_COMMIT_PENDING_PRIVATE_H

#include "store/commit/pending.h"

struct ary_group_slot {
	uint32_t generation; /* the slot is empty unless this equals the group's `generation` */
	uint32_t pending;    /* index of the latest write of the slot's key */
};

/* The writes accepted so far, and a hash table that finds the latest write of a key. The
 * preconditions of later writes in the group must see these changes, which are not in the index
 * yet. */
struct ary_group {
	struct ary_group_slot *slots;
	uint32_t slot_mask;  /* the number of slots, a power of two, less 1 */
	uint32_t generation; /* incremented for each commit, which empties all slots at once */
	size_t writes_max;
	size_t count;
	struct ary_pending pending[];
};

#endif
