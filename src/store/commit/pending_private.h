/* SPDX-License-Identifier: MIT */
/* The table of pending writes, for the files of this folder. */
#ifndef ARY_STORE_COMMIT_PENDING_PRIVATE_H
#define ARY_STORE_COMMIT_PENDING_PRIVATE_H

#include "store/commit/pending.h"

struct ary_group_slot {
	uint32_t generation; /* of the group that filled it; an older slot is empty */
	uint32_t pending;    /* the latest write of its key */
};

/* The writes decided so far, and a hash table that finds the latest write of a key. A later write
 * of the group is decided by their effect, which is not in the index yet. */
struct ary_group {
	struct ary_group_slot *slots;
	uint32_t slot_mask;  /* the number of slots, a power of two, less 1 */
	uint32_t generation; /* of the present group */
	size_t writes_max;
	size_t count;
	struct ary_pending pending[];
};

#endif
